//! Converts requests about people and sessions between protobuf messages and the rules' types.

use super::sessions::{Enrolment, PasswordChange, SignInAttempt, SignInCredential};
use super::{EmergencyAccess, People};
use crate::calls::Calls;
use crate::directory::convert::{former_names_to_wire, retired_ms};
pub(super) use crate::grpc::convert::parse_consistency;
use crate::grpc::convert::{
    actor_id, id_to_wire, invalid, outcome_to_wire, parse_time, patient_id, practitioner_id, role_name, unit_id,
};
use crate::grpc::credentials::{parse_token, secret_digest};
use crate::grpc::validate::{NAME_CHARS_MAX, REASON_CHARS_MAX, check_single_line_text};
use crate::outbox::OutboxRequests;
use crate::pending::PendingItems;
use crate::pipeline::board::ReplicatedFactTopic;
use crate::pipeline::profiles::{Profile, Profiles};
use crate::pipeline::{Caller, Draft, Error, Requests, WriteResult, role_of};
use plantao_net::identity::Identity;
use plantao_net::normalize::compose_accents;
use plantao_node_rules::clinic::people::{
    AccessChange, AgendaColumn, AmendPerson, Duties, InvitePerson, ManagePerson, ReviewEmergency, SettleDuties,
    is_staff, manager_invitation_waits, router_counts_as_inside,
};
use plantao_node_rules::command::Tag;
use plantao_node_rules::model::wait_clock;
use plantao_node_rules::rows::PersonRow;
use plantao_node_rules::{ActorId, Command, Outcome, Role, Sealed, View, rows};
use plantao_proto::public::v1::{self, PersonChange, PersonState};
use plantao_text::Phrase;

const PASSWORD_CHARS: std::ops::RangeInclusive<usize> = 8..=256;

pub fn may_see_security_status(role: Role) -> bool {
    matches!(role, Role::Manager | Role::Operator | Role::Dpo | Role::Auditor)
}

/// Normalizes a code, which people may type with spaces and hyphens and in any case.
fn normalize_code(typed: &str) -> String {
    typed.chars().filter(char::is_ascii_alphanumeric).take(64).collect::<String>().to_uppercase()
}

pub(super) fn invite_draft(request: &v1::InvitePersonRequest) -> Result<Draft, Error> {
    let login = request.login.trim().to_lowercase();
    if !(3..=64).contains(&login.len())
        || !login.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_@".contains(&byte))
    {
        return invalid("login", Phrase("service-needs-3-to-64-letters"));
    }
    let roles = std::iter::once(&request.role).chain(&request.other_roles).cloned().collect();
    let Duties { role, other_roles, units } = parse_duties(&v1::Duties { roles, unit_ids: request.unit_ids.clone() })?;
    let invite = InvitePerson {
        id: ActorId::from_bytes([0; 16]),
        role,
        units,
        profile: Sealed::default(),
        invitation: secret_digest(&request.secret)?,
        other_roles: (!other_roles.is_empty()).then_some(other_roles),
    };
    let name = check_single_line_text("name", &request.name, 1, NAME_CHARS_MAX)?;
    Ok(Draft::Invite(invite, Profile { login, name, former_names: None }))
}

fn parse_duties(asked: &v1::Duties) -> Result<Duties, Error> {
    let units = asked.unit_ids.iter().map(|id| unit_id("unit_ids", id)).collect::<Result<_, _>>()?;
    let roles: Option<Vec<Role>> = asked.roles.iter().map(|role| role.parse().ok().and_then(role_of)).collect();
    let Some(duties) = roles.and_then(|roles| Duties::new(&roles, units)) else {
        return invalid("role", Phrase("service-not-role-of-person"));
    };
    if duties.is_operator_with_other_roles() {
        return invalid("role", Phrase("service-operator-cannot-another-role"));
    }
    if is_staff(duties.role) && duties.units.is_empty() {
        return invalid("unit_ids", Phrase("service-role-needs-unit"));
    }
    Ok(duties)
}

fn duties_to_wire(duties: &Duties) -> v1::Duties {
    v1::Duties {
        roles: duties.roles().into_iter().map(|one| role_name(one).to_owned()).collect(),
        unit_ids: duties.units.iter().map(|unit| id_to_wire(unit.as_bytes())).collect(),
    }
}

pub(super) fn amend_person_draft(request: &v1::AmendPersonRequest) -> Result<Draft, Error> {
    let column = match (request.practitioner_id.is_empty(), request.without_practitioner) {
        (true, false) => None,
        (true, true) => Some(AgendaColumn::None),
        (false, false) => {
            Some(AgendaColumn::Practitioner(practitioner_id("practitioner_id", &request.practitioner_id)?))
        }
        (false, true) => return invalid("without_practitioner", Phrase("service-contradicts-practitioner-id")),
    };
    let amend = AmendPerson {
        id: actor_id("person_id", &request.person_id)?,
        profile: None,
        duties: request.duties.as_ref().map(parse_duties).transpose()?,
        invitation: if request.duties.is_some() { secret_digest(&request.secret)? } else { Tag::default() },
        column,
    };
    let name = (!request.name.is_empty()).then(|| check_single_line_text("name", &request.name, 1, NAME_CHARS_MAX));
    Ok(Draft::AmendPerson(amend, name.transpose()?))
}

