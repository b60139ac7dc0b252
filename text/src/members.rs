//! What is said of members: their standing, the steps to it, and what to do next.

use super::Lang;
use super::pt_br::count;

crate::sentences::sentences! {
    stays_as_source(name, single, lost) =
        "{name} continua como fonte até outros nós terem os arquivos dele. Sem ele, arquivos com uma só cópia: {single}; sem \
         nenhuma: {lost}. Se o servidor foi furtado, use --now.",
        "{name} stays as a source until other nodes have its files. Without it, files with one copy: {single}; with none: {lost}. \
         If the server was stolen, use --now.";
    leaves_at_once(name, single, lost) =
        "{name} sai sem passar os arquivos adiante. Arquivos que ficam com uma só cópia: {single}; sem nenhuma: {lost}.",
        "{name} leaves without handing its files over. Files left with one copy: {single}; with none: {lost}.";
    ask_loss(lost) = "Aceita a perda desses arquivos ({lost})?", "Do you accept the loss of those files ({lost})?";
    recover_files(name) =
        "▲ Guarde o disco de {name} e os backups: eles podem ter a única cópia de arquivos → plantao backup restore-images",
        "▲ Keep the disk of {name} and the backups: they may hold the only copy of files → plantao backup restore-images";
    crowded_site(site) =
        "▲ A maioria dos votos fica no local {site}: se esse prédio parar, nada é gravado",
        "▲ Site {site} then has a majority of the votes: if that building fails, nothing is written";
}

/// What a decision about a node still waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Waits {
    Next,
    CatchingUp(u64),
    Silent,
    Unsafe,
    Later,
    NoSuccessor,
    Copying(u64),
    OnlyCopy(u64),
}

/// What a node is to be.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Rank {
    Voter,
    Learner,
    Leaving,
    Removed,
}

/// A sentence about members.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum MembersSay {
    /// The state of a node in one cell.
    Rank(Rank),
    Waits {
        to: Rank,
        waits: Waits,
    },
    Voters {
        voters: usize,
        may_lose: usize,
        version: u32,
    },
    Becomes {
        voters: (usize, usize),
        may_lose: (usize, usize),
        sites: (usize, usize),
    },
    Even {
        voters: usize,
    },
    Plan {
        name: String,
        from: Rank,
        to: Rank,
    },
    PlanReplace {
        old: String,
        new: String,
    },
    PlanToken {
        old: String,
    },
    Forecast {
        voters: u32,
        answering: u32,
        may_lose: u32,
    },
    Accepted {
        version: u32,
    },
    Done {
        version: u32,
    },
    Join {
        command: String,
    },
    OldStays {
        old: String,
    },
    StandIn {
        after: String,
    },
}

impl Rank {
    /// In a cell.
    pub const fn word(self, lang: Lang) -> &'static str {
        match (lang, self) {
            (Lang::PtBr, Self::Voter) => "votante",
            (Lang::PtBr, Self::Learner) => "sem voto",
            (Lang::PtBr, Self::Leaving) => "saindo",
            (Lang::PtBr, Self::Removed) => "removido",
            (Lang::En, Self::Voter) => "voter",
            (Lang::En, Self::Learner) => "learner",
            (Lang::En, Self::Leaving) => "leaving",
            (Lang::En, Self::Removed) => "removed",
        }
    }
}

fn voters_of(voters: usize) -> String {
    count(voters as u64, "votante", "votantes")
}

/// How many voters may be lost, in Portuguese.
fn bears(may_lose: usize) -> String {
    match may_lose {
        0 => "se um parar, nada é gravado".to_owned(),
        more => format!("o cluster suporta a perda de {more}"),
    }
}

fn waits(lang: Lang, waits: Waits) -> String {
    match (lang, waits) {
        (Lang::PtBr, Waits::Next) => "em andamento".to_owned(),
        (Lang::PtBr, Waits::CatchingUp(lag)) => format!("faltam {}", count(lag, "alteração", "alterações")),
        (Lang::PtBr, Waits::Silent) => "o nó não responde".to_owned(),
        (Lang::PtBr, Waits::Unsafe) => "poucos votantes respondem".to_owned(),
        (Lang::PtBr, Waits::Later) => "espera outro passo".to_owned(),
        (Lang::PtBr, Waits::NoSuccessor) => "nenhum outro nó pode liderar".to_owned(),
        (Lang::PtBr, Waits::Copying(files)) => format!("mantenha-o ligado; arquivos a copiar: {files}"),
        (Lang::PtBr, Waits::OnlyCopy(files)) => format!("o nó não responde; arquivos que só ele tem: {files}"),
        (Lang::En, Waits::Copying(files)) => format!("keep it running; files to copy: {files}"),
        (Lang::En, Waits::OnlyCopy(files)) => format!("the node does not answer; files that only it has: {files}"),
        (Lang::En, Waits::Next) => "under way".to_owned(),
        (Lang::En, Waits::CatchingUp(lag)) => format!("{lag} entries behind"),
        (Lang::En, Waits::Silent) => "the node does not answer".to_owned(),
        (Lang::En, Waits::Unsafe) => "too few voters answer".to_owned(),
        (Lang::En, Waits::Later) => "another step comes first".to_owned(),
        (Lang::En, Waits::NoSuccessor) => "no other node can lead".to_owned(),
    }
}

