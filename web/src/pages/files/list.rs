//! Code shared by the pages of photographs, documents and consents: file lists, withdrawals, and the confirmation line.

use crate::cluster::service_state::ServiceState;
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::common::time::now_ms;
use crate::pages::shared::words;
use crate::session::staff_request::StaffRequest;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use data_encoding::HEXLOWER;
use jiff::civil::{Date, time};
use plantao_client::images::document_extension;
use plantao_client::services::LOCAL;
use plantao_client::{Cluster, Id};
use plantao_messages::Lang;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{self, MediaType, list_files_request::Of};
use plantao_text::code;

/// Pages are large, because two photographs can be compared only on one page. Thumbnails load when they come into view.
const PAGE_SIZE: u32 = 200;

/// A file as the templates show it.
pub(crate) struct FileView {
    pub(crate) id: String,
    pub(crate) stored: v1::Image,
    pub(crate) kind: String,
    /// The file's date, and who added the file.
    pub(crate) date: String,
    pub(super) sender: String,
    pub(crate) size: String,
    pub(super) may_open: bool,
    pub(super) is_revoked: bool,
    /// Whether the person may withdraw it or, if it is withdrawn, restore it.
    pub(super) may_change: bool,
    /// When, by whom and why; empty for a file in use.
    pub(super) withdrawal: String,
}

