//! The states of the locks, as `status` and `lock` print them.

use crate::output::Tone;
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::Member;
use plantao_proto::public::v1::LockState;
use plantao_text::Phrase;

/// The line of `plantao status`: the units, grouped by the state of their locks.
pub(crate) fn lock_states_line<'a>(members: impl Iterator<Item = &'a Member>, lang: Lang) -> Option<String> {
    let units: Vec<&Member> = members.filter(|member| member.keyed).collect();
    let group = |state: LockState| {
        let names: Vec<&str> =
            units.iter().filter(|unit| lock_state_of(unit) == state).map(|unit| &*unit.name).collect();
        (!names.is_empty()).then(|| format!("{} ({})", names.join(", "), lang.localize(state_word(state).0)))
    };
    let states = [LockState::Locked, LockState::OldKeysMayRemain, LockState::NotLocked];
    let groups: Vec<String> = states.into_iter().filter_map(group).collect();
    (!groups.is_empty()).then(|| say!(lang, "lock-states", groups = groups.join("; ")))
}

/// Returns the lock's state for JSON. `None` for an off-site node, which is never locked.
pub(crate) fn member_lock_state_json_name(member: &Member) -> Option<&'static str> {
    member.keyed.then(|| lock_state_json_name(lock_state_of(member)))
}

pub(crate) fn lock_state_of(member: &Member) -> LockState {
    match (member.is_locked, member.may_hold_old_keys) {
        (false, _) => LockState::NotLocked,
        (true, false) => LockState::Locked,
        (true, true) => LockState::OldKeysMayRemain,
    }
}

pub(crate) fn state_word(state: LockState) -> (Phrase, Tone) {
    match state {
        LockState::Locked => (Phrase("lock-locked-word"), Tone::Good),
        LockState::OldKeysMayRemain => (Phrase("lock-old-keys-may-remain"), Tone::Warn),
        LockState::NotLocked | LockState::Unspecified => (Phrase("lock-not-locked-word"), Tone::Warn),
    }
}

pub(crate) fn lock_state_json_name(state: LockState) -> &'static str {
    match state {
        LockState::Locked => "locked",
        LockState::OldKeysMayRemain => "old_keys_may_remain",
        LockState::NotLocked | LockState::Unspecified => "not_locked",
    }
}
