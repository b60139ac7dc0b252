//! The countries in which a node or a copy may be. Every node holds all rows, so the country is checked when a node joins.
//!
//! ```text
//! af country[2]      the legal basis, in clear
//! ```

use crate::base::view::{Order, View};
use crate::model::level::{LEVEL_5, level};
use crate::model::outcome::Rejection;
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, decode, read, row_keys};
use crate::model::rule::RuleError;

/// Data in this country needs no legal basis for a transfer.
pub const HOME_COUNTRY: &str = "BR";

row_keys! { pub(crate) fn transfer_basis_row_key(country: &str) = TRANSFER_BASIS; }

/// Returns the legal basis for transferring data to `country`.
pub fn transfer_basis(view: &dyn View, country: &str) -> ViewResult<Option<String>> {
    read(view, &transfer_basis_row_key(country))
}

/// Each country that has a basis, with that basis.
pub fn transfer_bases(view: &dyn View) -> ViewResult<Vec<(String, String)>> {
    let range = KeyRange::with_prefix(transfer_basis_row_key(""));
    let rows = view.range(&range.from, &range.to, Order::Ascending, PAGE_ROWS_MAX)?;
    let country = |key: &[u8]| String::from_utf8_lossy(key.get(1..).unwrap_or_default()).into_owned();
    rows.iter().map(|(key, value)| Ok((country(key), decode(key, value)?))).collect()
}

pub(crate) fn is_country(text: &str) -> bool {
    text.len() == 2 && text.bytes().all(|letter| letter.is_ascii_uppercase())
}

/// Below level 5 nobody can record a basis, so every country passes.
pub(crate) fn check_transfer_basis(view: &dyn View, country: &str) -> Result<(), RuleError> {
    if country == HOME_COUNTRY || level(view)? < LEVEL_5 || transfer_basis(view, country)?.is_some() {
        return Ok(());
    }
    Err(Rejection::NoTransferBasis.into())
}
