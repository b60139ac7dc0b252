//! A request is decided once, however often and in whatever order its retries arrive.

use crate::world::*;
use plantao_node_rules::clinic::agenda::Overlap;
use plantao_node_rules::{rows, *};
use proptest::prelude::*;
use std::collections::BTreeMap;

const LIFETIME: i64 = Envelope::LIFETIME_MS;

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    /// Checks against a map that forgets nothing. Each request keeps its deadline across retries.
    #[test]
    fn retry_gets_the_first_outcome_or_expired(
        sends in prop::collection::vec((0_u8..12, 0_u8..8, 0_u8..10), 1..120),
    ) {
        let mut world = World::new();
        let mut known: BTreeMap<u8, (i64, Outcome)> = BTreeMap::new();
        let mut limits: BTreeMap<u8, i64> = BTreeMap::new();
        let mut applied_books = 0;
        for (number, other, step) in sends {
            world.now += i64::from(step) * 60_000;
            let limit = *limits.entry(number).or_insert(world.now + LIFETIME / 2);
            let content_tag = tag(if other == 0 { 2 } else { 1 });
            let content = book(number + 1, 1, slot(1, 1, 1, hours(i64::from(number % 6), i64::from(number % 6) + 1)),
                Overlap::Refuse);
            let envelope = Envelope {
                request_id: request(10_000 + u64::from(number)),
                content_tag,
                not_after: time(limit),
                ..world.envelope(content)
            };
            let applied = world.apply(&envelope);
            if world.now > limit {
                prop_assert_eq!(applied.outcome, rejected(Rejection::Expired));
                prop_assert_eq!(applied.audit.len(), 1);
            } else if let Some((first_tag, outcome)) = known.get(&number) {
                if i64::from(content_tag.to_bytes()[0]) == *first_tag {
                    prop_assert_eq!(&applied.outcome, outcome);
                    prop_assert!(applied.audit.is_empty() && applied.changes.is_empty());
                } else {
                    prop_assert_eq!(applied.outcome, rejected(Rejection::RequestIdReused));
                    prop_assert_eq!(applied.audit.len(), 1);
                }
            } else {
                applied_books += u8::from(matches!(applied.outcome, Outcome::Confirmed { changed: true, .. }));
                known.insert(number, (i64::from(content_tag.to_bytes()[0]), applied.outcome));
            }
        }
        prop_assert!(applied_books <= 6, "six slots");
    }

    /// Adding later duplicates of its envelopes to a log changes neither the objects nor the outcomes.
    #[test]
    fn duplicate_envelopes_change_nothing(
        raws in prop::collection::vec(any::<[u8; 8]>(), 1..40),
        copies in prop::collection::vec((any::<prop::sample::Index>(), 0_usize..10), 0..40),
    ) {
        let mut plain = image_world();
        let mut crowded = plain.clone();
        let log: Vec<_> = raws.into_iter().map(|raw| plain.envelope(random_mixed_command(raw))).collect();
        let mut arrivals: Vec<(usize, usize)> = (0..log.len()).map(|n| (n * 10, n)).collect();
        for (which, delay) in copies {
            let which = which.index(log.len());
            arrivals.push((which * 10 + 1 + delay * 7, which));
        }
        arrivals.sort_unstable();
        let outcomes: Vec<_> = log.iter().map(|envelope| plain.apply(envelope).outcome).collect();
        for (_, n) in arrivals {
            prop_assert_eq!(&crowded.apply(&log[n]).outcome, &outcomes[n]);
        }
        prop_assert_eq!(plain.object_rows(), crowded.object_rows());
    }
}

#[test]
fn stored_outcomes_are_deleted_a_few_at_a_time() {
    let mut world = World::new();
    let kept = |world: &World| world.rows.rows().keys().filter(|key| key[0] == rows::prefix::OUTCOME).count();
    for n in 0..200_u8 {
        world.send(change_state(1 + n % 16, 1, command::AppointmentState::Arrived));
    }
    let before = kept(&world);
    assert!(before > 200);
    world.now += LIFETIME + 1000;
    for n in 0..100 {
        let was = kept(&world);
        world.send(change_state(1, 1 + n, command::AppointmentState::Arrived));
        assert!(kept(&world) + 64 > was, "more than 64 at once");
    }
    assert!(kept(&world) <= 101 + before.saturating_sub(3 * 64), "{} of {before}", kept(&world));
    let expiries = world.rows.rows().keys().filter(|key| key[0] == rows::prefix::OUTCOME_EXPIRY).count();
    assert_eq!(expiries, kept(&world));
}

#[test]
fn retry_with_a_later_deadline_keeps_the_outcome_longer() {
    let mut world = World::new();
    let first = world.envelope(book(1, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse));
    assert_eq!(world.apply(&first).outcome, confirmed(1));
    world.now += LIFETIME - 1000;
    let later = Envelope { not_after: time(world.now + LIFETIME), proposed_at: time(world.now), ..first.clone() };
    assert_eq!(world.apply(&later).outcome, confirmed(1));
    world.now += 5000;
    for _ in 0..40 {
        world.send(change_state(9, 1, command::AppointmentState::Arrived));
    }
    let again = Envelope { proposed_at: time(world.now), ..later };
    assert_eq!(world.apply(&again).outcome, confirmed(1), "not changed: false, as a new request would get");
    let expired = Envelope { proposed_at: time(world.now), ..first };
    assert_eq!(world.apply(&expired).outcome, rejected(Rejection::Expired));
}

/// The leader's timestamps never go back. If one did, a request whose outcome was deleted could be applied again.
#[test]
fn cluster_time_never_goes_back() {
    let mut world = World::new();
    world.send(book(1, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse));
    let now = world.now;
    world.now -= HOUR;
    let envelope = world.envelope(book(2, 1, slot(1, 1, 1, hours(10, 11)), Overlap::Refuse));
    assert_eq!(world.apply(&envelope).outcome, rejected(Rejection::Expired));
    assert_eq!(rows::audit_head(&world.rows).unwrap().last_time, Some(time(now)));
}
