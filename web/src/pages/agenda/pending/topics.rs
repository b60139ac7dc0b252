//! The cards of all pending items other than bookings.
//!
//! The cluster's version is read with the person's rights. If they may not read it, the card shows only the unit's version.

use super::card::{ConflictSide, DiscardOption, MERGE, PendingCard, PendingCase};
use crate::common::fields::id_text;
use crate::pages::shared::patients::read_registration;
use crate::pages::shared::words;
use crate::pages::shared::words::join_parts;
use axum::body::Bytes;
use plantao_client::patients::display_name;
use plantao_client::services::LOCAL;
use plantao_fhir::readable;
use plantao_fhir::readable::RecordSummary;
use plantao_messages::Lang;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{self, MediaType, PendingAction};
use plantao_text::code;

const ASK_FOR_A_MERGE: &str = "Se é a mesma pessoa, peça ao gestor que abra Pendências e junte os cadastros.";
const KEEP_REGISTRATION: DiscardOption = DiscardOption {
    caption: "Manter o cadastro como está",
    consequence: "Os dados salvos aqui são descartados, e isso não pode ser desfeito. Anote antes o que quiser aproveitar.",
};

pub(super) async fn patient_card(case: &PendingCase<'_>) -> PendingCard {
    let content = case.content;
    let name = case.patient_name();
    let as_typed = || content.steps.iter().rev().find_map(|step| step.demographics.clone());
    let wanted = content.wanted_patient.clone().or_else(as_typed).unwrap_or_default();
    let mut own = demographics_conflict_side(&wanted);
    own.details.push(case.byline("salvo"));
    let mut sides = vec![own];
    sides.extend(registration_conflict_side(case, &content.patient_id).await);
    if !content.existing_patient_id.is_empty() {
        let other = registration_conflict_side(case, &content.existing_patient_id).await;
        sides.extend(other.map(|side| ConflictSide { label: Some("Já tem este CPF"), ..side }));
        return cpf_taken_card(case, sides);
    }
    let (title, advice) = match case.item.code {
        code::STALE_VERSION => {
            (format!("O cadastro de {name} mudou em dois lugares"), "Confira com o paciente o que vale:".into())
        }
        // Nobody else has the CPF any more, usually because the two registrations were merged.
        code::DUPLICATE_PATIENT => (
            format!("A alteração no cadastro de {name} já pode entrar"),
            "O CPF já não está em outro cadastro. Confira os dados:".into(),
        ),
        _ => (format!("Uma alteração no cadastro de {name} não entrou"), case.reason()),
    };
    PendingCard { sides, discard: Some(KEEP_REGISTRATION), ..PendingCard::new(title, advice, "Valem os dados daqui") }
}

/// The rules refuse this correction for as long as the other patient has the CPF, so the card does not offer to apply it.
fn cpf_taken_card(case: &PendingCase<'_>, sides: Vec<ConflictSide>) -> PendingCard {
    let [own, other] = [&case.content.patient_id, &case.content.existing_patient_id].map(|id| id_text(id));
    let may_merge = case.req.has_role(ClientRole::Manager);
    PendingCard {
        title: format!("O CPF informado para {} já está em outro cadastro", case.patient_name()),
        sides,
        advice: "É a mesma pessoa? Então junte os cadastros antes de fechar esta pendência.".to_owned(),
        link: may_merge.then(|| (format!("/juntar?id={other}&outro={own}"), "Juntar os cadastros…")),
        discard: Some(DiscardOption {
            caption: "São duas pessoas",
            consequence: "Os prontuários continuam separados, e um deixa de avisar sobre as alergias do outro. \
                          Os dados salvos aqui são descartados. Anote antes o que quiser aproveitar.",
        }),
        hint: if may_merge { "" } else { ASK_FOR_A_MERGE },
        ..PendingCard::default()
    }
}

