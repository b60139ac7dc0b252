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
            Self::Keepers => ("desbloqueado por", "unlock servers"),
            Self::LastOpen => ("visto ativo", "last active"),
            Self::Locked => ("trancado", "locked"),
            Self::OldKeysMayRemain => ("trancado, podem restar chaves antigas", "locked, old keys may remain"),
            Self::NotLocked => ("sem tranca", "not locked"),
            Self::Running => ("funcionando", "running"),
            Self::Silent => ("sem resposta", "silent"),
            Self::Blocked => ("suspenso", "blocked"),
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
        "Quem furtar um servidor sem tranca junto com as chaves lê os dados de todos os pacientes. Para trancar, rode \
         nele: plantaod lock",
        "A thief who takes a server that has no lock, together with its keys, reads all patients' data. To lock it, \
         run there: plantaod lock";
    no_keeper(name) =
        "{name} não tem servidor de desbloqueio: depois de uma falta de energia, só o código de desbloqueio o destranca.",
        "{name} has no unlock server: after a power cut, only its unlock code unlocks it.";
    no_router(name) =
        "Os servidores de desbloqueio não conhecem o roteador de {name}, por isso não percebem se ele for levado para \
         outro lugar.",
        "The unlock servers do not know the router of {name}, so they cannot tell if it is taken elsewhere.";
    not_opened(name, since) =
        "{name}: não foi desbloqueado pelo cluster desde {since}. Foi visto desbloqueado pela última vez nessa hora.",
        "{name}: not unlocked by the cluster since {since}. It was last seen unlocked then.";
    never_opened(name) = "{name}: não foi desbloqueado pelo cluster.", "{name}: not unlocked by the cluster.";
    last_opening(opening) = "Última vez: {opening}.", "Last time: {opening}.";
    by_keeper(at, address) = "desbloqueado em {at}, do endereço {address}", "unlocked at {at} from {address}";
    by_card(at, address) =
        "desbloqueado com o código, como avisou em {at}, do endereço {address}",
        "unlocked with its code, as it reported at {at} from {address}";
    open_at(at) = "estava desbloqueado em {at}", "it was unlocked at {at}";
    opened(name, opening) =
        "{name}: {opening}. Se já tinha sido furtado, considere que o ladrão leu todos os dados.",
        "{name}: {opening}. If it was stolen by then, assume that the thief has read all data.";
    name_the_time() =
        "Esse desbloqueio pode ter vindo de uma falta de energia antes do furto. Informe quando a equipe o viu por \
         último: plantao lock status --since 'AAAA-MM-DD HH:MM'",
        "That unlocking may have followed a power cut before the theft. Give the time at which staff last saw it: \
         plantao lock status --since 'YYYY-MM-DD HH:MM'";
    unknown(name, keepers) =
        "{name}: não se sabe se foi desbloqueado, porque falta a resposta de {keepers}. Veja depois em plantao lock \
         status; se esse servidor de desbloqueio se perdeu, não há como saber",
        "{name}: unknown whether it was unlocked, because {keepers} does not answer. Look again later with plantao \
         lock status; if that unlock server is lost, nobody can tell";
    some_keeper() = "um servidor de desbloqueio", "an unlock server";
    still_open(name) =
        "{name} está funcionando, com as chaves na memória. A suspensão só impede o próximo desbloqueio automático; \
         se foi furtado, remova o nó agora.",
        "{name} is running, with its keys in memory. A block only prevents its next automatic unlocking; if it was \
         stolen, remove the node now.";
    old_keys(name) =
        "Podem restar chaves antigas no disco de {name}. Com elas, um ladrão lê os dados sem pedir nada ao cluster.",
        "Old keys may remain on the disk of {name}. With them, a thief reads the data without asking the cluster.";
    blocked(name) =
        "O desbloqueio automático de {name} está suspenso. O código de desbloqueio continua funcionando.",
        "Automatic unlocking of {name} is blocked. Its unlock code still works.";
    undo_block(name) = "Para desfazer: plantao lock allow {name}", "To undo this: plantao lock allow {name}";
    allowed(name) =
        "O desbloqueio automático de {name} está liberado: na próxima hora, ele pode ser desbloqueado uma vez, em \
         qualquer roteador.",
        "Automatic unlocking of {name} is allowed: within the next hour it may unlock once, behind any router.";
    block_missed(name, keepers) =
        "A suspensão não chegou a {keepers}, que ainda pode desbloquear {name}. Repita: plantao lock block {name}",
        "The block did not reach {keepers}, which can still unlock {name}. Repeat: plantao lock block {name}";
    allowance_missed(name, keepers) =
        "A liberação não chegou a {keepers}. Se {name} continuar trancado, use o código de desbloqueio ou repita: \
         plantao lock allow {name}",
        "The permission to unlock did not reach {keepers}. If {name} stays locked, use its unlock code or repeat: \
         plantao lock allow {name}";
    not_logged() =
        "Para os navegadores da unidade, esta mudança só vale quando o cluster voltar a ter maioria.",
        "For the unit's browsers, this change takes effect only once the cluster has a majority again.";
    stays_blocked(name) =
        "O desbloqueio automático de {name} continua suspenso. Se ele vai ficar na unidade: plantao lock allow {name}",
        "Automatic unlocking of {name} stays blocked. If the server is to stay in its unit: plantao lock allow {name}";
}
