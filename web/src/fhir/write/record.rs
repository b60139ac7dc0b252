//! Turns a clinical resource into a record, a correction or a withdrawal.

use super::{PlanInputs, UPDATE_REASON, WritePlan, check_same_patient, patient_id};
use crate::common::time;
use crate::fhir::issue::FhirError;
use plantao_fhir_read::read_resource;
use plantao_import_read::{Item, Record};
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::selected::Content;

pub(super) async fn plan_record_writes(planning: &PlanInputs<'_>, submitted: Record) -> Result<WritePlan, FhirError> {
    let Some(Content::Record(stored)) = planning.current else { return plan_new_record(planning, submitted).await };
    let head = stored.head.clone().unwrap_or_default();
    let document = planning.document.clone();
    check_same_patient(&head.patient_id, patient_id(&submitted.patient)?)?;
    let after = Content::Record(v1::ChartRecord { document: document.clone(), ..stored.clone() });
    if submitted.is_entered_in_error {
        return Ok(WritePlan { writes: vec![withdrawal_write(&head)], after });
    }
    let zone = planning.program.zone(&head.unit_id);
    let is_kept =
        matches!(read_resource(&stored.document), Ok((Item::Record(first), _)) if first.authored == submitted.authored);
    let authored_ms =
        submitted.authored.map(|date| zone.to_utc_ms(date)).filter(|ms| !is_kept && *ms != head.authored_ms);
    let amend = v1::AmendRecordRequest {
        header: None,
        record_id: head.id,
        seen_version: head.version,
        reason: UPDATE_REASON.into(),
        document,
        authored_ms,
    };
    Ok(planning.plan_unless_stored(Write::AmendRecord(amend), after))
}

pub(super) fn withdrawal_write(head: &v1::RecordHead) -> Write {
    let record_id = head.id.clone();
    let seen_version = head.version;
    Write::WithdrawRecord(v1::WithdrawRecordRequest {
        record_id,
        seen_version,
        reason: UPDATE_REASON.into(),
        ..Default::default()
    })
}

async fn plan_new_record(planning: &PlanInputs<'_>, submitted: Record) -> Result<WritePlan, FhirError> {
    if submitted.is_entered_in_error {
        return Err(FhirError::new(
            422,
            "a new record cannot be entered-in-error",
            "update the record that you want to withdraw",
        ));
    }
    let patient = patient_id(&submitted.patient)?;
    let unit_id = planning.unit_of_chart(patient).await?;
    let add = v1::AddRecordRequest {
        header: None,
        record_id: planning.id.to_wire(),
        patient_id: patient.to_wire(),
        authored_ms: submitted
            .authored
            .map_or_else(time::now_ms, |date| planning.program.zone(&unit_id).to_utc_ms(date)),
        unit_id,
        kind: submitted.kind.clone(),
        document: planning.document.clone(),
    };
    let head = v1::RecordHead {
        id: planning.id.to_wire(),
        patient_id: patient.to_wire(),
        kind: submitted.kind,
        ..Default::default()
    };
    let after = v1::ChartRecord { head: Some(head), document: planning.document.clone(), ..Default::default() };
    Ok(WritePlan { writes: vec![Write::AddRecord(add)], after: Content::Record(after) })
}
