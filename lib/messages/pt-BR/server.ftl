server-because = porque { $cause }
server-read-audit-journal-cannot-written = o nó não consegue gravar o registro local de leituras (auditoria)
server-storage-key-slot-cannot-decrypted = a chave de armazenamento não abre; { $help }
server-storage-key-slot-cannot-read = não foi possível ler a chave de armazenamento; { $help }
server-certificates-cannot-used = não foi possível usar os certificados
server-key-cannot-used = não foi possível usar uma chave; { $help }
server-server-locked = este servidor está trancado: digite o código de desbloqueio no sistema web dele, ou rode plantaod lock card
server-certificate-of-program-missing = falta o certificado do programa
server-snapshots-cannot-read = não foi possível ler os snapshots
server-load-faults =
    erros na configuração ({ $count }):
    {"  "}{ $faults }
server-load-syntax = a configuração { $path } não está em TOML: { $message }
server-load-not-text = a configuração { $path } não é um texto em UTF-8
server-load-read = não é possível ler a configuração { $path }
server-origin-line = linha { $line }
server-origin-environment = variável de ambiente { $name }
server-origin-flag = opção --set
server-origin-absent = sem valor
server-setting-required = configuração obrigatória; informe { $expected }
server-setting-invalid = valor inválido; informe { $expected }
server-setting-unknown-flag = essa configuração não existe
server-setting-unknown = essa configuração não existe; `plantaod check-config --reference` lista todas
server-setting-outside-section = as configurações ficam dentro de uma seção, como [node]
server-setting-malformed-flag = escreva no formato seção.chave=valor
server-setting-port-twice = a porta { $port } já é usada por { $other }
server-setting-chunks-overlap = não pode ficar dentro de node.data_dir nem contê-lo; tire esta configuração para guardar os blocos no diretório de dados
server-setting-secret-inside = o arquivo fica dentro de { $name }: quem roubar o disco leva também a chave; guarde-o em outra mídia
server-value-either = { $one } ou { $other }
server-value-number = um número inteiro de { $min } a { $max }
server-value-range = { $kind }, de { $min } a { $max }
server-value-slug = de 1 a 32 letras minúsculas, dígitos e hifens
server-value-path = um caminho absoluto
server-value-listen-address = um endereço e uma porta, como "127.0.0.1:7400"
server-value-boolean = true ou false
server-value-duration = um tempo com a unidade, como "10s"
server-value-size = um tamanho com a unidade, como "64 MiB"
server-value-country = duas letras maiúsculas, como "BR"
server-value-peer-address = host:porta, como "centro.example:7402"
server-value-peer-addresses = host:porta, separados por vírgulas, como "centro.example:7402"
server-value-unit = o nome curto de uma unidade
server-value-copy = um caminho absoluto ou s3://BUCKET/PREFIXO
server-value-log-filter = um filtro, como "info"
server-value-bandwidth = um texto, como "cofre = 07:00-20:00 1 Mbit/s, else unlimited"
server-value-zone = o nome de um fuso horário, como "America/Sao_Paulo"
server-value-secret = {"{"} key_file = "/caminho" {"}"}, {"{"} passphrase_file = "/caminho" {"}"} ou {"{"} credential = "nome" {"}"}; o segredo em si nunca fica aqui
server-value-level = 0, ou um número inteiro de { $min } a { $max }
server-address-unusable = { $given } não serve como endereço: { $reason }; escreva { $suggestion }
server-address-space = há um espaço
server-address-url = é uma URL, e não host:porta
server-address-needs-brackets = um endereço IPv6 precisa de colchetes
server-address-no-port = falta a porta
server-address-bad-port = a porta não é um número de 1 a 65535
server-address-not-ipv6-in-brackets = não há um endereço IPv6 entre os colchetes
server-address-not-ipv4 = não é um endereço IPv4
server-address-name-letters = um nome só tem letras, dígitos, hifens e pontos
server-address-every-interface = ele indica todas as interfaces deste servidor, o que só vale para listen.peer
server-address-broadcast = é um endereço de multicast ou de broadcast
server-address-link-local = é um endereço link-local, que o servidor recebe quando nenhum roteador lhe atribui outro
server-config-in-order = { $path }: tudo certo
server-first-node-needs-root-slot = slots.root não está configurado: o primeiro nó de um cluster guarda a chave raiz
server-cluster-created = cluster { $cluster_name } ({ $cluster }) criado; este é o nó 1 ({ $name })
server-owner-root = você está como root, e o nó em { $directory } pertence a { $owner }, que não conseguiria abrir o que o root gravar; inicie o serviço (`systemctl start plantaod`), ou rode o nó com o usuário dele: `{ $command }`. Para que o root passe a rodá-lo: `{ $take }`
server-owner-foreign = sem permissão: { $first } pertence a { $owner }, e você está como { $us } (arquivos nessa situação: { $count }); nada está danificado: execute `{ $command }` e inicie o nó de novo
server-owner-number = usuário { $id }
server-refusal-starting = este nó está iniciando
server-refusal-no-data = este nó ainda não tem dados
server-refusal-cannot-serve = este nó não consegue atender agora
server-refusal-no-other-node = { $why }, e nenhum outro nó pode atender o pedido
server-refusal-verifying =
    este nó acabou de ligar e ainda está conferindo os dados: { $percent } % conferidos{ HAS($left) ->
        [yes] , faltam cerca de { $left } s
       *[no] {""}
    }
server-refusal-disconnected = a conexão com o nó que atendia o pedido caiu; envie-o de novo com o mesmo id de pedido
server-refusal-bad-disk =
    o disco deste nó { KEY($fault) ->
        [hangs] travou
        [refuses-writes] recusa gravações
       *[other] falhou
    }
