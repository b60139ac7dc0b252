//! What is to be undone, as people type it.

use crate::cluster::ClusterCalls;
use crate::context;
use crate::escape::shell_word;
use crate::failure::Failure;
use crate::ids;
use crate::session::Session;
use clap::{Args, ValueEnum};
use plantao_client::id::{Id, LabelKind};
use plantao_client::identity::Identity;
use plantao_proto::public::v1::{Module, RestoreScope};
use plantao_text::Word;

/// What can be undone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Kind {
    Agenda,
    Patients,
    Records,
}

/// What, and to which time.
#[derive(Debug, Args)]
pub(crate) struct ScopeArgs {
    #[command(flatten)]
    of: Of,
    /// How it was at this time; with --changed-by also --since
    #[arg(long, value_name = "TIME", alias = "since")]
    pub(super) at: String,
    /// Also cancel appointments that were made since, whoever made them
    #[arg(long)]
    cancel_new: bool,
}

/// Everything that is given must hold.
#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
struct Of {
    /// This appointment: id or label
    #[arg(long, value_name = "APPOINTMENT")]
    appointment: Option<String>,
    /// This record: id or label
    #[arg(long, value_name = "RECORD")]
    record: Option<String>,
    /// This patient, with appointments and records
    #[arg(long, value_name = "PATIENT")]
    patient: Option<String>,
    /// Appointments of this day, now or at that time
    #[arg(long, value_name = "DATE")]
    day: Option<String>,
    /// What is in this unit, now or at that time
    #[arg(long, value_name = "UNIT")]
    unit: Option<String>,
    /// Only this kind
    #[arg(long, value_enum, value_name = "MODULE")]
    module: Option<Kind>,
    /// What this identity changed since: UNIT/ROLE/NAME, or its id in `agenda history`
    #[arg(long, value_name = "IDENTITY")]
    changed_by: Option<String>,
}

impl ScopeArgs {
    pub(super) async fn wire(&self, cluster: &ClusterCalls, session: &Session) -> Result<RestoreScope, Failure> {
        let of = &self.of;
        let direct = |what, kind, text: &Option<String>| match text {
            Some(text) => ids::direct(what, kind, text).map(Id::to_wire),
            None => Ok(Default::default()),
        };
        let (day_from_ms, day_to_ms) = match &of.day {
            Some(day) => session.zone.day(day)?,
            None => (0, 0),
        };
        let patient_id = match &of.patient {
            Some(text) => ids::patient(cluster, text).await?.to_wire(),
            None => Default::default(),
        };
        let module = match of.module {
            None => Module::Unspecified,
            Some(Kind::Agenda) => Module::Agenda,
            Some(Kind::Patients) => Module::Patients,
            Some(Kind::Records) => Module::Records,
        };
        let changed_by_id = match &of.changed_by {
            Some(text) => identity(text, &context::resolve(&session.global)?.context.cluster)?.to_wire(),
            None => Default::default(),
        };
        Ok(RestoreScope {
            appointment_id: direct(Word::Appointment, LabelKind::Appointment, &of.appointment)?,
            record_id: direct(Word::Record, LabelKind::Record, &of.record)?,
            patient_id,
            unit_id: ids::unit_option(cluster, of.unit.as_deref()).await?.map(Id::to_wire).unwrap_or_default(),
            module: module.into(),
            day_from_ms,
            day_to_ms,
            changed_by_id,
            cancel_new: self.cancel_new,
        })
    }

    /// The command that undoes the same, without its reason.
    pub(super) fn command(&self) -> String {
        let of = &self.of;
        let module = of.module.and_then(|module| Some(module.to_possible_value()?.get_name().to_owned()));
        let options = [
            ("--appointment", &of.appointment),
            ("--record", &of.record),
            ("--patient", &of.patient),
            ("--day", &of.day),
            ("--unit", &of.unit),
            ("--module", &module),
            ("--changed-by", &of.changed_by),
        ];
        let mut command = "plantao restore apply".to_owned();
        for (option, value) in options {
            if let Some(value) = value {
                command.push_str(&format!(" {option} {}", shell_word(value)));
            }
        }
        command.push_str(&format!(" --at {}", shell_word(&self.at)));
        if self.cancel_new {
            command.push_str(" --cancel-new");
        }
        command
    }
}

/// The id of an identity: as the trail has it, as a certificate has it, or without what all certificates of the network share.
fn identity(text: &str, cluster: &str) -> Result<Id, Failure> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let whole = if text.contains("://") { text.to_owned() } else { format!("spiffe://{cluster}/unit/{text}") };
    match whole.parse::<Identity>() {
        Ok(identity) => Ok(Id::from_bytes(identity.actor_id())),
        Err(_) => Err(Failure::BadId { what: Word::Identity, text: text.to_owned() }),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn an_identity_is_meant_in_three_ways() {
        let short = identity("centro/reception/balcao", "estetica-sul").unwrap();
        assert_eq!(identity("spiffe://estetica-sul/unit/centro/reception/balcao", "outra").unwrap(), short);
        assert_eq!(identity(&short.to_string(), "outra").unwrap(), short);
        assert!(identity("balcao", "estetica-sul").is_err());
    }

    #[test]
    fn a_value_stays_one_word_in_a_shell() {
        assert_eq!(shell_word("2026-12-22"), "2026-12-22");
        assert_eq!(shell_word("22/12/2026 17:55"), "'22/12/2026 17:55'");
        assert_eq!(shell_word("a'; reboot"), r"'a'\''; reboot'");
    }
}
