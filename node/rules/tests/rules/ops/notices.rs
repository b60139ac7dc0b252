//! Outages, incidents and the outbox.

use crate::world::*;
use plantao_node_rules::clinic::people::{AccessChange, InvitePerson, ManagePerson};
use plantao_node_rules::ops::notices::*;
use plantao_node_rules::*;

const STOPPED: bool = true;
const CUT_OFF: bool = false;

fn seconds(start: i64, end: i64) -> Interval {
    Interval { start: time(START + start * 1_000), end: time(START + end * 1_000) }
}

fn outage(node: u64, during: Interval, was_stopped: bool) -> Outage {
    Outage { node: NodeId(node), during, majority: Some(2), was_stopped }
}

fn queue_incident_notice(topic: &str, id: &str) -> Command {
    let incident =
        NoticeIncident { topic: topic.into(), title: "t".into(), since: time(START), ended: None, is_relapse: false };
    let notice =
        Some(Notice { id: id.into(), at: time(START), subject: "s".into(), body: "b".into(), ..Notice::default() });
    Command::QueueNotice(QueueNotice { seen: None, incident, notice })
}

pub(crate) fn samples() -> Vec<Command> {
    let mail = MailSettings {
        server: "smtp:587".into(),
        to: vec!["a@b".into()],
        password: Password("p".into()),
        ..MailSettings::default()
    };
    let sent = Command::NoteSent(NoteSent(time(START), "a".into()));
    vec![
        Command::SetMail(mail),
        Command::NoteOutage(outage(1, seconds(0, 2), CUT_OFF)),
        queue_incident_notice("x", "a"),
        queue_incident_notice("y", "b"),
        sent,
    ]
}

fn mail_settings(to: &[&str]) -> MailSettings {
    MailSettings {
        server: "smtp:587".into(),
        to: to.iter().map(ToString::to_string).collect(),
        ..MailSettings::default()
    }
}

fn note_served(to: &str) -> Command {
    Command::NoteServed(NoteServed(time(START), "a".into(), vec![to.into()]))
}

pub(crate) fn samples_of_level_5() -> Vec<Command> {
    vec![
        Command::SetMail(mail_settings(&["a@b", "c@d"])),
        queue_incident_notice("x", "a"),
        note_served("a@b"),
        Command::SetMail(MailSettings::default()),
    ]
}

#[test]
fn unsent_notice_records_which_recipients_have_already_been_mailed() {
    let mut world = World::at_level(5);
    for command in [
        Command::SetMail(mail_settings(&["a", "b", "c"])),
        queue_incident_notice("x", "a"),
        note_served("c"),
        note_served("a"),
        note_served("z"),
    ] {
        assert_eq!(world.send(command), confirmed(0));
    }
    assert_eq!(
        rows::unsent_notices(&world.rows).unwrap()[0].done_recipients,
        Some(vec!["a".to_owned(), "c".to_owned()])
    );
    assert_eq!(World::at_level(4).send(note_served("a")), rejected(Rejection::LevelTooLow { needs: 5, level: 4 }));
}

/// Returns the queued notices, each with its recipient, after an operator takes over a manager's login and diverts the mail.
fn notices_after_takeover(level: u32) -> Vec<(SensitiveKind, String)> {
    let mut world = World::at_level(level);
    let invite = |n, role| {
        Command::InvitePerson(InvitePerson {
            id: person(n),
            role,
            units: vec![unit(1)],
            profile: sealed("n"),
            invitation: tag(n),
            other_roles: None,
        })
    };
    let manage = |n, change| Command::ManagePerson(ManagePerson(person(n), change));
    let commands = [
        Command::SetMail(mail_settings(&["dona"])),
        Command::SetMail(MailSettings { contact: "TI".into(), ..mail_settings(&["dona"]) }),
        invite(1, Role::Manager),
        invite(2, Role::Manager),
        invite(3, Role::Reception),
        manage(3, AccessChange::End),
        manage(1, AccessChange::End),
        manage(2, AccessChange::Reset(tag(9))),
        Command::SetMail(mail_settings(&["outro"])),
    ];
    for command in commands {
        let outcome = world.send_as(actor_with_role(Role::Operator, None), command);
        assert!(matches!(outcome, Outcome::Confirmed { .. }), "{outcome:?}");
    }
    let (current, outbox) = (rows::mail_settings(&world.rows).unwrap(), rows::unsent_notices(&world.rows).unwrap());
    outbox.iter().map(|notice| (notice.change.unwrap().kind, notice.mail_settings(&current).to.concat())).collect()
}

