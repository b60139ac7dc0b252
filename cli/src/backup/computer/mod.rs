//! `plantao computer`: the clinic's other computers, which restic backs up into the cluster (docs/operations/computers.md).
//!
//! ```text
//! add, renew, restore ─► handover (a manager confirms) ─► script (templates/) ─► the standard output
//! list, set, prune, undelete, repair, remove ─► view
//! ```

mod args;
mod handover;
#[cfg(test)]
pub(crate) mod samples;
mod script;
pub(crate) mod view;

pub(crate) use args::ComputerCommand;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status::computers;
use crate::monitoring::todo;
use crate::session::calls::ClusterCalls;
use crate::session::{Session, ids};
use args::{BackupSources, Os, ScriptArgs, Terms};
use handover::UnitIdAndSlug;
use plantao_messages::{format_size, format_span, say};
use plantao_proto::public::v1::{self, BackupState, Computer};
use plantao_text::{Phrase, text};
use script::{RepositoryAccess, ResticSnapshotChoice};
use std::os::fd::AsFd as _;
use std::os::unix::fs::PermissionsExt as _;
use view::Change;

const QUOTA_BYTES_DEFAULT: u64 = 100 << 30;
const EVERY_MS_DEFAULT: u64 = 24 * 3_600_000;
/// The longest time that the cluster allows. A repair reads the header of every pack.
const REPAIR_MS: u32 = 3_600_000;

pub(crate) async fn run(command: ComputerCommand, session: &Session) -> Result<Exit> {
    let run = Runner { cluster: &session.operator_cluster()?, session };
    match command {
        ComputerCommand::Add { computer, unit, terms, sources, delivery } => {
            run.add(&computer, &unit, terms, &sources, &delivery).await
        }
        ComputerCommand::List => {
            let list = run.cluster.list_computers().await?;
            session.print_result(&view::list_report(&session.formatter(), &list))
        }
        ComputerCommand::Set { of, terms } => run.set_terms(&of.computer, terms).await,
        ComputerCommand::Restore { of, at, delivery } => run.restore(&of.computer, at.as_deref(), &delivery).await,
        ComputerCommand::Prune { of, end: true, .. } => run.allow_pruning(&of.computer, 0, Change::PruningEnded).await,
        ComputerCommand::Prune { of, for_ms, .. } => run.allow_pruning(&of.computer, for_ms, Change::Prune).await,
        ComputerCommand::Undelete { of, since } => run.undelete_files(&of.computer, since.as_deref()).await,
        ComputerCommand::Repair(of) => run.allow_repair(&of.computer).await,
        ComputerCommand::Renew { of, sources, delivery } => run.renew(&of.computer, &sources, &delivery).await,
        ComputerCommand::Remove { of, yes } => run.remove_computer(&of.computer, yes).await,
    }
}

/// Lists the computers that make backups, for other commands.
pub(crate) async fn list_active_computers(cluster: &ClusterCalls) -> Result<Vec<Computer>> {
    let mut computers = cluster.list_computers().await?.computers;
    computers.retain(|computer| computer.state() != BackupState::Removed);
    Ok(computers)
}

fn find_by_name(computers: Vec<Computer>, name: &str) -> Result<Computer> {
    let matching = computers.into_iter().find(|computer| computer.name == name);
    matching.ok_or_else(|| Failure::NotFound { what: Phrase("computer-computer"), text: name.to_owned() })
}

/// One run of a command.
struct Runner<'a> {
    cluster: &'a ClusterCalls,
    session: &'a Session,
}

