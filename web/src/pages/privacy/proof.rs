//! The card below a signed report: print it, and save the three files with which an auditor checks it.

use crate::session::staff_request::StaffRequest;
use askama::Template;
use data_encoding::{BASE64, HEXLOWER};
use plantao_client::images::sha256_of;
use plantao_proto::public::v1;

/// The node signs anew at each call, so the files are part of the page: a signature that came with a second call would
/// not fit the report of the first.
#[derive(Template)]
#[template(path = "privacy/proof.html")]
pub(super) struct SignedFiles {
    /// The common name of the three files, without extension.
    stem: String,
    /// Each file's caption, extension and content in base64.
    files: [(&'static str, &'static str, String); 3],
    /// The digest and the signature tie a printout to the files.
    sha256: String,
    signature: String,
}

impl SignedFiles {
    pub(super) fn new(stem: String, json: &str, signature: &[u8], public_key_pem: &str) -> Self {
        let files = [
            ("Baixar o relatório", "json", BASE64.encode(json.as_bytes())),
            ("Baixar a assinatura", "sig", BASE64.encode(signature)),
            ("Baixar a chave pública", "pem", BASE64.encode(public_key_pem.as_bytes())),
        ];
        let sha256 = HEXLOWER.encode(&sha256_of(json.as_bytes()));
        Self { stem, files, sha256, signature: BASE64.encode(signature) }
    }

    /// Returns `None` in a unit that is cut off, because its report may be incomplete.
    pub(super) fn from_report(req: &StaffRequest, stem: String, report: Option<&v1::SignedReport>) -> Option<Self> {
        let report = report.filter(|_| req.works_fully())?;
        Some(Self::new(stem, &report.json, &report.signature, &report.public_key_pem))
    }
}
