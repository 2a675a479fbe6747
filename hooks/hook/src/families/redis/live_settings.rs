//! Reads the settings in which Redis servers differ from the values.

use futures::future::join_all;
use midships_client_redis::{Answer, Client, PasswordHolder, PasswordMatch, Request};
use midships_model::live_setting::LiveSetting;
use midships_model::risk::RiskKind;
use midships_operations_redis::live_settings::{enforced_settings, of_server};
use midships_operations_redis::{DesiredRelease, Server};

use super::stopping::information;

/// The differences of the servers that respond.
pub(crate) async fn read(client: &Client, desired: &DesiredRelease) -> Vec<LiveSetting> {
    let request = Request::Configuration(enforced_settings(desired).into_keys().collect());
    let servers = desired.servers().map(async |server| {
        let Answer::Configuration(found) = client.call(&server.address, &request).await.ok()?
        else {
            return None;
        };
        let memory = information(client, server, "memory").await.ok()?;
        let mut settings = of_server(desired, server, &found, &memory);
        settings.extend(revoked_password(client, server).await);
        Some(settings)
    });
    join_all(servers)
        .await
        .into_iter()
        .flatten()
        .flatten()
        .collect()
}

/// The last step of a rotation changes no value, but locks out the clients that still have the old password.
async fn revoked_password(client: &Client, server: &Server) -> Option<LiveSetting> {
    let request = Request::Passwords(PasswordHolder::Server);
    client.credentials.as_ref()?;
    let Answer::Passwords(state) = client.call(&server.address, &request).await.ok()? else {
        return None;
    };
    state.taken.contains(&PasswordMatch::Other).then(|| LiveSetting {
        name: "password".to_owned(),
        field: "authentication".to_owned(),
        text: "the servers accept a password that their Secret does not have, and clients may still use it".to_owned(),
        risk: Some(RiskKind::Downtime),
        ..LiveSetting::default()
    })
}
