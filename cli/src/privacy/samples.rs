//! One clinic's privacy data, for the golden files. The texts that people type contain control characters.

use super::incident::view::{self as incident, NoticeDraft};
use super::view::{self, PrivacyWriteResult, SignedFiles};
use super::{alert, copy, due, inventory, residency, review, settings, statistics};
use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
use crate::output::{Formatter, Report};
use plantao_fhir::patient_copy::CopySummary;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::incident_entry::Step;
use plantao_proto::public::v1::statistics_cell::What;
use plantao_proto::public::v1::{self, AlertKind, CopyRequestStage, DataClass, DutyKind, PlaceKind};

const HOUR_MS: i64 = 3_600_000;

pub(crate) type Sample = fn(Lang) -> Report;

/// All samples, each with the name of its golden file.
pub(crate) const ALL: [(&str, Sample); 17] = [
    ("due", due_duties_report),
    ("due-nothing", no_duties_report),
    ("settings", settings_report),
    ("copy-list", copy_requests_report),
    ("copy-request", copy_requested_report),
    ("copy-export", copy_exported_report),
    ("alert-list", alerts_report),
    ("incident-list", incidents_report),
    ("incident-show", incident_file_report),
    ("incident-affected", sample_affected_patients_report),
    ("incident-affected-sheet", spreadsheet_report_sample),
    ("incident-draft", sample_drafts_report),
    ("inventory", sample_inventory_report),
    ("residency", sample_residency_report),
    ("statistics", sample_statistics_report),
    ("review", sample_review_report),
    ("review-signed", signed_review),
];

fn signed_files(name: &str) -> SignedFiles {
    SignedFiles { paths: Some(["", ".sig", ".pub"].map(|ending| format!("provas/{name}.json{ending}"))) }
}

fn duty(kind: DutyKind, due_day: &str, days_left: i32) -> v1::Duty {
    v1::Duty { kind: kind.into(), due_day: due_day.into(), days_left, due: true, ..v1::Duty::default() }
}

fn next_review() -> v1::Duty {
    v1::Duty { due: false, ..duty(DutyKind::AccessReview, "2027-01-20", 60) }
}

fn due_duties_report(lang: Lang) -> Report {
    let duties = vec![
        v1::Duty { number: 4, ..duty(DutyKind::PatientCopy, "2026-11-19", -2) },
        v1::Duty { number: 2, ..duty(DutyKind::IncidentNotices, "2026-11-25", 4) },
        v1::Duty { number: 1, practice: true, ..duty(DutyKind::IncidentClosing, "", 0) },
        v1::Duty { count: 1, ..duty(DutyKind::Alerts, "", 0) },
        next_review(),
    ];
    due::duties_report(lang, &v1::GetDeskResponse { as_of: Some(sample_as_of()), duties, ..Default::default() })
}

fn no_duties_report(lang: Lang) -> Report {
    let duties = vec![next_review()];
    due::duties_report(
        lang,
        &v1::GetDeskResponse { as_of: Some(sample_as_of()), duties, settings: None, sends_mail: true },
    )
}

fn settings_report(lang: Lang) -> Report {
    let limits = v1::DeskSettings {
        charts_per_hour: 50,
        night_from: 22,
        night_until: 6,
        failed_sign_ins: 30,
        refused_reads: 20,
        small_business: false,
        holidays: vec!["01-25".into(), "2027-02-09".into()],
    };
    settings::report(lang, &limits)
}

fn copy_requests_report(lang: Lang) -> Report {
    let request = v1::CopyRequest {
        number: 4,
        patient_id: id(9),
        stage: CopyRequestStage::AwaitsDelivery.into(),
        received_ms: SAMPLE_TIME_MS - 17 * 24 * HOUR_MS,
        due_day: "2026-11-19".into(),
        opened_by: "Ana Lima".into(),
        clinician_id: id(2),
        clinician: "Eduardo Rocha".into(),
        permitted_until_ms: SAMPLE_TIME_MS + 13 * 24 * HOUR_MS,
        exported_ms: SAMPLE_TIME_MS,
        ended_ms: 0,
    };
    copy::list_report(&Formatter { lang, zone: &zone() }, Some(&sample_as_of()), &[request])
}

fn copy_requested_report(lang: Lang) -> Report {
    let change = PrivacyWriteResult { action: "copy.request", number: Some(4), changed: true };
    change.report(lang, vec![say!(lang, "privacy-copy-requested", clinician = "Eduardo Rocha", number = 4)])
}

fn copy_exported_report(lang: Lang) -> Report {
    let summary = CopySummary {
        registrations: 2,
        bookings: 14,
        records: 31,
        consents: 3,
        images: 12,
        documents: 2,
        accesses: 208,
        bytes: 48_300_000,
        gaps: 0,
    };
    copy::export_report(lang, 4, "copia.zip", &summary)
}

