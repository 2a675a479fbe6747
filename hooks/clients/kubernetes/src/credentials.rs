//! The credentials of a kubeconfig user that expire: those of an exec plugin, and OIDC ID tokens.

use std::io::{self, IsTerminal};
use std::process::Stdio;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use jiff::Timestamp;
use kube::config::{AuthInfo, ExecConfig, ExecInteractiveMode};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::kubeconfig::ContextSelection;

/// The output of a kubeconfig exec plugin.
#[derive(Deserialize)]
struct ExecCredential {
    status: ExecStatus,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ExecStatus {
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
    expiration_timestamp: Option<String>,
}

/// Runs the kubeconfig user's exec plugin once, replaces the plugin with the credentials that it
/// returned, and returns their expiry time. If this were left to the `kube` library, it would run
/// the plugin three times.
pub(crate) async fn run_plugin(user: &mut AuthInfo) -> Result<Option<Timestamp>, String> {
    let has_credentials = user.token.is_some()
        || user.token_file.is_some()
        || user.password.is_some()
        || user.auth_provider.is_some();
    let Some(plugin) = user.exec.take().filter(|_| !has_credentials) else {
        return Ok(None);
    };
    let program = plugin.command.as_deref().unwrap_or_default();
    let failed = |why: &str| format!("credential plugin `{program}` {why}");
    let output = async {
        plugin_command(program, &plugin)
            .spawn()?
            .wait_with_output()
            .await
    };
    let output = output.await.map_err(|error| {
        let hint = plugin.install_hint.as_deref();
        let hint = hint.unwrap_or("install it, or correct exec.command");
        failed(&format!("did not start: {error}; {hint}"))
    })?;
    if !output.status.success() {
        let status = output.status;
        return Err(failed(&format!("failed ({status}); log in again")));
    }
    // The parser's error is left out, because it quotes the credentials.
    let ExecCredential { status } = serde_yaml::from_slice(&output.stdout)
        .map_err(|_| failed("did not print an ExecCredential with a status"))?;
    let filled = |text: Option<String>| text.filter(|text| !text.is_empty());
    user.token = filled(status.token).map(Into::into);
    if let Some(certificate) = filled(status.client_certificate_data) {
        user.client_certificate_data = Some(STANDARD.encode(certificate));
        user.client_key_data = status
            .client_key_data
            .map(|key| STANDARD.encode(key).into());
    }
    let expiry = filled(status.expiration_timestamp).map(|text| text.parse());
    expiry
        .transpose()
        .map_err(|_| failed("printed an invalid expirationTimestamp"))
}

fn plugin_command(program: &str, plugin: &ExecConfig) -> Command {
    let is_interactive =
        plugin.interactive_mode != Some(ExecInteractiveMode::Never) && io::stdin().is_terminal();
    let mut spec = json!({ "interactive": is_interactive });
    if plugin.provide_cluster_info {
        spec["cluster"] = json!(plugin.cluster);
    }
    let request =
        json!({ "apiVersion": plugin.api_version, "kind": "ExecCredential", "spec": spec });
    let variables = plugin.env.iter().flatten();
    let mut command = Command::new(program);
    command
        .args(plugin.args.iter().flatten())
        .envs(variables.filter_map(|entry| entry.get("name").zip(entry.get("value"))))
        .env("KUBERNETES_EXEC_INFO", request.to_string())
        .stdout(Stdio::piped());
    if !is_interactive {
        command.stdin(Stdio::null());
    }
    command
}

/// When the ID token of an `auth-provider: oidc` user expires. A missing token counts as expired.
pub(crate) fn oidc_expiry(user: &AuthInfo) -> Option<Timestamp> {
    let provider = user.auth_provider.as_ref()?;
    if provider.name != "oidc" {
        return None;
    }
    let Some(token) = provider.config.get("id-token") else {
        return Some(Timestamp::UNIX_EPOCH);
    };
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let claims: Value = serde_json::from_slice(&claims).ok()?;
    Timestamp::from_second(claims["exp"].as_i64()?).ok()
}

/// Has kubectl refresh an OIDC token and save it in the kubeconfig.
///
/// A provider may accept each refresh token only once, so a refresh that is not saved would log the user out of kubectl.
pub(crate) async fn refresh_oidc(selection: &ContextSelection) -> Result<(), String> {
    let mut kubectl = Command::new("kubectl");
    kubectl.args(["get", "--raw=/version", "--request-timeout=30s"]);
    if let Some(path) = &selection.kubeconfig {
        kubectl.arg("--kubeconfig").arg(path);
    }
    if let Some(context) = &selection.context {
        kubectl.arg(format!("--context={context}"));
    }
    let why = match kubectl.stdin(Stdio::null()).output().await {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    Err(format!(
        "the OIDC token has expired, and kubectl did not refresh it: {why}; log in again"
    ))
}
