//! What a clinic hears when it removes a computer, moves or closes a unit, or changes its operator.

crate::sentences::sentences! {
    closed(name) =
        "{name} confirmou que parou e, se tem tranca, que a fechou. Os dados continuam no disco: guarde-o ou apague-o; senão, trate-o como furtado.",
        "{name} has confirmed that it has stopped, and closed its box if it has one. The data stays on its disk: keep or erase that disk, or else treat it as stolen.";
    may_be_open(name) =
        "{name} não confirmou que fechou, e ainda pode estar aberto. Desligue-o e guarde ou apague o disco; senão, trate-o como furtado.",
        "{name} has not confirmed that it has closed, and may still be open. Switch it off, and keep or erase its disk, or else treat it as stolen.";
    open_while_powered(name) =
        "Se {name} não ficou sem energia desde o último contato, ainda pode estar aberto.",
        "If {name} has had power since its last contact, it may still be open.";
    holds_work(name) =
        "▲ {name} tem trabalho provisório ou arquivos pendentes que a rede não aceitará depois da remoção → veja em plantao outbox e espere o envio, ou guarde o disco para plantao outbox import",
        "▲ {name} holds provisional work or pending files, which the network will not accept after the removal → see plantao outbox and wait for the delivery, or keep its disk for plantao outbox import";
    suspends_browsers(name, count) =
        "▲ Isto suspende os navegadores de {name} ({count}). Quem trabalha pela porta para até um gestor confirmá-los em Proteção → avise um gestor antes",
        "▲ This suspends the browsers of {name} ({count}). Staff who work through the door stop until a manager confirms them on Proteção → tell a manager first";
    portable_router(name) =
        "{name} é uma máquina virtual ou usa rede por USB. Se o roteador dele é o próprio hospedeiro ou um modem, o ladrão o leva junto, e só o bloqueio impede a abertura.",
        "{name} is a virtual machine, or has its network on USB. If its router is its own host or a modem, a thief takes that along, and only a block prevents the opening.";

    moved(old, new) =
        "O nó e a página passaram de {old} para {new}. Veja o que falta em: plantao todo",
        "The node and its page have moved from {old} to {new}. See what remains: plantao todo";
    not_moved(new) = "Este computador já usa {new}. Nada mudou.", "This computer uses {new} already. Nothing has changed.";
    restart_by_hand() = "Reinicie o nó e a página, que aqui não rodam sob o systemd.", "Restart the node and the page, which do not run under systemd here.";
    moved_browsers(name, old, new) =
        "a página de {name} mudou de {old} para {new}\n\
         em cada navegador da unidade, instale a raiz nova (raiz.crt), troque o favorito para https://{new} e entre uma vez; corrija o endereço nos programas da clínica",
        "the page of {name} has moved from {old} to {new}\n\
         in each browser of that unit, install the new root (raiz.crt), change the bookmark to https://{new}, and sign in once; correct the address in the clinic's programs";
    moved_computer(name) =
        "o script de backup de {name} tem o endereço antigo da página\nplantao computer renew {name}, e instale e execute o script novo",
        "the backup script of {name} has the page's former address\nplantao computer renew {name}, and install and run the new script";

    what_remains() = "A unidade não tem agendamentos futuros. O que falta fica em plantao todo:", "The retired unit has no future bookings. What remains stays in plantao todo:";
    retired_people(unit, count) =
        "pessoas que só trabalham em {unit}, que está fora de uso, e ainda entram: {count}\n\
         veja quem são em plantao person list; encerre cada acesso com plantao person end, ou mude a unidade na página Pessoas",
        "people who work only in the retired unit {unit}, and can still sign in: {count}\n\
         find them with plantao person list; end each access with plantao person end, or change their unit on the page Pessoas";
    retired_computer(unit, name) =
        "o computador de {unit}, que está fora de uso, ainda recebe todos os dados\ncom ele ligado: plantao member remove {name} --reason 'unidade fechada'",
        "the computer of the retired unit {unit} still gets all data\nwhile it runs: plantao member remove {name} --reason 'unit closed'";
    retired_things(unit) =
        "{unit} está fora de uso, e pode ter deixado cartões, navegadores e programas\n\
         recolha todas as cópias do cartão, se há tranca; um gestor encerra os navegadores em Proteção; encerre os programas e backups só dessa unidade",
        "the retired unit {unit} may have left cards, browsers and programs behind\n\
         collect every copy of its card, if it is locked; a manager ends its browsers on Proteção; end the programs and backups of that unit alone";
    even_voters(count, name) =
        "a rede tem {count} votantes, e suportaria mais uma falha se {name} votasse\nplantao member promote {name} --reason 'número ímpar'",
        "the network has {count} voters, and would bear one more failure if {name} voted\nplantao member promote {name} --reason 'odd number'";

    reprint() =
        "a rede mudou depois da impressão dos roteiros e da folha do sucessor\nplantao runbook --out roteiros --force, e troque os impressos",
        "the network has changed since the runbooks and the successor's sheet were printed\nplantao runbook --out roteiros --force, and replace the printed ones";
    left_by_operator() = "Este operador fez o que segue:", "This operator has made the following:";
    legacy_stays() =
        "Tudo isso continua valendo. Para encerrar, repita o comando com --cascade.",
        "All of that stays valid. To end it, repeat the command with --cascade.";
    misses_new_hub(name) =
        "{name} não responde, e não ficará sabendo do endereço novo. Ligue-o antes; ou, depois, aponte para lá o nome de DNS antigo ou o node.search_addresses dele.",
        "{name} does not answer, and will not learn the new address. Switch it on first; or later point the old DNS name, or its node.search_addresses, there.";
    its_key(name) = "a chave {name}", "the key {name}";
    its_invitation(login) = "o convite de {login}", "the invitation of {login}";
    its_rotation() = "a troca de chaves em andamento", "the key rotation that is under way";
    unknown_makers(names) =
        "A rede não sabe quem fez estas chaves. Revogue as que estavam naquele computador: {names}",
        "The network does not know who made these keys. Revoke those that were on that computer: {names}";
    end_them() = "Encerrar isso também? Os programas com essas chaves param. [s/N]", "End these too? Programs with these keys will stop. [y/N]";
    legacy_unknown() =
        "As chaves e os convites que este operador fez podem continuar valendo. Para vê-los, repita o comando em outro computador.",
        "The keys and invitations that this operator made may still be valid. To see them, repeat the command on another computer.";
    all_ended() = "Tudo isso foi encerrado.", "All of that has ended.";
    type_paper_back() = "Digite a senha de papel, lendo do papel: ", "Type the passphrase back, from the paper: ";
    other_paper() = "Não confere. Compare o papel com a senha acima.", "That differs. Compare the paper with the passphrase above.";
}
