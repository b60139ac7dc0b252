//! What managers and officers read about a computer's lock, and about a theft. The page and the terminal say the same.

crate::sentences::sentences! {
    locked() = "Trancado", "Locked";
    locked_means() =
        "Quem furtar este computador desligado não lê os dados dos pacientes, a menos que tenha o código de \
         desbloqueio ou que a \
         rede o desbloqueie.",
        "A thief who takes this server switched off cannot read patients' data, unless the thief has its unlock \
         code or the \
         cluster unlocks it.";
    old_keys() = "Trancado, podem restar chaves antigas", "Locked, old keys may remain";
    old_keys_means() =
        "Este computador só recebeu a tranca depois de instalado. Um especialista pode recuperar chaves antigas \
         do disco e ler os dados.",
        "The lock was added after this server was installed. An expert may recover old keys from its disk, and \
         read the data.";
    not_locked() = "Sem tranca", "Not locked";
    not_locked_means() =
        "Quem furtar este computador lê os dados de todos os pacientes, a menos que a TI tenha protegido o \
         disco ou as chaves de outra forma.",
        "A thief reads all patients' data, unless the operator has protected the server's disk or keys in another way.";
    no_computer() =
        "O alcance do incidente não cita nenhum computador de unidade. Se um foi levado, escreva no alcance o nome \
         que ele tem na rede.",
        "The incident's scope names no unit's server. If one was taken, add its node name to the scope.";
    unasked() =
        "Não se sabe se o computador foi desbloqueado: a consulta à rede falhou. Tente de novo.",
        "It is unknown whether the server was unlocked: asking the cluster failed. Try again.";
    had_no_lock(name) = "O computador {name} não tinha tranca.", "The server {name} had no lock.";
    running(name) =
        "O computador {name} está desbloqueado e ligado à rede agora.",
        "The server {name} is unlocked and connected now.";
    not_opened(name, since) =
        "A rede não desbloqueou o computador {name} desde {since}.",
        "The cluster has not unlocked the server {name} since {since}.";
    opened(name) = "O computador {name} foi desbloqueado de novo.", "The server {name} was unlocked again.";
    unknown(name) =
        "Não se sabe se o computador {name} foi desbloqueado.",
        "It is unknown whether the server {name} was unlocked.";
    silent_keepers(names) = "Falta a resposta de: {names}.", "No answer from: {names}.";
    last_open(at) =
        "Ele foi visto desbloqueado pela última vez em {at}. Se foi levado antes disso, ou ainda ligado, a tranca não \
         o protegeu.",
        "It was last seen unlocked at {at}. If it was taken before then, or while it ran, the lock did not protect it.";
    never_heard() =
        "Não se sabe até quando ele ficou desbloqueado. Se foi levado ainda ligado, a tranca não o protegeu.",
        "It is unknown until when it was unlocked. If it was taken while it ran, the lock did not protect it.";
    by_keeper(at, address) =
        "{at}: a rede o desbloqueou, a pedido do endereço {address}.",
        "{at}: the cluster unlocked it, for the address {address}.";
    by_card(at, address) =
        "{at}: ele avisou, do endereço {address}, que foi desbloqueado com o código.",
        "{at}: it reported from the address {address} that somebody had typed its unlock code.";
    refused(at, address) =
        "{at}: a rede recusou um pedido de desbloqueio do endereço {address}.",
        "{at}: the cluster refused an unlock request from the address {address}.";
    card_unseen() =
        "Com o código de desbloqueio, o computador é desbloqueado sem que a rede saiba. Confira se nenhuma cópia do \
         código sumiu.",
        "The unlock code unlocks the server without the cluster's knowledge. Check that no copy of the code is missing.";
    unblocked() =
        "O desbloqueio automático dele ainda não foi suspenso. Peça isso agora a um gestor, na página Proteção, ou à TI.",
        "Nobody has blocked its automatic unlocking yet. Ask a manager to do so now on the page Proteção, or an operator.";
    no_visits(since) =
        "Ninguém entrou pelo acesso de contingência desde {since}.",
        "Nobody has come through the gateway since {since}.";
    visits(since) =
        "Quem entrou pelo acesso de contingência desde {since}:",
        "Who has come through the gateway since {since}:";
    visit(person, code, kind, node, first, last) =
        "{person}, de {first} a {last}, no navegador {code} ({kind}) de {node}.",
        "{person}, from {first} to {last}, with the browser {code} ({kind}) of {node}.";
    nobody() = "Alguém na tela de entrada", "Somebody who had not signed in";
    visits_advice() =
        "Confirme com cada pessoa se foi ela. Cada uso pode ter durado até dez minutos a mais.",
        "Ask each person whether it was them. Each use may have lasted up to ten minutes longer.";
    visits_incomplete() =
        "Esta lista pode estar incompleta: ela mostra até 200 usos, e a rede guarda os últimos 5.000.",
        "This list may be incomplete: it shows up to 200 uses, and the cluster keeps the last 5,000.";
    only_browsers() =
        "Isso cobre só navegadores. O que programas leram está no histórico de acessos.",
        "This covers browsers only. The audit trail shows what programs have read.";
}
