//! The text files of an archive, which come from any disk that somebody plugs in.

use plantao_client::Id;
use plantao_net::archive::{ArchiveHead, ArchiveSigner, ErasedKey, ErasureList, FileName, Fork, parse_chunk_path};

/// Fuzzes file names in a series and lines of a head. Each must have exactly one meaning.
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
            assert_eq!(Fork::parse(&fork.to_head_line()), Some(fork));
        }
        if let Some(name) = FileName::parse(text) {
            assert_eq!(FileName::parse(&name.path(&[0; 32])), Some(name));
            assert_eq!((ArchiveHead::time_in_path(text), parse_chunk_path(text)), (None, None));
        }
        let _ = ArchiveHead::time_in_path(text);
    }
}

/// Fuzzes the erasure list file, which comes back from a mailbox. Any change of its content must invalidate its signature.
pub(super) mod erasure_list {
    use super::*;

    fn signed_erasure_list(count: u8) -> ErasureList {
        let signer = ArchiveSigner::from_seed(&[7; 32]);
        let keys = (0..count).map(|n| ErasedKey { key: [n; 16], at_ms: 1_797_000_000_250 + i64::from(n) }).collect();
        let (cluster_id, cluster_key) = (Id::from_bytes([3; 16]), signer.public_key());
        let list = ErasureList { cluster_id, cluster_key, until_ms: 1_798_000_000_000, keys, signature: Vec::new() };
        ErasureList { signature: signer.sign(list.signed_text().as_bytes()), ..list }
    }

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let windows = format!("\u{feff}{}", signed_erasure_list(3).text().replace('\n', "\r\n"));
        let wide = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
        vec![
            signed_erasure_list(0).text().into_bytes(),
            signed_erasure_list(3).text().into_bytes(),
            windows.into_bytes(),
            wide,
        ]
    }

    pub(crate) fn run(data: &[u8]) {
        let Some(list) = ErasureList::parse(data) else { return };
        assert_eq!(ErasureList::parse(list.text().as_bytes()).as_ref(), Some(&list), "another list is read back");
        assert_eq!(ErasureList::parse(list.signed_text().as_bytes()), None, "a list without its end");
        let genuine = [signed_erasure_list(0), signed_erasure_list(3)];
        assert_eq!(list.is_signed_by(&genuine[0].cluster_key), genuine.contains(&list), "{list:?}");
    }
}
