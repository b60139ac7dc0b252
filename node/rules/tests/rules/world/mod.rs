//! A small cluster for testing the rules: two units (1, 2), three professionals, three rooms (1 and 2 in unit 1, 3 in unit 2),
//! four patients.

mod uploads;

use plantao_node_rules::clinic::agenda::{Book, ChangeAppointmentState, MoveAppointment, Overlap, Slot};
use plantao_node_rules::clinic::audit::{NoteReads, Object, ReadNote};
use plantao_node_rules::clinic::consents::{GrantConsent, RevokeConsent};
use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
use plantao_node_rules::clinic::images::{FinishGc, PutTombstones};
use plantao_node_rules::clinic::patients::{AmendPatient, MergePatients, RegisterPatient};
use plantao_node_rules::clinic::records::{AddRecord, AmendRecord};
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::command::{AppointmentState, Deliver, Tag};
use plantao_node_rules::ops::members::{
    CreateCluster, CreateJoinToken, NoteRootHanded, RedeemJoinToken, RegisterStore,
};
use plantao_node_rules::rows::{Purpose, WrappedKey};
use plantao_node_rules::*;
pub(crate) use uploads::*;

pub(crate) const HOUR: i64 = 3_600_000;
/// 2026-11-23T12:00:00Z.
pub(crate) const START: i64 = 1_795_435_200_000;

pub(crate) fn id(kind: u8, n: u8) -> [u8; 16] {
    let mut bytes = [0; 16];
    bytes[0] = kind;
    bytes[15] = n;
    bytes
}

macro_rules! ids {
    ($($name:ident $kind:ident $number:literal),* $(,)?) => {$(
        pub(crate) fn $name(n: u8) -> $kind {
            $kind::from_bytes(id($number, n))
        }
    )*};
}

ids! {
    unit UnitId 1, practitioner PractitionerId 2, room RoomId 3, patient PatientId 4, appointment AppointmentId 5,
    record RecordId 6, consent ConsentId 7, actor ActorId 8, journal JournalId 9, key KeyId 10, image ImageId 13,
    upload UploadId 14, incarnation StoreIncarnation 15, restore RestoreId 16,
}

/// Returns a chunk id, as encrypting some bytes would produce one.
pub(crate) fn chunk(n: u8) -> ChunkId {
    ChunkId::from_bytes([n; 32])
}

pub(crate) fn request(n: u64) -> RequestId {
    let mut bytes = id(11, 0);
    bytes[8..].copy_from_slice(&n.to_be_bytes());
    RequestId::from_bytes(bytes)
}

pub(crate) fn tag(n: u8) -> Tag {
    Tag([n; 32])
}

pub(crate) fn time(millis: i64) -> ClusterTime {
    ClusterTime::from_millis(millis).unwrap()
}

pub(crate) fn hours(start: i64, end: i64) -> Interval {
    Interval { start: time(START + start * HOUR), end: time(START + end * HOUR) }
}

pub(crate) fn slot(unit_number: u8, practitioner_number: u8, room_number: u8, interval: Interval) -> Slot {
    Slot { unit: unit(unit_number), practitioner: practitioner(practitioner_number), room: room(room_number), interval }
}

pub(crate) fn sealed(text: &str) -> Sealed {
    Sealed(text.as_bytes().to_vec())
}

/// Returns the digest of `sealed(secrets)`.
pub(crate) fn secrets_digest(secrets: &str) -> Tag {
    Tag(base::digest::of_bytes(secrets.as_bytes()))
}

pub(crate) fn encaixe() -> Overlap {
    Overlap::Encaixe { reason: sealed("why") }
}

pub(crate) fn wrapped_key(n: u8) -> WrappedKey {
    WrappedKey { key_id: key(n), epoch: 1, frame: sealed("frame") }
}

pub(crate) fn node_description(name: &str) -> NodeDescription {
    NodeDescription {
        name: name.into(),
        site: "sp".into(),
        country: "BR".into(),
        medium: "ssd".into(),
        peer_address: "127.0.0.1:7000".into(),
        keyed: true,
        voter: true,
    }
}

