//! Sentences of `plantao keys`: the guided rotation, its checklist, and the yearly check of the paper.

crate::sentences::sentences! {
    unit_answers(name) = "  {name}: responde", "  {name}: answers";
    unit_is_silent(name) = "  {name}: NÃO responde", "  {name}: does NOT answer";
    one_holder(name, absent) =
        "▲ Só o computador de {name} vai ter a nova chave. Se ele se perder antes de {absent} voltar, nenhuma unidade abre \
         pacientes até alguém digitar a nova senha de papel em uma delas (plantaod unseal). Deixe o papel ao alcance.",
        "▲ Only the computer of {name} will hold the new key. If it is lost before {absent} returns, no unit opens a patient \
         until somebody types the new paper passphrase at one of them (plantaod unseal). Keep the paper within reach.";
    units_get_key() =
        "Estas unidades vão receber a nova chave raiz. Se alguma foi roubada, pare e remova-a antes: plantao member remove NOME --reason furto",
        "These units will get the new root key. If one was stolen, stop and remove it first: plantao member remove NAME --reason theft";
    ask_begin(label) =
        "Trocar as chaves e a senha de papel de {label}? Todas as pessoas terão de entrar de novo na página. [s/N]",
        "Change the keys and the paper passphrase of {label}? Everybody will have to sign in to the page again. [y/N]";
    ask_again(time) =
        "A última troca de chaves foi em {time}. Começar outra? Responda não para concluir os passos daquela. [s/N]",
        "The last key rotation was on {time}. Begin another one? Answer no to finish the steps of that one. [y/N]";
    not_begun(time) =
        "Nenhuma troca nova foi iniciada. Concluindo os passos da troca de {time}.",
        "No new rotation was begun. Finishing the steps of the rotation of {time}.";
    ask_current() = "Senha de papel atual: ", "Current paper passphrase: ";
    ask_former() = "Senha de papel antiga: ", "Former paper passphrase: ";
    ask_new() = "Digite a nova senha, lendo do papel: ", "Type the new passphrase, reading from the paper: ";
    ask_has_paper(id) =
        "A troca de chaves {id} foi interrompida. Você anotou a nova senha de papel dela? [s/N]",
        "Key rotation {id} was interrupted. Did you write down its new paper passphrase? [y/N]";
    does_not_fit() =
        "Esta senha não confere. Compare cada grupo com o papel.",
        "This passphrase does not fit. Compare each group with the paper.";
    paper_in_file(file) =
        "A nova senha de papel está em {file}. Anote-a em papel e apague o arquivo ao terminar.",
        "The new paper passphrase is in {file}. Write it on paper, and delete the file when you are done.";
    paper_name(number, date) = "papel {number}, de {date}", "paper {number}, of {date}";
    paper_without_date(number) = "papel {number}", "paper {number}";
    paper_in_use(name) = "A rede usa o {name}.", "The network uses {name}.";
    write_on_paper(name) =
        "Escreva no alto do papel, pois as mensagens vão chamá-lo assim: {name}",
        "Write this at the top of the paper, because messages will call it so: {name}";
    starts_anew(id) =
        "Sem a nova senha de papel, a troca {id} não pode continuar. Ela será cancelada, e outra começa.",
        "Without its new paper passphrase, rotation {id} cannot continue. It will be cancelled, and another one begins.";
    ask_cancel(id) = "Cancelar a troca de chaves {id}? [s/N]", "Cancel key rotation {id}? [y/N]";
    paper_fits() = "A senha de papel confere.", "The paper passphrase fits.";
    check_due() =
        "Faz mais de um ano que ninguém digita a senha de papel: plantao keys check-paper",
        "Nobody has typed the paper passphrase for more than a year: plantao keys check-paper";

    awaits_paper() =
        "A nova senha de papel ainda não foi digitada: plantao keys rotate",
        "The new paper passphrase has not been typed yet: plantao keys rotate";
    awaits_manager(id) =
        "Peça a um gestor que abra a página /privacidade com o próprio login e confirme a troca de chaves {id}.",
        "Ask a manager to open the page /privacidade with their own login, and to confirm key rotation {id}.";
    then_repeat() = "Depois, repita o mesmo plantao keys rotate.", "Then repeat the same plantao keys rotate.";
    waits(span) =
        "A troca está confirmada e acontece sozinha em {span}. Depois disso, repita plantao keys rotate.",
        "The rotation is confirmed and switches by itself in {span}. After that, run plantao keys rotate again.";
    rewraps() =
        "A rede está passando para as novas chaves. Para concluir: plantao keys rotate",
        "The network is moving to the new keys. To finish: plantao keys rotate";
    keep_both() = "Por enquanto, guarde os dois papéis.", "For now, keep both papers.";

    ask_medium() =
        "Pendrive vazio para a nova autoridade certificadora (em branco: depois):",
        "Empty USB stick for the new certificate authority (leave empty to do it later):";
    stick_reencrypted(directory) =
        "O pendrive em {directory} abre com o novo papel.",
        "The stick at {directory} opens with the new paper.";
    stick_created(directory) =
        "A nova autoridade certificadora está em {directory} e abre com o novo papel.",
        "The new certificate authority is at {directory}, and opens with the new paper.";
    stick_unprotected(directory) =
        "A autoridade certificadora em {directory} não é criptografada e ficou como estava.",
        "The certificate authority at {directory} is not encrypted, and stays as it was.";
    stick_pending() =
        "O pendrive ainda depende do papel antigo. Conecte-o e repita plantao keys rotate com --dir e os dois papéis.",
        "The stick still needs the former paper. Plug it in, and repeat plantao keys rotate with --dir and both papers.";
    stick_missing() =
        "A rede ainda não tem uma autoridade certificadora que funcione. Repita plantao keys rotate com --dir e um pendrive vazio.",
        "The network has no working certificate authority yet. Repeat plantao keys rotate with --dir and an empty stick.";

    checklist() = "O que falta, se você ainda não fez:", "What is left, unless you have done it:";
    check_stick() =
        "- Confira o pendrive: repita o mesmo plantao keys rotate, sem iniciar outra troca. Ele deve dizer que o pendrive abre \
         com o novo papel.",
        "- Check the stick: repeat the same plantao keys rotate, without beginning another rotation. It must say that the \
         stick opens with the new paper.";
    assumed_no_exposure() =
        "Esta troca mudou só o papel, e por isso autenticadores e contas continuam valendo. Depois de um furto, faça outra, sem \
         --not-exposed.",
        "This rotation has changed only the paper, so authenticators and accounts stay valid. After a theft, make another one without \
         --not-exposed.";
    only_paper_under_way() =
        "a troca em andamento muda só o papel; para continuá-la, repita com --not-exposed; se algo vazou, execute antes plantao \
         keys cancel",
        "the rotation under way changes only the paper; to continue it, repeat with --not-exposed; if anything was exposed, first \
         run plantao keys cancel";
    change_root() =
        "- Troque a raiz dos certificados, pois o papel antigo com uma cópia do pendrive ainda assina: plantao pki rotate-ca start, \
         depois switch e finish.",
        "- Change the root of the certificates, because the former paper with a copy of the stick still signs: plantao pki \
         rotate-ca start, then switch and finish.";
    carry_over() =
        "- Passe a rede para a nova autoridade certificadora: plantao pki rotate-ca start, depois switch e finish.",
        "- Move the network to the new certificate authority: plantao pki rotate-ca start, then switch and finish.";
    issue_anew() =
        "Os certificados da autoridade certificadora perdida não podem ser renovados. Emita outros com plantao pki issue; os \
         outros operadores usam plantao context setup.",
        "The certificates of the lost authority cannot be renewed. Issue new ones with plantao pki issue; other operators run \
         plantao context setup.";
    change_mail() =
        "- Troque a senha do e-mail no provedor e informe a nova: plantao notice set",
        "- Change the mail password at the provider, and enter the new one: plantao notice set";
    change_bucket() =
        "- Troque a chave de acesso de cada bucket no provedor.",
        "- Change the access key of each bucket at the provider.";
    change_key_files() =
        "- O arquivo root.key de cada unidade continua o mesmo. Se alguém pode tê-lo copiado, substitua aquele computador.",
        "- The file root.key of each unit stays the same. If somebody may have copied it, replace that computer.";
    reset_people(count) =
        "- Pessoas com autenticador anterior à troca: {count}. Elas só entram de dentro da clínica até um gestor refazer o acesso \
         delas na página.",
        "- People whose authenticator is older than the rotation: {count}. They sign in only inside the clinic until a manager \
         resets their access on the page.";
    nodes_purge(nodes) =
        "- Estes nós ainda têm as chaves antigas em seus arquivos, e as apagam sozinhos quando estão ligados: {nodes}.",
        "- These nodes still have the former keys in their files, and remove them by themselves when they run: {nodes}.";
    attach_outdated(copies) =
        "- Estas cópias ainda dependem de um papel antigo: {copies}. Atualize cada uma: plantao backup attach DIR. \
         Depois de uma restauração, só o disco sabe qual é o papel: plantao backup verify DIR",
        "- These copies still need the former paper: {copies}. Update each of them: plantao backup attach DIR. \
         After a restore, only the disk knows which paper that is: plantao backup verify DIR";
    attach_one() =
        "- Faça um backup com as novas chaves: plantao backup attach DIR",
        "- Make a backup with the new keys: plantao backup attach DIR";
    run_drill() =
        "- Prove que o backup restaura: plantao drill run network-loss",
        "- Prove that the backup restores: plantao drill run network-loss";
    keep_former() =
        "Guarde o papel antigo por enquanto. Veja em plantao keys status quando os backups não precisarem mais dele.",
        "Keep the former paper for now. plantao keys status says when the backups no longer need it.";
    destroy_former() =
        "Nenhum backup em uso precisa do papel antigo. Destrua-o só quando o pendrive e a reserva dele abrirem com o novo, e se você não guardou um disco antigo nem um histórico anterior a uma restauração.",
        "No backup in use needs the former paper. Once the stick and its spare open with the new one, destroy the old paper, unless you keep an old disk or a history from before a restore.";
}
