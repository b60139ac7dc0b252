//! `plantao man --out DIR`: writes each command's help as a man page, such as `plantao-agenda-list.1`, in the language of
//! `--lang`.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::help;
use crate::output::pages::{self, RunbookPage};
use crate::session::Session;
use clap::{Args, Command};
use clap_mangen::Man;
use plantao_messages::Lang;
use std::io;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct ManArgs {
    #[arg(long, value_name = "DIR", help = "help-man-out")]
    out: PathBuf,
    #[arg(long, help = "help-man-force")]
    force: bool,
}

pub(crate) fn run(args: &ManArgs, root: Command, session: &Session) -> Result<Exit> {
    let pages = man_pages(root, session.out.lang).map_err(Failure::other)?;
    session.print_result(&pages::write_pages("man", &args.out, &pages, args.force)?)
}

/// Returns the man pages of all commands, the root command's first.
fn man_pages(root: Command, lang: Lang) -> io::Result<Vec<RunbookPage>> {
    let mut pages = Vec::new();
    let root = help::help_tree(root, lang);
    let mut waiting = vec![&root];
    while let Some(command) = waiting.pop() {
        pages.push(man_page(command, lang)?);
        waiting.extend(Vec::from_iter(command.get_subcommands()).into_iter().rev());
    }
    Ok(pages)
}

fn man_page(command: &Command, lang: Lang) -> io::Result<RunbookPage> {
    let version = concat!("plantao ", env!("CARGO_PKG_VERSION"));
    let man = Man::new(command.clone()).source(version).manual("Plantão");
    let mut bytes = Vec::new();
    man.render_title(&mut bytes)?;
    man.render_name_section(&mut bytes)?;
    man.render_synopsis_section(&mut bytes)?;
    man.render_options_section(&mut bytes)?;
    if command.has_subcommands() {
        man.render_subcommands_section(&mut bytes)?;
    }
    let mut text = String::from_utf8_lossy(&bytes).into_owned();
    if lang == Lang::PtBr {
        text = text.replace("\n.SH NAME\n", "\n.SH NOME\n").replace("\n.SH SYNOPSIS\n", "\n.SH SINOPSE\n");
    }
    let rest = command.get_after_help().map(ToString::to_string).unwrap_or_default();
    text.push_str(&format_examples(&rest));
    let title = command.get_about().map(ToString::to_string).unwrap_or_default();
    Ok(RunbookPage { file: man.get_filename(), title, text })
}

/// Formats examples and exit codes. Each section is a title with a colon, then indented lines that are kept verbatim.
fn format_examples(text: &str) -> String {
    let mut page = String::new();
    let mut fixed = false;
    let mut gap = false;
    for line in text.lines() {
        if line.is_empty() {
            gap = true;
            continue;
        }
        let indented = line.starts_with("  ");
        if indented != fixed {
            page.push_str(if indented { ".nf\n" } else { ".fi\n" });
            fixed = indented;
        }
        page.push_str(&match line.strip_suffix(':') {
            Some(title) if !indented => format!(".SH \"{}\"\n", title.to_uppercase()),
            _ if gap => format!(".PP\n{}\n", escape_roff(line.trim_start())),
            _ => escape_roff(line.strip_prefix("  ").unwrap_or(line)) + "\n",
        });
        gap = false;
    }
    if fixed {
        page.push_str(".fi\n");
    }
    page
}

/// Escapes a line, so that roff takes nothing in it as a command.
fn escape_roff(line: &str) -> String {
    let text = line.replace('\\', "\\e").replace('-', "\\-");
    if text.starts_with(['.', '\'']) { format!("\\&{text}") } else { text }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use crate::args::Cli;
    use crate::help::examples;
    use clap::CommandFactory;
    use std::collections::BTreeSet;

    #[test]
    fn every_command_has_a_man_page_with_examples_and_exit_codes() {
        for (lang, words) in [
            (Lang::PtBr, ["NOME", "SINOPSE", "\"EXEMPLOS\"", "\"CÓDIGOS DE SAÍDA\""]),
            (Lang::En, ["NAME", "SYNOPSIS", "\"EXAMPLES\"", "\"EXIT CODES\""]),
        ] {
            let pages = man_pages(Cli::command(), lang).unwrap();
            let files: BTreeSet<&str> = pages.iter().map(|page| page.file.as_str()).collect();
            let expected: BTreeSet<String> = examples::all_examples()
                .map(|examples| format!("plantao {}", examples.path).trim_end().replace(' ', "-") + ".1")
                .collect();
            assert_eq!(files, expected.iter().map(String::as_str).collect());
            for page in &pages {
                for word in words {
                    assert_eq!(page.text.matches(&format!("\n.SH {word}\n")).count(), 1, "{}: {word}", page.file);
                }
                let path = page.file.trim_start_matches("plantao").trim_end_matches(".1").trim_start_matches('-');
                let examples =
                    examples::all_examples().find(|examples| examples.path.replace(' ', "-") == path).unwrap();
                let plain = page.text.replace('\\', "");
                for line in examples.lines() {
                    assert!(plain.contains(line.trim()), "{}: {line}", page.file);
                }
                let titles = page.text.lines().filter(|line| line.starts_with(".TH ")).count();
                assert_eq!(titles, 1, "{}", page.file);
            }
        }
    }

    #[test]
    fn no_example_line_becomes_a_roff_command() {
        assert_eq!(escape_roff(".so /etc/passwd"), "\\&.so /etc/passwd");
        assert_eq!(escape_roff("'x' a-b \\n"), "\\&'x' a\\-b \\en");
        assert_eq!(format_examples("A b:\n  one\n\nend"), ".SH \"A B\"\n.nf\none\n.fi\n.PP\nend\n");
    }
}
