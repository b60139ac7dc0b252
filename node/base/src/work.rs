//! Starts tasks, and runs blocking work on dedicated threads, so that no async thread waits for a disk.
//!
//! ```text
//! spawn(future)          one future ─► a task
//! blocking(f)            one piece of work ─► tokio's blocking threads
//! run_possibly_blocking(f)           a call that is usually quick ─► this thread, while another one takes over its other tasks
//! QueueWorker::start     everything of one queue, in order ─► a thread of its own
//! ```
//! A simulation has one thread and its own clock. There all of these run inline as tasks
//! (`plantao_net::system::work::enable_inline_blocking_work`) and take no time.

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use plantao_net::system::work::is_blocking_work_inline;
use std::any::Any;
use std::cell::Cell;
use std::io;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::thread::JoinHandle as ThreadHandle;
use std::time::Duration;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinError, JoinHandle, JoinSet};

/// A task's result with its type erased. Tokio compiles its task code again for each task type. Erasure leaves only two types, at
/// the cost of a few small allocations per task.
type ErasedResult = Box<dyn Any + Send>;

/// As [`tokio::spawn`], with less code to compile.
pub fn spawn<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> TaskHandle<T> {
    TaskHandle::new(spawn_type_erased(Box::pin(future.map(|result| Box::new(result) as ErasedResult))))
}

#[inline(never)]
fn spawn_type_erased(future: BoxFuture<'static, ErasedResult>) -> JoinHandle<ErasedResult> {
    tokio::spawn(future)
}

/// Runs `work` on a thread that may block. Needs a Tokio runtime.
pub fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> TaskHandle<T> {
    TaskHandle::new(spawn_blocking_type_erased(Box::new(move || Box::new(work()))))
}

#[inline(never)]
fn spawn_blocking_type_erased(work: Box<dyn FnOnce() -> ErasedResult + Send>) -> JoinHandle<ErasedResult> {
    plantao_net::system::work::blocking(work)
}

/// A future for the result of a spawned task. Dropping the handle does not cancel the task.
#[derive(Debug)]
pub struct TaskHandle<T> {
    task: JoinHandle<ErasedResult>,
    result: PhantomData<fn() -> T>,
}

impl<T> TaskHandle<T> {
    fn new(task: JoinHandle<ErasedResult>) -> Self {
        Self { task, result: PhantomData }
    }

    /// A handle with which the owner can end the task.
    pub fn abort_handle(&self) -> AbortHandle {
        self.task.abort_handle()
    }
}

impl<T: 'static> Future for TaskHandle<T> {
    type Output = Result<T, JoinError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let result = self.task.poll_unpin(context);
        result.map_ok(|result| *result.downcast().expect("the handle has the type of its work's result"))
    }
}

/// As [`blocking`], but adds the task to `set`.
pub fn spawn_blocking_in_set<T: Send + 'static>(set: &mut JoinSet<T>, work: impl FnOnce() -> T + Send + 'static) {
    let work: Box<dyn FnOnce() -> T + Send> = Box::new(work);
    if is_blocking_work_inline() {
        set.spawn(async move { work() }.boxed())
    } else {
        set.spawn_blocking(work)
    };
}

/// Runs a call that may wait for a disk, from code that is not async. If this thread runs tasks, another thread takes them over
/// meanwhile, so that heartbeats never wait for the call.
pub fn run_possibly_blocking<T>(call: impl FnOnce() -> T) -> T {
    /// Each waiting call keeps a thread. Above this number, calls hold up other tasks, which slows down new requests.
    const WAITING_MAX: usize = 64;
    static WAITING: AtomicUsize = AtomicUsize::new(0);
    thread_local!(static IS_WAITING: Cell<bool> = const { Cell::new(false) });
    struct WaitGuard;
    impl Drop for WaitGuard {
        fn drop(&mut self) {
            IS_WAITING.set(false);
            WAITING.fetch_sub(1, Ordering::Relaxed);
        }
    }
    if IS_WAITING.get()
        || !Handle::try_current().is_ok_and(|runtime| runtime.runtime_flavor() == RuntimeFlavor::MultiThread)
    {
        return call();
    }
    IS_WAITING.set(true);
    let others = WAITING.fetch_add(1, Ordering::Relaxed);
    let _waiting = WaitGuard;
    if others < WAITING_MAX { tokio::task::block_in_place(call) } else { call() }
}

/// Runs each step of a future that reads many rows inside one [`run_possibly_blocking`]. Each read would otherwise wake a thread of its own,
/// and each thread keeps a heap.
pub async fn may_block_each_poll<T>(mut future: BoxFuture<'_, T>) -> T {
    std::future::poll_fn(|context| run_possibly_blocking(|| future.poll_unpin(context))).await
}

/// Sleeps for `time`, so that other threads get the CPU. Call it only where blocking is allowed. A simulation does not sleep.
pub fn sleep_blocking(time: Duration) {
    if !is_blocking_work_inline() {
        std::thread::sleep(time);
    }
}

/// Runs a future on a blocking thread, because polling it may block.
pub fn spawn_on_blocking_thread<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> TaskHandle<T> {
    if is_blocking_work_inline() {
        return spawn(future);
    }
    let runtime = Handle::current();
    blocking(move || runtime.block_on(future))
}

/// A thread that processes one queue until all its senders are gone. Cheap to clone.
#[derive(Clone, Debug)]
pub struct QueueWorker {
    thread: Arc<Mutex<Option<ThreadHandle<()>>>>,
}

impl QueueWorker {
    /// Starts the thread. `work` receives between one and `group_max` queued items at a time, and must empty the vector.
    ///
    /// # Errors
    /// The operating system cannot create the thread.
    pub fn start<J: Send + 'static>(
        name: &'static str,
        mut queue: mpsc::Receiver<J>,
        group_max: usize,
        mut work: impl FnMut(&mut Vec<J>) + Send + 'static,
    ) -> io::Result<Self> {
        let mut group = Vec::with_capacity(group_max);
        if is_blocking_work_inline() {
            spawn(async move {
                while queue.recv_many(&mut group, group_max).await > 0 {
                    work(&mut group);
                }
            });
            return Ok(Self { thread: Arc::default() });
        }
        let thread = std::thread::Builder::new().name(name.to_owned()).spawn(move || {
            while queue.blocking_recv_many(&mut group, group_max) > 0 {
                work(&mut group);
            }
        })?;
        Ok(Self { thread: Arc::new(Mutex::new(Some(thread))) })
    }

    /// Blocks until the thread has ended, which happens after all senders are dropped.
    pub fn join(&self) {
        let thread = self.thread.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(thread) = thread {
            // Callers that waited for an answer have already seen the panic as an error.
            let _ = thread.join();
        }
    }
}
