//! The forecast: this node's rows with the waiting requests applied by the real rules.
//!
//! A forecast only grows. When the rows below it change, a new one is built and takes its place. A call keeps the one that it began
//! with, so it never sees a provisional row without knowing that the row is provisional.
//!
//! While the node rebuilds the forecast after a change, an agenda may show a provisional booking beside a confirmed one
//! in the same slot.

use super::entry::OutboxEntry;
use crate::pipeline::{Caller, Requests, Result};
use plantao_node_rules::base::view::{Order, Row, range_with_changes};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::provisional::VERSION_MIN;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{DeliveryState, prefix};
use plantao_node_rules::{Changes, ClusterTime, Envelope, Outcome, PatientId, RequestId, View, predict_outcome, rows};
use plantao_node_store::storage::state::StateStore;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

pub(crate) struct Forecast {
    committed: Arc<dyn StateStore>,
    /// The applied log index when the building of this forecast began.
    pub(crate) index: u64,
    layer: RwLock<ForecastLayer>,
}

#[derive(Default)]
pub(crate) struct ForecastLayer {
    rows: Changes,
    /// The version that each request resulted in.
    versions: BTreeMap<RequestId, u32>,
    /// The position and the request that made each provisional version.
    version_origins: BTreeMap<(Object, u32), (u32, RequestId)>,
    /// Whether the forecast includes requests. If so, new writes queue behind them until a forecast without requests takes over.
    pub(crate) has_requests: bool,
    pub(crate) has_files: bool,
    /// When the last entry was made.
    time: ClusterTime,
}

/// The forecast that one call reads from.
#[derive(Clone)]
pub(crate) struct ForecastView {
    forecast: Arc<Forecast>,
    /// Whether the call skips the leader, because the node is cut off or requests are still waiting.
    skips_leader: bool,
}

/// A view of changes on top of the rows at one log index.
struct OverlayView<'a> {
    changes: &'a Changes,
    base: &'a dyn View,
}

impl View for OverlayView<'_> {
    fn get(&self, key: &[u8]) -> ViewResult<Option<Vec<u8>>> {
        self.changes.get(key).map_or_else(|| self.base.get(key), |value| Ok(value.clone()))
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> ViewResult<Vec<Row>> {
        range_with_changes(self.changes, from..to, order, limit, |limit| self.base.range(from, to, order, limit))
    }
}

impl View for Forecast {
    fn get(&self, key: &[u8]) -> ViewResult<Option<Vec<u8>>> {
        OverlayView { changes: &self.layer().rows, base: &*self.committed }.get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> ViewResult<Vec<Row>> {
        OverlayView { changes: &self.layer().rows, base: &*self.committed }.range(from, to, order, limit)
    }
}

impl Forecast {
    fn layer(&self) -> RwLockReadGuard<'_, ForecastLayer> {
        self.layer.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn update_layer(&self, change: impl FnOnce(&mut ForecastLayer)) {
        change(&mut self.layer.write().unwrap_or_else(PoisonError::into_inner));
    }

    pub(crate) fn add_request(&self, position: u32, entry: &OutboxEntry, outcome: &Outcome, rows: Changes) {
        let request = entry.origin.request;
        // The forecast leaves out results and pending items, because only the cluster decides them.
        let is_own = |key: &[u8]| {
            key.first().is_none_or(|first| !(prefix::REQUEST_RESULT..=prefix::PENDING_STEP).contains(first))
        };
        self.update_layer(|layer| {
            layer.rows.extend(rows.into_iter().filter(|(key, _)| is_own(key)));
            (layer.has_requests, layer.time) = (true, layer.time.max(entry.origin.made_at));
            if let Outcome::Confirmed { version, changed, .. } = *outcome {
                layer.versions.insert(request, version);
                if changed && entry.draft().is_some_and(|draft| draft.is_creation() || draft.seen_version().is_some()) {
                    layer.version_origins.insert((entry.object(), version), (position, request));
                }
            }
        });
    }

    pub(crate) fn add_rows(&self, rows: Changes) {
        self.update_layer(|layer| layer.rows.extend(rows));
    }

    pub(crate) fn request_of_version(&self, object: Object, version: u32) -> Option<RequestId> {
        self.layer().version_origins.get(&(object, version)).map(|(_, request)| *request)
    }

    /// Whether the forecast shows provisional work. Held files do not count, because they appear in no list.
    pub(crate) fn has_provisional_work(&self) -> bool {
        let layer = self.layer();
        layer.has_requests || layer.has_files
    }

