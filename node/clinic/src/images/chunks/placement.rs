//! Chooses the nodes for an image. The candidates are the nodes with a registered store that are not leaving, and `chunks::placement` picks
//! among them.

use plantao_node_rules::clinic::images::{ChunkHolder, ChunkHolders, PLACEMENT_NODES_MAX, SITES_MIN};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::{ImageId, NodeId, Outcome, Rejection, View, layout};
use plantao_node_store::chunks::placement::{CANDIDATES_MAX, PlacementCandidate, PlacementRules, place_copies};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the nodes for an image, in ascending order. Unreachable units are skipped if that costs no copy. An off-site node
/// is never skipped, because its copy may come later. If the placement rules cannot be met, returns all nodes, and the cluster's
/// rules decide whether they are enough.
///
/// # Errors
/// The state cannot be read.
pub(crate) fn choose_nodes(
    view: &dyn View,
    image: ImageId,
    is_unreachable: impl Fn(&NodeId) -> bool,
) -> ViewResult<Vec<NodeId>> {
    let holders = ChunkHolders::read_non_leaving(view)?;
    let mut candidates = Vec::new();
    for (node, ChunkHolder { site, country, medium, off_site, .. }) in holders.by_node.into_iter().take(CANDIDATES_MAX)
    {
        candidates.push(PlacementCandidate { node, site, country, medium, is_off_site: off_site });
    }
    let here = Vec::from_iter(candidates.iter().filter(|one| one.is_off_site || !is_unreachable(&one.node)).cloned());
    let (wanted, reachable) = (pick_nodes(image, &candidates), pick_nodes(image, &here));
    Ok(if reachable.len() >= wanted.len() { reachable } else { wanted })
}

/// As [`choose_nodes`], for a file that `holder` is receiving or already has. A unit then has its own images when it is cut off.
///
/// # Errors
/// The state cannot be read.
pub(crate) fn choose_nodes_including(
    view: &dyn View,
    file: ImageId,
    holder: NodeId,
    is_unreachable: impl Fn(&NodeId) -> bool,
) -> ViewResult<Vec<NodeId>> {
    let mut nodes = choose_nodes(view, file, is_unreachable)?;
    let holders = ChunkHolders::read(view)?.by_node;
    if nodes.contains(&holder) || !holders.contains_key(&holder) {
        return Ok(nodes);
    }
    let (sites, media) = count_sites_and_media(&holders, nodes.iter());
    let is_leaving = layout::leaving_members(view)?.contains_key(&holder);
    nodes.push(holder);
    // The holder replaces a unit, unless that would lose a site or the second medium.
    let is_spare = |unit: &NodeId| {
        let (sites_left, media_left) = count_sites_and_media(&holders, nodes.iter().filter(|node| *node != unit));
        let is_other_unit = *unit != holder && holders.get(unit).is_some_and(|it| !it.off_site);
        is_other_unit && sites_left >= sites && media_left >= media
    };
    let replaced =
        nodes.iter().copied().find(is_spare).filter(|_| !is_leaving && nodes.len() > PlacementRules::default().copies);
    nodes.retain(|node| Some(*node) != replaced);
    nodes.sort_unstable();
    Ok(nodes)
}

/// Returns the nodes of `placement` that are still registered, plus further nodes until the image has enough copies. No node
/// loses its copy, because the new nodes have none yet, and because the node may be the unit that took the image.
///
/// # Errors
/// The state cannot be read.
pub(crate) fn top_up_placement(view: &dyn View, image: ImageId, placement: &[NodeId]) -> ViewResult<Vec<NodeId>> {
    let mut further = choose_nodes(view, image, |_| false)?;
    let holders = ChunkHolders::read_non_leaving(view)?.by_node;
    let copies = further.len();
    let is_off_site = |node: &NodeId| holders.get(node).is_some_and(|it| it.off_site);
    let count_sites = |nodes: &[NodeId]| {
        let (sites, _) = count_sites_and_media(&holders, nodes.iter());
        sites
    };
    let sites = count_sites(&further).min(SITES_MIN as usize);
    let mut nodes = Vec::from_iter(placement.iter().copied().filter(|node| holders.contains_key(node)));
    if !nodes.iter().any(is_off_site) {
        nodes.extend(further.iter().copied().find(is_off_site));
    }
    while nodes.len() < copies || count_sites(&nodes) < sites {
        further.retain(|node| !nodes.contains(node));
        let spread = |node: &&NodeId| count_sites_and_media(&holders, nodes.iter().chain([*node]));
        let Some(best) = further.iter().max_by_key(spread) else { break };
        nodes.push(*best);
    }
    // A node that is leaving remains a source.
    let leaving = ChunkHolders::read(view)?.filtered(|node| placement.contains(node) && !holders.contains_key(node));
    nodes.extend(leaving.by_node.into_keys());
    nodes.sort_unstable();
    Ok(nodes)
}

