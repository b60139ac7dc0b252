//! The state of one run of the CLI: its output, time zone and cluster settings, with helpers for safe writes and confirmations.

pub(crate) mod calls;
pub(crate) mod context;
pub(crate) mod country;
pub(crate) mod gaps;
pub(crate) mod high_latency;
pub(crate) mod idempotence;
pub(crate) mod ids;
pub(crate) mod leader_todo;
pub(crate) mod members;
pub(crate) mod names;
pub(crate) mod options;
pub(crate) mod reachability;
pub(crate) mod web_app_addresses;

use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::input;
use crate::output::json::shows_forecast;
use crate::output::{Cell, Formatter, Items, Output, Report, Table};
use crate::session::calls::{ClusterCalls, WriteHeader};
use crate::session::options::{GlobalOptions, WriteOptions};
use crate::session::reachability::SlowNodePolicy;
use crate::time::{self, Zone};
use plantao_client::connect::OpenError;
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, ConnectOptions, WriteConfirmation};
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_net::system::shell::shell_word;
use plantao_net::transport::CertificateFailure;
use plantao_proto::public::v1::{AsOf, Consistency, KeptContent, ReadOptions};
use plantao_text::{Phrase, Text, code, text};
use std::sync::OnceLock;
use std::time::Duration;

/// The lifetime of a request that a script may repeat. The cluster allows ten minutes, and the rest is a margin for clock skew.
const REPEATABLE_REQUEST_TTL_MS: i64 = 5 * 60 * 1_000;

#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) out: Output,
    /// The time zone for displaying and parsing times.
    pub(crate) zone: Zone,
    /// The global options from the command line and the environment.
    pub(crate) global: GlobalOptions,
    pub(crate) slow_nodes: OnceLock<SlowNodePolicy>,
}

/// The action and the object of a write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WriteTarget {
    /// Noun and verb, as `agenda.book`.
    pub(crate) action: &'static str,
    pub(crate) object: Id,
}

impl WriteHeader {
    /// Returns the id of the object that this request creates: the caller's id, or else an id derived from the request id, so
    /// that a repeated request means the same object.
    pub(crate) fn new_object_id(&self, what: Phrase, kind: LabelKind, given: Option<&str>) -> Result<Id> {
        match given {
            Some(text) => ids::parse_id(what, kind, text),
            None => Ok(id_for_label(kind, &format!("request {}", self.request_id))),
        }
    }
}

/// The kind of object whose name the operator must type to confirm an irreversible change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ConfirmationSubject {
    Node,
    Cluster,
}

impl Session {
    /// Opens the public API of the cluster that the flags, the environment and the context select.
    pub(crate) fn cluster(&self) -> Result<ClusterCalls> {
        let calls = self.cluster_without_provisional()?;
        Ok(if self.global.provisional { calls.accepting_provisional() } else { calls })
    }

    /// As [`Self::cluster`], for a command that does not support provisional work and so ignores `--provisional`.
    pub(crate) fn cluster_without_provisional(&self) -> Result<ClusterCalls> {
        self.open_cluster_calls(&context::resolve_context(&self.global)?)
    }

    /// As [`Self::cluster_without_provisional`], with the identity of the admin plane if the context has one for it.
    pub(crate) fn operator_cluster(&self) -> Result<ClusterCalls> {
        let mut settings = context::resolve_context(&self.global)?;
        if let (Some(cert), Some(key)) = (settings.context.admin_cert.clone(), settings.context.admin_key.clone()) {
            (settings.context.cert, settings.context.key) = (cert, key);
        }
        self.open_cluster_calls(&settings)
    }

    fn open_cluster_calls(&self, settings: &context::ResolvedContext) -> Result<ClusterCalls> {
        let cluster = open_cluster(settings, &self.connect_options())?;
        let staleness_ms_max = self.global.staleness_max.map_or(0, |seconds| seconds.saturating_mul(1_000));
        let read = if self.global.stale {
            ReadOptions { consistency: Consistency::Local.into(), staleness_ms_max, index_min: 0 }
        } else {
            plantao_client::services::LINEARIZABLE
        };
        Ok(ClusterCalls::new(cluster, read))
    }

    /// Opens the cluster. `connections` maps the number of endpoints to the number of connections for each endpoint.
    pub(crate) fn cluster_with_connections(&self, connections: impl FnOnce(usize) -> usize) -> Result<Cluster> {
        let settings = context::resolve_context(&self.global)?;
        let connections = connections(settings.context.endpoints.len());
        open_cluster(&settings, &ConnectOptions { connections, ..self.connect_options() })
    }

    /// Opens the admin API of every node of the context.
    pub(crate) fn admin_cluster(&self) -> Result<Cluster> {
        self.admin_cluster_and_label().map(|(cluster, _)| cluster)
    }

