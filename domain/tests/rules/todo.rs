//! Accepted risks, and steps that an operator has ticked off.

use crate::world::*;
use plantao_domain::todo::{Decision, SettleTodo, done_at, remark, remarks};
use plantao_domain::*;

fn settle(id: &str, decision: Option<Decision>) -> Command {
    Command::SettleTodo(SettleTodo { id: id.into(), decision })
}

fn accept(id: &str, reason: &str) -> Command {
    settle(id, Some(Decision::Accepted(reason.into())))
}

pub(crate) fn samples() -> Vec<Command> {
    vec![accept("d12-hub", "CGNAT"), settle("stick", Some(Decision::Done))]
}

#[test]
fn an_acceptance_needs_a_reason_and_ends_after_a_year_while_a_step_stays_done() {
    let mut world = World::begun_at(6);
    assert_eq!(world.send(accept("d12-hub", " ")), rejected(Rejection::ReasonMissing));
    samples().into_iter().for_each(|command| drop(world.send(command)));
    let row = remark(&world.rows, "d12-hub").unwrap().unwrap();
    let reason_after = |days: i64| row.acceptance(time(row.at.millis() + days * 86_400_000)).map(|(reason, _)| reason);
    assert_eq!([364, 365].map(reason_after), [Some("CGNAT"), None]);
    assert_eq!(["d12-hub", "stick"].map(|id| done_at(&world.rows, id).unwrap().is_some()), [false, true]);
    world.send(settle("d12-hub", None));
    assert_eq!(Vec::from_iter(remarks(&world.rows).unwrap().into_iter().map(|row| row.id)), ["stick"]);
}
