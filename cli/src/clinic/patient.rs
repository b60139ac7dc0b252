//! `plantao patient list|get|find|register|amend|merge`.
//!
//! People's names and numbers come from files or standard input. Flags also work, if the operator accepts that the values end up
//! in the shell's history.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Report, Table};
use crate::session::calls::{ClusterCalls, Find};
use crate::session::names::Names;
use crate::session::options::WriteOptions;
use crate::session::{Session, WriteTarget, ids};
use crate::{input, time};
use clap::{Args, Subcommand};
use plantao_client::patients::{death_date, display_name, displayed_demographics, overlaps_another_booking};
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_size, say};
use plantao_net::id::{Id, LabelKind};
use plantao_net::normalize::fold_case_and_accents;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1::list_appointments_request::Of;
use plantao_proto::public::v1::{
    AmendPatientRequest, AsOf, Demographics, MergePatientsRequest, Patient, PatientSummary, RegisterPatientRequest,
};
use plantao_text::{Phrase, text};
use serde::Deserialize;
use std::path::PathBuf;

/// Largest demographics file: the document is at most 48 KiB, and escapes may triple it.
const FILE_BYTES_MAX: u64 = 256 << 10;
/// How far ahead a merge looks for bookings that overlap: ten years.
const OVERLAP_HORIZON_MS: i64 = 3_660 * 86_400_000;

/// Patients.
#[derive(Debug, Subcommand)]
pub(crate) enum PatientCommand {
    #[command(about = "help-patient-list")]
    List,
    #[command(about = "help-patient-get")]
    Get {
        #[arg(help = "help-patient-amend-patient")]
        patient: String,
        #[arg(
            long,
            value_name = "N",
            default_value_t = 0,
            hide_default_value = true,
            help = "help-patient-get-version"
        )]
        version: u32,
    },
    #[command(about = "help-patient-find")]
    Find(FindArgs),
    #[command(about = "help-patient-register")]
    Register(RegisterArgs),
    #[command(about = "help-patient-amend")]
    Amend(AmendArgs),
    #[command(about = "help-patient-merge")]
    Merge(MergeArgs),
}

