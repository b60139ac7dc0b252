//! The state of one run of the CLI: its output, time zone and cluster settings, with helpers for safe writes and confirmations.

use crate::cause::LateNodes;
use crate::cluster::{ClusterCalls, Header};
use crate::context;
use crate::exit::Exit;
use crate::failure::{Failure, chain};
use crate::ids;
use crate::input;
use crate::long_line;
use crate::options::{Global, Write};
use crate::output::json::shows_forecast;
use crate::output::{Items, Out, Report, Table};
use crate::when::{self, Zone};
use plantao_client::connect::OpenError;
use plantao_client::id::{Id, LabelKind, id_for_label};
use plantao_client::retry::RetryPolicy;
use plantao_client::shell::shell_word;
use plantao_client::transport::Distrust;
use plantao_client::{AdminNode, Cluster, ConnectOptions, Written};
use plantao_message::{Phrase, Text, code, text};
use plantao_proto::public::v1::{AsOf, Consistency, KeptContent, ReadOptions};
use plantao_text::say;
use serde_json::{Map, json};
use std::sync::OnceLock;
use std::time::Duration;

/// The lifetime of a request that a script may repeat. The cluster allows ten minutes, and the rest is a margin for clock skew.
const REPEATABLE_MS: i64 = 5 * 60 * 1_000;

#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) out: Out,
    /// The time zone for displaying and parsing times.
    pub(crate) zone: Zone,
    /// The global options from the command line and the environment.
    pub(crate) global: Global,
    pub(crate) late: OnceLock<LateNodes>,
}

/// The action and the object of a write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    /// Noun and verb, as `agenda.book`.
    pub(crate) action: &'static str,
    pub(crate) object: Id,
}

impl Header {
    /// Returns the id of the object that this request creates: the caller's id, or else an id derived from the request id, so
    /// that a repeated request means the same object.
    pub(crate) fn new_object(&self, what: Phrase, kind: LabelKind, given: Option<&str>) -> Result<Id, Failure> {
        match given {
            Some(text) => ids::direct(what, kind, text),
            None => Ok(id_for_label(kind, &format!("request {}", self.request_id))),
        }
    }
}

/// The kind of object whose name the operator must type to confirm an irreversible change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ConfirmationSubject {
    Node,
    Network,
}

impl Session {
    /// The cluster that flags, environment and contexts name.
    pub(crate) fn cluster(&self) -> Result<ClusterCalls, Failure> {
        let calls = self.decided_cluster()?;
        Ok(if self.global.provisional { calls.accepting_provisional() } else { calls })
    }

    /// As [`Self::cluster`], for a command that does not support provisional work and so ignores `--provisional`.
    pub(crate) fn decided_cluster(&self) -> Result<ClusterCalls, Failure> {
        self.calls(&context::resolve(&self.global)?)
    }

    /// As [`Self::decided_cluster`], with the identity of the admin plane if the context has one for it.
    pub(crate) fn operator_cluster(&self) -> Result<ClusterCalls, Failure> {
        let mut settings = context::resolve(&self.global)?;
        if let (Some(cert), Some(key)) = (settings.context.admin_cert.clone(), settings.context.admin_key.clone()) {
            (settings.context.cert, settings.context.key) = (cert, key);
        }
        self.calls(&settings)
    }

    fn calls(&self, settings: &context::Settings) -> Result<ClusterCalls, Failure> {
        let cluster = open(settings, &self.options())?;
        let staleness_ms_max = self.global.staleness_max.map_or(0, |seconds| seconds.saturating_mul(1_000));
        let read = if self.global.stale {
            ReadOptions { consistency: Consistency::Local.into(), staleness_ms_max, index_min: 0 }
        } else {
            plantao_client::services::LINEARIZABLE
        };
        Ok(ClusterCalls::new(cluster, read))
    }

    /// Opens the cluster. `connections` maps the number of endpoints to the number of connections for each endpoint.
    pub(crate) fn cluster_with(&self, connections: impl FnOnce(usize) -> usize) -> Result<Cluster, Failure> {
        let settings = context::resolve(&self.global)?;
        let connections = connections(settings.context.endpoints.len());
        open(&settings, &ConnectOptions { connections, ..self.options() })
    }

