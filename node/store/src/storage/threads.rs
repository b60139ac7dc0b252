//! Lets the steps of bulk work, such as filling an engine or writing a snapshot, run at the same time.

use plantao_client_core::work::is_inline;
use std::panic::resume_unwind;
use std::sync::mpsc::sync_channel;
use std::thread;

/// Items that wait between two steps. Each is a few megabytes at most.
const ITEMS_AHEAD: usize = 2;

/// How many threads bulk work may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Threads {
    /// For work in the background, which must leave the other processors to requests.
    One,
    /// For work that people wait for.
    Several,
}

impl Threads {
    /// Makes `items` on this thread while `work` uses them. No more items are made once `work` has ended.
    pub(crate) fn overlap<T: Send, R: Send>(
        self,
        mut items: impl Iterator<Item = T>,
        work: impl FnOnce(&mut dyn Iterator<Item = T>) -> R + Send,
    ) -> R {
        if self == Self::One || is_inline() {
            return work(&mut items);
        }
        thread::scope(|scope| {
            let (sender, receiver) = sync_channel(ITEMS_AHEAD);
            let working = scope.spawn(|| work(&mut receiver.into_iter()));
            // A send fails only when `work` has ended, and its result says why.
            let _ = items.try_for_each(|item| sender.send(item));
            drop(sender);
            working.join().unwrap_or_else(|panic| resume_unwind(panic))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_come_in_order_and_end_when_the_work_does() {
        for threads in [Threads::One, Threads::Several] {
            assert_eq!(threads.overlap(0..100, |items| Vec::from_iter(items)), Vec::from_iter(0..100));
            let mut made = 0;
            let first = threads.overlap((0..1_000).inspect(|_| made += 1), |items| items.next());
            assert_eq!(first, Some(0));
            assert!(made <= 2 + ITEMS_AHEAD, "{made}");
        }
    }
}
