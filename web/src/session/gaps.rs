//! Explains why an agenda or a chart may be incomplete. A node reports the gaps, unaware of whether the reader uses the gateway.

use crate::gateway::MissingWork;
use crate::session::staff_request::StaffRequest;
use plantao_fhir::readable::gap_sentences;
use plantao_messages::Lang;
use plantao_proto::public::v1::{Gap, GapKind};

/// Words all gaps as the node reports them. Lists of accesses need all: a server with no changes may still hold unreported reads.
pub(crate) fn describe_reported_gaps(req: &StaffRequest, gaps: &[Gap]) -> Vec<String> {
    gap_sentences(Lang::PtBr, gaps, &|ms| req.zone.date_time(ms))
}

/// Returns the warning for a count, list or report that other units could change. The banner covers this unit being cut off.
pub(crate) fn other_units_warning(req: &StaffRequest) -> Option<String> {
    let gaps = Vec::from_iter(req.http.cluster_view.gaps.iter().filter(|gap| gap.kind() != GapKind::CutOff).cloned());
    Some(describe_reported_gaps(req, &gaps).join(" ")).filter(|sentences| !sentences.is_empty())
}

/// Words the gaps, adding the browsers' reports about their own unit's work. The result is empty only if no doubt is known.
pub(crate) fn describe_gaps_for_staff(req: &StaffRequest, gaps: &[Gap]) -> Vec<String> {
    let Some(gateway_client) = req.http.gateway_client() else {
        let own = gaps.iter().find(|gap| gap.kind() == GapKind::CutOff).and_then(|_| missing_work_warning(req));
        return own.map(|(_, sentence)| sentence).into_iter().chain(describe_reported_gaps(req, gaps)).collect();
    };
    let last_report = gateway_client.last_heard;
    let (own, others): (Vec<_>, Vec<_>) =
        gaps.iter().cloned().partition(|gap| gap.kind() == GapKind::SilentUnit && req.is_browser_in_unit(&gap.unit_id));
    let unwitnessed = own.iter().find(|gap| !last_report.confirms_empty_outbox(gap.since_ms)).map(|gap| {
        let since = req.zone.format_time_or_datetime(gap.since_ms);
        format!("Se alguém trabalhou sem internet nesta unidade depois de {since}, isso ainda não aparece aqui.")
    });
    // The node reports a unit as silent only after a delay, so the browser's doubt fills in until then.
    let doubt = unwitnessed.or_else(|| gateway_client.missing_work_warning().map(str::to_owned));
    last_report.warning().or(doubt).into_iter().chain(describe_reported_gaps(req, &others)).collect()
}

/// Returns the warning that this server lacks work that its unit saved through the gateway.
pub(crate) fn missing_work_warning(req: &StaffRequest) -> Option<(MissingWork, String)> {
    let cluster_view = &req.http.cluster_view;
    let missing_work = req.http.app.gateway.missing_work(cluster_view)?;
    let lacks = if missing_work == MissingWork::Certainly { "Falta" } else { "Pode faltar" };
    let since = req.zone.format_time_or_datetime(cluster_view.data_ms);
    Some((missing_work, format!("{lacks} aqui o que esta unidade salvou por meio de outra desde {since}.")))
}
