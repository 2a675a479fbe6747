//! Sets and verifies passwords through their salted hashes, so that they are never sent to a node.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rabbitmq_http_client::password_hashing::{
    base64_encoded_salted_password_hash_sha256 as hash, salt,
};
use secrecy::{ExposeSecret, SecretString};
use serde_json::Value;

/// Adds a password's hash to the fields of a user, which must be a JSON object.
pub fn set(user: &mut Value, password: &SecretString) {
    user["password_hash"] = hash(&salt(), password.expose_secret()).into();
    user["hashing_algorithm"] = "rabbit_password_hashing_sha256".into();
}

/// Whether an exported user has the SHA-256 hash of this password.
#[must_use]
pub fn matches(user: &Value, password: &SecretString) -> bool {
    let stored = user["password_hash"].as_str().unwrap_or_default();
    let bytes = STANDARD.decode(stored).unwrap_or_default();
    bytes
        .get(..4)
        .is_some_and(|salt| hash(salt, password.expose_secret()) == stored)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_exported_by_a_server_matches_only_its_password() {
        let mut user = serde_json::json!({"password_hash": "Sse1eR+fCmDtln1XzDF92kxDiPRcsfJNIVB9Rk+uFuEmhelz"});
        assert!(matches(&user, &"m".into()));
        assert!(!matches(&user, &"other".into()));
        set(&mut user, &"other".into());
        assert!(matches(&user, &"other".into()));
    }
}
