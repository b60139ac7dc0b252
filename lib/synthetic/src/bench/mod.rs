//! A load generator, which measures a cluster's throughput and latency as clients see them.
//!
//! The loop is closed: each of `clients` sends its next operation when the last one has been answered. Clients share at most
//! [`BenchOptions::connections_max`] connections, spread over all endpoints. The written data (a unit, professionals, rooms,
//! patients, records, bookings a century away) stays in the cluster, so run this only on a cluster without real data.

mod images;

pub use images::ImageGenerator;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use hdrhistogram::Histogram;
use plantao_client::connect::Cluster;
use plantao_client::error::Error;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_net::id::Id;
use plantao_proto::limits::DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use serde::Serialize;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};
use tokio::task::JoinSet;

/// 2100-01-01T00:00:00Z, far from any real booking.
const AGENDA_START_MS: i64 = 4_102_444_800_000;
/// The length of a booking.
const SLOT_MS: i64 = 15 * 60 * 1_000;
/// Limit on the number of professionals, rooms and patients that a run registers.
const COLUMNS_MAX: usize = 64;
/// The number of records that reads choose from.
const RECORDS: usize = 1_024;
/// The number of concurrent calls during preparation, which is not measured but should be quick.
const PREPARE_CONCURRENCY: usize = 32;

/// The operation that a run repeats.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum BenchKind {
    /// Adds a record of `value_bytes`.
    Write,
    /// Books a slot that is free.
    Book,
    /// Reads a record of `value_bytes`, linearizable.
    Read,
    /// Reads a record of `value_bytes` from the node's local state.
    ReadLocal,
    /// Stores an image of `image_bytes`, and waits for the acknowledgement.
    ImagePut,
    /// Reads an image of `image_bytes` with a local read, and verifies its SHA-256.
    ImageGet,
}

impl BenchKind {
    /// Whether the operation works on images, so that `image_bytes` applies.
    pub const fn uses_images(self) -> bool {
        matches!(self, Self::ImagePut | Self::ImageGet)
    }
}

/// The parameters of a benchmark run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BenchOptions {
    /// The operation to repeat.
    pub kind: BenchKind,
    /// The number of concurrent clients, from 1 to 4,096.
    pub clients: usize,
    /// The length of the measurement.
    pub duration: Duration,
    /// The unmeasured time before the measurement.
    pub warmup: Duration,
    /// The size of a record's document, from 1 byte to 48 KiB.
    pub value_bytes: usize,
    /// The size of an image, from 140 bytes to 2 GiB. Each client holds one image in memory.
    pub image_bytes: usize,
    /// The total number of connections over all endpoints. The cluster must have been opened with at least
    /// [`Self::connections_per_endpoint`].
    pub connections_max: usize,
}

impl BenchOptions {
    /// Returns the defaults for `kind`: 64 clients, 16 connections, 256 bytes, and ten seconds after one second of warm-up. The
    /// figures that runs are compared with were measured that way.
    pub fn new(kind: BenchKind) -> Self {
        Self {
            kind,
            clients: 64,
            duration: Duration::from_secs(10),
            warmup: Duration::from_secs(1),
            value_bytes: 256,
            image_bytes: 4_000_000,
            connections_max: 16,
        }
    }

    /// Returns the value for [`crate::ConnectOptions::connections`], given the number of endpoints.
    pub fn connections_per_endpoint(&self, endpoints: usize) -> usize {
        self.connections_max.min(self.clients).div_ceil(endpoints.max(1)).max(1)
    }
}

/// Why a run could not start.
#[derive(Debug, thiserror::Error)]
pub enum BenchError {
    /// An option is out of bounds.
    #[error("{what} lies outside its bounds: {bounds}")]
    Option {
        /// The option's name.
        what: &'static str,
        /// The allowed range, as text.
        bounds: &'static str,
    },
    /// The data that the run needs could not be registered.
    #[error("the run could not be prepared")]
    Prepare(#[source] Error),
}

/// The results of a run. Latencies are in milliseconds.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct BenchReport {
    /// The repeated operation.
    pub kind: BenchKind,
    /// The number of concurrent clients.
    pub clients: usize,
    /// The size of a record's document.
    pub value_bytes: usize,
    /// The size of an image, for image operations.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_bytes: Option<usize>,
    /// The throughput in millions of bytes per second, for image operations.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mb_per_second: Option<f64>,
    /// The exact length of the measurement.
    pub seconds: f64,
    /// The number of completed operations.
    pub ops: u64,
    /// Completed operations per second.
    pub ops_per_second: f64,
    /// The median latency.
    pub p50: f64,
    /// The 99th percentile of latency.
    pub p99: f64,
    /// The 99.9th percentile of latency.
    pub p999: f64,
    /// The highest latency.
    pub max: f64,
    /// Operations that were refused or had no answer.
    pub errors: u64,
    /// Writes whose outcome is unknown.
    pub unknown: u64,
    /// Operations that succeeded after at least one retry.
    pub retried: u64,
    /// The first error, when there was one.
    pub first_error: Option<String>,
}

