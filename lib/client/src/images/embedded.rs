//! Finds the images inside the content of a record, a consent or another resource. No upload carries these images, so the writer
//! passes each of them to `Cluster::check_file`.

use super::detect;
use super::source::ImageSource;
use bytes::Bytes;
use data_encoding::BASE64;
use serde_json::Value;
use std::sync::Arc;

/// Returns the images that `document` adds to a chart: the document itself, or the `data` of its FHIR attachments at any depth.
///
/// `stored` is the version that the document replaces, or empty. Its images are left out, because they are in the chart already and
/// must not block a correction.
pub fn embedded_images(document: &[u8], stored: &[u8]) -> Vec<Arc<dyn ImageSource>> {
    let kept = find_images(stored);
    let added = find_images(document).into_iter().filter(|image| !kept.contains(image));
    added.map(|image| Arc::new(image) as Arc<dyn ImageSource>).collect()
}

fn find_images(document: &[u8]) -> Vec<Bytes> {
    let mut files = Vec::new();
    match serde_json::from_slice::<Value>(document) {
        Ok(resource) => collect_attachments(&resource, &mut files),
        Err(_) => files.push(Bytes::copy_from_slice(document)),
    }
    files.retain(|file| detect(file).is_some());
    files
}

/// The JSON parser limits the depth of this recursion.
fn collect_attachments(value: &Value, files: &mut Vec<Bytes>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect_attachments(item, files)),
        Value::Object(members) => {
            if let Some(data) = members.get("data").and_then(Value::as_str) {
                let encoded = Vec::from_iter(data.bytes().filter(|byte| !byte.is_ascii_whitespace()));
                files.extend(BASE64.decode(&encoded).ok().map(Bytes::from));
            }
            members.values().for_each(|member| collect_attachments(member, files));
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_added_images_are_found() {
        let exam = [[0; 128].as_slice(), b"DICM"].concat();
        let forms = json!([{ "data": BASE64.encode(b"%PDF-1.7") }, { "data": BASE64.encode(&exam) + "\r\n" }]);
        let report = json!({ "contained": [{ "presentedForm": forms }] }).to_string().into_bytes();
        for document in [&exam, &report] {
            assert_eq!(Vec::from_iter(embedded_images(document, &[]).iter().map(|image| image.bytes())), [132]);
            assert!(embedded_images(document, &report).is_empty());
        }
        assert!(embedded_images(b"Sem queixas.", &[]).is_empty());
    }
}
