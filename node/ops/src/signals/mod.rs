//! The raw facts about links, outages and web apps, and the type `Finding`. Every feature may use them; `health` judges them.

pub(crate) mod cached;
pub mod finding;
pub(crate) mod import_sources;
pub(crate) mod links;
pub mod mail_check;
pub mod outages;
pub(crate) mod self_checks;
pub mod web_apps;
