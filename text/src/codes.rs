//! Every `PLT-nnnn` that a person may meet: what happened, why, and what to do. Numbers up to 8999 belong to the network
//! and never change meaning; from 9001 on they are the tool's.
//!
//! Each text is written in one place:
//!
//! ```text
//! beside an error in `domain`, `node`, `proto`, `client` ─► codes/generated.txt ─┐
//!     its English sentence and advice                                            ├─► Code, and the manual's page
//! codes/SUBJECT.txt ─────────────────────────────────────────────────────────────┘
//!     its Portuguese, its cause, and English that no error has
//! ```
//! An entry has English of its own (`en`, `en fix`) in two cases: the error's sentence has values in it, or somebody at the
//! tool is better served by another advice. `text/tests/errors.rs` writes `generated.txt` and the page, and fails when either
//! is stale. `docs/decisions/development.md` says why the errors keep their English.

use super::Lang;
use std::sync::LazyLock;

/// The codes of changes that `plantao events` lists. No command ends with one.
pub const EVENTS: [u32; 10] = [1804, 2343, 2344, 2345, 2349, 2355, 2356, 2365, 2378, 2379];

/// The entries, by subject.
const SOURCES: [&str; 5] = [
    include_str!("codes/network.txt"),
    include_str!("codes/node.txt"),
    include_str!("codes/data.txt"),
    include_str!("codes/tool.txt"),
    include_str!("codes/import.txt"),
];

/// The English that the entries leave to the errors. This crate cannot ask the errors, because it uses no other crate.
const GENERATED: &str = include_str!("codes/generated.txt");

/// What an entry says in one language; empty where it says nothing.
#[derive(Debug, Default)]
struct Words {
    what: String,
    fix: String,
    why: String,
}

/// One code.
#[derive(Debug, Default)]
pub struct Code {
    /// The number in `PLT-nnnn`.
    pub number: u32,
    pt_br: Words,
    en: Words,
    /// The error's own English, which counts where `en` is empty.
    from_error: Words,
    more: String,
}

impl Code {
    /// What happened.
    pub fn what(&self, lang: Lang) -> &str {
        match lang {
            Lang::PtBr => &self.pt_br.what,
            Lang::En => self.own_what().unwrap_or(&self.from_error.what),
        }
    }

    /// What to do.
    pub fn fix(&self, lang: Lang) -> &str {
        match lang {
            Lang::PtBr => &self.pt_br.fix,
            Lang::En => self.own_fix().unwrap_or(&self.from_error.fix),
        }
    }

    /// Why it happens, for those codes that need it.
    pub fn why(&self, lang: Lang) -> Option<&str> {
        let words = match lang {
            Lang::PtBr => &self.pt_br,
            Lang::En => &self.en,
        };
        some(&words.why)
    }

    /// What else the manual says.
    pub fn more(&self) -> Option<&str> {
        some(&self.more)
    }

    /// The English sentence, where the error itself has none that fits every case.
    pub fn own_what(&self) -> Option<&str> {
        some(&self.en.what)
    }

    /// The English advice, where the error's own is not the best one for somebody at the tool.
    pub fn own_fix(&self) -> Option<&str> {
        some(&self.en.fix)
    }

    /// Where the text after `key` goes; `None`: there is no such key.
    fn field(&mut self, key: &str) -> Option<&mut String> {
        Some(match key {
            "pt" => &mut self.pt_br.what,
            "pt fix" => &mut self.pt_br.fix,
            "pt why" => &mut self.pt_br.why,
            "en" => &mut self.en.what,
            "en fix" => &mut self.en.fix,
            "en why" => &mut self.en.why,
            "en more" => &mut self.more,
            _ => return None,
        })
    }
}

fn some(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

/// The code with this number.
pub fn find(number: u32) -> Option<&'static Code> {
    all().find(|code| code.number == number)
}

/// Every code, in order.
pub fn all() -> impl Iterator<Item = &'static Code> {
    static CODES: LazyLock<Vec<Code>> = LazyLock::new(|| {
        let mut codes: Vec<Code> = SOURCES.iter().flat_map(|source| read(source).0).collect();
        codes.sort_by_key(|code| code.number);
        for generated in read(GENERATED).0 {
            if let Ok(at) = codes.binary_search_by_key(&generated.number, |code| code.number) {
                codes[at].from_error = generated.en;
            }
        }
        codes
    });
    CODES.iter()
}

/// Characters before the text of a line: two blanks and the key, or blanks alone where the text goes on.
const KEY_CHARACTERS: usize = 10;

/// The entries of a file, and the lines that are none of theirs.
fn read(source: &str) -> (Vec<Code>, Vec<&str>) {
    let (mut codes, mut strange) = (Vec::<Code>::new(), Vec::new());
    let mut key = "";
    for line in source.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(number) = line.strip_prefix("PLT-").and_then(|number| number.parse().ok()) {
            codes.push(Code { number, ..Code::default() });
            continue;
        }
        let parts = line.split_at_checked(KEY_CHARACTERS);
        let (named, text) = parts.map_or(("?", ""), |(named, text)| (named.trim(), text));
        if !named.is_empty() {
            key = named;
        }
        match codes.last_mut().and_then(|code| code.field(key)) {
            Some(field) if !text.is_empty() => {
                if !field.is_empty() {
                    field.push(' ');
                }
                field.push_str(text);
            }
            _ => strange.push(line),
        }
    }
    (codes, strange)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_in_order_and_say_what_to_do_in_both_languages() {
        assert!(all().is_sorted_by(|one, next| one.number < next.number));
        assert!(all().count() > 150);
        for code in all() {
            for lang in [Lang::PtBr, Lang::En] {
                let (what, fix) = (code.what(lang), code.fix(lang));
                assert!(!what.is_empty() && !fix.is_empty() && !what.ends_with('.'), "{} {lang:?}", code.number);
            }
        }
    }

    #[test]
    fn every_line_of_the_files_belongs_to_an_entry() {
        for source in SOURCES.into_iter().chain([GENERATED]) {
            assert_eq!(read(source).1, Vec::<&str>::new());
        }
        let (codes, strange) = read("PLT-0001\n  pt      a\n          b\n  xx      c\nshort\n");
        assert_eq!((codes[0].pt_br.what.as_str(), strange), ("a b", vec!["  xx      c", "short"]));
    }

    #[test]
    fn an_entry_without_english_takes_that_of_its_error() {
        let taken = find(1204).map(|code| (code.own_what(), code.what(Lang::En)));
        assert_eq!(taken, Some((None, "the slot is taken")));
        let denied = find(1001).map(|code| (code.own_fix(), code.fix(Lang::En)));
        assert_eq!(denied, Some((None, "use an identity whose role has this right, or ask a manager")));
    }
}
