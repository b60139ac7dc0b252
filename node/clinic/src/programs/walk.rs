//! Goes through the candidates of one selection until a page is full. It blocks its thread.

use super::candidates::{Candidate, CandidateBatch};
use super::document::{matches_given_and_family_name, matches_queried_codes, record_lasts_until};
use super::selection::{
    PageOrCount, ResourceType, SearchToken, SelectedContent, SelectedObject, Selection, SelectionCursor, SelectionPage,
};
use super::{Programs, candidates, changes};
use crate::calls::reach::{ObjectAccessFacts, program_may_hold_patient_copy, reaches_patient};
use crate::drafts::search_tokens::SearchTokens;
use crate::outbox::gaps::ResponseGap;
use crate::pipeline::{Error, Requests, Result};
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::{Actor, ClusterTime, ImageId, PatientId, Role};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

/// Size limit of a page. It keeps the pages of all programs together small in the memory of `plantao-web`.
const PAGE_BYTES_MAX: usize = 256 << 10;
/// A page ends early after this many candidates.
const CANDIDATES_MAX: usize = 10_000;
/// Limit on the charts whose gaps one page of changes checks.
const CHARTS_MAX: usize = 500;
/// A count gives up after this many candidates.
const COUNTED_MAX: usize = 100_000;
/// A count up to this size can reveal who is a patient, as a count by CPF does. So its patients are kept for the audit trail.
const IDENTIFYING_COUNT_MAX: u32 = 10;

pub(super) struct SelectionScan {
    requests: Requests,
    actor: Actor,
    selection: Selection,
    /// The patients whom the search index has found.
    indexed: Option<Vec<PatientId>>,
    reached: BTreeMap<PatientId, bool>,
    listed: BTreeSet<Object>,
    page: SelectionPage,
}

impl SelectionScan {
    pub(super) fn new(
        requests: Requests,
        actor: Actor,
        selection: Selection,
        indexed: Option<Vec<PatientId>>,
        page: SelectionPage,
    ) -> Self {
        Self { requests, actor, selection, indexed, reached: BTreeMap::new(), listed: BTreeSet::new(), page }
    }

    pub(super) fn run(mut self, extent: PageOrCount) -> Result<SelectionPage> {
        let (first, size, mut looks) = match extent {
            PageOrCount::Page { after, size } => (after, Some(size), CANDIDATES_MAX),
            PageOrCount::Count => (None, None, COUNTED_MAX),
        };
        let (mut after, mut count, mut bytes) = (first, 0, 0);
        loop {
            let CandidateBatch { mut candidates, is_last } = self.next_candidates(after)?;
            candidates.retain(|(place, _)| after < Some(*place));
            candidates.sort_by_key(|(place, _)| *place);
            for (place, candidate) in candidates {
                let selected = match self.evaluate_candidate(candidate) {
                    Err(Error::Erased) => None,
                    selected => selected?,
                };
                let is_full = size.is_some_and(|size| self.page.objects.len() >= size) || bytes >= PAGE_BYTES_MAX;
                // Objects of two types may share an id and a date, and a page must not end between them.
                if (looks == 0 || self.page.charts.len() > CHARTS_MAX || (is_full && selected.is_some()))
                    && after != Some(place)
                {
                    return Ok(SelectionPage { next: after.filter(|_| size.is_some()), ..self.page });
                }
                (after, looks, count) = (Some(place), looks.saturating_sub(1), count + u32::from(selected.is_some()));
                match selected {
                    Some(selected) if size.is_some() => {
                        bytes += selected.content.estimated_bytes();
                        self.page.objects.push(selected);
                    }
                    Some(_) if count > IDENTIFYING_COUNT_MAX => self.page.objects.clear(),
                    Some(selected) if selected.kind == ResourceType::Patient => self.page.objects.push(selected),
                    _ => {}
                }
            }
            if is_last {
                return Ok(SelectionPage { total: first.is_none().then_some(count), ..self.page });
            }
        }
    }

    fn next_candidates(&mut self, after: Option<SelectionCursor>) -> Result<CandidateBatch> {
        let view = self.requests.view();
        Ok(match (&self.selection, self.indexed.take()) {
            (_, Some(ids)) => CandidateBatch::whole_list(ids.into_iter().map(|id| (0, Object::Patient(id)))),
            (Selection::PatientQuery(_), None) => candidates::patient_candidates(view, after)?,
            (Selection::BookingQuery(asked), _) => candidates::booking_candidates(&self.requests, asked, after)?,
            (Selection::Changes { since }, _) => {
                changes::next_changes(&self.requests, &self.actor, since.unwrap_or(ClusterTime::MIN), after)?
            }
            (Selection::ChartQuery(asked), _) => {
                let objects = match asked.patient {
                    Some(patient) => candidates::chart_objects(view, patient, asked.only)?,
                    None => candidates::files_with_identifiers(&self.requests, &asked.identifiers)?,
                };
                // A search by identifier reports no gap, which would reveal that another unit has such a file.
                for (dated, object) in objects.iter().filter(|_| asked.patient.is_some()) {
                    let Some(unit) = self.actor.unit.filter(|own| dated.is_some_and(|(_, unit)| unit != *own)) else {
                        continue;
                    };
                    if let Some(head) = ObjectAccessFacts::read(view, *object)?
                        && !head.is_readable_by_role(view, &self.actor)?
                    {
                        self.page.gaps.push(ResponseGap::OwnUnit { unit, name: self.requests.unit_name(unit)? });
                        break;
                    }
                }
                let ranked = objects.into_iter().filter_map(|(dated, object)| match (dated, asked.date) {
                    (None, _) => Some((i64::MIN, object)),
                    (Some((at, _)), Some(date)) if at >= date.end => None,
                    // A record that began earlier stays a candidate, because only its document says how long it lasts.
                    (Some((at, _)), Some(date)) if at < date.start && !matches!(object, Object::Record(_)) => None,
                    (Some((at, _)), _) => Some((at.millis(), object)),
                });
                CandidateBatch::whole_list(ranked).sorted(asked.order)
            }
            (Selection::One(..), _) => CandidateBatch::whole_list([]),
        })
    }