#[test]
fn mail_settings_change_cannot_hide_a_takeover_from_former_recipients() {
    use SensitiveKind::{MailChanged, ManagerEnded, ManagerReset};
    let expected = [
        (ManagerEnded, "outro"),
        (ManagerEnded, "dona"),
        (ManagerReset, "outro"),
        (ManagerReset, "dona"),
        (MailChanged, "dona"),
    ];
    assert_eq!(notices_after_takeover(5), expected.map(|(kind, to)| (kind, to.to_owned())));
    assert_eq!(notices_after_takeover(4), [], "older programs apply the same entries");
}

#[test]
fn stored_sensitive_changes_and_their_notices_are_limited_in_number() {
    let mut world = World::at_level(5);
    for round in 0..520 {
        world.send(Command::SetMail(mail_settings(&[&round.to_string()])));
    }
    let count = |prefix| world.object_rows().iter().filter(|(key, _)| key[0] == prefix).count();
    assert_eq!([rows::prefix::NOTICE, rows::prefix::SENSITIVE_CHANGE].map(count), [500, 100]);
}

#[test]
fn two_leaders_announce_an_incident_once() {
    let mut world = World::at_level_4();
    samples().into_iter().for_each(|command| assert_eq!(world.send(command), confirmed(0)));
    assert_eq!(world.send(queue_incident_notice("x", "again")), unchanged(0));
    assert_eq!(rows::unsent_notices(&world.rows).unwrap().iter().map(|notice| &*notice.id).collect::<Vec<_>>(), ["b"]);
}

#[test]
fn twenty_link_flaps_in_an_hour_send_at_most_three_notices() {
    for down in 1..180 {
        let (mut last, mut sent) = (None, Vec::new());
        for second in 0..3 * 3_600 {
            let began = second.min(3_599) / 180 * 180;
            let Interval { start, end } = seconds(began, began + down);
            let turn = if second < began + down {
                NoticeTopicHealth::Failing { title: "", since: start }
            } else {
                NoticeTopicHealth::Healthy { since: end }
            };
            if let Some(next) = NoticeIncident::next_incident("x", last.as_ref(), turn, seconds(0, second).end, 45_000)
            {
                last = Some(next);
                sent.push(second);
            }
        }
        assert!(sent.iter().filter(|second| **second < 3_600).count() <= 3, "{down}: {sent:?}");
        assert_eq!(last.is_some_and(|last| last.ended.is_some()), down > 45, "{down}: {sent:?}");
    }
}

#[test]
fn cluster_counts_as_stopped_only_while_a_majority_cannot_confirm_reads() {
    let dead_leader =
        [outage(1, seconds(0, 500), STOPPED), outage(2, seconds(0, 2), CUT_OFF), outage(3, seconds(1, 3), CUT_OFF)];
    let cut_off = [outage(3, seconds(600, 700), CUT_OFF)];
    let restarted = [outage(2, seconds(800, 900), STOPPED)];
    let found = merge_outages(&[&dead_leader[..], &cut_off, &restarted].concat());
    assert_eq!(
        found,
        [
            WriteStoppage { during: seconds(0, 3), node: None },
            WriteStoppage { during: seconds(600, 700), node: Some(NodeId(3)) }
        ]
    );
}
