//! Reads the settings in which Redis servers differ from the values.

use futures::future::join_all;
use midships_client_redis::{Answer, Client, PasswordHolder, PasswordMatch, Request};
use midships_model::live_setting::{Comparison, LiveSetting};
use midships_model::risk::RiskKind;
use midships_operations_redis::live_settings::{enforced_settings, of_server};
use midships_operations_redis::{DesiredRelease, Server};

use super::stopping::information;

/// Compares all servers at once.
pub(crate) async fn read(client: &Client, desired: &DesiredRelease) -> Comparison {
    let servers = desired.servers().map(async |server| {
        let settings = differences(client, desired, server).await;
        (server.pod.clone(), settings)
    });
    join_all(servers).await.into_iter().collect()
}

/// `None` unless the server reports its settings and its memory.
async fn differences(
    client: &Client,
    desired: &DesiredRelease,
    server: &Server,
) -> Option<Vec<LiveSetting>> {
    let call = async |request| client.call(&server.address, &request).await.ok();
    let names = enforced_settings(desired).into_keys().collect();
    let Answer::Configuration(found) = call(Request::Configuration(names)).await? else {
        return None;
    };
    let memory = information(client, server, "memory").await.ok()?;
    let mut settings = of_server(desired, server, &found, &memory);
    // The last step of a rotation changes no value, but locks out the clients that still have the old password.
    // Redis 5 has only one password, and rejects this request.
    if client.credentials.is_some()
        && let Some(Answer::Passwords(state)) =
            call(Request::Passwords(PasswordHolder::Server)).await
        && state.taken.contains(&PasswordMatch::Other)
    {
        settings.push(LiveSetting {
            name: "password".to_owned(),
            field: "authentication".to_owned(),
            text: "the servers accept a password that their Secret does not have, and clients may still use it".to_owned(),
            risk: Some(RiskKind::Downtime),
            ..LiveSetting::default()
        });
    }
    Some(settings)
}
