//! Outages, incidents and the outbox.

use crate::world::*;
use plantao_domain::notices::*;
use plantao_domain::*;

fn seconds(start: i64, end: i64) -> Interval {
    Interval { start: time(START + start * 1_000), end: time(START + end * 1_000) }
}

fn outage(node: u64, during: Interval, was_stopped: bool) -> Outage {
    Outage { node: NodeId(node), during, majority: Some(2), was_stopped }
}

fn announce(topic: &str, id: &str) -> Command {
    let incident =
        Incident { topic: topic.into(), title: "t".into(), since: time(START), ended: None, is_relapse: false };
    let notice = Some(Notice { id: id.into(), at: time(START), subject: "s".into(), body: "b".into() });
    Command::QueueNotice(QueueNotice { seen: None, incident, notice })
}

pub(crate) fn samples() -> Vec<Command> {
    let mail =
        Mail { server: "smtp:587".into(), to: vec!["a@b".into()], password: Password("p".into()), ..Mail::default() };
    let sent = Command::NoteSent(NoteSent(time(START), "a".into()));
    vec![
        Command::SetMail(mail),
        Command::NoteOutage(outage(1, seconds(0, 2), false)),
        announce("x", "a"),
        announce("y", "b"),
        sent,
    ]
}

#[test]
fn two_leaders_announce_an_incident_once() {
    let mut world = World::newest();
    samples().into_iter().for_each(|command| assert_eq!(world.send(command), confirmed(0, true)));
    assert_eq!(world.send(announce("x", "again")), confirmed(0, false));
    assert_eq!(rows::outbox(&world.rows).unwrap().iter().map(|notice| &*notice.id).collect::<Vec<_>>(), ["b"]);
}

#[test]
fn twenty_flaps_in_an_hour_cost_three_messages_at_most() {
    for down in 1..180 {
        let (mut last, mut sent) = (None, Vec::new());
        for second in 0..3 * 3_600 {
            let began = second.min(3_599) / 180 * 180;
            let Interval { start, end } = seconds(began, began + down);
            let turn = if second < began + down {
                Turn::Trouble { title: "", since: start }
            } else {
                Turn::Calm { since: end }
            };
            if let Some(next) = Incident::next("x", last.as_ref(), turn, seconds(0, second).end, 45_000) {
                last = Some(next);
                sent.push(second);
            }
        }
        assert!(sent.iter().filter(|second| **second < 3_600).count() <= 3, "{down}: {sent:?}");
        assert_eq!(last.is_some_and(|last| last.ended.is_some()), down > 45, "{down}: {sent:?}");
    }
}

#[test]
fn the_network_stands_only_while_a_majority_cannot_confirm() {
    let dead_leader =
        [outage(1, seconds(0, 500), true), outage(2, seconds(0, 2), false), outage(3, seconds(1, 3), false)];
    let cut_off = [outage(3, seconds(600, 700), false)];
    let restarted = [outage(2, seconds(800, 900), true)];
    let found = stoppages(&[&dead_leader[..], &cut_off, &restarted].concat());
    assert_eq!(
        found,
        [Stoppage { during: seconds(0, 3), node: None }, Stoppage { during: seconds(600, 700), node: Some(NodeId(3)) }]
    );
}
