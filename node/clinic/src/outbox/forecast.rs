//! The forecast: this node's rows with the waiting requests applied by the real rules.
//!
//! A forecast only grows. When the rows below it change, a new one is built and takes its place. A call keeps the one that it began
//! with, so it never sees a provisional row without knowing that the row is provisional.

use super::entry::{OutboxEntry, OutboxWork, WaitingFile};
use super::queue::QueuedEntry;
use super::report::OutboxState;
use crate::pipeline::handle::{Caller, Draft, Error, Requests};
use crate::pipeline::write::{RequestHeader, envelope};
use plantao_node_rules::base::view::{Order, Row, range_over};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::provisional::VERSION_MIN;
use plantao_node_rules::command::Deliver;
use plantao_node_rules::rows::{DeliveryState, prefix};
use plantao_node_rules::{
    Changes, ClusterTime, Command, Envelope, Outcome, PatientId, RequestId, View, ViewFault, predict, rows,
};
use plantao_node_store::storage::state::StateStore;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

pub(super) struct Forecast {
    committed: Arc<dyn StateStore>,
    /// The applied log index when the building of this forecast began.
    pub(super) index: u64,
    layer: RwLock<ForecastLayer>,
}

#[derive(Default)]
struct ForecastLayer {
    rows: Changes,
    /// The version that each request resulted in.
    versions: BTreeMap<RequestId, u32>,
    /// The position and the request that made each provisional version.
    version_origins: BTreeMap<(Object, u32), (u32, RequestId)>,
    /// Whether the forecast includes requests. If so, new writes queue behind them until a forecast without requests takes over.
    has_requests: bool,
    has_files: bool,
    /// When the last entry was made.
    time: ClusterTime,
}

/// The forecast that one call reads from.
#[derive(Clone)]
pub(crate) struct ForecastView {
    forecast: Arc<Forecast>,
    /// Whether the call skips the leader, because the node is cut off or requests are still waiting.
    is_local: bool,
}

/// A view of changes on top of the rows at one log index.
struct Overlay<'a>(&'a Changes, &'a dyn View);

impl View for Overlay<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        self.0.get(key).map_or_else(|| self.1.get(key), |value| Ok(value.clone()))
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        range_over(self.0, from..to, order, limit, |limit| self.1.range(from, to, order, limit))
    }
}

impl View for Forecast {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        Overlay(&self.layer().rows, &*self.committed).get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        Overlay(&self.layer().rows, &*self.committed).range(from, to, order, limit)
    }
}

impl Forecast {
    fn layer(&self) -> RwLockReadGuard<'_, ForecastLayer> {
        self.layer.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn change(&self, change: impl FnOnce(&mut ForecastLayer)) {
        change(&mut self.layer.write().unwrap_or_else(PoisonError::into_inner));
    }

    pub(super) fn add_request(&self, waiting: &QueuedEntry, outcome: &Outcome, rows: Changes) {
        let request = waiting.entry.origin.request;
        // The forecast leaves out results and pending items, because only the cluster decides them.
        let is_own = |key: &[u8]| {
            key.first().is_none_or(|first| !(prefix::REQUEST_RESULT..=prefix::PENDING_STEP).contains(first))
        };
        self.change(|layer| {
            layer.rows.extend(rows.into_iter().filter(|(key, _)| is_own(key)));
            (layer.has_requests, layer.time) = (true, layer.time.max(waiting.entry.origin.made_at));
            if let Outcome::Confirmed { version, changed, .. } = *outcome {
                layer.versions.insert(request, version);
                if changed
                    && waiting.entry.draft().is_some_and(|draft| draft.is_creation() || draft.seen_version().is_some())
                {
                    layer.version_origins.insert((waiting.entry.object(), version), (waiting.position, request));
                }
            }
        });
    }

    pub(super) fn add_rows(&self, rows: Changes) {
        self.change(|layer| layer.rows.extend(rows));
    }

    pub(super) fn request_that_made(&self, object: Object, version: u32) -> Option<RequestId> {
        self.layer().version_origins.get(&(object, version)).map(|(_, request)| *request)
    }

    /// Whether the forecast shows provisional work. Held files do not count, because they appear in no list.
    fn shows_work(&self) -> bool {
        let layer = self.layer();
        layer.has_requests || layer.has_files
    }

    pub(super) fn has_requests(&self) -> bool {
        self.layer().has_requests
    }
}

