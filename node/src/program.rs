//! The entry point of `plantaod`: its commands and exit codes. The runtime is entered here and not in `main.rs`, so that the
//! futures are compiled once with this library, and not again for each program that links it.

use super::bootstrap::{init, unseal};
use super::common::console::Console;
use super::common::help::{localize_help, parse_command_line};
use super::common::{examples, exit};
use super::inspect::{directory, log_copies};
use super::run::{check_config, daemon, probe};
use super::setup::join;
use super::{drill, extract, lock, man_pages, quorum, restore, setup, unlock};
use clap::{CommandFactory as _, Parser, Subcommand};
use plantao_messages::{Lang, say};
use plantao_messages_help::{LangOption, choose_language};
use plantao_node_ops::backup::archive::ReadError;
use plantao_text::Phrase;
use std::ffi::OsString;
use std::process::ExitCode;
use std::time::Duration;

#[derive(Parser)]
#[command(name = "plantaod", version, propagate_version = true, after_help = examples::ROOT, about = "help-server-program")]
struct Arguments {
    #[command(subcommand)]
    command: Command,
    #[command(flatten)]
    _lang: LangOption,
}

#[derive(Subcommand)]
enum Command {
    #[command(after_help = examples::SETUP, about = "help-server-program-setup")]
    Setup(setup::SetupArguments),
    #[command(after_help = examples::RUN, about = "help-server-program-run")]
    Run(daemon::RunArguments),
    #[command(after_help = examples::INIT, about = "help-server-program-init")]
    Init(init::InitArguments),
    #[command(after_help = examples::JOIN, about = "help-server-program-join")]
    Join(join::JoinArguments),
    #[command(after_help = examples::RELAY, about = "help-server-program-relay")]
    Relay(setup::RelayArguments),
    #[command(after_help = examples::LOCK, about = "help-server-program-lock")]
    Lock(lock::LockCommandArguments),
    #[command(after_help = examples::MOVE, about = "help-server-program-move")]
    Move(setup::ChangeAddressArguments),
    #[command(after_help = examples::UNLOCK, about = "help-server-program-unlock")]
    Unlock(unlock::UnlockArguments),
    #[command(after_help = examples::CHECK_CONFIG, about = "help-server-program-check-config")]
    CheckConfig(check_config::CheckConfigArguments),
    #[command(after_help = examples::PROBE, about = "help-server-program-probe")]
    Probe(probe::ProbeArguments),
    #[command(after_help = examples::INSPECT, about = "help-server-program-inspect")]
    Inspect(directory::InspectArguments),
    #[command(after_help = examples::VERIFY, about = "help-server-program-verify")]
    Verify(directory::VerifyArguments),
    #[command(after_help = examples::LOG_COPIES, about = "help-server-program-log-copies")]
    LogCopies(log_copies::LogCopiesArguments),
    #[command(after_help = examples::RESTORE, about = "help-server-program-restore")]
    Restore(restore::RestoreArguments),
    #[command(after_help = examples::EXTRACT, about = "help-server-program-extract")]
    Extract(extract::ExtractArguments),
    #[command(about = "help-server-program-unseal")]
    Unseal(unseal::UnsealArguments),
    #[command(after_help = examples::QUORUM, about = "help-server-program-quorum")]
    Quorum(quorum::QuorumArguments),
    #[command(after_help = examples::DEMO, about = "help-server-program-demo")]
    Demo(plantao_node_demo::DemoOptions),
    #[command(after_help = examples::COMPLETION, about = "help-server-program-completion")]
    Completion(man_pages::CompletionArguments),
    #[command(after_help = examples::MAN, about = "help-server-program-man")]
    Man(man_pages::ManArguments),
    /// The sandbox of a drill; a node starts it.
    #[command(hide = true)]
    DrillSandbox,
    /// Makes one thumbnail; a node starts it.
    #[command(hide = true)]
    Thumbnail,
}

/// Returns half the number of CPUs. Work that waits for a sync or computes for long (log, apply, images) has its own threads, and
/// waking tasks across threads costs more than the tasks' own work (docs/decisions/replication.md).
fn async_thread_count() -> usize {
    std::thread::available_parallelism().map_or(1, |processors| processors.get().div_ceil(2))
}

/// At exit, the program waits at most this long for abandoned blocking tasks.
const RUNTIME_SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// An idle blocking thread exits after this time. The pool wakes idle threads in rotation, so with a longer time ordinary load
/// keeps all threads of a burst alive, each with a heap of about 2 MiB. Starting a thread takes far less time than this.
const IDLE_THREAD_TIME_MAX: Duration = Duration::from_millis(20);

