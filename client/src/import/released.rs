//! Public paths of released versions that the importer itself does not need.

use super::intake::{self, Fault, Item, Owner};
use super::labels::Labels;
use super::zone::Zone;
use crate::id::{Id, LabelKind, id_of};
use crate::images::image_id;
use std::collections::HashMap;

/// What can be wrong with a row of a table of files.
pub type ImageFault = Fault;

/// The id and the document of each good line of a file of FHIR, without a network.
#[doc(hidden)]
pub fn fhir_again(bytes: &[u8]) -> Vec<(Vec<u8>, Vec<u8>)> {
    let asked = |item: Item| {
        let (kind, label, document) = match item {
            Item::Unit(it) => (LabelKind::Unit, it.id, it.document),
            Item::Practitioner(intake::Practitioner { id: intake::Mention::Id(id), document, .. }) => {
                (LabelKind::Practitioner, id, document)
            }
            Item::Room(it) => (LabelKind::Room, it.id, it.document),
            Item::Patient(it) => (LabelKind::Patient, it.id, it.document),
            Item::Record(it) => (LabelKind::Record, it.id, it.document),
            Item::Consent(it) => (LabelKind::Consent, it.id, it.document),
            Item::Booking(it) => (LabelKind::Appointment, it.id, it.document),
            Item::Practitioner(_) | Item::Attachment(_) => return None,
        };
        Some((id_of(kind, &label).as_bytes().to_vec(), document.to_vec()))
    };
    intake::read_resource(bytes).into_iter().flatten().filter_map(asked).collect()
}

/// The path, the id and the size of each good row of an `images.csv`, without a network and without the files.
#[doc(hidden)]
pub fn image_rows_again(bytes: &[u8]) -> Option<Vec<(String, Id, u64)>> {
    let (labels, zone, mut equal) = (Labels::default(), Zone::default(), HashMap::new());
    let asked = |(path, file): (String, intake::Attachment)| {
        let Owner::Patient(who) = &file.owner else { return None };
        let (patient, taken_ms, size) = (id_of(LabelKind::Patient, &who.id), zone.instant(file.date?), file.bytes?);
        let derived = |nth| image_id(patient, &file.kind, taken_ms, size, nth);
        let nth = *equal.entry(derived(0)).and_modify(|count| *count += 1).or_default();
        Some((path, if file.id.is_empty() { derived(nth) } else { labels.own(LabelKind::Image, &file.id) }, size))
    };
    Some(intake::read_file_rows(bytes)?.into_iter().filter_map(asked).collect())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn the_standard_layout_gives_its_released_ids() {
        let line = br#"{"resourceType":"Organization","id":"centro","name":"Centro"}"#;
        assert_eq!(fhir_again(line), [(id_of(LabelKind::Unit, "centro").as_bytes().to_vec(), line.to_vec())]);
        let table = format!(
            "path,patient_id,kind,content_type,bytes,sha256,taken_at\na/b.jpg,p1,before,image/jpeg,9,{},1970-01-01T00:00:01Z\n",
            "ab".repeat(32)
        );
        let id = image_id(id_of(LabelKind::Patient, "p1"), "before", 1_000, 9, 0);
        assert_eq!(image_rows_again(table.as_bytes()).unwrap(), [("a/b.jpg".to_owned(), id, 9)]);
    }
}
