//! `plantao person`: creates the first manager, and lets an operator administer other people. Managers use the web app.

pub(crate) mod view;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::security::keys;
use crate::session::calls::ClusterCalls;
use crate::session::idempotence::{CHANGED, Differences, UNCHANGED};
use crate::session::{Session, gaps, ids};
use clap::{ArgGroup, Args, Subcommand};
use plantao_client::services::{AmendedPerson, InvitedPerson, roles_of};
use plantao_client::{Id, WriteConfirmation};
use plantao_json::object;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{
    AmendPersonRequest, Duties, InvitePersonRequest, ListPeopleRequest, ListProgramsRequest, ManagePersonRequest,
    Person, PersonChange, PersonState, SettleDutiesRequest,
};
use plantao_text::{Phrase, text};
use std::collections::BTreeSet;
use std::path::PathBuf;

#[derive(Debug, Subcommand)]
pub(crate) enum PersonCommand {
    #[command(about = "help-person-list")]
    List {
        #[arg(long, help = "help-person-list-due")]
        due: bool,
    },
    #[command(about = "help-person-invite")]
    Invite {
        #[command(flatten)]
        who: Login,
        #[arg(long, help = "help-person-change-name")]
        name: String,
        #[arg(long, required = true, value_name = "ROLE", value_delimiter = ',', help = "help-person-invite-role")]
        #[arg(value_parser = crate::session::options::person_role_parser())]
        role: Vec<ClientRole>,
        #[arg(long, value_name = "UNIT", value_delimiter = ',', help = "help-person-invite-unit")]
        unit: Vec<String>,
    },
    #[command(about = "help-person-change")]
    Change(ChangeArgs),
    #[command(about = "help-person-confirm")]
    Confirm {
        #[command(flatten)]
        who: Login,
        #[arg(long = "ask-paper", help = "help-person-confirm-ask-paper")]
        ask_recovery_key: bool,
        #[arg(
            long,
            value_name = "FILE",
            conflicts_with = "ask_recovery_key",
            help = "help-person-confirm-recovery-file"
        )]
        recovery_file: Option<PathBuf>,
    },
    #[command(about = "help-person-decline")]
    Decline(Login),
    #[command(about = "help-person-reset")]
    Reset(Login),
    #[command(about = "help-person-end")]
    End {
        #[command(flatten)]
        who: Login,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Login {
    #[arg(help = "help-person-login")]
    login: String,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("what").required(true).multiple(true)))]
pub(crate) struct ChangeArgs {
    #[command(flatten)]
    who: Login,
    #[arg(long, group = "what", help = "help-person-change-name")]
    name: Option<String>,
    #[arg(long, group = "what", value_name = "ROLE", value_delimiter = ',', help = "help-person-change-role")]
    #[arg(value_parser = crate::session::options::person_role_parser())]
    role: Vec<ClientRole>,
    #[arg(long, group = "what", value_name = "UNIT", value_delimiter = ',', help = "help-person-change-unit")]
    unit: Vec<String>,
    #[arg(long, group = "what", conflicts_with = "unit", help = "help-person-change-all-units")]
    all_units: bool,
    #[arg(long, group = "what", value_name = "PRACTITIONER", help = "help-person-change-practitioner")]
    practitioner: Option<String>,
    #[arg(long, group = "what", conflicts_with = "practitioner", help = "help-person-change-no-practitioner")]
    no_practitioner: bool,
}

