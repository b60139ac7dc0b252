//! `plantaod verify --from`: does all that a restore does with a copy of the archive, and keeps nothing.

use super::archived::Progress;
use super::console::Translated;
use super::histories;
use super::inspect::Output;
use super::repositories;
use super::unseal::read_phrase;
use crate::archive::{Loss, Secret, Sources, chunks_of_image, replay, scratch_state};
use crate::storage::scan::{Counts, scan};
use plantao_client::archive::chunk_path;
use plantao_client::time::format_rfc3339;
use plantao_domain::View;
use plantao_domain::rows::{self, ImageRow, prefix};
use serde_json::json;
use std::io::Write as _;
use std::path::PathBuf;
use tokio::runtime::Handle;

/// Which copy to replay, in place of a node's directory.
#[derive(Debug, clap::Args)]
pub(super) struct ReplayArguments {
    /// Check this copy of the archive instead, by replaying it; may be repeated.
    #[arg(long, value_name = "DIR", requires = "recovery_file")]
    pub(super) from: Vec<String>,
    /// File with the paper passphrase.
    #[arg(long, value_name = "FILE", requires = "from")]
    recovery_file: Option<PathBuf>,
    /// The history to read, if the archive holds several. Default: the only one, or ask.
    #[arg(long, value_name = "ID", requires = "from")]
    history: Option<String>,
}

impl ReplayArguments {
    /// The rows go to a temporary directory, under a key that ends with the process.
    pub(super) fn run(&self, output: Output, runtime: &Handle) -> anyhow::Result<()> {
        let sources = histories::choose(self.history.as_deref(), |history| {
            let secret = Secret::Paper(read_phrase(&self.recovery_file.clone().unwrap_or_default())?);
            Ok(Sources::open_history(runtime.clone(), &self.from, secret, Loss::Refuse, history)?)
        })?;
        let (scratch, progress) = (tempfile::tempdir()?, Progress::new());
        let state = scratch_state(scratch.path(), sources.cluster()).map_err(anyhow::Error::from_boxed)?;
        let replayed =
            replay(&sources, None, &*state, &|files| progress.show(format_args!("rows: {files} files read")))?;
        read_chunks(&sources, &state, &progress)?;
        sources.revoked_certificates()?;
        sources.check_loss()?;

        let counts = Counts::of(&state)?;
        if output == Output::Json {
            let report = json!({
                "schema_version": 1, "kind": "replayed", "history": sources.history().id.to_string(),
                "last_change_at": format_rfc3339(replayed.time.millis()), "counts": counts,
                "erased_patients": replayed.erased_patients, "damaged": sources.damaged(),
            });
            return Ok(writeln!(std::io::stdout(), "{report:#}")?);
        }
        let mut out = Translated::default();
        writeln!(out, "the paper passphrase opens the archive, and a restore would give\n{counts}")?;
        if replayed.erased_patients > 0 {
            writeln!(out, "{} patients have no key and are unreadable", replayed.erased_patients)?;
        }
        sources.damaged().iter().try_for_each(|path| writeln!(out, "damaged: {path}"))?;
        histories::describe(&sources);
        Ok(())
    }
}

fn read_chunks(sources: &Sources, view: &dyn View, progress: &Progress) -> anyhow::Result<()> {
    let (total, mut bytes) = (rows::images_head(view)?.image_bytes, 0);
    for image in scan::<ImageRow>(view, prefix::IMAGE) {
        let (_, image) = image?;
        for chunk in chunks_of_image(view, &image)? {
            let is_lost = sources.chunk(chunk)?.is_none();
            sources.note_loss(is_lost.then(|| chunk_path(chunk.as_bytes())));
        }
        bytes += image.bytes;
        progress.show(format_args!("images: {} of {} MiB", bytes >> 20, total >> 20));
    }
    let unfinished = repositories::each_chunk(sources, view, &mut |chunk| Ok(sources.chunk(chunk)?.is_some()))?;
    repositories::warn_of_unfinished(unfinished);
    Ok(())
}
