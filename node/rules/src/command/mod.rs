//! The content of a log entry: an envelope around one command.
//!
//! Ids, times, states and kinds are in plaintext, because the rules need them. Everything that names or describes a person is
//! [`Sealed`], and no rule decrypts it. Each command is one struct in its area, and one line in the table below. The
//! numbers of commands and fields are a replicated format (`docs/formats.md`): never reuse a number, and make each new field
//! optional.

mod batch;
mod deliver;
mod description;
mod envelope;
mod import;
mod table;

use self::table::commands;
use crate::base::view::View;
use crate::clinic::{
    agenda, audit, consents, directory, images, imports, patients, people, provisional, records, retirement,
};
use crate::model::level::{LEVEL_3, LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, LEVEL_8, LEVEL_FIRST, NeedsFormatLevel};
use crate::model::outcome::Rejection;
use crate::model::row::ViewResult;
use crate::model::rule::{Right, Rule, RuleContext, RuleResult};
use crate::ops::{backup, certificates, gateway, leadership, lock, members, notices, purge, todo, upgrade};
use crate::security::{clock_ahead, computers, dpo, privacy, rotation};

pub use self::batch::{Batch, BatchGrouping, BatchPart};
pub use self::deliver::Deliver;
pub use self::description::CommandDescription;
pub use self::envelope::Envelope;
pub use self::import::Import;
pub use crate::model::values::{Actor, AppointmentState, Role, Sealed, Tag, ViaProgram};

