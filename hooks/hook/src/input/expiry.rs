//! When the certificates of a mounted TLS Secret expire, for `helm test` and the certificate alerts.

use std::path::Path;

use jiff::Timestamp;
use midships_client_tls::Validity;
use midships_engine::step::Problem;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY};

use super::certificates::{FIELD, certificates, unusable};

/// The validity of `tls.crt`, and of `ca.crt` if the Secret has that key.
///
/// # Errors
/// When `tls.crt` is missing, or a key holds something other than certificates.
pub(crate) fn validities(directory: &Path) -> Result<Vec<(&'static str, Validity)>, Problem> {
    let read = |key, of: fn(&[_]) -> Option<Validity>| {
        of(&certificates(directory, key)?)
            .map(|validity| (key, validity))
            .ok_or_else(|| unusable(key, "its validity period cannot be read"))
    };
    let mut validities = vec![read(CERTIFICATE_KEY, Validity::of_chain)?];
    let authorities = directory.join(AUTHORITIES_KEY).metadata();
    if authorities.is_ok_and(|file| file.len() > 0) {
        validities.push(read(AUTHORITIES_KEY, Validity::of_bundle)?);
    }
    Ok(validities)
}

/// Why `helm test` must fail at `now`: a certificate expires soon, has expired or is unreadable. `None` without TLS.
pub(crate) fn problem(directory: Option<&Path>, now: Timestamp) -> Option<Problem> {
    let (key, Validity { end, .. }) = match validities(directory?) {
        Ok(validities) => validities
            .into_iter()
            .filter(|(_, validity)| validity.is_expiring(now))
            .min_by_key(|(_, validity)| validity.end)?,
        Err(problem) => return Some(problem),
    };
    let why = if end < now {
        format!("a certificate in `{key}` expired at {end}")
    } else {
        format!("a certificate in `{key}` expires within 7 days, at {end}")
    };
    Some(Problem::new(FIELD, why, "renew it in the Secret"))
}

#[cfg(test)]
pub(crate) mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;
    use crate::input::certificates::tests::directory;

    /// A PEM certificate that expires at the start of a year.
    pub(crate) fn expiring_in(year: i32) -> String {
        let mut parameters = CertificateParams::new(Vec::new()).unwrap();
        parameters.not_after = date_time_ymd(year, 1, 1);
        let key = KeyPair::generate().unwrap();
        parameters.self_signed(&key).unwrap().pem()
    }

    fn why(keys: &[(&str, String)], now: &str) -> Option<String> {
        let secret = directory(keys);
        problem(Some(secret.path()), now.parse().unwrap()).map(|problem| problem.why)
    }

    #[test]
    fn a_certificate_is_reported_from_seven_days_before_it_expires() {
        let secret = [(CERTIFICATE_KEY, expiring_in(2030))];
        assert_eq!(why(&secret, "2029-12-25T00:00:00Z"), None);
        assert_eq!(
            why(&secret, "2029-12-25T00:00:01Z").unwrap(),
            "a certificate in `tls.crt` expires within 7 days, at 2030-01-01T00:00:00Z"
        );
        assert_eq!(
            why(&secret, "2030-01-01T00:00:01Z").unwrap(),
            "a certificate in `tls.crt` expired at 2030-01-01T00:00:00Z"
        );
        assert!(problem(None, Timestamp::MAX).is_none());
    }

    #[test]
    fn a_certificate_for_one_day_passes_until_its_last_quarter() {
        let mut parameters = CertificateParams::new(Vec::new()).unwrap();
        parameters.not_before = date_time_ymd(2030, 1, 1);
        parameters.not_after = date_time_ymd(2030, 1, 2);
        let certificate = parameters.self_signed(&KeyPair::generate().unwrap());
        let secret = [(CERTIFICATE_KEY, certificate.unwrap().pem())];
        assert_eq!(why(&secret, "2030-01-01T17:00:00Z"), None);
        assert!(why(&secret, "2030-01-01T19:00:00Z").is_some());
    }

    #[test]
    fn the_first_expiry_of_a_chain_counts_and_the_last_of_a_ca_bundle() {
        let (soon, late) = (expiring_in(2030), expiring_in(2040));
        let both = format!("{late}{soon}");
        for (chain, authorities, reported) in [
            (&both, &late, Some(CERTIFICATE_KEY)),
            (&late, &soon, Some(AUTHORITIES_KEY)),
            (&late, &both, None),
            (&late, &String::new(), None),
            (&String::new(), &late, Some(CERTIFICATE_KEY)),
        ] {
            let keys = [
                (CERTIFICATE_KEY, chain.clone()),
                (AUTHORITIES_KEY, authorities.clone()),
            ];
            let why = why(&keys, "2029-12-31T00:00:00Z");
            assert_eq!(why.is_some(), reported.is_some(), "{why:?}");
            assert!(why.zip(reported).is_none_or(|(why, key)| why.contains(key)));
        }
    }
}
