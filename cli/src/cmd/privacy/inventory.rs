//! `plantao privacy inventory`: the record of processing (LGPD art. 37). The network counts, and the officer states the rest.

use super::view::{Change, SignedFiles, toned};
use super::{actors, residency};
use crate::cluster::ClusterCalls;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::Write;
use crate::output::json::list_head;
use crate::output::{Cell, Items, Report, Table, Tone};
use crate::session::Session;
use clap::{ArgGroup, Args, Subcommand, ValueEnum};
use plantao_client::desk::theft::state_words;
use plantao_proto::public::v1::{
    ClassFacts, ClassStatement, DataClass, GetInventoryRequest, GetInventoryResponse, LockState, SetStatementRequest,
    Statement,
};
use plantao_text::Lang;
use plantao_text::desk::{self as say, DeskWord};
use serde_json::json;
use std::path::PathBuf;

/// Without a command, it shows the inventory.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct InventoryArgs {
    #[command(subcommand)]
    command: Option<InventoryCommand>,
    /// Write the report, its signature and the cluster's public key into this directory
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum InventoryCommand {
    /// Fill in the inventory's fields that the clinic must supply; other fields stay
    Set(SetArgs),
}

/// The fields to change. An empty text clears one.
#[derive(Debug, Args)]
#[command(
    group(ArgGroup::new("change").args(["controller", "officer", "processors", "class"]).multiple(true).required(true)),
    group(ArgGroup::new("of_class").args(["purpose", "legal_basis", "owner"]).multiple(true).requires("class"))
)]
struct SetArgs {
    /// The controller: name and CNPJ
    #[arg(long, value_name = "TEXT")]
    controller: Option<String>,
    /// The data protection officer: name and contact
    #[arg(long, value_name = "TEXT")]
    officer: Option<String>,
    /// The companies that process data for the clinic
    #[arg(long, value_name = "TEXT")]
    processors: Option<String>,
    /// The class of data that the next three options describe
    #[arg(long, value_name = "CLASS", requires = "of_class")]
    class: Option<Class>,
    /// Why the clinic keeps this class
    #[arg(long, value_name = "TEXT")]
    purpose: Option<String>,
    /// Its legal basis in the LGPD
    #[arg(long, value_name = "TEXT")]
    legal_basis: Option<String>,
    /// Who is responsible for this class of data
    #[arg(long, value_name = "TEXT")]
    owner: Option<String>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Class {
    Patients,
    Bookings,
    Records,
    Files,
    Consents,
    Staff,
    Trail,
    Backups,
}

impl Class {
    const fn wire(self) -> DataClass {
        match self {
            Self::Patients => DataClass::Patients,
            Self::Bookings => DataClass::Bookings,
            Self::Records => DataClass::Records,
            Self::Files => DataClass::Files,
            Self::Consents => DataClass::Consents,
            Self::Staff => DataClass::Staff,
            Self::Trail => DataClass::Trail,
            Self::Backups => DataClass::Backups,
        }
    }
}

pub(super) async fn run(args: InventoryArgs, session: &Session) -> Result<Exit, Failure> {
    let cluster = session.decided_cluster()?;
    if let Some(InventoryCommand::Set(args)) = args.command {
        return set(args, &cluster.fresh(), session).await;
    }
    let request = GetInventoryRequest { read: Some(cluster.read()), only_statement: false };
    let inventory = cluster.patiently().client().get_inventory(request).await?;
    let name = format!("inventory-{}", session.zone.day_of(inventory.as_of.as_ref().map_or(0, |at| at.time_ms)));
    let files = SignedFiles::write(args.out.as_deref(), &name, inventory.report.as_ref())?;
    session.list(&report(session.out.lang, &inventory, &files))
}

async fn set(args: SetArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit, Failure> {
    let request = GetInventoryRequest { read: Some(cluster.read()), only_statement: true };
    let statement = args.applied_to(cluster.client().get_inventory(request).await?.statement.unwrap_or_default());
    let request = SetStatementRequest { header: None, statement: Some(statement) };
    let changed = cluster.set_statement(&session.header(&Write::default())?, request).await?.changed;
    session.list(&Change { action: "inventory.set", number: None, changed }.report(session.out.lang, Vec::new()))
}

impl SetArgs {
    fn applied_to(self, mut statement: Statement) -> Statement {
        let Statement { controller, officer, processors, classes } = &mut statement;
        let mut fields = vec![(controller, self.controller), (officer, self.officer), (processors, self.processors)];
        let wanted = self.class.map(Class::wire);
        if let Some(ClassStatement { purpose, legal_basis, owner, .. }) =
            classes.iter_mut().find(|one| Some(one.class()) == wanted)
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

fn class(facts: &ClassFacts) -> (&'static str, DeskWord) {
    match facts.class() {
        DataClass::Patients => ("patients", DeskWord::Patients),
        DataClass::Bookings => ("bookings", DeskWord::Bookings),
        DataClass::Records => ("records", DeskWord::Records),
        DataClass::Files => ("files", DeskWord::Files),
        DataClass::Consents => ("consents", DeskWord::Consents),
        DataClass::Staff => ("staff", DeskWord::Staff),
        DataClass::Trail => ("trail", DeskWord::Trail),
        DataClass::Backups => ("backups", DeskWord::Backups),
        DataClass::Unspecified => ("unknown", DeskWord::Unknown),
    }
}

pub(super) const fn lock_word(state: LockState) -> &'static str {
    match state {
        LockState::Locked => "locked",
        LockState::OldKeysMayRemain => "old_keys_may_remain",
        LockState::NotLocked => "not_locked",
        LockState::Unspecified => "unknown",
    }
}

/// Its texts are sentences, so the table has one field on each line.
pub(super) fn report(lang: Lang, inventory: &GetInventoryResponse, files: &SignedFiles) -> Report {
    let statement = inventory.statement.clone().unwrap_or_default();
    let stated =
        |text: &str| if text.is_empty() { toned(DeskWord::Missing.say(lang), Tone::Warn) } else { text.into() };
    let row = |indent: &str, word: DeskWord, cell: Cell| vec![format!("{indent}{}", word.say(lang)).into(), cell];
    let mut rows = vec![
        row("", DeskWord::Controller, stated(&statement.controller)),
        row("", DeskWord::Officer, stated(&statement.officer)),
        row("", DeskWord::Processors, stated(&statement.processors)),
    ];
    let mut classes = Vec::new();
    for facts in &inventory.classes {
        let said = statement.classes.iter().find(|one| one.class == facts.class).cloned().unwrap_or_default();
        let is_english = lang == Lang::En && !facts.retention_english.is_empty();
        let retention = if is_english { &facts.retention_english } else { &facts.retention };
        rows.extend([
            row("", class(facts).1, facts.count.to_string().into()),
            row("  ", DeskWord::Purpose, stated(&said.purpose)),
            row("  ", DeskWord::LegalBasis, stated(&said.legal_basis)),
            row("  ", DeskWord::Owner, stated(&said.owner)),
            row("  ", DeskWord::Retention, retention.as_str().into()),
            row("  ", DeskWord::Roles, actors::roles(lang, &facts.roles).into()),
        ]);
        rows.extend(
            (!facts.term_roles.is_empty())
                .then(|| row("  ", DeskWord::TermRoles, actors::roles(lang, &facts.term_roles).into())),
        );
        rows.extend(
            (!facts.programs.is_empty()).then(|| row("  ", DeskWord::Programs, facts.programs.join(", ").into())),
        );
        classes.push(json!({
            "class": class(facts).0, "count": facts.count, "purpose": said.purpose, "legal_basis": said.legal_basis,
            "owner": said.owner, "retention": facts.retention, "roles": facts.roles, "programs": facts.programs,
            "term_roles": facts.term_roles,
        }));
    }
    for actor in &inventory.actors {
        rows.push(row(
            "",
            actors::kind(actor),
            format!("{} ({})", actor.name, actors::roles(lang, &actor.roles)).into(),
        ));
    }
    rows.extend(inventory.places.iter().map(|place| residency::summary(lang, place)));
    let mut computers = Vec::new();
    for computer in &inventory.computers {
        let tone = if computer.state() == LockState::Locked { Tone::Good } else { Tone::Warn };
        rows.push(vec![computer.name.as_str().into(), toned(state_words(lang, computer.state()).0, tone)]);
        computers.push(json!({ "name": computer.name, "lock": lock_word(computer.state()) }));
    }
    let lacks = (inventory.missing > 0).then(|| say::statement_lacks(lang, inventory.missing));
    let value = json!({
        "controller": statement.controller, "officer": statement.officer, "processors": statement.processors,
        "missing": inventory.missing, "classes": classes, "partial": inventory.partial,
        "actors": inventory.actors.iter().map(actors::value).collect::<Vec<_>>(),
        "places": inventory.places.iter().map(residency::value).collect::<Vec<_>>(),
        "computers": computers, "files": files.value(),
    });
    let footer = actors::limits(lang, inventory.partial).chain(lacks).chain(files.advice(lang)).collect();
    Report {
        kind: "inventory",
        head: list_head(inventory.as_of.as_ref()),
        items: Items::One("inventory", value),
        table: Table { rows, footer, ..Table::pairs(lang, Vec::new()) },
    }
}
