//! The items of `plantao todo` that are neither a warning nor a finding of `doctor`. The first line says what is wrong, and the
//! second gives the remedy.

crate::sentences::sentences! {
    no_majority(node) =
        "{node} não alcança a maioria dos nós: por ele nada é confirmado, e uma unidade isolada só pode trabalhar em \
         modo provisório\n\
         ligue os servidores que não respondem; se nenhum outro responde, confira a internet de {node}; se eles se \
         perderam de vez: plantao quorum show",
        "{node} reaches no majority: nothing is confirmed through it, and a unit that is cut off can only work \
         provisionally\n\
         start the servers that do not answer; if no other answers, check the internet link of {node}; if they are \
         lost for good: plantao quorum show";
    paused() =
        "a troca automática de líder está em pausa: se o líder parar, nada é confirmado\n\
         ao terminar a manutenção: plantao resume; se nenhum nó lidera, plantao status diz qual eleger",
        "automatic changes of leader are paused: if the leader stops, nothing is confirmed\n\
         when your maintenance is over: plantao resume; if no node leads, plantao status says which one to elect";
    no_unit() =
        "nenhuma unidade que responde consegue abrir os dados dos pacientes\n\
         resolva primeiro os itens sobre unidades sem a chave raiz ou que não respondem",
        "no unit that answers can decrypt patients' data\n\
         begin with the items about units that lack the root key or do not answer";
    silent(name) =
        "{name} não responde\n\
         confira a energia e a internet de lá; se o servidor se perdeu: plantao member replace {name} --invite \
         --reason perdido; se foi furtado, siga antes a página servidor-furtado do manual",
        "{name} does not answer\n\
         check its power and its internet link; if the server is lost: plantao member replace {name} --invite \
         --reason lost; if it was stolen, first follow the page stolen-server of the manual";
    silent_without_majority(name) =
        "{name} não responde a este nó\n\
         ligue para lá e pergunte pela energia, pela internet e pelo que o sistema web diz; não substitua nem apague \
         nada ainda",
        "{name} does not answer this node\n\
         phone that unit, and ask about power, internet and what the web app says; do not replace or wipe anything yet";
    unheard(name) =
        "a lista pode estar incompleta: {name} não informou tudo\n\
         repita em um minuto; se continuar: plantao doctor",
        "the list may be incomplete: {name} did not report everything\n\
         repeat in a minute; if it lasts: plantao doctor";
    awaited(name) =
        "a lista pode estar incompleta: um nó acabou de ligar, e ainda não há notícia de {name}\nrepita em meio minuto",
        "the list may be incomplete: a node has just started, and there is no news of {name} yet\nrepeat in half a minute";
    outdated() =
        "há um programa novo instalado, que ainda não está rodando\n\
         plantao restart --outdated",
        "a new program is installed, and does not run yet\n\
         plantao restart --outdated";
    unfinished_upgrade() =
        "todos os nós rodam a versão nova, e a atualização não foi concluída\n\
         depois de alguns dias de uso, atualize o disco de backup e conclua, sem volta: plantao upgrade finalize --reason \
         'versão nova'",
        "all nodes run the new version, and the upgrade is not finished\n\
         after some days of use, update the backup disk and finalize the upgrade, which cannot be undone: \
         plantao upgrade finalize --reason 'new \
         version'";
    few_voters() =
        "o cluster tem menos de três votantes: se um servidor parar, nada é confirmado\n\
         adicione outro servidor: plantao member add --help",
        "the cluster has fewer than three voters: if one server stops, nothing is confirmed\n\
         add another server: plantao member add --help";
    copies() =
        "não está provado que tudo tem três cópias, em duas mídias, uma delas externa\n\
         depois de um backup ou de um nó novo, espere alguns minutos; se continuar, veja o que falta: plantao compliance 321",
        "it is not proved that everything has three copies on two media, one of them off-site\n\
         after a backup or a new node, wait a few minutes; if it lasts, see what is missing: plantao compliance 321";
    no_directory() =
        "o cluster ainda não tem unidades cadastradas, e por isso não aceita pacientes nem importações\n\
         cadastre cada uma com o nome do servidor dela, como em: plantao unit add centro --name 'Unidade Centro'; \
         depois: plantao room add, plantao practitioner add e plantao person invite",
        "the cluster has no units yet, so it takes neither patients nor imports\n\
         register each under the name of its server, as in: plantao unit add centro --name 'Unidade Centro'; then: \
         plantao room add, plantao practitioner add and plantao person invite";
    unlocked(name) =
        "o servidor de {name} não tem tranca: quem o furtar lê os dados de todos os pacientes\n\
         rode nele plantaod lock; só marque este item como feito se os discos dele são criptografados (LUKS)",
        "the server of {name} has no lock: a thief of it reads the data of all patients\n\
         run plantaod lock on it; mark this item as done only if its disks are encrypted (LUKS)";
    orphaned_key(key, maker, serial) =
        "a chave {key} foi criada por {maker}, que perdeu o acesso e pode ter uma cópia\n\
         emita outra para o programa com plantao pki issue, e depois revogue esta: plantao pki revoke {serial}",
        "the key {key} was made by {maker}, who has lost access and may have a copy\n\
         issue another one for the program with plantao pki issue, and then revoke this one: plantao pki revoke {serial}";
    program_secrets(count) =
        "programas cujo segredo um ex-gestor pode conhecer: {count}\n\
         peça a um gestor para gerar um novo segredo para cada um, em Pessoas, Programas",
        "programs whose secret a former manager may know: {count}\n\
         ask a manager to make a new secret for each one, under Pessoas, Programas";
    manager_waits() =
        "o novo link de um gestor vai valer depois de três dias, sem a confirmação de um gestor\n\
         veja de quem em plantao person list; se ninguém pediu isso: plantao person end USUÁRIO",
        "a manager's new link will work after three days, without the confirmation of a manager\n\
         see whose it is in plantao person list; if nobody asked for it: plantao person end LOGIN";
    real_cluster() =
        "o cluster foi restaurado, e não envia e-mail nem chama o monitor externo\n\
         se este é o cluster de verdade, e não um ensaio, marque este item como feito",
        "the cluster was restored, and sends no e-mail and calls no external monitor\n\
         if this is the real cluster and no rehearsal, mark this item as done";
    readmission(count) =
        "pessoas que não conseguem entrar desde a restauração: {count}\n\
         um gestor as confirma na página Pessoas; se nenhum consegue entrar: plantao person confirm USUÁRIO --ask-paper",
        "people who cannot sign in since the restore: {count}\n\
         a manager confirms them on the page Pessoas; if none can sign in: plantao person confirm LOGIN --ask-paper";
    router_user(name, address) =
        "{name} entra sem código a partir de {address}, que conta como de fora depois de plantao upgrade finalize\n\
         dê a essa pessoa o endereço do servidor na rede local ou um aplicativo autenticador; se ninguém da internet \
         chega por esse endereço, ponha PLANTAO_WEB_INSIDE=local,router em /etc/plantao/web.env",
        "{name} signs in without a code from {address}, which counts as outside after plantao upgrade finalize\n\
         give that person the server's address in the local network, or an authenticator app; if nobody from the \
         internet arrives from that address, put PLANTAO_WEB_INSIDE=local,router into /etc/plantao/web.env";
    no_mail() =
        "ninguém recebe e-mail quando algo falha\n\
         plantao notice set --help",
        "nobody gets an e-mail when something fails\n\
         plantao notice set --help";
    no_backup() =
        "não há backup fora do alcance de um ransomware; uma pasta ou um disco sempre conectado não conta\n\
         monte um disco externo, execute plantao backup attach /media/backup, desconecte-o e execute plantao backup status no mesmo computador",
        "no backup is out of the reach of ransomware; a folder or a disk that stays plugged in does not count\n\
         mount an external disk, run plantao backup attach /media/backup, unplug it, and run plantao backup status on that computer";
    no_backup_since_restore() =
        "o cluster restaurado ainda não tem um backup fora do alcance de um ransomware\n\
         guarde como está o disco do qual você restaurou; monte um disco vazio, execute plantao backup attach \
         /media/backup e desconecte-o",
        "the restored cluster has no backup out of the reach of ransomware yet\n\
         keep the disk that you restored from as it is; mount an empty disk, run plantao backup attach /media/backup, \
         and unplug it";
    never_protected(name) =
        "o computador {name} ainda não tem um backup protegido\n\
         plantao computer list diz o que falta: um gestor libera as senhas, e você instala e executa o script",
        "the computer {name} has no protected backup yet\n\
         plantao computer list says what is missing: a manager releases the passwords, and you install and run the script";
    no_drill() =
        "nenhum simulado recente restaurou o histórico dos próprios nós\nplantao drill run network-loss",
        "no recent drill has restored from the nodes' own archive\nplantao drill run network-loss";
    untried_disk(name, place) =
        "nenhum teste recente restaurou o backup {name}\n\
         conecte o disco ao servidor de uma unidade, ou monte-o e execute: plantao backup attach {place}",
        "no recent trial has restored the backup {name}\n\
         plug the disk into a unit's server, or mount it and run: plantao backup attach {place}";
    worn_disk(name, count, id) =
        "{count} backups tiveram de substituir arquivos danificados em {name}\n\
         faça o backup em um disco novo e aposente este: plantao backup forget {id}",
        "{count} backups had to replace damaged files on {name}\n\
         make the backup on a new disk, and retire this one: plantao backup forget {id}";
    untried_bucket(name, place) =
        "nenhum teste recente restaurou o backup {name}\nplantao backup verify {place} --ask-paper",
        "no recent trial has restored the backup {name}\nplantao backup verify {place} --ask-paper";
    slow_drill() =
        "o último simulado trouxe os dados de volta, mas demorou mais que a meta\n\
         veja as medidas em plantao drill list; use um disco ou servidor mais rápido e repita o simulado",
        "the last drill brought the data back, but took longer than its goal\n\
         see the figures in plantao drill list; use a faster disk or server, and repeat the drill";
    certificates(count) =
        "certificados no fim da validade: {count}\n\
         veja quais são e como renová-los: plantao pki list --due",
        "certificates that are about to expire: {count}\n\
         see which they are and how to renew them: plantao pki list --due";
    reviews(count) =
        "pessoas com a revisão de acesso pendente: {count}\n\
         um gestor mantém ou encerra cada acesso na página Pessoas",
        "people whose access is due for review: {count}\n\
         a manager keeps or ends each access on the page Pessoas";
    program_allergies(count) =
        "programas que não recebem as alergias registradas em outras unidades: {count}\n\
         um gestor libera ou dispensa esse acesso em Pessoas, Programas, e outra pessoa confirma",
        "programs that do not get the allergies of other units: {count}\n\
         a manager grants or declines that right under Pessoas, Programas, and a second person confirms";
    import_questions(source) =
        "a importação de {source} tem perguntas sem resposta sobre colunas que podem indicar alergia, óbito ou cancelamento\n\
         repita essa importação com --dry-run para ver as perguntas, e responda com --columns ou na página Importar",
        "the import from {source} has open questions about columns that may mean an allergy, a death or a cancellation\n\
         repeat that import with --dry-run to see the questions, and answer them with --columns or on the page Importar";
    emergencies(count) =
        "acessos de emergência a revisar: {count}\n\
         um gestor lê os motivos na página Pessoas",
        "emergency accesses that wait for a review: {count}\n\
         a manager reads the reasons on the page Pessoas";

    staff_would_stop(lack) =
        "se o servidor de uma unidade parar, a equipe dela não continua: {lack}",
        "if a unit's server stops, its staff cannot go on: {lack}";

    new_certificates() =
        "depois de plantaod setup --restore, nenhum certificado antigo vale: os programas e os navegadores da clínica \
         precisam de novos\n\
         veja os antigos em plantao pki list, e emita outro para cada programa: plantao pki issue --name NOME --role \
         integration --out PASTA_NOVA; em cada navegador, instale a nova raiz do sistema web da unidade",
        "after plantaod setup --restore, no earlier certificate is valid: the clinic's programs and browsers need new \
         ones\n\
         see the earlier ones in plantao pki list, and issue a new one for each program: plantao pki issue --name \
         NAME --role integration --out NEW_DIR; install the new root of the unit's web app in each browser";
    former_keys() =
        "se a clínica trocou as chaves depois do backup restaurado, o cluster voltou às chaves antigas, inclusive à \
         de recuperação\n\
         nesse caso: plantao keys rotate; dê o passo como feito só se a chave de recuperação que você usou é a mais \
         recente",
        "if the clinic changed its keys after the restored backup, the cluster has the former keys and recovery key \
         again\n\
         in that case: plantao keys rotate; tick the step off only if the recovery key that you used is the newest";
    by_restore() = "a restauração", "the restore";
    by_changed_access() = "uma mudança no acesso de quem aprovou", "a change in an approver's access";
    cancelled_erasure(cause, number) =
        "{cause} cancelou a eliminação {number}, e os pacientes dela continuam no sistema\n\
         avise o encarregado de dados, que a pede de novo na página Privacidade; só se ele desistir, dê o passo como \
         feito",
        "{cause} has cancelled erasure {number}, and its patients are still in the cluster\n\
         tell the data protection officer, who requests it again on the page Privacidade; tick the step off \
         only if they no longer want the erasure";
    hidden_patients(number) =
        "a eliminação {number} oculta pacientes: a recepção não os encontra, e ninguém abre os prontuários deles\n\
         o encarregado de dados e um gestor decidem na página Privacidade, e plantao erasure list mostra em que pé eles estão; avise a recepção para não cadastrar de novo quem sumiu da busca",
        "erasure {number} hides patients: reception does not find them, and nobody can open their charts\n\
         the data protection officer and a manager decide on the page Privacidade, and plantao erasure list shows how far they are; tell reception not to register again somebody who has vanished from the search";
    stick() =
        "o pendrive da autoridade certificadora pode depender da chave de recuperação antiga\n\
         conecte-o, execute plantao keys rotate e responda não quando ele oferecer outra troca",
        "the CA drive may still need the former recovery key\n\
         plug it in, run plantao keys rotate, and answer no when it offers another rotation";
    removed_unit(name, node) =
        "o antigo servidor de {name} (nó {node}) saiu do cluster e tinha a chave raiz que ainda está em uso\n\
         se ele foi furtado ou sumiu: plantao keys rotate, sem --not-exposed; se o disco foi apagado ou destruído: \
         plantao erasure destroyed --node {node}",
        "the former server of {name} (node {node}) has left the cluster, and had the root key that is still in use\n\
         if it was stolen or is missing: plantao keys rotate, without --not-exposed; if its disk is wiped or \
         destroyed: plantao erasure destroyed --node {node}";
    computer_before_restore(name, copy) =
        "o servidor de {name} anterior à restauração pode ter a chave raiz que o cluster ainda usa\n\
         se ele foi furtado ou sumiu: plantao keys rotate; se o disco foi apagado ou destruído: plantao erasure \
         destroyed --copy {copy}",
        "the server that {name} had before the restore may have the root key that is still in use\n\
         if it was stolen or is missing: plantao keys rotate; if its disk is wiped or destroyed: plantao erasure \
         destroyed --copy {copy}";
    stolen_unit(name, node) =
        "o servidor furtado de {name} (nó {node}) tinha a chave raiz que o cluster ainda usa\n\
         plantao keys rotate, sem --not-exposed",
        "the stolen server of {name} (node {node}) had the root key that is still in use\n\
         plantao keys rotate, without --not-exposed";
    unless_unopened() =
        "; o servidor tinha tranca, então você pode dispensar a troca de chaves se o código de desbloqueio está \
         seguro, o servidor se trancou ou ficou sem energia, e plantao lock status mostra que ninguém o desbloqueou",
        "; the server had a lock, so you may skip the key rotation if its unlock code is safe, it has locked \
         itself or lost its power, and plantao lock status shows that nobody unlocked it";
    may_be_open() =
        "; ele não confirmou que se trancou, e ainda pode estar desbloqueado",
        "; it has not confirmed that it has locked itself, and may still be unlocked";
    two_roots() =
        "a troca da raiz dos certificados não terminou, e a raiz antiga ainda vale\n\
         plantao pki rotate-ca finish conclui a troca ou diz o que falta",
        "the change of the root certificate is not finished, and the old root is still trusted\n\
         plantao pki rotate-ca finish completes the change, or says what is missing";
    old_script(name) =
        "o computador {name} não faz backup desde que o script dele deixou de valer\n\
         instale nele o script novo e execute-o; se você ainda não gerou um: plantao computer renew {name}",
        "the computer {name} has made no backup since its script stopped being valid\n\
         install its new script there, and run it; if you have made none yet: plantao computer renew {name}";
    other_secrets() =
        "a troca de chaves não muda a raiz dos certificados, a senha do e-mail nem as chaves dos buckets\n\
         plantao pki rotate-ca start, depois switch e finish, renovando no caminho os certificados de programas e operadores; troque a senha e as chaves nos provedores, e informe a \
         senha com plantao notice set",
        "a key rotation does not change the root of the certificates, the mail password or the keys of buckets\n\
         plantao pki rotate-ca start, then switch and finish, and renew the certificates of programs and operators on the way; change the password and the keys at their providers, and \
         enter the password with plantao notice set";
    former_paper(copy, place) =
        "a cópia {copy} ainda depende de uma chave de recuperação antiga\n\
         guarde essa chave até atualizar a cópia: plantao backup attach {place}",
        "the copy {copy} still needs a former recovery key\n\
         keep that recovery key until you have updated the copy: plantao backup attach {place}";
    unknown_paper(copy, place) =
        "o cluster restaurado não sabe de qual chave de recuperação a cópia {copy} depende\n\
         guarde todas as chaves de recuperação; veja qual é com plantao backup verify {place}, e atualize a cópia: \
         plantao backup attach {place}",
        "the restored cluster does not know which recovery key the copy {copy} needs\n\
         keep all recovery keys; see which it is with plantao backup verify {place}, and update the copy: plantao \
         backup attach {place}";
    drill_after_rotation() =
        "nenhum simulado provou que o backup abre com as chaves novas\n\
         plantao drill run network-loss",
        "no drill has proved that the backup opens with the new keys\n\
         plantao drill run network-loss";
    erased_on_copy(copy, place) =
        "a cópia {copy} ainda tem as chaves de pacientes eliminados\n\
         execute plantao backup attach {place} agora, e de novo 31 dias depois; só conectar o disco não basta",
        "the copy {copy} still has the keys of erased patients\n\
         run plantao backup attach {place} now, and again 31 days later; plugging the disk in is not enough";
    erased_on_untracked(name, id) =
        "o cluster não acompanha {name}, que pode ter as chaves de pacientes eliminados\n\
         se é um backup que ainda serve, como o da última restauração: plantao backup attach DIR; se já foi apagado \
         ou destruído: plantao erasure destroyed --copy {id}; se foi furtado ou perdido: plantao erasure stolen \
         --copy {id}",
        "the cluster does not track {name}, which may have the keys of erased patients\n\
         if it is a backup that you still need, such as that of the last restore: plantao backup attach DIR; once it \
         is wiped or destroyed: plantao erasure destroyed --copy {id}; if it was stolen or lost: plantao erasure \
         stolen --copy {id}";
    erased_on_removed(name, node) =
        "{name} saiu de uso e pode ter as chaves de pacientes eliminados\n\
         apague ou destrua e declare: plantao erasure destroyed --node {node}; se foi furtado ou perdido: plantao erasure stolen \
         --node {node}",
        "{name} is out of use, and may have the keys of erased patients\n\
         wipe or destroy it, and declare that: plantao erasure destroyed --node {node}; if it was stolen or lost: plantao \
         erasure stolen --node {node}";
}
