//! Derives events from the difference between two observations of the cluster. The functions are pure; `events` makes
//! the observations.

use plantao_text::{Phrase, Text};
use std::collections::{BTreeMap, BTreeSet};

/// The kind of an event.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum EventKind {
    /// The node began to watch.
    #[default]
    Started,
    LeaderChanged,
    LeaderLost,
    MemberJoined,
    MemberLeft,
    MemberRole,
    NodeSilent,
    NodeBack,
    LinkCut,
    LinkRestored,
    WarningRaised,
    WarningCleared,
    CertificateReloaded,
    Sealed,
    Unsealed,
    CopiesBad,
}

/// One event. Fields that do not apply to its kind are empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Event {
    pub(super) kind: EventKind,
    /// The node that the event is about.
    pub(super) node: NamedNode,
    /// The other end of a link, or the previous leader.
    pub(super) other: NamedNode,
    /// The leader's term.
    pub(super) term: u64,
    /// Whether the member is a voter after the event.
    pub(super) voter: bool,
    /// A warning's error code.
    pub(super) code: u32,
    /// A warning's text.
    pub(super) message: Text,
    /// The number of copies that were found damaged.
    pub(super) count: u64,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct NamedNode {
    pub(super) id: u64,
    pub(super) name: String,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ObservedMember {
    pub(super) name: String,
    pub(super) voter: bool,
}

/// This node's view of the cluster at one moment.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct ClusterObservation {
    /// This node's id.
    pub(super) own_node: u64,
    pub(super) term: u64,
    pub(super) leader: Option<u64>,
    /// The current leader, or else the last known one.
    pub(super) leader_last: Option<u64>,
    pub(super) members: BTreeMap<u64, ObservedMember>,
    /// Nodes that have not answered this one for some seconds.
    pub(super) silent: BTreeSet<u64>,
    /// The cut links, each as the ids of its source and destination.
    pub(super) cut: BTreeSet<(u64, u64)>,
    /// Whether this node lacks the root key. `None` on a node that never holds it.
    pub(super) sealed: Option<bool>,
    /// The number of certificate reloads.
    pub(super) certificate_reloads: u64,
    /// The number of damaged copies found since the node started.
    pub(super) bad_copies: u64,
    /// The warnings, keyed by code and by sentence without figures, because figures change every second.
    pub(super) warnings: BTreeMap<(u32, String), Text>,
    /// Code and sentence of the recent sensitive changes, by their number. Each is one event, and none has an end.
    pub(super) sensitive: BTreeMap<u64, (u32, Phrase)>,
}

impl ClusterObservation {
    fn named(&self, id: u64) -> NamedNode {
        NamedNode { id, name: self.members.get(&id).map_or_else(|| id.to_string(), |member| member.name.clone()) }
    }

    /// Returns the key that identifies a warning across observations.
    pub(super) fn warning_identity(code: u32, message: &str) -> (u32, String) {
        (code, message.chars().filter(|c| !c.is_ascii_digit()).collect())
    }
}

/// Returns the events between two observations, in a fixed order.
pub(super) fn derive_events(before: &ClusterObservation, now: &ClusterObservation) -> Vec<Event> {
    let mut events = Vec::new();
    let about = |kind, node| Event { kind, node, ..Event::default() };
    let own = |kind| about(kind, now.named(now.own_node));
    for (id, member) in &now.members {
        let kind = match before.members.get(id) {
            None => EventKind::MemberJoined,
            Some(known) if known.voter != member.voter => EventKind::MemberRole,
            Some(_) => continue,
        };
        events.push(Event { voter: member.voter, ..about(kind, now.named(*id)) });
    }
    for id in before.members.keys().filter(|id| !now.members.contains_key(id)) {
        events.push(about(EventKind::MemberLeft, before.named(*id)));
    }
    match now.leader {
        Some(leader) if now.leader != before.leader || now.term != before.term => {
            let other = before.leader_last.map(|id| before.named(id)).unwrap_or_default();
            events.push(Event { other, term: now.term, ..about(EventKind::LeaderChanged, now.named(leader)) });
        }
        None if before.leader.is_some() => {
            let other = before.leader.map(|id| before.named(id)).unwrap_or_default();
            events.push(Event { other, term: now.term, ..about(EventKind::LeaderLost, NamedNode::default()) });
        }
        _ => {}
    }
    let stays = |id: &&u64| now.members.contains_key(*id);
    events.extend(now.silent.difference(&before.silent).map(|id| about(EventKind::NodeSilent, now.named(*id))));
    let returned = before.silent.difference(&now.silent).filter(stays);
    events.extend(returned.map(|id| about(EventKind::NodeBack, now.named(*id))));
    let link = |kind, (from, to): &(u64, u64)| Event { other: now.named(*to), ..about(kind, now.named(*from)) };
    events.extend(now.cut.difference(&before.cut).map(|ends| link(EventKind::LinkCut, ends)));
    events.extend(before.cut.difference(&now.cut).map(|ends| link(EventKind::LinkRestored, ends)));
    match (before.sealed, now.sealed) {
        (Some(false), Some(true)) => events.push(own(EventKind::Sealed)),
        (Some(true), Some(false)) => events.push(own(EventKind::Unsealed)),
        _ => {}
    }
    if now.certificate_reloads > before.certificate_reloads {
        events.push(own(EventKind::CertificateReloaded));
    }
    if now.bad_copies > before.bad_copies {
        events.push(Event { count: now.bad_copies - before.bad_copies, ..own(EventKind::CopiesBad) });
    }
    let warning = |kind, code: u32, message: &Text| Event { code, message: message.clone(), ..own(kind) };
    for ((code, _), message) in now.warnings.iter().filter(|(key, _)| !before.warnings.contains_key(key)) {
        events.push(warning(EventKind::WarningRaised, *code, message));
    }
    for ((code, _), message) in before.warnings.iter().filter(|(key, _)| !now.warnings.contains_key(key)) {
        events.push(warning(EventKind::WarningCleared, *code, message));
    }
    for (_, (code, message)) in now.sensitive.iter().filter(|(number, _)| !before.sensitive.contains_key(number)) {
        events.push(warning(EventKind::WarningRaised, *code, &Text::from(*message)));
    }
    events
}

