//! `service-address`: the init container that gives a broker the address of its load balancer.

use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use k8s_openapi::api::core::v1::Service;
use midships_client_kubernetes::Client;
use serde_json::Value;

use crate::kubernetes::connection;
use crate::output::exit::Exit;
use crate::output::log;

/// How many times the Service is polled before the container fails. The kubelet then restarts the
/// container, and a waiting hook Job can report the reason meanwhile.
const POLLS: u32 = 25;

/// The options of `service-address`.
#[derive(Args, Debug)]
pub(crate) struct ServiceAddressArguments {
    /// Name of a Service in the pod's namespace
    service: String,
    /// File to write the address to
    file: PathBuf,
}

impl ServiceAddressArguments {
    /// Waits for the address and writes it.
    pub(crate) fn run(&self) -> Exit {
        let written = connection::runtime().and_then(|runtime| {
            runtime
                .block_on(self.write())
                .map_err(|error| error.to_string())
        });
        match written {
            Ok(()) => Exit::Done,
            Err(why) => {
                log::complain(&format!("Service {}: {why}", self.service));
                Exit::Failed
            }
        }
    }

    async fn write(&self) -> Result<(), Box<dyn Error>> {
        let client = Client::connect(None).await?;
        for _ in 0..POLLS {
            let services = client.resources::<Service>().about(&self.service);
            let service = services.cast::<Value>().get(&self.service).await?;
            if let Some(address) = address(&service) {
                log::say(&format!("the broker advertises {address}"));
                return Ok(std::fs::write(&self.file, address)?);
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        Err("no load balancer address yet; check its Events, or change outside.advertise".into())
    }
}

fn address(service: &Value) -> Option<&str> {
    let ingress = service.pointer("/status/loadBalancer/ingress/0")?;
    ingress["ip"].as_str().or(ingress["hostname"].as_str())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::address;

    #[test]
    fn an_ip_is_preferred_to_a_host_name() {
        for (ingress, expected) in [
            (json!([]), None),
            (json!([{"hostname": "lb.example"}]), Some("lb.example")),
            (
                json!([{"hostname": "lb.example", "ip": "192.0.2.7"}]),
                Some("192.0.2.7"),
            ),
        ] {
            let service = json!({"status": {"loadBalancer": {"ingress": ingress}}});
            assert_eq!(address(&service), expected);
        }
    }
}
