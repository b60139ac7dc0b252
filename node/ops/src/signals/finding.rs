//! A finding is one thing that is wrong, or left to do. Its kind decides how every view shows it.
//!
//! Each file of checks declares its kinds with [`kinds!`], and `table` joins them. The kind `DISK_LOW` has its sentence in the
//! message `finding-disk-low`, and its remedy in the attribute `.fix`. Reword those freely. Never change how a kind's id or topic
//! is made, because accepted risks and open incidents are stored under them.

use plantao_messages::claims::Claim;
use plantao_messages::manager_tasks::ManagerTask;
use plantao_messages::notices::ProblemNotice;
use plantao_messages::{Lang, manager_tasks};
use plantao_proto::admin::v1::{Check, CheckVerdict, Warning};
use plantao_text::Text;
use std::fmt::Display;
use std::ops::Deref;
use std::time::Duration;

pub use plantao_proto::admin::v1::Urgency;
pub use plantao_proto::admin::v1::warning::Scope;

/// Declares kinds of findings, each as `NAME(values): severity { other fields };`, and lists them in `KINDS`.
macro_rules! kinds {
    ($($name:ident($($value:ident),*): $severity:expr => { $($field:ident: $setting:expr),* $(,)? };)*) => {
        $(
            pub(crate) const $name: $crate::signals::finding::FindingKindWithArity<{ <[&str]>::len(&[$(stringify!($value)),*]) }> = {
                #[allow(unused_imports, reason = "each kind uses a few of them")]
                use $crate::signals::finding::vocabulary::*;
                FindingKindWithArity { kind: &FindingKind {
                    name: stringify!($name),
                    values: &[$(stringify!($value)),*],
                    severity: $severity,
                    $($field: $setting,)*
                    ..FindingKind::PLAIN
                } }
            };
        )*
        pub(crate) const KINDS: &[&$crate::signals::finding::FindingKind] = &[$($name.kind),*];
    };
}
pub(crate) use kinds;

/// The names that [`kinds!`] may use.
pub(crate) mod vocabulary {
    pub(crate) use super::MailRule::{After, AtOnce, NotSent, Sent, Separately};
    pub(crate) use super::Resolution::{Accept, Tick};
    pub(crate) use super::Scope::{Anyone, Leader};
    pub(crate) use super::Severity::{Effect, Fault, Limit, Missing, Passed, Task, Unknown};
    pub(crate) use super::Urgency::{Risk, Soon, Stopped, Today, Unconfirmed};
    pub(crate) use super::{FindingKind, FindingKindWithArity};
    pub(crate) use plantao_messages::claims::Claim::{
        GoesOn, Locked, Reached, Restorable, SameData, Saves, Spare, TwoSites,
    };
    pub(crate) use plantao_messages::manager_tasks as tasks;
    pub(crate) use plantao_messages::notices::{ProblemNotice, can_work};
    pub(crate) use plantao_text::code;
}

/// The severity of a finding, which is the same in every view.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Severity {
    /// Something is broken. `status --check` fails, and Prometheus alerts.
    Fault(Urgency),
    /// Nothing is broken, and somebody has to do something. `todo` lists it.
    Task(Urgency),
    /// A task to set up what a claim needs. Until then the claim is a limit.
    Missing(Urgency),
    /// The finding follows from a supported layout, so it is stated and raises no alarm.
    Limit,
    /// The finding follows from another finding, which has the remedy.
    Effect,
    /// The check could not be made.
    Unknown,
    /// The check has passed. Only `doctor` shows that.
    Passed,
}

/// When a finding is sent by e-mail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MailRule {
    /// The finding gets its own e-mail once it has lasted for `notices.after`.
    Sent,
    /// The finding gets an e-mail at once, because it says that something has happened too often.
    AtOnce,
    /// The finding gets an e-mail once it has lasted for this many seconds without a break.
    After(u64),
    /// The finding gets an e-mail, and a watcher in `notices` decides when.
    Separately,
    /// The daily reminder names the finding, unless it is a known risk.
    Reminded,
    /// The monthly report is enough.
    NotSent,
}

/// The decision that an operator may make about a finding. Any risk may be accepted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Resolution {
    /// The finding ends only with its cause.
    Never,
    Accept,
    /// No node can see the step, so an operator ticks it off.
    Tick,
}

