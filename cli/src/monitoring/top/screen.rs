//! Draws `top` as a pure function of the model. Colour only repeats what marks and words already say.
//!
//! ```text
//! title
//! ┌ nodes, as in `status` ──────────────┐
//! ┌ lag ────────┬ op/s ───────┬ links ──┐
//! ┌ alerts ─────────────────────────────┐
//! keys
//! ```
//! If a list does not fit, its lower border says how many items are hidden.

use super::model::{NodeRow, ScreenModel};
use crate::output::Tone;
use plantao_messages::say;
use plantao_text::Phrase;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::{Color, Style};
use ratatui::text::Line;
use ratatui::widgets::{Block, Clear, Paragraph, Sparkline, Table, Wrap};

/// The most rows of a history panel, which has one row for each node.
const HISTORY_ROWS_MAX: u16 = 8;
/// The rows or columns that a panel's two borders take.
const BORDER_CELLS: u16 = 2;
/// The rows reserved for alerts, borders included, however many nodes there are.
const ALERT_ROWS_MIN: u16 = 6;
const COLUMN_GAP: u16 = 2;
/// The width of a node's name beside its sparkline.
const NAME_CHARACTERS: usize = 10;

pub(super) fn draw(frame: &mut Frame<'_>, model: &ScreenModel) {
    let rows = model.visible_rows();
    let count = u16::try_from(rows.len()).unwrap_or(u16::MAX);
    // On a small screen, alerts get space first, then the nodes, then their histories.
    let room = frame.area().height.saturating_sub(ALERT_ROWS_MIN + 2);
    let node_rows = count.saturating_add(BORDER_CELLS + 1).min(room).max(BORDER_CELLS + 2);
    let history = count.clamp(1, HISTORY_ROWS_MAX).saturating_add(BORDER_CELLS).min(room.saturating_sub(node_rows));
    let history = if history > BORDER_CELLS { history } else { 0 };
    let [title, nodes, middle, alerts, keys] = Layout::vertical([
        Constraint::Length(1),
        Constraint::Length(node_rows),
        Constraint::Length(history),
        Constraint::Min(3),
        Constraint::Length(1),
    ])
    .areas(frame.area());
    frame.render_widget(Line::from(model.title.as_str()), title);
    draw_nodes(frame, model, &rows, nodes);
    let [lag, rate, links] =
        Layout::horizontal([Constraint::Percentage(35), Constraint::Percentage(35), Constraint::Percentage(30)])
            .areas(middle);
    draw_time_series(frame, &panel_title(model, Phrase("lag")), &model.lag_series(), lag);
    draw_time_series(frame, &panel_title(model, Phrase("ops-per-second")), &model.request_rate_series(), rate);
    draw_links(frame, model, links);
    let lines: Vec<Line<'_>> = model.alerts.iter().map(|line| Line::styled(line.as_str(), line_style(line))).collect();
    let text = Paragraph::new(lines).wrap(Wrap { trim: false });
    frame.render_widget(text.block(Block::bordered().title(panel_title(model, Phrase("health-situation")))), alerts);
    let bottom = if model.typing || !model.filter.is_empty() {
        format!("/{}", model.filter)
    } else {
        say!(model.lang, "health-keys")
    };
    frame.render_widget(Line::from(bottom), keys);
    if model.help {
        draw_help(frame, model);
    }
}

fn panel_title(model: &ScreenModel, word: Phrase) -> String {
    format!(" {} ", model.lang.localize(word))
}

/// Returns a panel for a list of `count` items. Its lower border says how many items do not fit.
fn list_panel(title: String, area: Rect, count: usize, other_rows: u16) -> Block<'static> {
    let room = usize::from(area.height.saturating_sub(BORDER_CELLS + other_rows));
    let block = Block::bordered().title(title);
    match count.checked_sub(room) {
        None | Some(0) => block,
        Some(hidden) => block.title_bottom(Line::from(format!(" +{hidden} ")).right_aligned()),
    }
}

fn tone_style(tone: Tone) -> Style {
    match tone {
        Tone::Plain => Style::new(),
        Tone::Good => Style::new().fg(Color::Green),
        Tone::Warn | Tone::Provisional => Style::new().fg(Color::Yellow),
        Tone::Bad => Style::new().fg(Color::Red),
    }
}

fn line_style(line: &str) -> Style {
    match line.chars().next() {
        Some('■') => tone_style(Tone::Bad),
        Some('▲') => tone_style(Tone::Warn),
        _ => Style::new(),
    }
}