/// The criteria of a patient search.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct FindArgs {
    #[arg(value_name = "TEXT", help = "help-patient-find-text")]
    text: Option<String>,
    #[arg(long, help = "help-patient-find-cpf")]
    cpf: Option<String>,
    #[arg(long, help = "help-patient-find-phone")]
    phone: Option<String>,
    #[arg(long, help = "help-patient-find-name")]
    name: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct RegisterArgs {
    #[arg(long, value_name = "UNIT", help = "help-patient-register-unit")]
    unit: String,
    #[arg(long, value_name = "ID", help = "help-agenda-book-id")]
    id: Option<String>,
    #[command(flatten)]
    who: DemographicsArguments,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct AmendArgs {
    #[arg(help = "help-patient-amend-patient")]
    patient: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[command(flatten)]
    who: DemographicsArguments,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct MergeArgs {
    #[arg(value_name = "PATIENT", help = "help-patient-merge-duplicate")]
    duplicate: String,
    #[arg(long, value_name = "PATIENT", help = "help-patient-merge-into")]
    into: String,
    #[arg(long, help = "help-patient-merge-undo")]
    undo: bool,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
    #[command(flatten)]
    write: WriteOptions,
}

/// Demographics, from a file or from flags.
#[derive(Debug, Args)]
pub(crate) struct DemographicsArguments {
    #[arg(long, value_name = "FILE", conflicts_with_all = ["name", "social_name", "cpf", "phone", "email", "birth_date"],
        required_unless_present_any = ["name", "social_name", "cpf", "phone", "email", "birth_date"], help = "help-patient-who-from")]
    from: Option<PathBuf>,
    #[arg(long, help = "help-patient-who-name")]
    name: Option<String>,
    #[arg(long, value_name = "NAME", help = "help-patient-who-social-name")]
    social_name: Option<String>,
    #[arg(long, help = "help-patient-who-cpf")]
    cpf: Option<String>,
    #[arg(long, help = "help-patient-who-phone")]
    phone: Vec<String>,
    #[arg(long, help = "help-patient-who-email")]
    email: Option<String>,
    #[arg(long, value_name = "DATE", help = "help-patient-who-birth-date")]
    birth_date: Option<String>,
    #[arg(long, value_name = "FILE", help = "help-patient-who-document")]
    document: Option<PathBuf>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DemographicsFile {
    name: String,
    social_name: Option<String>,
    #[serde(default)]
    cpf: String,
    #[serde(default)]
    phones: Vec<String>,
    #[serde(default)]
    email: String,
    #[serde(default)]
    birth_date: String,
}

impl DemographicsArguments {
    fn read(self) -> Result<Demographics> {
        let Some(path) = &self.from else { return self.apply_flags_to(Demographics::default()) };
        let document = self.read_document()?.unwrap_or_default().into();
        let bytes = input::read_file(path, FILE_BYTES_MAX)?;
        // Bytes that are not text stay as they are, so that the parser refuses them.
        let text = plantao_formats::text_file::decode_unicode(&bytes);
        let json = text.as_ref().map_or(bytes.as_slice(), |text| text.as_bytes());
        let file: DemographicsFile = serde_json::from_slice(json).map_err(|error| Failure::BadValue {
            field: "--from",
            // The message of `serde_json` may quote patient data, so only the line number is shown.
            why: text!("cli-not-json-object-of-name", line = error.line()).to_string(),
        })?;
        let DemographicsFile { name, social_name, cpf, phones, email, birth_date } = file;
        let birth_date = time::parse_birth_date(&birth_date);
        Ok(Demographics { name, social_name, death: None, cpf, phones, email, birth_date, document })
    }

    fn read_document(&self) -> Result<Option<Vec<u8>>> {
        self.document.as_ref().map(|path| input::read_file(path, input::DOCUMENT_BYTES_MAX)).transpose()
    }

    /// Merges the flags into `old`. Without a name, the flags correct single fields and the other fields stay.
    fn apply_flags_to(self, old: Demographics) -> Result<Demographics> {
        Ok(Demographics {
            document: self.read_document()?.map_or(old.document, Into::into),
            name: self.name.unwrap_or(old.name),
            social_name: self.social_name,
            death: None,
            cpf: self.cpf.unwrap_or(old.cpf),
            phones: if self.phone.is_empty() { old.phones } else { self.phone },
            email: self.email.unwrap_or(old.email),
            birth_date: self.birth_date.map_or(old.birth_date, |day| time::parse_birth_date(&day)),
        })
    }
}

pub(crate) async fn run(command: PatientCommand, session: &Session) -> Result<Exit> {
    match command {
        PatientCommand::List => {
            let cluster = session.cluster()?;
            let (as_of, patients) = cluster.patients().await?;
            let names = Names::load(session, &cluster, patients.iter().map(|one| &*one.id)).await;
            session.print_list(&list_view(as_of.as_ref(), &patients, &names))
        }
        PatientCommand::Get { patient, version } => {
            let cluster = session.cluster()?;
            let id = ids::resolve_patient(&cluster, &patient).await?;
            let (as_of, patient) = cluster.patient(id, version).await?;
            let names = Names::load_directory(session, &cluster).await;
            if !patient.merged_into_id.is_empty() {
                session.hint(text!("cli-merged-into", main = ids::format_id(&patient.merged_into_id)));
            }
            session.print_list(&patient_view(session.out.lang, as_of.as_ref(), &patient, &names))
        }
        PatientCommand::Merge(args) => merge_patients(args, session).await,
        PatientCommand::Find(args) => find_patients(args, session).await,
        PatientCommand::Register(args) => register_patient(args, session).await,
        PatientCommand::Amend(args) => amend_patient(args, session).await,
    }
}

async fn find_patients(args: FindArgs, session: &Session) -> Result<Exit> {
    let by = match (args.cpf, args.phone, args.name) {
        (Some(cpf), ..) => Find::Cpf(input::flag_or_stdin(cpf)?),
        (_, Some(phone), _) => Find::Phone(input::flag_or_stdin(phone)?),
        (.., Some(name)) => Find::Name(input::flag_or_stdin(name)?),
        _ => match input::flag_or_stdin(args.text.unwrap_or_default())? {
            // A plain name uses the search that tolerates no typos, because a script would not expect fuzzy matches.
            text if text.contains(char::is_alphabetic) && !text.contains(|c: char| c.is_ascii_digit() || c == '@') => {
                Find::Name(text)
            }
            other => Find::Text(other),
        },
    };
    let response = session.cluster()?.find_patients(by).await?;
    if response.more {
        session.note(text!("cli-more-patients"));
    }
    session.print_list(&search_report(session.out.lang, response.as_of.as_ref(), &response.patients, response.more))
}

async fn register_patient(args: RegisterArgs, session: &Session) -> Result<Exit> {
    let cluster: ClusterCalls = session.cluster()?;
    let unit = ids::resolve_unit(&cluster, &args.unit).await?;
    let header = session.write_header(&args.write)?;
    let patient = match args.id.as_deref() {
        Some(text) => ids::resolve_patient_label(&cluster, text).await?,
        None => header.new_object_id(Phrase("patient"), LabelKind::Patient, None)?,
    };
    let request = RegisterPatientRequest {
        header: None,
        patient_id: patient.to_wire(),
        unit_id: unit.to_wire(),
        demographics: Some(args.who.read()?),
    };
    // The search for similar patients is only advice, so its failure does not stop the registration.
    let like = cluster.find_patients(Find::Like(request.demographics.clone().unwrap_or_default())).await;
    let mut like = like.map(|found| found.patients).unwrap_or_default();
    let written = cluster.register_patient(&header, request).await;
    like.retain(|known| written.is_ok() && known.id != patient.to_wire());
    for known in &like {
        let name = describe_patient(known, session.out.lang);
        session.hint(text!("cli-probable-duplicate", name, new = patient, known = ids::format_id(&known.id)));
    }
    let duplicates = Vec::from_iter(like.iter().map(|known| ids::format_id(&known.id)));
    let head = (!like.is_empty()).then(|| object! { probable_duplicates: Vec<String> = duplicates });
    let target = WriteTarget { action: "patient.register", object: patient };
    session.print_write_outcome_with(head.unwrap_or_default(), target, &header, written)
}

fn describe_patient(patient: &Patient, lang: Lang) -> String {
    let who = displayed_demographics(patient);
    format!("{} {}", display_name(&who), time::format_birth_date(&who.birth_date, lang)).trim_end().to_owned()
}

async fn merge_patients(args: MergeArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let lang = session.out.lang;
    let (duplicate, main) =
        (ids::resolve_patient(&cluster, &args.duplicate).await?, ids::resolve_patient(&cluster, &args.into).await?);
    if !args.yes && !args.undo {
        let (_, duplicate_patient) = cluster.patient(duplicate, 0).await?;
        let (_, main_patient) = cluster.patient(main, 0).await?;
        let duplicate = describe_patient(&duplicate_patient, lang);
        session.ask_to_confirm(&say!(lang, "cli-merge", duplicate, main = describe_patient(&main_patient, lang)))?;
    }
    let header = session.write_header(&args.write)?;
    let [duplicate_id, main_id] = [duplicate, main].map(Id::to_wire);
    let request = MergePatientsRequest { header: None, duplicate_id, main_id, undo: args.undo };
    let written = cluster.merge_patients(&header, request).await;
    let overlapping =
        if written.is_ok() && !args.undo { warn_of_overlaps(session, &cluster, main).await } else { Vec::new() };
    let head = (!overlapping.is_empty()).then(|| object! { overlapping_appointments: &[String] = &overlapping });
    let target = WriteTarget { action: "patient.merge", object: duplicate };
    session.print_write_outcome_with(head.unwrap_or_default(), target, &header, written)
}

/// Warns of each future booking of the merged patient that overlaps another booking, and returns their ids.
async fn warn_of_overlaps(session: &Session, cluster: &ClusterCalls, patient: Id) -> Vec<String> {
    let now = time::now_ms();
    let Ok((_, all)) = cluster.appointments(&Of::PatientId(patient.to_wire()), now, now + OVERLAP_HORIZON_MS).await
    else {
        session.note(text!("cli-bookings-unchecked", patient));
        return Vec::new();
    };
    let zones = session.unit_zones(cluster).await.unwrap_or_else(|_| session.zone.clone());
    let mut overlapping = Vec::new();
    for booking in all.iter().filter(|booking| overlaps_another_booking(booking, &all)) {
        let id = ids::format_id(&booking.id);
        let slot = booking.slot.clone().unwrap_or_default();
        let start = zones.unit_zone(&slot.unit_id).format_minute_with_zone(slot.start_ms, session.out.lang);
        session.hint(text!("cli-booked-twice", start, id, version = booking.version));
        overlapping.push(id);
    }
    overlapping
}

async fn amend_patient(args: AmendArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let patient = ids::resolve_patient(&cluster, &args.patient).await?;
    let header = session.write_header(&args.write)?;
    let who = match (&args.who.name, &args.who.from) {
        (None, None) => {
            // A provisional version has no row after its delivery, so read the current one. The write is refused if the two
            // differ.
            let version = if is_provisional(args.seen_version) { 0 } else { args.seen_version };
            let (_, seen) = match cluster.patient(patient, version).await {
                // If only the version is unknown, the write's refusal names the current one.
                Err(Failure::NotFoundOnNode { .. }) => cluster.patient(patient, 0).await?,
                seen => seen?,
            };
            args.who.apply_flags_to(seen.demographics.unwrap_or_default())?
        }
        _ => args.who.read()?,
    };
    let patient_id = patient.to_wire();
    let request =
        AmendPatientRequest { header: None, patient_id, seen_version: args.seen_version, demographics: Some(who) };
    let written = cluster.amend_patient(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "patient.amend", object: patient }, &header, written)
}

