//! What the network says when all is over, held against the history: the trail decided again by the rules, and what every node
//! shows. Asked as any program asks, so it knows of no world.

use super::oracle::{self, Entry, Finale, Noted, Replay};
use super::provisional::{self, Break};
use super::watch::{self, Change, Screen};
use super::{Findings, Lie, images};
use crate::history::{Call, Outcome};
use crate::model::refusal;
use crate::workload::{Album, Clinic, agenda_of, record_of};
use anyhow::Context;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::time::Duration;

/// Reads are noted on the node that shows them before they are shown, and soon after in the trail.
const NOTES_MAX: Duration = Duration::from_secs(5);
/// One after another, fifty nodes would be asked for longer than they worked.
const NODES_AT_ONCE: usize = 10;

/// A network at the end, and what was done in it.
pub(crate) struct End<'a> {
    /// Reads the trail.
    pub(crate) auditor: Cluster,
    /// Reads the rest.
    pub(crate) programs: Cluster,
    /// Name and public address of every node that opens content.
    pub(crate) nodes: Vec<(String, String)>,
    pub(crate) clinic: &'a Clinic,
    pub(crate) calls: &'a [Call],
    pub(crate) seed: u64,
    /// What photographers stored and saw.
    pub(crate) album: Album,
    /// Nodes that keep images.
    pub(crate) holders: usize,
    /// Somebody who followed all changes.
    pub(crate) screen: Screen,
    /// All days that programs booked in, from and to.
    pub(crate) whole: (i64, i64),
    /// Disks that lied.
    pub(crate) lies: Vec<Lie>,
    /// When clerks were parted from their outboxes.
    pub(crate) breaks: Vec<Break>,
}

/// Compares the trail and each node's rows with what programs were told. Nothing of unknown outcome may still come, and the outboxes
/// must be empty. Returns the calls as [`provisional::settle`] leaves them.
///
/// # Errors
/// The network does not answer.
pub(crate) async fn compare(end: &End<'_>, findings: &mut Findings) -> anyhow::Result<Vec<Call>> {
    // Notes of the last reads are on their way.
    tokio::time::sleep(NOTES_MAX).await;
    let Trail { entries: trail, noted, images_noted, changes } =
        trail(&end.auditor, end.calls).await.context("cannot read the audit trail")?;
    for call in end.calls {
        let is_invalid = matches!(call.outcome, Outcome::Refused { code: refusal::INVALID, .. });
        findings.require(!is_invalid, "fit", || format!("{:?} was refused as invalid", call.operation));
    }
    let settled = provisional::settle(end.calls, &trail);
    let replay = Replay::of(&settled, &trail, findings);
    replay.check_writes(&settled, findings);
    replay.check_reads(&settled, findings);
    provisional::check(end.calls, &settled, &replay, &end.breaks, findings);
    oracle::check_noted(end.calls, &noted, &end.lies, findings);
    images::check_looks(&end.album, &images_noted, &end.lies, findings);
    images::check_all(end, findings).await?;
    end.screen.compare(&changes, findings).await;
    let records: Vec<Id> = replay.records().collect();
    let looks = end.nodes.iter().map(|node| look(end, node, &records));
    let mut looks = pin!(stream::iter(looks).buffered(NODES_AT_ONCE));
    while let Some(looked) = looks.next().await {
        let Looked { finale, silent, trail } = looked?;
        let name = &finale.node;
        silent.into_iter().for_each(|what| findings.add("end", format!("{name} does not show {what}")));
        replay.check_finale(&finale, findings);
        findings.require(trail.whole && trail.entries > 0, "trail", || {
            format!("{name}: the trail is broken at {}", trail.broken_at)
        });
    }
    Ok(settled)
}

/// What one node shows.
struct Looked {
    finale: Finale,
    /// What it did not show, and why.
    silent: Vec<String>,
    trail: v1::VerifyTrailResponse,
}

async fn look(end: &End<'_>, (name, address): &(String, String), records: &[Id]) -> anyhow::Result<Looked> {
    let only = end.programs.only(address).context("a node is not among the endpoints")?;
    let mut finale = Finale { node: name.clone(), bookings: BTreeMap::new(), records: BTreeMap::new() };
    let mut silent = Vec::new();
    for unit in end.clinic.units() {
        match agenda_of(&only, *unit, end.whole).await {
            Ok(mut agenda) => finale.bookings.append(&mut agenda),
            Err(error) => silent.push(format!("an agenda: {error}")),
        }
    }
    for record in records {
        match record_of(&only, *record).await {
            Ok(Some(found)) => drop(finale.records.insert(*record, found)),
            Ok(None) => {}
            Err(error) => silent.push(format!("record {record}: {error}")),
        }
    }
    let check = end.auditor.only(address).context("a node is not among the endpoints")?;
    let check = check.verify_trail(v1::VerifyTrailRequest { read: Some(LINEARIZABLE) }).await;
    Ok(Looked { finale, silent, trail: check.with_context(|| format!("{name} does not check its trail"))? })
}

