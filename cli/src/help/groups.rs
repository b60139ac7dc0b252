//! The first help page: the daily commands for `-h`, and all commands under headings for `--help`.

use clap::Command;
use plantao_text::help::Frame;
use plantao_text::{Lang, help_groups as say};

const WIDTH: usize = 100;
/// Of the column of names, with its margins.
const INDENT: usize = 16;
const DAILY: &str = "todo status monthly logs restart support backup undo computer member person explain";

type Heading = fn(Lang) -> String;

const GROUPS: [(Heading, &str); 7] = [
    (say::check, "todo status top health doctor events history logs support notice outbox pending digest"),
    (say::recover, "monthly backup computer undo drill compliance copies quorum runbook"),
    (say::lead, "switchover failback failover pause resume node maintenance"),
    (say::machines, "member restart upgrade door lock keys pki token"),
    (say::data, "import patient agenda record consent image file unit practitioner room person watch"),
    (say::privacy, "privacy audit retention erasure"),
    (say::tool, "context explain endpoint bench completion man version"),
];

/// The template of `--help`. Scripts read the commands from their heading to the next empty line, so no such line parts the groups.
pub(super) fn template(root: &Command, lang: Lang) -> String {
    let groups = GROUPS.iter().map(|(heading, names)| format!("── {} ──\n{}", heading(lang), lines(root, names, lang)));
    let (Frame { usage, commands, global, .. }, groups) = (Frame::of(lang), String::from_iter(groups));
    format!(
        "{{about-with-newline}}\n{usage}: {{usage}}\n\n{commands}:\n{groups}\n{global}:\n{{options}}{{after-help}}\n"
    )
}

/// The page of `-h`.
pub(super) fn daily(root: &Command, lang: Lang) -> String {
    let about = root.get_about().map(ToString::to_string).unwrap_or_default();
    format!("{about}\n\n{}:\n{}\n{}\n", say::daily(lang), lines(root, DAILY, lang), say::more(lang))
}

fn lines(root: &Command, names: &str, lang: Lang) -> String {
    let mut text = String::new();
    for command in names.split(' ').filter_map(|name| root.find_subcommand(name)) {
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        let aliases = command.get_visible_aliases().filter(|_| names != DAILY).map(|alias| say::alias(lang, alias));
        let mut line = format!("  {:1$}", command.get_name(), INDENT - 3);
        for word in about.split(' ').map(str::to_owned).chain(aliases) {
            if line.chars().count() + word.chars().count() >= WIDTH {
                text += &(std::mem::replace(&mut line, " ".repeat(INDENT - 1)) + "\n");
            }
            line = line + " " + &word;
        }
        text += &(line + "\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_command_is_in_one_group_and_the_daily_ones_fit_a_screen() {
        let root = crate::help::pages(Lang::PtBr);
        let mut grouped = Vec::from_iter(GROUPS.iter().flat_map(|(_, names)| names.split(' ')));
        let mut all = Vec::from_iter(root.get_subcommands().map(Command::get_name));
        grouped.sort_unstable();
        all.sort_unstable();
        assert_eq!(grouped, all);
        assert!(DAILY.split(' ').all(|name| all.contains(&name)));
        let rows: usize = daily(&root, Lang::PtBr).lines().map(|line| line.chars().count().div_ceil(80).max(1)).sum();
        assert!(rows < 24, "{rows}");
    }
}
