//! Converts proof requests and reports to and from protobuf messages.

use super::{
    CopiesPage, CopiesQuery, FindingKind, HolderReport, HolderResponseKind, ObjectCopies, ObjectCopy, ObjectKindReport,
    ProofFinding, ProofOptions, ProofPhase, ProofProgress, ProofReport, ProofVerdict,
};
use bytes::Bytes;
use plantao_net::time::millis;
use plantao_node_clinic::map_variants;
use plantao_node_rules::rows::ImageCursor;
use plantao_node_rules::{ClusterTime, ImageId, PatientId};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1 as wire;
use std::time::Duration;
use tonic::Status;

const PAGE_DEFAULT: usize = 50;
const PAGE_MAX: usize = 200;

fn parse_id(field: &str, bytes: &[u8]) -> Result<[u8; 16], Status> {
    bytes.try_into().map_err(|_| Status::invalid_argument(format!("{field}: 16 bytes")))
}

pub(super) fn parse_query(request: &wire::ListCopiesRequest) -> Result<CopiesQuery, Status> {
    use wire::list_copies_request::Of;
    let limit = match usize::try_from(request.page_size).unwrap_or(usize::MAX) {
        0 => PAGE_DEFAULT,
        asked => asked.min(PAGE_MAX),
    };
    let after = parse_page_token(&request.page_token)?;
    Ok(match &request.of {
        Some(Of::ImageId(bytes)) => CopiesQuery::Image(ImageId::from_bytes(parse_id("image_id", bytes)?)),
        Some(Of::PatientId(bytes)) => {
            CopiesQuery::Patient(PatientId::from_bytes(parse_id("patient_id", bytes)?), after, limit)
        }
        Some(Of::Kind(kind)) if kind == "images" => CopiesQuery::Images(after.map(|after| after.image), limit),
        Some(Of::Kind(kind)) if kind == "state" => CopiesQuery::State,
        Some(Of::Kind(_)) => return Err(Status::invalid_argument("kind: `images` or `state`")),
        None => return Err(Status::invalid_argument("of: an image, a patient or a kind")),
    })
}

/// A page token is the time and the id of the last image.
fn parse_page_token(token: &[u8]) -> Result<Option<ImageCursor>, Status> {
    if token.is_empty() {
        return Ok(None);
    }
    let whole = token.split_first_chunk::<8>().and_then(|(at, image)| Some((at, <[u8; 16]>::try_from(image).ok()?)));
    let (at, image) =
        whole.ok_or_else(|| Status::invalid_argument("page_token: send the token of the previous answer"))?;
    Ok(Some(ImageCursor { at: ClusterTime::from_key(*at), image: ImageId::from_bytes(image) }))
}

fn page_token(next: &ImageCursor) -> Bytes {
    [next.at.to_key().as_slice(), next.image.as_bytes()].concat().into()
}

pub(super) fn progress_to_wire(now: ProofProgress) -> wire::ProveResponse {
    let step = match now.step {
        ProofPhase::Expected => wire::ProofStep::Expected,
        ProofPhase::Held => wire::ProofStep::Held,
        ProofPhase::Challenge => wire::ProofStep::Challenge,
    };
    let progress = wire::ProofProgress { step: step.into(), done: now.done, total: now.total };
    wire::ProveResponse { part: Some(wire::prove_response::Part::Progress(progress)) }
}

fn verdict_to_wire(verdict: ProofVerdict) -> i32 {
    match verdict {
        ProofVerdict::Holds => wire::Verdict::Holds,
        ProofVerdict::HoldsSimulated => wire::Verdict::HoldsSimulated,
        ProofVerdict::DoesNotHold => wire::Verdict::DoesNotHold,
    }
    .into()
}

fn node_response_to_wire(response: HolderResponseKind) -> i32 {
    match response {
        HolderResponseKind::Answered => wire::HolderAnswer::Answered,
        HolderResponseKind::Silent => wire::HolderAnswer::Silent,
        HolderResponseKind::NoStore => wire::HolderAnswer::NoStore,
        HolderResponseKind::Refuted => wire::HolderAnswer::Refuted,
    }
    .into()
}