pub(crate) async fn run(command: PersonCommand, session: &Session) -> Result<Exit> {
    let calls = session.cluster()?;
    let invited = |InvitedPerson { person, token }| (vec![person], Some(token));
    let (shown, token) = match command {
        PersonCommand::List { due } => {
            (list_people(&calls).await?.into_iter().filter(|one| !due || one.review_due).collect(), None)
        }
        PersonCommand::Invite { who, name, role, unit } => {
            let duties = resolve_duties(&calls, &role, &unit).await?;
            let is_match =
                |one: &Person| one.login.eq_ignore_ascii_case(&who.login) && one.state() != PersonState::Ended;
            if let Some(existing) = list_people(&calls).await?.into_iter().find(is_match) {
                check_matches_invitation(&existing, &name, &duties, &calls).await?;
                let has_no_password = matches!(existing.state(), PersonState::Invited | PersonState::Unconfirmed);
                session.report_change(view::people_report(&[existing], None, &calls, session).await, UNCHANGED)?;
                if has_no_password {
                    session.hint(text!("install-link-was-shown", login = who.login));
                }
                return Ok(Exit::Done);
            }
            let Duties { roles: mut other_roles, unit_ids } = duties;
            let role = other_roles.pop().unwrap_or_default();
            let request =
                InvitePersonRequest { login: who.login, name, role, other_roles, unit_ids, ..Default::default() };
            let (shown, token) = invited(calls.client().invite(request).await?);
            session.report_change(view::people_report(&shown, token, &calls, session).await, CHANGED)?;
            return Ok(Exit::Done);
        }
        PersonCommand::Change(args) => {
            let AmendedPerson { person, token } = change_person(args, &calls).await?;
            (vec![person], token)
        }
        PersonCommand::Reset(who) => invited(calls.client().reset_sign_in(who.find_id(&calls).await?).await?),
        PersonCommand::Confirm { who, ask_recovery_key, recovery_file }
            if ask_recovery_key || recovery_file.is_some() =>
        {
            let id = who.find_id(&calls).await?;
            keys::confirm_person_with_recovery_key(id, recovery_file.as_deref(), &calls, session).await?;
            (vec![who.find_person(&calls).await?], None)
        }
        PersonCommand::Confirm { who, .. } => (vec![who.confirm(&calls).await?], None),
        PersonCommand::Decline(who) => (vec![who.decline(&calls).await?], None),
        PersonCommand::End { who, yes } => {
            session.confirm(yes, &text!("cli-end-person", name = who.find_person(&calls).await?.name))?;
            let (person, written) = who.send_change(&calls, PersonChange::End).await?;
            if written.is_provisional {
                let mut report = view::people_report(&[person], None, &calls, session).await;
                report.head.extend(object! { provisional_request_id: String = written.request_id.to_string() });
                session.out.print_report(&report)?;
                return Ok(session.print_provisional_notice(written.request_id));
            }
            warn_of_exposed_tokens(&calls, session).await;
            gaps::warn_of_gap_consequence(session, &gaps::fetch_data_gaps(session).await, Phrase("cli-access-goes-on"));
            (vec![person], None)
        }
    };
    session.print_list(&view::people_report(&shown, token, &calls, session).await)
}

/// Names the programs that need a new secret. Errors are ignored: the change has succeeded, and `plantao todo` counts them too.
async fn warn_of_exposed_tokens(calls: &ClusterCalls, session: &Session) {
    let listed = calls.client().list_programs(ListProgramsRequest { read: calls.read() }).await;
    for program in listed.unwrap_or_default().programs.into_iter().filter(|program| program.needs_new_secret) {
        session.hint(text!("cli-needs-new-secret", program = program.name));
    }
}

async fn list_people(calls: &ClusterCalls) -> Result<Vec<Person>> {
    Ok(calls.client().list_people(ListPeopleRequest { read: calls.read() }).await?.people)
}

async fn resolve_duties(calls: &ClusterCalls, roles: &[ClientRole], units: &[String]) -> Result<Duties> {
    let mut duties = Duties { roles: roles.iter().map(ClientRole::to_string).collect(), unit_ids: Vec::new() };
    for unit in units {
        duties.unit_ids.push(ids::resolve_unit(calls, unit).await?.to_wire());
    }
    Ok(duties)
}

