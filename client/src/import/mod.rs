//! Import of a clinic's data: a directory of FHIR R4 files, one resource a line, and images with a table of them. A bad line is told and passed over;
//! nothing a file holds can stop the rest, grow memory beyond bounds, or appear in a message.
//!
//! ```text
//! organizations ─► practitioners ─► locations ─► patients ─► records, consents ─► appointments ─► merges ─► images
//!   one phase after the other; within one, up to 64 requests (4 images) at a time
//! ```
//! Ids come from the ids of the files, so a second import finds everything there and changes nothing. What is there with other
//! content is told and never replaced. Every file may be absent; what references lead to is then looked up in the cluster.
//!
//! Two sources may both have a patient 1. So the network is asked who has an id before anything that refers to it is sent, and
//! what belongs to a patient in doubt is held back ([`identity`]).

mod cells;
mod conflicting;
mod consent;
mod dates;
mod earlier;
mod fault;
mod fhir;
mod identity;
mod image_rows;
mod images;
mod inactive;
mod labels;
mod lines;
mod merges;
mod record;
mod report;
mod verify;

pub use cells::guard_cell;
pub use conflicting::{ConflictReport, submit_conflicting, submit_conflicting_of};
pub use consent::PURPOSE_SYSTEM;
pub use dates::Zone;
pub use fault::Fault;
pub use fhir::{is_cpf_system, is_fhir_id};
pub use image_rows::ImageFault;
pub use images::{read_back_images, read_back_images_of};
pub use lines::LINE_BYTES_MAX;
pub use report::{ISSUES_MAX, ImportReport, Issue, IssueKind, Tally};
pub use verify::{ReadBackReport, read_back, read_back_of};

use crate::connect::Cluster;
use crate::error::Error;
use crate::id::Id;
use crate::services::Written;
use bytes::Bytes;
use fhir::{Ask, Known};
use futures_util::future::BoxFuture;
use futures_util::stream::{FuturesUnordered, StreamExt};
use futures_util::{TryStreamExt, pin_mut};
use identity::{CODE_EXISTS, Persona, Registered};
use inactive::Inactive;
use labels::Labels;
use lines::{Content, Lines};
use merges::Merges;
use plantao_proto::public::v1;
use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::fs::File;
use tokio::io::BufReader;

/// Requests at a time.
pub const CONCURRENCY: usize = 64;

/// So many in a row without any answer end the import: the cluster is gone, and each further line would wait a minute.
const UNANSWERED_MAX: u32 = CONCURRENCY as u32;

const BUFFER_BYTES: usize = 256 << 10;

/// What is imported, in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// Units.
    Organizations,
    /// Professionals.
    Practitioners,
    /// Rooms.
    Locations,
    /// Patients.
    Patients,
    /// Records and consents.
    Records,
    /// Bookings.
    Appointments,
    /// Photographs and studies.
    Images,
}

impl Phase {
    /// All, in order.
    pub const ALL: [Self; 7] = [
        Self::Organizations,
        Self::Practitioners,
        Self::Locations,
        Self::Patients,
        Self::Records,
        Self::Appointments,
        Self::Images,
    ];

    /// Its file.
    pub const fn file(self) -> &'static str {
        match self {
            Self::Organizations => "organizations.ndjson",
            Self::Practitioners => "practitioners.ndjson",
            Self::Locations => "locations.ndjson",
            Self::Patients => "patients.ndjson",
            Self::Records => "records.ndjson",
            Self::Appointments => "appointments.ndjson",
            Self::Images => "images.csv",
        }
    }
}

/// How far it is.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Progress {
    /// Of what.
    pub phase: Phase,
    /// Lines done with.
    pub done: u64,
    /// Lines in the file.
    pub total: u64,
    /// Lines a second, since the phase began.
    pub rate: f64,
}

impl Progress {
    fn since(started: Instant, phase: Phase, done: u64, total: u64) -> Self {
        Self { phase, done, total, rate: done as f64 / started.elapsed().as_secs_f64().max(1e-3) }
    }
}

/// Told at the beginning and end of each phase, and after each line; must be quick.
pub type OnProgress<'a> = &'a (dyn Fn(Progress) + Send + Sync);

