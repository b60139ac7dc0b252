//! The text of a cell that holds HTML.

use super::entities;
use super::layout::{ListMarker, TableGrid};
use super::plain::{PICTURE, TextVersion, join_lines};

const BREAKING_TAGS: &str = "p br div li tr ul ol table h1 h2 h3 h4 h5 h6";
/// Tags that are dropped. Others stay: striking a word out changes a text's meaning, and "<limite>" may not be a tag at all.
const SILENT_TAGS: &str = "b i u em strong span font tbody thead html body";
/// The full text also drops these, which Word and web editors write.
const EDITOR_TAGS: &str = "!doctype meta link o:p ![if ![endif] figure col colgroup tfoot";
/// The beginning and the end of each part that a browser does not show.
const HIDDEN_PARTS: [(&str, &str); 3] = [("!--", "-->"), ("head>", "</head>"), ("style", "</style>")];

/// Returns the plain text. A cell without HTML stays as it is.
pub(crate) fn html_to_text(cell: &str, version: TextVersion) -> String {
    if !["</", "<br", "<BR", "<p>"].iter().any(|mark| cell.contains(mark)) {
        return cell.to_owned();
    }
    let shown = if version == TextVersion::Full { strip_hidden(cell) } else { cell.to_owned() };
    let mut pieces = shown.split('<');
    let mut layout = HtmlLayout { is_file: cell.len() > crate::DOCUMENT_BYTES_MAX, ..HtmlLayout::default() };
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (tag, rest) = piece.split_once('>').unwrap_or_default();
        if version == TextVersion::Full && layout.apply_layout_tag(&tag.to_ascii_lowercase(), &mut plain) {
            plain += if layout.awaits_text { rest.trim_start() } else { rest };
            layout.awaits_text &= rest.trim().is_empty();
            continue;
        }
        plain.extend(match piece {
            _ if is_tag_among(BREAKING_TAGS, tag) => ["\n", rest],
            _ if is_tag_among("td th", tag) => [" ", rest],
            _ if is_tag_among(SILENT_TAGS, tag) => ["", rest],
            _ => ["<", piece],
        });
    }
    layout.grid.end_row(&mut plain);
    // The source's own indentation shows nothing. Blanks that were typed may put a title above its column.
    if version == TextVersion::Full {
        plain = Vec::from_iter(plain.lines().map(str::trim_ascii_start)).join("\n");
    }
    let typed = entities::decode_basic_entities(&plain);
    let has_columns = version == TextVersion::Full && typed.lines().any(|line| line.trim().contains("   "));
    join_lines(typed.lines().map(|line| if has_columns { line.trim_end() } else { line.trim() }.to_owned()))
}

fn is_tag_among(names: &str, tag: &str) -> bool {
    let name = tag.trim_start_matches('/').split([' ', '/']).next().unwrap_or_default();
    names.split(' ').any(|known| known.eq_ignore_ascii_case(name))
}

/// Removes comments, the head and style sheets. One that never ends stays, so that it swallows no text.
pub(super) fn strip_hidden(cell: &str) -> String {
    HIDDEN_PARTS.iter().fold(cell.to_owned(), |html, (begin, end)| {
        let begin = format!("<{begin}");
        let lower = html.to_ascii_lowercase();
        let mut visible_html = String::new();
        let mut at = 0;
        while let Some(from) = lower[at..].find(&begin).map(|found| at + found)
            && let Some(length) = lower[from..].find(end)
        {
            visible_html += &html[at..from];
            at = from + length + end.len();
            // Word hides a drawing in a comment, and usually adds a plain picture for other browsers.
            let has_plain_one =
                ["<![if !vml]", "<!--[if !vml]"].iter().any(|it| lower[at..].trim_start().starts_with(it));
            if lower[from..at].contains("<v:imagedata") && !has_plain_one {
                visible_html += "<v:imagedata>";
            }
        }
        visible_html + &html[at..]
    })
}

/// The lists and the table that the reader is in.
#[derive(Default)]
struct HtmlLayout {
    lists: Vec<OpenList>,
    grid: TableGrid,
    /// An item has its marker and no text yet, so a paragraph begins no new line.
    awaits_text: bool,
    /// The note is too large for a record. It becomes a file, which keeps its pictures and the bytes of its legacy text.
    is_file: bool,
}

