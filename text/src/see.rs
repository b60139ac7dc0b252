//! What `health`, `doctor`, `events` and `status` say, in both languages.

use super::pt_br::count;
use super::reasons::portuguese;
use super::{Lang, faults};

/// Titles and states of these commands.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum SeeWord {
    Bad,
    Check,
    Clock,
    Healthy,
    Images,
    Links,
    Look,
    Result,
    Rpo,
    Seen,
    Situation,
    Subject,
    Took,
    Unknown,
    Works,
}

/// Sentences of these commands.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum See {
    /// `doctor` begins.
    Asking { nodes: usize },
    /// `doctor` ends.
    Looked { fine: usize, attention: usize, bad: usize, unknown: usize },
    /// What to do about one finding.
    Now { id: String, node: String, help: String },
    /// Whose view `status` shows without a leader, and how old it is.
    ViewOf { node: String, heard_ms: Option<u64> },
    /// What a node would lose if it alone survived.
    Exposed { node: String, seconds: u64 },
    /// A clock that is off.
    ClockOff { node: String, offset_ms: i64 },
    /// `events -f` begins.
    Following { nodes: usize },
    /// A node whose events were followed does not answer.
    Lost { address: String, why: String },
    /// The keys of `top`, on one line.
    Keys,
    /// What `top` shows.
    TopHelp,
}

/// The word.
pub(crate) const fn word(lang: Lang, word: SeeWord) -> &'static str {
    let (pt_br, en) = match word {
        SeeWord::Bad => ("FALHA", "BAD"),
        SeeWord::Check => ("código", "check"),
        SeeWord::Clock => ("relógio", "clock"),
        SeeWord::Healthy => ("funciona", "healthy"),
        SeeWord::Images => ("imagens", "images"),
        SeeWord::Links => ("conexões", "links"),
        SeeWord::Look => ("atenção", "attention"),
        SeeWord::Result => ("resultado", "result"),
        SeeWord::Rpo => ("perderia", "rpo seen"),
        SeeWord::Seen => ("detalhe", "seen"),
        SeeWord::Situation => ("situação", "situation"),
        SeeWord::Subject => ("assunto", "subject"),
        SeeWord::Took => ("tempo", "took"),
        SeeWord::Unknown => ("desconhecido", "unknown"),
        SeeWord::Works => ("em ordem", "fine"),
    };
    match lang {
        Lang::PtBr => pt_br,
        Lang::En => en,
    }
}

/// The sentence.
pub(crate) fn say(lang: Lang, see: &See) -> String {
    let pt = lang == Lang::PtBr;
    match see {
        See::Asking { nodes } if pt => format!("Examinando {}…", count(*nodes as u64, "nó", "nós")),
        See::Asking { nodes } => format!("Looking at {nodes} nodes…"),
        See::Looked { fine, attention, bad, unknown } if pt => {
            format!(
                "{fine} em ordem · {attention} com atenção · {} · {}",
                count(*bad as u64, "falha", "falhas"),
                count(*unknown as u64, "desconhecido", "desconhecidos")
            )
        }
        See::Looked { fine, attention, bad, unknown } => {
            format!("{fine} fine · {attention} attention · {bad} bad · {unknown} unknown")
        }
        See::Now { id, node, help } if node.is_empty() => format!("{id} → {help}"),
        See::Now { id, node, help } => format!("{id} {node} → {help}"),
        See::ViewOf { node, heard_ms: Some(ms) } if pt => {
            format!("Segundo o nó {node} (último contato com um líder há {})", super::span(*ms))
        }
        See::ViewOf { node, heard_ms: Some(ms) } => {
            format!("As {node} sees it, which last heard from a leader {} ago", super::span(*ms))
        }
        See::ViewOf { node, heard_ms: None } if pt => {
            format!("Segundo o nó {node} (sem contato com um líder desde que ligou)")
        }
        See::ViewOf { node, heard_ms: None } => {
            format!("As {node} sees it, which has not heard from a leader since its start")
        }
        See::Exposed { node, seconds } if pt => {
            format!("▲ Se só {node} restasse, você perderia os últimos {seconds} s → acompanhe: plantao status -W")
        }
        See::Exposed { node, seconds } => {
            format!("▲ {node}: if it alone were left, {seconds} s of entries would be lost → plantao status -W")
        }
        See::ClockOff { node, offset_ms } if pt => {
            let span = match offset_ms.unsigned_abs() {
                ms @ ..10_000 => format!("{ms} ms"),
                ms => super::span(ms),
            };
            let side = if *offset_ms < 0 { "atrasado" } else { "adiantado" };
            format!("▲ O relógio de {node} está {span} {side} → acerte a hora desse servidor: plantao doctor")
        }
        See::ClockOff { node, offset_ms } => {
            format!("▲ {node}: clock {offset_ms:+} ms → check the time synchronisation of the servers: plantao doctor")
        }
        See::Following { nodes } if pt => {
            format!("Acompanhando {}; Ctrl-C encerra.", count(*nodes as u64, "nó", "nós"))
        }
        See::Following { nodes } => format!("Following {nodes} nodes; Ctrl-C ends."),
        See::Lost { address, why } if pt => format!("■ {address} não responde ({}); tentando de novo", portuguese(why)),
        See::Lost { address, why } => format!("■ {address}: does not answer ({why}); trying again"),
        See::Keys if pt => "q sai · / filtra por nome · ? ajuda".to_owned(),
        See::Keys => "q ends · / filters by name · ? help".to_owned(),
        See::TopHelp if pt => TOP_HELP_PT_BR.to_owned(),
        See::TopHelp => TOP_HELP_EN.to_owned(),
    }
}

