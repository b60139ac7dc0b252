//! Carries the progress of an upload to the caller's callback, without the callback's type.
//!
//! The callback need not be `Send`, and the future of an upload is `Send` whenever the callback is. No trait object has both
//! properties, so the callback stays outside, in a small future that drives the upload.

use super::outcome::UploadProgress;
use futures_util::future::BoxFuture;
use std::future::poll_fn;
use tokio::sync::mpsc;

/// The sender through which an upload reports progress to the callback.
pub(super) struct ProgressSender {
    sender: mpsc::Sender<UploadProgress>,
}

impl ProgressSender {
    /// Reports progress and waits until the callback has run, so the upload never gets ahead of its reports.
    pub(super) async fn on_progress(&self, progress: UploadProgress) {
        // Both calls fail only after `with_progress` was dropped, and the upload with it.
        let _ = self.sender.send(progress).await;
        let _ = self.sender.reserve().await;
    }
}

/// Runs the future that `start` makes, and calls `on_progress` with each step of its progress.
pub(super) async fn with_progress<'a, T>(
    mut on_progress: impl FnMut(UploadProgress),
    start: impl FnOnce(ProgressSender) -> BoxFuture<'a, T>,
) -> T {
    let (sender, mut receiver) = mpsc::channel(1);
    let mut upload = start(ProgressSender { sender });
    poll_fn(|context| {
        let polled = upload.as_mut().poll(context);
        while let Ok(progress) = receiver.try_recv() {
            on_progress(progress);
        }
        polled
    })
    .await
}
