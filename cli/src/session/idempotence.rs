//! Makes the installation's commands idempotent. If the object exists as requested, the command succeeds. Otherwise the command
//! names the differences.

use crate::failure::{Failure, Result};
use crate::output::Report;
use crate::session::Session;
use plantao_json::object;
use plantao_text::{Phrase, text};
use std::fmt::Display;

/// The differences between an existing object and the command line.
#[derive(Default)]
pub(crate) struct Differences {
    descriptions: Vec<String>,
}

impl Differences {
    pub(crate) fn add_if_different(&mut self, flag: &str, existing: impl Display, requested: impl Display) {
        let (existing, requested) = (existing.to_string(), requested.to_string());
        if existing != requested {
            self.add(text!("install-difference", flag, found = existing, asked = requested));
        }
    }

    pub(crate) fn add(&mut self, difference: impl Display) {
        self.descriptions.push(difference.to_string());
    }

    /// Fails if there is a difference, and blames the value of the flag `field`.
    pub(crate) fn ensure_none_for_flag(self, field: &'static str) -> Result<()> {
        if self.descriptions.is_empty() { Ok(()) } else { Err(Failure::bad_value(field, self.descriptions.join("; "))) }
    }

    /// Fails if there is a difference. `remedy` says how to change the object.
    pub(crate) fn ensure_none(self, remedy: impl Display) -> Result<()> {
        if self.descriptions.is_empty() {
            return Ok(());
        }
        Err(Failure::ExistsWithOtherValues { why: self.descriptions.join("; "), remedy: remedy.to_string() })
    }
}

/// Arguments for [`Session::report_change`] and for reports with the key `changed`.
pub(crate) const CHANGED: bool = true;
pub(crate) const UNCHANGED: bool = false;

impl Session {
    /// Prints a result with the key `changed`, and tells a person if nothing has changed.
    pub(crate) fn report_change(&self, report: Report, changed: bool) -> Result<()> {
        self.out.print_report(&report.with_head(object! { changed: bool = changed }))?;
        if !changed {
            self.print_hint(Phrase("install-unchanged").local());
        }
        Ok(())
    }
}
