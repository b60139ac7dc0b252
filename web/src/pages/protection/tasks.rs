//! The list of `plantao todo`, worded for a manager. This module does no I/O.

use crate::standing::Standing;
use plantao_proto::public::v1::{self, ProtectionUrgency as Urgency};
use plantao_text::warnings::tasks::{AS_LISTED, CALL_IT, TELL_IT};
use plantao_text::warnings::{HUB_LOST, Kind};

/// A button's caption and URL.
pub(super) type Button = (&'static str, &'static str);
/// A task's title and next step. [`AS_LISTED`] reuses the title from `plantao todo`, where that is already plain.
type Words = (&'static str, &'static str);

#[derive(Default)]
pub(super) struct Tasks {
    /// The open tasks, most urgent first.
    pub(super) open: Vec<Task>,
    /// The risks that are known and accepted.
    pub(super) risks: Vec<Task>,
}

pub(super) struct Task {
    pub(super) tone: &'static str,
    pub(super) urgency: String,
    pub(super) title: String,
    pub(super) nodes: Vec<String>,
    pub(super) step: String,
    pub(super) button: Option<Button>,
}

impl Tasks {
    /// Items that the manager could not tell apart become one task.
    pub(super) fn of(report: &v1::GetProtectionResponse, standing: Standing) -> Self {
        let mut tasks = Self::default();
        for item in &report.todo {
            let is_risk = matches!(item.urgency(), Urgency::Risk | Urgency::Accepted);
            let (list, task) = (if is_risk { &mut tasks.risks } else { &mut tasks.open }, Task::of(item));
            let task = if standing == Standing::Provisional { task.without_internet(item) } else { task };
            match list.iter_mut().find(|known| (&known.title, &known.step) == (&task.title, &task.step)) {
                Some(known) => {
                    known.nodes.extend(task.nodes);
                    known.nodes.sort();
                    known.nodes.dedup();
                }
                None => list.push(task),
            }
        }
        tasks
    }
}

impl Task {
    fn of(item: &v1::ProtectionLine) -> Self {
        let declared = Kind::of_code(item.code).task;
        let (title, step) = if item.code == 0 { of_id(&item.id) } else { (declared.title, declared.step) };
        let (tone, step) = match item.urgency() {
            Urgency::Stopped => ("bad", CALL_IT.to_owned()),
            Urgency::Today | Urgency::Unspecified => ("warn", step.to_owned()),
            Urgency::Soon => ("booked", step.to_owned()),
            Urgency::Risk => ("mute", "Combine com a TI se vale a pena resolver.".to_owned()),
            Urgency::Accepted => ("mute", format!("Motivo: {}", item.detail)),
        };
        let (title, nodes) = if title == AS_LISTED {
            (item.answer.replace("este nó", "este computador"), Vec::new())
        } else {
            (title.to_owned(), item.nodes.clone())
        };
        Self {
            tone,
            urgency: item.topic.clone(),
            title,
            nodes,
            step,
            button: declared.button.or_else(|| button(&item.id)),
        }
    }

    /// Rewords a task for a unit that is cut off: staff keep working, and the fault is most likely in this unit's internet link.
    fn without_internet(self, item: &v1::ProtectionLine) -> Self {
        if item.id == "no-majority" || item.code == HUB_LOST.code {
            let step = "Confira a internet desta unidade e ligue para a TI. A equipe continua, em modo provisório.";
            Self { step: step.into(), ..self }
        } else if item.id.starts_with("silent-") {
            Self {
                step: "Se a internet daqui funciona, confira a energia e a internet de lá.".into(),
                button: None,
                ..self
            }
        } else {
            self
        }
    }
}

fn button(id: &str) -> Option<Button> {
    Some(match id.split('-').next()? {
        "emergencies" => ("Ler os motivos", "/pessoas"),
        "reviews" | "readmission" => ("Revisar os acessos", "/pessoas"),
        "backup" => ("Ver como", "/ajuda/equipe/disco-de-backup.html"),
        "silent" => ("Ver o que fazer", "/ajuda/equipe/computador-parou.html"),
        "browser" => ("Ver os navegadores", "#door"),
        _ => return None,
    })
}

