//! The text files of an archive, which come from any disk that somebody plugs in.

use plantao_client::archive::{FileName, Fork, Head, parse_chunk_path};

/// A name in a series, or a line of a head: each has one meaning.
pub(super) mod archive_text {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let seeds = [
            "# history 3f9a01c2b7e4 incarnation 2 after 918204 at 2026-12-22T20:54:41.401Z known 918300\n",
            "log/20261222T175501.250Z-000000001201-000000001344-00000-9f2c01ab.plt",
            "heads/0000000007-20261222T175501.250Z.sha256",
        ];
        seeds.map(|seed| seed.as_bytes().to_vec()).into()
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(text) = std::str::from_utf8(data) else { return };
        if let Some(fork) = Fork::parse(text) {
            assert_eq!(Fork::parse(&fork.line()), Some(fork));
        }
        if let Some(name) = FileName::parse(text) {
            assert_eq!(FileName::parse(&name.path(&[0; 32])), Some(name));
            assert_eq!((Head::until_ms_of(text), parse_chunk_path(text)), (None, None));
        }
        let _ = Head::until_ms_of(text);
    }
}
