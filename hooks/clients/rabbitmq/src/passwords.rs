//! Sets and verifies passwords through their salted hashes, so that they are never sent to a node.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use secrecy::{ExposeSecret, SecretString};
use serde_json::Value;
use sha2::{Digest, Sha256};

/// The stored form of a password: the salt, followed by the digest of the salt and the password.
fn hash(salt: &[u8], password: &SecretString) -> String {
    let digest = Sha256::new()
        .chain_update(salt)
        .chain_update(password.expose_secret())
        .finalize();
    STANDARD.encode([salt, &digest[..]].concat())
}

/// Adds a password's hash to the fields of a user, which must be a JSON object.
pub fn set(user: &mut Value, password: &SecretString) {
    user["password_hash"] = hash(&fastrand::u32(..).to_be_bytes(), password).into();
    user["hashing_algorithm"] = "rabbit_password_hashing_sha256".into();
}

/// Whether an exported user has the SHA-256 hash of this password.
#[must_use]
pub fn matches(user: &Value, password: &SecretString) -> bool {
    let stored = user["password_hash"].as_str().unwrap_or_default();
    let bytes = STANDARD.decode(stored).unwrap_or_default();
    bytes
        .get(..4)
        .is_some_and(|salt| hash(salt, password) == stored)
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
