//! The text of a cell that holds RTF, as desktop programs store their notes.

use crate::fault::Fault;
use encoding_rs::WINDOWS_1252;

/// RTF groups that hold metadata and no document text.
const TABLES: [&str; 6] = ["fonttbl", "colortbl", "stylesheet", "info", "pict", "*"];

/// Returns the plain text, or `None` if the cell is not RTF. Fails if the plain text would say something else.
pub(super) fn text(cell: &str) -> Option<Result<String, Fault>> {
    let (mut rest, mut plain) =
        (cell.strip_prefix("{\\rtf")?.trim_start_matches(|c: char| c.is_ascii_digit()), String::new());
    // `hidden_from` is the depth of the group that is being skipped. After `\u`, one character for older readers follows.
    let (mut depth, mut hidden_from, mut skips) = (1_usize, None, false);
    let (mut has_other_code_page, mut has_other_skip) = (false, false);
    while let Some(next) = rest.chars().next() {
        rest = &rest[next.len_utf8()..];
        let mut is_unicode = false;
        let letter = match next {
            '{' => {
                depth += 1;
                None
            }
            '}' => {
                hidden_from.take_if(|from| *from == depth);
                depth = depth.saturating_sub(1);
                None
            }
            '\r' | '\n' => None,
            '\\' => {
                let (word, number) = control(&mut rest);
                is_unicode = word == "u";
                hidden_from = hidden_from.or(TABLES.contains(&word).then_some(depth));
                has_other_code_page |=
                    matches!(word, "mac" | "pc" | "pca") || (word == "ansicpg" && !matches!(number, Some(0 | 1252)));
                has_other_skip = if word == "uc" { number != Some(1) } else { has_other_skip };
                let misleads = match word {
                    "strike" | "striked" | "deleted" => number != Some(0),
                    "super" => {
                        plain.ends_with(|it: char| it.is_ascii_digit())
                            && rest.starts_with(|it: char| it.is_ascii_digit() || it == '-')
                    }
                    "'" => has_other_code_page && !skips,
                    _ => is_unicode && has_other_skip,
                };
                if misleads && hidden_from.is_none() {
                    return Some(Err(Fault::FormattedText));
                }
                letter_of(word, number)
            }
            other => Some(other),
        };
        if let Some(letter) = letter.filter(|_| hidden_from.is_none())
            && (!std::mem::replace(&mut skips, is_unicode) || is_unicode)
        {
            plain.push(letter);
        }
    }
    Some(Ok(plain.trim().to_owned()))
}

/// Takes a control word with its number, or a control symbol.
fn control<'a>(rest: &mut &'a str) -> (&'a str, Option<i32>) {
    let letters = rest.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(rest.len());
    let (word, after) =
        rest.split_at(if letters == 0 { rest.chars().next().map_or(0, char::len_utf8) } else { letters });
    let (digits, radix) = match word {
        "'" => (after.get(..2).map_or(0, str::len), 16),
        _ if letters == 0 => (0, 10),
        _ => (after.find(|c: char| !c.is_ascii_digit() && c != '-').unwrap_or(after.len()), 10),
    };
    let (number, after) = after.split_at(digits);
    *rest = after.strip_prefix(' ').filter(|_| letters > 0).unwrap_or(after);
    (word, i32::from_str_radix(number, radix).ok())
}

fn letter_of(word: &str, number: Option<i32>) -> Option<char> {
    match word {
        "par" | "line" | "row" | "\n" => Some('\n'),
        "tab" | "cell" | "~" => Some(' '),
        "\\" | "{" | "}" => word.chars().next(),
        "emdash" | "endash" | "_" => Some('-'),
        "'" => WINDOWS_1252.decode(&[u8::try_from(number?).ok()?]).0.chars().next(),
        "u" => char::from_u32(number?.rem_euclid(1 << 16).unsigned_abs()),
        _ => None,
    }
}
