//! Fingerprints the content of a record that has no id, ignoring incidental parts. Importers and nodes must get the same result.

use serde_json::Value;
use sha2::{Digest, Sha256};

/// The ignored fields. They hold a source row's other cells, such as an age, and the row's reference to its patient.
const IGNORED_FIELDS: [&str; 3] = ["note", "subject", "patient"];

/// Returns the SHA-256 of a FHIR document without its incidental parts. Any other document is hashed whole.
pub fn fingerprint(document: &[u8]) -> [u8; 32] {
    let Ok(Value::Object(mut fields)) = serde_json::from_slice(document) else {
        return Sha256::digest(document).into();
    };
    fields.retain(|name, _| !IGNORED_FIELDS.contains(&name.as_str()));
    let mut rest = Value::Object(fields);
    rest.sort_all_objects();
    Sha256::digest(rest.to_string()).into()
}

#[cfg(test)]
mod tests {
    use super::fingerprint;

    #[test]
    fn record_fingerprint_ignores_incidental_fields_but_not_clinical_content() {
        let note =
            |text, age| fingerprint(format!(r#"{{"summary":"{text}","note":[{{"text":"Idade: {age}"}}]}}"#).as_bytes());
        assert_eq!(note("Prednisona 5 mg", 44), note("Prednisona 5 mg", 45));
        assert_ne!(note("Prednisona 5 mg", 44), note("Prednisona 50 mg", 44));
        assert_ne!(fingerprint(b"no JSON"), fingerprint(b"nor this"));
    }
}
