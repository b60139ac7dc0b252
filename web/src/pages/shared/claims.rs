//! Formats a claim that the node has already evaluated, for *Proteção* and *Posso atender?*. This module does no I/O.

use plantao_messages::claims::Claim;
use plantao_messages::{Lang, claims, format_span};
use plantao_proto::public::v1;

pub(crate) struct ClaimView {
    pub(crate) tone: &'static str,
    pub(crate) label: &'static str,
    pub(crate) title: &'static str,
    /// The answer with its age, and with its cause if the claim does not hold.
    pub(crate) answer: String,
    /// The answer without its cause, for a narrow column.
    pub(crate) brief: String,
}

impl ClaimView {
    /// Returns `None` for a kind of claim that only a newer release knows.
    pub(crate) fn from_claim(claim: &v1::Claim) -> Option<Self> {
        let kind = Claim::from_name(&claim.kind)?;
        let why = Lang::PtBr.say(claim.cause_text());
        let (tone, brief) = match claim.status() {
            "holds" => ("good", format!("há {}", format_span(claim.age_ms))),
            "limit" => ("mute", "sem garantia".to_owned()),
            "fails" => ("warn", "não".to_owned()),
            _ => ("mute", "não se sabe".to_owned()),
        };
        let v1::Claim { age_ms, read_age_ms, left_ms, .. } = *claim;
        let answer = claims::claim_answer_sentence(Lang::PtBr, claim.status(), age_ms, read_age_ms, left_ms, &why);
        Some(Self { tone, label: kind.label(), title: kind.title(Lang::PtBr), answer, brief })
    }
}
