//! Converts the state of the cluster's keys, and the steps of a key rotation that the public port accepts.

use crate::api::convert::{Checked, key_id, wire};
use crate::keys::WantedRoots;
use crate::monitoring::board::is_done_since;
use crate::monitoring::links;
use crate::monitoring::todo::has_drill_since;
use crate::privacy::exposed_people;
use plantao_domain::rotation::{Cancel, Cause, Confirm, RotationRow, Stage};
use plantao_domain::{Command, NodeId, View, layout, purge, rows};
use plantao_node_data::requests::{Draft, Requests};
use plantao_proto::public::v1;
use plantao_text::todo::STICK;

pub(super) fn confirm_draft(request: &v1::ConfirmRotationRequest) -> Checked<Draft> {
    Ok(Draft::Plain(Command::ConfirmRotation(Confirm(key_id("rotation_id", &request.rotation_id)?))))
}

pub(super) fn cancel_draft(request: &v1::CancelRotationRequest) -> Checked<Draft> {
    Ok(Draft::Plain(Command::CancelRotation(Cancel(key_id("rotation_id", &request.rotation_id)?))))
}

pub(super) fn keys(requests: &Requests) -> Checked<v1::Keys> {
    let (view, consensus) = (&**requests.state(), requests.consensus());
    let (latest, wanted) = (rows::rotation(view)?, WantedRoots::of(view)?);
    let newest = latest.as_ref().filter(|row| row.stage == Stage::Proposed).map(|row| row.root).or(wanted.current);
    let mut units = Vec::new();
    for node in layout::units(view)? {
        units.push(v1::KeyHolder {
            node_id: node.0,
            name: node_name(view, node)?,
            answers: links::answers(consensus, node.0),
            has_new_root: newest.is_some() && rows::root_held(view, node)? == newest,
        });
    }
    let epoch = rows::cluster(view)?.map_or(0, |row| row.epoch);
    Ok(v1::Keys {
        epoch,
        paper_made_ms: paper_made_ms(view, epoch)?,
        paper_checked_ms: rows::paper_checked_at(view)?.unwrap_or_default().millis(),
        paper_check_due: rows::is_paper_check_due(view, consensus.time())?,
        units,
        rotation: latest.map(|row| rotation(view, &row)).transpose()?,
        exposed_person_ids: exposed_people(view)?.iter().map(|id| wire(id.as_bytes())).collect(),
    })
}

fn rotation(view: &dyn View, row: &RotationRow) -> Checked<v1::Rotation> {
    use v1::RotationStage as Shown;
    let (stage, ended) = match row.stage {
        Stage::Proposed if !row.is_paper_typed => (Shown::AwaitsPaper, None),
        Stage::Proposed if row.confirmed_by.is_none() => (Shown::AwaitsManager, None),
        Stage::Proposed => (Shown::Waiting, None),
        Stage::Cancelled(at) => (Shown::Cancelled, Some(at)),
        Stage::Switched { at, purge: None } => (Shown::Rewrapping, Some(at)),
        Stage::Switched { at, .. } => (Shown::Done, Some(at)),
    };
    let cause = match row.cause {
        Cause::Exposed => v1::RotationCause::Exposed,
        Cause::NotExposed => v1::RotationCause::NotExposed,
        Cause::PaperLost => v1::RotationCause::PaperLost,
        Cause::StickLost => v1::RotationCause::StickLost,
    };
    let mut shown = v1::Rotation {
        id: wire(row.root.as_bytes()),
        epoch: row.epoch,
        cause: cause.into(),
        stage: stage.into(),
        proposed_ms: row.proposed_at.millis(),
        proposed_by: wire(row.proposed_by.id.as_bytes()),
        confirmed_by: row.confirmed_by.map(|manager| wire(manager.id.as_bytes())).unwrap_or_default(),
        minutes_left: row.minutes_left(view)?.unwrap_or(0),
        ended_ms: ended.map_or(0, |at| at.millis()),
        ..v1::Rotation::default()
    };
    let Stage::Switched { at, purge: number } = row.stage else { return Ok(shown) };
    for (node, _) in
        layout::standings(view)?.into_iter().filter(|(_, standing)| *standing != layout::DesiredRole::Removed)
    {
        if purge::purged(view, node)?.number < number.unwrap_or(u64::MAX) {
            shown.unpurged_nodes.push(node_name(view, node)?);
        }
    }
    for (id, copy) in rows::archive_copies(view)? {
        if copy.content.period.end >= at {
            shown.has_new_copy = true;
            continue;
        }
        // If the copy does not name its recovery key: after the first rotation, there is only one former key that it can be.
        let paper = copy.medium.as_ref().and_then(|medium| medium.paper).unwrap_or(u32::from(row.epoch == 2));
        shown.outdated.push(v1::OutdatedCopy {
            label: copy.label(id),
            paper,
            paper_made_ms: paper_made_ms(view, paper)?,
        });
        shown.outdated_copies.push(copy.content.place);
    }
    (shown.has_passed_drill, shown.stick_checked) = (has_drill_since(view, at)?, is_done_since(view, STICK, at)?);
    Ok(shown)
}

fn paper_made_ms(view: &dyn View, number: u32) -> Checked<i64> {
    Ok(rows::paper_made_at(view, number)?.map_or(0, |at| at.millis()))
}

pub(super) fn node_name(view: &dyn View, node: NodeId) -> Checked<String> {
    Ok(rows::node(view, node)?.map_or_else(|| node.to_string(), |row| row.description.name))
}
