//! Code shared by the pages of photographs, documents and consents: file lists, withdrawals, and the confirmation line.

use super::words;
use crate::call::Answer;
use crate::fields::id_text;
use crate::problem::Problem;
use crate::standing::Standing;
use crate::visit::StaffRequest;
use crate::when::now_ms;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use data_encoding::HEXLOWER;
use jiff::civil::{Date, time};
use plantao_client::identity::Kind;
use plantao_client::images::document_ending;
use plantao_client::services::LOCAL;
use plantao_client::{Cluster, Id};
use plantao_message::code;
use plantao_proto::public::v1::{self, MediaType, list_files_request::Of};
use plantao_text::Lang;

/// Pages are large, because two photographs can be compared only on one page. Thumbnails load when they come into view.
const PAGE_SIZE: u32 = 200;

/// A file as the templates show it.
pub(super) struct FileView {
    pub(super) id: String,
    pub(super) stored: v1::Image,
    pub(super) kind: String,
    /// The file's date, and who added the file.
    pub(super) date: String,
    pub(super) sender: String,
    pub(super) size: String,
    pub(super) may_open: bool,
    pub(super) is_revoked: bool,
    /// Whether the person may withdraw it or, if it is withdrawn, restore it.
    pub(super) may_change: bool,
    /// When, by whom and why; empty for a file in use.
    pub(super) withdrawal: String,
}

impl FileView {
    pub(super) fn of(visit: &StaffRequest, file: v1::File) -> Self {
        let stored = file.stored.unwrap_or_default();
        let is_allowed = match (stored.patient_id.is_empty(), &file.withdrawal) {
            (true, _) => true,
            (false, None) => {
                visit.is_clinician() || visit.has_role(Kind::Reception) && stored.sender_id == visit.person.id
            }
            (false, Some(_)) => visit.is_clinician(),
        };
        let kind = words::told(&stored.kind);
        let mut kind = kind.chars();
        Self {
            id: id_text(&stored.id),
            kind: kind.next().into_iter().flat_map(char::to_uppercase).chain(kind).collect(),
            date: day(visit, stored.taken_ms),
            sender: file.sender_name,
            size: plantao_text::size(Lang::PtBr, stored.bytes),
            may_open: file.closed_code == 0,
            is_revoked: file.closed_code == code::CONSENT_REVOKED,
            may_change: is_allowed
                && visit.works_fully()
                && !stored.provisional
                && may_write_in(visit, &stored.unit_id),
            withdrawal: file.withdrawal.map(|withdrawal| told(visit, &withdrawal)).unwrap_or_default(),
            stored,
        }
    }

    pub(super) fn is_document(&self) -> bool {
        self.stored.media_type() == MediaType::Document
    }

    /// Whether an import stored the file without a consent.
    pub(super) fn is_for_treatment_only(&self) -> bool {
        !self.is_document() && self.stored.consent_id.is_empty()
    }

    /// Whether the file is an image in a format that the web app lets no browser decode.
    pub(super) fn is_only_for_download(&self) -> bool {
        matches!(self.stored.media_type(), MediaType::Tiff | MediaType::Bmp | MediaType::Dicom)
    }

    pub(super) fn replacement(&self) -> Option<Id> {
        Id::from_wire(&self.stored.replaced_by_id).ok()
    }

    pub(super) fn title(&self) -> &str {
        if self.stored.name.is_empty() { &self.kind } else { &self.stored.name }
    }

    /// Returns the URL of the file's picture, or `None` if the file can only be downloaded.
    pub(super) fn picture(&self) -> Option<String> {
        let variant = match self.stored.media_type() {
            MediaType::Document if !matches!(document_ending(&self.stored.name), "jpg" | "jpeg" | "png") => {
                return None;
            }
            _ if self.is_only_for_download() => return None,
            // Show the thumbnail, because few browsers decode HEIC.
            MediaType::Heic if self.stored.thumbnail => "miniatura",
            _ => "tela",
        };
        Some(format!("/imagem?id={}&{variant}=1", self.id))
    }
}

