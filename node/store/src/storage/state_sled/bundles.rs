//! Maps rows to bundles: it finds a row, reads a range, and works out which bundles a batch changes. `bundle` defines
//! the content of one bundle, and the engine stores and reads them.

use super::super::state::engine::{EngineError, Visit};
use super::bundle::{self, Change, Keyed};
use plantao_domain::view::Order;

/// Ordered bundles under their keys.
pub(super) trait Bundles {
    /// Visits `from <= key < to` in ascending order; `from` may be empty, and is at most `to`.
    fn visit(&self, from: &[u8], to: &[u8], visit: Visit<'_>) -> Result<(), EngineError>;

    /// The last bundle whose key is below `bound`, with its key.
    fn last_below(&self, bound: &[u8]) -> Result<Option<Keyed>, EngineError>;

    /// The last bundle whose key is not above `key`, with its key.
    fn at(&self, key: &[u8]) -> Result<Option<Keyed>, EngineError> {
        self.last_below(&successor(key))
    }

    fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        let Some((_, bundle)) = self.at(key)? else { return Ok(None) };
        Ok(bundle::find(&bundle, key)?.map(<[u8]>::to_vec))
    }

    fn rows(&self, from: &[u8], to: &[u8], order: Order, visit: Visit<'_>) -> Result<(), EngineError> {
        let mut visit_rows = |bundle: &[u8]| {
            let rows = bundle::rows(bundle).collect::<Result<Vec<_>, _>>()?;
            let mut inside = rows.into_iter().filter(|(key, _)| *key >= from && *key < to);
            Ok(match order {
                Order::Ascending => inside.all(|(key, value)| visit(key, value)),
                Order::Descending => inside.rev().all(|(key, value)| visit(key, value)),
            })
        };
        match order {
            Order::Ascending => {
                // Rows from `from` on may lie in a bundle that begins before it.
                let first = self.at(from)?.map_or_else(|| from.to_vec(), |(at, _)| at);
                let mut goes_on = Ok(true);
                self.visit(&first, to, &mut |_, bundle| {
                    goes_on = visit_rows(bundle);
                    matches!(goes_on, Ok(true))
                })?;
                goes_on.map(drop)
            }
            Order::Descending => {
                let mut bound = to.to_vec();
                while from < bound.as_slice()
                    && let Some((at, bundle)) = self.last_below(&bound)?
                    && visit_rows(&bundle)?
                {
                    bound = at;
                }
                Ok(())
            }
        }
    }

    /// What changes of rows, in key order, make of the bundles: those that are put or deleted.
    fn changed(&self, mut changes: &[Change]) -> Result<Vec<Change>, EngineError> {
        let mut written = Vec::new();
        while let (Some((first, _)), Some((last, _))) = (changes.first(), changes.last()) {
            let held = self.at(first)?;
            let mut until = changes.len();
            self.visit(&successor(first), &successor(last), &mut |next, _| {
                until = changes.partition_point(|(key, _)| key.as_slice() < next);
                false
            })?;
            let (inside, after) = changes.split_at(until);
            changes = after;
            let bundles = bundle::merge(held.as_ref().map_or(&[], |(_, bundle)| bundle), inside)?;
            let Some((at, before)) = held else {
                written.extend(bundles.into_iter().map(|(first, bundle)| (first, Some(bundle))));
                continue;
            };
            // The first one keeps the key, whatever row it begins with now: keys of bundles only part rows.
            let mut bundles = bundles.into_iter();
            let first = bundles.next().map(|(_, bundle)| bundle);
            if first.as_ref() != Some(&before) {
                written.push((at, first));
            }
            written.extend(bundles.map(|(first, bundle)| (first, Some(bundle))));
        }
        Ok(written)
    }
}

/// The lowest key above `key`.
fn successor(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}
