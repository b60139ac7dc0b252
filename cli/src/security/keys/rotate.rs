//! `plantao keys rotate`. The CLI keeps no state: each run asks the cluster for the rotation's stage, and continues from there.
//!
//! ```text
//! units approved ─► proposal ─► new recovery key typed back ─► a manager confirms ─► switch ─► CA drive ─► checklist
//! ```

use super::ca_drive::{self, RecoveryKeys};
use super::recovery_key::{self, NewRecoveryKeyFile, UnitsWithRootKey};
use super::view::{self, short_id};
use super::{cancel_rotation, fetch_keys, is_before_key_switch, keys_status_report};
use crate::backup::computer;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::input;
use crate::monitoring::todo;
use crate::session::Session;
use crate::session::calls::ClusterCalls;
use clap::Args;
use plantao_messages::say;
use plantao_net::pki::Passphrase;
use plantao_proto::admin::v1::ProposeRotationRequest;
use plantao_proto::public::v1::{Keys, Rotation, RotationCause, RotationStage};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The longest wait for a manager's confirmation. The proposal stays open afterwards.
const CONFIRMATION_WAIT_MAX: Duration = Duration::from_secs(3_600);

#[derive(Debug, Args)]
pub(crate) struct RotateArgs {
    #[arg(long, value_name = "FILE", conflicts_with = "recovery_key_lost", help = "help-keys-rotate-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long = "paper-lost", help = "help-keys-rotate-paper-lost")]
    recovery_key_lost: bool,
    #[arg(long = "stick-lost", help = "help-keys-rotate-stick-lost")]
    ca_drive_lost: bool,
    #[arg(long, conflicts_with_all = ["recovery_key_lost", "ca_drive_lost"], help = "help-keys-rotate-not-exposed")]
    not_exposed: bool,
    #[arg(long, value_name = "FILE", help = "help-keys-rotate-new-recovery-file")]
    new_recovery_file: Option<PathBuf>,
    #[arg(long, value_name = "NAME", help = "help-keys-rotate-absent")]
    absent: Vec<String>,
    #[arg(long, value_name = "DIR", help = "help-keys-rotate-dir")]
    dir: Option<PathBuf>,
    #[arg(long, help = "help-keys-rotate-no-wait")]
    no_wait: bool,
    #[arg(long, help = "help-keys-rotate-again")]
    again: bool,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

/// One run of the command.
struct RotationRun<'a> {
    args: &'a RotateArgs,
    cluster: &'a ClusterCalls,
    session: &'a Session,
    recovery_keys: RecoveryKeys<'a>,
}

