//! A clinician's decisions about the items and the columns that an import has left on a chart.

use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use plantao_client::Id;
use plantao_client::services::LOCAL;
use plantao_fhir::readable;
use plantao_proto::public::v1;
use plantao_proto::public::v1::HeldVerdict;

pub(crate) async fn decide_held_item(req: StaffRequest) -> PageResult {
    let deciding = async {
        let fields = &req.http.fields;
        let verdict = match fields.get("decisao") {
            "incluir" => HeldVerdict::Approved,
            "descartar" => HeldVerdict::Dismissed,
            _ => return Err(Problem::bad_field("decisao")),
        };
        let item = v1::HeldItem { id: fields.id("item")?, patient_id: fields.id("cadastro")?, ..Default::default() };
        req.client.settle_held(v1::SettleHeldRequest { verdict: verdict.into(), items: vec![item] }).await?;
        req.http.app.held_records.clear();
        Ok(format!("/prontuario?paciente={}&salvo=1", fields.parsed::<Id>("paciente")?))
    };
    req.run_majority_change(deciding).await.or_show(req, super::overview::show).await
}

pub(crate) async fn review_imported_column(req: StaffRequest) -> PageResult {
    deny_unless(req.is_clinician())?;
    let deciding = async {
        let fields = &req.http.fields;
        let query =
            v1::GetSourceRequest { read: Some(LOCAL), patient_id: fields.id("cadastro")?, ..Default::default() };
        let mut request =
            v1::NoteSourceRequest { name: req.client.get_source(query).await?.name, ..Default::default() };
        let titles =
            if fields.get("decisao") == "abrir" { &mut request.open_titles } else { &mut request.close_titles };
        titles.push(readable::column_key(fields.get("titulo")));
        req.track_write(req.client.note_source(request).await?);
        Ok(format!("/prontuario?paciente={}&salvo=1", fields.parsed::<Id>("paciente")?))
    };
    req.run_majority_change(deciding).await.or_show(req, super::overview::show).await
}
