//! Finds the places that may still hold the keys that an erasure destroyed, and builds the report about them.

use plantao_net::archive::{PublicKey, is_bucket_url};
use plantao_net::time::format_rfc3339;
use plantao_node_clinic::pipeline::profiles::Profiles;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_clinic::privacy::Privacy;
use plantao_node_rules::ops::backup::last_restored_at;
use plantao_node_rules::ops::purge;
use plantao_node_rules::security::privacy::{ErasureProgress, ErasureReason, ErasureRow, KeyHolder};
use plantao_node_rules::{Actor, ClusterTime, NodeId, PatientId, View, ViewFault, layout, rows};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// The progress of an erasure on one node or archive copy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum KeyLocationState {
    Waiting,
    Clean(ClusterTime),
    Destroyed(ClusterTime),
    Stolen(ClusterTime),
}

/// A node, a disk or a bucket.
pub(crate) struct KeyLocation {
    pub(crate) holder: KeyHolder,
    pub(crate) name: String,
    /// Distinguishes places that have the same name.
    pub(crate) label: String,
    pub(crate) is_in_use: bool,
    pub(crate) state: KeyLocationState,
    pub(crate) chunks_left: u64,
    /// The last update of a copy, if that came after the erasure.
    pub(crate) updated_at: Option<ClusterTime>,
}

impl KeyLocation {
    pub(crate) fn is_bucket(&self) -> bool {
        matches!(self.holder, KeyHolder::Copy(_)) && is_bucket_url(&self.name)
    }
}

/// The state of an erasure that was carried out.
pub(crate) struct ErasureReport {
    pub(crate) erasure: ErasureRow,
    erased_at: ClusterTime,
    pub(crate) locations: Vec<KeyLocation>,
    /// The number of pending items for the erased patients, from work that was delivered after the erasure.
    pub(crate) pending_item_count: u32,
    /// The time of a restore after the erasure. A restore forgets the places that were first used after its backup.
    pub(crate) restored_at: Option<ClusterTime>,
}

impl ErasureReport {
    /// Builds the report, or returns `None` if the erasure has not been carried out.
    pub(crate) fn build(view: &dyn View, erasure: ErasureRow) -> Result<Option<Self>, ViewFault> {
        let ErasureProgress::Erased { at: erased_at, purge: number } = erasure.stage else { return Ok(None) };
        let patients: BTreeSet<PatientId> = erasure.patients.iter().map(|one| one.patient).collect();
        let chunks = chunks_left(view, &patients)?;
        let mut locations = Vec::new();
        let state = |holder, is_in_use: bool, clean_since: Option<ClusterTime>| {
            // `Stolen` takes precedence, because a stolen disk may have been copied before it was found and destroyed.
            let destroyed = rows::declared_destroyed_at(view, holder)?.map(KeyLocationState::Destroyed);
            let stolen = rows::declared_stolen_at(view, holder)?.map(KeyLocationState::Stolen);
            let declared = stolen.or(destroyed).filter(|_| !is_in_use).unwrap_or(KeyLocationState::Waiting);
            Ok::<_, ViewFault>(clean_since.map_or(declared, KeyLocationState::Clean))
        };
        for (node, row) in rows::every_node(view)? {
            let holder = KeyHolder::Node(node);
            let is_in_use = !layout::is_removed(view, node)?;
            let purged = purge::last_purge(view, node)?;
            let state = state(holder, is_in_use, number.filter(|number| purged.number >= *number).map(|_| purged.at))?;
            let chunks_left = chunks.get(&node).copied().unwrap_or(0);
            let name = row.description.name;
            let label = format!("{name} ({node})");
            locations.push(KeyLocation { holder, name, label, is_in_use, state, chunks_left, updated_at: None });
        }
        let forgotten = rows::forgotten_copies(view)?.into_iter().map(|(id, row)| (id, (row, false)));
        let copies = forgotten.chain(rows::archive_copies(view)?.into_iter().map(|(id, row)| (id, (row, true))));
        for (id, (row, is_in_use)) in copies.collect::<BTreeMap<_, _>>() {
            let keys_from = row.medium.as_ref().and_then(|medium| medium.oldest_keys_at);
            let holder = KeyHolder::Copy(id);
            let label = row.label(id);
            let name = row.content.location;
            // A restore learns what its archive copy holds, but not when that copy was last updated.
            let seen_at =
                last_restored_at(view)?.filter(|_| is_in_use).map_or(row.backed_up_at, |at| at.max(row.backed_up_at));
            let state = state(holder, is_in_use, (keys_from >= Some(erased_at)).then_some(seen_at))?;

            let updated_at = Some(row.backed_up_at).filter(|at| *at > erased_at);
            locations.push(KeyLocation { holder, name, label, is_in_use, state, chunks_left: 0, updated_at });
        }
        let restored_at = last_restored_at(view)?.filter(|at| *at >= erased_at);
        let pending_item_count = pending_item_count(view, &patients)?;
        Ok(Some(Self { pending_item_count, erasure, erased_at, locations, restored_at }))
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.pending_item_count == 0 && self.locations.iter().all(|place| place.state != KeyLocationState::Waiting)
    }

