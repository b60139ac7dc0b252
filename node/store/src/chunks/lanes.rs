//! The queue of chunks that wait for a link, in order of priority. Records and the log travel with Raft and never wait
//! here.
//!
//! ```text
//! awaited   somebody waits for the acknowledgement and this copy is needed for it      in order of arrival, no cap
//! fresh     an image that was taken lately                                             newest first
//! backlog   everything else: repair, a node that joined                                newest first
//! backup    a file of a restic repository                                              oldest first
//! ```

use plantao_domain::{ChunkId, ClusterTime};
use std::collections::{BTreeMap, BTreeSet};

/// The priority of a chunk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Lane {
    /// Goes ahead of everything and of the cap.
    Awaited,
    /// Today's patients.
    Fresh,
    /// The other images.
    Backlog,
    /// A snapshot is protected only after every earlier file, so these go in the order of their arrival.
    Backup,
}

impl Lane {
    /// All of them, in order.
    pub const ALL: [Self; 4] = [Self::Awaited, Self::Fresh, Self::Backlog, Self::Backup];

    /// One lowercase word, for metrics and reports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Awaited => "awaited",
            Self::Fresh => "fresh",
            Self::Backlog => "backlog",
            Self::Backup => "backup",
        }
    }

    /// Orders the chunks within the lane by the time of their file. The lowest goes first.
    pub const fn rank(self, time: ClusterTime) -> i64 {
        match self {
            Self::Awaited => 0,
            Self::Fresh | Self::Backlog => time.millis().saturating_neg(),
            Self::Backup => time.millis(),
        }
    }
}

/// A chunk that waits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Waiting {
    pub id: ChunkId,
    /// Bytes of its file.
    pub bytes: u32,
    pub lane: Lane,
    /// When its image was taken; decides the order in the lane.
    pub taken_at: ClusterTime,
}

/// What waits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Backlog {
    /// Chunks, in the order of [`Lane::ALL`].
    pub chunks: [u64; Lane::ALL.len()],
    /// Bytes, likewise.
    pub bytes: [u64; Lane::ALL.len()],
}

impl Backlog {
    /// Bytes of all lanes.
    pub fn bytes_total(&self) -> u64 {
        self.bytes.iter().sum()
    }
}

/// The place in the order: lane, then [`Lane::rank`], then arrival.
type Rank = (Lane, i64, u64);

/// The chunks that wait for one link, each once, bounded.
pub struct Lanes {
    chunks_max: usize,
    arrivals: u64,
    order: BTreeSet<(Rank, ChunkId)>,
    waiting: BTreeMap<ChunkId, (Waiting, Rank)>,
    backlog: Backlog,
}

impl Lanes {
    /// At most `chunks_max` wait here; repair finds again what had no room, from what should be there and is not.
    pub fn new(chunks_max: usize) -> Self {
        Self { chunks_max, arrivals: 0, order: BTreeSet::new(), waiting: BTreeMap::new(), backlog: Backlog::default() }
    }

