//! The errors of Kubernetes API calls, and their conversion to the error types of the engine that
//! runs operations.

use midships_engine::step::RequestFailure;
use midships_engine::world::{CommandFault, StoreFault};
use snafu::Snafu;

/// A failed call to the Kubernetes API.
#[derive(Debug, Snafu)]
#[snafu(visibility(pub(crate)))]
pub enum Error {
    /// Neither a pod's own credentials nor a kubeconfig could be read.
    #[snafu(display(
        "unable to find the Kubernetes API: {why}; run inside a pod with a mounted token, or set KUBECONFIG to a readable kubeconfig"
    ))]
    NoConfiguration {
        /// The configuration source that was tried, and its error.
        why: String,
    },
    /// The configuration was read, but no client could be created from it.
    #[snafu(display("cannot create a Kubernetes API client: {why}"))]
    Unusable {
        /// The underlying error.
        why: String,
    },
    /// The API server responded with an error status.
    #[snafu(display("{object}: the Kubernetes API refused: {message} (code {code})"))]
    Refused {
        /// The kind and name of the requested object.
        object: String,
        /// The HTTP status code.
        code: u16,
        /// The API server's error message.
        message: String,
        /// The reasons of the status' causes, such as `DisruptionBudget`.
        causes: Vec<String>,
    },
    /// The request timed out. A write may or may not have taken effect.
    #[snafu(display("{object}: the Kubernetes API did not respond within {seconds} s"))]
    Late {
        /// The kind and name of the requested object.
        object: String,
        /// The timeout that expired.
        seconds: u64,
    },
    /// The API server was unreachable, or its response was invalid. A write may or may not have
    /// taken effect.
    #[snafu(display("{object}: Kubernetes API request failed: {why}"))]
    Unreached {
        /// The kind and name of the requested object.
        object: String,
        /// The root cause.
        why: String,
    },
    /// An object has content that this version cannot read.
    #[snafu(display("{object}: {why}"))]
    Unreadable {
        /// The kind and name of the object.
        object: String,
        /// What is wrong with the object's content, and what was expected.
        why: String,
    },
}

/// The result of a Kubernetes API call.
pub type Result<T, E = Error> = std::result::Result<T, E>;

impl Error {
    /// Classifies the `kube` error of a request for `object`.
    pub(crate) fn of_call(object: String, error: &kube::Error) -> Self {
        match error {
            kube::Error::Api(status) => Self::Refused {
                object,
                code: status.code,
                message: status.message.clone(),
                causes: status
                    .details
                    .iter()
                    .flat_map(|details| &details.causes)
                    .map(|cause| cause.reason.clone())
                    .collect(),
            },
            // The `kube` library drops the server's error message when a WebSocket upgrade fails.
            kube::Error::UpgradeConnection(
                kube::client::UpgradeConnectionError::ProtocolSwitch(
                    status @ http::StatusCode::FORBIDDEN,
                ),
            ) => Self::Refused {
                object,
                code: status.as_u16(),
                message: root(error),
                causes: Vec::new(),
            },
            other => Self::Unreached {
                object,
                why: root(other),
            },
        }
    }

    /// The object that the call was about.
    #[must_use]
    pub(crate) fn object(&self) -> &str {
        match self {
            Self::NoConfiguration { .. } | Self::Unusable { .. } => "Kubernetes API",
            Self::Refused { object, .. }
            | Self::Late { object, .. }
            | Self::Unreached { object, .. }
            | Self::Unreadable { object, .. } => object,
        }
    }

    /// Converts the error of a read request to the error type of the engine that runs operations.
    #[must_use]
    pub fn unanswered(&self) -> RequestFailure {
        let why = match self {
            Self::Refused { code, message, .. } => {
                format!("the Kubernetes API refused: {message} (code {code})")
            }
            Self::Late { seconds, .. } => {
                format!("the Kubernetes API did not respond within {seconds} s")
            }
            Self::Unreached { why, .. } => format!("Kubernetes API request failed: {why}"),
            Self::Unreadable { why, .. }
            | Self::NoConfiguration { why }
            | Self::Unusable { why } => why.clone(),
        };
        RequestFailure {
            object: self.object().to_owned(),
            why,
        }
    }

