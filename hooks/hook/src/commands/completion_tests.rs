//! Completion of the real command tree.

use clap_complete::Shell;

use super::completion::{for_kubectl, script, visible};
use super::names::WantedNames;
use crate::commands::command_line;

#[test]
fn scripts_offer_nothing_that_only_pods_run() {
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        let script = script(shell, visible(&command_line()));
        assert!(script.contains("skip-memory-check"), "{shell}");
        for hidden in ["make-password", "redis-agent", "sandbox", "on-request"] {
            assert!(!script.contains(hidden), "{shell}: {hidden}");
        }
    }
}

#[test]
fn bash_completes_after_the_first_word() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, script(Shell::Bash, visible(&command_line()))).unwrap();
    let complete = r#". "$0"; COMP_WORDS=(midships-hook "$@") COMP_CWORD=$#
        _midships__hook midships-hook "${COMP_WORDS[$#]}" "${COMP_WORDS[$# - 1]}"; echo "${COMPREPLY[*]}""#;
    for (line, expected) in [
        ("backup res", "restore"),
        ("doctor --pr", "--probe"),
        ("redis big-keys r --sa", "--sample"),
        ("make", ""),
    ] {
        let output = std::process::Command::new("bash")
            .args(["-c", complete])
            .arg(file.path())
            .args(line.split(' '))
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout).trim(), expected);
    }
}

#[test]
fn kubectl_gets_commands_flags_and_values() {
    for (line, expected) in [
        ("doc", "doctor :4"),
        ("make", ":4"),
        ("backup re", "restore :4"),
        ("-n redis backup re", "restore :4"),
        ("doctor shop --pr", "--probe :4"),
        ("backup list --kube", "--kube-context --kubeconfig :4"),
        ("backup restore --on", ":4"),
        ("doctor -o ", "text wide json :4"),
        ("doctor --output=j", "json :4"),
        ("doctor --kubeconfig ", ":0"),
        ("completions z", "zsh :4"),
    ] {
        let words: Vec<_> = line.split(' ').map(str::to_owned).collect();
        let response = for_kubectl(&command_line(), &words);
        assert_eq!(response.replace('\n', " "), expected, "{line}");
    }
    assert!(for_kubectl(&command_line(), &[]).contains("doctor\n"));
}

#[test]
fn releases_and_namespaces_are_recognized_with_their_cluster() {
    let wanted = |line: &str| {
        let words: Vec<_> = line.split(' ').map(str::to_owned).collect();
        WantedNames::of(command_line(), &words)
    };
    for (line, expected) in [
        ("doctor ", Some((false, ""))),
        ("-n shop rebuild or", Some((false, "or"))),
        ("status --release ", Some((false, ""))),
        ("status or", Some((false, "or"))),
        ("restart --yes ", Some((false, ""))),
        ("backup restore ", Some((false, ""))),
        ("redis value -o json ", Some((false, ""))),
        ("rabbitmq purge ", Some((false, ""))),
        ("-n ", Some((true, ""))),
        ("redis -n s", Some((true, "s"))),
        ("doctor orders --namespace=sh", Some((true, "sh"))),
        ("rocketmq resend demo -n ", Some((true, ""))),
        ("", None),
        ("redis ", None),
        ("doctor --", None),
        ("doctor -o ", None),
        ("doctor --context ", None),
        ("restart orders ", None),
        ("redis value --servers a:1 ", None),
    ] {
        let found = wanted(line);
        let found = found.as_ref().map(|it| (it.is_namespace, &*it.typed));
        assert_eq!(found, expected, "{line}");
    }
    let found = wanted("--kube-context 'a:b' redis keys --kubeconfig=file -nshop ").unwrap();
    assert_eq!(found.selection.context.as_deref(), Some("a:b"));
    assert_eq!(found.selection.kubeconfig, Some("file".into()));
    assert_eq!(
        (found.product, found.namespace.as_deref()),
        ("redis", Some("shop"))
    );
}

#[test]
fn every_script_asks_for_names_and_leaves_files_to_the_shell() {
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        let script = script(shell, visible(&command_line()));
        assert!(script.contains(super::completion::NAMES_REQUEST), "{shell}");
        assert!(!script.contains("compgen -f"), "{shell}");
    }
}