// Each line gives the number, the layout of the bytes (see `table`), the lowest format level that the command needs, the variant
// and its struct. A new command is `Inline`.
commands! {
    0 Inline LEVEL_FIRST CreateCluster(members::CreateCluster),
    1 Inline LEVEL_FIRST CreateJoinToken(members::CreateJoinToken),
    2 Inline LEVEL_FIRST RedeemJoinToken(members::RedeemJoinToken),
    3 Inline LEVEL_FIRST NoteRootHanded(members::NoteRootHanded),
    4 Inline LEVEL_FIRST RegisterUnit(directory::RegisterUnit),
    5 Inline LEVEL_FIRST RegisterPractitioner(directory::RegisterPractitioner),
    6 Inline LEVEL_FIRST RegisterRoom(directory::RegisterRoom),
    7 Inline LEVEL_FIRST RegisterPatient(patients::RegisterPatient),
    8 Inline LEVEL_FIRST AmendPatient(patients::AmendPatient),
    9 Inline LEVEL_FIRST Book(agenda::Book),
    10 Inline LEVEL_FIRST MoveAppointment(agenda::MoveAppointment),
    11 Inline LEVEL_FIRST ChangeAppointmentState(agenda::ChangeAppointmentState),
    12 Inline LEVEL_FIRST AddRecord(records::AddRecord),
    13 Inline LEVEL_FIRST AmendRecord(records::AmendRecord),
    14 Inline LEVEL_FIRST GrantConsent(consents::GrantConsent),
    15 Inline LEVEL_FIRST RevokeConsent(consents::RevokeConsent),
    16 Inline LEVEL_FIRST NoteReads(audit::NoteReads),
    17 Inline LEVEL_FIRST RegisterStore(members::RegisterStore),
    18 Inline LEVEL_FIRST RetireStore(members::RetireStore),
    19 Inline LEVEL_FIRST OpenUpload(images::OpenUpload),
    20 Inline LEVEL_FIRST RenewIntent(images::RenewIntent),
    21 Inline LEVEL_FIRST RePlace(images::RePlace),
    22 Inline LEVEL_FIRST PutManifestPart(images::PutManifestPart),
    23 Inline LEVEL_FIRST PutReceipts(images::PutReceipts),
    24 Inline LEVEL_FIRST CommitUpload(images::CommitUpload),
    25 Inline LEVEL_FIRST AbandonUpload(images::AbandonUpload),
    26 Inline LEVEL_FIRST ExpireIntents(images::ExpireIntents),
    27 Inline LEVEL_FIRST DropPart(images::DropPart),
    28 Inline LEVEL_FIRST PutTombstones(images::PutTombstones),
    29 Inline LEVEL_FIRST FinishGc(images::FinishGc),
    /// Records how a leader came to lead, once per term. Repeating the command changes nothing.
    30 Nested LEVEL_FIRST NoteLeadership(leadership::LeaderChangeReport),
    31 Inline LEVEL_FIRST BeginHandover(leadership::BeginHandover),
    32 Inline LEVEL_FIRST SetLeadershipPolicy(leadership::SetLeadershipPolicy),
    34 Inline LEVEL_FIRST ChangeMembers(members::ChangeMembers),
    35 Inline LEVEL_FIRST StageLayout(members::StageLayout),
    36 Inline LEVEL_FIRST PlanReplacement(members::PlanReplacement),
    37 Inline LEVEL_FIRST SucceedMember(members::SucceedMember),
    /// Records a quorum recovery: the cluster continues with the data of the kept nodes. No node proposes it. The offline
    /// recovery command writes it into the log in the name of a kept node (docs/decisions/replication.md).
    38 Nested LEVEL_FIRST NoteRecovery(members::recovery::Recovery),
    39 Inline LEVEL_FIRST RaiseLevel(upgrade::RaiseLevel),
    40 Inline LEVEL_3 ReturnAppointments(agenda::ReturnAppointments),
    41 Nested LEVEL_3 NoteCopy(backup::NoteCopy),
    42 Nested LEVEL_3 BeginDrill(backup::BeginDrill),
    43 Nested LEVEL_3 EndDrill(backup::EndDrill),
    44 Nested LEVEL_4 AdmitCertificate(certificates::AdmitCertificate),
    45 Nested LEVEL_4 RevokeCertificates(certificates::RevokeCertificates),
    46 Nested LEVEL_4 NoteCertificateUse(certificates::NoteCertificateUse),
    /// A node reports a period in which it could not confirm reads.
    47 Nested LEVEL_4 NoteOutage(notices::Outage),
    /// An operator configures where e-mail notices go.
    48 Nested LEVEL_4 SetMail(notices::MailSettings),
    49 Nested LEVEL_4 QueueNotice(notices::QueueNotice),
    50 Nested LEVEL_4 NoteSent(notices::NoteSent),
    51 Nested LEVEL_4 MergePatients(patients::MergePatients),
    52 Nested LEVEL_4 SetUnitZone(directory::SetUnitZone),
    53 Nested LEVEL_4 InvitePerson(people::InvitePerson),
    54 Nested LEVEL_4 ManagePerson(people::ManagePerson),
    55 Nested LEVEL_4 Authenticate(people::Authenticate),
    56 Nested LEVEL_4 NoteName(people::NoteName),
    57 Nested LEVEL_4 BreakGlass(people::BreakGlass),
    58 Nested LEVEL_4 ReviewEmergency(people::ReviewEmergency),
    59 Nested LEVEL_4 BlockTime(agenda::BlockTime),
    60 Nested LEVEL_5 NoteServed(notices::NoteServed),
    61 Nested LEVEL_5 ReportCopy(backup::ReportCopy),
    62 Nested LEVEL_5 WithdrawFile(images::WithdrawFile),
    63 Nested LEVEL_5 ReinstateFile(images::ReinstateFile),
    70 Nested LEVEL_5 WithdrawRecord(records::WithdrawRecord),
    75 Nested LEVEL_5 AmendAppointment(agenda::AmendAppointment),
    80 Nested LEVEL_5 Rename(directory::Rename),
    81 Nested LEVEL_5 Retire(retirement::Retire),
    82 Nested LEVEL_5 AmendPerson(people::AmendPerson),
    83 Nested LEVEL_5 SettleDuties(people::SettleDuties),
    95 Inline LEVEL_5 Deliver(Deliver),
    96 Nested LEVEL_5 NoteDelivery(provisional::NoteDelivery),
    /// A person closes a pending item.
    97 Nested LEVEL_5 ResolvePending(provisional::Resolve),
    98 Nested LEVEL_5 ServeUnit(provisional::ServeUnit),
    100 Inline LEVEL_5 Import(Import),
    101 Nested LEVEL_5 NoteImport(imports::NoteImport),
    102 Nested LEVEL_5 PutAppointment(agenda::PutAppointment),
    103 Nested LEVEL_5 NoteObjection(consents::NoteObjection),
    104 Nested LEVEL_5 BeginUndo(imports::BeginUndo),
    105 Nested LEVEL_5 WithdrawPatient(imports::WithdrawPatient),
    106 Nested LEVEL_5 NoteLabel(imports::NoteLabel),
    110 Nested LEVEL_5 ProposeRotation(rotation::ProposeRotation),
    111 Nested LEVEL_5 NoteRecoveryKeyCheck(rotation::NoteRecoveryKeyCheck),
    112 Nested LEVEL_5 ConfirmRotation(rotation::ConfirmRotation),
    113 Nested LEVEL_5 CancelRotation(rotation::CancelRotation),
    114 Nested LEVEL_5 NoteRoot(rotation::NoteRoot),
    115 Nested LEVEL_5 SwitchKeys(Box<rotation::SwitchKeys>),
    116 Nested LEVEL_5 RewrapKeys(rotation::RewrapKeys),
    117 Nested LEVEL_5 NotePurged(purge::NotePurged),
    118 Nested LEVEL_5 CountMinutes(privacy::CountMinutes),
    119 Nested LEVEL_5 SetRetention(privacy::SetRetention),
    120 Nested LEVEL_5 SetHold(privacy::SetHold),
    121 Nested LEVEL_5 LiftHold(privacy::LiftHold),
    122 Nested LEVEL_5 RequestErasure(privacy::RequestErasure),
    123 Nested LEVEL_5 ConfirmErasure(privacy::ConfirmErasure),
    124 Nested LEVEL_5 CancelErasure(privacy::CancelErasure),
    125 Nested LEVEL_5 NoteDrained(privacy::NoteDrained),
    126 Nested LEVEL_5 Erase(privacy::Erase),
    127 Nested LEVEL_5 Sweep(privacy::Sweep),
    128 Nested LEVEL_5 SignErasureList(privacy::SignErasureList),
    129 Nested LEVEL_5 LoadErasureList(privacy::LoadErasureList),
    130 Nested LEVEL_5 ReleasePatient(privacy::ReleasePatient),
    131 Nested LEVEL_5 DeclareDestroyed(privacy::DeclareDestroyed),
    140 Nested LEVEL_5 AddComputer(computers::AddComputer),
    141 Nested LEVEL_5 ChangeComputer(computers::ChangeComputer),
    142 Nested LEVEL_5 RenewAccount(computers::RenewAccount),
    143 Nested LEVEL_5 RemoveComputer(computers::RemoveComputer),
    144 Nested LEVEL_5 AskHandover(computers::AskHandover),
    145 Nested LEVEL_5 DecideHandover(computers::DecideHandover),
    146 Nested LEVEL_5 CollectSecrets(computers::CollectSecrets),
    147 Nested LEVEL_5 StoreBackupFile(Box<computers::StoreBackupFile>),
    148 Nested LEVEL_5 DeleteBackupFile(computers::DeleteBackupFile),
    149 Nested LEVEL_5 ReportBackupFailure(computers::ReportBackupFailure),
    150 Nested LEVEL_5 AllowPruning(computers::AllowPruning),
    151 Nested LEVEL_5 RestoreDeleted(computers::RestoreDeleted),
    152 Nested LEVEL_5 ExpireBackupFiles(computers::ExpireBackupFiles),
    153 Nested LEVEL_5 NoteBackupCopied(computers::NoteBackupCopied),
    154 Nested LEVEL_5 NoteBackupLost(computers::NoteBackupLost),
    155 Nested LEVEL_5 NoteBackupServer(computers::NoteBackupServer),
    160 Nested LEVEL_5 Batch(Batch),
    161 Nested LEVEL_5 EndImageWait(backup::EndImageWait),
    170 Nested LEVEL_5 SetPrivacySettings(dpo::SetPrivacySettings),
    171 Nested LEVEL_5 SetStatement(dpo::SetStatement),
    172 Nested LEVEL_5 OpenCopy(dpo::OpenCopy),
    173 Nested LEVEL_5 NoteExported(dpo::NoteExported),
    174 Nested LEVEL_5 EndCopy(dpo::EndCopy),
    175 Nested LEVEL_5 NoteUse(dpo::NoteUse),
    176 Nested LEVEL_5 ReviewAlert(dpo::ReviewAlert),
    177 Nested LEVEL_5 OpenIncident(dpo::OpenIncident),
    178 Nested LEVEL_5 AddIncidentEntry(dpo::AddIncidentEntry),
    179 Nested LEVEL_5 SignReview(dpo::SignReview),
    180 Nested LEVEL_5 SetTransferBasis(dpo::SetTransferBasis),
    181 Nested LEVEL_5 DeclareCountry(dpo::DeclareCountry),
    182 Nested LEVEL_6 NoteTimeOfDay(clock_ahead::NoteTimeOfDay),
    183 Nested LEVEL_6 HoldItem(imports::HoldItem),
    184 Nested LEVEL_6 SettleHeld(imports::SettleHeld),
    185 Nested LEVEL_6 NoteSource(imports::NoteSource),
    186 Nested LEVEL_6 ReportBackupComplete(computers::ReportBackupComplete),
    187 Nested LEVEL_6 GiveUpChunks(backup::GiveUpChunks),
    188 Nested LEVEL_6 DeclareStolen(privacy::DeclareStolen),
    189 Nested LEVEL_6 NoteOrigin(imports::NoteOrigin),
    190 Nested LEVEL_6 NoteErasedLabel(imports::NoteErasedLabel),
    /// Opens, changes or closes the gateway.
    191 Nested LEVEL_6 SetGateway(gateway::GatewayConfig),
    192 Nested LEVEL_6 RenewGateway(gateway::RenewGateway),
    193 Nested LEVEL_6 NoteBrowser(gateway::NoteBrowser),
    194 Nested LEVEL_6 NoteGatewayUse(gateway::NoteGatewayUse),
    195 Nested LEVEL_6 JudgeBrowsers(gateway::JudgeBrowsers),
    196 Nested LEVEL_6 NoteLock(lock::NoteLock),
    197 Nested LEVEL_6 OrderLock(lock::OrderLock),
    198 Nested LEVEL_6 SettleTodo(todo::SettleTodo),
    200 Nested LEVEL_6 ManageProgram(people::programs::ManageProgram),
    201 Nested LEVEL_6 IssueToken(people::programs::IssueToken),
    202 Nested LEVEL_7 NoteDevice(gateway::devices::NoteDevice),
    203 Nested LEVEL_7 NoteWebAppFingerprint(gateway::devices::NoteWebAppFingerprint),
    204 Nested LEVEL_7 ExcuseDevice(gateway::devices::ExcuseDevice),
    205 Nested LEVEL_7 TellApart(patients::TellApart),
    206 Nested LEVEL_7 NoteErasureTokens(privacy::NoteErasureTokens),
    207 Nested LEVEL_8 ReleaseMember(members::layout::ReleaseMember),
    208 Nested LEVEL_8 NoteForeignTokens(privacy::NoteForeignTokens),
    209 Nested LEVEL_8 NoteInstallation(computers::NoteInstallation),
}

impl Rule for Command {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        self.rule().required_right(view)
    }

    // For the same reason as in `Deliver`.
    #[inline(never)]
    fn required_level(&self) -> u32 {
        self.rule().required_level().max(self.first_level())
    }

    fn level_to_write(&self) -> u32 {
        self.rule().level_to_write().max(self.first_level())
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.rule().check_limits()
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        self.rule().decide(context)
    }
}

impl NeedsFormatLevel for Command {
    fn level_to_read(&self) -> u32 {
        self.required_level()
    }

    fn level_to_write(&self) -> u32 {
        Rule::level_to_write(self)
    }
}
