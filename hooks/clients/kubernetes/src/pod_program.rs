//! The commands that run in a server's container.
//!
//! Redis and RocketMQ pods have the program `midships-pod`, and a Redis image may lack a shell. The pods of chart 0.7 or older have
//! shell scripts instead. One release can have both kinds during an upgrade, so each pod is judged by itself.

use k8s_openapi::api::core::v1::Pod;

use crate::fields::main_container;

/// Where the init container puts the program.
pub const PATH: &str = "/scripts/midships-pod";

/// Whether a pod's main container runs the program.
#[must_use]
pub fn runs_in(pod: &Pod) -> bool {
    // A webhook that wraps the command moves it into the arguments.
    let container = pod.spec.as_ref().and_then(main_container);
    container.is_some_and(|it| {
        it.command
            .iter()
            .chain(&it.args)
            .flatten()
            .any(|word| word == PATH)
    })
}

/// The start of a command that both kinds of pod have: `cli`, `salvage` or `start-without`.
#[must_use]
pub fn command(pod: &Pod, name: &str) -> [String; 2] {
    if runs_in(pod) {
        [PATH.to_owned(), name.to_owned()]
    } else {
        script(name)
    }
}

/// As [`command`], for a pod with scripts. The program keeps this form working wherever the image has a shell.
#[must_use]
pub fn script(name: &str) -> [String; 2] {
    ["sh".to_owned(), format!("/scripts/{name}.sh")]
}

/// The command that reads something in a pod: `midships-pod inspect` with `question`, or else `with_tools`.
#[must_use]
pub fn inspection(pod: &Pod, question: &[&str], with_tools: &[&str]) -> Vec<String> {
    let words = if runs_in(pod) {
        [&[PATH, "inspect"], question].concat()
    } else {
        with_tools.to_vec()
    };
    words.into_iter().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_pod_without_the_program_needs_a_shell() {
        for (server, cli, size) in [
            (
                json!({"name": "server", "command": [PATH, "run", "cluster"]}),
                "/scripts/midships-pod cli",
                "/scripts/midships-pod inspect size",
            ),
            (
                json!({"name": "server", "command": ["/vault/vault-env"], "args": [PATH, "run", "cluster"]}),
                "/scripts/midships-pod cli",
                "/scripts/midships-pod inspect size",
            ),
            (
                json!({"name": "server", "command": ["sh", "/scripts/start.sh"]}),
                "sh /scripts/cli.sh",
                "du /data",
            ),
        ] {
            let pod = json!({"spec": {"containers": [{"name": "mesh"}, server]}});
            let pod = serde_json::from_value(pod).unwrap();
            assert_eq!(command(&pod, "cli").join(" "), cli);
            assert_eq!(
                inspection(&pod, &["size"], &["du", "/data"]).join(" "),
                size
            );
        }
    }
}