pub(crate) fn create_cluster() -> Command {
    Command::CreateCluster(CreateCluster {
        cluster_id: ClusterId::from_bytes(id(12, 1)),
        name: "rede".into(),
        recovery_slot: sealed("slot"),
        epoch_key: sealed("epoch"),
        search_key: wrapped_key(1),
        tag_key: wrapped_key(2),
        first_node: node_description("centro"),
        level: None,
    })
}

/// Returns the first command of a cluster that starts at this level.
pub(crate) fn create_cluster_at(start_level: u32) -> Command {
    let mut command = create_cluster();
    if let Command::CreateCluster(CreateCluster { level, .. }) = &mut command {
        *level = Some(start_level);
    }
    command
}

pub(crate) fn book(n: u8, patient_number: u8, slot: Slot, overlap: Overlap) -> Command {
    let content = sealed("service");
    Command::Book(Book {
        appointment: appointment(n),
        patient: patient(patient_number),
        slot,
        overlap,
        content,
        tokens: None,
    })
}

pub(crate) fn add_record(n: u8, patient_number: u8, at: u8) -> Command {
    Command::AddRecord(AddRecord {
        record: record(n),
        patient: patient(patient_number),
        unit: unit(at),
        kind: "Observation".into(),
        authored_at: time(START + i64::from(n) * HOUR),
        content: sealed("document"),
    })
}

pub(crate) fn grant_consent(n: u8, patient_number: u8, at: u8) -> Command {
    Command::GrantConsent(GrantConsent {
        consent: consent(n),
        patient: patient(patient_number),
        unit: unit(at),
        purposes: vec![Purpose::Treatment, Purpose::ClinicalImages],
        valid_from: time(START),
        valid_until: Some(time(START + 1000 * HOUR)),
        content: sealed("signed"),
    })
}

pub(crate) fn register_patient(n: u8, at: u8, tokens: Vec<Tag>) -> Command {
    let content = sealed("demographics");
    Command::RegisterPatient(RegisterPatient {
        patient: patient(n),
        unit: unit(at),
        key: wrapped_key(n),
        tokens,
        content,
    })
}

pub(crate) fn merge_patients(duplicate: u8, main: u8) -> Command {
    Command::MergePatients(MergePatients { duplicate: patient(duplicate), main: patient(main), undo: false })
}

/// Returns the command that takes `command` back.
pub(crate) fn undo_of(mut command: Command) -> Command {
    match &mut command {
        Command::MergePatients(merge) => merge.undo = true,
        Command::TellApart(tell_apart) => tell_apart.undo = true,
        Command::WithdrawRecord(withdraw) => withdraw.undo = true,
        Command::BlockTime(blocking) => blocking.remove = true,
        other => panic!("{other:?} has no undo flag"),
    }
    command
}

pub(crate) fn change_state(n: u8, seen_version: u32, state: AppointmentState) -> Command {
    Command::ChangeAppointmentState(ChangeAppointmentState {
        appointment: appointment(n),
        seen_version,
        state,
        reason: sealed(""),
    })
}

pub(crate) fn read_note(sequence: u64) -> ReadNote {
    ReadNote {
        sequence,
        actor: actor_with_role(Role::Clinician, Some(1)),
        at: time(START),
        object: Object::Record(record(1)),
        patient: Some(patient(1)),
        allowed: true,
        version: None,
    }
}

pub(crate) fn actor_with_role(role: Role, at: Option<u8>) -> Actor {
    Actor { id: actor(1), role, unit: at.map(unit), via_program: None }
}

pub(crate) fn person(n: u8) -> ActorId {
    ActorId::from_bytes(id(0xa0, n))
}

pub(crate) fn signed_in(n: u8, role: Role) -> Actor {
    Actor {
        id: person(n),
        role,
        unit: Some(unit(1)),
        via_program: Some(command::ViaProgram { program: person(0), is_asserted: false }),
    }
}

/// Returns the actor as which the first computer of unit 1 appears in requests.
pub(crate) fn computer_actor() -> Actor {
    Actor { id: ActorId::from_bytes(id(18, 1)), ..actor_with_role(Role::Integration, Some(1)) }
}

