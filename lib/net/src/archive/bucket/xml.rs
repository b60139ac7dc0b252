//! Extracts elements from the XML responses of S3.

use quick_xml::escape::unescape;
use quick_xml::events::Event;
use std::borrow::Cow;

/// Yields the content of each element `name`, at any depth. `xml` may be a fragment, or a message that quotes a response.
pub(super) fn elements<'a>(xml: &'a str, name: &'a str) -> impl Iterator<Item = Cow<'a, str>> {
    let mut reader = quick_xml::Reader::from_str(xml);
    let config = reader.config_mut();
    (config.allow_dangling_amp, config.allow_unmatched_ends, config.check_end_names) = (true, true, false);
    std::iter::from_fn(move || {
        loop {
            match reader.read_event().ok()? {
                Event::Start(start) if start.local_name().as_ref() == name => {
                    return Some(reader.read_text(start.name()).ok()?.into_inner());
                }
                Event::Eof => return None,
                _ => {}
            }
        }
    })
}

/// The text of the first element of this name.
pub(super) fn element_text(xml: &str, name: &str) -> Option<String> {
    let content = elements(xml, name).next()?;
    unescape(&content).ok().map(Cow::into_owned)
}

/// Parses the text of the first element `name` as a number.
pub(super) fn element_number(xml: &str, name: &str) -> Option<u32> {
    element_text(xml, name)?.trim().parse().ok()
}

/// Returns the text of the first element `name` for display: truncated, and without control characters.
pub(super) fn display_text(xml: &str, name: &str) -> Option<String> {
    const CHARACTERS_MAX: usize = 80;
    let label: String =
        element_text(xml, name)?.trim().chars().filter(|one| !one.is_control()).take(CHARACTERS_MAX).collect();
    (!label.is_empty()).then_some(label)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn xml_element_is_found_despite_attributes_or_surrounding_text() {
        let message =
            r#"GET /?a=1&b=2 failed: <?xml version="1.0"?><Error><Code xmlns="s3">AccessDenied</Code></Error>"#;
        assert_eq!(display_text(message, "Code").as_deref(), Some("AccessDenied"));
    }

    #[test]
    fn elements_are_found_by_their_whole_name_and_entities_are_read() {
        let xml = "<R><KeyMarker>no</KeyMarker><Key>a&amp;b&#39;&#xe7;</Key><Key>c</Key><ID>\u{1b}x\n</ID><Key>open";
        assert_eq!(elements(xml, "Key").count(), 2);
        assert_eq!(element_text(xml, "Key").as_deref(), Some("a&b'ç"));
        assert_eq!(display_text(xml, "ID").as_deref(), Some("x"));
        assert_eq!((element_text("<Key>&#xffffffff;</Key>", "Key"), element_number(xml, "Days")), (None, None));
    }
}