pub(super) fn settle_duties_draft(request: &v1::SettleDutiesRequest) -> Result<Draft, Error> {
    let Some(seen) = &request.duties else { return invalid("duties", Phrase("request-missing")) };
    let id = actor_id("person_id", &request.person_id)?;
    Ok(Draft::Plain(Command::SettleDuties(SettleDuties { id, duties: parse_duties(seen)?, decline: request.decline })))
}

pub(super) fn manage_person_draft(request: &v1::ManagePersonRequest) -> Result<Draft, Error> {
    let change = match request.change() {
        PersonChange::Unspecified => return invalid("change", Phrase("request-missing")),
        PersonChange::Confirm => AccessChange::Confirm,
        PersonChange::Reset => AccessChange::Reset(secret_digest(&request.secret)?),
        PersonChange::Keep => AccessChange::Keep,
        PersonChange::End => AccessChange::End,
    };
    Ok(Draft::Plain(Command::ManagePerson(ManagePerson(actor_id("person_id", &request.person_id)?, change))))
}

pub(super) fn emergency_access_draft(request: &v1::BreakGlassRequest) -> Result<Draft, Error> {
    let patient = patient_id("patient_id", &request.patient_id)?;
    Ok(Draft::BreakGlass(patient, check_single_line_text("reason", &request.reason, 1, REASON_CHARS_MAX)?))
}

pub(super) fn review_emergency_draft(request: &v1::ReviewEmergencyRequest) -> Result<Draft, Error> {
    let at = parse_time("at_ms", request.at_ms)?;
    Ok(Draft::Plain(Command::ReviewEmergency(ReviewEmergency(at, actor_id("actor_id", &request.actor_id)?))))
}

fn check_password_length(password: &str) -> Result<(), Error> {
    if !PASSWORD_CHARS.contains(&compose_accents(password).chars().count()) {
        return invalid("password", Phrase("service-needs-8-to-256-characters"));
    }
    Ok(())
}

pub(super) fn parse_password_change(request: &v1::ChangePasswordRequest) -> Result<PasswordChange, Error> {
    check_password_length(&request.new_password)?;
    Ok(PasswordChange {
        token: parse_token(&request.token)?,
        password: request.password.clone().into(),
        new_password: request.new_password.clone().into(),
    })
}

pub(super) fn parse_enrolment(request: &v1::EnrolRequest) -> Result<Enrolment, Error> {
    check_password_length(&request.password)?;
    if ![0, 20].contains(&request.authenticator_key.len()) {
        return invalid("authenticator_key", Phrase("service-not-20-bytes"));
    }
    Ok(Enrolment {
        token: parse_token(&request.token)?,
        password: request.password.clone().into(),
        authenticator: request.authenticator_key.to_vec(),
        code: normalize_code(&request.code),
        recovery_codes: request.recovery_codes.iter().map(|one| normalize_code(one)).collect(),
    })
}

pub(super) fn parse_sign_in(request: &v1::SignInRequest) -> Result<SignInAttempt, Error> {
    let claim = match request.unlock.as_str() {
        "" => SignInCredential::New {
            login: request.login.trim().to_lowercase(),
            code: normalize_code(&request.code),
            session: secret_digest(&request.secret)?,
        },
        session => SignInCredential::Unlock(parse_token(session)?),
    };
    Ok(SignInAttempt {
        claim,
        password: request.password.clone().into(),
        is_outside: request.outside,
        away_browser: (!request.away_browser.is_empty())
            .then(|| Tag(request.away_browser[..].try_into().unwrap_or_default())),
        extends: request.extend,
    })
}

pub(super) fn sign_in_response(request: &v1::SignInRequest, written: WriteResult, id: ActorId) -> v1::SignInResponse {
    let token = match written.outcome {
        Outcome::Rejected(_) => String::new(),
        _ if request.unlock.is_empty() => format!("{id}.{}", request.secret),
        _ => request.unlock.clone(),
    };
    v1::SignInResponse { outcome: outcome_to_wire(written), token }
}

