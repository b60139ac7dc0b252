//! `--refused DIR`: a CSV file for each table with refused rows, and a list of all other problems.
//!
//! Staff correct these files in place, so a later run may remove only unmodified files. A hidden file records the name, size and
//! time of each file that was written. If any other file has the same name, the new file gets a number.

use super::failures::not_started;
use super::words::issue_to_problem;
use crate::failure::{Failure, Result};
use crate::output::escape::sanitize;
use plantao_import::{ImportReport, Issue, IssueKind, RefusedRow};
use plantao_import_read::{Export, ExportPosition};
use plantao_messages::import::{Frontend, ImportProblem};
use plantao_messages::{Lang, say};
use plantao_text::{Text, code};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

const MANIFEST_FILE: &str = ".plantao-refused";
/// An import skips a file of this name, as it skips `MANIFEST_FILE`.
const LIST_STEM: &str = "LEIAME";
const FILE_SUFFIX: &str = "-recusados";
const STEM_CHARS_MAX: usize = 60;
const NUMBERS_MAX: u32 = 10_000;
/// Staff read these files, whatever language the operator chose.
const STAFF_MEDIUM: Frontend = Frontend::Terminal(Lang::PtBr);

/// The output folder, which exists and is outside the input.
pub(super) struct RefusedRowsFolder {
    path: PathBuf,
    /// The canonical input paths. An earlier output file that is being imported is not removed.
    inputs: Vec<PathBuf>,
}

impl RefusedRowsFolder {
    /// Creates the folder before the import, so that a wrong path fails before any work is done.
    pub(super) fn prepare(path: &Path, inputs: &[PathBuf]) -> Result<Self> {
        let cannot_write = |source| Failure::WriteFile { path: path.to_owned(), source };
        let inputs: Vec<PathBuf> = inputs.iter().filter_map(|input| input.canonicalize().ok()).collect();
        let absolute = std::path::absolute(path).map_err(cannot_write)?;
        let nearest = absolute.ancestors().find_map(|ancestor| ancestor.canonicalize().ok());
        if nearest.is_some_and(|nearest| inputs.iter().any(|input| nearest.starts_with(input))) {
            return Err(not_started(code::REFUSED_ROWS_INSIDE, path.display()));
        }
        fs::DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(cannot_write)?;
        Ok(Self { path: path.to_owned(), inputs })
    }

    /// Replaces the earlier output, and returns a sentence about each new file.
    pub(super) fn replace_output(&self, export: &Export, report: &ImportReport, lang: Lang) -> Result<Vec<String>> {
        self.write_files(export, report, lang).map_err(|source| Failure::WriteFile { path: self.path.clone(), source })
    }

    fn write_files(&self, export: &Export, report: &ImportReport, lang: Lang) -> io::Result<Vec<String>> {
        self.remove_earlier_output()?;
        let mut by_part: BTreeMap<u32, Vec<&RefusedRow>> = BTreeMap::new();
        for row in &report.refused_rows {
            by_part.entry(row.position.part).or_default().push(row);
        }
        let reasons = RefusalReasons::new(report);
        let mut messages = Vec::new();
        let mut others = reasons.unread_file_reasons();
        for (part, mut rows) in by_part {
            rows.sort_by_key(|row| row.position.line);
            rows.dedup_by_key(|row| row.position.line);
            let Some(file) = report.files.get(part as usize) else { continue };
            if file.table.is_none() || !file.is_read {
                others.extend(rows.iter().filter(|_| !file.needs_attention).map(|row| reasons.reason_sentence(row)));
                continue;
            }
            let rows: Vec<(u32, String)> =
                rows.iter().map(|row| (row.position.line, reasons.reason_cell(row))).collect();
            let stem = format!("{}{FILE_SUFFIX}", output_file_stem(&file.file).trim_end_matches(FILE_SUFFIX));
            let path = self.create_tracked_file(&stem, "csv", &|out| export.write_refused_rows(part, &rows, out))?;
            messages.push(say!(lang, "import-refused-written", path = path.display(), rows = rows.len()));
        }
        if !others.is_empty() {
            let path = self.create_tracked_file(LIST_STEM, "txt", &|out| {
                writeln!(out, "{}\n", say!(Lang::PtBr, "import-refused-list-title"))?;
                others.iter().try_for_each(|sentence| writeln!(out, "{}", sanitize(sentence)))
            })?;
            messages.push(say!(lang, "import-refused-listed", path = path.display(), count = others.len()));
        }
        Ok(messages)
    }

