//! Converts an outbox and the open pending items to admin API messages.

use plantao_node_clinic::directory::units;
use plantao_node_clinic::map_variants;
use plantao_node_clinic::outbox::{EntrySummary, MirrorState, OutboxImportResult, OutboxRequests};
use plantao_node_clinic::pipeline::provisional::state::OutboxState;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::rows::PendingRow;
use plantao_node_rules::{ClusterTime, View, rows};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1;

/// A response lists at most this number of outbox entries, and the same number of pending items.
pub(super) const LISTED_MAX: usize = 1_000;

pub(super) fn outbox_response(requests: &Requests, node: &NodeIdentity) -> Result<v1::GetOutboxResponse, Error> {
    let report = OutboxRequests::new(requests).outbox_report()?;
    let view = &**requests.state();
    let mirror = match report.mirror {
        MirrorState::None => v1::MirrorState::Unspecified,
        MirrorState::InSync => v1::MirrorState::Whole,
        MirrorState::Failing => v1::MirrorState::Failing,
    };
    let items = rows::pending_items(view, None, None, LISTED_MAX)?;
    let links = requests.consensus().reachability();
    let members = requests.consensus().status().members;
    let may_have_work = |node| links.silent_for(node).is_some() || links.nodes_with_undelivered_work().contains(&node);
    let elsewhere = members.into_iter().filter(|one| one.member.keyed && may_have_work(one.id));
    Ok(v1::GetOutboxResponse {
        node_id: node.node.get(),
        node_name: node.name.clone(),
        unit: report.unit.map(|unit| units::unit_slug(view, unit)).transpose()?.unwrap_or_default(),
        // The off-site node has no unit, which is no fault there, so it reports `Sealed` instead.
        state: outbox_state_to_wire(if node.keyed { report.state } else { OutboxState::Sealed }).into(),
        cut_off_since_ms: report.cut_off_since.map_or(0, ClusterTime::millis),
        waiting_elsewhere: elsewhere.map(|one| one.member.name).collect(),
        until_ms: report.until.filter(|_| report.state != OutboxState::CutOffTooLong).map_or(0, ClusterTime::millis),
        requests: report.requests,
        files: report.files,
        file_bytes: report.file_bytes,
        sign_ins: report.sign_ins,
        held_files: report.held_files,
        entries: OutboxRequests::new(requests).outbox_entries(LISTED_MAX).iter().map(outbox_entry_to_wire).collect(),
        mirror: mirror.into(),
        pending: items.iter().map(|item| pending_item_to_wire(view, item)).collect::<Result<_, _>>()?,
    })
}

fn outbox_state_to_wire(state: OutboxState) -> v1::OutboxState {
    map_variants!(state, OutboxState => v1::OutboxState {
        Ready, Accepting, TurnedOff, NoUnit, Sealed, RolledBack as OldCopy, CutOffTooLong, Full,
    })
}

fn outbox_entry_to_wire(listed: &EntrySummary) -> v1::OutboxEntry {
    v1::OutboxEntry {
        position: listed.position,
        request_id: listed.request.as_bytes().to_vec().into(),
        action: listed.action.to_owned(),
        made_ms: listed.made_at.millis(),
        bytes: listed.bytes,
        held: listed.is_held,
    }
}

fn pending_item_to_wire(view: &dyn View, item: &PendingRow) -> Result<v1::PendingSummary, Error> {
    Ok(v1::PendingSummary {
        id: item.id.as_bytes().to_vec().into(),
        unit: units::unit_slug(view, item.unit)?,
        topic: item.topic.name().to_owned(),
        code: item.code,
        made_ms: item.made_at.millis(),
        last_made_ms: item.last_made_at.millis(),
        opened_ms: item.opened_at.millis(),
        count: item.count,
        node_id: item.node.get(),
    })
}

pub(super) fn import_result_to_wire(import: OutboxImportResult) -> v1::ImportOutboxResponse {
    let (result, part_name) = match import {
        OutboxImportResult::Taken => (v1::ImportResult::Taken, String::new()),
        OutboxImportResult::AlreadyWaiting => (v1::ImportResult::AlreadyWaiting, String::new()),
        OutboxImportResult::AlreadyDelivered => (v1::ImportResult::AlreadyDelivered, String::new()),
        OutboxImportResult::NeedsPart(name) => (v1::ImportResult::NeedsPart, name),
        OutboxImportResult::Unreadable => (v1::ImportResult::Unreadable, String::new()),
    };
    v1::ImportOutboxResponse { result: result.into(), part_name }
}
