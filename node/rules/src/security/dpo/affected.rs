//! Finds the patients whom an incident affects, in the same way for a node and for `plantaod extract`.
//! The source is the audit trail. Opening an agenda leaves a single entry, so the versions of its bookings determine which
//! patients it showed. A program that lists one patient's bookings or records leaves an entry too. A program that lists a whole
//! agenda leaves none, because that list holds ids and no names.

use crate::base::id::{ActorId, AppointmentId, PatientId, UnitId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::View;
use crate::clinic::agenda::rows as agenda;
use crate::clinic::agenda::rows::{AgendaCursor, AgendaFilter, AgendaOwner};
use crate::clinic::audit::rows::newest_audit_entries;
use crate::clinic::imports::is_erased_or_hidden;
use crate::clinic::patients::rows as patients;
use crate::model::audit_entry::{Action, AuditEntry, Object};
use crate::model::limits::{check_required_reason, check_time_range, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult};
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

const ACTORS_MAX: usize = 20;
/// A read is dated by its node's clock, which may be ahead of the log's time.
const CLOCK_SLACK_MS: i64 = 86_400_000;

/// The agendas that were opened in each unit: their days, and the instant as of which they showed the bookings.
type OpenedAgendas = BTreeMap<UnitId, BTreeSet<(Interval, ClusterTime)>>;

/// Describes which patients' data an incident affects.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum AffectedScope {
    /// Everything that these actors, or anybody acting through these programs, read or changed.
    #[n(0)]
    Actors {
        /// People or certificates.
        #[n(0)]
        ids: Vec<ActorId>,
        /// Compared with the time at which each read or change was made, not the time at which it was logged.
        #[n(1)]
        period: Interval,
    },
    /// A lost server or backup copy. Either holds all patients.
    #[n(1)]
    Lost {
        /// The name of the server or copy, in plaintext.
        #[n(0)]
        place: String,
        /// The server or copy holds no patient who was registered after this time.
        #[n(1)]
        until: ClusterTime,
        /// Its keys or the recovery key were lost with it.
        #[n(2)]
        keys_lost: bool,
    },
}

impl AffectedScope {
    /// Returns the end of the scope's period, exclusive.
    #[must_use]
    pub const fn end(&self) -> ClusterTime {
        match self {
            Self::Actors { period, .. } => period.end,
            Self::Lost { until, .. } => *until,
        }
    }

    /// Whether this scope includes every patient that `other` can have, and `other` exposes no data that this scope treats as
    /// safe.
    pub(super) fn covers(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Actors { ids, period }, Self::Actors { ids: theirs, period: within }) => {
                theirs.iter().all(|id| ids.contains(id)) && period.start <= within.start && within.end <= period.end
            }
            (Self::Actors { .. }, Self::Lost { .. }) => false,
            (Self::Lost { keys_lost: false, .. }, Self::Actors { .. } | Self::Lost { keys_lost: true, .. }) => false,
            (Self::Lost { until, .. }, _) => other.end() <= *until,
        }
    }

    pub(super) fn check_limits(&self) -> Result<(), Rejection> {
        check_time_range(&[self.end()])?;
        match self {
            Self::Actors { ids, period } => {
                require((1..=ACTORS_MAX).contains(&ids.len()), Field::Id)?;
                require(period.start < period.end, Field::Period)
            }
            Self::Lost { place, .. } => check_required_reason(place),
        }
    }
}

/// Returns the main registration of each affected person, except erased ones. Reads the audit trail back to the scope's start, or
/// all patients.
///
/// # Errors
/// The rows cannot be read.
pub fn affected_patients(view: &dyn View, scope: &AffectedScope) -> ViewResult<BTreeSet<PatientId>> {
    let registrations = match scope {
        AffectedScope::Actors { ids, period } => patients_touched_by(view, ids, *period)?,
        AffectedScope::Lost { until, .. } => patients_registered_before(view, *until)?,
    };
    let mut people = BTreeSet::new();
    for id in registrations {
        let main = patients::merged_registrations(view, id)?.first().copied().unwrap_or(id);
        if patients::patient(view, main)?.is_some() && !is_erased_or_hidden(view, main)? {
            people.insert(main);
        }
    }
    Ok(people)
}