    /// The admin plane of every node of the context, and the context's label.
    pub(crate) fn admin(&self) -> Result<(Cluster, String), Failure> {
        let settings = context::resolve(&self.global)?;
        if settings.context.admin_endpoints.is_empty() {
            return Err(Failure::NoContext { missing: "admin_endpoints" });
        }
        let label = if settings.context.label.is_empty() {
            settings.context.cluster.clone()
        } else {
            settings.context.label.clone()
        };
        Ok((open(&settings, &self.options())?, label))
    }

    /// Returns the admin endpoints, for requests that must go to each node separately.
    pub(crate) fn nodes(cluster: &Cluster) -> Vec<AdminNode> {
        cluster.admin_nodes().to_vec()
    }

    pub(crate) fn options(&self) -> ConnectOptions {
        let patience = self.patience();
        let default = RetryPolicy::default();
        let retry = RetryPolicy {
            write_lifetime: patience,
            read_deadline: patience,
            attempt_timeout: default.attempt_timeout.min(patience),
            ..default
        };
        let mut options = ConnectOptions { retry, ..ConnectOptions::default() };
        match self.late.get() {
            None => {}
            Some(LateNodes::Hung(hung)) => options.shunned.clone_from(hung),
            Some(LateNodes::Far) => {
                options.channel.connect_timeout = long_line::ATTEMPT_TIME_MAX;
                options.retry.attempt_timeout = long_line::ATTEMPT_TIME_MAX.min(patience);
            }
        }
        options
    }

    /// Returns the time zone with each unit's own zone added, unless `--zone` sets one zone for all.
    pub(crate) async fn unit_zones(&self, cluster: &ClusterCalls) -> Result<Zone, Failure> {
        Ok(self.zone.with_units(&if self.global.zone.is_none() { cluster.zones().await? } else { Vec::new() }))
    }

    /// Builds the header of a write. Without a given request id, the request expires with this command's timeout, so that reading
    /// the object afterwards shows the final outcome. With a given id, the request lives longer, so that it can be repeated.
    pub(crate) fn header(&self, write: &Write) -> Result<Header, Failure> {
        let now_ms = when::now_ms();
        let patience = self.patience();
        let given = write.not_after.as_deref().map(|text| self.zone.parse(text)).transpose()?;
        let header = match write.request_id {
            None => {
                let wait_ms = i64::try_from(patience.as_millis()).unwrap_or(REPEATABLE_MS);
                let request_id = Id::random().map_err(|error| Failure::Work { why: chain(&error) })?;
                Header { request_id, not_after_ms: given.unwrap_or(now_ms + wait_ms), patience: None }
            }
            Some(request_id) => Header {
                request_id,
                not_after_ms: given.unwrap_or(made_ms(request_id).unwrap_or(now_ms) + REPEATABLE_MS),
                patience: Some(patience),
            },
        };
        if header.not_after_ms <= now_ms {
            return Err(Failure::RequestOver { request_id: header.request_id.to_string() });
        }
        Ok(header)
    }

    /// Prints a list or an object.
    pub(crate) fn list(&self, report: &Report) -> Result<Exit, Failure> {
        if matches!(&report.items, Items::Many(_, items) if items.is_empty()) && !self.out.format.is_json() {
            self.out.note(&text!("cli-nothing-found"));
        }
        self.out.report(report)?;
        if shows_forecast(report) {
            self.advise(&say!(self.out.lang, "outbox-shows-forecast"));
        }
        Ok(Exit::Done)
    }

    /// Prints a document byte by byte.
    pub(crate) fn raw(&self, at: Option<&AsOf>, document: &[u8]) -> Result<Exit, Failure> {
        self.out.raw(document)?;
        if at.is_some_and(|at| at.provisional) {
            self.advise(&say!(self.out.lang, "outbox-shows-forecast"));
        }
        Ok(Exit::Done)
    }

    /// Prints a remark for people only. A program finds the same fact in the JSON document.
    pub(crate) fn advise(&self, text: &str) {
        if !self.out.format.is_json() {
            self.out.remark(text);
        }
    }

    /// Says that a request only waits in an outbox.
    pub(crate) fn provisional(&self, request_id: Id) -> Exit {
        self.advise(&say!(self.out.lang, "outbox-saved-provisionally", request = request_id));
        Exit::Provisional
    }