pub(super) async fn same_cpf_card(case: &PendingCase<'_>) -> PendingCard {
    let mut own =
        registration_conflict_side(case, &case.content.patient_id).await.unwrap_or_else(|| case.provisional_side());
    own.details.push(case.byline("cadastrado"));
    let mut sides = vec![ConflictSide { is_confirmed: false, label: Some("Feito sem internet"), ..own }];
    let existing = registration_conflict_side(case, &case.content.existing_patient_id).await;
    sides.extend(existing.map(|side| ConflictSide { label: Some("Já existia"), ..side }));
    let discard = DiscardOption {
        caption: "São duas pessoas",
        consequence: "Os dois cadastros continuam separados. Depois, corrija o CPF do cadastro que está errado.",
    };
    PendingCard {
        title: "Dois cadastros com o mesmo CPF".to_owned(),
        subtitle: "Os dois existem, com os seus horários e prontuários.".to_owned(),
        sides,
        advice: "É a mesma pessoa?".to_owned(),
        apply: Some((MERGE, "Juntar os cadastros")),
        discard: Some(discard),
        hint: if case.item.may_apply { "" } else { ASK_FOR_A_MERGE },
        ..PendingCard::default()
    }
}

pub(super) async fn chart_card(case: &PendingCase<'_>) -> PendingCard {
    let content = case.content;
    let name = case.patient_name();
    let first = content.steps.first().cloned().unwrap_or_default();
    let is_consent = matches!(first.action(), PendingAction::GrantConsent | PendingAction::RevokeConsent);
    let request = v1::GetRecordRequest { read: Some(LOCAL), record_id: first.object_id, version: 0 };
    let current = if is_consent { None } else { case.req.client.get_record(request).await.ok() };
    let authored_ms = current.as_ref().and_then(|found| found.head.as_ref()).map_or(0, |head| head.authored_ms);
    let is_withdrawn = current.as_ref().and_then(|found| found.head.as_ref()).is_some_and(|head| head.withdrawn);
    let status_change = match (&content.steps[..], is_withdrawn) {
        ([_], false) if case.item.code == code::STALE_VERSION => "Retirada do prontuário.",
        ([_], true) if case.item.code == code::STALE_VERSION => "Devolução ao prontuário.",
        _ => "Retirada do prontuário, ou devolução a ele.",
    };
    let own = ConflictSide {
        href: format!("/prontuario?paciente={}", id_text(&content.patient_id)),
        texts: content.steps.iter().map(|step| describe_step(case, step, authored_ms, status_change)).collect(),
        details: vec![case.byline("salvo")],
        ..case.provisional_side()
    };
    let mut sides = vec![own];
    sides.extend(current.and_then(|found| record_conflict_side(case, found)));
    let (title, advice, apply) = match case.item.code {
        _ if is_consent => {
            (format!("Uma alteração em um termo de {name} não entrou"), case.reason(), "Aplicar ao termo")
        }
        code::STALE_VERSION => (
            format!("Um registro de {name} mudou em dois lugares"),
            question_about_record(&content.steps, is_withdrawn).to_owned(),
            "Vale o que foi feito aqui",
        ),
        _ => (format!("Um registro de {name} não entrou no prontuário"), case.reason(), "Pôr no prontuário"),
    };
    let discard = DiscardOption {
        caption: "Descartar",
        consequence: "O que foi escrito aqui não entra no prontuário, e isso não pode ser desfeito. Copie antes o que quiser aproveitar.",
    };
    PendingCard { sides, discard: Some(discard), ..PendingCard::new(title, advice, apply) }
}

/// Explains the effect of applying an item to a record that both sides changed. `is_withdrawn` is the cluster's state.
fn question_about_record(steps: &[v1::PendingStep], is_withdrawn: bool) -> &'static str {
    let is_turn = |step: &v1::PendingStep| step.action() == PendingAction::WithdrawRecord;
    // An item with only a withdrawal or a reinstatement must contradict the cluster, or it would have counted as done.
    let is_only_turn = matches!(steps, [only] if is_turn(only));
    match is_withdrawn {
        true if is_only_turn || !steps.iter().any(is_turn) => {
            "Este registro foi retirado do prontuário. Se valer o que foi feito aqui, ele volta."
        }
        false if is_only_turn => {
            "Aqui este registro foi retirado. Se valer o que foi feito aqui, ele sai do prontuário."
        }
        _ => "Qual texto vale? Se valer o daqui, o outro fica guardado como versão anterior.",
    }
}

