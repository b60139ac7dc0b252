//! One Markdown page as HTML. The caller decides where its links lead.

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, html};
use std::collections::BTreeMap;

/// Renders `markdown`, with `id_prefix` before each heading's id. A link or image for which `address` returns `None` becomes text.
pub(crate) fn markdown_to_html(markdown: &str, id_prefix: &str, address: &dyn Fn(&str) -> Option<String>) -> String {
    let events = Vec::from_iter(Parser::new_ext(markdown, Options::ENABLE_TABLES));
    let (mut kept, mut open_links, mut uses) = (Vec::new(), Vec::new(), BTreeMap::new());
    for (at, mut event) in events.iter().cloned().enumerate() {
        match &mut event {
            Event::Start(Tag::Heading { id, .. }) => {
                let anchor = unique_anchor(&heading_text(events[at..].iter().cloned()), &mut uses);
                *id = Some(format!("{id_prefix}{anchor}").into());
            }
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                let target = address(dest_url);
                open_links.push(target.is_some());
                let Some(target) = target else { continue };
                *dest_url = target.into();
            }
            Event::End(TagEnd::Link | TagEnd::Image) if open_links.pop() == Some(false) => continue,
            // A placeholder such as <name> must stay visible.
            Event::Html(text) | Event::InlineHtml(text) => event = Event::Text(text.clone()),
            _ => {}
        }
        kept.push(event);
    }
    to_html(kept)
}

/// A heading and the plain text up to the next one.
pub(crate) struct Section {
    pub(crate) heading: String,
    pub(crate) anchor: String,
    /// One line for each line of prose, item of a list and row of a table.
    pub(crate) text: String,
}

pub(crate) fn split_sections(markdown: &str) -> Vec<Section> {
    let mut events = Parser::new_ext(markdown, Options::ENABLE_TABLES);
    let (mut sections, mut uses) = (Vec::new(), BTreeMap::new());
    while let Some(event) = events.next() {
        let piece = match &event {
            Event::Start(Tag::Heading { .. }) => {
                let heading = heading_text(&mut events);
                sections.push(Section { anchor: unique_anchor(&heading, &mut uses), heading, text: String::new() });
                continue;
            }
            Event::Text(text) if matches!(&**text, "In English" | "Em português") => continue,
            Event::Text(text) | Event::Code(text) => text,
            Event::End(TagEnd::TableCell) => " ",
            Event::SoftBreak
            | Event::Start(Tag::Paragraph | Tag::Item | Tag::TableHead | Tag::TableRow | Tag::CodeBlock(_)) => "\n",
            _ => continue,
        };
        if let Some(section) = sections.last_mut() {
            section.text.push_str(piece);
        }
    }
    sections
}

/// The first heading, escaped for HTML.
pub(crate) fn page_title(markdown: &str) -> String {
    to_html(vec![Event::Text(heading_text(Parser::new(markdown)).into())])
}

/// The target of each link, in order.
pub(crate) fn link_targets(markdown: &str) -> Vec<String> {
    let target = |event| match event {
        Event::Start(Tag::Link { dest_url, .. }) => Some(dest_url.into_string()),
        _ => None,
    };
    Parser::new(markdown).filter_map(target).collect()
}

fn to_html(events: Vec<Event<'_>>) -> String {
    let mut out = String::new();
    html::push_html(&mut out, events.into_iter());
    out
}

fn heading_text<'a>(events: impl Iterator<Item = Event<'a>>) -> String {
    let mut heading = String::new();
    for event in events.take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_)))) {
        if let Event::Text(text) | Event::Code(text) = event {
            heading.push_str(&text);
        }
    }
    heading
}

fn unique_anchor(heading: &str, uses: &mut BTreeMap<String, u32>) -> String {
    let anchor = github_anchor(heading);
    let earlier = *uses.entry(anchor.clone()).and_modify(|count| *count += 1).or_insert(0);
    if earlier == 0 { anchor } else { format!("{anchor}-{earlier}") }
}

/// GitHub's rule, so that the same link works in the repository.
fn github_anchor(heading: &str) -> String {
    heading.to_lowercase().replace(' ', "-").replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "")
}