    /// Prints the outcome of a write. For a refusal, a program also gets a document, and a person only the message.
    pub(crate) fn written(
        &self,
        change: Change,
        header: &Header,
        written: Result<Written, Failure>,
    ) -> Result<Exit, Failure> {
        self.written_with(Map::new(), change, header, written)
    }

    /// As [`Self::written`], with further keys in the document.
    pub(crate) fn written_with(
        &self,
        head: Map<String, serde_json::Value>,
        change: Change,
        header: &Header,
        written: Result<Written, Failure>,
    ) -> Result<Exit, Failure> {
        let report = Report { head, ..written_view(self, change, header, &written) };
        match &written {
            Ok(done) if !has_kept_other(done) => self.out.report(&report)?,
            Ok(_) | Err(Failure::Rejected(_)) if self.out.format.is_json() => self.out.report(&report)?,
            _ => {}
        }
        let written = written?;
        if has_kept_other(&written) {
            let why = text!("cli-id-has-other-data", id = change.object).to_string();
            return Err(Failure::Guard { code: code::ALREADY_EXISTS, why, help: None });
        }
        if written.unit_is_silent {
            self.advise(&say!(self.out.lang, "outbox-unit-is-silent"));
        }
        match written.conflict {
            Some(held) => Err(Failure::Conflict { holder: held.holder.to_string() }),
            None if written.is_provisional => Ok(self.provisional(header.request_id)),
            None => Ok(Exit::Done),
        }
    }

    /// As [`Self::written`], for a new unit, room or professional.
    pub(crate) fn added(
        &self,
        (what, name): (Phrase, &str),
        change: Change,
        header: &Header,
        written: Result<Written, Failure>,
    ) -> Result<Exit, Failure> {
        match &written {
            Ok(done) if !self.out.format.is_json() && !has_kept_other(done) => {
                let (lang, outcome) =
                    (self.out.lang, if done.changed { Phrase("confirmed") } else { Phrase("already-so") });
                let (outcome, id) = (lang.word(outcome), change.object.to_string());
                let fields = vec![(Phrase("outcome"), outcome.into()), (what, name.into()), (Phrase("id"), id.into())];
                self.list(&Report { table: Table::pairs(lang, fields), ..written_view(self, change, header, &written) })
            }
            _ => self.written(change, header, written),
        }
    }

    pub(crate) fn patience(&self) -> Duration {
        Duration::from_secs(self.global.timeout)
    }

    pub(crate) fn may_ask(&self) -> bool {
        !self.global.no_input && input::interactive()
    }

    /// Requires a confirmation: from `--yes`, or from a person at a terminal.
    pub(crate) fn confirm(&self, yes: bool, question: &Text) -> Result<(), Failure> {
        self.confirm_text(yes, &self.out.lang.say(question))
    }

    pub(crate) fn confirm_text(&self, yes: bool, question: &str) -> Result<(), Failure> {
        if yes {
            return Ok(());
        }
        if !self.may_ask() {
            return Err(Failure::NeedsConfirmation { flag: "--yes".into() });
        }
        if input::ask(question)? { Ok(()) } else { Err(Failure::Declined) }
    }

    /// Confirms an irreversible change. The object's name must be given with `--confirm`, or typed at a terminal.
    pub(crate) fn confirm_name(
        &self,
        given: Option<&str>,
        of: ConfirmationSubject,
        name: &str,
        label: &str,
    ) -> Result<(), Failure> {
        let typed = match given {
            Some(given) => given.to_owned(),
            None if !self.may_ask() => {
                return Err(Failure::NeedsConfirmation { flag: format!("--confirm {}", shell_word(name)) });
            }
            None => {
                let question = text!(
                    "cli-type-name",
                    of = if of == ConfirmationSubject::Node { "node" } else { "cluster" },
                    name,
                    label
                );
                input::line(&self.out.lang.say(&question))?
            }
        };
        match of {
            _ if typed == name => Ok(()),
            ConfirmationSubject::Node => Err(Failure::OtherName { expected: name.to_owned(), actual: typed }),
            ConfirmationSubject::Network => Err(Failure::OtherNetwork { expected: name.to_owned(), actual: typed }),
        }
    }
}

