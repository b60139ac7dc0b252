//! Phases, decisions and scopes of an incident in words.

use crate::common::fields::id_text;
use crate::common::time::Zone;
use crate::pages::privacy::words::pluralize;
use axum::body::Bytes;
use plantao_proto::public::v1::incident_entry::Step;
use plantao_proto::public::v1::{self, IncidentDecision, IncidentPhase};

pub(super) const PHASES: [IncidentPhase; 6] = [
    IncidentPhase::Identification,
    IncidentPhase::Assessment,
    IncidentPhase::Containment,
    IncidentPhase::Eradication,
    IncidentPhase::Recovery,
    IncidentPhase::Communication,
];

/// One entry of the incident's file.
pub(super) struct EntryRow<'a> {
    pub(super) title: &'static str,
    /// "22/12/2026 18:05 · Denise Alves"
    pub(super) origin: String,
    /// The value that the entry has set. Empty for a note.
    pub(super) value: String,
    pub(super) text: &'a str,
}

pub(super) const fn phase_label(phase: IncidentPhase) -> &'static str {
    match phase {
        IncidentPhase::Unspecified | IncidentPhase::Identification => "Identificação",
        IncidentPhase::Assessment => "Avaliação",
        IncidentPhase::Containment => "Contenção",
        IncidentPhase::Eradication => "Erradicação",
        IncidentPhase::Recovery => "Recuperação",
        IncidentPhase::Communication => "Comunicação",
    }
}

pub(super) const fn incident_stage_hint(phase: IncidentPhase) -> &'static str {
    match phase {
        IncidentPhase::Unspecified | IncidentPhase::Identification => "entender o caso",
        IncidentPhase::Assessment => "riscos e danos",
        IncidentPhase::Containment => "limitar o dano",
        IncidentPhase::Eradication => "remover a causa",
        IncidentPhase::Recovery => "voltar ao normal",
        IncidentPhase::Communication => "texto dos avisos",
    }
}

/// Names the information that the incident's file lacks without a note in this phase.
pub(super) const fn missing_note_description(phase: IncidentPhase) -> &'static str {
    match phase {
        IncidentPhase::Unspecified | IncidentPhase::Identification => "As circunstâncias e os tipos de dados atingidos",
        IncidentPhase::Assessment => "A avaliação do risco e dos possíveis danos",
        IncidentPhase::Containment | IncidentPhase::Eradication | IncidentPhase::Recovery => "As medidas tomadas",
        IncidentPhase::Communication => "A forma e o texto das comunicações enviadas",
    }
}

pub(super) const fn decision_label(decision: IncidentDecision) -> &'static str {
    match decision {
        IncidentDecision::AuthorityTold => "A ANPD recebeu a comunicação completa",
        IncidentDecision::AuthorityToldInPart => "A ANPD recebeu uma comunicação preliminar",
        IncidentDecision::SupplementSent => "A ANPD recebeu o complemento",
        IncidentDecision::PatientsTold => "Os pacientes foram avisados",
        IncidentDecision::DeclarationSent => "A ANPD recebeu a declaração do aviso aos pacientes",
        IncidentDecision::NoNotice => "Não há risco relevante, e ninguém será comunicado",
        IncidentDecision::Closed => "Encerramento",
        IncidentDecision::Unspecified => "Outra decisão",
    }
}

pub(super) fn describe_scope(zone: &Zone, actors: &[v1::KnownActor], scope: &v1::IncidentScope) -> String {
    let last = zone.date_time(scope.to_ms - 1);
    if !scope.lost_place.is_empty() {
        let lost = "As chaves do computador ou a chave de recuperação podem ter ido junto";
        let keys = if scope.keys_lost { lost } else { "As chaves não foram junto" };
        return format!("Os pacientes cadastrados até {last}, pela perda de “{}”. {keys}.", scope.lost_place);
    }
    let actor = |id: &[u8]| actors.iter().find(|actor| actor.id == id);
    let name = |id: &Bytes| actor(id).map_or_else(|| format!("código {}", id_text(id)), |actor| actor.name.clone());
    let names: Vec<String> = scope.actor_ids.iter().map(name).collect();
    format!("Os pacientes vistos ou alterados por {}, de {} a {last}.", names.join(", "), zone.date_time(scope.from_ms))
}

pub(super) fn entry_row<'a>(zone: &Zone, actors: &[v1::KnownActor], entry: &'a v1::IncidentEntry) -> EntryRow<'a> {
    let (title, value) = match &entry.step {
        Some(Step::Phase(number)) => (phase_label(IncidentPhase::try_from(*number).unwrap_or_default()), String::new()),
        Some(Step::Decision(number)) => {
            let done =
                if entry.done_ms == 0 { String::new() } else { format!("Em {}.", zone.date_time(entry.done_ms)) };
            (decision_label(IncidentDecision::try_from(*number).unwrap_or_default()), done)
        }
        Some(Step::Scope(set)) => {
            let patients = pluralize(entry.affected.unwrap_or_default().patients as usize, "paciente", "pacientes");
            ("Alcance definido", format!("{} Total: {patients}.", describe_scope(zone, actors, set)))
        }
        Some(Step::KnownMs(ms)) => ("Data corrigida", format!("A clínica soube em {}.", zone.date_time(*ms))),
        None => ("Anotação", String::new()),
    };
    EntryRow { title, origin: format!("{} · {}", zone.date_time(entry.at_ms), entry.by), value, text: &entry.text }
}
