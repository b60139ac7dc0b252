//! One pending item as the page shows it: the conflicting versions, and the resolutions that this person can choose.

use crate::pages::shared::words::with_deceased_mark;
use crate::session::staff_request::StaffRequest;
use plantao_fhir::readable;
use plantao_messages::{Lang, codes};
use plantao_proto::public::v1::{self};
use plantao_text::code;

/// The values of the field `ver`, which chooses the form and what sending it does.
pub(super) const APPLY: &str = "aplicar";
pub(super) const MERGE: &str = "juntar";
pub(super) const OTHER_TIME: &str = "horario";
pub(super) const ENCAIXE: &str = "encaixe";
pub(super) const DISCARD: &str = "descartar";

#[derive(Default)]
pub(super) struct PendingCard {
    pub(super) id: String,
    /// The number of requests in the item. If it grows, the person must look again.
    pub(super) count: u32,
    pub(super) title: String,
    pub(super) subtitle: String,
    pub(super) sides: Vec<ConflictSide>,
    /// The advice that is shown above the buttons.
    pub(super) advice: String,
    /// The value of `ver` and the caption of the button that applies the item as it is.
    pub(super) apply: Option<(&'static str, &'static str)>,
    pub(super) rebooking: Option<RebookingOptions>,
    pub(super) discard: Option<DiscardOption>,
    /// The address and caption of a page that helps to decide.
    pub(super) link: Option<(String, &'static str)>,
    /// A hint that names who can take the steps that this person cannot.
    pub(super) hint: &'static str,
}

pub(super) struct DiscardOption {
    pub(super) caption: &'static str,
    /// The warning that the person reads before confirming.
    pub(super) consequence: &'static str,
}

/// One side of a conflict: the unit's provisional version, or the cluster's version.
#[derive(Default)]
pub(super) struct ConflictSide {
    pub(super) is_confirmed: bool,
    /// A label that replaces the default "Confirmado" or "Não confirmado".
    pub(super) label: Option<&'static str>,
    pub(super) name: String,
    pub(super) href: String,
    pub(super) phones: Vec<String>,
    /// The address of a preview.
    pub(super) picture: String,
    pub(super) download: String,
    /// The texts that people wrote, with their line breaks.
    pub(super) texts: Vec<String>,
    pub(super) details: Vec<String>,
}

/// An item with its content, and the person who looks at it.
pub(super) struct PendingCase<'a> {
    pub(super) req: &'a StaffRequest,
    pub(super) item: &'a v1::Pending,
    pub(super) content: &'a v1::PendingContent,
}

impl PendingCard {
    /// Starts a card with a button, captioned `apply`, that applies the item as it is.
    pub(super) fn new(title: String, advice: String, apply: &'static str) -> Self {
        Self { title, advice, apply: Some((APPLY, apply)), ..Self::default() }
    }

    /// The form that `ver` names, if this card leads to it.
    pub(super) fn offered_form(&self, name: &str) -> Option<&'static str> {
        match name {
            OTHER_TIME => self.rebooking.as_ref()?.offers_time.then_some(OTHER_TIME),
            ENCAIXE => self.rebooking.as_ref()?.offers_encaixe.then_some(ENCAIXE),
            DISCARD => self.discard.is_some().then_some(DISCARD),
            _ => None,
        }
    }
}

impl ConflictSide {
    pub(super) fn confirmed(name: &str) -> Self {
        Self { is_confirmed: true, name: name.to_owned(), ..Self::default() }
    }

    pub(super) fn label(&self) -> &'static str {
        self.label.unwrap_or(if self.is_confirmed { "Confirmado" } else { "Não confirmado" })
    }
}

impl PendingCase<'_> {
    /// "às 10:31", or "em 4 dez, 10:31" on another day.
    pub(super) fn format_time(&self, ms: i64) -> String {
        let zone = &self.req.zone;
        if zone.day(ms) == zone.today() {
            format!("às {}", zone.clock_time(ms))
        } else {
            format!("em {}", zone.format_short_datetime(ms))
        }
    }

    pub(super) fn author(&self) -> String {
        readable::author_label(&self.content.author_name)
    }

    /// "marcado aqui às 10:31, por Júlia Prado"
    pub(super) fn byline(&self, action: &str) -> String {
        format!("{action} aqui {}, por {}", self.format_time(self.item.made_ms), self.author())
    }

    pub(super) fn patient_name(&self) -> &str {
        if self.content.patient_name.is_empty() { "paciente" } else { &self.content.patient_name }
    }

    /// The unit's side, with the patient and their telephones.
    pub(super) fn provisional_side(&self) -> ConflictSide {
        let name = with_deceased_mark(&self.content.patient_name, self.content.patient_has_died);
        ConflictSide { name, phones: self.content.phones.clone(), ..ConflictSide::default() }
    }

    pub(super) const fn needs_approval(&self) -> bool {
        self.item.code == code::NEEDS_APPROVAL
    }

    /// Returns why the cluster did not apply the item, as a sentence. Empty if the cluster gave no reason.
    pub(super) fn reason(&self) -> String {
        if self.needs_approval() {
            return format!("{} perdeu o acesso enquanto a unidade estava sem internet.", self.author());
        }
        let describe = |code: codes::Code| format!("Motivo: {}.", code.description(Lang::PtBr).trim_end_matches('.'));
        codes::find_code(self.item.code).map(describe).unwrap_or_default()
    }
}

/// The suggested times, each with its start in milliseconds and its caption.
pub(super) type Times = Vec<(i64, String)>;

pub(super) struct RebookingOptions {
    /// The hidden fields of the suggested times.
    pub(super) fields: [(&'static str, String); 3],
    pub(super) times: Times,
    pub(super) offers_time: bool,
    pub(super) offers_encaixe: bool,
}
