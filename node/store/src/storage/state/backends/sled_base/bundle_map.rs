//! Maps rows to bundles: it finds a row, and reads a range. `bundle` defines the content of one bundle.

use super::bundle::{self, KeyedRowBundle};
use crate::storage::keyspaces::next_key;
use crate::storage::state::engine::{EngineError, RowVisitor};
use plantao_node_types::view::Order;

/// An ordered map from keys to bundles.
pub(super) trait RowBundleMap {
    /// Visits `from <= key < to` in ascending order; `from` may be empty, and is at most `to`.
    fn visit_bundles(&self, from: &[u8], to: &[u8], visit: RowVisitor<'_>) -> Result<(), EngineError>;

    /// The last bundle whose key is below `bound`, with its key.
    fn last_bundle_below(&self, bound: &[u8]) -> Result<Option<KeyedRowBundle>, EngineError>;

    /// The last bundle whose key is not above `key`, with its key.
    fn bundle_for_key(&self, key: &[u8]) -> Result<Option<KeyedRowBundle>, EngineError> {
        self.last_bundle_below(&next_key(key))
    }

    fn get_row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        let Some((_, bundle)) = self.bundle_for_key(key)? else { return Ok(None) };
        Ok(bundle::find_row(&bundle, key)?.map(<[u8]>::to_vec))
    }

    fn visit_range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        let mut visit_rows = |bundle: &[u8]| {
            let rows = bundle::rows_in_bundle(bundle).collect::<Result<Vec<_>, _>>()?;
            let mut inside = rows.into_iter().filter(|(key, _)| *key >= from && *key < to);
            Ok(match order {
                Order::Ascending => inside.all(|(key, value)| visit(key, value)),
                Order::Descending => inside.rev().all(|(key, value)| visit(key, value)),
            })
        };
        match order {
            Order::Ascending => {
                // The first rows of the range may be in a bundle whose key is below `from`.
                let first = self.bundle_for_key(from)?.map_or_else(|| from.to_vec(), |(bundle_key, _)| bundle_key);
                let mut should_continue = Ok(true);
                self.visit_bundles(&first, to, &mut |_, bundle| {
                    should_continue = visit_rows(bundle);
                    matches!(should_continue, Ok(true))
                })?;
                should_continue.map(drop)
            }
            Order::Descending => {
                let mut bound = to.to_vec();
                while from < bound.as_slice()
                    && let Some((bundle_key, bundle)) = self.last_bundle_below(&bound)?
                    && visit_rows(&bundle)?
                {
                    bound = bundle_key;
                }
                Ok(())
            }
        }
    }
}
