//! The `settings!` macro, with which a component declares everything about a key in one place.
//!
//! ```text
//! settings! {
//!     /// How nodes replicate.
//!     pub struct RaftSettings in "raft" {                    the section of the file
//!         /// Whether this node should lead when it can.      the comment in the reference configuration, too
//!         prefer_leader: bool = "prefer_leader", default("true"), boolean();
//!     }   │                      │                │              └ what values look like: see `parsers`
//! }       │                      │                └ required(EXAMPLE): it must be there. default(VALUE).
//!         │                      │                  optional(EXAMPLE): may be absent, and the field is an `Option`
//!         │                      └ in the file; in the environment it is PLANTAO_RAFT_PREFER_LEADER
//!         └ in the code, with its unit last
//! ```
//! The struct belongs to the module of its component. `config::Config` lists all of them.

/// Declares the settings of a component. The module comment shows the syntax.
#[macro_export]
#[doc(hidden)]
macro_rules! declare_settings {
    (
        $(#[$about:meta])*
        pub struct $name:ident in $section:literal {
            $(
                $(#[doc = $meaning:literal])+
                $field:ident: $type:ty = $key:literal, $presence:ident($example:literal), $form:expr;
            )+
        }
    ) => {
        $(#[$about])*
        #[derive(Clone, PartialEq, Debug)]
        pub struct $name {
            $($(#[doc = $meaning])+ pub $field: $type,)+
        }

        impl $name {
            /// The section's keys, in the order of the reference configuration.
            #[doc(hidden)]
            pub const KEYS: &'static [$crate::config::SettingKey] = &[
                $($crate::config::SettingKey::$presence(concat!($section, ".", $key), $example, concat!($($meaning),+)),)+
            ];

            /// Reads every key, even after a fault, so that `values` records all faults. Returns `None` if there was any.
            #[doc(hidden)]
            pub fn read(values: &mut $crate::config::SettingValues) -> Option<Self> {
                $(let $field = values.$presence(concat!($section, ".", $key), &$form);)+
                Some(Self { $($field: $field?,)+ })
            }
        }
    };
}

pub use declare_settings as settings;
