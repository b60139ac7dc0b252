//! The text of a cell that holds HTML.

use super::entities;
use super::packed::{PICTURE, Reading, add_cell_border, lines};

const BREAKING_TAGS: &str = "p br div li tr ul ol table h1 h2 h3 h4 h5 h6";
/// Tags that are dropped. Others stay: striking a word out changes a text's meaning, and "<limite>" may not be a tag at all.
const SILENT_TAGS: &str = "b i u em strong span font tbody thead html body";
/// The full reading also drops these, which Word and web editors write.
const EDITOR_TAGS: &str = "!doctype meta link o:p col colgroup tfoot";
/// The beginning and the end of each part that a browser does not show.
const UNSHOWN: [(&str, &str); 3] = [("!--", "-->"), ("head>", "</head>"), ("style", "</style>")];

/// Returns the plain text. A cell without HTML stays as it is.
pub(super) fn text(cell: &str, reading: Reading) -> String {
    if !["</", "<br", "<BR", "<p>"].iter().any(|mark| cell.contains(mark)) {
        return cell.to_owned();
    }
    let shown = if reading == Reading::Full { without_unshown(cell) } else { cell.to_owned() };
    let (mut pieces, mut layout) = (shown.split('<'), Layout::default());
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (tag, rest) = piece.split_once('>').unwrap_or_default();
        if reading == Reading::Full && layout.follow(&tag.to_ascii_lowercase(), &mut plain) {
            plain += if layout.awaits_text { rest.trim_start() } else { rest };
            layout.awaits_text &= rest.trim().is_empty();
            continue;
        }
        plain.extend(match piece {
            _ if is_among(BREAKING_TAGS, tag) => ["\n", rest],
            _ if is_among("td th", tag) => [" ", rest],
            _ if is_among(SILENT_TAGS, tag) => ["", rest],
            _ => ["<", piece],
        });
    }
    lines(entities::decode_basic(&plain).lines().map(|line| line.trim().to_owned()))
}

fn is_among(names: &str, tag: &str) -> bool {
    let name = tag.trim_start_matches('/').split([' ', '/']).next().unwrap_or_default();
    names.split(' ').any(|known| known.eq_ignore_ascii_case(name))
}

/// Removes comments, the head and style sheets. One that never ends stays, so that it swallows no text.
fn without_unshown(cell: &str) -> String {
    UNSHOWN.iter().fold(cell.to_owned(), |html, (begin, end)| {
        let (begin, lower) = (format!("<{begin}"), html.to_ascii_lowercase());
        let (mut shown, mut at) = (String::new(), 0);
        while let Some(from) = lower[at..].find(&begin).map(|found| at + found)
            && let Some(length) = lower[from..].find(end)
        {
            shown += &html[at..from];
            at = from + length + end.len();
        }
        shown + &html[at..]
    })
}

/// The lists and the row of a table that the reader is in.
#[derive(Default)]
struct Layout {
    /// For each open list, the number of its next item if it is numbered.
    lists: Vec<Option<u32>>,
    /// Where the row's first cell begins in the text.
    row_start: Option<usize>,
    /// An item or a cell has begun and has no text yet, so a paragraph begins no new line.
    awaits_text: bool,
}

impl Layout {
    /// Follows a tag in lower case. Returns `false` if the full reading treats that tag as the first reading does.
    fn follow(&mut self, tag: &str, plain: &mut String) -> bool {
        match tag.split([' ', '\r', '\n']).next().unwrap_or_default() {
            "ol" => self.lists.push(Some(start_of(tag).unwrap_or(1))),
            "ul" => self.lists.push(None),
            "/ol" | "/ul" => _ = self.lists.pop(),
            "tr" | "/tr" | "/table" => self.row_start = None,
            "li" if let Some(Some(next)) = self.lists.last_mut() => {
                *plain += &format!("\n{next}. ");
                (*next, self.awaits_text) = (next.saturating_add(1), true);
                return true;
            }
            "td" | "th" => {
                match self.row_start {
                    Some(start) => add_cell_border(plain, start),
                    None => self.row_start = Some(plain.len()),
                }
                self.awaits_text = true;
                return true;
            }
            "img" if tag.contains("data:") => {
                *plain += PICTURE;
                return true;
            }
            _ if is_among(EDITOR_TAGS, tag) => return true,
            _ if self.awaits_text && (is_among("p div", tag) || is_among(SILENT_TAGS, tag)) => return true,
            _ => {}
        }
        self.awaits_text = false;
        false
    }
}

/// Returns the attribute `start` of a numbered list.
fn start_of(tag: &str) -> Option<u32> {
    tag.split_once("start=")?.1.split(['"', '\'', ' ']).find(|part| !part.is_empty())?.parse().ok()
}
