//! Dispatches each command to the module that implements its rule.

use super::Command;
use crate::base::view::{View, ViewFault};
use crate::clinic::{agenda, audit, consents, directory, images, imports, patients, provisional, records};
use crate::model::outcome::Rejection;
use crate::model::rule::{Right, Rule, RuleContext, RuleResult};
use crate::ops::{leadership, members, upgrade};

impl Command {
    /// Calls `with_rule` with this command's rule.
    fn with_rule<T>(&self, visit: impl FnOnce(&dyn Rule) -> T) -> T {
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
            } => visit(&members::CreateCluster {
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
                visit(&members::CreateJoinToken { token, not_after, keyed, voter })
            }
            Self::RedeemJoinToken { token, node, level } => visit(&members::RedeemJoinToken { token, node, level }),
            Self::NoteRootHanded { node } => visit(&members::NoteRootHanded { node }),
            Self::RegisterUnit { unit, slug, key, content } => {
                visit(&directory::RegisterUnit { unit, slug, key, content })
            }
            Self::RegisterPractitioner { practitioner, unit, content } => {
                visit(&directory::RegisterPractitioner { practitioner, unit, content })
            }
            Self::RegisterRoom { room, unit, content } => {
                visit(&agenda::RegisterRoomWithBlocks(directory::RegisterRoom { room, unit, content }))
            }
            Self::RegisterPatient { patient, unit, key, tokens, content } => {
                visit(&patients::RegisterPatient { patient, unit, key, tokens, content })
            }
            Self::AmendPatient { patient, seen_version, tokens, content, reason } => {
                visit(&patients::AmendPatient { patient, seen_version, tokens, content, reason })
            }
            Self::Book { appointment, patient, slot, overlap, content, tokens } => {
                visit(&agenda::Book { appointment, patient, slot, overlap, content, tokens })
            }
            Self::MoveAppointment { appointment, seen_version, slot, overlap } => {
                visit(&agenda::MoveAppointment { appointment, seen_version, slot, overlap })
            }
            Self::AmendAppointment(command) => visit(command),
            Self::ChangeAppointmentState { appointment, seen_version, state, reason } => {
                visit(&agenda::ChangeAppointmentState { appointment, seen_version, state, reason })
            }
            Self::AddRecord { record, patient, unit, kind, authored_at, content } => {
                visit(&records::AddRecord { record, patient, unit, kind, authored_at, content })
            }
            Self::AmendRecord { record, seen_version, reason, content, authored_at } => {
                visit(&records::AmendRecord { record, seen_version, reason, content, authored_at })
            }
            Self::WithdrawRecord(command) => visit(command),
            Self::GrantConsent { consent, patient, unit, purposes, valid_from, valid_until, content } => {
                visit(&consents::GrantConsent { consent, patient, unit, purposes, valid_from, valid_until, content })
            }
            Self::RevokeConsent { consent, seen_version, reason } => {
                visit(&consents::RevokeConsent { consent, seen_version, reason })
            }
            Self::NoteReads { node, journal, reads } => visit(&audit::NoteReads { node, journal, reads }),
            Self::RegisterStore { node, incarnation, disk, medium } => {
                visit(&members::RegisterStore { node, incarnation, disk, medium })
            }
            Self::RetireStore { node, incarnation } => visit(&members::RetireStore { node, incarnation }),
            Self::OpenUpload { upload, image, placement, lease_ms } => {
                visit(&images::OpenUpload { upload, image, placement, lease_ms })
            }
            Self::RenewIntent { upload, lease_ms } => visit(&images::RenewIntent { upload, lease_ms }),
            Self::RePlace { upload, placement } => visit(&images::RePlace { upload, placement }),
            Self::PutManifestPart { upload, part, chunks } => visit(&images::PutManifestPart { upload, part, chunks }),
            Self::PutReceipts { receipts } => visit(&images::PutReceipts { receipts }),
            Self::CommitUpload { upload, extracted: found, parts, receipts } => {
                visit(&images::CommitUpload { upload, extracted: found, parts, receipts })
            }
            Self::AbandonUpload { upload } => visit(&images::AbandonUpload { upload }),
            Self::ExpireIntents => visit(&images::ExpireIntents),
            Self::DropPart { upload, part } => visit(&images::DropPart { upload, part }),
            Self::PutTombstones { node, chunks } => visit(&images::PutTombstones { node, chunks }),
            Self::FinishGc { node, chunks } => visit(&images::FinishGc { node, chunks }),
            Self::WithdrawFile(command) => visit(command),
            Self::ReinstateFile(command) => visit(command),
            Self::NoteLeadership(leader_report) => visit(leader_report),
            Self::BeginHandover { to, term, cause, reason } => {
                visit(&leadership::BeginHandover { to, term, cause, reason })
            }
            Self::SetLeadershipPolicy { change, reason } => visit(&leadership::SetLeadershipPolicy { change, reason }),
            Self::ChangeMembers { changes, version, reason, allow_fewer_voters } => {
                visit(&members::ChangeMembers { changes, version, reason, allow_fewer_voters })
            }
            Self::StageLayout { seen_version, changes } => visit(&members::StageLayout { seen_version, changes }),
            Self::PlanReplacement { token, not_after, node, reason } => {
                visit(&members::PlanReplacement { token, not_after, node, reason })
            }
            Self::ReleaseMember(release) => visit(release),
            Self::SucceedMember { old, new, keep_old } => visit(&members::SucceedMember { old, new, keep_old }),
            Self::NoteRecovery { recovery } => visit(recovery),
            Self::RaiseLevel { seen, to, programs, reason } => {
                visit(&upgrade::RaiseLevel { seen, to, programs, reason })
            }
            Self::ReturnAppointments { restore, unit, reason, at, items } => {
                visit(&agenda::ReturnAppointments { restore, unit, reason, at, items })
            }
            Self::NoteCopy(note) => visit(note),
            Self::ReportCopy(report) => visit(report),
            Self::BeginDrill(begin) => visit(begin),
            Self::EndDrill(end) => visit(end),
            Self::AdmitCertificate(admit) => visit(admit),
            Self::RevokeCertificates(revoke) => visit(revoke),
            Self::NoteCertificateUse(note) => visit(note),
            Self::NoteOutage(command) => visit(command),
            Self::SetMail(command) => visit(command),
            Self::QueueNotice(command) => visit(command),
            Self::NoteSent(command) => visit(command),
            Self::NoteServed(command) => visit(command),
            Self::MergePatients(command) => visit(command),
            Self::SetUnitZone(command) => visit(command),
            Self::Rename(command) => visit(command),
            Self::Retire(command) => visit(command),
            Self::AmendPerson(command) => visit(command),
            Self::SettleDuties(command) => visit(command),
            Self::InvitePerson(command) => visit(command),
            Self::ManagePerson(command) => visit(command),
            Self::Authenticate(command) => visit(command),
            Self::NoteName(command) => visit(command),
            Self::BreakGlass(command) => visit(command),
            Self::ReviewEmergency(command) => visit(command),
            Self::BlockTime(command) => visit(command),
            Self::Deliver { origin, command } => visit(&provisional::Deliver {
                origin,
                rule: &**command,
                lost_access_policy: command.lost_access_policy(),
                registration: command.registration(),
            }),
            Self::NoteDelivery(command) => visit(command),
            Self::ResolvePending(command) => visit(command),
            Self::ServeUnit(command) => visit(command),
            Self::Import { import, action, command } => visit(&imports::ImportedCommand {
                import: *import,
                action: *action,
                rule: &**command,
                targets: command.targets(*action),
            }),
            Self::NoteImport(command) => visit(command),
            Self::PutAppointment(command) => visit(command),
            Self::NoteObjection(command) => visit(command),
            Self::NoteLabel(command) => visit(command),
            Self::HoldItem(command) => visit(command),
            Self::SettleHeld(command) => visit(command),
            Self::NoteSource(command) => visit(command),
            Self::ReportBackupComplete(command) => visit(command),
            Self::GiveUpChunks(command) => visit(command),
            Self::DeclareStolen(command) => visit(command),
            Self::NoteOrigin(command) => visit(command),
            Self::NoteErasedLabel(command) => visit(command),
            Self::BeginUndo(command) => visit(command),
            Self::WithdrawPatient(command) => visit(command),
            Self::ProposeRotation(command) => visit(command),
            Self::NoteRecoveryKeyCheck(command) => visit(command),
            Self::ConfirmRotation(command) => visit(command),
            Self::CancelRotation(command) => visit(command),
            Self::NoteRoot(command) => visit(command),
            Self::SwitchKeys(command) => visit(&**command),
            Self::RewrapKeys(command) => visit(command),
            Self::NotePurged(command) => visit(command),
            Self::NoteTimeOfDay(command) => visit(command),
            Self::SetGateway(command) => visit(command),
            Self::RenewGateway(command) => visit(command),
            Self::NoteBrowser(command) => visit(command),
            Self::NoteGatewayUse(command) => visit(command),
            Self::NoteLock(command) => visit(command),
            Self::OrderLock(command) => visit(command),
            Self::SettleTodo(command) => visit(command),
            Self::ManageProgram(command) => visit(command),
            Self::IssueToken(command) => visit(command),
            Self::JudgeBrowsers(command) => visit(command),
            Self::NoteDevice(command) => visit(command),
            Self::NoteWebAppFingerprint(command) => visit(command),
            Self::ExcuseDevice(command) => visit(command),
            Self::TellApart(command) => visit(command),
            Self::CountMinutes(command) => visit(command),
            Self::SetRetention(command) => visit(command),
            Self::SetHold(command) => visit(command),
            Self::LiftHold(command) => visit(command),
            Self::RequestErasure(command) => visit(command),
            Self::ConfirmErasure(command) => visit(command),
            Self::CancelErasure(command) => visit(command),
            Self::NoteDrained(command) => visit(command),
            Self::NoteErasureTokens(command) => visit(command),
            Self::NoteForeignTokens(command) => visit(command),
            Self::Erase(command) => visit(command),
            Self::Sweep(command) => visit(command),
            Self::SignErasureList(command) => visit(command),
            Self::LoadErasureList(command) => visit(command),
            Self::ReleasePatient(command) => visit(command),
            Self::DeclareDestroyed(command) => visit(command),
            Self::AddComputer(command) => visit(command),
            Self::ChangeComputer(command) => visit(command),
            Self::RenewAccount(command) => visit(command),
            Self::RemoveComputer(command) => visit(command),
            Self::AskHandover(command) => visit(command),
            Self::DecideHandover(command) => visit(command),
            Self::CollectSecrets(command) => visit(command),
            Self::StoreBackupFile(command) => visit(&**command),
            Self::DeleteBackupFile(command) => visit(command),
            Self::ReportBackupFailure(command) => visit(command),
            Self::NoteInstallation(command) => visit(command),
            Self::AllowPruning(command) => visit(command),
            Self::RestoreDeleted(command) => visit(command),
            Self::ExpireBackupFiles(command) => visit(command),
            Self::NoteBackupCopied(command) => visit(command),
            Self::NoteBackupLost(command) => visit(command),
            Self::NoteBackupServer(command) => visit(command),
            Self::Batch(command) => visit(command),
            Self::EndImageWait(command) => visit(command),
            Self::SetPrivacySettings(command) => visit(command),
            Self::SetStatement(command) => visit(command),
            Self::OpenCopy(command) => visit(command),
            Self::NoteExported(command) => visit(command),
            Self::EndCopy(command) => visit(command),
            Self::NoteUse(command) => visit(command),
            Self::ReviewAlert(command) => visit(command),
            Self::OpenIncident(command) => visit(command),
            Self::AddIncidentEntry(command) => visit(command),
            Self::SignReview(command) => visit(command),
            Self::SetTransferBasis(command) => visit(command),
            Self::DeclareCountry(command) => visit(command),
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
