#![allow(clippy::unwrap_used)]

use super::*;
use proptest::prelude::*;
use std::collections::BTreeMap;

const OFF_SITE: bool = true;
const ON_SITE: bool = false;

fn candidate(node: u64, site: u8, country: u8, medium: u8, is_off_site: bool) -> PlacementCandidate {
    PlacementCandidate {
        node: NodeId(node),
        site: format!("site-{site}"),
        country: if country == 0 { "BR".to_owned() } else { "PT".to_owned() },
        medium: if medium == 0 { "ssd".to_owned() } else { format!("hdd-{medium}") },
        is_off_site,
    }
}

fn clusters() -> impl Strategy<Value = Vec<PlacementCandidate>> {
    let node =
        (0..6_u8, prop_oneof![4 => Just(0_u8), 1 => Just(1)], 0..3_u8, prop_oneof![3 => Just(false), 1 => Just(true)]);
    proptest::collection::vec(node, 0..12).prop_map(|nodes| {
        let numbered = nodes.into_iter().zip(1..);
        numbered.map(|((site, country, medium, off_site), id)| candidate(id, site, country, medium, off_site)).collect()
    })
}

fn rules() -> impl Strategy<Value = PlacementRules> {
    (2..=COPIES_MAX, 0..2_usize, any::<bool>(), 1..3_usize).prop_map(|(copies, off_site_min, only_brazil, media)| {
        PlacementRules {
            copies,
            off_site_min,
            countries: if only_brazil { BTreeSet::from(["BR".to_owned()]) } else { BTreeSet::new() },
            media,
        }
    })
}

fn set_of(places: &[NodeId]) -> BTreeSet<NodeId> {
    places.iter().copied().collect()
}

/// A brute-force model that tries every set of the right size. [`place_copies`] must agree with it.
fn best_by_trying_all(
    key: &[u8],
    candidates: &[PlacementCandidate],
    rules: &PlacementRules,
) -> Option<BTreeSet<NodeId>> {
    let allowed: Vec<&PlacementCandidate> = {
        let mut allowed: Vec<_> =
            candidates.iter().filter(|c| rules.countries.is_empty() || rules.countries.contains(&c.country)).collect();
        allowed.sort_by_key(|c| (std::cmp::Reverse(rendezvous_score(key, c.node)), c.node));
        allowed
    };
    let copies = rules.copies.min(allowed.len());
    let mut best: Option<((usize, usize), Vec<usize>)> = None;
    for mask in 0_u32..1 << allowed.len() {
        if mask.count_ones() as usize != copies {
            continue;
        }
        let members: Vec<usize> = (0..allowed.len()).filter(|at| mask >> at & 1 == 1).collect();
        let count = |of: &dyn Fn(&PlacementCandidate) -> String| {
            members.iter().map(|at| of(allowed[*at])).collect::<BTreeSet<_>>().len()
        };
        let off_site = members.iter().filter(|at| allowed[**at].is_off_site).count();
        let (sites, media) = (count(&|c| c.site.clone()), count(&|c| c.medium.clone()));
        if sites < SITES_MIN || off_site < rules.off_site_min {
            continue;
        }
        let quality = (sites, media.min(rules.media));
        let better = best.as_ref().is_none_or(|(q, m)| quality > *q || quality == *q && members < *m);
        if better {
            best = Some((quality, members));
        }
    }
    best.map(|(_, members)| members.into_iter().map(|at| allowed[at].node).collect())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 600, failure_persistence: None, ..ProptestConfig::default() })]

    /// A placement satisfies every rule and no better set exists, or the error names a rule.
    #[test]
    fn placement_is_the_best_set_that_meets_every_rule(nodes in clusters(), rules in rules(), key: [u8; 16]) {
        let placed = place_copies(&key, &nodes, &rules);
        let best = best_by_trying_all(&key, &nodes, &rules);
        match placed {
            Ok(places) => {
                let countries = &rules.countries;
                let allowed = nodes.iter().filter(|c| countries.is_empty() || countries.contains(&c.country));
                prop_assert_eq!(places.len(), rules.copies.min(allowed.count()));
                prop_assert_eq!(set_of(&places).len(), places.len());
                prop_assert_eq!(Some(set_of(&places)), best);
            }
            Err(_) => prop_assert_eq!(best, None),
        }
    }

    #[test]
    fn the_order_of_candidates_does_not_matter(nodes in clusters(), rules in rules(), key: [u8; 16]) {
        let mut turned = nodes.clone();
        turned.reverse();
        prop_assert_eq!(place_copies(&key, &nodes, &rules), place_copies(&key, &turned, &rules));
    }

    #[test]
    fn removing_an_unchosen_node_does_not_change_the_placement(nodes in clusters(), rules in rules(), key: [u8; 16]) {
        let Ok(places) = place_copies(&key, &nodes, &rules) else { return Ok(()) };
        for gone in nodes.iter().filter(|c| !places.contains(&c.node)) {
            let rest: Vec<PlacementCandidate> = nodes.iter().filter(|c| c.node != gone.node).cloned().collect();
            // An unchosen node added no site or medium to the chosen set, so that set is still the best.
            prop_assert_eq!(place_copies(&key, &rest, &rules), Ok(places.clone()));
        }
    }

    #[test]
    fn added_node_either_gets_a_copy_or_leaves_the_placement_unchanged(
        nodes in clusters(), rules in rules(), key: [u8; 16], site in 0..8_u8, medium in 0..3_u8, off_site: bool,
    ) {
        let Ok(before) = place_copies(&key, &nodes, &rules) else { return Ok(()) };
        let mut more = nodes.clone();
        more.push(candidate(99, site, 0, medium, off_site));
        let after = place_copies(&key, &more, &rules).unwrap();
        prop_assert!(after == before || after.contains(&NodeId(99)), "{before:?} {after:?}");
    }
}

