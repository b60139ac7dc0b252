//! Where a slot's secret comes from: a passphrase file, a key file, or a systemd credential. Never the command line,
//! never the environment, never the data directory: a stolen disk must not bring its own key.
//!
//! Errors name the path and the reason, but never quote the file's content.

use data_encoding::{BASE64_NOPAD, Encoding, HEXLOWER_PERMISSIVE};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_text::{Phrase, text};
use rustix::fs::OFlags;
use serde::Deserialize;
use std::fs::OpenOptions;
use std::io::{self, Read};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use zeroize::Zeroizing;

/// Minimum length of a passphrase that a person chose. A single word is too weak to protect a slot.
pub const PASSPHRASE_CHARACTERS_MIN: usize = 12;
/// Maximum size of a file that holds a secret.
pub const SECRET_FILE_BYTES_MAX: usize = 1024;
pub const SECRET_KEY_BYTES: usize = 32;

/// The configured location of a secret, such as `{ key_file = "/media/chave/centro.key" }`.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SlotSource {
    /// A file whose first line is a passphrase.
    PassphraseFile(PathBuf),
    /// A file of 32 random bytes: raw, as 64 hexadecimal digits, or in base64.
    KeyFile(PathBuf),
    /// The name of a systemd credential under `$CREDENTIALS_DIRECTORY`. Its content is like a key file's.
    Credential(String),
    /// A random key that lives only as long as this process, for the sandbox of a drill. No configuration can select it.
    #[serde(skip)]
    Process,
}

/// The directories against which a secret's location is checked.
#[derive(Clone, Copy, Debug)]
pub struct SecretLocationRules<'a> {
    /// A secret inside this directory is refused.
    pub data_dir: &'a Path,
    /// `$CREDENTIALS_DIRECTORY`, where the process has one.
    pub credentials_dir: Option<&'a Path>,
}

/// A secret that was read. Wiped when dropped; no `Debug`.
pub enum SlotSecret {
    /// The file's only line, without its line ending.
    Passphrase(Zeroizing<String>),
    /// The key from a key file or a credential.
    Key(Zeroizing<[u8; SECRET_KEY_BYTES]>),
}

/// Why a source was refused.
#[derive(Debug, thiserror::Error)]
pub enum SlotSourceError {
    /// The file is missing or unreadable.
    #[error("{}", text!("system-cannot-read", path))]
    Read { path: PathBuf, source: io::Error },
    /// The file is inside the data directory, so it would be stolen with the disk that it protects.
    #[error("{}", text!("store-source-inside-data", path, data_dir))]
    InsideDataDir {
        /// The file's path, with symbolic links resolved.
        path: PathBuf,
        /// The directory's path, with symbolic links resolved.
        data_dir: PathBuf,
    },
    /// The path names a directory, a pipe or a device.
    #[error("{}", text!("store-source-not-afile", path))]
    NotAFile { path: PathBuf },
    /// Users other than the owner have access to the file.
    #[error("{}", text!("store-source-exposed", path, mode = format!("{mode:03o}")))]
    Exposed { path: PathBuf, mode: u32 },
    #[error("{}", text!("store-source-too-large", path))]
    TooLarge { path: PathBuf },
    /// The file does not hold 32 bytes, whether raw, in hexadecimal or in base64.
    #[error("{}", text!("store-source-not-a-key", path))]
    NotAKey { path: PathBuf },
    /// All 32 bytes of the key are equal.
    #[error("{}", text!("store-source-not-random", path))]
    NotRandom { path: PathBuf },
    /// The passphrase is too short, or is not a single line of text.
    #[error("{}", text!("store-source-not-a-passphrase", path))]
    NotAPassphrase { path: PathBuf },
    /// The process was not started with credentials.
    #[error("{}", text!("store-source-no-credentials", name))]
    NoCredentials { name: String },
    /// The credential's name could point outside the credentials directory.
    #[error("{}", Phrase("store-source-credential-name"))]
    CredentialName,
}

type SourceResult<T> = Result<T, SlotSourceError>;

impl SlotSourceError {
    /// Returns advice for the operator.
    pub const fn help(&self) -> Phrase {
        match self {
            Self::Read { .. } => Phrase("store-check-medium-mounted-and-daemon"),
            Self::InsideDataDir { .. } => Phrase("store-source-fix-inside-data"),
            Self::NotAFile { .. } => Phrase("store-source-fix-not-a-file"),
            Self::Exposed { .. } => Phrase("store-run-chmod-600-on-file"),
            Self::TooLarge { .. } | Self::NotAKey { .. } | Self::NotRandom { .. } => Phrase("store-source-fix-key"),
            Self::NotAPassphrase { .. } => Phrase("store-source-fix-passphrase"),
            Self::NoCredentials { .. } => Phrase("store-source-fix-no-credentials"),
            Self::CredentialName => Phrase("store-source-fix-credential-name"),
        }
    }
}

impl SlotSource {
    /// Returns the secret's path, or `None` if systemd or this process provides the secret.
    pub const fn secret_path(&self) -> Option<&PathBuf> {
        match self {
            Self::KeyFile(path) | Self::PassphraseFile(path) => Some(path),
            Self::Credential(_) | Self::Process => None,
        }
    }

