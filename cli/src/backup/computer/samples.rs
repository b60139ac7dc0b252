//! Fixed computers for golden files: one in each state.

use super::script::RepositoryAccess;
use super::view::{self, Change};
use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
use crate::monitoring::status::computers::add_computers_to_report;
use crate::output::{Formatter, Report};
use plantao_messages::Lang;
use plantao_proto::public::v1::{
    BackupState, Computer, ComputerSecrets, Handover, ListComputersResponse, RepositoryServer,
};

const HOUR_MS: i64 = 3_600_000;

fn computer(name: &str, state: BackupState) -> Computer {
    Computer {
        name: name.into(),
        id: id(5),
        unit_id: id(1),
        unit: "centro".into(),
        state: state.into(),
        added_at_ms: SAMPLE_TIME_MS - 900 * HOUR_MS,
        last_backup_ms: SAMPLE_TIME_MS - 18 * HOUR_MS,
        last_protected_ms: SAMPLE_TIME_MS - 18 * HOUR_MS,
        every_ms: 86_400_000,
        quota_bytes: 100 << 30,
        used_bytes: 12 << 30,
        ..Computer::default()
    }
}

fn damaged_computer() -> Computer {
    Computer { last_protected_ms: 0, lost_files: 3, ..computer("raio-x", BackupState::NeedsRepair) }
}

fn computers() -> Vec<Computer> {
    let handover = Some(Handover { number: 1, asked_at_ms: SAMPLE_TIME_MS, asked_by: id(2), confirmed: false });
    let (waiting_bytes, time_left_ms) = (700 << 20, Some(720_000));
    vec![
        Computer { restorable_until_ms: SAMPLE_TIME_MS + 700 * HOUR_MS, ..computer("antigo", BackupState::Removed) },
        Computer { failed_at_ms: SAMPLE_TIME_MS, used_bytes: 95 << 30, ..computer("caixa", BackupState::Protected) },
        Computer {
            last_backup_ms: SAMPLE_TIME_MS,
            waiting_bytes,
            time_left_ms,
            ..computer("exames", BackupState::OnlyInUnit)
        },
        Computer {
            last_backup_ms: 0,
            last_protected_ms: 0,
            used_bytes: 0,
            handover,
            ..computer("novo", BackupState::NoBackup)
        },
        damaged_computer(),
        computer("servidor", BackupState::Protected),
    ]
}

pub(super) fn sample_access() -> RepositoryAccess {
    let server = RepositoryServer {
        node: "centro".into(),
        unit_id: id(1),
        address: "centro.example:8443".into(),
        ca_pem: "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n".into(),
    };
    let secrets = ComputerSecrets { account_password: "1a".repeat(20), restic_password: "2b".repeat(20) };
    RepositoryAccess { computer: "servidor".into(), server, secrets, as_of_ms: None }
}

pub(crate) fn sample_list_report(lang: Lang) -> Report {
    let list = ListComputersResponse {
        as_of: Some(sample_as_of()),
        computers: computers(),
        ..ListComputersResponse::default()
    };
    view::list_report(&Formatter { lang, zone: &zone() }, &list)
}

pub(crate) fn computer_added_report(_: Lang) -> Report {
    view::access_report(&sample_access(), "#!/bin/sh\n…\n", None)
}

pub(crate) fn pruning_report(lang: Lang) -> Report {
    let open = Computer { pruning_until_ms: SAMPLE_TIME_MS + HOUR_MS, ..computer("servidor", BackupState::Protected) };
    view::change_report(&Formatter { lang, zone: &zone() }, &open, Change::Prune)
}

pub(crate) fn repair_report(lang: Lang) -> Report {
    let open = Computer { pruning_until_ms: SAMPLE_TIME_MS + HOUR_MS, ..damaged_computer() };
    view::change_report(&Formatter { lang, zone: &zone() }, &open, Change::Repair)
}

pub(crate) fn undeleted_report(lang: Lang) -> Report {
    let change = Change::Undelete { files: 412, is_reopened: false };
    view::change_report(&Formatter { lang, zone: &zone() }, &computer("servidor", BackupState::Protected), change)
}

pub(crate) fn status_report(lang: Lang) -> Report {
    let mut report = crate::monitoring::status::samples::healthy_report(lang);
    add_computers_to_report(&mut report, &Formatter { lang, zone: &zone() }, &computers()[1..3]);
    report
}
