//! Shows the timelines of an archive to the operator who restores it, and asks for a choice if there are several.

use crate::common::console::Console;
use plantao_messages::{Lang, say};
use plantao_net::archive::Timeline;
use plantao_net::time::format_rfc3339;
use plantao_node_ops::backup::archive::{ArchiveSources, ReadError};
use plantao_text::{Text, text};
use std::io::{IsTerminal as _, Write as _};

/// Calls `open` with the timeline that the flag names. If the choice is ambiguous, lists the timelines and, at a terminal, asks.
/// There is no default, because only the operator can tell a rehearsal from the real cluster.
pub(super) fn choose_timeline(
    flag: Option<&str>,
    open: impl Fn(Option<&str>) -> anyhow::Result<ArchiveSources>,
) -> anyhow::Result<ArchiveSources> {
    let console = Console::current();
    let mut opened = open(flag);
    while let Some(ReadError::Forked(timelines) | ReadError::NoSuchTimeline(timelines)) =
        opened.as_ref().err().and_then(anyhow::Error::downcast_ref)
    {
        print_timelines(text!("backup-several"), timelines, console.lang);
        if flag.is_some() || !std::io::stdin().is_terminal() {
            break;
        }
        let answer: String = console.flag_or_prompt("--history", None, &say!(console.lang, "backup-which"), None)?;
        opened = open(Some(&answer));
    }
    opened
}

/// Reports if the chosen timeline began with a restore, which may have been a rehearsal, and lists the other timelines.
pub(crate) fn describe_chosen_timeline(sources: &ArchiveSources) {
    if let Some(started_at) = sources.timeline().began_ms().map(format_time) {
        let before = sources.ancestors_end_ms().map(format_time);
        let origin = text!("backup-restored-line", began = started_at, before = before.as_deref());
        let _ = writeln!(std::io::stderr(), "{}", Console::current().lang.say(origin));
    }
    let others = sources.other_timelines();
    if !others.is_empty() {
        print_timelines(text!("backup-others"), others, Console::current().lang);
    }
}

fn print_timelines<'a>(title: Text, timelines: impl IntoIterator<Item = &'a Timeline>, lang: Lang) {
    let mut out = std::io::stderr().lock();
    let _ = writeln!(out, "{}", lang.say(title));
    for one in timelines {
        let started_at = one.began_ms().map(format_time);
        let last_change = format_time(one.last_change_ms());
        let _ = writeln!(out, "{}", say!(lang, "backup-timeline", id = one.id, began = started_at, last_change));
    }
}

fn format_time(ms: i64) -> String {
    let utc = format_rfc3339(ms).unwrap_or_default();
    plantao_messages::format_time(Console::current().lang, &utc).unwrap_or(utc)
}
