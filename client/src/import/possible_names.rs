//! A row that has only a number may have its patient's name under a title that nobody has explained. If such a cell is the
//! name of another patient, whole or shortened, in the files or in the network, the row waits.

use super::identity::Persona;
use super::intake::{Fault, Place, Who};
use super::ledger::{Trouble, Unsure};
use super::roster::Chart;
use super::run::Run;
use super::strangers::{REMEMBERED_MAX, chart_of_stored};
use plantao_proto::public::v1;
use std::collections::HashMap;

/// After this many searches without a row that names a patient, a table's unknown columns are free text.
const FRUITLESS_MAX: u32 = 1_000;

/// What the network has said about the texts in unknown columns.
#[derive(Default)]
pub(super) struct PossibleNames {
    bearers: HashMap<String, Vec<Chart>>,
    /// For each table, the searches since its last row that named a patient.
    fruitless: HashMap<u32, u32>,
}

fn is_name_of(text: &str, patient: &v1::Patient) -> bool {
    let reference = Persona::of_reference(&Who { name: text.to_owned(), ..Who::default() });
    reference.may_name(&Persona::of_stored(patient))
}

impl Run<'_> {
    /// `own` is the chart that the row's number leads to.
    pub(super) async fn check_possible_names(
        &mut self,
        place: Place,
        texts: &[String],
        own: Chart,
    ) -> Result<(), Trouble> {
        let listed: Vec<_> = texts.iter().flat_map(|text| self.roster.named_by(text)).collect();
        let (is_listed, mut named) =
            (!listed.is_empty(), Vec::from_iter(listed.iter().filter_map(|member| member.possible_chart())));
        let has_own = |named: &[Chart]| named.iter().any(|chart| chart.patient == own.patient);
        for text in texts {
            if !has_own(&named) {
                named.extend(self.bearers(place.part, text).await?);
            }
        }
        if !is_listed && named.is_empty() {
            return Ok(());
        }
        self.possible_names.fruitless.remove(&place.part);
        // A search lists only one page of namesakes, and one registration of a merged patient.
        let is_holders = |holder| texts.iter().any(|text| is_name_of(text, &holder));
        if has_own(&named) || self.network.patient(own.patient, 0).await.is_ok_and(is_holders) {
            return Ok(());
        }
        Err(Unsure::new(Fault::RivalColumns, named.into_iter().chain([own])).into())
    }

    /// The network's patients whom a text may name.
    async fn bearers(&mut self, part: u32, text: &str) -> Result<Vec<Chart>, Trouble> {
        if let Some(known) = self.possible_names.bearers.get(text) {
            return Ok(known.clone());
        }
        let fruitless = self.possible_names.fruitless.entry(part).or_default();
        if *fruitless >= FRUITLESS_MAX {
            return Ok(Vec::new());
        }
        *fruitless += 1;
        let found = self.search_name(text).await?.patients;
        let bearers = found.iter().filter(|patient| is_name_of(text, patient)).map(chart_of_stored);
        let bearers = bearers.collect::<Result<Vec<_>, _>>()?;
        if self.possible_names.bearers.len() >= REMEMBERED_MAX {
            self.possible_names.bearers.clear();
        }
        self.possible_names.bearers.insert(text.to_owned(), bearers.clone());
        Ok(bearers)
    }
}
