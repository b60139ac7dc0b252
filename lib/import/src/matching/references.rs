//! Lists the patients that an item names.

use plantao_import_read::{AttachmentOwner, Item, PatientRef};

/// The patients that an item of a chart or an agenda names.
pub(crate) fn patients_of_item(item: &Item) -> &[PatientRef] {
    match item {
        Item::Record(record) => std::slice::from_ref(&record.patient),
        Item::Consent(consent) => std::slice::from_ref(&consent.patient),
        Item::Booking(booking) => booking.patient.as_slice(),
        Item::Attachment(file) => patients_of_owner(&file.owner),
        _ => &[],
    }
}

pub(crate) fn patients_of_owner(owner: &AttachmentOwner) -> &[PatientRef] {
    match owner {
        AttachmentOwner::Patient(who) => std::slice::from_ref(who),
        AttachmentOwner::OneOf(all) => all,
        AttachmentOwner::Unit(_) => &[],
    }
}