/// The statistics of one client.
struct ClientStats {
    histogram: Histogram<u64>,
    errors: u64,
    unknown: u64,
    retried: u64,
    first_error: Option<String>,
}

impl ClientStats {
    fn new() -> Self {
        // The histogram holds up to 2^40 microseconds, which is twelve days, with an error below 1 %.
        let histogram = Histogram::new_with_max(1 << 40, 2).expect("the bounds are valid");
        Self { histogram, errors: 0, unknown: 0, retried: 0, first_error: None }
    }
}

/// The prepared data that a run works on.
struct Fixture {
    kind: BenchKind,
    unit: Id,
    practitioners: Vec<Id>,
    rooms: Vec<Id>,
    patients: Vec<Id>,
    records: Vec<Id>,
    document: Bytes,
    /// Set only for image operations.
    images: Option<ImageGenerator>,
    /// Numbers operations, so that each books another slot.
    next: AtomicU64,
}

/// Runs the load against `cluster`. Takes `warmup` + `duration` and the time to prepare.
pub fn run_benchmark<'a>(
    cluster: &'a Cluster,
    options: &'a BenchOptions,
) -> BoxFuture<'a, Result<BenchReport, BenchError>> {
    Box::pin(async move {
        check_options(options)?;
        let fixture = Arc::new(Box::pin(Fixture::prepare(cluster, options)).await.map_err(BenchError::Prepare)?);
        let begin = Instant::now() + options.warmup;
        let end = begin + options.duration;
        let mut clients = JoinSet::new();
        for nth in 0..options.clients {
            let cluster = cluster.for_nth_caller(nth % options.connections_max);
            clients.spawn(run_client(cluster, Arc::clone(&fixture), nth, begin..end));
        }
        let mut all = ClientStats::new();
        while let Some(stats) = clients.join_next().await {
            // A client panics only on a bug in this module. Its operations are lost, so the report must show an error.
            let Ok(stats) = stats else {
                all.errors += 1;
                continue;
            };
            all.histogram += &stats.histogram;
            all.errors += stats.errors;
            all.unknown += stats.unknown;
            all.retried += stats.retried;
            all.first_error = all.first_error.or(stats.first_error);
        }
        let seconds = options.duration.as_secs_f64();
        let ms = |us: u64| us as f64 / 1_000.0;
        let image_bytes = options.kind.uses_images().then_some(options.image_bytes);
        Ok(BenchReport {
            kind: options.kind,
            clients: options.clients,
            value_bytes: options.value_bytes,
            image_bytes,
            mb_per_second: image_bytes.map(|bytes| all.histogram.len() as f64 * bytes as f64 / seconds / 1e6),
            seconds,
            ops: all.histogram.len(),
            ops_per_second: all.histogram.len() as f64 / seconds,
            p50: ms(all.histogram.value_at_quantile(0.5)),
            p99: ms(all.histogram.value_at_quantile(0.99)),
            p999: ms(all.histogram.value_at_quantile(0.999)),
            max: ms(all.histogram.max()),
            errors: all.errors,
            unknown: all.unknown,
            retried: all.retried,
            first_error: all.first_error,
        })
    })
}

