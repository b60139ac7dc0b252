//! `--affected`: writes only the patients affected by an incident and their contacts, for use when no node runs. The selection
//! rule and the table are the same as in the incident file.

use super::{convert, identities};
use crate::archive::arguments::{display_time_zone, parse_time_ms};
use crate::common::console::write_line;
use anyhow::{Context as _, Result, bail, ensure};
use jiff::Timestamp;
use plantao_node_base::clock::{Clock as _, SystemClock};
use plantao_node_clinic::audit::dropped::stretches_in_scope;
use plantao_node_clinic::pipeline::{DemographicsContent, Error};
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_clinic::privacy::dpo::age_on;
use plantao_node_ops::backup::archive::ArchiveSources;
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::security::dpo;
use plantao_node_rules::security::dpo::AffectedScope;
use plantao_node_rules::{ClusterTime, Interval, PatientId, View, rows};
use plantao_privacy::spreadsheets;
use plantao_text::{Phrase, text};
use std::io::Write as _;
use std::path::Path;

const TABLE: &str = "afetados.csv";
/// Resolution CD/ANPD 15/2024 asks for the numbers of minors and of the elderly.
const ADULT_YEARS: i16 = 18;
const ELDERLY_YEARS: i16 = 60;

#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("scope").args(["identity", "all_patients"]).requires("affected")))]
pub(super) struct AffectedArguments {
    #[arg(id = "affected", long = "affected", requires = "scope", conflicts_with_all = ["versions", "computer"], help = "help-server-extract-affected-is-wanted")]
    pub(super) is_wanted: bool,
    #[arg(long, value_name = "IDENTITY", requires = "since", help = "help-server-extract-affected-identity")]
    identity: Vec<String>,
    #[arg(long, help = "help-server-extract-affected-all-patients")]
    all_patients: bool,
    #[arg(long, value_name = "TIME", requires = "affected", conflicts_with = "all_patients", value_parser = parse_time, help = "help-server-extract-affected-since")]
    since: Option<ClusterTime>,
    #[arg(long, value_name = "TIME", requires = "affected", value_parser = parse_end_time, help = "help-server-extract-affected-until")]
    until: Option<ClusterTime>,
}

fn parse_time(text: &str) -> Result<ClusterTime, String> {
    parse_time_ms(text).map(ClusterTime::saturating_from_millis)
}

/// Parses the end of a period. A day without a time means the end of that day, as in `plantao privacy incident scope`.
fn parse_end_time(text: &str) -> Result<ClusterTime, String> {
    if text.contains(':') {
        return parse_time(text);
    }
    let last_second = parse_time(&format!("{text} 23:59:59"))?;
    Ok(ClusterTime::saturating_from_millis(last_second.millis() + 1_000))
}

/// Fails if a restore dropped a part of the period that another timeline of `sources` has. One run cannot read them all, because
/// each timeline may need another recovery key.
pub(super) fn refuse_several_timelines(
    view: &dyn View,
    arguments: &AffectedArguments,
    sources: &ArchiveSources,
) -> Result<()> {
    let start = arguments.since.unwrap_or_default();
    let end = arguments.until.unwrap_or_else(|| SystemClock.now());
    // Only the period matters here. The identities may be known to the other timelines alone.
    let scope = AffectedScope::Actors { ids: Vec::new(), period: Interval { start, end } };
    let mut others = sources.timelines_with_other_entries();
    others.retain(|one| one.last_change_ms() >= start.millis() && one.began_ms().is_none_or(|ms| ms < end.millis()));
    let flags = others.iter().copied().chain([sources.timeline()]).map(|one| format!("--history {}", one.id));
    let flags = Vec::from_iter(flags).join(", ");
    ensure!(
        others.is_empty() || stretches_in_scope(view, &scope)?.is_empty(),
        text!("server-period-in-several-timelines", flags)
    );
    Ok(())
}

