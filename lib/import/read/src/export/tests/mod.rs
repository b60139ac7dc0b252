//! Whole exports, on a real disk.

#![allow(clippy::unwrap_used, reason = "tests")]

mod archives;
pub(crate) mod attachments;
mod folders;
mod formats;

use crate::*;
use proptest::test_runner::{Config, RngSeed};
use std::io::{Cursor, Write};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use tempfile::TempDir;
use zip::write::SimpleFileOptions;

const PATIENT: &str =
    r#"{"resourceType":"Patient","id":"p1","name":[{"text":"Helena Prado"}],"birthDate":"1980-03-04"}"#;
const ALLERGY: &str = r#"{"resourceType":"AllergyIntolerance","id":"a1","code":{"text":"dipirona"},"patient":{"reference":"Patient/p1"}}"#;
const PATIENTS: &str = "Código;Nome;Nascimento\n1042;Maria Silva;15/03/1985\n1043;João Souza;25/01/1981\n";
const JPEG: &[u8] = b"\xff\xd8\xff\xe0\0\x02\xff\xd9";

/// Fixes the seed, so that every host runs the same cases.
pub(crate) fn seeded_config(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}

/// A temporary folder whose name and whose parent's name suggest no patient.
pub(crate) struct ExportFolder {
    parent: TempDir,
}

impl ExportFolder {
    pub(crate) fn with_files(files: &[(&str, &[u8])]) -> Self {
        let folder = Self { parent: tempfile::Builder::new().prefix("clinica ").tempdir().unwrap() };
        std::fs::create_dir(folder.path()).unwrap();
        for (name, bytes) in files {
            folder.write(name, bytes);
        }
        folder
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.parent.path().join("export")
    }

    fn write(&self, name: &str, bytes: &[u8]) {
        let path = self.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, bytes).unwrap();
    }

    pub(crate) fn open(&self) -> Export {
        open(&[&self.path()])
    }

    fn open_with(&self, limits: ExportLimits) -> Result<Export, OpenError> {
        Export::open(&[self.path()], ExportOptions { limits, ..ExportOptions::default() }, &|_| ())
    }
}

pub(crate) fn open(paths: &[&Path]) -> Export {
    let paths: Vec<PathBuf> = paths.iter().map(|path| path.to_path_buf()).collect();
    Export::open(&paths, ExportOptions::default(), &|_| ()).unwrap()
}

/// Summarises each part, as in `a.csv: 2` (two entries), `b.gif: unread ImageFormat` or `README: ignored NoClinicalData`.
fn read_statuses(export: &Export) -> Vec<String> {
    let describe = |outline: &PartOutline| match &outline.status {
        ReadStatus::Read => format!("{}: {}", outline.name, outline.entries.iter().sum::<u32>()),
        ReadStatus::Ignored(problem) => format!("{}: ignored {:?}", outline.name, problem.fault),
        ReadStatus::Unread(problem, _) => format!("{}: unread {:?}", outline.name, problem.fault),
    };
    export.outlines().iter().map(describe).collect()
}

fn read_entries(export: &Export, phase: Phase) -> Vec<ExportEntry> {
    let mut entries = Vec::new();
    let outcome = export.read_phase(phase, &mut |entry| {
        entries.push(entry);
        ControlFlow::Continue(())
    });
    assert_eq!((outcome, entries.len() as u64), (Ok(()), export.entry_count(phase)));
    entries
}

pub(crate) fn attachments(export: &Export) -> Vec<Result<Attachment, Fault>> {
    let attachment = |entry: ExportEntry| match entry.item {
        Ok(Item::Attachment(attachment)) => Ok(attachment),
        Ok(other) => panic!("{other:?} is no attachment"),
        Err(problem) => Err(problem.fault),
    };
    read_entries(export, Phase::Images).into_iter().map(attachment).collect()
}

fn zip(members: &[(&str, &[u8])]) -> Vec<u8> {
    zip_with(members, zip::CompressionMethod::Deflated)
}

fn zip_with(members: &[(&str, &[u8])], method: zip::CompressionMethod) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in members {
        archive.start_file(*name, SimpleFileOptions::default().compression_method(method)).unwrap();
        archive.write_all(bytes).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}

fn patient_lines(count: usize) -> String {
    (0..count).map(|number| PATIENT.replace("p1", &format!("p{number}")) + "\n").collect()
}