fn open(settings: &context::Settings, options: &ConnectOptions) -> Result<Cluster, Failure> {
    Cluster::open_beside(&settings.context, settings.operator.as_ref(), options).map_err(|error| {
        let (why, distrust) = (
            chain(&error),
            match &error {
                OpenError::Credentials { source, .. } => Distrust::of_credentials(source),
                OpenError::OtherCluster { .. } => Some(Distrust::OtherNetwork),
                _ => None,
            },
        );
        match distrust {
            Some(distrust) => Failure::Distrusted { distrust, why },
            None => Failure::Credentials { why },
        }
    })
}

/// Returns the creation time in a version 7 UUID's first 48 bits. A script can thus repeat a request with its id alone.
fn made_ms(id: Id) -> Option<i64> {
    let bytes = id.as_bytes();
    (bytes[6] >> 4 == 7 && bytes[8] >> 6 == 2).then(|| bytes[..6].iter().fold(0, |ms, byte| ms << 8 | i64::from(*byte)))
}

/// Whether a creation has stored nothing, because its id has other content. The rules confirm such a write, because they see only
/// ciphertext.
fn has_kept_other(written: &Written) -> bool {
    !written.changed && !written.is_provisional && written.kept_content == KeptContent::Different
}

fn written_view(session: &Session, change: Change, header: &Header, written: &Result<Written, Failure>) -> Report {
    let lang = session.out.lang;
    let mut value = json!({
        "action": change.action,
        "object_id": change.object.to_string(),
        "request_id": header.request_id.to_string(),
        "not_after": when::rfc3339(header.not_after_ms),
    });
    let mut fields = Vec::new();
    match written {
        Ok(written) => {
            value["outcome"] = match written.conflict {
                Some(_) => "conflict".into(),
                None if written.is_provisional => "provisional".into(),
                None => "confirmed".into(),
            };
            value["version"] = written.version.into();
            value["changed"] = written.changed.into();
            if !written.is_provisional {
                value["index"] = written.index.into();
            }
            if written.unit_is_silent {
                value["unit_is_silent"] = true.into();
            }
            value["holder_appointment_id"] = written.conflict.map(|held| held.holder.to_string()).into();
            let word = match written.changed {
                _ if written.is_provisional => Phrase("outbox-provisional"),
                true => Phrase("confirmed"),
                false => Phrase("already-so"),
            };
            value["differs"] = has_kept_other(written).into();
            fields.push((Phrase("outcome"), lang.word(word).into()));
            fields.push((Phrase("id"), change.object.to_string().into()));
            fields.push((Phrase("version"), written.version.to_string().into()));
            fields.push((Phrase("request"), header.request_id.to_string().into()));
        }
        Err(Failure::Rejected(refusal)) => {
            value["outcome"] = "rejected".into();
            value["code"] = format!("PLT-{:04}", refusal.code).into();
            value["message"] = refusal.message.as_str().into();
            value["index"] = refusal.index.into();
            if refusal.is_provisional {
                value["provisional"] = true.into();
            }
            value["current_version"] = refusal.current_version.into();
            value["existing_patient_id"] = refusal.existing_patient.map(|id| id.to_string()).into();
            value["holder_appointment_id"] = refusal.held.map(|held| held.holder.to_string()).into();
        }
        Err(_) => {}
    }
    Report { kind: "write", head: Map::new(), items: Items::One("write", value), table: Table::pairs(lang, fields) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    /// A script repeats a request with the id alone, so the expiry time in the header must be the same each time.
    #[test]
    fn creation_time_is_read_from_a_version_7_uuid() {
        let id: Id = "019abb1e-7400-7abc-8def-0123456789ab".parse().unwrap();
        assert_eq!(made_ms(id), Some(0x019a_bb1e_7400));
        assert_eq!(made_ms("875ac127-ec8a-41b8-bb68-0c2161c61913".parse().unwrap()), None);
    }

    #[test]
    fn new_object_id_is_derived_from_the_request_id() {
        let header = |id: &str| Header { request_id: id.parse().unwrap(), not_after_ms: 0, patience: None };
        let one = header("019abb1e-7400-7abc-8def-0123456789ab");
        let object = |header: &Header| header.new_object(Phrase("record"), LabelKind::Record, None).unwrap();
        assert_eq!(object(&one), object(&one));
        assert_ne!(object(&one), object(&header("019abb1e-7400-7abc-8def-0123456789ac")));
        assert_ne!(object(&one), one.request_id);
    }
}
