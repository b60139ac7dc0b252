//! The scope of an undo, as people type it on the command line.

use crate::failure::{Failure, Result};
use crate::session::calls::ClusterCalls;
use crate::session::ids;
use crate::session::options::GlobalOptions;
use crate::time::Zone;
use clap::{Args, ValueEnum};
use plantao_net::id::{Id, LabelKind};
use plantao_net::system::shell::shell_word;
use plantao_proto::public::v1::{DescribeRestoreScopeRequest, Module, RestoreScope};
use plantao_text::Phrase;

/// A module whose changes can be undone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum UndoModule {
    Agenda,
    Patients,
    Records,
}

#[derive(Debug, Args)]
pub(crate) struct ScopeArgs {
    #[command(flatten)]
    of: ScopeFilter,
    #[arg(long, value_name = "TIME", required_unless_present = "since", help = "help-restore-scope-at")]
    at: Option<String>,
    #[arg(long, value_name = "TIME", conflicts_with = "at", help = "help-restore-scope-since")]
    since: Option<String>,
    #[arg(long, help = "help-restore-scope-cancel-new")]
    cancel_new: bool,
}

/// The filters of an undo. An object must match every filter that is given.
#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
struct ScopeFilter {
    #[arg(long, value_name = "APPOINTMENT", help = "help-restore-scope-of-appointment")]
    appointment: Option<String>,
    #[arg(long, value_name = "RECORD", help = "help-restore-scope-of-record")]
    record: Option<String>,
    #[arg(long, value_name = "PATIENT", help = "help-restore-scope-of-patient")]
    patient: Option<String>,
    #[arg(long, value_name = "DATE", help = "help-restore-scope-of-day")]
    day: Option<String>,
    #[arg(long, value_name = "UNIT", help = "help-restore-scope-of-unit")]
    unit: Option<String>,
    #[arg(long, value_enum, value_name = "MODULE", help = "help-restore-scope-of-module")]
    module: Option<UndoModule>,
    #[arg(long, value_name = "IDENTITY", help = "help-restore-scope-of-changed-by")]
    changed_by: Option<String>,
}

/// The scope with its names and times resolved.
#[derive(Debug)]
pub(super) struct ResolvedScope {
    pub(super) scope: RestoreScope,
    pub(super) at_ms: i64,
    /// The zone in which `--at` and `--day` were read.
    pub(super) zone: Zone,
    /// The merges of the scope's patient: each duplicate, and its main registration.
    pub(super) merges: Vec<(String, String)>,
}

impl ScopeArgs {
    fn time_argument(&self) -> &str {
        self.at.as_deref().or(self.since.as_deref()).expect("clap requires one of them")
    }

    /// Refuses a mistyped time before contacting the cluster.
    pub(super) fn check_times(&self, zone: &Zone) -> Result<()> {
        self.of.day.as_deref().map(|day| zone.parse_day_range(day)).transpose()?;
        zone.parse(self.time_argument()).map(drop)
    }

    /// Has the cluster resolve the names, and parses the times in the time zone of the unit that the names belong to.
    pub(super) async fn resolve(&self, cluster: &ClusterCalls, zones: &Zone) -> Result<ResolvedScope> {
        let mut scope = self.resolve_object_scope(cluster).await?;
        let name = self.of.changed_by.as_deref();
        let request =
            DescribeRestoreScopeRequest { scope: Some(scope.clone()), changed_by: name.unwrap_or_default().to_owned() };
        let response = cluster.describe_restore_scope(request).await?;
        match (name.map(str::to_owned), response.changed_by_ids.as_slice()) {
            (None, _) => {}
            (Some(_), [one]) => scope.changed_by_id = one.clone(),
            (Some(text), []) => return Err(Failure::UnknownAuthor { text }),
            (Some(text), many) => {
                let matches = many.iter().map(|id| ids::format_id(id)).collect();
                return Err(Failure::AmbiguousId { what: Phrase("identity"), text, matches });
            }
        }
        let zone = zones.common_zone_of(&response.unit_ids);
        if let Some(day) = &self.of.day {
            (scope.day_from_ms, scope.day_to_ms) = zone.parse_day_range(day)?;
        }
        let merges = response.merged_patient_ids.split_first().map_or_else(Vec::new, |(main, duplicates)| {
            let concerned = duplicates.iter().filter(|one| [*one, main].contains(&&scope.patient_id));
            concerned.map(|duplicate| (ids::format_id(duplicate), ids::format_id(main))).collect()
        });
        Ok(ResolvedScope { scope, at_ms: zone.parse(self.time_argument())?, zone, merges })
    }

    /// The scope without its day and its author.
    async fn resolve_object_scope(&self, cluster: &ClusterCalls) -> Result<RestoreScope> {
        let filter = &self.of;
        let direct = |what, kind, text: &Option<String>| match text {
            Some(text) => ids::parse_id(what, kind, text).map(Id::to_wire),
            None => Ok(Default::default()),
        };
        let patient_id = match &filter.patient {
            Some(text) => ids::resolve_patient(cluster, text).await?.to_wire(),
            None => Default::default(),
        };
        let module = match filter.module {
            None => Module::Unspecified,
            Some(UndoModule::Agenda) => Module::Agenda,
            Some(UndoModule::Patients) => Module::Patients,
            Some(UndoModule::Records) => Module::Records,
        };
        Ok(RestoreScope {
            appointment_id: direct(Phrase("appointment"), LabelKind::Appointment, &filter.appointment)?,
            record_id: direct(Phrase("record"), LabelKind::Record, &filter.record)?,
            patient_id,
            unit_id: ids::resolve_optional_unit(cluster, filter.unit.as_deref())
                .await?
                .map(Id::to_wire)
                .unwrap_or_default(),
            module: module.into(),
            cancel_new: self.cancel_new,
            ..RestoreScope::default()
        })
    }

    /// Returns the command that undoes the same scope, without its reason.
    pub(super) fn undo_command_line(&self, global: &GlobalOptions) -> String {
        let filter = &self.of;
        let module = filter.module.and_then(|module| Some(module.to_possible_value()?.get_name().to_owned()));
        let options = [
            ("--appointment", &filter.appointment),
            ("--record", &filter.record),
            ("--patient", &filter.patient),
            ("--day", &filter.day),
            ("--unit", &filter.unit),
            ("--module", &module),
            ("--changed-by", &filter.changed_by),
            ("--zone", &global.zone),
        ];
        let mut command = "plantao undo apply".to_owned();
        for (option, value) in options {
            if let Some(value) = value {
                command.push_str(&format!(" {option} {}", shell_word(value)));
            }
        }
        command.push_str(&format!(" --at {}", shell_word(self.time_argument())));
        if self.cancel_new {
            command.push_str(" --cancel-new");
        }
        command
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_value_stays_one_shell_word() {
        assert_eq!(shell_word("2026-12-22"), "2026-12-22");
        assert_eq!(shell_word("22/12/2026 17:55"), "'22/12/2026 17:55'");
        assert_eq!(shell_word("$(reboot)"), "'$(reboot)'");
        assert_eq!(shell_word("a'; reboot"), r#""a'; reboot""#);
    }
}
