//! A linearizability checker: searches for an order of the calls that agrees with every response and with real time. It uses the
//! algorithm of Wing and Gong with Lowe's memoization. A call with an unknown outcome may take effect at any time after it began,
//! or never.
//!
//! ```text
//! A  ├──write 1──┤                        order: A, C, B
//! B        ├──────read 2──────┤            B may come after C, because they overlap
//! C              ├──write 2──┤             A must come before C: it was over
//! ```

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash, Hasher};

/// The sequential specification of one object.
pub(crate) trait Specification {
    type State: Clone + Eq + Hash;
    /// A request together with its response.
    type Action;

    /// Returns the state before the first call.
    fn initial_state(&self) -> Self::State;

    /// Returns the state after `action`, or `None` if the action's response is impossible in `state`.
    fn next_state(&self, state: &Self::State, action: &Self::Action) -> Option<Self::State>;
}

/// A call on one object.
#[derive(Clone, Debug)]
pub(crate) struct TimedCall<A> {
    /// The start of the call, on the world's clock.
    pub(crate) invoked_ns: u64,
    /// The end of the call, or `None` if its outcome is unknown.
    pub(crate) returned_ns: Option<u64>,
    pub(crate) action: A,
}

/// The result of the linearizability search.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum SearchResult {
    /// A valid order of the calls exists.
    Linearizable,
    /// No valid order exists. `stuck` is the input index of the call that the longest partial order could not place.
    NotLinearizable { stuck: usize },
    /// The search reached its step limit without a result.
    Undecided,
}

/// A bit set of the calls that are placed in the current order.
#[derive(Clone, PartialEq, Eq, Hash)]
struct LinearizedCallSet {
    bits: Vec<u64>,
}

impl LinearizedCallSet {
    fn contains(&self, index: usize) -> bool {
        self.bits[index / 64] >> (index % 64) & 1 == 1
    }

    fn toggle_call(&mut self, index: usize) {
        self.bits[index / 64] ^= 1 << (index % 64);
    }
}

/// Searches for a valid order of `calls`, and gives up after `steps_max` attempts to place a call.
pub(crate) fn find_linearization<S: Specification>(
    specification: &S,
    calls: &[TimedCall<S::Action>],
    steps_max: usize,
) -> SearchResult {
    let mut order: Vec<usize> = (0..calls.len()).collect();
    order.sort_by_key(|index| (calls[*index].invoked_ns, *index));
    let sorted: Vec<&TimedCall<S::Action>> = order.iter().map(|index| &calls[*index]).collect();
    let known_count = sorted.iter().filter(|call| call.returned_ns.is_some()).count();
    let mut search = OrderSearch {
        placed: LinearizedCallSet { bits: vec![0; sorted.len().div_ceil(64)] },
        first_unplaced: 0,
        visited: HashSet::new(),
        steps: 0,
        sorted,
    };
    let mut state = specification.initial_state();
    // The placed calls in order, each with the state before that call.
    let mut path: Vec<(usize, S::State)> = Vec::new();
    let mut placed_known = 0;
    let (mut farthest, mut stuck) = (0, None);
    let mut tries = search.next_candidates();
    let mut backtrack_stack: Vec<std::vec::IntoIter<usize>> = Vec::new();
    loop {
        if placed_known == known_count {
            return SearchResult::Linearizable;
        }
        if stuck.is_none() || placed_known > farthest {
            farthest = placed_known;
            stuck = search.earliest_unplaced();
        }
        match search.linearize_next_call(specification, &state, &mut tries) {
            Some((index, next_state)) => {
                path.push((index, std::mem::replace(&mut state, next_state)));
                search.place_call(index);
                placed_known += usize::from(search.sorted[index].returned_ns.is_some());
                backtrack_stack.push(std::mem::replace(&mut tries, search.next_candidates()));
            }
            None if search.steps >= steps_max => return SearchResult::Undecided,
            None => {
                let (Some((index, previous_state)), Some(rest)) = (path.pop(), backtrack_stack.pop()) else {
                    return SearchResult::NotLinearizable { stuck: stuck.map_or(0, |index| order[index]) };
                };
                search.unplace_call(index);
                placed_known -= usize::from(search.sorted[index].returned_ns.is_some());
                (state, tries) = (previous_state, rest);
            }
        }
        if search.steps >= steps_max {
            return SearchResult::Undecided;
        }
    }
}

struct OrderSearch<'a, A> {
    /// The calls, sorted by start time.
    sorted: Vec<&'a TimedCall<A>>,
    placed: LinearizedCallSet,
    /// All calls before this index are placed.
    first_unplaced: usize,
    /// Digests of the visited pairs of placed calls and resulting state. With 128 bits, collisions are negligible.
    visited: HashSet<(u64, u64)>,
    steps: usize,
}

