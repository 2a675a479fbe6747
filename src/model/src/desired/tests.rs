//! Tests that older `desired.json` files stay readable.

use crate::rocketmq;

#[test]
fn a_file_without_the_newer_values_is_read_and_keeps_its_fingerprint() {
    let mut values = serde_json::to_value(rocketmq::Values::default()).unwrap();
    for group in ["alerts", "grafanaDashboard", "backup", "restore"] {
        values.as_object_mut().unwrap().shift_remove(group);
    }
    let values = values
        .to_string()
        .replace(
            r#""selfHealing":{"enabled":false,"schedule":"*/5 * * * *"},"#,
            "",
        )
        .replace(r#""topics":[],"consumerGroups":[],"#, "")
        .replace(r#""namePrefix":"","#, "")
        .replace(r#""jvmOptions":[],"#, "")
        .replace(r#""advertise":"ClusterDNS","host":"","#, "")
        .replace(r#"Namespaces":[],"configuration":{}"#, r#"Namespaces":[]"#)
        .replace(r#""zones":{"enabled":false,"count":3},"#, "")
        .replace(r#""lostNodes":[],"#, "")
        .replace(r#""outputLogs":"Auto","#, "")
        .replace(r#""discardUnreadMessages":false,"#, "");
    let old = format!(
        r#"{{"format":1,"chart":"c","chartVersion":"1","release":"r","namespace":"n","fullName":"f","templates":{{}},"values":{values}}}"#
    );
    let mut file: rocketmq::Desired = serde_json::from_str(&old).unwrap();
    assert_eq!(file.values, rocketmq::Values::default());
    file.values.self_healing.enabled = true;
    assert_eq!(file.fingerprint_json().unwrap(), old.as_bytes());
    file.values.brokers.discard_unread_messages = true;
    assert_ne!(file.fingerprint_json().unwrap(), old.as_bytes());
}
