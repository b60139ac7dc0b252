//! The request of a new server and the cluster's answer, as text files that any channel can carry.
//!
//! ```text
//! -----BEGIN PLANTAO JOIN REQUEST-----      or ANSWER
//! base 64 of the protobuf message
//! -----END PLANTAO JOIN REQUEST-----
//! ```

use crate::system::files::{FileReadPermission, write_atomically};
use data_encoding::BASE64;
use plantao_proto::admin::v1::Applicant;
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse};
use prost::Message;

/// The line length of PEM (RFC 7468).
const LINE_BYTES: usize = 48;

/// A message of a join that has a file form.
pub trait JoinFile: Message + Default {
    /// The words in the file's first and last line.
    const LABEL: &'static str;

    /// Returns the content of the file.
    fn to_text(&self) -> String {
        let lines: String = self.encode_to_vec().chunks(LINE_BYTES).map(|line| BASE64.encode(line) + "\n").collect();
        format!("-----BEGIN {0}-----\n{lines}-----END {0}-----\n", Self::LABEL)
    }

    /// Writes the file durably, or leaves the former one.
    fn save(&self, path: &std::path::Path) -> std::io::Result<()> {
        write_atomically(path, self.to_text().as_bytes(), FileReadPermission::Everybody)
    }

    /// Reads a file, and ignores any text around the message. Returns `None` if there is no whole message.
    fn from_text(file: &[u8]) -> Option<Self> {
        let text = plantao_formats::text_file::decode_unicode(file)?;
        let (_, rest) = text.split_once(&format!("-----BEGIN {}-----", Self::LABEL))?;
        let (lines, _) = rest.split_once(&format!("-----END {}-----", Self::LABEL))?;
        let bytes = BASE64.decode(lines.split_whitespace().collect::<String>().as_bytes()).ok()?;
        Self::decode(bytes.as_slice()).ok()
    }
}

impl JoinFile for ApplyRequest {
    const LABEL: &'static str = "PLANTAO JOIN REQUEST";
}

impl JoinFile for ApplyResponse {
    const LABEL: &'static str = "PLANTAO JOIN ANSWER";
}

/// Returns the parts of a request that the operator confirms, or `None` if the request describes no node.
#[must_use]
pub fn applicant_of(request: &ApplyRequest) -> Option<Applicant> {
    let node = request.node.as_ref()?;
    Some(Applicant {
        peer_address: node.peer_address.clone(),
        hosts: request.hosts.clone(),
        request_pem: request.request_pem.clone(),
        page_request_pem: request.page_request_pem.clone(),
        country: if request.has_named_country { node.country.clone() } else { String::new() },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn join_file_parses_inside_an_email_but_not_truncated_or_of_the_wrong_kind() {
        let request = ApplyRequest { hosts: vec!["jardins.example".repeat(9)], keyed: true, ..Default::default() };
        let text = request.to_text();
        let mailed = format!("Olá,\r\n{}\r\nAna", text.replace('\n', "\r\n  "));
        assert_eq!(ApplyRequest::from_text(mailed.as_bytes()), Some(request));
        assert_eq!(ApplyResponse::from_text(text.as_bytes()), None);
        assert!((0..text.len() - 1).all(|end| ApplyRequest::from_text(&text.as_bytes()[..end]).is_none()));
    }
}
