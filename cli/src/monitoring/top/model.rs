//! The state that `top` shows, and how keys and responses change it. The code is pure: callers pass the time in.

use crate::output::{Cell, Table, Tone, escape};
use plantao_messages::Lang;
use std::collections::{BTreeMap, VecDeque};
use std::time::Instant;

/// Points of a sparkline: two minutes at one every two seconds.
pub(super) const POINTS_MAX: usize = 60;
/// The most nodes whose history is kept, which is more than any cluster has.
const TIME_SERIES_MAX: usize = 64;
const FILTER_CHARACTERS_MAX: usize = 32;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum InputKey {
    Char(char),
    Enter,
    Escape,
    Backspace,
    Interrupt,
    /// The terminal was resized, and the next frame adapts to it.
    Resized,
}

/// The data of one polling round.
pub(super) struct PollData<'a> {
    /// The table of nodes, as in `status`.
    pub(super) table: &'a Table,
    /// The entries that each node lacks, or `None` if unknown.
    pub(super) lags: Vec<(String, Option<u64>)>,
    /// Each link's two ends, and whether the link works.
    pub(super) links: Vec<(String, String, bool)>,
    /// The client requests that each node has answered since its start.
    pub(super) requests: BTreeMap<String, u64>,
}

/// A row of the table of nodes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct NodeRow {
    pub(super) cells: Vec<String>,
    pub(super) tone: Tone,
}

/// One node over time, oldest first. A point is `None` where nothing was known.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct NodeTimeSeries {
    lags: VecDeque<Option<u64>>,
    /// Requests per second.
    rates: VecDeque<Option<u64>>,
    /// The last count of requests, and when it was read.
    last_count: Option<(u64, Instant)>,
}

/// Everything on the screen.
#[derive(Debug)]
pub(crate) struct ScreenModel {
    pub(super) lang: Lang,
    pub(super) title: String,
    pub(super) heads: Vec<String>,
    rows: Vec<NodeRow>,
    nodes: BTreeMap<String, NodeTimeSeries>,
    links: Vec<(String, String, bool)>,
    /// The status lines, with problems first.
    pub(super) alerts: Vec<String>,
    pub(super) filter: String,
    pub(super) typing: bool,
    pub(super) help: bool,
}

impl ScreenModel {
    pub(super) fn new(lang: Lang) -> Self {
        Self {
            lang,
            title: String::new(),
            heads: Vec::new(),
            rows: Vec::new(),
            nodes: BTreeMap::new(),
            links: Vec::new(),
            alerts: Vec::new(),
            filter: String::new(),
            typing: false,
            help: false,
        }
    }

    /// Adds the responses that arrived at `now`.
    pub(super) fn update(&mut self, poll_data: &PollData<'_>, now: Instant) {
        let table = poll_data.table;
        self.title = escape::sanitize(table.title.as_deref().unwrap_or_default());
        let shown_columns: Vec<usize> = (0..table.columns.len()).filter(|at| !table.columns[*at].wide).collect();
        self.heads =
            shown_columns.iter().map(|at| self.lang.localize(table.columns[*at].head).to_uppercase()).collect();
        let row = |cells: &Vec<Cell>| NodeRow {
            cells: shown_columns.iter().filter_map(|at| Some(escape::sanitize(&cells.get(*at)?.text))).collect(),
            tone: cells.iter().map(|cell| cell.tone).find(|tone| *tone != Tone::Plain).unwrap_or_default(),
        };
        self.rows = table.rows.iter().map(row).collect();
        self.alerts = sort_problems_first(&table.footer);
        self.links =
            poll_data.links.iter().map(|(a, b, works)| (escape::sanitize(a), escape::sanitize(b), *works)).collect();
        // Cut links come first, because a small screen truncates the list.
        self.links.sort_by_key(|(_, _, works)| *works);
        let mut previous = std::mem::take(&mut self.nodes);
        for (node, lag) in poll_data.lags.iter().take(TIME_SERIES_MAX) {
            let name = escape::sanitize(node);
            let mut history = previous.remove(&name).unwrap_or_default();
            push_point(&mut history.lags, *lag);
            let count = poll_data.requests.get(node).copied();
            let rate = count.and_then(|count| requests_per_second(history.last_count?, count, now));
            push_point(&mut history.rates, rate);
            // After a silence, a node has a rate again only from its second response. An average over the silence would be
            // misleading.
            history.last_count = count.map(|count| (count, now));
            self.nodes.insert(name, history);
        }
    }

