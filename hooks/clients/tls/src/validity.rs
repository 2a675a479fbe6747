//! Reads the validity period of an X.509 certificate, which rustls checks but does not expose.

use der::asn1::{AnyRef, GeneralizedTime, UtcTime};
use der::{Decode, Reader, SliceReader, Tag, Tagged};
use jiff::{SignedDuration, Timestamp};
use rustls::pki_types::CertificateDer;

/// A certificate with more time left than this is never due for renewal.
const LONGEST_NOTICE: SignedDuration = SignedDuration::from_hours(7 * 24);

/// The validity period of a certificate.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Validity {
    /// Its `notBefore` time.
    pub start: Timestamp,
    /// Its `notAfter` time.
    pub end: Timestamp,
}

impl Validity {
    /// Reads a certificate. Returns `None` if it is malformed.
    #[must_use]
    pub fn of(certificate: &CertificateDer<'_>) -> Option<Self> {
        let signed = members(AnyRef::from_der(certificate).ok()?).next()?;
        // The signature algorithm and the issuer are the two sequences before the validity.
        let validity = members(signed)
            .filter(|member| member.tag() == Tag::Sequence)
            .nth(2)?;
        let mut times = members(validity).map(time);
        Some(Self {
            // The DER parser rejects times before 1970, so use the Unix epoch for a start time that
            // it cannot parse.
            start: times.next()?.unwrap_or(Timestamp::UNIX_EPOCH),
            end: times.next()??,
        })
    }

    /// The validity of the certificate in a chain that expires first, because that ends the
    /// validity of the whole chain.
    #[must_use]
    pub fn of_chain(certificates: &[CertificateDer<'_>]) -> Option<Self> {
        Self::each(certificates)?.min_by_key(|it| it.end)
    }

    /// A CA bundle keeps the old CA during a rotation, so it is valid until its last certificate expires.
    #[must_use]
    pub fn of_bundle(certificates: &[CertificateDer<'_>]) -> Option<Self> {
        Self::each(certificates)?.max_by_key(|it| it.end)
    }

    fn each(certificates: &[CertificateDer<'_>]) -> Option<std::vec::IntoIter<Self>> {
        let all: Option<Vec<_>> = certificates.iter().map(Self::of).collect();
        all.map(Vec::into_iter)
    }

    /// The length of the period.
    #[must_use]
    pub fn lifetime(self) -> SignedDuration {
        self.end.duration_since(self.start)
    }

    /// When cert-manager renews such a certificate: after two thirds of its lifetime.
    #[must_use]
    pub fn renewal(self) -> Timestamp {
        self.end
            .saturating_sub(self.lifetime() / 3)
            .unwrap_or(self.end)
    }

    /// Whether the certificate should have been renewed by `now`: less than a quarter of its
    /// lifetime is left, and less than seven days.
    #[must_use]
    pub fn is_expiring(self, now: Timestamp) -> bool {
        self.end.duration_since(now) < LONGEST_NOTICE.min(self.lifetime() / 4)
    }
}

fn time(field: AnyRef<'_>) -> Option<Timestamp> {
    let since_epoch = match field.tag() {
        Tag::UtcTime => UtcTime::try_from(field).ok()?.to_unix_duration(),
        _ => GeneralizedTime::try_from(field).ok()?.to_unix_duration(),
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
    fn the_notice_is_a_quarter_of_the_lifetime_and_at_most_seven_days() {
        let hour = |hours: i64| Timestamp::from_second(hours * 3600).unwrap();
        for (lifetime, last_quiet_hour) in [(24, 18), (365 * 24, 358 * 24)] {
            let validity = Validity {
                start: hour(0),
                end: hour(lifetime),
            };
            assert!(!validity.is_expiring(hour(last_quiet_hour)));
            assert!(validity.is_expiring(hour(last_quiet_hour + 1)));
            assert!(!validity.is_expiring(validity.renewal()));
        }
    }

    #[test]
    fn both_time_formats_are_read() {
        for year in [2031, 2061] {
            let mut parameters = CertificateParams::new(Vec::new()).unwrap();
            parameters.not_after = date_time_ymd(year, 2, 3);
            let certificate = parameters
                .self_signed(&KeyPair::generate().unwrap())
                .unwrap();
            assert_eq!(
                Validity::of(certificate.der()).unwrap().end.to_string(),
                format!("{year}-02-03T00:00:00Z")
            );
        }
        assert!(Validity::of(&CertificateDer::from(vec![48, 0])).is_none());
    }
}
