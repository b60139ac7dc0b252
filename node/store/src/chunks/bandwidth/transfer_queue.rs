//! The queue of chunks that wait for a link, in order of priority. Records and the log travel with Raft and never wait
//! here.
//!
//! ```text
//! awaited   an upload waits for this copy before it is acknowledged                    in order of arrival, no cap
//! fresh     a recently taken image                                                     newest first
//! backlog   everything else: repair, a node that joined                                newest first
//! backup    a file of a restic repository                                              oldest first
//! ```

use plantao_node_types::{ChunkId, ClusterTime};
use std::collections::{BTreeMap, BTreeSet};

/// The priority of a chunk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum TransferPriority {
    /// An upload's acknowledgement waits for this copy. It goes first, and ignores the bandwidth cap.
    Awaited,
    /// Recent images, such as those of today's patients.
    Fresh,
    /// Older images, such as those that repair or a new node needs.
    Backlog,
    /// Files of a restic repository. A snapshot is protected only after every earlier file, so the oldest goes first.
    Backup,
}

impl TransferPriority {
    /// All lanes, highest priority first.
    pub const ALL: [Self; 4] = [Self::Awaited, Self::Fresh, Self::Backlog, Self::Backup];

    /// One lowercase word, for metrics and reports.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Awaited => "awaited",
            Self::Fresh => "fresh",
            Self::Backlog => "backlog",
            Self::Backup => "backup",
        }
    }

    /// Orders the chunks within the lane by the time of their file. The lowest goes first.
    pub const fn rank_within_priority(self, time: ClusterTime) -> i64 {
        match self {
            Self::Awaited => 0,
            Self::Fresh | Self::Backlog => time.millis().saturating_neg(),
            Self::Backup => time.millis(),
        }
    }
}

/// A chunk that is queued for a link.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct QueuedChunk {
    pub id: ChunkId,
    /// Size of the chunk's file.
    pub bytes: u32,
    pub lane: TransferPriority,
    /// The time of the chunk's image, which decides the order within the lane.
    pub taken_at: ClusterTime,
}

/// The size of the queue, per lane.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct QueueTotals {
    /// Chunks, in the order of [`TransferPriority::ALL`].
    pub chunks: [u64; TransferPriority::ALL.len()],
    /// Bytes, in the same order.
    pub bytes: [u64; TransferPriority::ALL.len()],
}

/// The sort key of the queue: lane, then [`TransferPriority::rank_within_priority`], then arrival.
type QueueRank = (TransferPriority, i64, u64);

/// The bounded queue of one link. It holds each chunk at most once.
#[derive(Default)]
pub struct TransferQueue {
    chunks_max: usize,
    arrivals: u64,
    order: BTreeSet<(QueueRank, ChunkId)>,
    waiting: BTreeMap<ChunkId, (QueuedChunk, QueueRank)>,
    backlog: QueueTotals,
}

impl TransferQueue {
    /// Creates a queue of at most `chunks_max` chunks. Overflow is harmless, because repair finds missing copies again.
    pub fn new(chunks_max: usize) -> Self {
        Self { chunks_max, ..Self::default() }
    }

    /// Queues a chunk. A chunk that is already queued keeps the higher of its two priorities. If the queue overflows, the last
    /// chunk in order is dropped and returned, and that may be the new chunk.
    pub fn push(&mut self, chunk: QueuedChunk) -> Option<QueuedChunk> {
        let age_rank = chunk.lane.rank_within_priority(chunk.taken_at);
        let rank = (chunk.lane, age_rank, self.arrivals);
        self.arrivals += 1;
        if let Some(&(_, (queued_lane, queued_age_rank, _))) = self.waiting.get(&chunk.id) {
            if (queued_lane, queued_age_rank) <= (chunk.lane, age_rank) {
                return None;
            }
            self.remove(&chunk.id);
        }
        self.order.insert((rank, chunk.id));
        self.waiting.insert(chunk.id, (chunk, rank));
        self.backlog.chunks[chunk.lane as usize] += 1;
        self.backlog.bytes[chunk.lane as usize] += u64::from(chunk.bytes);
        if self.waiting.len() <= self.chunks_max {
            return None;
        }
        let (_, last) = *self.order.last()?;
        self.remove(&last)
    }

    /// Dequeues the next chunk. The caller must push it again if the transfer fails.
    pub fn pop(&mut self) -> Option<QueuedChunk> {
        let (_, id) = *self.order.first()?;
        self.remove(&id)
    }

