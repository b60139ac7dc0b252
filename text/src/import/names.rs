//! Names of columns, tables, formats and fields. A key that is not known stays as it is.

use crate::Lang;

/// Key, Portuguese and English.
type Names = &'static [(&'static str, &'static str, &'static str)];

const MEANINGS: Names = &[
    ("id", "código", "id"),
    ("patient_id", "código do paciente", "patient's id"),
    ("name", "nome", "name"),
    ("social_name", "nome social", "social name"),
    ("cpf", "CPF", "CPF"),
    ("birth_date", "data de nascimento", "birth date"),
    ("sex", "sexo", "sex"),
    ("phone", "telefone", "telephone"),
    ("email", "e-mail", "e-mail"),
    ("address", "endereço", "address"),
    ("insurance", "convênio", "insurance"),
    ("allergies", "alergias", "allergies"),
    ("image_consent", "autorização de imagem", "consent to images"),
    ("unit", "unidade", "unit"),
    ("practitioner_id", "código do profissional", "professional's id"),
    ("practitioner", "profissional", "professional"),
    ("room", "sala", "room"),
    ("date", "data", "date"),
    ("start", "início", "start"),
    ("end", "término", "end"),
    ("duration", "duração", "duration"),
    ("status", "situação", "status"),
    ("service", "procedimento", "service"),
    ("block", "bloqueio", "block"),
    ("title", "título", "title"),
    ("text", "texto", "text"),
    ("remarks", "observações", "remarks"),
    ("file", "arquivo", "file"),
    ("file_kind", "tipo do arquivo", "kind of file"),
    ("file_name", "nome do arquivo", "file name"),
    ("media_type", "formato do arquivo", "media type"),
    ("bytes", "tamanho", "size"),
    ("sha256", "SHA-256", "SHA-256"),
    ("visit_id", "código do agendamento", "booking's id"),
    ("consent_id", "código do consentimento", "consent's id"),
    ("cancellation", "cancelamento", "cancellation"),
    ("administrative", "não é clínico: a recepção vê", "not clinical: reception reads it"),
    ("death", "óbito", "death"),
];

const STATUSES: Names = &[
    ("booked", "agendado", "booked"),
    ("confirmed", "confirmado", "confirmed"),
    ("arrived", "chegou", "arrived"),
    ("closed", "atendido", "fulfilled"),
    ("cancelled", "cancelado", "cancelled"),
    ("no_show", "faltou", "no-show"),
];

/// Fields of FHIR, and what else an issue names besides the meanings of columns.
const FIELDS: Names = &[
    ("birthDate", "data de nascimento", "birth date"),
    ("telecom", "telefone ou e-mail", "telephone or e-mail"),
    ("identifier (CPF)", "CPF", "CPF"),
    ("subject", "paciente", "patient"),
    ("patient", "paciente", "patient"),
    ("managingOrganization", "unidade", "unit"),
    ("participant", "participante", "participant"),
    ("participant (Patient)", "paciente", "patient"),
    ("participant (Practitioner)", "profissional", "professional"),
    ("participant (Location)", "sala", "room"),
    ("dateTime", "data", "date"),
    ("provision.period.end", "fim da validade", "end of validity"),
    ("RRULE", "regra de repetição", "rule of repetition"),
    ("RECURRENCE-ID", "data original da repetição", "original date of the occurrence"),
    ("time", "hora", "time"),
    ("kind", "tipo", "kind"),
    ("path", "arquivo", "file"),
    ("visit", "agendamento", "booking"),
    ("consent", "consentimento", "consent"),
    ("other data", "outros dados", "other data"),
];

/// Tables, and the phases of an import.
const TABLE_KINDS: Names = &[
    ("organizations", "unidades", "units"),
    ("practitioners", "profissionais", "professionals"),
    ("locations", "salas", "rooms"),
    ("patients", "pacientes", "patients"),
    ("records", "prontuários", "records"),
    ("agenda", "agenda", "agenda"),
    ("appointments", "agenda", "agenda"),
    ("files", "arquivos", "files"),
    ("images", "arquivos", "files"),
];