impl FileView {
    pub(crate) fn new(req: &StaffRequest, file: v1::File) -> Self {
        let stored = file.stored.unwrap_or_default();
        let is_own_upload = req.has_role(ClientRole::Reception) && stored.sender_id == req.person.id;
        let is_allowed =
            stored.patient_id.is_empty() || req.is_clinician() || (is_own_upload && file.withdrawal.is_none());
        let kind = words::translate_audit_key(&stored.kind);
        let mut kind = kind.chars();
        Self {
            id: id_text(&stored.id),
            kind: kind.next().into_iter().flat_map(char::to_uppercase).chain(kind).collect(),
            date: req.zone.date(stored.taken_ms),
            sender: file.sender_name,
            size: plantao_messages::format_size(Lang::PtBr, stored.bytes),
            may_open: file.closed_code == 0,
            is_revoked: file.closed_code == code::CONSENT_REVOKED,
            may_change: is_allowed && req.works_fully() && !stored.provisional && may_write_in(req, &stored.unit_id),
            withdrawal: file.withdrawal.map(|withdrawal| describe_withdrawal(req, &withdrawal)).unwrap_or_default(),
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

    pub(super) fn replacement_id(&self) -> Option<Id> {
        Id::from_wire(&self.stored.replaced_by_id).ok()
    }

    pub(crate) fn title(&self) -> &str {
        if self.stored.name.is_empty() { &self.kind } else { &self.stored.name }
    }

    /// Returns the URL of the file's picture, or `None` if the file can only be downloaded.
    pub(crate) fn picture_url(&self) -> Option<String> {
        let variant = match self.stored.media_type() {
            MediaType::Document if !matches!(document_extension(&self.stored.name), "jpg" | "jpeg" | "png") => {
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

fn describe_withdrawal(req: &StaffRequest, withdrawal: &v1::FileWithdrawal) -> String {
    let mut line = format!("Em {}", req.zone.date_time(withdrawal.at_ms));
    if !withdrawal.by_name.is_empty() {
        line += &format!(", por {}", withdrawal.by_name);
    }
    if !withdrawal.reason.is_empty() {
        line += &format!(": {}", withdrawal.reason);
    }
    if withdrawal.restorable_until_ms != 0 {
        line += &format!(" · Pode ser restaurado até {}", req.zone.date(withdrawal.restorable_until_ms));
    }
    line
}

/// Returns the unit that will own the files that this person adds.
pub(crate) fn owning_unit(req: &StaffRequest) -> Result<Id, Problem> {
    Id::from_wire(&req.unit.id).map_err(|_| Problem::denied())
}

/// Whether this person may change the files of `unit`. Only the unit that owns a file can change it.
pub(super) fn may_write_in(req: &StaffRequest, unit: &[u8]) -> bool {
    let is_writable =
        matches!(req.http.cluster_view.service_state_in(unit), ServiceState::Works | ServiceState::Provisional);
    is_writable && req.can_write() && req.units.iter().any(|own| own.id == unit)
}

/// Returns a client that acts for this person in the file's owning unit, which the field `dona` names.
pub(super) fn client_in_owning_unit(req: &StaffRequest) -> Result<Cluster, Problem> {
    Ok(req.client_in_unit(req.own_unit(&req.http.fields.id("dona")?).ok_or_else(Problem::denied)?)?)
}

/// One page of a list, newest first.
pub(super) struct FileList {
    pub(crate) files: Vec<FileView>,
    pub(super) are_withdrawn: bool,
    /// The suffix that turns the first page's URL into the next page's. Empty on the last page.
    pub(crate) older: String,
}

impl FileList {
    pub(crate) async fn read(req: &StaffRequest, of: Of) -> Result<Self, Problem> {
        let token = HEXLOWER.decode(req.http.fields.get("antes").as_bytes()).map_err(|_| Problem::not_found())?.into();
        let withdrawn = req.http.fields.has("retirados");
        let page = Some(v1::Page { size: PAGE_SIZE, token });
        let request = v1::ListFilesRequest { read: Some(LOCAL), of: Some(of), withdrawn, newest_first: true, page };
        let list = req.client.list_files(request).await?;
        let older = match HEXLOWER.encode(&list.next_page_token) {
            token if token.is_empty() => token,
            token => format!("&antes={token}{}", if withdrawn { "&retirados=1" } else { "" }),
        };
        let files = list.files.into_iter().map(|file| FileView::new(req, file)).collect();
        Ok(Self { files, are_withdrawn: withdrawn, older })
    }
}

/// Sends a professional to the chart, which says why it is closed and offers emergency access.
pub(super) fn redirect_if_chart_closed(req: &StaffRequest, answer: PageResult) -> PageResult {
    match (answer, req.http.fields.parsed::<Id>("paciente")) {
        (Err(problem), Ok(patient)) if problem.status == StatusCode::FORBIDDEN && req.is_clinician() => {
            Ok(req.redirect(&format!("/prontuario?paciente={patient}")).into_response())
        }
        (answer, _) => answer,
    }
}

/// Prefills the fields that let an upload form be submitted twice without storing its files twice.
pub(super) fn prefill_upload_form(req: &mut StaffRequest) -> Result<(), Problem> {
    req.http.fields.set_if_empty("agora", now_ms());
    req.http.fields.set_if_empty("data", req.zone.today());
    req.http.fields.suggest_new_id()
}

/// The instant that a form's date stands for: when the form was opened, or noon of an earlier day.
pub(super) fn form_date_ms(req: &StaffRequest) -> Result<i64, Problem> {
    let (opened_ms, day): (i64, Date) = (req.http.fields.parsed("agora")?, req.http.fields.parsed("data")?);
    refuse_if(day > req.zone.today() || day.year() < 1900, "A data não pode estar no futuro nem antes de 1900.")?;
    if day == req.zone.day(opened_ms) { Ok(opened_ms) } else { req.zone.to_instant_ms(day, time(12, 0, 0, 0)) }
}

/// Returns the line that confirms the last change, or an empty string if there was none.
pub(super) fn confirmation(req: &StaffRequest) -> String {
    let fields = &req.http.fields;
    let count = fields.parsed::<u8>("quantos").unwrap_or(1);
    if req.http.follows_provisional_change() {
        let is_settled = req.http.cluster_view.is_outbox_settled();
        return if is_settled { String::new() } else { provisional_confirmation(fields.get("feito"), count) };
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
fn provisional_confirmation(action: &str, count: u8) -> String {
    let (saved, advice) = match (action, count) {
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
pub(crate) async fn change_file(req: StaffRequest) -> PageResult {
    req.run_majority_change(apply_file_change(&req)).await
}

async fn apply_file_change(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let client = client_in_owning_unit(req)?;
    let file_id = fields.id("id")?;
    let action = fields.get("acao");
    let list = match (fields.has("paciente"), fields.get("lista")) {
        (false, _) => "/documentos?".to_owned(),
        (true, "fotos") => format!("/fotos?paciente={}&", fields.parsed::<Id>("paciente")?),
        (true, _) => format!("/documentos?paciente={}&", fields.parsed::<Id>("paciente")?),
    };
    match action {
        "retirar" if fields.has("motivo") => {
            let reason = fields.get("motivo").to_owned();
            client.withdraw_file(v1::WithdrawFileRequest { header: None, file_id, reason }).await?
        }
        "remover" => client.remove_file(v1::RemoveFileRequest { header: None, file_id }).await?,
        "restaurar" => client.restore_file(v1::RestoreFileRequest { header: None, file_id }).await?,
        _ => return Err(Problem::bad_field("motivo")),
    };
    Ok(format!("{list}feito={action}"))
}
