//! Reads all rows of one kind page by page, so that memory use does not grow with the data. All calls block.

use minicbor::Decode;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{KeyRange, PatientRow, prefix};
use plantao_node_rules::{View, ViewFault, codec};
use plantao_text::text;
use serde::{Deserialize, Serialize};

/// Rows in one page. A running node applies no entries while a page is read.
const PAGE_ROWS: usize = 200;

/// Iterates over the rows whose key is `prefix | id[16]`, in id order. The iterator ends after an error.
pub fn scan_rows<T: for<'b> Decode<'b, ()>>(
    view: &dyn View,
    prefix: u8,
) -> impl Iterator<Item = ViewResult<([u8; 16], T)>> {
    let mut range = Some(KeyRange::with_prefix(vec![prefix]));
    let pages = std::iter::from_fn(move || {
        let rest = range.take()?;
        let page = match view.range(&rest.from, &rest.to, Order::Ascending, PAGE_ROWS) {
            Ok(page) => page,
            Err(fault) => return Some(vec![Err(fault)]),
        };
        let (last_key, _) = page.last()?;
        range = Some(rest.after(last_key));
        let decoded = page.iter().map(|(key, value)| key.last_chunk().copied().zip(codec::decode_row(value).ok()));
        Some(decoded.map(|row| row.ok_or(ViewFault::Row { prefix })).collect())
    });
    pages.flatten()
}

/// The number of items of each kind in a state.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ItemCounts {
    pub patients: u64,
    pub bookings: u64,
    pub records: u64,
    pub consents: u64,
    pub images: u64,
}

impl ItemCounts {
    /// Counts the items by reading one row for each.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn count_all(view: &dyn View) -> ViewResult<Self> {
        let count = |prefix| scan_rows::<SkippedRow>(view, prefix).try_fold(0, |count, row| row.map(|_| count + 1));
        Ok(Self {
            patients: count(prefix::PATIENT)?,
            bookings: count(prefix::APPOINTMENT)?,
            records: count(prefix::RECORD)?,
            consents: count(prefix::CONSENT)?,
            images: count(prefix::IMAGE)?,
        })
    }

    /// As [`Self::count_all`], without the stubs that erased patients leave.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn count_unerased(view: &dyn View) -> ViewResult<Self> {
        let patients = scan_rows::<PatientRow>(view, prefix::PATIENT)
            .map(|entry| entry.map(|(_, row)| u64::from(row.erased_at.is_none())));
        Ok(Self { patients: patients.sum::<ViewResult<_>>()?, ..Self::count_all(view)? })
    }
}

impl std::fmt::Display for ItemCounts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { patients, bookings, records, consents, images } = self;
        let text =
            text!("store-patients-bookings-records-consents-images", patients, bookings, records, consents, images);
        write!(f, "{text}")
    }
}

/// Decodes any row by skipping its fields.
struct SkippedRow;

impl<'b> Decode<'b, ()> for SkippedRow {
    fn decode(decoder: &mut minicbor::Decoder<'b>, (): &mut ()) -> Result<Self, minicbor::decode::Error> {
        decoder.skip().map(|()| Self)
    }
}
