//! `plantao privacy incident`: the file of an incident. The file is append-only, so each change is a new entry.

mod theft_view;
pub(super) mod view;

use super::actors;
use super::view::{PrivacyWriteResult, SignedFiles, spreadsheet_report};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::files::{PrivateOutputFile, write_failure};
use crate::session::Session;
use crate::session::calls::ClusterCalls;
use crate::session::gaps::{dropped_trail_json, warn_of_data_gaps};
use crate::session::options::{WriteOptions, choice_parser};
use crate::{input, time};
use clap::{Args, Subcommand, ValueEnum};
use plantao_messages::say;
use plantao_privacy::{list_affected_patients, spreadsheets, theft};
use plantao_proto::public::v1::incident_entry::Step;
use plantao_proto::public::v1::{self, IncidentDecision, IncidentPhase, IncidentScope};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};

/// The 4,000 characters of an entry, at four bytes each.
const TEXT_BYTES_MAX: u64 = 16_000;
/// A node counts the patients of a scope before it writes, which may take this long.
const PATIENT_COUNT_MS_MAX: i64 = 120_000;

#[derive(Debug, Subcommand)]
pub(super) enum IncidentCommand {
    #[command(about = "help-privacy-incident-list")]
    List,
    #[command(about = "help-privacy-incident-open")]
    Open(OpenArgs),
    #[command(about = "help-privacy-incident-show")]
    Show {
        #[arg(help = "help-privacy-incident-entry-number")]
        number: u32,
        #[arg(long, value_name = "DIR", help = "help-erasure-report-out")]
        out: Option<PathBuf>,
    },
    #[command(mut_arg("text", |text| text.required(true)), about = "help-privacy-incident-note")]
    Note {
        #[command(flatten)]
        entry: IncidentEntryArgs,
        #[arg(long, value_name = "PHASE", help = "help-privacy-incident-note-phase")]
        #[arg(value_parser = choice_parser(PHASES))]
        phase: IncidentPhase,
    },
    #[command(about = "help-privacy-incident-scope")]
    Scope {
        #[command(flatten)]
        entry: IncidentEntryArgs,
        #[command(flatten)]
        scope: ScopeArgs,
    },
    #[command(mut_arg("text", |text| text.required(true)), about = "help-privacy-incident-known")]
    Known {
        #[command(flatten)]
        entry: IncidentEntryArgs,
        #[arg(help = "help-privacy-incident-open-known")]
        time: String,
    },
    #[command(about = "help-privacy-incident-decide")]
    Decide {
        #[command(flatten)]
        entry: IncidentEntryArgs,
        #[arg(requires_if("no-notice", "text"), help = "help-privacy-incident-decide-decision")]
        #[arg(value_parser = choice_parser(DECISIONS))]
        decision: IncidentDecision,
        #[arg(long, value_name = "TIME", help = "help-privacy-incident-decide-at")]
        at: Option<String>,
    },
    #[command(about = "help-privacy-incident-close")]
    Close {
        #[command(flatten)]
        entry: IncidentEntryArgs,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
    #[command(about = "help-privacy-incident-affected")]
    Affected {
        #[arg(help = "help-privacy-incident-entry-number")]
        number: u32,
        #[arg(long, value_name = "FILE", help = "help-privacy-statistics-to")]
        to: Option<PathBuf>,
    },
    #[command(about = "help-privacy-incident-draft")]
    Draft {
        #[arg(help = "help-privacy-incident-entry-number")]
        number: u32,
        #[arg(help = "help-privacy-incident-draft-recipient")]
        recipient: Option<RecipientArg>,
        #[arg(long, value_name = "DIR", help = "help-privacy-incident-draft-out")]
        out: Option<PathBuf>,
    },
}

#[derive(Debug, Args)]
pub(super) struct OpenArgs {
    #[arg(help = "help-privacy-incident-open-title")]
    title: String,
    #[arg(long, value_name = "TIME", help = "help-privacy-incident-open-known")]
    known: Option<String>,
    #[arg(long, help = "help-privacy-incident-open-practice")]
    practice: bool,
    #[arg(long, value_name = "NUMBER", help = "help-privacy-incident-open-alert")]
    alert: Option<u32>,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(super) struct IncidentEntryArgs {
    #[arg(help = "help-privacy-incident-entry-number")]
    number: u32,
    #[arg(long, value_name = "TEXT", help = "help-privacy-alert-review-explanation")]
    text: Option<String>,
    #[command(flatten)]
    write: WriteOptions,
}

/// Either actors in a period, or a lost place.
#[derive(Debug, Args)]
pub(super) struct ScopeArgs {
    #[arg(
        long,
        value_name = "LOGIN",
        required_unless_present = "lost",
        requires = "from",
        help = "help-privacy-incident-scope-actor"
    )]
    actor: Vec<String>,
    #[arg(long, value_name = "TIME", help = "help-privacy-incident-scope-from")]
    from: Option<String>,
    #[arg(long, value_name = "TIME", help = "help-privacy-incident-scope-until")]
    until: Option<String>,
    #[arg(long, value_name = "NAME", conflicts_with_all = ["actor", "from"], requires = "keys", help = "help-privacy-incident-scope-lost")]
    lost: Option<String>,
    #[arg(long, conflicts_with = "actor", group = "keys", help = "help-privacy-incident-scope-keys-lost")]
    keys_lost: bool,
    #[arg(long, conflicts_with = "actor", group = "keys", help = "help-privacy-incident-scope-keys-safe")]
    keys_safe: bool,
}

