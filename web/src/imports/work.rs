//! Reads an upload and runs the importer with the person's own session. Everything here blocks its thread.

use super::{Choices, ImportProgress, Stage, Step};
use crate::problem::Problem;
use crate::upload::UploadedFile;
use axum::http::StatusCode;
use plantao_client::Cluster;
use plantao_client::import::intake::{Corrections, Export, Fault};
use plantao_client::import::{ImportError, ImportOptions, ImportReport, Importer, Phase, Progress};
use rustix::fs::{MemfdFlags, memfd_create};
use std::fs::File;
use std::io::{self, Seek as _, Write as _};
use std::sync::Arc;
use std::time::Instant;

const COPIED_BYTES: u64 = 256 << 10;

type OnAdvance<'a> = &'a (dyn Fn(Step, ImportProgress) + Send + Sync);

pub(super) struct Work {
    pub(super) choices: Arc<Choices>,
    pub(super) cluster: Cluster,
    /// The preview that the person confirmed. If it is `None`, nothing is written.
    pub(super) confirmed: Option<Arc<ImportReport>>,
}

impl Work {
    pub(super) const fn first_step(&self) -> Step {
        if self.confirmed.is_some() { Step::Recheck } else { Step::Preview }
    }

    pub(super) async fn run(&self, file: &UploadedFile, on_advance: OnAdvance<'_>) -> Result<Stage, Problem> {
        on_advance(self.first_step(), ImportProgress::Reading);
        let export = Arc::new(open(file, &self.choices, remembered(&self.cluster, &self.choices).await?)?);
        let preview = self.import(&export, self.first_step(), self.choices.dry_run(), on_advance).await?;
        if preview.stopped_code == Some(Fault::OlderExport.number()) {
            let what = "Este arquivo é mais antigo do que o último desta origem, e desfaria correções.";
            let fix = "Nada foi importado. Exporte de novo ou, se o antigo é o certo, marque “Conferi este arquivo”.";
            return Err(Problem { code: preview.stopped_code, ..Problem::new(StatusCode::OK, what, fix) });
        }
        if preview.stopped.is_some() {
            let problem = Problem::new(
                StatusCode::OK,
                "A conferência não chegou ao fim.",
                "Nada foi importado. Veja a página “Posso atender?” e confira de novo.",
            );
            return Err(Problem { code: preview.stopped_code, ..problem });
        }
        if !self.confirmed.as_ref().is_some_and(|confirmed| is_same(confirmed, &preview)) {
            return Ok(Stage::Previewed { report: Arc::new(preview), has_changed: self.confirmed.is_some() });
        }
        drop(preview);
        Ok(Stage::Done(Arc::new(self.import(&export, Step::Write, self.choices.writing(), on_advance).await?)))
    }

    async fn import(
        &self,
        export: &Arc<Export>,
        step: Step,
        options: ImportOptions,
        on_advance: OnAdvance<'_>,
    ) -> Result<ImportReport, Problem> {
        let counts = Phase::ALL.map(|phase| (phase, export.count(phase)));
        let (total, since) = (counts.iter().map(|(_, count)| count).sum(), Instant::now());
        let on_progress = |progress: Progress| {
            let before: u64 = counts.iter().filter(|(phase, _)| *phase < progress.phase).map(|(_, count)| count).sum();
            on_advance(step, ImportProgress::Rows { done: (before + progress.done).min(total), total, since });
        };
        on_advance(step, ImportProgress::Rows { done: 0, total, since });
        Ok(Importer::new(&self.cluster).with(options).run_export(Arc::clone(export), &on_progress).await?)
    }
}

/// Returns the corrections that people made to this source's tables in earlier imports.
pub(super) async fn remembered(cluster: &Cluster, choices: &Choices) -> Result<Corrections, Problem> {
    Ok(Importer::new(cluster).with(choices.writing()).remembered_corrections().await?)
}

pub(super) fn write_refused(
    file: &UploadedFile,
    (choices, earlier): (&Choices, Corrections),
    part: u32,
    rows: &[(u32, String)],
) -> Result<Vec<u8>, Problem> {
    let mut table = Vec::new();
    open(file, choices, earlier)?.write_refused(part, rows, &mut table).map_err(unreadable)?;
    Ok(table)
}

/// Whether two dry runs have the same counts and the same doubts about patients' identities.
fn is_same(one: &ImportReport, other: &ImportReport) -> bool {
    let tallies = |it: &ImportReport| {
        let places = [it.organizations, it.practitioners, it.locations];
        (places, [it.patients, it.records, it.consents, it.appointments, it.images, it.documents], it.encaixes)
    };
    tallies(one) == tallies(other) && one.duplicate_count == other.duplicate_count
}

fn open(file: &UploadedFile, choices: &Choices, earlier: Corrections) -> Result<Export, Problem> {
    Export::of_upload(&file.name, in_memory(file).map_err(unreadable)?, choices.reading(earlier)).map_err(|_| {
        let what = "O arquivo tem partes demais, ou não pôde ser aberto.";
        Problem::new(StatusCode::OK, what, "Nada foi importado. Divida-o, ou peça à TI que o importe.")
    })
}

/// Copies the upload to an in-memory file. The readers need a plaintext file, and the disk must hold only the encrypted spool.
fn in_memory(file: &UploadedFile) -> io::Result<File> {
    let mut plain = File::from(memfd_create("import", MemfdFlags::CLOEXEC)?);
    let bytes = file.source.bytes();
    for offset in (0..bytes).step_by(COPIED_BYTES as usize) {
        plain.write_all(&file.source.read(offset, (bytes - offset).min(COPIED_BYTES) as usize)?)?;
    }
    plain.rewind()?;
    Ok(plain)
}

fn unreadable(error: io::Error) -> Problem {
    crate::log(format_args!("warning: the upload of an import cannot be read: {}", error.kind()));
    let what = "O computador desta unidade não conseguiu ler o arquivo.";
    Problem::new(StatusCode::INTERNAL_SERVER_ERROR, what, "Envie-o de novo. Se continuar, avise a TI.")
}

impl From<ImportError> for Problem {
    fn from(error: ImportError) -> Self {
        let refused = |what, fix| Self::new(StatusCode::UNPROCESSABLE_ENTITY, what, fix);
        match error {
            ImportError::NoRightToEncaixe => {
                refused("Seu perfil não permite encaixes.", "Desmarque essa opção e confira de novo.")
            }
            ImportError::UnknownUnit { .. } => refused("Esta unidade não está em uso.", "Escolha outra."),
            _ => refused("Não há nada para importar neste arquivo.", "Confira se é o arquivo certo."),
        }
    }
}
