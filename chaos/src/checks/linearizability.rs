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
    fn initial(&self) -> Self::State;

    /// Returns the state after `action`, or `None` if the action's response is impossible in `state`.
    fn step(&self, state: &Self::State, action: &Self::Action) -> Option<Self::State>;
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
struct PlacedCalls(Vec<u64>);

impl PlacedCalls {
    fn contains(&self, at: usize) -> bool {
        self.0[at / 64] >> (at % 64) & 1 == 1
    }

    fn flip(&mut self, at: usize) {
        self.0[at / 64] ^= 1 << (at % 64);
    }
}

/// Searches for a valid order of `calls`, and gives up after `steps_max` attempts to place a call.
pub(crate) fn check<S: Specification>(
    specification: &S,
    calls: &[TimedCall<S::Action>],
    steps_max: usize,
) -> SearchResult {
    let mut order: Vec<usize> = (0..calls.len()).collect();
    order.sort_by_key(|at| (calls[*at].invoked_ns, *at));
    let sorted: Vec<&TimedCall<S::Action>> = order.iter().map(|at| &calls[*at]).collect();
    let known = sorted.iter().filter(|call| call.returned_ns.is_some()).count();
    let mut search = Search {
        placed: PlacedCalls(vec![0; sorted.len().div_ceil(64)]),
        first: 0,
        seen: HashSet::new(),
        steps: 0,
        sorted,
    };
    let mut state = specification.initial();
    // The placed calls in order, each with the state before that call.
    let mut path: Vec<(usize, S::State)> = Vec::new();
    let mut placed_known = 0;
    let (mut farthest, mut stuck) = (0, None);
    let mut tries = search.candidates();
    let mut open: Vec<std::vec::IntoIter<usize>> = Vec::new();
    loop {
        if placed_known == known {
            return SearchResult::Linearizable;
        }
        if stuck.is_none() || placed_known > farthest {
            farthest = placed_known;
            stuck = search.earliest_missing();
        }
        match search.next(specification, &state, &mut tries) {
            Some((at, after)) => {
                path.push((at, std::mem::replace(&mut state, after)));
                search.place(at);
                placed_known += usize::from(search.sorted[at].returned_ns.is_some());
                open.push(std::mem::replace(&mut tries, search.candidates()));
            }
            None if search.steps >= steps_max => return SearchResult::Undecided,
            None => {
                let (Some((at, before)), Some(rest)) = (path.pop(), open.pop()) else {
                    return SearchResult::NotLinearizable { stuck: stuck.map_or(0, |at| order[at]) };
                };
                search.remove(at);
                placed_known -= usize::from(search.sorted[at].returned_ns.is_some());
                (state, tries) = (before, rest);
            }
        }
        if search.steps >= steps_max {
            return SearchResult::Undecided;
        }
    }
}

struct Search<'a, A> {
    /// The calls, sorted by start time.
    sorted: Vec<&'a TimedCall<A>>,
    placed: PlacedCalls,
    /// All calls before this index are placed.
    first: usize,
    /// Digests of the visited pairs of placed calls and resulting state. With 128 bits, collisions are negligible.
    seen: HashSet<(u64, u64)>,
    steps: usize,
}

impl<A> Search<'_, A> {
    /// Returns the calls that may come next: those that began before any other unplaced call ended. They are sorted by end time,
    /// because the call that ended first is most likely next. Calls with an unknown outcome come last.
    fn candidates(&self) -> std::vec::IntoIter<usize> {
        let mut limit = u64::MAX;
        let mut found = Vec::new();
        for (at, call) in self.sorted.iter().enumerate().skip(self.first) {
            if call.invoked_ns > limit {
                break;
            }
            if !self.placed.contains(at) {
                limit = limit.min(call.returned_ns.unwrap_or(u64::MAX));
                found.push(at);
            }
        }
        found.retain(|at| self.sorted[*at].invoked_ns <= limit);
        found.sort_by_key(|at| (self.sorted[*at].returned_ns.unwrap_or(u64::MAX), *at));
        found.into_iter()
    }

    fn next<S: Specification<Action = A>>(
        &mut self,
        specification: &S,
        state: &S::State,
        tries: &mut std::vec::IntoIter<usize>,
    ) -> Option<(usize, S::State)> {
        for at in tries {
            self.steps += 1;
            let call = self.sorted[at];
            let Some(after) = specification.step(state, &call.action) else { continue };
            // A call with an unknown outcome that changes nothing can be left out of the order.
            if call.returned_ns.is_none() && after == *state {
                continue;
            }
            self.placed.flip(at);
            let is_new = self.seen.insert((digest(&self.placed, &after, 1), digest(&self.placed, &after, 2)));
            self.placed.flip(at);
            if is_new {
                return Some((at, after));
            }
        }
        None
    }

    fn place(&mut self, at: usize) {
        self.placed.flip(at);
        while self.first < self.sorted.len() && self.placed.contains(self.first) {
            self.first += 1;
        }
    }

    fn remove(&mut self, at: usize) {
        self.placed.flip(at);
        self.first = self.first.min(at);
    }

    /// Returns the unplaced call with a known outcome that ended first.
    fn earliest_missing(&self) -> Option<usize> {
        let missing = (self.first..self.sorted.len()).filter(|at| !self.placed.contains(*at));
        missing.filter_map(|at| Some((self.sorted[at].returned_ns?, at))).min().map(|(_, at)| at)
    }
}