    /// Handles a round in which no node answered. The last data stays on the screen, with these alerts.
    pub(super) fn handle_no_answer(&mut self, alerts: Vec<String>) {
        self.alerts = sort_problems_first(&alerts);
    }

    /// Handles a key, and returns `false` if `top` should exit.
    pub(super) fn handle_key(&mut self, key: InputKey) -> bool {
        match key {
            InputKey::Interrupt => return false,
            InputKey::Char(c) if self.typing => {
                if !c.is_control() && self.filter.chars().count() < FILTER_CHARACTERS_MAX {
                    self.filter.push(c);
                }
            }
            InputKey::Backspace if self.typing => drop(self.filter.pop()),
            InputKey::Enter => (self.typing, self.help) = (false, false),
            InputKey::Escape if self.typing || !self.filter.is_empty() || self.help => {
                (self.typing, self.help) = (false, false);
                self.filter.clear();
            }
            InputKey::Escape | InputKey::Char('q') => return false,
            InputKey::Char('?') => self.help = !self.help,
            InputKey::Char('/') => self.typing = true,
            InputKey::Char(_) | InputKey::Backspace | InputKey::Resized => {}
        }
        true
    }

    fn matches_filter(&self, name: &str) -> bool {
        self.filter.is_empty() || name.to_lowercase().contains(&self.filter.to_lowercase())
    }

    /// Returns the rows that match the filter.
    pub(super) fn visible_rows(&self) -> Vec<&NodeRow> {
        self.rows.iter().filter(|row| row.cells.first().is_some_and(|name| self.matches_filter(name))).collect()
    }

    /// Returns the links that match the filter, cut links first.
    pub(super) fn links(&self) -> Vec<&(String, String, bool)> {
        self.links.iter().filter(|(from, to, _)| self.matches_filter(from) || self.matches_filter(to)).collect()
    }

    /// Each node's lag over time, oldest first.
    pub(super) fn lag_series(&self) -> Vec<(&str, Vec<Option<u64>>)> {
        self.time_series(|history| &history.lags)
    }

    /// Each node's requests per second over time, oldest first.
    pub(super) fn request_rate_series(&self) -> Vec<(&str, Vec<Option<u64>>)> {
        self.time_series(|history| &history.rates)
    }

    fn time_series(&self, of: fn(&NodeTimeSeries) -> &VecDeque<Option<u64>>) -> Vec<(&str, Vec<Option<u64>>)> {
        let shown = self.nodes.iter().filter(|(node, _)| self.matches_filter(node));
        shown.map(|(node, history)| (node.as_str(), of(history).iter().copied().collect())).collect()
    }
}

/// Returns the requests per second since the last count. A lower count means that the node restarted.
fn requests_per_second((last_count, counted_at): (u64, Instant), count: u64, now: Instant) -> Option<u64> {
    let ms = now.saturating_duration_since(counted_at).as_millis().max(1);
    let more = u128::from(count.checked_sub(last_count)?);
    u64::try_from(more * 1_000 / ms).ok()
}

/// Sorts the lines of a status with problems first, because a small screen truncates the list.
fn sort_problems_first(lines: &[String]) -> Vec<String> {
    let mut lines: Vec<String> = lines.iter().map(|line| escape::sanitize(line)).collect();
    lines.sort_by_key(|line| match line.chars().next() {
        Some('■') => 0,
        Some('▲') => 1,
        _ => 2,
    });
    lines
}

