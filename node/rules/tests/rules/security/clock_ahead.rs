//! Expiries follow the time of day while cluster time is ten years ahead and stands still.

use crate::clinic::people::{auth_step, enrol_person, invite_person, sign_in};
use crate::world::*;
use plantao_node_rules::clinic::consents::GrantConsent;
use plantao_node_rules::clinic::images::OpenUpload;
use plantao_node_rules::clinic::people::{AuthStep, SecondFactor};
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::ops::members::{CreateJoinToken, RedeemJoinToken};
use plantao_node_rules::security::clock_ahead::NoteTimeOfDay;
use plantao_node_rules::*;

const DAY_MS: i64 = 86_400_000;
const AHEAD: i64 = START + 3_650 * DAY_MS;

fn note_time_of_day(day_ms: i64) -> Command {
    Command::NoteTimeOfDay(NoteTimeOfDay(time(day_ms)))
}

pub(crate) fn samples() -> Vec<Command> {
    vec![note_time_of_day(START + 2_000)]
}

/// Returns the error code of the rejection, or 0.
fn send_with_clock_ahead(world: &mut World, command: Command) -> u32 {
    world.now = AHEAD - 1_000;
    if let Outcome::Rejected(rejection) = world.send(command) { rejection.code() } else { 0 }
}

#[test]
fn consent_stays_valid_while_cluster_time_is_ahead() {
    let mut world = with_stores(World::at_level(6));
    let mut consent = grant_consent(7, 1, 1);
    if let Command::GrantConsent(GrantConsent { valid_until, .. }) = &mut consent {
        *valid_until = Some(time(START + 365 * DAY_MS));
    }
    assert_eq!(world.send(consent), confirmed(1));
    let upload = |n| {
        let mut command = open_upload(n, n, 1);
        if let Command::OpenUpload(OpenUpload { image, .. }) = &mut command {
            image.consent = Some(crate::world::consent(7));
        }
        command
    };
    let refused = Rejection::NoImageConsent.code();
    let story =
        [upload(1), note_time_of_day(START + DAY_MS), upload(2), note_time_of_day(START + 365 * DAY_MS), upload(3)];
    assert_eq!(story.map(|command| send_with_clock_ahead(&mut world, command)), [refused, 0, 0, 0, refused]);
}

#[test]
fn lockout_and_session_begun_under_wrong_clocks_expire_after_their_usual_time() {
    let mut world = World::at_level(6);
    for command in [invite_person(1, Role::Manager, &[]), enrol_person(1), sign_in(1, SecondFactor::Code(6))] {
        assert_eq!(send_with_clock_ahead(&mut world, command), 0);
    }
    for _ in 0..10 {
        send_with_clock_ahead(&mut world, auth_step(1, AuthStep::Fail));
    }
    let (locked, day) = (Rejection::SignInRefused.code(), START + DAY_MS);
    let story = [
        (note_time_of_day(day), 0),
        (sign_in(1, SecondFactor::Session), locked),
        (note_time_of_day(day + 15 * 60_000), 0),
        (sign_in(1, SecondFactor::Session), 0),
        (note_time_of_day(day + DAY_MS), 0),
        (sign_in(1, SecondFactor::Session), locked),
    ];
    for (line, (command, expected)) in story.into_iter().enumerate() {
        assert_eq!(send_with_clock_ahead(&mut world, command), expected, "line {line}");
    }
}

#[test]
fn emergency_access_ends_after_an_hour_by_the_time_of_day() {
    let (mut world, day) = (World::at_level(6), START + DAY_MS);
    let emergency = Command::BreakGlass(clinic::people::BreakGlass(patient(1), sealed("motivo")));
    let reader = entitled_actor(&emergency);
    let story = [
        emergency.clone(),
        note_time_of_day(day),
        emergency,
        note_time_of_day(day + 3_000_000),
        note_time_of_day(day + 3_700_000),
    ];
    let opens = story.map(|command| {
        assert_eq!(send_with_clock_ahead(&mut world, command), 0);
        clinic::people::may_open_chart(&world.rows, &reader, patient(1), time(AHEAD), DAY_MS).unwrap()
    });
    assert_eq!(opens, [true, false, true, true, false]);
}

#[test]
fn clock_ahead_drops_no_future_block_and_an_implausible_date_is_refused() {
    let (mut world, resource) = (World::at_level(6), Resource::Room(room(1)));
    let block = |n: u8| {
        let block =
            clinic::agenda::Block { id: appointment(n), during: hours(n.into(), i64::from(n) + 1), reason: sealed("") };
        Command::BlockTime(clinic::agenda::BlockTime { resource, block, remove: false, keep_bookings: None })
    };
    let story = [note_time_of_day(0), note_time_of_day(START + 60_000), block(1), block(2)];
    assert_eq!(
        story.map(|command| send_with_clock_ahead(&mut world, command)),
        [Rejection::TimeOutOfRange.code(), 0, 0, 0]
    );
    assert_eq!(clinic::agenda::overlapping_blocks(&world.rows, resource, hours(0, 9)).unwrap().len(), 2);
}

#[test]
fn join_token_keeps_its_lifetime_while_cluster_time_is_ahead() {
    let mut world = World::at_level(6);
    let token = |n| {
        Command::CreateJoinToken(CreateJoinToken {
            token: tag(n),
            not_after: time(AHEAD + HOUR),
            keyed: true,
            voter: true,
        })
    };
    let redeem =
        |n| Command::RedeemJoinToken(RedeemJoinToken { token: tag(n), node: node_description("novo"), level: Some(6) });
    let after = |ms| note_time_of_day(START + DAY_MS + ms);
    let story = [after(0), token(1), token(2), after(HOUR - 1), redeem(1), after(HOUR + 1), redeem(2)];
    let refused = Rejection::TokenRefused.code();
    assert_eq!(story.map(|command| send_with_clock_ahead(&mut world, command)), [0, 0, 0, 0, 0, 0, refused]);
}
