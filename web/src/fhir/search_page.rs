//! One page of search results or of a history, and its `Bundle`.

use crate::fhir::issue::FhirError;
use crate::fhir::program::CallingProgram;
use crate::fhir::query::SearchQuery;
use crate::fhir::reply::{FhirReply, bundle, bundle_entry};
use axum::body::Bytes;
use serde_json::json;

#[derive(Default)]
pub(super) struct SearchPage {
    /// Each resource's `TYPE/ID` and JSON. The JSON is empty if the resource is gone.
    pub(super) resources: Vec<(String, String)>,
    pub(super) next: Bytes,
    pub(super) total: Option<u32>,
    pub(super) time: Option<String>,
    pub(super) warnings: Vec<String>,
}

impl SearchPage {
    pub(super) fn searchset(
        &self,
        program: &CallingProgram,
        path: &str,
        query: &SearchQuery,
    ) -> Result<FhirReply, FhirError> {
        let mut entries = Vec::from_iter(self.resources.iter().map(|(path, resource)| {
            bundle_entry(
                &json!({ "fullUrl": format!("{}/{path}", program.base), "search": { "mode": "match" } }),
                resource,
            )
        }));
        entries.extend(
            self.warnings_operation_outcome()
                .map(|it| json!({ "resource": it, "search": { "mode": "outcome" } }).to_string()),
        );
        self.bundle("searchset", &format!("{}/{path}", program.base), query, &entries)
    }

    fn warnings_operation_outcome(&self) -> Option<serde_json::Value> {
        let warning = |text| json!({ "severity": "warning", "code": "incomplete", "details": { "text": text } });
        let issues = Vec::from_iter(self.warnings.iter().map(warning));
        (!issues.is_empty()).then(|| json!({ "resourceType": "OperationOutcome", "issue": issues }))
    }

    pub(super) fn bundle(
        &self,
        kind: &str,
        address: &str,
        query: &SearchQuery,
        entries: &[String],
    ) -> Result<FhirReply, FhirError> {
        let link = |relation, page: &[u8]| json!({ "relation": relation, "url": query.page_url(address, page) });
        let mut links = vec![link("self", &query.page()?.token)];
        links.extend((!self.next.is_empty()).then(|| link("next", &self.next)));
        let mut members = json!({ "type": kind, "link": links });
        if let Some(total) = self.total {
            members["total"] = total.into();
        }
        if let Some(time) = &self.time {
            members["meta"] = json!({ "lastUpdated": time });
        }
        // A client that syncs from the history applies every entry to its copy, so warnings go into `meta` and not into an entry.
        if kind == "history" && !self.warnings.is_empty() {
            let gaps = self.warnings.iter().map(|text| json!({ "url": "urn:plantao:incomplete", "valueString": text }));
            members["meta"]["extension"] = gaps.collect();
        }
        Ok(bundle(members, entries))
    }
}
