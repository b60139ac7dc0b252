//! The row of a locked server, and the effect of a block on its browsers.

use crate::door::{enters, judge, know, opened};
use crate::world::*;
use plantao_domain::lock::{Lock, NoteLock, Order, OrderLock};
use plantao_domain::*;

fn note(key: u8) -> Command {
    let (keepers, operators) = (vec![NodeId(3)], vec!["spiffe://clinica/unit/all/operator/centro".into()]);
    Command::NoteLock(NoteLock(Some(Lock { key: tag(key), may_hold_old_keys: true, keepers, operators })))
}

fn order(serial: i64, blocks: bool) -> Command {
    Command::OrderLock(OrderLock { node: NodeId(1), order: Order { serial, blocks }, by: Role::Operator })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![note(1), order(5, true)]
}

#[test]
fn block_suspends_browsers_until_a_later_order_or_a_new_key_store() {
    let mut world = opened();
    world.send(know(tag(1)));
    let steps = [
        (order(5, true), true),
        (note(1), true),
        (order(5, true), false),
        (order(5, false), false),
        (note(1), false),
        (judge(1, true), true),
        (order(6, false), true),
        (order(7, true), false),
        (note(2), true),
    ];
    for (nth, (command, may_enter)) in steps.into_iter().enumerate() {
        world.send(command);
        assert_eq!(enters(&mut world, 1), may_enter, "step {nth}");
    }
}