fn list_view(as_of: Option<&AsOf>, patients: &[PatientSummary], names: &Names) -> Report {
    let values = patients.iter().map(|patient| {
        object! {
            id: String = ids::format_id(&patient.id),
            unit_id: String = ids::format_id(&patient.unit_id),
            version: u32 = patient.version,
        }
    });
    let mut sorted: Vec<&PatientSummary> = patients.iter().collect();
    sorted.sort_by_cached_key(|patient| fold_case_and_accents(&names.name_or_id(&patient.id)));
    // A pipe gets no names, because each name is an audited read.
    let mut table = Table::of(&sorted);
    if names.are_shown_at_terminal() {
        table = table.left(Phrase("name"), |patient| names.name_or_id(&patient.id));
    }
    let table = table
        .left(Phrase("id"), |patient| ids::format_id(&patient.id))
        .left(Phrase("unit"), |patient| names.name_or_id(&patient.unit_id))
        .number(Phrase("version"), |patient| Cell::version(patient.version));
    Report::many("patient_list", "patients", values, table).read_at(as_of)
}

fn to_json(patient: &Patient) -> Object {
    let who = displayed_demographics(patient);
    object! {
        id: String = ids::format_id(&patient.id),
        unit_id: String = ids::format_id(&patient.unit_id),
        version: u32 = patient.version,
        merged_into_id: Option<String> = Some(ids::format_id(&patient.merged_into_id)).filter(|id| !id.is_empty()),
        name: &str = &who.name,
        social_name: Option<&str> = who.social_name.as_deref(),
        duplicate_ids: Vec<String> = patient.duplicate_ids.iter().map(|id| ids::format_id(id)).collect(),
        cpf: &str = &who.cpf,
        phones: &[String] = &who.phones,
        email: &str = &who.email,
        birth_date: &str = &who.birth_date,
        death: Option<String> = death_date(&who),
        document_bytes: usize = who.document.len(),
    }
}

