//! The declaration of every kind of row, in the order of the keys. `docs/contributing.md` says how to add one.
//!
//! ```text
//! NAME = first byte: (type of the value, format level, what an erasure does);
//! NAME = first byte: second byte (…), second byte (…);       kinds that share a first byte
//! ```
//! The table is a macro because two layers read it. `row`, below the areas, takes the prefixes from which they build keys.
//! `rows/kinds.rs`, above the areas, takes the rest, so the names of the types are resolved there.

/// Calls the macro `$reader` with the table.
macro_rules! with_table {
    ($reader:ident) => {
        $reader! {
            // The cluster, its keys and its members
            CLUSTER = 0x10: (cluster::ClusterRow, 1, Untouched);
            RECOVERY_SLOT = 0x11: (Sealed, 1, Untouched);
            EPOCH_KEY = 0x12: (Sealed, 1, Untouched);
            DATA_KEY = 0x13: (WrappedKey, 1, Stub);
            NODE = 0x14: (cluster::NodeRow, 1, Untouched);
            JOIN_TOKEN = 0x15: (cluster::JoinTokenRow, 1, Untouched);
            LEADERSHIP = 0x16: (leadership::LeaderChangeRow, 1, Untouched);
            HANDOVER = 0x17: (leadership::HandoverRow, 1, Untouched);
            LEADERSHIP_POLICY = 0x18: (leadership::LeadershipPolicy, 1, Untouched);
            DESIRED_ROLE = 0x19: (layout::DesiredRoleRow, 1, Untouched);
            LAYOUT = 0x1a: (layout::LayoutRow, 1, Untouched);
            LEVEL = 0x1b: (upgrade::LevelRow, 2, Untouched);
            ARCHIVE_COPY = 0x1c: (rows::CopyRow, 3, Untouched);
            DRILL = 0x1d: (rows::DrillRow, 3, Untouched);
            LEASE_CLOCK = 0x1e: (rows::LeaseClock, 4, Untouched);
            CERTIFICATE = 0x1f: (rows::CertificateRow, 4, Untouched);

            // Directory
            UNIT = 0x20: (rows::UnitRow, 1, Untouched);
            UNIT_SLUG = 0x21: (UnitId, 1, Untouched);
            PRACTITIONER = 0x22: (rows::PractitionerRow, 1, Untouched);
            PRACTITIONER_BY_UNIT = 0x23: (Marker, 1, Untouched);
            ROOM = 0x24: (rows::RoomRow, 1, Untouched);
            ROOM_BY_UNIT = 0x25: (Marker, 1, Untouched);
            UNIT_ZONE = 0x26: (String, 4, Untouched);

            // Patients
            PATIENT = 0x30: (rows::PatientRow, 1, Stub);
            PATIENT_VERSION = 0x31: (rows::PatientVersionRow, 1, Deleted);
            PATIENT_TOKEN = 0x32: (rows::PatientTokenRow, 1, Deleted);
            SAME_PERSON = 0x33: (Vec<PatientId>, 4, Deleted);
            TOLD_APART = 0x34: (Vec<PatientId>, 7, Deleted);
            ERASURE_TOKEN = 0x35: (Marker, 7, Kept);
            ERASURE_KEY = 0x36: (Sealed, 8, Untouched);

            // Agenda
            APPOINTMENT = 0x40: (rows::AppointmentRow, 1, Deleted);
            AGENDA = 0x41: (Marker, 1, Deleted);
            LONG_BOOKINGS = 0x42: (u64, 1, Deleted);
            APPOINTMENT_VERSION = 0x43: (rows::AppointmentVersionRow, 3, Deleted);
            RESTORE = 0x44: (rows::RestoreRow, 3, Untouched);
            BLOCKS = 0x45: (Vec<agenda::Block>, 4, Untouched);
            IDENTIFIER = 0x46: (Marker, 7, Deleted);
            IDENTIFIER_BY_PATIENT = 0x47: (Marker, 7, Deleted);

            // Records and consents
            RECORD = 0x50: (rows::RecordRow, 1, Deleted);
            RECORD_VERSION = 0x51: (rows::RecordVersionRow, 1, Deleted);
            RECORD_BY_PATIENT = 0x52: (Marker, 1, Deleted);
            CONSENT = 0x58: (rows::ConsentRow, 1, Deleted);
            CONSENT_VERSION = 0x59: (rows::ConsentVersionRow, 1, Deleted);
            CONSENT_BY_PATIENT = 0x5a: (Marker, 1, Deleted);
            OBJECTION = 0x5b: (rows::ObjectionRow, 5, Deleted);
            CONSENT_UNDONE = 0x5c: (Marker, 5, Deleted);

            // Stored outcomes and the audit trail
            OUTCOME = 0x60: (rows::StoredOutcome, 1, DeletedLater);
            OUTCOME_EXPIRY = 0x61: (Marker, 1, Updated);
            AUDIT = 0x70: (audit::AuditRun, 1, Kept);
            AUDIT_BY_PATIENT = 0x71: (Marker, 1, Kept);
            AUDIT_HEAD = 0x72: (rows::AuditHead, 1, Updated);
            JOURNAL = 0x73: (u64, 1, Untouched);
            AUDIT_BY_DAY = 0x74: (Marker, 4, Untouched);

            // Images and their stores
            IMAGES_HEAD = 0x80: (rows::ImageCounters, 1, Updated);
            STORE = 0x81: (rows::StoreRow, 1, Updated);
            STORE_INCARNATION = 0x82: (NodeId, 1, Untouched);
            UPLOAD = 0x83: (rows::UploadRow, 1, DeletedLater);
            UPLOAD_LEASE = 0x84: (Marker, 1, Deleted);
            UPLOAD_BY_PATIENT = 0x85: (Marker, 1, Deleted);
            UPLOAD_CLOSED = 0x86: (Marker, 1, DeletedLater);
            PART = 0x87: (rows::PartRow, 1, DeletedLater);
            RECEIPT = 0x88: (rows::ReceiptRow, 1, DeletedLater);
            IMAGE = 0x89: (rows::ImageRow, 1, Deleted);
            IMAGE_CLAIM = 0x8a: (UploadId, 1, Deleted);
            IMAGE_BY_PATIENT = 0x8b: (Marker, 1, Deleted);
            IMAGE_BY_UNIT = 0x8c: (Marker, 1, Deleted);
            CHUNK = 0x8d: (rows::ChunkRow, 1, DeletedLater);
            TOMBSTONE = 0x8e: (rows::TombstoneRow, 1, DeletedLater);
            EXPECTED = 0x8f: (rows::ExpectedPartRow, 1, Deleted);

            // Notices
            MAIL = 0x90: (rows::MailSettings, 4, Untouched);
            INCIDENT = 0x91: (notices::NoticeIncident, 4, Untouched);
            NOTICE = 0x92: (rows::Notice, 4, Untouched);
            OUTAGE = 0x93: (rows::Outage, 4, Untouched);
            SENSITIVE_CHANGE = 0x94: (notices::SensitiveChange, 5, Untouched);
            TODO_REMARK = 0x95: (todo::TodoResolutionRow, 6, Untouched);

            // People
            PERSON = 0xa0: (rows::PersonRow, 4, Untouched);
            EMERGENCY = 0xa1: (rows::EmergencyAccessRow, 4, KeptSealed);
            ASSERTED_NAME = 0xa2: (Sealed, 4, Untouched);
            FAILED_SIGN_INS = 0xa3: (u32, 4, Untouched);
            PROGRAM = 0xa4: (people::programs::ProgramRow, 6, Untouched);

            // Oversight
            MATTER = 0xa8:
                0 (dpo::CopyRequestRow, 5, Kept),
                1 (dpo::AlertRow, 5, Untouched),
                2 (dpo::IncidentRow, 5, Untouched),
                3 (dpo::ReviewRow, 5, Untouched);
            INCIDENT_ENTRY = 0xa9: (dpo::IncidentEntryRow, 5, Untouched);
            REVIEWED = 0xaa: (dpo::Grantee, 5, Untouched);
            ALERT_MARK = 0xab: (Marker, 5, Untouched);
            PROGRAM_PEAK = 0xac: (u32, 5, Untouched);
            DPO = 0xad:
                0 (dpo::PrivacySettings, 5, Untouched),
                1 (dpo::SetStatement, 5, Untouched),
                2 (dpo::AlertScanProgress, 5, Untouched);
            RESIDENCE = 0xae: (dpo::Residence, 5, Untouched);
            TRANSFER_BASIS = 0xaf: (String, 5, Untouched);

            // Documents, and images after a restore
            DOCUMENT_BY_PATIENT = 0xb0: (Marker, 5, Deleted);
            DOCUMENT_BY_UNIT = 0xb1: (Marker, 5, Untouched);
            IMAGE_WAIT = 0xb2: (Marker, 5, Untouched);
            GIVEN_UP = 0xb3: (Marker, 6, Untouched);

            // Backups of other computers
            COMPUTER = 0xb8: (computers::ComputerRow, 5, Untouched);
            REPOSITORY_FILE = 0xb9: (computers::FileRow, 5, Untouched);
            REPOSITORY_ARRIVAL = 0xba: (computers::FileArrival, 5, Untouched);
            REPOSITORY_DELETED = 0xbb: (computers::FileName, 5, Untouched);
            REPOSITORY_IN_USE = 0xbc: (ClusterTime, 5, Untouched);
            REPOSITORY_COPIED = 0xbd: (computers::rows::CopyProgress, 5, Untouched);
            REPOSITORY_SERVER = 0xbe: (computers::ResticServerRow, 5, Untouched);

            // Imports
            IMPORT = 0xc0: (rows::ImportRow, 5, Untouched);
            IMPORT_BY_TIME = 0xc1: (Marker, 5, Untouched);
            IMPORT_MARK = 0xc2: (rows::ImportMark, 5, PartlyDeleted);
            IMPORT_ITEM = 0xc3: (rows::ImportItem, 5, Deleted);
            IMPORT_SOURCE = 0xc4: (rows::StoredSource, 5, Untouched);
            IMPORT_LABEL = 0xc5: (ImportId, 5, Kept);
            IMPORT_HELD = 0xc6: (rows::HeldItemRow, 6, Deleted);
            IMPORT_WAITING = 0xc7: (ImportId, 6, Deleted);
            IMPORT_MEMORY = 0xc8: (rows::SourceState, 6, Untouched);

            // Provisional work
            REQUEST_RESULT = 0xd0: (rows::DeliveryResultRow, 5, Kept);
            PENDING = 0xd1: (rows::PendingRow, 5, Kept);
            PENDING_BY_UNIT = 0xd2: (Marker, 5, Kept);
            PENDING_STEP = 0xd3: (rows::PendingRequestRow, 5, KeptSealed);
            SERVED_UNIT = 0xd4: (UnitId, 5, Untouched);

            // The gateway
            GATEWAY = 0xd8: (gateway::GatewayConfig, 6, Untouched);
            BROWSER = 0xd9: (gateway::Browser, 6, Untouched);

            LOCK = 0xda: (lock::LockRow, 6, Untouched);
            GATEWAY_USE = 0xdb: (gateway::rows::GatewayUse, 6, Untouched);
            DEVICE = 0xdc: (gateway::devices::ClinicDevice, 7, Untouched);

            // Rotations without an exposure
            UNEXPOSED_EPOCH = 0xde: (ClusterTime, 6, Untouched);

            // Cluster time that is ahead
            TIME_OF_DAY = 0xdf: (time_of_day::TimeOfDayRow, 6, Untouched);

            // Erasure, rotation and purge
            HOLD = 0xe0: (privacy::HoldRow, 5, Deleted);
            ERASURE = 0xe1: (privacy::ErasureRow, 5, Kept);
            ERASURE_OF_PATIENT = 0xe2: (u32, 5, Deleted);
            PRIVACY_HEAD = 0xe3: (rows::PrivacyHead, 5, Updated);
            DRAINED = 0xe4: (rows::OutboxDrained, 5, Untouched);
            ERASED_KEY = 0xe5: (ClusterTime, 5, Updated);
            FORGOTTEN_COPY = 0xe6: (rows::CopyRow, 5, Untouched);
            DESTROYED = 0xe7: (ClusterTime, 5, Untouched);
            REWRAP_CURSOR = 0xe8: (ByteVec, 5, Kept);
            CLUSTER_KEYS = 0xe9: (rows::ClusterSigningKeys, 5, Untouched);
            ROTATION = 0xea: (rotation::RotationRow, 5, Untouched);
            ROOT_HELD = 0xeb: (KeyId, 5, Untouched);
            PURGE = 0xec: (purge::PurgeRow, 5, Updated);
            PURGED = 0xed: (purge::LastPurge, 5, Untouched);
            WAIT_CLOCK = 0xee: (u64, 5, Untouched);
            RECOVERY_KEY_CHECKED = 0xef: (ClusterTime, 5, Untouched);
        }
    };
}

pub(crate) use with_table;
