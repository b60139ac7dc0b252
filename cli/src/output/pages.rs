//! Writes runbooks and man pages into a directory. This module prints nothing.

use super::{Report, Table};
use crate::failure::{Failure, Result};
use crate::output::files::write_failure;
use plantao_json::object;
pub(crate) use plantao_messages::runbook::RunbookPage;
use plantao_text::Phrase;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Writes each page atomically, and reports the paths. If a file already exists and `force` is not set, nothing is written.
///
/// # Errors
/// Fails if the directory cannot be created, or a file cannot be written.
pub(crate) fn write_pages(kind: &'static str, directory: &Path, pages: &[RunbookPage], force: bool) -> Result<Report> {
    fs::create_dir_all(directory).map_err(write_failure(directory))?;
    let paths: Vec<PathBuf> = pages.iter().map(|page| directory.join(&page.file)).collect();
    if let Some(path) = paths.iter().find(|path| !force && path.symlink_metadata().is_ok()) {
        let source = io::ErrorKind::AlreadyExists.into();
        return Err(Failure::WriteFile { path: path.clone(), source });
    }
    for (page, path) in pages.iter().zip(&paths) {
        let hidden = directory.join(format!(".{}.new", page.file));
        let written = fs::File::create(&hidden)
            .and_then(|mut file| file.write_all(page.text.as_bytes()).and_then(|()| file.sync_all()))
            .and_then(|()| fs::rename(&hidden, path));
        if let Err(source) = written {
            // If the removal fails too, the partial file keeps its hidden name.
            let _ = fs::remove_file(&hidden);
            return Err(Failure::WriteFile { path: path.clone(), source });
        }
    }
    Ok(page_paths_report(kind, directory, pages))
}

/// Reports the paths of pages that are in `directory`.
pub(crate) fn page_paths_report(kind: &'static str, directory: &Path, pages: &[RunbookPage]) -> Report {
    let path = |page: &RunbookPage| directory.join(&page.file).display().to_string();
    let items = pages.iter().map(|page| object! { file: String = path(page), title: &str = &page.title });
    let table = Table::of(pages).left(Phrase("file"), path).left(Phrase("content"), |page| &page.title);
    Report::many(kind, "pages", items, table).with_head(object! { directory: String = directory.display().to_string() })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    const FORCE: bool = true;
    const KEEP_EXISTING: bool = false;

    fn page(file: &str, text: &str) -> RunbookPage {
        RunbookPage { file: file.into(), title: "t".into(), text: text.into() }
    }

    /// Somebody may have written a telephone number into a page by hand.
    #[test]
    fn existing_page_blocks_all_writes_unless_forced() {
        let directory = tempfile::tempdir().unwrap();
        let out = directory.path().join("a/b");
        write_pages("runbook", &out, &[page("one.md", "1"), page("two.md", "2")], KEEP_EXISTING).unwrap();
        let again = [page("zero.md", "0"), page("two.md", "3")];
        let refused = write_pages("runbook", &out, &again, KEEP_EXISTING).unwrap_err();
        assert!(matches!(refused, Failure::WriteFile { path, .. } if path.ends_with("two.md")));
        assert_eq!(fs::read_to_string(out.join("two.md")).unwrap(), "2");
        assert!(!out.join("zero.md").exists());
        write_pages("runbook", &out, &again, FORCE).unwrap();
        assert_eq!(fs::read_to_string(out.join("two.md")).unwrap(), "3");
        assert_eq!(fs::read_dir(&out).unwrap().count(), 3, "nothing but the pages is left");
    }

    #[test]
    fn error_names_the_directory_that_cannot_be_created() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("file");
        fs::write(&file, "").unwrap();
        let refused = write_pages("runbook", &file.join("below"), &[], KEEP_EXISTING).unwrap_err();
        assert!(matches!(refused, Failure::WriteFile { path, .. } if path == file.join("below")));
    }
}