fn alerts_report(lang: Lang) -> Report {
    let alert = |number, kind: AlertKind, count| v1::Alert {
        number,
        kind: kind.into(),
        actor_id: id(2),
        actor: "Eduardo Rocha".into(),
        at_ms: SAMPLE_TIME_MS - 12 * HOUR_MS,
        count,
        ..v1::Alert::default()
    };
    let reviewed = |alert| v1::Alert { reviewed_ms: SAMPLE_TIME_MS, reviewed_by: "Ana Lima".into(), ..alert };
    let all = [
        v1::Alert { actor_id: Default::default(), actor: String::new(), ..alert(13, AlertKind::FailedSignIns, 30) },
        reviewed(v1::Alert { incident: 2, ..alert(12, AlertKind::ManyCharts, 51) }),
        reviewed(v1::Alert { explanation: "plantão noturno\u{1b}[2J".into(), ..alert(11, AlertKind::Night, 0) }),
    ];
    alert::list_report(&Formatter { lang, zone: &zone() }, Some(&sample_as_of()), &all)
}

fn open_incident() -> v1::Incident {
    let scope = v1::IncidentScope {
        actor_ids: vec![id(2)],
        from_ms: SAMPLE_TIME_MS - 48 * HOUR_MS,
        to_ms: SAMPLE_TIME_MS,
        ..Default::default()
    };
    v1::Incident {
        number: 2,
        title: "senha vazada".into(),
        known_ms: SAMPLE_TIME_MS - HOUR_MS,
        due_day: "2026-11-25".into(),
        phase: v1::IncidentPhase::Containment.into(),
        authority_told_ms: SAMPLE_TIME_MS,
        supplement_due_day: "2026-12-18".into(),
        scope: Some(scope),
        affected: Some(v1::AffectedCount { patients: 137, minors: 4, elderly: 21, without_age: 2 }),
        alert: 12,
        ..v1::Incident::default()
    }
}

fn incidents_report(lang: Lang) -> Report {
    let practice = v1::Incident {
        number: 1,
        title: "disco perdido".into(),
        practice: true,
        known_ms: SAMPLE_TIME_MS - 11 * 24 * HOUR_MS,
        due_day: "2026-11-13".into(),
        no_notice: true,
        closed_ms: SAMPLE_TIME_MS,
        scope: Some(v1::IncidentScope { lost_place: "cofre".into(), to_ms: SAMPLE_TIME_MS, ..Default::default() }),
        affected: Some(v1::AffectedCount { patients: 8_412, ..Default::default() }),
        ..v1::Incident::default()
    };
    incident::list_report(&Formatter { lang, zone: &zone() }, Some(&sample_as_of()), &[open_incident(), practice])
}

fn incident_file_report(lang: Lang) -> Report {
    let open = open_incident();
    let entry = |step, text: &str| v1::IncidentEntry {
        done_ms: 0,
        step: Some(step),
        text: text.into(),
        at_ms: SAMPLE_TIME_MS,
        by: "Ana Lima".into(),
        affected: None,
    };
    let entries = vec![
        entry(Step::Phase(open.phase), "Login suspenso.\nSessões encerradas.\u{1b}[2J"),
        entry(Step::KnownMs(open.known_ms), "A recepção soube antes."),
        v1::IncidentEntry { affected: open.affected, ..entry(Step::Scope(open.scope.clone().unwrap_or_default()), "") },
        entry(Step::Decision(v1::IncidentDecision::AuthorityToldInPart.into()), "protocolo 123"),
    ];
    let since_ms = open.known_ms;
    let visit = v1::DoorVisit {
        actor_id: id(1),
        person: "Júlia Prado".into(),
        browser_code: "3FA90C".into(),
        browser_kind: "Chrome, Windows".into(),
        node_name: "centro".into(),
        first_ms: since_ms,
        last_ms: since_ms + 600_000,
    };
    let theft = Some(v1::Theft {
        since_ms,
        visits_since_ms: since_ms - 3 * 86_400_000,
        visits: vec![visit],
        ..Default::default()
    });
    let lost = v1::ComputerLock {
        verdict: v1::LockVerdict::NotOpened.into(),
        last_open_ms: since_ms - 3_600_000,
        ..server_with_leftover_keys()
    };
    let answer = v1::GetIncidentResponse {
        as_of: Some(sample_as_of()),
        incident: Some(open),
        entries,
        theft,
        ..Default::default()
    };
    incident::file(&Formatter { lang, zone: &zone() }, &answer, Some(&[lost]), &actors(), &signed_files("incident-2"))
}

fn server_with_leftover_keys() -> v1::ComputerLock {
    v1::ComputerLock { name: "centro".into(), state: v1::LockState::OldKeysMayRemain.into(), ..Default::default() }
}

fn sample_affected_patients_report(lang: Lang) -> Report {
    let patient = v1::AffectedPatient {
        id: id(9),
        name: "Bia Nunes\u{202e}".into(),
        birth_date: "1980-02-29".into(),
        phones: vec!["11 5555-0100".into()],
        civil_name: "Rui Nunes".into(),
        email: "bia@example.org".into(),
    };
    incident::affected_patients_report(lang, &[patient], &[])
}