impl Requests {
    /// Returns the handle for one call. It sees the forecast if the caller opts in and there is, or could be, provisional work.
    #[must_use]
    pub fn with_view_for(&self, caller: &Caller) -> Self {
        if self.1.is_some() || !caller.accepts_provisional {
            return self.clone();
        }
        let forecast = self.outbox().queue().forecast.clone();
        let has_work = self.is_cut_off() || forecast.as_ref().is_some_and(|forecast| forecast.has_requests());
        let is_local = has_work && self.outbox_state().is_ok_and(|(state, _)| state.can_accept());
        let forecast = forecast.or_else(|| is_local.then(|| self.empty_forecast()));
        Self(Arc::clone(&self.0), forecast.map(|forecast| ForecastView { forecast, is_local }))
    }

    /// Returns a handle that sees only the committed state.
    #[must_use]
    pub(crate) fn without_forecast(&self) -> Self {
        Self(Arc::clone(&self.0), None)
    }

    pub(super) fn with_forecast(&self, forecast: &Arc<Forecast>) -> Self {
        Self(Arc::clone(&self.0), Some(ForecastView { forecast: Arc::clone(forecast), is_local: true }))
    }

    /// Returns a handle with a private, empty forecast, for encrypting one batch. It never contacts the leader.
    pub(crate) fn scratch_forecast(&self) -> Self {
        self.with_forecast(&self.empty_forecast())
    }

    /// Applies the envelope to a [`Self::scratch_forecast`], so that the sketch sees its writes. Returns the predicted outcome.
    pub(crate) fn apply_to_scratch(&self, envelope: &Envelope) -> Result<Outcome, Error> {
        let (outcome, rows) = predict(self.view(), envelope)?;
        if let (Some(forecast_view), Outcome::Confirmed { changed: true, .. }) = (&self.1, &outcome) {
            forecast_view.forecast.add_rows(rows);
        }
        Ok(outcome)
    }

    pub(super) fn empty_forecast(&self) -> Arc<Forecast> {
        let (committed, index) = (Arc::clone(self.state()), self.consensus().progress().index);
        Arc::new(Forecast { committed, index, layer: RwLock::default() })
    }

    /// The rows that this handle sees.
    pub fn view(&self) -> &(dyn View + Sync) {
        match &self.1 {
            Some(forecast_view) => &*forecast_view.forecast,
            None => &**self.state(),
        }
    }

    /// Runs short reads at one log index, and returns the time of the last change that they see.
    pub(crate) fn read_consistently(&self, reader: &mut dyn FnMut(&dyn View)) -> ClusterTime {
        let Some(forecast_view) = &self.1 else {
            self.state().read(&mut |view, _| reader(view));
            return ClusterTime::default();
        };
        let layer = forecast_view.forecast.layer();
        self.state().read(&mut |view, _| reader(&Overlay(&layer.rows, view)));
        layer.time
    }

    /// The patients whom the forecast of this handle has registered or changed.
    pub(crate) fn provisional_patients(&self) -> BTreeSet<PatientId> {
        let Some(forecast_view) = &self.1 else { return BTreeSet::new() };
        let layer = forecast_view.forecast.layer();
        let keys = layer.rows.range(vec![prefix::PATIENT]..vec![prefix::PATIENT + 1]);
        keys.filter_map(|(key, _)| key.last_chunk().copied().map(PatientId::from_bytes)).collect()
    }

    /// Whether this handle answers without asking a leader.
    pub(crate) fn is_local(&self) -> bool {
        self.1.as_ref().is_some_and(|forecast_view| forecast_view.is_local)
    }

    /// Whether this handle's responses may include provisional work.
    pub(crate) fn is_provisional(&self) -> bool {
        self.1.as_ref().is_some_and(|forecast_view| forecast_view.is_local || forecast_view.forecast.shows_work())
    }

    /// Returns the version number that clients see. A provisional version has a separate number, because the forecast's version 2
    /// need not become the cluster's version 2.
    pub fn shown_version(&self, object: Object, version: u32) -> u32 {
        let request_that_made = self
            .1
            .as_ref()
            .and_then(|forecast_view| forecast_view.forecast.layer().version_origins.get(&(object, version)).copied());
        request_that_made.map_or(version, |(position, _)| VERSION_MIN.saturating_add(position))
    }

    /// Returns the version that a provisional request resulted in: in this handle's forecast, or else in the cluster.
    pub(super) fn version_of(&self, request: RequestId) -> Result<Option<u32>, Error> {
        if let Some(version) =
            self.1.as_ref().and_then(|forecast_view| forecast_view.forecast.layer().versions.get(&request).copied())
        {
            return Ok(Some(version));
        }
        Ok(match rows::request_result(&**self.state(), request)?.map(|row| row.state) {
            Some(DeliveryState::Confirmed { version }) => Some(version),
            _ => None,
        })
    }

    /// Whether a write that opts in goes into the outbox.
    pub(super) fn is_queueing(&self, state: OutboxState) -> bool {
        let forecast = self.outbox().queue().forecast.clone();
        state.can_accept() && (self.is_cut_off() || forecast.is_some_and(|forecast| forecast.has_requests()))
    }