pub(super) fn proof_report_to_wire(
    report: &ProofReport,
    node: &NodeIdentity,
    options: ProofOptions,
    made_at: ClusterTime,
    took: Duration,
) -> wire::ProveResponse {
    let proof = wire::Proof {
        cluster_id: Bytes::copy_from_slice(node.cluster.as_bytes()),
        cluster_name: node.cluster_name.clone(),
        node_id: node.node.get(),
        node_name: node.name.clone(),
        made_ms: made_at.millis(),
        applied_index: report.applied_index,
        linearizable: report.linearizable,
        challenge_chunks: u32::try_from(options.challenge_chunks).unwrap_or(u32::MAX),
        check_age_ms_max: millis(options.check_age_max),
        verdict: verdict_to_wire(report.verdict()),
        holders: report.holders.iter().map(holder_to_wire).collect(),
        objects: report.objects.iter().map(objects_report_to_wire).collect(),
        findings: report.findings.iter().map(finding_to_wire).collect(),
        findings_total: report.findings_total,
        took_ms: millis(took),
    };
    wire::ProveResponse { part: Some(wire::prove_response::Part::Proof(proof)) }
}

fn holder_to_wire(holder: &HolderReport) -> wire::ProofHolder {
    wire::ProofHolder {
        node_id: holder.location.node.get(),
        name: holder.name.clone(),
        site: holder.site.clone(),
        country: holder.country.clone(),
        medium: holder.location.medium.clone(),
        off_site: holder.location.off_site,
        disk_id: Bytes::copy_from_slice(holder.location.disk.as_bytes()),
        simulated_media: holder.location.simulated,
        answer: node_response_to_wire(holder.answer),
        expected_chunks: holder.expected_chunks,
        expected_bytes: holder.expected_bytes,
        lost_chunks: holder.lost_chunks,
        awaited_chunks: holder.awaited_chunks,
        held_chunks: holder.held_chunks,
        held_bytes: holder.held_bytes,
        check_age_ms: millis(holder.check_age),
        bad_total: holder.bad,
        challenged: holder.challenged,
        proved: holder.proved,
        applied_index: holder.applied_index.unwrap_or(0),
        state_check_age_ms: millis(holder.state_check_age),
        state_agrees: holder.state_agrees,
    }
}

fn objects_report_to_wire(report: &ObjectKindReport) -> wire::ProofObjects {
    // Without any objects there is no minimum, so report 0.
    let least = |count| if report.objects == 0 { 0 } else { count };
    wire::ProofObjects {
        kind: report.kind.to_owned(),
        objects: report.objects,
        bytes: report.bytes,
        copies_least: least(report.lowest_declared.copies),
        media_least: least(report.lowest_declared.media),
        off_site_least: least(report.lowest_declared.off_site),
        without_three: report.lacking_three_copies,
        without_two: report.lacking_two_media,
        without_one: report.lacking_off_site,
    }
}

fn finding_to_wire(finding: &ProofFinding) -> wire::ProofFinding {
    let kind = map_variants!(finding.kind, FindingKind => wire::FindingKind {
        Lost, Awaited, Refuted, Overdue, Silent, NoStore, State,
    });
    wire::ProofFinding {
        kind: kind.into(),
        node_id: finding.node.get(),
        image_id: finding.image.map(|id| Bytes::copy_from_slice(id.as_bytes())).unwrap_or_default(),
        chunk_id: finding.chunk.map(|id| Bytes::copy_from_slice(id.as_bytes())).unwrap_or_default(),
    }
}

pub(super) fn copies_page_to_wire(page: &CopiesPage) -> wire::ListCopiesResponse {
    wire::ListCopiesResponse {
        applied_index: page.applied_index,
        objects: page.objects.iter().map(object_copies_to_wire).collect(),
        next_page_token: page.next.as_ref().map(page_token).unwrap_or_default(),
    }
}

fn object_copies_to_wire(object: &ObjectCopies) -> wire::ObjectCopies {
    wire::ObjectCopies {
        kind: if object.image.is_some() { "image" } else { "state" }.to_owned(),
        id: object.image.map(|id| Bytes::copy_from_slice(id.as_bytes())).unwrap_or_default(),
        bytes: object.bytes,
        copies: object.copies.iter().map(copy_to_wire).collect(),
        three: object.safety.copies,
        two: object.safety.media,
        one: object.safety.off_site,
        errors: object.errors,
        verdict: verdict_to_wire(object.verdict),
    }
}

fn copy_to_wire(copy: &ObjectCopy) -> wire::Copy {
    wire::Copy {
        node_id: copy.location.node.get(),
        name: copy.name.clone(),
        site: copy.site.clone(),
        country: copy.country.clone(),
        medium: copy.location.medium.clone(),
        off_site: copy.location.off_site,
        answer: node_response_to_wire(copy.answer),
        chunks: copy.chunks,
        held: copy.held,
        check_age_ms: millis(copy.check_age),
    }
}
