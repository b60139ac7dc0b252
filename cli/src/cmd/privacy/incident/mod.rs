//! `plantao privacy incident`: the file of an incident. It only grows, so each change is one more entry.

mod theft_view;
pub(super) mod view;

use super::actors;
use super::view::{Change, SignedFiles, sheet};
use crate::cluster::ClusterCalls;
use crate::cmd::archive::view::Reader;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::Write;
use crate::output::files::{NewFile, unwritten};
use crate::session::Session;
use crate::{input, when};
use clap::{Args, Subcommand, ValueEnum};
use plantao_client::desk::{all_affected, sheets, theft};
use plantao_proto::public::v1::incident_entry::Step;
use plantao_proto::public::v1::{self, IncidentDecision, IncidentPhase, IncidentScope};
use plantao_text::desk as say;
use std::path::{Path, PathBuf};

/// The 4,000 characters of an entry, at four bytes each.
const TEXT_BYTES_MAX: u64 = 16_000;
/// A node counts the patients of a scope before it writes, which may take this long.
const COUNTING_MS: i64 = 120_000;

#[derive(Debug, Subcommand)]
pub(super) enum IncidentCommand {
    /// List the incidents, newest first
    List,
    /// Record a new incident, which starts the deadline for reporting it
    Open(OpenArgs),
    /// Show the history of an incident, and what is left to do
    Show {
        /// The number of the incident
        number: u32,
        /// Write the report, its signature and the cluster's public key into this directory
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
    /// Add a note to the incident
    #[command(mut_arg("text", |text| text.required(true)))]
    Note {
        #[command(flatten)]
        entry: EntryArgs,
        /// The phase that the note belongs to
        #[arg(long, value_name = "PHASE")]
        phase: Phase,
    },
    /// Say whose data is concerned, and count the patients
    Scope {
        #[command(flatten)]
        entry: EntryArgs,
        #[command(flatten)]
        scope: ScopeArgs,
    },
    /// Correct when the clinic learnt of the incident
    #[command(mut_arg("text", |text| text.required(true)))]
    Known {
        #[command(flatten)]
        entry: EntryArgs,
        /// When the clinic learnt of it: a day, a time, or how long ago, such as 2h
        time: String,
    },
    /// Record a notice, or the decision to send none
    Decide {
        #[command(flatten)]
        entry: EntryArgs,
        /// What was done; no-notice needs its reason in --text
        #[arg(requires_if("no-notice", "text"))]
        decision: Decision,
        /// When it was done: a day, a time, or how long ago, such as 2h (default: now)
        #[arg(long, value_name = "TIME")]
        at: Option<String>,
    },
    /// Close the incident; afterwards it accepts only notes
    Close {
        #[command(flatten)]
        entry: EntryArgs,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// List the affected patients with their contacts; each is an audited read
    Affected {
        /// The number of the incident
        number: u32,
        /// Write a spreadsheet (CSV) to this file instead; it must not exist
        #[arg(long, value_name = "FILE")]
        to: Option<PathBuf>,
    },
    /// Print the drafts of the notices to the ANPD and to the patients
    Draft {
        /// The number of the incident
        number: u32,
        /// Only the notice to this recipient
        recipient: Option<Recipient>,
        /// Write the drafts and the signed file of the incident into this directory
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
}

/// What happened, and since when the clinic knows.
#[derive(Debug, Args)]
pub(super) struct OpenArgs {
    /// A short title, without patients' names
    title: String,
    /// When the clinic learnt of it: a day, a time, or how long ago, such as 2h
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
    /// Mark the incident as a drill
    #[arg(long)]
    practice: bool,
    /// The alert that it began with, which then counts as reviewed
    #[arg(long, value_name = "NUMBER")]
    alert: Option<u32>,
    #[command(flatten)]
    write: Write,
}

/// What every entry has.
#[derive(Debug, Args)]
pub(super) struct EntryArgs {
    /// The number of the incident
    number: u32,
    /// What happened, without patients' names; - reads the standard input
    #[arg(long, value_name = "TEXT")]
    text: Option<String>,
    #[command(flatten)]
    write: Write,
}

/// Either actors in a period, or a lost place.
#[derive(Debug, Args)]
pub(super) struct ScopeArgs {
    /// The patients whom this login or UNIT/ROLE/NAME read or changed; may be repeated
    #[arg(long, value_name = "LOGIN", required_unless_present = "lost", requires = "from")]
    actor: Vec<String>,
    /// With --actor: from this day or time on, or for this long, such as 30d
    #[arg(long, value_name = "TIME")]
    from: Option<String>,
    /// The day or time at which the misuse ended or the equipment was lost (default: now)
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// All patients on this lost server, disk or bucket
    #[arg(long, value_name = "NAME", conflicts_with_all = ["actor", "from"], requires = "keys")]
    lost: Option<String>,
    /// With --lost: its keys or the recovery key were taken too. A unit's server without the lock holds its keys
    #[arg(long, conflicts_with = "actor", group = "keys")]
    keys_lost: bool,
    /// With --lost: no key was taken with it, as with a backup disk or the off-site server
    #[arg(long, conflicts_with = "actor", group = "keys")]
    keys_safe: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum Phase {
    Identification,
    Assessment,
    Containment,
    Eradication,
    Recovery,
    Communication,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum Decision {
    AuthorityTold,
    AuthorityToldInPart,
    SupplementSent,
    PatientsTold,
    DeclarationSent,
    NoNotice,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(super) enum Recipient {
    Authority,
    Patients,
    Declaration,
}

impl Phase {
    fn step(self) -> Step {
        let phase = match self {
            Self::Identification => IncidentPhase::Identification,
            Self::Assessment => IncidentPhase::Assessment,
            Self::Containment => IncidentPhase::Containment,
            Self::Eradication => IncidentPhase::Eradication,
            Self::Recovery => IncidentPhase::Recovery,
            Self::Communication => IncidentPhase::Communication,
        };
        Step::Phase(phase.into())
    }
}

impl Decision {
    fn step(self) -> Step {
        let decision = match self {
            Self::AuthorityTold => IncidentDecision::AuthorityTold,
            Self::AuthorityToldInPart => IncidentDecision::AuthorityToldInPart,
            Self::SupplementSent => IncidentDecision::SupplementSent,
            Self::PatientsTold => IncidentDecision::PatientsTold,
            Self::DeclarationSent => IncidentDecision::DeclarationSent,
            Self::NoNotice => IncidentDecision::NoNotice,
        };
        Step::Decision(decision.into())
    }
}

pub(super) async fn run(command: IncidentCommand, session: &Session) -> Result<Exit, Failure> {
    let cluster = &session.decided_cluster()?;
    let done_ms = if let IncidentCommand::Decide { at: Some(at), .. } = &command { session.zone.ago(at)? } else { 0 };
    let (action, entry, step) = match command {
        IncidentCommand::List => {
            let (at, incidents) = cluster.incidents().await?;
            return session.list(&view::list(&Reader::of(session), at.as_ref(), &incidents));
        }
        IncidentCommand::Open(args) => return open(args, cluster, session).await,
        IncidentCommand::Show { number, out } => {
            let (file, known) = (read(number, cluster).await?, actors::all(cluster).await?);
            let files = SignedFiles::write(out.as_deref(), &format!("incident-{number}"), file.report.as_ref())?;
            let lost = theft::lost_computers(cluster.client(), &file.theft.clone().unwrap_or_default()).await;
            return session.list(&view::file(&Reader::of(session), &file, lost.as_deref(), &known, &files));
        }
        IncidentCommand::Affected { number, to } => return affected(number, to.as_deref(), cluster, session).await,
        IncidentCommand::Draft { number, recipient, out } => {
            return draft(number, recipient, out.as_deref(), &read(number, cluster).await?, session);
        }
        IncidentCommand::Note { entry, phase } => ("incident.note", entry, phase.step()),
        IncidentCommand::Scope { entry, scope } => ("incident.scope", entry, scope.step(cluster, session).await?),
        IncidentCommand::Known { entry, time } => ("incident.known", entry, Step::KnownMs(session.zone.ago(&time)?)),
        IncidentCommand::Decide { entry, decision, .. } => ("incident.decide", entry, decision.step()),
        IncidentCommand::Close { entry, yes } => {
            if !yes && session.may_ask() {
                view::omissions(session.out.lang, &read(entry.number, cluster).await?)
                    .iter()
                    .for_each(|line| session.advise(line));
            }
            session.confirm_text(yes, &say::ask_close(session.out.lang, entry.number))?;
            ("incident.close", entry, Step::Decision(IncidentDecision::Closed.into()))
        }
    };
    let changed = add(&entry, step, done_ms, cluster, session).await?;
    show_change(action, entry.number, changed, cluster, session).await
}

async fn read(number: u32, cluster: &ClusterCalls) -> Result<v1::GetIncidentResponse, Failure> {
    Ok(cluster.client().get_incident(v1::GetIncidentRequest { read: Some(cluster.read()), number }).await?)
}

async fn open(args: OpenArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit, Failure> {
    let OpenArgs { title, known, practice, alert, write } = args;
    let (known_ms, header) = (known.map_or(Ok(0), |text| session.zone.ago(&text))?, session.header(&write)?);
    let (id, alert) = (header.request_id.to_wire(), alert.unwrap_or_default());
    let request = v1::OpenIncidentRequest { header: None, id, title, known_ms, practice, alert };
    let written = cluster.open_incident(&header, request).await?;
    show_change("incident.open", written.version, written.changed, cluster, session).await
}

/// Returns whether the file has changed.
async fn add(
    args: &EntryArgs,
    step: Step,
    done_ms: i64,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<bool, Failure> {
    let text = match args.text.as_deref() {
        Some("-") => input::text(TEXT_BYTES_MAX)?,
        text => text.unwrap_or_default().to_owned(),
    };
    let (mut header, mut cluster) = (session.header(&args.write)?, cluster.clone());
    if matches!(step, Step::Scope(_)) {
        cluster = cluster.patiently();
        // A request that the caller may repeat keeps the deadline that follows from its flags.
        if args.write.request_id.is_none() && args.write.not_after.is_none() {
            header.not_after_ms = header.not_after_ms.max(when::now_ms() + COUNTING_MS);
        }
    }
    let entry = Some(v1::IncidentEntry { step: Some(step), text, done_ms, ..v1::IncidentEntry::default() });
    let request =
        v1::AddIncidentEntryRequest { header: None, id: header.request_id.to_wire(), number: args.number, entry };
    Ok(cluster.add_incident_entry(&header, request).await?.changed)
}

/// The write stands also if the file cannot be read afterwards. Only the advice is then missing.
async fn show_change(
    action: &'static str,
    number: u32,
    changed: bool,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<Exit, Failure> {
    let (lang, mut next) = (session.out.lang, Vec::new());
    if !session.out.format.is_json()
        && let Ok(file) = read(number, &cluster.fresh()).await
        && let Some(incident) = &file.incident
    {
        next.extend(view::count_line(lang, incident).into_iter().chain(view::next_steps(lang, &file)));
    }
    session.list(&Change { action, number: Some(number), changed }.report(lang, next))
}

impl ScopeArgs {
    async fn step(self, cluster: &ClusterCalls, session: &Session) -> Result<Step, Failure> {
        let zone = &session.zone;
        let end = |text: String| zone.day(&text).map(|(_, end_ms)| end_ms).or_else(|_| zone.ago(&text));
        let to_ms = self.until.map_or(Ok(when::now_ms()), end)?;
        let from_ms = self.from.map_or(Ok(0), |text| zone.ago(&text))?;
        if to_ms <= from_ms {
            return Err(Failure::BadValue { field: "--until", why: "the period ends before it begins".to_owned() });
        }
        let known = if self.actor.is_empty() { Vec::new() } else { actors::all(cluster).await? };
        let found = self.actor.iter().map(|name| actors::find(&known, name).map(|actor| actor.id.clone()));
        let (actor_ids, lost_place) = (found.collect::<Result<_, _>>()?, self.lost.unwrap_or_default());
        Ok(Step::Scope(IncidentScope { actor_ids, from_ms, to_ms, lost_place, keys_lost: self.keys_lost }))
    }
}

async fn affected(number: u32, to: Option<&Path>, cluster: &ClusterCalls, session: &Session) -> Result<Exit, Failure> {
    let (file, lang) = (to.map(NewFile::create).transpose()?, session.out.lang);
    let patients = all_affected(cluster.patiently().client(), number).await?;
    let Some(file) = file else { return session.list(&view::affected(lang, &patients)) };
    let name = file.keep_with(sheets::affected(&patients).as_bytes())?;
    session.list(&sheet(lang, &name, patients.len(), say::sheet_has_contacts(lang)))
}

fn draft(
    number: u32,
    only: Option<Recipient>,
    out: Option<&Path>,
    file: &v1::GetIncidentResponse,
    session: &Session,
) -> Result<Exit, Failure> {
    let files = SignedFiles::write(out, &format!("incident-{number}"), file.report.as_ref())?;
    let all = [
        (Recipient::Authority, "authority", &file.authority_draft),
        (Recipient::Patients, "patients", &file.patients_draft),
        (Recipient::Declaration, "declaration", &file.declaration_draft),
    ];
    let mut drafts = Vec::new();
    for (_, recipient, text) in
        all.into_iter().filter(|(recipient, _, text)| only.map_or(!text.is_empty(), |only| only == *recipient))
    {
        if text.is_empty() {
            return Err(Failure::NotThere { why: say::next_decide(session.out.lang, number) });
        }
        // The officer completes a draft by hand, so `.draft` keeps a second run away from the finished notice.
        let path = out.map(|directory| directory.join(format!("incident-{number}-{recipient}.draft.txt")));
        if let Some(path) = &path {
            std::fs::write(path, text).map_err(unwritten(path))?;
        }
        drafts.push(view::Draft { recipient, text, file: path.map(|path| path.display().to_string()) });
    }
    let (lang, is_practice) = (session.out.lang, file.incident.as_ref().is_some_and(|incident| incident.practice));
    session.out.report(&view::drafts(lang, &drafts, &files))?;
    session.advise(&if is_practice { say::practice_sends_nothing(lang) } else { say::drafts_are_not_sent(lang) });
    Ok(Exit::Done)
}
