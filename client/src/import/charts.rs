//! Finds a line's chart among the patients of the files first, then in the cluster. [`super::identity`] has the rules.
//!
//! | the line has | it means |
//! |---|---|
//! | an id or a CPF | its holder, unless anything else in the line says otherwise |
//! | a name and a birth date | the only patient with both |
//! | only a name | the only patient with it, unless a telephone differs. For the chart, one of the files or of this source |
//!
//! A doubtful line is looked up in [`super::decisions`] before it is held.
//!
//! While a patient of the source awaits a decision, an abbreviated name matches no chart in the cluster, because it may mean that
//! patient.

use super::identity::{Persona, Phones};
use super::intake::{Fault, Format, Item, Meaning, Outline, Phase, Place, Who};
use super::labels::short;
use super::ledger::{Trouble, Unsure};
use super::names;
use super::roster::Chart;
use super::run::{Batches, Halt, Run};
use crate::id::Id;
use std::collections::HashMap;

pub(super) const UNKNOWN: Fault = Fault::UnknownReference { field: "patient" };

/// Limit on the names whose telephones are remembered. It exceeds the agenda of any clinic without a table of patients.
const NAMES_MAX: usize = 200_000;

/// The purpose for which a patient is looked up.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Need {
    /// A record, a consent or a file.
    Chart,
    /// A file whose path is all that names its patient.
    Folder,
    /// The record of a visit in this unit. An unknown patient is registered there by name.
    Visit(Id),
    /// A booking, in this unit if that is known. An unknown patient is registered.
    Booking(Option<Id>),
}

/// The telephone numbers that agendas give with a bare name. Two numbers may mean two namesakes.
#[derive(Default)]
pub(super) struct SeenPhones(HashMap<[u8; 8], Phones>);

impl SeenPhones {
    fn key(who: &Who) -> Option<[u8; 8]> {
        let is_bare = who.id.is_empty() && who.cpf.is_empty() && who.birth_date.is_empty() && !who.name.is_empty();
        is_bare.then(|| short(&[names::normal(&who.name).as_bytes()]))
    }

    pub(super) fn of(&self, who: &Who) -> Phones {
        let key = if self.0.is_empty() { None } else { Self::key(who) };
        key.and_then(|key| self.0.get(&key).copied()).unwrap_or_default()
    }
}

impl Run<'_> {
    /// Reads the agendas ahead of the import, if they may identify a patient only by name and telephone.
    pub(super) async fn survey_phones(&mut self) -> Result<(), Halt> {
        let has = |outline: &Outline, meaning| {
            outline.table.iter().flat_map(|it| &it.columns).any(|it| it.meaning == Some(meaning))
        };
        let may_have_bare_names = |outline: &Outline| {
            let is_by_phone = has(outline, Meaning::Phone) && !has(outline, Meaning::PatientId);
            outline.entries[Phase::Appointments as usize] > 0 && (outline.format == Format::Calendar || is_by_phone)
        };
        if !self.export.outlines().iter().any(may_have_bare_names) {
            return Ok(());
        }
        let mut batches = Batches::read(&self.export, Phase::Appointments);
        while let Some(entries) = batches.next().await? {
            for entry in entries {
                if let Ok(Item::Booking(booking)) = entry.item
                    && let Some(who) = booking.patient.filter(|who| !who.phone.is_empty())
                    && let Some(key) = SeenPhones::key(&who).filter(|_| self.seen_phones.0.len() < NAMES_MAX)
                {
                    self.seen_phones.0.entry(key).or_default().add(&who.phone);
                }
            }
        }
        Ok(())
    }

    /// Finds the chart that `who` refers to. Its label must have been passed to [`Self::learn_labels`].
    pub(super) async fn chart_of(&mut self, place: Place, who: &Who, need: Need) -> Result<Chart, Trouble> {
        if let Some(own) = self.roster.of_row(place).filter(|_| self.ledger.is_row(place)) {
            return own;
        }
        let found = match self.look_up(place, who, need).await {
            Err(Trouble::Problem(problem)) if problem.fault == UNKNOWN && need == Need::Chart => {
                Box::pin(self.under_unknown_number(place, who)).await
            }
            found => found,
        };
        match found {
            // The name of a folder need not mean a patient at all.
            Err(Trouble::Unsure(unsure)) if unsure.is_faint && need == Need::Folder => Err(unsure.into()),
            Err(Trouble::Unsure(unsure)) if !who.name.is_empty() => {
                Box::pin(self.decided(place, who, need, unsure)).await
            }
            found => found,
        }
    }

    /// Handles an unknown patient number, which may be mistyped if the rest of the reference fits somebody.
    async fn under_unknown_number(&mut self, place: Place, who: &Who) -> Result<Chart, Trouble> {
        let rest = Who { id: String::new(), alias: String::new(), ..who.clone() };
        let suspects =
            if who.id.is_empty() || who.name.is_empty() { Vec::new() } else { self.suspects(place, &rest).await };
        Err(match suspects[..] {
            [] => UNKNOWN.into(),
            [one] => Unsure { likeliest: Some(one), ..Unsure::new(Fault::OtherPatient, suspects) }.into(),
            _ => Unsure::new(Fault::AmbiguousPatient, suspects).into(),
        })
    }

    /// Like [`Self::chart_of`], but ignores the user's decisions.
    pub(super) async fn look_up(&mut self, place: Place, who: &Who, need: Need) -> Result<Chart, Trouble> {
        let listed = match need {
            Need::Folder if !who.id.is_empty() => self.roster.find_by_any_number(who),
            _ => self.roster.find(who, self.seen_phones.of(who)),
        };
        let chart = match listed? {
            Some(member) => member.chart()?,
            None => self.stranger(place, who, need).await?,
        };
        if !who.possible_names.is_empty() {
            Box::pin(self.check_possible_names(place, &who.possible_names, chart)).await?;
        }
        Ok(chart)
    }

    /// Returns the charts that a reference may mean. Registers no patient, and raises no question.
    pub(super) async fn suspects(&mut self, place: Place, who: &Who) -> Vec<Chart> {
        match self.look_up(place, who, Need::Chart).await {
            Ok(chart) => vec![chart],
            Err(Trouble::Unsure(unsure)) => unsure.suspects,
            Err(_) => Vec::new(),
        }
    }

    /// Whether the header of a file may be about the patient of `chart`, which `reference` led to.
    pub(super) async fn fits_header(&self, reference: &Who, chart: Chart, header: &Who) -> Result<bool, Trouble> {
        let listed = self.roster.find_by_any_number(reference).ok().flatten();
        let persona = match listed.filter(|member| member.chart().is_ok_and(|own| own == chart)) {
            Some(member) => self.roster.persona(member),
            None => Persona::of_stored(&self.network.patient(chart.patient, 0).await?),
        };
        Ok(persona.fits_header(&Persona::of_reference(header)))
    }
}