server-refusal-too-many-forwarded = outros nós repassaram pedidos demais a este; tente outro nó
server-refusal-keyless-forwarder = o nó { $sender } está sem a chave raiz, por isso não pode repassar pedidos; conecte-se a outro nó
server-log-failed = o log falhou: { $error }
server-time-in-future = este horário está no futuro: confira o horário e o relógio deste computador, ou tire o --at
server-write-as-2026-12-22 = informe como '22/12/2026 17:55' ou 2026-12-22T17:55:00-03:00, com o ano de quatro dígitos
server-changes-from = as alterações de { TIME($from) } a { TIME($until) }, que exigem a chave de recuperação mais nova: { $recovery_key }
server-add-recovery-file-file = acrescente --recovery-file ARQUIVO
server-listen-peer = listen.peer: a porta 0 muda a cada início, e node.peer_address indica { $port }; escreva "{ $ip }:{ $port }"
server-node-peer-address = node.peer_address: este servidor não encontra endereço para { TIME($at) }; corrija o nome ou o registro dele no DNS, ou informe um endereço fixo, como "10.0.0.2:{ $port }"
server-node-peer-address-example-give-node = node.peer_address: { TIME($at) } é um exemplo; informe o nome ou o endereço deste nó
server-node-peer-address-loopback-address = node.peer_address: { TIME($at) } é um endereço de loopback, que outros servidores não alcançam; informe o nome ou o endereço em que eles encontram este. Para um cluster só neste servidor, defina também listen.peer = "127.0.0.1:{ $port }"
server-answer-question = responda à pergunta ou use a opção { $flag }
server-nothing-created = nada foi criado: acerte o relógio e repita o comando
server-date-right-y-n = A data está certa? [s/N]
server-cluster-takes-time-from-clock = O cluster adota este horário, e ele nunca volta atrás: compare com `timedatectl`.
server-clock-of-server-says = o relógio deste servidor marca { TIME($date) }, mas { $why }.
server-node-certificate-issued = o certificado deste nó foi emitido dias antes, em { $of }
server-node-certificate-valid = o certificado deste nó só vale a partir de { $of }
server-program-newer = este programa é mais novo que essa data
server-unit-node-missing = falta a unit's node
server-cannot-read-quarantine = não foi possível ler a quarentena
server-cannot-remove = não foi possível apagar { $chunks }
server-clinic-no-photograph = esta clínica não tem nenhuma foto
server-clinician-missing = falta a clinician
server-cannot-make = não foi possível criar { $folder }
server-cannot-write-synthetic-clinic = não foi possível gravar a clínica fictícia
server-cannot-make-directory-of-cluster = não foi possível criar a pasta do cluster
server-unit-missing = falta a unit
server-control-room-no-port = a sala de controle ficou sem porta TCP
server-cannot-read-conflicting-bookings = não foi possível ler os agendamentos em conflito
server-erasures-known-up = as eliminações são conhecidas até { TIME($until) }; se a clínica eliminou pacientes depois, informe a lista mais recente com --erasures
server-patients-hidden = pacientes ocultos, por constarem de uma lista de eliminações que esta chave de recuperação não consegue verificar: { $hidden }
server-patients-who-erased-later-stay = pacientes eliminados depois, que continuam eliminados: { $erased }
server-version-missing = falta uma versão
server-patient-missing = falta o paciente
server-period-in-several-timelines = depois de uma restauração ou de uma recuperação da maioria, esta cópia tem o período em mais de uma linha do tempo, e podem faltar pacientes em cada uma. Repita o comando com cada uma destas opções e um novo --out, e junte as listas: { $flags }
server-warning-trail-dropped = atenção: esta linha do tempo não tem a trilha de auditoria de { TIME($since) } a { TIME($until) }, então podem faltar pacientes na lista. Junte a ela a lista da linha do tempo que tem esse período, nesta cópia ou em uma mais antiga
server-warning-period-ends-after-copy = atenção: o período termina depois desta cópia, então podem faltar pacientes na lista
server-copy-holds-what-happened-up = esta cópia tem o que aconteceu até { TIME($disk_date) }
server-minors-aged-60-or-more = menores de idade: { $minors }, com 60 anos ou mais: { $elderly }, sem data de nascimento: { $without_age }
server-affected-patients-written = { $count } pacientes afetados gravados em { $path }
server-file-cannot-written = não é possível gravar um arquivo: confira o espaço livre
server-copy-ends = esta cópia termina em { TIME($disk_date) }, antes do início do período: use uma cópia mais recente
server-period-ends-before-begins = o período termina antes de começar
server-no-snapshot-complete-next =
    nenhum snapshot é completo
    next: { $restic } snapshots
server-snapshot-of-incomplete = o snapshot { $id }, de { TIME($time) }, está incompleto
server-last-complete-snapshot =
    o último snapshot completo é { $id }, de { TIME($time) }
    next: { $restic } restore { $id } --target FOLDER
server-files-of-written = { $written } arquivos de { $name } gravados em { $repository }
server-copy-no-backup = esta cópia não tem nenhum backup de { $name }: use uma cópia mais nova
server-backups-of-computers = backups de computadores: { $written } arquivos
server-of-backups = { $file } dos backups de { $name }
server-copy-no-backups-of-computer = esta cópia não tem backups desse computador; ela tem os de: { $plain }
server-copy-knows-no-login = esta cópia não conhece o usuário, certificado ou id { $typed }: confira a grafia, ou use uma cópia mais recente
server-several-identities-called = várias identidades se chamam { $typed }; informe uma ou mais destas: { $names }
server-lost = perdido: { $what }
server-files-missing =
    { $count ->
        [1] falta 1 arquivo
       *[other] faltam { $count } arquivos
    }, cuja perda já tinha sido aceita
