//! The row of a locked server, and the effect of a block on its browsers.

use crate::ops::gateway::{is_admitted, lift_suspension, note_browser, world_with_gateway};
use crate::world::*;
use plantao_node_rules::ops::lock::{LockReport, NoteLock, OrderLock, UnlockOrder};
use plantao_node_rules::*;

const BLOCK: bool = true;
const UNBLOCK: bool = false;

fn note_lock(key: u8) -> Command {
    let (unlock_servers, operators) = (vec![NodeId(3)], vec!["spiffe://clinica/unit/all/operator/centro".into()]);
    Command::NoteLock(NoteLock(Some(LockReport { key: tag(key), may_hold_old_keys: true, unlock_servers, operators })))
}

fn order_lock(serial: i64, blocks: bool) -> Command {
    Command::OrderLock(OrderLock { node: NodeId(1), order: UnlockOrder { serial, blocks }, by: Role::Operator })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![note_lock(1), order_lock(5, BLOCK)]
}

#[test]
fn blocking_a_server_suspends_its_browsers_until_unblocked_or_replaced() {
    let mut world = world_with_gateway();
    world.send(note_browser(tag(1)));
    let steps = [
        (order_lock(5, BLOCK), true),
        (note_lock(1), true),
        (order_lock(5, BLOCK), false),
        (order_lock(5, UNBLOCK), false),
        (note_lock(1), false),
        (lift_suspension(1), true),
        (order_lock(6, UNBLOCK), true),
        (order_lock(7, BLOCK), false),
        (note_lock(2), true),
    ];
    for (nth, (command, may_enter)) in steps.into_iter().enumerate() {
        world.send(command);
        assert_eq!(is_admitted(&mut world, 1), may_enter, "step {nth}");
    }
}
