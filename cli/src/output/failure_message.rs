//! Builds a failure's message for people: what happened, why, and what to do. The failure's code selects the sentences, and this
//! module fills in the details of the case.

use crate::failure::Failure;
use crate::time;
use crate::time::FormattedSlot;
use plantao_client::error::Refusal;
use plantao_messages::{Lang, codes, say};
use plantao_net::id::Id;
use plantao_proto::public::v1::ResourceKind;
use plantao_text::{Phrase, Text, text};

/// The human-readable subject of a refusal.
#[derive(Clone, Debug, Default)]
pub(crate) struct RefusalSubject {
    /// The name of the professional or room that is taken, or of the patient who is already registered.
    pub(crate) name: Option<String>,
    /// The time of the booking that holds the slot.
    pub(crate) slot: Option<FormattedSlot>,
}

/// The three parts of a failure's message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct FailureMessage {
    /// What happened.
    pub(crate) what: String,
    /// The cause, if it is known.
    pub(crate) why: Option<String>,
    /// What to do: a command or a setting.
    pub(crate) now: String,
}

impl FailureMessage {
    /// Builds the message from the failure's code and details.
    pub(crate) fn new(failure: &Failure, lang: Lang, subject: &RefusalSubject) -> Self {
        let (mut what, mut now) = match codes::find_code(failure.code()) {
            Some(code) => (code.description(lang).to_owned(), code.remedy(lang).to_owned()),
            // A newer cluster's refusal has an unknown code, so its own text is used.
            None => (failure.to_string(), say!(lang, "cli-see-status")),
        };
        let mut why = None;
        match failure {
            Failure::Rejected(refusal) => {
                if codes::find_code(refusal.code).is_none() {
                    (what, now) = (refusal.message.clone(), refusal.help.clone());
                } else if is_available_in(lang, &refusal.text) {
                    what = lang.say(&refusal.text);
                }
                why = refusal_details(refusal, lang, subject);
            }
            Failure::NoContext { missing } => why = Some(say!(lang, "cli-not-set", setting = missing)),
            Failure::UnknownContext { name: text }
            | Failure::UnknownAuthor { text }
            | Failure::BadTime { text }
            | Failure::BadZone { text }
            | Failure::UnknownCode { text } => what = format!("{what}: “{text}”"),
            Failure::BadId { what: kind, text } | Failure::NotFound { what: kind, text } => {
                what = format!("{what}: {} “{text}”", lang.localize(*kind));
            }
            Failure::AmbiguousId { what: kind, text, matches } => {
                what = format!("{what}: {} “{text}”", lang.localize(*kind));
                why = Some(matches.join(", "));
            }
            Failure::Refused { why: clause, help, .. } => {
                why = Some(clause.clone());
                if let Some(help) = help.as_ref().filter(|help| is_available_in(lang, help)) {
                    now = lang.say(help);
                }
            }
            Failure::ExistsWithOtherValues { why: text, remedy } => (why, now) = (Some(text.clone()), remedy.clone()),
            Failure::LeaseNotActive { help } => now = lang.say(help),
            Failure::WrongRecoveryKey => {
                (why, now) = (Some(say!(lang, "cli-recovery-key-does-not-open-ca")), say!(lang, "install-wrong-paper"))
            }
            Failure::NoLegalBasis { country } => {
                (what, now) = (format!("{what}: {country}"), say!(lang, "privacy-record-basis", country));
            }
            Failure::NeedsConfirmation { flag } => now = say!(lang, "cli-add-flag", flag),
            Failure::BadValue { field, why: text } => (what, why) = (format!("{what}: {field}"), Some(text.clone())),
            Failure::ReadFile { path, source } | Failure::WriteFile { path, source } => {
                what = format!("{what}: {}", path.display());
                why = Some(lang.say(plantao_text::error_text(source)));
            }
            Failure::FileTruncated { path } | Failure::NotAnImage { path } | Failure::NoOutbox { path } => {
                what = format!("{what}: {}", path.display())
            }
            Failure::OtherPatient { path } => why = Some(path.display().to_string()),
            Failure::SeveralPatients { one, other } => why = Some(format!("{} ≠ {}", one.display(), other.display())),
            Failure::ImportNotStarted { detail, .. } if detail.is_empty() => {}
            Failure::ImportNotStarted { detail, .. } => what = format!("{what}: {detail}"),
            Failure::NoClinician { login } => why = Some(login.clone()),
            Failure::UnitAbsent { names: text } | Failure::OtherRotation { id: text } => why = Some(text.clone()),
            Failure::RequestExpired { request_id } => what = format!("{what}: {request_id}"),
            Failure::UnknownOutcome { request_id, not_after_ms, why: clause } => {
                why = Some(clause.clone());
                let not_after = time::rfc3339(*not_after_ms).unwrap_or_default();
                now = say!(lang, "cli-how-to-check", request_id, over = *not_after_ms <= time::now_ms(), not_after);
            }
            Failure::Conflict { holder } => why = Some(say!(lang, "cli-held-by", holder)),
            Failure::UnexpectedLeader { expected, actual }
            | Failure::WrongNodeName { expected, actual }
            | Failure::WrongClusterName { expected, actual } => why = Some(format!("{expected} ≠ {actual}")),
            Failure::DigestsDiffer { index } => what = format!("{what}: {index}"),
            Failure::AuditTrailBroken { sequence } => what = format!("{what}: {sequence}"),
            Failure::ReadBackDiffers { count } => what = format!("{what}: {count}"),
            Failure::Compacted { list_from_index } => now = format!("{now}: plantao watch --from {list_from_index}"),
            Failure::ContextFile { why: clause }
            | Failure::Distrusted { why: clause, .. }
            | Failure::Credentials { why: clause }
            | Failure::NotFoundOnNode { why: clause }
            | Failure::Connect { why: clause }
            | Failure::Denied { why: clause }
            | Failure::Unavailable { why: clause }
            | Failure::Invalid { why: clause }
            | Failure::BadResponse { why: clause }
            | Failure::CaError { why: clause }
            | Failure::ClusterNotHealthy { why: clause }
            | Failure::InstallIncomplete { why: clause }
            | Failure::RotationStepOutOfOrder { why: clause }
            | Failure::NotDurableYet { why: clause }
            | Failure::ImageDamaged { why: clause }
            | Failure::MembersUnderWay { why: clause }
            | Failure::DiskNotMounted { why: clause }
            | Failure::Other { why: clause } => why = Some(clause.clone()),
            Failure::Output(source) | Failure::ReplayUnavailable(source) => {
                why = Some(lang.say(plantao_text::error_text(source)))
            }
            Failure::Archive(error) => why = Some(lang.say(plantao_text::error_chain_text(error))),
            Failure::NoWebApp { nodes } if nodes.is_empty() => {
                why = Some(Phrase("cli-no-node-runs-web-app").to_string())
            }
            Failure::NoWebApp { nodes } => {
                why = Some(text!("cli-these-nodes-run-web-app", nodes = nodes.join(", ")).to_string())
            }
            Failure::NoArchive
            | Failure::HandoverPending
            | Failure::HandoverEnded
            | Failure::NoRepairNeeded
            | Failure::NothingDeleted
            | Failure::NoBackup
            | Failure::InvitationExpired
            | Failure::RotationCancelled
            | Failure::NoRotation
            | Failure::Declined
            | Failure::NeedsReason
            | Failure::RecoveryUnderWay
            | Failure::NeedsTerminal
            | Failure::NoLeader
            | Failure::OutputClosed
            | Failure::Interrupted => {}
        }
        Self { what, why, now }
    }
}