    /// As [`Self::admin_cluster`], and also returns the context's label.
    pub(crate) fn admin_cluster_and_label(&self) -> Result<(Cluster, String)> {
        let settings = context::resolve_context(&self.global)?;
        if settings.context.admin_endpoints.is_empty() {
            return Err(Failure::NoContext { missing: "admin_endpoints" });
        }
        Ok((open_cluster(&settings, &self.connect_options())?, settings.label()))
    }

    pub(crate) fn connect_options(&self) -> ConnectOptions {
        let timeout = self.timeout();
        let default = RetryPolicy::default();
        let retry = RetryPolicy {
            write_lifetime: timeout,
            read_deadline: timeout,
            attempt_timeout: default.attempt_timeout.min(timeout),
            ..default
        };
        let mut options = ConnectOptions { retry, ..ConnectOptions::default() };
        match self.slow_nodes.get() {
            None => {}
            Some(SlowNodePolicy::Hung(hung)) => options.skipped_addresses.clone_from(hung),
            Some(SlowNodePolicy::HighLatency) => {
                options.channel.connect_timeout = high_latency::ATTEMPT_TIME_MAX;
                options.retry.attempt_timeout = high_latency::ATTEMPT_TIME_MAX.min(timeout);
            }
        }
        options
    }

    /// Returns the time zone with each unit's own zone added, unless `--zone` sets one zone for all.
    pub(crate) async fn unit_zones(&self, cluster: &ClusterCalls) -> Result<Zone> {
        Ok(self.zone.with_units(&if self.global.zone.is_none() { cluster.unit_zones().await? } else { Vec::new() }))
    }

    /// Builds the header of a write. Without a given request id, the request expires with this command's timeout, so that reading
    /// the object afterwards shows the final outcome. With a given id, the request lives longer, so that it can be repeated.
    pub(crate) fn write_header(&self, write: &WriteOptions) -> Result<WriteHeader> {
        let now_ms = time::now_ms();
        let timeout = self.timeout();
        let given_deadline = write.not_after.as_deref().map(|text| self.zone.parse(text)).transpose()?;
        let header = match write.request_id {
            None => {
                let wait_ms = i64::try_from(timeout.as_millis()).unwrap_or(REPEATABLE_REQUEST_TTL_MS);
                let request_id = Id::random().map_err(Failure::other)?;
                WriteHeader { request_id, not_after_ms: given_deadline.unwrap_or(now_ms + wait_ms), timeout: None }
            }
            Some(request_id) => WriteHeader {
                request_id,
                not_after_ms: given_deadline
                    .unwrap_or(uuid_v7_time_ms(request_id).unwrap_or(now_ms) + REPEATABLE_REQUEST_TTL_MS),
                timeout: Some(timeout),
            },
        };
        if header.not_after_ms <= now_ms {
            return Err(Failure::RequestExpired { request_id: header.request_id.to_string() });
        }
        Ok(header)
    }

    /// As [`Self::write_header`], for a command without [`WriteOptions`].
    pub(crate) fn new_write_header(&self) -> Result<WriteHeader> {
        self.write_header(&WriteOptions::default())
    }