server-left-out = ficaram de fora: senhas, chaves, configurações, bloqueios legais, os registros do encarregado e o que os profissionais descartaram
server-earlier-versions-left-out = as versões anteriores ficaram de fora; --versions as grava
server-backups-of-computers-left-out = os backups de computadores ficaram de fora; --computer grava um destes: { $computers }
server-items-imports-held-back = { $held_items } itens retidos por importações estão em held.ndjson, e em nenhum prontuário
server-open-pending-items-in-pending = { $pending_items } pendências abertas estão em pending.ndjson, e em nenhum prontuário ou agenda
server-numbers-of-imported-patients = os códigos de { $without_label } pacientes importados não foram achados: confira a próxima importação da origem deles com --dry-run
server-patients-erased-or-no-key =
    { $erased_patients ->
        [1] 1 paciente foi eliminado ou está sem chave, e ficou de fora
       *[other] { $erased_patients } pacientes foram eliminados ou estão sem chave, e ficaram de fora
    }
server-entries-of-audit-trail = { $trail_entries } entradas da trilha de auditoria estão em trail.ndjson, e as pessoas em people.ndjson
server-documents-written =
    { $documents } documentos gravados em { $out }
    { $counts }
server-not-empty = { $out } não está vazio
server-not-on-node = não está neste nó: { $image }
server-requests-in-node-outbox-left = { $waiting } pedidos da caixa de saída deste nó ficaram de fora: entregue-os com plantao outbox import
server-entries-at-end-of-log = Alterações do fim do log que ficaram de fora: { $uncertain }. Este nó não sabe se foram confirmadas; outra cópia pode tê-las.
server-recovery-key-not-belong = a chave de recuperação não é a deste cluster
server-copy-no-database = esta cópia não tem dados: use outra, ou o backup dela com --from
server-directory-in-use = o diretório está em uso: pare o nó antes, ou leia o backup dele com --from
server-rows-files-read = dados: { $files } arquivos lidos
server-document-missing = falta o documento
server-refers-to-unit = cita uma unidade, sala ou profissional que não está no cadastro
server-cannot-written-out = não é possível exportar { $id }
server-audit-trail = trilha de auditoria: { $count } entradas
server-recovery-key-cannot-synced = não foi possível confirmar a gravação da chave de recuperação no disco
server-recovery-key-cannot-written = não foi possível gravar a chave de recuperação em { $path }
server-cluster-not-created = o cluster não foi criado: { $other }
server-cluster-not-created-2 = o cluster não foi criado
server-first-node-did-not-become = o primeiro nó não se tornou líder
server-raft-group-cannot-begin = não foi possível iniciar o grupo Raft
server-identity-cannot-written = não foi possível gravar a identidade do nó
server-restore-interrupted-here = uma restauração foi interrompida aqui: repita `plantaod restore`
server-data-directory-in-use = o diretório de dados está em uso
server-data-directory-cannot-made = não foi possível criar o diretório de dados
server-certificate-says = o certificado diz { $other }, e o primeiro nó precisa de spiffe://{ $cluster }/node/1
server-recovery-key-must-not-lie = a chave de recuperação não pode ficar no diretório de dados: grave-a em outra mídia, imprima e apague
server-to-find-them-on-other = para achá-las: `plantaod verify -o json` em cada nó parado, depois `plantaod log-copies`
server-log-entries-unreadable = alterações ilegíveis: { $lost }
server-damaged = DANIFICADO
server-keyless = sem a chave raiz
server-keyed = com a chave raiz
server-cluster-incarnation = cluster { $cluster } ({ $cluster_id }), geração { $incarnation }
server-bytes-at-end-incomplete-entry = { $notes }; { $bytes } bytes no final estão incompletos, como após uma queda
server-bytes-after-entry-unreadable = { $notes }; { $bytes } bytes depois da anotação { TIME($after) } estavam ilegíveis, com anotações inteiras, e foram descartados
server-reads-recorded = { $written } leituras anotadas
server-read-audit-journal-cannot-trusted = a lista de leituras não é confiável
server-log-more-entries = ; o log tem mais { $more } alterações, aplicadas quando o nó iniciar
server-rows-at-index = { $rows } linhas na alteração { $index }, { $sequence } itens de auditoria
server-set-aside = { $reason }; foi posto de lado, e o log o reconstrói quando o nó iniciar
server-state-cannot-opened = não foi possível abrir os dados
server-newer-ones-damaged-and-moved = danificados e postos de lado: { $count }; restam: { $found }
server-none-yet = nenhum ainda
server-entries-unreadable = as alterações { $lost } estão ilegíveis
server-log-cannot-trusted = o log não é confiável
server-entries-to = alterações { $purged } a { TIME($last) }
server-not-node-directory = este não é o diretório de um nó
server-directory-in-use-stop-node-first = o diretório está em uso: pare o nó antes
server-missing-or-damaged = ausente ou danificado: { $damaged }
server-image = imagem { $image }
server-intact-files = { $files } arquivos íntegros
server-cluster-not-recorded-country = o cluster não registrou o país
server-node-running = o nó funciona, mas o seu acesso de operador não foi criado
server-you-context-of-name-already = você já tem um contexto de um cluster { $cluster_slug }, por isso nada foi instalado. Se este servidor perdeu o disco, coloque-o nesse cluster: plantao member replace { $name } --invite --reason TEXTO. Se esse cluster não existe mais: plantao context rm { $cluster_slug }
server-already-holds-ca = { $medium } já tem a AC de um cluster, por isso nada foi instalado. Se este servidor perdeu o disco ou substitui outro, coloque-o nesse cluster: plantao member replace { $name } --invite --reason TEXTO. Para um cluster novo ou uma restauração, use um pendrive vazio
server-recovery-file-exists = { $file } já existe, e pode ter a chave de recuperação de um cluster, por isso nada foi instalado. Se este servidor perdeu o disco ou substitui outro, coloque-o nesse cluster: plantao member replace { $name } --invite --reason TEXTO. Para um cluster novo, informe um arquivo novo
server-on-disk-of-server = { $medium } fica em um disco deste servidor: monte um pendrive para a autoridade certificadora
server-server-unfinished-installation = este servidor tem uma instalação incompleta: repita `plantaod join`
server-ca-encrypted-and-needs-recovery = a autoridade certificadora é criptografada e precisa da chave de recuperação: acrescente --recovery-file ARQUIVO
server-clock-of-server-says-own-seconds = o relógio deste servidor marca { TIME($own_seconds) }, e o do cluster marca { TIME($cluster) }: acerte o que estiver errado com timedatectl e repita este comando
server-cluster-did-not-connect = o cluster não se conectou a este servidor em { $address }: deixe `plantao member add` rodando, confira esse endereço e libere essa porta no firewall deste servidor
server-no-open-invitation = nenhum convite aberto em { $address }: deixe `plantao member add` rodando e libere essa porta no firewall. Se aquele servidor está atrás de CGNAT, comece por um servidor com endereço público: plantao member add NAME --off-site --call HOST
server-node-made-invitation-not-connected = o nó que fez o convite não está conectado a este servidor
server-invitation-no-port = o convite não tem porta
server-recovery-key-did-not-open = a chave de recuperação não abriu a chave raiz: pare o nó e execute `plantaod unseal`
server-cluster-cannot-connect-to-server = o cluster não alcança este servidor em { $peer }: corrija o endereço ou o firewall e repita o comando
server-no-unit-left-to-hand = não restou unidade para entregar a chave raiz: acrescente --recovery-file ARQUIVO
server-server-unfinished-installation-repeat-plantaod-setup = este servidor tem uma instalação incompleta: repita `plantaod setup`
server-service-plantao-unlock-not-running = o serviço plantao-unlock não está rodando
server-nothing-written = nada foi gravado, porque as chaves desta unidade estão no disco, onde um ladrão as encontra: entre com um convite de plantao member add, que tranca o servidor; ou acrescente --no-lock e execute plantaod lock depois que o nó iniciar
server-nothing-installed = nada foi instalado, porque falta algo para a tranca contra furto
server-off-site-node-never-locked = o nó externo nunca é trancado: ele não tem a chave raiz, e é ele que desbloqueia as unidades depois de uma falta de energia
server-set-takes-key-value = --set recebe CHAVE=VALOR
server-another-setup-or-join-running = outro setup ou join está em andamento neste servidor: encerre-o antes
server-configuration-node-country = a configuração tem node.country = { $configured }: informe o mesmo valor em --country
server-cannot-opened = não foi possível abrir { $address }: escolha outra porta com --port
server-locked-server-generates-own-keys = um servidor trancado gera as próprias chaves: tire as configurações de slots
server-node-data-dir-cannot-set = node.data_dir não pode ser alterado aqui: monte o disco em { $data_dir }
server-server-node-already = este servidor já tem um nó: { $file } existe
server-no-root-certificate = { $file } não é um arquivo de certificados raiz: informe em --ca o arquivo ca.crt do pendrive da AC
server-no-request = este servidor não fez nenhum pedido, então a resposta não é para ele: comece com plantaod join --request. Se ele era um nó antes de o disco ser apagado, use plantao member replace
server-request-lost-its-keys = este servidor reiniciou depois do pedido, e perdeu as chaves que estavam na memória: remova o nó que nunca iniciou com plantao member remove, e recomece com plantaod join --request
server-request-differs = o pedido foi feito com outros valores: { $differences }. Omita essas opções, ou apague { $file } para recomeçar com chaves novas
server-request-waits = este servidor aguarda a resposta ao seu pedido, por isso nada foi alterado. Execute plantaod join --answer ARQUIVO, ou apague { $file } para recomeçar com chaves novas
server-answer-for-another-server = a resposta é para outro servidor, ou para um pedido anterior deste: use a resposta ao último pedido deste servidor
server-answer-for-another-node = a resposta é para outro nó, e este servidor já roda { $name } (nó { $node }): leve-a ao servidor que fez o pedido
server-answer-of-another-cluster = a AC informada em --ca não assinou esta resposta: execute plantao member add naquele cluster
server-cluster-does-not-call = o nó está rodando, mas nenhum líder chegou até ele: se plantao member list mostra { $name } com o ID { $node }, confira a conexão e o firewall; senão esse nó foi removido, então apague este servidor e faça um pedido novo
server-answer-expired = a resposta venceu em { TIME($until) }, e o relógio deste servidor marca { TIME($now) }: repita plantao member add ou replace com os mesmos dois arquivos, ou acerte o relógio
server-answer-damaged = a resposta não confere com os próprios certificados: copie-a de novo de onde plantao member add a gravou
server-node-lost-its-data = o nó { $name } perdeu os dados de { $data }, e não pode iniciar sem eles. Se esse disco só não está montado, monte-o. Senão, substitua o nó: plantao member replace { $name } --invite --reason TEXTO
server-node-is-stopped = este servidor já tem o nó { $name }, mas o nó não está rodando. Desbloqueie o servidor, se estiver trancado, ou execute systemctl start plantaod. Se o nó foi removido, resgate o trabalho provisório dele, confira com `plantao compliance 321` que não falta nenhuma cópia, depois apague o disco e reinstale o sistema
server-node-differs = este servidor já tem um nó, com outros valores: { $differences }. Nada mudou: corrija o comando, ou altere o nó em { $file }
server-token-differs = { $data } já tem o nó { $name } (nó { $node }), que entrou com outro token ou outro nome. Nada mudou: para entrar como um nó novo, pare este e tire esse diretório do lugar
server-restore-differs = nada foi restaurado: este servidor já tem um nó ({ $file }), com outros valores: { $differences }. Nada mudou, e esse nó pode estar rodando. Para mantê-lo, repita o comando que o instalou. Para recomeçar, desligue este servidor e restaure em um servidor vazio, com um pendrive da AC vazio. Só apague este servidor se ninguém trabalhou nele
server-unfinished-setup-differs = este servidor tem uma instalação incompleta, com outros valores: { $differences }. Nada mudou, e o nó pode estar rodando. Para concluí-la, repita o comando que a iniciou. Para recomeçar, desligue este servidor e rode o setup em um servidor vazio, com um pendrive da AC vazio. Só apague este servidor se ninguém trabalhou nele
server-unfinished-join-differs = este servidor tem uma instalação incompleta, com outros valores: { $differences }. Nada mudou, e o nó pode estar rodando. Para concluí-la, repita o comando que a iniciou. Para recomeçar, substitua o nó por um servidor vazio: plantao member replace { $name } --invite --reason TEXTO
server-holds-keys-of-earlier-installation = { $keys } guarda as chaves de uma instalação anterior; tire-a de lá você mesmo
server-invitation-for-server-with-port = o convite é para um servidor com --port { TIME($first) }: use o mesmo --port em `plantao member add` e neste comando
server-not-empty-may-hold-patients-data = { $data } não está vazio e pode ter dados de pacientes: mova-o para outro lugar
server-server-node-already-exists-to-reuse = este servidor já tem um nó: { $file } existe. Nada mudou: confira se você está no servidor certo. Só se o nó dele foi removido do cluster, resgate o trabalho provisório que houver nele, confira com `plantao compliance 321` que não falta nenhuma cópia, depois apague o disco e reinstale o sistema
server-core-dumps-cannot-turned-off = não foi possível desativar os core dumps
server-installation-not-finished = a instalação não terminou: corrija a causa e repita este comando
server-settings-changed = a configuração mudou, mas os serviços não reiniciam: veja journalctl -u plantaod -u plantao-web
server-settings-name-no-ip-address = a configuração não tem endereço IP a trocar: se este servidor tem um nome de DNS, corrija o registro dele
server-not-address-of-server = { $new } não é um endereço deste servidor: veja ip address
server-node-running-but-web-app = o nó funciona, mas o sistema web não inicia: veja { $log }
server-certificate-no-node-number = o certificado não tem número de nó: emita-o com plantao pki issue --node
server-add-host-with-name-units = acrescente --host com o nome que as unidades usam para se conectar ao relay
server-server-outside-brazil-needs-legal = um servidor fora do Brasil precisa de uma base legal (LGPD, art. 33): acrescente --basis TEXTO
server-basis-data-in-brazil-needs = --basis: dados no Brasil não precisam de base para transferência
server-cannot-opened-end-program-uses = não é possível abrir { $address }: encerre o programa que usa essa porta
server-log-ends =
    o log termina com:
    { $last_lines }
