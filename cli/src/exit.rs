//! The table of exit codes. No other file in this crate contains an exit code's number.
//!
//! Scripts must treat a code that is not in the table as a failure.

use plantao_messages::{Lang, say};
use std::process::ExitCode;

/// How a command ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Exit {
    /// Everything was done.
    Done = 0,
    /// The command failed for a reason that the message gives.
    Failed = 1,
    /// The command line or a value is wrong, or an answer was needed and nobody could be asked.
    Usage = 2,
    /// Some items failed.
    Partial = 3,
    /// From `status --check`: the cluster works, but something needs attention.
    Degraded = 4,
    /// No quorum or no leader.
    NoLeader = 5,
    /// A precondition failed: a stale version, an unexpected leader, or a used request id.
    Refused = 6,
    /// The object does not exist, or the name is ambiguous.
    NotFound = 7,
    /// The caller's identity lacks the permission.
    Denied = 8,
    /// Copies differ, or the audit trail is broken.
    Integrity = 9,
    /// The command ran, but its goal was not met.
    GoalNotMet = 10,
    /// A slot, an id or a CPF is already taken.
    Busy = 11,
    /// No connection.
    Connect = 12,
    /// The write is saved in one node's outbox, and the cluster has not decided it yet.
    Provisional = 13,
    /// The command timed out and **the outcome is unknown**: the write may have been applied.
    Unknown = 124,
    /// Interrupted from the keyboard.
    Interrupted = 130,
}

impl Exit {
    /// Every code, in the order of the table.
    pub(crate) const ALL: [Self; 16] = [
        Self::Done,
        Self::Failed,
        Self::Usage,
        Self::Partial,
        Self::Degraded,
        Self::NoLeader,
        Self::Refused,
        Self::NotFound,
        Self::Denied,
        Self::Integrity,
        Self::GoalNotMet,
        Self::Busy,
        Self::Connect,
        Self::Provisional,
        Self::Unknown,
        Self::Interrupted,
    ];

    /// Returns the numeric exit code. A number never changes its meaning.
    pub(crate) const fn code(self) -> u8 {
        self as u8
    }

    /// Maps an error code (`PLT-nnnn`) to the exit code of a command that fails with it.
    pub(crate) fn from_error_code(code: u32) -> Self {
        match code {
            1001..=1003 | 1801..=1803 | 1502 => Self::Denied,
            1102 | 1203 | 1209 | 1210 | 1301 | 1302 | 1501 | 1601..=1607 | 1609 | 1620..=1627 | 1701 | 1703 | 1704 => {
                Self::Refused
            }
            // A check refused a switchover. Timeouts are not in this range, because there may be no leader afterwards.
            2601..=2605 | 2608..=2619 => Self::Refused,
            1721..=1723 | 1731..=1733 | 2621 | 2623 | 2624 | 2626 | 2631 | 2632 | 2641..=2644 | 2654 => Self::Refused,
            1705 | 1724 | 1741 | 2622 | 9084 => Self::Busy,
            1103 | 1702 | 1205..=1208 | 1401..=1403 | 2653 => Self::Usage,
            1201 | 1212 | 1628 | 2655 | 9083 => Self::NotFound,
            1202 | 1204 | 1211 | 1608 | 2402 | 2403 => Self::Busy,
            2104 => Self::Unknown,
            // These are the codes of findings. A hung disk (2308) and the findings with lower codes also refuse requests.
            2120..=2124 | 2301..=2307 | 2309..=2342 | 2347 | 2348 | 2350..=2354 | 2360..=2364 | 2366 => Self::Degraded,
            2371..=2377 | 2380..=2384 | 2661 | 2662 | 3101..=3104 => Self::Degraded,
            1213 | 1742 | 2346 | 2681..=2687 | 1751 | 1752 | 2671..=2675 | 9082 | 9101 => Self::Refused,
            9001..=9003 | 9005 | 9007 | 9010..=9012 | 9018 | 9029 | 9033 | 9040 | 9060 => Self::Usage,
            1820..=1822 => Self::Refused,
            9121 | 9122 => Self::Refused,
            1241..=1246 | 1761..=1764 | 1812 | 1813 | 1840 | 1841 | 1850..=1852 | 9140..=9143 => Self::Refused,
            1811 => Self::Denied,
            1901 | 1902 | 1907 => Self::Denied,
            1904..=1906 | 1908..=1910 | 9151 | 9153 => Self::Refused,
            1903 => Self::Integrity,
            1911 | 9152 | 9154 | 9155 => Self::NotFound,
            9150 => Self::GoalNotMet,
            9125 => Self::Usage,
            9126 | 9127 | 9201..=9299 | 9320..=9337 => Self::Partial,
            9303 => Self::NotFound,
            9304 => Self::Denied,
            9306..=9317 => Self::Usage,
            9006 | 9032 => Self::Interrupted,
            9008 | 9009 | 9130 => Self::NotFound,
            9013 | 9022 | 9037 | 9046 | 9047 | 9051 | 9052 | 9054 | 9090 | 9092 => Self::Refused,
            9004 | 9015 | 9041..=9045 => Self::Connect,
            9016 => Self::Denied,
            9017 | 9023 => Self::NoLeader,
            9020 | 9050 | 9053 => Self::Unknown,
            9021 | 9071..=9076 | 9091 => Self::Partial,
            9024..=9026 | 9036 | 9081 | 9086 | 9087 => Self::Integrity,
            9035 | 9049 => Self::GoalNotMet,
            // One node is temporarily unavailable. A command ends with such a code only if no other node could serve it either.
            2001..=3999 => Self::NoLeader,
            _ => Self::Failed,
        }
    }

    /// Returns the exit code's meaning as one clause, for help pages.
    pub(crate) fn meaning(self, lang: Lang) -> String {
        say!(lang, "help-exit", key = self.code())
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.code())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_exit_code_is_described_in_both_languages() {
        for exit in Exit::ALL {
            assert!(!exit.meaning(Lang::PtBr).is_empty() && !exit.meaning(Lang::En).is_empty(), "{exit:?}");
        }
    }

    /// Scripts rely on each number, so no number may have two meanings.
    #[test]
    fn exit_code_numbers_match_the_table() {
        let numbers: Vec<u8> = Exit::ALL.iter().map(|exit| exit.code()).collect();
        assert_eq!(numbers, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 124, 130]);
    }

    #[test]
    fn no_error_code_maps_to_the_success_exit_code() {
        for code in 0..10_000 {
            assert_ne!(Exit::from_error_code(code), Exit::Done, "PLT-{code:04}");
        }
        assert_eq!(Exit::from_error_code(1204), Exit::Busy);
        assert_eq!(Exit::from_error_code(1203), Exit::Refused);
    }
}
