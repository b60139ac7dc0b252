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
use crate::base::view::{View, ViewFault};
use crate::clinic::{
    agenda, audit, consents, directory, images, imports, patients, people, provisional, records, retirement,
};
use crate::model::outcome::Rejection;
use crate::model::rule::{Right, Rule, RuleContext, RuleResult};
use crate::ops::{backup, certificates, gateway, leadership, lock, members, notices, purge, todo, upgrade};
use crate::security::{clock_ahead, computers, dpo, privacy, rotation};

pub use self::batch::{Batch, BatchGrouping, BatchPart};
pub use self::deliver::Deliver;
pub use self::description::CommandDescription;
pub use self::envelope::Envelope;
pub use self::import::Import;
pub use crate::model::values::{Actor, AppointmentState, Role, Sealed, Tag, ViaProgram};

// Each line gives the number, the layout of the bytes (see `table`), the variant and its struct. A new command is `Inline`.
commands! {
    0 Inline CreateCluster(members::CreateCluster),
    1 Inline CreateJoinToken(members::CreateJoinToken),
    2 Inline RedeemJoinToken(members::RedeemJoinToken),
    3 Inline NoteRootHanded(members::NoteRootHanded),
    4 Inline RegisterUnit(directory::RegisterUnit),
    5 Inline RegisterPractitioner(directory::RegisterPractitioner),
    6 Inline RegisterRoom(directory::RegisterRoom),
    7 Inline RegisterPatient(patients::RegisterPatient),
    8 Inline AmendPatient(patients::AmendPatient),
    9 Inline Book(agenda::Book),
    10 Inline MoveAppointment(agenda::MoveAppointment),
    11 Inline ChangeAppointmentState(agenda::ChangeAppointmentState),
    12 Inline AddRecord(records::AddRecord),
    13 Inline AmendRecord(records::AmendRecord),
    14 Inline GrantConsent(consents::GrantConsent),
    15 Inline RevokeConsent(consents::RevokeConsent),
    16 Inline NoteReads(audit::NoteReads),
    17 Inline RegisterStore(members::RegisterStore),
    18 Inline RetireStore(members::RetireStore),
    19 Inline OpenUpload(images::OpenUpload),
    20 Inline RenewIntent(images::RenewIntent),
    21 Inline RePlace(images::RePlace),
    22 Inline PutManifestPart(images::PutManifestPart),
    23 Inline PutReceipts(images::PutReceipts),
    24 Inline CommitUpload(images::CommitUpload),
    25 Inline AbandonUpload(images::AbandonUpload),
    26 Inline ExpireIntents(images::ExpireIntents),
    27 Inline DropPart(images::DropPart),
    28 Inline PutTombstones(images::PutTombstones),
    29 Inline FinishGc(images::FinishGc),
    /// Records how a leader came to lead, once per term. Repeating the command changes nothing.
    30 Wrapped NoteLeadership(leadership::LeaderChangeReport),
    31 Inline BeginHandover(leadership::BeginHandover),
    32 Inline SetLeadershipPolicy(leadership::SetLeadershipPolicy),
    34 Inline ChangeMembers(members::ChangeMembers),
    35 Inline StageLayout(members::StageLayout),
    36 Inline PlanReplacement(members::PlanReplacement),
    37 Inline SucceedMember(members::SucceedMember),
    /// Records a quorum recovery: the cluster continues with the data of the kept nodes. No node proposes it. The offline
    /// recovery command writes it into the log in the name of a kept node (docs/decisions/replication.md).
    38 Wrapped NoteRecovery(members::recovery::Recovery),
    39 Inline RaiseLevel(upgrade::RaiseLevel),
    40 Inline ReturnAppointments(agenda::ReturnAppointments),
    41 Wrapped NoteCopy(backup::NoteCopy),
    42 Wrapped BeginDrill(backup::BeginDrill),
    43 Wrapped EndDrill(backup::EndDrill),
    44 Wrapped AdmitCertificate(certificates::AdmitCertificate),
    45 Wrapped RevokeCertificates(certificates::RevokeCertificates),
    46 Wrapped NoteCertificateUse(certificates::NoteCertificateUse),
    /// A node reports a period in which it could not confirm reads.
    47 Wrapped NoteOutage(notices::Outage),
    /// An operator configures where e-mail notices go.
    48 Wrapped SetMail(notices::MailSettings),
    49 Wrapped QueueNotice(notices::QueueNotice),
    50 Wrapped NoteSent(notices::NoteSent),
    51 Wrapped MergePatients(patients::MergePatients),
    52 Wrapped SetUnitZone(directory::SetUnitZone),
    53 Wrapped InvitePerson(people::InvitePerson),
    54 Wrapped ManagePerson(people::ManagePerson),
    55 Wrapped Authenticate(people::Authenticate),
    56 Wrapped NoteName(people::NoteName),
    57 Wrapped BreakGlass(people::BreakGlass),
    58 Wrapped ReviewEmergency(people::ReviewEmergency),
    59 Wrapped BlockTime(agenda::BlockTime),
    60 Wrapped NoteServed(notices::NoteServed),
    61 Wrapped ReportCopy(backup::ReportCopy),
    62 Wrapped WithdrawFile(images::WithdrawFile),
    63 Wrapped ReinstateFile(images::ReinstateFile),
    70 Wrapped WithdrawRecord(records::WithdrawRecord),
    75 Wrapped AmendAppointment(agenda::AmendAppointment),
    80 Wrapped Rename(directory::Rename),
    81 Wrapped Retire(retirement::Retire),
    82 Wrapped AmendPerson(people::AmendPerson),
    83 Wrapped SettleDuties(people::SettleDuties),
    95 Inline Deliver(Deliver),
    96 Wrapped NoteDelivery(provisional::NoteDelivery),
    /// A person closes a pending item.
    97 Wrapped ResolvePending(provisional::Resolve),
    98 Wrapped ServeUnit(provisional::ServeUnit),
    100 Inline Import(Import),
    101 Wrapped NoteImport(imports::NoteImport),
    102 Wrapped PutAppointment(agenda::PutAppointment),
    103 Wrapped NoteObjection(consents::NoteObjection),
    104 Wrapped BeginUndo(imports::BeginUndo),
    105 Wrapped WithdrawPatient(imports::WithdrawPatient),
    106 Wrapped NoteLabel(imports::NoteLabel),
    110 Wrapped ProposeRotation(rotation::ProposeRotation),
    111 Wrapped NoteRecoveryKeyCheck(rotation::NoteRecoveryKeyCheck),
    112 Wrapped ConfirmRotation(rotation::ConfirmRotation),
    113 Wrapped CancelRotation(rotation::CancelRotation),
    114 Wrapped NoteRoot(rotation::NoteRoot),
    115 Wrapped SwitchKeys(Box<rotation::SwitchKeys>),
    116 Wrapped RewrapKeys(rotation::RewrapKeys),
    117 Wrapped NotePurged(purge::NotePurged),
    118 Wrapped CountMinutes(privacy::CountMinutes),
    119 Wrapped SetRetention(privacy::SetRetention),
    120 Wrapped SetHold(privacy::SetHold),
    121 Wrapped LiftHold(privacy::LiftHold),
    122 Wrapped RequestErasure(privacy::RequestErasure),
    123 Wrapped ConfirmErasure(privacy::ConfirmErasure),
    124 Wrapped CancelErasure(privacy::CancelErasure),
    125 Wrapped NoteDrained(privacy::NoteDrained),
    126 Wrapped Erase(privacy::Erase),
    127 Wrapped Sweep(privacy::Sweep),
    128 Wrapped SignErasureList(privacy::SignErasureList),
    129 Wrapped LoadErasureList(privacy::LoadErasureList),
    130 Wrapped ReleasePatient(privacy::ReleasePatient),
    131 Wrapped DeclareDestroyed(privacy::DeclareDestroyed),
    140 Wrapped AddComputer(computers::AddComputer),
    141 Wrapped ChangeComputer(computers::ChangeComputer),
    142 Wrapped RenewAccount(computers::RenewAccount),
    143 Wrapped RemoveComputer(computers::RemoveComputer),
    144 Wrapped AskHandover(computers::AskHandover),
    145 Wrapped DecideHandover(computers::DecideHandover),
    146 Wrapped CollectSecrets(computers::CollectSecrets),
    147 Wrapped StoreBackupFile(Box<computers::StoreBackupFile>),
    148 Wrapped DeleteBackupFile(computers::DeleteBackupFile),
    149 Wrapped ReportBackupFailure(computers::ReportBackupFailure),
    150 Wrapped AllowPruning(computers::AllowPruning),
    151 Wrapped RestoreDeleted(computers::RestoreDeleted),
    152 Wrapped ExpireBackupFiles(computers::ExpireBackupFiles),
    153 Wrapped NoteBackupCopied(computers::NoteBackupCopied),
    154 Wrapped NoteBackupLost(computers::NoteBackupLost),
    155 Wrapped NoteBackupServer(computers::NoteBackupServer),
    160 Wrapped Batch(Batch),
    161 Wrapped EndImageWait(backup::EndImageWait),
    170 Wrapped SetPrivacySettings(dpo::SetPrivacySettings),
    171 Wrapped SetStatement(dpo::SetStatement),
    172 Wrapped OpenCopy(dpo::OpenCopy),
    173 Wrapped NoteExported(dpo::NoteExported),
    174 Wrapped EndCopy(dpo::EndCopy),
    175 Wrapped NoteUse(dpo::NoteUse),
    176 Wrapped ReviewAlert(dpo::ReviewAlert),
    177 Wrapped OpenIncident(dpo::OpenIncident),
    178 Wrapped AddIncidentEntry(dpo::AddIncidentEntry),
    179 Wrapped SignReview(dpo::SignReview),
    180 Wrapped SetTransferBasis(dpo::SetTransferBasis),
    181 Wrapped DeclareCountry(dpo::DeclareCountry),
    182 Wrapped NoteTimeOfDay(clock_ahead::NoteTimeOfDay),
    183 Wrapped HoldItem(imports::HoldItem),
    184 Wrapped SettleHeld(imports::SettleHeld),
    185 Wrapped NoteSource(imports::NoteSource),
    186 Wrapped ReportBackupComplete(computers::ReportBackupComplete),
    187 Wrapped GiveUpChunks(backup::GiveUpChunks),
    188 Wrapped DeclareStolen(privacy::DeclareStolen),
    189 Wrapped NoteOrigin(imports::NoteOrigin),
    190 Wrapped NoteErasedLabel(imports::NoteErasedLabel),
    /// Opens, changes or closes the gateway.
    191 Wrapped SetGateway(gateway::GatewayConfig),
    192 Wrapped RenewGateway(gateway::RenewGateway),
    193 Wrapped NoteBrowser(gateway::NoteBrowser),
    194 Wrapped NoteGatewayUse(gateway::NoteGatewayUse),
    195 Wrapped JudgeBrowsers(gateway::JudgeBrowsers),
    196 Wrapped NoteLock(lock::NoteLock),
    197 Wrapped OrderLock(lock::OrderLock),
    198 Wrapped SettleTodo(todo::SettleTodo),
    200 Wrapped ManageProgram(people::programs::ManageProgram),
    201 Wrapped IssueToken(people::programs::IssueToken),
    202 Wrapped NoteDevice(gateway::devices::NoteDevice),
    203 Wrapped NoteWebAppFingerprint(gateway::devices::NoteWebAppFingerprint),
    204 Wrapped ExcuseDevice(gateway::devices::ExcuseDevice),
    205 Wrapped TellApart(patients::TellApart),
    206 Wrapped NoteErasureTokens(privacy::NoteErasureTokens),
    207 Wrapped ReleaseMember(members::layout::ReleaseMember),
    208 Wrapped NoteForeignTokens(privacy::NoteForeignTokens),
    209 Wrapped NoteInstallation(computers::NoteInstallation),
}

impl Rule for Command {
    fn required_right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        self.rule().required_right(view)
    }

    fn required_level(&self) -> u32 {
        self.rule().required_level()
    }

    fn level_to_write(&self) -> u32 {
        self.rule().level_to_write()
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.rule().check_limits()
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        self.rule().decide(context)
    }
}