fn spreadsheet_report_sample(lang: Lang) -> Report {
    view::spreadsheet_report(lang, "atingidos.csv", 137, say!(lang, "privacy-sheet-has-contacts"), None)
}

fn sample_drafts_report(lang: Lang) -> Report {
    let both = [
        NoticeDraft { recipient: "authority", text: "À ANPD\n\nControlador: [PREENCHER: nome e CNPJ]\n", file: None },
        NoticeDraft { recipient: "patients", text: "Prezado(a) paciente,\u{1b}[2J\n", file: None },
    ];
    incident::notice_drafts_report(lang, &both, &SignedFiles { paths: None })
}

fn actors() -> Vec<v1::KnownActor> {
    let person = v1::KnownActor {
        id: id(2),
        login: "eduardo".into(),
        name: "Eduardo Rocha".into(),
        roles: vec!["clinician".into()],
        units: vec!["centro".into()],
        unreviewed: true,
        ..v1::KnownActor::default()
    };
    let program = v1::KnownActor {
        id: id(3),
        program: true,
        login: "rede/integration/software".into(),
        name: "rede/integration/software".into(),
        roles: vec!["integration".into()],
        idle_days: Some(41),
        ..v1::KnownActor::default()
    };
    vec![person, program]
}

fn places() -> Vec<v1::Residence> {
    let place = |kind: PlaceKind, name: &str, country: &str, confirmed_ms| v1::Residence {
        kind: kind.into(),
        name: name.into(),
        country: country.into(),
        confirmed_ms,
        ..v1::Residence::default()
    };
    vec![
        v1::Residence { node_id: 1, ..place(PlaceKind::Node, "centro", "BR", SAMPLE_TIME_MS) },
        v1::Residence { node_id: 3, ..place(PlaceKind::Node, "cofre", "PT", 0) },
        v1::Residence { copy_id: id(5), ..place(PlaceKind::Disk, "/media/backup", "", 0) },
        v1::Residence {
            copy_id: id(6),
            basis: "contrato 7/2026".into(),
            ..place(PlaceKind::Bucket, "s3://backup/plantao", "US", SAMPLE_TIME_MS)
        },
    ]
}

fn sample_inventory_report(lang: Lang) -> Report {
    let class = DataClass::Records.into();
    let stated = v1::ClassStatement { class, purpose: "atender o paciente".into(), ..Default::default() };
    let statement = v1::Statement {
        controller: "Estética Sul Ltda.".into(),
        officer: "Ana Lima, lgpd@clinica.example".into(),
        processors: String::new(),
        classes: vec![stated],
    };
    let facts = v1::ClassFacts {
        term_roles: Vec::new(),
        retention_english: "20 years after the last record.".into(),
        class,
        count: 51_230,
        retention: "20 anos após o último registro.".into(),
        roles: vec!["clinician".into(), "integration".into()],
        programs: vec!["rede/integration/software".into()],
    };
    let answer = v1::GetInventoryResponse {
        as_of: Some(sample_as_of()),
        statement: Some(statement),
        classes: vec![facts],
        actors: actors(),
        places: places(),
        computers: vec![server_with_leftover_keys()],
        missing: 3,
        partial: false,
        report: None,
    };
    inventory::inventory_report(lang, &answer, &signed_files("inventory-2026-11-21"))
}

fn sample_residency_report(lang: Lang) -> Report {
    let bases = vec![v1::TransferBasis { country: "US".into(), basis: "contrato 7/2026".into() }];
    residency::residency_report(
        lang,
        &v1::GetResidencyResponse { as_of: Some(sample_as_of()), places: places(), bases },
    )
}

fn sample_statistics_report(lang: Lang) -> Report {
    let cell = |age_band: &str, what, count, patients| v1::StatisticsCell {
        month: 3,
        unit: "centro".into(),
        age_band: age_band.into(),
        what: Some(what),
        count,
        patients,
    };
    let cells = vec![
        cell("30-44", What::BookingState(v1::AppointmentState::NoShow.into()), 14, 12),
        cell("", What::RecordKind("Observation".into()), 40, 10),
    ];
    statistics::report(lang, 2026, &v1::GetStatisticsResponse { as_of: Some(sample_as_of()), cells })
}

fn reviews() -> v1::GetAccessReviewResponse {
    let signed = v1::AccessReview {
        number: 3,
        signed_ms: SAMPLE_TIME_MS,
        signed_by: "Ana Lima".into(),
        remarks: "um acesso retirado".into(),
    };
    v1::GetAccessReviewResponse {
        as_of: Some(sample_as_of()),
        actors: actors(),
        reviews: vec![signed],
        ..Default::default()
    }
}

fn sample_review_report(lang: Lang) -> Report {
    review::review_report(&Formatter { lang, zone: &zone() }, &reviews(), &SignedFiles { paths: None })
}

fn signed_review(lang: Lang) -> Report {
    let answer = v1::GetAccessReviewResponse { review: reviews().reviews.pop(), ..reviews() };
    review::review_report(&Formatter { lang, zone: &zone() }, &answer, &signed_files("access-review-3"))
}