/// The network's own account.
#[derive(Default)]
struct Trail {
    /// Requests that were decided.
    entries: Vec<Entry>,
    /// How often each version of a record was shown.
    noted: Noted,
    /// How often each image was.
    images_noted: images::Noted,
    /// What a screen must have seen.
    changes: Vec<Change>,
}

async fn trail(auditor: &Cluster, calls: &[Call]) -> Result<Trail, plantao_client::Error> {
    let request = v1::ListEntriesRequest { read: Some(LINEARIZABLE), from_sequence: 1, ..Default::default() };
    let mut entries = pin!(auditor.entries(request));
    let mut trail = Trail::default();
    let asked: BTreeSet<Id> = calls.iter().filter_map(|call| call.request).collect();
    let mut repeated = RepeatedRegistrations::default();
    while let Some(entry) = entries.try_next().await? {
        // It says that a request waits for a person, and decides nothing.
        if entry.module() == v1::Module::Pending {
            continue;
        }
        if entry.refusal == 0 && entry.action != "read" && watch::is_followed(&entry.object_kind) {
            let (action, object) = (entry.action.clone(), entry.object_id.to_vec());
            trail.changes.push(Change { index: entry.index, action, object, version: entry.version });
        }
        // What nodes do by themselves has a request too, and none of the workload's.
        if let Ok(mut request) = Id::from_wire(&entry.request_id) {
            if (entry.object_kind.as_str(), entry.action.as_str()) == ("patient", "create") {
                if entry.refusal == refusal::INVALID {
                    repeated.note_refusal(&entry.object_id, entry.via_node_id, request);
                    continue;
                }
                if !asked.contains(&request) {
                    request = repeated.take_first(&entry.object_id, entry.via_node_id).unwrap_or(request);
                }
            }
            let v1::AuditEntry { index, at_ms, version, refusal, made_ms, .. } = entry;
            trail.entries.push(Entry { index, at_ms, request, version, refusal, is_delivery: made_ms != 0 });
        } else if let Ok(object) = Id::from_wire(&entry.object_id)
            && (entry.action.as_str(), entry.refusal) == ("read", 0)
        {
            match entry.object_kind.as_str() {
                "record" => *trail.noted.entry((object, entry.version)).or_default() += 1,
                "image" | "document" => *trail.images_noted.entry(object).or_default() += 1,
                _ => {}
            }
        }
    }
    Ok(trail)
}

/// A node repeats a registration under an id of its own if a rotation has ended the epoch of the patient's key. These are the
/// refused requests whose repetition the trail has not shown yet, by patient, each with the node that proposed it.
#[derive(Default)]
struct RepeatedRegistrations(BTreeMap<Vec<u8>, Vec<(u64, Id)>>);

impl RepeatedRegistrations {
    fn note_refusal(&mut self, patient: &[u8], node: u64, request: Id) {
        self.0.entry(patient.to_vec()).or_default().push((node, request));
    }

    /// The request that `node` repeats. Another node may have proposed it: a program that gets no answer retries elsewhere.
    fn take_first(&mut self, patient: &[u8], node: u64) -> Option<Id> {
        let refused = self.0.get_mut(patient).filter(|refused| !refused.is_empty())?;
        let at = refused.iter().position(|(proposer, _)| *proposer == node).unwrap_or(0);
        Some(refused.remove(at).1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_registration_belongs_to_a_refused_request_of_that_patient_through_whichever_node() {
        let (mut repeated, [one, other]) = (RepeatedRegistrations::default(), [1, 2].map(|n| Id::from_bytes([n; 16])));
        repeated.note_refusal(b"ana", 1, one);
        repeated.note_refusal(b"ana", 3, other);
        assert_eq!(repeated.take_first(b"bia", 1), None);
        assert_eq!([3, 6, 1].map(|node| repeated.take_first(b"ana", node)), [Some(other), Some(one), None]);
    }
}
