//! Converts the importer's types to the keys and sentences of [`plantao_messages::import`].

use plantao_import::Issue;
use plantao_messages::import::ImportProblem;
use plantao_messages::{Lang, say};
use serde::Serialize;

/// The name that JSON gives to a variant of an enum.
pub(super) fn json_key(variant: impl Serialize) -> String {
    serde_json::to_value(variant).unwrap_or_default().as_str().unwrap_or_default().to_owned()
}

pub(super) fn issue_to_problem(issue: &Issue) -> ImportProblem<'_> {
    ImportProblem {
        file: &issue.file,
        line: issue.line,
        column: issue.column.as_deref(),
        code: issue.code,
        fields: &issue.fields,
        other: issue.other.as_deref(),
        why: issue.texts[0].clone(),
        help: issue.texts[1].clone(),
    }
}

/// The first `shown` names, and how many more there are.
pub(super) fn abbreviate_list(names: &[&str], shown: usize, lang: Lang) -> String {
    match names.split_at_checked(shown) {
        Some((first, rest)) if !rest.is_empty() => {
            format!("{} {}", first.join(", "), say!(lang, "import-and-more", count = rest.len()))
        }
        _ => names.join(", "),
    }
}
