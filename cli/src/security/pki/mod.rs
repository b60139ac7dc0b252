//! `plantao pki`: the built-in CA, for clusters without a CA of their own. The root's key stays in the CA's directory, which must
//! not be on a node. The CLI contacts the nodes from the computer that has that directory.

mod issue;
mod leases;
mod nodes;
mod renew;
mod revoke;
mod revoked_operators;
mod rotate;
mod web_apps;

use crate::certificates::current_ca::{self, CaStatus};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Report, Table};
use crate::session::Session;
use crate::time;
use crate::time::Zone;
use clap::Subcommand;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_net::pki::{CertificateAuthority, IssuedCertificate, IssuedLeaf, ReportKey};
use plantao_net::transport::unix_seconds;
use plantao_text::{Phrase, text};
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::SystemTime;

/// Manage the certificates of the built-in certificate authority (CA).
#[derive(Debug, Subcommand)]
pub(crate) enum PkiCommand {
    #[command(about = "help-pki-init")]
    Init {
        #[arg(long, value_name = "DIR", help = "help-pki-init-dir")]
        dir: PathBuf,
        // The global option `--cluster` already has this field's name as its id.
        #[arg(long = "network", id = "network", value_name = "NAME", help = "help-pki-init-network")]
        cluster: String,
    },
    #[command(about = "help-pki-issue")]
    Issue(issue::IssueArgs),
    #[command(about = "help-pki-admit")]
    Admit(leases::AdmitArgs),
    #[command(about = "help-pki-renew")]
    Renew(renew::RenewArgs),
    #[command(about = "help-pki-revoke")]
    Revoke(revoke::RevokeArgs),
    #[command(about = "help-pki-crl")]
    Crl(revoke::CrlArgs),
    #[command(subcommand, about = "help-pki-rotate-ca")]
    RotateCa(rotate::RotateCommand),
    #[command(about = "help-pki-report-key")]
    ReportKey {
        #[arg(value_name = "FILE", help = "help-pki-report-key-file")]
        file: PathBuf,
    },
    #[command(about = "help-pki-list")]
    List {
        #[arg(long, value_name = "DIR", help = "help-pki-list-dir")]
        dir: Option<PathBuf>,
        #[arg(long, help = "help-pki-list-due")]
        due: bool,
    },
}

pub(crate) async fn run(command: PkiCommand, session: &Session) -> Result<Exit> {
    let now = SystemTime::now();
    match command {
        PkiCommand::Init { dir, cluster } => {
            let ca = CertificateAuthority::create(&parse("--network", &cluster)?, &dir, now)?;
            session.note(text!("cli-root-made", directory = dir.display().to_string()));
            let item = object! {
                cluster: &str = ca.cluster().as_str(),
                directory: &Path = &dir,
                roots: PathBuf = dir.join("ca.crt"),
            };
            let fields = vec![
                (Phrase("cluster"), ca.cluster().as_str().into()),
                (Phrase("roots"), dir.join("ca.crt").display().to_string().into()),
            ];
            let table = Table::from_fields(session.out.lang, fields);
            session.out.print_report(&Report::one("authority", "authority", item, table))?;
        }
        PkiCommand::Issue(args) => issue::run(&args, session).await?,
        PkiCommand::Admit(args) => return leases::readmit_certificate(&args, session).await,
        PkiCommand::Renew(args) => return renew::run(args, session).await,
        PkiCommand::Revoke(args) => return revoke::revoke(args, session).await,
        PkiCommand::Crl(args) => return revoke::run_crl_command(args, session).await,
        PkiCommand::RotateCa(command) => return rotate::run(command, session).await,
        PkiCommand::ReportKey { file } => {
            let public = file.with_added_extension("pub");
            let is_there = |key: ReportKey| std::fs::read_to_string(&public).is_ok_and(|pem| pem == key.public_pem());
            let changed = !ReportKey::read(&file).is_ok_and(is_there);
            if changed {
                ReportKey::create(&file)?;
            }
            let item = object! { key: &Path = &file, public: &Path = &public };
            let fields = vec![
                (Phrase("key"), file.display().to_string().into()),
                (Phrase("public-key"), public.display().to_string().into()),
            ];
            let report = Report::one("report_key", "report_key", item, Table::from_fields(session.out.lang, fields));
            session.report_change(report, changed)?;
        }
        PkiCommand::List { dir: None, due } => return leases::list_certificates(due, session).await,
        PkiCommand::List { dir: Some(dir), due } => {
            let ca = CertificateAuthority::open(&dir)?;
            current_ca::check_against_node_or_context(&ca, &[CaStatus::AwaitsStart], session).await?;
            let mut issued = ca.issued_certificates()?;
            if due {
                let now = unix_seconds(now);
                let newest: BTreeMap<String, String> =
                    issued.iter().map(|record| (record.identity.clone(), record.serial.clone())).collect();
                // A certificate for joining is used only once, so it is never due for renewal.
                issued.retain(|record| {
                    newest.get(&record.identity) == Some(&record.serial) && !record.identity.contains("/node/new/")
                });
                issued.retain(|record| record.revoked.is_none() && record.renewal_due() <= now);
            }
            return session.print_list(&list_view(session.out.lang, &session.zone, &issued));
        }
    }
    Ok(Exit::Done)
}

