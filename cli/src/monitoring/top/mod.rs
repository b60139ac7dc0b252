//! `plantao top`: the cluster on one screen, refreshed every two seconds.
//!
//! ```text
//! status + health of every node, one round at a time ─► model.update (pure)  ─┐
//! keys ─────────────────────────────────────────────► model.handle_key (pure) ┴► screen::draw (pure) ─► terminal
//! ```
//! Nothing here changes the cluster. The nodes are polled in a separate task, so a slow node never delays a key or a redraw. The
//! terminal is restored on exit, also after a panic or a signal.

mod model;
mod screen;

#[cfg(test)]
pub(crate) use screen::samples::screens;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::health;
use crate::monitoring::status::{self, ClusterStatus, StatusFormatter};
use crate::session::Session;
use model::{InputKey, PollData, ScreenModel};
use plantao_client::Cluster;
use plantao_messages::say;
use ratatui::Terminal;
use ratatui::backend::CrosstermBackend;
use ratatui::crossterm::cursor::Show;
use ratatui::crossterm::event::{self, Event, KeyCode, KeyEventKind, KeyModifiers};
use ratatui::crossterm::execute;
use ratatui::crossterm::terminal::{EnterAlternateScreen, LeaveAlternateScreen, disable_raw_mode, enable_raw_mode};
use std::io::{self, IsTerminal, Stdout};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

/// The pause between two polling rounds. A round lasts as long as its slowest node, which is five seconds at most.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How often the keyboard thread checks whether its receiver still exists.
const KEY_WAIT: Duration = Duration::from_millis(100);
/// The most key presses that are queued.
const KEYS_MAX: usize = 32;

pub(crate) async fn run(session: &Session) -> Result<Exit> {
    // A terminal without frames is a dumb terminal, which would display the control characters.
    if session.out.format.is_json() || !session.out.style.framed || !io::stdin().is_terminal() {
        return Err(Failure::NeedsTerminal);
    }
    let (cluster, label) = session.admin_cluster_and_label()?;
    let mut model = ScreenModel::new(session.out.lang);
    let (sender, mut keys) = mpsc::channel(KEYS_MAX);
    let mut terminate = signal(SignalKind::terminate()).map_err(Failure::other)?;
    let mut terminal = TerminalGuard::open().map_err(Failure::from_output_error)?;
    // A keyboard read cannot be cancelled, so this thread ends by itself soon after the receiver is dropped.
    std::thread::spawn(move || read_keys(&sender));
    let mut poll_task: Option<JoinHandle<PollRound>> = None;
    let mut next = Instant::now();
    loop {
        terminal.draw(&model).map_err(Failure::from_output_error)?;
        let turn = async {
            match &mut poll_task {
                Some(poll_task) => Some(poll_task.await),
                None => {
                    tokio::time::sleep_until(next.into()).await;
                    None
                }
            }
        };
        tokio::select! {
            key = keys.recv() => match key {
                // If the keyboard thread has ended, the terminal is gone.
                None | Some(InputKey::Interrupt) => return Err(Failure::Interrupted),
                Some(key) if model.handle_key(key) => {}
                Some(_) => return Ok(Exit::Done),
            },
            _ = terminate.recv() => return Err(Failure::Interrupted),
            poll_data = turn => match poll_data {
                None => {
                    let cluster = cluster.clone();
                    poll_task = Some(tokio::spawn(poll_nodes(cluster)));
                }
                Some(poll_data) => {
                    poll_task = None;
                    next = Instant::now() + POLL_INTERVAL;
                    update_model(&mut model, &poll_data.map_err(Failure::other)?, session, &label);
                }
            }
        }
    }
}

/// The responses of one polling round.
struct PollRound {
    statuses: Vec<status::StatusProbe>,
    probes: Vec<health::HealthProbe>,
    at: Instant,
}

async fn poll_nodes(cluster: Cluster) -> PollRound {
    let (statuses, probes) = tokio::join!(status::poll_status(&cluster), health::probe_all(&cluster));
    PollRound { statuses, probes, at: Instant::now() }
}

fn update_model(model: &mut ScreenModel, round: &PollRound, session: &Session, label: &str) {
    let lang = session.out.lang;
    let Some(mut status) = ClusterStatus::merge(&round.statuses) else {
        let lost = round.statuses.iter().filter_map(|one| {
            let why = one.answer.as_ref().err()?.clone();
            Some(say!(lang, "health-lost", address = one.address, why))
        });
        return model.handle_no_answer(lost.collect());
    };
    status.stale = session.global.stale;
    let report = status.report(&StatusFormatter::new(session, label));
    let answers = round.probes.iter().filter_map(health::HealthProbe::answer);
    let requests = answers.map(|answer| (answer.node_name.clone(), answer.public_requests_total)).collect();
    let links =
        status.node_pairs().into_iter().map(|pair| (pair.ends[0].clone(), pair.ends[1].clone(), pair.is_connected()));
    let poll_data = PollData { table: &report.table, lags: status.lags_by_node(), links: links.collect(), requests };
    model.update(&poll_data, round.at);
}

fn read_keys(keys: &mpsc::Sender<InputKey>) {
    loop {
        let pressed = match event::poll(KEY_WAIT) {
            Ok(true) => event::read(),
            Ok(false) if keys.is_closed() => return,
            Ok(false) => continue,
            Err(_) => return,
        };
        let key = match pressed {
            Ok(Event::Key(key)) if key.kind != KeyEventKind::Release => match key.code {
                KeyCode::Char('c') if key.modifiers.contains(KeyModifiers::CONTROL) => InputKey::Interrupt,
                KeyCode::Char(c) => InputKey::Char(c),
                KeyCode::Enter => InputKey::Enter,
                KeyCode::Esc => InputKey::Escape,
                KeyCode::Backspace => InputKey::Backspace,
                _ => continue,
            },
            Ok(Event::Resize(..)) => InputKey::Resized,
            Ok(_) => continue,
            Err(_) => return,
        };
        if keys.blocking_send(key).is_err() {
            return;
        }
    }
}

/// Whether `top` currently controls the terminal. The flag ensures that the terminal is restored only once.
static TERMINAL_IS_RAW: AtomicBool = AtomicBool::new(false);

fn restore_terminal() {
    if TERMINAL_IS_RAW.swap(false, Ordering::SeqCst) {
        // If the terminal is gone, there is nowhere to report the error.
        let _ = execute!(io::stdout(), LeaveAlternateScreen, Show);
        let _ = disable_raw_mode();
    }
}

/// A guard that restores the terminal, however `top` ends.
struct TerminalGuard {
    terminal: Terminal<CrosstermBackend<Stdout>>,
}

impl TerminalGuard {
    fn open() -> io::Result<Self> {
        // Restores the terminal before a panic is printed, or the message would vanish with the alternate screen.
        let previous_hook = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            restore_terminal();
            previous_hook(panic);
        }));
        enable_raw_mode()?;
        TERMINAL_IS_RAW.store(true, Ordering::SeqCst);
        let screen = Self { terminal: Terminal::new(CrosstermBackend::new(io::stdout()))? };
        execute!(io::stdout(), EnterAlternateScreen)?;
        Ok(screen)
    }

    fn draw(&mut self, model: &ScreenModel) -> io::Result<()> {
        self.terminal.draw(|frame| screen::draw(frame, model)).map(drop)
    }
}

impl Drop for TerminalGuard {
    fn drop(&mut self) {
        restore_terminal();
    }
}