    fn remove_earlier_output(&self) -> io::Result<()> {
        let notes = match fs::read(self.path.join(MANIFEST_FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            notes => String::from_utf8_lossy(&notes?).into_owned(),
        };
        let notes: HashSet<&str> = notes.lines().collect();
        for entry in fs::read_dir(&self.path)? {
            let path = entry?.path();
            if notes.contains(file_size_and_mtime_line(&path)?.as_str()) && !self.inputs.contains(&path.canonicalize()?)
            {
                fs::remove_file(path)?;
            }
        }
        fs::remove_file(self.path.join(MANIFEST_FILE))
    }

    /// Writes a new file that only its owner can read, and records it in `MANIFEST_FILE`.
    fn create_tracked_file(
        &self,
        stem: &str,
        ending: &str,
        fill: &dyn Fn(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<PathBuf> {
        let numbered = (2..NUMBERS_MAX).map(|number| format!("{stem}-{number}.{ending}"));
        let mut paths = std::iter::once(format!("{stem}.{ending}")).chain(numbered).map(|name| self.path.join(name));
        let path = paths.find(|path| path.symlink_metadata().is_err()).ok_or(io::ErrorKind::AlreadyExists)?;
        let mut out = BufWriter::new(File::options().write(true).create_new(true).mode(0o600).open(&path)?);
        if let Err(error) = fill(&mut out).and_then(|()| out.flush()) {
            // A partial table would be mistaken for a complete table.
            fs::remove_file(&path)?;
            return Err(error);
        }
        let mut notes = File::options().append(true).create(true).mode(0o600).open(self.path.join(MANIFEST_FILE))?;
        writeln!(notes, "{}", file_size_and_mtime_line(&path)?)?;
        Ok(path)
    }
}

/// Returns the file's line in `MANIFEST_FILE`: size, modification time and name. Saving the file changes the line.
fn file_size_and_mtime_line(path: &Path) -> io::Result<String> {
    let metadata = path.symlink_metadata()?;
    let name = path.file_name().unwrap_or_default().display();
    Ok(format!("{} {}.{:09} {name}", metadata.len(), metadata.mtime(), metadata.mtime_nsec()))
}

/// Returns `clinica-Agenda` for `2026/clinica.xlsx#Agenda`. The result is a plain file name, whatever the export calls its file.
fn output_file_stem(part: &str) -> String {
    let name = part.rsplit('/').next().unwrap_or(part);
    let (file, sheet) = name.split_once('#').unwrap_or((name, ""));
    let file = file.rsplit_once('.').map_or(file, |(stem, _)| stem);
    let words = [file, sheet].into_iter().flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && c != '_'));
    let stem = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-");
    if stem.is_empty() { "planilha".to_owned() } else { stem.chars().take(STEM_CHARS_MAX).collect() }
}

/// The reasons for refused rows. A report has details for its first issues, and only the code and the column for later rows.
struct RefusalReasons<'a> {
    report: &'a ImportReport,
    issues: HashMap<(&'a str, u64), &'a Issue>,
}

impl<'a> RefusalReasons<'a> {
    fn new(report: &'a ImportReport) -> Self {
        Self { report, issues: report.issues.iter().map(|issue| ((issue.file.as_str(), issue.line), issue)).collect() }
    }

    fn problem(&self, row: &RefusedRow) -> ImportProblem<'a> {
        let ExportPosition { part, line } = row.position;
        let Some(file) = self.report.files.get(part as usize) else { return ImportProblem::default() };
        if let Some(issue) = self.issues.get(&(file.file.as_str(), u64::from(line))) {
            return issue_to_problem(issue);
        }
        let column = file.table.as_ref().zip(row.column).and_then(|(layout, at)| layout.columns.get(usize::from(at)));
        let column = column.map(|column| column.title.as_str());
        ImportProblem { file: &file.file, line: line.into(), column, code: row.code, ..ImportProblem::default() }
    }

