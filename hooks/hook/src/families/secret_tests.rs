//! The checks of each family's credentials Secret.

use serde_json::{Value, json};

use super::secret;

fn check(values: &Value, files: &[(&str, &[u8])]) -> Option<String> {
    let directory = tempfile::tempdir().unwrap();
    for (name, bytes) in files {
        std::fs::write(directory.path().join(name), bytes).unwrap();
    }
    let (_, problem) = secret("redis", values)
        .or(secret("rocketmq", values))
        .unwrap()
        .check(directory.path())?;
    assert!(!format!("{problem:?}").contains("s3cret"));
    Some(problem.why)
}

#[test]
fn a_redis_password_must_work_as_stored() {
    let values =
        json!({"authentication": {"source": "Secret", "secretName": "mine", "secretKey": "pw"}});
    for (bytes, expected) in [
        (&b"s3cret\n"[..], "ends with a newline"),
        (b"s3cret\r\n", "ends with a newline"),
        (b"s3cret\nmore", "has more than one line"),
        (b"s3cret\0", "contains a NUL byte"),
        (b"s3cret\xff", "is not valid UTF-8"),
        (b"\n", "is empty"),
        (&[b'a'; 513], "is longer"),
    ] {
        let why = check(&values, &[("password", bytes)]).unwrap();
        assert!(
            why.starts_with(&format!("key `pw` of Secret mine {expected}")),
            "{why}"
        );
    }
    assert!(check(&values, &[]).unwrap().contains("does not exist"));
    let good = ("password", " s3cret \"密\\ ".as_bytes());
    assert_eq!(check(&values, &[good]), None);
    assert_eq!(
        check(&values, &[good, ("previous-password", b"old\n")]),
        None
    );
    assert_eq!(check(&values, &[good, ("previous-password", b"")]), None);
    assert!(
        check(&values, &[good, ("previous-password", b"\xff")])
            .unwrap()
            .contains("`previous-pw`")
    );
}

#[test]
fn both_rocketmq_keys_are_checked() {
    let values = json!({"accessControl": {"secretName": "admin"}});
    let with = |user: &[u8], key: &[u8]| check(&values, &[("accessKey", user), ("secretKey", key)]);
    assert_eq!(with(b"admin", b"s3cret"), None);
    assert!(with(b"admin\n", b"s3cret").unwrap().contains("`accessKey`"));
    assert!(with(b"admin", b"s3cret\n").unwrap().contains("`secretKey`"));
    assert_eq!(
        secret("rocketmq", &json!({"accessControl": {"secretName": ""}})),
        None
    );
}