    pub(crate) fn formatter(&self) -> Formatter<'_> {
        Formatter { lang: self.out.lang, zone: &self.zone }
    }

    /// Prints the result of a command that has done everything.
    pub(crate) fn print_result(&self, report: &Report) -> Result<Exit> {
        self.out.print_report(report).map(|()| Exit::Done)
    }

    /// Prints a list or an object.
    pub(crate) fn print_list(&self, report: &Report) -> Result<Exit> {
        if matches!(&report.items, Items::Many(_, items) if items.is_empty()) && !self.out.format.is_json() {
            self.out.print_note(&text!("cli-nothing-found"));
        }
        self.out.print_report(report)?;
        if shows_forecast(report) {
            self.print_hint(&say!(self.out.lang, "outbox-shows-forecast"));
        }
        Ok(Exit::Done)
    }

    /// Prints a document byte by byte.
    pub(crate) fn print_document(&self, as_of: Option<&AsOf>, document: &[u8]) -> Result<Exit> {
        self.out.write_raw(document)?;
        if as_of.is_some_and(|as_of| as_of.provisional) {
            self.print_hint(&say!(self.out.lang, "outbox-shows-forecast"));
        }
        Ok(Exit::Done)
    }

    /// Prints a remark for people only. A program finds the same fact in the JSON document.
    pub(crate) fn print_hint(&self, text: &str) {
        if !self.out.format.is_json() {
            self.out.print_translated_note(text);
        }
    }

    /// As [`Self::print_hint`], in the user's language.
    pub(crate) fn hint(&self, text: Text) {
        self.print_hint(&self.out.lang.say(text));
    }

    /// Prints a message on standard error, unless `--quiet` is given.
    pub(crate) fn note(&self, text: Text) {
        self.out.print_note(&text);
    }

    /// Prints a message on standard error, even with `--quiet`.
    pub(crate) fn warn(&self, text: Text) {
        self.out.print_stderr(&self.out.lang.say(text));
    }

    /// Says that a request only waits in an outbox.
    pub(crate) fn print_provisional_notice(&self, request_id: Id) -> Exit {
        self.print_hint(&say!(self.out.lang, "outbox-saved-provisionally", request = request_id));
        Exit::Provisional
    }

    /// Prints the outcome of a write. For a refusal, a program also gets a document, and a person only the message.
    pub(crate) fn print_write_outcome(
        &self,
        change: WriteTarget,
        header: &WriteHeader,
        written: Result<WriteConfirmation>,
    ) -> Result<Exit> {
        self.print_write_outcome_with(Object::default(), change, header, written)
    }

    /// As [`Self::print_write_outcome`], with further keys in the document.
    pub(crate) fn print_write_outcome_with(
        &self,
        head: Object,
        change: WriteTarget,
        header: &WriteHeader,
        written: Result<WriteConfirmation>,
    ) -> Result<Exit> {
        let report = Report { head, ..write_outcome_view(self, change, header, &written) };
        match &written {
            Ok(done) if !is_id_content_conflict(done) => self.out.print_report(&report)?,
            Ok(_) | Err(Failure::Rejected(_)) if self.out.format.is_json() => self.out.print_report(&report)?,
            _ => {}
        }
        let written = written?;
        if is_id_content_conflict(&written) {
            let why = text!("cli-id-has-other-data", id = change.object).to_string();
            return Err(Failure::Refused { code: code::ALREADY_EXISTS, why, help: None });
        }
        if written.unit_is_silent {
            self.print_hint(&say!(self.out.lang, "outbox-unit-is-silent"));
        }
        match written.conflict {
            Some(conflict) => Err(Failure::Conflict { holder: conflict.holder.to_string() }),
            None if written.is_provisional => Ok(self.print_provisional_notice(header.request_id)),
            None => Ok(Exit::Done),
        }
    }

    /// As [`Self::print_write_outcome`], for a new unit, room or professional.
    pub(crate) fn print_directory_addition(
        &self,
        noun: Phrase,
        name: &str,
        change: WriteTarget,
        header: &WriteHeader,
        written: Result<WriteConfirmation>,
    ) -> Result<Exit> {
        match &written {
            Ok(done) if !self.out.format.is_json() && !is_id_content_conflict(done) => {
                let outcome = (Phrase("outcome"), Cell::outcome(self.out.lang, done.changed));
                let fields = vec![outcome, (noun, name.into()), (Phrase("id"), change.object.to_string().into())];
                let table = Table::from_fields(self.out.lang, fields);
                self.print_list(&Report { table, ..write_outcome_view(self, change, header, &written) })
            }
            _ => self.print_write_outcome(change, header, written),
        }
    }

    pub(crate) fn timeout(&self) -> Duration {
        Duration::from_secs(self.global.timeout)
    }

    pub(crate) fn may_prompt(&self) -> bool {
        !self.global.no_input && input::is_interactive()
    }

    /// Requires a confirmation: from `--yes`, or from a person at a terminal.
    pub(crate) fn confirm(&self, yes: bool, question: &Text) -> Result<()> {
        self.confirm_yes_or_no(yes, &self.out.lang.say(question))
    }

    pub(crate) fn confirm_yes_or_no(&self, yes: bool, question: &str) -> Result<()> {
        if yes { Ok(()) } else { self.ask_to_confirm(question) }
    }

    /// Fails unless a person at a terminal answers yes.
    pub(crate) fn ask_to_confirm(&self, question: &str) -> Result<()> {
        if !self.may_prompt() {
            return Err(Failure::NeedsConfirmation { flag: "--yes".into() });
        }
        if input::ask_yes_no(question)? { Ok(()) } else { Err(Failure::Declined) }
    }

    /// Confirms an irreversible change. The object's name must be given with `--confirm`, or typed at a terminal.
    pub(crate) fn confirm_name(
        &self,
        given: Option<&str>,
        of: ConfirmationSubject,
        name: &str,
        label: &str,
    ) -> Result<()> {
        let typed = match given {
            Some(given) => given.to_owned(),
            None if !self.may_prompt() => {
                return Err(Failure::NeedsConfirmation { flag: format!("--confirm {}", shell_word(name)) });
            }
            None => {
                let of = if of == ConfirmationSubject::Node { "node" } else { "cluster" };
                input::prompt_line(&say!(self.out.lang, "cli-type-name", of, name, label))?
            }
        };
        match of {
            _ if typed == name => Ok(()),
            ConfirmationSubject::Node => Err(Failure::WrongNodeName { expected: name.to_owned(), actual: typed }),
            ConfirmationSubject::Cluster => Err(Failure::WrongClusterName { expected: name.to_owned(), actual: typed }),
        }
    }
}

