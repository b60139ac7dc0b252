//! Logs panics. A formatted panic message may contain the data that the code was processing, so the log gets only a
//! literal message and the source location.

use futures_util::future::FutureExt;
use plantao_node_clinic::metrics;
use std::any::Any;
use std::cell::Cell;
use std::panic::UnwindSafe;
use tracing::error;

/// The parts of a panic that are safe to log.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(super) struct Panic {
    /// The file, line and column of the panic. Empty unless [`log_panics`] has installed its hook.
    pub(super) location: String,
    pub(super) reason: &'static str,
}

/// Returns the panic's message if it is a string literal, or else an empty string.
fn literal_message(payload: &(dyn Any + Send)) -> &'static str {
    payload.downcast_ref::<&'static str>().copied().unwrap_or_default()
}

tokio::task_local! {
    /// The current supervised task's panic, kept for its supervisor to log.
    static LAST: Cell<Option<Panic>>;
}

/// Installs a hook that logs each panic of this process as one line. A supervised task's panic is logged by its supervisor.
pub(crate) fn log_panics() {
    std::panic::set_hook(Box::new(|info| {
        let location = info.location().map(ToString::to_string).unwrap_or_default();
        let reason = literal_message(info.payload());
        if LAST.try_with(|last| last.set(Some(Panic { location: location.clone(), reason }))).is_err() {
            let thread = std::thread::current();
            metrics::count_task_failure("other");
            let thread = thread.name().unwrap_or_default();
            let place = location;
            error!(thread, place, reason, "a part of this node panicked; the log's next lines say what follows");
        }
    }));
}

/// Runs `future`, and turns its panic into an error.
pub(super) async fn catch_panic(future: impl Future<Output = ()> + UnwindSafe) -> Result<(), Panic> {
    let run = async {
        let ended = future.catch_unwind().await;
        ended.map_err(|_| LAST.with(Cell::take).unwrap_or_default())
    };
    LAST.scope(Cell::default(), run).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::hint::black_box;
    use std::panic::catch_unwind;

    #[test]
    fn formatted_panic_message_is_not_logged() {
        let said = |panic: fn()| literal_message(&*catch_unwind(panic).expect_err("it panics"));
        assert_eq!(said(|| panic!("a literal")), "a literal");
        assert_eq!(said(|| panic!("no {} of a patient", black_box("name"))), "");
        assert_eq!(said(|| black_box(Err::<(), _>("Maria da Silva")).expect("a result")), "");
    }
}
