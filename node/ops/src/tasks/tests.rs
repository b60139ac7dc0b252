//! Tests of how the supervisor handles failing tasks.

use super::*;
use std::sync::atomic::{AtomicU64, Ordering};

fn supervisor() -> (Supervisor, TaskFailures, CancellationToken) {
    let (report, stopping) = (TaskFailures::default(), CancellationToken::new());
    (Supervisor::new(report.clone(), stopping.clone()), report, stopping)
}

/// Returns a start counter and a task factory. Each run lasts for `runs_for`, and then returns or panics.
fn counting_task_factory(
    runs_for: Duration,
    panics: bool,
) -> (Arc<AtomicU64>, impl FnMut() -> BoxFuture<'static, ()> + Send) {
    let starts = Arc::new(AtomicU64::new(0));
    let counter = Arc::clone(&starts);
    let make = move || -> BoxFuture<'static, ()> {
        counter.fetch_add(1, Ordering::Relaxed);
        Box::pin(async move {
            sleep(runs_for).await;
            assert!(!panics, "as the test wants");
        })
    };
    (starts, make)
}

async fn is_pending(future: impl Future) -> bool {
    tokio::time::timeout(Duration::from_secs(1), future).await.is_err()
}

#[tokio::test(start_paused = true)]
async fn restart_delay_of_a_failing_task_grows_up_to_one_minute() {
    for panics in [true, false] {
        let (mut tasks, report, _stopping) = supervisor();
        let start = Instant::now();
        let (starts, make) = counting_task_factory(Duration::ZERO, panics);
        tasks.supervise(Task::Tls, make);
        for (seconds, expected) in [(0, 1), (1, 2), (3, 3), (7, 4), (15, 5), (31, 6), (63, 7), (123, 8), (183, 9)] {
            tokio::time::sleep_until(start + Duration::from_millis(seconds * 1_000 + 500)).await;
            assert_eq!(starts.load(Ordering::Relaxed), expected, "after {seconds} s");
        }
        let failed: Vec<(Task, u64)> = report.recent_failures().iter().map(|(task, of)| (*task, of.times)).collect();
        assert_eq!(failed, [(Task::Tls, 9)]);
        assert!(is_pending(report.wait_for_fatal()).await);
    }
}

#[tokio::test(start_paused = true)]
async fn long_run_resets_the_restart_delay_and_failures_expire_after_a_day() {
    let (mut tasks, report, _stopping) = supervisor();
    let panics = true;
    let (starts, make) = counting_task_factory(BACKOFF_RESET_AFTER, panics);
    tasks.supervise(Task::Tls, make);
    for _ in 0..5 {
        sleep(BACKOFF_RESET_AFTER + PAUSE_MIN).await;
    }
    sleep(PAUSE_MIN).await;
    assert_eq!(starts.load(Ordering::Relaxed), 6);
    tasks.shutdown().await;
    assert_eq!(report.recent_failures().len(), 1);
    sleep(WARN_FOR).await;
    assert!(report.recent_failures().is_empty());
}

#[tokio::test(start_paused = true)]
async fn failure_of_an_essential_task_stops_the_node() {
    // `Members` should restart, but a task that was started with `run_once` cannot.
    for task in [Task::PublicPort, Task::Members] {
        let (mut tasks, report, _stopping) = supervisor();
        tasks.run_once(task, async {});
        assert_eq!(report.wait_for_fatal().await, task);
        assert_eq!(report.recent_failures().len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn task_that_may_end_is_reported_only_if_it_panics() {
    let (mut tasks, report, _stopping) = supervisor();
    tasks.run_once(Task::Unseal, async {});
    tasks.wait_until_all_ended().await;
    assert!(report.recent_failures().is_empty());
    tasks.run_once(Task::Unseal, async { panic!("as the test wants") });
    tasks.wait_until_all_ended().await;
    assert_eq!(report.recent_failures().len(), 1);
    assert!(is_pending(report.wait_for_fatal()).await);
}

#[tokio::test(start_paused = true)]
async fn tasks_that_end_during_shutdown_are_not_failures() {
    let (mut tasks, report, stopping) = supervisor();
    let token = stopping.clone();
    tasks.run_once(Task::PublicPort, token.cancelled_owned());
    let token = stopping.clone();
    tasks.supervise(Task::Scrub, move || token.clone().cancelled_owned());
    stopping.cancel();
    tasks.wait_until_all_ended().await;
    assert!(report.recent_failures().is_empty());
    assert!(is_pending(report.wait_for_fatal()).await);
}

#[test]
fn task_names_are_unique_and_valid_metric_labels() {
    let names: std::collections::BTreeSet<&str> = Task::ALL.iter().map(|task| task.name()).collect();
    assert_eq!(names.len(), Task::ALL.len());
    for name in names {
        assert!(name != "other" && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_'), "{name}");
    }
}
