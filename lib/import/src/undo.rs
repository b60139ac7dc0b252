//! Undoes an import. The node does the work in steps, and this module adds up their counts.

use futures_util::future::BoxFuture;
use plantao_client::connect::Cluster;
use plantao_client::error::Error;
use plantao_net::id::Id;
use plantao_proto::public::v1;

/// The most ids that a node returns for one count.
const IDS_MAX: usize = 20;

/// Whether an undo writes its changes, or only counts them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UndoMode {
    /// Only count what would happen.
    Count,
    /// Undo the import.
    Apply,
}

/// Withdraws the new items of an import and restores those that it changed. `on_progress` gets the number of items so far.
///
/// # Errors
/// The errors of any call. The work done so far stays undone, and repeating the call continues it.
pub fn undo_import<'a>(
    cluster: &'a Cluster,
    import: Id,
    mode: UndoMode,
    on_progress: &'a (dyn Fn(u64) + Send + Sync),
) -> BoxFuture<'a, Result<Vec<v1::UndoCount>, Error>> {
    Box::pin(async move {
        let dry_run = mode == UndoMode::Count;
        let mut request = v1::UndoImportRequest { import_id: import.to_wire(), dry_run, ..Default::default() };
        let mut sums: Vec<v1::UndoCount> = Vec::new();
        loop {
            let answer = cluster.undo_import(request.clone()).await?;
            for count in answer.counts {
                match sums.iter_mut().find(|sum| (sum.kind, sum.step) == (count.kind, count.step)) {
                    Some(sum) => {
                        sum.count += count.count;
                        sum.ids.extend(count.ids);
                        sum.ids.truncate(IDS_MAX);
                    }
                    None => sums.push(count),
                }
            }
            on_progress(sums.iter().map(|sum| sum.count).sum());
            if answer.next_token.is_empty() {
                sums.sort_by_key(|sum| (sum.step, sum.kind));
                return Ok(sums);
            }
            request.token = answer.next_token;
        }
    })
}
