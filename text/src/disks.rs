//! Sentences about the place of a copy, and about the backup that starts when a disk is plugged in.

crate::sentences::sentences! {
    plain_folder(place) =
        "{place} é uma pasta comum no disco ou na memória deste computador. Ela não conta como cópia offline: um ransomware a alcança.",
        "{place} is a plain folder on this computer's own disk, or in its memory. It is not an offline copy: ransomware can reach it.";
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
        "A caixa de saída desta cópia tem {count} pedidos de trabalho provisório. Depois de restaurar, entregue-os: plantao outbox import {place}",
        "This copy's outbox has {count} requests of provisional work. After a restore, deliver them: plantao outbox import {place}";
    all_written() = "Nenhuma gravação está em andamento.", "Nothing is being written.";
    clone_found() =
        "Esta cópia não é a que o cluster registrou com o id dela, e por isso ganhou um id próprio.",
        "This copy is not the one that the cluster has recorded under its id, so it now has an id of its own.";
    backup_lost(name) =
        "aviso: este disco não tem o último backup registrado para {name}, que agora conta como falho. Se ele não é um clone \
         daquele disco, perdeu dados: troque-o, e aposente o id antigo com plantao backup forget",
        "warning: this disk lacks the last backup that was recorded for {name}, which now counts as failed. Unless it is a clone \
         of that disk, it has lost data: replace it, and retire the former id with plantao backup forget";
    starts_by_itself() =
        "Para o próximo backup, basta conectar este disco ao servidor de uma unidade.",
        "For the next backup, just plug this disk into a unit's server.";
    not_noted_in_outage() =
        "A cópia pode ser restaurada, mas o cluster não confirmou o registro dela. Repita o backup quando o cluster voltar a gravar.",
        "The copy can be restored, but the cluster has not confirmed recording it. Repeat the backup when the cluster accepts writes again.";
    failure_not_noted() =
        "O cluster não registrou esta falha, e só vai avisar quando a cópia estiver atrasada.",
        "The cluster did not record this failure, and will warn only when the copy is overdue.";

    report_the_departure() =
        "Depois de desconectá-lo, execute plantao backup status neste computador. Só então ele conta como cópia offline.",
        "Once it is unplugged, run plantao backup status on this computer. Only then does it count as an offline copy.";
    clocks_differ() =
        "Nenhum histórico vencido foi apagado, porque o relógio deste computador e o do cluster diferem em mais de um dia.",
        "No expired history was deleted, because the clocks of this computer and of the cluster differ by more than a day.";

    rereading() = "conferindo", "rereading";
    copying_files() = "copiando", "copying";
    reading_back() = "relendo", "reading back";
    restoring_on_trial() = "restaurando em teste", "restoring on trial";
    trial_passed() =
        "Um teste restaurou os dados desta cópia. Ele não usa a chave de recuperação, e não a prova.",
        "A trial has restored the data from this copy. It does not use the recovery key, and does not prove it.";
    trial_postponed(why) =
        "A restauração de teste ficou para o próximo backup, e nenhum histórico vencido foi apagado:\n{why}",
        "The trial restore waits for the next backup, and no expired history was deleted:\n{why}";
    trial_needs_images() = "faltam imagens na cópia", "the copy lacks images";
    trial_needs_a_unit() = "nenhum nó de unidade alcança a maioria", "no unit's node reaches a majority";
    trial_not_noted() =
        "O cluster não registrou esta restauração de teste. Repita-a quando ele voltar a gravar, com o certificado de um operador.",
        "The cluster did not record this trial restore. Repeat it when the cluster accepts writes, with an operator's certificate.";
    never() = "nunca", "never";
    evidence(name, tried, with_key, read) =
        "{name}: restauração de teste: {tried}; com a chave de recuperação: {with_key}; leitura mais antiga: {read}.",
        "{name}: trial restore: {tried}; with the recovery key: {with_key}; oldest read: {read}.";
    own_archive() =
        "Este simulado leu o histórico de um nó, e não prova nenhum backup.",
        "This drill read a node's own archive, and proves no backup.";
    total_loss(age, until) =
        "Perder todos os nós hoje custaria {age} de trabalho: o backup offline vai até {until}.",
        "Losing every node today would cost {age} of work: the offline backup ends at {until}.";
    total_loss_of_all() =
        "Perder todos os nós hoje poderia custar todos os dados: nenhum backup está offline e foi restaurado em teste.",
        "Losing every node today could cost all data: no backup is both offline and restored on trial.";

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
