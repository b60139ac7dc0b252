//! Sentences about the place of a copy, and about the backup that starts when a disk is plugged in.

crate::sentences::sentences! {
    plain_folder(place) =
        "{place} é uma pasta comum no disco deste computador. Ela não conta como cópia offline: um ransomware a alcança.",
        "{place} is a plain folder on this computer's own disk. It is not an offline copy: ransomware can reach it.";
    shared_folder(place) =
        "{place} é uma pasta em um servidor de arquivos. Ela não conta como cópia offline: um ransomware a alcança.",
        "{place} is a folder on a file server. It is not an offline copy: ransomware can reach it.";
    write_on_disk(name) =
        "Escreva este nome no disco, pois as mensagens vão chamá-lo assim: {name}",
        "Write this name on the disk, because messages refer to the disk by it: {name}";
    authenticators_of_then() =
        "senhas e autenticadores também são os do momento restaurado: quem os trocou depois precisa de um novo \
         convite (plantao person reset)",
        "passwords and authenticators are also those of the restored point in time: a person who changed them later \
         needs a new invitation (plantao person reset)";
    await_readmission(count) =
        "o backup não sabe quem saiu da clínica depois dele, por isso estas pessoas ({count}) só entram depois de confirmadas:",
        "the backup does not know who has left the clinic since, so these people ({count}) can sign in only once confirmed:";
    manager_readmits(login) =
        "peça a {login} que entre no sistema web e confirme, na página Pessoas, quem ainda trabalha na clínica",
        "ask {login} to sign in to the web app, and to confirm on the page Pessoas who still works at the clinic";
    no_manager_named() =
        "confirme um gestor que ainda trabalha na clínica, e ele confirma os demais na página Pessoas: plantao person \
         confirm USUÁRIO --ask-paper",
        "confirm a manager who still works at the clinic, who then confirms the others on the page Pessoas: plantao person \
         confirm LOGIN --ask-paper";
    outbox_left(count, place) =
        "A caixa de saída desta cópia tem {count} pedidos de trabalho provisório, que não foram conferidos. Depois de restaurar, entregue-os: plantao outbox import {place}",
        "This copy's outbox has {count} requests of provisional work, which were not checked. After a restore, deliver them: plantao outbox import {place}";
    all_written() = "Nenhuma gravação está em andamento.", "Nothing is being written.";
    clone_found() =
        "Esta cópia foi duplicada de outra. O cluster passa a acompanhar as duas, cada uma com o seu id.",
        "This copy and another one had the same id. The cluster tracks both, each under an id of its own.";
    starts_by_itself() =
        "Para o próximo backup, basta conectar este disco ao servidor de uma unidade.",
        "For the next backup, just plug this disk into a unit's server.";
    not_noted_in_outage() =
        "A cópia pode ser restaurada, mas o cluster não confirmou o registro dela. Repita o backup quando o cluster voltar a gravar.",
        "The copy can be restored, but the cluster has not confirmed recording it. Repeat the backup when the cluster accepts writes again.";
    failure_not_noted() =
        "O cluster não registrou esta falha, e só vai avisar quando a cópia estiver atrasada.",
        "The cluster did not record this failure, and will warn only when the copy is overdue.";

    chunks_in_use(chunks, size) = "Blocos em uso: {chunks} ({size}).", "Chunks in use: {chunks} ({size}).";
    chunks_waiting(chunks, size, days) =
        "Blocos sem uso que ficam por enquanto: {chunks} ({size}). Eles ficam por {days} dias, e enquanto uma restauração deste disco puder precisar deles.",
        "Unused chunks that stay for now: {chunks} ({size}). They stay for {days} days, and while a restore from this disk may need them.";
    chunks_dead(chunks, size) = "Blocos que podem ser removidos: {chunks} ({size}).", "Chunks that can be removed: {chunks} ({size}).";
    most_chunks_dead() =
        "Seriam removidos mais blocos do que os que ficam em uso. Se você não apagou tantos backups, pare: o nó que \
         alimenta este disco pode estar sob ataque.",
        "More chunks would be removed than stay in use. If you have not pruned so much, stop: the node that feeds \
         this disk may be under attack.";
    remove_chunks() = "Remover esses blocos para sempre?", "Remove these chunks for good?";
    chunks_removed(chunks, size) = "Blocos removidos: {chunks} ({size}).", "Chunks removed: {chunks} ({size}).";
    no_chunk_removed() = "Nada foi removido.", "Nothing was removed.";

    waiting() = "Aguardando um disco de backup.", "Waiting for a backup disk.";
    copying(device) = "{device}: copiando. Não desconecte o disco.", "{device}: copying. Do not unplug the disk.";
    done(device) = "{device}: backup concluído. Pode desconectar o disco.", "{device}: the backup is done. You can unplug the disk.";
    failed(device) = "{device}: o backup falhou.", "{device}: the backup failed.";
    mounted_already(device) =
        "{device}: o disco já está montado, então o backup automático não o usa.",
        "{device}: the disk is mounted already, so the automatic backup leaves it alone.";
    unconfirmed(device) =
        "{device}: nada foi gravado, porque o cluster foi restaurado. Para confirmar este disco, monte-o e execute: \
         plantao backup attach DIR",
        "{device}: nothing was written, because the cluster was restored. To confirm this disk, mount it and run: \
         plantao backup attach DIR";
}