impl Runner<'_> {
    async fn add(
        &self,
        name: &str,
        unit: &str,
        terms: Terms,
        sources: &BackupSources,
        delivery: &ScriptArgs,
    ) -> Result<Exit> {
        let Self { cluster, session } = *self;
        let list = script::format_source_list(sources, delivery.os)?;
        let unit_id = ids::resolve_unit(cluster, unit).await?.to_wire();
        let (_, units) = cluster.units().await?;
        let unit_row = units.iter().find(|one| one.id == unit_id);
        let slug = &unit_row.ok_or_else(|| Failure::NotFound { what: Phrase("unit"), text: unit.to_owned() })?.slug;
        // This comes first, so that a mistake leaves no account that warns of late backups.
        let server = self.find_web_app(UnitIdAndSlug { id: &unit_id, slug }, delivery.via.as_deref()).await?;
        let request = v1::AddComputerRequest {
            header: None,
            name: name.into(),
            unit_id,
            quota_bytes: terms.quota_bytes.unwrap_or(QUOTA_BYTES_DEFAULT),
            every_ms: terms.every_ms.unwrap_or(EVERY_MS_DEFAULT),
        };
        cluster.add_computer(&session.new_write_header()?, request).await?;
        let mut computer = self.find_computer(name).await?;
        if terms.quota_bytes.is_some_and(|bytes| bytes != computer.quota_bytes)
            || terms.every_ms.is_some_and(|ms| ms != computer.every_ms)
        {
            self.send_terms(name, terms).await?;
            computer = self.find_computer(name).await?;
            let quota = format_size(session.out.lang, computer.quota_bytes);
            session.hint(text!("computer-terms-changed", name, quota, every = format_span(computer.every_ms)));
        }
        let access = self.obtain_secrets(name, server, delivery.wait_ms).await?;
        self.print_installer(&access, delivery.os, &list, computer.every_ms)
    }

    /// Invalidates the old password before the manager confirms, because it may be in the wrong hands.
    async fn renew(&self, name: &str, sources: &BackupSources, delivery: &ScriptArgs) -> Result<Exit> {
        let list = script::format_source_list(sources, delivery.os)?;
        let computer = self.find_computer(name).await?;
        let server = self.find_web_app(UnitIdAndSlug::from_computer(&computer), delivery.via.as_deref()).await?;
        self.renew_password(name).await?;
        // If this fails, the to-do list names the computer only once its backup is late.
        let _ = todo::mark_item_done(&plantao_messages::todo::renewal_id(name), self.session).await;
        let access = self.obtain_secrets(name, server, delivery.wait_ms).await?;
        self.print_installer(&access, delivery.os, &list, computer.every_ms)
    }

    async fn restore(&self, name: &str, at: Option<&str>, delivery: &ScriptArgs) -> Result<Exit> {
        let Self { cluster, session } = *self;
        let asked_ms = at.map(|text| session.zone.parse_past(text)).transpose()?;
        let computer = self.find_computer(name).await?;
        if asked_ms.map_or(computer.last_backup_ms == 0, |ms| ms < computer.added_at_ms) {
            return Err(Failure::NoBackup);
        }
        let server = self.find_web_app(UnitIdAndSlug::from_computer(&computer), delivery.via.as_deref()).await?;
        // restic reads every index file, so an index that exists only on a lost unit would block the older snapshots too.
        let is_stranded = delivery.via.is_some() && computer.waiting_bytes > 0;
        let as_of_ms = asked_ms.or(Some(computer.last_protected_ms).filter(|ms| is_stranded && *ms != 0));
        if computer.state() == BackupState::NeedsRepair {
            session.hint(text!("computer-files-were-lost"));
        }
        match as_of_ms.map(|ms| computers::format_time_or_never(&session.formatter(), ms)) {
            Some(time) if asked_ms.is_some() => session.hint(text!("computer-reads-as-of", time)),
            Some(time) => session.hint(text!("computer-reads-last-protected", time)),
            None if is_stranded => session.hint(text!("computer-nothing-protected")),
            None => {}
        }
        let access = RepositoryAccess { as_of_ms, ..self.obtain_secrets(name, server, delivery.wait_ms).await? };
        let snapshots = cluster.list_snapshots(name, as_of_ms.unwrap_or(0)).await?;
        for line in view::describe_snapshot_choice(&session.formatter(), &snapshots) {
            session.print_hint(&line);
        }
        let choice = ResticSnapshotChoice::from_snapshots(&snapshots);
        self.print_script(&access, &access.restore_script(delivery.os, session.out.lang, &choice), Some(&choice))?;
        session.hint(text!("computer-run-restore"));
        Ok(Exit::Done)
    }

    async fn set_terms(&self, name: &str, terms: Terms) -> Result<Exit> {
        let previous = self.find_computer(name).await?;
        let is_changed = self.send_terms(name, terms).await?;
        let has_other_period = terms.every_ms.is_some_and(|ms| ms != previous.every_ms);
        self.print_change_report(name, Change::Set { is_changed, has_other_period }).await
    }

    async fn allow_repair(&self, name: &str) -> Result<Exit> {
        // For a removed computer, the cluster gives its own reason for the refusal.
        if !matches!(self.find_computer(name).await?.state(), BackupState::NeedsRepair | BackupState::Removed) {
            return Err(Failure::NoRepairNeeded);
        }
        self.allow_pruning(name, REPAIR_MS, Change::Repair).await
    }

    async fn allow_pruning(&self, name: &str, for_ms: u32, change: Change) -> Result<Exit> {
        self.find_computer(name).await?;
        let request = v1::AllowPruningRequest { header: None, name: name.into(), for_ms };
        self.cluster.allow_pruning(&self.session.new_write_header()?, request).await?;
        self.print_change_report(name, change).await
    }

    /// Restores deleted files in rounds. The first round also ends restic's permission to delete, so the loop terminates.
    async fn undelete_files(&self, name: &str, since: Option<&str>) -> Result<Exit> {
        let session = self.session;
        let since_ms = since.map(|text| session.zone.parse_past(text)).transpose()?.unwrap_or(0);
        let previous = self.find_computer(name).await?;
        let mut files = 0;
        loop {
            let request = v1::RestoreDeletedRequest { header: None, name: name.into(), since_ms };
            let written = self.cluster.restore_deleted(&session.new_write_header()?, request).await?;
            if !written.changed {
                break;
            }
            files += u64::from(written.version);
        }
        let is_reopened = previous.state() == BackupState::Removed;
        if files > 0 || is_reopened {
            return self.print_change_report(name, Change::Undelete { files, is_reopened }).await;
        }
        if previous.pruning_until_ms != 0 {
            session.hint(text!("computer-pruning-ended", name));
        }
        Err(Failure::NothingDeleted)
    }

    async fn remove_computer(&self, name: &str, yes: bool) -> Result<Exit> {
        let session = self.session;
        self.find_computer(name).await?;
        let label = crate::session::context::resolve_context(&session.global)?.label();
        session.confirm(yes, &text!("computer-ask-remove", name, label))?;
        let request = v1::RemoveComputerRequest { header: None, name: name.into() };
        let is_changed = self.cluster.remove_computer(&session.new_write_header()?, request).await?.changed;
        self.print_change_report(name, Change::Remove { is_changed }).await
    }

    async fn find_computer(&self, name: &str) -> Result<Computer> {
        find_by_name(self.cluster.list_computers().await?.computers, name)
    }

    /// Returns whether anything changed.
    async fn send_terms(&self, name: &str, Terms { quota_bytes, every_ms }: Terms) -> Result<bool> {
        let request = v1::ChangeComputerRequest { header: None, name: name.into(), quota_bytes, every_ms };
        Ok(self.cluster.change_computer(&self.session.new_write_header()?, request).await?.changed)
    }

    async fn print_change_report(&self, name: &str, change: Change) -> Result<Exit> {
        let computer = self.find_computer(name).await?;
        self.session.print_list(&view::change_report(&self.session.formatter(), &computer, change))
    }

    fn print_installer(&self, access: &RepositoryAccess, os: Os, list: &str, every_ms: u64) -> Result<Exit> {
        let (session, lang) = (self.session, self.session.out.lang);
        self.print_script(access, &access.install_script(os, lang, list, every_ms), None)?;
        if list.is_empty() {
            session.hint(text!("computer-no-sources"));
        }
        session.print_hint(&match os {
            Os::Linux => say!(lang, "computer-install-linux", name = access.computer),
            Os::Windows => say!(lang, "computer-install-windows", name = access.computer),
        });
        Ok(Exit::Done)
    }

    fn print_script(
        &self,
        access: &RepositoryAccess,
        script: &str,
        choice: Option<&ResticSnapshotChoice>,
    ) -> Result<()> {
        make_output_private();
        let out = &self.session.out;
        if out.format.is_json() {
            out.print_report(&view::access_report(access, script, choice))
        } else {
            out.write_raw(script.as_bytes())
        }
    }
}

/// A shell creates the file of `> script.sh` readable by everybody. On a file system without permissions it stays so.
fn make_output_private() {
    let output = std::io::stdout().as_fd().try_clone_to_owned().map(std::fs::File::from);
    if let Ok(file) = output
        && file.metadata().is_ok_and(|metadata| metadata.is_file())
    {
        let _ = file.set_permissions(std::fs::Permissions::from_mode(0o600));
    }
}