server-log-empty = o log está vazio
server-node-not-stop = o nó não para: pare-o você mesmo
server-node-installed-but-not-start = o nó foi instalado, mas não inicia: veja { $log }
server-cannot-set-owner = não foi possível mudar o dono de { $path }: formate a mídia como ext4
server-user-missing = falta o usuário { $name }: instale o pacote plantaod, ou experimente com --trial DIR
server-installing-needs-root = a instalação precisa de root: use sudo, ou experimente com --trial DIR
server-cluster-answered-without-id = o cluster respondeu sem o id dele
server-no-answer-from-within = { $peer } não respondeu em { $call_time_max }: o token pode ter sido usado; crie outro
server-slots-root-not-configured = slots.root não está configurado: só uma unidade recebe a chave raiz
server-certificate-says-and-joining-needs-one = o certificado diz { $other }, e para entrar é preciso um de node/new/{ $name }
server-certificate-cannot-used = não é possível usar o certificado
server-file-no-token = o arquivo não tem token: um token começa com plt-
server-member-at-not-reach-node = o membro em { $peer } não alcança este nó em { TIME($at) }: { $why }. O token continua válido. Corrija node.peer_address, ou libere a porta no firewall e encaminhe-a para { $peer2 }; `--call-later` entra mesmo assim, como precisa um servidor atrás de CGNAT
server-warning-member-at-not-reach = aviso: o membro em { $peer } ainda não alcança este nó em { TIME($at) }: { $why }
server-warning-member-at-did = aviso: o membro em { $peer } não testou se alcança este nó em { TIME($at) }: { $why }
server-joined-but-recovery-key-did = o nó entrou, mas a chave de recuperação não lhe deu a chave raiz: inicie-o, pare-o e repita com `plantaod unseal`
server-node-of-cluster-issue-spiffe = nó { $node } ({ $name }) do cluster { $cluster_name }; emita spiffe://{ $cluster_name }/node/{ $node } e inicie-o com `plantaod run`
server-token-not-text = o token não é texto
server-peer-not-address-of-member = --peer não é o endereço em que um membro atende outros nós
server-unlock-code-file-holds = o arquivo do código de desbloqueio não contém texto
server-you-did-not-retype-unlock = você não redigitou o código de desbloqueio; ele não vale, e nada mudou
server-already-exists = { $file } já existe e pode conter outro código de desbloqueio: indique um arquivo novo
server-on-server-disk = { $file } está em um disco que fica com este servidor, onde abriria os dados para um ladrão: use um pendrive que você leve embora, ou /dev/shm
server-without-terminal = sem um terminal, acrescente --card-file ARQUIVO
server-must-plain-file = ele precisa ser um arquivo comum de até 64 KiB, sem outro link
server-cannot-moved-into-memory = { $path } não pode ser levado para a memória
server-key-store-holds-at-most = o arquivo de chaves guarda no máximo 64 arquivos
server-folder-cannot-made-in-memory = a pasta { $folder } não pode ser criada na memória
server-belongs-to-another-user = ela pertence a outro usuário
server-lock-needs-root = a tranca precisa de root: use sudo
server-swap-not-encrypted = o swap { $swap } não é criptografado, e as chaves poderiam ir para o disco: rode swapoff -a, tire a linha dele de /etc/fstab e apague-o com wipefs -a, senão o systemd pode religá-lo
server-not-number-of-unlock-server = { $node } não é o número de um servidor de desbloqueio
server-server-key-store-damaged = o arquivo de chaves deste servidor está danificado: substitua este nó com plantao member replace
server-files-of-computers-backups = { $unfinished } arquivos de backups de computadores ainda não estavam protegidos, e faltam nesta cópia
server-warning-requests-of-provisional-work =
    atenção: { $count } pedidos de trabalho provisório estão só na caixa de saída de { $place }, e ficaram de fora
    guarde essa pasta e, quando o nó de uma unidade estiver no ar, entregue-os com plantao outbox import { $place }