/// Writes the table of affected patients. `known_until` is the time of the last change that the source has.
pub(super) fn write_affected_table(
    plain: &RowDecryptor<'_>,
    arguments: &AffectedArguments,
    known_until: ClusterTime,
    folder: &Path,
) -> Result<()> {
    let now = SystemClock.now();
    let end = arguments.until.unwrap_or(now);
    let disk_date = convert::format_time(known_until);
    let scope = match arguments.since {
        None => AffectedScope::Lost { place: String::new(), until: end, keys_lost: true },
        Some(start) if start >= end => bail!(Phrase("server-period-ends-before-begins")),
        Some(start) if start > known_until => bail!(text!("server-copy-ends", disk_date)),
        Some(start) => {
            let ids =
                arguments.identity.iter().map(|name| identities::find_actor(plain, name)).collect::<Result<_>>()?;
            AffectedScope::Actors { ids, period: Interval { start, end } }
        }
    };
    let mut patients = Vec::new();
    for patient in dpo::affected_patients(plain.view(), &scope)? {
        patients
            .extend(patient_contact(plain, patient)?.map(|person| convert::affected_patient_to_wire(patient, person)));
    }
    spreadsheets::sort_by_name(&mut patients);

    // The file gets its final name only when the list is complete. A temporary file is readable only by its owner.
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    let path = folder.join(TABLE);
    file.write_all(spreadsheets::affected_patients_csv(&patients).as_bytes())
        .context(Phrase("server-file-cannot-written"))?;
    file.as_file().sync_all()?;
    file.persist(&path)?;

    let last_moment = Timestamp::from_millisecond(end.min(now).millis()).unwrap_or(Timestamp::MAX);
    let day = display_time_zone()?.to_datetime(last_moment).date();
    let ages: Vec<i16> = patients.iter().filter_map(|patient| age_on(&patient.birth_date, day)).collect();
    let minors = ages.iter().filter(|age| **age < ADULT_YEARS).count();
    let elderly = ages.iter().filter(|age| **age >= ELDERLY_YEARS).count();
    let without_age = patients.len() - ages.len();
    write_line(text!("server-affected-patients-written", count = patients.len(), path))?;
    write_line(text!("server-minors-aged-60-or-more", minors, elderly, without_age))?;
    write_line(text!("server-copy-holds-what-happened-up", disk_date))?;
    for stretch in stretches_in_scope(plain.view(), &scope)? {
        let [since, until] = [stretch.since, stretch.until].map(convert::format_time);
        write_line(text!("server-warning-trail-dropped", since, until))?;
    }
    if end > known_until {
        write_line(Phrase("server-warning-period-ends-after-copy"))?;
    }
    Ok(())
}

/// Returns the patient's main registration, with gaps filled from its duplicates, or `None` if the patient is erased or hidden.
fn patient_contact(plain: &RowDecryptor<'_>, patient: PatientId) -> Result<Option<DemographicsContent>> {
    let view = plain.view();
    let mut person = None::<DemographicsContent>;
    for id in rows::merged_registrations(view, patient)? {
        if is_erased_or_hidden(view, id)? {
            continue;
        }
        let version = rows::patient(view, id)?.context(Phrase("server-patient-missing"))?.version;
        let stored = rows::patient_version(view, id, version)?.context(Phrase("server-version-missing"))?;
        match (plain.decrypt_demographics(id, version, &stored.content), &mut person) {
            (Err(Error::Erased), _) => {}
            (opened, Some(person)) => person.fill_missing_from(opened?),
            (opened, None) => person = Some(opened?),
        }
    }
    Ok(person)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn end_date_without_a_time_includes_that_whole_day() {
        let ends = ["2026-12-22", "22/12/2026", "2026-12-23 00:00"].map(parse_end_time);
        assert!(ends.iter().all(|end| end.is_ok() && *end == parse_time("2026-12-23")), "{ends:?}");
    }
}
