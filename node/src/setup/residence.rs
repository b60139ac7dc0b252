//! Asks for the country of the first server. `plantao member add` asks for the country of each further server.

use super::installation::Installation;
use anyhow::bail;
use plantao_client::country::{Country, LegalBasis};
use plantao_client::{Cluster, Error};
use plantao_messages::say;
use plantao_proto::public::v1::declare_country_request::Place;
use plantao_proto::public::v1::{DeclareCountryRequest, SetTransferBasisRequest, TransferBasis};
use plantao_text::Phrase;
use std::io::IsTerminal as _;

/// The id of the node that `setup` creates, also after a restore.
const FIRST_NODE: u64 = 1;

/// The country that the operator has declared. It comes with a legal basis if, and only if, it is outside Brazil.
pub(super) struct DataResidence {
    country: Country,
    basis: Option<LegalBasis>,
}

impl DataResidence {
    /// Asks for the country. Returns `None` without `--country` and without a terminal, and the country then stays unconfirmed.
    pub(super) fn ask(
        installation: &mut Installation<'_>,
        default: Country,
        basis: Option<LegalBasis>,
    ) -> anyhow::Result<Option<Self>> {
        let console = installation.console;
        let is_terminal = std::io::stdin().is_terminal();
        if installation.country.is_none() && !is_terminal {
            return Ok(None);
        }
        let question = say!(console.lang, "privacy-ask-own-country");
        let country: Country =
            console.flag_or_prompt("--country", installation.country.clone(), &question, Some(default.to_string()))?;
        let basis = match (country.is_abroad(), basis) {
            (false, Some(_)) => bail!(Phrase("server-basis-data-in-brazil-needs")),
            (true, None) if is_terminal => {
                let question = say!(console.lang, "privacy-ask-basis", country);
                Some(console.flag_or_prompt("--basis", None, &question, None)?)
            }
            (true, None) => bail!(Phrase("server-server-outside-brazil-needs-legal")),
            (_, basis) => basis,
        };
        installation.country = Some(country.clone());
        Ok(Some(Self { country, basis }))
    }

    /// Records the country in the running cluster. The call is idempotent.
    pub(super) async fn record(&self, cluster: &Cluster) -> Result<(), Error> {
        let country = self.country.to_string();
        if let Some(basis) = &self.basis {
            let basis = Some(TransferBasis { country: country.clone(), basis: basis.as_str().to_owned() });
            cluster.set_transfer_basis(SetTransferBasisRequest { header: None, basis }).await?;
        }
        let place = Some(Place::NodeId(FIRST_NODE));
        cluster.declare_country(DeclareCountryRequest { header: None, place, country }).await.map(drop)
    }
}
