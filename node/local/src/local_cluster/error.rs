//! Errors of a local cluster.

use plantao_net::pki;
use plantao_text::{Phrase, text};
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::Duration;

/// The reason why a local cluster could not be created or controlled.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An operation on a file or directory failed.
    #[error("{}", text!("demo-cannot-use-path", what, path))]
    File {
        /// The operation that failed.
        what: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// A path is not UTF-8, so it cannot be written into a configuration file.
    #[error("the path {} is not UTF-8", path.display())]
    PathNotText { path: PathBuf },
    /// The directory holds something other than a finished cluster.
    #[error("{}", text!("demo-directory-in-use", path))]
    NotACluster { path: PathBuf },
    /// `network.json` was not written by this version.
    #[error("cannot understand {}", path.display())]
    Description {
        path: PathBuf,
        #[source]
        source: serde_json::Error,
    },
    #[error("cannot issue a certificate")]
    Pki(#[source] pki::Error),
    #[error("cannot write the contexts")]
    Contexts(#[source] plantao_net::config::Error),
    /// The client could not open its channels to the cluster.
    #[error("cannot talk to the cluster")]
    Open(#[source] plantao_client::connect::OpenError),
    #[error("no randomness for keys")]
    Randomness(#[source] getrandom::Error),
    /// No node has this position, name or id.
    #[error("no such node in this cluster")]
    NoSuchNode,
    /// Every port that was tried is taken.
    #[error("{}", Phrase("demo-no-free-ports"))]
    NoPorts,
    #[error("cannot start a relay between nodes")]
    Proxy(#[source] io::Error),
    #[error("this cluster was started without relays, so its links cannot be cut")]
    NoProxies,
    /// The `plantaod` process could not be started.
    #[error("{}", text!("demo-cannot-start", program))]
    Spawn {
        program: PathBuf,
        #[source]
        source: io::Error,
    },
    /// A `plantaod` process exited instead of doing what it was started for.
    #[error("{}", text!("demo-command-failed", command, node, status, tail))]
    Exited {
        node: String,
        /// The subcommand: `run`, `init` or `join`.
        command: &'static str,
        status: ExitStatus,
        /// The end of the process's log.
        tail: String,
    },
    /// A `plantaod` process printed an unexpected line.
    #[error("`plantaod {command}` of {node} did not say what it should: {line:?}")]
    UnexpectedOutput {
        node: String,
        /// The subcommand: `run` or `join`.
        command: &'static str,
        line: String,
    },
    #[error("timed out after {} s waiting for: {what}", waited.as_secs())]
    TimedOut { what: String, waited: Duration },
    #[error("the cluster did not do as asked")]
    Call(#[source] plantao_client::Error),
}

impl Error {
    pub(super) fn for_file(what: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self + use<> {
        let path = path.to_owned();
        move |source| Self::File { what, path, source }
    }
}