/// Why an import could not begin. What goes wrong later is in its report.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// Not there, or no directory.
    #[error("cannot read the directory {}", path.display())]
    Directory {
        /// Where.
        path: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// Readable, but none of the files is in it.
    #[error("there is no file to import in {}", path.display())]
    NothingThere {
        /// Where.
        path: PathBuf,
    },
}

/// Imports directories into one cluster.
#[derive(Clone, Debug)]
pub struct Importer {
    cluster: Cluster,
    zone: Zone,
    source: Option<String>,
}

impl Importer {
    /// For `cluster`, with the longest patience that a write may have: an import outlasts a failover.
    pub fn new(cluster: &Cluster) -> Self {
        let mut policy = cluster.policy().clone();
        policy.write_lifetime = policy.write_lifetime.max(Duration::from_secs(120));
        Self { cluster: cluster.with_policy(policy), zone: Zone::default(), source: None }
    }

    /// Reads dates without a time by another clock than that of São Paulo.
    #[must_use]
    pub fn in_zone(self, zone: Zone) -> Self {
        Self { zone, ..self }
    }

    /// Gives the source a name, which keeps its labels apart from those of others: of patients, records, consents, bookings and
    /// images. A UUID stays what it is. Every import of one source needs the same name.
    #[must_use]
    pub fn of_source(self, name: Option<String>) -> Self {
        Self { source: name, ..self }
    }

    /// Imports the files of `directory`.
    ///
    /// # Errors
    /// Only when there is nothing to begin with; bad lines, refusals and a lost cluster are in the report.
    pub fn run<'a>(
        &'a self,
        directory: &'a Path,
        on_progress: OnProgress<'a>,
    ) -> BoxFuture<'a, Result<ImportReport, ImportError>> {
        Box::pin(async move {
            check(directory).await?;
            let started = Instant::now();
            let known = Known {
                labels: Labels::of_source(self.source.clone()),
                zone: self.zone.clone(),
                lists_patients: is_there(directory, Phase::Patients).await,
                ..Known::default()
            };
            let mut run = Run {
                cluster: &self.cluster,
                known,
                merges: Merges::default(),
                inactive: Vec::new(),
                report: ImportReport::default(),
            };
            for phase in Phase::ALL {
                if phase == Phase::Images {
                    Box::pin(run.merge()).await;
                    Box::pin(run.retire()).await;
                }
                match phase {
                    _ if run.report.stopped.is_some() => {}
                    Phase::Images => Box::pin(run.images(directory, on_progress)).await,
                    _ => Box::pin(run.phase(directory, phase, on_progress)).await,
                }
            }
            run.report.elapsed_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
            Ok(run.report)
        })
    }
}

async fn check(directory: &Path) -> Result<(), ImportError> {
    let metadata = tokio::fs::metadata(directory)
        .await
        .and_then(|it| if it.is_dir() { Ok(()) } else { Err(io::ErrorKind::NotADirectory.into()) });
    metadata.map_err(|source| ImportError::Directory { path: directory.to_owned(), source })?;
    for phase in Phase::ALL {
        if is_there(directory, phase).await {
            return Ok(());
        }
    }
    Err(ImportError::NothingThere { path: directory.to_owned() })
}

async fn is_there(directory: &Path, phase: Phase) -> bool {
    tokio::fs::try_exists(directory.join(phase.file())).await.unwrap_or(false)
}

/// Opens a file of lines; anything but a plain file (a pipe would never end) is refused.
async fn open(path: &Path) -> io::Result<BufReader<File>> {
    if !tokio::fs::metadata(path).await?.is_file() {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "not a plain file"));
    }
    Ok(BufReader::with_capacity(BUFFER_BYTES, File::open(path).await?))
}

async fn call(cluster: &Cluster, ask: Ask) -> Result<Written, Error> {
    match ask {
        Ask::Unit(request) => cluster.register_unit(request).await,
        Ask::Practitioner(request) => cluster.register_practitioner(request).await,
        Ask::Room(request) => cluster.register_room(request).await,
        Ask::Patient(request) => cluster.register_patient(request).await,
        Ask::Record(request) => cluster.add_record(request).await,
        Ask::Consent(request) => cluster.grant_consent(request).await,
        Ask::Book(request) => cluster.book(request).await,
    }
}

