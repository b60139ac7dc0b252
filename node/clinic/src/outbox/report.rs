//! The outbox's status: whether it accepts work, which entries are waiting, and the state of a request.

use super::parts::{FILE_BYTES_MAX, FILES_MAX};
use super::{MirrorState, OutboxRequests};
use crate::pipeline::Result;
use crate::pipeline::provisional::majority::DeliveriesSinceReconnect;
use crate::pipeline::provisional::queue::{CHANGE_BYTES_MAX, OutboxQueue};
use crate::pipeline::provisional::settings::OutboxSettings;
use crate::pipeline::provisional::state::OutboxState;
use plantao_node_rules::clinic::provisional::OutboxAction;
use plantao_node_rules::rows::{DeliveryResultRow, DeliveryState};
use plantao_node_rules::{ClusterTime, RequestId, UnitId, rows};

/// The fill rate is averaged over at least this time, because one busy hour says little about a day. This ends once a quarter of
/// the outbox is full.
const PACE_MS_MIN: i64 = 8 * 3_600_000;
const FORECAST_MS_MAX: i64 = 90 * 86_400_000;

#[derive(Clone, Copy, Debug)]
pub struct OutboxReport {
    pub state: OutboxState,
    pub unit: Option<UnitId>,
    /// The time of the last confirmation by a majority, if the node is cut off.
    pub cut_off_since: Option<ClusterTime>,
    /// When provisional work ends or has ended, if the node is cut off. The cluster's only unit has no such limit.
    pub until: Option<ClusterTime>,
    /// The whole time from the last confirmation to `until`.
    pub limit_ms: i64,
    pub is_extended: bool,
    /// The value that `until` would get if a manager extended provisional work now.
    pub extension_until: Option<ClusterTime>,
    /// When the outbox will be full at this outage's fill rate, if that is before `until`.
    pub full_at: Option<ClusterTime>,
    /// The number of waiting changes, without files and sign-ins.
    pub requests: u32,
    pub files: u32,
    pub file_bytes: u64,
    pub sign_ins: u32,
    pub held_files: u32,
    /// When the oldest change or file that waits was made.
    pub oldest: Option<ClusterTime>,
    pub mirror: MirrorState,
    pub revision: u64,
    pub round: DeliveriesSinceReconnect,
}

/// An outbox entry without personal data.
#[derive(Clone, Copy, Debug)]
pub struct EntrySummary {
    pub position: u32,
    pub request: RequestId,
    pub action: &'static str,
    pub made_at: ClusterTime,
    pub bytes: u64,
    pub is_held: bool,
}

/// The state of a provisional request, as one node knows it.
#[derive(Clone, Copy, Debug)]
pub enum RequestState {
    Unknown,
    Waiting { made_at: ClusterTime },
    Delivered(DeliveryResultRow),
}

impl OutboxQueue {
    /// Estimates the time until the first limit is reached, if the outbox keeps filling as in the last `age_ms`.
    fn ms_until_full(&self, settings: &OutboxSettings, age_ms: i64) -> Option<i64> {
        let limits = [
            (self.changes.into(), settings.requests_max.into()),
            (self.change_bytes, CHANGE_BYTES_MAX),
            (self.files.len() as u64, FILES_MAX as u64),
            (self.files.values().map(|file| file.file_bytes()).sum(), FILE_BYTES_MAX),
        ];
        let lasts = |(used, max)| ms_until_limit(used, max, age_ms);
        i64::try_from(limits.into_iter().filter_map(lasts).min()?).ok().filter(|ms| *ms <= FORECAST_MS_MAX)
    }
}

fn ms_until_limit(used: u64, max: u64, age_ms: i64) -> Option<u64> {
    let pace_ms = age_ms.max(if used < max / 4 { PACE_MS_MIN } else { 0 }).unsigned_abs();
    pace_ms.saturating_mul(max.saturating_sub(used)).checked_div(used)
}

