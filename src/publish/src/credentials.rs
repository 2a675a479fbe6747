//! Registry credentials, passed explicitly or loaded from Docker's and Helm's configuration files.

use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use snafu::{OptionExt, ResultExt, Snafu, ensure};

/// An error while validating or loading credentials.
///
/// Messages never contain a password, or file content that might include one.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The username is not valid for HTTP Basic authentication.
    #[snafu(display(
        "invalid username `{}`: expected a name without `:` or control characters, such as \
         `robot$team+ci`", user.escape_debug()
    ))]
    User {
        /// The rejected username.
        user: String,
    },
    /// The password is empty, or not valid for HTTP Basic authentication.
    #[snafu(display("invalid password: {problem}; expected one line without control characters"))]
    Password {
        /// The reason why the password was rejected.
        problem: &'static str,
    },
    /// A configuration file cannot be read.
    #[snafu(display("unable to read `{}`: {source}", path.display()))]
    Read {
        /// Path of the configuration file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// A file is not in the format that `docker login` and `helm registry login` write.
    #[snafu(display(
        "`{}`, line {line}, column {column}: not a valid Docker or Helm registry configuration; log in again, or pass --username and --password-stdin", path.display()
    ))]
    Syntax {
        /// Path of the configuration file.
        path: PathBuf,
        /// Line of the parse error.
        line: usize,
        /// Column of the parse error.
        column: usize,
    },
    /// The registry's entry in `auths` is malformed.
    #[snafu(display(
        "`{}`: auths[{key:?}]: {problem}; log in again, or pass --username and --password-stdin", path.display()
    ))]
    Entry {
        /// Path of the configuration file.
        path: PathBuf,
        /// The key of the entry in `auths`.
        key: String,
        /// The reason why the entry was rejected.
        problem: &'static str,
    },
    /// A credential helper's name has characters that could make it run another program.
    #[snafu(display(
        "`{}`: invalid credential helper name {name:?}; expected lowercase letters, digits and `-`, such as \
         `secretservice`", path.display()
    ))]
    HelperName {
        /// The configuration file that names the helper.
        path: PathBuf,
        /// The rejected name.
        name: String,
    },
    /// A credential helper cannot be run.
    #[snafu(display(
        "unable to run `docker-credential-{name}`, configured in `{}`: {source}; install it, or pass --username and \
         --password-stdin", path.display()
    ))]
    HelperStart {
        /// The configuration file that names the helper.
        path: PathBuf,
        /// The helper's name, without `docker-credential-`.
        name: String,
        /// The error from running the process.
        source: io::Error,
    },
    /// A credential helper failed, or returned invalid output.
    #[snafu(display(
        "`docker-credential-{name} get` {problem} for `{server}`; run it manually for details, or pass --username and \
         --password-stdin"
    ))]
    HelperAnswer {
        /// The helper's name, without `docker-credential-`.
        name: String,
        /// The registry whose credentials were requested.
        server: String,
        /// Description of the failure.
        problem: &'static str,
    },
}

/// The credentials to authenticate to a registry with.
#[derive(Clone, PartialEq, Eq)]
pub enum Credentials {
    /// No credentials.
    Anonymous,
    /// A username and password, verified by the registry or its token server.
    Basic {
        /// The username, such as `robot$team+ci`.
        user: String,
        /// The password or robot secret. Never printed.
        password: String,
    },
    /// A refresh token, which the token server exchanges for a repository's access token. Some
    /// registries issue one to `docker login`.
    Identity {
        /// The refresh token. Never printed.
        token: String,
    },
}

impl fmt::Debug for Credentials {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.who())
    }
}

impl Credentials {
    /// Validates a username and password. A trailing newline is removed from the password.
    ///
    /// # Errors
    /// When either is empty, or is not valid for Basic authentication (RFC 7617, section 2).
    pub fn basic(user: &str, password: &str) -> Result<Self, Error> {
        let fits = !user.is_empty() && !user.contains(':') && !user.contains(char::is_control);
        ensure!(fits, UserSnafu { user });
        let password = without_line_end(password);
        ensure!(
            !password.is_empty(),
            PasswordSnafu {
                problem: "it is empty"
            }
        );
        ensure!(
            !password.contains(char::is_control),
            PasswordSnafu {
                problem: "it has more than one line or a control character"
            }
        );
        Ok(Self::Basic {
            user: user.to_owned(),
            password: password.to_owned(),
        })
    }

