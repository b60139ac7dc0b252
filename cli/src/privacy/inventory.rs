//! `plantao privacy inventory`: the record of processing (LGPD art. 37). The cluster supplies the counts, and the officer the
//! rest.

use super::view::{PrivacyWriteResult, SignedFiles};
use super::{actors, residency};
use crate::clinic::person::view::format_roles;
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Cell, Report, Table, Tone, ValueLabels};
use crate::session::Session;
use crate::session::calls::ClusterCalls;
use crate::session::options::choice_parser;
use clap::{ArgGroup, Args, Subcommand};
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_privacy::theft::lock_state_texts;
use plantao_proto::public::v1::{
    ClassFacts, ClassStatement, DataClass, GetInventoryRequest, GetInventoryResponse, LockState, SetStatementRequest,
    Statement,
};
use plantao_text::Phrase;
use std::path::PathBuf;

/// Without a subcommand, the command shows the inventory.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct InventoryArgs {
    #[command(subcommand)]
    command: Option<InventoryCommand>,
    #[arg(long, value_name = "DIR", help = "help-erasure-report-out")]
    out: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum InventoryCommand {
    #[command(about = "help-privacy-inventory-set")]
    Set(SetArgs),
}

/// The fields to change. An empty text clears one.
#[derive(Debug, Args)]
#[command(
    group(ArgGroup::new("change").args(["controller", "officer", "processors", "class"]).multiple(true).required(true)),
    group(ArgGroup::new("of_class").args(["purpose", "legal_basis", "owner"]).multiple(true).requires("class"))
)]
struct SetArgs {
    #[arg(long, value_name = "TEXT", help = "help-privacy-inventory-set-controller")]
    controller: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-privacy-inventory-set-officer")]
    officer: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-privacy-inventory-set-processors")]
    processors: Option<String>,
    #[arg(long, value_name = "CLASS", requires = "of_class", help = "help-privacy-inventory-set-class")]
    #[arg(value_parser = choice_parser(CLASSES))]
    class: Option<DataClass>,
    #[arg(long, value_name = "TEXT", help = "help-privacy-inventory-set-purpose")]
    purpose: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-privacy-inventory-set-legal-basis")]
    legal_basis: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-privacy-inventory-set-owner")]
    owner: Option<String>,
}

const CLASSES: &[(&str, DataClass)] = &[
    ("patients", DataClass::Patients),
    ("bookings", DataClass::Bookings),
    ("records", DataClass::Records),
    ("files", DataClass::Files),
    ("consents", DataClass::Consents),
    ("staff", DataClass::Staff),
    ("trail", DataClass::Trail),
    ("backups", DataClass::Backups),
];

pub(super) async fn run(args: InventoryArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?;
    if let Some(InventoryCommand::Set(args)) = args.command {
        return update_inventory_statement(args, &cluster.with_fresh_reads(), session).await;
    }
    let request = GetInventoryRequest { read: cluster.read(), only_statement: false };
    let inventory = cluster.with_timeout().client().get_inventory(request).await?;
    let name = format!("inventory-{}", session.zone.format_day(inventory.as_of.as_ref().map_or(0, |at| at.time_ms)));
    let files = SignedFiles::write(args.out.as_deref(), &name, inventory.report.as_ref())?;
    session.print_list(&inventory_report(session.out.lang, &inventory, &files))
}

async fn update_inventory_statement(args: SetArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit> {
    let request = GetInventoryRequest { read: cluster.read(), only_statement: true };
    let statement = args.apply_to(cluster.client().get_inventory(request).await?.statement.unwrap_or_default());
    let request = SetStatementRequest { header: None, statement: Some(statement) };
    let changed = cluster.set_statement(&session.new_write_header()?, request).await?.changed;
    PrivacyWriteResult { action: "inventory.set", number: None, changed }.print(session, [])
}

impl SetArgs {
    fn apply_to(self, mut statement: Statement) -> Statement {
        let Statement { controller, officer, processors, classes } = &mut statement;
        let mut fields = vec![(controller, self.controller), (officer, self.officer), (processors, self.processors)];
        if let Some(ClassStatement { purpose, legal_basis, owner, .. }) =
            classes.iter_mut().find(|one| Some(one.class()) == self.class)
        {
            fields.extend([(purpose, self.purpose), (legal_basis, self.legal_basis), (owner, self.owner)]);
        }
        for (field, given) in fields {
            if let Some(given) = given {
                *field = given;
            }
        }
        statement
    }
}

fn class_labels(facts: &ClassFacts) -> ValueLabels {
    let (json_key, phrase) = match facts.class() {
        DataClass::Patients => ("patients", Phrase("privacy-patients")),
        DataClass::Bookings => ("bookings", Phrase("privacy-bookings")),
        DataClass::Records => ("records", Phrase("privacy-records")),
        DataClass::Files => ("files", Phrase("privacy-files")),
        DataClass::Consents => ("consents", Phrase("privacy-consents")),
        DataClass::Staff => ("staff", Phrase("privacy-staff")),
        DataClass::Trail => ("trail", Phrase("privacy-trail")),
        DataClass::Backups => ("backups", Phrase("privacy-backups")),
        DataClass::Unspecified => ("unknown", Phrase("unknown")),
    };
    ValueLabels { json_key, phrase }
}

pub(super) const fn lock_word(state: LockState) -> &'static str {
    match state {
        LockState::Locked => "locked",
        LockState::OldKeysMayRemain => "old_keys_may_remain",
        LockState::NotLocked => "not_locked",
        LockState::Unspecified => "unknown",
    }
}

