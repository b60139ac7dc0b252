//! Decides which patient a row, a folder, a calendar event or a DICOM header means. A doubtful item is held, never guessed.

pub(crate) mod chart_lookup;
pub(crate) mod decisions;
pub(crate) mod event_titles;
pub(crate) mod identity;
pub(crate) mod incoming_patient;
pub(crate) mod lookalikes;
pub(crate) mod names;
pub(crate) mod patient_index;
pub(crate) mod possible_names;
pub(crate) mod references;
pub(crate) mod unlisted;

/// Returns the item if there is exactly one.
pub(crate) fn single_item<T>(all: impl IntoIterator<Item = T>) -> Option<T> {
    let mut all = all.into_iter();
    all.next().filter(|_| all.next().is_none())
}
