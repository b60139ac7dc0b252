//! What `plantaod lock`, `setup` and `join` say about the lock.

crate::sentences::sentences! {
    recommendation() =
        "Recomendamos trancar este computador: quem o furtar desligado não lê os dados dos pacientes. Depois de uma falta de \
         energia, outro nó o abre sozinho. Se faltarem energia e internet, alguém precisa digitar o cartão da unidade.",
        "We recommend locking this computer: a thief who takes it switched off cannot read patients' data. After a power cut, \
         another node opens it unattended. A power cut without internet needs somebody to type the unit's card.";
    ask_lock() = "Trancar este computador? (s/n)", "Lock this computer? (y/n)";
    card(name, phrase) =
        "Anote o cartão de {name} três vezes: para duas pessoas da unidade, e para guardar com a senha de papel. Nunca o deixe \
         perto do computador. Ele não aparece de novo:\n    {phrase}",
        "Write down the card of {name} three times: for two people of the unit, and to keep with the paper passphrase. Never \
         leave it near the computer. It is not shown again:\n    {phrase}";
    card_in_file(file) =
        "O cartão está em {file}. Imprima-o três vezes e leve o arquivo para longe deste computador.",
        "The card is in {file}. Print it three times, and take the file away from this computer.";
    ask_card() = "Digite o cartão: ", "Type the card: ";
    other_card() = "Não confere. Veja o que você anotou.", "That does not match. Check what you wrote down.";
    card_opened() = "O computador está aberto, e o nó inicia sozinho.", "The computer is open, and its node starts by itself.";
    card_right() = "Este é o cartão deste computador.", "This is the card of this computer.";
    card_replaced() =
        "Só o cartão novo abre este computador. Destrua as cópias do anterior: ele ainda pode abrir restos no disco.",
        "Only the new card opens this computer. Destroy the copies of the former one: it may still open remnants on the disk.";
    service_process(process, log) =
        "O serviço que abre as chaves roda como processo {process}; o log é {log}. Sem systemd, inicie-o a cada boot: plantaod unlock",
        "The service that opens the keys runs as process {process}; its log is {log}. Without systemd, start it at each boot: plantaod unlock";
    moving_keys() = "Trocando os arquivos de chave. O nó reinicia…", "Replacing the key files. The node restarts…";
    replacing_certificates() = "Trocando os certificados. O nó reinicia…", "Replacing the certificates. The node restarts…";
    kept_by(keepers) =
        "Este computador está trancado. Depois de uma falta de energia, quem o abre é: {keepers}.",
        "This computer is locked. After a power cut, it is opened by: {keepers}.";
    no_keeper() =
        "Este computador está trancado. Até ele alcançar um nó em outro local, só o cartão o abre depois de uma falta de energia.",
        "This computer is locked. Until it reaches a node at another site, only the card opens it after a power cut.";
    card_only() = "Este computador está trancado, e só o cartão o abre.", "This computer is locked, and only the card opens it.";
    old_keys() =
        "Chaves antigas podem restar neste disco. Para acabar com isso, substitua o nó, usando um disco novo ou apagado com segurança.",
        "Old keys may remain on this disk. To end that, replace the node on a new or securely erased disk.";
    destroy_stick(file) =
        "{file} não é mais usado. Destrua o pendrive em que estava, e as cópias dele. Depois: plantaod lock --stick-destroyed",
        "{file} is not in use any more. Destroy the stick that held it, and its copies. Then run: plantaod lock --stick-destroyed";
    stick_forgotten() = "Este computador agora conta como trancado, sem chaves antigas.", "This computer now counts as locked, without old keys.";
    operator_revoked(name) =
        "O acesso do operador {name} termina: a chave dele esteve neste disco, e não está nos contextos deste usuário. Para ter outro: plantao context setup --help",
        "The access of the operator {name} ends: its key has been on this disk, and is not in this user's contexts. To get another: plantao context setup --help";
    key_left(file) =
        "Um ladrão ainda lê {file}. Para guardar essa chave também: plantaod lock add {file}",
        "A thief can still read {file}. To keep that key in memory too: plantaod lock add {file}";
    added(file) =
        "{file} agora fica só na memória, e os programas o leem como antes. Uma cópia pode restar no disco: troque essa chave.",
        "{file} is now in memory only, and programs read it as before. A copy may remain on the disk, so replace that key.";
    turned_off() =
        "Este computador não está mais trancado: as chaves estão no disco. O cartão não serve mais.",
        "This computer is not locked any more: its keys are on its disk. The card has no further use.";
}
