//! The manual for a server, which adds its own frame. Each request renders its page, and the first search builds the index.

use crate::search::{SearchHit, SearchIndex};
use crate::{
    CODES_SOURCE, ENGLISH, ManualFiles, PORTUGUESE, language_of, render, render_body, render_printable, source_text,
};
use std::sync::OnceLock;

/// The pages, their pictures and their search. Paths are those of the static files, such as `equipe/agenda.html`.
pub struct Manual {
    sources: ManualFiles,
    index: OnceLock<SearchIndex>,
}

/// An error code, in Portuguese and as plain text.
pub struct CodeExplanation<'a> {
    /// The number in `PLT-nnnn`.
    pub number: u32,
    /// What happened.
    pub what: &'a str,
    /// Why it happens.
    pub why: Option<&'a str>,
    /// What to do.
    pub fix: &'a str,
}

/// A page without its frame.
pub struct Page {
    /// The value for the attribute `lang`.
    pub language: &'static str,
    /// The first heading, escaped.
    pub title_html: String,
    /// The content, which has no script and no style sheet.
    pub body_html: String,
}

impl Manual {
    /// Adds [`CODES_PAGE`](crate::CODES_PAGE) to the sources.
    pub fn new(mut sources: ManualFiles, codes: &[CodeExplanation<'_>]) -> Self {
        let mut page =
            "# Códigos de erro\n\nInforme o código quando falar com a TI. Os comandos citados são para ela.\n"
                .to_owned();
        for code in codes {
            page += &format!("\n## PLT-{}\n\n", code.number);
            let parts =
                [("O que houve", code.what), ("Por quê", code.why.unwrap_or_default()), ("O que fazer", code.fix)];
            for (label, words) in parts.into_iter().filter(|(_, words)| !words.is_empty()) {
                page += &format!("- **{label}:** {}\n", escape_markdown(words));
            }
        }
        sources.insert(CODES_SOURCE.into(), page.into_bytes().into());
        Self { sources, index: OnceLock::new() }
    }

    /// The page at `path`, or the contents for an empty path. Its links start with `root`.
    pub fn page(&self, root: &str, path: &str) -> Option<Page> {
        if let Some(language) = [PORTUGUESE, ENGLISH].iter().find(|language| language.printable == path) {
            let body_html =
                render_printable(&self.sources, language, &|diagram| Some(format!("{root}{diagram}"))).ok()?;
            return Some(Page { language: language.tag, title_html: language.emergency.into(), body_html });
        }
        let path: String =
            if path.is_empty() { PORTUGUESE.contents.into() } else { format!("{}.md", path.strip_suffix(".html")?) };
        let markdown = source_text(&self.sources, &path).ok()?;
        Some(Page {
            language: language_of(&path).tag,
            title_html: render::page_title(markdown),
            body_html: render_body(&self.sources, &path, markdown, root),
        })
    }

    /// The sections that answer `query`, best first.
    pub fn search(&self, query: &str) -> Vec<SearchHit> {
        self.index.get_or_init(|| SearchIndex::new(&self.sources)).search(query)
    }
}

/// Escapes Markdown syntax except backticks, which explanations use for commands.
fn escape_markdown(text: &str) -> String {
    let mut escaped = String::new();
    let mut is_code = false;
    for letter in text.chars() {
        if letter == '`' {
            is_code = !is_code;
        } else if letter.is_ascii_punctuation() && !is_code {
            escaped.push('\\');
        }
        escaped.push(letter);
    }
    escaped
}
