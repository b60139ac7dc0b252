//! Uploads, downloads and watches go on while Jardins is frozen, long before a keep-alive would close their connections.

#![allow(clippy::print_stdout, reason = "the figures of docs/performance.md")]

use super::upload_steps::{move_leadership_to, send_signal};
use futures_util::StreamExt;
use plantao_client::Cluster;
use plantao_client::images::UploadProgress;
use plantao_client::services::WatchEvent;
use plantao_proto::public::v1::{self as wire, MediaType};
use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::clinic::gallery::{
    MIB, assert_reads_back, new_image, read_request, record_image_consent, sample_dicom, upload_image,
};
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, NOON, SOFTWARE, book_request};
use plantao_test_harness::wait::until;
use rustix::process::Signal;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The limit includes the rest of the transfer.
const WAIT_MAX: Duration = Duration::from_secs(3);
/// A node takes a shorter silence for the usual delay of the link, and would wait longer in the next test.
const OUTAGE: Duration = Duration::from_millis(4_500);

struct NodeFreeze<'a> {
    world: &'a ClinicFixture,
    began: OnceLock<Instant>,
}

impl<'a> NodeFreeze<'a> {
    async fn under_leader(world: &'a ClinicFixture, leader: &str) -> Self {
        until("working links", || async {
            let links = world.cluster.status("centro").await.map_err(|error| error.to_string())?.links;
            if links.iter().all(|link| link.reachable) { Ok(()) } else { Err(format!("{links:?}")) }
        })
        .await;
        move_leadership_to(world, leader).await;
        Self { world, began: OnceLock::new() }
    }

    fn begin(&self) {
        self.began.get_or_init(|| {
            send_signal(self.world, "jardins", Signal::STOP);
            Instant::now()
        });
    }

    async fn end(self, what: &str) {
        let began = *self.began.get().unwrap();
        let took = began.elapsed();
        sleep_until(began + OUTAGE).await;
        send_signal(self.world, "jardins", Signal::CONT);
        println!("{what}: {took:.1?}");
        assert_benchmark_time(what, took, WAIT_MAX);
    }
}

fn jardins_client(world: &ClinicFixture) -> Cluster {
    world.cluster.client(SOFTWARE, &["jardins", "centro"])
}

pub(crate) async fn upload_does_not_wait_for_a_frozen_replica(world: &ClinicFixture) {
    let agreed = record_image_consent(world, world.patients[0]).await;
    // The file is larger than the node's buffer, which the frozen holder never empties.
    let (bytes, new) = (sample_dicom(200, 7 * MIB), new_image(world, world.patients[0], agreed, MediaType::Dicom));
    let freeze = NodeFreeze::under_leader(world, "centro").await;
    freeze.begin();
    let stored = upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap().image.unwrap();
    freeze.end("an upload with a frozen holder").await;
    assert!(stored.sites >= 2 && stored.off_site, "{stored:?}");
}

pub(crate) async fn upload_fails_over_from_a_frozen_node(world: &ClinicFixture) {
    let agreed = record_image_consent(world, world.patients[0]).await;
    // The first file takes one call, and the second resumes from the chunks that Centro has.
    for (seed, size, frozen_at, leader) in [(201, MIB, MIB, "jardins"), (202, 9 * MIB, 6 * MIB, "centro")] {
        let (bytes, new) = (sample_dicom(seed, size), new_image(world, world.patients[0], agreed, MediaType::Dicom));
        let freeze = NodeFreeze::under_leader(world, leader).await;
        let tell = |progress| match progress {
            UploadProgress::Sent { bytes } if bytes >= frozen_at as u64 => freeze.begin(),
            _ => {}
        };
        let stored = jardins_client(world).put_image(&new, Arc::new(bytes.clone()), tell).await.unwrap();
        freeze.end(&format!("an upload of {size} bytes through a frozen node")).await;
        assert!(stored.image.unwrap().sites >= 2);
        assert_reads_back(world, new.image_id, &bytes, &["centro"]).await;
    }
}

pub(crate) async fn download_fails_over_from_a_frozen_node(world: &ClinicFixture) {
    let agreed = record_image_consent(world, world.patients[0]).await;
    let (bytes, new) = (sample_dicom(203, 5 * MIB), new_image(world, world.patients[0], agreed, MediaType::Dicom));
    let (freeze, mut found) = (NodeFreeze::under_leader(world, "centro").await, Vec::new());
    upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
    let sink = |piece: bytes::Bytes| {
        freeze.begin();
        found.extend_from_slice(&piece);
        Ok(())
    };
    jardins_client(world).read_image(read_request(new.image_id), sink).await.unwrap();
    freeze.end("a download from a frozen node").await;
    assert!(found == bytes);
}

pub(crate) async fn watch_fails_over_from_a_frozen_node(world: &ClinicFixture) {
    let freeze = NodeFreeze::under_leader(world, "centro").await;
    let request = wire::WatchRequest { modules: vec![wire::Module::Agenda.into()], ..Default::default() };
    let mut watch = Box::pin(jardins_client(world).watch(request));
    assert!(matches!(watch.next().await, Some(Ok(WatchEvent::Started { .. }))));
    freeze.begin();
    let slot = world.jardins.slot(0, NOON + DAY, 30);
    let booked = world.client_of("centro").book(book_request(world.patients[0], slot)).await.unwrap();
    let change = loop {
        if let WatchEvent::Change(change) = watch.next().await.unwrap().unwrap() {
            break change;
        }
    };
    freeze.end("a watch at a frozen node").await;
    assert_eq!(change.index, booked.index);
}