server-patients-no-key-and-unreadable =
    { $lost_keys ->
        [1] 1 paciente está sem chave e ilegível
       *[other] { $lost_keys } pacientes estão sem chave e ilegíveis
    }
server-damaged-path = danificado: { $path }
server-images-of-mib = imagens: { $bytes } de { $total } MiB
server-of-image = { $chunk } da imagem { $id }
server-not-there = { $key }: { $path } ainda não existe; monte a mídia em que ele está, ou corrija { $key }
server-server-locked-journalctl-u-plantao-unlock = { $key }: este servidor está trancado; `journalctl -u plantao-unlock` e o sistema web dele dizem como desbloqueá-lo
server-no-interface-of-server-address = { $key }: nenhuma interface deste servidor tem o endereço { $ip } ainda; se ele não aparecer quando a rede local ou a VPN subir, corrija { $key } (`ip address` lista os endereços)
server-ca-of-another-cluster = esta é a autoridade certificadora de outro cluster
server-ca-not-issued = esta autoridade não emitiu { $file }: use o pendrive mais recente do cluster
server-locking-needs-server-node = para trancar, o nó deste servidor precisa estar rodando, e o cluster precisa de maioria: veja plantao status
server-nothing-changed = nada mudou, porque um nó trancado roda como o usuário plantao, e { $data_dir } é de outro: instale o pacote plantaod, passe para esse usuário os dados e os arquivos de chaves do nó, e inicie o nó com ele
server-another-plantaod-lock-running = outro plantaod lock está rodando neste servidor: encerre-o antes
server-server-keys-not-kept = as chaves deste servidor não ficavam só no pendrive das chaves, e podem restar vestígios delas até o disco ser trocado ou apagado com segurança
server-must-stay-on-disk = { $file } precisa ficar no disco, pois este servidor precisa dele para ser desbloqueado
server-not-server-unlock-code = este não é o código de desbloqueio deste servidor: pode ser o de outra unidade, um código já substituído ou a chave de recuperação
server-unlock-code-typing-mistake = há um erro de digitação no código de desbloqueio: confira cada letra e tente de novo
server-locking-of-server-not-finished = a tranca deste servidor não foi concluída: repita plantaod lock
server-in-configuration = na configuração, troque { $old } por { $new }
server-credential-of-systemd-cannot-locked = uma credencial do systemd não pode ser trancada: antes, dê um key_file a slots.storage e a slots.root
server-entry-lost-on-intact = entrada { $index }: perdida em { $lost_on }; íntegra em { $whole_on }
server-no-entry-of-log-lost = nenhuma entrada do log se perdeu em nenhum dos { $count } nós
server-from-same-node-as-another = { $file } é do mesmo nó que outro relatório
server-says-nothing-of-log-entries = { $file } não diz nada sobre as entradas do log
server-from-another-cluster-or-incarnation = { $file } é de outro cluster ou geração
server-not-report = { $file } não é um relatório: gere-o com `plantaod verify -o json`
server-cannot-write-script = não foi possível gravar o script
server-already-exists-nothing-written-force-replaces = { $path } já existe: nada foi gravado; --force substitui o arquivo
server-cannot-generate-man-pages = não foi possível gerar as páginas do man
server-entries-to-of-log = alterações { $next } a { $committed_end } do log
server-entry-of-log-cannot-applied = não é possível aplicar uma alteração do log
server-entry-of-log-cannot-decoded = uma alteração do log está ilegível
server-log-cannot-read = não é possível ler o log
server-outbox-cannot-read = não é possível ler a caixa de saída
server-service-on-not-healthy-node = o serviço em { $address } não é um nó em ordem
server-answer-longer-than-of-node = a resposta é mais longa que a de um nó
server-answer-cannot-read = não foi possível ler a resposta
server-nothing-answers-on = nada responde em { $address }
server-node-knows-no-leader = o nó não conhece um líder: nothing can be written through it
server-listen-metrics-not-set = listen.metrics não está definido, e é a única porta que responde sem certificado
server-runtime-not-start = o programa não consegue criar suas threads
server-everything-up-to-entry-kept = tudo até a alteração { TIME($last) } foi mantido; próximos passos: { $next }
server-cluster-goes-on-as-incarnation = o cluster { $cluster } continua na geração { $incarnation }, só com { $name }
server-plantao-member-add-name = plantao member add NOME para cada servidor novo
server-nothing-done = Nada foi feito. O cluster continuaria na geração { $incarnation } com { $name } como único votante, e os outros membros seriam recusados para sempre. Antes, tente ligar outro votante e compare os que sobraram com `plantaod quorum show --against`. Se unidades atrás de NAT só perderam o relay, substitua-o com `plantaod relay`. Para continuar, acrescente: --confirm { $cluster } --reason TEXTO
server-raft-term-numbers-exhausted = os números de mandato se esgotaram
server-incarnation-numbers-exhausted = os números de geração se esgotaram
server-node-not-member = este nó não é membro
server-reason-must-say-why = informe o motivo em --reason, com até { $reason_bytes_max } bytes
server-directory-in-use-2 = o diretório está em uso
server-recovery-begun-here = há uma recuperação inacabada aqui: repita-a com --confirm { $cluster_name }
server-refused = recusado  { $why }
server-begun-recovery-begun-here = iniciada  há uma recuperação inacabada aqui: repita `plantaod quorum recover`
server-change-change-of-membership-under = mudança   havia uma mudança de membros em andamento
server-member-at = membro    { $id } ({ $name }) em { $peer_address }, { $role }{ $this }
server-node = , este nó
server-learner = sem voto
server-voter = votante
server-log-committed-for-certain-up = log       { TIME($last) }{ TIME($at) }; confirmado com certeza até { $committed }, aplicado até { $applied }
server-last = termina na { TIME($last) }
server-no-entry = nenhuma alteração
server-shown-node = nó        { $node } ({ $name }), { $keyed }, { $voter }
server-cluster-cluster-cluster-id-incarnation-incarnation = cluster   { $cluster } ({ $cluster_id }), geração { $incarnation }
server-entry-of-term = alteração { TIME($index) } do mandato { TIME($term) }
server-none-of-them-can-trusted = nenhum deles é confiável
server-keep = manter    { $keep }
server-compared = comparado { $node } ({ $name }): { TIME($last) }
server-not-json-of-plantaod-quorum = { $path } não é o JSON de `plantaod quorum show`
server-log-cannot-closed-cleanly = não é possível fechar o log corretamente
server-log-not-hold-what-written = o log não contém o que foi gravado nele
server-log-written-not-open = o log gravado não abre
server-log-grown-since-recovery-began = o log dele avançou desde o início da recuperação
server-entries-cannot-synced = não é possível confirmar as alterações no disco
server-log-stopped = o log parou
server-entries-cannot-written = não é possível gravar as alterações
server-log-cannot-aligned-with-snapshot = não é possível alinhar o log com o snapshot
server-vote-cannot-written = não é possível gravar o voto
server-log-cannot-trusted-any-more = o log deixou de ser confiável
server-new-incarnation-cannot-written = não é possível gravar a nova geração
server-recovery-begun-here-another-node = a recuperação iniciada aqui é de outro nó
server-identity-cannot-read = não é possível ler a identidade do nó
server-nothing-up-to-entry = nada até a alteração { $index }; só o que outros nós confirmaram depois
server-nothing-up-to-entry-only-writes = nada até a alteração { $index }; só o que outros nós confirmaram depois de { TIME($at) }
server-entry-of-log-cannot-decoded-2 = uma alteração do log dele está ilegível
server-log-cannot-read-2 = não é possível ler o log dele
server-own-log-shows-not-member = pelo próprio log, ele não é membro
server-state-lost = os dados dele se perderam{ $start }, e o log não volta até o snapshot
server-membership = a lista de membros dele
server-state-cannot-opened-2 = não foi possível abrir os dados dele
server-snapshots-cannot-read-2 = não foi possível ler os snapshots dele
server-log-cannot-trusted-2 = o log dele não é confiável
server-recovery-key-opens-archive =
    a chave de recuperação abre o backup, e uma restauração traria
    { $counts }
