//! The kinds of text that a booking has besides its document, and the type that holds one value for each kind.
//!
//! Rows, commands and drafts name no kind, so a new kind needs only its lines in [`TextKind`]. The formats are older than the
//! kinds, and therefore store the service without its number:
//!
//! ```text
//! TextKind                  the number; left out for the service
//! BookingTexts<Option<T>>   null | the service's T | { number: T, … } if any other kind is set
//! ```

use crate::model::level::LEVEL_5;
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::values::Sealed;
use minicbor::data::Type;
use minicbor::{Decode, Decoder, Encode, Encoder, decode, encode};
use std::ops::{Index, IndexMut};

/// Fits 80 four-byte characters after padding and encryption.
const TEXT_BYTES_MAX: usize = 1_024;

/// A line of text about a booking that somebody can correct. The discriminants are stored, and index [`Self::ALL`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TextKind {
    /// The service that the patient is booked for.
    Service = 0,
}

impl TextKind {
    pub const ALL: [Self; 1] = [Self::Service];

    /// Returns the first format level whose programs know the kind. Older programs would take any kind for the service.
    pub(super) const fn level(self) -> u32 {
        match self {
            Self::Service => LEVEL_5,
        }
    }
}

/// One value for each [`TextKind`], in the order of [`TextKind::ALL`].
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct BookingTexts<T = String>(pub [T; TextKind::ALL.len()]);

impl<T> BookingTexts<T> {
    pub fn from_fn(value_of: impl FnMut(TextKind) -> T) -> Self {
        Self(TextKind::ALL.map(value_of))
    }
}

impl<T> BookingTexts<Option<T>> {
    /// Returns the kinds that have a value, each with its value.
    pub fn present(&self) -> impl Iterator<Item = (TextKind, &T)> {
        TextKind::ALL.into_iter().filter_map(|kind| Some((kind, self[kind].as_ref()?)))
    }

    fn has_no_text_but_service(&self) -> bool {
        self.present().all(|(kind, _)| kind == TextKind::Service)
    }
}

#[allow(clippy::indexing_slicing, reason = "the array has one place for each kind")]
impl<T> Index<TextKind> for BookingTexts<T> {
    type Output = T;

    fn index(&self, kind: TextKind) -> &T {
        &self.0[kind as usize]
    }
}

#[allow(clippy::indexing_slicing, reason = "the array has one place for each kind")]
impl<T> IndexMut<TextKind> for BookingTexts<T> {
    fn index_mut(&mut self, kind: TextKind) -> &mut T {
        &mut self.0[kind as usize]
    }
}

pub(super) fn check_text(text: &Sealed) -> Result<(), Rejection> {
    require(text.as_bytes().len() <= TEXT_BYTES_MAX, Field::Content)
}

impl<C> Encode<C> for TextKind {
    fn encode<W: encode::Write>(&self, encoder: &mut Encoder<W>, _: &mut C) -> Result<(), encode::Error<W::Error>> {
        encoder.u8(*self as u8)?.ok()
    }

    fn is_nil(&self) -> bool {
        *self == Self::Service
    }
}

impl<C> Decode<'_, C> for TextKind {
    fn decode(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Self, decode::Error> {
        // The derived decoders would swallow the error `unknown_variant`, and use `nil` instead.
        Self::ALL.get(usize::from(decoder.u8()?)).copied().ok_or_else(|| decode::Error::message("unknown kind of text"))
    }

    fn nil() -> Option<Self> {
        Some(Self::Service)
    }
}

impl<C, T: Encode<C>> Encode<C> for BookingTexts<Option<T>> {
    fn encode<W: encode::Write>(&self, encoder: &mut Encoder<W>, ctx: &mut C) -> Result<(), encode::Error<W::Error>> {
        if self.has_no_text_but_service() {
            return self[TextKind::Service].encode(encoder, ctx);
        }
        encoder.map(self.present().count() as u64)?;
        self.present().try_for_each(|(kind, text)| encoder.encode_with(kind, ctx)?.encode_with(text, ctx)?.ok())
    }

    fn is_nil(&self) -> bool {
        self.present().next().is_none()
    }
}

impl<'b, C, T: Decode<'b, C>> Decode<'b, C> for BookingTexts<Option<T>> {
    fn decode(decoder: &mut Decoder<'b>, ctx: &mut C) -> Result<Self, decode::Error> {
        let mut texts = Self::default();
        if decoder.datatype()? != Type::Map {
            texts[TextKind::Service] = decoder.decode_with(ctx)?;
            return Ok(texts);
        }
        for entry in decoder.map_iter_with::<C, TextKind, T>(ctx)? {
            let (kind, text) = entry?;
            texts[kind] = Some(text);
        }
        let is_valid = !texts.has_no_text_but_service();
        if is_valid { Ok(texts) } else { Err(decode::Error::message("a map of only the service")) }
    }

    fn nil() -> Option<Self> {
        Some(Self::default())
    }
}
