//! Accepted risks, and steps that an operator has ticked off.

use crate::world::*;
use plantao_node_rules::ops::todo::{OperatorResolution, SettleTodo, todo_done_at, todo_resolution, todo_resolutions};
use plantao_node_rules::*;

fn settle_todo(id: &str, decision: Option<OperatorResolution>) -> Command {
    Command::SettleTodo(SettleTodo { id: id.into(), decision })
}

fn accept_todo(id: &str, reason: &str) -> Command {
    settle_todo(id, Some(OperatorResolution::Accepted(reason.into())))
}

pub(crate) fn samples() -> Vec<Command> {
    vec![accept_todo("d12-hub", "CGNAT"), settle_todo("stick", Some(OperatorResolution::Done))]
}

#[test]
fn accepting_a_todo_risk_needs_a_reason_and_expires_but_a_done_todo_stays_done() {
    let mut world = World::at_level(6);
    assert_eq!(world.send(accept_todo("d12-hub", " ")), rejected(Rejection::ReasonMissing));
    samples().into_iter().for_each(|command| drop(world.send(command)));
    let row = todo_resolution(&world.rows, "d12-hub").unwrap().unwrap();
    let reason_after = |days: i64| row.acceptance(time(row.at.millis() + days * 86_400_000)).map(|(reason, _)| reason);
    assert_eq!([364, 365].map(reason_after), [Some("CGNAT"), None]);
    assert_eq!(["d12-hub", "stick"].map(|id| todo_done_at(&world.rows, id).unwrap().is_some()), [false, true]);
    world.send(settle_todo("d12-hub", None));
    assert_eq!(Vec::from_iter(todo_resolutions(&world.rows).unwrap().into_iter().map(|row| row.id)), ["stick"]);
}
