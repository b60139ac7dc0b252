//! Shows names instead of ids to a person at a terminal: the names of units, professionals and rooms, and of patients if the
//! caller may read them. Programs, files and pipes get ids.
//!
//! Showing a patient's name is a read of that patient, which the cluster records in the audit trail. A caller whose role may not
//! read patients does not ask, or the audit trail would fill with refusals.

use crate::failure::Failure;
use crate::output::Format;
use crate::output::failure_message::RefusalSubject;
use crate::session::calls::{ClusterCalls, WITHOUT_CONTENT};
use crate::session::{Session, context, ids};
use futures_util::StreamExt;
use plantao_client::patients::{display_name, displayed_demographics};
use plantao_net::id::Id;
use plantao_net::identity::{ClientRole, Identity};
use plantao_net::transport::{Credentials, CredentialsPaths};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

/// The most patient names that one command reads: a day of a large unit.
const PATIENTS_MAX: usize = 200;
/// The number of concurrent requests for names.
const REQUESTS_AT_ONCE: usize = 8;
/// An id without a name is shortened to this many characters, which are enough to find it again.
const SHORT_CHARACTERS: usize = 8;
/// The timeout for looking up a refusal's names. After it, the refusal is reported without them.
const REFUSAL_TIME_MAX: Duration = Duration::from_secs(3);

/// Names by id.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names {
    known: BTreeMap<Vec<u8>, String>,
    /// A person reads the output, so an id without a name is shortened.
    for_people: bool,
}

impl Names {
    /// Fixed names, as on a terminal.
    #[cfg(test)]
    pub(crate) fn sample<const N: usize>(names: [(u8, &str); N]) -> Self {
        let known = names.into_iter().map(|(byte, name)| (vec![byte; 16], name.to_owned())).collect();
        Self { known, for_people: true }
    }

    /// Uses labels instead of names, for output that a program reads.
    pub(crate) fn from_labels(known: BTreeMap<Vec<u8>, String>) -> Self {
        Self { known, for_people: false }
    }

    /// Loads the names of units, professionals and rooms, unless a program reads the output. Errors only leave names out.
    pub(crate) async fn load_directory(session: &Session, calls: &ClusterCalls) -> Self {
        if !shows_names(session) {
            return Self::default();
        }
        let mut names = BTreeMap::new();
        if let Ok((_, units)) = calls.units().await {
            names.extend(units.into_iter().map(|one| (one.id.to_vec(), name_or_label(one.name, one.slug))));
        }
        if let Ok((_, all)) = calls.practitioners(None).await {
            names.extend(all.into_iter().map(|one| (one.id.to_vec(), name_or_label(one.name, one.label))));
        }
        if let Ok((_, all)) = calls.rooms(None).await {
            names.extend(all.into_iter().map(|one| (one.id.to_vec(), name_or_label(one.name, one.label))));
        }
        names.retain(|_, name| !name.is_empty());
        Self { known: names, for_people: true }
    }

    /// As [`Self::load_directory`], and adds the names of `patients` if the caller may read patients.
    pub(crate) async fn load<'a>(
        session: &Session,
        calls: &ClusterCalls,
        patients: impl IntoIterator<Item = &'a [u8]>,
    ) -> Self {
        let mut names = Self::load_directory(session, calls).await;
        if !names.for_people || !may_read_patients(session) {
            return names;
        }
        let patients = patients.into_iter();
        let wanted: BTreeSet<Id> = patients.filter_map(|id| Id::from_wire(id).ok()).take(PATIENTS_MAX).collect();
        let requests = wanted.into_iter().map(|id| async move { (id, calls.patient(id, 0).await) });
        // Collected first: a stream over a closure that borrows would not be `Send`.
        let requests: Vec<_> = requests.collect();
        let mut answers = futures_util::stream::iter(requests).buffer_unordered(REQUESTS_AT_ONCE);
        while let Some((id, answer)) = answers.next().await {
            match answer {
                Ok((_, patient)) => {
                    let name = display_name(&displayed_demographics(&patient)).to_owned();
                    if !name.is_empty() {
                        names.known.insert(id.as_bytes().to_vec(), name);
                    }
                }
                // The next request would fail in the same way.
                Err(Failure::Denied { .. } | Failure::Connect { .. } | Failure::Unavailable { .. }) => break,
                Err(_) => {}
            }
        }
        names
    }

    /// Whether somebody reads this at a terminal.
    pub(crate) const fn are_shown_at_terminal(&self) -> bool {
        self.for_people
    }

    /// The name, or the id.
    pub(crate) fn name_or_id(&self, id: &[u8]) -> String {
        match self.known.get(id) {
            Some(name) => name.clone(),
            None if self.for_people => ids::format_id(id).chars().take(SHORT_CHARACTERS).collect(),
            None => ids::format_id(id),
        }
    }
}

