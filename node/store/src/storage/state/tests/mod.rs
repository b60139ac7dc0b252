//! The test suites of the state store. Each test runs on both engines.

mod checksum;
mod conformance;
mod crash;
mod damage;
mod faults;
mod history;
mod keys;
pub(super) mod memory_rows;
mod rewriting;
mod transfer;

use super::instance::EngineOpener;
use super::{EngineKind, StateBatch, StateMeta, StateStore, digest};
use crate::storage::open_state;
use crate::storage::open_state::{OpenStateError, StateOrigin};
use crate::storage::testing::{ENGINES, TEST_SCHEMA, TestRowCipher, TestStorage, batch};
use plantao_node_types::{Changes, ClusterId, MemView, NodeId};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// SplitMix64, a repeatable generator that is good enough for tests.
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        z ^ (z >> 31)
    }

    pub(crate) fn next_below(&mut self, bound: usize) -> usize {
        (self.next() % bound as u64) as usize
    }

    fn value(&mut self) -> Vec<u8> {
        let length = match self.next_below(10) {
            0 => 0,
            1 => 3830 + self.next_below(20),
            2 => 3840 * 2 + self.next_below(3),
            3 => self.next_below(20_000),
            _ => self.next_below(300),
        };
        let seed = self.next();
        (0..length).map(|at| (seed >> (at % 57)) as u8 ^ at as u8).collect()
    }

    pub(crate) fn changes(&mut self, keys: usize, most: usize) -> Changes {
        (0..=self.next_below(most))
            .map(|_| {
                let number = self.next_below(keys);
                let mut key = vec![0x10 + (number % 0xE0) as u8];
                key.extend_from_slice(&(number as u32).to_be_bytes()[..1 + number % 4]);
                key.extend_from_slice(&(number as u32).to_be_bytes());
                if (TEST_SCHEMA.is_never_overwritten)(&key) {
                    key[0] = 0x10;
                }
                let value = (self.next_below(4) > 0).then(|| self.value());
                (key, value)
            })
            .collect()
    }
}

/// Returns the row count and content digest that a store with the model's rows must report.
pub(crate) fn count_and_digest(model: &MemView) -> (u64, [u8; 32]) {
    let mut content = digest::EMPTY;
    for (key, value) in model.rows() {
        digest::add_row(&mut content, key, value);
    }
    (model.rows().len() as u64, content)
}

/// All rows of a store.
pub(crate) fn all_rows(store: &dyn StateStore) -> Vec<(Vec<u8>, Vec<u8>)> {
    use plantao_node_types::view::Order;
    store.range(&[0x10], &[0xF0], Order::Ascending, usize::MAX).unwrap()
}

pub(crate) fn model_rows(model: &MemView) -> Vec<(Vec<u8>, Vec<u8>)> {
    model.rows().iter().map(|(key, value)| (key.clone(), value.clone())).collect()
}

pub(crate) fn applied_index(meta: &StateMeta) -> u64 {
    meta.applied.map_or(0, |entry| entry.index)
}

pub(crate) fn copy_tree(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_tree(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).unwrap();
        }
    }
}

pub(crate) fn files_under(dir: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(dir).unwrap() {
        let entry = entry.unwrap();
        if entry.file_type().unwrap().is_dir() {
            files.extend(files_under(&entry.path()));
        } else {
            files.push(entry.path());
        }
    }
    files.sort();
    files
}