/// With ten equal units, two off-site nodes and 3,000 images, each unit holds an equal share. When a unit leaves, only its share
/// moves.
#[test]
fn copies_are_balanced_and_only_a_leaving_nodes_copies_move() {
    let mut nodes: Vec<PlacementCandidate> =
        (1..=10).map(|n| candidate(n, u8::try_from(n).unwrap(), 0, 0, ON_SITE)).collect();
    nodes.extend([candidate(11, 100, 0, 1, OFF_SITE), candidate(12, 101, 0, 1, OFF_SITE)]);
    let rules = PlacementRules::default();
    let images: Vec<[u8; 16]> = (0..3_000_u128).map(u128::to_be_bytes).collect();
    let mut counts: BTreeMap<NodeId, usize> = BTreeMap::new();
    let rest: Vec<PlacementCandidate> = nodes.iter().filter(|c| c.node != NodeId(4)).cloned().collect();
    let mut moved = 0;
    for image in &images {
        let before = place_copies(image, &nodes, &rules).unwrap();
        assert!(before.iter().any(|node| node.get() > 10), "no copy is off-site: {before:?}");
        before.iter().for_each(|node| *counts.entry(*node).or_default() += 1);
        let after = place_copies(image, &rest, &rules).unwrap();
        moved += set_of(&after).difference(&set_of(&before)).count();
    }
    // One copy in three is off-site, which leaves 600 for each of ten units. A unit holds slightly fewer, because some images get
    // a copy on both off-site nodes.
    for node in 1..=10 {
        let count = counts[&NodeId(node)];
        assert!((480..=660).contains(&count), "node {node} holds {count}");
    }
    let held_by_the_lost = counts[&NodeId(4)];
    assert_eq!(moved, held_by_the_lost, "each copy of the lost node moves, and no other");
}

#[test]
fn placement_error_names_the_rule_that_cannot_be_met() {
    let refusal =
        |nodes: &[PlacementCandidate], rules: &PlacementRules| place_copies(b"key", nodes, rules).unwrap_err();
    let one_site = [candidate(1, 1, 0, 0, ON_SITE), candidate(2, 1, 0, 0, OFF_SITE)];
    assert_eq!(refusal(&one_site, &PlacementRules::default()), PlacementError::TooFewSites { sites: 1 });
    let no_cellar = [candidate(1, 1, 0, 0, ON_SITE), candidate(2, 2, 0, 0, ON_SITE)];
    assert_eq!(refusal(&no_cellar, &PlacementRules::default()), PlacementError::TooFewOffSite { needed: 1, nodes: 0 });
    assert_eq!(refusal(&[], &PlacementRules::default()), PlacementError::NoCountry);
    let abroad = [candidate(1, 1, 1, 0, ON_SITE), candidate(2, 2, 1, 0, OFF_SITE)];
    let only_brazil = PlacementRules { countries: BTreeSet::from(["BR".to_owned()]), ..PlacementRules::default() };
    assert_eq!(refusal(&abroad, &only_brazil), PlacementError::NoCountry);
    assert_eq!(
        refusal(&no_cellar, &PlacementRules { copies: 1, ..PlacementRules::default() }),
        PlacementError::PlacementRules
    );
    let off_site_together =
        [candidate(1, 1, 0, 0, OFF_SITE), candidate(2, 1, 0, 0, OFF_SITE), candidate(3, 2, 0, 0, ON_SITE)];
    let both_off_site = PlacementRules { copies: 2, off_site_min: 2, ..PlacementRules::default() };
    assert_eq!(refusal(&off_site_together, &both_off_site), PlacementError::TooFewSites { sites: 1 });
}

/// In the typical cluster of two units and an off-site node, every node holds every chunk.
#[test]
fn three_nodes_get_three_copies_and_two_nodes_get_two() {
    let all = [candidate(1, 1, 0, 0, ON_SITE), candidate(2, 2, 0, 0, ON_SITE), candidate(3, 3, 0, 1, OFF_SITE)];
    assert_eq!(set_of(&place_copies(b"key", &all, &PlacementRules::default()).unwrap()).len(), 3);
    let one_down = [all[0].clone(), all[2].clone()];
    assert_eq!(
        set_of(&place_copies(b"key", &one_down, &PlacementRules::default()).unwrap()),
        BTreeSet::from([NodeId(1), NodeId(3)])
    );
}

/// The worst case within the limits: the copies cannot be spread, so the search tries every set.
#[test]
fn placement_in_the_largest_cluster_is_fast() {
    let nodes: Vec<PlacementCandidate> = (0..64).map(|n| candidate(n, u8::from(n > 60), 0, 0, n == 63)).collect();
    let rules = PlacementRules { copies: COPIES_MAX, ..PlacementRules::default() };
    // Take the fastest of many runs, because other load on the machine only adds time.
    let once = || {
        let started = std::time::Instant::now();
        let places = place_copies(b"key", &nodes, &rules).unwrap();
        assert!(places.contains(&NodeId(63)));
        started.elapsed()
    };
    let in_time = std::time::Duration::from_secs(2);
    assert!((0..20).any(|_| once() < in_time), "never within {in_time:?}");
}

/// `docs/formats.md` publishes these scores, because every node must compute the same placement.
#[test]
fn rendezvous_scores_match_the_published_vectors() {
    let score = rendezvous_score(&[0xb1; 16], NodeId(3));
    assert!(include_str!("../../../../docs/formats.md").contains(&format!("{score:016x}")), "{score:016x}");
}
