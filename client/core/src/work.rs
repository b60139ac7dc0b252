//! Runs blocking work on a dedicated thread. In a simulation it runs as an ordinary task that takes no simulated time.

use futures_util::FutureExt as _;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::task::JoinHandle;

/// For the whole process, and not an argument of some fifty calls: a program is a simulation as a whole or not at all.
static INLINE: AtomicBool = AtomicBool::new(false);

/// From now on everything here, and in a node, runs as tasks of the runtime that it is asked on. Before anything else, by a
/// simulation: it has one thread and a clock of its own, and the same seed has to do the same again.
pub fn run_inline() {
    INLINE.store(true, Ordering::Relaxed);
}

/// Whether [`run_inline`] was asked for.
pub fn is_inline() -> bool {
    INLINE.load(Ordering::Relaxed)
}

/// Runs `work` where it may block. Needs a Tokio runtime. Dropping the handle does not end the work.
pub fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    // Tokio compiles its tasks for each type of closure. With a box it compiles them for each `T` only.
    let work: Box<dyn FnOnce() -> T + Send> = Box::new(work);
    if is_inline() { tokio::spawn(async move { work() }.boxed()) } else { tokio::task::spawn_blocking(work) }
}