const PHASES: &[(&str, IncidentPhase)] = &[
    ("identification", IncidentPhase::Identification),
    ("assessment", IncidentPhase::Assessment),
    ("containment", IncidentPhase::Containment),
    ("eradication", IncidentPhase::Eradication),
    ("recovery", IncidentPhase::Recovery),
    ("communication", IncidentPhase::Communication),
];

const DECISIONS: &[(&str, IncidentDecision)] = &[
    ("authority-told", IncidentDecision::AuthorityTold),
    ("authority-told-in-part", IncidentDecision::AuthorityToldInPart),
    ("supplement-sent", IncidentDecision::SupplementSent),
    ("patients-told", IncidentDecision::PatientsTold),
    ("declaration-sent", IncidentDecision::DeclarationSent),
    ("no-notice", IncidentDecision::NoNotice),
];

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(super) enum RecipientArg {
    #[value(name = "authority")]
    Regulator,
    Patients,
    Declaration,
}

pub(super) async fn run(command: IncidentCommand, session: &Session) -> Result<Exit> {
    let cluster = &session.cluster_without_provisional()?;
    let done_ms =
        if let IncidentCommand::Decide { at: Some(at), .. } = &command { session.zone.parse_past(at)? } else { 0 };
    let (action, entry, step) = match command {
        IncidentCommand::List => {
            let (at, incidents) = cluster.incidents().await?;
            let mut gaps = Vec::from_iter(incidents.iter().flat_map(|incident| incident.gaps.iter().cloned()));
            gaps.sort_by_key(|gap| gap.until_ms);
            gaps.dedup();
            warn_of_data_gaps(session, &gaps);
            return session.print_list(&view::list_report(&session.formatter(), at.as_ref(), &incidents));
        }
        IncidentCommand::Open(args) => return open_incident(args, cluster, session).await,
        IncidentCommand::Show { number, out } => {
            let file = fetch_incident(number, cluster).await?;
            warn_of_incident_gaps(session, &file);
            let known_actors = actors::list_actors(cluster).await?;
            let files = SignedFiles::write(out.as_deref(), &format!("incident-{number}"), file.report.as_ref())?;
            let lost = theft::fetch_lost_server_locks(cluster.client(), &file.theft.clone().unwrap_or_default()).await;
            let report = view::file(&session.formatter(), &file, lost.as_deref(), &known_actors, &files);
            return session.print_list(&report);
        }
        IncidentCommand::Affected { number, to } => {
            return output_affected(number, to.as_deref(), cluster, session).await;
        }
        IncidentCommand::Draft { number, recipient, out } => {
            let file = fetch_incident(number, cluster).await?;
            warn_of_incident_gaps(session, &file);
            return output_draft_notices(number, recipient, out.as_deref(), &file, session);
        }
        IncidentCommand::Note { entry, phase } => ("incident.note", entry, Step::Phase(phase.into())),
        IncidentCommand::Scope { entry, scope } => {
            ("incident.scope", entry, scope.resolve_step(cluster, session).await?)
        }
        IncidentCommand::Known { entry, time } => {
            ("incident.known", entry, Step::KnownMs(session.zone.parse_past(&time)?))
        }
        IncidentCommand::Decide { entry, decision, .. } => ("incident.decide", entry, Step::Decision(decision.into())),
        IncidentCommand::Close { entry, yes } => {
            if !yes && session.may_prompt() {
                let file = fetch_incident(entry.number, cluster).await?;
                view::describe_missing_entries(session.out.lang, &file)
                    .iter()
                    .for_each(|line| session.print_hint(line));
            }
            session.confirm(yes, &text!("privacy-ask-close", number = entry.number))?;
            ("incident.close", entry, Step::Decision(IncidentDecision::Closed.into()))
        }
    };
    let changed = append_entry(&entry, step, done_ms, cluster, session).await?;
    print_change_report(action, entry.number, changed, cluster, session).await
}

