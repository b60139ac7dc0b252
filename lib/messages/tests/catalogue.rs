//! The catalogue and the code agree: each message that the code names exists in both languages and gets its values, and no
//! message is left over.
#![allow(clippy::unwrap_used, reason = "tests")]

use fluent_syntax::ast::{Entry, Expression, InlineExpression, Pattern, PatternElement};
use plantao_messages::Lang;
use plantao_text::{Text, code};
use plantao_tidy::{assert_none, root, texts};
use proc_macro2::{TokenStream, TokenTree};
use std::collections::{BTreeMap, BTreeSet};

const LANGUAGES: [(Lang, &str); 2] = [(Lang::En, "en"), (Lang::PtBr, "pt-BR")];
/// The manual has the first in English only, and the staff's pages have the second in Portuguese only.
const IN_ONE_LANGUAGE: [&str; 2] = [".more", ".page-fix"];
/// Attributes that `codes.rs` looks up for any code.
const OF_ANY_CODE: [&str; 6] = ["", ".fix", ".why", ".more", ".page-fix", ".import-fix"];

/// The values (`$name`) and the other messages that a message refers to.
type References = BTreeSet<String>;

fn collect_references(pattern: &Pattern<&str>, found: &mut References) {
    for element in &pattern.elements {
        match element {
            PatternElement::TextElement { .. } => {}
            PatternElement::Placeable { expression: Expression::Inline(inline) } => {
                collect_inline_references(inline, found)
            }
            PatternElement::Placeable { expression: Expression::Select { selector, variants } } => {
                collect_inline_references(selector, found);
                variants.iter().for_each(|variant| collect_references(&variant.value, found));
            }
        }
    }
}

fn collect_inline_references(inline: &InlineExpression<&str>, found: &mut References) {
    match inline {
        InlineExpression::VariableReference { id } => drop(found.insert(format!("${}", id.name))),
        InlineExpression::MessageReference { id, attribute } => {
            found.insert(attribute.as_ref().map_or(id.name.to_owned(), |it| format!("{}.{}", id.name, it.name)));
        }
        InlineExpression::FunctionReference { arguments, .. } => {
            arguments.positional.iter().for_each(|argument| collect_inline_references(argument, found));
        }
        _ => {}
    }
}

fn load_messages(folder: &str) -> BTreeMap<String, References> {
    let mut all = BTreeMap::new();
    for file in std::fs::read_dir(root().join("lib/messages").join(folder)).unwrap() {
        let path = file.unwrap().path();
        let source = std::fs::read_to_string(&path).unwrap();
        let parsed = fluent_syntax::parser::parse(source.as_str());
        for entry in parsed.unwrap_or_else(|(_, errors)| panic!("{}: {errors:?}", path.display())).body {
            let Entry::Message(message) = entry else { continue };
            let attributes = message.attributes.iter().map(|it| (format!(".{}", it.id.name), &it.value));
            for (suffix, pattern) in message.value.iter().map(|value| (String::new(), value)).chain(attributes) {
                let (id, mut references) = (format!("{}{suffix}", message.id.name), References::new());
                collect_references(pattern, &mut references);
                assert!(all.insert(id.clone(), references).is_none(), "{id} is there twice");
            }
        }
    }
    all
}

/// Adds each id that the tokens name, with the names of the values that it gets there.
fn find_uses(tokens: TokenStream, uses: &mut Vec<(String, Vec<String>)>) {
    let tokens = Vec::from_iter(tokens);
    let word = |at: usize, back: usize| at.checked_sub(back).map(|at| tokens[at].to_string()).unwrap_or_default();
    for (at, token) in tokens.iter().enumerate() {
        match token {
            TokenTree::Group(group) => {
                let is_macro = matches!(tokens[..at], [.., TokenTree::Ident(_), TokenTree::Punct(_)])
                    && word(at, 1) == "!"
                    && ["text", "say"].contains(&&*word(at, 2));
                if is_macro || matches!(&tokens[..at], [.., TokenTree::Ident(name)] if name == "Phrase") {
                    uses.extend(id_and_names(&Vec::from_iter(group.stream())));
                }
                if word(at, 2) == "kinds" && word(at, 1) == "!" {
                    uses.extend(kinds_of_findings(&Vec::from_iter(group.stream())));
                }
                find_uses(group.stream(), uses);
            }
            // The help of commands and options, and lines of their examples.
            TokenTree::Literal(literal) => {
                let text = literal.to_string();
                let lines = text.trim_matches('"').lines().map(str::trim);
                let is_help = |line: &&str| line.starts_with("help-") && (text.contains('\n') || word(at, 1) == "=");
                uses.extend(lines.filter(is_help).map(|id| (id.to_owned(), Vec::new())));
            }
            _ => {}
        }
    }
}