#[cfg(test)]
mod tests {
    use super::*;

    fn healthy_cluster() -> ClusterObservation {
        let voter = |name: &str| ObservedMember { name: name.to_owned(), voter: true };
        ClusterObservation {
            own_node: 1,
            term: 4,
            leader: Some(1),
            leader_last: Some(1),
            members: BTreeMap::from([(1, voter("centro")), (2, voter("jardins")), (3, voter("cofre"))]),
            sealed: Some(false),
            ..ClusterObservation::default()
        }
    }

    fn events_between(before: &ClusterObservation, now: &ClusterObservation) -> Vec<(EventKind, String, String)> {
        derive_events(before, now).into_iter().map(|event| (event.kind, event.node.name, event.other.name)).collect()
    }

    fn single_event(kind: EventKind, node: &str, other: &str) -> Vec<(EventKind, String, String)> {
        vec![(kind, node.to_owned(), other.to_owned())]
    }

    #[test]
    fn each_change_and_its_reversal_yield_one_event() {
        assert_eq!(events_between(&healthy_cluster(), &healthy_cluster()), []);
        let mut now = healthy_cluster();
        now.members.get_mut(&3).into_iter().for_each(|member| member.voter = false);
        assert_eq!(events_between(&healthy_cluster(), &now), single_event(EventKind::MemberRole, "cofre", ""));
        let mut now = healthy_cluster();
        now.members.insert(4, ObservedMember { name: "moema".to_owned(), voter: false });
        assert_eq!(events_between(&healthy_cluster(), &now), single_event(EventKind::MemberJoined, "moema", ""));
        assert_eq!(events_between(&now, &healthy_cluster()), single_event(EventKind::MemberLeft, "moema", ""));
        let mut now = healthy_cluster();
        now.silent.insert(2);
        assert_eq!(events_between(&healthy_cluster(), &now), single_event(EventKind::NodeSilent, "jardins", ""));
        assert_eq!(events_between(&now, &healthy_cluster()), single_event(EventKind::NodeBack, "jardins", ""));
        let mut now = healthy_cluster();
        now.cut.insert((1, 2));
        assert_eq!(events_between(&healthy_cluster(), &now), single_event(EventKind::LinkCut, "centro", "jardins"));
        assert_eq!(
            events_between(&now, &healthy_cluster()),
            single_event(EventKind::LinkRestored, "centro", "jardins")
        );
        let now = ClusterObservation { sealed: Some(true), ..healthy_cluster() };
        assert_eq!(events_between(&healthy_cluster(), &now), single_event(EventKind::Sealed, "centro", ""));
        assert_eq!(events_between(&now, &healthy_cluster()), single_event(EventKind::Unsealed, "centro", ""));
        let now = ClusterObservation { certificate_reloads: 1, ..healthy_cluster() };
        assert_eq!(
            events_between(&healthy_cluster(), &now),
            single_event(EventKind::CertificateReloaded, "centro", "")
        );
        let now = ClusterObservation { bad_copies: 3, ..healthy_cluster() };
        assert_eq!(events_between(&healthy_cluster(), &now), single_event(EventKind::CopiesBad, "centro", ""));
        assert_eq!(events_between(&now, &healthy_cluster()), [], "a count that fell is a new process");
    }

    #[test]
    fn leader_change_event_names_the_lost_leader() {
        let lost = ClusterObservation { leader: None, term: 5, ..healthy_cluster() };
        assert_eq!(events_between(&healthy_cluster(), &lost), single_event(EventKind::LeaderLost, "", "centro"));
        let next = ClusterObservation { leader: Some(2), leader_last: Some(2), term: 6, ..healthy_cluster() };
        assert_eq!(events_between(&lost, &next), single_event(EventKind::LeaderChanged, "jardins", "centro"));
        assert_eq!(
            events_between(&healthy_cluster(), &next),
            single_event(EventKind::LeaderChanged, "jardins", "centro")
        );
        // The same one, elected again.
        let again = ClusterObservation { term: 6, ..healthy_cluster() };
        assert_eq!(
            events_between(&healthy_cluster(), &again),
            single_event(EventKind::LeaderChanged, "centro", "centro")
        );
    }

    #[test]
    fn changed_figures_in_a_warning_raise_no_new_event() {
        let with = |message: &str| {
            let key = ClusterObservation::warning_identity(2304, message);
            ClusterObservation {
                warnings: BTreeMap::from([(key, Text::Literal(message.to_owned()))]),
                ..healthy_cluster()
            }
        };
        let (first, later) = (with("cofre is 1200 entries behind"), with("cofre is 900 entries behind"));
        assert_eq!(events_between(&healthy_cluster(), &first), single_event(EventKind::WarningRaised, "centro", ""));
        assert_eq!(events_between(&first, &later), []);
        assert_eq!(events_between(&later, &healthy_cluster()), single_event(EventKind::WarningCleared, "centro", ""));
    }
}
