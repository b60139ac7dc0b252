//! Reads the XML that S3 answers with. No element that is read here has attributes or contains one of its own name.

/// The content of each element of this name, at any depth.
pub(super) fn elements<'a>(mut xml: &'a str, name: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    let (open, close) = (format!("<{name}>"), format!("</{name}>"));
    std::iter::from_fn(move || {
        let (content, rest) = xml.split_once(&open)?.1.split_once(&close)?;
        xml = rest;
        Some(content)
    })
}

/// The text of the first element of this name.
pub(super) fn text(xml: &str, name: &str) -> Option<String> {
    let mut pieces = elements(xml, name).next()?.split('&');
    let mut text = pieces.next()?.to_owned();
    for piece in pieces {
        let (entity, rest) = piece.split_once(';')?;
        text.push(character(entity)?);
        text.push_str(rest);
    }
    Some(text)
}

/// The same as a number.
pub(super) fn number(xml: &str, name: &str) -> Option<u32> {
    text(xml, name)?.trim().parse().ok()
}

/// The same for a message: short, and without what a terminal would act on.
pub(super) fn label(xml: &str, name: &str) -> Option<String> {
    const CHARACTERS_MAX: usize = 80;
    let label: String = text(xml, name)?.trim().chars().filter(|one| !one.is_control()).take(CHARACTERS_MAX).collect();
    (!label.is_empty()).then_some(label)
}

fn character(entity: &str) -> Option<char> {
    match entity {
        "amp" => Some('&'),
        "lt" => Some('<'),
        "gt" => Some('>'),
        "quot" => Some('"'),
        "apos" => Some('\''),
        _ => char::from_u32(match entity.strip_prefix("#x") {
            Some(digits) => u32::from_str_radix(digits, 16).ok()?,
            None => entity.strip_prefix('#')?.parse().ok()?,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn elements_are_found_by_their_whole_name_and_entities_are_read() {
        let xml = "<R><KeyMarker>no</KeyMarker><Key>a&amp;b&#39;&#xe7;</Key><Key>c</Key><ID>\u{1b}x\n</ID><Key>open";
        assert_eq!(elements(xml, "Key").count(), 2);
        assert_eq!(text(xml, "Key").as_deref(), Some("a&b'ç"));
        assert_eq!(label(xml, "ID").as_deref(), Some("x"));
        assert_eq!((text("<Key>&#xffffffff;</Key>", "Key"), number(xml, "Days")), (None, None));
    }
}
