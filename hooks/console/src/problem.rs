//! Error responses, in the problem details format of RFC 9457.

use aide::OperationOutput;
use aide::generate::GenContext;
use aide::openapi::{MediaType, Operation, Response as Described, SchemaObject};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use midships_questions_releases::UserFacingError;
use schemars::JsonSchema;
use serde::Serialize;

/// The media type of problem documents (RFC 9457, section 3).
const MEDIA_TYPE: &str = "application/problem+json";

/// An error response (RFC 9457 problem details).
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Problem")]
pub struct ProblemDetails {
    /// The HTTP reason phrase.
    pub title: String,
    /// The HTTP status code.
    pub status: u16,
    /// The problem and how to fix it.
    pub detail: String,
}

/// The result of a request.
pub type Result<T, E = ProblemDetails> = std::result::Result<T, E>;

impl ProblemDetails {
    /// A problem with a status and its explanation.
    pub(crate) fn new(status: StatusCode, detail: impl Into<String>) -> Self {
        Self {
            title: status.canonical_reason().unwrap_or("Problem").to_owned(),
            status: status.as_u16(),
            detail: detail.into(),
        }
    }

    /// A 400 Bad Request, for invalid input.
    pub(crate) fn malformed(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, detail)
    }

    /// A 500 Internal Server Error, for a bug in the console.
    pub(crate) fn bug(error: impl std::fmt::Display) -> Self {
        let detail = format!("internal error (a bug in midships-console): {error}");
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, detail)
    }

    /// A 404 Not Found, for a resource or feature that does not exist.
    pub(crate) fn absent(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, detail)
    }

    /// Whether a response already is a problem document.
    pub(crate) fn is_problem_response(response: &Response) -> bool {
        let media = response.headers().get(header::CONTENT_TYPE);
        media.is_some_and(|media| media == MEDIA_TYPE)
    }
}

impl From<UserFacingError> for ProblemDetails {
    fn from(UserFacingError { status, detail }: UserFacingError) -> Self {
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        Self::new(status, detail)
    }
}

impl IntoResponse for ProblemDetails {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        // Serializing strings and a number cannot fail.
        let body = serde_json::to_vec(&self).unwrap_or_default();
        let mut response = (status, body).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
        if status == StatusCode::UNAUTHORIZED {
            // RFC 6750, section 3, requires a 401 response to name the authentication scheme.
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        response
    }
}

impl OperationOutput for ProblemDetails {
    type Inner = Self;

    fn operation_response(context: &mut GenContext, _: &mut Operation) -> Option<Described> {
        let json_schema = context.schema.subschema_for::<Self>();
        let schema = SchemaObject {
            json_schema,
            external_docs: None,
            example: None,
        };
        let described = MediaType {
            schema: Some(schema),
            ..MediaType::default()
        };
        Some(Described {
            description: "Error response.".to_owned(),
            content: [(MEDIA_TYPE.to_owned(), described)].into_iter().collect(),
            ..Described::default()
        })
    }

    fn inferred_responses(
        context: &mut GenContext,
        operation: &mut Operation,
    ) -> Vec<(Option<aide::openapi::StatusCode>, Described)> {
        Self::operation_response(context, operation)
            .map(|response| (None, response))
            .into_iter()
            .collect()
    }
}