/// Returns a cluster-wide identity that may send this command.
pub(crate) fn entitled_actor(command: &Command) -> Actor {
    use Command::*;
    let role = match command {
        CreateCluster(_) | RedeemJoinToken(_) | NoteRootHanded(_) | NoteReads(_) => Role::Node,
        NoteRecovery(_) => Role::Node,
        CreateJoinToken(_) | RetireStore(_) => Role::Operator,
        ChangeMembers(_) | StageLayout(_) | PlanReplacement(_) | RaiseLevel(_) => Role::Operator,
        SucceedMember(_) | ReleaseMember(_) => Role::Node,
        RegisterStore(_) | RenewIntent(_) | RePlace(_) | PutManifestPart(_) => Role::Node,
        PutReceipts(_) | ExpireIntents(_) | DropPart(_) | PutTombstones(_) | FinishGc(_) => Role::Node,
        NoteLeadership(_) | EndDrill(_) | NoteCertificateUse(_) => Role::Node,
        ReportCopy(report) if report.is_unattended => Role::Node,
        ReportCopy(_) => Role::Operator,
        NoteCopy(_) | BeginDrill(_) | AdmitCertificate(_) | RevokeCertificates(_) => Role::Operator,
        BeginHandover(_) | SetLeadershipPolicy(_) => Role::Operator,
        RegisterUnit(_) | RegisterPractitioner(_) | RegisterRoom(_) => Role::Manager,
        NoteOutage(_) | QueueNotice(_) | NoteSent(_) | NoteServed(_) => Role::Node,
        InvitePerson(_) | ManagePerson(_) | ReviewEmergency(_) => Role::Manager,
        Authenticate(_) | NoteName(_) | NoteDelivery(_) | ServeUnit(_) => Role::Node,
        Deliver(delivery) => return entitled_actor(&delivery.command),
        Import(import) => return entitled_actor(&import.command),
        BreakGlass(_) => return signed_in(9, Role::Clinician),
        SetMail(_) | EndImageWait(_) | GiveUpChunks(_) | DeclareStolen(_) => Role::Operator,
        OpenUpload(open) if open.image.patient.is_none() => Role::Integration,
        WithdrawFile(_) | ReinstateFile(_) => Role::Integration,
        MergePatients(_) | TellApart(_) | SetUnitZone(_) => Role::Manager,
        Rename(_) | Retire(_) | AmendPerson(_) | SettleDuties(_) => Role::Manager,
        ProposeRotation(_) | NoteRecoveryKeyCheck(_) | CancelRotation(_) | DeclareDestroyed(_) => Role::Operator,
        NoteRoot(_) | SwitchKeys(_) | RewrapKeys(_) | NotePurged(_) | CountMinutes(_) => Role::Node,
        NoteDrained(_) | NoteErasureTokens(_) | Erase(_) | Sweep(_) | SignErasureList(_) => Role::Node,
        SetRetention(_) | SetHold(_) | LoadErasureList(_) | ReleasePatient(_) => Role::Dpo,
        RequestErasure(_) | LiftHold(_) => return signed_in(2, Role::Dpo),
        ConfirmRotation(_) | ConfirmErasure(_) | CancelErasure(_) => return signed_in(1, Role::Manager),
        AddComputer(_) | ChangeComputer(_) | RenewAccount(_) | RemoveComputer(_) => Role::Operator,
        AskHandover(_) | CollectSecrets(_) | AllowPruning(_) | RestoreDeleted(_) => Role::Operator,
        ExpireBackupFiles(_) | NoteBackupCopied(_) | NoteBackupLost(_) | NoteBackupServer(_) => Role::Node,
        DecideHandover(_) => return signed_in(1, Role::Manager),
        StoreBackupFile(_)
        | DeleteBackupFile(_)
        | ReportBackupFailure(_)
        | ReportBackupComplete(_)
        | NoteInstallation(_) => {
            return computer_actor();
        }
        SetPrivacySettings(_) | SetStatement(_) | OpenCopy(_) | EndCopy(_) | ReviewAlert(_) | SignReview(_) => {
            Role::Dpo
        }
        OpenIncident(_) | AddIncidentEntry(_) | SetTransferBasis(_) | DeclareCountry(_) => Role::Dpo,
        NoteUse(_) | NoteTimeOfDay(_) | RenewGateway(_) | NoteBrowser(_) | NoteGatewayUse(_) => Role::Node,
        NoteLock(_) | IssueToken(_) | NoteDevice(_) | NoteWebAppFingerprint(_) => Role::Node,
        ManageProgram(manage)
            if matches!(manage.1, plantao_node_rules::clinic::people::programs::ProgramStep::Confirm(_)) =>
        {
            return signed_in(2, Role::Dpo);
        }
        ManageProgram(_) => return signed_in(1, Role::Manager),
        SetGateway(_) | OrderLock(_) | SettleTodo(_) => Role::Operator,
        JudgeBrowsers(_) | ExcuseDevice(_) => return signed_in(1, Role::Manager),
        _ => Role::Clinician,
    };
    actor_with_role(role, None)
}

