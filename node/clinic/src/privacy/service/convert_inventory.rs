//! Converts the inventory and the statistics, both of which count the whole clinic.

use super::convert_access::{actors_json, actors_with_access, visible_actors};
use super::convert_duties::locations_to_wire;
use super::convert_theft::unit_servers as unit_computers;
use super::{Call, Services, json_enum_name, json_time};
use crate::agenda::convert::state_to_wire;
use crate::grpc::convert::{ApiResult, invalid, role_name};
use crate::grpc::validate::{REASON_CHARS_MAX, check_single_line_text};
use crate::pipeline::{Draft, Error, Requests, role_of};
use crate::privacy::Privacy;
use crate::privacy::dpo::statistics::yearly_statistics;
use crate::privacy::dpo_data::StatisticsEventKind;
use crate::scan::ItemCounts;
use plantao_messages::{dpo as say, say};
use plantao_net::identity::ClientRole;
use plantao_node_rules::clinic::audit::{Action, Module};
use plantao_node_rules::clinic::images::is_limited_to_consent_forms;
use plantao_node_rules::engine::access::{RightScope, scope};
use plantao_node_rules::security::dpo::SetStatement;
use plantao_node_rules::security::{computers, dpo as rules};
use plantao_node_rules::{Command, rows};
use plantao_proto::public::v1::GetInventoryResponse;
use plantao_proto::public::v1::{self, ClassFacts, DataClass, KnownActor, statistics_cell};
use plantao_text::Phrase;
use prost::Message as _;
use serde_json::{Value, json};

/// The object id to which the encrypted statement is bound.
const STATEMENT_ID: &[u8; 16] = b"desk's statement";
/// Pairs each data class with the module whose read permission gives access to it.
const CLASS_MODULES: [(DataClass, Module); 8] = [
    (DataClass::Patients, Module::Patients),
    (DataClass::Bookings, Module::Agenda),
    (DataClass::Records, Module::Records),
    (DataClass::Files, Module::Images),
    (DataClass::Consents, Module::Consents),
    (DataClass::Staff, Module::People),
    (DataClass::Trail, Module::Audit),
    (DataClass::Backups, Module::Backups),
];

/// Completes the statement, so that it has exactly one entry for each data class.
fn fill_missing_data_classes(statement: v1::Statement) -> v1::Statement {
    let class = |(class, _): (DataClass, _)| {
        let given = statement.classes.iter().find(|one| one.class() == class).cloned();
        given.unwrap_or(v1::ClassStatement { class: class.into(), ..Default::default() })
    };
    v1::Statement { classes: CLASS_MODULES.map(class).into(), ..statement }
}

fn statement_fields(statement: &v1::Statement) -> impl Iterator<Item = &String> {
    let of_classes = statement.classes.iter().flat_map(|one| [&one.purpose, &one.legal_basis, &one.owner]);
    [&statement.controller, &statement.officer, &statement.processors].into_iter().chain(of_classes)
}

fn count_missing_fields(statement: &v1::Statement) -> u32 {
    statement_fields(statement).map(|text| u32::from(text.trim().is_empty())).sum()
}

/// Returns the data controller's name, or else the cluster's. A statement that cannot be decrypted must not block anybody's work.
pub(crate) fn clinic_name(requests: &Requests) -> ApiResult<String> {
    match read_statement(requests) {
        Ok(stated) if !stated.controller.trim().is_empty() => Ok(stated.controller),
        _ => super::convert_duties::cluster_name(requests),
    }
}

pub(super) fn read_statement(requests: &Requests) -> ApiResult<v1::Statement> {
    let sealed = rules::inventory_statement(requests.view())?.map(|row| row.content).unwrap_or_default();
    let bytes = Privacy::new(requests).decrypt_dpo_text(STATEMENT_ID, &sealed)?;
    v1::Statement::decode(bytes.as_slice()).map(fill_missing_data_classes).map_err(|_| Error::Damaged)
}

pub(super) async fn processing_statement_draft(call: Call<'_, v1::SetStatementRequest>) -> ApiResult<Draft> {
    let Some(statement) = call.request.statement.clone().map(fill_missing_data_classes) else {
        return invalid("statement", Phrase("request-missing"));
    };
    statement_fields(&statement)
        .try_for_each(|text| check_single_line_text("statement", text, 0, REASON_CHARS_MAX).map(drop))?;
    let content = call.services.privacy().encrypt_dpo_text(STATEMENT_ID, &statement.encode_to_vec())?;
    Ok(Draft::Plain(Command::SetStatement(SetStatement { content, missing: count_missing_fields(&statement) })))
}

