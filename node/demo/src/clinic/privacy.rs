//! Creates finished and open tasks for the data protection officer of the invented clinic.

use super::agenda::patient_id;
use anyhow::{Context as _, ensure};
use futures_util::future::join_all;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_net::time::unix_ms;
use plantao_proto::public::v1::{self, DataClass, IncidentPhase, declare_country_request::Place, incident_entry::Step};
use plantao_text::Phrase;
use std::time::SystemTime;

const DAY_MS: i64 = 86_400_000;
/// This many refused reads are just enough to raise an alert.
const REFUSED_READS: usize = 22;
const HEALTH_CARE_BASIS: &str = "Tutela da saúde (LGPD, art. 11, II, f)";
const LEGAL_DUTY_BASIS: &str = "Obrigação legal (LGPD, art. 11, II, a)";
const CLASSES: [(DataClass, &str, &str); 8] = [
    (DataClass::Patients, "Identificar e contatar os pacientes", HEALTH_CARE_BASIS),
    (DataClass::Bookings, "Organizar os atendimentos", HEALTH_CARE_BASIS),
    (DataClass::Records, "Registrar o tratamento", HEALTH_CARE_BASIS),
    (DataClass::Files, "Acompanhar os resultados", "Consentimento (LGPD, art. 11, I)"),
    (DataClass::Consents, "Provar o que foi autorizado", LEGAL_DUTY_BASIS),
    (DataClass::Staff, "Controlar o acesso", "Contrato (LGPD, art. 7º, V)"),
    (DataClass::Trail, "Saber quem viu o quê", LEGAL_DUTY_BASIS),
    (DataClass::Backups, "Recuperar os dados", LEGAL_DUTY_BASIS),
];

/// Creates the officer's data, unless an earlier start did. `curious` lacks the officer's rights, and its refused reads raise an
/// alert.
pub(crate) async fn create_sample_dpo_data(officer: &Cluster, curious: &Cluster) -> anyhow::Result<()> {
    let read = Some(LINEARIZABLE);
    let now_ms = unix_ms(SystemTime::now());
    let review = officer.get_access_review(v1::GetAccessReviewRequest { read, number: 0 }).await?;
    if !review.reviews.is_empty() {
        return Ok(());
    }
    officer.set_statement(v1::SetStatementRequest { header: None, statement: Some(sample_statement()) }).await?;
    let places = officer.get_residency(v1::GetResidencyRequest { read }).await?.places;
    for node in places.iter().filter(|one| one.node_id != 0) {
        let place = Some(Place::NodeId(node.node_id));
        officer.declare_country(v1::DeclareCountryRequest { header: None, place, country: "BR".into() }).await?;
    }
    let id = Id::random()?.to_wire();
    let remarks = "Todos os acessos são necessários.".to_owned();
    officer.sign_access_review(v1::SignAccessReviewRequest { header: None, id, remarks }).await?;
    let clinician = review.actors.into_iter().find(|one| one.login == "helena");
    let copy = v1::OpenCopyRequestRequest {
        header: None,
        id: Id::random()?.to_wire(),
        patient_id: patient_id("bianca").to_wire(),
        clinician_id: clinician.context(Phrase("server-clinician-missing"))?.id,
        received_ms: now_ms - 4 * DAY_MS,
    };
    officer.open_copy_request(copy).await?;
    let attempts = join_all((0..REFUSED_READS).map(|_| curious.get_desk(v1::GetDeskRequest { read }))).await;
    ensure!(attempts.iter().all(Result::is_err), "reception has opened the officer's desk");
    add_practice_incident(officer, now_ms).await
}

fn sample_statement() -> v1::Statement {
    let class = |(class, purpose, legal_basis): (DataClass, &str, &str)| v1::ClassStatement {
        class: class.into(),
        purpose: purpose.into(),
        legal_basis: legal_basis.into(),
        owner: "Sônia Campos".into(),
    };
    v1::Statement {
        controller: "Clínica Exemplo Ltda.".into(),
        officer: "Denise Alves, privacidade@clinica.example".into(),
        processors: "Nenhum".into(),
        classes: CLASSES.map(class).into(),
    }
}

/// Records a practice incident, and leaves its notices for the visitor to write.
async fn add_practice_incident(officer: &Cluster, now_ms: i64) -> anyhow::Result<()> {
    let id = Id::random()?.to_wire();
    let title = "Furto do disco de backup".to_owned();
    let request = v1::OpenIncidentRequest { id, title, practice: true, ..Default::default() };
    let number = officer.open_incident(request).await?.version;
    let scope = v1::IncidentScope { lost_place: "disco de backup".into(), to_ms: now_ms, ..Default::default() };
    for (step, text) in [
        (Step::Phase(IncidentPhase::Identification.into()), "O disco sumiu do armário do gestor."),
        (Step::Scope(scope), ""),
        (Step::Phase(IncidentPhase::Containment.into()), "A TI conferiu que a chave de recuperação continua lacrada."),
    ] {
        let entry = Some(v1::IncidentEntry { step: Some(step), text: text.into(), ..Default::default() });
        let request = v1::AddIncidentEntryRequest { header: None, id: Id::random()?.to_wire(), number, entry };
        officer.add_incident_entry(request).await?;
    }
    Ok(())
}