fn told(visit: &StaffRequest, withdrawal: &v1::FileWithdrawal) -> String {
    let mut line = format!("Em {}", visit.zone.moment(withdrawal.at_ms));
    if !withdrawal.by_name.is_empty() {
        line += &format!(", por {}", withdrawal.by_name);
    }
    if !withdrawal.reason.is_empty() {
        line += &format!(": {}", withdrawal.reason);
    }
    if withdrawal.restorable_until_ms != 0 {
        line += &format!(" · Pode ser restaurado até {}", day(visit, withdrawal.restorable_until_ms));
    }
    line
}

pub(super) fn day(visit: &StaffRequest, ms: i64) -> String {
    visit.zone.day(ms).strftime("%d/%m/%Y").to_string()
}

/// Returns the unit that will own the files that this person adds.
pub(super) fn own_unit(visit: &StaffRequest) -> Result<Id, Problem> {
    Id::from_wire(&visit.unit.id).map_err(|_| Problem::denied())
}

/// Whether this person may change the files of `unit`. Only the unit that owns a file can change it.
pub(super) fn may_write_in(visit: &StaffRequest, unit: &[u8]) -> bool {
    let is_writable = matches!(visit.call.sight.standing_in(unit), Standing::Works | Standing::Provisional);
    is_writable && visit.can_write() && visit.units.iter().any(|own| own.id == unit)
}

/// Returns a client that acts for this person in the file's owning unit, which the field `dona` names.
pub(super) fn cluster_of_keeper(visit: &StaffRequest) -> Result<Cluster, Problem> {
    let keeper = visit.call.fields.id("dona")?;
    let unit = visit.units.iter().find(|unit| unit.id == keeper).ok_or_else(Problem::denied)?;
    Ok(visit.acting_in(unit)?)
}

/// One page of a list, newest first.
pub(super) struct List {
    pub(super) files: Vec<FileView>,
    pub(super) are_withdrawn: bool,
    /// The suffix that turns the first page's URL into the next page's. Empty on the last page.
    pub(super) older: String,
}

impl List {
    pub(super) async fn read(visit: &StaffRequest, of: Of) -> Result<Self, Problem> {
        let fields = &visit.call.fields;
        let token = HEXLOWER.decode(fields.get("antes").as_bytes()).map_err(|_| Problem::not_found())?.into();
        let (withdrawn, page) = (fields.has("retirados"), Some(v1::Page { size: PAGE_SIZE, token }));
        let request = v1::ListFilesRequest { read: Some(LOCAL), of: Some(of), withdrawn, newest_first: true, page };
        let list = visit.cluster.list_files(request).await?;
        let older = match HEXLOWER.encode(&list.next_page_token) {
            token if token.is_empty() => token,
            token => format!("&antes={token}{}", if withdrawn { "&retirados=1" } else { "" }),
        };
        let files = list.files.into_iter().map(|file| FileView::of(visit, file)).collect();
        Ok(Self { files, are_withdrawn: withdrawn, older })
    }
}

/// Sends a professional to the chart, which says why it is closed and offers emergency access.
pub(super) fn or_closed_chart(visit: &StaffRequest, answer: Answer) -> Answer {
    match (answer, visit.call.fields.parsed::<Id>("paciente")) {
        (Err(problem), Ok(patient)) if problem.status == StatusCode::FORBIDDEN && visit.is_clinician() => {
            Ok(visit.redirect(&format!("/prontuario?paciente={patient}")).into_response())
        }
        (answer, _) => answer,
    }
}

/// Prefills the fields that let an upload form be submitted twice without storing its files twice.
pub(super) fn suggest_upload(visit: &mut StaffRequest) -> Result<(), Problem> {
    let today = visit.zone.today();
    visit.call.fields.suggest("agora", now_ms());
    visit.call.fields.suggest("data", today);
    visit.call.fields.suggest_new_id()
}