pub(super) async fn file_card(case: &PendingCase<'_>) -> PendingCard {
    let PendingCase { req, item, content } = *case;
    let file = content.steps.iter().find_map(|step| step.file.clone()).unwrap_or_default();
    let size = plantao_messages::format_size(Lang::PtBr, file.bytes);
    let mut own = case.provisional_side();
    own.texts.extend(Some(file.remarks.clone()).filter(|remarks| !remarks.is_empty()));
    own.details.push(join_parts(&[&file.name, &words::translate_audit_key(&file.kind), &size]));
    own.details.push(case.byline("salvo"));
    let request = v1::GetImageRequest { read: Some(LOCAL), image_id: file.id.clone() };
    if item.node_id != req.http.cluster_view.node_id {
        own.details.push("O arquivo só abre no endereço da unidade em que foi salvo.".to_owned());
    } else if req.client.get_image(request).await.is_ok() {
        let id = id_text(&file.id);
        own.download = format!("/arquivo?id={id}");
        if file.thumbnail {
            own.picture = format!("/imagem?id={id}&miniatura=1");
        }
    }
    let file_kind = if file.media_type() == MediaType::Document { "Um documento" } else { "Uma foto" };
    let whose =
        if content.patient_id.is_empty() { "da unidade".to_owned() } else { format!("de {}", case.patient_name()) };
    let discard =
        DiscardOption { caption: "Descartar", consequence: "O arquivo é apagado, e isso não pode ser desfeito." };
    let hint = match (item.may_apply, item.may_discard) {
        (true, false) => {
            "O arquivo só entra depois que o paciente assinar um novo termo. Só o encarregado de dados pode descartá-lo."
        }
        (false, true) => "Se o paciente assinar um novo termo, um profissional de saúde pode guardar o arquivo.",
        _ => "",
    };
    let title = format!("{file_kind} {whose} ainda está em um só computador");
    let card = PendingCard::new(title, case.reason(), "Guardar o arquivo");
    PendingCard { sides: vec![own], discard: Some(discard), hint, ..card }
}

pub(super) async fn access_card(case: &PendingCase<'_>) -> PendingCard {
    let id = case.content.steps.first().map(|step| step.object_id.clone()).unwrap_or_default();
    let everybody = case.req.client.list_people(v1::ListPeopleRequest { read: Some(LOCAL) }).await.unwrap_or_default();
    let name = everybody.people.into_iter().find(|one| one.id == id).map_or("uma pessoa".to_owned(), |one| one.name);
    let discard = DiscardOption {
        caption: "Manter o acesso",
        consequence: "A pessoa continua podendo entrar, também nesta unidade.",
    };
    let title = format!("O acesso de {name} ainda não foi encerrado");
    let card = PendingCard::new(title, case.reason(), "Encerrar o acesso");
    PendingCard { subtitle: case.byline("encerrado"), discard: Some(discard), ..card }
}

pub(super) fn review_card(case: &PendingCase<'_>) -> PendingCard {
    let entered = match case.item.count {
        1 => "Uma alteração entrou".to_owned(),
        count => format!("{count} alterações entraram"),
    };
    let changes = format!("/mudancas?dia={}", case.req.zone.day(case.item.made_ms));
    let title = format!("{} trabalhou sem internet e já não tem esse acesso", case.author());
    let advice = format!("{entered} em nome dessa pessoa. Confira se está tudo certo.");
    let link = case.req.offers_page("/pacientes").then_some((changes, "Ver o que foi feito"));
    PendingCard { subtitle: format_period(case), link, ..PendingCard::new(title, advice, "Marcar como revisado") }
}