fn draw_nodes(frame: &mut Frame<'_>, model: &ScreenModel, rows: &[&NodeRow], area: Rect) {
    let width = |at: usize| {
        let cells = rows.iter().filter_map(|row| row.cells.get(at));
        let longest = cells.chain(model.heads.get(at)).map(|text| text.chars().count()).max();
        u16::try_from(longest.unwrap_or(0)).unwrap_or(u16::MAX)
    };
    // Columns that do not fit are dropped whole, the last first, because half a name or half a number misleads.
    let mut left = area.width.saturating_sub(BORDER_CELLS);
    let fits = |width: &u16| {
        let fits = *width <= left;
        left = left.saturating_sub(width.saturating_add(COLUMN_GAP));
        fits
    };
    let widths: Vec<u16> = (0..model.heads.len()).map(width).take_while(fits).collect();
    let cells = |texts: &[String]| ratatui::widgets::Row::new(texts.iter().take(widths.len()).cloned());
    let body: Vec<_> = rows.iter().map(|row| cells(&row.cells).style(tone_style(row.tone))).collect();
    let block = list_panel(panel_title(model, Phrase("nodes")), area, rows.len(), 1);
    let table = Table::new(body, widths.iter().copied().map(Constraint::Length)).header(cells(&model.heads));
    frame.render_widget(table.column_spacing(COLUMN_GAP).block(block), area);
}

fn draw_time_series(frame: &mut Frame<'_>, title: &str, nodes: &[(&str, Vec<Option<u64>>)], area: Rect) {
    let block = list_panel(title.to_owned(), area, nodes.len(), 0);
    let inside = block.inner(area);
    frame.render_widget(block, area);
    for ((name, points), row) in nodes.iter().zip(inside.rows()) {
        let last = points.last().copied().flatten().map_or_else(|| "–".to_owned(), |last| last.to_string());
        let [label, line] = Layout::horizontal([Constraint::Length(18), Constraint::Min(1)]).areas(row);
        let short: String = name.chars().take(NAME_CHARACTERS).collect();
        frame.render_widget(Line::from(format!("{short:<NAME_CHARACTERS$} {last:>6}")), label);
        // The newest points are at the right end.
        let from = points.len().saturating_sub(usize::from(line.width));
        frame.render_widget(Sparkline::default().data(points[from..].iter().copied()), line);
    }
}

fn draw_links(frame: &mut Frame<'_>, model: &ScreenModel, area: Rect) {
    let links = model.links();
    let block = list_panel(panel_title(model, Phrase("health-links")), area, links.len(), 0);
    let lines = links.into_iter().map(|(from, to, works)| {
        let (mark, style) = if *works { ('●', tone_style(Tone::Good)) } else { ('■', tone_style(Tone::Bad)) };
        Line::styled(format!("{mark} {from} ⇄ {to}"), style)
    });
    frame.render_widget(Paragraph::new(lines.collect::<Vec<_>>()).block(block), area);
}

fn draw_help(frame: &mut Frame<'_>, model: &ScreenModel) {
    let text = say!(model.lang, "health-top-help");
    let height = u16::try_from(text.lines().count()).unwrap_or(u16::MAX).saturating_add(3);
    let area = frame.area();
    let width = area.width.saturating_sub(8).min(72);
    let height = height.min(area.height);
    let place = Rect { x: (area.width - width) / 2, y: (area.height - height) / 2, width, height };
    frame.render_widget(Clear, place);
    frame.render_widget(Paragraph::new(text).wrap(Wrap { trim: false }).block(Block::bordered().title(" ? ")), place);
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples {
    //! A fixed screen for golden files.
    use super::*;
    use crate::monitoring::top::model::InputKey;
    use crate::monitoring::top::model::tests::model;
    use plantao_messages::Lang;
    use ratatui::Terminal;
    use ratatui::backend::TestBackend;

    fn render_to_string(model: &ScreenModel, width: u16, height: u16) -> String {
        let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
        terminal.draw(|frame| draw(frame, model)).unwrap();
        let buffer = terminal.backend().buffer();
        let row = |y: u16| (0..width).map(|x| buffer[(x, y)].symbol()).collect::<String>();
        (0..height).map(|y| row(y).trim_end().to_owned() + "\n").collect()
    }

    /// Both languages, a filter, and the help.
    pub(crate) fn screens() -> String {
        let mut text = format!("== pt-br\n{}", render_to_string(&model(Lang::PtBr), 118, 26));
        text += &format!("== en\n{}", render_to_string(&model(Lang::En), 118, 26));
        text += &format!("== en, a small terminal\n{}", render_to_string(&model(Lang::En), 80, 16));
        let mut filtered = model(Lang::En);
        ['/', 'c', 'o', 'f'].into_iter().for_each(|c| assert!(filtered.handle_key(InputKey::Char(c))));
        text += &format!("== en, filtered\n{}", render_to_string(&filtered, 118, 20));
        let mut help = model(Lang::PtBr);
        help.handle_key(InputKey::Char('?'));
        text += &format!("== help, pt-br\n{}", render_to_string(&help, 80, 24));
        let mut help = model(Lang::En);
        help.handle_key(InputKey::Char('?'));
        text + &format!("== help, en\n{}", render_to_string(&help, 80, 24))
    }

    /// A terminal can have any size, especially while somebody drags its corner.
    #[test]
    fn drawing_works_at_every_terminal_size() {
        let mut model = model(Lang::PtBr);
        for (width, height) in [(1, 1), (2, 40), (10, 5), (300, 100), (40, 3)] {
            render_to_string(&model, width, height);
            model.handle_key(InputKey::Char('?'));
        }
        render_to_string(&ScreenModel::new(Lang::En), 80, 24);
    }
}
