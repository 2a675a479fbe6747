//! Registry authentication: the `WWW-Authenticate` challenge and the token server that it names
//! (distribution specification, "Token Authentication Specification"; RFC 6750).
//!
//! The OCI client library would send the password to any URL in the challenge. This module
//! validates the URL first.

use std::time::Duration;

use http::header::WWW_AUTHENTICATE;
use http::{HeaderMap, StatusCode};
use http_auth::ChallengeParser;
use reqwest::redirect::Policy;
use serde::Deserialize;
use snafu::{OptionExt, ResultExt, Snafu, ensure};
use tokio::sync::OnceCell;
use tokio::time::Instant;
use url::Url;

use crate::connection::{ConnectionSettings, NoResponseError, Protocol};
use crate::credentials::{self, Credentials, CredentialsSource};

/// An error while authenticating to a registry.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The registry or the token server did not respond.
    #[snafu(transparent)]
    NoAnswer {
        /// The connection error.
        source: NoResponseError,
    },
    /// The stored login is not usable.
    #[snafu(display("registry {registry} requires authentication: {source}"))]
    Login {
        /// Host and port of the registry.
        registry: String,
        /// The error from loading the credentials.
        source: credentials::Error,
    },
    /// The server responded, but is not an OCI registry.
    #[snafu(display(
        "registry {registry}: GET /v2/ returned {status} instead of 200 or 401; check the address"
    ))]
    NoRegistry {
        /// Host and port of the server.
        registry: String,
        /// The HTTP status of `GET /v2/`.
        status: StatusCode,
    },
    /// The registry offers neither Basic nor Bearer authentication.
    #[snafu(display(
        "registry {registry}: unsupported authentication scheme; only Basic and Bearer are supported"
    ))]
    Challenge {
        /// Host and port of the registry.
        registry: String,
    },
    /// The registry requires a password, but the stored login is an identity token.
    #[snafu(display(
        "registry {registry}: the stored login is an identity token, but the registry has no token server; pass --username and \
         --password-stdin"
    ))]
    IdentityOnly {
        /// Host and port of the registry.
        registry: String,
    },
    /// The token server's URL is invalid, or it is unsafe to send credentials to it.
    #[snafu(display(
        "registry {registry}: refusing to contact the token server `{realm}`: {problem}"
    ))]
    Realm {
        /// Host and port of the registry.
        registry: String,
        /// The URL, without the query string and credentials.
        realm: String,
        /// The reason why the URL was rejected.
        problem: &'static str,
    },
    /// The token server refused to issue a token.
    #[snafu(display(
        "{repository}: the token server `{server}` denied a push token to {who}: {status}; check that the username and password are correct and have not expired"
    ))]
    Denied {
        /// The repository that the token was requested for.
        repository: String,
        /// Host and port of the token server.
        server: String,
        /// Description of the client, such as its username.
        who: String,
        /// The HTTP status of the token server's response.
        status: StatusCode,
    },
    /// The token server's response has no usable token.
    #[snafu(display("{repository}: invalid response from the token server `{server}`: {problem}"))]
    Answer {
        /// The repository that the token was requested for.
        repository: String,
        /// Host and port of the token server.
        server: String,
        /// The reason why the response was rejected.
        problem: &'static str,
    },
}

/// The authentication to send with registry requests.
pub(crate) enum RequestAuth {
    /// Requests are sent anonymously.
    None,
    /// HTTP Basic authentication.
    Basic {
        /// The username, such as `robot$team+ci`.
        user: String,
        /// The password, which is sent with every request.
        password: String,
    },
    /// A bearer token scoped to one repository.
    Bearer {
        /// The access token from the token server.
        token: String,
        /// The time from which the token must be renewed.
        renew: Instant,
    },
}

/// Negotiates authentication with a registry and its token server.
pub(crate) struct Authorizer {
    client: reqwest::Client,
    connection: ConnectionSettings,
    registry: String,
    login: CredentialsSource,
    credentials: OnceCell<Credentials>,
}

/// The authentication scheme that a `WWW-Authenticate` header requests.
#[derive(Debug, PartialEq, Eq)]
enum AuthChallenge {
    Basic,
    Bearer {
        realm: String,
        service: Option<String>,
    },
}

/// A token server's response body.
#[derive(Deserialize)]
struct TokenResponse {
    #[serde(default)]
    token: String,
    #[serde(default)]
    access_token: String,
    #[serde(default = "TokenResponse::default_seconds")]
    expires_in: u64,
}

