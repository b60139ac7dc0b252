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
    30 Nested NoteLeadership(leadership::LeaderChangeReport),
    31 Inline BeginHandover(leadership::BeginHandover),
    32 Inline SetLeadershipPolicy(leadership::SetLeadershipPolicy),
    34 Inline ChangeMembers(members::ChangeMembers),
    35 Inline StageLayout(members::StageLayout),
    36 Inline PlanReplacement(members::PlanReplacement),
    37 Inline SucceedMember(members::SucceedMember),
    /// Records a quorum recovery: the cluster continues with the data of the kept nodes. No node proposes it. The offline
    /// recovery command writes it into the log in the name of a kept node (docs/decisions/replication.md).
    38 Nested NoteRecovery(members::recovery::Recovery),
    39 Inline RaiseLevel(upgrade::RaiseLevel),
    40 Inline ReturnAppointments(agenda::ReturnAppointments),
    41 Nested NoteCopy(backup::NoteCopy),
    42 Nested BeginDrill(backup::BeginDrill),
    43 Nested EndDrill(backup::EndDrill),
    44 Nested AdmitCertificate(certificates::AdmitCertificate),
    45 Nested RevokeCertificates(certificates::RevokeCertificates),
    46 Nested NoteCertificateUse(certificates::NoteCertificateUse),
    /// A node reports a period in which it could not confirm reads.
    47 Nested NoteOutage(notices::Outage),
    /// An operator configures where e-mail notices go.
    48 Nested SetMail(notices::MailSettings),
    49 Nested QueueNotice(notices::QueueNotice),
    50 Nested NoteSent(notices::NoteSent),
    51 Nested MergePatients(patients::MergePatients),
    52 Nested SetUnitZone(directory::SetUnitZone),
    53 Nested InvitePerson(people::InvitePerson),
    54 Nested ManagePerson(people::ManagePerson),
    55 Nested Authenticate(people::Authenticate),
    56 Nested NoteName(people::NoteName),
    57 Nested BreakGlass(people::BreakGlass),
    58 Nested ReviewEmergency(people::ReviewEmergency),
    59 Nested BlockTime(agenda::BlockTime),
    60 Nested NoteServed(notices::NoteServed),
    61 Nested ReportCopy(backup::ReportCopy),
    62 Nested WithdrawFile(images::WithdrawFile),
    63 Nested ReinstateFile(images::ReinstateFile),
    70 Nested WithdrawRecord(records::WithdrawRecord),
    75 Nested AmendAppointment(agenda::AmendAppointment),
    80 Nested Rename(directory::Rename),
    81 Nested Retire(retirement::Retire),
    82 Nested AmendPerson(people::AmendPerson),
    83 Nested SettleDuties(people::SettleDuties),
    95 Inline Deliver(Deliver),
    96 Nested NoteDelivery(provisional::NoteDelivery),
    /// A person closes a pending item.
    97 Nested ResolvePending(provisional::Resolve),
    98 Nested ServeUnit(provisional::ServeUnit),
    100 Inline Import(Import),
    101 Nested NoteImport(imports::NoteImport),
    102 Nested PutAppointment(agenda::PutAppointment),
    103 Nested NoteObjection(consents::NoteObjection),
    104 Nested BeginUndo(imports::BeginUndo),
    105 Nested WithdrawPatient(imports::WithdrawPatient),
    106 Nested NoteLabel(imports::NoteLabel),
    110 Nested ProposeRotation(rotation::ProposeRotation),
    111 Nested NoteRecoveryKeyCheck(rotation::NoteRecoveryKeyCheck),
    112 Nested ConfirmRotation(rotation::ConfirmRotation),
    113 Nested CancelRotation(rotation::CancelRotation),
    114 Nested NoteRoot(rotation::NoteRoot),
    115 Nested SwitchKeys(Box<rotation::SwitchKeys>),
    116 Nested RewrapKeys(rotation::RewrapKeys),
    117 Nested NotePurged(purge::NotePurged),
    118 Nested CountMinutes(privacy::CountMinutes),
    119 Nested SetRetention(privacy::SetRetention),
    120 Nested SetHold(privacy::SetHold),
    121 Nested LiftHold(privacy::LiftHold),
    122 Nested RequestErasure(privacy::RequestErasure),
    123 Nested ConfirmErasure(privacy::ConfirmErasure),
    124 Nested CancelErasure(privacy::CancelErasure),
    125 Nested NoteDrained(privacy::NoteDrained),
    126 Nested Erase(privacy::Erase),
    127 Nested Sweep(privacy::Sweep),
    128 Nested SignErasureList(privacy::SignErasureList),
    129 Nested LoadErasureList(privacy::LoadErasureList),
    130 Nested ReleasePatient(privacy::ReleasePatient),
    131 Nested DeclareDestroyed(privacy::DeclareDestroyed),
    140 Nested AddComputer(computers::AddComputer),
    141 Nested ChangeComputer(computers::ChangeComputer),
    142 Nested RenewAccount(computers::RenewAccount),
    143 Nested RemoveComputer(computers::RemoveComputer),
    144 Nested AskHandover(computers::AskHandover),
    145 Nested DecideHandover(computers::DecideHandover),
    146 Nested CollectSecrets(computers::CollectSecrets),
    147 Nested StoreBackupFile(Box<computers::StoreBackupFile>),
    148 Nested DeleteBackupFile(computers::DeleteBackupFile),
    149 Nested ReportBackupFailure(computers::ReportBackupFailure),
    150 Nested AllowPruning(computers::AllowPruning),
    151 Nested RestoreDeleted(computers::RestoreDeleted),
    152 Nested ExpireBackupFiles(computers::ExpireBackupFiles),
    153 Nested NoteBackupCopied(computers::NoteBackupCopied),
    154 Nested NoteBackupLost(computers::NoteBackupLost),
    155 Nested NoteBackupServer(computers::NoteBackupServer),
    160 Nested Batch(Batch),
    161 Nested EndImageWait(backup::EndImageWait),
    170 Nested SetPrivacySettings(dpo::SetPrivacySettings),
    171 Nested SetStatement(dpo::SetStatement),
    172 Nested OpenCopy(dpo::OpenCopy),
    173 Nested NoteExported(dpo::NoteExported),
    174 Nested EndCopy(dpo::EndCopy),
    175 Nested NoteUse(dpo::NoteUse),
    176 Nested ReviewAlert(dpo::ReviewAlert),
    177 Nested OpenIncident(dpo::OpenIncident),
    178 Nested AddIncidentEntry(dpo::AddIncidentEntry),
    179 Nested SignReview(dpo::SignReview),
    180 Nested SetTransferBasis(dpo::SetTransferBasis),
    181 Nested DeclareCountry(dpo::DeclareCountry),
    182 Nested NoteTimeOfDay(clock_ahead::NoteTimeOfDay),
    183 Nested HoldItem(imports::HoldItem),
    184 Nested SettleHeld(imports::SettleHeld),
    185 Nested NoteSource(imports::NoteSource),
    186 Nested ReportBackupComplete(computers::ReportBackupComplete),
    187 Nested GiveUpChunks(backup::GiveUpChunks),
    188 Nested DeclareStolen(privacy::DeclareStolen),
    189 Nested NoteOrigin(imports::NoteOrigin),
    190 Nested NoteErasedLabel(imports::NoteErasedLabel),
    /// Opens, changes or closes the gateway.
    191 Nested SetGateway(gateway::GatewayConfig),
    192 Nested RenewGateway(gateway::RenewGateway),
    193 Nested NoteBrowser(gateway::NoteBrowser),
    194 Nested NoteGatewayUse(gateway::NoteGatewayUse),
    195 Nested JudgeBrowsers(gateway::JudgeBrowsers),
    196 Nested NoteLock(lock::NoteLock),
    197 Nested OrderLock(lock::OrderLock),
    198 Nested SettleTodo(todo::SettleTodo),
    200 Nested ManageProgram(people::programs::ManageProgram),
    201 Nested IssueToken(people::programs::IssueToken),
    202 Nested NoteDevice(gateway::devices::NoteDevice),
    203 Nested NoteWebAppFingerprint(gateway::devices::NoteWebAppFingerprint),
    204 Nested ExcuseDevice(gateway::devices::ExcuseDevice),
    205 Nested TellApart(patients::TellApart),
    206 Nested NoteErasureTokens(privacy::NoteErasureTokens),
    207 Nested ReleaseMember(members::layout::ReleaseMember),
    208 Nested NoteForeignTokens(privacy::NoteForeignTokens),
    209 Nested NoteInstallation(computers::NoteInstallation),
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