server-of-restored-with-different-content = { $file } de { $name } voltou com outro conteúdo
server-manager-names-no-manager = --manager não é um gestor deste backup, cujos gestores são: [{ $logins }]
server-left-over-from-another-node = { $found } sobrou de outro nó: mova-o para outro lugar ou escolha outro node.data_dir
server-files-of-interrupted-restore = não foi possível apagar o que sobrou de uma restauração interrompida
server-node-directory = { $root } é o diretório de um nó: mova-o para outro lugar e guarde-o, ou escolha outro node.data_dir
server-node-or-another-restore-uses = um nó ou outra restauração está usando { $root }: restaure em um servidor vazio
server-image-cannot-stored = não foi possível gravar uma imagem: confira o espaço livre
server-chunk-directory-cannot-made = não foi possível criar o diretório das imagens
server-restored-database-rejected-step = o banco de dados restaurado recusou uma etapa: { $outcome }
server-archive-holds-no-cluster = o backup não contém um cluster
server-later-revocations = revogações posteriores: { $files } arquivos lidos
server-snapshot-cannot-written = não foi possível gravar o snapshot
server-node-database-cannot-created = não foi possível criar o banco de dados do nó
server-certificate-says-and-node-needs-one = o certificado é de { $other }, e este nó precisa de um como spiffe://{ $cluster }/node/1
server-archive-of-cluster = este backup é do cluster { $network }, e não de { $cluster }: execute o setup com --network { $network } ou use um certificado de { $network }
server-node-only-server-of-restored = este é o nó { $node } ({ $name }), o único servidor do cluster restaurado até você adicionar os outros
server-e-mail-held = o e-mail está retido; se este é o cluster de verdade, e não um ensaio: plantao todo done real-cluster
server-e-mail-off-in-restored = o e-mail está desligado no cluster restaurado
server-images-incomplete-on-copy =
    { $absent ->
        [1] 1 arquivo não está inteiro
       *[other] { $absent } arquivos não estão inteiros
    } nesta cópia: procure outro disco ou bucket