pub(super) fn lost_work_card(case: &PendingCase<'_>) -> PendingCard {
    let title = "Parte do trabalho feito sem internet pode ter se perdido".to_owned();
    let advice = "O computador da unidade foi trocado, ou um arquivo dele se danificou. \
        Pergunte à TI se o disco foi salvo, e confira com a equipe a agenda e os prontuários desse período. \
        Se a rede foi restaurada de um backup, falta também o que foi feito com internet depois dele.";
    PendingCard { subtitle: format_period(case), ..PendingCard::new(title, advice.into(), "Marcar como conferido") }
}

/// Returns the card for a topic that only a newer release knows.
pub(super) fn unknown_topic_card(case: &PendingCase<'_>) -> PendingCard {
    let advice = "Peça à TI que atualize esta página.".to_owned();
    let title = "Uma pendência de um tipo novo".to_owned();
    PendingCard { title, subtitle: format_period(case), advice, ..PendingCard::default() }
}

fn format_period(case: &PendingCase<'_>) -> String {
    let [first, last] = [case.item.made_ms, case.item.last_made_ms].map(|ms| case.req.zone.format_short_datetime(ms));
    if first == last { first } else { format!("de {first} a {last}") }
}

fn demographics_conflict_side(who: &v1::Demographics) -> ConflictSide {
    let labelled = |label: &str, value: String| if value.is_empty() { value } else { format!("{label} {value}") };
    let civil_name = if who.name == display_name(who) { String::new() } else { who.name.clone() };
    let about = join_parts(&[
        &labelled("Nome civil:", civil_name),
        &labelled("Nascimento:", words::birth_date(who)),
        &labelled("CPF", readable::format_cpf(&who.cpf)),
        &who.email,
        &plantao_fhir::readable::describe_death(who).unwrap_or_default(),
    ]);
    let name = display_name(who).to_owned();
    ConflictSide { name, phones: who.phones.clone(), texts: vec![about], ..ConflictSide::default() }
}

/// Returns a registration as a side of the card, or `None` if the id is empty or the read fails.
async fn registration_conflict_side(case: &PendingCase<'_>, id: &Bytes) -> Option<ConflictSide> {
    if id.is_empty() {
        return None;
    }
    let patient = read_registration(case.req, id.clone(), 0).await.ok()?;
    let href = format!("/paciente?id={}", patient.id);
    Some(ConflictSide { is_confirmed: true, href, ..demographics_conflict_side(&patient.own_demographics()) })
}

fn record_conflict_side(case: &PendingCase<'_>, response: v1::GetRecordResponse) -> Option<ConflictSide> {
    let head = response.head?;
    let state = if head.withdrawn { "Retirado do prontuário" } else { "" };
    let signature =
        format!("salvo {}, por {}", case.format_time(head.written_ms), readable::author_label(&response.author_name));
    let summary = RecordSummary::from_document(&head.kind, &response.document, head.authored_ms, &case.req.zone);
    let href = format!("/registro?id={}", id_text(&head.id));
    let texts = vec![text_of(&summary)];
    let details = vec![join_parts(&[state, &signature, &response.reason])];
    Some(ConflictSide { href, texts, details, ..ConflictSide::confirmed("Como está no prontuário") })
}

/// Describes one request's text or action. Like the other side, the text omits the record's own time, `authored_ms`.
/// `status_change` is the description of a withdrawal or a reinstatement.
fn describe_step(case: &PendingCase<'_>, step: &v1::PendingStep, authored_ms: i64, status_change: &str) -> String {
    let text = match step.action() {
        PendingAction::WithdrawRecord => status_change.to_owned(),
        PendingAction::RevokeConsent => "Revogação do termo.".to_owned(),
        _ => text_of(&RecordSummary::from_document(&step.kind, &step.document, authored_ms, &case.req.zone)),
    };
    if step.reason.is_empty() { text } else { format!("{text}\nMotivo: {}", step.reason) }
}

fn text_of(summary: &RecordSummary) -> String {
    let facts = summary.facts.iter().map(|fact| fact.label_prefix() + &fact.value);
    let files = summary.files.iter().map(|file| format!("{} ({})", file.title, file.describe()));
    let lines = [summary.title.clone(), summary.states.join(", ")].into_iter().chain(facts).chain(files);
    lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}
