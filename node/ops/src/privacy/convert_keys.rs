//! Converts the state of the cluster's keys, and the steps of a key rotation that the public port accepts.

use crate::erasure::people_with_exposed_authenticator;
use crate::health::todo::has_successful_drill_since;
use crate::keys::WantedRootKeys;
use crate::signals::links;
use plantao_messages::todo::CA_DRIVE;
use plantao_node_clinic::grpc::convert::{ApiResult, id_to_wire, key_id};
use plantao_node_clinic::pipeline::board::is_step_done_since;
use plantao_node_clinic::pipeline::{Draft, Requests};
use plantao_node_rules::ops::purge;
use plantao_node_rules::security::rotation::{
    CancelRotation, ConfirmRotation, RotationCause, RotationRow, RotationStage,
};
use plantao_node_rules::{ActorId, Command, NodeId, View, layout, rows};
use plantao_proto::public::v1;

pub(super) fn confirm_rotation_draft(request: &v1::ConfirmRotationRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::ConfirmRotation(ConfirmRotation(key_id("rotation_id", &request.rotation_id)?))))
}

pub(super) fn cancel_rotation_draft(request: &v1::CancelRotationRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::CancelRotation(CancelRotation(key_id("rotation_id", &request.rotation_id)?))))
}

pub(super) fn key_status(requests: &Requests) -> ApiResult<v1::Keys> {
    let view = &**requests.state();
    let consensus = requests.consensus();
    let latest = rows::rotation(view)?;
    let wanted = WantedRootKeys::read(view)?;
    let newest =
        latest.as_ref().filter(|row| row.stage == RotationStage::Proposed).map(|row| row.root).or(wanted.current);
    let mut units = Vec::new();
    for node in layout::members_with_root_key(view)? {
        units.push(v1::KeyHolder {
            node_id: node.get(),
            name: node_name(view, node)?,
            answers: links::is_reachable(consensus, node.get()),
            has_new_root: newest.is_some() && rows::newest_root_key_of(view, node)? == newest,
        });
    }
    let epoch = rows::cluster(view)?.map_or(0, |row| row.epoch);
    let id_of = |person: &ActorId| id_to_wire(person.as_bytes());
    Ok(v1::Keys {
        epoch,
        paper_made_ms: recovery_key_created_ms(view, epoch)?,
        paper_checked_ms: rows::recovery_key_checked_at(view)?.unwrap_or_default().millis(),
        paper_check_due: rows::is_recovery_key_check_due(view, consensus.cluster_time())?,
        units,
        rotation: latest.map(|row| rotation_to_wire(view, &row)).transpose()?,
        exposed_person_ids: people_with_exposed_authenticator(view)?.iter().map(id_of).collect(),
    })
}

fn rotation_to_wire(view: &dyn View, row: &RotationRow) -> ApiResult<v1::Rotation> {
    use v1::RotationStage as WireStage;
    let (stage, ended) = match row.stage {
        RotationStage::Proposed if !row.is_recovery_key_typed => (WireStage::AwaitsPaper, None),
        RotationStage::Proposed if row.confirmed_by.is_none() => (WireStage::AwaitsManager, None),
        RotationStage::Proposed => (WireStage::Waiting, None),
        RotationStage::Cancelled(at) => (WireStage::Cancelled, Some(at)),
        RotationStage::Switched { at, purge: None } => (WireStage::Rewrapping, Some(at)),
        RotationStage::Switched { at, .. } => (WireStage::Done, Some(at)),
    };
    let cause = match row.cause {
        RotationCause::Exposed => v1::RotationCause::Exposed,
        RotationCause::NotExposed => v1::RotationCause::NotExposed,
        RotationCause::RecoveryKeyLost => v1::RotationCause::PaperLost,
        RotationCause::CaDriveLost => v1::RotationCause::StickLost,
    };
    let mut rotation = v1::Rotation {
        id: id_to_wire(row.root.as_bytes()),
        epoch: row.epoch,
        cause: cause.into(),
        stage: stage.into(),
        proposed_ms: row.proposed_at.millis(),
        proposed_by: id_to_wire(row.proposed_by.id.as_bytes()),
        confirmed_by: row.confirmed_by.map(|manager| id_to_wire(manager.id.as_bytes())).unwrap_or_default(),
        minutes_left: row.minutes_left(view)?.unwrap_or(0),
        ended_ms: ended.map_or(0, |at| at.millis()),
        ..v1::Rotation::default()
    };
    let RotationStage::Switched { at, purge: number } = row.stage else { return Ok(rotation) };
    for (node, _) in
        layout::effective_roles(view)?.into_iter().filter(|(_, standing)| *standing != layout::DesiredRole::Removed)
    {
        if purge::last_purge(view, node)?.number < number.unwrap_or(u64::MAX) {
            rotation.unpurged_nodes.push(node_name(view, node)?);
        }
    }
    for (id, copy) in rows::archive_copies(view)? {
        if copy.content.period.end >= at {
            rotation.has_new_copy = true;
            continue;
        }
        // If the copy does not name its recovery key: after the first rotation, there is only one former key that it can be.
        let key_number =
            copy.medium.as_ref().and_then(|medium| medium.recovery_key_number).unwrap_or(u32::from(row.epoch == 2));
        rotation.outdated.push(v1::OutdatedCopy {
            label: copy.label(id),
            paper: key_number,
            paper_made_ms: recovery_key_created_ms(view, key_number)?,
        });
        rotation.outdated_copies.push(copy.content.location);
    }
    (rotation.has_passed_drill, rotation.stick_checked) =
        (has_successful_drill_since(view, at)?, is_step_done_since(view, CA_DRIVE, at)?);
    Ok(rotation)
}

fn recovery_key_created_ms(view: &dyn View, number: u32) -> ApiResult<i64> {
    Ok(rows::recovery_key_made_at(view, number)?.map_or(0, |at| at.millis()))
}

pub(super) fn node_name(view: &dyn View, node: NodeId) -> ApiResult<String> {
    Ok(rows::node(view, node)?.map_or_else(|| node.to_string(), |row| row.description.name))
}
