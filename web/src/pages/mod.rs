//! One module for each page. `GET` shows and `POST` changes; a handler that takes a `StaffRequest` needs a person.

mod agenda;
mod agenda_view;
mod blocks;
mod booking;
mod changes;
mod chart;
mod chart_cards;
mod chart_top;
mod claims;
mod consents;
mod death;
mod directory;
mod documents;
mod duplicates;
mod extension;
mod files;
mod finish;
mod grid;
mod held;
mod history;
pub(crate) mod images;
mod import;
mod invitation;
mod merge;
mod notes;
mod occupancy;
mod odd_day;
mod other_data;
mod password;
mod patient_header;
mod patient_list;
mod patient_visits;
mod patients;
mod pending;
mod people;
mod photos;
mod places;
mod privacy;
mod programs;
mod protection;
mod record;
mod registration;
mod routing;
mod separation;
mod sign_in;
mod silent_units;
mod status;
mod trail;
mod trust;
mod undo;
mod undo_day;
mod unit;
mod viewer;
pub(crate) mod words;

pub(crate) use sign_in::remember_sessions;

use crate::App;
use axum::Router;
use axum::routing::MethodRouter;
use routing::{get, get_post, post};
use std::sync::Arc;

const SUPPORT: &str = concat!(include_str!("../../assets/needs.js"), include_str!("../../assets/support.js"));

/// Returns the routes without personal data, which are also served over plain HTTP.
pub(crate) fn public() -> Router<Arc<App>> {
    Router::new()
        .route("/", get(status::show))
        .route("/pulso", get(status::pulse))
        .route("/raiz.crt", get(status::root))
        .route("/style.css", asset("text/css; charset=utf-8", include_str!("../../assets/style.css")))
        .route("/agenda.css", asset("text/css; charset=utf-8", include_str!("../../assets/agenda.css")))
        .route("/live.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/live.js")))
        .route("/support.js", asset("text/javascript; charset=utf-8", SUPPORT))
        .route("/banner.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/banner.js")))
        .route("/silence.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/silence.js")))
        .route("/patient.css", asset("text/css; charset=utf-8", include_str!("../../assets/patient.css")))
        .route("/drafts.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/drafts.js")))
        .route("/certificado", get(trust::show))
        .route("/raiz.cer", get(trust::root_for_iphone))
        .route("/files.css", asset("text/css; charset=utf-8", include_str!("../../assets/files.css")))
        .route("/pending.css", asset("text/css; charset=utf-8", include_str!("../../assets/pending.css")))
        .route("/import.css", asset("text/css; charset=utf-8", include_str!("../../assets/import.css")))
        .route("/protection.css", asset("text/css; charset=utf-8", include_str!("../../assets/protection.css")))
        .route("/privacy.css", asset("text/css; charset=utf-8", include_str!("../../assets/privacy.css")))
        .route("/upload.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/upload.js")))
        .route("/disk.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/disk.js")))
        .route("/tab.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/tab.js")))
        .route("/unsaved.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/unsaved.js")))
        .route("/held.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/held.js")))
        .route("/camera.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/camera.js")))
        .route("/search.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/search.js")))
        .route("/keys.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/keys.js")))
        .route("/panel.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/panel.js")))
        .route("/viewer.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/viewer.js")))
        .route("/icon.svg", asset("image/svg+xml", include_str!("../../assets/icon.svg")))
        .merge(crate::help::routes::<Arc<App>>())
}

pub(crate) fn all() -> Router<Arc<App>> {
    public()
        .route("/entrar", get_post(sign_in::form, sign_in::enter))
        .route("/inicio", get(sign_in::home))
        .route("/trocar", post(sign_in::lock))
        .route("/sair", post(sign_in::leave))
        .route("/prorrogar", get_post(extension::form, extension::save))
        .route("/senha", get_post(password::form, password::save))
        .route("/presenca", get(status::pulse_of_person))
        .route("/convite/{token}", get_post(invitation::form, invitation::accept))
        .route("/agenda", get_post(agenda::show, routing::uncancellable(agenda::take_back)))
        .route("/agendamento/cancelar", get_post(booking::cancel::form, routing::uncancellable(booking::cancel::save)))
        .route("/agendamento", get_post(booking::form, routing::uncancellable(booking::save)))
        .route("/bloqueio", get_post(blocks::form, routing::uncancellable(blocks::save)))
        .route("/desfazer", get_post(undo_day::plan, undo_day::apply))
        .route("/mudancas", get(changes::show))
        .route("/pendencias", get(pending::list))
        .route("/pendencia", get_post(pending::show, pending::resolve))
        .route("/pacientes", get_post(patients::search, patients::search))
        .route("/paciente", get_post(registration::form, registration::save))
        .route("/parecidos", get_post(duplicates::show, duplicates::decide))
        .route("/juntar", get_post(merge::show, merge::save))
        .route("/prontuario", get_post(chart::show, chart::save))
        .route("/prontuario/retido", post(held::decide))
        .route("/prontuario/coluna", post(other_data::decide))
        .route("/registro", get_post(record::show, record::save))
        .route("/registro/arquivo", get(record::file))
        .route("/fotos", get_post(photos::show, photos::add))
        .route("/foto", get(viewer::show))
        .route("/imagem", get(images::send))
        .route("/documentos", get_post(documents::show, documents::add))
        .route("/documento", get(viewer::show))
        .route("/arquivo", get_post(images::download, files::change))
        .route("/termos/arquivo", get(consents::inline_term))
        .route("/termos", get_post(consents::show, consents::add))
        .route("/revogar", post(consents::revoke))
        .route("/importar", get_post(import::show, import::receive))
        .route("/importar/aprovar", post(import::tasks::approve))
        .route("/importar/desfazer", get_post(import::undo::show, import::undo::apply))
        .route("/importacao", get_post(import::job::show, import::job::act))
        .route("/importacao.csv", get(import::job::download))
        .route("/protecao", get_post(protection::show, protection::save))
        .route("/pessoas", get_post(people::list, people::change))
        .route("/programas", get_post(programs::list, programs::change))
        .route("/pessoa", get_post(people::person::form, people::person::save))
        .route("/unidade", get_post(unit::show, unit::change))
        .route("/acessos", get(trail::show))
        .route("/acessos.csv", get(trail::export))
        .merge(privacy::routes())
}

pub(crate) fn asset<S: Clone + Send + Sync + 'static>(media_type: &'static str, text: &'static str) -> MethodRouter<S> {
    axum::routing::get(move || async move { ([("content-type", media_type)], text) })
}