    /// Reads the secret. Blocking.
    pub fn read(&self, rules: SecretLocationRules<'_>) -> SourceResult<SlotSecret> {
        match self {
            Self::PassphraseFile(path) => read_passphrase(path, rules),
            Self::KeyFile(path) => read_secret_file(path, rules, 0o077).and_then(|bytes| parse_key(path, &bytes)),
            Self::Process => {
                static KEY: LazyLock<[u8; SECRET_KEY_BYTES]> = LazyLock::new(|| random(&SystemEntropy));
                Ok(SlotSecret::Key(Zeroizing::new(*KEY)))
            }
            Self::Credential(name) => {
                let path = credential_path(name, rules)?;
                // systemd may grant the service's user access by an ACL, whose mask shows as the group's bits.
                read_secret_file(&path, rules, 0o007).and_then(|bytes| parse_key(&path, &bytes))
            }
        }
    }
}

fn credential_path(name: &str, rules: SecretLocationRules<'_>) -> SourceResult<PathBuf> {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_');
    if name.is_empty() || name.len() > 255 || name.starts_with('.') || !name.bytes().all(allowed) {
        return Err(SlotSourceError::CredentialName);
    }
    let directory = rules.credentials_dir.ok_or_else(|| SlotSourceError::NoCredentials { name: name.to_owned() })?;
    Ok(directory.join(name))
}

fn read_passphrase(path: &Path, rules: SecretLocationRules<'_>) -> SourceResult<SlotSecret> {
    let bytes = read_secret_file(path, rules, 0o077)?;
    let to_error = || SlotSourceError::NotAPassphrase { path: path.to_owned() };
    let text = plantao_formats::text_file::decode_unicode(&bytes).ok_or_else(to_error)?;
    let line = text.strip_suffix('\n').unwrap_or(&text);
    let line = line.strip_suffix('\r').unwrap_or(line);
    if line.chars().count() < PASSPHRASE_CHARACTERS_MIN || line.chars().any(char::is_control) {
        return Err(to_error());
    }
    Ok(SlotSecret::Passphrase(Zeroizing::new(line.to_owned())))
}

/// Checks type and permissions on the open handle, so that the file cannot be swapped between the check and the read.
fn read_secret_file(path: &Path, rules: SecretLocationRules, forbidden_mode: u32) -> SourceResult<Zeroizing<Vec<u8>>> {
    let to_error = |source| SlotSourceError::Read { path: path.to_owned(), source };
    let canonical = path.canonicalize().map_err(to_error)?;
    // A data directory that does not exist yet holds nothing.
    if let Ok(data_dir) = rules.data_dir.canonicalize()
        && canonical.starts_with(&data_dir)
    {
        return Err(SlotSourceError::InsideDataDir { path: canonical, data_dir });
    }
    // Without NONBLOCK, opening a named pipe would wait for its writer.
    let flags = OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let flags = i32::try_from(flags.bits()).map_err(|_| to_error(io::ErrorKind::InvalidInput.into()))?;
    let file = OpenOptions::new().read(true).custom_flags(flags).open(&canonical).map_err(to_error)?;
    let metadata = file.metadata().map_err(to_error)?;
    if !metadata.is_file() {
        return Err(SlotSourceError::NotAFile { path: path.to_owned() });
    }
    let mode = metadata.mode() & 0o777;
    if mode & forbidden_mode != 0 {
        return Err(SlotSourceError::Exposed { path: path.to_owned(), mode });
    }
    // Read at most one byte beyond the size limit. The buffer never grows, because reallocating would leave the secret in memory.
    let mut bytes = Zeroizing::new(Vec::with_capacity(2 * SECRET_FILE_BYTES_MAX));
    file.take(SECRET_FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes).map_err(to_error)?;
    if bytes.len() > SECRET_FILE_BYTES_MAX {
        return Err(SlotSourceError::TooLarge { path: path.to_owned() });
    }
    Ok(bytes)
}

fn parse_key(path: &Path, bytes: &[u8]) -> SourceResult<SlotSecret> {
    let mut key = Zeroizing::new([0_u8; SECRET_KEY_BYTES]);
    let is_read = if bytes.len() == SECRET_KEY_BYTES {
        key.copy_from_slice(bytes);
        true
    } else {
        let text = bytes.trim_ascii_end();
        decode_key(&HEXLOWER_PERMISSIVE, text, &mut key)
            || decode_key(&BASE64_NOPAD, text.strip_suffix(b"=").unwrap_or(text), &mut key)
    };
    if !is_read {
        return Err(SlotSourceError::NotAKey { path: path.to_owned() });
    }
    if key.iter().all(|byte| *byte == key[0]) {
        return Err(SlotSourceError::NotRandom { path: path.to_owned() });
    }
    Ok(SlotSecret::Key(key))
}

/// Decodes straight into `parse_key`, so that no copy of it stays in memory.
fn decode_key(encoding: &Encoding, text: &[u8], key: &mut [u8; SECRET_KEY_BYTES]) -> bool {
    encoding.decode_len(text.len()) == Ok(SECRET_KEY_BYTES) && encoding.decode_mut(text, key).is_ok()
}

#[cfg(test)]
#[path = "slot_source_tests.rs"]
mod tests;
