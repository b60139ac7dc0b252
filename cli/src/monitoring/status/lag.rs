//! Computes the age of a member's data from the leader's response and the member's own.

use plantao_proto::admin::v1::Member;

/// The two responses are at most this far apart, so a smaller overestimate is normal under load.
const TOLERANCE_MS: u64 = 1_000;

/// A new leader overstates a member's lag while it still probes for the matching index. Returns `None` if the lag is not yet
/// known.
pub(super) fn member_lag_ms(member: &Member, own_index: u64, leader_index: u64) -> Option<u64> {
    let unnoticed = own_index.saturating_sub(member.matched_index);
    let missing = leader_index.saturating_sub(own_index);
    match member.behind_ms? {
        _ if unnoticed > 0 && missing <= 1 => Some(0),
        ms if unnoticed > missing && ms > TOLERANCE_MS => None,
        ms => Some(ms),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_lag_stays_accurate_while_a_new_leader_probes_the_member() {
        let member = Member { matched_index: 100, behind_ms: Some(25_000), ..Member::default() };
        let ages = [203, 201, 102, 100].map(|own_index| member_lag_ms(&member, own_index, 203));
        assert_eq!(ages, [Some(0), None, Some(25_000), Some(25_000)]);
    }
}
