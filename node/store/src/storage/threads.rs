//! Lets the steps of bulk work, such as filling an engine or writing a snapshot, run at the same time.

use plantao_net::system::work::is_blocking_work_inline;
use std::panic::resume_unwind;
use std::sync::mpsc::sync_channel;
use std::thread;

/// The capacity of the queue between two steps. Each item is a few megabytes at most.
const ITEMS_AHEAD: usize = 2;

/// How many threads bulk work may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Parallelism {
    /// For work in the background, which must leave the other processors to requests.
    One,
    /// For work that people wait for.
    Several,
}

impl Parallelism {
    /// Produces `items` on this thread while `work` consumes them. Production stops when `work` returns.
    pub(crate) fn run_pipeline<T: Send, R: Send>(
        self,
        mut items: impl Iterator<Item = T>,
        work: impl FnOnce(&mut dyn Iterator<Item = T>) -> R + Send,
    ) -> R {
        if self == Self::One || is_blocking_work_inline() {
            return work(&mut items);
        }
        thread::scope(|scope| {
            let (sender, receiver) = sync_channel(ITEMS_AHEAD);
            let consumer = scope.spawn(|| work(&mut receiver.into_iter()));
            // A send fails only when `work` has ended, and its result says why.
            let _ = items.try_for_each(|item| sender.send(item));
            drop(sender);
            consumer.join().unwrap_or_else(|panic| resume_unwind(panic))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_arrive_in_order_and_stop_when_the_consumer_returns() {
        for threads in [Parallelism::One, Parallelism::Several] {
            assert_eq!(threads.run_pipeline(0..100, |items| Vec::from_iter(items)), Vec::from_iter(0..100));
            let mut made = 0;
            let first = threads.run_pipeline((0..1_000).inspect(|_| made += 1), |items| items.next());
            assert_eq!(first, Some(0));
            assert!(made <= 2 + ITEMS_AHEAD, "{made}");
        }
    }
}
