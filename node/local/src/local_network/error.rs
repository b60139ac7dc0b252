//! Why a network on one computer could not be made or driven.

use plantao_client_core::pki;
use plantao_message::{Phrase, text};
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::Duration;

/// Why a network on one computer could not be made or driven.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file or directory.
    #[error("{}", text!("demo-cannot-use-path", what, path))]
    File {
        /// What was tried.
        what: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// Names of files go into configurations, which are text.
    #[error("the path {} is not UTF-8", path.display())]
    PathNotText { path: PathBuf },
    /// Something else is there.
    #[error("{}", text!("demo-directory-in-use", path))]
    NotANetwork { path: PathBuf },
    /// `network.json` was not written by this version.
    #[error("cannot understand {}", path.display())]
    Description {
        path: PathBuf,
        #[source]
        source: serde_json::Error,
    },
    /// Certificates.
    #[error("cannot issue a certificate")]
    Pki(#[source] pki::Error),
    /// A context.
    #[error("cannot write the contexts")]
    Contexts(#[source] plantao_client_core::config::Error),
    /// Channels.
    #[error("cannot talk to the cluster")]
    Open(#[source] plantao_client_core::connect::OpenError),
    /// The operating system.
    #[error("no randomness for keys")]
    Randomness(#[source] getrandom::Error),
    /// A position, name or number that no node has.
    #[error("no such node in this cluster")]
    NoSuchNode,
    /// Every port that was tried is taken.
    #[error("{}", Phrase("demo-no-free-ports"))]
    NoPorts,
    #[error("cannot start a relay between nodes")]
    Relay(#[source] io::Error),
    #[error("this cluster was started without relays, so its links cannot be cut")]
    NoRelays,
    /// The program.
    #[error("{}", text!("demo-cannot-start", program))]
    Spawn {
        program: PathBuf,
        #[source]
        source: io::Error,
    },
    /// It ended instead of doing what it was started for.
    #[error("{}", text!("demo-command-failed", command, node, status, tail))]
    Ended {
        node: String,
        /// `run`, `init` or `join`.
        command: &'static str,
        status: ExitStatus,
        /// The end of what it logged.
        tail: String,
    },
    /// It said something else than it should.
    #[error("`plantaod {command}` of {node} did not say what it should: {line:?}")]
    Said {
        node: String,
        /// `run` or `join`.
        command: &'static str,
        /// What it said instead.
        line: String,
    },
    /// Out of time.
    #[error("timed out after {} s waiting for: {what}", waited.as_secs())]
    TimedOut { what: String, waited: Duration },
    #[error("the cluster did not do as asked")]
    Call(#[source] plantao_client_core::Error),
}

impl Error {
    pub(super) fn file(what: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self + use<> {
        let path = path.to_owned();
        move |source| Self::File { what, path, source }
    }
}
