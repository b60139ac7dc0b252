//! The files that `extract` writes. None is named after a person.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use plantao_net::time::find_zone;
use plantao_node_clinic::pipeline::booking_details::TEXT_TITLES;
use plantao_node_rules::ClusterTime;
use plantao_node_store::storage::fs::create_dir_durably;
use plantao_privacy::spreadsheets;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

pub(super) const PATIENTS_TABLE: &str = "pacientes.csv";
pub(super) const AGENDA_TABLE: &str = "agenda.csv";
pub(super) const IMAGES_TABLE: &str = "images.csv";
pub(super) const DOCUMENTS_TABLE: &str = "documents.csv";
pub(super) const WITHDRAWN_TABLE: &str = "withdrawn.csv";

pub(super) struct OutputFiles {
    directory: PathBuf,
    zone: TimeZone,
    lists: BTreeMap<&'static str, BufWriter<File>>,
}

impl OutputFiles {
    pub(super) fn create(directory: &Path, zone: TimeZone) -> anyhow::Result<Self> {
        for folder in ["patients", "records", "consents", "appointments", "images", "documents", "withdrawn"] {
            create_dir_durably(&directory.join(folder))?;
        }
        let mut output = Self { directory: directory.to_owned(), zone, lists: BTreeMap::new() };
        output.output_file_writer("index.ndjson")?;
        output.output_file_writer(plantao_import_read::CARRIED_FILE)?;
        // A Brazilian spreadsheet wants semicolons, and a byte order mark for UTF-8.
        let titles = "\u{feff}nome;cpf;nascimento;telefones;e-mail;unidade;id;duplicata de;nome social";
        output.append_line(PATIENTS_TABLE, titles)?;
        let titles = "\u{feff}início;término;unidade;profissional;sala;paciente;telefones;situação;encaixe;id;fuso";
        output.append_line(AGENDA_TABLE, format!("{titles};{}", TEXT_TITLES.0.join(";")))?;
        let titles = "path,patient_id,kind,content_type,bytes,sha256,taken_at,id,consent_id,name,remarks";
        output.append_line(IMAGES_TABLE, titles)?;
        output
            .append_line(DOCUMENTS_TABLE, "path,patient_id,unit,kind,bytes,sha256,date,id,consent_id,name,remarks")?;
        output.append_line(WITHDRAWN_TABLE, "path,patient_id,unit,kind,sha256,id,name,withdrawn_at,reason")?;
        Ok(output)
    }

    pub(super) fn path(&self, relative: &str) -> PathBuf {
        self.directory.join(relative)
    }

    fn output_file_writer(&mut self, name: &'static str) -> io::Result<&mut BufWriter<File>> {
        Ok(match self.lists.entry(name) {
            Entry::Occupied(open) => open.into_mut(),
            Entry::Vacant(new) => new.insert(BufWriter::new(File::create_new(self.directory.join(name))?)),
        })
    }

    pub(super) fn append_line(&mut self, list: &'static str, line: impl std::fmt::Display) -> io::Result<()> {
        writeln!(self.output_file_writer(list)?, "{line}")
    }

    /// Appends a row to a table that people open in a spreadsheet.
    pub(super) fn append_row(&mut self, table: &'static str, cells: &[&str]) -> io::Result<()> {
        self.append_line(table, spreadsheets::csv_row(cells, b';'))
    }

    /// Appends a row about an image or a document to a table that programs read.
    pub(super) fn append_csv_row(&mut self, table: &'static str, cells: &[&str]) -> io::Result<()> {
        self.append_line(table, spreadsheets::csv_row(cells, b','))
    }

    /// Returns the time zone with the name that a unit's row gives.
    pub(super) fn zone(&self, name: Option<&str>) -> TimeZone {
        name.and_then(|name| find_zone(name).ok()).unwrap_or_else(|| self.zone.clone())
    }

    /// Makes all files durable with one call instead of a million.
    pub(super) fn finish(mut self) -> io::Result<()> {
        self.lists.values_mut().try_for_each(Write::flush)?;
        Ok(rustix::fs::syncfs(File::open(&self.directory)?)?)
    }
}

/// Formats `at` as local time in `zone`, in a form that sorts chronologically.
pub(super) fn local_time(at: ClusterTime, zone: &TimeZone) -> String {
    let at = Timestamp::from_millisecond(at.millis()).unwrap_or(Timestamp::MAX);
    zone.to_datetime(at).strftime("%Y-%m-%d %H:%M").to_string()
}
