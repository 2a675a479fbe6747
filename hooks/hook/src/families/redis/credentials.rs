//! Reads the Redis credentials, and creates a client with them.

use std::path::Path;

use midships_client_redis::{Client, Credentials};
use midships_engine::step::Problem;
use midships_model::redis::authentication::PREVIOUS_PASSWORD_KEY;

use super::tls;
use crate::input::arguments::SecretMounts;
use crate::output::log;

/// The name of the mounted file with the password.
const PASSWORD: &str = "password";

/// The name of the mounted file with the ACL user name.
const USER: &str = "username";

/// Reads the Redis credentials from a directory. Returns `None` if no directory is given.
///
/// # Errors
///
/// Fails if the password file is missing or empty.
pub(crate) fn read(directory: Option<&Path>) -> Result<Option<Credentials>, Problem> {
    let Some(directory) = directory else {
        return Ok(None);
    };
    let read = |key: &str| {
        let content = std::fs::read_to_string(directory.join(key)).unwrap_or_default();
        let content = content.trim_end_matches('\n');
        (!content.is_empty()).then(|| content.to_owned())
    };
    let password = read(PASSWORD).ok_or_else(|| Problem {
        object: directory.display().to_string(),
        why: format!(
            "the file `{PASSWORD}` in {} is missing or empty",
            directory.display()
        ),
        remedy: if log::has_reader() {
            "check the password Secret".to_owned()
        } else {
            format!(
                "check the password Secret, or pass --credentials a directory with the file \
                 `{PASSWORD}` (and `{USER}` for a user other than `default`)"
            )
        },
    })?;
    Ok(Some(Credentials {
        user: read(USER),
        password: password.into(),
        previous: read(PREVIOUS_PASSWORD_KEY).map(Into::into),
    }))
}

/// A client with the mounted password and CA.
pub(crate) fn client(access: &SecretMounts) -> Result<Client, Problem> {
    Ok(Client {
        credentials: read(access.credentials.as_deref())?,
        encryption: tls::encryption(access.tls.as_deref())?,
        ..Client::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::certificates::tests::directory;

    #[test]
    fn a_user_of_redis_may_have_no_name() {
        let alone = directory(&[("password", "s3cret\n".to_owned())]);
        let named = directory(&[
            ("password", "s3cret".to_owned()),
            ("username", "reader\n".to_owned()),
        ]);
        let user = |secret: &tempfile::TempDir| read(Some(secret.path())).unwrap().unwrap().user;
        assert_eq!(user(&alone), None);
        assert_eq!(user(&named), Some("reader".to_owned()));
        assert!(read(None).unwrap().is_none());
        let problem =
            read(Some(directory(&[("username", "reader".to_owned())]).path())).unwrap_err();
        assert!(problem.why.contains("`password`"), "{problem:?}");
    }
}
