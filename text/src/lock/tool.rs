//! What `plantao` says about locked computers.

use crate::Lang;

/// A column or a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum LockWord {
    Lock,
    Keepers,
    LastOpen,
    Locked,
    OldKeysMayRemain,
    NotLocked,
    Running,
    Silent,
    Blocked,
    Moved,
    Removed,
}

impl LockWord {
    /// In a language.
    #[must_use]
    pub const fn say(self, lang: Lang) -> &'static str {
        let (pt_br, en) = match self {
            Self::Lock => ("tranca", "lock"),
            Self::Keepers => ("guardiões", "keepers"),
            Self::LastOpen => ("visto aberto", "last seen open"),
            Self::Locked => ("trancado", "locked"),
            Self::OldKeysMayRemain => ("trancado, podem restar chaves antigas", "locked, old keys may remain"),
            Self::NotLocked => ("sem tranca", "not locked"),
            Self::Running => ("funcionando", "running"),
            Self::Silent => ("sem resposta", "silent"),
            Self::Blocked => ("bloqueado", "blocked"),
            Self::Moved => ("em outro roteador", "behind another router"),
            Self::Removed => ("removido", "removed"),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}

crate::sentences::sentences! {
    states(groups) = "Contra furto: {groups}.", "Against theft: {groups}.";
    how_to_lock() =
        "Quem furtar um computador sem tranca junto com as chaves lê os dados de todos os pacientes. Para trancar, rode nele: plantaod lock",
        "A thief who takes an unlocked computer with its keys reads all patients' data. To lock it, run there: plantaod lock";
    no_keeper(name) =
        "{name} não tem guardião: depois de uma falta de energia, só o cartão o abre.",
        "{name} has no keeper: after a power cut, only its card opens it.";
    no_router(name) =
        "Os guardiões não conhecem o roteador de {name}, por isso não percebem se ele for levado para outro lugar.",
        "The keepers do not know the router of {name}, so they cannot tell if it is taken elsewhere.";
    not_opened(name, since) =
        "{name}: não foi aberto pela rede desde {since}. Foi visto aberto pela última vez nessa hora.",
        "{name}: not opened by the network since {since}. It was last seen open then.";
    never_opened(name) = "{name}: não foi aberto pela rede.", "{name}: not opened by the network.";
    last_opening(opening) = "Última vez: {opening}.", "Last time: {opening}.";
    by_keeper(at, address) = "aberto em {at}, do endereço {address}", "opened at {at} from {address}";
    by_card(at, address) =
        "aberto com o cartão, como avisou em {at}, do endereço {address}",
        "opened with its card, as it reported at {at} from {address}";
    open_at(at) = "estava aberto em {at}", "it was open at {at}";
    opened(name, opening) =
        "{name}: {opening}. Se já tinha sido furtado, considere que o ladrão leu todos os dados.",
        "{name}: {opening}. If it was stolen by then, assume that the thief has read all data.";
    name_the_time() =
        "Pode ter sido só uma falta de energia antes do furto. Informe quando a equipe o viu por último: plantao lock status --since 'AAAA-MM-DD HH:MM'",
        "That may have been a power cut before the theft. Give the time at which staff last saw it: plantao lock status --since 'YYYY-MM-DD HH:MM'";
    unknown(name, keepers) =
        "{name}: não se sabe se foi aberto, porque falta a resposta de {keepers}. Veja depois em plantao lock status; se esse guardião se perdeu, não há como saber",
        "{name}: unknown, because {keepers} does not answer. Look again later with plantao lock status; if that keeper is lost, nobody can tell";
    some_keeper() = "um guardião", "a keeper";
    still_open(name) =
        "{name} está funcionando, com as chaves na memória. O bloqueio só impede a próxima abertura; se foi furtado, remova o nó agora.",
        "{name} is running, with its keys in memory. A block only prevents its next opening; if it was stolen, remove the node now.";
    old_keys(name) =
        "Podem restar chaves antigas no disco de {name}. Com elas, um ladrão lê os dados sem pedir nada à rede.",
        "Old keys may remain on the disk of {name}. With them, a thief reads the data without asking the network.";
    blocked(name) =
        "{name} está bloqueado: nenhum guardião o abre. O cartão ainda abre.",
        "{name} is blocked: no keeper opens it. Its card still does.";
    undo_block(name) = "Para desfazer: plantao lock allow {name}", "To undo this: plantao lock allow {name}";
    allowed(name) =
        "{name} está liberado: dentro de uma hora, pode ser aberto uma vez, em qualquer roteador.",
        "{name} is allowed: within an hour it may open once, behind any router.";
    block_missed(name, keepers) =
        "O bloqueio não chegou a {keepers}, que ainda pode abrir {name}. Repita: plantao lock block {name}",
        "The block did not reach {keepers}, which can still open {name}. Repeat: plantao lock block {name}";
    allowance_missed(name, keepers) =
        "A liberação não chegou a {keepers}. Se {name} não abrir, use o cartão ou repita: plantao lock allow {name}",
        "The order did not reach {keepers}. If {name} does not open, use its card or repeat: plantao lock allow {name}";
    not_logged() =
        "Para os navegadores da unidade, a ordem só vale quando a rede voltar a ter maioria.",
        "For the unit's browsers, the order holds only once the network has a majority again.";
    stays_blocked(name) =
        "{name} continua bloqueado. Se ele vai ficar na unidade: plantao lock allow {name}",
        "{name} stays blocked. If it is to stay in its unit: plantao lock allow {name}";
}