pub(crate) fn rejected(rejection: Rejection) -> Outcome {
    Outcome::Rejected(rejection)
}

/// Returns the outcome of a command that changed something.
pub(crate) fn confirmed(version: u32) -> Outcome {
    Outcome::Confirmed { version, changed: true, node: None }
}

/// Returns the outcome of a command that was confirmed but changed nothing.
pub(crate) fn unchanged(version: u32) -> Outcome {
    Outcome::Confirmed { version, changed: false, node: None }
}

/// Returns the sending node. A command about one node's own state comes from that node.
fn sending_node(command: &Command) -> NodeId {
    match command {
        Command::RegisterStore(RegisterStore { node, .. })
        | Command::PutTombstones(PutTombstones { node, .. })
        | Command::FinishGc(FinishGc { node, .. }) => *node,
        Command::NoteLeadership(report) => report.to,
        _ => NodeId(1),
    }
}

/// The rows, and the values that a leader would stamp on the next envelope.
#[derive(Clone, Default)]
pub(crate) struct World {
    pub(crate) rows: MemView,
    pub(crate) index: u64,
    pub(crate) now: i64,
    pub(crate) next_request: u64,
}

impl World {
    /// A world without a cluster.
    pub(crate) fn empty() -> Self {
        Self { now: START, next_request: 1, ..Self::default() }
    }

    /// A cluster with its directory and patients.
    pub(crate) fn new() -> Self {
        Self::from_first_command(create_cluster())
    }

    /// A cluster with its directory and patients, at a level that keeps versions of bookings.
    pub(crate) fn with_booking_versions() -> Self {
        Self::from_first_command(create_cluster_at(3))
    }

    pub(crate) fn at_level_4() -> Self {
        Self::from_first_command(create_cluster_at(4))
    }

    pub(crate) fn at_level(level: u32) -> Self {
        Self::from_first_command(create_cluster_at(level))
    }

    fn from_first_command(first: Command) -> Self {
        let mut world = Self::empty();
        for command in std::iter::once(first).chain(setup_commands().into_iter().skip(1)) {
            let outcome = world.send(command.clone());
            assert!(matches!(outcome, Outcome::Confirmed { changed: true, .. }), "{command:?}: {outcome:?}");
        }
        world
    }

    pub(crate) fn envelope(&mut self, command: Command) -> Envelope {
        let number = self.next_request;
        self.next_request += 1;
        Envelope {
            request_id: request(number),
            content_tag: tag(1),
            actor: entitled_actor(&command),
            via: sending_node(&command),
            not_after: time(self.now + Envelope::LIFETIME_MS),
            proposed_at: time(self.now),
            command,
        }
    }

