//! Turns a clinical resource into a record, a correction or a withdrawal.

use super::{Change, Planning, REASON, check_same_patient, patient_id};
use crate::fhir::issue::Issue;
use crate::when;
use plantao_client::import::intake::fhir::read_alone;
use plantao_client::import::intake::{Item, Record};
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::selected::Content;

pub(super) async fn change(planning: &Planning<'_>, said: Record) -> Result<Change, Issue> {
    let Some(Content::Record(stored)) = planning.current else { return add(planning, said).await };
    let (head, document) = (stored.head.clone().unwrap_or_default(), planning.document.clone());
    check_same_patient(&head.patient_id, patient_id(&said.patient)?)?;
    let after = Content::Record(v1::ChartRecord { document: document.clone(), ..stored.clone() });
    if said.is_entered_in_error {
        return Ok(Change { writes: vec![withdrawal(&head)], after });
    }
    let zone = planning.program.zone(&head.unit_id);
    let is_kept =
        matches!(read_alone(&stored.document), Ok((Item::Record(first), _)) if first.authored == said.authored);
    let authored_ms = said.authored.map(|date| zone.instant(date)).filter(|ms| !is_kept && *ms != head.authored_ms);
    let amend = v1::AmendRecordRequest {
        header: None,
        record_id: head.id,
        seen_version: head.version,
        reason: REASON.into(),
        document,
        authored_ms,
    };
    Ok(planning.unless_stored(Write::AmendRecord(amend), after))
}

pub(super) fn withdrawal(head: &v1::RecordHead) -> Write {
    let (record_id, seen_version) = (head.id.clone(), head.version);
    Write::WithdrawRecord(v1::WithdrawRecordRequest {
        record_id,
        seen_version,
        reason: REASON.into(),
        ..Default::default()
    })
}

async fn add(planning: &Planning<'_>, said: Record) -> Result<Change, Issue> {
    if said.is_entered_in_error {
        return Err(Issue::new(
            422,
            "a new record cannot be entered-in-error",
            "update the record that you want to withdraw",
        ));
    }
    let patient = patient_id(&said.patient)?;
    let unit_id = planning.unit_of_chart(patient).await?;
    let add = v1::AddRecordRequest {
        header: None,
        record_id: planning.id.to_wire(),
        patient_id: patient.to_wire(),
        authored_ms: said.authored.map_or_else(when::now_ms, |date| planning.program.zone(&unit_id).instant(date)),
        unit_id,
        kind: said.kind.clone(),
        document: planning.document.clone(),
    };
    let head = v1::RecordHead {
        id: planning.id.to_wire(),
        patient_id: patient.to_wire(),
        kind: said.kind,
        ..Default::default()
    };
    let after = v1::ChartRecord { head: Some(head), document: planning.document.clone(), ..Default::default() };
    Ok(Change { writes: vec![Write::AddRecord(add)], after: Content::Record(after) })
}
