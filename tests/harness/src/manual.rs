//! Reads the commands of a manual page, so that a test executes them as they are printed.

/// The sections of `page` under these `##` headings, with their subsections, in the order of `headings`.
///
/// # Panics
/// The page lacks one of the headings.
pub fn sections_under(page: &str, headings: &[&str]) -> String {
    let section = |heading: &&str| {
        let found = page.split("\n## ").skip(1).find(|section| section.lines().next() == Some(*heading));
        found.unwrap_or_else(|| panic!("the page has no section “{heading}”"))
    };
    headings.iter().map(section).collect::<Vec<_>>().join("\n")
}

/// One command of a page's console blocks.
#[derive(Debug, PartialEq, Eq)]
pub struct ConsoleStep<'a> {
    pub server: &'a str,
    pub command: &'a str,
    pub expected_lines: Vec<&'a str>,
}

/// Parses a page's console blocks into steps.
pub fn parse_transcript(page: &str) -> Vec<ConsoleStep<'_>> {
    let mut steps: Vec<ConsoleStep<'_>> = Vec::new();
    for line in page.split("```console\n").skip(1).flat_map(|block| block.split("```").next().unwrap().lines()) {
        match line.split_once("# ").filter(|(server, _)| !server.contains(' ')) {
            Some((server, command)) => steps.push(ConsoleStep { server, command, expected_lines: Vec::new() }),
            // Only a terminal gets this question, and these servers have none. `privacy/dpo_commands.rs` answers it.
            None if line.ends_with(" [BR]:") => {}
            None => steps.last_mut().unwrap().expected_lines.push(line),
        }
    }
    assert!(!steps.is_empty());
    steps
}

/// Returns the commands of a manual page, in order, with their continuation lines.
pub fn parse_commands(page: &str) -> Vec<String> {
    let mut commands = Vec::new();
    let mut inside = false;
    let mut open: Option<String> = None;
    for line in page.lines() {
        if let Some(fence) = line.strip_prefix("```") {
            inside = fence == "console";
            continue;
        }
        let Some(part) = (if open.is_some() { Some(line.trim()) } else { line.strip_prefix("$ ") }) else { continue };
        if !inside {
            continue;
        }
        let mut command = open.take().unwrap_or_default();
        match part.strip_suffix('\\') {
            Some(part) => open = Some(command + part),
            None => {
                command.push_str(part);
                commands.push(command);
            }
        }
    }
    assert_eq!(open, None, "a command that does not end");
    commands
}