    fn reason_cell(&self, row: &RefusedRow) -> String {
        match self.problem(row) {
            ImportProblem { code: None, ref why, .. } if *why == Text::default() => {
                say!(Lang::PtBr, "import-unexplained")
            }
            problem => problem.reason(STAFF_MEDIUM),
        }
    }

    fn reason_sentence(&self, row: &RefusedRow) -> String {
        locate_reason(self.problem(row), self.reason_cell(row))
    }

    fn unread_file_reasons(&self) -> Vec<String> {
        let unread = self.report.issues.iter().filter(|issue| issue.what == IssueKind::Unread);
        let issues: HashMap<&str, &Issue> = unread.map(|issue| (issue.file.as_str(), issue)).collect();
        let files = self.report.files.iter().filter(|file| file.needs_attention);
        let problems = files.map(|file| match issues.get(file.file.as_str()) {
            Some(issue) => issue_to_problem(issue),
            None => ImportProblem { file: &file.file, code: file.code, ..ImportProblem::default() },
        });
        problems.map(|problem| locate_reason(problem.clone(), problem.reason(STAFF_MEDIUM))).collect()
    }
}

/// Puts the file and the line of a problem before its reason.
fn locate_reason(problem: ImportProblem<'_>, reason: String) -> String {
    format!("{}: {reason}", ImportProblem { column: None, ..problem }.location(STAFF_MEDIUM))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use crate::exit::Exit;

    fn write_csv(folder: &RefusedRowsFolder, stem: &str) -> PathBuf {
        folder.create_tracked_file(stem, "csv", &|out| out.write_all(b"Nome\nAna\n")).unwrap()
    }

    #[test]
    fn rerun_replaces_only_unmodified_output_files() {
        let place = tempfile::tempdir().unwrap();
        let path = place.path().join("recusados");
        let folder = RefusedRowsFolder::prepare(&path, &[]).unwrap();
        fs::write(path.join("foreign.csv"), "mine").unwrap();
        let [untouched, corrected, imported] = ["a", "b", "c"].map(|stem| write_csv(&folder, stem));
        assert_eq!(untouched.metadata().unwrap().mode() & 0o777, 0o600);
        fs::write(&corrected, "Nome\nAna Souza\n").unwrap();

        let folder = RefusedRowsFolder::prepare(&path, std::slice::from_ref(&imported)).unwrap();
        folder.remove_earlier_output().unwrap();
        assert!(!untouched.exists() && imported.exists());
        assert_eq!(
            [write_csv(&folder, "b"), write_csv(&folder, "foreign")],
            [path.join("b-2.csv"), path.join("foreign-2.csv")]
        );
        assert_eq!(fs::read_to_string(corrected).unwrap(), "Nome\nAna Souza\n");
        assert_eq!(fs::read_to_string(path.join("foreign.csv")).unwrap(), "mine");
    }

    #[test]
    fn output_folder_inside_the_input_is_refused_even_via_symlink() {
        let place = tempfile::tempdir().unwrap();
        let input = place.path().join("clinica");
        fs::create_dir(&input).unwrap();
        std::os::unix::fs::symlink(&input, place.path().join("link")).unwrap();
        for inside in ["clinica", "clinica/a/b", "link/a"] {
            let refused =
                RefusedRowsFolder::prepare(&place.path().join(inside), std::slice::from_ref(&input)).err().unwrap();
            assert_eq!((refused.code(), refused.exit()), (9306, Exit::Usage), "{inside}");
        }
        assert_eq!(fs::read_dir(&input).unwrap().count(), 0);
        assert!(RefusedRowsFolder::prepare(&place.path().join("clinica-recusados"), &[input]).is_ok());
    }

    #[test]
    fn output_name_is_a_plain_file_name() {
        assert_eq!(output_file_stem("2026/clínica.xlsx#Agenda de maio"), "clínica-Agenda-de-maio");
        assert_eq!(output_file_stem("a.zip/..\\..\\x\u{1b}y.csv"), "x-y");
        assert_eq!(output_file_stem("../.csv"), "planilha");
    }
}