impl<A> OrderSearch<'_, A> {
    /// Returns the calls that may come next: those that began before any other unplaced call ended. They are sorted by end time,
    /// because the call that ended first is most likely next. Calls with an unknown outcome come last.
    fn next_candidates(&self) -> std::vec::IntoIter<usize> {
        let mut limit = u64::MAX;
        let mut candidates = Vec::new();
        for (index, call) in self.sorted.iter().enumerate().skip(self.first_unplaced) {
            if call.invoked_ns > limit {
                break;
            }
            if !self.placed.contains(index) {
                limit = limit.min(call.returned_ns.unwrap_or(u64::MAX));
                candidates.push(index);
            }
        }
        candidates.retain(|index| self.sorted[*index].invoked_ns <= limit);
        candidates.sort_by_key(|index| (self.sorted[*index].returned_ns.unwrap_or(u64::MAX), *index));
        candidates.into_iter()
    }

    fn linearize_next_call<S: Specification<Action = A>>(
        &mut self,
        specification: &S,
        state: &S::State,
        tries: &mut std::vec::IntoIter<usize>,
    ) -> Option<(usize, S::State)> {
        for index in tries {
            self.steps += 1;
            let call = self.sorted[index];
            let Some(next_state) = specification.next_state(state, &call.action) else { continue };
            // A call with an unknown outcome that changes nothing can be left out of the order.
            if call.returned_ns.is_none() && next_state == *state {
                continue;
            }
            self.placed.toggle_call(index);
            let is_new = self.visited.insert((
                search_state_digest(&self.placed, &next_state, 1),
                search_state_digest(&self.placed, &next_state, 2),
            ));
            self.placed.toggle_call(index);
            if is_new {
                return Some((index, next_state));
            }
        }
        None
    }

    fn place_call(&mut self, index: usize) {
        self.placed.toggle_call(index);
        while self.first_unplaced < self.sorted.len() && self.placed.contains(self.first_unplaced) {
            self.first_unplaced += 1;
        }
    }

    fn unplace_call(&mut self, index: usize) {
        self.placed.toggle_call(index);
        self.first_unplaced = self.first_unplaced.min(index);
    }

    /// Returns the unplaced call with a known outcome that ended first.
    fn earliest_unplaced(&self) -> Option<usize> {
        let missing = (self.first_unplaced..self.sorted.len()).filter(|index| !self.placed.contains(*index));
        missing.filter_map(|index| Some((self.sorted[index].returned_ns?, index))).min().map(|(_, index)| index)
    }
}