/// The inventory's texts are sentences, so the table has one field on each line.
pub(super) fn inventory_report(lang: Lang, inventory: &GetInventoryResponse, files: &SignedFiles) -> Report {
    let statement = inventory.statement.clone().unwrap_or_default();
    let stated = |text: &str| {
        if text.is_empty() { Cell::phrase(lang, Phrase("privacy-missing"), Tone::Warn) } else { text.into() }
    };
    let row = |indent: &str, word: Phrase, cell: Cell| vec![format!("{indent}{}", lang.localize(word)).into(), cell];
    let mut rows = vec![
        row("", Phrase("privacy-controller"), stated(&statement.controller)),
        row("", Phrase("privacy-officer"), stated(&statement.officer)),
        row("", Phrase("privacy-processors"), stated(&statement.processors)),
    ];
    let mut classes = Vec::new();
    for facts in &inventory.classes {
        let class_statement =
            statement.classes.iter().find(|one| one.class == facts.class).cloned().unwrap_or_default();
        let is_english = lang == Lang::En && !facts.retention_english.is_empty();
        let retention = if is_english { &facts.retention_english } else { &facts.retention };
        rows.extend([
            row("", class_labels(facts).phrase, facts.count.to_string().into()),
            row("  ", Phrase("privacy-purpose"), stated(&class_statement.purpose)),
            row("  ", Phrase("privacy-legal-basis"), stated(&class_statement.legal_basis)),
            row("  ", Phrase("privacy-owner"), stated(&class_statement.owner)),
            row("  ", Phrase("privacy-retention"), retention.as_str().into()),
            row("  ", Phrase("privacy-roles"), format_roles(lang, &facts.roles).into()),
        ]);
        if !facts.term_roles.is_empty() {
            rows.push(row("  ", Phrase("privacy-term-roles"), format_roles(lang, &facts.term_roles).into()));
        }
        if !facts.programs.is_empty() {
            rows.push(row("  ", Phrase("privacy-programs"), facts.programs.join(", ").into()));
        }
        classes.push(object! {
            class: &str = class_labels(facts).json_key,
            count: u64 = facts.count,
            purpose: &str = &class_statement.purpose,
            legal_basis: &str = &class_statement.legal_basis,
            owner: &str = &class_statement.owner,
            retention: &str = &facts.retention,
            roles: &[String] = &facts.roles,
            programs: &[String] = &facts.programs,
            term_roles: &[String] = &facts.term_roles,
        });
    }
    for actor in &inventory.actors {
        let name = format!("{} ({})", actor.name, format_roles(lang, &actor.roles));
        rows.push(row("", actors::actor_kind_word(actor), name.into()));
    }
    rows.extend(inventory.places.iter().map(|place| residency::inventory_row(lang, place)));
    let mut servers = Vec::new();
    for server in &inventory.computers {
        let tone = if server.state() == LockState::Locked { Tone::Good } else { Tone::Warn };
        rows.push(vec![server.name.as_str().into(), Cell::new(lock_state_texts(lang, server.state()).0, tone)]);
        servers.push(object! { name: &str = &server.name, lock: &str = lock_word(server.state()) });
    }
    let lacks = (inventory.missing > 0).then(|| say!(lang, "privacy-statement-lacks", count = inventory.missing));
    let value = object! {
        controller: &str = &statement.controller,
        officer: &str = &statement.officer,
        processors: &str = &statement.processors,
        missing: u32 = inventory.missing,
        classes: Vec<Object> = classes,
        partial: bool = inventory.partial,
        actors: Vec<Object> = inventory.actors.iter().map(actors::to_json).collect(),
        places: Vec<Object> = inventory.places.iter().map(residency::to_json).collect(),
        computers: Vec<Object> = servers,
        files: Option<Object> = files.to_json(),
    };
    let footer =
        actors::omission_footnotes(lang, inventory.partial).chain(lacks).chain(files.verify_hint(lang)).collect();
    let table = Table { rows, footer, ..Table::from_fields(lang, Vec::new()) };
    Report::one("inventory", "inventory", value, table).read_at(inventory.as_of.as_ref())
}
