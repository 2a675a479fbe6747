//! ACL credentials, and the request signatures that brokers with ACL require.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use ring::hmac::{Context, HMAC_SHA1_FOR_LEGACY_USE_ONLY, Key};
use secrecy::{ExposeSecret, SecretString};

use crate::decoding::NO_PERMISSION;
use crate::frame::Frame;

/// The field with the user's name (`SessionCredentials.ACCESS_KEY`).
const ACCESS_KEY: &str = "AccessKey";
/// The field with the signature (`SessionCredentials.SIGNATURE`).
const SIGNATURE: &str = "Signature";

/// An ACL user's access key and secret key. Debug output never includes the secret key.
#[derive(Clone, Debug)]
pub struct Credentials {
    access_key: String,
    secret_key: SecretString,
}

impl Credentials {
    /// Creates credentials from an access key (the user name) and a secret key.
    #[must_use]
    pub fn new(access_key: String, secret_key: SecretString) -> Self {
        Self {
            access_key,
            secret_key,
        }
    }

    /// The user's name.
    #[must_use]
    pub fn access_key(&self) -> &str {
        &self.access_key
    }

    /// Signs a request. Any later change to its fields or body invalidates the signature.
    ///
    /// The signature covers the values of all fields, sorted by name, followed by the body. This is
    /// the same from 4.4.0 to 5.5.0 (`AclUtils.combineRequestContent`, `AclSigner.calSignature`).
    /// Servers without ACL ignore the added fields.
    pub fn sign(&self, frame: &mut Frame) {
        frame.fields.remove(SIGNATURE);
        frame
            .fields
            .insert(ACCESS_KEY.to_owned(), self.access_key.clone());
        let secret = self.secret_key.expose_secret().as_bytes();
        let mut content = Context::with_key(&Key::new(HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret));
        for value in frame.fields.values() {
            content.update(value.as_bytes());
        }
        content.update(&frame.body);
        let signature = BASE64_STANDARD.encode(content.sign());
        frame.fields.insert(SIGNATURE.to_owned(), signature);
    }
}

/// The text by which RocketMQ 4 reports an unsigned or unauthorized request. Its response code is
/// the generic one (`NettyRemotingAbstract.processRequestCommand`).
pub const ACL_EXCEPTION: &str = "AclException";

pub(crate) fn is_signed(request: &Frame) -> bool {
    request.fields.contains_key(SIGNATURE)
}

/// Whether a response says that the broker does not accept the request's credentials.
pub(crate) fn is_rejection(response: &Frame) -> bool {
    response.code == NO_PERMISSION
        || response
            .remark
            .as_ref()
            .is_some_and(|remark| remark.contains(ACL_EXCEPTION))
}

/// Whether an error message contains a broker's reply that rejects the credentials. The text is
/// matched because ACL 1.0 has no specific response code for that.
#[must_use]
pub fn is_about_credentials(error: &str) -> bool {
    let error = error.to_lowercase();
    ["accesskey", "signature", "authenticat", "password"]
        .iter()
        .any(|word| error.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_signed_over_its_fields_in_order_and_its_body() {
        let credentials = Credentials::new("rocketmq".to_owned(), "12345678".to_owned().into());
        let mut frame = Frame::request(25, 1);
        frame.fields.insert("b".to_owned(), "2".to_owned());
        frame.fields.insert("a".to_owned(), "1".to_owned());
        frame.body = b"brokerPermission=4\n".to_vec();
        credentials.sign(&mut frame);
        assert_eq!(frame.fields[ACCESS_KEY], "rocketmq");
        // printf 'rocketmq12brokerPermission=4\n' | openssl dgst -sha1 -hmac 12345678 -binary | base64
        assert_eq!(frame.fields[SIGNATURE], "vcXPOqc6MxclBDW1zngnAsMcDmM=");
        let once = frame.clone();
        credentials.sign(&mut frame);
        assert_eq!(frame, once, "a signature is not signed itself");
    }

    #[test]
    fn what_is_signed_with_is_in_no_text() {
        let credentials = Credentials::new("rocketmq".to_owned(), "12345678".to_owned().into());
        assert!(!format!("{credentials:?}").contains("12345678"));
    }
}