/// Sends a line, and finds out what the network has where it is there already.
async fn send(cluster: &Cluster, ask: Ask) -> Result<Registered, Error> {
    if let Ask::Patient(request) = ask {
        return identity::register(cluster, request).await;
    }
    let mut written = call(cluster, ask.clone()).await;
    if matches!(&written, Err(Error::Refused(refusal)) if refusal.code == CODE_EXISTS)
        && let Some(before) = earlier::request(&ask)
        && let Ok(same) = call(cluster, before).await
    {
        written = Ok(same);
    }
    written.map(|written| match written.kept_content {
        _ if written.changed => Registered::New,
        v1::KeptContent::Different => Registered::Different(Vec::new()),
        v1::KeptContent::Same | v1::KeptContent::Unspecified => Registered::Unchanged,
    })
}

impl Known {
    /// Reads one line of the phase's file, and remembers what later references may lead to; the first of one id counts.
    fn ask(&mut self, phase: Phase, line: &[u8], terminated: bool) -> Result<Ask, Fault> {
        match phase {
            Phase::Organizations => self.organization(line, terminated),
            Phase::Practitioners => self.practitioner(line, terminated),
            Phase::Locations => self.location(line, terminated),
            Phase::Patients => self.patient_line(line, terminated),
            Phase::Records => self.record(line, terminated),
            Phase::Appointments => self.appointment(line, terminated),
            // A row is no resource.
            Phase::Images => Err(Fault::NotFhir),
        }
    }

    /// Adds what the cluster knows and the files did not tell. An identity that may not list something gets no further
    /// than the files.
    async fn look_up(&mut self, cluster: &Cluster, phase: Phase) -> Result<(), Error> {
        let read = Some(crate::services::LINEARIZABLE);
        // Also before the first phase, where it serves as a question whether anybody answers at all.
        if phase <= Phase::Patients {
            let units = cluster.units(v1::ListUnitsRequest { read, page: None });
            pin_mut!(units);
            while let Some(unit) = units.try_next().await? {
                if let Ok(id) = Id::from_wire(&unit.id) {
                    self.units.entry(unit.slug).or_insert(id);
                }
            }
        }
        if phase == Phase::Appointments {
            let rooms = cluster.rooms(v1::ListRoomsRequest { read, ..v1::ListRoomsRequest::default() });
            pin_mut!(rooms);
            while let Some(room) = rooms.try_next().await? {
                if let (Ok(id), Ok(unit)) = (Id::from_wire(&room.id), Id::from_wire(&room.unit_id)) {
                    self.rooms.entry(id).or_insert(unit);
                }
            }
            let all = v1::ListPractitionersRequest { read, ..v1::ListPractitionersRequest::default() };
            let practitioners = cluster.practitioners(all);
            pin_mut!(practitioners);
            while let Some(practitioner) = practitioners.try_next().await? {
                let (id, unit) = (Id::from_wire(&practitioner.id), Id::from_wire(&practitioner.unit_id));
                if let (Ok(id), Ok(unit)) = (id, unit) {
                    self.practitioners.entry(id).or_insert(unit);
                }
            }
        }
        if matches!(phase, Phase::Records | Phase::Appointments | Phase::Images) {
            let patients = cluster.patients(v1::ListPatientsRequest { read, page: None });
            pin_mut!(patients);
            while let Some(patient) = patients.try_next().await? {
                if let (Ok(id), Ok(unit)) = (Id::from_wire(&patient.id), Id::from_wire(&patient.unit_id)) {
                    self.elsewhere.entry(id).or_insert(unit);
                }
            }
        }
        Ok(())
    }
}

