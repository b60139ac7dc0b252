//! Streams one XML member of a workbook as elements and texts. Namespace prefixes are stripped from names.

use crate::fault::Fault;
use quick_xml::escape::{resolve_predefined_entity, unescape};
use quick_xml::events::{BytesStart, Event};
use std::io::{BufReader, Read, Seek};
use std::ops::ControlFlow;
use zip::ZipArchive;

pub(super) enum Node<'a> {
    Open(&'a str, Element<'a>),
    Close(&'a str),
    Text(&'a str),
}

pub(super) struct Element<'a> {
    start_tag: &'a BytesStart<'a>,
}

impl Element<'_> {
    pub(super) fn attribute(&self, name: &str) -> Option<String> {
        let mut attributes = self.start_tag.attributes();
        let found =
            attributes.with_checks(false).map_while(Result::ok).find(|it| it.key.local_name().as_ref() == name)?;
        Some(unescape(&found.value).ok()?.into_owned())
    }

    pub(super) fn number_attribute(&self, name: &str) -> Option<u32> {
        self.attribute(name)?.parse().ok()
    }
}

/// Visits all nodes of a member.
pub(super) fn read_member(
    archive: &mut ZipArchive<impl Read + Seek>,
    member: &str,
    mut visit: impl FnMut(Node<'_>),
) -> Result<(), Fault> {
    visit_member(archive, member, &mut |node| {
        visit(node);
        ControlFlow::Continue(())
    })
}

/// Visits nothing if the archive lacks the member.
pub(super) fn visit_member(
    archive: &mut ZipArchive<impl Read + Seek>,
    member: &str,
    visit: &mut dyn FnMut(Node<'_>) -> ControlFlow<()>,
) -> Result<(), Fault> {
    let Some(index) = archive.index_for_name(member) else { return Ok(()) };
    visit_nodes(&mut archive.by_index(index).map_err(|_| Fault::Damaged)?, visit)
}

fn visit_nodes(member: &mut dyn Read, visit: &mut dyn FnMut(Node<'_>) -> ControlFlow<()>) -> Result<(), Fault> {
    let mut reader = quick_xml::Reader::from_reader(BufReader::new(member));
    let mut buffer = Vec::new();
    // The check of end tags would keep every open element in memory.
    let config = reader.config_mut();
    (config.check_end_names, config.expand_empty_elements) = (false, true);
    loop {
        buffer.clear();
        let flow = match reader.read_event_into(&mut buffer).map_err(|_| Fault::Damaged)? {
            Event::Eof => return Ok(()),
            Event::Start(start) => visit(Node::Open(start.local_name().as_ref(), Element { start_tag: &start })),
            Event::End(end) => visit(Node::Close(end.local_name().as_ref())),
            Event::Text(text) => visit(Node::Text(&text)),
            Event::CData(text) => visit(Node::Text(&text)),
            Event::GeneralRef(name) => match name.resolve_char_ref().map_err(|_| Fault::Damaged)? {
                Some(letter) => visit(Node::Text(letter.encode_utf8(&mut [0; 4]))),
                None => visit(Node::Text(resolve_predefined_entity(&name).ok_or(Fault::Damaged)?)),
            },
            _ => ControlFlow::Continue(()),
        };
        if flow.is_break() {
            return Ok(());
        }
    }
}
