//! The requests that a drill sends to the restored node, over TLS and gRPC like any client.

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use futures_util::TryStreamExt as _;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_net::archive::sha256;
use plantao_node_ops::backup::drill::SampledVersion;
use plantao_proto::public::v1;
use plantao_text::Phrase;
use sha2::{Digest as _, Sha256};
use std::ops::Range;

const READ: Option<v1::ReadOptions> = Some(LINEARIZABLE);
const SAMPLE_DIFFERS: Phrase = Phrase("drill-sample-differs");

fn id_to_wire(id: &[u8; 16]) -> Bytes {
    Bytes::copy_from_slice(id)
}

/// Compares the sampled bookings with the restored ones, and returns how many it compared. The next two functions do likewise.
pub(super) async fn verify_sampled_bookings(client: &Cluster, samples: &[SampledVersion]) -> anyhow::Result<u64> {
    // This call checks that the node responds even if the cluster has no bookings.
    client.list_units(v1::ListUnitsRequest { read: READ, page: None }).await?;
    for sample in samples {
        let request = v1::GetAppointmentRequest { read: READ, appointment_id: id_to_wire(&sample.id), content: true };
        let booking = client.get_appointment(request).await?.appointment.context(SAMPLE_DIFFERS)?;
        ensure!(sha256(&booking.document) == sample.sha256, SAMPLE_DIFFERS);
    }
    Ok(samples.len() as u64)
}

pub(super) async fn verify_sampled_records(client: &Cluster, samples: &[SampledVersion]) -> anyhow::Result<u64> {
    for sample in samples {
        let request = v1::GetRecordRequest { read: READ, record_id: id_to_wire(&sample.id), version: sample.version };
        ensure!(sha256(&client.get_record(request).await?.document) == sample.sha256, SAMPLE_DIFFERS);
    }
    Ok(samples.len() as u64)
}

pub(super) async fn verify_sampled_images(client: &Cluster, samples: &[SampledVersion]) -> anyhow::Result<u64> {
    for sample in samples {
        let mut digest = Sha256::new();
        let sink = |bytes: Bytes| {
            digest.update(bytes);
            Ok(())
        };
        let request = v1::ReadImageRequest { read: READ, image_id: id_to_wire(&sample.id), ..Default::default() };
        Box::pin(client.read_image(request, sink)).await?;
        ensure!(digest.finalize() == sample.sha256, SAMPLE_DIFFERS);
    }
    Ok(samples.len() as u64)
}

/// Cancels the open bookings that a unit has on a day, and returns them to `at_ms` as `plantao undo apply` does.
pub(super) async fn cancel_day_and_undo(
    client: &Cluster,
    unit: [u8; 16],
    day_ms: Range<i64>,
    at_ms: i64,
) -> anyhow::Result<()> {
    let of = Some(v1::list_appointments_request::Of::UnitId(id_to_wire(&unit)));
    let day = v1::ListAppointmentsRequest { read: READ, of, from_ms: day_ms.start, to_ms: day_ms.end, page: None };
    let before: Vec<v1::Appointment> = client.appointments(day.clone()).try_collect().await?;
    for booking in before.iter().filter(|booking| booking.state() == v1::AppointmentState::Booked) {
        let request = v1::ChangeAppointmentStateRequest {
            header: None,
            appointment_id: booking.id.clone(),
            seen_version: booking.version,
            state: v1::AppointmentState::Cancelled.into(),
            reason: "drill".to_owned(),
        };
        client.change_appointment_state(request).await?;
    }
    let request = v1::ApplyRestoreRequest {
        scope: Some(v1::RestoreScope { unit_id: id_to_wire(&unit), ..Default::default() }),
        at_ms,
        reason: "drill".to_owned(),
        restore_id: Id::random().map_err(plantao_client::Error::Randomness)?.to_wire(),
        plan_digest: Bytes::new(),
    };
    Box::pin(client.apply_restore(request, |_| ())).await?;
    let after: Vec<v1::Appointment> = client.appointments(day).try_collect().await?;
    let content = |booking| v1::Appointment { version: 0, ..booking };
    let is_restored = after.into_iter().map(content).eq(before.into_iter().map(content));
    ensure!(is_restored, Phrase("server-cancelled-day-did-not-come"));
    Ok(())
}