pub(super) async fn get_inventory(call: Call<'_, v1::GetInventoryRequest>) -> ApiResult<GetInventoryResponse> {
    let Call { services, actor, request } = call;
    call.authorize(Action::Review).await?;
    let statement = read_statement(services.requests())?;
    let missing = count_missing_fields(&statement);
    if request.only_statement {
        return Ok(GetInventoryResponse { statement: Some(statement), missing, ..Default::default() });
    }
    let (actors, partial) = visible_actors(services, actor, actors_with_access(services)?)?;
    let places = locations_to_wire(services.requests().view())?;
    let counts = services.run_exclusive_scan(|services| Ok(ItemCounts::count_all(services.requests().view())?)).await?;
    let classes = data_class_facts(services, &actors, counts)?;
    let or_null = |text: &str| json!(Some(text).filter(|text| !text.trim().is_empty()));
    let class = |(facts, stated): (&ClassFacts, &v1::ClassStatement)| {
        json!({
            "class": json_enum_name(facts.class().as_str_name(), "DATA_CLASS_"), "count": facts.count, "retention": facts.retention,
            "roles": facts.roles, "programs": facts.programs, "purpose": or_null(&stated.purpose),
            "legal_basis": or_null(&stated.legal_basis), "owner": or_null(&stated.owner),
            "term_roles": facts.term_roles,
        })
    };
    let place = |one: &v1::Residence| {
        json!({
            "kind": json_enum_name(one.kind().as_str_name(), "PLACE_KIND_"), "name": one.name,
            "country": or_null(&one.country), "confirmed_at": json_time(one.confirmed_ms),
            "basis": or_null(&one.basis),
        })
    };
    let computers = unit_computers(services.requests().view())?;
    let computer = |one: &v1::ComputerLock| json!({ "name": one.name, "lock": json_enum_name(one.state().as_str_name(), "LOCK_STATE_") });
    let report = json!({
        "controller": or_null(&statement.controller), "officer": or_null(&statement.officer),
        "processors": or_null(&statement.processors), "missing": missing, "partial": partial,
        "limit": say!(plantao_messages::Lang::PtBr, "privacy-unused-certificates"),
        "classes": classes.iter().zip(&statement.classes).map(class).collect::<Value>(),
        "actors": actors_json(&actors), "places": places.iter().map(place).collect::<Value>(),
        "computers": computers.iter().map(computer).collect::<Value>(),
    });
    let report = services.sign_report("signed_inventory", report)?;
    let statement = Some(statement);
    Ok(GetInventoryResponse { as_of: None, statement, classes, actors, places, missing, report, computers, partial })
}

fn data_class_facts(services: &Services, actors: &[KnownActor], counts: ItemCounts) -> ApiResult<Vec<ClassFacts>> {
    let view = services.requests().view();
    let of_patients = say::patient_retention_text(rows::privacy_head(view)?.chart_years());
    let facts = |(class, module): (DataClass, Module)| {
        let (count, retention) = match class {
            DataClass::Bookings => (counts.bookings, of_patients.as_str()),
            DataClass::Records => (counts.records, of_patients.as_str()),
            DataClass::Files => (counts.images, of_patients.as_str()),
            DataClass::Consents => (counts.consents, of_patients.as_str()),
            DataClass::Staff => (rows::people(view)?.len() as u64, say::STAFF_RETENTION),
            DataClass::Trail => (rows::audit_head(view)?.sequence, say::AUDIT_TRAIL_RETENTION),
            DataClass::Backups => (computers::rows::computers(view)?.len() as u64, say::BACKUPS_RETENTION),
            DataClass::Patients | DataClass::Unspecified => {
                // An erased patient leaves a stub, which is no longer personal data.
                (counts.patients.saturating_sub(rows::privacy_head(view)?.list_length), of_patients.as_str())
            }
        };
        // Others can see that a computer's backups exist, but only a person who may get their passwords can read them.
        let action = if module == Module::Backups { Action::HandKey } else { Action::Read };
        let all_roles = || ClientRole::ALL.into_iter().filter_map(role_of);
        let readers = all_roles().filter(|one| scope(*one, module, action) != RightScope::Nowhere);
        let roles = Vec::from_iter(readers.map(|one| role_name(one).to_owned()));
        let programs = actors.iter().filter(|one| one.program && one.roles.iter().any(|own| roles.contains(own)));
        let programs = programs.map(|one| one.name.clone()).collect();
        let of_consent_forms = all_roles().filter(|one| class == DataClass::Files && is_limited_to_consent_forms(*one));
        let term_roles = of_consent_forms.map(|one| role_name(one).to_owned()).collect();
        let retention_english = say::retention_in_english(retention, rows::privacy_head(view)?.chart_years());
        let retention = retention.to_owned();
        Ok(ClassFacts { class: class.into(), count, retention, retention_english, roles, term_roles, programs })
    };
    CLASS_MODULES.into_iter().map(facts).collect()
}

pub(super) async fn get_statistics(call: Call<'_, v1::GetStatisticsRequest>) -> ApiResult<v1::GetStatisticsResponse> {
    let Call { services, request, .. } = call;
    call.authorize(Action::Review).await?;
    let Some(year) = i16::try_from(request.year).ok().filter(|year| (1971..=2200).contains(year)) else {
        return invalid("year", Phrase("service-must-from-1971-to-2200"));
    };
    let found = services
        .run_exclusive_scan(move |services| yearly_statistics(services.requests(), &services.zone, year))
        .await?;
    let cells = found.into_iter().map(|(cell, (count, patients))| {
        let what = match cell.what {
            StatisticsEventKind::Booking(state) => statistics_cell::What::BookingState(state_to_wire(state).into()),
            StatisticsEventKind::Record(kind) => statistics_cell::What::RecordKind(kind),
        };
        let month = cell.month.unsigned_abs().into();
        let age_band = cell.band.to_owned();
        v1::StatisticsCell { month, unit: cell.unit, age_band, what: Some(what), count, patients }
    });
    Ok(v1::GetStatisticsResponse { as_of: None, cells: cells.collect() })
}