/// Reads a whole file of lines as each kind of file in turn, as an import does without a cluster: what each good line asks
/// for, as its id and document. For the fuzz targets.
#[doc(hidden)]
pub fn fhir_again(bytes: &[u8]) -> Vec<(Vec<u8>, Vec<u8>)> {
    let mut known = Known::default();
    let mut asked = Vec::new();
    let phases = [
        Phase::Organizations,
        Phase::Practitioners,
        Phase::Locations,
        Phase::Patients,
        Phase::Records,
        Phase::Appointments,
    ];
    for phase in phases {
        let mut rest = bytes;
        while !rest.is_empty() {
            let end = rest.iter().position(|byte| *byte == b'\n');
            let (line, after) = rest.split_at(end.unwrap_or(rest.len()));
            if let Ok(ask) = known.ask(phase, line, end.is_some()) {
                if let Ask::Patient(request) = &ask {
                    known.accept(&request.patient_id, &request.unit_id);
                }
                asked.push((ask.object_id().to_vec(), ask.document().to_vec()));
            }
            rest = after.get(1..).unwrap_or_default();
        }
    }
    asked
}

/// Reads a whole `images.csv`: path, id and size of each good row. For the fuzz targets.
#[doc(hidden)]
pub fn image_rows_again(bytes: &[u8]) -> Option<Vec<(String, Id, u64)>> {
    let mut lines = bytes.split(|byte| *byte == b'\n');
    let mut rows = image_rows::Rows::new(lines.next()?, true, Labels::default()).ok()?;
    let read = (2..).zip(lines).filter_map(|(number, line)| rows.row(line, number, true).ok());
    Some(read.map(|row| (row.path, row.id, row.bytes)).collect())
}

/// What has to be known of a request once it is answered.
enum Asked {
    Patient { patient_id: Bytes, unit_id: Bytes },
    Consent,
    Record,
    Inactive(Inactive),
    Other,
}

impl Asked {
    fn of(ask: &Ask) -> Self {
        match ask {
            Ask::Patient(request) => {
                Self::Patient { patient_id: request.patient_id.clone(), unit_id: request.unit_id.clone() }
            }
            Ask::Consent(_) => Self::Consent,
            Ask::Record(_) => Self::Record,
            Ask::Unit(_) | Ask::Practitioner(_) | Ask::Room(_) | Ask::Book(_) => {
                Inactive::of(ask).map_or(Self::Other, Self::Inactive)
            }
        }
    }
}

struct Run<'a> {
    cluster: &'a Cluster,
    known: Known,
    merges: Merges,
    /// Each with its line.
    inactive: Vec<(Phase, u64, Inactive)>,
    report: ImportReport,
}

