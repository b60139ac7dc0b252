//! Dispatches each command to the module that implements its rule.

use super::Command;
use crate::outcome::Rejection;
use crate::rule::{Right, Rule, RuleContext, RuleResult};
use crate::view::{View, ViewFault};
use crate::{
    agenda, audit, consents, directory, images, imports, lead, members, patients, provisional, records, upgrade,
};

impl Command {
    /// Calls `with_rule` with this command's rule.
    fn with_rule<T>(&self, ask: impl FnOnce(&dyn Rule) -> T) -> T {
        match self {
            Self::CreateCluster {
                cluster_id,
                name,
                recovery_slot,
                epoch_key,
                search_key,
                tag_key,
                first_node,
                level,
            } => ask(&members::CreateCluster {
                cluster_id,
                name,
                recovery_slot,
                epoch_key,
                search_key,
                tag_key,
                first_node,
                level,
            }),
            Self::CreateJoinToken { token, not_after, keyed, voter } => {
                ask(&members::CreateJoinToken { token, not_after, keyed, voter })
            }
            Self::RedeemJoinToken { token, node, level } => ask(&members::RedeemJoinToken { token, node, level }),
            Self::NoteRootHanded { node } => ask(&members::NoteRootHanded { node }),
            Self::RegisterUnit { unit, slug, key, content } => {
                ask(&directory::RegisterUnit { unit, slug, key, content })
            }
            Self::RegisterPractitioner { practitioner, unit, content } => {
                ask(&directory::RegisterPractitioner { practitioner, unit, content })
            }
            Self::RegisterRoom { room, unit, content } => {
                ask(&agenda::OpenRoom(directory::RegisterRoom { room, unit, content }))
            }
            Self::RegisterPatient { patient, unit, key, tokens, content } => {
                ask(&patients::RegisterPatient { patient, unit, key, tokens, content })
            }
            Self::AmendPatient { patient, seen_version, tokens, content, reason } => {
                ask(&patients::AmendPatient { patient, seen_version, tokens, content, reason })
            }
            Self::Book { appointment, patient, slot, overlap, content, tokens } => {
                ask(&agenda::Book { appointment, patient, slot, overlap, content, tokens })
            }
            Self::MoveAppointment { appointment, seen_version, slot, overlap } => {
                ask(&agenda::MoveAppointment { appointment, seen_version, slot, overlap })
            }
            Self::AmendAppointment(command) => ask(command),
            Self::ChangeAppointmentState { appointment, seen_version, state, reason } => {
                ask(&agenda::ChangeAppointmentState { appointment, seen_version, state, reason })
            }
            Self::AddRecord { record, patient, unit, kind, authored_at, content } => {
                ask(&records::AddRecord { record, patient, unit, kind, authored_at, content })
            }
            Self::AmendRecord { record, seen_version, reason, content, authored_at } => {
                ask(&records::AmendRecord { record, seen_version, reason, content, authored_at })
            }
            Self::WithdrawRecord(command) => ask(command),
            Self::GrantConsent { consent, patient, unit, purposes, valid_from, valid_until, content } => {
                ask(&consents::GrantConsent { consent, patient, unit, purposes, valid_from, valid_until, content })
            }
            Self::RevokeConsent { consent, seen_version, reason } => {
                ask(&consents::RevokeConsent { consent, seen_version, reason })
            }
            Self::NoteReads { node, journal, reads } => ask(&audit::NoteReads { node, journal, reads }),
            Self::RegisterStore { node, incarnation, disk, medium } => {
                ask(&members::RegisterStore { node, incarnation, disk, medium })
            }
            Self::RetireStore { node, incarnation } => ask(&members::RetireStore { node, incarnation }),
            Self::OpenUpload { upload, image, placement, lease_ms } => {
                ask(&images::OpenUpload { upload, image, placement, lease_ms })
            }
            Self::RenewIntent { upload, lease_ms } => ask(&images::RenewIntent { upload, lease_ms }),
            Self::RePlace { upload, placement } => ask(&images::RePlace { upload, placement }),
            Self::PutManifestPart { upload, part, chunks } => ask(&images::PutManifestPart { upload, part, chunks }),
            Self::PutReceipts { receipts } => ask(&images::PutReceipts { receipts }),
            Self::CommitUpload { upload, found, parts, receipts } => {
                ask(&images::CommitUpload { upload, found, parts, receipts })
            }
            Self::AbandonUpload { upload } => ask(&images::AbandonUpload { upload }),
            Self::ExpireIntents => ask(&images::ExpireIntents),
            Self::DropPart { upload, part } => ask(&images::DropPart { upload, part }),
            Self::PutTombstones { node, chunks } => ask(&images::PutTombstones { node, chunks }),
            Self::FinishGc { node, chunks } => ask(&images::FinishGc { node, chunks }),
            Self::WithdrawFile(command) => ask(command),
            Self::ReinstateFile(command) => ask(command),
            Self::NoteLeadership(told) => ask(told),
            Self::BeginHandover { to, term, cause, reason } => ask(&lead::BeginHandover { to, term, cause, reason }),
            Self::SetLead { change, reason } => ask(&lead::SetLead { change, reason }),
            Self::ChangeMembers { changes, version, reason, allow_fewer_voters } => {
                ask(&members::ChangeMembers { changes, version, reason, allow_fewer_voters })
            }
            Self::StageLayout { seen_version, changes } => ask(&members::StageLayout { seen_version, changes }),
            Self::PlanReplacement { token, not_after, node, reason } => {
                ask(&members::PlanReplacement { token, not_after, node, reason })
            }
            Self::ReleaseMember(release) => ask(release),
            Self::SucceedMember { old, new, keep_old } => ask(&members::SucceedMember { old, new, keep_old }),
            Self::NoteRecovery { recovery } => ask(recovery),
            Self::RaiseLevel { seen, to, programs, reason } => ask(&upgrade::RaiseLevel { seen, to, programs, reason }),
            Self::ReturnAppointments { restore, unit, reason, at, items } => {
                ask(&agenda::ReturnAppointments { restore, unit, reason, at, items })
            }
            Self::NoteCopy(note) => ask(note),
            Self::ReportCopy(report) => ask(report),
            Self::BeginDrill(begin) => ask(begin),
            Self::EndDrill(end) => ask(end),
            Self::AdmitCertificate(admit) => ask(admit),
            Self::RevokeCertificates(revoke) => ask(revoke),
            Self::NoteCertificateUse(note) => ask(note),
            Self::NoteOutage(command) => ask(command),
            Self::SetMail(command) => ask(command),
            Self::QueueNotice(command) => ask(command),
            Self::NoteSent(command) => ask(command),
            Self::NoteServed(command) => ask(command),
            Self::MergePatients(command) => ask(command),
            Self::SetUnitZone(command) => ask(command),
            Self::Rename(command) => ask(command),
            Self::Retire(command) => ask(command),
            Self::AmendPerson(command) => ask(command),
            Self::SettleDuties(command) => ask(command),
            Self::InvitePerson(command) => ask(command),
            Self::ManagePerson(command) => ask(command),
            Self::Authenticate(command) => ask(command),
            Self::NoteName(command) => ask(command),
            Self::BreakGlass(command) => ask(command),
            Self::ReviewEmergency(command) => ask(command),
            Self::BlockTime(command) => ask(command),
            Self::Deliver { origin, command } => ask(&provisional::Deliver {
                origin,
                rule: &**command,
                lost_access_policy: command.lost_access_policy(),
                registration: command.registration(),
            }),
            Self::NoteDelivery(command) => ask(command),
            Self::ResolvePending(command) => ask(command),
            Self::ServeUnit(command) => ask(command),
            Self::Import { import, deed, command } => ask(&imports::Imported {
                import: *import,
                deed: *deed,
                rule: &**command,
                targets: command.targets(*deed),
            }),
            Self::NoteImport(command) => ask(command),
            Self::PutAppointment(command) => ask(command),
            Self::NoteObjection(command) => ask(command),
            Self::NoteLabel(command) => ask(command),
            Self::HoldItem(command) => ask(command),
            Self::SettleHeld(command) => ask(command),
            Self::NoteSource(command) => ask(command),
            Self::ReportBackupComplete(command) => ask(command),
            Self::GiveUpChunks(command) => ask(command),
            Self::DeclareStolen(command) => ask(command),
            Self::NoteOrigin(command) => ask(command),
            Self::NoteErasedLabel(command) => ask(command),
            Self::BeginUndo(command) => ask(command),
            Self::WithdrawPatient(command) => ask(command),
            Self::ProposeRotation(command) => ask(command),
            Self::NotePaper(command) => ask(command),
            Self::ConfirmRotation(command) => ask(command),
            Self::CancelRotation(command) => ask(command),
            Self::NoteRoot(command) => ask(command),
            Self::SwitchKeys(command) => ask(&**command),
            Self::RewrapKeys(command) => ask(command),
            Self::NotePurged(command) => ask(command),
            Self::NoteTimeOfDay(command) => ask(command),
            Self::SetDoor(command) => ask(command),
            Self::RenewDoor(command) => ask(command),
            Self::NoteBrowser(command) => ask(command),
            Self::NoteDoorUse(command) => ask(command),
            Self::NoteLock(command) => ask(command),
            Self::OrderLock(command) => ask(command),
            Self::SettleTodo(command) => ask(command),
            Self::ManageProgram(command) => ask(command),
            Self::IssueToken(command) => ask(command),
            Self::JudgeBrowsers(command) => ask(command),
            Self::NoteDevice(command) => ask(command),
            Self::NotePageMark(command) => ask(command),
            Self::ExcuseDevice(command) => ask(command),
            Self::TellApart(command) => ask(command),
            Self::CountMinutes(command) => ask(command),
            Self::SetRetention(command) => ask(command),
            Self::SetHold(command) => ask(command),
            Self::LiftHold(command) => ask(command),
            Self::RequestErasure(command) => ask(command),
            Self::ConfirmErasure(command) => ask(command),
            Self::CancelErasure(command) => ask(command),
            Self::NoteDrained(command) => ask(command),
            Self::NoteErasureTokens(command) => ask(command),
            Self::NoteForeignTokens(command) => ask(command),
            Self::Erase(command) => ask(command),
            Self::Sweep(command) => ask(command),
            Self::SignErasureList(command) => ask(command),
            Self::LoadErasureList(command) => ask(command),
            Self::ReleasePatient(command) => ask(command),
            Self::DeclareDestroyed(command) => ask(command),
            Self::AddComputer(command) => ask(command),
            Self::ChangeComputer(command) => ask(command),
            Self::RenewAccount(command) => ask(command),
            Self::RemoveComputer(command) => ask(command),
            Self::AskHandover(command) => ask(command),
            Self::DecideHandover(command) => ask(command),
            Self::CollectSecrets(command) => ask(command),
            Self::StoreBackupFile(command) => ask(&**command),
            Self::DeleteBackupFile(command) => ask(command),
            Self::ReportBackupFailure(command) => ask(command),
            Self::NoteInstallation(command) => ask(command),
            Self::AllowPruning(command) => ask(command),
            Self::RestoreDeleted(command) => ask(command),
            Self::ExpireBackupFiles(command) => ask(command),
            Self::NoteBackupCopied(command) => ask(command),
            Self::NoteBackupLost(command) => ask(command),
            Self::NoteBackupServer(command) => ask(command),
            Self::Batch(command) => ask(command),
            Self::EndImageWait(command) => ask(command),
            Self::SetDeskSettings(command) => ask(command),
            Self::SetStatement(command) => ask(command),
            Self::OpenCopy(command) => ask(command),
            Self::NoteExported(command) => ask(command),
            Self::EndCopy(command) => ask(command),
            Self::NoteUse(command) => ask(command),
            Self::ReviewAlert(command) => ask(command),
            Self::OpenIncident(command) => ask(command),
            Self::AddIncidentEntry(command) => ask(command),
            Self::SignReview(command) => ask(command),
            Self::SetTransferBasis(command) => ask(command),
            Self::DeclareCountry(command) => ask(command),
        }
    }

    fn registration(&self) -> Option<patients::RegisterPatient<'_>> {
        let Self::RegisterPatient { patient, unit, key, tokens, content } = self else { return None };
        Some(patients::RegisterPatient { patient, unit, key, tokens, content })
    }
}

impl Rule for Command {
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        self.with_rule(|command| command.right(view))
    }

    fn level(&self) -> u32 {
        self.with_rule(|command| command.level())
    }

    fn level_to_write(&self) -> u32 {
        self.with_rule(|command| command.level_to_write())
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.with_rule(|command| command.check_limits())
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        self.with_rule(|command| command.decide(context))
    }
}
