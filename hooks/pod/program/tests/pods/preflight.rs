//! The preflight Job.

use crate::assert_has;
use crate::pod::Pod;

#[test]
#[ignore = "needs redis-server"]
fn only_what_the_server_would_reject_is_refused() {
    let absent = ("MODULES", "loadmodule /absent/module.so");
    for (variables, finding) in [
        (
            &[
                ("SETTINGS", "hz 20\n\ntimeout 5"),
                ("USERS", "0 app key ~* +get"),
                ("AUTHENTICATION", "own/word"),
            ][..],
            "",
        ),
        (
            &[("SETTINGS", "hz 20\ntimeout soon")],
            "tuning.configuration.timeout: ",
        ),
        (
            &[("SETTINGS", "nonsense 1")],
            "tuning.configuration.nonsense: ",
        ),
        (
            &[("USERS", "0 app key ~* +nonsense")],
            "authentication.users[0].rules: ",
        ),
        (
            &[("USERS", "1 app key ~* +get")],
            "authentication.users[1].secretName: ",
        ),
        (
            &[("USERS", "1 app key ~* +get"), ("CREATES_SECRETS", "true")],
            "",
        ),
        (&[("AUTHENTICATION", "own/other")], "its keys are: word;"),
        (&[absent], "the image has no file /absent/module.so"),
        (
            &[
                absent,
                ("HAS_MOUNTS", "true"),
                ("USERS", "0 app key +module.command"),
            ],
            "",
        ),
        (
            &[("MODULES", "loadmodule /bin/sh")],
            "does not start with these modules",
        ),
        (&[("NEEDS_BUNDLED", "true")], "tuning.bundledModules: "),
    ] {
        let mut pod = Pod::new("standalone", "");
        pod.put("config/users/0/key", "hunter2");
        pod.put("config/secret/word", "hunter2");
        for (name, value) in variables {
            pod.set(name, value);
        }
        let (status, output) = pod.exec("preflight");
        assert_eq!(
            status,
            if finding.is_empty() { 0 } else { 10 },
            "{variables:?}: {output}"
        );
        assert_has(&output, finding);
    }
}

#[test]
fn a_rollback_to_an_applied_revision_is_not_refused() {
    let mut pod = Pod::new("standalone", "");
    pod.set("MODULES", "loadmodule /absent/module.so");
    assert_eq!(pod.exec("preflight").0, 10);
    pod.put("config/applied/revision", "3");
    assert_eq!(pod.exec("preflight"), (0, String::new()));
}