pub(super) async fn run(args: &RotateArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit> {
    let new_file = args.new_recovery_file.as_deref();
    if new_file.is_none() && !session.may_prompt() {
        return Err(Failure::bad_value("--new-recovery-file", Phrase("cli-without-terminal-name-file-for-new")));
    }
    let former = args.recovery_file.as_deref().map(|file| recovery_key::read_recovery_key(Some(file), "", session));
    let former = former.transpose()?;
    let mut run = RotationRun { args, cluster, session, recovery_keys: RecoveryKeys { former, new: None, new_file } };
    let keys = fetch_keys(cluster).await?;
    // Refuses a wrong drive before the keys change.
    ca_drive::open_mounted_ca(args.dir.as_deref(), session).await?;
    let id = run.begin_or_resume(keys).await?;
    let (keys, rotation) = run.wait_until_switched(&id).await?;
    if rotation.stage() != RotationStage::Done {
        session.out.print_report(&keys_status_report(&keys, None, cluster, session).await?)?;
        return Ok(Exit::GoalNotMet);
    }
    let units = UnitsWithRootKey::new(&keys, session);
    let ca_drive =
        ca_drive::update_ca_after_rotation(args.dir.as_deref(), rotation.cause(), run.recovery_keys, &units, session)
            .await?;
    if !ca_drive.needs_another_run() && ca_drive != ca_drive::CaDriveState::Unknown && !rotation.stick_checked {
        // If this fails, the reminder stays, but the rotation is still done.
        let _ = todo::mark_item_done(plantao_messages::todo::CA_DRIVE, session).await;
    }
    let keys = fetch_keys(cluster).await?;
    session.out.print_report(&keys_status_report(&keys, Some(&ca_drive), cluster, session).await?)?;
    Ok(if ca_drive.needs_another_run() { Exit::GoalNotMet } else { Exit::Done })
}

impl RotationRun<'_> {
    /// Begins or resumes a rotation, and returns its id once the new recovery key has been typed back.
    async fn begin_or_resume(&mut self, keys: Keys) -> Result<Vec<u8>> {
        let Some(rotation) = &keys.rotation else { return self.begin_rotation(&keys, None).await };
        if is_before_key_switch(rotation) && rotation.cause() == RotationCause::NotExposed && !self.args.not_exposed {
            return Err(Failure::Other { why: say!(self.session.out.lang, "keys-only-paper-under-way") });
        }
        let units = UnitsWithRootKey::new(&keys, self.session);
        match rotation.stage() {
            RotationStage::Cancelled | RotationStage::Unspecified => return self.begin_rotation(&keys, None).await,
            RotationStage::Done if self.wants_new_rotation(rotation)? => return self.begin_rotation(&keys, None).await,
            RotationStage::AwaitsPaper => {
                if !self.ask_for_proposed_key(rotation, &units).await? {
                    self.session.warn(text!("keys-starts-anew", id = short_id(rotation)));
                    return self.begin_rotation(&keys, Some(rotation)).await;
                }
            }
            _ => self.check_new_key_file(rotation, &units).await?,
        }
        Ok(rotation.id.to_vec())
    }

    /// Whether to begin a rotation after a finished one. The same command line only completes the old one; a new key file begins
    /// another.
    fn wants_new_rotation(&self, last: &Rotation) -> Result<bool> {
        let lang = self.session.out.lang;
        let time = self.session.zone.format_minute(last.ended_ms, lang);
        let wants = match self.recovery_keys.new_file {
            _ if self.args.again => true,
            Some(file) if recovery_key::is_key_file_written(file) => {
                let new = Passphrase::new(&recovery_key::read_recovery_key(Some(file), "", self.session)?);
                self.recovery_keys.former.as_deref().is_some_and(|former| Passphrase::new(former).is_same(&new))
            }
            Some(_) => true,
            None => input::ask_yes_no(&say!(lang, "keys-ask-again", time))?,
        };
        if !wants {
            self.session.hint(text!("keys-not-begun", time));
        }
        Ok(wants)
    }

    /// `abandoned` is an earlier proposal whose recovery key nobody has.
    async fn begin_rotation(&mut self, keys: &Keys, abandoned: Option<&Rotation>) -> Result<Vec<u8>> {
        let Self { args, session, .. } = *self;
        let lang = session.out.lang;
        self.approve_units(keys)?;
        let computers: Vec<String> =
            computer::list_active_computers(self.cluster).await?.into_iter().map(|one| one.name).collect();
        if !computers.is_empty() && !args.not_exposed {
            session.hint(text!("computer-rotation-stops", names = computers.join(", ")));
        }
        if args.not_exposed {
            // Warns of removed servers that left with the root key, because they contradict `--not-exposed`.
            let items = todo::TodoClient::find(session).await?.fetch_items(lang).await.unwrap_or_default();
            for item in items.iter().filter(|item| item.id.starts_with("removed-")) {
                session.print_hint(&format!("{}: {}", item.what, item.remedy));
            }
        }
        let (_, label) = session.admin_cluster_and_label()?;
        session.confirm(args.yes, &text!("keys-ask-begin", label))?;
        let units = UnitsWithRootKey::new(keys, session);
        if !args.recovery_key_lost && self.recovery_keys.former.is_none() {
            self.recovery_keys.former =
                Some(units.read_checked_key(None, &say!(lang, "keys-ask-current"), None).await?);
        }
        let file = self.recovery_keys.new_file.map(NewRecoveryKeyFile::reserve).transpose()?;
        if let Some(abandoned) = abandoned {
            cancel_rotation(abandoned, self.cluster, session).await?;
        }
        let former_key = self.recovery_keys.former.clone().unwrap_or_default();
        let RotateArgs { ca_drive_lost: stick_lost, not_exposed, .. } = *args;
        let request = ProposeRotationRequest { paper: former_key, stick_lost, not_exposed, units: Vec::new() };
        let proposed = units.propose_rotation(request).await?;
        match file {
            Some(file) => file.write(&proposed.paper)?,
            None => session.warn(text!("install-paper", phrase = proposed.paper)),
        }
        if let Some(path) = self.recovery_keys.new_file {
            session.hint(text!("keys-paper-in-file", file = path.display()));
        }
        let number = super::fetch_keys(self.cluster).await?.epoch + 1;
        let name = session.formatter().recovery_key_name(number, crate::time::now_ms());
        session.hint(text!("keys-write-on-paper", name));
        // A file is read back too, so that the cluster switches only to a recovery key that was really saved.
        self.read_proposed_key(&proposed.rotation_id, &units).await?;
        Ok(proposed.rotation_id.to_vec())
    }

    /// Reads the new recovery key of the proposal `id`, from its file or the terminal.
    async fn read_proposed_key(&mut self, id: &[u8], units: &UnitsWithRootKey<'_>) -> Result<()> {
        let question = say!(self.session.out.lang, "keys-ask-new");
        self.recovery_keys.new = Some(units.read_checked_key(self.recovery_keys.new_file, &question, Some(id)).await?);
        Ok(())
    }

    /// Every member unit can fetch the new root key, so an unreachable unit must be removed or named in `--absent`.
    fn approve_units(&self, keys: &Keys) -> Result<()> {
        let session = self.session;
        if let Some(name) = self.args.absent.iter().find(|name| keys.units.iter().all(|unit| unit.name != **name)) {
            return Err(Failure::NotFound { what: Phrase("unit"), text: name.clone() });
        }
        session.hint(text!("keys-units-get-key"));
        for unit in &keys.units {
            let name = &unit.name;
            session.hint(if unit.answers {
                text!("keys-unit-answers", name)
            } else {
                text!("keys-unit-is-silent", name)
            });
        }
        let silent = keys.units.iter().filter(|unit| !unit.answers && !self.args.absent.contains(&unit.name));
        let names: Vec<&str> = silent.map(|unit| unit.name.as_str()).collect();
        if !names.is_empty() {
            return Err(Failure::UnitAbsent { names: names.join(", ") });
        }
        let (answering, absent): (Vec<_>, Vec<_>) = keys.units.iter().partition(|unit| unit.answers);
        if let ([only], [_, ..]) = (answering.as_slice(), absent.as_slice()) {
            let absent = Vec::from_iter(absent.iter().map(|unit| unit.name.as_str())).join(", ");
            session.warn(text!("keys-one-holder", name = only.name, absent));
        }
        Ok(())
    }

    /// Asks for the recovery key of an interrupted run's proposal. Returns whether the operator has that key.
    async fn ask_for_proposed_key(&mut self, rotation: &Rotation, units: &UnitsWithRootKey<'_>) -> Result<bool> {
        let lang = self.session.out.lang;
        let has_key = match self.recovery_keys.new_file {
            Some(file) => recovery_key::is_key_file_written(file),
            None => input::ask_yes_no(&say!(lang, "keys-ask-has-paper", id = short_id(rotation)))?,
        };
        if has_key {
            self.read_proposed_key(&rotation.id, units).await?;
        }
        Ok(has_key)
    }

    /// Fails unless the new key file holds this rotation's recovery key, so that a script cannot succeed without the key.
    async fn check_new_key_file(&mut self, rotation: &Rotation, units: &UnitsWithRootKey<'_>) -> Result<()> {
        let Some(file): Option<&Path> = self.recovery_keys.new_file else { return Ok(()) };
        if !recovery_key::is_key_file_written(file) {
            return Err(Failure::OtherRotation { id: short_id(rotation) });
        }
        let new = recovery_key::read_recovery_key(Some(file), "", self.session)?;
        let proposed = is_before_key_switch(rotation).then_some(&rotation.id[..]);
        match units.check_recovery_key(&new, proposed).await {
            // The cluster may have switched to the new key meanwhile.
            Err(failure) if proposed.is_some() && !recovery_key::is_wrong_recovery_key(&failure) => {
                units.check_recovery_key(&new, None).await.map_err(|_| failure)?;
            }
            checked => checked?,
        }
        self.recovery_keys.new = Some(new);
        Ok(())
    }

    /// Returns when the rotation is done, or when further waiting is pointless.
    async fn wait_until_switched(&self, id: &[u8]) -> Result<(Keys, Rotation)> {
        let session = self.session;
        let until = Instant::now() + CONFIRMATION_WAIT_MAX;
        let clock = session.out.progress_bar(0, "{spinner} {elapsed} {msg}");
        let mut has_printed_hint = false;
        let waiting = async {
            loop {
                let keys = fetch_keys(self.cluster).await?;
                let ours = keys.rotation.clone().filter(|one| one.id == id && one.stage() != RotationStage::Cancelled);
                let rotation = ours.ok_or(Failure::RotationCancelled)?;
                let takes_days = rotation.stage() == RotationStage::Waiting && rotation.minutes_left > 0;
                if rotation.stage() == RotationStage::Done || takes_days || self.args.no_wait || Instant::now() >= until
                {
                    return Ok((keys, rotation));
                }
                if rotation.stage() == RotationStage::AwaitsManager && !std::mem::replace(&mut has_printed_hint, true) {
                    clock.suspend(|| session.hint(text!("keys-awaits-manager", id = short_id(&rotation))));
                }
                clock.set_message(session.out.lang.localize(view::stage_labels(&rotation).phrase));
                sleep(POLL_INTERVAL).await;
            }
        };
        let result = waiting.await;
        clock.finish_and_clear();
        result
    }
}
