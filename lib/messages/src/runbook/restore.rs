//! The runbooks for days on which data must come back: a mistake, the loss of every server, and ransomware.
//! They are the short forms of the manual's pages with the same file names.

use super::{RunbookCluster, RunbookPage, contacts_section, new_page};

/// The unit that the examples name.
fn first_unit(cluster: &RunbookCluster) -> &str {
    cluster.nodes.iter().find(|node| node.keyed).map_or("centro", |node| node.name.as_str())
}

pub(super) fn undo_page(cluster: &RunbookCluster) -> RunbookPage {
    let body = format!(
        "Alguém cancelou, remarcou ou sobrescreveu dados. O cluster guarda as versões anteriores, e a clínica \
         continua funcionando. **Peça à equipe que não agende tudo de novo.**\n\n\
         ## Quem age\n\
         A TI, com quem sabe o último horário em que tudo estava certo.\n\n\
         {}\n\
         ## Tenha à mão\n\
         O pendrive da autoridade certificadora e a chave de recuperação.\n\n\
         ## O que fazer\n\
         1. O certificado de operador não abre dados de pacientes. Emita um certificado provisório de gestor:\n\n\
         ```console\n\
         $ plantao pki issue --name desfazer --role manager --days 1 --out .\n\
         ```\n\n\
         2. Veja o que voltaria; isto não altera nada. Troque a unidade, o dia dos agendamentos e o último horário \
         certo, que é o horário da unidade:\n\n\
         ```console\n\
         $ plantao {identity} undo plan {scope}\n\
         ```\n\n\
         3. Traga de volta. Se o comando for interrompido, repita-o:\n\n\
         ```console\n\
         $ plantao {identity} undo apply {scope} --reason engano\n\
         ```\n\n\
         Para desfazer só o que uma pessoa fez, troque `--day` e `--at` por `--changed-by LOGIN --since HORÁRIO`.\n\n\
         ## Como conferir\n\
         Repita o passo 2: ele diz \"Nada a desfazer\". Peça à recepção que olhe a agenda.\n\n\
         ## No fim, sempre\n\
         O certificado provisório lê dados de pacientes. Revogue-o e apague os arquivos:\n\n\
         ```console\n\
         $ plantao pki revoke desfazer --yes\n\
         $ rm desfazer.crt desfazer.key\n\
         ```\n",
        contacts_section(cluster),
        identity = "--cert desfazer.crt --key desfazer.key",
        scope = format_args!("--unit {} --day 2026-12-22 --at '2026-12-22 17:55'", first_unit(cluster)),
    );
    new_page("desfazer.md", "Desfazer um engano", cluster, &body)
}

pub(super) fn total_loss_page(cluster: &RunbookCluster) -> RunbookPage {
    let first = first_unit(cluster);
    let others = cluster.nodes.iter().filter(|node| node.name != first);
    let invitations: String = others
        .map(|node| format!("   - `plantao member add {}{}`\n", node.name, if node.keyed { "" } else { " --off-site" }))
        .collect();
    let body = format!(
        "Não sobrou nenhum nó confiável. Se sobrou algum, use `maioria-perdida.md`, porque os dados dele são mais \
         recentes. **Você perde o que foi gravado depois da última cópia para o disco de backup.**\n\n\
         ## Quem age\n\
         A TI e quem responde pela clínica.\n\n\
         {}\n\
         ## Tenha à mão\n\
         - O disco de backup mais recente, montado em `/media/backup`.\n\
         - A chave de recuperação, digitada em uma só linha no arquivo `papel.txt`. Sem ela, ninguém restaura.\n\
         - Um servidor com Debian e os pacotes `plantaod` e `plantao`, ainda sem nó.\n\
         - Um pendrive vazio, montado em `/media/nova`, para a nova autoridade certificadora.\n\n\
         ## O que fazer\n\
         Mantenha os servidores antigos desligados. Execute tudo como root.\n\n\
         1. Veja até quando vai o disco. Se houver vários, use o mais recente:\n\n\
         ```console\n\
         $ plantao backup verify /media/backup\n\
         ```\n\n\
         2. Restaure. Para um estado anterior, acrescente `--at '2026-12-22 17:55'`:\n\n\
         ```console\n\
         $ plantaod setup --network {name} --name {first} --authority /media/nova --restore /media/backup \
         --recovery-file papel.txt\n\
         ```\n\n\
         3. Anote até que horário o comando restaurou: a equipe lança de novo o que veio depois. Apague `papel.txt`.\n\
         4. Convide cada um dos outros servidores com `member add`.\n\
         {invitations}5. Os certificados antigos não valem mais. Emita outros para os programas e repita o `context \
         setup` no computador de cada operador. Instale nos navegadores o `raiz.crt` de cada sistema web.\n\
         6. Peça a um gestor que revise o acesso de todas as pessoas, na página Pessoas.\n\
         7. Copie o pendrive novo e faça um backup em um disco vazio. Guarde o disco antigo como está.\n\n\
         ## Como conferir\n\
         ```console\n\
         $ plantao unit list\n\
         $ plantao status --check\n\
         ```\n\
         As unidades aparecem, e a situação é BOA ou SEM RESERVA. Peça à recepção que entre no sistema web e olhe a agenda.\n\n\
         ## Como voltar\n\
         A restauração não altera o disco de backup: dá para repeti-la em outro servidor, com outro horário.\n",
        contacts_section(cluster),
        name = cluster.name,
    );
    new_page("tudo-perdido.md", "Todos os servidores se perderam", cluster, &body)
}