    pub(crate) fn has_requests(&self) -> bool {
        self.layer().has_requests
    }
}

impl Requests {
    /// Returns the handle for one call. It sees the forecast if the caller opts in and there is, or could be, provisional work.
    #[must_use]
    pub fn with_view_for(&self, caller: &Caller) -> Self {
        if self.forecast_view.is_some() || !caller.accepts_provisional {
            return self.clone();
        }
        let forecast = self.outbox().queue().forecast.clone();
        let has_work =
            self.majority().is_cut_off() || forecast.as_ref().is_some_and(|forecast| forecast.has_requests());
        let is_local = has_work && self.outbox_state().is_ok_and(|(state, _)| state.can_accept());
        let forecast = forecast.or_else(|| is_local.then(|| self.empty_forecast()));
        self.with_forecast_view(forecast.map(|forecast| ForecastView { forecast, skips_leader: is_local }))
    }

    fn forecast_layer(&self) -> Option<RwLockReadGuard<'_, ForecastLayer>> {
        self.forecast_view.as_ref().map(|view| view.forecast.layer())
    }

    fn with_forecast_view(&self, forecast_view: Option<ForecastView>) -> Self {
        Self { shared: Arc::clone(&self.shared), forecast_view }
    }

    /// Returns a handle that sees only the committed state.
    #[must_use]
    pub(crate) fn without_forecast(&self) -> Self {
        self.with_forecast_view(None)
    }

    pub(crate) fn with_forecast(&self, forecast: &Arc<Forecast>) -> Self {
        self.with_forecast_view(Some(ForecastView { forecast: Arc::clone(forecast), skips_leader: true }))
    }

    /// Returns a handle with a private, empty forecast, for encrypting one batch. It never contacts the leader.
    pub(crate) fn scratch_forecast(&self) -> Self {
        self.with_forecast(&self.empty_forecast())
    }

    /// Applies the envelope to a [`Self::scratch_forecast`], so that the batch's later writes see its changes. Returns the
    /// predicted outcome.
    pub(crate) fn apply_to_scratch(&self, envelope: &Envelope) -> Result<Outcome> {
        let (outcome, rows) = predict_outcome(self.view(), envelope)?;
        if let (Some(forecast_view), Outcome::Confirmed { changed: true, .. }) = (&self.forecast_view, &outcome) {
            forecast_view.forecast.add_rows(rows);
        }
        Ok(outcome)
    }

    pub(crate) fn empty_forecast(&self) -> Arc<Forecast> {
        let committed = Arc::clone(self.state());
        let index = self.applied_index();
        Arc::new(Forecast { committed, index, layer: RwLock::default() })
    }

    /// The rows that this handle sees.
    pub fn view(&self) -> &(dyn View + Sync) {
        match &self.forecast_view {
            Some(forecast_view) => &*forecast_view.forecast,
            None => &**self.state(),
        }
    }

    /// Runs short reads at one log index, and returns the time of the last change that they see.
    pub(crate) fn read_consistently(&self, reader: &mut dyn FnMut(&dyn View)) -> ClusterTime {
        let Some(forecast_view) = &self.forecast_view else {
            self.state().read(&mut |view, _| reader(view));
            return ClusterTime::default();
        };
        let layer = forecast_view.forecast.layer();
        self.state().read(&mut |view, _| reader(&OverlayView { changes: &layer.rows, base: view }));
        layer.time
    }

    /// The patients whom the forecast of this handle has registered or changed.
    pub(crate) fn provisional_patients(&self) -> BTreeSet<PatientId> {
        let Some(layer) = self.forecast_layer() else { return BTreeSet::new() };
        let keys = layer.rows.range(vec![prefix::PATIENT]..vec![prefix::PATIENT + 1]);
        keys.filter_map(|(key, _)| key.last_chunk().copied().map(PatientId::from_bytes)).collect()
    }

    /// Whether this handle answers without asking a leader.
    pub(crate) fn skips_leader(&self) -> bool {
        self.forecast_view.as_ref().is_some_and(|view| view.skips_leader)
    }

    /// Whether this handle's responses may include provisional work.
    pub(crate) fn is_provisional(&self) -> bool {
        self.forecast_view.as_ref().is_some_and(|view| view.skips_leader || view.forecast.has_provisional_work())
    }

    /// Returns the version number that clients see. A provisional version has a separate number, because the forecast's version 2
    /// need not become the cluster's version 2.
    pub fn version_for_client(&self, object: Object, version: u32) -> u32 {
        let origin = self.forecast_layer().and_then(|layer| layer.version_origins.get(&(object, version)).copied());
        origin.map_or(version, |(position, _)| VERSION_MIN.saturating_add(position))
    }

    /// Returns the version that a provisional request resulted in: in this handle's forecast, or else in the cluster.
    pub(crate) fn version_produced_by_request(&self, request: RequestId) -> Result<Option<u32>> {
        if let Some(version) = self.forecast_layer().and_then(|layer| layer.versions.get(&request).copied()) {
            return Ok(Some(version));
        }
        Ok(match rows::delivery_result(&**self.state(), request)?.map(|row| row.state) {
            Some(DeliveryState::Confirmed { version }) => Some(version),
            _ => None,
        })
    }
}