/// Parses the command line and runs the command.
pub fn main() -> ExitCode {
    let words = Vec::from_iter(std::env::args_os());
    let console = Console::install(choose_language(&words));
    let arguments: Arguments = parse_command_line(&words, console.lang);
    set_language_and_zone(&arguments.command, &words, console);
    let report = |error: &anyhow::Error| print_error(error, &arguments.command, console);
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(async_thread_count())
        .thread_keep_alive(IDLE_THREAD_TIME_MAX)
        .enable_all()
        .build();
    let runtime = match runtime {
        Ok(runtime) => runtime,
        Err(error) => return report(&anyhow::Error::new(error).context(Phrase("server-runtime-not-start"))),
    };
    let english_help = || localize_help(Arguments::command(), Lang::En);
    let result = match &arguments.command {
        Command::CheckConfig(arguments) => return check_config::run(arguments),
        Command::Run(arguments) => runtime.block_on(daemon::run(arguments)),
        Command::Init(arguments) => runtime.block_on(init::run(arguments)),
        Command::Join(arguments) => runtime.block_on(join::run(arguments, console)),
        Command::Relay(arguments) => runtime.block_on(setup::run_temporary_relay(arguments, console)),
        Command::Setup(arguments) => setup::setup(arguments, console, runtime.handle()),
        Command::Lock(arguments) => runtime.block_on(lock::run(arguments, console)),
        Command::Move(arguments) => setup::move_to_address(arguments, console),
        Command::Unlock(arguments) => runtime.block_on(unlock::run(arguments)),
        Command::Probe(arguments) => probe::run(arguments),
        Command::Inspect(arguments) => directory::inspect(arguments),
        Command::Verify(arguments) => return directory::verify(arguments).unwrap_or_else(|error| report(&error)),
        Command::LogCopies(arguments) => return log_copies::run(arguments).unwrap_or_else(|error| report(&error)),
        Command::Extract(arguments) => extract::run(arguments, runtime.handle()),
        Command::Restore(arguments) => restore::run(arguments, runtime.handle()),
        Command::DrillSandbox => drill::run(runtime.handle()),
        Command::Thumbnail => plantao_node_store::chunks::thumbnail::run_thumbnail_child().map_err(Into::into),
        Command::Unseal(arguments) => unseal::run(arguments),
        Command::Quorum(arguments) => return quorum::run(arguments).unwrap_or_else(|error| report(&error)),
        Command::Completion(arguments) => man_pages::print_completion(arguments, english_help()),
        Command::Man(arguments) => man_pages::write_man_pages(arguments, english_help()),
        Command::Demo(options) => {
            let ended = runtime.block_on(plantao_node_demo::run(options.clone(), console.lang));
            return ended.unwrap_or_else(|error| report(&error));
        }
    };
    // A node that stops or fails while it reads its rows must not linger until that read has finished.
    runtime.shutdown_timeout(RUNTIME_SHUTDOWN_TIMEOUT);
    result.map_or_else(|error| report(&error), |()| ExitCode::SUCCESS)
}

/// Sets the language of this process's messages, and the time zone for the commands that print an archive's times.
fn set_language_and_zone(command: &Command, words: &[OsString], console: Console) {
    // A service speaks English in its log and to other programs, and so does JSON.
    let is_service = matches!(command, Command::Run(_) | Command::Unlock(_) | Command::DrillSandbox);
    if !is_service && !plantao_messages_help::wants_json(words) {
        console.lang.set_process_language();
    }
    if matches!(
        command,
        Command::Setup(_)
            | Command::Join(_)
            | Command::Quorum(_)
            | Command::Extract(_)
            | Command::Restore(_)
            | Command::Verify(_)
    ) && let Ok(zone) = super::archive::arguments::display_time_zone()
    {
        plantao_messages::show_times_in(zone);
    }
}

