//! `plantaod man` and `plantaod completion`: generates man pages and shell completion from the command tree, so that neither can
//! go stale. The CLI's counterpart is `cli/src/utilities/man.rs`; its pages are in two languages, these only in English.

use anyhow::Context as _;
use clap::Command;
use clap_mangen::Man;
use plantao_text::{Phrase, text};
use std::io::{self, Write as _};
use std::path::PathBuf;

/// Writes a manual page for each command.
#[derive(Debug, clap::Args)]
pub struct ManArguments {
    #[arg(long, value_name = "DIR", help = "help-man-out")]
    out: PathBuf,
    #[arg(long, help = "help-man-force")]
    force: bool,
}

/// Prints the completion of a shell.
#[derive(Debug, clap::Args)]
pub struct CompletionArguments {
    #[arg(value_enum, help = "help-completion-shell")]
    shell: Shell,
}

/// Shells with a completion of ours.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub enum Shell {
    /// GNU Bash.
    Bash,
    /// Z shell.
    Zsh,
    /// fish.
    Fish,
}

/// Writes the man pages of `command` and of all its subcommands.
///
/// # Errors
/// A page exists and must not be replaced (nothing is written then), or a write fails.
pub fn write_man_pages(arguments: &ManArguments, command: Command) -> anyhow::Result<()> {
    let out = &arguments.out;
    std::fs::create_dir_all(out).with_context(|| text!("server-cannot-make", folder = out.display()))?;
    let pages = render_man_pages(command).context(Phrase("server-cannot-generate-man-pages"))?;
    let paths: Vec<PathBuf> = pages.iter().map(|page| out.join(&page.file)).collect();
    if let Some(path) = paths.iter().find(|path| !arguments.force && path.symlink_metadata().is_ok()) {
        anyhow::bail!(text!("server-already-exists-nothing-written-force-replaces", path));
    }
    for (page, path) in pages.iter().zip(&paths) {
        std::fs::write(path, &page.text).with_context(|| text!("system-cannot-write", path))?;
    }
    Ok(())
}

/// Prints the completion script.
///
/// # Errors
/// Writing to standard output fails.
pub fn print_completion(arguments: &CompletionArguments, command: Command) -> anyhow::Result<()> {
    match io::stdout().lock().write_all(&completion_script(arguments.shell, command)) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(error).context(Phrase("server-cannot-write-script"))
        }
        _ => Ok(()),
    }
}

fn completion_script(shell: Shell, command: Command) -> Vec<u8> {
    let shell = match shell {
        Shell::Bash => clap_complete::Shell::Bash,
        Shell::Zsh => clap_complete::Shell::Zsh,
        Shell::Fish => clap_complete::Shell::Fish,
    };
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut without_help_subcommand(command), "plantaod", &mut script);
    script
}

/// One man page.
struct ManPage {
    file: String,
    text: String,
}

/// Returns the command tree without the subcommand `help`, which gets no page of its own.
fn without_help_subcommand(command: Command) -> Command {
    command.disable_help_subcommand(true).mut_subcommands(without_help_subcommand)
}

fn render_man_pages(command: Command) -> io::Result<Vec<ManPage>> {
    let mut root = without_help_subcommand(command);
    root.build();
    let mut pages = Vec::new();
    let mut waiting = vec![&root];
    while let Some(command) = waiting.pop() {
        pages.push(render_man_page(command)?);
        waiting.extend(command.get_subcommands().filter(|below| !below.is_hide_set()));
    }
    Ok(pages)
}

fn render_man_page(command: &Command) -> io::Result<ManPage> {
    let man = Man::new(command.clone()).source(concat!("plantaod ", env!("CARGO_PKG_VERSION"))).manual("Plantão");
    let mut bytes = Vec::new();
    man.render_title(&mut bytes)?;
    man.render_name_section(&mut bytes)?;
    man.render_synopsis_section(&mut bytes)?;
    man.render_description_section(&mut bytes)?;
    man.render_options_section(&mut bytes)?;
    if command.has_subcommands() {
        man.render_subcommands_section(&mut bytes)?;
    }
    let mut text = String::from_utf8_lossy(&bytes).into_owned();
    text.push_str(&format_examples(&command.get_after_help().map(ToString::to_string).unwrap_or_default()));
    Ok(ManPage { file: man.get_filename(), text })
}

/// Formats a text of [`super::examples`] for a man page: `Examples:` with verbatim indented lines, and a line `Exit codes: …`.
fn format_examples(text: &str) -> String {
    let mut page = String::new();
    for line in text.lines() {
        let escaped = line.trim_start().replace('\\', "\\e").replace('-', "\\-");
        page.push_str(&match escaped.split_once(": ") {
            _ if line == "Examples:" => ".SH EXAMPLES\n".to_owned(),
            _ if line.starts_with(' ') => format!(".nf\n\\&{escaped}\n.fi\n"),
            Some((title, rest)) => format!(".SH \"{}\"\n\\&{rest}\n", title.to_uppercase()),
            None => format!(".PP\n\\&{escaped}\n"),
        });
    }
    page
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    fn sample_command() -> Command {
        Command::new("plantaod").after_help("Examples:\n  plantaod a-b  .one\nExit codes: 0 done").subcommand(
            Command::new("quorum").subcommand(Command::new("show").arg(clap::Arg::new("against").long("against"))),
        )
    }

    #[test]
    fn every_command_has_a_man_page_and_no_text_is_read_as_a_roff_command() {
        let mut pages = render_man_pages(sample_command()).unwrap();
        pages.sort_by(|a, b| a.file.cmp(&b.file));
        let files: Vec<&str> = pages.iter().map(|page| page.file.as_str()).collect();
        assert_eq!(files, ["plantaod-quorum-show.1", "plantaod-quorum.1", "plantaod.1"]);
        assert!(pages[0].text.contains("\\-\\-against"), "{}", pages[0].text);
        assert!(
            pages[2].text.ends_with(".SH EXAMPLES\n.nf\n\\&plantaod a\\-b  .one\n.fi\n.SH \"EXIT CODES\"\n\\&0 done\n"),
            "{}",
            pages[2].text
        );
        assert!(
            pages.iter().all(|page| !page.text.contains("help(1)") && page.text.matches("\n.SH NAME\n").count() == 1)
        );
    }

    #[test]
    fn every_shell_completes_nested_subcommands() {
        for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
            let text = String::from_utf8(completion_script(shell, sample_command())).unwrap();
            assert!(["quorum", "show", "against"].iter().all(|word| text.contains(word)), "{shell:?}: {text}");
        }
    }

    /// An existing page may come from somebody else.
    #[test]
    fn existing_man_page_blocks_all_writes_without_force() {
        let directory = tempfile::tempdir().unwrap();
        let out = directory.path().join("man1");
        std::fs::create_dir(&out).unwrap();
        std::fs::write(out.join("plantaod.1"), "other").unwrap();
        let refused = write_man_pages(&ManArguments { out: out.clone(), force: false }, sample_command())
            .unwrap_err()
            .to_string();
        assert!(refused.contains("plantaod.1 already exists") && refused.contains("--force"), "{refused}");
        assert_eq!(std::fs::read_dir(&out).unwrap().count(), 1);
        write_man_pages(&ManArguments { out: out.clone(), force: true }, sample_command()).unwrap();
        assert_eq!(std::fs::read_dir(&out).unwrap().count(), 3);
        assert!(std::fs::read_to_string(out.join("plantaod.1")).unwrap().starts_with(".ie"), "a page");
    }
}
