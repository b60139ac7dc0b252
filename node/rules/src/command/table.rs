//! Derives the enum `Command`, its encoding and its dispatch from the table of commands.
//!
//! ```text
//! Inline    [number, [field, …]]
//! Nested    [number, [[field, …]]]
//! ```
//! Both layouts exist in released logs, so a command never changes its layout.

use crate::model::rule::Rule;
use minicbor::{Decode, Encode};

/// The command's struct follows its number directly.
#[derive(Encode, Decode)]
#[cbor(transparent)]
pub(super) struct Inline<T>(#[n(0)] pub(super) T);

/// The command's struct is the first element of an array.
#[derive(Encode, Decode)]
pub(super) struct Nested<T>(#[n(0)] pub(super) T);

/// Finds a command's rule by a method call, which also looks through the `Box` of a large command.
pub(super) trait AsRule: Rule + Sized {
    fn as_rule(&self) -> &dyn Rule {
        self
    }
}

impl<T: Rule> AsRule for T {}

macro_rules! commands {
    ($($(#[$comment:meta])* $number:literal $layout:ident $level:ident $name:ident($type:ty),)*) => {
        /// Everything that changes the replicated state.
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub enum Command {
            $($(#[$comment])* $name($type),)*
        }

        impl Command {
            fn first_level(&self) -> u32 {
                match self {
                    $(Self::$name(_) => $level,)*
                }
            }

            fn rule(&self) -> &dyn Rule {
                use table::AsRule;
                match self {
                    $(Self::$name(command) => command.as_rule(),)*
                }
            }
        }

        impl<C> minicbor::Encode<C> for Command {
            fn encode<W: minicbor::encode::Write>(
                &self,
                encoder: &mut minicbor::Encoder<W>,
                context: &mut C,
            ) -> Result<(), minicbor::encode::Error<W::Error>> {
                encoder.array(2)?;
                match self {
                    $(Self::$name(command) => table::$layout(command).encode(encoder.i64($number)?, context),)*
                }
            }
        }

        impl<'b, C> minicbor::Decode<'b, C> for Command {
            // Two commands with the same number do not compile.
            #[deny(unreachable_patterns)]
            fn decode(decoder: &mut minicbor::Decoder<'b>, context: &mut C) -> Result<Self, minicbor::decode::Error> {
                use minicbor::decode::Error;
                let start = decoder.position();
                if decoder.array()? != Some(2) {
                    return Err(Error::message("expected enum (2-element array)").at(start));
                }
                let number_start = decoder.position();
                match decoder.i64()? {
                    $($number => table::$layout::<$type>::decode(decoder, context).map(|read| Self::$name(read.0)),)*
                    unknown => Err(Error::unknown_variant(unknown).at(number_start)),
                }
            }
        }
    };
}

pub(super) use commands;
