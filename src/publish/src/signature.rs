//! Cosign-compatible signatures of pushed artifacts, which cosign verifies with the public key.
//!
//! The format is that of cosign 1 to 3 ("cosign signature specification"). The tag
//! `sha256-DIGEST.sig` points to a manifest with one layer per signature. Each layer is a payload
//! that names the signed digest, and its annotation holds the signature of that payload.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use dryoc::classic::crypto_secretbox::crypto_secretbox_open_easy;
use dryoc::constants::CRYPTO_SECRETBOX_MACBYTES;
use p256::ecdsa::signature::Signer;
use p256::ecdsa::{self, Signature};
use p256::pkcs8::DecodePrivateKey;
use serde::Deserialize;
use serde_json::{Value, json};
use snafu::{OptionExt, Snafu, ensure};

use crate::{Artifact, Blob};

/// An error while loading a signing key. Messages never contain key material or the password.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The key is malformed, or of an unsupported type.
    #[snafu(display("{problem}; {WANTED}"))]
    Key {
        /// The reason why the key was rejected.
        problem: String,
    },
    /// The key is encrypted, and no password was given.
    #[snafu(display("the key is encrypted; set COSIGN_PASSWORD or pass --sign-password-file"))]
    NoPassword,
    /// The password does not decrypt the key.
    #[snafu(display("wrong password for the key; check COSIGN_PASSWORD or --sign-password-file"))]
    Password,
}

/// The hint that lists the supported key formats.
const WANTED: &str = "expected a key from `cosign generate-key-pair`, or an ECDSA P-256 key in PKCS#8 format from \
                      `openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256`";

/// The layer annotation in which cosign stores the signature.
const ANNOTATION: &str = "dev.cosignproject.cosign/signature";

/// An ECDSA P-256 private key. Its signatures are deterministic (RFC 6979).
pub struct SigningKey(ecdsa::SigningKey);

/// An encrypted key as cosign writes it (go-securesystemslib, `encrypted`).
#[derive(Deserialize)]
struct EncryptedKey {
    kdf: KeyDerivation,
    cipher: CipherParameters,
    ciphertext: String,
}

/// The key derivation function, which turns the password into the encryption key.
#[derive(Deserialize)]
struct KeyDerivation {
    name: String,
    params: ScryptParameters,
    salt: String,
}

/// The scrypt cost parameters.
#[derive(Deserialize)]
struct ScryptParameters {
    #[serde(rename = "N")]
    cost: u64,
    #[serde(rename = "r")]
    block_size: u32,
    #[serde(rename = "p")]
    parallel: u32,
}

/// The cipher that encrypts the private key.
#[derive(Deserialize)]
struct CipherParameters {
    name: String,
    nonce: String,
}

/// The limit on scrypt's `N`, so that a key file cannot demand more than 1 GiB of memory. Cosign
/// uses 2^16 or less.
const MAXIMUM_COST: u64 = 1 << 20;

impl SigningKey {
    /// Parses a PEM private key. `password` decrypts an encrypted cosign key.
    ///
    /// # Errors
    /// When the key is malformed or unsupported, or its password is missing or wrong.
    pub fn parse(text: &[u8], password: Option<&str>) -> Result<Self, Error> {
        let problem = |problem: &'static str| KeySnafu { problem };
        let block = pem::parse(text)
            .ok()
            .context(problem("not a PEM-encoded key"))?;
        let key = match block.tag() {
            "ENCRYPTED SIGSTORE PRIVATE KEY" | "ENCRYPTED COSIGN PRIVATE KEY" => {
                decrypt_key(block.contents(), password.context(NoPasswordSnafu)?)?
            }
            "PRIVATE KEY" => block.into_contents(),
            other => {
                let problem = format!("unsupported PEM block {other}");
                return KeySnafu { problem }.fail();
            }
        };
        ecdsa::SigningKey::from_pkcs8_der(&key)
            .ok()
            .context(problem("not a P-256 private key"))
            .map(Self)
    }