/// Prints the error with its causes, and returns the exit code for it.
#[expect(clippy::print_stderr, reason = "the last word of a command")]
fn print_error(error: &anyhow::Error, command: &Command, console: Console) -> ExitCode {
    let mut message = console.lang.say(plantao_text::error_text(error.as_ref()));
    // The archive reader suggests `--from` for another copy, but `setup` calls that flag `--restore`.
    if matches!(command, Command::Setup(_)) && error.is::<ReadError>() {
        message = message.replace(" --from", " --restore");
    }
    eprintln!("plantaod: {message}");
    for cause in error.chain().skip(1).map(plantao_text::error_text) {
        eprintln!("  {}", say!(console.lang, "server-because", cause));
    }
    ExitCode::from(match error.downcast_ref::<ReadError>() {
        Some(ReadError::NotCovered { .. } | ReadError::Forked(_) | ReadError::NoSuchTimeline(_)) => exit::USAGE,
        Some(error) if error.is_damage() => exit::DAMAGED,
        _ if error.is::<plantao_node_app::config::LoadError>() => exit::USAGE,
        _ => exit::FAILED,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    /// Splits a command line into words as a shell does. The examples need no shell syntax other than quotes.
    fn split_command_line(line: &str) -> Vec<String> {
        let mut words = vec![String::new()];
        let mut quoted = false;
        for letter in line.chars() {
            match letter {
                '"' => quoted = !quoted,
                ' ' if !quoted => words.push(String::new()),
                other => words.last_mut().unwrap().push(other),
            }
        }
        assert!(!quoted, "{line}");
        words
    }

    fn assert_examples_parse(command: &clap::Command, path: &str, seen: &mut usize) {
        let after = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        let mut lines = after.lines();
        assert_eq!(lines.next(), Some("Examples:"), "{path} has no examples");
        let examples: Vec<&str> = lines.by_ref().take_while(|line| line.starts_with("  ")).collect();
        assert_eq!(examples.len(), 2, "{path}: {after}");
        for example in &examples {
            // Text after two spaces is a remark on the example, not part of the command.
            let line = example.trim_start().split("  ").next().unwrap();
            assert!(
                path == "plantaod" || line == path || line.starts_with(&format!("{path} ")),
                "{line} is no example of {path}"
            );
            if let Err(error) = Arguments::try_parse_from(split_command_line(line)) {
                panic!("{line}: {error}");
            }
        }
        assert!(after.lines().last().unwrap().starts_with("Exit codes: 0 "), "{path}: {after}");
        *seen += 1;
        for below in command.get_subcommands().filter(|below| below.get_name() != "help" && !below.is_hide_set()) {
            assert_examples_parse(below, &format!("{path} {}", below.get_name()), seen);
        }
    }

    /// Collects the help texts of a command and its subcommands that are not ids in the message catalogue.
    fn collect_untranslated(command: &clap::Command, found: &mut Vec<String>) {
        let helps = command.get_arguments().filter_map(clap::Arg::get_help);
        let mut texts: Vec<String> = command.get_about().into_iter().chain(helps).map(ToString::to_string).collect();
        let after = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        texts.extend(after.lines().filter(|line| !line.is_empty() && !line.starts_with(' ')).map(str::to_owned));
        found.extend(texts.into_iter().filter(|text| Lang::PtBr.find_phrase(text).is_none()));
        command
            .get_subcommands()
            .filter(|below| !below.is_hide_set())
            .for_each(|below| collect_untranslated(below, found));
    }

    #[test]
    fn every_help_page_is_translated_to_portuguese() {
        let mut found = Vec::new();
        collect_untranslated(&Arguments::command(), &mut found);
        assert!(found.is_empty(), "help.ftl lacks:\n{}", found.join("\n"));
        let pages = crate::common::help::localize_help(Arguments::command(), Lang::PtBr);
        let page = pages.try_get_matches_from(["plantaod", "restore", "--help"]).unwrap_err().to_string();
        assert!(["Uso: plantaod restore", "recuperação", "Exemplos:"].iter().all(|it| page.contains(it)), "{page}");
        assert!(![" the ", "Usage", "Options", "default", "Print"].iter().any(|it| page.contains(it)), "{page}");
    }

    #[test]
    fn each_subcommand_appears_in_exactly_one_help_group() {
        let root = Arguments::command();
        let mut grouped = Vec::from_iter(crate::common::help::GROUPS.iter().flat_map(|(_, names)| names.split(' ')));
        let mut all =
            Vec::from_iter(root.get_subcommands().filter(|it| !it.is_hide_set()).map(clap::Command::get_name));
        grouped.sort_unstable();
        all.sort_unstable();
        assert_eq!(grouped, all);
    }

    #[test]
    fn every_command_has_two_examples_that_parse_and_lists_its_exit_codes() {
        let mut walked = 0;
        assert_examples_parse(
            &crate::common::help::localize_help(Arguments::command(), Lang::En),
            "plantaod",
            &mut walked,
        );
        assert!(walked > 10, "{walked} commands were walked");
    }
}