fn check_options(options: &BenchOptions) -> Result<(), BenchError> {
    let durations = Duration::from_millis(100)..=Duration::from_secs(86_400);
    let bounds = [
        ((1..=4_096).contains(&options.clients), "clients", "1 to 4096"),
        ((1..=DOCUMENT_BYTES_MAX).contains(&options.value_bytes), "value bytes", "1 to 49152"),
        ((images::BYTES_MIN..=images::BYTES_MAX).contains(&options.image_bytes), "image bytes", "140 to 2147483648"),
        ((1..=1_024).contains(&options.connections_max), "connections", "1 to 1024"),
        (durations.contains(&options.duration), "duration", "0.1 seconds to a day"),
        (options.warmup <= Duration::from_secs(3_600), "warmup", "at most an hour"),
    ];
    let broken = bounds.into_iter().find(|(holds, _, _)| !holds);
    broken.map_or(Ok(()), |(_, what, bounds)| Err(BenchError::Option { what, bounds }))
}

async fn run_client(cluster: Cluster, fixture: Arc<Fixture>, nth: usize, measured: Range<Instant>) -> ClientStats {
    let mut stats = ClientStats::new();
    loop {
        let started = Instant::now();
        if started >= measured.end {
            return stats;
        }
        let done = fixture.run_operation(&cluster, nth).await;
        let finished = Instant::now();
        // Only responses within the measured time count, whenever their request began: the rate is one of responses.
        if !measured.contains(&finished) {
            continue;
        }
        match done {
            Ok(attempts) => {
                stats.retried += u64::from(attempts > 1);
                let us = (finished - started).as_micros();
                stats.histogram.saturating_record(u64::try_from(us).unwrap_or(u64::MAX));
            }
            Err(error) => {
                stats.errors += 1;
                stats.unknown += u64::from(error.unknown_outcome_request_id().is_some());
                stats.first_error.get_or_insert_with(|| error.to_string());
                // Without a pause, a node that refuses at once would be called in a busy loop.
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        }
    }
}

impl Fixture {
    async fn prepare(cluster: &Cluster, options: &BenchOptions) -> Result<Self, Error> {
        let random = || Id::random().map_err(Error::Randomness);
        let ids = |count: usize| (0..count).map(|_| random()).collect::<Result<Vec<_>, _>>();
        let unit = random()?;
        let columns = options.clients.min(COLUMNS_MAX);
        let reads = matches!(options.kind, BenchKind::Read | BenchKind::ReadLocal);
        let books = options.kind == BenchKind::Book;
        let mut fixture = Self {
            kind: options.kind,
            unit,
            practitioners: ids(if books { columns } else { 0 })?,
            rooms: ids(if books { columns } else { 0 })?,
            patients: ids(columns)?,
            records: ids(if reads { RECORDS } else { 0 })?,
            document: vec![b'x'; options.value_bytes].into(),
            images: None,
            next: AtomicU64::new(0),
        };
        let slug = format!("carga-{}", &unit.to_string()[..8]);
        let registered = v1::Unit { id: unit.to_wire(), slug: slug.clone(), name: slug, ..v1::Unit::default() };
        cluster.register_unit(v1::RegisterUnitRequest { header: None, unit: Some(registered) }).await?;
        call_concurrently(&fixture.practitioners, |nth, id| {
            let name = format!("Carga {nth}");
            let one = v1::Practitioner { id: id.to_wire(), unit_id: unit.to_wire(), name, ..Default::default() };
            cluster.register_practitioner(v1::RegisterPractitionerRequest { header: None, practitioner: Some(one) })
        })
        .await?;
        call_concurrently(&fixture.rooms, |nth, id| {
            let name = format!("Sala de carga {nth}");
            let room = Some(v1::Room { id: id.to_wire(), unit_id: unit.to_wire(), name, ..Default::default() });
            cluster.register_room(v1::RegisterRoomRequest { header: None, room })
        })
        .await?;
        call_concurrently(&fixture.patients, |nth, id| {
            let demographics =
                Some(v1::Demographics { name: format!("Paciente de carga {nth}"), ..Default::default() });
            let patient_id = id.to_wire();
            let unit_id = unit.to_wire();
            cluster.register_patient(v1::RegisterPatientRequest { header: None, patient_id, unit_id, demographics })
        })
        .await?;
        call_concurrently(&fixture.records, |nth, id| cluster.add_record(fixture.record_request(id, nth))).await?;
        if options.kind.uses_images()
            && let Some(patient) = fixture.patients.first()
        {
            let mut images = ImageGenerator::prepare(cluster, unit, *patient, options.image_bytes).await?;
            if options.kind == BenchKind::ImageGet {
                images.store_images_to_read(cluster).await?;
            }
            fixture.images = Some(images);
        }
        Ok(fixture)
    }

    fn record_request(&self, id: Id, nth: usize) -> v1::AddRecordRequest {
        v1::AddRecordRequest {
            header: None,
            record_id: id.to_wire(),
            patient_id: self.patients[nth % self.patients.len()].to_wire(),
            unit_id: self.unit.to_wire(),
            kind: "Observation".to_owned(),
            authored_ms: 0,
            document: self.document.clone(),
        }
    }

    /// Performs one operation, and returns the number of attempts.
    async fn run_operation(&self, cluster: &Cluster, client: usize) -> Result<u32, Error> {
        let nth = self.next.fetch_add(1, Ordering::Relaxed);
        let new_id = || Id::new_time_ordered(SystemTime::now()).map_err(Error::Randomness);
        let images = || self.images.as_ref().ok_or(Error::Protocol("a run without images"));
        match self.kind {
            BenchKind::Write => Ok(cluster.add_record(self.record_request(new_id()?, client)).await?.attempts),
            BenchKind::ImagePut => images()?.put_image(cluster).await.map(|_| 1),
            BenchKind::ImageGet => images()?.read_image(cluster, nth).await.map(|()| 1),
            BenchKind::Book => {
                let columns = self.rooms.len() as u64;
                let column = (nth % columns) as usize;
                let start_ms = AGENDA_START_MS + (nth / columns) as i64 * SLOT_MS;
                let slot = v1::Slot {
                    unit_id: self.unit.to_wire(),
                    practitioner_id: self.practitioners[column].to_wire(),
                    room_id: self.rooms[column].to_wire(),
                    start_ms,
                    end_ms: start_ms + SLOT_MS,
                };
                let appointment_id = new_id()?.to_wire();
                let patient_id = self.patients[column].to_wire();
                let request = v1::BookRequest { appointment_id, patient_id, slot: Some(slot), ..Default::default() };
                Ok(cluster.book(request).await?.attempts)
            }
            BenchKind::Read | BenchKind::ReadLocal => {
                let read = if self.kind == BenchKind::Read { LINEARIZABLE } else { LOCAL };
                // The stride is coprime with the number of records, so consecutive reads are far apart in the store.
                let at = (nth as usize).wrapping_mul(389) % self.records.len();
                let record_id = self.records[at].to_wire();
                cluster.get_record(v1::GetRecordRequest { read: Some(read), record_id, version: 0 }).await?;
                Ok(1)
            }
        }
    }
}

/// Makes all calls with bounded concurrency. Futures are collected first: a stream over borrowed ids would not be `Send`.
async fn call_concurrently<T, F>(ids: &[Id], call: impl Fn(usize, Id) -> F) -> Result<Vec<T>, Error>
where
    F: Future<Output = Result<T, Error>>,
{
    let calls: Vec<F> = ids.iter().enumerate().map(|(nth, id)| call(nth, *id)).collect();
    stream::iter(calls).buffer_unordered(PREPARE_CONCURRENCY).try_collect().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bench_options_out_of_bounds_are_refused() {
        let good = BenchOptions::new(BenchKind::Write);
        assert!(check_options(&good).is_ok());
        for bad in [
            BenchOptions { clients: 0, ..good.clone() },
            BenchOptions { value_bytes: 0, ..good.clone() },
            BenchOptions { image_bytes: 139, ..good.clone() },
            BenchOptions { image_bytes: images::BYTES_MAX + 1, ..good.clone() },
            BenchOptions { value_bytes: DOCUMENT_BYTES_MAX + 1, ..good.clone() },
            BenchOptions { connections_max: 0, ..good.clone() },
            BenchOptions { duration: Duration::ZERO, ..good.clone() },
            BenchOptions { warmup: Duration::from_secs(7_200), ..good.clone() },
        ] {
            assert!(matches!(check_options(&bad), Err(BenchError::Option { .. })));
        }
    }

    #[test]
    fn connections_per_endpoint_is_at_least_one_and_within_the_limit() {
        let options = BenchOptions::new(BenchKind::Read);
        assert_eq!(options.connections_per_endpoint(3), 6);
        assert_eq!(BenchOptions { clients: 1, ..options.clone() }.connections_per_endpoint(3), 1);
        assert_eq!(options.connections_per_endpoint(100), 1);
    }
}
