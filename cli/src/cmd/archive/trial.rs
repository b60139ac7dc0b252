//! The trial restore at the end of a backup to a disk. A unit's node restores from files that this program reads from the disk.

use super::feed::BackupResult;
use crate::failure::Failure;
use crate::names::Subject;
use crate::output::told;
use plantao_client::AdminNode;
use plantao_client::archive::{Error, Place};
use plantao_proto::admin::v1::{DrillVerdict, GetArchiveResponse};
use plantao_text::{Lang, say};

/// The outcome of a backup's trial restore. A failed trial has no variant, because it fails the backup.
pub(super) enum Trial {
    NotDue,
    Passed,
    /// The trial is due, but could not run for this reason.
    Postponed(String),
}

impl Trial {
    pub(super) async fn run(
        place: &Place,
        fed: &BackupResult,
        nodes: &[(AdminNode, GetArchiveResponse)],
        lang: Lang,
    ) -> Result<Self, Error> {
        if fed.progress.missing_chunks > 0 {
            return Ok(Self::Postponed(say!(lang, "backup-trial-needs-images")));
        }
        let able = nodes.iter().filter(|(_, one)| one.unsealed && one.has_leader).map(|(node, _)| node);
        let Some(node) = able.min_by_key(|node| node.address() != fed.node.address()) else {
            return Ok(Self::Postponed(say!(lang, "backup-trial-needs-a-unit")));
        };
        match node.restore_on_trial(place, &fed.catalog).await {
            Ok(drill) => match drill.verdict() {
                DrillVerdict::Passed | DrillVerdict::GoalMissed => Ok(Self::Passed),
                DrillVerdict::Failed => Err(Error::TrialFailed { finding: drill.why() }),
                _ => Ok(Self::Postponed(lang.say(drill.why()))),
            },
            Err(Error::Node(error)) => {
                Ok(Self::Postponed(told(&Failure::from(error), lang, &Subject::default()).trim_end().to_owned()))
            }
            Err(error) => Err(error),
        }
    }

    /// The sentence for the report.
    pub(super) fn line(&self, lang: Lang) -> Option<String> {
        match self {
            Self::NotDue => None,
            Self::Passed => Some(say!(lang, "backup-trial-passed")),
            Self::Postponed(why) => Some(say!(lang, "backup-trial-postponed", why)),
        }
    }

    /// The outcome's name in JSON.
    pub(super) const fn key(&self) -> &'static str {
        match self {
            Self::NotDue => "not_due",
            Self::Passed => "passed",
            Self::Postponed(_) => "postponed",
        }
    }
}