    /// Converts the error of a write request to the error type of the engine that runs operations.
    /// The result is `Declined` only if it is certain that nothing was changed.
    #[must_use]
    pub fn command_fault(&self) -> CommandFault {
        match self {
            Self::Refused { code, causes, .. } if *code == 429 && causes.iter().any(|cause| cause == "DisruptionBudget") => {
                CommandFault::Declined(RequestFailure {
                    object: self.object().to_owned(),
                    why: "eviction blocked by a PodDisruptionBudget: another pod that it covers is not ready".to_owned(),
                })
            }
            Self::Refused { code, .. } if declined(*code) => CommandFault::Declined(self.unanswered()),
            Self::NoConfiguration { .. } | Self::Unusable { .. } | Self::Unreadable { .. } => {
                CommandFault::Declined(self.unanswered())
            }
            Self::Refused { .. } | Self::Late { .. } | Self::Unreached { .. } => {
                CommandFault::Unanswered(self.unanswered())
            }
        }
    }

    /// Converts an error from accessing the journal's or the lease's ConfigMap to the engine's
    /// error type. A permanent rejection, such as 422, stops the operation in the same way as a
    /// missing RBAC permission.
    #[must_use]
    pub fn store_fault(&self) -> StoreFault {
        match self {
            Self::Refused { code: 409, .. } => StoreFault::Conflict,
            Self::Refused {
                code: 404, object, ..
            } => StoreFault::Missing {
                object: object.clone(),
            },
            Self::Refused { code, .. } if declined(*code) && *code != 429 => {
                StoreFault::Forbidden {
                    why: self.to_string(),
                }
            }
            Self::Unreadable { .. } => StoreFault::Forbidden {
                why: self.to_string(),
            },
            Self::NoConfiguration { .. }
            | Self::Unusable { .. }
            | Self::Refused { .. }
            | Self::Late { .. }
            | Self::Unreached { .. } => StoreFault::Unanswered {
                why: self.to_string(),
            },
        }
    }
}

/// Whether a status code proves that nothing was changed. A proxy may return 408 after forwarding
/// the request, and a 5xx may follow a successful write.
fn declined(code: u16) -> bool {
    (400..500).contains(&code) && code != 408
}

/// The message of the error's innermost cause. The outer errors only name layers of the `kube`
/// library.
fn root(error: &kube::Error) -> String {
    let mut cause: &dyn std::error::Error = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    cause.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(code: u16, causes: &[&str]) -> Error {
        Error::Refused {
            object: "pod a".to_owned(),
            code,
            message: "because".to_owned(),
            causes: causes.iter().map(|cause| (*cause).to_owned()).collect(),
        }
    }

    #[test]
    fn store_faults_follow_the_status_code() {
        assert_eq!(refused(409, &[]).store_fault(), StoreFault::Conflict);
        assert_eq!(
            refused(404, &[]).store_fault(),
            StoreFault::Missing {
                object: "pod a".to_owned()
            }
        );
        for code in [400, 401, 403, 413, 422] {
            assert!(
                matches!(
                    refused(code, &[]).store_fault(),
                    StoreFault::Forbidden { .. }
                ),
                "{code}"
            );
        }
        for code in [408, 429, 500, 502, 503, 504] {
            assert!(
                matches!(
                    refused(code, &[]).store_fault(),
                    StoreFault::Unanswered { .. }
                ),
                "{code}"
            );
        }
        let late = Error::Late {
            object: "pod a".to_owned(),
            seconds: 4,
        };
        assert!(matches!(late.store_fault(), StoreFault::Unanswered { .. }));
    }

    #[test]
    fn a_command_is_declined_only_when_nothing_was_changed() {
        for code in [400, 401, 403, 404, 409, 422, 429] {
            assert!(
                matches!(
                    refused(code, &[]).command_fault(),
                    CommandFault::Declined(_)
                ),
                "{code}"
            );
        }
        for code in [408, 500, 502, 503, 504] {
            assert!(
                matches!(
                    refused(code, &[]).command_fault(),
                    CommandFault::Unanswered(_)
                ),
                "{code}"
            );
        }
        let late = Error::Late {
            object: "pod a".to_owned(),
            seconds: 4,
        };
        assert!(matches!(late.command_fault(), CommandFault::Unanswered(_)));
    }

    #[test]
    fn a_disruption_budget_is_named() {
        let CommandFault::Declined(unanswered) =
            refused(429, &["DisruptionBudget"]).command_fault()
        else {
            panic!("not declined");
        };
        assert_eq!(unanswered.object, "pod a");
        assert!(
            unanswered
                .why
                .starts_with("eviction blocked by a PodDisruptionBudget"),
            "{}",
            unanswered.why
        );
    }
}
