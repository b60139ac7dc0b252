//! Converts cells that hold HTML, RTF or JSON to plain text.

pub(super) mod entities;
mod html;
mod layout;
pub(super) mod packed;
pub(super) mod plain;
pub(super) mod rtf;
