//! Converts cells that hold HTML, RTF or JSON to plain text.
//!
//! The *first reading* of a text decodes only basic HTML entities. It drops RTF's quotes and bullets, the numbers of
//! lists, the borders of cells and the marks of pictures.

pub(super) mod entities;
mod html;
mod layout;
pub(super) mod packed;
pub(super) mod plain;
pub(super) mod rtf;
