//! The steps that make a device trust the web app's certificate. They must open before it does, so plain HTTP serves them too.

use crate::common::problem::{PageResult, Problem};
use crate::pages::shared::words::qr_code_svg;
use crate::session::browser_request::BrowserRequest;
use askama::Template;
use axum::response::IntoResponse as _;
use data_encoding::BASE64;
use plantao_client::images::sha256_of;

#[derive(Template)]
#[template(path = "trust.html")]
struct TrustCertificatePage {
    origin: String,
    /// This page by plain HTTP, as text and as a QR code.
    address: String,
    picture: String,
    fingerprint: String,
}

pub(crate) async fn show(http: BrowserRequest) -> PageResult {
    let pem = http.root_pem()?;
    let origin = http.origin_for_links();
    let host = origin.trim_start_matches("https://").rsplit_once(':').map_or("", |(host, _)| host);
    let address = format!("http://{host}:{}/certificado", http.app.options.http.port());
    let picture = qr_code_svg(&address, 5).ok_or_else(Problem::not_found)?;
    let page = TrustCertificatePage { fingerprint: fingerprint(pem), origin, address, picture };
    http.page(None, "Confiar nesta página", &page)
}

/// An iPhone offers to install a certificate only if it comes with this type.
pub(crate) async fn serve_iphone_root_certificate(http: BrowserRequest) -> PageResult {
    let pem = http.root_pem()?.to_owned();
    Ok(([("content-type", "application/x-x509-ca-cert")], pem).into_response())
}

/// SHA-256 of the certificate, as phones show it.
fn fingerprint(pem: &str) -> String {
    let encoded: String = pem.lines().filter(|line| !line.starts_with('-')).collect();
    let digest = sha256_of(&BASE64.decode(encoded.as_bytes()).unwrap_or_default());
    digest.map(|byte| format!("{byte:02X}")).join(" ")
}
