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
    /// Begins a page. `subtitle` names the patient, because printed sheets get separated.
    pub(super) fn begin_page(title: &str, subtitle: &str) -> Self {
        let mut html = Self::default();
        html.push_markup(HEAD).push_element("title", title).push_markup("<header>").push_element("h1", title);
        html.push_element("p", subtitle).push_markup("</header>\n");
        html
    }

    pub(super) fn push_markup(&mut self, markup: &'static str) -> &mut Self {
        self.0.push_str(markup);
        self
    }

    /// Appends escaped text, which is also safe in a double-quoted attribute.
    pub(super) fn push_text(&mut self, text: &str) -> &mut Self {
        html_escape::encode_double_quoted_attribute_to_string(text, &mut self.0);
        self
    }

    pub(super) fn push_element(&mut self, name: &'static str, text: &str) -> &mut Self {
        self.push_markup("<")
            .push_markup(name)
            .push_markup(">")
            .push_text(text)
            .push_markup("</")
            .push_markup(name)
            .push_markup(">")
    }

    /// Appends a paragraph, unless the value is empty. `prefix` ends with a space, or is empty.
    pub(super) fn push_fact(&mut self, prefix: &str, value: &str) -> &mut Self {
        match (prefix, value) {
            (_, "") => self,
            ("", _) => self.push_element("p", value),
            _ => self.push_markup("<p>").push_element("b", prefix).push_text(value).push_markup("</p>"),
        }
    }

    pub(super) fn push_note(&mut self, text: &str) -> &mut Self {
        self.push_markup("<p>").push_element("small", text).push_markup("</p>")
    }

    /// `path` names an entry of the ZIP, and is never a user's text.
    pub(super) fn push_link(&mut self, path: &str, text: &str) -> &mut Self {
        self.push_markup("<a href=\"").push_text(path).push_markup("\">").push_text(text).push_markup("</a>")
    }

    pub(super) fn push_row(&mut self, cell: &'static str, texts: &[impl AsRef<str>]) -> &mut Self {
        texts
            .iter()
            .fold(self.push_markup("<tr>"), |html, text| html.push_element(cell, text.as_ref()))
            .push_markup("</tr>\n")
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
    buffered_items: Vec<(i64, Html)>,
    bytes: usize,
}

impl Section {
    pub(super) const fn new(topic: &'static CopyTopic) -> Self {
        Self { topic, paths: Vec::new(), buffered_items: Vec::new(), bytes: 0 }
    }

    pub(super) fn add_item(
        &mut self,
        at_ms: i64,
        mut item: Html,
        subtitle: &str,
        archive: &mut ZipStream,
    ) -> io::Result<()> {
        if self.bytes >= self.topic.bytes_max {
            self.write_page(subtitle, archive)?;
        }
        item.0.shrink_to_fit();
        self.bytes += item.0.len();
        self.buffered_items.push((at_ms, item));
        Ok(())
    }

    /// Writes the buffered items as the next page.
    pub(super) fn write_page(&mut self, subtitle: &str, archive: &mut ZipStream) -> io::Result<()> {
        let CopyTopic { name, title, explanation, columns, .. } = self.topic;
        let (path, title) = match self.paths.len() + 1 {
            1 => (format!("{name}.html"), (*title).to_owned()),
            part => (format!("{name}-{part}.html"), format!("{title}, parte {part}")),
        };
        let mut top = Html::begin_page(&title, subtitle);
        let mut bottom = Html::default();
        let mut items = std::mem::take(&mut self.buffered_items);
        top.push_markup("<nav>")
            .push_link("index.html", "Voltar ao início")
            .push_markup("</nav>\n<main>")
            .push_element("p", explanation);
        if items.is_empty() {
            top.push_element("p", "Nada consta.");
        } else if !columns.is_empty() {
            top.push_markup("<table><thead>").push_row("th", columns).push_markup("</thead><tbody>\n");
            bottom.push_markup("</tbody></table>");
        }
        bottom.push_markup("</main>\n");
        items.sort_by_key(|(at_ms, _)| *at_ms);
        let parts = std::iter::once(&top).chain(items.iter().map(|(_, item)| item)).chain([&bottom]);
        archive.add_compressed(&path, parts.map(Html::as_bytes))?;
        self.paths.push(path);
        self.bytes = 0;
        Ok(())
    }
}
