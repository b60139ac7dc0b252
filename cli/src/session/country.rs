//! The country of a newly invited node, or of a new backup copy.
//!
//! ```text
//! flag or question ─► abroad? its basis is recorded, or the command ends ─► the command's own work ─► confirm
//! ```

use crate::failure::{Failure, Result};
use crate::input;
use crate::output::failure_message::RefusalSubject;
use crate::output::{escape, format_failure};
use crate::session::calls::ClusterCalls;
use crate::session::{Session, ids};
use clap::Args;
use plantao_client::WriteConfirmation;
use plantao_client::country::{Country, LegalBasis};
use plantao_messages::say;
use plantao_proto::public::v1::declare_country_request::Place;
use plantao_proto::public::v1::{DeclareCountryRequest, SetTransferBasisRequest, TransferBasis};
use plantao_text::{Phrase, text};
use std::fmt::Display;
use std::str::FromStr;

#[derive(Clone, Debug, Args)]
pub(crate) struct CountryArgs {
    #[arg(long, value_name = "COUNTRY", help = "help-residence-country")]
    country: Option<Country>,
    #[arg(long, value_name = "TEXT", requires = "country", help = "help-residence-country-basis")]
    basis: Option<LegalBasis>,
}

/// Whether to prompt for the country if `--country` is not given.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CountryPrompt {
    Ask,
    Skip,
}

impl CountryArgs {
    pub(crate) const fn is_given(&self) -> bool {
        self.country.is_some()
    }

    pub(crate) const fn given_country(&self) -> Option<&Country> {
        self.country.as_ref()
    }

    /// Takes `country` as the value of `--country`, unless that flag was given.
    pub(crate) fn with_default_country(self, country: Option<Country>) -> Self {
        Self { country: self.country.or(country), ..self }
    }

    /// Determines the country of `place`, and ensures that it has a legal basis. `None` leaves the place unconfirmed.
    pub(crate) async fn choose_country(
        &self,
        place: &str,
        question: CountryPrompt,
        session: &Session,
    ) -> Result<Option<Country>> {
        let country = match &self.country {
            Some(country) => country.clone(),
            None if question == CountryPrompt::Skip => return Ok(None),
            None => {
                let question = say!(session.out.lang, "privacy-ask-country", place = escape::sanitize(place));
                prompt_until_valid(format!("{question} [{}]:", Country::default()), session).await?.unwrap_or_default()
            }
        };
        ensure_legal_basis(&country, self.basis.as_ref(), session).await?;
        Ok(Some(country))
    }
}

/// Records `basis`. If none is given, a foreign country must already have a legal basis, or the user is asked for one.
pub(crate) async fn ensure_legal_basis(country: &Country, basis: Option<&LegalBasis>, session: &Session) -> Result<()> {
    if basis.is_none() && !country.is_abroad() {
        return Ok(());
    }
    let cluster = session.operator_cluster()?.with_fresh_reads();
    let typed: Option<LegalBasis>;
    let basis = match basis {
        Some(basis) => basis,
        None if cluster.residency().await?.bases.iter().any(|known| known.country == country.as_str()) => return Ok(()),
        None => {
            let question = say!(session.out.lang, "privacy-ask-basis", country) + ":";
            typed = if session.may_prompt() { prompt_until_valid(question, session).await? } else { None };
            typed.as_ref().ok_or_else(|| Failure::NoLegalBasis { country: country.to_string() })?
        }
    };
    set_legal_basis(country, Some(basis), &cluster, session).await.map(drop)
}

/// `None` removes the basis.
pub(crate) async fn set_legal_basis(
    country: &Country,
    basis: Option<&LegalBasis>,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<WriteConfirmation> {
    if !country.is_abroad() {
        return Err(Failure::bad_value("--basis", Phrase("cli-data-in-brazil-needs")));
    }
    let basis = TransferBasis { country: country.to_string(), basis: basis.map_or("", LegalBasis::as_str).to_owned() };
    let request = SetTransferBasisRequest { header: None, basis: Some(basis) };
    cluster.set_transfer_basis(&session.new_write_header()?, request).await
}

pub(crate) async fn declare_country(place: Place, country: &Country, session: &Session) -> Result<WriteConfirmation> {
    let request = DeclareCountryRequest { header: None, place: Some(place), country: country.to_string() };
    session.operator_cluster()?.declare_country(&session.new_write_header()?, request).await
}

/// As [`declare_country`], after the node has joined or the copy was written. That work is done, so a failure only prints a remark.
pub(crate) async fn declare_country_or_warn(place: Place, country: &Country, session: &Session) {
    if let Err(failure) = declare_country(place.clone(), country, session).await {
        session.print_hint(&format_failure(&failure, session.out.lang, &RefusalSubject::default()));
        print_declare_hint(&place, country, session);
    }
}

pub(crate) fn print_declare_hint(place: &Place, country: &Country, session: &Session) {
    session.warn(text!("privacy-country-not-recorded", command = declare_country_command(place, country.as_str())));
}

pub(crate) fn declare_country_command(place: &Place, country: &str) -> String {
    match place {
        Place::NodeId(number) => format!("plantao privacy residency declare {country} --node {number}"),
        Place::CopyId(id) => format!("plantao privacy residency declare {country} --copy {}", ids::format_id(id)),
    }
}

/// Prompts until the answer can be parsed. Returns `None` for an empty answer.
async fn prompt_until_valid<T: FromStr<Err: Display>>(question: String, session: &Session) -> Result<Option<T>> {
    loop {
        // The prompt runs on its own thread, so that Ctrl-C still ends the command.
        let question = question.clone();
        let typed = tokio::task::spawn_blocking(move || input::prompt_line(&question)).await;
        let typed = typed.map_err(|_| Failure::Interrupted)??;
        if typed.is_empty() {
            return Ok(None);
        }
        match typed.parse::<T>().map_err(|why| why.to_string()) {
            Ok(value) => return Ok(Some(value)),
            Err(why) => session.out.print_stderr(&format!("  {why}")),
        }
    }
}
