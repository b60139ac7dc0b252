//! The elements of a DICOM file (PS3.5, 7; PS3.10, 7.1), for the reader of its header and the check that it is whole.
//!
//! ```text
//! [128 bytes] ["DICM"] [elements of group 0002] elements, in the order of their tags
//! element     tag  [two letters]  length  value        a sequence of undefined length ends with a delimiter
//! ```
//! The libraries for DICOM allocate whatever length an element claims, and trust the declared syntax, which devices get wrong.

use std::io::{self, Read};

/// The tag of the element that declares the file's transfer syntax.
pub const TRANSFER_SYNTAX: u32 = 0x0002_0010;
/// The transfer syntax in which everything after group 0002 is compressed.
pub const DEFLATED: &str = "1.2.840.10008.1.2.1.99";
/// The tags that end an item and a sequence.
pub const DELIMITERS: [u32; 2] = [0xfffe_e00d, 0xfffe_e0dd];
/// The length of an item or a sequence that ends with a delimiter.
pub const UNDEFINED_LENGTH: u32 = u32::MAX;
/// The value representations whose length field has four bytes.
const LONG_REPRESENTATIONS: [&[u8; 2]; 13] =
    [b"OB", b"OD", b"OF", b"OL", b"OV", b"OW", b"SQ", b"SV", b"UC", b"UN", b"UR", b"UT", b"UV"];

/// How the elements of a file are written.
#[derive(Clone, Copy)]
pub struct Syntax {
    is_explicit: bool,
    is_big_endian: bool,
}

impl Syntax {
    /// Detects the syntax from the first element, which is more reliable than the declared transfer syntax. That element's group
    /// is a small number, which shows the byte order.
    pub fn detect(start: &[u8; 8]) -> Self {
        Self { is_explicit: has_explicit_vr(start), is_big_endian: start[0] == 0 && start[1] != 0 }
    }

    /// The tag and the length of the element that begins with `start`.
    ///
    /// # Errors
    /// The file ends inside the length.
    pub fn read_tag_and_length(self, start: [u8; 8], rest: &mut dyn Read) -> io::Result<(u32, u32)> {
        let short = if self.is_big_endian { u16::from_be_bytes } else { u16::from_le_bytes };
        let long = if self.is_big_endian { u32::from_be_bytes } else { u32::from_le_bytes };
        let [g0, g1, e0, e1, a, b, c, d] = start;
        let (group, read_element) = (short([g0, g1]), short([e0, e1]));
        // Items and delimiters have no representation, and neither has the content of a sequence of unknown type.
        let bytes = if !self.is_explicit || group == 0xfffe || !has_explicit_vr(&start) {
            long([a, b, c, d])
        } else if LONG_REPRESENTATIONS.contains(&&[a, b]) {
            long(read_array(rest)?)
        } else {
            short([c, d]).into()
        };
        Ok((u32::from(group) << 16 | u32::from(read_element), bytes))
    }
}

const fn has_explicit_vr(start: &[u8; 8]) -> bool {
    start[4].is_ascii_uppercase() && start[5].is_ascii_uppercase()
}

/// Reads the next `N` bytes.
///
/// # Errors
/// The file ends before `N` bytes.
pub fn read_array<const N: usize>(from: &mut dyn Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    from.read_exact(&mut bytes).map(|()| bytes)
}
