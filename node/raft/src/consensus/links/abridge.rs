//! Shortens a message that repeats the one before it in the same call. Idle nodes send each other the same heartbeat and the
//! same Hello all day, and only their clocks move. The receiver restores the whole message, so nothing above this module can
//! tell, and every check keeps its pace.
//!
//! ```text
//! steps = by how much each clock has moved | for each unchanged link report: node, age, by how much its links have aged
//! ```
//! An abridged message has only `abridged_steps`, and the link reports that have changed.

use super::reachability::NODES_MAX;
use plantao_proto::peer::v1::{AppendRequest, AppendResponse, HelloRequest, HelloResponse, LinkReport};
use std::collections::BTreeMap;
use std::mem::{replace, take};
use tonic::Status;

/// Durations travel in whole milliseconds, so those of an unchanged report do not grow by exactly the same number.
const ROUNDING_MS: u64 = 2;

/// The clock fields of a message, which change even while the nodes are idle.
type ClockFields = [i64; 2];

/// A message that can be abridged.
pub(crate) trait Abridgeable: Clone + Default + PartialEq + Send + 'static {
    /// Replaces the clocks, and returns the previous values.
    fn swap_clocks(&mut self, clocks: ClockFields) -> ClockFields;

    fn abridged_steps(&mut self) -> &mut Vec<i64>;

    /// Replaces the link reports, and returns the previous reports.
    fn swap_links(&mut self, _links: Vec<LinkReport>) -> Vec<LinkReport> {
        Vec::new()
    }

    /// Whether the message is too large to remember. Such a message is always sent whole.
    fn is_always_whole(&self) -> bool {
        false
    }
}

/// The compression state for one direction of a call. Sender and receiver update their copies identically.
#[derive(Default)]
pub(crate) struct AbridgeState<M> {
    /// The last whole message, without its clocks and link reports.
    last: Option<M>,
    clocks: ClockFields,
    links: BTreeMap<u64, LinkReport>,
}

impl<M: Abridgeable> AbridgeState<M> {
    /// Returns the form of `message` to send: abridged if it repeats the previous message, and otherwise whole.
    pub(crate) fn abridge(&mut self, message: M) -> M {
        self.abridge_if(message, true)
    }

    /// As [`Self::abridge`], but without `may_abridge` the message stays whole, and is only remembered.
    pub(crate) fn abridge_if(&mut self, message: M, may_abridge: bool) -> M {
        if message.is_always_whole() {
            return message;
        }
        let mut rest = message.clone();
        let clocks = rest.swap_clocks([0; 2]);
        let links = rest.swap_links(Vec::new());
        if !may_abridge || self.last.as_ref() != Some(&rest) {
            self.remember_message(Some(rest), clocks, &links);
            return message;
        }
        let mut steps =
            Vec::from_iter(clocks.iter().zip(self.clocks).map(|(now, previous)| now.wrapping_sub(previous)));
        let mut changed_reports = Vec::new();
        for report in links {
            let known = self.links.get_mut(&report.node_id);
            match known.and_then(|known| Some((age_increase_ms(known, &report)?, known))) {
                Some((by_ms, known)) => {
                    advance_age(known, report.age_ms, by_ms);
                    steps.extend([report.node_id.cast_signed(), report.age_ms.cast_signed(), by_ms]);
                }
                None => changed_reports.push(report),
            }
        }
        self.remember_message(None, clocks, &changed_reports);
        let mut abridged = M::default();
        abridged.swap_links(changed_reports);
        *abridged.abridged_steps() = steps;
        abridged
    }

    /// Restores the whole message from a received message, which may be abridged.
    ///
    /// # Errors
    /// The message refers to data that this call has not carried. The call must end.
    #[allow(clippy::result_large_err)]
    pub(crate) fn restore(&mut self, mut message: M) -> Result<M, Status> {
        let steps = take(message.abridged_steps());
        if steps.is_empty() {
            let may_abridge = false;
            return Ok(self.abridge_if(message, may_abridge));
        }
        let unknown = || Status::invalid_argument("an abridged message refers to none before it");
        let (clock_steps, reports) = steps.split_first_chunk::<2>().ok_or_else(unknown)?;
        let (reports, []) = reports.as_chunks::<3>() else { return Err(unknown()) };
        let mut whole = self.last.clone().filter(|_| reports.len() <= NODES_MAX + 1).ok_or_else(unknown)?;
        let mut links = Vec::with_capacity(reports.len());
        for [node, age_ms, by_ms] in reports {
            let known = self.links.get_mut(&node.cast_unsigned()).ok_or_else(unknown)?;
            advance_age(known, age_ms.cast_unsigned(), *by_ms);
            links.push(known.clone());
        }
        let clocks = [0, 1].map(|at| self.clocks[at].wrapping_add(clock_steps[at]));
        let changed_reports = message.swap_links(Vec::new());
        self.remember_message(None, clocks, &changed_reports);
        links.extend(changed_reports);
        whole.swap_clocks(clocks);
        whole.swap_links(links);
        Ok(whole)
    }

    fn remember_message(&mut self, rest: Option<M>, clocks: ClockFields, links: &[LinkReport]) {
        (self.last, self.clocks) = (rest.or(self.last.take()), clocks);
        for report in links {
            // Bound the map, because a call lasts for months while members come and go.
            let is_large = report.peers.len().max(report.elsewhere.len()) > NODES_MAX;
            if is_large || self.links.len() > 2 * NODES_MAX {
                self.links.clear();
            } else {
                self.links.insert(report.node_id, report.clone());
            }
        }
    }
}

