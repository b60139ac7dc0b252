//! Checks of the source, the manual and the gates. They need no node, so they run first.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on says where")]

mod background;
mod gate;
mod install;
mod layers;
mod manual;
mod source;
mod terms;
mod vocabulary;
