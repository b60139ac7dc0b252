//! What managers and officers read about a computer's lock, and about a theft. The page and the terminal say the same.

crate::sentences::sentences! {
    locked() = "Trancado", "Locked";
    locked_means() =
        "Quem o furtar desligado não lê os dados dos pacientes, a menos que tenha o cartão ou que a rede o abra.",
        "A thief who takes it switched off cannot read patients' data, unless the card or the network opens it.";
    old_keys() = "Trancado, podem restar chaves antigas", "Locked, old keys may remain";
    old_keys_means() =
        "Ele foi trancado depois de instalado. Um especialista pode recuperar chaves antigas do disco e ler os dados.",
        "It was locked after its installation. An expert may recover old keys from its disk, and read the data.";
    not_locked() = "Sem tranca", "Not locked";
    not_locked_means() =
        "Quem o furtar lê os dados de todos os pacientes, a menos que a TI tenha protegido o disco ou as chaves de outra forma.",
        "A thief reads all patients' data, unless the operator has protected its disk or its keys in another way.";
    no_computer() =
        "O alcance não cita nenhum computador de unidade. Se um foi levado, escreva no alcance o nome que ele tem na rede.",
        "The scope names no unit's computer. If one was taken, put its name in the network into the scope.";
    unasked() =
        "Não se sabe se o computador foi aberto: a consulta à rede falhou. Tente de novo.",
        "It is unknown whether the computer was opened: asking the network failed. Try again.";
    had_no_lock(name) = "O computador {name} não tinha tranca.", "The computer {name} had no lock.";
    running(name) = "O computador {name} está aberto e ligado à rede agora.", "The computer {name} is open and connected now.";
    not_opened(name, since) =
        "A rede não abriu o computador {name} desde {since}.", "The network has not opened the computer {name} since {since}.";
    opened(name) = "O computador {name} foi aberto de novo.", "The computer {name} was opened again.";
    unknown(name) = "Não se sabe se o computador {name} foi aberto.", "It is unknown whether the computer {name} was opened.";
    silent_keepers(names) = "Falta a resposta de: {names}.", "No answer from: {names}.";
    last_open(at) =
        "Ele foi visto aberto pela última vez em {at}. Se foi levado antes disso, ou ainda ligado, a tranca não o protegeu.",
        "It was last seen open at {at}. If it was taken before then, or while it ran, the lock did not protect it.";
    never_heard() =
        "Não se sabe até quando ele ficou aberto. Se foi levado ainda ligado, a tranca não o protegeu.",
        "It is unknown until when it was open. If it was taken while it ran, the lock did not protect it.";
    by_keeper(at, address) = "{at}: a rede o abriu, a pedido do endereço {address}.", "{at}: the network opened it, for the address {address}.";
    by_card(at, address) =
        "{at}: ele avisou, do endereço {address}, que foi aberto com o cartão.",
        "{at}: it reported from the address {address} that its card had opened it.";
    refused(at, address) = "{at}: a rede recusou um pedido do endereço {address}.", "{at}: the network refused the address {address}.";
    card_unseen() =
        "Com o cartão, ele abre sem que a rede saiba. Confira se nenhuma cópia do cartão sumiu.",
        "Its card opens it without the network's knowledge. Check that no copy of the card is missing.";
    unblocked() =
        "Ele ainda não foi bloqueado. Peça isso agora à gerência, na página Proteção, ou à TI.",
        "Nobody has blocked it yet. Ask a manager to do so now on the page Proteção, or an operator.";
    no_visits(since) = "Ninguém entrou pela porta desde {since}.", "Nobody has come through the door since {since}.";
    visits(since) = "Quem entrou pela porta desde {since}:", "Who has come through the door since {since}:";
    visit(person, code, kind, node, first, last) =
        "{person}, de {first} a {last}, no navegador {code} ({kind}) de {node}.",
        "{person}, from {first} to {last}, with the browser {code} ({kind}) of {node}.";
    nobody() = "Alguém na tela de entrada", "Somebody who had not signed in";
    visits_advice() =
        "Confirme com cada pessoa se foi ela. Cada uso pode ter durado até dez minutos a mais.",
        "Ask each person whether it was them. Each use may have lasted up to ten minutes longer.";
    visits_incomplete() =
        "Esta lista pode estar incompleta: ela mostra até 200 usos, e a rede guarda os últimos 5.000.",
        "This list may be incomplete: it shows up to 200 uses, and the network keeps the last 5,000.";
    only_browsers() =
        "Isso cobre só navegadores. O que programas leram está no histórico de acessos.",
        "This covers browsers only. The audit trail shows what programs have read.";
}
