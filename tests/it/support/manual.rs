//! Selects the parts of a manual page that a test executes.

/// The sections of `page` under these `##` headings, with their subsections, in the order of `headings`.
///
/// # Panics
/// The page lacks one of the headings.
pub(crate) fn sections(page: &str, headings: &[&str]) -> String {
    let section = |heading: &&str| {
        let found = page.split("\n## ").skip(1).find(|section| section.lines().next() == Some(*heading));
        found.unwrap_or_else(|| panic!("the page has no section “{heading}”"))
    };
    headings.iter().map(section).collect::<Vec<_>>().join("\n")
}
