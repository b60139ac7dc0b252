//! Selects the files of a command: the files that it names, and all images below the directories that it names.

use crate::failure::{Failure, Result};
use crate::output::files::read_failure;
use plantao_client::images::{FileSource, HEAD_BYTES, HeaderPatient, detect, read_header_patient};
use plantao_import_read::Moment;
use plantao_proto::public::v1::MediaType;
use plantao_text::{Phrase, text};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

/// The most files of one command. More files need a second command.
const FILES_MAX: usize = 100_000;
/// The deepest nesting of directories that is searched.
const DEPTH_MAX: usize = 32;

/// A file that is to be stored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct InputFile {
    pub(super) path: PathBuf,
    pub(super) bytes: u64,
    pub(super) modified_ms: i64,
    /// The time at which the camera or the device took the image.
    pub(super) taken_at: Option<Moment>,
    /// The patient that the file's DICOM header names.
    pub(super) header: Option<HeaderPatient>,
    pub(super) media_type: MediaType,
    /// The command names a directory above the file, and not the file itself.
    pub(super) is_in_folder: bool,
}

/// The files that were found under a command's paths.
#[derive(Default, Debug)]
pub(super) struct FileSelection {
    /// In a stable order. A file that the command names is kept even if it is no image, so that its refusal gives the reason.
    pub(super) files: Vec<InputFile>,
    /// Files inside directories that were skipped because they are not images.
    pub(super) skipped: Vec<PathBuf>,
    /// The indexes of CDs. They are DICOM files, but list exams instead of holding one.
    pub(super) indexes: Vec<PathBuf>,
}

pub(super) fn select_files(paths: &[PathBuf]) -> Result<FileSelection> {
    let mut selection = FileSelection::default();
    for path in paths {
        if fs::metadata(path).map_err(read_failure(path))?.is_dir() {
            collect_directory_images(path, 0, &mut selection)?;
        } else if is_dicom_index(path) {
            selection.indexes.push(path.clone());
        } else {
            selection.files.push(inspect_file(path)?);
        }
    }
    if selection.files.is_empty() && !selection.indexes.is_empty() {
        return Err(Failure::bad_value("FILE", Phrase("cli-dicomdir-only-index-of-cd")));
    }
    Ok(selection)
}

fn is_dicom_index(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.eq_ignore_ascii_case("DICOMDIR"))
}

fn collect_directory_images(directory: &Path, depth: usize, selection: &mut FileSelection) -> Result<()> {
    let too_much = |what: String| Failure::ReadFile { path: directory.to_owned(), source: io::Error::other(what) };
    if depth > DEPTH_MAX {
        return Err(too_much(text!("cli-directories-nested-more-than-deep", depth_max = DEPTH_MAX).to_string()));
    }
    let mut entries = fs::read_dir(directory)
        .and_then(|entries| entries.map(|entry| entry.map(|entry| entry.path())).collect::<io::Result<Vec<_>>>())
        .map_err(read_failure(directory))?;
    // The listing order depends on the file system, but ids and reports need a stable order.
    entries.sort();
    for path in entries {
        let hidden = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        let metadata = fs::symlink_metadata(&path).map_err(read_failure(&path))?;
        if metadata.is_dir() && !hidden {
            collect_directory_images(&path, depth + 1, selection)?;
        } else if metadata.is_file() && !hidden {
            if selection.files.len() + selection.skipped.len() >= FILES_MAX {
                return Err(too_much(text!("cli-more-than-files", files_max = FILES_MAX).to_string()));
            }
            match inspect_file(&path)? {
                _ if is_dicom_index(&path) => selection.indexes.push(path),
                InputFile { media_type: MediaType::Unspecified, .. } => selection.skipped.push(path),
                file => selection.files.push(InputFile { is_in_folder: true, ..file }),
            }
        }
        // Symlinks are skipped: they point to files that were not named, or that are found anyway.
    }
    Ok(())
}

/// Refuses all but a plain file. A pipe has no size, and cannot be reread after a lost connection.
pub(in crate::clinic) fn plain_file_metadata(path: &Path) -> Result<fs::Metadata> {
    let metadata = fs::metadata(path).map_err(read_failure(path))?;
    let refusal = io::Error::new(io::ErrorKind::InvalidInput, Phrase("cli-not-plain-file").local());
    if metadata.is_file() { Ok(metadata) } else { Err(read_failure(path)(refusal)) }
}

pub(in crate::clinic) fn modified_ms(metadata: &fs::Metadata) -> i64 {
    let modified = metadata.modified().ok().and_then(|at| at.duration_since(UNIX_EPOCH).ok());
    modified.and_then(|since| i64::try_from(since.as_millis()).ok()).unwrap_or(0)
}

fn inspect_file(path: &Path) -> Result<InputFile> {
    let metadata = plain_file_metadata(path)?;
    let mut head = Vec::new();
    let reading = File::open(path).and_then(|file| file.take(HEAD_BYTES as u64).read_to_end(&mut head));
    reading.map_err(read_failure(path))?;
    let media_type = detect(&head).unwrap_or(MediaType::Unspecified);
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let content = match media_type {
        MediaType::Unspecified => None,
        // The upload reports a damaged file.
        _ => plantao_import_read::read_image_file(&name, File::open(path).map_err(read_failure(path))?).ok(),
    };
    let taken_at = content.and_then(|content| content.taken);
    let source = File::open(path).and_then(FileSource::new);
    let header = source.and_then(|source| read_header_patient(&source)).map_err(read_failure(path))?;
    let bytes = metadata.len();
    let modified_ms = modified_ms(&metadata);
    Ok(InputFile { path: path.to_owned(), bytes, modified_ms, taken_at, header, media_type, is_in_folder: false })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn directory_images_are_found_in_order_and_other_files_are_reported() {
        let home = tempfile::tempdir().unwrap();
        let at = |name: &str| home.path().join(name);
        fs::create_dir_all(at("b/c")).unwrap();
        fs::create_dir_all(at(".hidden")).unwrap();
        for name in ["b/2.jpg", "b/c/3", "a.jpg", ".hidden/4.jpg", ".5.jpg"] {
            fs::write(at(name), b"\xff\xd8\xff\xe0").unwrap();
        }
        fs::write(at("b/notes.txt"), b"text").unwrap();
        std::os::unix::fs::symlink(at("a.jpg"), at("link.jpg")).unwrap();
        fs::write(at("b/DICOMDIR"), [[0; 128].as_slice(), b"DICM"].concat()).unwrap();
        let FileSelection { files: found, skipped, indexes } = select_files(&[home.path().to_owned()]).unwrap();
        assert_eq!(indexes, [at("b/DICOMDIR")]);
        let paths: Vec<_> = found.iter().map(|file| file.path.clone()).collect();
        assert_eq!(paths, [at("a.jpg"), at("b/2.jpg"), at("b/c/3")]);
        assert!(found.iter().all(|file| file.is_in_folder && file.bytes == 4 && file.media_type == MediaType::Jpeg));
        assert_eq!(skipped, [at("b/notes.txt")]);
        // A file that is named explicitly is not skipped, and a named symlink is followed.
        let FileSelection { files: found, skipped, .. } = select_files(&[at("b/notes.txt"), at("link.jpg")]).unwrap();
        assert_eq!((found.len(), skipped.len(), found[0].media_type), (2, 0, MediaType::Unspecified));
        assert!(found[1].modified_ms > 1_600_000_000_000);
        assert!(select_files(&[at("none")]).is_err() && select_files(&indexes).is_err());
    }
}
