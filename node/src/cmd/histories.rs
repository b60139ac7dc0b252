//! Shows the timelines of an archive to the operator who restores it, and asks for a choice if there are several.

use super::console::Console;
use plantao_client::archive::History;
use plantao_client::time::format_rfc3339;
use plantao_message::{Text, text};
use plantao_node_data::archive::{ReadError, Sources};
use plantao_text::{Lang, say};
use std::io::{IsTerminal as _, Write as _};

/// Calls `open` with the timeline that the flag names. If the choice is ambiguous, lists the timelines and, at a terminal, asks.
/// There is no default, because only the operator can tell a rehearsal from the real cluster.
pub(super) fn choose(
    flag: Option<&str>,
    open: impl Fn(Option<&str>) -> anyhow::Result<Sources>,
) -> anyhow::Result<Sources> {
    let (console, mut opened) = (Console::current(), open(flag));
    while let Some(ReadError::Forked(histories) | ReadError::NoSuchHistory(histories)) =
        opened.as_ref().err().and_then(anyhow::Error::downcast_ref)
    {
        list(text!("backup-several"), histories, console.lang);
        if flag.is_some() || !std::io::stdin().is_terminal() {
            break;
        }
        let answer: String = console.ask(("--history", None), &say!(console.lang, "backup-which"), None)?;
        opened = open(Some(&answer));
    }
    opened
}

/// Reports if the chosen timeline began with a restore, which may have been a rehearsal, and lists the other timelines.
pub(super) fn describe(sources: &Sources) {
    if let Some(began) = sources.history().began_ms().map(time) {
        let before = sources.ancestors_end_ms().map(time);
        let origin = text!("backup-restored-line", began, before = before.as_deref());
        let _ = writeln!(std::io::stderr(), "{}", Console::current().lang.say(origin));
    }
    let others = sources.other_histories();
    if !others.is_empty() {
        list(text!("backup-others"), others, Console::current().lang);
    }
}

fn list<'a>(title: Text, histories: impl IntoIterator<Item = &'a History>, lang: Lang) {
    let mut out = std::io::stderr().lock();
    let _ = writeln!(out, "{}", lang.say(title));
    for one in histories {
        let (began, last_change) = (one.began_ms().map(time), time(one.last_change_ms()));
        let _ = writeln!(out, "{}", say!(lang, "backup-timeline", id = one.id, began, last_change));
    }
}

fn time(ms: i64) -> String {
    let utc = format_rfc3339(ms).unwrap_or_default();
    plantao_text::time(Console::current().lang, &utc).unwrap_or(utc)
}