/// Each row begins with `NAME(values):`.
fn kinds_of_findings(rows: &[TokenTree]) -> Vec<(String, Vec<String>)> {
    let rows = rows.split(|token| matches!(token, TokenTree::Punct(mark) if mark.as_char() == ';'));
    let kind = |row: &[TokenTree]| match row {
        [TokenTree::Ident(name), TokenTree::Group(values), ..] => {
            let values = values.stream().into_iter().map(|token| token.to_string()).filter(|token| token != ",");
            Some((format!("finding-{}", name.to_string().to_lowercase().replace('_', "-")), values.collect()))
        }
        _ => None,
    };
    rows.filter_map(kind).collect()
}

fn id_and_names(arguments: &[TokenTree]) -> Option<(String, Vec<String>)> {
    let arguments = arguments.split(|token| matches!(token, TokenTree::Punct(mark) if mark.as_char() == ','));
    let mut first_tokens = arguments.filter_map(|argument| Some(argument.first()?.to_string()));
    let id = first_tokens.find(|token| token.starts_with('"'))?;
    Some((id.trim_matches('"').to_owned(), first_tokens.collect()))
}

fn message_uses() -> Vec<(String, Vec<String>)> {
    let mut uses = Vec::new();
    for (path, text) in texts() {
        let is_ours =
            path.ends_with(".rs") && path != "lib/text/src/lib.rs" && path != "lib/messages/tests/catalogue.rs";
        if is_ours && ["text!(", "say!(", "Phrase(", "help-", "kinds! {"].iter().any(|it| text.contains(it)) {
            find_uses(text.parse().unwrap(), &mut uses);
        }
    }
    uses
}

#[test]
fn both_languages_have_the_same_messages() {
    let [english, portuguese] = LANGUAGES.map(|(_, folder)| BTreeSet::from_iter(load_messages(folder).into_keys()));
    let is_lone = |id: &&String| !IN_ONE_LANGUAGE.iter().any(|suffix| id.ends_with(suffix));
    let lone = Vec::from_iter(english.symmetric_difference(&portuguese).filter(is_lone).cloned());
    assert_none("a message in one language only", &lone);
}

#[test]
fn code_and_catalogue_agree_on_message_ids_and_values() {
    let (uses, mut found) = (message_uses(), Vec::new());
    let of_codes = code::ALL.iter().flat_map(|(_, id)| OF_ANY_CODE.map(|suffix| format!("{id}{suffix}")));
    let mut used = BTreeSet::from_iter(uses.iter().map(|(id, _)| id.clone()).chain(of_codes));
    used.extend(uses.iter().filter(|(id, _)| id.starts_with("finding-")).map(|(id, _)| format!("{id}.fix")));
    for (lang, folder) in LANGUAGES {
        let messages = load_messages(folder);
        used.extend(messages.values().flatten().cloned());
        for (id, names) in &uses {
            // Wording it finds a message in the wrong file too, and an unknown function.
            let values = names.iter().map(|name| (name.clone().into(), Text::Literal("7".to_owned()))).collect();
            let is_worded = lang.translate(&Text::Message { id: id.clone().into(), values }).is_some();
            let mut needed = messages.get(id).into_iter().flatten().filter_map(|it| it.strip_prefix('$'));
            if !is_worded || !needed.all(|name| names.iter().any(|given| given == name)) {
                found.push(format!("{folder}: {id} is missing, or needs other values than {names:?}"));
            }
        }
    }
    found
        .extend(load_messages("en").into_keys().filter(|id| !used.contains(id)).map(|id| format!("nothing uses {id}")));
    assert_none("the catalogue and the code differ", &found);
}
