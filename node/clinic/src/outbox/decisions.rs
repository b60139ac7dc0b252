//! Searches the audit trail for earlier decisions about the requests in the outbox.
//!
//! A client may have sent a request just before the link failed, lost the response, and sent it again into the outbox. The
//! cluster keeps outcomes only for minutes, but it keeps the audit trail permanently.

use crate::pipeline::clock_ahead::was_decided_by_rules;
use crate::pipeline::provisional::queue::QueuedEntry;
use crate::pipeline::{Error, Requests, Result};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{AuditStart, PAGE_ROWS_MAX};
use plantao_node_rules::{Outcome, Rejection, RequestId, View, rows};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The rules' decision about a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RuleDecision {
    Confirmed { version: u32 },
    Refused { code: u32 },
}

impl From<&Outcome> for RuleDecision {
    fn from(outcome: &Outcome) -> Self {
        match outcome {
            Outcome::Confirmed { version, .. } => Self::Confirmed { version: *version },
            Outcome::ConfirmedWithConflict { .. } => Self::Confirmed { version: 1 },
            // A batch outcome can only belong to another request with the same id.
            Outcome::Batch(_) => Self::Refused { code: Rejection::RequestIdReused.code() },
            Outcome::Rejected(rejection) => Self::Refused { code: rejection.code() },
        }
    }
}

/// The state of the search. One pass over the audit trail serves all requests that were waiting when it began.
#[derive(Default)]
pub(super) struct AuditOutcomeSearch {
    /// Each request is matched with its object too, so a client that reuses an id cannot make a second request look decided.
    sought: BTreeMap<RequestId, (Object, Option<RuleDecision>)>,
    /// The audit trail has been searched up to this log index.
    index: u64,
}

impl AuditOutcomeSearch {
    /// Returns the first decision about a request, searching up to a log index that this node has applied.
    pub(super) async fn find_decision(
        &mut self,
        requests: &Requests,
        waiting: &QueuedEntry,
        index: u64,
    ) -> Result<Option<RuleDecision>> {
        let request = waiting.entry.origin.request;
        if !self.sought.contains_key(&request) {
            let queue = requests.outbox().queue();
            let entries = || queue.requests.values().map(|waiting| &waiting.entry);
            self.sought = entries().map(|entry| (entry.origin.request, (entry.object(), None))).collect();
            self.index = entries().map(|entry| entry.since_index).min().unwrap_or(index);
        }
        let state = Arc::clone(requests.state());
        let mut this = std::mem::take(self);
        let searching = plantao_node_base::work::blocking(move || this.scan_audit_trail(&*state, index).map(|()| this));
        *self = searching.await.map_err(|_| Error::Busy)??;
        Ok(self.sought.get(&request).and_then(|(_, decision)| *decision))
    }

    fn scan_audit_trail(&mut self, view: &dyn View, index: u64) -> ViewResult {
        let mut from = AuditStart::Index(self.index.saturating_add(1));
        loop {
            let page = rows::audit_entries(view, from, index.saturating_add(1), PAGE_ROWS_MAX)?;
            for (_, entry) in page.iter().filter(|(_, entry)| was_decided_by_rules(entry.refusal)) {
                if let Some((object, decision)) = entry.request_id.and_then(|request| self.sought.get_mut(&request))
                    && *object == entry.object
                {
                    decision.get_or_insert(match entry.refusal {
                        0 => RuleDecision::Confirmed { version: entry.version },
                        code => RuleDecision::Refused { code },
                    });
                }
            }
            match page.last() {
                Some((place, _)) if page.len() == PAGE_ROWS_MAX => from = AuditStart::After(*place),
                _ => break,
            }
        }
        self.index = index;
        Ok(())
    }
}
