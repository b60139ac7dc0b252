store-too-many-chunks = a conferência pede { $chunks } blocos, e o máximo é { $challenge_chunks_max }
store-remove-remove = não foi possível apagar o bloco { $id }
store-get-read = não foi possível ler o bloco { $id }
store-try-again = tente de novo
store-ingest-other-digest = o arquivo não confere com o SHA-256 informado
store-key-sealed = este nó está sem a chave raiz
store-phrase-check = há um erro de digitação: compare cada grupo com a chave de recuperação anotada
store-phrase-symbol = o grupo { $group } tem um caractere que não existe em chaves de recuperação
store-phrase-length = a chave de recuperação tem 32 letras e dígitos, e esta tem { $found }
store-slot-file-write = não foi possível gravar o slot de chave { $path }
store-slot-file-read = não foi possível ler o slot de chave { $path }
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
store-patients-bookings-records-consents-images =
    { $patients ->
        [1] 1 paciente
       *[other] { $patients } pacientes
    }, { $bookings ->
        [1] 1 agendamento
       *[other] { $bookings } agendamentos
    }, { $records ->
        [1] 1 registro
       *[other] { $records } registros
    }, { $consents ->
        [1] 1 consentimento
       *[other] { $consents } consentimentos
    }, { $images ->
        [1] 1 imagem ou documento
       *[other] { $images } imagens e documentos
    }
store-open-wal-io = não foi possível abrir o log do Raft em { $directory }
store-open-wal-no-watermark = o log do Raft em { $directory } está sem um arquivo watermark válido, então não há como saber se falta o final dele: o nó não pode votar com esse log; entre de novo com um diretório de dados vazio e um id novo
store-watermark-write = não foi possível gravar o arquivo watermark { $path }
store-calendar-entry = "{ $entry }" não está no formato certo: escreva "07:00-20:00 1 Mbit/s" ou "else unlimited"
store-calendar-time = "{ $time }" não é um horário entre 00:00 e 24:00
store-calendar-empty = o período "{ $entry }" está vazio; o dia inteiro é 00:00-24:00
store-calendar-rate = "{ $rate }" não é uma velocidade: escreva "1 Mbit/s", "500 kbit/s", "none" ou "unlimited"
store-calendar-overlap = o período "{ $entry }" se sobrepõe a um anterior
store-calendar-two-else = "else" só pode aparecer uma vez
store-calendar-link = "{ $link }" não é um nome de nó: use de 1 a 32 letras minúsculas, dígitos e hifens, ou *
store-calendar-same-link = a conexão com { $link } já tem horários definidos
store-calendar-too-many =
    há mais de { $most } { $what ->
        [windows] períodos
       *[links] conexões
    }
