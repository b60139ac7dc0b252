store-too-many-chunks = a challenge names { $chunks } blocos; at most { $challenge_chunks_max } are taken
store-remove-remove = não foi possível apagar chunk { $id }
store-get-read = não é possível ler chunk { $id }
store-try-again = tente de novo
store-ingest-other-digest = o arquivo não confere com o SHA-256 informado
store-key-sealed = este nó está sem a chave raiz
store-phrase-check = há um erro de digitação: compare cada grupo com a chave de recuperação anotada
store-phrase-symbol = o grupo { $group } tem um caractere que não existe em chaves de recuperação
store-phrase-length = a chave de recuperação tem 32 letras e dígitos, e esta tem { $found }
store-slot-file-write = não é possível gravar the slot at { $path }
store-slot-file-read = não é possível ler the slot at { $path }
store-run-chmod-600-on-file = execute `chmod 600` no arquivo e passe-o para o usuário do serviço
store-check-medium-mounted-and-daemon = confira se o pendrive está montado e se o arquivo pertence ao usuário do serviço
store-source-too-large = { $path } tem mais de 1024 bytes
store-source-exposed = outros usuários podem abrir { $path } (modo { $mode })
store-source-not-afile = { $path } não é um arquivo comum
store-check-passphrase = confira a senha, o arquivo de chave ou a credencial; errar não bloqueia nada
store-restore-slot-file-from-second = recupere o arquivo a partir da segunda cópia dele, ou refaça-o com a chave de recuperação
store-slot-wrong-secret = a senha ou o arquivo de chave não é o certo
store-note-full = o registro local de leituras (auditoria) está cheio
store-fs-too-large = { $path } tem mais de { $bytes_max } bytes
store-identity-format = a identidade do nó está no formato { $found }, e esta versão lê o { $format }
store-identity-damaged = a identidade do nó está danificada
store-identity-absent = este diretório ainda não é de nenhum nó
store-identity-write = não foi possível gravar a identidade do nó
store-identity-read = não foi possível ler a identidade do nó
store-lock-io = não foi possível bloquear { $path }
store-lock-held = outro processo está usando o diretório de dados e mantém { $path } bloqueado
store-patients-bookings-records-consents-images = { $patients } pacientes, { $bookings } agendamentos, { $records } registros, { $consents } consentimentos, { $images } imagens
store-open-wal-io = não foi possível abrir the raft log in { $directory }
store-open-wal-no-watermark = falta the raft log in { $directory } has no valid watermark, so nobody can tell whether its end: the node must not vote with it; join with an empty data directory under a fresh id
store-watermark-write = não é possível gravar the watermark { $path }
store-file-operation-failed =
    { $operation ->
        [read] não é possível ler
        [write] não é possível gravar
        [open] não foi possível abrir
        [create] não foi possível criar
        [remove] não foi possível apagar
        [rename] não foi possível renomear
        [sync] não foi possível concluir a gravação de
        [lock] não foi possível bloquear
       *[other] não foi possível usar
    } { $path }
