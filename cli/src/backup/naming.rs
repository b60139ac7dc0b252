//! The name of a backup copy, which the operator writes on its disk. Two disks may alternate at the same path, and then only
//! their names distinguish them.

use crate::failure::{Failure, Result};
use crate::session::ids;
use plantao_client::Id;
use plantao_net::archive::BackupCopyLabel;
use plantao_net::system::volume::{BlockDevice, Volume};
use plantao_proto::admin::v1::{ArchiveCopy, CopyKind};
use plantao_text::Phrase;
use std::path::Path;

/// Leaves room for a numeric suffix.
const LABEL_CHARS_MAX: usize = 14;

/// Validates a name from the command line.
pub(super) fn parse_copy_name(text: &str) -> Result<String, &'static str> {
    let name = text.trim();
    BackupCopyLabel::is_valid_name(name).then(|| name.to_owned()).ok_or(Phrase("cli-name-1-to-64-bytes").local())
}

/// Returns the name that messages use for a copy.
pub(super) fn display_name(name: &str, id: &[u8]) -> String {
    format!("{name} ({:.8})", ids::hex(id))
}

/// Chooses a copy's name. `id` is `None` before the first backup. Folders and buckets need no name, because their paths differ.
pub(super) fn choose_copy_name(
    id: Option<Id>,
    target: &ArchiveCopy,
    wanted: Option<&str>,
    stored: Option<String>,
    known: &[ArchiveCopy],
) -> Result<Option<String>> {
    let (own_record, others): (Vec<_>, Vec<_>) =
        known.iter().partition(|copy| id.is_some_and(|id| copy.id == id.to_wire()));
    let is_free = |name: &String| others.iter().all(|copy| copy.name.to_lowercase() != name.to_lowercase());
    if let Some(name) = wanted.map(str::to_owned) {
        let why = Phrase("cli-another-copy-name");
        return if is_free(&name) { Ok(Some(name)) } else { Err(Failure::bad_value("--name", why)) };
    }
    let recorded = own_record.first().map(|copy| copy.name.clone()).filter(|name| !name.is_empty());
    let existing_name = recorded.or(stored.filter(is_free));
    if existing_name.is_some() || target.kind() != CopyKind::Disk {
        return Ok(existing_name);
    }
    let label = Volume::containing(Path::new(&target.place)).device.as_ref().and_then(BlockDevice::label);
    let label = label.filter(|label| BackupCopyLabel::is_valid_name(label));
    let stem: String = label.as_deref().unwrap_or("backup").chars().take(LABEL_CHARS_MAX).collect();
    let numbered = (1 + usize::from(label.is_some())..=known.len() + 2).map(|number| format!("{stem} {number}"));
    Ok(label.into_iter().chain(numbered).find(is_free))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn disk_keeps_its_name_and_never_gets_another_disks_name() {
        let id = |n| Id::from_bytes([n; 16]);
        let disk = |n, name: &str| ArchiveCopy {
            id: id(n).to_wire(),
            name: name.into(),
            place: "/proc".into(),
            kind: CopyKind::Disk.into(),
            ..ArchiveCopy::default()
        };
        let (known, target) = ([disk(1, "Azul"), disk(2, "backup 1")], disk(0, ""));
        let name =
            |id, wanted, stored: Option<&str>| choose_copy_name(id, &target, wanted, stored.map(str::to_owned), &known);
        assert_eq!(name(Some(id(1)), None, Some("Verde")).unwrap().unwrap(), "Azul");
        assert_eq!(
            name(Some(id(3)), None, Some("Verde")).unwrap().unwrap(),
            "Verde",
            "a restored network may not know it"
        );
        assert_eq!(name(None, None, Some("Azul")).unwrap().unwrap(), "backup 2", "a clone");
        assert!(name(None, Some("azul"), None).is_err() && name(Some(id(1)), Some("azul"), None).is_ok());
    }
}