const TOP_HELP_PT_BR: &str = "\
O cluster, atualizado a cada 2 segundos. Esta tela não muda nada nele.

nós         os mesmos dados de plantao status
atraso      alterações que faltam no nó, nos últimos 2 minutos
operações/s pedidos que o nó atendeu
conexões    ■ um lado não consegue falar com o outro
situação    primeiro o que está errado, com o comando para resolver

/ filtra por nome · Enter confirma · Esc apaga o filtro
q, Esc ou Ctrl-C sai";

const TOP_HELP_EN: &str = "\
The cluster, refreshed every 2 seconds. Nothing here changes it.

nodes        as in plantao status
lag          entries that the node lacks, over the last 2 minutes
operations/s requests of programs that the node answered
links        ■ one end does not reach the other
situation    what is wrong first, each with the next command

/ filters by name · Enter ends · Esc clears the filter
q, Esc or Ctrl-C ends";

/// Something that happened on a node.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Happened {
    Started { node: String },
    LeaderChanged { node: String, before: Option<String>, term: u64 },
    LeaderLost { before: Option<String> },
    MemberJoined { node: String, votes: bool },
    MemberLeft { node: String },
    MemberRole { node: String, votes: bool },
    NodeSilent { node: String },
    NodeBack { node: String },
    LinkCut { from: String, to: String },
    LinkMended { from: String, to: String },
    WarningRaised { code: u32, message: String },
    WarningCleared { code: u32, message: String },
    CertificateReloaded { node: String },
    Sealed { node: String },
    Unsealed { node: String },
    CopiesBad { node: String, count: u64 },
}

impl Happened {
    /// As a sentence.
    pub fn told(&self, lang: Lang) -> String {
        match lang {
            Lang::PtBr => self.pt_br(),
            Lang::En => self.en(),
        }
    }

    fn pt_br(&self) -> String {
        let role = |votes: &bool| if *votes { "votante" } else { "sem voto" };
        let from =
            |before: &Option<String>| before.as_ref().map_or_else(String::new, |node| format!(" (antes: {node})"));
        let warning = |code: &u32, message: &String| faults::what(Lang::PtBr, *code, message);
        match self {
            Self::Started { node } => format!("● {node} ligou"),
            Self::LeaderChanged { node, before, term } => format!("● {node} é o líder{}, mandato {term}", from(before)),
            Self::LeaderLost { before } => format!("■ o cluster está sem líder{}", from(before)),
            Self::MemberJoined { node, votes } => format!("● {node} entrou no cluster, {}", role(votes)),
            Self::MemberLeft { node } => format!("▲ {node} saiu do cluster"),
            Self::MemberRole { node, votes } => format!("● {node} agora é {}", role(votes)),
            Self::NodeSilent { node } => format!("■ {node} não responde"),
            Self::NodeBack { node } => format!("● {node} voltou a responder"),
            Self::LinkCut { from, to } => format!("■ a conexão {from} → {to} caiu"),
            Self::LinkMended { from, to } => format!("● a conexão {from} → {to} voltou"),
            Self::WarningRaised { code, message } => format!("▲ aviso PLT-{code:04}: {}", warning(code, message)),
            Self::WarningCleared { code, message } => {
                format!("● fim do aviso PLT-{code:04}: {}", warning(code, message))
            }
            Self::CertificateReloaded { node } => format!("● {node} passou a usar o novo certificado"),
            Self::Sealed { node } => format!("■ {node} está sem a chave raiz"),
            Self::Unsealed { node } => format!("● {node} recebeu a chave raiz"),
            Self::CopiesBad { node, count } => format!(
                "▲ {node} encontrou {}",
                super::pt_br::count(*count, "cópia danificada de imagem", "cópias danificadas de imagens")
            ),
        }
    }

    fn en(&self) -> String {
        let role = |votes: &bool| if *votes { "voter" } else { "learner" };
        let from =
            |before: &Option<String>| before.as_ref().map_or_else(String::new, |node| format!(" (before: {node})"));
        match self {
            Self::Started { node } => format!("● {node} started"),
            Self::LeaderChanged { node, before, term } => format!("● {node} leads{}, term {term}", from(before)),
            Self::LeaderLost { before } => format!("■ no leader{}", from(before)),
            Self::MemberJoined { node, votes } => format!("● {node} joined the cluster, {}", role(votes)),
            Self::MemberLeft { node } => format!("▲ {node} left the cluster"),
            Self::MemberRole { node, votes } => format!("● {node} is a {} now", role(votes)),
            Self::NodeSilent { node } => format!("■ {node} does not answer"),
            Self::NodeBack { node } => format!("● {node} answers again"),
            Self::LinkCut { from, to } => format!("■ link {from} → {to} is cut"),
            Self::LinkMended { from, to } => format!("● link {from} → {to} works again"),
            Self::WarningRaised { code, message } => format!("▲ warning PLT-{code:04}: {message}"),
            Self::WarningCleared { code, message } => format!("● warning cleared PLT-{code:04}: {message}"),
            Self::CertificateReloaded { node } => format!("● {node} uses its new certificate"),
            Self::Sealed { node } => format!("■ {node} lacks the root key"),
            Self::Unsealed { node } => format!("● {node} has received the root key"),
            Self::CopiesBad { node, count } => format!("▲ {node} found {count} bad copies of images"),
        }
    }
}
