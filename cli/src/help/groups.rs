//! The first help page: the daily commands for `-h`, and all commands under headings for `--help`.

use clap::Command;
use plantao_messages::Lang;
use plantao_messages_help::groups;
use plantao_messages_help::groups::CommandGroup;
use plantao_text::Phrase;

const DAILY: &str = "todo status monthly logs restart support backup undo computer member person explain";

const GROUPS: [CommandGroup; 7] = [
    (Phrase("help-check"), "todo status top health doctor events history logs support notice outbox pending digest"),
    (Phrase("help-recover"), "monthly backup computer undo drill compliance copies quorum runbook"),
    (Phrase("help-lead"), "switchover failback failover pause resume node maintenance"),
    (Phrase("help-machines"), "member restart upgrade gateway lock keys pki token"),
    (Phrase("help-data"), "import patient agenda record consent image file unit practitioner room person watch"),
    (Phrase("help-privacy"), "privacy audit retention erasure"),
    (Phrase("help-tool"), "context explain endpoint bench completion man version"),
];

/// The template of `--help`.
pub(super) fn full_help_template(root: &Command, lang: Lang) -> String {
    groups::long_help_template(root, &GROUPS, lang)
}

/// The page of `-h`.
pub(super) fn daily_help_page(root: &Command, lang: Lang) -> String {
    groups::short_help_page(root, (Phrase("help-daily"), DAILY), lang)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::Cli;
    use clap::CommandFactory;

    #[test]
    fn each_command_is_in_one_help_group_and_short_help_fits_a_screen() {
        let root = crate::help::help_tree(Cli::command(), Lang::PtBr);
        let mut grouped = Vec::from_iter(GROUPS.iter().flat_map(|(_, names)| names.split(' ')));
        let mut all = Vec::from_iter(root.get_subcommands().map(Command::get_name));
        grouped.sort_unstable();
        all.sort_unstable();
        assert_eq!(grouped, all);
        assert!(DAILY.split(' ').all(|name| all.contains(&name)));
        let rows: usize =
            daily_help_page(&root, Lang::PtBr).lines().map(|line| line.chars().count().div_ceil(80).max(1)).sum();
        assert!(rows < 24, "{rows}");
    }
}
