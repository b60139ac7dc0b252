//! `plantao events`: merges the events of all nodes, one line each. With `-f` it follows them live, and reconnects.
//! Each node reports what it saw itself, so several nodes may report the same change.

use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::output::Format;
use crate::output::json;
use crate::session::Session;
use crate::time;
use crate::time::Zone;
use clap::Args;
use plantao_client::services::{EventFollower, EventItem};
use plantao_json::object;
use plantao_messages::Lang;
use plantao_proto::admin::v1::{Event, EventKind, NodeRole};
use plantao_text::{Text, text};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

/// The most events that are buffered for a slow terminal.
const BUFFERED_EVENTS_MAX: usize = 256;

#[derive(Debug, Args)]
pub(crate) struct EventsArgs {
    #[arg(long, short = 'f', help = "help-events-follow")]
    follow: bool,
    #[arg(long, value_name = "N", help = "help-events-count")]
    count: Option<u64>,
}

/// An event, and the node that reported it.
#[derive(Debug)]
struct ReportedEvent {
    reporter: String,
    reporter_id: u64,
    event: Event,
}

pub(crate) async fn run(args: EventsArgs, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let nodes = cluster.admin_nodes().to_vec();
    let mut events_left = args.count.unwrap_or(u64::MAX);
    if !args.follow {
        let mut reading = JoinSet::new();
        for node in nodes {
            reading.spawn(read_retained_events(node.stream_events(args.follow)));
        }
        let mut events = Vec::new();
        let mut silent = Vec::new();
        let mut has_answer = false;
        for (reported, lost) in reading.join_all().await {
            has_answer |= lost.is_none();
            events.extend(reported);
            silent.extend(lost);
        }
        if !has_answer {
            return Err(Failure::Connect { why: silent.into_iter().map(|(_, why)| why).next().unwrap_or_default() });
        }
        for (address, why) in silent {
            session.note(text!("health-lost", address, why));
        }
        events.sort_by_key(sort_key);
        for reported in events.iter().take(usize::try_from(events_left).unwrap_or(usize::MAX)) {
            print_event(session, reported)?;
        }
        return Ok(Exit::Done);
    }
    session.note(text!("health-following", nodes = nodes.len()));
    let (sender, mut receiver) = mpsc::channel(BUFFERED_EVENTS_MAX);
    let mut following = JoinSet::new();
    for node in nodes {
        following.spawn(forward_node_events(node.stream_events(args.follow), sender.clone()));
    }
    drop(sender);
    while events_left > 0 {
        match receiver.recv().await {
            Some(Ok(reported)) => {
                print_event(session, &reported)?;
                events_left -= 1;
            }
            Some(Err((address, why))) => session.note(text!("health-lost", address, why)),
            None => break,
        }
    }
    Ok(Exit::Done)
}

fn sort_key(reported: &ReportedEvent) -> (i64, u64, u64) {
    (reported.event.at_ms, reported.reporter_id, reported.event.sequence)
}

/// An address, and why it does not answer.
type UnreachableNode = (String, String);

/// Reads all events that one node has retained.
async fn read_retained_events(mut follower: EventFollower) -> (Vec<ReportedEvent>, Option<UnreachableNode>) {
    let mut reported = Vec::new();
    let mut lost = None;
    let (mut reporter_id, mut reporter) = (0, follower.address().to_owned());
    while let Some(next) = follower.next().await {
        match next {
            EventItem::Source(source) => (reporter_id, reporter) = (source.node_id, source.node_name),
            EventItem::Event(event) => {
                reported.push(ReportedEvent { reporter: reporter.clone(), reporter_id, event: *event })
            }
            EventItem::Lost(error) => lost = Some((follower.address().to_owned(), error_chain(&error))),
        }
    }
    (reported, lost)
}

async fn forward_node_events(
    mut follower: EventFollower,
    sender: mpsc::Sender<Result<ReportedEvent, UnreachableNode>>,
) {
    let (mut reporter_id, mut reporter) = (0, follower.address().to_owned());
    while let Some(next) = follower.next().await {
        let reported = match next {
            EventItem::Source(source) => {
                (reporter_id, reporter) = (source.node_id, source.node_name);
                continue;
            }
            EventItem::Event(event) => Ok(ReportedEvent { reporter: reporter.clone(), reporter_id, event: *event }),
            EventItem::Lost(error) => Err((follower.address().to_owned(), error_chain(&error))),
        };
        if sender.send(reported).await.is_err() {
            return;
        }
    }
}

fn print_event(session: &Session, reported: &ReportedEvent) -> Result<()> {
    session.out.write_raw(format_line(session.out.format, session.out.lang, &session.zone, reported).as_bytes())
}

/// Describes an event. `None` for a kind of event that only a newer node knows.
fn describe_event(event: &Event) -> Option<Text> {
    let (node, other) = (event.node_name.clone(), event.other_node_name.clone());
    let before = (!other.is_empty()).then(|| other.clone());
    let votes = event.role() != NodeRole::Learner;
    let code = event.code;
    let message = plantao_proto::refusal::received_text(event.text.as_ref(), &event.message);
    Some(match event.kind() {
        EventKind::Unspecified => return None,
        EventKind::Started => text!("event-started", node),
        EventKind::LeaderChanged => text!("event-leader-changed", node, before, term = event.term),
        EventKind::LeaderLost => text!("event-leader-lost", before),
        EventKind::MemberJoined => text!("event-member-joined", node, votes),
        EventKind::MemberLeft => text!("event-member-left", node),
        EventKind::MemberRole => text!("event-member-role", node, votes),
        EventKind::NodeSilent => text!("event-node-silent", node),
        EventKind::NodeBack => text!("event-node-back", node),
        EventKind::LinkCut => text!("event-link-cut", from = node, to = other),
        EventKind::LinkMended => text!("event-link-mended", from = node, to = other),
        EventKind::WarningRaised => text!("event-warning-raised", code, message),
        EventKind::WarningCleared => text!("event-warning-cleared", code, message),
        EventKind::CertificateReloaded => text!("event-certificate-reloaded", node),
        EventKind::Sealed => text!("event-sealed", node),
        EventKind::Unsealed => text!("event-unsealed", node),
        EventKind::CopiesBad => text!("event-copies-bad", node, count = event.count),
    })
}