    /// Looks up a registry's credentials in files such as Docker's `config.json`.
    ///
    /// The first file with credentials wins, and missing files are skipped. Without a match, the
    /// result is anonymous.
    ///
    /// # Errors
    /// When a file or the registry's entry is unreadable, or a configured credential helper fails.
    pub fn find(files: &[PathBuf], registry: &str) -> Result<Self, Error> {
        for path in files {
            if let Some(found) =
                ConfigFile::read(path)?.and_then(|file| file.find(registry).transpose())
            {
                return found;
            }
        }
        Ok(Self::Anonymous)
    }

    /// Describes the credentials for messages. The username is shown, because it is not secret.
    pub(crate) fn who(&self) -> String {
        match self {
            Self::Anonymous => "an anonymous client".to_owned(),
            Self::Basic { user, .. } => format!("the user `{user}`"),
            Self::Identity { .. } => "the owner of this identity token".to_owned(),
        }
    }
}

/// The source of the credentials. They are loaded only if the registry requires authentication.
#[derive(Clone, Debug)]
pub enum CredentialsSource {
    /// Credentials that the caller passed explicitly.
    Given(Credentials),
    /// Configuration files to search, in order. If none has credentials, access is anonymous.
    Stored(Vec<PathBuf>),
}

impl CredentialsSource {
    /// The credentials for a registry.
    pub(crate) fn credentials(&self, registry: &str) -> Result<Credentials, Error> {
        match self {
            Self::Given(credentials) => Ok(credentials.clone()),
            Self::Stored(files) => Credentials::find(files, registry),
        }
    }
}

/// Removes the trailing newline from a secret that was read from a file or standard input.
#[must_use]
pub fn without_line_end(text: &str) -> &str {
    let text = text.strip_suffix('\n').unwrap_or(text);
    text.strip_suffix('\r').unwrap_or(text)
}

/// A parsed Docker or Helm registry configuration file.
struct ConfigFile<'a> {
    path: &'a Path,
    content: ConfigContent,
}

/// The fields of the configuration file that hold or locate credentials.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ConfigContent {
    #[serde(default)]
    auths: BTreeMap<String, AuthEntry>,
    #[serde(default)]
    cred_helpers: BTreeMap<String, String>,
    #[serde(default)]
    creds_store: String,
}

/// One registry's entry in `auths`.
#[derive(Default, Deserialize)]
#[serde(default)]
struct AuthEntry {
    auth: String,
    username: String,
    password: String,
    identitytoken: String,
}

/// The output of a credential helper's `get` command.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct HelperOutput {
    username: String,
    secret: String,
}

/// The key of Docker Hub in configuration files, whichever of its hostnames is used.
const DOCKER_HUB: &str = "https://index.docker.io/v1/";

/// The key under which Docker requests a registry's credentials from a credential helper.
fn server(registry: &str) -> &str {
    match registry {
        "docker.io" | "index.docker.io" | "registry-1.docker.io" => DOCKER_HUB,
        other => other,
    }
}

/// Whether a configuration key refers to `registry`. Older clients wrote keys with a URL scheme and
/// an API path.
fn key_matches_registry(key: &str, registry: &str) -> bool {
    fn bare(key: &str) -> &str {
        let key = key.strip_prefix("https://").unwrap_or(key);
        let key = key.strip_prefix("http://").unwrap_or(key);
        let key = key.strip_suffix('/').unwrap_or(key);
        let key = key.strip_suffix("/v1").unwrap_or(key);
        key.strip_suffix("/v2").unwrap_or(key)
    }
    bare(key) == bare(server(registry))
}