    /// Builds a new forecast on the current rows. Requests are still accepted meanwhile, and are added at the end.
    pub(super) async fn rebuild_forecast(&self) -> Result<(), Error> {
        let _building = self.outbox().forecast_lock.lock().await;
        let forecast = self.empty_forecast();
        let with_view_for = self.with_forecast(&forecast);
        let early = self.outbox().queue().after(None);
        for waiting in &early {
            with_view_for.replay(&forecast, waiting).await?;
            tokio::task::consume_budget().await;
        }
        let _accepting = self.outbox().accept_lock.lock().await;
        let late = self.outbox().queue().after(early.last().map(|waiting| waiting.position));
        for waiting in &late {
            with_view_for.replay(&forecast, waiting).await?;
        }
        let mut queue = self.outbox().queue();
        forecast.change(|layer| layer.has_requests |= !queue.requests.is_empty());
        queue.revision +=
            u64::from(forecast.shows_work() || queue.forecast.as_ref().is_some_and(|old| old.shows_work()));
        queue.forecast = (!early.is_empty() || !late.is_empty()).then_some(forecast);
        Ok(())
    }

    /// Applies a waiting request to a new forecast. A request that the rules now reject is left out; it stays in the outbox, and
    /// its delivery decides.
    pub(super) async fn replay(&self, forecast: &Forecast, waiting: &QueuedEntry) -> Result<(), Error> {
        let entry = &waiting.entry;
        let replayed = match &entry.work {
            OutboxWork::File(file) => self.add_file_to_forecast(forecast, waiting, file).await,
            OutboxWork::Request(draft) => self.predict_delivery(entry, draft).await.map(|foreseen| {
                foreseen.into_iter().for_each(|(outcome, rows)| forecast.add_request(waiting, &outcome, rows));
            }),
        };
        match replayed {
            Err(error) if error.is_final() => Ok(()),
            other => other,
        }
    }

    async fn predict_delivery(&self, entry: &OutboxEntry, draft: &Draft) -> Result<Option<(Outcome, Changes)>, Error> {
        if rows::request_result(&**self.state(), entry.origin.request)?.is_some() {
            return Ok(None);
        }
        let mut draft = draft.clone();
        if let Some(after) = entry.after {
            let Some(version) = self.version_of(after)? else { return Ok(None) };
            draft.set_seen_version(version);
        }
        let delivery = self.delivery(entry, draft, entry.not_after).await?;
        Ok(Some(predict(self.view(), &Envelope { proposed_at: entry.origin.made_at, ..delivery })?))
    }

    /// Builds a request's delivery, encrypted with the keys that this handle sees, under the request's own id and actor.
    pub(super) async fn delivery(
        &self,
        entry: &OutboxEntry,
        draft: Draft,
        not_after: ClusterTime,
    ) -> Result<Envelope, Error> {
        let command = match draft {
            Draft::Patient { id, unit, content } => {
                self.register_patient_command(id, unit, content, entry.key.clone())?
            }
            other => self.command(other).await?,
        };
        let delivery = Command::Deliver(Deliver { origin: entry.origin.clone(), command: Box::new(command) });
        let header = RequestHeader { request_id: entry.origin.request, not_after };
        Ok(envelope(self.node(), header, entry.origin.tag, entry.actor, delivery))
    }

    /// Adds a waiting file to the forecast. A held file appears in no list, but the deciding person can read it by its id.
    pub(super) async fn add_file_to_forecast(
        &self,
        forecast: &Forecast,
        waiting: &QueuedEntry,
        file: &WaitingFile,
    ) -> Result<(), Error> {
        let id = file.image.image;
        if rows::image(self.view(), id)?.is_some() {
            return Ok(());
        }
        let row = self.waiting_row(&waiting.entry, file).await?;
        forecast.add_rows(if waiting.is_held() { row.unlisted_rows(id) } else { row.listed_rows(id) });
        forecast.change(|layer| layer.has_files |= !waiting.is_held());
        Ok(())
    }

    async fn waiting_row(&self, entry: &OutboxEntry, file: &WaitingFile) -> Result<rows::ImageRow, Error> {
        let (mut image, owner) = (file.image.clone(), file.image.owner());
        let key = self.key_of_owner(owner).await?;
        image.content = self.encrypt_image_metadata(&key, owner, image.image, &file.content);
        let found = self.encrypt_image_digests(&key, owner, image.image, &file.found);
        let row = image.forecast_row(entry.actor.id, entry.origin.made_at, found);
        Ok(rows::ImageRow { thumbnail: file.thumbnail_bytes.is_some(), ..row })
    }
}
