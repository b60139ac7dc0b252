//! What `plantaod lock`, `setup` and `join` say about the lock.

crate::sentences::sentences! {
    card(name, phrase) =
        "Anote o código de desbloqueio de {name} três vezes: para duas pessoas da unidade, e para guardar com a chave \
         de recuperação. Nunca o deixe perto do servidor. Ele não aparece de novo:\n    {phrase}",
        "Write down the unlock code of {name} three times: for two people of the unit, and to keep with the recovery \
         key. Never leave it near the server. It is not shown again:\n    {phrase}";
    card_in_file(file) =
        "O código de desbloqueio está em {file}. Imprima-o três vezes e leve o arquivo para longe deste servidor.",
        "The unlock code is in {file}. Print it three times, and take the file away from this server.";
    ask_card() = "Código de desbloqueio: ", "Unlock code: ";
    other_card() = "Não confere. Veja o que você anotou.", "That does not match. Check what you wrote down.";
    card_opened() =
        "O servidor está desbloqueado, e o nó inicia sozinho.",
        "The server is unlocked, and its node starts by itself.";
    card_right() = "Este é o código de desbloqueio deste servidor.", "This is the unlock code of this server.";
    card_replaced() =
        "Só o código de desbloqueio novo funciona para este servidor. Destrua as cópias do anterior: ele ainda pode \
         decifrar restos do arquivo de chaves antigo no disco.",
        "Only the new unlock code works for this server. Destroy the copies of the former one: it may still decrypt \
         remnants of the old key store on the disk.";
    service_process(process, log) =
        "O serviço de desbloqueio roda como processo {process}; o log é {log}. Sem systemd, inicie-o a cada boot: \
         plantaod unlock",
        "The unlock service runs as process {process}; its log is {log}. Without systemd, start it at each boot: plantaod unlock";
    moving_keys() = "Trocando os arquivos de chave. O nó reinicia…", "Replacing the key files. The node restarts…";
    replacing_certificates() = "Trocando os certificados. O nó reinicia…", "Replacing the certificates. The node restarts…";
    kept_by(keepers) =
        "Este servidor tem tranca. Depois de uma falta de energia, quem o desbloqueia é: {keepers}.",
        "This server has a lock. After a power cut, it is unlocked by: {keepers}.";
    no_keeper() =
        "Este servidor tem tranca. Até ele alcançar um nó em outro local, só o código de desbloqueio o destranca \
         depois de uma falta de energia.",
        "This server has a lock. Until it reaches a node at another site, only the unlock code unlocks it after \
         a power cut.";
    card_only() =
        "Este servidor tem tranca, e só o código de desbloqueio o destranca.",
        "This server has a lock, and only the unlock code unlocks it.";
    old_keys() =
        "Chaves antigas podem restar neste disco. Para eliminar esse risco, substitua o nó, usando um disco novo ou \
         apagado com segurança.",
        "Old keys may remain on this disk. To remove that risk, replace the node on a new or securely erased disk.";
    destroy_stick(file) =
        "{file} não é mais usado. Destrua o pendrive em que estava, e as cópias dele. Depois: plantaod lock --stick-destroyed",
        "{file} is not in use any more. Destroy the key drive that held it, and its copies. Then run: plantaod lock \
         --stick-destroyed";
    stick_forgotten() =
        "Este servidor agora consta como protegido pela tranca, sem restos de chaves antigas.",
        "This server is now recorded as having a lock and no leftover old keys.";
    operator_revoked(name) =
        "O acesso do operador {name} será revogado: a chave dele esteve neste disco, e não está nos contextos \
         deste usuário. Para ter outro: plantao context setup --help",
        "The access of the operator {name} is being revoked: its key has been on this disk, and is not in this \
         user's contexts. To get another: plantao context setup --help";
    key_left(file) =
        "Um ladrão ainda lê {file}. Para guardar essa chave também: plantaod lock add {file}",
        "A thief can still read {file}. To keep that key in memory too: plantaod lock add {file}";
    added(file) =
        "{file} agora fica só na memória, e os programas o leem como antes. Uma cópia pode restar no disco: troque essa chave.",
        "{file} is now in memory only, and programs read it as before. A copy may remain on the disk, so replace that key.";
    turned_off() =
        "Este servidor não tem mais tranca: as chaves estão no disco. O código de desbloqueio não serve mais.",
        "This server no longer has a lock: its keys are on its disk. The unlock code has no further use.";
}
