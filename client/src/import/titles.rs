//! Finds the patient in the title of a calendar event. The name of a known patient overrides the reader's guess.

use super::charts::{Need, UNKNOWN};
use super::intake::{Booking, Fault, Named, Place, Status, Who, is_common_name, named_in, values};
use super::ledger::Trouble;
use super::names;
use super::run::Run;
use super::strangers::REMEMBERED_MAX;
use std::collections::HashSet;

/// The word pairs that have already been searched for in the cluster.
#[derive(Default)]
pub(super) struct SearchedWordPairs(HashSet<String>);

impl Run<'_> {
    /// Corrects the patient, service and status of an event. An event that names no patient becomes a block.
    pub(super) async fn read_title(
        &mut self,
        searched: &mut SearchedWordPairs,
        place: Place,
        booking: &mut Booking,
    ) -> Result<(), Trouble> {
        let Some(title) = booking.title.clone().filter(|title| !title.text.is_empty()) else { return Ok(()) };
        let mut named =
            named_in(&title.text, &|name| !names::has_loose_link(name) && !self.roster.with_name(name).is_empty());
        if named.is_none() {
            self.search_pairs(searched, &title.text, booking.patient.as_ref()).await?;
            let is_known =
                |name: &str| !names::has_loose_link(name) && self.strangers.names.contains(&names::normal(name));
            named = named_in(&title.text, &is_known);
        }
        let Some(Named { name, service, status, doubt }) = named else {
            if let Some(guess) = booking.patient.as_ref().filter(|_| !title.names_a_person)
                && matches!(self.look_up(place, guess, Need::Booking(None)).await, Err(Trouble::Problem(it)) if it.fault == UNKNOWN)
            {
                (booking.patient, booking.service) = (None, values::line(&title.text, values::SERVICE_CHARS_MAX));
            }
            return Ok(());
        };
        match doubt {
            Some(Fault::MayBeCancelled) if booking.status == Status::Cancelled => {}
            Some(fault) => return Err(fault.into()),
            None => {}
        }
        if booking.patient.as_ref().is_none_or(|guess| names::normal(&guess.name) != names::normal(&name)) {
            let phone = booking.patient.take().map(|guess| guess.phone).unwrap_or_default();
            (booking.patient, booking.service) = (Some(Who { name, phone, ..Who::default() }), service);
        }
        if let Some(status) = status.filter(|_| booking.status == Status::Booked) {
            booking.status = status;
        }
        if values::is_premature(booking.status, booking.start) { Err(Fault::FutureStatus.into()) } else { Ok(()) }
    }

    /// Searches the cluster for each word pair in the title that may begin a name, and remembers the names that it finds.
    async fn search_pairs(
        &mut self,
        searched: &mut SearchedWordPairs,
        title: &str,
        guess: Option<&Who>,
    ) -> Result<(), Trouble> {
        let (title, guess) = (values::key(title), guess.map(|who| values::key(&who.name)).unwrap_or_default());
        let words: Vec<&str> = title.split(' ').filter(|word| !names::has_loose_link(word)).collect();
        let may_begin_name = |word: &str| is_common_name(word) || guess.split(' ').next() == Some(word);
        for pair in words.windows(2).filter(|pair| may_begin_name(pair[0])).map(|pair| pair.join(" ")) {
            if searched.0.len() < REMEMBERED_MAX && searched.0.insert(pair.clone()) {
                let found = self.search_name(&pair).await?.patients;
                self.strangers
                    .names
                    .extend(found.iter().map(|patient| names::normal(&crate::patients::shown(patient).name)));
            }
        }
        Ok(())
    }
}
