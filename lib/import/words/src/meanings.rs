//! The kinds of tables, the meanings of their columns, and the names of both.

use ColumnMeaning::*;
use plantao_formats::spelling::comparison_key;
use serde::{Deserialize, Serialize};

/// The kind of thing that each row of a table describes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TableKind {
    #[default]
    Patients,
    Practitioners,
    Agenda,
    Records,
    Files,
}

/// The meaning of a column. Several columns may be [`Self::Phone`] or [`Self::Text`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ColumnMeaning {
    /// The row's own id. In a table of patients it is the patient's.
    Id,
    PatientId,
    /// The patient's name, or the professional's in a table of professionals.
    Name,
    SocialName,
    Cpf,
    BirthDate,
    Sex,
    Phone,
    Email,
    Address,
    Insurance,
    /// In a table of patients, it becomes a record that the chart shows first.
    Allergies,
    /// Whether the patient allows photographs. Only a table of patients can grant a consent.
    ImageConsent,
    Unit,
    PractitionerId,
    Practitioner,
    Room,
    Date,
    Start,
    End,
    Duration,
    Status,
    Service,
    /// Whether the row of an agenda is a block.
    Block,
    Title,
    Text,
    Remarks,
    File,
    FileKind,
    FileName,
    MediaType,
    Bytes,
    Sha256,
    VisitId,
    ConsentId,
    /// Any value in the column says that the booking is cancelled.
    Cancellation,
    /// The column is only kept, and a user has marked it as not clinical, so reception may read it.
    Administrative,
    /// The day of the patient's death, or a mark for it.
    Death,
}

/// Each meaning's English and Portuguese name, in the order of the enum.
const NAMES: [(ColumnMeaning, &str, &str); 38] = [
    (Id, "id", "id"),
    (PatientId, "patient_id", "id_do_paciente"),
    (Name, "name", "nome"),
    (SocialName, "social_name", "nome_social"),
    (Cpf, "cpf", "cpf"),
    (BirthDate, "birth_date", "nascimento"),
    (Sex, "sex", "sexo"),
    (Phone, "phone", "telefone"),
    (Email, "email", "email"),
    (Address, "address", "endereco"),
    (Insurance, "insurance", "convenio"),
    (Allergies, "allergies", "alergias"),
    (ImageConsent, "image_consent", "consentimento_de_imagem"),
    (Unit, "unit", "unidade"),
    (PractitionerId, "practitioner_id", "id_do_profissional"),
    (Practitioner, "practitioner", "profissional"),
    (Room, "room", "sala"),
    (Date, "date", "data"),
    (Start, "start", "inicio"),
    (End, "end", "fim"),
    (Duration, "duration", "duracao"),
    (Status, "status", "situacao"),
    (Service, "service", "servico"),
    (Block, "block", "bloqueio"),
    (Title, "title", "titulo"),
    (Text, "text", "texto"),
    (Remarks, "remarks", "observacoes"),
    (File, "file", "arquivo"),
    (FileKind, "file_kind", "tipo_do_arquivo"),
    (FileName, "file_name", "nome_do_arquivo"),
    (MediaType, "media_type", "formato"),
    (Bytes, "bytes", "bytes"),
    (Sha256, "sha256", "sha256"),
    (VisitId, "visit_id", "id_do_agendamento"),
    (ConsentId, "consent_id", "id_do_consentimento"),
    (Cancellation, "cancellation", "cancelamento"),
    (Administrative, "administrative", "administrativo"),
    (Death, "death", "obito"),
];

impl ColumnMeaning {
    /// All variants, in order.
    pub const ALL: [Self; NAMES.len()] = {
        let mut all = [Id; NAMES.len()];
        let mut at = 0;
        while at < all.len() {
            let (meaning, ..) = NAMES[at];
            all[at] = meaning;
            at += 1;
        }
        all
    };

    /// Returns the English name, in snake case.
    pub const fn name(self) -> &'static str {
        let (_, english, _) = NAMES[self as usize];
        english
    }

    /// Returns the Portuguese name.
    pub const fn portuguese_name(self) -> &'static str {
        let (.., portuguese) = NAMES[self as usize];
        portuguese
    }

    /// Finds a meaning by its name in either language.
    pub fn from_name(name: &str) -> Option<Self> {
        let name = comparison_key(name).replace(' ', "_");
        Self::ALL.into_iter().find(|meaning| meaning.name() == name || meaning.portuguese_name() == name)
    }

    /// The meanings that a column can have in a table of this kind.
    #[rustfmt::skip]
    pub const fn for_kind(kind: TableKind) -> &'static [Self] {
        match kind {
            TableKind::Patients => &[
                Id, PatientId, Name, SocialName, Cpf, BirthDate, Sex, Phone, Email, Address, Insurance, Allergies, ImageConsent,
                Unit, PractitionerId, Practitioner, Date, Start, Service, Text, Remarks, Administrative, Death,
            ],
            TableKind::Practitioners => &[Id, Name, Unit],
            TableKind::Agenda => &[
                Id, PatientId, Name, Cpf, BirthDate, Phone, Insurance, Unit, PractitionerId, Practitioner, Room, Date, Start, End,
                Duration, Status, Service, Block, Text, Remarks, ImageConsent, Allergies, Cancellation,
            ],
            TableKind::Records => &[
                Id, PatientId, Name, Cpf, BirthDate, Allergies, PractitionerId, Practitioner, Date, Start, Status, Service, Title,
                Text, ImageConsent,
            ],
            TableKind::Files => &[
                Id, PatientId, Name, Cpf, BirthDate, Unit, Date, Start, Remarks, File, FileKind, FileName, MediaType, Bytes, Sha256,
                VisitId, ConsentId, ImageConsent, Allergies,
            ],
        }
    }

    /// Whether several columns of a table can have this meaning.
    pub const fn is_repeatable(self) -> bool {
        matches!(
            self,
            Phone | Email | Allergies | ImageConsent | Title | Text | Remarks | Cancellation | Administrative
        )
    }

    /// Whether a row says something else if the wrong one of two such columns is read.
    pub const fn must_be_unambiguous(self) -> bool {
        matches!(self, PatientId | Name | Cpf | BirthDate | Practitioner | Date | Start | End | Status)
    }

    /// Whether a column with this meaning may hold dates.
    pub const fn may_hold_dates(self) -> bool {
        matches!(self, BirthDate | Date | Start | End | Death)
    }
}

impl TableKind {
    /// All variants, in order.
    pub const ALL: [Self; 5] = [Self::Patients, Self::Practitioners, Self::Agenda, Self::Records, Self::Files];

    /// Returns the English name.
    pub const fn name(self) -> &'static str {
        ["patients", "practitioners", "agenda", "records", "files"][self as usize]
    }

    /// Returns the Portuguese name.
    pub const fn portuguese_name(self) -> &'static str {
        ["pacientes", "profissionais", "agenda", "prontuarios", "arquivos"][self as usize]
    }
}