impl Run<'_> {
    fn tally(&mut self, phase: Phase, consent: bool, add: impl Fn(&mut Tally)) {
        let report = &mut self.report;
        add(match phase {
            Phase::Organizations => &mut report.organizations,
            Phase::Practitioners => &mut report.practitioners,
            Phase::Locations => &mut report.locations,
            Phase::Patients => &mut report.patients,
            Phase::Records => &mut report.records,
            Phase::Appointments => &mut report.appointments,
            Phase::Images => &mut report.images,
        });
        if consent {
            add(&mut report.consents);
        }
    }

    fn file_issue(&mut self, phase: Phase, error: &io::Error) {
        self.report.issue(Issue::unreadable(phase.file(), error));
    }

    /// What comes next; where a file cannot be read any further it ends, which is told.
    fn next<T>(&mut self, phase: Phase, read: io::Result<Option<T>>) -> Option<T> {
        read.unwrap_or_else(|error| {
            self.file_issue(phase, &error);
            None
        })
    }

    /// Counts requests in a row without an answer; too many end the import.
    fn count_unanswered(&mut self, error: Option<&Error>, unanswered: u32) -> u32 {
        let Some(error @ (Error::Unavailable(_) | Error::Unknown { .. })) = error else { return 0 };
        if unanswered + 1 >= UNANSWERED_MAX && self.report.stopped.is_none() {
            self.report.stopped = Some(format!("{UNANSWERED_MAX} requests in a row had no answer: {error}"));
        }
        unanswered + 1
    }

    /// Looks up what the files did not tell; `false` ends the import.
    async fn known_to_cluster(&mut self, phase: Phase) -> bool {
        match self.known.look_up(self.cluster, phase).await {
            Ok(()) | Err(Error::Denied(_) | Error::Invalid(_)) => true,
            Err(error) => {
                self.report.stopped = Some(error.to_string());
                false
            }
        }
    }

    /// Asks for the ids of the patients whom a file names by label; `false` ends the import.
    async fn learn_patients(&mut self, phase: Phase, path: &Path) -> bool {
        if !matches!(phase, Phase::Patients | Phase::Records | Phase::Appointments) {
            return true;
        }
        let Ok(reader) = open(path).await else { return true };
        match self.known.labels.learn_from(self.cluster, reader).await {
            Ok(()) | Err(Error::Denied(_) | Error::Invalid(_)) => true,
            Err(error) => {
                self.report.stopped = Some(error.to_string());
                false
            }
        }
    }

    /// Counts a line that was not sent.
    fn fault(&mut self, phase: Phase, line: u64, fault: Fault) {
        let is_refused = fault.code().is_some();
        self.tally(phase, fault == Fault::ConsentRefused, |tally| {
            tally.read += 1;
            tally.refused += u64::from(is_refused);
            tally.failed += u64::from(!is_refused);
            tally.held_back += u64::from(fault.is_held_back());
        });
        self.report.issue(fault_issue(phase.file(), line, fault));
    }

    /// Counts a line that was sent, and remembers whether what refers to its patient may follow.
    fn sent(&mut self, phase: Phase, line: u64, ask: &Asked, sent: &Result<Registered, Error>) {
        if let (Asked::Inactive(entry), Ok(Registered::New)) = (ask, sent) {
            self.inactive.push((phase, line, entry.clone()));
        }
        if let Asked::Patient { patient_id, unit_id } = ask {
            if matches!(sent, Ok(Registered::New)) {
                self.merges.note_new(patient_id);
            }
            match sent {
                Ok(Registered::New | Registered::Unchanged | Registered::Different(_)) => {
                    self.known.accept(patient_id, unit_id)
                }
                Ok(Registered::Unproven { .. }) | Err(_) => self.known.hold(patient_id),
            }
        }
        self.tally(phase, matches!(ask, Asked::Consent), |tally| {
            tally.read += 1;
            match sent {
                Ok(Registered::New) => tally.new += 1,
                Ok(Registered::Unchanged) => tally.unchanged += 1,
                Ok(Registered::Different(_)) => tally.different += 1,
                Ok(Registered::Unproven { agrees, .. }) => {
                    tally.held_back += 1;
                    tally.different += u64::from(*agrees);
                    tally.refused += u64::from(!*agrees);
                }
                Err(Error::Refused(_) | Error::Invalid(_) | Error::Denied(_)) => tally.refused += 1,
                Err(_) => tally.failed += 1,
            }
        });
        match sent {
            Ok(Registered::New | Registered::Unchanged) => {}
            Ok(Registered::Different(fields)) => self.report.issue(different_issue(phase.file(), line, ask, fields)),
            Ok(Registered::Unproven { fields, .. }) => self.report.issue(unproven_issue(phase.file(), line, fields)),
            Err(error) => self.report.issue(call_issue(phase.file(), line, error)),
        }
    }

    async fn phase(&mut self, directory: &Path, phase: Phase, on_progress: OnProgress<'_>) {
        let path = directory.join(phase.file());
        let total = match open(&path).await {
            Ok(reader) => lines::count(reader).await,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                self.report.absent.push(phase.file().to_owned());
                return;
            }
            Err(error) => Err(error),
        };
        let opened = match total {
            Ok(total) => open(&path).await.map(|reader| (total, reader)),
            Err(error) => Err(error),
        };
        let (total, reader) = match opened {
            Ok(opened) => opened,
            Err(error) => return self.file_issue(phase, &error),
        };
        if !self.known_to_cluster(phase).await || !self.learn_patients(phase, &path).await {
            return;
        }
        let cluster = self.cluster;
        let started = Instant::now();
        let mut lines = Lines::new(reader);
        let mut seen: HashMap<Vec<u8>, u64> = HashMap::new();
        let mut personas: HashMap<Vec<u8>, Persona> = HashMap::new();
        let mut sending = FuturesUnordered::new();
        let mut done = 0;
        let mut unanswered = 0;
        let mut at_end = false;
        let tell = |done: u64| on_progress(Progress::since(started, phase, done, total));
        tell(0);
        loop {
            while !at_end && sending.len() < CONCURRENCY && unanswered < UNANSWERED_MAX {
                let Some(line) = self.next(phase, lines.next().await) else {
                    at_end = true;
                    break;
                };
                let asked = match &line.content {
                    Content::TooLong => Err(Fault::TooLong),
                    Content::Bytes(bytes) if bytes.iter().all(u8::is_ascii_whitespace) => {
                        done += 1;
                        continue;
                    }
                    Content::Bytes(bytes) => self.known.ask(phase, bytes, line.terminated),
                };
                if let Ok(Ask::Patient(request)) = &asked
                    && let Some(who) = &request.demographics
                {
                    let persona = Persona::of(who);
                    let first = personas.entry(request.patient_id.to_vec()).or_insert(persona);
                    // Two people under one id: nobody can say whom a reference means.
                    if !first.is_same(&persona) {
                        self.known.hold(&request.patient_id);
                    }
                }
                let asked = asked.and_then(|ask| match seen.get(ask.object_id()) {
                    Some(first) => Err(Fault::Duplicate { first: *first }),
                    None => {
                        seen.insert(ask.object_id().to_vec(), line.number);
                        Ok(ask)
                    }
                });
                match asked {
                    Ok(ask) => {
                        if let Ask::Patient(request) = &ask {
                            self.merges.read(request, line.number, &self.known.labels);
                        }
                        let asked = Asked::of(&ask);
                        sending.push(async move { (line.number, asked, send(cluster, ask).await) });
                    }
                    Err(fault) => {
                        done += 1;
                        self.fault(phase, line.number, fault);
                        tell(done);
                    }
                }
            }
            let Some((number, asked, sent)) = sending.next().await else { break };
            done += 1;
            unanswered = self.count_unanswered(sent.as_ref().err(), unanswered);
            self.sent(phase, number, &asked, &sent);
            tell(done);
        }
        tell(done);
    }
}

