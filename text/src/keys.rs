//! Sentences of `plantao keys`: the guided rotation, its checklist, and the yearly check of the paper.

crate::sentences::sentences! {
    unit_answers(name) = "  {name}: responde", "  {name}: answers";
    unit_is_silent(name) = "  {name}: NÃO responde", "  {name}: does NOT answer";
    one_holder(name, absent) =
        "▲ Só o servidor de {name} vai ter a nova chave. Se ele se perder antes de {absent} voltar, nenhuma unidade \
         lê dados de pacientes até alguém digitar a nova chave de recuperação em uma delas (plantaod unseal). Deixe \
         essa chave ao alcance.",
        "▲ Only the server of {name} will hold the new key. If it is lost before {absent} returns, no unit can read \
         patient data until somebody types the new recovery key at one of them (plantaod unseal). Keep the recovery \
         key within reach.";
    units_get_key() =
        "Estas unidades vão receber a nova chave raiz. Se alguma foi roubada, pare e remova-a antes: plantao member remove NOME --now --reason furto",
        "These units will get the new root key. If one was stolen, stop and remove it first: plantao member remove NAME --now --reason theft";
    ask_begin(label) =
        "Trocar as chaves de criptografia e a chave de recuperação de {label}? Todas as pessoas terão de entrar de \
         novo no sistema web. [s/N]",
        "Change the encryption keys and the recovery key of {label}? Everybody will have to sign in to the web app again. [y/N]";
    ask_again(time) =
        "A última troca de chaves foi em {time}. Começar outra? Responda “não” para concluir os passos da \
         última. [s/N]",
        "The last key rotation was on {time}. Begin another one? Answer “no” to finish the steps of the last \
         one. [y/N]";
    not_begun(time) =
        "Nenhuma troca nova foi iniciada. Concluindo os passos da troca de {time}.",
        "No new rotation was begun. Finishing the steps of the rotation of {time}.";
    ask_current() = "Chave de recuperação atual: ", "Current recovery key: ";
    ask_former() = "Chave de recuperação antiga: ", "Former recovery key: ";
    ask_new() =
        "Digite a nova chave de recuperação, como você a anotou: ",
        "Type the new recovery key, as you wrote it down: ";
    ask_has_paper(id) =
        "A troca de chaves {id} foi interrompida. Você anotou a nova chave de recuperação dela? [s/N]",
        "Key rotation {id} was interrupted. Did you write down its new recovery key? [y/N]";
    does_not_fit() =
        "Esta chave de recuperação não confere. Compare cada grupo com o que você anotou.",
        "This recovery key does not match. Compare each group with what you wrote down.";
    paper_in_file(file) =
        "A nova chave de recuperação está em {file}. Anote-a em papel e apague o arquivo ao terminar.",
        "The new recovery key is in {file}. Write it on paper, and delete the file when you are done.";
    paper_name(number, date) = "chave de recuperação {number}, de {date}", "recovery key {number}, of {date}";
    paper_without_date(number) = "chave de recuperação {number}", "recovery key {number}";
    paper_in_use(name) = "O cluster usa a {name}.", "The cluster uses {name}.";
    write_on_paper(name) =
        "Anote este nome junto da chave de recuperação, pois as mensagens vão chamá-la assim: {name}",
        "Write this name above the recovery key, because messages refer to the key by it: {name}";
    starts_anew(id) =
        "Sem a nova chave de recuperação, a troca {id} não pode continuar. Ela será cancelada, e outra começa.",
        "Without its new recovery key, rotation {id} cannot continue. It will be cancelled, and another one begins.";
    ask_cancel(id) = "Cancelar a troca de chaves {id}? [s/N]", "Cancel key rotation {id}? [y/N]";
    paper_fits() = "A chave de recuperação confere.", "The recovery key is correct.";
    check_due() =
        "Faz mais de um ano que ninguém digita a chave de recuperação: plantao keys check-paper",
        "Nobody has typed the recovery key for more than a year: plantao keys check-paper";

    awaits_paper() =
        "A nova chave de recuperação ainda não foi digitada: plantao keys rotate",
        "The new recovery key has not been typed yet: plantao keys rotate";
    awaits_manager(id) =
        "Peça a um gestor que abra a página /privacidade com o próprio login e confirme a troca de chaves {id}.",
        "Ask a manager to open the page /privacidade with their own login, and to confirm key rotation {id}.";
    then_repeat() = "Depois, repita o mesmo plantao keys rotate.", "Then repeat the same plantao keys rotate.";
    waits(span) =
        "A troca está confirmada e acontece sozinha em {span}. Depois disso, repita plantao keys rotate.",
        "The rotation is confirmed and takes effect automatically in {span}. After that, run plantao keys rotate again.";
    rewraps() =
        "O cluster está passando para as novas chaves. Para concluir: plantao keys rotate",
        "The cluster is moving to the new keys. To finish: plantao keys rotate";
    keep_both() =
        "Por enquanto, guarde a chave de recuperação antiga e a nova.",
        "For now, keep both the old and the new recovery key.";

    ask_medium() =
        "Pendrive vazio para a nova autoridade certificadora (em branco: depois):",
        "Empty USB drive for the new certificate authority (leave empty to do it later):";
    stick_reencrypted(directory) =
        "O pendrive da AC em {directory} abre com a nova chave de recuperação.",
        "The CA drive at {directory} opens with the new recovery key.";
    stick_created(directory) =
        "A nova autoridade certificadora está em {directory} e abre com a nova chave de recuperação.",
        "The new certificate authority is at {directory}, and opens with the new recovery key.";
    stick_unprotected(directory) =
        "A autoridade certificadora em {directory} não é criptografada e ficou como estava.",
        "The certificate authority at {directory} is not encrypted, and stays as it was.";
    stick_pending() =
        "O pendrive da AC ainda depende da chave de recuperação antiga. Conecte-o e repita plantao keys rotate com \
         --dir e as duas chaves de recuperação.",
        "The CA drive still needs the former recovery key. Plug it in, and repeat plantao keys rotate with --dir and \
         both recovery keys.";
    stick_missing() =
        "O cluster ainda não tem uma autoridade certificadora que funcione. Repita plantao keys rotate com --dir e um \
         pendrive vazio.",
        "The cluster has no working certificate authority yet. Repeat plantao keys rotate with --dir and an empty USB drive.";

    checklist() = "O que falta, se você ainda não fez:", "What is left, unless you have done it:";
    check_stick() =
        "- Confira o pendrive da AC: repita o mesmo plantao keys rotate, sem iniciar outra troca. Ele deve dizer que \
         o pendrive da AC abre com a nova chave de recuperação.",
        "- Check the CA drive: repeat the same plantao keys rotate, without beginning another rotation. It must say \
         that the CA drive opens with the new recovery key.";
    assumed_no_exposure() =
        "Esta troca mudou só a chave de recuperação, e por isso autenticadores e contas continuam valendo. Depois de \
         um furto, faça outra, sem --not-exposed.",
        "This rotation has changed only the recovery key, so authenticators and accounts stay valid. After a theft, \
         rotate the keys again without --not-exposed.";
    only_paper_under_way() =
        "a troca em andamento muda só a chave de recuperação; para continuá-la, repita com --not-exposed; se algo \
         vazou, execute antes plantao keys cancel",
        "the rotation under way changes only the recovery key; to continue it, repeat with --not-exposed; if anything \
         was exposed, first run plantao keys cancel";
    change_root() =
        "- Troque a raiz dos certificados, pois a chave de recuperação antiga com uma cópia do pendrive da AC ainda \
         assina certificados: plantao pki rotate-ca start, depois switch e finish.",
        "- Change the root of the certificates, because the former recovery key with a copy of the CA drive can still \
         sign certificates: plantao pki rotate-ca start, then switch and finish.";
    carry_over() =
        "- Passe o cluster para a nova autoridade certificadora: plantao pki rotate-ca start, depois switch e finish.",
        "- Move the cluster to the new certificate authority: plantao pki rotate-ca start, then switch and finish.";
    issue_anew() =
        "Os certificados da autoridade certificadora perdida não podem ser renovados. Emita outros com plantao pki issue; os \
         outros operadores usam plantao context setup.",
        "The certificates of the lost CA cannot be renewed. Issue new ones with plantao pki issue; other operators \
         run plantao context setup.";
    change_mail() =
        "- Troque a senha do e-mail no provedor e informe a nova: plantao notice set",
        "- Change the mail password at the provider, and enter the new one: plantao notice set";
    change_bucket() =
        "- Troque a chave de acesso de cada bucket no provedor.",
        "- Change the access key of each bucket at the provider.";
    change_key_files() =
        "- O arquivo root.key de cada unidade continua o mesmo. Se alguém pode tê-lo copiado, substitua aquele servidor.",
        "- The file root.key of each unit stays the same. If somebody may have copied it, replace that server.";
    reset_people(count) =
        "- Pessoas com autenticador anterior à troca: {count}. Elas só entram de dentro da clínica até um gestor \
         refazer o acesso delas no sistema web.",
        "- People whose authenticator is older than the rotation: {count}. They sign in only inside the clinic until \
         a manager resets their access in the web app.";
    nodes_purge(nodes) =
        "- Estes nós ainda têm as chaves antigas em seus arquivos, e as apagam sozinhos quando estão ligados: {nodes}.",
        "- These nodes still have the former keys in their files, and remove them by themselves when they run: {nodes}.";
    attach_outdated(copies) =
        "- Estas cópias ainda dependem de uma chave de recuperação antiga: {copies}. Atualize cada uma: plantao \
         backup attach DIR. Depois de uma restauração, só o próprio disco informa de qual chave depende: plantao \
         backup verify DIR",
        "- These copies still need the former recovery key: {copies}. Update each of them: plantao backup attach DIR. \
         After a restore, only the disk itself shows which key it needs: plantao backup verify DIR";
    attach_one() =
        "- Faça um backup com as novas chaves: plantao backup attach DIR",
        "- Make a backup with the new keys: plantao backup attach DIR";
    run_drill() =
        "- Prove que o backup restaura: plantao drill run network-loss",
        "- Prove that the backup restores: plantao drill run network-loss";
    keep_former() =
        "Guarde a chave de recuperação antiga por enquanto. Veja em plantao keys status quando os backups não \
         precisarem mais dela.",
        "Keep the former recovery key for now. plantao keys status says when the backups no longer need it.";
    destroy_former() =
        "Nenhum backup em uso precisa da chave de recuperação antiga. Destrua-a só quando o pendrive da AC e o \
         reserva abrirem com a nova, e se você não guardou um disco antigo nem uma linha do tempo anterior a uma \
         restauração.",
        "No backup in use needs the former recovery key. Once the CA drive and its spare open with the new one, \
         destroy the old recovery key, unless you keep an old disk or a timeline from before a restore.";
}
