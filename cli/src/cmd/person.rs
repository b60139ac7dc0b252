//! `plantao person`: the first manager, and what an operator does for the others. Managers use the page.

use crate::cluster::ClusterCalls;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::{Cell, Column, Items, Report, Table};
use crate::session::Session;
use crate::{ids, when};
use clap::{Args, Subcommand};
use plantao_client::Id;
use plantao_client::config::Ports;
use plantao_client::identity::Kind;
use plantao_client::services::Invited;
use plantao_proto::public::v1::{
    InvitePersonRequest, ListPeopleRequest, ManagePersonRequest, Person, PersonChange, PersonState,
};
use plantao_text::audit::told;
use plantao_text::{Word, remarks};
use serde_json::{Map, json};

#[derive(Debug, Subcommand)]
pub(crate) enum PersonCommand {
    /// Who may do what
    List {
        /// Only those whose review is due: each quarter, and after a restore
        #[arg(long)]
        due: bool,
    },
    /// Invite a person, and print their link
    Invite {
        #[command(flatten)]
        who: Login,
        /// The name that people see
        #[arg(long)]
        name: String,
        /// What the person may do
        #[arg(long, value_name = "ROLE", value_parser = crate::options::role_of_person())]
        role: Kind,
        /// Where; default: the whole network
        #[arg(long, value_name = "UNIT", value_delimiter = ',')]
        unit: Vec<String>,
    },
    /// Agree to another person's invitation or reset
    Confirm(Login),
    /// End password and second factor, and print a new link
    Reset(Login),
    /// End a person's access for good
    End {
        #[command(flatten)]
        who: Login,
        /// Do not ask
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Login {
    /// What the person types to sign in
    login: String,
}

pub(crate) async fn run(command: PersonCommand, session: &Session) -> Result<Exit, Failure> {
    let calls = session.cluster()?;
    let invited = |Invited { person, token }| (vec![person], Some(token));
    let (shown, token) = match command {
        PersonCommand::List { due } => {
            (people(&calls).await?.into_iter().filter(|one| !due || one.review_due).collect(), None)
        }
        PersonCommand::Invite { who, name, role, unit } => {
            let mut request =
                InvitePersonRequest { login: who.login, name, role: role.to_string(), ..Default::default() };
            for unit in &unit {
                request.unit_ids.push(ids::unit(&calls, unit).await?.to_wire());
            }
            invited(calls.client().invite(request).await?)
        }
        PersonCommand::Reset(who) => invited(calls.client().reset(who.find(&calls).await?.0).await?),
        PersonCommand::Confirm(who) => (vec![who.change(&calls, PersonChange::Confirm).await?], None),
        PersonCommand::End { who, yes } => {
            session.confirm_text(yes, &remarks::end_person(session.out.lang, who.find(&calls).await?.1.name))?;
            (vec![who.change(&calls, PersonChange::End).await?], None)
        }
    };
    session.list(&view(&shown, token, &calls, session).await)
}

async fn people(calls: &ClusterCalls) -> Result<Vec<Person>, Failure> {
    Ok(calls.client().list_people(ListPeopleRequest { read: Some(calls.read()) }).await?.people)
}

impl Login {
    async fn find(&self, calls: &ClusterCalls) -> Result<(Id, Person), Failure> {
        let found = people(calls).await?.into_iter().find(|one| one.login.eq_ignore_ascii_case(&self.login));
        found
            .and_then(|one| Some((Id::from_wire(&one.id).ok()?, one)))
            .ok_or_else(|| Failure::NotThere { why: "the person is not known".to_owned() })
    }

    async fn change(&self, calls: &ClusterCalls, change: PersonChange) -> Result<Person, Failure> {
        let person_id = self.find(calls).await?.1.id;
        calls
            .client()
            .manage_person(ManagePersonRequest { person_id, change: change.into(), ..Default::default() })
            .await?;
        Ok(self.find(calls).await?.1)
    }
}

async fn view(people: &[Person], token: Option<String>, calls: &ClusterCalls, session: &Session) -> Report {
    let (lang, known) = (session.out.lang, calls.units().await.unwrap_or_default().1);
    let (items, rows) = people
        .iter()
        .map(|one| {
            let state = one.state().as_str_name().trim_start_matches("PERSON_STATE_").to_lowercase();
            let units: Vec<String> = one
                .unit_ids
                .iter()
                .map(|id| {
                    known.iter().find(|unit| unit.id == id).map_or_else(|| ids::text(id), |unit| unit.slug.clone())
                })
                .collect();
            let item = json!({
                "id": ids::text(&one.id), "login": one.login, "name": one.name, "role": one.role, "units": units,
                "state": state, "reviewed_at": when::rfc3339(one.reviewed_ms), "review_due": one.review_due,
            });
            let units = if units.is_empty() { remarks::whole_network(lang) } else { units.join(", ") };
            (
                item,
                Vec::from([&one.name, &one.login, told(lang, &one.role), &units, told(lang, &state)].map(Cell::from)),
            )
        })
        .unzip();
    let page =
        calls.client().addresses().first().and_then(|address| Ports::of_public(address)).map(|ports| ports.https());
    let link = token.map(|token| format!("https://{}/convite/{token}", page.unwrap_or_default()));
    let mut footer: Vec<String> = link
        .iter()
        .flat_map(|link| remarks::invitation(lang, link).lines().map(str::to_owned).collect::<Vec<_>>())
        .collect();
    footer.extend(link.is_some().then(|| remarks::other_address(lang)));
    footer.extend(
        (link.is_some() && people.iter().any(|one| one.state() == PersonState::Unconfirmed))
            .then(|| remarks::needs_second(lang)),
    );
    let columns = [Word::Name, Word::Identity, Word::AccessRole, Word::Unit, Word::State].map(Column::of).into();
    Report {
        kind: "person_list",
        head: Map::from_iter([("link".to_owned(), link.into())]),
        items: Items::Many("people", items),
        table: Table { footer, ..Table::new(columns, rows) },
    }
}
