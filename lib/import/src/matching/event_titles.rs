//! Finds the patient in the title of a calendar event. The name of a known patient overrides the reader's guess.

use super::chart_lookup::{ChartLookup, LookupPurpose, UNKNOWN_PATIENT};
use super::identity::PersonIdentity;
use super::names::{has_particle_at_edge, normalize_name};
use super::unlisted::CACHED_LOOKUPS_MAX;
use crate::ImportRun;
use crate::ledger::ItemResult;
use plantao_client::patients::displayed_demographics;
use plantao_import_read::{
    Booking, BookingStatus, ExportPosition, Fault, PatientRef, TitleMatch, find_patient_in_title, is_common_name,
    values,
};
use std::collections::HashSet;

/// The word pairs that have already been searched for in the cluster.
pub(crate) type SearchedWordPairs = HashSet<String>;

impl ImportRun<'_> {
    /// Corrects the patient, service and status of an event. An event that names no patient becomes a block.
    pub(crate) async fn resolve_event_title(
        &mut self,
        searched: &mut SearchedWordPairs,
        position: ExportPosition,
        booking: &mut Booking,
    ) -> ItemResult<()> {
        let Some(title) = booking.title.clone().filter(|title| !title.text.is_empty()) else { return Ok(()) };
        let mut named = find_patient_in_title(&title.text, &|name| {
            !has_particle_at_edge(name)
                && !self.patient_index.with_full_name(&PersonIdentity::from_name(name)).is_empty()
        });
        if named.is_none() {
            self.search_word_pairs(searched, &title.text, booking.patient.as_ref()).await?;
            named = find_patient_in_title(&title.text, &|name| {
                !has_particle_at_edge(name) && self.cluster_patients.names.contains(&normalize_name(name))
            });
        }
        let Some(TitleMatch { name, service, status, doubt }) = named else {
            let purpose = LookupPurpose::Booking(None);
            if let Some(who) = booking.patient.as_ref().filter(|_| !title.names_a_person)
                && let Err(error) = self.look_up_chart(ChartLookup { position, who, purpose }).await
                && error.is_fault(UNKNOWN_PATIENT)
            {
                (booking.patient, booking.service) =
                    (None, values::single_line(&title.text, values::SERVICE_CHARS_MAX));
            }
            return Ok(());
        };
        match doubt {
            Some(Fault::MayBeCancelled) if booking.status == BookingStatus::Cancelled => {}
            Some(fault) => return Err(fault.into()),
            None => {}
        }
        if booking.patient.as_ref().is_none_or(|guess| normalize_name(&guess.name) != normalize_name(&name)) {
            let phone = booking.patient.take().map(|guess| guess.phone).unwrap_or_default();
            (booking.patient, booking.service) = (Some(PatientRef { name, phone, ..PatientRef::default() }), service);
        }
        if let Some(status) = status.filter(|_| booking.status == BookingStatus::Booked) {
            booking.status = status;
        }
        let is_in_future = values::is_outcome_in_future(booking.status, booking.start);
        if is_in_future { Err(Fault::FutureStatus.into()) } else { Ok(()) }
    }

    /// Searches the cluster for each word pair in the title that may begin a name, and remembers the names that it finds.
    async fn search_word_pairs(
        &mut self,
        searched: &mut SearchedWordPairs,
        title: &str,
        guess: Option<&PatientRef>,
    ) -> ItemResult<()> {
        let title = values::comparison_key(title);
        let guess = guess.map(|who| values::comparison_key(&who.name)).unwrap_or_default();
        let words: Vec<&str> = title.split(' ').filter(|word| !has_particle_at_edge(word)).collect();
        let may_begin_name = |word: &str| is_common_name(word) || guess.split(' ').next() == Some(word);
        for pair in words.windows(2).filter(|pair| may_begin_name(pair[0])).map(|pair| pair.join(" ")) {
            if searched.len() < CACHED_LOOKUPS_MAX && searched.insert(pair.clone()) {
                let found = self.search_name(&pair).await?.patients;
                let names = found.iter().map(|patient| normalize_name(&displayed_demographics(patient).name));
                self.cluster_patients.names.extend(names);
            }
        }
        Ok(())
    }
}