/// Formats a CPF in the Brazilian way, as `529.982.247-25`. Text without exactly 11 digits is unchanged.
fn format_cpf(text: &str, lang: Lang) -> String {
    let eleven = text.len() == 11 && text.bytes().all(|byte| byte.is_ascii_digit());
    if eleven && lang == Lang::PtBr {
        format!("{}.{}.{}-{}", &text[..3], &text[3..6], &text[6..9], &text[9..])
    } else {
        text.to_owned()
    }
}

fn day_of_death(day: &str, lang: Lang) -> String {
    if day == plantao_client::clinical::UNKNOWN_DAY { "?".to_owned() } else { time::format_birth_date(day, lang) }
}

fn patient_view(lang: Lang, as_of: Option<&AsOf>, patient: &Patient, names: &Names) -> Report {
    let who = displayed_demographics(patient);
    let mut fields: Vec<(Phrase, Cell)> = vec![
        (Phrase("id"), ids::format_id(&patient.id).into()),
        (Phrase("unit"), names.name_or_id(&patient.unit_id).into()),
        (Phrase("version"), Cell::version(patient.version)),
    ];
    fields.extend(death_date(&who).map(|day| (Phrase("death"), day_of_death(&day, lang).into())));
    fields.extend(who.social_name.map(|name| (Phrase("social-name"), name.into())));
    fields.extend([
        (Phrase("name"), who.name.into()),
        (Phrase("cpf"), format_cpf(&who.cpf, lang).into()),
        (Phrase("phones"), who.phones.join(", ").into()),
        (Phrase("email"), who.email.into()),
        (Phrase("birth-date"), time::format_birth_date(&who.birth_date, lang).into()),
        (Phrase("document"), format_size(lang, who.document.len() as u64).into()),
    ]);
    Report::one("patient", "patient", to_json(patient), Table::from_fields(lang, fields)).read_at(as_of)
}