pub(super) fn person_to_wire(row: &PersonRow, profile: Profile, requests: &Requests) -> Result<v1::Person, Error> {
    let now = requests.time_of_day()?;
    let state = match row {
        PersonRow { ended_at: Some(_), .. } => PersonState::Ended,
        PersonRow { first_approver: Some(_), .. } => PersonState::Unconfirmed,
        _ if row.access.secrets.as_bytes().is_empty() => PersonState::Invited,
        _ if row.is_locked(now) => PersonState::Locked,
        _ => PersonState::Active,
    };
    let v1::Duties { roles, unit_ids } = duties_to_wire(&row.duties());
    let has_link = row.access.invitation.as_ref().is_some_and(|link| row.accepts_invitation(&link.digest, now));
    let invited_by = row.access.invitation.filter(|it| now < it.until).and(row.access.invited_by);
    Ok(v1::Person {
        link_has_ended: state == PersonState::Invited && !has_link,
        id: id_to_wire(row.id.as_bytes()),
        login: profile.login,
        invited_by: invited_by.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default(),
        name: profile.name,
        former_names: former_names_to_wire(profile.former_names),
        role: role_name(row.role).to_owned(),
        roles,
        unit_ids,
        practitioner_id: row.practitioner.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default(),
        proposed: row.proposal.as_ref().map(|proposal| duties_to_wire(&proposal.duties)),
        proposed_by: row.proposal.as_ref().map(|proposal| id_to_wire(proposal.by.id.as_bytes())).unwrap_or_default(),
        awaits_readmission: row.awaits_readmission(),
        wait_minutes: approval_wait_minutes(requests.view(), row)?,
        has_authenticator: row.access.has_authenticator(),
        state: state.into(),
        reviewed_ms: row.reviewed_at.millis(),
        review_due: row.needs_review(now, plantao_node_rules::ops::backup::last_restored_at(&**requests.state())?),
    })
}

/// Returns the fields of a node's condition that say who can sign in.
pub fn sign_in_health_fields(view: &dyn View) -> Result<v1::GetConditionResponse, Error> {
    Ok(v1::GetConditionResponse {
        router_is_outside: !router_counts_as_inside(view)?,
        manager_waits: !manager_invitation_waits(view)?.is_empty(),
        staff_await_readmission: plantao_node_rules::rows::people(view)?.iter().any(PersonRow::awaits_readmission),
        ..Default::default()
    })
}

fn approval_wait_minutes(view: &dyn View, row: &PersonRow) -> Result<u64, Error> {
    if row.first_approver.is_none() {
        return Ok(0);
    }
    let due =
        manager_invitation_waits(view)?.into_iter().find(|(person, _)| *person == row.id).map_or(0, |(_, due)| due);
    Ok(due.saturating_sub(wait_clock::current_minute(view)?))
}

/// Records for `plantao todo` a sign-in that will need a code after the upgrade. A failure here must not fail the sign-in.
pub(super) async fn record_sign_in_via_router(requests: &Requests, caller: &Caller, person: ActorId, address: &str) {
    if let Ok(address) = address.parse::<std::net::IpAddr>()
        && OutboxRequests::new(requests).require_majority(caller).is_ok()
        && router_counts_as_inside(requests.view()).unwrap_or(false)
    {
        let own = Identity::Node { cluster: caller.leaf.identity.cluster().clone(), id: requests.node().get() };
        drop(ReplicatedFactTopic::RouterUser(person).post(address.to_string(), requests, &own).await);
    }
}

pub(super) fn invitation_response(requests: &Requests, row: &PersonRow) -> Result<v1::GetInvitationResponse, Error> {
    Ok(v1::GetInvitationResponse {
        person: Some(person_to_wire(row, Profiles::new(requests).decrypt_profile(row)?, requests)?),
        needs_second_factor: !is_staff(row.role),
    })
}

pub(super) fn session_response(requests: &Requests, text: &str) -> Result<v1::GetSessionResponse, Error> {
    let view = &**requests.state();
    let (row, ticket) = Calls::new(requests).find_session(&parse_token(text)?)?;
    let own = rows::units(view, None, rows::PAGE_ROWS_MAX)?
        .into_iter()
        .filter(|(id, _)| row.units.is_empty() || row.units.contains(id));
    let units = own.map(|(id, unit)| {
        Ok(v1::SessionUnit {
            id: id_to_wire(id.as_bytes()),
            name: requests.decrypt_directory(id, id.as_bytes(), &unit.content)?.name,
            slug: unit.slug,
            retired_ms: retired_ms(unit.retired_at),
            pending: PendingItems::new(requests).decidable_item_count(id, &row)?,
            time_zone: rows::unit_zone(view, id)?.unwrap_or_default(),
        })
    });
    Ok(v1::GetSessionResponse {
        units: units.collect::<Result<_, Error>>()?,
        has_second_factor: ticket.has_second_factor,
        clinic_name: crate::privacy::service::convert_inventory::clinic_name(requests)?,
        draft_key: People::new(requests).unsaved_text_encryption_key(row.id)?.to_vec().into(),
        person: Some(person_to_wire(&row, Profiles::new(requests).decrypt_profile(&row)?, requests)?),
    })
}

pub(super) fn emergency_to_wire(EmergencyAccess { row, name, reason }: EmergencyAccess) -> v1::Emergency {
    v1::Emergency {
        at_ms: row.at.millis(),
        actor_id: id_to_wire(row.actor.id.as_bytes()),
        actor_name: name,
        patient_id: id_to_wire(row.patient.as_bytes()),
        reason,
        reviewed: row.reviewed_by.is_some(),
    }
}
