//! Explains why an agenda or a chart may be incomplete. A node reports the gaps, unaware of whether the reader uses the gateway.

use crate::door::MissingWork;
use crate::visit::StaffRequest;
use plantao_client::readable::gap_sentences;
use plantao_proto::public::v1::{Gap, GapKind};
use plantao_text::Lang;

/// Words all gaps as the node reports them. Lists of accesses need all: a server with no changes may still hold unreported reads.
pub(crate) fn as_reported(visit: &StaffRequest, gaps: &[Gap]) -> Vec<String> {
    gap_sentences(Lang::PtBr, gaps, &|ms| visit.zone.moment(ms))
}

/// Returns the warning for a count, list or report that other units could change. The banner covers this unit being cut off.
pub(crate) fn of_other_units(visit: &StaffRequest) -> Option<String> {
    let gaps = Vec::from_iter(visit.call.sight.gaps.iter().filter(|gap| gap.kind() != GapKind::CutOff).cloned());
    Some(as_reported(visit, &gaps).join(" ")).filter(|sentences| !sentences.is_empty())
}

/// Words the gaps, adding the browsers' reports about their own unit's work. The result is empty only if no doubt is known.
pub(crate) fn for_staff(visit: &StaffRequest, gaps: &[Gap]) -> Vec<String> {
    let Some(through) = visit.call.through() else {
        let own = gaps.iter().find(|gap| gap.kind() == GapKind::CutOff).and_then(|_| work_elsewhere(visit));
        return own.map(|(_, sentence)| sentence).into_iter().chain(as_reported(visit, gaps)).collect();
    };
    let heard = through.last_heard;
    let (own, others): (Vec<_>, Vec<_>) =
        gaps.iter().cloned().partition(|gap| gap.kind() == GapKind::SilentUnit && visit.is_home(&gap.unit_id));
    let unwitnessed = own.iter().find(|gap| !heard.stopped_empty(gap.since_ms)).map(|gap| {
        let since = visit.zone.recent_moment(gap.since_ms);
        format!("Se alguém trabalhou sem internet nesta unidade depois de {since}, isso ainda não aparece aqui.")
    });
    // The node reports a unit as silent only after a delay, so the browser's doubt fills in until then.
    let doubt = unwitnessed.or_else(|| through.doubt().map(str::to_owned));
    heard.warning().or(doubt).into_iter().chain(as_reported(visit, &others)).collect()
}

/// Returns the warning that this server lacks work that its unit saved through the gateway.
pub(crate) fn work_elsewhere(visit: &StaffRequest) -> Option<(MissingWork, String)> {
    let sight = &visit.call.sight;
    let elsewhere = visit.call.app.door.work_elsewhere(sight)?;
    let lacks = if elsewhere == MissingWork::Certainly { "Falta" } else { "Pode faltar" };
    let since = visit.zone.recent_moment(sight.data_ms);
    Some((elsewhere, format!("{lacks} aqui o que esta unidade salvou por meio de outra desde {since}.")))
}