    /// A chunk comes to wait. One that waits already keeps the better of its two places. When there is no room, the
    /// last in the order goes, and is given back; that may be this one.
    pub fn push(&mut self, chunk: Waiting) -> Option<Waiting> {
        let rank = (chunk.lane, chunk.lane.rank(chunk.taken_at), self.arrivals);
        self.arrivals += 1;
        if let Some((_, before)) = self.waiting.get(&chunk.id) {
            if (before.0, before.1) <= (rank.0, rank.1) {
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

    /// The next to go. It waits no more: push it again if it did not get there.
    pub fn pop(&mut self) -> Option<Waiting> {
        let (_, id) = *self.order.first()?;
        self.remove(&id)
    }

    /// The lane of the next to go: an awaited one does not ask the cap.
    pub fn next_lane(&self) -> Option<Lane> {
        self.order.first().map(|((lane, _, _), _)| *lane)
    }

    /// A chunk waits no more: it is there, or tombstoned.
    pub fn remove(&mut self, id: &ChunkId) -> Option<Waiting> {
        let (chunk, rank) = self.waiting.remove(id)?;
        self.order.remove(&(rank, *id));
        self.backlog.chunks[chunk.lane as usize] -= 1;
        self.backlog.bytes[chunk.lane as usize] -= u64::from(chunk.bytes);
        Some(chunk)
    }

    /// What waits.
    pub fn backlog(&self) -> Backlog {
        self.backlog
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn chunk(id: u8, lane: Lane, taken: i64) -> Waiting {
        let taken_at = ClusterTime::from_millis(taken).unwrap();
        Waiting { id: ChunkId::from_bytes([id; 32]), bytes: 10 * u32::from(id), lane, taken_at }
    }

    fn ids(lanes: &mut Lanes) -> Vec<u8> {
        std::iter::from_fn(|| lanes.pop()).map(|chunk| chunk.id.as_bytes()[0]).collect()
    }

    #[test]
    fn who_is_waited_for_goes_first_then_the_newest_image_then_the_oldest_backup() {
        let mut lanes = Lanes::new(100);
        for waiting in [
            chunk(1, Lane::Backlog, 500),
            chunk(2, Lane::Fresh, 100),
            chunk(3, Lane::Backlog, 900),
            chunk(4, Lane::Awaited, 1),
            chunk(5, Lane::Fresh, 300),
            chunk(6, Lane::Awaited, 999),
            chunk(7, Lane::Backup, 999),
            chunk(8, Lane::Backup, 2),
        ] {
            assert_eq!(lanes.push(waiting), None);
        }
        assert_eq!(lanes.next_lane(), Some(Lane::Awaited));
        assert_eq!(lanes.backlog().chunks, [2, 2, 2, 2]);
        assert_eq!(lanes.backlog().bytes, [100, 70, 40, 150]);
        assert_eq!(ids(&mut lanes), [4, 6, 5, 2, 3, 1, 8, 7]);
        assert_eq!(lanes.backlog(), Backlog::default());
    }

    #[test]
    fn a_chunk_that_is_suddenly_awaited_moves_ahead_and_never_back() {
        let mut lanes = Lanes::new(100);
        lanes.push(chunk(1, Lane::Backlog, 500));
        lanes.push(chunk(2, Lane::Backlog, 400));
        lanes.push(chunk(2, Lane::Awaited, 400));
        lanes.push(chunk(2, Lane::Backlog, 900));
        assert_eq!(lanes.backlog().chunks, [1, 0, 1, 0]);
        assert_eq!(ids(&mut lanes), [2, 1]);
    }

    proptest! {
        #[test]
        fn the_bound_holds_and_the_last_in_order_goes(
            pushes in proptest::collection::vec((0..20_u8, 0..3_usize, 0..9_i64), 0..60),
        ) {
            let mut lanes = Lanes::new(5);
            for (id, lane, taken) in pushes {
                let dropped = lanes.push(chunk(id, Lane::ALL[lane], taken));
                prop_assert!(lanes.waiting.len() <= 5 && lanes.order.len() == lanes.waiting.len());
                if let Some(dropped) = dropped {
                    let worst = lanes.order.last().unwrap().0;
                    let age = if dropped.lane == Lane::Awaited { 0 } else { -dropped.taken_at.millis() };
                    prop_assert!((dropped.lane, age) >= (worst.0, worst.1));
                }
                prop_assert_eq!(lanes.backlog().chunks.iter().sum::<u64>(), lanes.waiting.len() as u64);
                let bytes: u64 = lanes.waiting.values().map(|(chunk, _)| u64::from(chunk.bytes)).sum();
                prop_assert_eq!(lanes.backlog().bytes_total(), bytes);
            }
            let order = ids(&mut lanes);
            prop_assert!(order.len() <= 5);
        }
    }
}
