//! The macro and the parsers with which a component declares its settings, and the reader of their values.
//!
//! ```text
//! settings! { … } in a component ─► keys, each with a parser ─► Values (file, environment, flags) ─► its struct, or faults
//! ```
//! The list of all components, `Config`, is in `plantao-node-app`.

pub mod address;
mod node;
pub mod parsers;
mod setting;
mod values;

pub use node::{LimitSettings, ListenSettings, NodeSettings};
pub use parsers::SettingValue;
pub use setting::settings;
pub use values::{ConfigFault, KeyPresence, SettingKey, SettingValues, ValueOrigin};
