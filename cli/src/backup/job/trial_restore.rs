//! The trial restore at the end of a backup to a disk. A unit's node restores from files that this program reads from the disk.

use crate::backup::source_nodes::BackupResult;
use crate::output::quote_failure;
use plantao_client::AdminNode;
use plantao_messages::{Lang, say};
use plantao_net::archive::{ArchiveLocation, Error};
use plantao_proto::admin::v1::{DrillVerdict, GetArchiveResponse};

/// The outcome of a backup's trial restore. A failed trial has no variant, because it fails the backup.
pub(super) enum TrialRestore {
    NotDue,
    Passed,
    /// The trial is due, but could not run for this reason.
    Postponed(String),
}

impl TrialRestore {
    pub(crate) async fn run(
        place: &ArchiveLocation,
        backup_result: &BackupResult,
        nodes: &[(AdminNode, GetArchiveResponse)],
        lang: Lang,
    ) -> Result<Self, Error> {
        if backup_result.progress.missing_chunks > 0 {
            return Ok(Self::Postponed(say!(lang, "backup-trial-needs-images")));
        }
        let capable_nodes = nodes.iter().filter(|(_, one)| one.unsealed && one.has_leader).map(|(node, _)| node);
        let Some(node) = capable_nodes.min_by_key(|node| node.address() != backup_result.node.address()) else {
            return Ok(Self::Postponed(say!(lang, "backup-trial-needs-a-unit")));
        };
        match node.restore_on_trial(place, &backup_result.catalog).await {
            Ok(drill) => match drill.verdict() {
                DrillVerdict::Passed | DrillVerdict::GoalMissed => Ok(Self::Passed),
                DrillVerdict::Failed => Err(Error::TrialFailed { finding: drill.failure_text() }),
                _ => Ok(Self::Postponed(lang.say(drill.failure_text()))),
            },
            Err(error @ Error::Node(_)) => Ok(Self::Postponed(quote_failure(&error.into(), lang))),
            Err(error) => Err(error),
        }
    }

    /// The sentence for the report.
    pub(crate) fn report_sentence(&self, lang: Lang) -> Option<String> {
        match self {
            Self::NotDue => None,
            Self::Passed => Some(say!(lang, "backup-trial-passed")),
            Self::Postponed(why) => Some(say!(lang, "backup-trial-postponed", why)),
        }
    }

    /// The outcome's name in JSON.
    pub(super) const fn json_key(&self) -> &'static str {
        match self {
            Self::NotDue => "not_due",
            Self::Passed => "passed",
            Self::Postponed(_) => "postponed",
        }
    }
}
