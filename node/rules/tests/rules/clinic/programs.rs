//! Programs that sign in with a secret.

use crate::security::erasure::{clinic_at, manager, send_all};
use crate::world::*;
use plantao_node_rules::clinic::people::programs::ProgramStep::{Confirm, NewSecret, Register, Regrant};
use plantao_node_rules::clinic::people::programs::{
    IssueToken, ManageProgram, ProgramGrant, ProgramRow, ProgramStep, TOKEN_MS, clear_program_secrets, program,
};
use plantao_node_rules::{Command, Rejection, Role};

const WIDE: ProgramGrant =
    ProgramGrant { role: Role::Integration, unit: None, is_read_only: false, all_allergies: None };
const NARROW: ProgramGrant = ProgramGrant { role: Role::Reception, ..WIDE };

fn program_step(step: ProgramStep) -> Command {
    Command::ManageProgram(ManageProgram(person(70), step))
}

fn sign_in(secret: u8) -> Command {
    Command::IssueToken(IssueToken { program: person(70), secret: tag(secret), token: tag(9) })
}

fn program_row(world: &World) -> ProgramRow {
    program(&world.rows, person(70)).unwrap().unwrap()
}

pub(crate) fn samples() -> Vec<Command> {
    let register = Register { name: sealed("nuvem"), country: "BR".into(), grant: WIDE, secret: tag(1) };
    vec![program_step(register), program_step(Confirm(1)), sign_in(1)]
}

fn world_with_confirmed_program() -> World {
    let mut world = clinic_at(6);
    send_all(&mut world, samples());
    world
}

#[test]
fn secret_that_a_former_manager_saw_keeps_working_but_is_marked_exposed() {
    let end = |n| {
        crate::clinic::directory_and_duties::manage_person(n, plantao_node_rules::clinic::people::AccessChange::End)
    };
    let mut world = clinic_at(8);
    send_all(
        &mut world,
        samples()
            .into_iter()
            .chain([crate::clinic::directory_and_duties::invite_person(4, &[Role::Manager], &[]), end(4)]),
    );
    assert_eq!(program_row(&world).is_exposed, None, "manager 4 has not seen it");
    send_all(&mut world, [program_step(NewSecret(tag(2))), end(1), sign_in(1)]);
    assert_eq!((program_row(&world).is_exposed, program_row(&world).proposal), (Some(true), None));
    assert_eq!(world.send_as(signed_in(3, Role::Manager), program_step(NewSecret(tag(3)))), confirmed(1));
    let version = program_row(&world).version;
    send_all(&mut world, [program_step(Confirm(version))]);
    assert_eq!(program_row(&world).is_exposed, None);
}

#[test]
fn widening_a_programs_grant_needs_a_second_person_who_saw_the_proposal() {
    let mut world = world_with_confirmed_program();
    send_all(&mut world, [program_step(Regrant(NARROW)), program_step(Regrant(WIDE))]);
    assert_eq!(world.send_as(manager(), program_step(Confirm(4))), rejected(Rejection::NeedsSecondPerson));
    assert_eq!(world.send(program_step(Confirm(3))), rejected(Rejection::OtherProposal));
    for certificate in [Role::Operator, Role::Manager] {
        world.send_as(actor_with_role(certificate, None), program_step(Confirm(4)));
    }
    assert_eq!(program_row(&world).grant, NARROW);
    send_all(&mut world, [program_step(Confirm(4))]);
    assert_eq!(program_row(&world).grant, WIDE);
}

#[test]
fn narrowing_a_grant_applies_before_the_widening_is_confirmed() {
    let mut world = world_with_confirmed_program();
    send_all(
        &mut world,
        [program_step(Regrant(ProgramGrant { is_read_only: true, ..WIDE })), program_step(Regrant(NARROW))],
    );
    assert_eq!(program_row(&world).grant, ProgramGrant { is_read_only: true, ..NARROW });
    send_all(&mut world, [program_step(Confirm(4))]);
    assert_eq!(program_row(&world).grant, NARROW);
}

#[test]
fn a_token_lasts_an_hour_and_a_secret_ninety_idle_days() {
    let row = program_row(&world_with_confirmed_program());
    let after = |ms| time(row.used_at.millis() + ms);
    assert_eq!([TOKEN_MS - 1, TOKEN_MS].map(|ms| row.accepts_token(tag(9), after(ms))), [true, false]);
    assert_eq!([89, 90].map(|days| row.accepts_secret(tag(1), after(days * 86_400_000))), [true, false]);
}

#[test]
fn after_a_restore_a_program_needs_a_new_secret() {
    let mut world = world_with_confirmed_program();
    let changes = clear_program_secrets(&world.rows).unwrap();
    world.rows.write(&changes);
    assert!(program_row(&world).tokens.is_empty());
    assert_eq!(world.send(sign_in(1)), rejected(Rejection::SignInRefused));
    send_all(&mut world, [program_step(NewSecret(tag(2))), program_step(Confirm(3)), sign_in(2)]);
}
