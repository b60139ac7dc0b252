//! An HTML builder that accepts only constants as markup, and pages that sort items which arrive in any order.

use super::zip_writer::ZipStream;
use std::io;

/// The pages run no script and load nothing from the internet.
const HEAD: &str = r#"<!doctype html>
<html lang="pt-BR">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src 'self' file:">
<style>
body { font: 16px/1.45 system-ui, sans-serif; color: #1b1f23; max-width: 56rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: anywhere }
h1 { font-size: 1.6rem; margin: .5rem 0 0 }
h2 { font-size: 1.1rem; margin: .8rem 0 .2rem; break-after: avoid }
h3 { font-size: 1rem; margin: .4rem 0 .2rem; break-after: avoid }
p, li { margin: .3rem 0 }
a { color: #0b5394 }
header { margin-bottom: 1.2rem }
article { border-top: 1px solid #bbb; padding-bottom: .6rem; break-inside: avoid }
article p { white-space: pre-wrap }
section { border-left: 3px solid #bbb; margin: .6rem 0; padding-left: .8rem }
small { color: #4a5158; font-size: .9em }
img { display: block; max-width: 100%; max-height: 16rem }
table { border-collapse: collapse; width: 100%; font-size: .9em; overflow-wrap: break-word }
th, td { border-bottom: 1px solid #bbb; padding: .3rem .6rem .3rem 0; text-align: left; vertical-align: top }
tr { break-inside: avoid }
@page { margin: 18mm }
@media print { body { font-size: 10.5pt; max-width: none; margin: 0; padding: 0 } nav { display: none } a { color: inherit } }
</style>
"#;

#[derive(Default)]
pub(super) struct Html(String);

impl Html {
    /// Begins the article of an item.
    pub(super) fn article(title: &str) -> Self {
        let mut html = Self::default();
        html.markup("<article>").element("h2", title);
        html
    }

    pub(super) fn table_row(cells: &[impl AsRef<str>]) -> Self {
        let mut html = Self::default();
        html.row("td", cells);
        html
    }

    /// Begins a page. `subtitle` names the patient, because printed sheets get separated.
    pub(super) fn begin_page(title: &str, subtitle: &str) -> Self {
        let mut html = Self::default();
        html.markup(HEAD).element("title", title).markup("<header>").element("h1", title);
        html.element("p", subtitle).markup("</header>\n");
        html
    }

    pub(super) fn markup(&mut self, markup: &'static str) -> &mut Self {
        self.0.push_str(markup);
        self
    }

    /// Appends escaped text, which is also safe in a double-quoted attribute.
    pub(super) fn text(&mut self, text: &str) -> &mut Self {
        html_escape::encode_double_quoted_attribute_to_string(text, &mut self.0);
        self
    }

    pub(super) fn element(&mut self, name: &'static str, text: &str) -> &mut Self {
        self.markup("<").markup(name).markup(">").text(text).markup("</").markup(name).markup(">")
    }

    /// Appends a paragraph, unless the value is empty. `prefix` ends with a space, or is empty.
    pub(super) fn fact(&mut self, prefix: &str, value: &str) -> &mut Self {
        match (prefix, value) {
            (_, "") => self,
            ("", _) => self.element("p", value),
            _ => self.markup("<p>").element("b", prefix).text(value).markup("</p>"),
        }
    }

    pub(super) fn note(&mut self, text: &str) -> &mut Self {
        self.markup("<p>").element("small", text).markup("</p>")
    }

    /// `path` names an entry of the ZIP, and is never a user's text.
    pub(super) fn link(&mut self, path: &str, text: &str) -> &mut Self {
        self.markup("<a href=\"").text(path).markup("\">").text(text).markup("</a>")
    }

    pub(super) fn row(&mut self, cell: &'static str, texts: &[impl AsRef<str>]) -> &mut Self {
        texts.iter().fold(self.markup("<tr>"), |html, text| html.element(cell, text.as_ref())).markup("</tr>\n")
    }

    pub(super) fn append(&mut self, other: &Self) -> &mut Self {
        self.0.push_str(&other.0);
        self
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

/// One topic of the copy: its names, and the limit on its buffered bytes.
pub(super) struct CopyTopic {
    /// The file name, without the extension.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    /// One sentence for the patient.
    pub(super) explanation: &'static str,
    /// The column titles. Empty unless the items are rows of a table.
    pub(super) columns: &'static [&'static str],
    pub(super) bytes_max: usize,
}

/// The pages of one subject. Items are buffered until the end, to be sorted. When they exceed the limit, they become a page of
/// their own, because the alternative is a temporary file with an unencrypted chart.
pub(super) struct Section {
    pub(super) topic: &'static CopyTopic,
    pub(super) paths: Vec<String>,
    /// These sentences say what the section lacks for good, so that a new copy would lack it too.
    pub(super) omissions: Vec<String>,
    buffered_items: Vec<(i64, Html)>,
    bytes: usize,
}

impl Section {
    pub(super) const fn new(topic: &'static CopyTopic) -> Self {
        Self { topic, paths: Vec::new(), omissions: Vec::new(), buffered_items: Vec::new(), bytes: 0 }
    }

    pub(super) fn add(&mut self, at_ms: i64, mut item: Html, subtitle: &str, zip: &mut ZipStream) -> io::Result<()> {
        if self.bytes >= self.topic.bytes_max {
            self.write_page(subtitle, zip)?;
        }
        item.0.shrink_to_fit();
        self.bytes += item.0.len();
        self.buffered_items.push((at_ms, item));
        Ok(())
    }

    /// Writes the buffered items as the next page.
    pub(super) fn write_page(&mut self, subtitle: &str, zip: &mut ZipStream) -> io::Result<()> {
        let CopyTopic { name, title, explanation, columns, .. } = self.topic;
        let (path, title) = match self.paths.len() + 1 {
            1 => (format!("{name}.html"), (*title).to_owned()),
            part => (format!("{name}-{part}.html"), format!("{title}, parte {part}")),
        };
        let mut top = Html::begin_page(&title, subtitle);
        let mut bottom = Html::default();
        let mut items = std::mem::take(&mut self.buffered_items);
        top.markup("<nav>").link("index.html", "Voltar ao início").markup("</nav>\n<main>").element("p", explanation);
        for omission in &self.omissions {
            top.element("p", omission);
        }
        if items.is_empty() {
            top.element("p", "Nada consta.");
        } else if !columns.is_empty() {
            top.markup("<table><thead>").row("th", columns).markup("</thead><tbody>\n");
            bottom.markup("</tbody></table>");
        }
        bottom.markup("</main>\n");
        items.sort_by_key(|(at_ms, _)| *at_ms);
        let parts = std::iter::once(&top).chain(items.iter().map(|(_, item)| item)).chain([&bottom]);
        zip.add_compressed(&path, parts.map(Html::as_bytes))?;
        self.paths.push(path);
        self.bytes = 0;
        Ok(())
    }
}