fn search_report(lang: Lang, as_of: Option<&AsOf>, patients: &[Patient], more: bool) -> Report {
    let head = object! { more: bool = more };
    let table = Table::of(patients)
        .left(Phrase("name"), |patient| {
            let who = displayed_demographics(patient);
            match death_date(&who) {
                Some(_) => format!("{} ({})", display_name(&who), lang.localize(Phrase("death"))),
                None => display_name(&who).to_owned(),
            }
        })
        .left(Phrase("cpf"), |patient| format_cpf(&displayed_demographics(patient).cpf, lang))
        .left(Phrase("birth-date"), |one| time::format_birth_date(&displayed_demographics(one).birth_date, lang))
        .wide(Phrase("phones"), |patient| displayed_demographics(patient).phones.join(", "))
        .left(Phrase("id"), |patient| ids::format_id(&patient.id))
        .number(Phrase("version"), |patient| Cell::version(patient.version))
        .wide_if(!patients.iter().any(|patient| is_provisional(patient.version)));
    Report::many("patient_find", "patients", patients.iter().map(to_json), table).with_head(head).read_at(as_of)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{id, sample_as_of};

    fn sample_patient() -> Patient {
        Patient {
            id: id(9),
            unit_id: id(1),
            version: 2,
            demographics: Some(Demographics {
                name: "Ana\u{1b}]0;x\u{7} d'Ávila \u{202e}Conceição".into(),
                cpf: "529.982.247-25".into(),
                phones: vec!["+55 11 90000-0000".into()],
                email: "ana@example.invalid".into(),
                birth_date: "1980-02-29".into(),
                ..Demographics::default()
            }),
            ..Patient::default()
        }
    }

    #[test]
    fn cpf_is_formatted_with_dots_and_dash() {
        assert_eq!(format_cpf("52998224725", Lang::PtBr), "529.982.247-25");
        assert_eq!(format_cpf("52998224725", Lang::En), "52998224725");
        for other in ["", "529.982.247-25", "5299822472é"] {
            assert_eq!(format_cpf(other, Lang::PtBr), other);
        }
    }

    pub(crate) fn sample_get_report(lang: Lang) -> Report {
        patient_view(lang, Some(&sample_as_of()), &sample_patient(), &Names::sample([(1, "Clínica Centro")]))
    }

    pub(crate) fn find_patients(lang: Lang) -> Report {
        let has_more = false;
        search_report(lang, Some(&sample_as_of()), &[sample_patient()], has_more)
    }
}