/// One row of the table. In its templates, `{name}` stands for a value, and `{node}` for the id of the node that it is about.
#[derive(Debug)]
pub struct FindingKind {
    pub name: &'static str,
    pub values: &'static [&'static str],
    pub severity: Severity,
    /// The number in PLT-nnnn, or 0.
    pub code: u32,
    /// The kind's check and case in `doctor`, such as `D02 low`.
    pub check: &'static str,
    /// The claim whose failure this kind explains.
    pub claim: Option<Claim>,
    /// A symptom is replaced by any finding about the same claim and subject that is not a symptom.
    pub(crate) is_symptom: bool,
    pub(crate) scope: Scope,
    /// The template of the finding's id. Without one, the id comes from the code or the check.
    pub(crate) id: &'static str,
    /// The template whose checksum tells findings with one code apart. Each is the English sentence of an earlier version.
    pub(crate) checksum_of: &'static str,
    pub(crate) settle: Resolution,
    pub mail: MailRule,
    /// The template of the incident's topic. `#` stands for the checksum of the first value.
    pub(crate) topic: &'static str,
    /// The e-mail's answer to "can the clinic work?".
    pub(crate) can_work: &'static str,
    /// Words the e-mail, if the owner needs more than the finding's own sentences.
    pub(crate) notice: Option<fn(&Finding) -> ProblemNotice>,
    /// The text that the manager reads on *Proteção*.
    pub(crate) task: ManagerTask,
}

impl FindingKind {
    pub(crate) const PLAIN: Self = Self {
        name: "",
        values: &[],
        severity: Severity::Fault(Urgency::Today),
        code: 0,
        check: "",
        claim: None,
        is_symptom: false,
        scope: Scope::Unspecified,
        id: "",
        checksum_of: "",
        settle: Resolution::Never,
        mail: MailRule::Reminded,
        topic: "",
        can_work: "Sim.",
        notice: None,
        task: manager_tasks::NEEDS_UPKEEP,
    };

    /// Returns the kind's sentence and remedy with these values.
    pub fn sentences(&self, values: &[Text]) -> [Text; 2] {
        let id = format!("finding-{}", self.short_name());
        let values = Vec::from_iter(self.values.iter().map(|name| (*name).into()).zip(values.iter().cloned()));
        let remedy = Text::Message { id: format!("{id}.fix").into(), values: values.clone() };
        let remedy = Some(remedy).filter(|remedy| Lang::En.translate(remedy).is_some());
        [Text::Message { id: id.into(), values }, remedy.unwrap_or_default()]
    }

    /// Returns the name as messages and metrics write it, such as `disk-low`.
    pub fn short_name(&self) -> String {
        self.name.to_lowercase().replace('_', "-")
    }
}

/// A kind whose sentences take `N` values.
pub(crate) struct FindingKindWithArity<const N: usize> {
    pub(crate) kind: &'static FindingKind,
}

impl<const N: usize> FindingKindWithArity<N> {
    pub(crate) fn with(&self, values: [&dyn Display; N]) -> Finding {
        let kind = self.kind;
        let values = values.iter().map(Text::from_display).collect();
        let severity = kind.severity;
        Finding { kind, values, severity, node: 0, subject: String::new(), lasting: Duration::ZERO, is_hidden: false }
    }
}

impl FindingKindWithArity<0> {
    pub(crate) fn finding(&self) -> Finding {
        self.with([])
    }
}

impl<const N: usize> Deref for FindingKindWithArity<N> {
    type Target = FindingKind;

