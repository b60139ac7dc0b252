//! One module for each page. `GET` shows and `POST` changes; a handler that takes a `Visit` needs a person.

mod agenda;
mod agenda_view;
mod blocks;
mod booking;
mod changes;
mod chart;
mod chart_cards;
mod consents;
mod directory;
mod documents;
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

pub(crate) use sign_in::remember_session;

use crate::App;
use axum::Router;
use axum::routing::{MethodRouter, get, post};
use std::sync::Arc;

/// Without personal data, and so also by plain HTTP.
pub(crate) fn public() -> Router<Arc<App>> {
    Router::new()
        .route("/", get(status::show))
        .route("/pulso", get(status::pulse))
        .route("/raiz.crt", get(status::root))
        .route("/style.css", asset("text/css; charset=utf-8", include_str!("../../assets/style.css")))
        .route("/agenda.css", asset("text/css; charset=utf-8", include_str!("../../assets/agenda.css")))
        .route("/live.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/live.js")))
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
        .route("/tab.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/tab.js")))
        .route("/unsaved.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/unsaved.js")))
        .route("/held.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/held.js")))
        .route("/camera.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/camera.js")))
        .route("/search.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/search.js")))
        .route("/panel.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/panel.js")))
        .route("/viewer.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/viewer.js")))
        .route("/icon.svg", asset("image/svg+xml", include_str!("../../assets/icon.svg")))
        .merge(crate::help::routes::<Arc<App>>())
}

pub(crate) fn all() -> Router<Arc<App>> {
    public()
        .route("/entrar", get(sign_in::form).post(sign_in::enter))
        .route("/inicio", get(sign_in::home))
        .route("/trocar", post(sign_in::lock))
        .route("/sair", post(sign_in::leave))
        .route("/senha", get(password::form).post(password::save))
        .route("/presenca", get(status::pulse_of_person))
        .route("/convite/{token}", get(invitation::form).post(invitation::accept))
        .route("/agenda", get(agenda::show).post(agenda::take_back))
        .route("/agendamento", get(booking::form).post(booking::save))
        .route("/bloqueio", get(blocks::form).post(blocks::save))
        .route("/desfazer", get(undo_day::plan).post(undo_day::apply))
        .route("/mudancas", get(changes::show))
        .route("/pendencias", get(pending::list))
        .route("/pendencia", get(pending::show).post(pending::resolve))
        .route("/pacientes", get(patients::search).post(patients::search))
        .route("/paciente", get(registration::form).post(registration::save))
        .route("/juntar", get(merge::show).post(merge::save))
        .route("/prontuario", get(chart::show).post(chart::save))
        .route("/prontuario/retido", post(held::decide))
        .route("/prontuario/coluna", post(other_data::decide))
        .route("/registro", get(record::show).post(record::save))
        .route("/registro/arquivo", get(record::file))
        .route("/fotos", get(photos::show).post(photos::add))
        .route("/foto", get(viewer::show))
        .route("/imagem", get(images::send))
        .route("/documentos", get(documents::show).post(documents::add))
        .route("/documento", get(viewer::show))
        .route("/arquivo", get(images::download).post(files::change))
        .route("/termos", get(consents::show).post(consents::add))
        .route("/revogar", post(consents::revoke))
        .route("/importar", get(import::show).post(import::receive))
        .route("/importar/aprovar", post(import::tasks::approve))
        .route("/importar/desfazer", get(import::undo::show).post(import::undo::apply))
        .route("/importacao", get(import::job::show).post(import::job::act))
        .route("/importacao.csv", get(import::job::download))
        .route("/protecao", get(protection::show).post(protection::save))
        .route("/pessoas", get(people::list).post(people::change))
        .route("/programas", get(programs::list).post(programs::change))
        .route("/pessoa", get(people::person::form).post(people::person::save))
        .route("/unidade", get(unit::show).post(unit::change))
        .route("/acessos", get(trail::show))
        .route("/acessos.csv", get(trail::export))
        .merge(privacy::routes())
}

pub(crate) fn asset<S: Clone + Send + Sync + 'static>(media_type: &'static str, text: &'static str) -> MethodRouter<S> {
    get(move || async move { ([("content-type", media_type)], text) })
}