impl OutboxRequests<'_> {
    /// # Errors
    /// The state cannot be read.
    pub fn outbox_report(&self) -> Result<OutboxReport> {
        let (state, unit) = self.outbox_state()?;
        let round = self.outbox().majority_contact().round;
        let now_ms = self.consensus().cluster_time().millis();
        let age_ms = self.majority().data_age_ms();
        let since_ms = self.majority().is_cut_off().then_some(now_ms.saturating_sub(age_ms));
        let start_ms =
            since_ms.filter(|_| state.can_accept()).map(|_| now_ms.saturating_sub(self.majority().cut_off_ms()));
        let after =
            |limit_ms: Option<i64>| Some(ClusterTime::saturating_from_millis(start_ms?.saturating_add(limit_ms?)));
        let limit_ms = self.majority().limit_ms();
        let is_extended = self.majority().extended_time_limit_ms().is_some();
        let next_ms = self.majority().limit_if_extended_ms();
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let queue = self.outbox().queue();
        let first_change = queue.requests.values().find(|waiting| waiting.entry.is_change());
        let firsts = first_change.into_iter().chain(queue.unheld_files().next());
        let files = queue.unheld_files().count();
        let ms_until_full =
            queue.ms_until_full(&self.outbox().settings, age_ms).filter(|_| state == OutboxState::Accepting);
        let full_at = ms_until_full.map(|ms| ClusterTime::saturating_from_millis(now_ms.saturating_add(ms)));
        Ok(OutboxReport {
            state,
            unit,
            cut_off_since: since_ms.map(ClusterTime::saturating_from_millis),
            until: after(limit_ms),
            limit_ms: limit_ms.unwrap_or(0),
            is_extended,
            extension_until: after(next_ms),
            full_at: full_at.filter(|at| after(limit_ms).is_none_or(|until| *at < until)),
            requests: queue.changes,
            files: count(files),
            file_bytes: queue.unheld_files().map(|file| file.file_bytes()).sum(),
            sign_ins: queue.sign_in_count(),
            held_files: count(queue.files.len() - files),
            oldest: firsts.map(|one| one.entry.origin.made_at).min(),
            mirror: self.outbox().files.mirror_state(),
            revision: queue.revision,
            round,
        })
    }

    /// Whether no change and no file waits for its delivery. False while the outbox cannot be read.
    pub fn is_outbox_drained(&self) -> bool {
        let queue = self.outbox().queue();
        queue.is_loaded && queue.changes == 0 && queue.unheld_files().next().is_none()
    }

    /// The first entries, in the order of their delivery.
    pub fn outbox_entries(&self, limit: usize) -> Vec<EntrySummary> {
        let queue = self.outbox().queue();
        let listed = queue.requests.values().chain(queue.files.values()).take(limit).map(|waiting| EntrySummary {
            position: waiting.position,
            request: waiting.entry.origin.request,
            action: waiting.entry.action().map_or("", OutboxAction::name),
            made_at: waiting.entry.origin.made_at,
            bytes: waiting.bytes + waiting.file_bytes(),
            is_held: waiting.is_held(),
        });
        listed.collect()
    }

    /// # Errors
    /// The state cannot be read.
    pub fn request_state(&self, request: RequestId) -> Result<RequestState> {
        // The queue is read before the results, because a request leaves the queue only after it has a result.
        let waiting = self.outbox().queue().get(request);
        Ok(match (rows::delivery_result(&**self.state(), request)?, waiting) {
            // An approved file still has to be uploaded.
            (None | Some(DeliveryResultRow { state: DeliveryState::Resolved, .. }), Some(waiting)) => {
                RequestState::Waiting { made_at: waiting.entry.origin.made_at }
            }
            (Some(result), _) => RequestState::Delivered(result),
            (None, None) => RequestState::Unknown,
        })
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn time_until_outbox_is_full_uses_the_actual_rate_once_it_is_a_quarter_full() {
        let lasts = [0, 10, 30].map(|used| super::ms_until_limit(used, 60, 30_000));
        assert_eq!(lasts, [None, Some(40 * 3_600_000), Some(30_000)]);
    }
}