store-wal-failed = uma gravação no log do Raft falhou, por isso o log parou
store-wal-watermark = não foi possível gravar o arquivo watermark do log do Raft, por isso o log parou
store-wal-closed = o log do Raft está fechado
store-wal-decrypt = não foi possível descriptografar a alteração { $index } do log do Raft
store-wal-unreadable = não foi possível ler a alteração { $index } do log do Raft
store-open-wal-exists = o log do Raft em { $directory } já existe e já foi usado
store-open-wal-missing = o log do Raft em { $directory } sumiu, mas o arquivo watermark mostra que o nó { $node } tinha um: ele pode ter confirmado alterações e votos que não conhece mais, por isso nunca mais pode votar com este id; remova o nó { $node } do cluster e entre de novo com um diretório de dados vazio e um id novo
store-open-wal-never-created = não há log do Raft em { $directory }, nem arquivo watermark: se este nó já fez parte de um cluster, o disco dele foi apagado; entre de novo com um diretório de dados vazio e um id novo
store-open-wal-wrong-identity = o log do Raft em { $directory } é do nó { $node } do cluster { $cluster }, e não do nó { $own_node } do cluster { $own_cluster }: o diretório de dados é de outro nó
store-open-wal-behind = o log do Raft em { $directory } está atrás do arquivo watermark: { $what } era { $mark }, e agora é { $log }; o que o nó { $node } tinha confirmado ao cluster se perdeu, por isso ele nunca mais pode votar com este id; remova o nó { $node } do cluster e entre de novo com um diretório de dados vazio e um id novo
store-open-wal-damaged = o log do Raft em { $directory } está danificado, e não só no final, como depois de uma queda{ $survey }: o nó não pode votar com ele; remova o nó do cluster e entre de novo com um diretório de dados vazio e um id novo
store-open-wal-missing-entries = faltam alterações antes da última no log do Raft em { $directory }: um arquivo dele sumiu; o nó não pode votar com ele; remova o nó do cluster e entre de novo com um diretório de dados vazio e um id novo
store-open-wal-decrypt = não foi possível descriptografar a alteração { $index } do log do Raft em { $directory }: a chave de armazenamento é mesmo a deste nó?
store-open-wal-in-use = outro processo está usando o log do Raft em { $directory }
store-open-wal-file = não foi possível usar os arquivos do log do Raft
store-open-wal-watermark = não foi possível usar o arquivo watermark do log do Raft
store-watermark-last-entry = a última alteração
store-watermark-purged-entry = a última alteração descartada
store-watermark-vote = o voto
store-watermark-none = inexistente
store-entry-id = { $index } (mandato { $term }, líder { $node })
store-watermark-missing = falta o arquivo watermark { $path }
store-watermark-damaged = as duas cópias dentro do arquivo watermark { $path } estão danificadas
store-watermark-exists = o arquivo watermark { $path } já existe
store-watermark-file = não foi possível usar o arquivo watermark
store-range = { $first } a { $last }
store-more-ranges = e mais { $more } intervalos
store-lost-entries = e as alterações { $lost_entries }, do total de { $first } a { $last }, estão ilegíveis
store-unread-bytes = e { $bytes } bytes dele estão ilegíveis
store-payload-rejected = os bytes criptografados estão danificados, fora do lugar, ou são de outra chave
store-identity-exists = este diretório já é do nó { $node } ({ $name })
store-identity-fix-access = confira o dono e as permissões do diretório, e o disco
store-identity-fix-absent = execute `plantaod init` para o primeiro nó de um cluster, ou `plantaod join` para os outros
store-identity-fix-damaged = não conserte à mão: guarde o diretório em outro lugar e faça o nó entrar de novo, com outro número
store-identity-fix-format = use a versão do plantaod que o gravou, ou uma mais nova
store-identity-fix-exists = inicie o nó com `plantaod run`, ou escolha outro diretório
store-source-inside-data = { $path } fica dentro do diretório de dados { $data_dir }
store-source-not-a-key = { $path } não contém uma chave de 32 bytes, em binário, hexadecimal ou base64
store-source-not-random = { $path } repete o mesmo byte 32 vezes, e isso não é uma chave aleatória
store-source-not-a-passphrase = { $path } não contém uma única linha com pelo menos 12 caracteres
store-source-no-credentials = a credencial { $name } está configurada, mas o systemd não passou um diretório de credenciais a este processo
store-source-credential-name = o nome de uma credencial só tem letras, dígitos, pontos, hifens e sublinhados, e não começa com ponto
store-source-fix-inside-data = mova o arquivo para outra mídia e corrija o caminho na configuração
store-source-fix-not-a-file = informe o caminho do próprio arquivo
store-source-fix-key = gere outra chave: `openssl rand -hex 32 > ARQUIVO`; depois, é preciso refazer o slot
store-source-fix-passphrase = escreva a senha, de 12 caracteres ou mais, como única linha do arquivo
store-source-fix-no-credentials = acrescente `LoadCredential=` ao arquivo do serviço e inicie o nó pelo systemd
store-source-fix-credential-name = use o nome que está em `LoadCredential=` no arquivo do serviço
store-slot-file-missing = falta o slot de chave { $path }
store-slot-file-damaged = todas as cópias do slot de chave { $path } estão danificadas
store-slot-file-fix-missing = uma unidade recebe os slots no `plantaod init` ou no `join`; restaure o diretório slots
store-slot-file-fix-damaged = restaure o diretório slots, ou faça o nó entrar de novo com um id novo
store-slot-file-fix-read = confira o disco, o dono do diretório e o modo dele (700)
store-slot-file-fix-write = confira o espaço livre no disco, o dono do diretório e o modo dele (700)
store-slot-damaged = o slot de chave está danificado: { $damage }
store-slot-version = o slot de chave está no formato { $version }, que esta versão não conhece
store-slot-other-secret =
    o slot abre com { $expected ->
        [Passphrase] uma senha
        [RecoveryPhrase] a chave de recuperação
       *[Key] uma chave
    }, mas recebeu { $given ->
        [Passphrase] uma senha
        [RecoveryPhrase] a chave de recuperação
       *[Key] uma chave
    }
store-slot-other-cluster = o slot de chave é do cluster { $found }, e não do { $expected }
store-slot-other-node = o slot de chave é do nó { $found }, e não do { $expected }
store-slot-other-purpose =
    o slot guarda { $found ->
        [Root] a chave raiz
        [Recovery] a cópia de recuperação da chave raiz
       *[Storage] a chave de armazenamento
    }, e não { $expected ->
        [Root] a chave raiz
        [Recovery] a cópia de recuperação da chave raiz
       *[Storage] a chave de armazenamento
    }
