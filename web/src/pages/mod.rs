//! One module for each page. `GET` shows and `POST` changes; a handler that takes a `StaffRequest` needs a person.

mod account;
mod agenda;
mod audit_trail;
mod chart;
pub(crate) mod files;
mod import;
mod management;
mod patients;
mod privacy;
mod protection;
mod public;
pub(crate) mod shared;

pub(crate) use account::sign_in::session_list_cookie;

use crate::App;
use agenda::{booking, calendar};
use axum::Router;
use axum::routing::MethodRouter;
use shared::routing::{get, get_post, post, uncancellable};
use std::sync::Arc;

const SUPPORT_SCRIPT: &str = concat!(include_str!("../../assets/needs.js"), include_str!("../../assets/support.js"));

const STYLE: &str = "text/css; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// Serves files of `web/assets` under their own names.
macro_rules! asset_routes {
    ($media_type:expr, $($name:literal),+) => {
        Router::new()$(.route(concat!("/", $name), asset($media_type, include_str!(concat!("../../assets/", $name)))))+
    };
}

/// Returns the routes without personal data, which are also served over plain HTTP.
pub(crate) fn public_routes() -> Router<Arc<App>> {
    Router::new()
        .route("/", get(public::status::show))
        .route("/pulso", get(public::status::heartbeat))
        .route("/raiz.crt", get(public::status::download_root_certificate))
        .route("/support.js", asset(SCRIPT, SUPPORT_SCRIPT))
        .route("/certificado", get(public::root_certificate::show))
        .route("/raiz.cer", get(public::root_certificate::serve_iphone_root_certificate))
        .route("/icon.svg", asset("image/svg+xml", include_str!("../../assets/icon.svg")))
        .merge(asset_routes!(STYLE, "style.css", "agenda.css", "patient.css", "files.css", "pending.css"))
        .merge(asset_routes!(STYLE, "import.css", "protection.css", "privacy.css"))
        .merge(asset_routes!(SCRIPT, "live.js", "banner.js", "silence.js", "drafts.js", "upload.js", "disk.js"))
        .merge(asset_routes!(SCRIPT, "tab.js", "unsaved.js", "held.js", "camera.js", "search.js", "keys.js"))
        .merge(asset_routes!(SCRIPT, "panel.js", "viewer.js"))
        .merge(crate::help::routes::<Arc<App>>())
}

pub(crate) fn all_routes() -> Router<Arc<App>> {
    public_routes()
        .route("/entrar", get_post(account::sign_in::form, account::sign_in::sign_in))
        .route("/inicio", get(account::sign_in::redirect_home))
        .route("/trocar", post(account::sign_in::lock_session))
        .route("/sair", post(account::sign_in::sign_out))
        .route("/prorrogar", get_post(public::extension::form, public::extension::save))
        .route("/senha", get_post(account::password::form, account::password::save))
        .route("/presenca", get(public::status::answer_signed_in_heartbeat))
        .route("/convite/{token}", get_post(account::invitation::show_form, account::invitation::accept_invitation))
        .route("/agenda", get_post(calendar::show, uncancellable(calendar::undo_last_change)))
        .route("/agendamento/cancelar", get_post(booking::cancel::form, uncancellable(booking::cancel::save)))
        .route("/agendamento", get_post(booking::form, uncancellable(booking::save)))
        .route("/bloqueio", get_post(agenda::blocks::form, uncancellable(agenda::blocks::save)))
        .route("/desfazer", get_post(agenda::undo_day::plan, agenda::undo_day::apply))
        .route("/mudancas", get(agenda::changes::show))
        .route("/pendencias", get(agenda::pending::list))
        .route("/pendencia", get_post(agenda::pending::show, agenda::pending::resolve_item))
        .route("/pacientes", get_post(shared::patients::search, shared::patients::search))
        .route("/paciente", get_post(patients::registration::form, patients::registration::save))
        .route("/parecidos", get_post(patients::duplicates::show, patients::duplicates::declare_distinct))
        .route("/juntar", get_post(patients::merge::show, patients::merge::save))
        .route("/prontuario", get_post(chart::overview::show, chart::overview::save))
        .route("/prontuario/retido", post(chart::decisions::decide_held_item))
        .route("/prontuario/coluna", post(chart::decisions::review_imported_column))
        .route("/registro", get_post(chart::record::show, chart::record::save))
        .route("/registro/arquivo", get(chart::record::download_attachment))
        .route("/fotos", get_post(files::photos::show, files::photos::add))
        .route("/foto", get(files::viewer::show))
        .route("/imagem", get(files::download::serve_image))
        .route("/documentos", get_post(files::documents::show, files::documents::add))
        .route("/documento", get(files::viewer::show))
        .route("/arquivo", get_post(files::download::download, files::list::change_file))
        .route("/termos/arquivo", get(files::consents::inline_consent_form))
        .route("/termos", get_post(files::consents::show, files::consents::add))
        .route("/revogar", post(files::consents::revoke))
        .route("/importar", get_post(import::show, import::receive_upload))
        .route("/importar/aprovar", post(import::tasks::approve_held_records))
        .route("/importar/desfazer", get_post(import::undo::show, import::undo::apply))
        .route("/importacao", get_post(import::job::show, import::job::submit))
        .route("/importacao.csv", get(import::job::download_refused_rows))
        .route("/protecao", get_post(protection::show, protection::save))
        .route("/pessoas", get_post(management::people::list, management::people::change))
        .route("/programas", get_post(management::programs::list, management::programs::change))
        .route("/pessoa", get_post(management::people::person::form, management::people::person::save))
        .route("/unidade", get_post(management::unit::show, management::unit::change))
        .route("/acessos", get(audit_trail::show))
        .route("/acessos.csv", get(audit_trail::export_csv))
        .merge(privacy::routes())
}

pub(crate) fn asset<S: Clone + Send + Sync + 'static>(media_type: &'static str, text: &'static str) -> MethodRouter<S> {
    axum::routing::get(move || async move { ([("content-type", media_type)], text) })
}