/// The name of an event in JSON.
pub(super) const fn event_json_name(kind: EventKind) -> &'static str {
    match kind {
        EventKind::Unspecified => "unknown",
        EventKind::Started => "started",
        EventKind::LeaderChanged => "leader_changed",
        EventKind::LeaderLost => "leader_lost",
        EventKind::MemberJoined => "member_joined",
        EventKind::MemberLeft => "member_left",
        EventKind::MemberRole => "member_role",
        EventKind::NodeSilent => "node_silent",
        EventKind::NodeBack => "node_back",
        EventKind::LinkCut => "link_cut",
        EventKind::LinkMended => "link_mended",
        EventKind::WarningRaised => "warning_raised",
        EventKind::WarningCleared => "warning_cleared",
        EventKind::CertificateReloaded => "certificate_reloaded",
        EventKind::Sealed => "sealed",
        EventKind::Unsealed => "unsealed",
        EventKind::CopiesBad => "copies_bad",
    }
}

/// Formats an event as one line in every format, because a stream has no end at which a JSON document could close.
fn format_line(format: Format, lang: Lang, zone: &Zone, reported: &ReportedEvent) -> String {
    let event = &reported.event;
    if format.is_json() {
        let named = |id: u64, name: &str| (id != 0).then(|| name.to_owned());
        let role = match event.role() {
            NodeRole::Learner => Some("learner"),
            NodeRole::Voter => Some("voter"),
            _ => None,
        };
        let document = object! {
            told_by_id: u64 = reported.reporter_id,
            told_by: &str = &reported.reporter,
            sequence: u64 = event.sequence,
            at: Option<String> = time::rfc3339(event.at_ms),
            event: &str = event_json_name(event.kind()),
            node_id: Option<u64> = (event.node_id != 0).then_some(event.node_id),
            node: Option<String> = named(event.node_id, &event.node_name),
            other_node_id: Option<u64> = (event.other_node_id != 0).then_some(event.other_node_id),
            other_node: Option<String> = named(event.other_node_id, &event.other_node_name),
            term: Option<u64> = (event.term != 0).then_some(event.term),
            role: Option<&str> = role,
            code: Option<String> = (event.code != 0).then(|| format!("PLT-{:04}", event.code)),
            message: Option<&String> = (!event.message.is_empty()).then_some(&event.message),
            count: Option<u64> = (event.count != 0).then_some(event.count),
            ..json::document_header("event"),
        };
        return json::render_line(&document);
    }
    let description = describe_event(event)
        .map(|it| lang.say(it))
        .unwrap_or_else(|| format!("{} {}", event_json_name(event.kind()), event.node_name));
    let fields = [zone.format_second(event.at_ms, lang), reported.reporter.clone(), description];
    let separator = if format == Format::Tsv { "\t" } else { "  " };
    fields.map(|field| crate::output::escape::sanitize(&field)).join(separator) + "\n"
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed events for golden files: one of each kind.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, zone};

    pub(crate) fn sample_output() -> String {
        let kinds = (1..=16).filter_map(|kind| EventKind::try_from(kind).ok());
        let events: Vec<ReportedEvent> = kinds
            .zip(1..)
            .map(|(kind, sequence)| {
                let pair = matches!(
                    kind,
                    EventKind::LeaderChanged | EventKind::LeaderLost | EventKind::LinkCut | EventKind::LinkMended
                );
                let leader = matches!(kind, EventKind::LeaderChanged | EventKind::LeaderLost);
                let warning = matches!(kind, EventKind::WarningRaised | EventKind::WarningCleared);
                let member = matches!(kind, EventKind::MemberJoined | EventKind::MemberRole);
                let event = Event {
                    text: warning.then(|| (&Text::Literal("cofre\u{1b}[2J não responde".into())).into()),
                    sequence,
                    at_ms: SAMPLE_TIME_MS + 1_000 * i64::try_from(sequence).unwrap_or(0),
                    kind: kind.into(),
                    node_id: if kind == EventKind::LeaderLost { 0 } else { 2 },
                    node_name: if kind == EventKind::LeaderLost { "" } else { "jardins" }.into(),
                    other_node_id: u64::from(pair),
                    other_node_name: if pair { "centro" } else { "" }.into(),
                    term: if leader { 19 } else { 0 },
                    role: if member { NodeRole::Voter } else { NodeRole::Unspecified }.into(),
                    code: if warning { 2303 } else { 0 },
                    message: if warning { "cofre\u{1b}[2J does not answer" } else { "" }.into(),
                    count: u64::from(kind == EventKind::CopiesBad) * 2,
                };
                ReportedEvent { reporter: "jardins".into(), reporter_id: 2, event }
            })
            .collect();
        [(Format::Table, Lang::PtBr), (Format::Table, Lang::En), (Format::Tsv, Lang::En), (Format::Jsonl, Lang::PtBr)]
            .into_iter()
            .flat_map(|(format, lang)| events.iter().map(move |reported| format_line(format, lang, &zone(), reported)))
            .collect()
    }
}
