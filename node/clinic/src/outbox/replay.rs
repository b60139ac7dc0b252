//! Builds the forecast by applying the waiting requests and files to the rows.

use super::OutboxRequests;
use crate::drafts::Drafts;
use crate::pipeline::provisional::entry::{OutboxEntry, OutboxWork, WaitingFile};
use crate::pipeline::provisional::forecast::Forecast;
use crate::pipeline::provisional::queue::QueuedEntry;
use crate::pipeline::provisional::state::OutboxState;
use crate::pipeline::write::{RequestHeader, new_envelope};
use crate::pipeline::{Draft, Result};
use plantao_node_rules::command::Deliver;
use plantao_node_rules::{Changes, ClusterTime, Command, Envelope, Outcome, predict_outcome, rows};

impl OutboxRequests<'_> {
    /// Whether a write that opts in goes into the outbox.
    pub(crate) fn is_queueing(&self, state: OutboxState) -> bool {
        let forecast = self.outbox().queue().forecast.clone();
        state.can_accept() && (self.majority().is_cut_off() || forecast.is_some_and(|forecast| forecast.has_requests()))
    }

    /// Builds a new forecast on the current rows. Requests are still accepted meanwhile, and are added at the end.
    pub(crate) async fn rebuild_forecast(&self) -> Result {
        let _building = self.outbox().forecast_lock.lock().await;
        let forecast = self.empty_forecast();
        let requests = self.with_forecast(&forecast);
        let replaying = OutboxRequests::new(&requests);
        let early = self.outbox().queue().entries_after(None);
        for waiting in &early {
            replaying.replay_request(&forecast, waiting).await?;
            tokio::task::consume_budget().await;
        }
        let _accepting = self.outbox().accept_lock.lock().await;
        let late = self.outbox().queue().entries_after(early.last().map(|waiting| waiting.position));
        for waiting in &late {
            replaying.replay_request(&forecast, waiting).await?;
        }
        let mut queue = self.outbox().queue();
        forecast.update_layer(|layer| layer.has_requests |= !queue.requests.is_empty());
        queue.revision += u64::from(
            forecast.has_provisional_work() || queue.forecast.as_ref().is_some_and(|old| old.has_provisional_work()),
        );
        queue.forecast = (!early.is_empty() || !late.is_empty()).then_some(forecast);
        Ok(())
    }

    /// Applies a waiting request to a new forecast. A request that the rules now reject is left out; it stays in the outbox, and
    /// its delivery decides.
    pub(crate) async fn replay_request(&self, forecast: &Forecast, waiting: &QueuedEntry) -> Result {
        let entry = &waiting.entry;
        let replayed = match &entry.work {
            OutboxWork::File(file) => self.replay_file(forecast, waiting, file).await,
            OutboxWork::Request(draft) => self.predict_delivery(entry, draft).await.map(|foreseen| {
                foreseen
                    .into_iter()
                    .for_each(|(outcome, rows)| forecast.add_request(waiting.position, &waiting.entry, &outcome, rows));
            }),
        };
        match replayed {
            Err(error) if error.is_permanent() => Ok(()),
            other => other,
        }
    }

    async fn predict_delivery(&self, entry: &OutboxEntry, draft: &Draft) -> Result<Option<(Outcome, Changes)>> {
        if rows::delivery_result(&**self.state(), entry.origin.request)?.is_some() {
            return Ok(None);
        }
        let mut draft = draft.clone();
        if let Some(after) = entry.after {
            let Some(version) = self.version_produced_by_request(after)? else { return Ok(None) };
            draft.set_seen_version(version);
        }
        let delivery = self.build_delivery(entry, draft, entry.not_after).await?;
        Ok(Some(predict_outcome(self.view(), &Envelope { proposed_at: entry.origin.made_at, ..delivery })?))
    }

    /// Builds a request's delivery, encrypted with the keys that this handle sees, under the request's own id and actor.
    pub(crate) async fn build_delivery(
        &self,
        entry: &OutboxEntry,
        draft: Draft,
        not_after: ClusterTime,
    ) -> Result<Envelope> {
        let command = match draft {
            Draft::Patient { id, unit, content } => {
                Drafts::new(self).register_patient_command(id, unit, content, entry.key.clone())?
            }
            other => Drafts::new(self).build_command(other).await?,
        };
        let delivery = Command::Deliver(Deliver { origin: entry.origin.clone(), command: Box::new(command) });
        let header = RequestHeader { request_id: entry.origin.request, not_after };
        Ok(new_envelope(self.node(), header, entry.origin.tag, entry.actor, delivery))
    }

    /// Adds a waiting file to the forecast. A held file appears in no list, but the deciding person can read it by its id.
    pub(crate) async fn replay_file(&self, forecast: &Forecast, waiting: &QueuedEntry, file: &WaitingFile) -> Result {
        let id = file.image.image;
        if rows::image(self.view(), id)?.is_some() {
            return Ok(());
        }
        let row = self.provisional_image_row(&waiting.entry, file).await?;
        forecast.add_rows(if waiting.is_held() { row.row_without_indexes(id) } else { row.row_with_indexes(id) });
        forecast.update_layer(|layer| layer.has_files |= !waiting.is_held());
        Ok(())
    }

    async fn provisional_image_row(&self, entry: &OutboxEntry, file: &WaitingFile) -> Result<rows::ImageRow> {
        let mut image = file.image.clone();
        let owner = file.image.owner();
        let key = self.key_of_owner(owner).await?;
        image.content = self.encrypt_image_metadata(&key, &image, &file.content);
        let found = self.encrypt_image_digests(&key, owner, image.image, &file.digests);
        let row = image.forecast_row(entry.actor.id, entry.origin.made_at, found);
        Ok(rows::ImageRow { thumbnail: file.thumbnail_bytes.is_some(), ..row })
    }
}
