//! The list of `plantao todo` in the manager's words. Pure.

use crate::standing::Standing;
use plantao_proto::public::v1::{self, ProtectionUrgency as Urgency};

/// Caption and address.
pub(super) type Button = (&'static str, &'static str);
/// Title and next step. [`AS_LISTED`] takes the title of the list, where that is plain already.
type Words = (&'static str, &'static str);

const HUB_LOST: u32 = 2314;
const AS_LISTED: &str = "";
const TELL_IT: &str = "Avise a TI.";
const CALL_IT: &str = "Ligue para a TI agora.";

#[derive(Default)]
pub(super) struct Tasks {
    /// The most urgent first.
    pub(super) open: Vec<Task>,
    /// Known and accepted ones.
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
        let (title, step) = if item.code == 0 { of_id(&item.id) } else { of_code(item.code) };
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
        Self { tone, urgency: item.topic.clone(), title, nodes, step, button: button(item) }
    }

    /// Staff go on, and the fault is most likely in this unit's own line.
    fn without_internet(self, item: &v1::ProtectionLine) -> Self {
        if item.id == "no-majority" || item.code == HUB_LOST {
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

fn button(item: &v1::ProtectionLine) -> Option<Button> {
    Some(match (item.id.as_str(), item.code) {
        ("emergencies", _) => ("Ler os motivos", "/pessoas"),
        ("reviews", _) => ("Revisar os acessos", "/pessoas"),
        ("backup", _) | (_, 2334 | 2338) => ("Ver como", "/ajuda/equipe/disco-de-backup.html"),
        (id, _) if id.starts_with("silent-") => ("Ver o que fazer", "/ajuda/equipe/computador-parou.html"),
        (_, 2121) => ("Abrir Pendências", "/pendencias"),
        (_, 2347 | 2348) => ("Ver as importações", "/importar"),
        (_, 2350) => ("Ver a troca", "/privacidade/chaves"),
        (_, 2352) => ("Ver a lista", "/privacidade/lista"),
        (_, 2353) => ("Ver as pessoas", "/pessoas"),
        (_, 2376) => ("Ver os navegadores", "#browsers"),
        (_, 2381 | 2383) => ("Ver a tranca", "#locks"),
        (_, 2360..=2364) => ("Ver o computador", "#computers"),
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
        ("monthly", _) => (AS_LISTED, "Entregue o disco de backup à TI."),
        ("certificates" | "roots" | "d08", _) => ("Há certificados a renovar", TELL_IT),
        ("reviews", _) => (AS_LISTED, "Mantenha ou encerre cada acesso."),
        ("emergencies", _) => (AS_LISTED, "Confira se cada motivo justifica o acesso."),
        ("computer", _) => {
            ("Um computador da clínica está sem fazer backup", "Veja qual no fim desta página, e avise a TI.")
        }
        ("stick" | "other" | "paper", _) => {
            ("Faltam passos da troca de chaves", "Guarde a senha de papel antiga até a TI terminar.")
        }
        ("removed", _) => (
            "Um computador que saiu da rede ainda pode abrir os dados",
            "Se ele foi furtado, a TI precisa trocar as chaves. Se foi destruído, diga isso a ela.",
        ),
        ("door", _) => ("Se o computador de uma unidade parar, a equipe dela não continua", TELL_IT),
        ("new", _) => ("Faltam certificados novos depois da restauração", TELL_IT),
        ("former", _) => ("A restauração pode ter trazido de volta chaves antigas", TELL_IT),
        ("cancelled", _) => (AS_LISTED, "Avise o encarregado de dados, que precisa pedi-la de novo."),
        ("erasure", _) => ("Uma cópia antiga ainda tem dados de pacientes eliminados", "Peça à TI para limpá-la."),
        ("d01", _) => ("O relógio de um computador está errado", TELL_IT),
        ("d02" | "d03", _) => ("O disco de um computador está ficando cheio", TELL_IT),
        ("d04" | "d05" | "d06", _) => ("O disco de um computador é lento, inadequado ou tem defeito", TELL_IT),
        ("d10" | "d28", _) => ("Os computadores podem ter dificuldade para se encontrar", TELL_IT),
        ("d12", _) => ("A conexão entre as unidades depende de um só computador", TELL_IT),
        ("d15" | "d23", _) => ("As chaves de um computador não estão bem guardadas", TELL_IT),
        ("d16", _) => ("As cópias podem não estar em discos diferentes", TELL_IT),
        ("d25", _) => ("O disco de um computador não é criptografado por inteiro", TELL_IT),
        ("d27", _) => ("O trabalho sem internet não está garantido", TELL_IT),
        _ => ("Um computador precisa de manutenção", TELL_IT),
    }
}

/// `docs/errors.md` explains the codes.
const fn of_code(code: u32) -> Words {
    match code {
        2001 | 2002 => ("Um computador não consegue abrir os dados dos pacientes", CALL_IT),
        2101 | 2305 | 2310 | 2314 => {
            ("Há computadores sem conexão entre si", "Confira a internet das unidades, e avise a TI.")
        }
        2105 | 2306 | 2331 | 2333 => ("O disco de um computador está ficando cheio", TELL_IT),
        2106 | 2304 => ("Um computador ainda está se pondo em dia", "Se durar mais de uma hora, avise a TI."),
        2120 => {
            ("Há trabalho salvo em uma só unidade", "Ele é enviado quando a conexão volta. Não troque esse computador.")
        }
        2121 => {
            ("Há pendências do trabalho sem internet", "Um paciente pode estar contando com um horário que não tem.")
        }
        2122..=2124 => ("O trabalho sem internet não está garantido", TELL_IT),
        2301 | 2302 | 2313 | 2374 => ("Há certificados a renovar", TELL_IT),
        2308 | 2309 => ("Um computador não consegue gravar", CALL_IT),
        2311 | 2312 => ("O relógio de um computador está errado", TELL_IT),
        2332 | 2336 => ("Um backup falhou", TELL_IT),
        2334 => ("Conecte o disco de backup", "“Onde estão as cópias” mostra qual está atrasado."),
        2335 => ("Um simulado não trouxe os dados de volta", TELL_IT),
        2337 => ("O backup na nuvem está atrasado", TELL_IT),
        2338 => ("Desconecte o disco de backup", "Conectado, ele não protege contra o sequestro dos dados."),
        2339 => ("Falta trazer as imagens de volta do backup", "Guarde o disco de backup até a TI terminar."),
        2341 => ("Os avisos por e-mail não estão saindo", TELL_IT),
        2342 => ("A página de uma unidade parou", TELL_IT),
        2347 | 2348 => ("Uma importação periódica está atrasada ou incompleta", TELL_IT),
        2350 => ("Há uma troca de chaves em andamento", "Confira com a TI se o pedido é dela."),
        2351 => ("A senha de papel não é conferida há mais de um ano", "Confira-a junto com a TI."),
        2352 => ("Falta conferir a lista de eliminações", "Se houve eliminações, ela chegou por e-mail."),
        2353 => ("Há pessoas que precisam de um novo convite", "O aplicativo delas é anterior à troca de chaves."),
        2360..=2364 => (AS_LISTED, TELL_IT),
        2376 => ("Há navegadores suspensos", "Confirme os que continuam na clínica."),
        2371..=2377 => ("Há um problema na porta, que a equipe usa quando o computador para", TELL_IT),
        2381 => ("A rede se recusa a abrir um computador trancado", "Libere-o só se ele está na unidade."),
        2383 => ("Confira o cartão do computador trancado", "Faça isso na própria unidade."),
        2380..=2384 => ("Um computador trancado pode não abrir sozinho", TELL_IT),
        3101..=3103 => ("Faltam imagens em um computador, ou elas estão danificadas", TELL_IT),
        _ => ("Um computador precisa de manutenção", TELL_IT),
    }
}