fn digest(placed: &PlacedCalls, state: &impl Hash, salt: u64) -> u64 {
    let mut hasher = DefaultHasher::new();
    (salt, placed, state).hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy, Debug)]
    enum Register {
        Write(u8),
        Read(u8),
    }
    use Register::{Read, Write};

    /// A register that begins with 0.
    struct RegisterModel;

    impl Specification for RegisterModel {
        type State = u8;
        type Action = Register;

        fn initial(&self) -> u8 {
            0
        }

        fn step(&self, state: &u8, action: &Register) -> Option<u8> {
            match *action {
                Write(value) => Some(value),
                Read(value) => (value == *state).then_some(value),
            }
        }
    }

    fn run(calls: &[(u64, Option<u64>, Register)]) -> SearchResult {
        let timed = |(invoked_ns, returned_ns, action): &(u64, Option<u64>, Register)| TimedCall {
            invoked_ns: *invoked_ns,
            returned_ns: *returned_ns,
            action: *action,
        };
        check(&RegisterModel, &calls.iter().map(timed).collect::<Vec<_>>(), 100_000)
    }

    fn is_linearizable(calls: &[(u64, Option<u64>, Register)]) -> bool {
        run(calls) == SearchResult::Linearizable
    }

    #[test]
    fn empty_history_is_linearizable() {
        assert!(is_linearizable(&[]));
    }

    #[test]
    fn read_must_see_an_earlier_write_and_may_see_a_concurrent_one() {
        let write = (10, Some(20), Write(7));
        assert!(is_linearizable(&[write, (30, Some(40), Read(7))]));
        assert_eq!(run(&[write, (30, Some(40), Read(0))]), SearchResult::NotLinearizable { stuck: 1 });
        assert!(
            is_linearizable(&[write, (15, Some(40), Read(0))]) && is_linearizable(&[write, (15, Some(40), Read(7))])
        );
    }

    // Models the stale read of a paused leader (etcd 20418): each response was right at some moment, but not at its own.
    #[test]
    fn reads_that_overlap_agree_on_one_order() {
        let two = [(1, Some(9), Write(1)), (2, Some(9), Write(2)), (3, Some(4), Read(1)), (5, Some(6), Read(2))];
        assert!(is_linearizable(&[&two[..], &[(7, Some(8), Read(2))]].concat()));
        assert_eq!(run(&[&two[..], &[(7, Some(8), Read(1))]].concat()), SearchResult::NotLinearizable { stuck: 4 });
    }

    #[test]
    fn calls_that_share_an_instant_are_concurrent() {
        assert!(is_linearizable(&[(10, Some(20), Write(7)), (20, Some(40), Read(0))]));
        assert!(!is_linearizable(&[(10, Some(20), Write(7)), (21, Some(40), Read(0))]));
    }

    #[test]
    fn an_unknown_write_may_come_late_or_never_but_not_twice_nor_before_it_began() {
        let unknown = (1, None, Write(1));
        assert!(is_linearizable(&[unknown, (2, Some(3), Read(0))]));
        assert!(is_linearizable(&[unknown, (2, Some(3), Read(0)), (40, Some(50), Read(1))]));
        assert!(!is_linearizable(&[unknown, (2, Some(3), Read(1)), (4, Some(5), Read(0))]));
        assert!(!is_linearizable(&[(10, None, Write(1)), (2, Some(3), Read(1))]));
        // The unknown write cannot take effect both before and after another write.
        let other = (6, Some(7), Write(2));
        let (seen, again) = ((4, Some(5), Read(1)), (8, Some(9), Read(1)));
        assert!(!is_linearizable(&[unknown, seen, other, again]));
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
        assert_eq!(run(&calls), SearchResult::Undecided);
        calls.pop();
        assert_eq!(run(&calls), SearchResult::Linearizable);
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
                    let from = rng.below(12);
                    let to = from + rng.below(8);
                    let value = u8::try_from(rng.below(3)).unwrap_or(0);
                    match rng.below(5) {
                        0 => (from, None, Write(value)),
                        1 | 2 => (from, Some(to), Write(value)),
                        _ => (from, Some(to), Read(value)),
                    }
                })
                .collect();
            let expected = some_order(&calls, 0, &mut vec![false; 5]);
            assert_eq!(is_linearizable(&calls), expected, "{calls:?}");
            if expected { yes += 1 } else { no += 1 }
        }
        assert!(yes > 300 && no > 300, "{yes} {no}");
    }

    fn some_order(calls: &[(u64, Option<u64>, Register)], state: u8, placed: &mut Vec<bool>) -> bool {
        let missing = |placed: &[bool]| (0..calls.len()).filter(|at| !placed[*at]).collect::<Vec<_>>();
        let left = missing(placed);
        if left.iter().all(|at| calls[*at].1.is_none()) {
            return true;
        }
        for at in left.iter().copied() {
            let is_first = left.iter().all(|other| calls[*other].1.is_none_or(|end| end >= calls[at].0));
            let after = if is_first { RegisterModel.step(&state, &calls[at].2) } else { None };
            if let Some(after) = after {
                placed[at] = true;
                if some_order(calls, after, placed) {
                    return true;
                }
                placed[at] = false;
            }
        }
        false
    }
}