    fn deref(&self) -> &FindingKind {
        self.kind
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Finding {
    pub(crate) kind: &'static FindingKind,
    pub(crate) values: Vec<Text>,
    pub(crate) severity: Severity,
    /// The node that the finding is about, or 0.
    pub(crate) node: u64,
    /// The name of that node, or of a backup, a computer or a source. Empty for the cluster.
    pub(crate) subject: String,
    /// How long the finding is known to have lasted.
    pub(crate) lasting: Duration,
    /// Another finding explains this one. No view shows a hidden finding, and no e-mail reports it as resolved.
    pub(crate) is_hidden: bool,
}

impl Finding {
    pub(crate) fn about(self, node: u64, subject: &str) -> Self {
        Self { node, subject: subject.to_owned(), ..self }
    }

    pub(crate) fn into_hidden(self) -> Self {
        Self { is_hidden: true, ..self }
    }

    pub(crate) fn is_of_kind(&self, kind: &FindingKind) -> bool {
        self.kind.name == kind.name
    }

    pub(crate) const fn is_fault(&self) -> bool {
        matches!(self.severity, Severity::Fault(_))
    }

    /// Returns the urgency in `todo`, or `None` if `todo` omits the finding. A limit is listed only if `doctor` states it too.
    pub(crate) const fn urgency(&self) -> Option<Urgency> {
        match self.severity {
            Severity::Fault(urgency) | Severity::Task(urgency) | Severity::Missing(urgency) => Some(urgency),
            Severity::Limit if !self.kind.check.is_empty() => Some(Urgency::Limit),
            _ => None,
        }
    }

    pub(crate) fn named_value(&self, name: &str) -> String {
        let named = self.kind.values.iter().zip(&self.values).find(|(known, _)| **known == name);
        named.map(|(_, value)| value.english()).unwrap_or_default()
    }

    pub(crate) fn sentences(&self) -> [Text; 2] {
        self.kind.sentences(&self.values)
    }

    pub(crate) fn values(&self) -> Vec<String> {
        self.values.iter().map(Text::english).collect()
    }

    /// Returns the finding's id in `todo`, which stays the same while the cause lasts.
    pub(crate) fn id(&self) -> String {
        match self.kind {
            FindingKind { id, .. } if !id.is_empty() => self.fill_template(id),
            FindingKind { code: 0, check: "", .. } => self.kind.short_name(),
            FindingKind { code: 0, check, .. } => check.to_lowercase().replace(' ', "-"),
            FindingKind { code, checksum_of: "", .. } => format!("{code}-{}", self.node),
            FindingKind { code, .. } => format!("{code}-{:04x}", self.checksum() >> 16),
        }
    }

    /// Returns the topic of its incident. A node reports the topics that begin with `node-` and its id, and the leader the others.
    pub(crate) fn topic(&self) -> String {
        match self.kind {
            FindingKind { topic, values, .. } if !topic.is_empty() => {
                let first = values.first().map(|name| self.named_value(name)).unwrap_or_default();
                self.fill_template(&topic.replace('#', &format!("{:08x}", crc32fast::hash(first.as_bytes()))))
            }
            FindingKind { code: 0, scope: Scope::Unspecified, .. } => {
                format!("node-{}-{}", self.node, self.kind.short_name())
            }
            FindingKind { code: 0, .. } => format!("network-{}", self.id()),
            FindingKind { code, checksum_of: "", .. } => format!("node-{}-{code}", self.node),
            FindingKind { code, .. } => format!("network-{code}-{:08x}", self.checksum()),
        }
    }

    pub(crate) fn notice(&self) -> ProblemNotice {
        if let Some(notice) = self.kind.notice {
            return notice(self);
        }
        let place = (self.kind.scope == Scope::Unspecified).then_some(self.subject.as_str());
        let [what, remedy] = self.sentences().map(|text| Lang::PtBr.say(text));
        let can_work = self.kind.can_work.replace("{name}", &self.subject);
        ProblemNotice::from_finding(place, self.kind.code, [what, can_work, remedy])
    }

    pub(crate) fn to_wire(&self) -> Warning {
        let [what, remedy] = self.sentences();
        Warning {
            code: self.kind.code,
            message: what.english(),
            help: remedy.english(),
            case: self.kind.name.to_owned(),
            values: self.values(),
            what: Some((&what).into()),
            remedy: Some((&remedy).into()),
            id: self.id(),
            urgency: self.urgency().unwrap_or_default().into(),
            is_task: !self.is_fault(),
            scope: self.kind.scope.into(),
            node_id: self.node,
            subject: self.subject.clone(),
            claim: self.kind.claim.map_or("", Claim::name).to_owned(),
            is_symptom: self.kind.is_symptom,
        }
    }

    /// Converts the finding to a result of `doctor`, if its kind has a check.
    pub(crate) fn check(&self) -> Option<Check> {
        let (id, case) = self.kind.check.split_once(' ')?;
        let finding = self.to_wire();
        let verdict = match self.severity {
            Severity::Fault(_) | Severity::Task(_) | Severity::Missing(_) | Severity::Effect => finding.verdict(),
            Severity::Unknown => CheckVerdict::Unknown,
            Severity::Limit | Severity::Passed => CheckVerdict::Ok,
        };
        Some(Check {
            id: id.to_owned(),
            case: self.fill_template(case),
            verdict: verdict.into(),
            seen: finding.message.clone(),
            help: finding.help.clone(),
            values: finding.values.clone(),
            finding: Some(finding),
        })
    }

    fn fill_template(&self, template: &str) -> String {
        self.fill_template_with(template, |value| value)
    }

    fn fill_template_with(&self, template: &str, shorten: fn(String) -> String) -> String {
        let fill = |text: String, name: &&str| text.replace(&format!("{{{name}}}"), &shorten(self.named_value(name)));
        self.kind.values.iter().fold(template.to_owned(), fill).replace("{node}", &self.node.to_string())
    }

    /// Returns a checksum of the finding without its counts, so it differs for two disks, but not for one disk on two days.
    fn checksum(&self) -> u32 {
        let without_counts = |value: String| match value.contains(' ') {
            true => value.split(' ').filter(|word| word.parse::<u64>().is_err()).collect(),
            false => value,
        };
        crc32fast::hash(self.fill_template_with(self.kind.checksum_of, without_counts).as_bytes())
    }
}

/// Whether an operator may accept a finding of this kind and urgency. A fault that stops or endangers work is never accepted.
pub(crate) fn may_accept(kind: &FindingKind, urgency: Urgency) -> bool {
    urgency >= Urgency::Risk || kind.settle == Resolution::Accept
}

/// The first finding explains the others, which are hidden.
pub(crate) fn hide_all_but_first<const N: usize>(findings: [Option<Finding>; N]) -> Vec<Finding> {
    findings.into_iter().flatten().enumerate().map(|(at, one)| Finding { is_hidden: at > 0, ..one }).collect()
}