server-images-and-computers-backups-still =
    as imagens e os backups dos computadores ainda estão na cópia: com o nó em funcionamento, traga-os com
    plantao backup restore-images { TIME($from) }
server-archived-list-of-revoked-certificates =
    a lista de certificados revogados do backup não foi instalada: { $error }
    se você manteve a autoridade certificadora antiga, execute `plantao pki crl --push` depois de iniciar o nó
server-revoked-certificates-stay-revoked =
    { $count ->
        [1] 1 certificado continua revogado
       *[other] { $count } certificados continuam revogados
    }
server-if-clinic-changed-keys-after = se a clínica trocou as chaves depois de { $newest }, este cluster voltou às chaves e à chave de recuperação anteriores: execute plantao keys rotate
server-consents-revoked-since-then-stay =
    { $consents ->
        [1] 1 consentimento revogado depois continua revogado
       *[other] { $consents } consentimentos revogados depois continuam revogados
    }
server-backups-of-computers-computers = backups de computadores: { $computers }
server-cluster-restored-up-to-change = cluster { $cluster_name } restaurado até { TIME($time) } (alteração { TIME($index) })
server-next-plantaod-run-then-plantao = próximos passos: plantaod run; depois plantao member add NOME para cada outro servidor
server-directory-recovered = o diretório foi recuperado, mas o processo não conseguiu reiniciar: inicie-o
server-recovery-interrupted = a recuperação foi interrompida; repita `plantaod quorum recover`
server-process-could-not-restart-itself = o processo não reiniciou: inicie-o
server-node-supervisor-task-panicked = a tarefa que supervisiona o nó falhou
server-signals-cannot-awaited = não é possível aguardar sinais
server-node-removed-from-cluster = este nó foi removido do cluster, como registra { $mark }: guarde o disco dele até `plantao compliance 321` não apontar cópias em falta
server-demo-relays-cannot-allowed = não foi possível deixar os retransmissores da demonstração verem os sockets deste nó
server-cancelled-day-did-not-come = o dia cancelado não voltou
server-missing-or-damaged-of-backups = ausente ou danificado: { $file } dos backups de { $name }
server-file-of-backup-no-row = um arquivo de um backup não consta nos dados do cluster
server-restored-audit-trail-empty = a trilha de auditoria restaurada está vazia
server-only-node-runs-command = só um nó executa este comando: use `plantao drill run`
server-key-store-outdated = o arquivo de chaves no disco não é o atual, e o código de desbloqueio pode falhar depois de uma queda de energia: libere espaço no disco ou permita a gravação em { $folder } e confira o código com plantaod lock card
server-key-of-locked-server-lies = uma chave deste servidor trancado está no disco dele
server-locking-of-server-not-finished-2 = a tranca deste servidor não foi concluída
server-only-node-may-ask = só o nó pode pedir os segredos dos servidores de desbloqueio
server-server-not-locked = este servidor não tem tranca: veja plantaod lock --help
server-folder-in-memory-removed = a pasta na memória foi removida
server-service-runs-already = este serviço já está rodando; para digitar o código de desbloqueio, rode plantaod lock card
server-node-root-key-again-start = o nó { $node } ({ $name }) tem a chave raiz de novo; inicie-o com `plantaod run`
server-recovery-key-not-decrypt-cluster = esta chave de recuperação não abre os dados do cluster
server-node-no-keys = este nó ainda não tem chaves: deixe-o rodar até ficar em dia
server-recovery-key-not-belong-to-cluster = a chave de recuperação não é a deste cluster; use a chave de recuperação mais recente e, se já é ela, deixe este nó rodar até ficar em dia
server-node-not-received-encrypted-root = este nó ainda não recebeu a chave raiz criptografada: deixe-o rodar até ficar em dia e pare-o depois
server-slots-root-not-configured-names-secret = slots.root não está configurado: ele indica o segredo que criptografa a chave raiz
server-node-off-site = o nó { $node } é externo: nunca tem a chave raiz
server-not-recovery-key = isto não é uma chave de recuperação
server-recovery-key-not-text = o arquivo da chave de recuperação não é um texto
server-part-of-directory =
    { $part ->
        [state] dados
        [journal] leituras
        [archive] backup
       *[other] { $part }
    }
server-inspected-node = nó { $node } ({ $name }), { $keyed }
server-last-write-at = , última gravação em { TIME($at) }
server-would-be-lost = perda     { $loss }
server-counts-and-more = { $counts }, e mais { $count }
server-cluster-refused = o cluster recusou: { $why }
server-disk-full = o disco de um diretório deste nó está cheio
server-disk-read-only = o disco de um diretório deste nó só permite leitura