    /// Returns the report as JSON, its signature, and the cluster's public key.
    pub(crate) fn signed_json(&self, requests: &Requests) -> Result<(String, Vec<u8>, PublicKey), Error> {
        let view = &**requests.state();
        let keys = Privacy::new(requests).signing_keys()?;
        let erasure = &self.erasure;
        let time = |time: ClusterTime| format_rfc3339(time.millis());
        let person = |actor: Option<Actor>| {
            let Some(actor) = actor else { return Ok::<_, Error>(None) };
            let profile = rows::person(view, actor.id)?.map(|row| Profiles::new(requests).decrypt_profile(&row));
            let name = profile.transpose()?.map(|one| one.name);
            Ok(Some(json!({ "id": actor.id.to_string(), "name": name })))
        };
        let (basis, legal_basis) = match erasure.basis {
            ErasureReason::Expired => ("expired", "LGPD art. 15 e 16; Lei 13.787/2018 art. 6"),
            ErasureReason::Request => ("request", "LGPD art. 18"),
            ErasureReason::Listed => ("listed", "LGPD art. 16"),
            ErasureReason::Doubted => ("doubted", "LGPD art. 16"),
        };
        let patients = erasure.patients.iter().map(|one| {
            json!({ "id": one.patient.to_string(), "has_chart": one.has_chart, "last_entry_at": time(one.last_entry) })
        });
        let locations = self.locations.iter().map(|place| {
            let (kind, id) = match place.holder {
                KeyHolder::Node(node) => ("node", node.to_string()),
                KeyHolder::Copy(copy) => (if place.is_bucket() { "bucket" } else { "disk" }, copy.to_string()),
            };
            let (state, since) = match place.state {
                KeyLocationState::Waiting => ("waiting", None),
                KeyLocationState::Clean(since) => ("clean", time(since)),
                KeyLocationState::Destroyed(since) => ("destroyed", time(since)),
                KeyLocationState::Stolen(since) => ("stolen", time(since)),
            };
            json!({
                "kind": kind, "id": id, "name": place.name, "label": place.label, "in_use": place.is_in_use,
                "state": state, "since": since, "chunks_left": place.chunks_left,
            })
        });
        let report = json!({
            "schema_version": 1,
            "kind": "signed_erasure",
            "cluster": rows::cluster(view)?.map(|row| row.name),
            "network_key": keys.signer().public_key().to_string(),
            "signed_at": time(requests.consensus().cluster_time()),
            "number": erasure.number,
            "basis": basis,
            "legal_basis": legal_basis,
            "requested_by": person(erasure.requested_by)?,
            "requested_at": time(erasure.opened_at),
            "confirmed_by": person(erasure.confirmed.map(|(manager, _)| manager))?,
            "confirmed_at": erasure.confirmed.and_then(|(_, at)| time(at)),
            "erased_at": time(self.erased_at),
            "patients": patients.collect::<Vec<_>>(),
            "places": locations.collect::<Vec<_>>(),
            "sources_to_clean": erasure.sources,
            "pending_items": self.pending_item_count,
            "restored_at": self.restored_at.and_then(time),
            "complete": self.is_complete(),
        });
        let report = format!("{report:#}\n");
        let signature = keys.signer().sign(report.as_bytes());
        Ok((report, signature, keys.signer().public_key()))
    }
}

/// Counts for each node the chunks of these patients that are not deleted yet, whether or not they have a tombstone.
fn chunks_left(view: &dyn View, patients: &BTreeSet<PatientId>) -> Result<BTreeMap<NodeId, u64>, ViewFault> {
    let is_theirs = |patient: Option<PatientId>| patient.is_some_and(|id| patients.contains(&id));
    let mut left = BTreeMap::new();
    let uploads = rows::closed_uploads(view, rows::PAGE_ROWS_MAX)?;
    for (id, upload) in uploads.iter().filter(|(_, row)| is_theirs(row.patient)) {
        let chunks: usize =
            rows::parts(view, *id, None, rows::PAGE_ROWS_MAX)?.iter().map(|(_, part)| part.chunks.len()).sum();
        upload.placement.iter().for_each(|node| *left.entry(*node).or_default() += chunks as u64);
    }
    let mut after = None;
    loop {
        let page = rows::tombstones(view, after, rows::PAGE_ROWS_MAX)?;
        let Some((last, _)) = page.last() else { return Ok(left) };
        after = Some(*last);
        for store in page.iter().filter(|(_, row)| is_theirs(row.patient)).flat_map(|(_, row)| &row.waiting) {
            *left.entry(store.node).or_default() += 1;
        }
    }
}

fn pending_item_count(view: &dyn View, patients: &BTreeSet<PatientId>) -> Result<u32, ViewFault> {
    let (mut count, mut after) = (0, None);
    loop {
        let page = rows::pending_items(view, None, after, rows::PAGE_ROWS_MAX)?;
        let Some(last) = page.last() else { return Ok(count) };
        after = Some(last.id);
        count += page.iter().map(|item| u32::from(item.patient.is_some_and(|id| patients.contains(&id)))).sum::<u32>();
    }
}
