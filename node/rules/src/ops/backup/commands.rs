//! Commands that record backup copies and restore drills.

use super::rows::{self, COPIES_MAX, CopyContent, CopyRow, DrillResult, DrillRow, DrillScenario};
use crate::base::id::CopyId;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_3, LEVEL_5, LEVEL_8, level};
use crate::model::limits::{check_not_nil, check_time_range, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, delete, put};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::ops::members::layout::is_removed;
use minicbor::{Decode, Encode};

/// Longest name of a directory or bucket.
pub const LOCATION_BYTES_MAX: usize = 1024;
/// Longest finding of a drill: a few sentences.
const FINDING_BYTES_MAX: usize = 600;
/// A finding's message has the same values as its English, and their ids and names.
const MESSAGE_BYTES_MAX: usize = 3 * FINDING_BYTES_MAX;
const MEASURES_MAX: usize = 8;

/// Records that an operator updated a backup copy or took it out of use.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteCopy {
    #[n(0)]
    pub copy: CopyId,
    /// `None` takes the copy out of use.
    #[n(1)]
    pub content: Option<CopyContent>,
}

impl Rule for NoteCopy {
    requires_right!(Module::Cluster, Action::NoteCopies, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.copy.is_nil()])?;
        self.content.as_ref().map_or(Ok(()), check_backup_copy_content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let copies = rows::archive_copies(context.view)?;
        let known = copies.iter().find(|(id, _)| *id == self.copy).map(|(_, row)| row);
        let key = rows::archive_copy_row_key(self.copy);
        let mut changes = Changes::new();
        match (&self.content, known) {
            (None, None) => return Ok(Effects::unchanged(0)),
            (None, Some(row)) => {
                delete(&mut changes, key);
                if level(context.view)? >= LEVEL_5 {
                    put(&mut changes, rows::forgotten_copy_row_key(self.copy), row);
                }
            }
            (Some(_), None) if copies.len() >= COPIES_MAX => return Err(Rejection::TooManyCopies.into()),
            (Some(content), _) => put(&mut changes, key, &CopyRow::new(content.clone(), context.now)),
        }
        Ok(Effects::changed(0, changes))
    }
}

pub(super) fn check_backup_copy_content(content: &CopyContent) -> Result<(), Rejection> {
    check_time_range(&[content.period.start, content.period.end])?;
    require(!content.location.is_empty(), Field::Content)?;
    check_path(&content.location)
}

pub(super) fn check_path(path: &str) -> Result<(), Rejection> {
    require(path.len() <= LOCATION_BYTES_MAX && !path.contains(char::is_control), Field::Content)
}

/// Starts a drill on the proposing node, unless a drill is running. The outcome's version is the drill's number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BeginDrill {
    #[n(0)]
    pub scenario: DrillScenario,
}

impl Rule for BeginDrill {
    requires_right!(Module::Cluster, Action::Drill, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let last = rows::drills(context.view, 1)?.pop();
        if let Some(last) = last.as_ref().filter(|last| last.verdict(context.now).is_none())
            && !is_removed(context.view, last.node)?
        {
            return Err(Rejection::DrillUnderWay.into());
        }
        let number = last.map_or(1, |last| last.number.saturating_add(1));
        let row = DrillRow { number, scenario: self.scenario, node: context.via, started_at: context.now, end: None };
        Ok(Effects::row(number, rows::drill_row_key(number), &row))
    }
}

/// Records a drill's result. Only the node that ran the drill may send it, and a later result is ignored.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct EndDrill {
    #[n(0)]
    pub number: u32,
    #[n(1)]
    pub result: DrillResult,
}

impl EndDrill {
    /// Builds the command. It shortens a long finding, and omits a message that is too long or needs a higher format level.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn new(view: &dyn View, number: u32, mut result: DrillResult) -> ViewResult<Self> {
        let stores_messages = level(view)? >= LEVEL_8;
        result.finding.truncate(result.finding.floor_char_boundary(FINDING_BYTES_MAX));
        result.message = result.message.filter(|message| stores_messages && message.len() <= MESSAGE_BYTES_MAX);
        Ok(Self { number, result })
    }
}

impl Rule for EndDrill {
    requires_right!(Module::Cluster, Action::Drill, Object::Cluster);

    fn required_level(&self) -> u32 {
        if self.result.message.is_some() { LEVEL_8 } else { LEVEL_3 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        let DrillResult { finding, measures, message, .. } = &self.result;
        require(finding.len() <= FINDING_BYTES_MAX && measures.len() <= MEASURES_MAX, Field::Content)?;
        require(message.as_ref().is_none_or(|message| message.len() <= MESSAGE_BYTES_MAX), Field::Content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = rows::drill(context.view, self.number)?.filter(|row| row.node == context.via);
        let row = row.ok_or(Rejection::Invalid { field: Field::Node })?;
        if row.end.is_some() {
            return Ok(Effects::unchanged(self.number));
        }
        let row = DrillRow { end: Some((context.now, self.result.clone())), ..row };
        Ok(Effects::row(self.number, rows::drill_row_key(self.number), &row))
    }
}
