//! When the certificates of a mounted TLS Secret expire, for `helm test` and the certificate alerts.

use std::path::Path;

use jiff::{SignedDuration, Timestamp};
use midships_engine::step::Problem;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY};

use super::certificates::{FIELD, certificates, unusable};

/// `helm test` fails when less time than this is left.
const NOTICE_DAYS: i64 = 7;

/// The expiry of `tls.crt`, and of `ca.crt` if the Secret has that key.
///
/// A chain is valid until its first certificate expires. A CA bundle counts until its last one does, because it keeps the old CA
/// during a rotation.
///
/// # Errors
/// When `tls.crt` is missing, or a key holds something other than certificates.
pub fn expiries(directory: &Path) -> Result<Vec<(&'static str, Timestamp)>, Problem> {
    let expiry = |key, choose: fn(Timestamp, Timestamp) -> Timestamp| {
        let certificates = certificates(directory, key)?;
        let times: Option<Vec<_>> = certificates
            .iter()
            .map(midships_client_tls::expiry)
            .collect();
        let time = times.and_then(|times| times.into_iter().reduce(choose));
        time.map(|time| (key, time))
            .ok_or_else(|| unusable(key, "its validity period cannot be read"))
    };
    let mut expiries = vec![expiry(CERTIFICATE_KEY, Timestamp::min)?];
    let authorities = directory.join(AUTHORITIES_KEY).metadata();
    if authorities.is_ok_and(|file| file.len() > 0) {
        expiries.push(expiry(AUTHORITIES_KEY, Timestamp::max)?);
    }
    Ok(expiries)
}

/// Why `helm test` must fail at `now`: a certificate expires soon, has expired or is unreadable. `None` without TLS.
pub fn problem(directory: Option<&Path>, now: Timestamp) -> Option<Problem> {
    let (key, time) = match expiries(directory?) {
        Ok(expiries) => expiries.into_iter().min_by_key(|(_, time)| *time)?,
        Err(problem) => return Some(problem),
    };
    let why = if time < now {
        format!("a certificate in `{key}` expired at {time}")
    } else if time.duration_since(now) < SignedDuration::from_hours(NOTICE_DAYS * 24) {
        format!("a certificate in `{key}` expires within {NOTICE_DAYS} days, at {time}")
    } else {
        return None;
    };
    Some(Problem::new(FIELD, why, "renew it in the Secret"))
}

#[cfg(test)]
pub mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;
    use crate::input::certificates::tests::directory;

    /// A PEM certificate that expires at the start of a year.
    pub fn expiring_in(year: i32) -> String {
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