    pub(crate) fn apply(&mut self, envelope: &Envelope) -> ApplyOutput {
        self.index += 1;
        let applied = apply(&self.rows, LogId { term: 1, index: self.index }, envelope).unwrap();
        for (key, value) in applied.changes.iter().filter(|(key, _)| rows::is_never_overwritten(key)) {
            assert!(
                value.is_none() || !self.rows.rows().contains_key(key),
                "a row that is declared as never overwritten was overwritten"
            );
        }
        for (key, owner) in applied.changes.keys().filter_map(|key| Some((key, rows::owner_key(key)?))) {
            let has = |key: &[u8]| self.rows.rows().contains_key(key);
            assert!(has(&owner) || !has(key), "an index row existed without its owner row");
        }
        self.rows.write(&applied.changes);
        let level = ops::upgrade::level(&self.rows).unwrap();
        for (key, _) in applied.changes.iter().filter(|(_, value)| value.is_some()) {
            let kind = rows::RowKind::for_key(key).unwrap_or_else(|| panic!("no kind is declared for {key:02x?}"));
            assert!(kind.level <= level, "{kind} is written at level {level}");
        }
        applied
    }

    /// Sends the command as a new request from an entitled identity, one second after the previous request.
    pub(crate) fn send(&mut self, command: Command) -> Outcome {
        self.now += 1000;
        let envelope = self.envelope(command);
        self.apply(&envelope).outcome
    }

    pub(crate) fn send_as(&mut self, actor: Actor, command: Command) -> Outcome {
        self.now += 1000;
        let envelope = Envelope { actor, ..self.envelope(command) };
        self.apply(&envelope).outcome
    }

    /// Returns the rows of objects, without stored outcomes, audit trail and journals.
    pub(crate) fn object_rows(&self) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.rows
            .rows()
            .iter()
            .filter(|(key, _)| !(0x60..0x80).contains(&key[0]))
            .map(|(k, v)| (k.clone(), v.clone()))
            .collect()
    }
}

pub(crate) fn setup_commands() -> Vec<Command> {
    let mut commands = vec![create_cluster()];
    for (n, slug) in [(1, "centro"), (2, "jardins")] {
        let content = sealed("unit");
        commands.push(Command::RegisterUnit(RegisterUnit {
            unit: unit(n),
            slug: slug.into(),
            key: wrapped_key(100 + n),
            content,
        }));
    }
    for (n, at) in [(1, 1), (2, 1), (3, 2)] {
        let content = sealed("name");
        commands.push(Command::RegisterRoom(RegisterRoom { room: room(n), unit: unit(at), content: content.clone() }));
        commands.push(Command::RegisterPractitioner(RegisterPractitioner {
            practitioner: practitioner(n),
            unit: unit(at),
            content,
        }));
    }
    for n in 1..=4 {
        commands.push(register_patient(n, 1 + n % 2, vec![tag(n), tag(200)]));
    }
    commands
}

/// Derives a command from random bytes. Most commands are valid, some are not. Small ids make them conflict.
pub(crate) fn random_command(raw: [u8; 8]) -> Command {
    let [kind, a, b, c, d, e, f, g] = raw;
    let start = START + i64::from(d % 48) * HOUR / 2;
    let length = [HOUR / 2, HOUR, 2 * HOUR, 24 * HOUR, 0, 25 * HOUR, HOUR, HOUR][usize::from(e % 8)];
    let interval = Interval { start: time(start), end: time(start + length) };
    let place = 1 + c % 3;
    let slot = slot(if g % 16 == 0 { 2 } else { 1 + u8::from(place == 3) }, 1 + b % 3, place, interval);
    let overlap = match f % 5 {
        0 => encaixe(),
        1 if g % 8 == 0 => Overlap::Encaixe { reason: sealed("") },
        _ => Overlap::Refuse,
    };
    let version = u32::from(1 + g % 3);
    match kind % 20 {
        0..=5 => book(a % 16, 1 + b / 3 % 4, slot, overlap),
        6 | 7 => Command::MoveAppointment(MoveAppointment {
            appointment: appointment(a % 16),
            seen_version: version,
            slot,
            overlap,
        }),
        8..=10 => {
            use AppointmentState::*;
            let to = [Booked, Arrived, Closed, Cancelled, NoShow][usize::from(c % 5)];
            change_state(a % 16, version, to)
        }
        11 => add_record(a % 8, 1 + b % 5, 1 + c % 3),
        12 => Command::AmendRecord(AmendRecord {
            record: record(a % 8),
            seen_version: version,
            reason: sealed(if b % 4 == 0 { "" } else { "why" }),
            content: sealed("corrected"),
            authored_at: None,
        }),
        13 => grant_consent(a % 8, 1 + b % 5, 1 + c % 2),
        14 => {
            Command::RevokeConsent(RevokeConsent { consent: consent(a % 8), seen_version: version, reason: sealed("") })
        }
        15 => register_patient(a % 8, 1 + b % 2, vec![tag(c % 8), tag(d % 8)]),
        16 => Command::AmendPatient(AmendPatient {
            patient: patient(a % 8),
            seen_version: version,
            tokens: vec![tag(c % 8), tag(201)],
            content: sealed("new"),
            reason: None,
        }),
        17 => Command::NoteReads(NoteReads {
            node: NodeId(1),
            journal: journal(1 + a % 2),
            reads: (0..b % 4).map(|n| read_note(u64::from(1 + c % 8 + n))).collect(),
        }),
        18 => Command::CreateJoinToken(CreateJoinToken {
            token: tag(a % 4),
            not_after: time(START + HOUR),
            keyed: true,
            voter: false,
        }),
        _ => {
            Command::RedeemJoinToken(RedeemJoinToken { token: tag(a % 4), node: node_description("novo"), level: None })
        }
    }
}