impl MembersSay {
    /// In a language.
    pub(crate) fn say(&self, lang: Lang) -> String {
        match lang {
            Lang::PtBr => self.pt_br(),
            Lang::En => self.en(),
        }
    }

    fn pt_br(&self) -> String {
        let lang = Lang::PtBr;
        match self {
            Self::Rank(rank) => rank.word(lang).to_owned(),
            Self::Waits { to, waits: state } => format!("→ {} ({})", to.word(lang), waits(lang, *state)),
            Self::Voters { voters, may_lose, version } => {
                format!("{} · {} · versão {version}", voters_of(*voters), bears(*may_lose))
            }
            Self::Becomes { voters, may_lose, sites } => format!(
                "Votantes: {} → {} · perdas suportadas: {} → {} · locais com votante: {} → {}",
                voters.0, voters.1, may_lose.0, may_lose.1, sites.0, sites.1
            ),
            Self::Even { voters } => {
                format!(
                    "▲ {} toleram {}, como {}: prefira um número ímpar",
                    voters_of(*voters),
                    count((voters.saturating_sub(1) / 2) as u64, "perda", "perdas"),
                    voters - 1
                )
            }
            Self::Plan { name, from, to } => format!("Plano: {name}: {} → {}", from.word(lang), to.word(lang)),
            Self::PlanReplace { old, new } => format!("Plano: {new} entra no lugar de {old}, que sai para sempre"),
            Self::PlanToken { old } => {
                format!("Plano: um nó novo entra com um token; quando ele estiver em dia, {old} sai para sempre")
            }
            Self::Forecast { voters, answering, may_lose } => {
                format!(
                    "Depois: {}, {answering} respondendo agora · {}",
                    count(*voters, "votante", "votantes"),
                    bears(*may_lose as usize)
                )
            }
            Self::Accepted { version } => {
                format!(
                    "Aceito, versão {version}. O cluster faz um passo por vez; Ctrl-C não desfaz nada, e repetir o comando \
                 volta a acompanhar."
                )
            }
            Self::Done { version } => format!("concluído, versão {version}"),
            Self::Join { command } => format!("No servidor novo: {command}"),
            Self::OldStays { old } => {
                format!(
                    "{old} fica no cluster até o novo estar em dia e outros nós terem os arquivos dele → acompanhe: \
                     plantao member diff"
                )
            }
            Self::StandIn { after } => {
                format!("Se um votante não responde por {after}, um nó sem voto que está em dia vota no lugar dele")
            }
        }
    }

    fn en(&self) -> String {
        let lang = Lang::En;
        match self {
            Self::Rank(rank) => rank.word(lang).to_owned(),
            Self::Waits { to, waits: state } => format!("→ {} ({})", to.word(lang), waits(lang, *state)),
            Self::Voters { voters, may_lose, version } => {
                format!("{voters} voters, {may_lose} may be lost · version {version}")
            }
            Self::Becomes { voters, may_lose, sites } => format!(
                "Voters: {} → {} · may be lost: {} → {} · sites with a vote: {} → {}",
                voters.0, voters.1, may_lose.0, may_lose.1, sites.0, sites.1
            ),
            Self::Even { voters } => {
                format!("▲ {voters} voters are an even number: they tolerate no more losses than {}", voters - 1)
            }
            Self::Plan { name, from, to } => format!("Plan: {name}: {} → {}", from.word(lang), to.word(lang)),
            Self::PlanReplace { old, new } => {
                format!("Plan: {new} takes the place of {old}, which is removed for good")
            }
            Self::PlanToken { old } => {
                format!("Plan: a new node joins with a token; once it has caught up, {old} is removed for good")
            }
            Self::Forecast { voters, answering, may_lose } => {
                format!("Afterwards: {voters} voters, {answering} answer now, {may_lose} may be lost")
            }
            Self::Accepted { version } => {
                format!(
                    "Accepted, version {version}. The cluster applies the change one step at a time; Ctrl-C undoes nothing, and \
                     the same command follows it again."
                )
            }
            Self::Done { version } => format!("done, version {version}"),
            Self::Join { command } => format!("On the new server: {command}"),
            Self::OldStays { old } => {
                format!(
                    "{old} stays until the new node has caught up, and other nodes have its files → follow with: \
                     plantao member diff"
                )
            }
            Self::StandIn { after } => {
                format!("If a voter does not answer for {after}, an up-to-date learner replaces it")
            }
        }
    }
}