fn name_or_label(name: String, label: String) -> String {
    if name.is_empty() { label } else { name }
}

fn shows_names(session: &Session) -> bool {
    session.out.style.framed && matches!(session.out.format, Format::Table | Format::Wide)
}

/// Whether the role in the caller's certificate may read patients. The cluster enforces this; the check here only keeps pointless
/// requests out of the audit trail.
fn may_read_patients(session: &Session) -> bool {
    use ClientRole::{Clinician, Dpo, Integration, Manager, Reception};
    matches!(own_role(session), Some(Reception | Clinician | Manager | Dpo | Integration))
}

/// The role in the caller's certificate.
pub(crate) fn own_role(session: &Session) -> Option<ClientRole> {
    let context::ResolvedContext { context, .. } = context::resolve_context(&session.global).ok()?;
    let paths = CredentialsPaths { certificate: context.cert, key: context.key, roots: context.ca };
    let credentials = Credentials::load(&paths, SystemTime::now()).ok()?;
    match &credentials.leaf().identity {
        Identity::Unit { kind, .. } => Some(*kind),
        Identity::Node { .. } | Identity::NewNode { .. } => None,
    }
}

/// Looks up the subject of a failure. Empty if a program reads the output, or if the cluster does not answer in time.
pub(crate) async fn refusal_subject(session: &Session, failure: &Failure) -> RefusalSubject {
    let lookup = async {
        let Failure::Rejected(refusal) = failure else { return None };
        let wanted = shows_names(session) && (refusal.slot_conflict.is_some() || refusal.existing_patient.is_some());
        let calls = wanted.then(|| session.cluster().ok()).flatten()?;
        let (id, holder) = match (refusal.slot_conflict, refusal.existing_patient) {
            (Some(conflict), _) => (conflict.id, Some(conflict.holder)),
            (None, patient) => (patient?, None),
        };
        let names = Names::load(session, &calls, [id.as_bytes().as_slice()]).await;
        let slot = match holder {
            Some(holder) => calls.appointment(holder, WITHOUT_CONTENT).await.ok().and_then(|(_, booking)| booking.slot),
            None => None,
        };
        let zone = session.unit_zones(&calls).await.ok()?;
        let slot =
            slot.map(|slot| zone.unit_zone(&slot.unit_id).format_slot(slot.start_ms, slot.end_ms, session.out.lang));
        Some(RefusalSubject { name: Some(names.name_or_id(id.as_bytes())), slot })
    };
    tokio::time::timeout(REFUSAL_TIME_MAX, lookup).await.ok().flatten().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unnamed_id_is_shortened_for_people_but_not_for_programs() {
        let names = Names::sample([(5, "Dra. Ana")]);
        assert_eq!(
            (names.name_or_id(&[5; 16]).as_str(), names.name_or_id(&[6; 16]).as_str()),
            ("Dra. Ana", "06060606")
        );
        assert_eq!(Names::default().name_or_id(&[6; 16]), "06060606-0606-0606-0606-060606060606");
        assert_eq!(names.name_or_id(&[]), "");
    }
}
