//! Answers ACME's HTTP challenge (RFC 8555, section 8.3), and nothing else.
//!
//! The response to any token is that token and the account's public thumbprint. It proves control of the name only for that
//! account, so the off-site node needs no secret and no message from the unit that orders the certificate.

use http::{Request, Response, StatusCode};
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use plantao_net::transport::Stream;
use std::convert::Infallible;

pub(super) const CHALLENGE_PATH: &str = "/.well-known/acme-challenge/";
/// The smallest buffer that hyper allows.
const HEAD_BYTES_MAX: usize = 8 << 10;
const TOKEN_BYTES_MAX: usize = 128;

pub(super) async fn serve_acme_challenge(visitor: Stream, thumbprint: String) -> hyper::Result<()> {
    let service = service_fn(|request: Request<_>| {
        std::future::ready(Ok::<_, Infallible>(challenge_response(request.uri().path(), &thumbprint)))
    });
    let mut server = hyper::server::conn::http1::Builder::new();
    server.keep_alive(false).max_buf_size(HEAD_BYTES_MAX).serve_connection(TokioIo::new(visitor), service).await
}

fn challenge_response(path: &str, thumbprint: &str) -> Response<String> {
    let is_token = |token: &&str| {
        (1..=TOKEN_BYTES_MAX).contains(&token.len())
            && token.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_".contains(&b))
    };
    let token = path.strip_prefix(CHALLENGE_PATH).filter(is_token);
    let mut response = Response::new(token.map(|token| format!("{token}.{thumbprint}")).unwrap_or_default());
    if token.is_none() {
        *response.status_mut() = StatusCode::NOT_FOUND;
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn challenge_response_echoes_only_a_valid_token() {
        assert_eq!(challenge_response(&format!("{CHALLENGE_PATH}a-1_B"), "key").body(), "a-1_B.key");
        for path in [
            "/".to_owned(),
            CHALLENGE_PATH.to_owned(),
            format!("{CHALLENGE_PATH}<script>"),
            format!("{CHALLENGE_PATH}../x"),
        ] {
            assert_eq!(challenge_response(&path, "key").status(), StatusCode::NOT_FOUND, "{path}");
        }
    }
}
