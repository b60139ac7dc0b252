//! What follows when a task fails.

use super::*;
use std::sync::atomic::{AtomicU64, Ordering};

fn supervisor() -> (Supervisor, TaskReport, CancellationToken) {
    let (report, stopping) = (TaskReport::default(), CancellationToken::new());
    (Supervisor::new(report.clone(), stopping.clone()), report, stopping)
}

/// Counts how often it is made; each run goes on for `lives`, and then ends or panics.
fn counted(lives: Duration, panics: bool) -> (Arc<AtomicU64>, impl FnMut() -> BoxFuture<'static, ()> + Send) {
    let made = Arc::new(AtomicU64::new(0));
    let counter = Arc::clone(&made);
    let make = move || -> BoxFuture<'static, ()> {
        counter.fetch_add(1, Ordering::Relaxed);
        Box::pin(async move {
            sleep(lives).await;
            assert!(!panics, "as the test wants");
        })
    };
    (made, make)
}

async fn is_pending(future: impl Future) -> bool {
    tokio::time::timeout(Duration::from_secs(1), future).await.is_err()
}

#[tokio::test(start_paused = true)]
async fn what_fails_at_once_each_time_starts_ever_more_seldom_and_at_least_once_a_minute() {
    for panics in [true, false] {
        let (mut tasks, report, _stopping) = supervisor();
        let start = Instant::now();
        let (made, make) = counted(Duration::ZERO, panics);
        tasks.supervise(Task::Tls, make);
        for (seconds, expected) in [(0, 1), (1, 2), (3, 3), (7, 4), (15, 5), (31, 6), (63, 7), (123, 8), (183, 9)] {
            tokio::time::sleep_until(start + Duration::from_millis(seconds * 1_000 + 500)).await;
            assert_eq!(made.load(Ordering::Relaxed), expected, "after {seconds} s");
        }
        let failed: Vec<(Task, u64)> = report.failed_lately().iter().map(|(task, of)| (*task, of.times)).collect();
        assert_eq!(failed, [(Task::Tls, 9)]);
        assert!(is_pending(report.fatal()).await);
    }
}

#[tokio::test(start_paused = true)]
async fn what_ran_well_for_long_starts_again_soon_and_is_forgotten_after_a_day() {
    let (mut tasks, report, _stopping) = supervisor();
    let (made, make) = counted(CALM_AFTER, true);
    tasks.supervise(Task::Tls, make);
    for _ in 0..5 {
        sleep(CALM_AFTER + PAUSE_MIN).await;
    }
    sleep(PAUSE_MIN).await;
    assert_eq!(made.load(Ordering::Relaxed), 6);
    tasks.shutdown().await;
    assert_eq!(report.failed_lately().len(), 1);
    sleep(WARN_FOR).await;
    assert!(report.failed_lately().is_empty());
}

#[tokio::test(start_paused = true)]
async fn what_the_node_cannot_do_without_stops_it() {
    // The second owns something, so it cannot start again though it should.
    for task in [Task::PublicPort, Task::Members] {
        let (mut tasks, report, _stopping) = supervisor();
        tasks.once(task, async {});
        assert_eq!(report.fatal().await, task);
        assert_eq!(report.failed_lately().len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn what_may_end_is_reported_only_when_it_panics() {
    let (mut tasks, report, _stopping) = supervisor();
    tasks.once(Task::Unseal, async {});
    tasks.ended().await;
    assert!(report.failed_lately().is_empty());
    tasks.once(Task::Unseal, async { panic!("as the test wants") });
    tasks.ended().await;
    assert_eq!(report.failed_lately().len(), 1);
    assert!(is_pending(report.fatal()).await);
}

#[tokio::test(start_paused = true)]
async fn at_the_stop_of_the_node_tasks_end_and_none_has_failed() {
    let (mut tasks, report, stopping) = supervisor();
    let token = stopping.clone();
    tasks.once(Task::PublicPort, token.cancelled_owned());
    let token = stopping.clone();
    tasks.supervise(Task::Scrub, move || token.clone().cancelled_owned());
    stopping.cancel();
    tasks.ended().await;
    assert!(report.failed_lately().is_empty());
    assert!(is_pending(report.fatal()).await);
}

#[test]
fn names_of_tasks_are_words_for_a_label() {
    let names: std::collections::BTreeSet<&str> = Task::ALL.iter().map(|task| task.name()).collect();
    assert_eq!(names.len(), Task::ALL.len());
    for name in names {
        assert!(name != "other" && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_'), "{name}");
    }
}