fn open_cluster(settings: &context::ResolvedContext, options: &ConnectOptions) -> Result<Cluster> {
    Cluster::open_with_operator_tunnels(&settings.context, settings.operator.as_ref(), options).map_err(|error| {
        let why = error_chain(&error);
        let distrust = match &error {
            OpenError::Credentials { source, .. } => CertificateFailure::from_credentials_error(source),
            OpenError::OtherCluster { .. } => Some(CertificateFailure::OtherCluster),
            _ => None,
        };
        match distrust {
            Some(distrust) => Failure::Distrusted { distrust, why },
            None => Failure::Credentials { why },
        }
    })
}

/// Returns the creation time in a version 7 UUID's first 48 bits. A script can thus repeat a request with its id alone.
fn uuid_v7_time_ms(id: Id) -> Option<i64> {
    let bytes = id.as_bytes();
    (bytes[6] >> 4 == 7 && bytes[8] >> 6 == 2).then(|| bytes[..6].iter().fold(0, |ms, byte| ms << 8 | i64::from(*byte)))
}

/// Whether a creation has stored nothing, because its id has other content. The rules confirm such a write, because they see only
/// ciphertext.
fn is_id_content_conflict(written: &WriteConfirmation) -> bool {
    !written.changed && !written.is_provisional && written.kept_content == KeptContent::Different
}

fn write_outcome_view(
    session: &Session,
    change: WriteTarget,
    header: &WriteHeader,
    written: &Result<WriteConfirmation>,
) -> Report {
    let lang = session.out.lang;
    let mut fields = Vec::new();
    let result = match written {
        Ok(written) => {
            let word = match written.changed {
                _ if written.is_provisional => Phrase("outbox-provisional"),
                true => Phrase("confirmed"),
                false => Phrase("already-so"),
            };
            fields.push((Phrase("outcome"), lang.localize(word).into()));
            fields.push((Phrase("id"), change.object.to_string().into()));
            fields.push((Phrase("version"), written.version.to_string().into()));
            fields.push((Phrase("request"), header.request_id.to_string().into()));
            let outcome = match written.conflict {
                Some(_) => "conflict",
                None if written.is_provisional => "provisional",
                None => "confirmed",
            };
            Some(object! {
                outcome: &str = outcome,
                version: u32 = written.version,
                changed: bool = written.changed,
                holder_appointment_id: Option<String> = written.conflict.map(|held| held.holder.to_string()),
                differs: bool = is_id_content_conflict(written),
                ..(!written.is_provisional).then(|| object! { index: u64 = written.index }),
                ..written.unit_is_silent.then(|| object! { unit_is_silent: bool = true }),
            })
        }
        Err(Failure::Rejected(refusal)) => Some(object! {
            outcome: &str = "rejected",
            code: String = format!("PLT-{:04}", refusal.code),
            message: &str = &refusal.message,
            index: u64 = refusal.index,
            current_version: Option<u32> = refusal.current_version,
            existing_patient_id: Option<String> = refusal.existing_patient.map(|id| id.to_string()),
            holder_appointment_id: Option<String> = refusal.slot_conflict.map(|held| held.holder.to_string()),
            ..refusal.is_provisional.then(|| object! { provisional: bool = true }),
        }),
        Err(_) => None,
    };
    let value = object! {
        action: &str = change.action,
        object_id: String = change.object.to_string(),
        request_id: String = header.request_id.to_string(),
        not_after: Option<String> = time::rfc3339(header.not_after_ms),
        ..result,
    };
    Report::one("write", "write", value, Table::from_fields(lang, fields))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    /// A script repeats a request with the id alone, so the expiry time in the header must be the same each time.
    #[test]
    fn creation_time_is_read_from_a_version_7_uuid() {
        let id: Id = "019abb1e-7400-7abc-8def-0123456789ab".parse().unwrap();
        assert_eq!(uuid_v7_time_ms(id), Some(0x019a_bb1e_7400));
        assert_eq!(uuid_v7_time_ms("875ac127-ec8a-41b8-bb68-0c2161c61913".parse().unwrap()), None);
    }

    #[test]
    fn new_object_id_is_derived_from_the_request_id() {
        let header = |id: &str| WriteHeader { request_id: id.parse().unwrap(), not_after_ms: 0, timeout: None };
        let one = header("019abb1e-7400-7abc-8def-0123456789ab");
        let object = |header: &WriteHeader| header.new_object_id(Phrase("record"), LabelKind::Record, None).unwrap();
        assert_eq!(object(&one), object(&one));
        assert_ne!(object(&one), object(&header("019abb1e-7400-7abc-8def-0123456789ac")));
        assert_ne!(object(&one), one.request_id);
    }
}
