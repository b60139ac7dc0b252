//! Makes each link and form of a page carry the page's unit, so that two tabs can work in two units.
//!
//! ```text
//! <a href="/paciente?id=7">   ─►   <a href="/paciente?id=7&amp;unidade=centro">
//! <form>…</form>              ─►   <form>…<input type="hidden" name="unidade" value="centro"></form>
//! ```
//! This happens to the finished page, because a template that forgot the unit would work until somebody opens a second tab.
//! Templates escape `"` and `<` in all that people type, so only the templates' own markup matches here.
//! A link or form that names a unit keeps it.

/// The attributes that hold an address. `action` also matches `formaction`.
const LINK_ATTRIBUTES: [&str; 3] = ["href=\"", "src=\"", "action=\""];
/// The extensions of static files, which are the same in every unit.
const FILE_ENDINGS: [&str; 4] = [".css", ".js", ".svg", ".crt"];

/// `slug` has only letters, digits and hyphens, so it needs no escaping.
pub(crate) fn add_unit_to_page(page: String, slug: &str) -> String {
    if slug.is_empty() {
        return page;
    }
    let page = LINK_ATTRIBUTES.iter().fold(page, |page, attribute| add_unit_to_attribute(&page, attribute, slug));
    add_unit_to_forms(&page, slug)
}

/// Adds the unit to the URL of a redirect.
pub(crate) fn add_unit_to_url(address: &str, slug: &str) -> String {
    with_unit(address, "&", slug)
}

fn add_unit_to_attribute(page: &str, attribute: &str, slug: &str) -> String {
    let mut parts = page.split(attribute);
    let mut rewritten = String::with_capacity(page.len());
    rewritten.extend(parts.next());
    for part in parts {
        let (address, rest) = part.split_at(part.find('"').unwrap_or(0));
        rewritten.extend([attribute, &with_unit(address, "&amp;", slug), rest]);
    }
    rewritten
}

/// Adds a hidden field to each form. A form may lack an `action`, and browsers drop the query from a `GET` form's `action`.
fn add_unit_to_forms(page: &str, slug: &str) -> String {
    let field = format!(r#"<input type="hidden" name="unidade" value="{slug}">"#);
    let mut rewritten = String::with_capacity(page.len());
    for part in page.split_inclusive("</form>") {
        match part.strip_suffix("</form>") {
            Some(form) if !form.contains(r#"name="unidade""#) => rewritten.extend([form, &field, "</form>"]),
            _ => rewritten.push_str(part),
        }
    }
    rewritten
}

fn with_unit(address: &str, ampersand: &str, slug: &str) -> String {
    // In an escaped address, `&#38;` stands for `&` and begins no fragment.
    let fragment_at = address.match_indices('#').map(|(at, _)| at).find(|at| !address[..*at].ends_with('&'));
    let (target, fragment) = address.split_at(fragment_at.unwrap_or(address.len()));
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let is_own_page = path.starts_with('/')
        && !path.starts_with("//")
        && path != "/"
        && !path.starts_with(crate::help::ROOT)
        && !FILE_ENDINGS.iter().any(|ending| path.ends_with(ending));
    let names_unit = query.split(['&', ';']).any(|pair| pair.starts_with("unidade="));
    if slug.is_empty() || !is_own_page || names_unit {
        return address.to_owned();
    }
    let separator = if query.is_empty() { "" } else { ampersand };
    format!("{path}?{query}{separator}unidade={slug}{fragment}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_and_forms_get_the_unit_once() {
        let cases = [
            (r#"<a href="/agenda">"#, r#"<a href="/agenda?unidade=sul">"#),
            (r#"<img src="/i?a=1&#38;b=2">"#, r#"<img src="/i?a=1&#38;b=2&amp;unidade=sul">"#),
            (r##"<a href="/p?#fim">"##, r##"<a href="/p?unidade=sul#fim">"##),
            ("<form></form>.", r#"<form><input type="hidden" name="unidade" value="sul"></form>."#),
        ];
        for (page, expected) in cases {
            assert_eq!(add_unit_to_page(page.to_owned(), "sul"), expected);
            assert_eq!(add_unit_to_page(expected.to_owned(), "norte"), expected);
        }
        assert_eq!(add_unit_to_url("/agenda?dia=2026-12-22", "sul"), "/agenda?dia=2026-12-22&unidade=sul");
    }

    #[test]
    fn unit_is_not_added_to_assets_external_links_or_typed_text() {
        let page = r#"<link href="/style.css"><a href="/"><a href="tel:1"><a href="//outro"> href=&#34;/x&#34;"#;
        assert_eq!(add_unit_to_page(page.to_owned(), "sul"), page);
    }
}
