//! Copies, drills, and rows that a restore prepares.

use crate::bytes::{print_rows, printed};
use crate::world::*;
use plantao_domain::archive::*;
use plantao_domain::layout::{self, Standing};
use plantao_domain::recovery::Recovery;
use plantao_domain::rows::prefix;
use plantao_domain::*;

pub(crate) const REFUSALS: [Rejection; 2] = [Rejection::DrillUnderWay, Rejection::TooManyCopies];
const BEGIN: Command = Command::BeginDrill(BeginDrill { scenario: Scenario::Ransomware });

fn note_copy(n: u8, place: Option<&str>) -> Command {
    let content =
        place.map(|place| CopyContent { place: place.into(), period: hours(0, 1), bytes: 7, missing_chunks: 1 });
    Command::NoteCopy(NoteCopy { copy: CopyId::from_bytes(id(0x1c, n)), content })
}

fn end(number: u32, verdict: Verdict) -> Command {
    let measure = Measure {
        module: audit::Module::Agenda,
        restored: 1,
        live: 2,
        compared: 3,
        rpo_ms: 4,
        rto_ms: 5,
        is_estimated: true,
    };
    let result =
        DrillResult { verdict, finding: "tarde".into(), rpo_goal_ms: 6, rto_goal_ms: 7, measures: vec![measure] };
    Command::EndDrill(EndDrill { number, result })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![note_copy(1, Some("/media/cofre")), BEGIN, end(1, Verdict::GoalMissed)]
}

#[test]
fn one_drill_runs_at_a_time_and_its_first_result_stays() {
    let mut world = World::with_versions();
    assert_eq!(world.send_as(who(Role::Manager, None), BEGIN), rejected(Rejection::Denied));
    assert_eq!(world.send(BEGIN), confirmed(1, true));
    assert_eq!(world.send(BEGIN), rejected(Rejection::DrillUnderWay));
    assert_eq!(world.send(end(1, Verdict::Failed)), confirmed(1, true));
    assert_eq!(world.send(end(1, Verdict::Passed)), confirmed(1, false));
    assert_eq!(rows::drill(&world.rows, 1).unwrap().unwrap().verdict(time(world.now)), Some(Verdict::Failed));
    assert_eq!(world.send(BEGIN), confirmed(2, true));
    world.now += DRILL_MS_MAX + HOUR;
    assert_eq!(world.send(BEGIN), confirmed(3, true), "the node of the second one burned");
}

#[test]
fn copies_are_bounded_and_wait_for_their_format_level() {
    for command in samples() {
        assert_eq!(World::new().send(command), rejected(Rejection::LevelTooLow { needs: 3, level: 1 }));
    }
    let mut world = World::with_versions();
    for n in (1..=100).chain([1]) {
        assert_eq!(world.send(note_copy(n, Some("/d"))), confirmed(0, true));
    }
    assert_eq!(world.send(note_copy(101, Some("/d"))), rejected(Rejection::TooManyCopies));
    assert_eq!(world.send(note_copy(1, None)), confirmed(0, true));
    assert_eq!(world.send(note_copy(101, Some("/d"))), confirmed(0, true));
}

#[test]
fn a_restored_network_begins_with_any_number_and_no_old_token() {
    let mut world = crate::upgrade::network();
    // One that was removed, one that the restore before left out, and one that never was.
    for (node, incarnation) in [3, 1, 9].map(NodeId).into_iter().zip(2..) {
        world.send(Command::CreateJoinToken { token: tag(7), not_after: time(START + HOUR), keyed: true, voter: true });
        let first =
            FirstNode { node, description: node_description("novo"), next_node: NodeId(6), at: time(world.now) };
        let changes = prepare_restore(&world.rows, rows::cluster(&world.rows).unwrap().unwrap(), first).unwrap();
        world.rows.write(&changes);
        let recovery = Recovery {
            incarnation,
            kept: vec![node],
            last_term: 1,
            last_index: 1,
            dropped_voters: vec![],
            reason: tag(1),
        };
        let envelope = Envelope { via: node, ..world.envelope(Command::NoteRecovery { recovery }) };
        assert_eq!(world.apply(&envelope).outcome, confirmed(incarnation, true));
        let members =
            layout::standings(&world.rows).unwrap().into_iter().filter(|(_, standing)| *standing != Standing::Removed);
        assert_eq!(members.collect::<Vec<_>>(), [(node, Standing::Voter)]);
        assert_eq!(rows::cluster(&world.rows).unwrap().unwrap().next_node, NodeId(6.max(node.0 + 1)));
        assert_eq!(rows::join_tokens(&world.rows, 10).unwrap(), []);
    }
}

#[test]
fn formats_of_copies_and_drills_are_total_and_the_golden_ones() {
    let mut text = printed(samples(), REFUSALS.into());
    let mut world = World::with_versions();
    for command in samples() {
        assert!(matches!(world.send(command), Outcome::Confirmed { changed: true, .. }));
    }
    print_rows(&mut text, &world, |first| [prefix::ARCHIVE_COPY, prefix::DRILL].contains(&first));
    assert_eq!(text, include_str!("../archive.golden"), "the file now:\n{text}");
}
