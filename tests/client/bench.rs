//! The benchmark counts the operations that it performs.

use crate::fake_node::FakeNode;
use crate::transport::{TestCluster, generous_policy};
use plantao_synthetic::bench::{BenchKind, BenchOptions, run_benchmark};
use std::time::Duration;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_benchmark_kind_completes_operations_without_errors() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let addresses = [test_cluster.serve(1, &clinic).await, test_cluster.serve(2, &clinic).await];
    let cluster = test_cluster.client("a", &addresses, generous_policy());
    for kind in [
        BenchKind::Write,
        BenchKind::Book,
        BenchKind::Read,
        BenchKind::ReadLocal,
        BenchKind::ImagePut,
        BenchKind::ImageGet,
    ] {
        let options = BenchOptions {
            clients: 4,
            duration: Duration::from_millis(500),
            warmup: Duration::from_millis(50),
            image_bytes: 70_000,
            ..BenchOptions::new(kind)
        };
        // The host may stall for the whole measurement.
        let mut runs = 0;
        let report = loop {
            let report = run_benchmark(&cluster, &options).await.unwrap();
            assert!(report.errors == 0 && report.unknown == 0, "{report:?}");
            runs += 1;
            if report.ops > 0 || runs == 60 {
                break report;
            }
        };
        assert!(report.ops > 0, "{report:?}");
        assert_eq!(report.mb_per_second.is_some_and(|rate| rate > 0.0), kind.uses_images(), "{report:?}");
        assert!(report.p50 > 0.0 && report.p50 <= report.p99 && report.p999 <= report.max, "{report:?}");
    }
}
