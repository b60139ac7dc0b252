//! The manual as HTML, which needs no node or internet (`docs/contributing.md`).
//! [`export_site`] makes static files for the packages. [`Manual`] renders and searches the same pages for a server.

mod render;
mod search;
mod served;
mod terms;

pub use search::{QUERY_CHARS_MAX, SearchHit};
pub use served::{CodeExplanation, Manual, Page};

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

/// The content of files, by their path below the manual's folder.
pub type ManualFiles = BTreeMap<String, Cow<'static, [u8]>>;
/// The manual's files as `embed!` compiles them into a program.
pub type EmbeddedFiles = &'static [(&'static str, &'static [u8])];

include!(concat!(env!("OUT_DIR"), "/embed.rs"));

struct Language {
    tag: &'static str,
    contents: &'static str,
    /// The heading in the contents under which the pages to print are listed.
    emergency: &'static str,
    printable: &'static str,
}

const PORTUGUESE: Language =
    Language { tag: "pt-BR", contents: "SUMARIO.md", emergency: "Emergência", printable: "emergencia.html" };
const ENGLISH: Language =
    Language { tag: "en", contents: "SUMMARY.md", emergency: "Emergency", printable: "emergency.html" };
/// The developers' table of contents. The search skips its pages.
const INTERNALS: &str = "internals.md";
/// Only a [`Manual`] has this page.
const CODES_SOURCE: &str = "codigos.md";
const PORTUGUESE_PATHS: [&str; 6] =
    [PORTUGUESE.contents, CODES_SOURCE, "garantias.md", "equipe/", "operacao/", "operations/alertas/"];

/// Reads every file below `folder`.
pub fn read_sources(folder: &Path) -> io::Result<ManualFiles> {
    let mut files = ManualFiles::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_dir() {
            let below = read_sources(&entry.path())?;
            files.extend(below.into_iter().map(|(path, bytes)| (format!("{name}/{path}"), bytes)));
        } else {
            files.insert(name, fs::read(entry.path())?.into());
        }
    }
    Ok(files)
}

/// Turns each page into HTML, keeps pictures and examples, and adds one printable file for each language.
pub fn export_site(sources: &ManualFiles) -> io::Result<ManualFiles> {
    let mut site = ManualFiles::new();
    for (path, bytes) in sources {
        match path.strip_suffix(".md") {
            Some(stem) => site.insert(format!("{stem}.html"), render_page(sources, path)?.into()),
            None => site.insert(path.clone(), bytes.clone()),
        };
    }
    // The renderer escapes the other characters.
    let embed = |path: &str| {
        Some(format!("data:image/svg+xml,{}", source_text(sources, path).ok()?.replace('%', "%25").replace('#', "%23")))
    };
    site.insert("index.html".into(), render_page(sources, PORTUGUESE.contents)?.into());
    for language in [PORTUGUESE, ENGLISH] {
        let body = render_printable(sources, &language, &embed)?;
        site.insert(language.printable.into(), html_document(&language, language.emergency, &body).into());
    }
    Ok(site)
}

fn render_page(sources: &ManualFiles, path: &str) -> io::Result<Vec<u8>> {
    let language = language_of(path);
    let markdown = source_text(sources, path)?;
    let up = "../".repeat(path.matches('/').count());
    let body = render_body(sources, path, markdown, &up);
    let menu = [("SUMARIO.html", "Sumário"), ("SUMMARY.html", "Contents"), (language.printable, language.emergency)];
    let menu = menu.map(|(file, label)| format!("<a href=\"{up}{file}\">{label}</a>")).concat();
    Ok(html_document(&language, &render::page_title(markdown), &format!("<nav>{menu}</nav><main>{body}</main>")))
}

fn language_of(path: &str) -> Language {
    if PORTUGUESE_PATHS.iter().any(|start| path.starts_with(start)) { PORTUGUESE } else { ENGLISH }
}

/// Each link inside the manual starts with `root`.
fn render_body(sources: &ManualFiles, path: &str, markdown: &str, root: &str) -> String {
    render::markdown_to_html(markdown, "", &|link| {
        if link.contains("://") {
            return Some(link.to_owned());
        }
        let (mut target, anchor) = resolve_link(path, link)?;
        if sources.keys().any(|file| file.starts_with(&format!("{target}/"))) {
            target = Some(format!("{target}/README.md")).filter(|index| sources.contains_key(index))?;
        }
        let separator = if anchor.is_empty() { "" } else { "#" };
        Some(format!("{root}{}{separator}{anchor}", target.replace(".md", ".html")))
    })
}

/// The file links only to itself, so that it works alone on a USB drive. `diagram` gives the address of an SVG file.
fn render_printable(
    sources: &ManualFiles,
    language: &Language,
    diagram: &dyn Fn(&str) -> Option<String>,
) -> io::Result<String> {
    let Language { contents, emergency, .. } = language;
    let part = source_text(sources, contents)?.split("\n## ").find(|part| part.lines().next() == Some(emergency));
    let part = part.ok_or_else(|| io::Error::other(format!("{contents} has no part \"{emergency}\"")))?;
    let pages = render::link_targets(part);
    let address = |from: &str, link: &str| {
        let (target, anchor) = resolve_link(from, link)?;
        if target.ends_with(".svg") {
            return diagram(&target);
        }
        Some(format!("#p{}-{anchor}", pages.iter().position(|page| *page == target)?))
    };
    let mut body = render::markdown_to_html(&format!("# {part}"), "", &|link| address(contents, link));
    for (at, path) in pages.iter().enumerate() {
        let id = format!("p{at}-");
        let article = render::markdown_to_html(source_text(sources, path)?, &id, &|link| address(path, link));
        body += &format!("<article id=\"{id}\">{article}</article>");
    }
    Ok(body)
}

fn html_document(language: &Language, title: &str, body: &str) -> Vec<u8> {
    let tag = language.tag;
    let style = include_str!("style.css");
    format!(
        "<!doctype html><html lang=\"{tag}\"><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <title>{title} · Plantão</title><style>{style}</style>{body}</html>\n"
    )
    .into_bytes()
}

fn source_text<'a>(sources: &'a ManualFiles, path: &str) -> io::Result<&'a str> {
    let text = sources.get(path).and_then(|bytes| str::from_utf8(bytes).ok());
    text.ok_or_else(|| io::Error::other(format!("{path} is missing, or is not UTF-8")))
}

/// The path and anchor of a relative `link` on the page `from`, or `None` if the link leaves the manual.
pub fn resolve_link<'a>(from: &str, link: &'a str) -> Option<(String, &'a str)> {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let mut path = Vec::from_iter(from.split('/'));
    if !file.is_empty() {
        path.pop();
    }
    for step in file.split('/') {
        match step {
            "" | "." => {}
            ".." => _ = path.pop()?,
            name => path.push(name),
        }
    }
    Some((path.join("/"), anchor))
}

/// The page that explains each error code, under an anchor such as `plt-2001`.
pub const CODES_PAGE: &str = "codigos.html";