fn advance_age(report: &mut LinkReport, age_ms: u64, by_ms: i64) {
    report.age_ms = age_ms;
    report.peers.iter_mut().for_each(|peer| peer.lasting_ms = peer.lasting_ms.wrapping_add_signed(by_ms));
}

/// By how much the links of `known` have aged in `report`; `None` if anything else has changed.
fn age_increase_ms(known: &LinkReport, report: &LinkReport) -> Option<i64> {
    let first = known.peers.first().zip(report.peers.first());
    let by_ms = first.map_or(0, |(known, now)| now.lasting_ms.wrapping_sub(known.lasting_ms).cast_signed());
    let mut aged = known.clone();
    advance_age(&mut aged, report.age_ms, by_ms);
    for (aged, now) in aged.peers.iter_mut().zip(&report.peers) {
        if aged.lasting_ms.abs_diff(now.lasting_ms) <= ROUNDING_MS {
            aged.lasting_ms = now.lasting_ms;
        }
    }
    (aged == *report).then_some(by_ms)
}

impl Abridgeable for AppendRequest {
    fn swap_clocks(&mut self, [now_ms, steady_ms]: ClockFields) -> ClockFields {
        [replace(&mut self.now_ms, now_ms), replace(&mut self.network_ms, steady_ms)]
    }

    fn abridged_steps(&mut self) -> &mut Vec<i64> {
        &mut self.steps
    }

    fn is_always_whole(&self) -> bool {
        !self.entries.is_empty()
    }
}

impl Abridgeable for AppendResponse {
    fn swap_clocks(&mut self, [now_ms, steady_ms]: ClockFields) -> ClockFields {
        [replace(&mut self.now_ms, now_ms), replace(&mut self.network_ms, steady_ms)]
    }

    fn abridged_steps(&mut self) -> &mut Vec<i64> {
        &mut self.steps
    }
}

impl Abridgeable for HelloRequest {
    fn swap_clocks(&mut self, [_, round_trip_ms]: ClockFields) -> ClockFields {
        [0, replace(&mut self.round_trip_ms, round_trip_ms as u32).into()]
    }

    fn abridged_steps(&mut self) -> &mut Vec<i64> {
        &mut self.steps
    }

    fn swap_links(&mut self, links: Vec<LinkReport>) -> Vec<LinkReport> {
        replace(&mut self.links, links)
    }
}

impl Abridgeable for HelloResponse {
    fn swap_clocks(&mut self, [now_ms, round_trip_ms]: ClockFields) -> ClockFields {
        [replace(&mut self.now_ms, now_ms), replace(&mut self.round_trip_ms, round_trip_ms as u32).into()]
    }

    fn abridged_steps(&mut self) -> &mut Vec<i64> {
        &mut self.steps
    }

    fn swap_links(&mut self, links: Vec<LinkReport>) -> Vec<LinkReport> {
        replace(&mut self.links, links)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_proto::peer::v1::link_report::Peer;
    use proptest::collection::vec as vec_of;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use prost::Message as _;

    /// Builds a Hello response at time `second`. Each pair in `reports` is a node, and the time when its link to node 9 came up.
    fn hello(second: u64, leader_id: u64, reports: &[(u64, u64)]) -> HelloResponse {
        let report = |(node_id, since): &(u64, u64)| {
            let peer = |node_id, since| Peer {
                node_id,
                reachable: true,
                lasting_ms: (second - since) * 1_000,
                ..Peer::default()
            };
            let (peers, address) = (vec![peer(8, 0), peer(9, *since)], "centro.clinica.example:7402".to_owned());
            LinkReport { node_id: *node_id, age_ms: second % 7, peers, address, ..LinkReport::default() }
        };
        let links = reports.iter().map(report).collect();
        HelloResponse { now_ms: second.cast_signed() * 1_000, leader_id, links, ..HelloResponse::default() }
    }

    #[test]
    fn unchanged_hello_takes_only_a_few_bytes() {
        let (mut memory, reports) = (AbridgeState::default(), [(1, 0), (2, 0), (3, 0)]);
        let mut bytes = |second, may_abridge| memory.abridge_if(hello(second, 1, &reports), may_abridge).encoded_len();
        assert!(bytes(100, true) > 150 && bytes(101, true) <= 18 && bytes(102, false) > 150);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn abridged_messages_are_restored_exactly(
            messages in vec_of((0_u64..8, prop::collection::btree_map(1_u64..5, 0_u64..2, 0..5), 0..9), 1..40),
        ) {
            let (mut sender, mut receiver) = (AbridgeState::default(), AbridgeState::default());
            for (second, (leader, reports, may_abridge)) in (10..).zip(messages) {
                let sent = hello(second, leader / 7, &Vec::from_iter(reports));
                let mut received = receiver.restore(sender.abridge_if(sent.clone(), may_abridge > 0)).unwrap();
                received.links.sort_by_key(|report| report.node_id);
                prop_assert_eq!(received, sent);
            }
        }

        #[test]
        fn arbitrary_abridged_message_is_restored_or_refused(steps in vec_of(prop_oneof![0_i64..4, any::<i64>()], 1..12)) {
            let (mut receiver, message) = (AbridgeState::default(), HelloResponse { steps, ..HelloResponse::default() });
            prop_assert!(receiver.restore(message.clone()).is_err());
            receiver.restore(hello(10, 1, &[(1, 0), (2, 0)])).unwrap();
            prop_assert!(receiver.restore(message).into_iter().all(|whole| whole.leader_id == 1));
        }
    }
}
