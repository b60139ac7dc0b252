//! Gives a backup the files of the outbox, encrypted as they are on the disk. `load` imports them again.

use super::OutboxRequests;
use super::accept::disk_error;
use crate::pipeline::Result;
use plantao_node_rules::rows;
use plantao_node_rules::rows::DeliveryState;
use plantao_node_store::outbox::{OutboxFileName, OutboxFiles};
use std::ops::Bound::{Excluded, Unbounded};

impl OutboxRequests<'_> {
    /// Returns the file name of the request that follows `after`, and the names of its parts.
    pub fn next_outbox_file(&self, after: Option<OutboxFileName>) -> Option<(OutboxFileName, Vec<OutboxFileName>)> {
        let from = match after {
            Some(OutboxFileName::Request { position, request }) => Excluded((position, request)),
            _ => Unbounded,
        };
        let queue = self.outbox().queue();
        let firsts = [&queue.requests, &queue.files].map(|all| all.range((from, Unbounded)).next());
        let (&(_, request), next) = firsts.into_iter().flatten().min_by_key(|(place, _)| **place)?;
        let parts = (0..next.entry.file().map_or(0, |file| file.part_count()))
            .map(|number| OutboxFileName::Part { request, number });
        Some((next.file_name(), parts.collect()))
    }

    /// Reads an outbox file. Returns `None` if no copy of it can be decrypted, so that damage never replaces a good backup.
    pub async fn read_outbox_file(&self, name: OutboxFileName) -> Result<Option<Vec<u8>>> {
        let (this, Some(waiting)) = (self.requests.clone(), self.outbox().queue().get(name.request())) else {
            return Ok(None);
        };
        let opens = move |bytes: &Vec<u8>| match (name, waiting.entry.file()) {
            (OutboxFileName::Part { number, .. }, Some(file)) => OutboxRequests::new(&this)
                .decrypt_part(&super::FileParts::of_entry(&waiting.entry, file), number, bytes.clone())
                .is_ok(),
            _ => matches!(this.decrypt_entry(bytes), Ok(Ok(_))),
        };
        let read = move |files: &OutboxFiles| files.read(name, |bytes| Some(bytes).filter(&opens));
        self.outbox().with_files_blocking(read).await?.map_err(disk_error)
    }

    /// Whether the cluster has the request. A held or approved file is not delivered: only its parts have its bytes.
    pub fn is_delivered(&self, name: OutboxFileName) -> Result<bool> {
        let result = rows::delivery_result(&**self.state(), name.request())?;
        let is_part = matches!(name, OutboxFileName::Part { .. });
        Ok(result
            .is_some_and(|row| !is_part || !matches!(row.state, DeliveryState::Held { .. } | DeliveryState::Resolved)))
    }
}