const FORMATS: Names = &[
    ("fhir", "FHIR", "FHIR"),
    ("csv", "CSV", "CSV"),
    ("workbook", "planilha", "workbook"),
    ("calendar", "calendário", "calendar"),
    ("image", "imagem", "image"),
    ("dicom", "DICOM", "DICOM"),
    ("pdf", "PDF", "PDF"),
    ("archive", "ZIP", "ZIP"),
    ("other", "outro formato", "other format"),
];

const ITEM_KINDS: Names = &[
    ("patient", "pacientes", "patients"),
    ("record", "registros", "records"),
    ("consent", "consentimentos", "consents"),
    ("appointment", "agendamentos", "bookings"),
    ("block", "bloqueios", "blocks"),
    ("image", "imagens", "images"),
    ("document", "documentos", "documents"),
];

const UNDO_STEPS: Names = &[
    ("withdrawn", "saem, porque vieram nesta importação", "withdrawn, because this import brought them"),
    ("restored", "voltam a ser como eram", "restored to what they were"),
    (
        "left_changed",
        "ficam, porque a equipe ou outra importação já trabalhou neles",
        "stay, because staff or another import worked on them",
    ),
    ("left_revoked", "ficam revogados, porque uma revogação não se desfaz", "stay revoked, as every revocation does"),
    (
        "left_taken",
        "ficam, porque o horário ou o CPF de antes agora é de outro",
        "stay, because their old slot or CPF is taken",
    ),
    ("left_denied", "ficam, porque seu perfil não pode alterá-los", "stay, because your role may not change them"),
];

fn find(names: Names, lang: Lang, key: &str) -> Option<&'static str> {
    let (_, pt_br, en) = names.iter().find(|(known, ..)| *known == key)?;
    Some(match lang {
        Lang::PtBr => pt_br,
        Lang::En => en,
    })
}

/// What a column holds, by a key such as `birth_date`.
pub fn meaning(lang: Lang, key: &str) -> &str {
    find(MEANINGS, lang, key).unwrap_or(key)
}

/// A field that an issue names, such as `birthDate`, or the meaning of a column.
pub fn field(lang: Lang, key: &str) -> &str {
    find(FIELDS, lang, key).unwrap_or_else(|| meaning(lang, key))
}

/// What the rows of a table are, such as `agenda`, or a phase of an import, such as `locations`.
pub fn table_kind(lang: Lang, key: &str) -> &str {
    find(TABLE_KINDS, lang, key).unwrap_or(key)
}

/// What becomes of a source's word for a status, by a key such as `no_show`. Any other key says that the word is not known.
pub fn status(lang: Lang, key: &str) -> &'static str {
    find(STATUSES, lang, key).unwrap_or(if lang == Lang::PtBr { "não reconhecida" } else { "not known" })
}

/// The format of a file, such as `workbook`.
pub fn format(lang: Lang, key: &str) -> &str {
    find(FORMATS, lang, key).unwrap_or(key)
}

/// What an undo counts, in the plural, by a key such as `appointment`.
pub fn item_kind(lang: Lang, key: &str) -> &str {
    find(ITEM_KINDS, lang, key).unwrap_or(key)
}

/// What an undo does to items, and why, by a key such as `left_changed`.
pub fn undo_step(lang: Lang, key: &str) -> &str {
    find(UNDO_STEPS, lang, key).unwrap_or(key)
}

/// A column or a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum ImportWord {
    Source,
    Updated,
    Problems,
    InFile,
    InNetwork,
    // States of an import.
    Finished,
    Unfinished,
    Undone,
}

impl ImportWord {
    /// In a language.
    pub const fn say(self, lang: Lang) -> &'static str {
        let (pt_br, en) = match self {
            Self::Source => ("origem", "source"),
            Self::Updated => ("atualizados", "updated"),
            Self::Problems => ("problemas", "problems"),
            Self::InFile => ("no arquivo", "in the file"),
            Self::InNetwork => ("no cluster", "in the cluster"),
            Self::Finished => ("concluída", "finished"),
            Self::Unfinished => ("não concluída", "not finished"),
            Self::Undone => ("desfeita", "undone"),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}
