//! Runs blocking work on a dedicated thread. In a simulation it runs as an ordinary task that takes no simulated time.

use futures_util::FutureExt as _;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::task::JoinHandle;

/// The flag is global, and not an argument of some fifty calls, because a process is either wholly a simulation or not at all.
static IS_INLINE: AtomicBool = AtomicBool::new(false);

/// Makes all blocking work, here and in the node, run as tasks of the calling runtime. A simulation calls this first, because it
/// has one thread and its own clock, and the same seed must give the same run.
pub fn enable_inline_blocking_work() {
    IS_INLINE.store(true, Ordering::Relaxed);
}

/// Whether [`enable_inline_blocking_work`] was called.
pub fn is_blocking_work_inline() -> bool {
    IS_INLINE.load(Ordering::Relaxed)
}

/// Runs `work` where it may block. Needs a Tokio runtime. Dropping the handle does not end the work.
pub fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    // Tokio compiles its tasks for each type of closure. With a box it compiles them for each `T` only.
    let work: Box<dyn FnOnce() -> T + Send> = Box::new(work);
    if is_blocking_work_inline() {
        tokio::spawn(async move { work() }.boxed())
    } else {
        tokio::task::spawn_blocking(work)
    }
}