async fn fetch_incident(number: u32, cluster: &ClusterCalls) -> Result<v1::GetIncidentResponse> {
    Ok(cluster.client().get_incident(v1::GetIncidentRequest { read: cluster.read(), number }).await?)
}

fn warn_of_incident_gaps(session: &Session, file: &v1::GetIncidentResponse) {
    if let Some(incident) = &file.incident {
        warn_of_data_gaps(session, &incident.gaps);
    }
}

async fn open_incident(args: OpenArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit> {
    let OpenArgs { title, known, practice, alert, write } = args;
    let known_ms = known.map_or(Ok(0), |text| session.zone.parse_past(&text))?;
    let header = session.write_header(&write)?;
    let id = header.request_id.to_wire();
    let alert = alert.unwrap_or_default();
    let request = v1::OpenIncidentRequest { header: None, id, title, known_ms, practice, alert };
    let written = cluster.open_incident(&header, request).await?;
    print_change_report("incident.open", written.version, written.changed, cluster, session).await
}

/// Appends an entry, and returns whether the incident's file changed.
async fn append_entry(
    args: &IncidentEntryArgs,
    step: Step,
    done_ms: i64,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<bool> {
    let text = match args.text.as_deref() {
        Some("-") => input::read_stdin(TEXT_BYTES_MAX)?,
        text => text.unwrap_or_default().to_owned(),
    };
    let mut header = session.write_header(&args.write)?;
    let mut cluster = cluster.clone();
    if matches!(step, Step::Scope(_)) {
        cluster = cluster.with_timeout();
        // A request that the caller may repeat keeps the deadline that follows from its flags.
        if args.write.request_id.is_none() && args.write.not_after.is_none() {
            header.not_after_ms = header.not_after_ms.max(time::now_ms() + PATIENT_COUNT_MS_MAX);
        }
    }
    let entry = Some(v1::IncidentEntry { step: Some(step), text, done_ms, ..v1::IncidentEntry::default() });
    let request =
        v1::AddIncidentEntryRequest { header: None, id: header.request_id.to_wire(), number: args.number, entry };
    Ok(cluster.add_incident_entry(&header, request).await?.changed)
}

/// Reports a change. If the file cannot be read after the write, the command still succeeds and only omits the advice.
async fn print_change_report(
    action: &'static str,
    number: u32,
    changed: bool,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<Exit> {
    let lang = session.out.lang;
    let mut next = Vec::new();
    if !session.out.format.is_json()
        && let Ok(file) = fetch_incident(number, &cluster.with_fresh_reads()).await
        && let Some(incident) = &file.incident
    {
        warn_of_data_gaps(session, &incident.gaps);
        next.extend(view::affected_count_line(lang, incident).into_iter().chain(view::next_steps(lang, &file)));
    }
    PrivacyWriteResult { action, number: Some(number), changed }.print(session, next)
}

impl ScopeArgs {
    async fn resolve_step(self, cluster: &ClusterCalls, session: &Session) -> Result<Step> {
        let zone = &session.zone;
        let end =
            |text: String| zone.parse_day_range(&text).map(|(_, end_ms)| end_ms).or_else(|_| zone.parse_past(&text));
        let to_ms = self.until.map_or(Ok(time::now_ms()), end)?;
        let from_ms = self.from.map_or(Ok(0), |text| zone.parse_past(&text))?;
        if to_ms <= from_ms {
            return Err(Failure::bad_value("--until", Phrase("server-period-ends-before-begins")));
        }
        let known = if self.actor.is_empty() { Vec::new() } else { actors::list_actors(cluster).await? };
        let matches = self.actor.iter().map(|name| actors::find_actor(&known, name).map(|actor| actor.id.clone()));
        let actor_ids = matches.collect::<Result<_, _>>()?;
        let lost_place = self.lost.unwrap_or_default();
        Ok(Step::Scope(IncidentScope { actor_ids, from_ms, to_ms, lost_place, keys_lost: self.keys_lost }))
    }
}

async fn output_affected(number: u32, to: Option<&Path>, cluster: &ClusterCalls, session: &Session) -> Result<Exit> {
    let file = to.map(PrivateOutputFile::create).transpose()?;
    let lang = session.out.lang;
    let (patients, gaps) = list_affected_patients(cluster.with_timeout().client(), number).await?;
    warn_of_data_gaps(session, &gaps);
    let Some(file) = file else { return session.print_list(&view::affected_patients_report(lang, &patients, &gaps)) };
    let name = file.write_and_persist(spreadsheets::affected_patients_csv(&patients).as_bytes())?;
    let advice = say!(lang, "privacy-sheet-has-contacts");
    session.print_list(&spreadsheet_report(lang, &name, patients.len(), advice, Some(dropped_trail_json(&gaps))))
}

fn output_draft_notices(
    number: u32,
    only: Option<RecipientArg>,
    out: Option<&Path>,
    file: &v1::GetIncidentResponse,
    session: &Session,
) -> Result<Exit> {
    let files = SignedFiles::write(out, &format!("incident-{number}"), file.report.as_ref())?;
    let all = [
        (RecipientArg::Regulator, "authority", &file.authority_draft),
        (RecipientArg::Patients, "patients", &file.patients_draft),
        (RecipientArg::Declaration, "declaration", &file.declaration_draft),
    ];
    let mut drafts = Vec::new();
    for (_, recipient, text) in
        all.into_iter().filter(|(recipient, _, text)| only.map_or(!text.is_empty(), |only| only == *recipient))
    {
        if text.is_empty() {
            return Err(Failure::NotFoundOnNode { why: say!(session.out.lang, "privacy-next-decide", number) });
        }
        // The officer completes a draft by hand, so `.draft` keeps a second run away from the finished notice.
        let path = out.map(|directory| directory.join(format!("incident-{number}-{recipient}.draft.txt")));
        if let Some(path) = &path {
            std::fs::write(path, text).map_err(write_failure(path))?;
        }
        drafts.push(view::NoticeDraft { recipient, text, file: path.map(|path| path.display().to_string()) });
    }
    let lang = session.out.lang;
    let is_practice = file.incident.as_ref().is_some_and(|incident| incident.practice);
    session.out.print_report(&view::notice_drafts_report(lang, &drafts, &files))?;
    session.hint(if is_practice {
        text!("privacy-practice-sends-nothing")
    } else {
        text!("privacy-drafts-are-not-sent")
    });
    Ok(Exit::Done)
}
