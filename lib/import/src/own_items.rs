//! Recognises the cluster's own items in FHIR that it has exported, such as the extract of another of its timelines.
//!
//! `plantao-fhir` rewrites each document on export, so the line's digest differs from the stored digest. Such a line has the
//! item's own id, and it equals that item if exporting the stored item gives the same line.

use crate::client::{ImportClient, parse_id};
use crate::ledger::ItemResult;
use bytes::Bytes;
use data_encoding::BASE64;
use plantao_fhir_read::AUTHORSHIP_URL;
use plantao_net::id::Id;
use plantao_proto::public::v1::{self, ItemFinding};
use serde_json::Value;

/// Limit on the versions of a record that are tried, newest first.
const VERSIONS_MAX: usize = 16;

/// A resource whose id is the UUID of a stored item.
pub(crate) struct ExportedResource {
    id: String,
    text: Bytes,
    resource: Value,
}

impl ExportedResource {
    pub(crate) fn parse(document: &Bytes, stored_id: &[u8]) -> Option<Self> {
        let resource: Value = serde_json::from_slice(document).ok()?;
        let id = Id::from_wire(stored_id).ok()?.to_string();
        (resource["id"] == id).then(|| Self { id, text: document.clone(), resource })
    }

    /// Returns the original bytes of a record of this kind that is not a resource, and was therefore exported as an attachment.
    pub(crate) fn unwrap_attachment(&self, kind: &str) -> Option<Bytes> {
        let is_wrapper = self.resource["resourceType"] == "DocumentReference" && self.resource["type"]["text"] == kind;
        let data = self.resource["content"][0]["attachment"]["data"].as_str().filter(|_| is_wrapper)?;
        BASE64.decode(data.as_bytes()).ok().map(Bytes::from)
    }

    /// Whether the line is the export of `stored`. The unit and the merges are ignored, because the stored document lacks them.
    pub(crate) fn matches_patient(self, stored: &v1::Patient) -> bool {
        let (Ok(id), Some(who)) = (Id::from_wire(&stored.id), &stored.demographics) else { return false };
        let is_linked = self.resource.get("link").is_some();
        let [ours, theirs] = [self.resource, plantao_fhir::patient_resource(id, "", who, &[])].map(|mut resource| {
            if let Some(fields) = resource.as_object_mut() {
                fields.retain(|name, _| {
                    !matches!((name.as_str(), is_linked), ("managingOrganization" | "link", _) | ("active", true))
                });
            }
            resource
        });
        ours == theirs
    }

    /// Returns the stored document of the record version that this line shows. Staff may have amended it since.
    pub(crate) async fn stored_record(
        &self,
        client: &ImportClient,
        finding: &ItemFinding,
    ) -> ItemResult<Option<Bytes>> {
        let patient = parse_id(&finding.patient_id)?;
        let authored_ms = finding.authored_ms;
        let row = plantao_fhir::RecordRow { patient, kind: &finding.record_kind, authored_ms };
        let versions = if finding.is_changed_by_staff { VERSIONS_MAX } else { 1 };
        for version in (1..=finding.version).rev().take(versions) {
            let document = client.read_record(&finding.id, version).await?;
            let mut line = plantao_fhir::record_json_line(&self.id, &row, &document);
            if let Some(unit) = self.authorship_part("unit") {
                line = plantao_fhir::with_authorship(line, authored_ms, unit, self.authorship_part("by"));
            }
            if line.as_bytes().trim_ascii() == self.text.trim_ascii() {
                return Ok(Some(document));
            }
        }
        Ok(None)
    }

    /// Returns the stored document of the consent that this line shows. A revocation is ignored: nothing grants it again.
    pub(crate) async fn stored_consent(
        &self,
        client: &ImportClient,
        finding: &ItemFinding,
    ) -> ItemResult<Option<Bytes>> {
        let stored = client.read_consent(&finding.id).await?;
        let row = plantao_fhir::ConsentRow {
            patient: parse_id(&finding.patient_id)?,
            purposes: &Vec::from_iter(stored.purposes()),
            from_ms: stored.valid_from_ms,
            end_ms: Some(stored.valid_until_ms).filter(|until| *until != 0),
            is_revoked: false,
            document: &[],
        };
        // An extract written by version 0.3.0 builds the consent from the rows alone, without the document.
        let lines = [&stored.document[..], &[]]
            .map(|document| plantao_fhir::consent_resource(&self.id, &plantao_fhir::ConsentRow { document, ..row }));
        Ok(lines.contains(&self.resource).then_some(stored.document))
    }

    fn authorship_part(&self, part: &str) -> Option<&str> {
        let authorship_part = self.resource["extension"].as_array()?.iter().find(|one| one["url"] == AUTHORSHIP_URL)?;
        authorship_part["extension"].as_array()?.iter().find(|one| one["url"] == part)?["valueString"].as_str()
    }
}
