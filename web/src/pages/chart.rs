//! *Prontuário*: a patient's records and images, newest first, and emergency access. Each record shown is an audited read.

use super::fhir::Summary;
use super::patients;
use super::words;
use crate::call::Answer;
use crate::fields::id_text;
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use data_encoding::HEXLOWER;
use futures_util::future::try_join_all;
use plantao_client::Id;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;

const PAGE_SIZE: u32 = 20;

struct Record {
    head: v1::RecordHead,
    summary: Summary,
    reason: String,
}

#[derive(Template)]
#[template(path = "chart.html")]
struct Chart<'a> {
    visit: &'a Visit,
    patient: patients::Found,
    shows_images: bool,
    records: Vec<Record>,
    images: Vec<v1::Image>,
    older: String,
}

#[derive(Template)]
#[template(path = "emergency.html")]
struct Closed<'a> {
    visit: &'a Visit,
    patient: patients::Found,
}

pub(super) async fn show(visit: Visit) -> Answer {
    let fields = &visit.call.fields;
    let patient = patients::get(&visit, fields.id("paciente")?).await?;
    let mut chart = Chart {
        visit: &visit,
        patient,
        shows_images: fields.get("ver") == "imagens",
        records: Vec::new(),
        images: Vec::new(),
        older: String::new(),
    };
    match chart.read().await {
        Ok(()) => visit.page("Pacientes", &chart),
        Err(problem) if problem.status == StatusCode::FORBIDDEN && visit.is_clinician() => {
            Ok((problem.status, visit.page("Pacientes", &Closed { visit: &visit, patient: chart.patient })?)
                .into_response())
        }
        Err(problem) => Err(problem),
    }
}

pub(super) async fn break_glass(visit: Visit) -> Answer {
    match visit.change(declare(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn declare(visit: &Visit) -> Result<String, Problem> {
    let patient: Id = visit.call.fields.parsed("paciente")?;
    visit
        .cluster
        .break_glass(v1::BreakGlassRequest {
            header: None,
            patient_id: patient.to_wire(),
            reason: visit.call.fields.get("motivo").into(),
        })
        .await?;
    Ok(format!("/prontuario?paciente={patient}"))
}

impl Chart<'_> {
    async fn read(&mut self) -> Result<(), Problem> {
        let (fields, cluster) = (&self.visit.call.fields, &self.visit.cluster);
        let token = HEXLOWER.decode(fields.get("antes").as_bytes()).map_err(|_| Problem::not_found())?.into();
        let (read, patient_id, page) = (Some(LOCAL), fields.id("paciente")?, Some(v1::Page { size: PAGE_SIZE, token }));
        if self.shows_images {
            let list =
                cluster.list_images(v1::ListImagesRequest { read, patient_id, newest_first: true, page }).await?;
            (self.images, self.older) = (list.images, HEXLOWER.encode(&list.next_page_token));
            return Ok(());
        }
        let list = cluster.list_records(v1::ListRecordsRequest { read, patient_id, newest_first: true, page }).await?;
        let opened = try_join_all(
            list.records
                .into_iter()
                .map(|head| cluster.get_record(v1::GetRecordRequest { read, record_id: head.id, version: 0 })),
        )
        .await?;
        self.records = opened
            .into_iter()
            .map(|one| Record {
                head: one.head.unwrap_or_default(),
                summary: Summary::of(&one.document),
                reason: one.reason,
            })
            .collect();
        self.older = HEXLOWER.encode(&list.next_page_token);
        Ok(())
    }
}
