//! What a clinic hears when it removes a computer, moves or closes a unit, or changes its operator.

crate::sentences::sentences! {
    closed(name) =
        "{name} confirmou que parou e, se tem tranca, que tirou as chaves da memória. Os dados continuam no disco: \
         guarde-o em segurança; senão, trate-o como furtado.",
        "{name} has confirmed that it has stopped, and, if it has a lock, that it has dropped its keys from memory. \
         The data stays on its disk: store that disk safely, or else treat it as stolen.";
    may_be_open(name) =
        "{name} não confirmou que se trancou, e ainda pode estar desbloqueado. Desligue-o e guarde o disco em segurança; \
         senão, trate-o como furtado.",
        "{name} has not confirmed that it has locked itself, and may still be unlocked. Switch it off, and \
         store its disk safely, or else treat it as stolen.";
    open_while_powered(name) =
        "Se {name} não ficou sem energia desde o último contato, ainda pode estar desbloqueado, com as chaves na memória.",
        "If {name} has had power since its last contact, it may still be unlocked, with its keys in memory.";
    holds_work(name) =
        "▲ {name} tem trabalho provisório ou arquivos pendentes que o cluster não aceitará depois da remoção → veja \
         em plantao outbox e espere o envio, ou guarde o disco para plantao outbox import",
        "▲ {name} holds provisional work or pending files, which the cluster will not accept after the removal → see \
         plantao outbox and wait for the delivery, or keep its disk for plantao outbox import";
    suspends_browsers(name, count) =
        "▲ Isto suspende os navegadores de {name} ({count}). Quem trabalha pelo acesso de contingência fica parado \
         até um gestor confirmá-los em Proteção → avise um gestor antes",
        "▲ This suspends the browsers of {name} ({count}). Staff who work through the gateway stop until a manager \
         confirms the browsers on the page Proteção → tell a manager first";
    portable_router(name) =
        "{name} é uma máquina virtual ou usa rede por USB. Se o roteador dele é o próprio hospedeiro ou um modem, o \
         ladrão o leva junto, e a mudança de lugar não é detectada. Nesse caso, só suspender o desbloqueio automático \
         protege os dados.",
        "{name} is a virtual machine, or uses a USB network adapter. If its router is its own host or a modem, a \
         thief takes that along, so the move is not detected. Only blocking automatic unlocking then protects the \
         data.";

    moved(old, new) =
        "O nó e o sistema web passaram de {old} para {new}. Veja o que falta em: plantao todo",
        "The node and its web app have moved from {old} to {new}. See what remains: plantao todo";
    not_moved(new) = "Este servidor já usa {new}. Nada mudou.", "This server uses {new} already. Nothing has changed.";
    other_peer_address(peer, file) =
        "Os outros nós chamam este servidor em {peer}. Se esse não é o endereço público dele, corrija peer_address em {file} \
         e reinicie o nó.",
        "The other nodes call this server at {peer}. Unless that is its public address, correct peer_address in {file} and \
         restart the node.";
    restart_by_hand() =
        "Reinicie o nó e o sistema web, que aqui não rodam sob o systemd.",
        "Restart the node and the web app, which do not run under systemd here.";
    moved_browsers(name, old, new) =
        "o endereço do sistema em {name} mudou de {old} para {new}\n\
         em cada navegador da unidade, instale a raiz nova (raiz.crt), troque o favorito para https://{new} e entre \
         uma vez; corrija o endereço nos programas da clínica",
        "the web app of {name} has moved from {old} to {new}\n\
         in each browser of that unit, install the new root (raiz.crt), change the bookmark to https://{new}, and \
         sign in once; correct the address in the clinic's programs";
    moved_computer(name) =
        "o script de backup de {name} tem o endereço antigo do sistema\n\
         plantao computer renew {name}, e instale e execute o script novo",
        "the backup script of {name} has the web app's former address\n\
         plantao computer renew {name}, and install and run the new script";

    what_remains() = "A unidade não tem agendamentos futuros. O que falta fica em plantao todo:", "The retired unit has no future bookings. What remains stays in plantao todo:";
    retired_people(unit, count) =
        "pessoas que só trabalham em {unit}, que está fora de uso, e ainda entram: {count}\n\
         veja quem são em plantao person list; encerre cada acesso com plantao person end, ou mude a unidade na página Pessoas",
        "people who work only in the retired unit {unit}, and can still sign in: {count}\n\
         find them with plantao person list; end each access with plantao person end, or change their unit on the page Pessoas";
    retired_computer(unit, name) =
        "o computador de {unit}, que está fora de uso, ainda recebe todos os dados\ncom ele ligado: plantao member remove {name} --reason 'unidade fechada'",
        "the server of the retired unit {unit} still gets all data\n\
         while it runs: plantao member remove {name} --reason 'unit closed'";
    retired_things(unit) =
        "{unit} está fora de uso, e pode ter deixado códigos de desbloqueio, navegadores e programas\n\
         recolha todas as cópias do código de desbloqueio, se há tranca; um gestor encerra os navegadores em \
         Proteção; encerre os programas e backups só dessa unidade",
        "the retired unit {unit} may have left unlock codes, browsers and programs behind\n\
         collect every copy of its unlock code, if its server has a lock; a manager revokes its browsers on the \
         page Proteção; remove the programs and backups that only that unit used";
    even_voters(count, name) =
        "há {count} votantes, e o sistema suportaria mais uma falha se {name} votasse\n\
         plantao member promote {name} --reason 'número ímpar'",
        "the cluster has {count} voters, and would tolerate one more failure if {name} voted\n\
         plantao member promote {name} --reason 'odd number'";

    reprint() =
        "a instalação mudou depois da impressão dos roteiros e da folha do sucessor\n\
         plantao runbook --out roteiros --force, e troque os impressos",
        "the cluster has changed since the runbooks and the handover sheet for the next operator were printed\n\
         plantao runbook --out roteiros --force, and replace the printed ones";
    left_by_operator() = "Este operador criou o seguinte:", "This operator has made the following:";
    legacy_stays() =
        "Tudo isso continua valendo. Para encerrar, repita o comando com --cascade.",
        "All of that stays valid. To revoke it, repeat the command with --cascade.";
    misses_new_hub(name) =
        "{name} não responde, e não ficará sabendo do endereço novo. Ligue-o antes; ou, depois, aponte para lá o nome de DNS antigo ou o node.search_addresses dele. Se ele tem tranca, vai pedir o código de desbloqueio.",
        "{name} does not answer, and will not learn the new address. Switch it on first; or later point the old DNS name, or its node.search_addresses, there. If it has the lock, it will need its unlock code.";
    its_key(name) = "a chave {name}", "the key {name}";
    its_invitation(login) = "o convite de {login}", "the invitation of {login}";
    its_rotation() = "a troca de chaves em andamento", "the key rotation that is under way";
    unknown_makers(names) =
        "O cluster não sabe quem fez estas chaves. Revogue as que estavam naquele computador: {names}",
        "The cluster does not know who made these keys. Revoke those that were on that computer: {names}";
    end_them() =
        "Encerrar isso também? Os programas com essas chaves param. [s/N]",
        "Revoke these too? Programs with these keys will stop. [y/N]";
    steps_ended() =
        "A partir do formato 8, isto encerra também o que o operador deixou em aberto: convites, tokens, troca de chaves, pausa, \
         manutenção, troca de líder agendada e liberação para excluir backups.",
        "From format level 8 on, this also ends what the operator left open: invitations, tokens, a key rotation, a pause, \
         a maintenance, a scheduled switchover and permissions to prune.";
    legacy_unknown() =
        "As chaves e os convites que este operador fez podem continuar valendo. Para vê-los, repita o comando em outro computador.",
        "The keys and invitations that this operator made may still be valid. To see them, repeat the command on another computer.";
    all_ended() = "Tudo isso foi encerrado.", "All of that was revoked.";
    type_paper_back() =
        "Digite a chave de recuperação, como você a anotou: ",
        "Type the recovery key back, as you wrote it down: ";
    other_paper() =
        "Não confere. Compare o que você anotou com a chave de recuperação acima.",
        "That differs. Compare what you wrote down with the recovery key above.";
}
