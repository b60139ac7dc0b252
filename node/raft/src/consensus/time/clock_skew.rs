//! Compares this node's clock with those of the other voters, as a pure function of their offsets. Other modules use
//! the result to stamp entries, to date the node's own requests, and to decide which node may lead.

use plantao_net::time::signed_millis;
use std::time::Duration;

/// How far clocks may be apart unless configured otherwise.
pub const SKEW_MAX: Duration = Duration::from_secs(5);

/// How this node's clock compares with those of the other voters.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ClockVerdict {
    /// This node's clock agrees with a majority, or with all known clocks.
    Agrees,
    /// A majority agrees on another time. `correct_nodes` lists the nodes whose clocks show that time.
    Off { offset_ms: i64, correct_nodes: Vec<u64> },
    /// The known clocks differ, and no majority is known to agree on any time.
    Disputed { offset_ms: i64 },
}

impl ClockVerdict {
    /// Returns the correction to add to this node's clock before stamping an entry. It leads to the majority's time or, without a
    /// majority, to the slower clock: a stamp in the future would make every later request look expired until that time.
    pub(crate) fn correction_ms(&self) -> i64 {
        match self {
            Self::Agrees => 0,
            Self::Off { offset_ms, .. } => *offset_ms,
            Self::Disputed { offset_ms } => (*offset_ms).min(0),
        }
    }
}

/// Compares this node's clock with the other voters'. `offsets` holds each known voter's clock minus this node's.
pub(crate) fn compare_clocks(voters: usize, offsets: &[(u64, i64)], skew_max: Duration) -> ClockVerdict {
    let majority = voters / 2 + 1;
    let skew_ms_max = signed_millis(skew_max);
    let known_offsets: Vec<i64> = offsets.iter().map(|(_, offset)| *offset).chain([0]).collect();
    let count_agreeing = |with: i64| {
        known_offsets.iter().filter(|offset| offset.saturating_sub(with).saturating_abs() <= skew_ms_max).count()
    };
    // If fewer clocks than a majority are known, all of them must agree.
    if count_agreeing(0) >= majority.min(known_offsets.len()) {
        return ClockVerdict::Agrees;
    }
    let correct_nodes: Vec<u64> =
        offsets.iter().filter(|(_, at)| count_agreeing(*at) >= majority).map(|(id, _)| *id).collect();
    let mut reference_offsets: Vec<i64> = if correct_nodes.is_empty() {
        known_offsets
    } else {
        offsets.iter().filter(|(id, _)| correct_nodes.contains(id)).map(|(_, offset)| *offset).collect()
    };
    reference_offsets.sort_unstable();
    // Take the lower median, which is the slower of two clocks that disagree.
    let offset_ms = reference_offsets.get((reference_offsets.len() - 1) / 2).copied().unwrap_or(0);
    if correct_nodes.is_empty() {
        ClockVerdict::Disputed { offset_ms }
    } else {
        ClockVerdict::Off { offset_ms, correct_nodes }
    }
}

/// Returns how far the clock of voter `node` is from the accepted time, or `None` if the voter may lead. `offset_ms` is relative
/// to this node's clock. While the time is disputed, no clock counts as wrong.
pub(crate) fn excess_offset_ms(
    verdict: &ClockVerdict,
    node: u64,
    offset_ms: Option<i64>,
    skew_max: Duration,
) -> Option<i64> {
    let offset_ms = offset_ms?;
    let is_outside = match verdict {
        ClockVerdict::Agrees => offset_ms.saturating_abs() > signed_millis(skew_max),
        ClockVerdict::Off { correct_nodes, .. } => !correct_nodes.contains(&node),
        ClockVerdict::Disputed { .. } => false,
    };
    is_outside.then(|| offset_ms.saturating_sub(verdict.correction_ms()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_is_off_only_when_a_majority_agrees_on_another_time() {
        let compare_clocks = |voters, offsets: &[(u64, i64)]| compare_clocks(voters, offsets, SKEW_MAX);
        assert_eq!(compare_clocks(1, &[]), ClockVerdict::Agrees);
        assert_eq!(compare_clocks(3, &[(2, 4_900), (3, -4_900)]), ClockVerdict::Agrees);
        assert_eq!(compare_clocks(3, &[(2, 100), (3, 60_000)]), ClockVerdict::Agrees, "the other one is off");
        assert_eq!(compare_clocks(3, &[]), ClockVerdict::Agrees, "nobody can tell");
        assert_eq!(
            compare_clocks(3, &[(2, -60_000), (3, -61_000)]),
            ClockVerdict::Off { offset_ms: -61_000, correct_nodes: vec![2, 3] }
        );
        // Two clocks disagree and neither is a majority, so the slower clock counts.
        assert_eq!(compare_clocks(3, &[(2, -60_000)]), ClockVerdict::Disputed { offset_ms: -60_000 });
        assert_eq!(compare_clocks(3, &[(2, 60_000)]), ClockVerdict::Disputed { offset_ms: 0 });
        assert_eq!(compare_clocks(3, &[(2, 60_000), (3, -60_000)]), ClockVerdict::Disputed { offset_ms: 0 });
        // One other clock of five is no majority, but a disagreement may mean that this node's clock jumped.
        assert_eq!(compare_clocks(5, &[(2, 100)]), ClockVerdict::Agrees);
        assert_eq!(compare_clocks(5, &[(2, -60_000)]), ClockVerdict::Disputed { offset_ms: -60_000 });
        assert_eq!(compare_clocks(5, &[(2, 60_000)]), ClockVerdict::Disputed { offset_ms: 0 });
        assert_eq!(compare_clocks(2, &[(2, i64::MIN)]), ClockVerdict::Disputed { offset_ms: i64::MIN });
    }

    #[test]
    fn timestamps_follow_the_majority_of_clocks_or_else_the_slower_clock() {
        assert_eq!(ClockVerdict::Agrees.correction_ms(), 0);
        for offset_ms in [-3_600_000, 3_600_000] {
            assert_eq!(ClockVerdict::Off { offset_ms, correct_nodes: vec![2, 3] }.correction_ms(), offset_ms);
        }
        assert_eq!(ClockVerdict::Disputed { offset_ms: -60_000 }.correction_ms(), -60_000);
        assert_eq!(ClockVerdict::Disputed { offset_ms: 60_000 }.correction_ms(), 0);
    }

    #[test]
    fn voter_whose_clock_is_outside_the_tolerated_skew_may_not_lead() {
        let excess_offset_ms = |verdict: &ClockVerdict, offset| excess_offset_ms(verdict, 2, offset, SKEW_MAX);
        assert_eq!(excess_offset_ms(&ClockVerdict::Agrees, None), None, "nobody knows");
        assert_eq!(excess_offset_ms(&ClockVerdict::Agrees, Some(-5_000)), None);
        assert_eq!(excess_offset_ms(&ClockVerdict::Agrees, Some(-5_001)), Some(-5_001));
        let off =
            |correct_nodes: &[u64]| ClockVerdict::Off { offset_ms: -61_000, correct_nodes: correct_nodes.to_vec() };
        assert_eq!(excess_offset_ms(&off(&[2, 3]), Some(-61_000)), None);
        assert_eq!(excess_offset_ms(&off(&[3, 4]), Some(-1_000)), Some(60_000));
        assert_eq!(excess_offset_ms(&ClockVerdict::Disputed { offset_ms: -60_000 }, Some(90_000)), None);
    }
}
