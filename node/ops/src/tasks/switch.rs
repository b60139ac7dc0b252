//! Lets a test make a running task panic. It is not behind `cfg(test)`, because the test of a whole node is in another crate.

use super::{Task, TaskFailures};
use futures_util::future::BoxFuture;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// For each task: how often it started, and the signal that makes it panic.
type TaskStarts = BTreeMap<Task, (u64, Arc<Notify>)>;

/// Makes the tasks of one node panic. Cheap to clone.
#[derive(Clone, Default)]
pub struct PanicSwitch {
    starts: Arc<Mutex<TaskStarts>>,
}

impl PanicSwitch {
    /// Returns a report whose tasks this switch can kill.
    pub fn task_failures(&self) -> TaskFailures {
        TaskFailures::new(Some(self.clone()))
    }

    /// Makes a running task panic.
    pub fn panic_task(&self, task: Task) {
        let mut starts = self.lock();
        let (_, panic) = starts.entry(task).or_default();
        panic.notify_one();
    }

    /// How often a task started.
    pub fn start_count(&self, task: Task) -> u64 {
        self.lock().get(&task).map_or(0, |(times, _)| *times)
    }

    /// Runs `run` until the test kills its task.
    pub(super) fn wrap(&self, task: Task, run: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
        let mut starts = self.lock();
        let (times, panic) = starts.entry(task).or_default();
        *times += 1;
        let panic = Arc::clone(panic);
        Box::pin(async move {
            tokio::select! {
                () = run => {}
                () = panic.notified() => panic!("a test wants {} to fail", task.name()),
            }
        })
    }

    fn lock(&self) -> MutexGuard<'_, TaskStarts> {
        self.starts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