/// Counts the distinct sites and media of these nodes. The media count is capped at the number that the rules require.
fn count_sites_and_media<'a>(
    holders: &BTreeMap<NodeId, ChunkHolder>,
    nodes: impl Iterator<Item = &'a NodeId>,
) -> (usize, usize) {
    let (sites, media): (BTreeSet<_>, BTreeSet<_>) =
        nodes.filter_map(|node| holders.get(node)).map(|it| (&it.site, &it.medium)).unzip();
    (sites.len(), media.len().min(PlacementRules::default().media))
}

/// Whether the log refused an upload because of the nodes that were chosen for it. The rows of a node that lags still have the
/// stores of members that were removed, and lack those of members that joined.
pub(crate) fn is_placement_rejected(outcome: &Outcome) -> bool {
    use Rejection::{NoSecondSite, Unknown};
    matches!(outcome, Outcome::Rejected(NoSecondSite | Unknown { what: ObjectKind::Node | ObjectKind::Store }))
}

fn pick_nodes(image: ImageId, candidates: &[PlacementCandidate]) -> Vec<NodeId> {
    // A cluster without an off-site node still places images as well as it can, and each report shows the missing off-site copy.
    let off_site_min = usize::from(candidates.iter().any(|candidate| candidate.is_off_site));
    let rules = PlacementRules { off_site_min, ..PlacementRules::default() };
    let mut nodes = place_copies(image.as_bytes(), candidates, &rules)
        .unwrap_or_else(|_| candidates.iter().map(|candidate| candidate.node).take(PLACEMENT_NODES_MAX).collect());
    nodes.sort_unstable();
    nodes
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::images::maintenance::testing::{Rows, patient, time_at, upload};
    use plantao_node_rules::clinic::consents::GrantConsent;
    use plantao_node_rules::clinic::directory::RegisterUnit;
    use plantao_node_rules::clinic::images::OpenUpload;
    use plantao_node_rules::clinic::images::{MediaType, NewImage};
    use plantao_node_rules::clinic::patients::RegisterPatient;
    use plantao_node_rules::cluster::NodeDescription;
    use plantao_node_rules::command::{Actor, Sealed, Tag};
    use plantao_node_rules::ops::members::{CreateCluster, SucceedMember};

    use plantao_node_rules::rows::{Purpose, WrappedKey};
    use plantao_node_rules::{ActorId, ClusterId, Command, ConsentId, Envelope, KeyId, LogId, RequestId, Role, UnitId};

    fn unit_candidate(node: u64) -> PlacementCandidate {
        PlacementCandidate {
            node: NodeId(node),
            site: format!("site-{node}"),
            country: "BR".to_owned(),
            medium: "ssd".to_owned(),
            is_off_site: false,
        }
    }

    #[test]
    fn a_cluster_without_an_off_site_node_still_gets_a_placement() {
        let image = ImageId::from_bytes([7; 16]);
        let units = [1, 2].map(unit_candidate);
        assert_eq!(pick_nodes(image, &units), [NodeId(1), NodeId(2)]);
        assert_eq!(pick_nodes(image, &units[..1]), [NodeId(1)], "the rules of the cluster refuse it");
        assert!(pick_nodes(image, &[]).is_empty());
        let many =
            Vec::from_iter((1..=6).map(|node| PlacementCandidate { is_off_site: node == 6, ..unit_candidate(node) }));
        let placed = pick_nodes(image, &many);
        assert!(placed.len() == 3 && placed.contains(&NodeId(6)), "{placed:?}");
    }
    #[test]
    fn unreachable_unit_is_skipped_if_another_can_replace_it() {
        let image = ImageId::from_bytes([7; 16]);
        let with = |nodes: &[(u8, bool)]| {
            let mut rows = Rows::default();
            for (node, keyed) in nodes {
                rows.add_holder(*node, &format!("site-{node}"), *keyed);
            }
            rows.view
        };
        let four = with(&[(1, true), (2, true), (3, true), (4, false)]);
        for unreachable in (1..=3).map(NodeId) {
            let chosen = choose_nodes(&four, image, |node| *node == unreachable).unwrap();
            assert!(
                chosen.len() == 3 && !chosen.contains(&unreachable) && chosen.contains(&NodeId(4)),
                "{unreachable}: {chosen:?}"
            );
        }
        // The off-site copy may come later; it is never given up for a third one nearby.
        let chosen = choose_nodes(&four, image, |node| *node == NodeId(4)).unwrap();
        assert!(chosen.len() == 3 && chosen.contains(&NodeId(4)), "{chosen:?}");
        // Skipping the absent node would leave fewer copies, so it stays in the placement.
        let three = with(&[(1, true), (2, true), (4, false)]);
        for unreachable in [1, 2, 4].map(NodeId) {
            assert_eq!(choose_nodes(&three, image, |node| *node == unreachable).unwrap(), [1, 2, 4].map(NodeId));
        }
    }

    #[test]
    fn placement_includes_the_receiving_node_and_an_off_site_node() {
        let mut rows = Rows::default();
        for node in 1..=6 {
            rows.add_holder(node, &format!("site-{node}"), node != 6);
        }
        for holder in (1..=5).map(NodeId) {
            let chosen = choose_nodes_including(&rows.view, ImageId::from_bytes([7; 16]), holder, |_| false).unwrap();
            assert!(chosen.len() == 3 && chosen.contains(&holder) && chosen.contains(&NodeId(6)), "{chosen:?}");
        }
    }

    #[test]
    fn new_off_site_node_does_not_displace_a_unit() {
        let mut rows = Rows::default();
        for node in 1..=6 {
            rows.add_holder(node, &format!("site-{node}"), node != 6);
        }
        for (one, other) in (1..=5).flat_map(|one| (one + 1..=5).map(move |other| (one, other))) {
            let completed =
                top_up_placement(&rows.view, ImageId::from_bytes([7; 16]), &[one, other, 9].map(NodeId)).unwrap();
            assert_eq!(completed, [one, other, 6].map(NodeId));
        }
    }

    /// 2026-11-23T12:00:00Z.
    const NOW: i64 = 1_795_435_200_000;

    /// Applies a command as a node would. `number` identifies the request.
    fn apply_command(rows: &mut Rows, number: u8, role: Role, command: Command) -> Outcome {
        let envelope = Envelope {
            request_id: RequestId::from_bytes([number; 16]),
            content_tag: Tag([0; 32]),
            actor: Actor { id: ActorId::from_bytes([9; 16]), role, unit: None, via_program: None },
            via: NodeId(1),
            not_after: time_at(NOW + Envelope::LIFETIME_MS),
            proposed_at: time_at(NOW),
            command,
        };
        let applied =
            plantao_node_rules::apply(&rows.view, LogId { term: 1, index: number.into() }, &envelope).unwrap();
        rows.view.write(&applied.changes);
        applied.outcome
    }

    /// A clinic with one patient, and three nodes that store images.
    fn clinic_rows() -> Rows {
        let (sealed, unit) = (|| Sealed(vec![1]), UnitId::from_bytes([1; 16]));
        let key = |n: u8| WrappedKey { key_id: KeyId::from_bytes([n; 16]), epoch: 1, frame: sealed() };
        let first_node = NodeDescription {
            name: "centro".to_owned(),
            site: "site-1".to_owned(),
            country: "BR".to_owned(),
            medium: "ssd".to_owned(),
            peer_address: "127.0.0.1:1".to_owned(),
            keyed: true,
            voter: true,
        };
        let create = Command::CreateCluster(CreateCluster {
            cluster_id: ClusterId::from_bytes([1; 16]),
            name: "rede".to_owned(),
            recovery_slot: sealed(),
            epoch_key: sealed(),
            search_key: key(1),
            tag_key: key(2),
            first_node,
            level: None,
        });
        let grant = Command::GrantConsent(GrantConsent {
            consent: ConsentId::from_bytes([1; 16]),
            patient: patient(1),
            unit,
            purposes: vec![Purpose::ClinicalImages],
            valid_from: time_at(NOW),
            valid_until: None,
            content: sealed(),
        });
        let (tokens, content) = (vec![Tag([1; 32])], sealed());
        let register =
            Command::RegisterPatient(RegisterPatient { patient: patient(1), unit, key: key(4), tokens, content });
        let unit =
            Command::RegisterUnit(RegisterUnit { unit, slug: "centro".to_owned(), key: key(3), content: sealed() });
        let mut rows = Rows::default();
        for (number, role, command) in [
            (1, Role::Node, create),
            (2, Role::Manager, unit),
            (3, Role::Clinician, register),
            (4, Role::Clinician, grant),
        ] {
            let outcome = apply_command(&mut rows, number, role, command);
            assert!(matches!(outcome, Outcome::Confirmed { changed: true, .. }), "{number}: {outcome:?}");
        }
        for (node, keyed) in [(1, true), (2, true), (3, false)] {
            rows.add_holder(node, &format!("site-{node}"), keyed);
        }
        rows
    }

    fn open_upload_command(placement: &[NodeId]) -> Command {
        let image = NewImage {
            image: ImageId::from_bytes([7; 16]),
            patient: Some(patient(1)),
            unit: UnitId::from_bytes([1; 16]),
            visit: None,
            consent: Some(ConsentId::from_bytes([1; 16])),
            kind: "before".to_owned(),
            media_type: MediaType::Jpeg,
            bytes: 1,
            taken_at: time_at(NOW),
            content: Sealed(vec![1]),
            tokens: None,
        };
        Command::OpenUpload(OpenUpload { upload: upload(1), image, placement: placement.to_vec(), lease_ms: 60_000 })
    }

    /// Node 2 has rejoined as node 4, and the node that receives the upload has not applied that yet.
    #[test]
    fn upload_is_placed_again_if_a_chosen_node_was_replaced() {
        let image = ImageId::from_bytes([7; 16]);
        let lagging = clinic_rows();
        let mut log = lagging.clone();
        log.add_unit(4, "site-2");
        let succeed = Command::SucceedMember(SucceedMember { old: NodeId(2), new: NodeId(4), keep_old: false });
        assert!(matches!(apply_command(&mut log, 5, Role::Node, succeed), Outcome::Confirmed { changed: true, .. }));

        let outdated = choose_nodes(&lagging.view, image, |_| false).unwrap();
        assert_eq!(outdated, [1, 2, 3].map(NodeId));
        let refused = apply_command(&mut log, 6, Role::Clinician, open_upload_command(&outdated));
        assert!(is_placement_rejected(&refused), "{refused:?}");
        let chosen = choose_nodes(&log.view, image, |_| false).unwrap();
        assert_eq!(chosen, [1, 3, 4].map(NodeId));
        assert_eq!(
            apply_command(&mut log, 6, Role::Clinician, open_upload_command(&chosen)),
            refused,
            "the request has its answer"
        );
        for (number, changed) in [(7, true), (8, false)] {
            let opened = apply_command(&mut log, number, Role::Clinician, open_upload_command(&chosen));
            assert_eq!(opened, Outcome::Confirmed { version: 0, changed, node: None });
        }
        assert!(!is_placement_rejected(&Outcome::Rejected(Rejection::TooManyUploads)));
    }
}
