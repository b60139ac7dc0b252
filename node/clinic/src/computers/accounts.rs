//! Creates, checks and decrypts the passwords of the clinic's other computers. `repositories` has their files.

use super::ComputerAccounts;
use crate::pipeline::frames::{FrameBinding, Plaintext};
use crate::pipeline::{Draft, Error, Result, content, is_allowed};
use data_encoding::HEXLOWER;
use minicbor::{Decode, Encode};
use plantao_node_base::entropy::random;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::command::Tag;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::security::computers::{AddComputer, BackupAccount, ComputerRow, RenewAccount, rows};
use plantao_node_rules::{Actor, Command, ComputerId, Rejection, Sealed, UnitId};
use plantao_node_store::crypto::{DataKey, FrameKind};
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

/// The version number to which the encrypted frames of small files are bound. No account has this version.
pub(crate) const FILE_VERSION: u32 = 0;

/// The passwords of a computer. Each is 160 random bits, in hexadecimal.
#[derive(Encode, Decode, Zeroize, ZeroizeOnDrop)]
pub struct ComputerSecrets {
    /// The password for HTTP authentication.
    #[n(0)]
    pub account_password: String,
    /// The password that encrypts the restic repository. It never changes.
    #[n(1)]
    pub restic_password: String,
}

/// The operator's description of a new computer.
pub struct NewComputer {
    pub name: String,
    pub unit: UnitId,
    pub quota_bytes: u64,
    pub every_ms: u64,
}

pub(crate) fn account_frame_binding(unit: UnitId, computer: &ComputerId, version: u32) -> FrameBinding<'_> {
    FrameBinding { owner: KeyOwner::Unit(unit).into(), object: computer.as_bytes(), version, kind: FrameKind::Computer }
}

fn password_digest(password: &str) -> Tag {
    Tag(blake3::derive_key("plantao 2026-12 account of a computer", password.as_bytes()))
}

/// Whether this is the password of the computer's account. The timing of the check reveals nothing about the password.
pub(crate) fn is_password_of(computer: &ComputerRow, password: &str) -> bool {
    blake3::Hash::from(password_digest(password).to_bytes()) == blake3::Hash::from(computer.account.digest.to_bytes())
}

impl ComputerAccounts<'_> {
    /// The computers whose backups the actor may see.
    ///
    /// # Errors
    /// The actor may not see any computer's backups.
    pub async fn list_computers(&self, actor: &Actor) -> Result<Vec<ComputerRow>> {
        let actor = &self.actor_permitted_to(actor, Module::Backups, Action::Read)?;
        self.authorize_list(actor, Module::Backups, actor.unit).await?;
        let mut all = rows::computers(self.view())?;
        all.retain(|row| is_allowed(actor, Module::Backups, Action::Read, Some(row.unit)));
        Ok(all)
    }

    /// The command that adds a computer, with new passwords.
    ///
    /// # Errors
    /// The unit is not known, or this node has no root key.
    pub async fn add_computer_draft(&self, new: NewComputer) -> Result<Draft> {
        let NewComputer { name, unit, quota_bytes, every_ms } = new;
        self.catch_up().await?;
        let id = ComputerId::from_bytes(random(self.entropy()));
        let account = self.new_account(unit, id, 1, self.new_password()).await?;
        let add = AddComputer { computer: name, id, unit, account, quota_bytes, interval_ms: every_ms };
        Ok(Draft::Plain(Command::AddComputer(add)))
    }

    /// The command that gives a computer's account another password.
    ///
    /// # Errors
    /// This node has no root key.
    pub async fn renew_account_draft(&self, name: String) -> Result<Draft> {
        self.catch_up().await?;
        let Some(row) = rows::computer(self.view(), &name)? else {
            // The computer is unknown. The rules reject the command, after they have checked the caller's permission.
            let account = BackupAccount::default();
            return Ok(Draft::Plain(Command::RenewAccount(RenewAccount { computer: name, account })));
        };
        let restic_password = self.decrypt_secrets(&row).await?.restic_password.clone();
        let account = self.new_account(row.unit, row.id, row.account.version + 1, restic_password).await?;
        Ok(Draft::Plain(Command::RenewAccount(RenewAccount { computer: name, account })))
    }

    /// Returns the passwords. Call it after the log has allowed their handover for this version of the account.
    ///
    /// # Errors
    /// The account was renewed since, or this node has no root key.
    pub async fn passwords_to_hand_over(&self, name: &str, version: u32) -> Result<ComputerSecrets> {
        let index = self.catch_up().await?;
        let row = rows::computer(self.view(), name)?.ok_or(Error::NotFound(ObjectKind::Computer))?;
        if row.account.version != version {
            return Err(Error::Rejected(Rejection::HandoverUnconfirmed, index));
        }
        self.decrypt_secrets(&row).await
    }

    /// Records in the audit trail that a computer opens its repository.
    pub(crate) async fn audit_repository_open(&self, computer: &ComputerRow) -> Result {
        self.audit_read(&computer.actor(), Object::Computer(computer.id), None, Some(1)).await
    }

    pub(crate) fn encrypt_small_file(&self, key: &DataKey, computer: &ComputerRow, bytes: &[u8]) -> Sealed {
        self.encrypt(key, account_frame_binding(computer.unit, &computer.id, FILE_VERSION), bytes)
    }

    pub(crate) fn decrypt_small_file(
        &self,
        key: &DataKey,
        computer: &ComputerRow,
        frame: &Sealed,
    ) -> Result<Plaintext> {
        self.decrypt(key, account_frame_binding(computer.unit, &computer.id, FILE_VERSION), frame)
    }

    fn new_password(&self) -> String {
        HEXLOWER.encode(&random::<20>(self.entropy()))
    }

    async fn new_account(
        &self,
        unit: UnitId,
        id: ComputerId,
        version: u32,
        restic_password: String,
    ) -> Result<BackupAccount> {
        // The epoch is read before the key. After a rotation in between, the account is expired; its key never predates its
        // epoch.
        self.reload_keys_if_rotated()?;
        let epoch = self.keyring().current_key_version();
        let key = self.key_of_owner(KeyOwner::Unit(unit)).await?;
        let secrets = ComputerSecrets { account_password: self.new_password(), restic_password };
        let frame =
            self.encrypt(&key, account_frame_binding(unit, &id, version), &Zeroizing::new(content::encode(&secrets)));
        Ok(BackupAccount { version, epoch, digest: password_digest(&secrets.account_password), secrets: frame })
    }

    async fn decrypt_secrets(&self, row: &ComputerRow) -> Result<ComputerSecrets> {
        let key = self.key_of_owner(KeyOwner::Unit(row.unit)).await?;
        self.decrypt_content(&key, account_frame_binding(row.unit, &row.id, row.account.version), &row.account.secrets)
    }
}
