//! Converts an outbox and the open pending items to admin API messages.

use crate::about::About;
use crate::monitoring::units;
use plantao_domain::rows::{self, PendingRow};
use plantao_domain::{ClusterTime, View};
use plantao_node_data::requests::outbox::{Imported, Listed, Mirror, State};
use plantao_node_data::requests::{Error, Requests};
use plantao_proto::admin::v1;

/// A response lists at most this number of outbox entries, and the same number of pending items.
pub(super) const LISTED_MAX: usize = 1_000;

pub(super) fn outbox(requests: &Requests, about: &About) -> Result<v1::GetOutboxResponse, Error> {
    let (report, view) = (requests.outbox_report()?, &**requests.state());
    let mirror = match report.mirror {
        Mirror::None => v1::MirrorState::Unspecified,
        Mirror::Whole => v1::MirrorState::Whole,
        Mirror::Failing => v1::MirrorState::Failing,
    };
    let items = rows::pending_items(view, None, None, LISTED_MAX)?;
    let (links, members) = (requests.consensus().reachability(), requests.consensus().status().members);
    let may_have_work = |node| links.silent_for(node).is_some() || links.with_undelivered().contains(&node);
    let elsewhere = members.into_iter().filter(|one| one.member.keyed && may_have_work(one.id));
    Ok(v1::GetOutboxResponse {
        node_id: about.node.node.0,
        node_name: about.node.name.clone(),
        unit: report.unit.map(|unit| units::slug(view, unit)).transpose()?.unwrap_or_default(),
        // The off-site node has no unit, which is no fault there, so it reports `Sealed` instead.
        state: state(if about.node.keyed { report.state } else { State::Sealed }).into(),
        cut_off_since_ms: report.cut_off_since.map_or(0, ClusterTime::millis),
        waiting_elsewhere: elsewhere.map(|one| one.member.name).collect(),
        until_ms: report.until.filter(|_| report.state != State::CutOffTooLong).map_or(0, ClusterTime::millis),
        requests: report.requests,
        files: report.files,
        file_bytes: report.file_bytes,
        sign_ins: report.sign_ins,
        held_files: report.held_files,
        entries: requests.outbox_entries(LISTED_MAX).iter().map(entry).collect(),
        mirror: mirror.into(),
        pending: items.iter().map(|item| pending(view, item)).collect::<Result<_, _>>()?,
    })
}

fn state(state: State) -> v1::OutboxState {
    match state {
        State::Ready => v1::OutboxState::Ready,
        State::Accepting => v1::OutboxState::Accepting,
        State::TurnedOff => v1::OutboxState::TurnedOff,
        State::NoUnit => v1::OutboxState::NoUnit,
        State::Sealed => v1::OutboxState::Sealed,
        State::OldCopy => v1::OutboxState::OldCopy,
        State::CutOffTooLong => v1::OutboxState::CutOffTooLong,
        State::Full => v1::OutboxState::Full,
    }
}

fn entry(listed: &Listed) -> v1::OutboxEntry {
    v1::OutboxEntry {
        position: listed.position,
        request_id: listed.request.as_bytes().to_vec().into(),
        action: listed.action.to_owned(),
        made_ms: listed.made_at.millis(),
        bytes: listed.bytes,
        held: listed.is_held,
    }
}

fn pending(view: &dyn View, item: &PendingRow) -> Result<v1::PendingSummary, Error> {
    Ok(v1::PendingSummary {
        id: item.id.as_bytes().to_vec().into(),
        unit: units::slug(view, item.unit)?,
        topic: item.topic.name().to_owned(),
        code: item.code,
        made_ms: item.made_at.millis(),
        last_made_ms: item.last_made_at.millis(),
        opened_ms: item.opened_at.millis(),
        count: item.count,
        node_id: item.node.0,
    })
}

pub(super) fn imported(imported: Imported) -> v1::ImportOutboxResponse {
    let (result, part_name) = match imported {
        Imported::Taken => (v1::ImportResult::Taken, String::new()),
        Imported::AlreadyWaiting => (v1::ImportResult::AlreadyWaiting, String::new()),
        Imported::AlreadyDelivered => (v1::ImportResult::AlreadyDelivered, String::new()),
        Imported::NeedsPart(name) => (v1::ImportResult::NeedsPart, name),
        Imported::Unreadable => (v1::ImportResult::Unreadable, String::new()),
    };
    v1::ImportOutboxResponse { result: result.into(), part_name }
}
