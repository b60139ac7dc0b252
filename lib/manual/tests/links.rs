//! Follows every link of the exported manual.
#![allow(clippy::unwrap_used)]

use plantao_manual::{export_site, read_sources, resolve_link};

fn percent_decoded(link: &str) -> String {
    let mut pieces = link.split('%');
    let mut bytes = Vec::from(pieces.next().unwrap_or_default());
    for piece in pieces {
        bytes.push(u8::from_str_radix(&piece[..2], 16).expect("two hex digits follow a percent sign"));
        bytes.extend(&piece.as_bytes()[2..]);
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[test]
fn exported_links_resolve_and_printable_files_are_self_contained() {
    let site = export_site(&read_sources("../../docs".as_ref()).unwrap()).unwrap();
    let (mut followed, mut broken) = (0, Vec::new());
    for (path, bytes) in site.iter().filter(|(path, _)| path.ends_with(".html")) {
        let html = String::from_utf8_lossy(bytes);
        let links = ["<a href=\"", "<img src=\""].into_iter().flat_map(|start| html.split(start).skip(1));
        for link in links
            .filter_map(|rest| rest.split('"').next())
            .filter(|link| !link.contains("://") && !link.starts_with("data:"))
        {
            let link = percent_decoded(link);
            let (target, anchor) = resolve_link(path, &link).unwrap();
            let has_anchor =
                |page: &[u8]| anchor.is_empty() || String::from_utf8_lossy(page).contains(&format!(" id=\"{anchor}\""));
            if !site.get(&target).is_some_and(|page| has_anchor(page))
                || (path.starts_with("emergenc") && target != *path)
            {
                broken.push(format!("{path}: {link}"));
            }
            followed += 1;
        }
    }
    assert!(followed > 1000, "only {followed} links");
    assert!(broken.is_empty(), "{broken:#?}");
    for printable in ["emergencia.html", "emergency.html"] {
        let html = String::from_utf8_lossy(&site[printable]);
        assert!(html.contains("plantaod restore") && html.contains("<img src=\"data:image/svg+xml,%3C"), "{printable}");
    }
}
