//! Reads the validity period of an X.509 certificate, which rustls checks but does not expose.

use der::asn1::{AnyRef, GeneralizedTime, UtcTime};
use der::{Decode, Reader, SliceReader, Tag, Tagged};
use jiff::Timestamp;
use rustls::pki_types::CertificateDer;

/// The certificate's `notAfter` time, or `None` if it is malformed.
#[must_use]
pub fn expiry(certificate: &CertificateDer<'_>) -> Option<Timestamp> {
    let signed = members(AnyRef::from_der(certificate).ok()?).next()?;
    // The signature algorithm and the issuer are the two sequences before the validity.
    let validity = members(signed)
        .filter(|member| member.tag() == Tag::Sequence)
        .nth(2)?;
    let end = members(validity).nth(1)?;
    let since_epoch = match end.tag() {
        Tag::UtcTime => UtcTime::try_from(end).ok()?.to_unix_duration(),
        _ => GeneralizedTime::try_from(end).ok()?.to_unix_duration(),
    };
    // The year 9999 stands for no expiry, and exceeds the range of a timestamp.
    Some(Timestamp::from_second(since_epoch.as_secs().try_into().ok()?).unwrap_or(Timestamp::MAX))
}

fn members(sequence: AnyRef<'_>) -> impl Iterator<Item = AnyRef<'_>> {
    let mut reader = SliceReader::new(sequence.value()).ok();
    std::iter::from_fn(move || reader.as_mut()?.decode().ok())
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;

    #[test]
    fn both_time_formats_are_read() {
        for year in [2031, 2061] {
            let mut parameters = CertificateParams::new(Vec::new()).unwrap();
            parameters.not_after = date_time_ymd(year, 2, 3);
            let certificate = parameters
                .self_signed(&KeyPair::generate().unwrap())
                .unwrap();
            assert_eq!(
                expiry(certificate.der()).unwrap().to_string(),
                format!("{year}-02-03T00:00:00Z")
            );
        }
        assert_eq!(expiry(&CertificateDer::from(vec![48, 0])), None);
    }
}
