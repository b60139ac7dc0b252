//! Sentences of `plantao logs`, `support` and `restart`.

crate::sentences::sentences! {
    page_of(node, address) = "sistema web de {node} ({address})", "web app of {node} ({address})";
    no_page(node) = "nenhum sistema web usa o nó {node}", "no web app uses the node {node}";
    last_report(page) =
        "▲ O {page} não responde. Estas são as últimas linhas que o nó recebeu dele.",
        "▲ The {page} does not answer. These are the last lines that the node got from it.";
    silent(node) =
        "{node} não responde; confira a energia e a internet de lá",
        "{node} does not answer; check its power and its internet link";
    still_starting(node) =
        "{node} ainda está iniciando, e só pode ser administrado no próprio servidor: journalctl -u plantaod; \
         systemctl restart plantaod plantao-web",
        "{node} is still starting, so you can manage it only on its server: journalctl -u plantaod; systemctl restart \
         plantaod plantao-web";
    support_written() =
        "O arquivo não tem dados de pacientes nem segredos. Ele tem os nomes e os endereços dos servidores.",
        "The file has no patient data and no secrets. It has the servers' names and addresses.";
    support_lacks(parts) = "▲ Falta no arquivo: {parts}.", "▲ The file lacks: {parts}.";

    plan(names) =
        "Ordem: {names}. Quem usa um sistema web reiniciado precisa entrar de novo.",
        "Order: {names}. The users of a restarted web app have to sign in again.";
    pauses(name) =
        "▲ Nada é confirmado enquanto {name} reinicia, porque o cluster depende desse nó.",
        "▲ Nothing is confirmed while {name} restarts, because the cluster depends on that node.";
    ask(label) = "Reiniciar em {label}? [s/N]", "Restart on {label}? [y/N]";
    restarting(name) = "Reiniciando: {name}…", "Restarting: {name}…";
    nothing_outdated() = "Todos já rodam a versão instalada.", "All of them run the installed program already.";
    planned() = "na fila", "planned";
    back() = "voltou", "back";
    refused() = "não reiniciou", "not restarted";
    missing() = "NÃO VOLTOU", "NOT BACK";
    untouched() = "não foi tocado", "left as it was";
    unsafe_now(names) =
        "Reiniciar agora não é seguro, pois estes nós não respondem ou não estão em dia com um líder: {names}. Veja \
         plantao todo. Para reiniciar um só nó mesmo assim: plantao restart NOME --force",
        "A restart is not safe now, because these nodes do not answer or are not up to date with a leader: {names}. See \
         plantao todo. To restart one node anyway: plantao restart NAME --force";
    in_pause() =
        "A troca automática de líder está em pausa, e o cluster poderia ficar sem líder. Antes: plantao resume",
        "Automatic changes of leader are paused, so the cluster could be left without one. First: plantao resume";
    obstacle(name, why) =
        "{name} continua rodando como antes. Remova a causa e repita: {why}",
        "{name} goes on running as before. Remove the cause and repeat: {why}";
    page_silent(page, node) =
        "O {page} está parado. Veja plantao logs {node} --page. Se ele foi desativado de \
         propósito: plantao notice retire-page {node}. Para seguir sem ele, um nó de cada vez: plantao restart NOME",
        "The {page} has stopped. See plantao logs {node} --page. If it is off on purpose: \
         plantao notice retire-page {node}. To go on without it, one node at a time: plantao restart NAME";
    not_back(name, seconds) =
        "{name} não voltou a trabalhar em {seconds} s, e nada mais foi reiniciado. Acompanhe com plantao todo. Se não \
         voltar, alguém precisa ver naquele servidor: journalctl -u plantaod -u plantao-web",
        "{name} was not working again within {seconds} s, and nothing else was restarted. Follow it with plantao \
         todo. If it does not come back, somebody must look on that server: journalctl -u plantaod -u plantao-web";
}