store-slot-derivation = não foi possível derivar uma chave da senha: { $error }
store-slot-length = ele tem { $bytes } bytes, e deveria ter 246
store-slot-magic = o início dele não é o de um slot
store-slot-digest = o hash dele não confere
store-slot-head = o cabeçalho dele é inválido
store-slot-key = a chave que ele guarda não abre
store-slot-fix-version = use a versão do plantaod que criou o slot, ou uma mais nova
store-slot-fix-other-secret = informe na configuração o segredo com que o slot foi criado
store-slot-fix-copied = não copie slots entre diretórios: faça o nó entrar de novo, e ele cria os próprios
store-slot-fix-other-purpose = confira se os arquivos dos slots foram renomeados ou trocados
store-slot-fix-derivation = libere memória: abrir o slot usa a memória definida nele, 64 MiB por padrão
store-process-core-limit = não foi possível zerar o tamanho dos core dumps
store-process-dumpable = não foi possível impedir a leitura da memória do processo
store-key-wrong-root = a chave raiz não abre a chave da época { $epoch }
store-key-unknown-epoch = este nó não conhece a chave da época { $epoch }
store-key-no-cluster-keys = este nó não conhece as chaves de busca e de marcação do cluster
store-key-unwrap = a chave de dados { $key } não abre
store-unwrap-decrypt = uma chave criptografada não abre
store-unwrap-length = uma chave criptografada tem { $bytes } bytes em vez de 36
store-unwrap-other-key = a chave deveria ser { $announced }, mas é { $found }
store-unwrap-other-epoch = a chave foi criptografada na época { $found }, e não na { $epoch }
store-frame-truncated = o trecho criptografado tem { $bytes } bytes, menos que o mínimo
store-frame-magic = estes bytes não são um trecho criptografado
store-frame-algorithm = o trecho criptografado usa o algoritmo { $algorithm }, que esta versão não conhece
store-frame-unknown-kind = o trecho criptografado é do tipo { $kind }, que esta versão não conhece
store-frame-other-kind = o trecho criptografado é do tipo { $found }, e não { $expected }
store-frame-other-key = o trecho foi criptografado com a chave { $found }, versão { $version }
store-frame-misplaced = o trecho criptografado está fora do lugar, ou o cabeçalho dele está danificado
store-frame-damaged = o conteúdo do trecho criptografado está danificado
store-frame-padding = o preenchimento do trecho criptografado é inválido
store-rebuild-no-checkpoint = falta o arquivo CHECKPOINT do banco de dados
store-rebuild-damaged-checkpoint = o arquivo CHECKPOINT do banco de dados está danificado
store-rebuild-no-directory = falta o diretório do banco de dados
store-rebuild-distrusted = o banco de dados falhou enquanto o nó rodava
store-rebuild-never-opened = o nó caiu { $attempts } vezes ao abrir o banco de dados
store-rebuild-earlier-layout = o banco de dados tem a estrutura de uma versão anterior
store-rebuild-engine = não foi possível abrir ou ler o banco de dados
store-rebuild-panicked = o banco de dados teve um erro interno
store-rebuild-damaged-row = o banco de dados tem uma linha do tipo { $prefix } danificada ou ausente
store-rebuild-count = o banco de dados tem { $found } linhas, mas foram gravadas { $expected }
store-rebuild-content = o banco de dados não confere com o hash gravado nele
store-rebuild-behind = o banco de dados está em { $found }, atrás do arquivo CHECKPOINT, que está em { $checkpoint }
store-rebuild-mismatch = o banco de dados não confere com o arquivo CHECKPOINT na mesma alteração
store-state-foreign = o diretório do banco de dados é do nó { $node } do cluster { $cluster }
store-state-newer-incarnation = o banco de dados é da geração { $found }, e a identidade do nó é da geração { $ours }
store-state-busy = outro processo está usando o diretório do banco de dados
store-state-rebuild = não foi possível reconstruir o banco de dados
store-state-engine =
    o banco de dados não consegue { $operation ->
        [open] abrir
        [read] ler
        [write] gravar
        [sync] concluir a gravação
       *[other] funcionar
    }
store-state-earlier-layout = o diretório do banco de dados tem a estrutura de uma versão anterior
store-state-panicked = o banco de dados teve um erro interno ({ $operation })
store-state-damaged = uma linha do tipo { $prefix } do banco de dados está danificada
store-state-poisoned = o banco de dados parou depois de uma falha
store-state-snapshot-mismatch = as linhas do snapshot não conferem com a contagem e o hash dele
store-state-unverified = o banco de dados não foi conferido
store-snapshot-damaged = a parte { $part } do snapshot está danificada
store-snapshot-incomplete = o snapshot está incompleto: falta a parte { $expected }
store-row-undecodable = não foi possível decodificar uma linha do tipo { $prefix } do banco de dados
store-chunks-directory = não foi possível usar o diretório de blocos
store-chunks-lock = não foi possível bloquear o diretório de blocos
store-put-size = um bloco tem de 1 a { $bytes_max } bytes, e este tem { $bytes }
store-put-other-digest = os bytes não são os do bloco { $id }
store-put-full = o disco do diretório de blocos está cheio: há { $free_bytes } bytes livres, e a reserva é de { $reserve_bytes }
store-put-write =
    não foi possível { KEY($operation) ->
        [look-for] procurar
        [create] criar
        [name] renomear
       *[other] gravar
    } o arquivo de um bloco
store-chunks-sync = não foi possível concluir uma gravação no diretório de blocos
store-put-poisoned = o nó não aceita blocos desde que uma gravação no disco falhou; reinicie-o
store-put-directory-lost = o diretório de blocos sumiu
store-unsupported-format = de um formato que o Plantão não aceita
store-vote = mandato { $term }, nó { $node }
store-vote-granted = { $vote }, eleito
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