/// Whether an audit entry after the sequence `seen` may have changed what [`affected_patients`] finds.
///
/// # Errors
/// The rows cannot be read.
pub fn affected_may_have_changed(view: &dyn View, scope: &AffectedScope, seen: u64) -> ViewResult<bool> {
    let mut before = None;
    loop {
        let page = newest_audit_entries(view, before, PAGE_ROWS_MAX)?;
        let Some((last, oldest)) = page.last() else { return Ok(false) };
        let may_matter = |entry: &AuditEntry| {
            let changes_people = matches!(entry.action, Action::Merge | Action::Separate | Action::Erase);
            entry.sequence > seen && (changes_people || entry.made_at.unwrap_or(entry.at) < scope.end())
        };
        let has_relevant_entry = page.iter().any(|(_, entry)| may_matter(entry));
        if has_relevant_entry || oldest.sequence <= seen {
            return Ok(has_relevant_entry);
        }
        before = Some(*last);
    }
}

fn patients_registered_before(view: &dyn View, until: ClusterTime) -> ViewResult<BTreeSet<PatientId>> {
    let mut patient_ids = BTreeSet::new();
    let mut after = None;
    loop {
        // The patients of an undone import are still stored.
        let page = patients::all_patient_ids(view, after, PAGE_ROWS_MAX)?;
        let Some(last) = page.last() else { return Ok(patient_ids) };
        after = Some(*last);
        for id in page {
            patient_ids.extend(patients::patient(view, id)?.filter(|row| row.registered_at < until).map(|_| id));
        }
    }
}

fn patients_touched_by(view: &dyn View, ids: &[ActorId], period: Interval) -> ViewResult<BTreeSet<PatientId>> {
    let is_theirs = |entry: &AuditEntry| {
        let is_named =
            ids.contains(&entry.actor.id) || entry.actor.via_program.is_some_and(|by| ids.contains(&by.program));
        is_named && entry.refusal == 0 && (period.start..period.end).contains(&entry.made_at.unwrap_or(entry.at))
    };
    let mut patient_ids = BTreeSet::new();
    let mut agendas = OpenedAgendas::new();
    let mut bookings = BTreeSet::new();
    let mut before = None;
    'trail: loop {
        let page = newest_audit_entries(view, before, PAGE_ROWS_MAX)?;
        let Some((last, _)) = page.last() else { break };
        before = Some(*last);
        for (_, entry) in &page {
            // Reads are logged late, so only the time of a change proves that all earlier entries are older.
            if entry.action != Action::Read && entry.at.millis() < period.start.millis().saturating_sub(CLOCK_SLACK_MS)
            {
                break 'trail;
            }
            match entry.object {
                // An agenda may have shown this booking before it was moved.
                Object::Appointment(id) if !matches!(entry.action, Action::Read | Action::Create) => {
                    bookings.insert(id);
                }
                Object::Agenda { unit, days, as_of } if is_theirs(entry) => {
                    agendas.entry(unit).or_default().insert((days, as_of));
                }
                _ => {}
            }
            patient_ids.extend(entry.patient.filter(|_| is_theirs(entry)));
        }
    }
    if !agendas.is_empty() {
        add_shown_bookings(view, &agendas, &mut bookings)?;
        for id in bookings {
            patient_ids.extend(patient_if_shown(view, id, &agendas)?);
        }
    }
    Ok(patient_ids)
}

fn add_shown_bookings(view: &dyn View, agendas: &OpenedAgendas, bookings: &mut BTreeSet<AppointmentId>) -> ViewResult {
    let days = agendas.iter().flat_map(|(unit, all)| all.iter().map(|(days, _)| (*unit, *days)));
    for (unit, days) in days.collect::<BTreeSet<_>>() {
        let mut after = None;
        loop {
            let page =
                agenda::agenda_bookings(view, AgendaOwner::Unit(unit), days, AgendaFilter::All, after, PAGE_ROWS_MAX)?;
            let Some((id, last)) = page.last() else { break };
            after = Some(AgendaCursor { start: last.slot.interval.start, appointment: *id });
            bookings.extend(page.iter().map(|(id, _)| *id));
        }
    }
    Ok(())
}

/// Returns the patient of a booking, if an opened agenda showed any version of the booking.
fn patient_if_shown(view: &dyn View, id: AppointmentId, agendas: &OpenedAgendas) -> ViewResult<Option<PatientId>> {
    let Some(row) = agenda::appointment(view, id)? else { return Ok(None) };
    let mut end = ClusterTime::MAX;
    for number in (1..=row.version).rev() {
        let Some(version) = agenda::appointment_version(view, id, number)? else { break };
        let current = version.made_at.unwrap_or(version.at)..end;
        let mut opened = agendas.get(&version.slot.unit).into_iter().flatten();
        if opened.any(|(days, as_of)| days.overlaps(&version.slot.interval) && current.contains(as_of)) {
            return Ok(Some(row.patient));
        }
        end = version.at;
    }
    Ok(None)
}