/// Whether a node's text can be shown in `lang`. A node of 0.4.0 sends only English.
fn is_available_in(lang: Lang, text: &Text) -> bool {
    lang == Lang::En || !matches!(text, Text::Literal(_))
}

/// Describes the details of a refusal, such as who holds the slot or which version is current.
fn refusal_details(refusal: &Refusal, lang: Lang, subject: &RefusalSubject) -> Option<String> {
    let named = |id: Id| subject.name.clone().unwrap_or_else(|| id.to_string());
    if let Some(conflict) = refusal.slot_conflict {
        let kind = match conflict.kind {
            ResourceKind::Practitioner => lang.localize(Phrase("practitioner")),
            ResourceKind::Room => lang.localize(Phrase("room")),
            ResourceKind::Patient => lang.localize(Phrase("patient")),
            ResourceKind::Unspecified => "?",
        };
        let holder = match &subject.slot {
            Some(FormattedSlot { day, from, to }) => {
                say!(lang, "cli-held-on", day, from, to, holder = conflict.holder)
            }
            None => say!(lang, "cli-held-by", holder = conflict.holder),
        };
        let name = named(conflict.id);
        // A room's name usually begins with the word for room, which must not appear twice.
        let kind = if name.to_lowercase().starts_with(kind) { String::new() } else { format!("{kind} ") };
        return Some(format!("{kind}{name}: {holder}"));
    }
    if let Some(version) = refusal.current_version {
        return Some(format!("{}: {version}", lang.localize(Phrase("version"))));
    }
    refusal.existing_patient.map(|id| format!("{}: {}", lang.localize(Phrase("patient")), named(id)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_text::code;

    #[test]
    fn refusal_shows_the_nodes_remedy_in_each_language_that_the_node_gives() {
        let remedy = |help, lang| {
            let failure = Failure::Refused { code: code::NO_CANDIDATE, why: String::new(), help: Some(help) };
            FailureMessage::new(&failure, lang, &RefusalSubject::default()).now
        };
        assert_eq!(remedy(text!("cli-add-flag", flag = "--yes"), Lang::PtBr), "acrescente --yes");
        let only_english = || Text::Literal("add --yes".to_owned());
        assert_eq!(remedy(only_english(), Lang::En), "add --yes");
        assert_eq!(remedy(only_english(), Lang::PtBr), Lang::PtBr.localize(code::remedy(code::NO_CANDIDATE)));
    }
}