impl<'a> ConfigFile<'a> {
    fn read(path: &'a Path) -> Result<Option<Self>, Error> {
        let text = match fs::read(path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => {
                return Err(Error::Read {
                    path: path.into(),
                    source,
                });
            }
        };
        // Report only the position: the parser's message quotes the unexpected value, which may be
        // a password.
        let content = serde_json::from_slice(&text).map_err(|error| Error::Syntax {
            path: path.into(),
            line: error.line(),
            column: error.column(),
        })?;
        Ok(Some(Self { path, content }))
    }

    /// Gets a registry's credentials from its credential helper, or else from its `auths` entry.
    fn find(&self, registry: &str) -> Result<Option<Credentials>, Error> {
        let ConfigContent {
            auths,
            cred_helpers,
            creds_store,
        } = &self.content;
        let named = |keys: &&String| key_matches_registry(keys, registry);
        let helper = cred_helpers
            .keys()
            .find(named)
            .and_then(|key| cred_helpers.get(key))
            .or(Some(creds_store))
            .filter(|name| !name.is_empty());
        if let Some(name) = helper
            && let Some(found) = self.run_helper(name, server(registry))?
        {
            return Ok(Some(found));
        }
        match auths
            .iter()
            .find(|(key, _)| key_matches_registry(key, registry))
        {
            Some((key, entry)) => self.entry(key, entry),
            None => Ok(None),
        }
    }

    fn entry(&self, key: &str, entry: &AuthEntry) -> Result<Option<Credentials>, Error> {
        let problem = |problem| EntrySnafu {
            path: self.path,
            key,
            problem,
        };
        if !entry.identitytoken.is_empty() {
            let token = entry.identitytoken.clone();
            return Ok(Some(Credentials::Identity { token }));
        }
        let (user, password) = if entry.auth.is_empty() {
            (entry.username.clone(), entry.password.clone())
        } else {
            let bytes = STANDARD.decode(entry.auth.trim()).ok();
            let text = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
            let text = text.context(problem("`auth` is not base64-encoded text"))?;
            let (user, password) = text
                .split_once(':')
                .context(problem("`auth` is not USER:PASSWORD in base64"))?;
            // Some clients pad the value with NUL bytes.
            (user.to_owned(), password.trim_end_matches('\0').to_owned())
        };
        // An empty entry only records a login whose credentials are in a credential helper.
        if user.is_empty() && password.is_empty() {
            return Ok(None);
        }
        Credentials::basic(&user, &password)
            .ok()
            .context(problem("invalid username or password format"))
            .map(Some)
    }

    /// Runs a credential helper's `get` command (the docker-credential-helpers protocol).
    fn run_helper(&self, name: &str, server: &str) -> Result<Option<Credentials>, Error> {
        let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        ensure!(
            name.bytes().all(allowed),
            HelperNameSnafu {
                path: self.path,
                name
            }
        );
        let run = || {
            let mut child = Command::new(format!("docker-credential-{name}"))
                .arg("get")
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::null())
                .spawn()?;
            if let Some(mut input) = child.stdin.take() {
                // If the helper exits without reading, its exit code is more useful than this
                // error.
                let _closed = input.write_all(server.as_bytes());
            }
            child.wait_with_output()
        };
        let answer = run().context(HelperStartSnafu {
            path: self.path,
            name,
        })?;
        let problem = |problem| HelperAnswerSnafu {
            name,
            server,
            problem,
        };
        if !answer.status.success() {
            // The standard "not found" message (docker-credential-helpers, `credentials/error.go`).
            let none = answer
                .stdout
                .starts_with(b"credentials not found in native keychain");
            ensure!(none, problem("failed"));
            return Ok(None);
        }
        let answer: HelperOutput = serde_json::from_slice(&answer.stdout)
            .ok()
            .context(problem("did not return JSON with `Username` and `Secret`"))?;
        // Helpers mark an identity token with this username.
        if answer.username == "<token>" {
            return Ok(Some(Credentials::Identity {
                token: answer.secret,
            }));
        }
        Credentials::basic(&answer.username, &answer.secret)
            .ok()
            .context(problem("returned a malformed username or password"))
            .map(Some)
    }
}