fn of_id(id: &str) -> Words {
    match id.split_once('-').unwrap_or((id, "")) {
        ("no", "majority") => ("Este computador perdeu o contato com a maior parte da rede", CALL_IT),
        ("no", "unit") => ("Nenhuma unidade consegue abrir os dados dos pacientes", CALL_IT),
        ("paused", _) => {
            ("A TI suspendeu a troca automática entre os computadores", "Pergunte se o serviço já terminou.")
        }
        ("silent", _) => (AS_LISTED, "Confira a energia e a internet de lá, e avise a TI."),
        ("claim", _) => (AS_LISTED, TELL_IT),
        ("browser", _) => (AS_LISTED, "Peça à TI para prepará-lo, ou diga que ele não faz falta."),
        ("incomplete", _) => {
            ("Falta a resposta de um computador, e esta lista pode estar incompleta", "Confira de novo em um minuto.")
        }
        ("voters", _) => ("Se um computador parar, nenhum outro assume", "Peça à TI uma rede de três computadores."),
        ("restart" | "upgrade", _) => ("Falta concluir uma atualização do Plantão", TELL_IT),
        ("copies", _) => ("Nem tudo tem três cópias conferidas", TELL_IT),
        ("units", _) => ("Falta cadastrar as unidades", TELL_IT),
        ("mail", _) => (AS_LISTED, "Dê à TI os endereços que devem ser avisados."),
        ("backup", _) => ("Falta um backup desconectado da rede", "Peça à TI para preparar um disco de backup."),
        ("drill", _) => ("Falta um simulado de recuperação recente e dentro da meta", "Peça um à TI."),
        ("deadline" | "even" | "moved" | "retired" | "runbooks", _) => (AS_LISTED, TELL_IT),
        ("worn", _) => ("Um disco de backup está falhando", "Peça um disco novo à TI."),
        ("trial", _) => ("Um backup ainda não foi restaurado em teste", TELL_IT),
        ("certificates" | "roots" | "d08", _) => ("Há certificados a renovar", TELL_IT),
        ("reviews", _) => (AS_LISTED, "Mantenha ou encerre cada acesso."),
        ("emergencies", _) => (AS_LISTED, "Confira se cada motivo justifica o acesso."),
        ("computer", _) => {
            ("Um computador da clínica está sem fazer backup", "Veja qual no fim desta página, e avise a TI.")
        }
        ("stick" | "other" | "paper", _) => {
            ("Faltam passos da troca de chaves", "Guarde a chave de recuperação antiga até a TI terminar.")
        }
        ("removed", _) => (
            "Um computador que saiu da rede ainda pode abrir os dados",
            "Se ele foi furtado, a TI precisa trocar as chaves. Se foi destruído, diga isso a ela.",
        ),
        ("door", _) => ("Se o computador de uma unidade parar, a equipe dela não continua", TELL_IT),
        ("unlocked", _) => (AS_LISTED, "Peça à TI para trancá-lo."),
        ("key", _) => ("Um ex-operador pode ter a chave de um programa", TELL_IT),
        ("program", "secrets") => (AS_LISTED, "Gere um novo segredo para cada um em Pessoas, Programas."),
        ("manager", _) => (AS_LISTED, "Se ninguém pediu isso, ligue para a TI e avise o encarregado de dados."),
        ("real", _) => ("Os avisos por e-mail estão retidos desde a restauração", TELL_IT),
        ("readmission", _) => (AS_LISTED, "Confirme quem ainda trabalha na clínica."),
        ("router", _) => (AS_LISTED, TELL_IT),
        ("new", _) => ("Faltam certificados novos depois da restauração", TELL_IT),
        ("former", _) => ("A restauração pode ter trazido de volta chaves antigas", TELL_IT),
        ("cancelled", _) => (AS_LISTED, "Avise o encarregado de dados, que precisa pedi-la de novo."),
        ("erasure", _) => ("Uma cópia antiga ainda tem dados de pacientes eliminados", "Peça à TI para limpá-la."),
        ("d01", _) => ("O relógio de um computador está errado", TELL_IT),
        ("d02" | "d03", _) => ("O disco de um computador está ficando cheio", TELL_IT),
        ("d04" | "d05" | "d06", _) => ("O disco de um computador é lento, inadequado ou tem defeito", TELL_IT),
        ("d10" | "d28", _) => ("Os computadores podem ter dificuldade para se conectar entre si", TELL_IT),
        ("d12", _) => ("A conexão entre as unidades depende de um só computador", TELL_IT),
        ("d15" | "d23", _) => ("As chaves de um computador não estão bem guardadas", TELL_IT),
        ("d16", _) => ("As cópias podem não estar em discos diferentes", TELL_IT),
        ("d25", _) => ("O disco de um computador não é criptografado por inteiro", TELL_IT),
        ("d27", _) => ("O trabalho sem internet não está garantido", TELL_IT),
        _ => ("Um computador precisa de manutenção", TELL_IT),
    }
}
