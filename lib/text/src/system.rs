//! The texts of errors and their causes. An error of the operating system is translated by its kind, and a library's stays English.

use crate::{Phrase, Text};
use std::error::Error;
use std::io::{self, ErrorKind};

/// The bound keeps a circular chain of causes from hanging.
const CAUSES_MAX: usize = 16;

/// The text of one error, without its causes.
pub fn error_text(error: &(dyn Error + 'static)) -> Text {
    let of_system = error.downcast_ref::<io::Error>().filter(|error| error.get_ref().is_none());
    match of_system.and_then(|error| error_kind_phrase(error.kind())) {
        Some(phrase) => Text::Received { text: Box::new(phrase.into()), english: error.to_string() },
        None => Text::from_display(error),
    }
}

/// An error and its causes, joined by colons. Libraries often repeat their cause, so a repeated one is left out.
pub fn error_chain_text(error: &(dyn Error + 'static)) -> Text {
    let mut parts = vec![error_text(error)];
    for source in std::iter::successors(error.source(), |&error| error.source()).take(CAUSES_MAX).map(error_text) {
        if !parts.iter().any(|part| part.english().contains(&source.english())) {
            parts.extend([Text::Literal(": ".to_owned()), source]);
        }
    }
    Text::Joined(parts)
}

fn error_kind_phrase(kind: ErrorKind) -> Option<Phrase> {
    Some(match kind {
        ErrorKind::NotFound => Phrase("system-not-found"),
        ErrorKind::PermissionDenied => Phrase("system-permission-denied"),
        ErrorKind::IsADirectory => Phrase("system-is-a-directory"),
        ErrorKind::NotADirectory => Phrase("system-not-a-directory"),
        ErrorKind::AlreadyExists => Phrase("system-already-exists"),
        ErrorKind::StorageFull => Phrase("system-storage-full"),
        ErrorKind::ReadOnlyFilesystem => Phrase("system-read-only"),
        ErrorKind::UnexpectedEof => Phrase("system-unexpected-end"),
        ErrorKind::ConnectionRefused => Phrase("system-connection-refused"),
        ErrorKind::ConnectionReset => Phrase("system-connection-reset"),
        ErrorKind::BrokenPipe => Phrase("system-broken-pipe"),
        ErrorKind::TimedOut => Phrase("system-timed-out"),
        ErrorKind::HostUnreachable => Phrase("system-host-unreachable"),
        ErrorKind::NetworkUnreachable => Phrase("system-network-unreachable"),
        ErrorKind::AddrNotAvailable => Phrase("system-address-not-available"),
        _ => return None,
    })
}
