//! Reads an upload and runs the importer with the person's own session. Everything here blocks its thread.

use super::{ImportChoices, JobProgress, JobStage, JobStep};
use crate::common::problem::Problem;
use crate::upload::UploadedFile;
use axum::http::StatusCode;
use plantao_client::Cluster;
use plantao_import::{ImportError, ImportOptions, ImportReport, Importer};
use plantao_import_read::{Corrections, Export, Fault, Phase};
use rustix::fs::{MemfdFlags, memfd_create};
use std::fs::File;
use std::io::{self, Seek as _, Write as _};
use std::sync::Arc;
use std::time::Instant;

const COPIED_BYTES: u64 = 256 << 10;

type OnProgress<'a> = &'a (dyn Fn(JobStep, JobProgress) + Send + Sync);

pub(super) struct ImportWork {
    pub(super) choices: Arc<ImportChoices>,
    pub(super) client: Cluster,
    /// The preview that the person confirmed. If it is `None`, nothing is written.
    pub(super) confirmed: Option<Arc<ImportReport>>,
}

impl ImportWork {
    pub(super) const fn first_step(&self) -> JobStep {
        if self.confirmed.is_some() { JobStep::Recheck } else { JobStep::Preview }
    }

    pub(super) async fn run(&self, file: &UploadedFile, on_progress: OnProgress<'_>) -> Result<JobStage, Problem> {
        on_progress(self.first_step(), JobProgress::Reading);
        let export =
            Arc::new(open_export(file, &self.choices, earlier_import_corrections(&self.client, &self.choices).await?)?);
        let preview = self.import(&export, self.first_step(), self.choices.dry_run_options(), on_progress).await?;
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
        if !self.confirmed.as_ref().is_some_and(|confirmed| is_same_preview(confirmed, &preview)) {
            return Ok(JobStage::Previewed { report: Arc::new(preview), has_changed: self.confirmed.is_some() });
        }
        drop(preview);
        Ok(JobStage::Done(Arc::new(
            self.import(&export, JobStep::Write, self.choices.write_options(), on_progress).await?,
        )))
    }

    async fn import(
        &self,
        export: &Arc<Export>,
        step: JobStep,
        options: ImportOptions,
        on_progress: OnProgress<'_>,
    ) -> Result<ImportReport, Problem> {
        let counts = Phase::ALL.map(|phase| (phase, export.entry_count(phase)));
        let total = counts.iter().map(|(_, count)| count).sum();
        let since = Instant::now();
        let report_progress = |progress: plantao_import::ImportProgress| {
            let before: u64 = counts.iter().filter(|(phase, _)| *phase < progress.phase).map(|(_, count)| count).sum();
            on_progress(step, JobProgress::Rows { done: (before + progress.done).min(total), total, since });
        };
        on_progress(step, JobProgress::Rows { done: 0, total, since });
        Ok(Importer::new(&self.client).with_options(options).run_export(Arc::clone(export), &report_progress).await?)
    }
}

/// Returns the corrections that people made to this source's tables in earlier imports.
pub(super) async fn earlier_import_corrections(
    client: &Cluster,
    choices: &ImportChoices,
) -> Result<Corrections, Problem> {
    Ok(Importer::new(client).with_options(choices.write_options()).remembered_corrections().await?)
}

pub(super) fn refused_rows_csv(
    file: &UploadedFile,
    choices: &ImportChoices,
    earlier: Corrections,
    part: u32,
    rows: &[(u32, String)],
) -> Result<Vec<u8>, Problem> {
    let mut table = Vec::new();
    open_export(file, choices, earlier)?
        .write_refused_rows(part, rows, &mut table)
        .map_err(unreadable_upload_problem)?;
    Ok(table)
}

/// Whether two dry runs have the same counts and the same doubts about patients' identities.
fn is_same_preview(one: &ImportReport, other: &ImportReport) -> bool {
    let tallies = |it: &ImportReport| {
        let places = [it.organizations, it.practitioners, it.locations];
        (places, [it.patients, it.records, it.consents, it.appointments, it.images, it.documents], it.encaixes)
    };
    tallies(one) == tallies(other) && one.duplicate_count == other.duplicate_count
}

fn open_export(file: &UploadedFile, choices: &ImportChoices, earlier: Corrections) -> Result<Export, Problem> {
    Export::from_upload(
        &file.name,
        copy_to_memory(file).map_err(unreadable_upload_problem)?,
        choices.read_options(earlier),
    )
    .map_err(|_| {
        let what = "O arquivo tem partes demais, ou não pôde ser aberto.";
        Problem::new(StatusCode::OK, what, "Nada foi importado. Divida-o, ou peça à TI que o importe.")
    })
}

/// Copies the upload to an in-memory file. The readers need a plaintext file, and the disk must hold only the encrypted spool.
fn copy_to_memory(file: &UploadedFile) -> io::Result<File> {
    let mut plain = File::from(memfd_create("import", MemfdFlags::CLOEXEC)?);
    let bytes = file.source.bytes();
    for offset in (0..bytes).step_by(COPIED_BYTES as usize) {
        plain.write_all(&file.source.read(offset, (bytes - offset).min(COPIED_BYTES) as usize)?)?;
    }
    plain.rewind()?;
    Ok(plain)
}

fn unreadable_upload_problem(error: io::Error) -> Problem {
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
