//! What each warning means for people. A warning explains why a claim does not hold, or announces that it soon will not.
//! `table` declares the warnings, and `tasks` has the manager's words for them.

mod table;
pub mod tasks;

pub use table::*;

use crate::Lang;
use crate::cases::Wording;
use crate::claims::Claim;

/// One row of the table.
#[derive(Clone, Debug)]
pub struct Kind {
    /// As it travels.
    pub name: &'static str,
    /// The number in PLT-nnnn. Rows that share it have the same urgency, e-mail and task.
    pub code: u32,
    /// Its place in `plantao todo`.
    pub urgency: Urgency,
    /// Whether it is worth an e-mail.
    pub mail: Mail,
    /// The claim whose failure it explains.
    pub claim: Option<Claim>,
    /// What the manager reads.
    pub task: tasks::Task,
    id: Option<Wording>,
    wording: Wording,
}

/// As in `todo.proto`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Urgency {
    Stopped,
    Today,
    Soon,
    Risk,
}

/// How the clinic hears of a warning.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mail {
    /// It has an e-mail of its own.
    Sent,
    /// The daily reading of the list names it.
    Reminded,
    /// The monthly report is enough, or another e-mail covers it.
    NotSent,
}

static OF_LATER_VERSION: Kind = Kind {
    name: "",
    code: 0,
    urgency: Urgency::Today,
    mail: Mail::Reminded,
    claim: None,
    task: tasks::UPKEEP,
    id: None,
    wording: Wording(|_, _| None),
};

impl Kind {
    /// The first row with this code.
    #[must_use]
    pub fn of_code(code: u32) -> &'static Self {
        ALL.iter().find(|kind| kind.code == code).unwrap_or(&&OF_LATER_VERSION)
    }

    /// `None` for a warning of a later version.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        ALL.iter().find(|kind| kind.name == name).copied()
    }

    /// Whether some warning has this code.
    #[must_use]
    pub fn exists(code: u32) -> bool {
        ALL.iter().any(|kind| kind.code == code)
    }

    /// Otherwise it is about the node that gives it.
    #[must_use]
    pub const fn is_of_network(&self) -> bool {
        self.id.is_some()
    }

    /// What is wrong, and the remedy.
    #[must_use]
    pub fn lines(&self, lang: Lang, values: &[String]) -> Option<(String, String)> {
        self.wording.lines(lang, values)
    }

    /// Tells two full disks apart, but not the same forgotten disk on two days.
    #[must_use]
    pub fn subject(&self, values: &[String]) -> Option<String> {
        let value = |value: &String| if value.contains(' ') { without_counts(value) } else { value.clone() };
        self.id?.0(Lang::En, &Vec::from_iter(values.iter().map(value)))
    }

    /// Whether this warning of the node `giver` says why a claim about `subject` does not hold.
    #[must_use]
    pub fn explains(&self, giver: &str, values: &[String], claim: &str, subject: &str) -> bool {
        let is_about = match self.is_of_network() {
            true => self.urgency == Urgency::Stopped || values.iter().any(|value| value == subject),
            false => giver == subject,
        };
        is_about && self.claim.is_some_and(|own| own.name() == claim)
    }
}

/// The subject of a warning that has no name, from its English sentence.
#[must_use]
pub fn without_counts(message: &str) -> String {
    message.split(' ').filter(|word| word.parse::<u64>().is_err()).collect()
}

/// What is wrong and the remedy, for a warning of any version.
#[must_use]
pub fn lines(lang: Lang, code: u32, (name, values): (&str, &[String]), [message, help]: [&str; 2]) -> (String, String) {
    let declared = Kind::named(name).and_then(|kind| kind.lines(lang, values));
    declared.unwrap_or_else(|| match crate::codes::find(code).filter(|_| lang != Lang::En) {
        Some(code) => (code.what(lang).to_owned(), code.fix(lang).to_owned()),
        None => (message.to_owned(), help.to_owned()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_expiry_of_the_gateways_certificate_continues_the_incident_of_its_warning() {
        let subject =
            |name: &str, values: &[String]| Kind::named(name).and_then(|kind| kind.subject(values)).expect(name);
        assert_eq!(subject("DOOR_CERTIFICATE_EXPIRED", &[]), subject("DOOR_CERTIFICATE_ENDS", &["3".to_owned()]));
    }

    #[test]
    fn each_warning_has_a_remedy_in_both_languages_and_agrees_with_the_others_of_its_code() {
        let meaning = |kind: &Kind| (kind.urgency, kind.mail, kind.is_of_network(), kind.task.title);
        for kind in ALL {
            assert_eq!(meaning(kind), meaning(Kind::of_code(kind.code)), "{}", kind.name);
            for lang in [Lang::PtBr, Lang::En] {
                let lines = (0..6).find_map(|count| kind.lines(lang, &vec!["x".to_owned(); count]));
                assert!(lines.is_some_and(|(_, remedy)| !remedy.is_empty()), "{}", kind.name);
            }
        }
    }
}