fn fault_issue(file: &str, line: u64, fault: Fault) -> Issue {
    let what = match fault.code() {
        None => IssueKind::Invalid,
        Some(_) if fault.is_held_back() => IssueKind::HeldBack,
        Some(_) => IssueKind::Refused,
    };
    Issue { code: fault.code(), ..Issue::new(file, line, what, fault.to_string(), fault.help()) }
}

/// Something is there with other content.
fn different_issue(file: &str, line: u64, ask: &Asked, fields: &[&'static str]) -> Issue {
    let help = match ask {
        Asked::Patient { .. } => "compare the two, and take over what is right: plantao patient amend",
        Asked::Record => "compare the two, and take over what is right: plantao record amend",
        Asked::Consent => {
            "compare the two; if the file is right, revoke the consent and grant it anew: plantao consent revoke"
        }
        Asked::Inactive(_) | Asked::Other => "compare the two, and correct the source where it is wrong",
    };
    let why = "the network has other content under this id; nothing was replaced";
    Issue { code: Some(9074), fields: fields.to_vec(), ..Issue::new(file, line, IssueKind::Different, why, help) }
}

/// Somebody is there who may be another person.
fn unproven_issue(file: &str, line: u64, fields: &[&'static str]) -> Issue {
    let why = "held back with all that refers to it: the network has a patient under this id, and neither the CPF nor first name \
               and birth date agree";
    let help = "another person: import this source under a name of its own, plantao import --source NAME DIR; the same \
                person: correct the data where they are wrong, then import again";
    Issue { code: Some(9071), fields: fields.to_vec(), ..Issue::new(file, line, IssueKind::HeldBack, why, help) }
}

fn call_issue(file: &str, line: u64, error: &Error) -> Issue {
    Issue { code: error.code(), ..Issue::new(file, line, error_kind(error), error.to_string(), error.help()) }
}

fn error_kind(error: &Error) -> IssueKind {
    match error {
        Error::Refused(_) | Error::Invalid(_) | Error::Denied(_) => IssueKind::Refused,
        Error::Unknown { .. } => IssueKind::Unknown,
        _ => IssueKind::Failed,
    }
}