impl TokenResponse {
    /// The token lifetime if `expires_in` is absent ("Token Authentication Specification").
    fn default_seconds() -> u64 {
        60
    }
}

/// The size limit of a token response. A token with many scopes has tens of kilobytes.
const MAXIMUM_ANSWER_BYTES: usize = 1024 * 1024;

/// The upper bound on a token's lifetime, whatever `expires_in` claims.
const MAXIMUM_TOKEN_SECONDS: u64 = 3600;

impl Authorizer {
    /// Creates the HTTP client without sending a request.
    pub(crate) fn new(
        connection: &ConnectionSettings,
        registry: &str,
        login: CredentialsSource,
    ) -> Result<Self, reqwest::Error> {
        // Do not follow redirects, because one could send the password to a URL that has not been
        // validated.
        let client = connection.client()?.redirect(Policy::none()).build()?;
        Ok(Self {
            client,
            connection: connection.clone(),
            registry: registry.to_owned(),
            login,
            credentials: OnceCell::new(),
        })
    }

    /// Describes the credentials used so far, for error messages.
    pub(crate) fn who(&self) -> String {
        self.credentials
            .get()
            .unwrap_or(&Credentials::Anonymous)
            .who()
    }

    /// The hint to show when the registry denies access.
    pub(crate) fn advice(&self) -> &'static str {
        match self.credentials.get() {
            None | Some(Credentials::Anonymous) => {
                "log in with --username NAME --password-stdin or `docker login`"
            }
            Some(_) => {
                "check the username and password, and that the account can push to this path"
            }
        }
    }

    /// Obtains the authentication for pulling from and pushing to a repository.
    pub(crate) async fn authenticate(&self, repository: &str) -> Result<RequestAuth, Error> {
        let registry = &self.registry;
        let scheme = self.connection.protocol().scheme();
        let answer = self
            .client
            .get(format!("{scheme}://{registry}/v2/"))
            .send()
            .await
            .map_err(|source| self.no_answer("registry", registry, source))?;
        match answer.status() {
            StatusCode::UNAUTHORIZED => {}
            status if status.is_success() => return Ok(RequestAuth::None),
            status => return NoRegistrySnafu { registry, status }.fail(),
        }
        let credentials = self
            .credentials
            .get_or_try_init(|| async { self.login.credentials(registry) })
            .await
            .context(LoginSnafu { registry })?;
        match (challenge(answer.headers()), credentials) {
            (None, _) => ChallengeSnafu { registry }.fail(),
            (Some(AuthChallenge::Bearer { realm, service }), credentials) => {
                let realm = self.validate_realm(&realm)?;
                self.token(realm, service, repository, credentials).await
            }
            (Some(AuthChallenge::Basic), Credentials::Basic { user, password }) => {
                Ok(RequestAuth::Basic {
                    user: user.clone(),
                    password: password.clone(),
                })
            }
            (Some(AuthChallenge::Basic), Credentials::Anonymous) => Ok(RequestAuth::None),
            (Some(AuthChallenge::Basic), Credentials::Identity { .. }) => {
                IdentityOnlySnafu { registry }.fail()
            }
        }
    }

    fn no_answer(&self, what: &str, server: &str, source: reqwest::Error) -> Error {
        // Remove the URL from the error: the message already names the server, and a token URL has
        // a long query string.
        let source = source.without_url();
        NoResponseError::new(
            format!("{what} {server}"),
            self.connection.protocol(),
            source,
        )
        .into()
    }

    /// Parses the token server's URL, and checks that it is safe to send credentials to it.
    fn validate_realm(&self, realm: &str) -> Result<Url, Error> {
        let registry = &self.registry;
        let refusal = |shown: String, problem| RealmSnafu {
            registry,
            realm: shown,
            problem,
        };
        let mut url = Url::parse(realm)
            .ok()
            .filter(Url::has_host)
            .context(refusal(String::new(), "it is not a valid URL"))?;
        let bare = url.username().is_empty() && url.password().is_none();
        // The query string and the user info may contain secrets, so errors omit both.
        let mut shown = url.clone();
        shown.set_query(None);
        if !bare {
            let hidden = "the URL contains a username";
            return refusal(url.host_str().unwrap_or_default().to_owned(), hidden).fail();
        }
        let problem = match (url.scheme(), self.connection.protocol()) {
            ("https", _) | ("http", Protocol::PlainHttp) => None,
            ("http", Protocol::Https) => Some(
                "it does not use TLS, which would expose the password; configure an https token realm in the registry, or pass --plain-http for testing",
            ),
            _ => Some("its scheme is neither https nor http"),
        };
        if let Some(problem) = problem {
            return refusal(shown.to_string(), problem).fail();
        }
        url.set_fragment(None);
        Ok(url)
    }

    async fn token(
        &self,
        mut realm: Url,
        service: Option<String>,
        repository: &str,
        credentials: &Credentials,
    ) -> Result<RequestAuth, Error> {
        let server = match realm.port() {
            Some(port) => format!("{}:{port}", realm.host_str().unwrap_or_default()),
            None => realm.host_str().unwrap_or_default().to_owned(),
        };
        let mut wanted = vec![("scope", format!("repository:{repository}:pull,push"))];
        wanted.extend(service.map(|service| ("service", service)));
        let request = match credentials {
            Credentials::Anonymous => {
                realm.query_pairs_mut().extend_pairs(wanted);
                self.client.get(realm)
            }
            Credentials::Basic { user, password } => {
                realm.query_pairs_mut().extend_pairs(wanted);
                self.client.get(realm).basic_auth(user, Some(password))
            }
            Credentials::Identity { token } => {
                let mut form = url::form_urlencoded::Serializer::new(String::new());
                form.extend_pairs(wanted)
                    .append_pair("grant_type", "refresh_token")
                    .append_pair("client_id", "midships")
                    .append_pair("refresh_token", token);
                self.client
                    .post(realm)
                    .header(
                        http::header::CONTENT_TYPE,
                        "application/x-www-form-urlencoded",
                    )
                    .body(form.finish())
            }
        };
        let asked = Instant::now();
        let mut answer = request
            .send()
            .await
            .map_err(|source| self.no_answer("token server", &server, source))?;
        let status = answer.status();
        ensure!(
            status == StatusCode::OK,
            DeniedSnafu {
                repository,
                server,
                who: credentials.who(),
                status
            }
        );
        let mut bytes = Vec::new();
        while let Some(part) = answer
            .chunk()
            .await
            .map_err(|source| self.no_answer("token server", &server, source))?
        {
            bytes.extend_from_slice(&part);
            ensure!(
                bytes.len() <= MAXIMUM_ANSWER_BYTES,
                AnswerSnafu {
                    repository,
                    server: &server,
                    problem: "it is longer than 1 MiB"
                }
            );
        }
        let problem = |problem| AnswerSnafu {
            repository,
            server: &server,
            problem,
        };
        // Drop the parser's error, because it could quote the token.
        let answer: TokenResponse = serde_json::from_slice(&bytes)
            .ok()
            .context(problem("it is not JSON with a `token`"))?;
        let token = if answer.token.is_empty() {
            answer.access_token
        } else {
            answer.token
        };
        ensure!(!token.is_empty(), problem("its token is empty"));
        ensure!(
            token.bytes().all(|byte| byte.is_ascii_graphic()),
            problem("its token is not a valid HTTP header value")
        );
        // Renew at half the lifetime, which leaves the other half for a request in flight.
        let good_for = answer.expires_in.min(MAXIMUM_TOKEN_SECONDS);
        Ok(RequestAuth::Bearer {
            token,
            renew: asked + Duration::from_secs(good_for) / 2,
        })
    }
}

/// Selects the challenge to respond to. Bearer is preferred, because Basic sends the password with
/// every request.
fn challenge(headers: &HeaderMap) -> Option<AuthChallenge> {
    let mut basic = false;
    for header in headers.get_all(WWW_AUTHENTICATE) {
        let Ok(text) = header.to_str() else { continue };
        // Stop at the first parse error: the rest of the header cannot be interpreted.
        for found in ChallengeParser::new(text).map_while(Result::ok) {
            let parameter = |name: &str| {
                let mut parameters = found.params.iter();
                let (_, value) = parameters.find(|(key, _)| key.eq_ignore_ascii_case(name))?;
                Some(value.to_unescaped())
            };
            if found.scheme.eq_ignore_ascii_case("Basic") {
                basic = true;
            } else if found.scheme.eq_ignore_ascii_case("Bearer")
                && let Some(realm) = parameter("realm")
            {
                return Some(AuthChallenge::Bearer {
                    realm,
                    service: parameter("service"),
                });
            }
        }
    }
    basic.then_some(AuthChallenge::Basic)
}