struct OpenList {
    marker: ListMarker,
    /// The next number at each indent. Quill nests items by their class, within one list.
    numbers: Vec<u32>,
}

impl HtmlLayout {
    /// Follows a tag in lower case. Returns `false` if the full text and the legacy text treat that tag alike.
    fn apply_layout_tag(&mut self, tag: &str, plain: &mut String) -> bool {
        match tag.split([' ', '\r', '\n']).next().unwrap_or_default() {
            "ol" | "ul" => self.lists.push(OpenList::new(tag)),
            "/ol" | "/ul" => _ = self.lists.pop(),
            "table" | "/table" => std::mem::take(&mut self.grid).end_row(plain),
            "/tr" => self.grid.end_row(plain),
            "tr" => {
                self.grid.end_row(plain);
                self.grid.begin_row();
            }
            "td" | "th" => {
                let [rows, columns] = ["rowspan=", "colspan="].map(|name| numeric_attribute(name, tag).unwrap_or(1));
                self.grid.begin_cell(plain, rows, columns);
            }
            "br" | "br/" => self.grid.end_line(plain),
            "li" if let [outer @ .., list] = &mut self.lists[..] => {
                let start = list.next_item(tag, outer.len());
                plain.extend(["\n", start.trim_start_matches(|sign| self.is_file && "• ".contains(sign))]);
                self.awaits_text = true;
                return true;
            }
            name if name == "v:imagedata" || (name == "img" && tag.contains("data:") && !self.is_file) => {
                *plain += PICTURE;
                return true;
            }
            _ if is_tag_among(EDITOR_TAGS, tag) => return true,
            _ if self.awaits_text && (is_tag_among("p div", tag) || is_tag_among(SILENT_TAGS, tag)) => return true,
            _ => {}
        }
        self.awaits_text = false;
        false
    }
}

impl OpenList {
    fn new(tag: &str) -> Self {
        let marker =
            marker_of(tag).unwrap_or(if tag.starts_with("ul") { ListMarker::Bullet } else { ListMarker::Number });
        Self { marker, numbers: vec![numeric_attribute("start=", tag).unwrap_or(1)] }
    }

    /// Counts an item, and returns the beginning of its line.
    fn next_item(&mut self, tag: &str, depth: usize) -> String {
        let indent = numeric_attribute("ql-indent-", tag).unwrap_or(0).min(9) as usize;
        let marker = marker_of(tag).unwrap_or(match self.marker {
            ListMarker::Number => [ListMarker::Number, ListMarker::Letter, ListMarker::Roman][indent % 3],
            other => other,
        });
        self.numbers.resize(indent + 1, 1);
        let number = numeric_attribute(" value=", tag).unwrap_or(self.numbers[indent]);
        let is_counted = !matches!(marker, ListMarker::None | ListMarker::Bullet | ListMarker::Box { .. });
        self.numbers[indent] = number.saturating_add(is_counted.into());
        marker.item_prefix(number, depth + indent)
    }
}

/// Returns the marker that the attributes of a list or of an item ask for. Each editor has its own.
fn marker_of(tag: &str) -> Option<ListMarker> {
    let tag = tag.replace(['"', '\''], "").replace(": ", ":");
    let rules: [(&[&str], ListMarker); 7] = [
        (&["unchecked", "checked=false"], ListMarker::Box { is_ticked: false }),
        (&["checked"], ListMarker::Box { is_ticked: true }),
        (&["checklist"], ListMarker::Box { is_ticked: false }),
        (&["data-list=bullet"], ListMarker::Bullet),
        (&["list-style-type:none"], ListMarker::None),
        (&[" type=a", "-alpha", "-latin"], ListMarker::Letter),
        (&[" type=i", "-roman"], ListMarker::Roman),
    ];
    rules.into_iter().find(|(marks, _)| marks.iter().any(|mark| tag.contains(mark))).map(|(_, marker)| marker)
}

/// Returns the number that follows `name` in a tag, with or without quotes.
fn numeric_attribute(name: &str, tag: &str) -> Option<u32> {
    let (_, after_name) = tag.split_once(name)?;
    let value = after_name.trim_start_matches(['"', '\'']);
    value.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok()
}