fn push_point(points: &mut VecDeque<Option<u64>>, value: Option<u64>) {
    if points.len() >= POINTS_MAX {
        points.pop_front();
    }
    points.push_back(value);
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::monitoring::status::samples;
    use std::time::Duration;

    fn lag(node: &str, entries: Option<u64>) -> (String, Option<u64>) {
        (node.to_owned(), entries)
    }

    /// A model that has polled the golden files' cluster twice, four seconds apart.
    pub(crate) fn model(lang: Lang) -> ScreenModel {
        let mut model = ScreenModel::new(lang);
        let start = Instant::now();
        let links = vec![
            ("centro".to_owned(), "jardins".to_owned(), true),
            ("centro".to_owned(), "cofre\u{1b}".to_owned(), false),
        ];
        let table = crate::golden::in_language(lang, || samples::degraded_report(lang)).table;
        for (second, (behind, total)) in [(0, (0, 100)), (4, (812, 500))] {
            let poll_data = PollData {
                table: &table,
                lags: vec![lag("centro", Some(0)), lag("jardins", None), lag("cofre", Some(behind))],
                links: links.clone(),
                requests: ["centro", "cofre"].map(|node| (node.to_owned(), total)).into(),
            };
            model.update(&poll_data, start + Duration::from_secs(second));
        }
        model
    }

    #[test]
    fn request_rates_come_from_count_deltas_and_history_is_bounded() {
        let mut model = model(Lang::En);
        assert_eq!(model.request_rate_series()[0], ("centro", vec![None, Some(100)]));
        assert_eq!(
            model.request_rate_series()[2],
            ("jardins", vec![None, None]),
            "a silent node has no rate, not none at all"
        );
        assert_eq!(model.lag_series()[1], ("cofre", vec![Some(0), Some(812)]));
        let table = samples::degraded_report(Lang::En).table;
        let now = Instant::now() + Duration::from_secs(60);
        let mut poll_data =
            PollData { table: &table, lags: vec![lag("centro", Some(3))], links: vec![], requests: [].into() };
        for count in [2, 2, 4] {
            poll_data.requests = [("centro".to_owned(), count)].into();
            model.update(&poll_data, now + Duration::from_secs(count));
        }
        let (_, rates) = model.request_rate_series()[0].clone();
        assert_eq!(rates[2..], [None, Some(0), Some(1)], "a count that fell is no rate");
        for _ in 0..500 {
            model.update(&poll_data, now);
        }
        assert_eq!(model.lag_series(), [("centro", vec![Some(3); POINTS_MAX])], "and who has left is gone");
        assert_eq!(model.request_rate_series()[0].1.len(), POINTS_MAX);
    }

    #[test]
    fn keys_set_the_filter_toggle_help_and_quit() {
        let mut model = model(Lang::En);
        assert!(
            model.handle_key(InputKey::Char('/'))
                && model.handle_key(InputKey::Char('q'))
                && model.handle_key(InputKey::Char('\u{7}'))
        );
        assert_eq!(
            (model.visible_rows().len(), model.filter.as_str()),
            (0, "q"),
            "a letter of the filter ends nothing"
        );
        assert!(
            model.handle_key(InputKey::Backspace)
                && model.handle_key(InputKey::Char('C'))
                && model.handle_key(InputKey::Char('o'))
        );
        assert!(model.handle_key(InputKey::Enter));
        assert_eq!((model.visible_rows().len(), model.links().len()), (1, 1));
        assert!(model.handle_key(InputKey::Escape) && model.handle_key(InputKey::Resized));
        assert_eq!(model.visible_rows().len(), 3);
        for shown in [true, false] {
            assert!(model.handle_key(InputKey::Char('?')));
            assert_eq!(model.help, shown);
        }
        assert!(
            !model.handle_key(InputKey::Char('q'))
                && !model.handle_key(InputKey::Escape)
                && !model.handle_key(InputKey::Interrupt)
        );
    }

    // What an operator has to see must not be the part that a small terminal cuts off.
    #[test]
    fn problems_are_listed_first() {
        let mut model = model(Lang::En);
        assert!(model.alerts[0].starts_with('■') && model.alerts[1].starts_with('▲'), "{:?}", model.alerts);
        assert_eq!(model.links()[0].1, "cofre\\u{1b}");
        model.handle_no_answer(vec!["gone\u{1b}".to_owned()]);
        assert_eq!((model.alerts.as_slice(), model.visible_rows().len()), (["gone\\u{1b}".to_owned()].as_slice(), 3));
    }
}