    /// Signs an artifact that was pushed to `repository`, such as
    /// `registry.example.org/midships/rocketmq`.
    ///
    /// `present` is the existing signature manifest, whose signatures are kept. Returns `None` if
    /// it already contains this signature.
    ///
    /// # Errors
    /// When `present` is not a signature manifest.
    pub(crate) fn sign(
        &self,
        artifact: &Artifact,
        repository: &str,
        present: Option<&[u8]>,
    ) -> Result<Option<Artifact>, PresentError> {
        let statement = json!({
            "critical": {
                "identity": { "docker-reference": repository },
                "image": { "docker-manifest-digest": artifact.manifest().digest() },
                "type": "cosign container image signature",
            },
            "optional": null,
        });
        let statement = statement.to_string().into_bytes();
        let signature: Signature = self.0.sign(&statement);
        let statement = Blob::new(
            "application/vnd.dev.cosign.simplesigning.v1+json",
            statement,
        );
        let signature = STANDARD.encode(signature.to_der());
        let mut layers = present.map_or_else(|| Ok(Vec::new()), layers)?;
        let is_this = |layer: &Value| {
            layer["digest"] == statement.digest() && layer["annotations"][ANNOTATION] == *signature
        };
        if layers.iter().any(is_this) {
            return Ok(None);
        }
        let mut descriptor = statement.descriptor();
        descriptor["annotations"] = json!({ ANNOTATION: signature });
        layers.push(descriptor);
        let digests: Vec<&Value> = layers.iter().map(|layer| &layer["digest"]).collect();
        let config = json!({
            "architecture": "",
            "config": {},
            "created": "0001-01-01T00:00:00Z",
            "history": vec![json!({ "created": "0001-01-01T00:00:00Z" }); layers.len()],
            "os": "",
            "rootfs": { "diff_ids": digests, "type": "layers" },
        });
        Ok(Some(Artifact::with_layers(
            artifact.name().to_owned(),
            signatures_tag(artifact),
            Blob::new(
                "application/vnd.oci.image.config.v1+json",
                config.to_string().into_bytes(),
            ),
            vec![statement],
            &layers,
            &BTreeMap::new(),
        )))
    }
}

/// The tag that cosign looks for signatures under.
pub(crate) fn signatures_tag(artifact: &Artifact) -> String {
    format!("{}.sig", artifact.manifest().digest().replace(':', "-"))
}

/// The signature tag exists, but does not point to a signature manifest.
#[derive(Debug, Snafu)]
#[snafu(display(
    "the existing tag is not a signature manifest; delete it if it is unused, then publish again"
))]
pub struct PresentError;

/// Extracts the layer descriptors of a signature manifest, one per signature.
fn layers(manifest: &[u8]) -> Result<Vec<Value>, PresentError> {
    let mut manifest: Value = serde_json::from_slice(manifest)
        .ok()
        .context(PresentSnafu)?;
    match manifest["layers"].take() {
        Value::Array(layers) if layers.iter().all(|layer| layer["digest"].is_string()) => {
            Ok(layers)
        }
        _ => PresentSnafu.fail(),
    }
}

/// Decrypts a cosign key, and returns it as PKCS#8 DER.
fn decrypt_key(text: &[u8], password: &str) -> Result<Vec<u8>, Error> {
    let problem = |problem: &'static str| KeySnafu { problem };
    let decode = |text: &str| {
        let bytes = STANDARD.decode(text).ok();
        bytes.context(problem("the encrypted key contains invalid base64"))
    };
    // Drop the parser's error, because it could quote key material.
    let sealed: EncryptedKey = serde_json::from_slice(text)
        .ok()
        .context(problem("the encrypted key is not in cosign format"))?;
    let ScryptParameters {
        cost,
        block_size,
        parallel,
    } = sealed.kdf.params;
    ensure!(
        sealed.kdf.name == "scrypt" && sealed.cipher.name == "nacl/secretbox",
        problem("the key is not encrypted with scrypt and nacl/secretbox")
    );
    let bounded = cost.is_power_of_two() && (2..=MAXIMUM_COST).contains(&cost);
    ensure!(
        bounded && block_size == 8 && (1..=4).contains(&parallel),
        problem("the encrypted key has unsupported scrypt parameters")
    );
    // The logarithm is below 64, because the cost is at most 2^20.
    let log_cost = u8::try_from(cost.trailing_zeros()).unwrap_or(u8::MAX);
    let parameters = scrypt::Params::new(log_cost, block_size, parallel).ok();
    let parameters = parameters.context(problem("the encrypted key has invalid parameters"))?;
    let mut key = [0; 32];
    scrypt::scrypt(
        password.as_bytes(),
        &decode(&sealed.kdf.salt)?,
        &parameters,
        &mut key,
    )
    .ok()
    .context(problem("the encrypted key has invalid parameters"))?;
    let nonce: [u8; 24] = decode(&sealed.cipher.nonce)?
        .try_into()
        .ok()
        .context(problem("the encrypted key's nonce is not 24 bytes long"))?;
    let ciphertext = decode(&sealed.ciphertext)?;
    let mut plaintext = vec![0; ciphertext.len().saturating_sub(CRYPTO_SECRETBOX_MACBYTES)];
    crypto_secretbox_open_easy(&mut plaintext, &ciphertext, &nonce, &key)
        .ok()
        .context(PasswordSnafu)?;
    Ok(plaintext)
}
