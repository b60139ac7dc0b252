//! `plantao undo plan|apply`. The node decides what is restored, and in which order. This module requests the plan, shows it,
//! asks for confirmation, and follows the progress.
//!
//! Times are read in `--zone`, else in the zone of the first of these: `--unit`, the object's unit, the author's units,
//! the caller's unit, all units. If the units lie in several zones, the CLI uses `America/Sao_Paulo`. Every plan names
//! its zone.

mod scope;
pub(crate) mod view;

use crate::clinic::agenda::{self, BookingFormatter};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::Format;
use crate::session::names::Names;
use crate::session::{Session, context, ids};
use crate::time::Zone;
use clap::{Args, Subcommand};
use plantao_net::id::Id;
use plantao_proto::public::v1::apply_restore_response::Done;
use plantao_proto::public::v1::{ApplyRestoreRequest, PlanRestoreRequest};
use plantao_text::{Phrase, code, text};
use scope::ScopeArgs;
use view::UndoPlan;

/// Digits of a plan's number in a command: enough to distinguish two plans.
const PLAN_DIGITS: usize = 8;

/// The commands that restore the clinic's data to an earlier time.
#[derive(Debug, Subcommand)]
pub(crate) enum UndoCommand {
    #[command(about = "help-restore-plan")]
    Plan(ScopeArgs),
    #[command(about = "help-restore-apply")]
    Apply(ApplyArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ApplyArgs {
    #[command(flatten)]
    scope: ScopeArgs,
    #[arg(long, value_name = "TEXT", help = "help-restore-apply-reason")]
    reason: String,
    #[arg(long, value_name = "PLAN", value_parser = parse_plan_number, help = "help-restore-apply-plan")]
    plan: Option<String>,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

fn parse_plan_number(text: &str) -> Result<String, &'static str> {
    let is_valid = (PLAN_DIGITS..=64).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_valid { Ok(text.to_lowercase()) } else { Err(Phrase("cli-8-to-64-digits").local()) }
}

pub(crate) async fn run(command: UndoCommand, session: &Session) -> Result<Exit> {
    let result = match command {
        UndoCommand::Plan(args) => plan(&args, session).await,
        UndoCommand::Apply(args) => apply(args, session).await,
    };
    if matches!(result, Err(Failure::Denied { .. })) {
        session.hint(text!("cli-undo-needs-certificate"));
    }
    result
}

async fn plan(args: &ScopeArgs, session: &Session) -> Result<Exit> {
    let (shown, zones, names) = fetch_plan(args, session).await?;
    session.print_result(&shown.plan_report(&BookingFormatter { lang: session.out.lang, zone: &zones, names: &names }))
}

async fn apply(args: ApplyArgs, session: &Session) -> Result<Exit> {
    let (shown, zones, names) = fetch_plan(&args.scope, session).await?;
    let formatter = BookingFormatter { lang: session.out.lang, zone: &zones, names: &names };
    let digest = ids::hex(&shown.plan.summary.plan_digest);
    if args.plan.as_ref().is_some_and(|seen| !digest.starts_with(seen)) {
        let why = format!("{} ≠ {}", args.plan.unwrap_or_default(), digest.get(..PLAN_DIGITS).unwrap_or(&digest));
        return Err(Failure::Refused { code: code::OTHER_PLAN, why, help: None });
    }
    let total = shown.plan.summary.returns + shown.plan.summary.cancels;
    if total == 0 {
        session.out.print_report(&shown.done_report(&formatter, Default::default()))?;
        return Ok(shown.exit_code());
    }
    if !args.yes && !session.out.quiet {
        // A user who gives the plan's number has already seen the plan, so a summary is enough.
        let table = shown.confirmation_table(&formatter, args.plan.is_none());
        let wide = session.out.format == Format::Wide;
        session.out.print_stderr(table.render(session.out.lang, session.out.style, wide).trim_end());
    }
    let settings = context::resolve_context(&session.global)?.context;
    let label = if settings.label.is_empty() { settings.cluster } else { settings.label };
    session.confirm(args.yes, &text!("cli-ask", label))?;

    let bar = session.out.progress_bar(total, "{wide_bar} {pos}/{len} {eta}");
    // With `--yes` and no `--plan`, the user wants the scope restored even if the plan has just changed.
    let is_any_plan = args.yes && args.plan.is_none();
    let request = ApplyRestoreRequest {
        scope: Some(shown.scope.scope.clone()),
        at_ms: shown.scope.at_ms,
        reason: args.reason,
        restore_id: Id::random().map_err(Failure::other)?.to_wire(),
        plan_digest: if is_any_plan { Default::default() } else { shown.plan.summary.plan_digest.clone() },
    };
    let mut done = view::ItemCounts::default();
    let cluster = session.cluster_without_provisional()?;
    let on_done = |restored: &Done| {
        done.add(restored.module(), restored.ids.len() as u64);
        bar.inc(restored.ids.len() as u64);
    };
    let left = Box::pin(cluster.apply_restore(request, on_done)).await;
    bar.finish_and_clear();
    let left = UndoPlan { plan: left?, ..shown };
    session.out.print_report(&left.done_report(&formatter, done))?;
    Ok(left.exit_code())
}

/// Asks for a plan, for the zones of the units, and for the names of professionals and rooms.
async fn fetch_plan(args: &ScopeArgs, session: &Session) -> Result<(UndoPlan, Zone, Names)> {
    let cluster = session.cluster_without_provisional()?;
    args.check_times(&session.zone)?;
    let zones = session.unit_zones(&cluster).await?;
    let resolved = Box::pin(args.resolve(&cluster, &zones)).await?;
    let request = PlanRestoreRequest { scope: Some(resolved.scope.clone()), at_ms: resolved.at_ms };
    let plan = Box::pin(cluster.plan_restore(request)).await?;
    let names = agenda::load_directory_names(session, &cluster, []).await;
    Ok((UndoPlan { scope: resolved, plan, command: args.undo_command_line(&session.global) }, zones, names))
}
