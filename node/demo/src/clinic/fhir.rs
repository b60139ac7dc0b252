//! The sandbox for makers of clinic software: a program that may use `/fhir` in the unit Centro.

use crate::gateway::Gateway;
use anyhow::Context as _;
use plantao_client::services::{LINEARIZABLE, new_secret};
use plantao_client::{Cluster, Id};
use plantao_messages::{Lang, say};
use plantao_proto::public::v1;
use plantao_proto::public::v1::manage_program_request::Step;

const PROGRAM_NAME: &str = "Agenda na Nuvem";

#[derive(Clone)]
pub(crate) struct FhirSandbox {
    id: Id,
    secret: String,
}

impl FhirSandbox {
    /// Registers the program. If a cluster kept from an earlier run has it already, the program gets a new secret.
    pub(crate) async fn register(manager: &Cluster, officer: &Cluster, unit: Id) -> anyhow::Result<Self> {
        let request = |step| v1::ManageProgramRequest { header: None, name: PROGRAM_NAME.into(), step: Some(step) };
        let find = async || {
            let all = manager.list_programs(v1::ListProgramsRequest { read: Some(LINEARIZABLE) }).await?.programs;
            anyhow::Ok(all.into_iter().find(|one| one.name == PROGRAM_NAME && !one.ended))
        };
        let secret = new_secret()?;
        let grant =
            Some(v1::ProgramGrant { role: "integration".into(), unit_id: unit.to_wire(), ..Default::default() });
        let step = match find().await? {
            Some(_) => Step::NewSecret(secret.clone()),
            None => Step::Register(v1::ProgramRegistration { country: "BR".into(), grant, secret: secret.clone() }),
        };
        manager.manage_program(request(step)).await?;
        let program = find().await?.context("the program is not listed")?;
        officer.manage_program(request(Step::ConfirmVersion(program.version))).await?;
        Ok(Self { id: Id::from_wire(&program.id)?, secret })
    }

    pub(crate) fn instructions(&self, lang: Lang, gateway: &Gateway) -> String {
        say!(lang, "demo-try-fhir", program = PROGRAM_NAME, commands = self.example_commands(gateway))
    }

    /// Returns shell commands that try the FHIR API. They retry, because the web apps may still be starting.
    pub(crate) fn example_commands(&self, gateway: &Gateway) -> String {
        format!(
            r#"  export FHIR={}/fhir FHIR_CA={}
  export CLIENT_ID={} CLIENT_SECRET={}
  TOKEN=$(curl -sf --retry 6 --retry-all-errors --cacert "$FHIR_CA" -u "$CLIENT_ID:$CLIENT_SECRET" -d grant_type=client_credentials "$FHIR/token" | cut -d'"' -f4)
  curl --cacert "$FHIR_CA" -H "Authorization: Bearer $TOKEN" "$FHIR/Patient?_count=1""#,
            gateway.origin,
            plantao_net::system::shell::shell_quote(&gateway.root),
            self.id,
            self.secret
        )
    }
}