fn parse<T: FromStr<Err: fmt::Display>>(field: &'static str, text: &str) -> Result<T> {
    text.parse().map_err(|error: T::Err| Failure::bad_value(field, error))
}

fn to_json(record: &IssuedCertificate) -> Object {
    let seconds = |at: i64| time::rfc3339(at.saturating_mul(1_000));
    object! {
        serial: &str = &record.serial,
        identity: &str = &record.identity,
        names: &[String] = &record.names,
        not_before: Option<String> = seconds(record.not_before),
        not_after: Option<String> = seconds(record.not_after),
        fingerprint: &str = &record.fingerprint,
        root: Option<&str> = record.root.as_deref(),
        renewal_due: Option<String> = seconds(record.renewal_due()),
        revoked_at: Option<String> = record.revoked.and_then(|revoked| seconds(revoked.at)),
        revocation_reason: Option<&str> = record.revoked.map(|revoked| revoked.reason.as_str()),
    }
}

fn issued_certificate_report(lang: Lang, zone: &Zone, issued: &IssuedLeaf) -> Report {
    let item = object! {
        certificate: &Path = &issued.certificate,
        key: &Path = &issued.key,
        roots: &Path = &issued.roots,
        ..to_json(&issued.record),
    };
    let fields = vec![
        (Phrase("identity"), issued.record.identity.as_str().into()),
        (Phrase("not-after"), zone.format_minute(issued.record.not_after.saturating_mul(1_000), lang).into()),
        (Phrase("certificate"), issued.certificate.display().to_string().into()),
        (Phrase("key"), issued.key.display().to_string().into()),
        (Phrase("roots"), issued.roots.display().to_string().into()),
        (Phrase("serial"), issued.record.serial.as_str().into()),
    ];
    Report::one("certificate", "certificate", item, Table::from_fields(lang, fields))
}

fn list_view(lang: Lang, zone: &Zone, issued: &[IssuedCertificate]) -> Report {
    let table = Table::of(issued)
        .left(Phrase("identity"), |record| &record.identity)
        .left(Phrase("not-after"), |record| zone.format_minute(record.not_after.saturating_mul(1_000), lang))
        .wide(Phrase("name"), |record| record.names.join(", "))
        .left(Phrase("serial"), |record| &record.serial)
        .left(Phrase("revoked"), |record| {
            record.revoked.map_or_else(String::new, |revoked| say!(lang, "audit-key", key = revoked.reason.as_str()))
        })
        .wide(Phrase("fingerprint"), |record| &record.fingerprint);
    Report::many("certificate_list", "certificates", issued.iter().map(to_json), table)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed certificates for golden files.
    use super::nodes::InstallResult;
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, zone};
    use plantao_net::pki::{RevocationDetails, RevocationReason};

    pub(crate) fn sample_list_report(lang: Lang) -> Report {
        let record = IssuedCertificate {
            marks: String::new(),
            serial: "0f".repeat(16),
            identity: "spiffe://estetica-sul/node/1".into(),
            names: vec!["centro.example".into(), "10.0.0.1".into()],
            not_before: SAMPLE_TIME_MS / 1_000,
            not_after: SAMPLE_TIME_MS / 1_000 + 90 * 86_400,
            fingerprint: "ab".repeat(32),
            root: None,
            revoked: None,
        };
        let taken = IssuedCertificate {
            serial: "1e".repeat(16),
            identity: "spiffe://estetica-sul/unit/centro/reception/balcao-1".into(),
            names: Vec::new(),
            revoked: Some(RevocationDetails {
                at: SAMPLE_TIME_MS / 1_000 + 3_600,
                reason: RevocationReason::KeyCompromise,
            }),
            ..record.clone()
        };
        list_view(lang, &zone(), &[record, taken])
    }

    pub(crate) fn install_results_sample(lang: Lang) -> Report {
        let done = [
            InstallResult { node: "centro".into(), outcome: Ok("7 / 2".into()) },
            InstallResult {
                node: "jardins".into(),
                outcome: Err(format!("10.0.0.2:7401: {}", crate::golden::timeout_cause())),
            },
        ];
        let head = object! { number: u64 = 7 };
        nodes::install_results_view("revocation_list", head, lang, &done)
    }
}