    /// Returns the lane of the next chunk, so that the caller can skip the bandwidth cap for an awaited chunk.
    pub fn next_priority(&self) -> Option<TransferPriority> {
        self.order.first().map(|((lane, _, _), _)| *lane)
    }

    /// Dequeues a chunk that the peer already has, or that is tombstoned.
    pub fn remove(&mut self, id: &ChunkId) -> Option<QueuedChunk> {
        let (chunk, rank) = self.waiting.remove(id)?;
        self.order.remove(&(rank, *id));
        self.backlog.chunks[chunk.lane as usize] -= 1;
        self.backlog.bytes[chunk.lane as usize] -= u64::from(chunk.bytes);
        Some(chunk)
    }

    pub fn backlog(&self) -> QueueTotals {
        self.backlog
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn chunk(id: u8, lane: TransferPriority, taken: i64) -> QueuedChunk {
        let taken_at = ClusterTime::from_millis(taken).unwrap();
        QueuedChunk { id: ChunkId::from_bytes([id; 32]), bytes: 10 * u32::from(id), lane, taken_at }
    }

    fn ids(lanes: &mut TransferQueue) -> Vec<u8> {
        std::iter::from_fn(|| lanes.pop()).map(|chunk| chunk.id.as_bytes()[0]).collect()
    }

    #[test]
    fn awaited_chunks_go_first_then_newest_images_then_oldest_backups() {
        let mut lanes = TransferQueue::new(100);
        for waiting in [
            chunk(1, TransferPriority::Backlog, 500),
            chunk(2, TransferPriority::Fresh, 100),
            chunk(3, TransferPriority::Backlog, 900),
            chunk(4, TransferPriority::Awaited, 1),
            chunk(5, TransferPriority::Fresh, 300),
            chunk(6, TransferPriority::Awaited, 999),
            chunk(7, TransferPriority::Backup, 999),
            chunk(8, TransferPriority::Backup, 2),
        ] {
            assert_eq!(lanes.push(waiting), None);
        }
        assert_eq!(lanes.next_priority(), Some(TransferPriority::Awaited));
        assert_eq!(lanes.backlog().chunks, [2, 2, 2, 2]);
        assert_eq!(lanes.backlog().bytes, [100, 70, 40, 150]);
        assert_eq!(ids(&mut lanes), [4, 6, 5, 2, 3, 1, 8, 7]);
        assert_eq!(lanes.backlog(), QueueTotals::default());
    }

    #[test]
    fn requeued_chunk_keeps_its_higher_priority() {
        let mut lanes = TransferQueue::new(100);
        lanes.push(chunk(1, TransferPriority::Backlog, 500));
        lanes.push(chunk(2, TransferPriority::Backlog, 400));
        lanes.push(chunk(2, TransferPriority::Awaited, 400));
        lanes.push(chunk(2, TransferPriority::Backlog, 900));
        assert_eq!(lanes.backlog().chunks, [1, 0, 1, 0]);
        assert_eq!(ids(&mut lanes), [2, 1]);
    }

    proptest! {
        #[test]
        fn a_full_queue_drops_its_lowest_priority_chunk(
            pushes in proptest::collection::vec((0..20_u8, 0..3_usize, 0..9_i64), 0..60),
        ) {
            let mut lanes = TransferQueue::new(5);
            for (id, lane, taken) in pushes {
                let dropped = lanes.push(chunk(id, TransferPriority::ALL[lane], taken));
                prop_assert!(lanes.waiting.len() <= 5 && lanes.order.len() == lanes.waiting.len());
                if let Some(dropped) = dropped {
                    let worst = lanes.order.last().unwrap().0;
                    let age = if dropped.lane == TransferPriority::Awaited { 0 } else { -dropped.taken_at.millis() };
                    prop_assert!((dropped.lane, age) >= (worst.0, worst.1));
                }
                prop_assert_eq!(lanes.backlog().chunks.iter().sum::<u64>(), lanes.waiting.len() as u64);
                let bytes: u64 = lanes.waiting.values().map(|(chunk, _)| u64::from(chunk.bytes)).sum();
                prop_assert_eq!(lanes.backlog().bytes.iter().sum::<u64>(), bytes);
            }
            let order = ids(&mut lanes);
            prop_assert!(order.len() <= 5);
        }
    }
}