fn search_state_digest(placed: &LinearizedCallSet, state: &impl Hash, salt: u64) -> u64 {
    let mut hasher = DefaultHasher::new();
    (salt, placed, state).hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy, Debug)]
    enum RegisterCall {
        Write(u8),
        Read(u8),
    }
    use RegisterCall::{Read, Write};

    /// A register that begins with 0.
    struct RegisterModel;

    impl Specification for RegisterModel {
        type State = u8;
        type Action = RegisterCall;

        fn initial_state(&self) -> u8 {
            0
        }

        fn next_state(&self, state: &u8, action: &RegisterCall) -> Option<u8> {
            match *action {
                Write(value) => Some(value),
                Read(value) => (value == *state).then_some(value),
            }
        }
    }

    fn search_register(calls: &[(u64, Option<u64>, RegisterCall)]) -> SearchResult {
        let timed = |(invoked_ns, returned_ns, action): &(u64, Option<u64>, RegisterCall)| TimedCall {
            invoked_ns: *invoked_ns,
            returned_ns: *returned_ns,
            action: *action,
        };
        find_linearization(&RegisterModel, &calls.iter().map(timed).collect::<Vec<_>>(), 100_000)
    }

    fn is_linearizable(calls: &[(u64, Option<u64>, RegisterCall)]) -> bool {
        search_register(calls) == SearchResult::Linearizable
    }

    #[test]
    fn empty_history_is_linearizable() {
        assert!(is_linearizable(&[]));
    }

    #[test]
    fn read_must_see_an_earlier_write_and_may_see_a_concurrent_one() {
        let write = (10, Some(20), Write(7));
        assert!(is_linearizable(&[write, (30, Some(40), Read(7))]));
        assert_eq!(search_register(&[write, (30, Some(40), Read(0))]), SearchResult::NotLinearizable { stuck: 1 });
        assert!(
            is_linearizable(&[write, (15, Some(40), Read(0))]) && is_linearizable(&[write, (15, Some(40), Read(7))])
        );
    }

    // Models the stale read of a paused leader (etcd 20418): each response was right at some moment, but not at its own.
    #[test]
    fn overlapping_reads_must_agree_on_one_order() {
        let two = [(1, Some(9), Write(1)), (2, Some(9), Write(2)), (3, Some(4), Read(1)), (5, Some(6), Read(2))];
        assert!(is_linearizable(&[&two[..], &[(7, Some(8), Read(2))]].concat()));
        assert_eq!(
            search_register(&[&two[..], &[(7, Some(8), Read(1))]].concat()),
            SearchResult::NotLinearizable { stuck: 4 }
        );
    }

    #[test]
    fn calls_that_share_an_instant_are_concurrent() {
        assert!(is_linearizable(&[(10, Some(20), Write(7)), (20, Some(40), Read(0))]));
        assert!(!is_linearizable(&[(10, Some(20), Write(7)), (21, Some(40), Read(0))]));
    }

    #[test]
    fn unknown_write_takes_effect_at_most_once_and_only_after_it_began() {
        let unknown = (1, None, Write(1));
        assert!(is_linearizable(&[unknown, (2, Some(3), Read(0))]));
        assert!(is_linearizable(&[unknown, (2, Some(3), Read(0)), (40, Some(50), Read(1))]));
        assert!(!is_linearizable(&[unknown, (2, Some(3), Read(1)), (4, Some(5), Read(0))]));
        assert!(!is_linearizable(&[(10, None, Write(1)), (2, Some(3), Read(1))]));
        // The unknown write cannot take effect both before and after another write.
        let other = (6, Some(7), Write(2));
        let (first_read, again) = ((4, Some(5), Read(1)), (8, Some(9), Read(1)));
        assert!(!is_linearizable(&[unknown, first_read, other, again]));
    }

    #[test]
    fn two_clients_must_observe_the_same_order() {
        // The two writes are concurrent. One client saw 1 then 2, and the other saw 2 then 1.
        let writes = [(1, Some(100), Write(1)), (1, Some(100), Write(2))];
        let one = [(10, Some(20), Read(1)), (30, Some(40), Read(2))];
        let other = [(50, Some(60), Read(2)), (70, Some(80), Read(1))];
        assert!(is_linearizable(&[&writes[..], &one].concat()) && is_linearizable(&[&writes[..], &other].concat()));
        assert!(!is_linearizable(&[&writes[..], &one, &other].concat()));
    }

    // Without a step limit, the search over twenty concurrent writes that no order explains would not end in practice.
    #[test]
    fn search_stops_at_its_step_limit() {
        let mut calls: Vec<_> = (1..=20).map(|value| (1, Some(1_000), Write(value))).collect();
        calls.push((2_000, Some(2_001), Read(99)));
        assert_eq!(search_register(&calls), SearchResult::Undecided);
        calls.pop();
        assert_eq!(search_register(&calls), SearchResult::Linearizable);
    }

    // Every history that a real object produced is accepted, however its calls overlap. With one response changed, the verdict
    // must match an exhaustive search over all orders.
    #[test]
    fn search_agrees_with_exhaustive_search() {
        let mut rng = plantao_test_harness::seed::SeededRng::new(3, 1);
        let (mut yes, mut no) = (0, 0);
        for _ in 0..3_000 {
            let calls: Vec<_> = (0..5)
                .map(|_| {
                    let from = rng.next_below(12);
                    let to = from + rng.next_below(8);
                    let value = u8::try_from(rng.next_below(3)).unwrap_or(0);
                    match rng.next_below(5) {
                        0 => (from, None, Write(value)),
                        1 | 2 => (from, Some(to), Write(value)),
                        _ => (from, Some(to), Read(value)),
                    }
                })
                .collect();
            let expected = has_valid_order(&calls, 0, &mut vec![false; 5]);
            assert_eq!(is_linearizable(&calls), expected, "{calls:?}");
            if expected { yes += 1 } else { no += 1 }
        }
        assert!(yes > 300 && no > 300, "{yes} {no}");
    }

    fn has_valid_order(calls: &[(u64, Option<u64>, RegisterCall)], state: u8, placed: &mut Vec<bool>) -> bool {
        let missing = |placed: &[bool]| (0..calls.len()).filter(|index| !placed[*index]).collect::<Vec<_>>();
        let left = missing(placed);
        let ends = Vec::from_iter(left.iter().map(|index| &calls[*index]).filter_map(|(_, end, _)| *end));
        if ends.is_empty() {
            return true;
        }
        for index in left.iter().copied() {
            let (start, _, call) = &calls[index];
            let is_first = ends.iter().all(|end| end >= start);
            let next_state = if is_first { RegisterModel.next_state(&state, call) } else { None };
            if let Some(next_state) = next_state {
                placed[index] = true;
                if has_valid_order(calls, next_state, placed) {
                    return true;
                }
                placed[index] = false;
            }
        }
        false
    }
}