    fn evaluate_candidate(&mut self, candidate: Candidate) -> Result<Option<SelectedObject>> {
        let (object, was_own) = match candidate {
            Candidate::Object(object) => (object, false),
            Candidate::OwnBooking(object) => (object, true),
            Candidate::Block(resource, block) => {
                let id = *block.id.as_bytes();
                let content = SelectedContent::Block(resource, block);
                let found =
                    SelectedObject { kind: ResourceType::Appointment, id, changed_at: None, content, read: None };
                return Ok(self.matches_content(&found)?.then_some(found));
            }
            Candidate::Chart(patient) => return self.followed_chart_entry(patient).map(|_| None),
            Candidate::Skipped => return Ok(None),
        };
        let head = ObjectAccessFacts::read(self.requests.view(), object)?;
        let Some(head) = head.filter(|_| !self.listed.contains(&object)) else { return Ok(None) };
        let is_visible =
            self.reaches_patient(head.patient)? && head.is_readable_by_role(self.requests.view(), &self.actor)?;
        if !is_visible
            && head.module == Module::Records
            && let Some(is_lacking) = self.followed_chart_entry(head.patient)?
        {
            *is_lacking = true;
        }
        let view = self.requests.view();
        let is_wanted = match self.selection {
            Selection::Changes { .. } => {
                is_visible
                    || was_own
                    || (head.module == Module::Patients
                        && program_may_hold_patient_copy(view, &self.actor, head.patient)?)
            }
            _ => is_visible && !head.is_gone,
        };
        if !is_wanted {
            return Ok(None);
        }
        self.listed.insert(object);
        let head = ObjectAccessFacts { is_gone: head.is_gone || !is_visible, ..head };
        let found = Programs::new(&self.requests).decrypt_selected(&self.actor, object, head)?;
        Ok(self.matches_content(&found)?.then_some(found))
    }

    fn reaches_patient(&mut self, patient: PatientId) -> Result<bool> {
        Ok(match self.reached.entry(patient) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(unknown) => *unknown.insert(reaches_patient(self.requests.view(), &self.actor, patient)?),
        })
    }

    /// Returns the patient's entry in [`SelectionPage::charts`], if the program follows that chart.
    fn followed_chart_entry(&mut self, patient: PatientId) -> Result<Option<&mut bool>> {
        let follows = matches!(self.selection, Selection::Changes { .. }) && self.actor.role == Role::Integration;
        Ok((follows && self.reaches_patient(patient)?).then(|| self.page.charts.entry(patient).or_default()))
    }

    /// Applies the selection's criteria that need the decrypted content.
    fn matches_content(&mut self, found: &SelectedObject) -> Result<bool> {
        let is_identified = |tokens: &[SearchToken]| {
            tokens.is_empty() || tokens.iter().any(|token| token.matches_identifier_in(found.content.document()))
        };
        let is_among = |tokens: &[SearchToken], status| tokens.is_empty() || tokens.iter().any(|it| it.value == status);
        Ok(match (&self.selection, &found.content) {
            (Selection::PatientQuery(asked), SelectedContent::Patient(open)) => {
                ((!asked.cpf.is_empty() && open.content.cpf == asked.cpf) || is_identified(asked.identifier.as_slice()))
                    && matches_given_and_family_name(asked, &open.content)
            }
            (Selection::BookingQuery(asked), _) => is_identified(&asked.identifiers),
            (Selection::ChartQuery(asked), _) if !is_identified(&asked.identifiers) => false,
            (Selection::ChartQuery(asked), SelectedContent::Consent(row, _)) => {
                is_among(&asked.statuses, if row.revoked_at.is_some() { "inactive" } else { "active" })
            }
            (Selection::ChartQuery(asked), SelectedContent::File(row, _)) => {
                let newer = SearchTokens::new(&self.requests).replacement_of(ImageId::from_bytes(found.id), row)?;
                is_among(&asked.statuses, if newer.is_some() { "superseded" } else { "current" })
            }
            (Selection::ChartQuery(asked), SelectedContent::Record(open)) => {
                let is_over = |from: ClusterTime| {
                    open.row.authored_at < from && !record_lasts_until(&open.document, from.millis())
                };
                if asked.date.is_some_and(|date| is_over(date.start)) {
                    return Ok(false);
                }
                let is_of_type = asked.only.is_none_or(|only| only == found.kind);
                let fits =
                    if is_of_type { matches_queried_codes(asked, found.kind, &open.document) } else { Some(false) };
                // An allergy in free text must not look like no allergy.
                self.page.has_other_forms |= fits.is_none() || (!is_of_type && found.kind == ResourceType::Document);
                fits == Some(true)
            }
            _ => true,
        })
    }
}
