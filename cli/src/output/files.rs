//! Files that a command hands to a person: signed reports, and new files with patients' data.

use crate::failure::{Failure, Result};
use plantao_client::Id;
use plantao_text::Phrase;
use serde_json::Value;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufReader, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

/// The size of an Ed25519 signature. A file with a private key is longer.
const SIGNATURE_BYTES: u64 = 64;

/// Writes a report, its signature and the cluster's key as `NAME.json`, `NAME.json.sig` and `NAME.json.pub`. Returns the paths.
pub(crate) fn write_signed_report(directory: &Path, name: &str, contents: [&[u8]; 3]) -> Result<[String; 3]> {
    fs::create_dir_all(directory).map_err(write_failure(directory))?;
    write_report("--out", &directory.join(format!("{name}.json")), &contents)
}

/// Writes `contents`: a report, then optionally its signature, then optionally the public key. Returns the paths of all three,
/// which are `path`, `path.sig` and `path.pub`. `flag` is the option that named `path`.
///
/// People repeat a report under the same name, so each file may replace an earlier file of its kind. Any other file, such as the
/// signing key, makes the name taken, and nothing is written.
pub(crate) fn write_report(flag: &'static str, path: &Path, contents: &[&[u8]]) -> Result<[String; 3]> {
    let paths = [path.to_owned(), path.with_added_extension("sig"), path.with_added_extension("pub")];
    let [_, signature, key] = &paths;
    let size = |path: &Path| fs::metadata(path).ok().filter(fs::Metadata::is_file).map_or(0, |file| file.len());
    let is_public_key = || fs::read(key).is_ok_and(|pem| pem.starts_with(b"-----BEGIN PUBLIC KEY-----"));
    let is_report_free = size(path) == 0 || contents.first().is_some_and(|report| holds_same_kind(path, report));
    // An unsigned report must not replace a signed one, whose signature would stay and no longer verify.
    let is_signature_free = size(signature) == 0 || (contents.len() > 1 && size(signature) == SIGNATURE_BYTES);
    let is_key_free = contents.len() < 3 || size(key) == 0 || is_public_key();
    if !(is_report_free && is_signature_free && is_key_free) {
        return Err(name_taken_failure(flag));
    }
    for (path, bytes) in paths.iter().zip(contents) {
        fs::write(path, bytes).map_err(write_failure(path))?;
    }
    Ok(paths.map(|path| path.display().to_string()))
}

/// Whether the file is a JSON object with the same `kind` as `report`.
fn holds_same_kind(path: &Path, report: &[u8]) -> bool {
    let earlier = File::open(path).ok().and_then(|file| serde_json::from_reader::<_, Value>(BufReader::new(file)).ok());
    let new = serde_json::from_slice::<Value>(report).ok();
    earlier.zip(new).is_some_and(|(earlier, new)| earlier.is_object() && earlier.get("kind") == new.get("kind"))
}

pub(crate) fn read_failure(path: &Path) -> impl FnOnce(io::Error) -> Failure {
    move |source| Failure::ReadFile { path: path.to_owned(), source }
}

pub(crate) fn write_failure(path: &Path) -> impl FnOnce(io::Error) -> Failure {
    move |source| Failure::WriteFile { path: path.to_owned(), source }
}

/// The file of `--to`, readable only by its owner. It has a hidden name until [`Self::persist`], and dropping it removes that name.
#[derive(Debug)]
pub(crate) struct PrivateOutputFile {
    file: File,
    temporary_path: PathBuf,
    path: PathBuf,
}

impl PrivateOutputFile {
    /// Refuses a name that is taken, so that the command fails before it reads anything.
    pub(crate) fn create(path: &Path) -> Result<Self> {
        if path.symlink_metadata().is_ok() {
            return Err(name_taken_failure("--to"));
        }
        let id = Id::random().map_err(Failure::other)?;
        let temporary_path = path.with_file_name(format!(".plantao-{id}.part"));
        let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&temporary_path);
        let file = file.map_err(write_failure(path))?;
        Ok(Self { file, temporary_path, path: path.to_owned() })
    }

    /// A second handle, for a writer on another thread.
    pub(crate) fn writer(&self) -> Result<File> {
        self.file.try_clone().map_err(write_failure(&self.path))
    }

    /// As [`Self::persist`], for content that is in memory.
    pub(crate) fn write_and_persist(mut self, bytes: &[u8]) -> Result<String> {
        self.file.write_all(bytes).map_err(write_failure(&self.path))?;
        self.persist()
    }

    /// Gives the finished file its name, and returns that name.
    pub(crate) fn persist(self) -> Result<String> {
        self.file.sync_all().map_err(write_failure(&self.path))?;
        // Unlike a rename, a hard link never replaces a file. The file systems of most USB drives have no hard links.
        match fs::hard_link(&self.temporary_path, &self.path) {
            Ok(()) => {}
            Err(_) if self.path.symlink_metadata().is_ok() => return Err(name_taken_failure("--to")),
            Err(_) => fs::rename(&self.temporary_path, &self.path).map_err(write_failure(&self.path))?,
        }
        Ok(self.path.display().to_string())
    }
}

impl Drop for PrivateOutputFile {
    fn drop(&mut self) {
        // After a rename this name is gone already.
        let _ = fs::remove_file(&self.temporary_path);
    }
}

fn name_taken_failure(flag: &'static str) -> Failure {
    Failure::bad_value(flag, Phrase("cli-file-already-exists"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn report_replaces_only_an_earlier_report_of_its_kind() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        let (report, signature): (&[u8], &[u8]) = (br#"{"kind":"proof"}"#, &[7; 64]);
        let is_taken = |name: &str, contents: &[&[u8]]| {
            matches!(write_report("--report", &at(name), contents), Err(Failure::BadValue { .. }))
        };
        for (key, name) in [("rel.key", "rel.key"), ("a.sig", "a"), ("b.pub", "b")] {
            fs::write(at(key), "private key").unwrap();
            assert!(is_taken(name, &[report, signature, b"public key".as_slice()]), "{key}");
            assert_eq!(fs::read_to_string(at(key)).unwrap(), "private key");
        }
        assert!(!at("a").exists());

        for _ in 0..2 {
            write_report("--report", &at("prova.json"), &[report, signature]).unwrap();
        }
        assert!(is_taken("prova.json", &[report]), "the signature would no longer verify");
        assert!(is_taken("prova.json", &[br#"{"kind":"drill"}"#.as_slice(), signature]));
    }

    #[test]
    fn new_file_is_private_appears_atomically_and_overwrites_nothing() {
        let directory = tempfile::tempdir().unwrap();
        let (path, count) = (directory.path().join("copia.zip"), || fs::read_dir(directory.path()).unwrap().count());
        let given_up = PrivateOutputFile::create(&path).unwrap();
        given_up.writer().unwrap().write_all(b"half").unwrap();
        assert!(!path.exists());
        drop(given_up);
        assert_eq!(count(), 0);

        let (first, second) = (PrivateOutputFile::create(&path).unwrap(), PrivateOutputFile::create(&path).unwrap());
        first.write_and_persist(b"first").unwrap();
        assert!(matches!(second.write_and_persist(b"second"), Err(Failure::BadValue { .. })));
        assert!(matches!(PrivateOutputFile::create(&path), Err(Failure::BadValue { .. })));
        assert_eq!((fs::read(&path).unwrap(), count()), (b"first".to_vec(), 1));
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    }
}