/// The instant that a form's date stands for: when the form was opened, or noon of an earlier day.
pub(super) fn typed_date(visit: &StaffRequest) -> Result<i64, Problem> {
    let (opened_ms, day): (i64, Date) = (visit.call.fields.parsed("agora")?, visit.call.fields.parsed("data")?);
    if day > visit.zone.today() || day.year() < 1900 {
        return Err(Problem::invalid("A data não pode estar no futuro nem antes de 1900."));
    }
    if day == visit.zone.day(opened_ms) { Ok(opened_ms) } else { visit.zone.instant(day, time(12, 0, 0, 0)) }
}

/// Returns the line that confirms the last change, or an empty string if there was none.
pub(super) fn confirmation(visit: &StaffRequest) -> String {
    let fields = &visit.call.fields;
    let count = fields.parsed::<u8>("quantos").unwrap_or(1);
    if visit.call.follows_provisional_change() {
        return if visit.call.sight.is_settled() {
            String::new()
        } else {
            provisional_line(fields.get("feito"), count)
        };
    }
    let line = match (fields.get("feito"), count) {
        ("foto", ..=1) => "Foto guardada em dois locais.",
        ("foto", _) => return format!("{count} fotos guardadas em dois locais."),
        ("documento", ..=1) => "Documento guardado em dois locais.",
        ("documento", _) => return format!("{count} documentos guardados em dois locais."),
        ("termo", _) => "Termo registrado.",
        ("revogar", _) => "Termo revogado.",
        ("retirar", _) => "Retirado do prontuário. O arquivo continua guardado, com o motivo.",
        ("remover", _) => "Documento removido. Ele pode ser restaurado por 30 dias.",
        ("restaurar", _) => "Arquivo restaurado.",
        _ => "",
    };
    line.to_owned()
}

/// Returns the confirmation for provisional files. They are on only one disk, so the person must keep the originals.
fn provisional_line(deed: &str, count: u8) -> String {
    let (saved, advice) = match (deed, count) {
        ("foto", ..=1) => ("Foto salva".to_owned(), "Não a apague do aparelho ainda."),
        ("foto", _) => (format!("{count} fotos salvas"), "Não as apague do aparelho ainda."),
        ("documento", ..=1) => ("Documento salvo".to_owned(), "Guarde o original por enquanto."),
        ("documento", _) => (format!("{count} documentos salvos"), "Guarde os originais por enquanto."),
        ("termo", _) => ("Termo salvo".to_owned(), "Aqui ele já vale."),
        ("revogar", _) => ("Revogação salva".to_owned(), "Nas outras, ela só vale quando a conexão voltar."),
        _ => return String::new(),
    };
    format!("{saved} só nesta unidade, a confirmar. {advice}")
}

/// Withdraws, removes or restores a file, and returns to its list.
pub(super) async fn change(visit: StaffRequest) -> Answer {
    visit.change_in_network(apply(&visit)).await
}

async fn apply(visit: &StaffRequest) -> Result<String, Problem> {
    let fields = &visit.call.fields;
    let (cluster, file_id, action) = (cluster_of_keeper(visit)?, fields.id("id")?, fields.get("acao"));
    let list = match (fields.has("paciente"), fields.get("lista")) {
        (false, _) => "/documentos?".to_owned(),
        (true, "fotos") => format!("/fotos?paciente={}&", fields.parsed::<Id>("paciente")?),
        (true, _) => format!("/documentos?paciente={}&", fields.parsed::<Id>("paciente")?),
    };
    match action {
        "retirar" if fields.has("motivo") => {
            let reason = fields.get("motivo").to_owned();
            cluster.withdraw_file(v1::WithdrawFileRequest { header: None, file_id, reason }).await?
        }
        "remover" => cluster.remove_file(v1::RemoveFileRequest { header: None, file_id }).await?,
        "restaurar" => cluster.restore_file(v1::RestoreFileRequest { header: None, file_id }).await?,
        _ => return Err(Problem::field("motivo")),
    };
    Ok(format!("{list}feito={action}"))
}
