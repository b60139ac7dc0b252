//! Formats a claim that the node has already evaluated, for *Proteção* and *Posso atender?*. This module does no I/O.

use plantao_proto::public::v1;
use plantao_text::claims::{self, Claim};
use plantao_text::{Lang, span};

pub(super) struct ClaimView {
    pub(super) tone: &'static str,
    pub(super) label: &'static str,
    pub(super) title: &'static str,
    /// The answer with its age, and with its cause if the claim does not hold.
    pub(super) answer: String,
    /// The answer without its cause, for a narrow column.
    pub(super) brief: String,
}

impl ClaimView {
    /// Returns `None` for a kind of claim that only a newer release knows.
    pub(super) fn of(claim: &v1::Claim) -> Option<Self> {
        let (kind, why) = (Claim::named(&claim.kind)?, Lang::PtBr.say(claim.why()));
        let (tone, brief) = match claim.standing() {
            "holds" => ("good", format!("há {}", span(claim.age_ms))),
            "limit" => ("mute", "sem garantia".to_owned()),
            "fails" => ("warn", "não".to_owned()),
            _ => ("mute", "não se sabe".to_owned()),
        };
        let answer =
            claims::answer(Lang::PtBr, claim.standing(), (claim.age_ms, claim.read_age_ms), claim.left_ms, &why);
        Some(Self { tone, label: kind.label(), title: kind.title(Lang::PtBr), answer, brief })
    }
}
