//! Nodes that run while their storage engine stalls or clients tie up memory. `chaos half-dead` covers disks, DNS and clocks.

use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use http_body::Frame;
use plantao_proto::public::v1::AddRecordRequest;
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE, random_id};
use plantao_test_harness::probes::raw;
use plantao_test_harness::wait::until;
use std::fs;
use std::pin::Pin;
use std::process::Command;
use std::task::{Context, Poll};
use tokio::task::JoinSet;
use tonic::codegen::{Service as _, http};
use tonic::transport::Channel;

/// While the file `STALL` exists, no read or write of the engine's files returns. The log and all other files stay fast.
/// The first call that waits makes the directory `STALL.met`.
const STALLING_ENGINE: &str = r#"
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
static void stall(int file) {
    char link[40], path[512] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/state/")) while (access(STALL, F_OK) == 0) {
        mkdir(STALL ".met", 0700);
        usleep(10000);
    }
}
ssize_t write(int file, const void *from, size_t bytes) { stall(file); return syscall(SYS_write, file, from, bytes); }
ssize_t pwrite64(int file, const void *from, size_t bytes, off64_t at) { stall(file); return syscall(SYS_pwrite64, file, from, bytes, at); }
ssize_t pread64(int file, void *into, size_t bytes, off64_t at) { stall(file); return syscall(SYS_pread64, file, into, bytes, at); }
"#;

#[tokio::test(flavor = "multi_thread")]
async fn voter_with_a_stalled_engine_keeps_voting() {
    const WRITES: usize = 1_500;
    let mut world = ClinicFixture::start(&[]).await;
    let [source, library, stall] = ["stall.c", "stall.so", "stall"].map(|name| world.cluster.directory().join(name));
    fs::write(&source, STALLING_ENGINE).unwrap();
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", &format!("-DSTALL={stall:?}"), "-o"]).args([&library, &source]);
    assert!(compiler.status().unwrap().success());
    world.cluster.stop("jardins").await;
    world.cluster.set_wrapper("jardins", &["env", &format!("LD_PRELOAD={}", library.display())]);
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;

    fs::write(&stall, "").unwrap();
    world.cluster.kill("cofre").await;
    let software = world.client_of("centro");
    let record = || AddRecordRequest {
        document: vec![b' '; 2_048].into(),
        ..world.record_request(random_id(), world.patients[0])
    };
    let mut writes = stream::iter(0..WRITES).map(|_| software.add_record(record())).buffer_unordered(4);
    while let Some(written) = writes.next().await {
        written.unwrap();
    }
    drop(writes);
    assert!(stall.with_extension("met").exists(), "the engine did not stand still");

    fs::remove_file(&stall).unwrap();
    world.cluster.start_node("cofre").await;
    world.cluster.assert_digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unfinished_requests_take_bounded_memory_while_others_are_served() {
    const CALLS: usize = 200;
    let world = ClinicFixture::start(&[]).await;
    let node = world.cluster.node("centro");
    let quiet = node.resident_bytes().unwrap();
    let mut message = vec![0; (4 << 20) - 1_024];
    message[1..5].copy_from_slice(&(4_u32 << 20).to_be_bytes());
    let (message, mut calls) = (Bytes::from(message), JoinSet::new());
    for (who, address, path) in [
        (SOFTWARE, node.public_address(), "/plantao.public.v1.AgendaService/Book"),
        ("rede/operator/plantao", node.admin_address(), "/plantao.admin.v1.ClusterService/GetStatus"),
    ] {
        let (certificate, key) = world.cluster.credentials(who);
        for _ in 0..CALLS {
            let channel = raw::channel_with_certificate(&world.cluster, &certificate, &key, &address);
            // Connect first, because concurrent handshakes have a separate limit.
            let _ = raw::call_with_raw_bytes(channel.clone(), path, Bytes::new()).await;
            calls.spawn(send_unfinished_request(channel, path, message.clone()));
        }
    }
    let mut refused = 0;
    until("most of them to be refused", || {
        refused += std::iter::from_fn(|| calls.try_join_next())
            .filter(|code| code.as_ref().is_ok_and(|code| code == "8"))
            .count();
        std::future::ready(if refused >= 2 * CALLS - 20 { Ok(()) } else { Err(refused) })
    })
    .await;

    let other = world.cluster.client("rede/integration/outro", &["centro"]);
    let large = AddRecordRequest {
        document: vec![b' '; 40_000].into(),
        ..world.record_request(random_id(), world.patients[0])
    };
    other.add_record(large).await.unwrap();
    world.client_of("centro").add_record(world.record_request(random_id(), world.patients[0])).await.unwrap();
    let grown = node.resident_bytes().unwrap().saturating_sub(quiet);
    assert!(!calls.is_empty() && grown <= 200 << 20, "{} calls hold {} MiB", calls.len(), grown >> 20);
}

/// Sends most of a message and waits. Gives the gRPC status of the refusal, or the error of the connection.
async fn send_unfinished_request(mut channel: Channel, path: &'static str, most: Bytes) -> String {
    let request = http::Request::post(path).header("content-type", "application/grpc");
    let request = request.body(tonic::body::Body::new(UnfinishedBody { unsent: Some(most) })).unwrap();
    std::future::poll_fn(|context| channel.poll_ready(context)).await.unwrap();
    match channel.call(request).await {
        Ok(answer) => answer.headers()["grpc-status"].to_str().unwrap().to_owned(),
        Err(error) => error.to_string(),
    }
}

struct UnfinishedBody {
    unsent: Option<Bytes>,
}

impl http_body::Body for UnfinishedBody {
    type Data = Bytes;
    type Error = tonic::Status;

    fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        self.unsent.take().map_or(Poll::Pending, |bytes| Poll::Ready(Some(Ok(Frame::data(bytes)))))
    }
}
