//! A default never changes what a volume has run with.

use std::fs;

use super::{Pod, printed};

/// Starts a pod with `value`, which the user has stated or not. Returns whether it waits.
fn waits(pod: &Pod, value: &str, is_stated: bool, is_compared: bool) -> bool {
    let write =
        |name, text: &str| fs::write(pod.0.path().join("scripts").join(name), text).unwrap();
    write("pins", &format!("flush={value}\nother=1\n"));
    write("defaulted", if is_stated { "" } else { "flush=old\n" });
    write("compared", if is_compared { "true" } else { "" });
    let commands = "has_data() { [ -e data/keys ]; }; default_fault; record_pins";
    let fault = printed(&pod.run("charts/rocketmq/scripts/pins.sh", None, commands));
    if fault.is_empty() {
        fs::write(pod.0.path().join("data/keys"), "").unwrap();
    }
    fault.starts_with("[default-changed] ")
}

fn volume(file: &str) -> Pod {
    Pod::new(&[(file, ""), ("scripts/pins", "")])
}

#[test]
fn a_volume_without_a_record_waits_until_a_value_is_stated() {
    for value in ["old", "new"] {
        let pod = volume("data/keys");
        assert!(waits(&pod, "new", false, false));
        assert!(
            waits(&pod, "new", false, true),
            "an upgrade after the refused install"
        );
        assert!(!waits(&pod, value, true, true));
        assert_eq!(waits(&pod, "new", false, false), value == "old");
    }
}

#[test]
fn a_new_volume_takes_the_default_and_may_return_to_it() {
    let pod = volume("data/lost+found");
    assert!(!waits(&pod, "new", false, false));
    assert!(!waits(&pod, "old", true, true));
    assert!(!waits(&pod, "new", false, false), "a rollback");
    assert!(
        waits(&pod, "newer", false, false),
        "the next change of the default"
    );
}

#[test]
fn a_value_that_the_chart_has_compared_needs_no_record() {
    assert!(!waits(&volume("data/keys"), "new", false, true));
}