pub(super) fn ransomware_page(cluster: &RunbookCluster) -> RunbookPage {
    let body = format!(
        "Há arquivos criptografados, um pedido de resgate ou sinais de um invasor. Se alguém só alterou dados, e os \
         servidores estão seguros, use `desfazer.md`.\n\n\
         ## Desconecte agora, nesta ordem\n\
         1. Retire **o disco de backup** e o pendrive da autoridade certificadora.\n\
         2. Corte a conexão de rede do nó externo.\n\
         3. Tire o cabo de rede e desligue o Wi-Fi de todos os outros computadores.\n\
         4. Se o backup também vai para um bucket, desative a chave dele a partir de um aparelho limpo.\n\n\
         Não formate nada: os discos servem de prova.\n\n\
         ## Quem age\n\
         A TI e o encarregado de dados, hoje: a clínica tem três dias úteis para comunicar à ANPD. Quem controlou o \
         servidor de uma unidade pode ter lido todos os dados e copiado a chave raiz. Trocá-la depois da restauração, \
         com `plantao keys rotate`, protege só o que for gravado dali em diante.\n\n\
         {}\n\
         ## Tenha à mão\n\
         Um computador limpo, recém-instalado; o disco de backup, montado só nele, em `/media/backup`; a chave de \
         recuperação, digitada no arquivo `papel.txt`; uma impressora.\n\n\
         ## O que fazer\n\
         1. Veja o período que o disco cobre e extraia os dados de um horário anterior ao ataque:\n\n\
         ```console\n\
         $ plantao backup verify /media/backup\n\
         $ plantaod extract --from /media/backup --recovery-file papel.txt --at '2026-12-22 17:55' --out documentos\n\
         ```\n\n\
         2. Abra `documentos/agenda.csv`. Se já houver alterações do invasor, apague `documentos` e repita com um \
         horário anterior. Imprima a agenda dos próximos dias e apague `documentos`, que não é criptografado.\n\
         3. Siga `tudo-perdido.md` em servidores limpos, com o mesmo `--at`. Os certificados que o invasor copiou \
         deixam de valer.\n\
         4. Dê uma senha nova a cada pessoa, por exemplo: `plantao person reset renata`. Troque a senha do e-mail de \
         avisos e a chave do bucket.\n\n\
         ## Como conferir\n\
         ```console\n\
         $ plantao status --check\n\
         $ plantao person list\n\
         ```\n\
         A situação é BOA ou SEM RESERVA, e a lista só tem pessoas que você conhece. Há um backup novo em um disco desconectado.\n\n\
         ## Como voltar\n\
         Não ligue os servidores antigos à rede antes de reinstalar o sistema deles.\n",
        contacts_section(cluster),
    );
    new_page("ransomware.md", "Ransomware", cluster, &body)
}