/// Fails if a person who has the login is not as the invitation describes them.
async fn check_matches_invitation(existing: &Person, name: &str, wanted: &Duties, calls: &ClusterCalls) -> Result<()> {
    let (_, units) = calls.units().await?;
    let mut differences = Differences::default();
    let listed = |names: BTreeSet<&str>| Vec::from_iter(names).join(",");
    let roles = |roles: &[String]| listed(roles.iter().map(String::as_str).collect());
    let slugs =
        |ids: &[_]| listed(units.iter().filter(|unit| ids.contains(&unit.id)).map(|unit| &*unit.slug).collect());
    differences.add_if_different("--name", &existing.name, name.trim());
    differences.add_if_different("--role", roles(roles_of(existing)), roles(&wanted.roles));
    differences.add_if_different("--unit", slugs(&existing.unit_ids), slugs(&wanted.unit_ids));
    differences.ensure_none(text!("install-change-person", login = existing.login))
}

async fn change_person(args: ChangeArgs, calls: &ClusterCalls) -> Result<AmendedPerson> {
    let person = args.who.find_person(calls).await?;
    let mut request = AmendPersonRequest { without_practitioner: args.no_practitioner, ..Default::default() };
    if let Some(name) = args.name {
        // On the wire an empty name means "unchanged", which would be a silent success here.
        if name.is_empty() {
            return Err(Failure::bad_value("--name", Phrase("service-must-not-empty")));
        }
        request.name = name;
    }
    if let Some(practitioner) = &args.practitioner {
        request.practitioner_id = ids::resolve_practitioner(calls, practitioner).await?.to_wire();
    }
    let keeps_roles = args.role.is_empty();
    let keeps_units = args.unit.is_empty() && !args.all_units;
    if !(keeps_roles && keeps_units) {
        let duties = resolve_duties(calls, &args.role, &args.unit).await?;
        request.duties = Some(Duties {
            roles: if keeps_roles { roles_of(&person).to_vec() } else { duties.roles },
            unit_ids: if keeps_units { person.unit_ids.clone() } else { duties.unit_ids },
        });
    }
    Ok(calls.client().amend_with_invitation(&person, request).await?)
}

impl Login {
    async fn find_person(&self, calls: &ClusterCalls) -> Result<Person> {
        let person = list_people(calls).await?.into_iter().find(|one| one.login.eq_ignore_ascii_case(&self.login));
        person
            .filter(|one| Id::from_wire(&one.id).is_ok())
            .ok_or_else(|| Failure::NotFoundOnNode { why: Phrase("cli-person-not-known").to_string() })
    }

    async fn find_id(&self, calls: &ClusterCalls) -> Result<Id> {
        Ok(Id::from_wire(&self.find_person(calls).await?.id).expect("`find_person` has checked the id"))
    }

    async fn send_change(&self, calls: &ClusterCalls, change: PersonChange) -> Result<(Person, WriteConfirmation)> {
        let person_id = self.find_person(calls).await?.id;
        let request = ManagePersonRequest { person_id, change: change.into(), ..Default::default() };
        let written = calls.client().manage_person(request).await?;
        Ok((self.find_person(calls).await?, written))
    }

    /// If an invitation and a change of roles both wait, each needs a call of its own.
    async fn confirm(&self, calls: &ClusterCalls) -> Result<Person> {
        let person = self.find_person(calls).await?;
        if person.proposed.is_none() || person.state() == PersonState::Unconfirmed {
            return self.send_change(calls, PersonChange::Confirm).await.map(|(person, _)| person);
        }
        let Person { id: person_id, proposed: duties, .. } = person;
        calls.client().settle_duties(SettleDutiesRequest { header: None, person_id, duties, decline: false }).await?;
        self.find_person(calls).await
    }

    async fn decline(&self, calls: &ClusterCalls) -> Result<Person> {
        let Person { id: person_id, proposed: duties, .. } = self.find_person(calls).await?;
        if duties.is_none() {
            return Err(Failure::NotFoundOnNode { why: Phrase("cli-no-change-of-roles").to_string() });
        }
        calls.client().settle_duties(SettleDutiesRequest { header: None, person_id, duties, decline: true }).await?;
        self.find_person(calls).await
    }
}
