//! Tells this unit's node the web app's log and whether it would start again, and receives an operator's order to restart.

use crate::App;
use crate::cluster::{monitor, saved_time};
use crate::server::listener;
use crate::server::options::Options;
use plantao_net::pki::BrowserCertificates;
use plantao_net::system::process::boot;
use plantao_net::system::process::program::StartCheckStatus;
use plantao_net::system::process::{program, recent_log};
use plantao_proto::public::v1::ReportProcessRequest;
use plantao_text::{Text, text};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

const REPORT_EVERY: Duration = Duration::from_secs(1);
const LINES_SENT_MAX: usize = 300;
/// How long a restart waits for the forms and uploads that are in flight.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(20);

/// Each variable that `web.env` has had since this process began, with its value there now.
type EnvChanges = BTreeMap<String, Option<String>>;

/// Returns once a restart is ordered and the installed binary has shown that it can start.
pub(crate) async fn report_until_restart(app: &App) {
    let start_check = StartCheckStatus::default();
    let changes = watch::Sender::default();
    tokio::select! {
        () = keep_testing_next_start(&start_check, changes.subscribe()) => {}
        () = report_to_node(app, &start_check, &changes) => {}
    }
}

/// Rehearses the next start by the service manager: regularly, and as soon as `changes` is touched. Never returns.
async fn keep_testing_next_start(start_check: &StartCheckStatus, mut changes: watch::Receiver<EnvChanges>) {
    loop {
        let _ = timeout(start_check.check_interval(), changes.changed()).await;
        let variables = changes.borrow_and_update().clone();
        let result = program::check_program_would_start(&variables)
            .await
            .and(boot::check_starts_at_boot("plantao-web.service", &[]).await);
        if let Some(why) = start_check.record_result(&result) {
            crate::log(format_args!("warning: this web app would not start again: {why}"));
        }
    }
}

async fn report_to_node(app: &App, start_check: &StartCheckStatus, changes: &watch::Sender<EnvChanges>) {
    let mut delivered = Vec::new();
    let mut obstacle = None::<Text>;
    loop {
        sleep(REPORT_EVERY).await;
        let node = app.cluster_view.borrow().own_node.clone();
        let log = recent_log::last_lines(LINES_SENT_MAX);
        let report = ReportProcessRequest {
            page: app.options.origin("").trim_start_matches("https://").to_owned(),
            run: program::run_id(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            outdated: tokio::task::spawn_blocking(program::is_binary_replaced).await.unwrap_or(false),
            obstacle: obstacle.as_ref().map(Text::english).unwrap_or_default(),
            obstacle_id: if let Some(Text::Message { id, .. }) = &obstacle { id.to_string() } else { String::new() },
            would_not_start: start_check.has_failed(),
            log: if log == delivered { Vec::new() } else { log.clone() },
        };
        // The monitor logs why a node does not answer.
        let Ok(answer) = node.report_process(report).await else { continue };
        (delivered, obstacle) = (if answer.needs_log { Vec::new() } else { log }, None);
        changes.send_if_modified(|known| {
            let mut new = EnvChanges::from_iter(known.keys().map(|name| (name.clone(), None)));
            let own = answer.settings.into_iter().filter(|(name, _)| name.starts_with("PLANTAO_"));
            new.extend(own.map(|(name, value)| (name, Some(value))));
            new.values().any(Option::is_some) && std::mem::replace(known, new) != *known
        });
        if answer.restart {
            match prepare_restart(app).await {
                Ok(()) => return,
                Err(why) => obstacle = Some(why),
            }
            changes.send_modify(|_| {});
        }
    }
}

/// An ordered restart keeps this process's variables.
async fn prepare_restart(app: &App) -> Result<(), Text> {
    program::check_program_would_start(&EnvChanges::new()).await.map_err(Text::Literal)?;
    // A form in flight may start an import, so the check for imports comes after this wait.
    let _ = timeout(DRAIN_TIME_MAX, listener::wait_until_no_posts()).await;
    if app.imports.is_working() { Err(text!("process-is-importing")) } else { Ok(()) }
}

/// `--check`: the steps of a start that need no port. It writes nothing, because it runs beside the web app.
pub(crate) fn check_start(options: &Options) -> anyhow::Result<()> {
    saved_time::load_time_floor_while_locked(options);
    monitor::load_credentials(&options.credentials())?;
    match options.certificate {
        Some(_) => listener::ListenerCertificate::open(options).map(drop),
        None => Ok(BrowserCertificates::check_not_lost(&options.dir)?),
    }
}