/// The command as the only part of a batch.
pub(crate) fn in_batch(command: Command) -> Command {
    let part =
        command::BatchPart::Write { role: entitled_actor(&command).role, builds_on: None, command: Box::new(command) };
    Command::Batch(command::Batch { grouping: command::BatchGrouping::Each, parts: vec![part] })
}

/// The command as request `n` of the outbox of unit 1.
pub(crate) fn from_outbox(n: u64, command: Command) -> Command {
    let (request, made_at) = (request(n), time(START));
    let origin =
        clinic::provisional::RequestOrigin { request, tag: tag(1), unit: unit(1), made_at, certificate: String::new() };
    Command::Deliver(Deliver { origin, command: Box::new(command) })
}

/// Returns one sample of every command.
pub(crate) fn samples() -> Vec<Command> {
    let content = sealed("content");
    vec![
        create_cluster(),
        Command::CreateJoinToken(CreateJoinToken {
            token: tag(9),
            not_after: time(START + HOUR),
            keyed: true,
            voter: false,
        }),
        Command::RedeemJoinToken(RedeemJoinToken { token: tag(9), node: node_description("cofre"), level: None }),
        Command::NoteRootHanded(NoteRootHanded { node: NodeId(2) }),
        Command::RegisterUnit(RegisterUnit {
            unit: unit(3),
            slug: "moema".into(),
            key: wrapped_key(103),
            content: content.clone(),
        }),
        Command::RegisterPractitioner(RegisterPractitioner {
            practitioner: practitioner(4),
            unit: unit(1),
            content: content.clone(),
        }),
        Command::RegisterRoom(RegisterRoom { room: room(4), unit: unit(2), content: content.clone() }),
        register_patient(5, 1, vec![tag(5), tag(200)]),
        Command::AmendPatient(AmendPatient {
            patient: patient(5),
            seen_version: 1,
            tokens: vec![tag(5)],
            content: content.clone(),
            reason: None,
        }),
        book(1, 1, slot(1, 1, 1, hours(1, 2)), encaixe()),
        Command::MoveAppointment(MoveAppointment {
            appointment: appointment(1),
            seen_version: 1,
            slot: slot(2, 1, 3, hours(3, 4)),
            overlap: Overlap::Refuse,
        }),
        change_state(1, 2, AppointmentState::Arrived),
        add_record(1, 1, 1),
        Command::AmendRecord(AmendRecord {
            record: record(1),
            seen_version: 1,
            reason: sealed("why"),
            content: content.clone(),
            authored_at: None,
        }),
        grant_consent(1, 1, 1),
        Command::RevokeConsent(RevokeConsent { consent: consent(1), seen_version: 1, reason: sealed("") }),
        Command::NoteReads(NoteReads { node: NodeId(1), journal: journal(1), reads: vec![read_note(1), read_note(2)] }),
        // This booking is long enough to count as a long booking.
        book(2, 2, slot(2, 2, 3, hours(60, 63)), Overlap::Refuse),
    ]
}
