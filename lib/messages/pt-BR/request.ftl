request = pedido
request-from-to = de { TIME($one) } até { TIME($to_ms) }
request-read-view = não foi possível reler os dados: confira o disco
request-read-state = não foi possível gravar os dados: confira o disco e o espaço livre
request-read-diverged = a alteração { $index } leva a dados diferentes dos que o cluster tinha: use a versão que gravou o backup ou uma mais nova
request-read-foreign-erasure-list = esta lista de eliminações é de outro cluster
request-read-damaged-erasure-list = esta lista de eliminações não confere com a própria assinatura; ela foi danificada ou editada, e podem faltar pacientes: salve de novo o anexo do último e-mail de eliminação
request-read-no-erasure-list = este arquivo não é uma lista de eliminações inteira: salve de novo o anexo do último e-mail de eliminação
request-read-no-keys =
    nenhuma cópia tem uma versão íntegra das chaves do cluster. Acrescente outra cópia com --from. Danificados:
    {"  "}{ $value }
request-read-no-snapshot =
    nenhum snapshot está íntegro, então nada pode ser reconstruído. Acrescente outra cópia com --from. Danificados:
    {"  "}{ $value }
request-read-loss =
    nenhuma cópia fornece estas partes:
    {"  "}{ $value }
    Se uma linha cita outra chave de recuperação, use-a. Senão, acrescente outra cópia com --from, ou continue sem essas partes com --accept-loss
request-read-not-covered = o backup não tem { TIME($at_ms) }: ele vai { $periods }. Escolha um desses horários ou acrescente outra cópia com --from
request-read-no-such-history = este id não identifica uma única linha do tempo entre as que esta chave de recuperação abre: escolha uma com --history ID, ou use a chave dela
request-read-forked = o backup tem mais de uma linha do tempo deste cluster: escolha uma com --history ID
request-read-foreign = este cluster não assinou { $series }: é de outro cluster ou foi trocado. Tire-o dali ou use outra cópia
request-read-other-secret = a chave de recuperação não abre este backup: o cluster { $cluster } o gravou para { $recovery_key }
request-write-input = não foi possível ler o log ou os dados
request-write-rotated = o cluster trocou as chaves, então esta série do backup terminou
request-write-no-space = o disco está quase cheio
request-keys-of-patients =
    { $lost ->
        [1] as chaves de 1 paciente
       *[other] as chaves de { $lost } pacientes
    }
request-changes-after = as alterações depois de { TIME($time) } (alteração { $index })
request-links-bulk-allows-no-transfer = links.bulk não permite transferências neste horário
request-fetch-state = este nó não consegue ler os próprios dados
request-peer-unreachable = o nó { $node } não responde
request-lies-beyond-end = passa do fim
request-node-not-registered = este nó ainda não está registrado
request-ends-before-file = termina antes do fim do arquivo
request-file-1-byte-to-80 = um arquivo tem de 1 byte a 80 MiB, por isso --pack-size vai até 64
request-config-key-and-lock-1 = uma configuração, uma chave e uma trava têm de 1 byte a 4 KiB
request-must-1-mib = precisa ter 1 MiB ou ser o resto do arquivo
request-no-second-site-file = nenhum outro local tem o arquivo ainda
request-node-cut-off-again = este nó está isolado de novo
request-missing = falta
request-more-than-week-after = fica mais de uma semana depois de from_ms
request-matches-too-many-records = encontra registros demais: informe também o paciente
request-too-many-changes-after = há mudanças demais desde então; escolha uma hora mais recente
request-more-than-2-000 = são mais de 2.000
request-gives-more-than-two-days = dá mais de dois dias, ou o horário é longo demais ou vazio
request-missing-only-import-may = falta: só uma importação pode fazer isto
request-cannot-use-disk = não consegue usar o disco; o log do nó diz por quê
request-holds-too-many-sign-ins = tem logins demais
request-reached-limit = chegou ao limite
request-on-disk-full-or-fails = está em um disco cheio ou com defeito
request-node-lags = este nó está atrasado
request-no-room-for-file = não tem espaço para este arquivo: o disco está quase cheio
request-no-room-for-file-holds = não tem espaço para este arquivo: guarda no máximo 5.000 arquivos e 2 GiB
request-given-and-item-not-booking = foi informado, e este item não é um agendamento
request-too-easy-to-guess = é fácil demais de adivinhar
request-not-one-authenticator-shows-now = não é o que o aplicativo mostra agora; confira se o relógio do celular está na hora certa, ou leia a imagem de novo
request-no-leader-answers = nenhum líder responde, e a consulta precisa de um
request-node-lags-behind-leader = este nó está atrasado em relação ao líder
request-time-limit-and-clocks = { $rejection }: o prazo do pedido é { TIME($limit) }, e os relógios deste cluster marcam { TIME($now) }
request-too-many-watches = um nó atende { $all } acompanhamentos, e no máximo { $per_caller } de um mesmo cliente
request-close-watches = encerre os acompanhamentos que você não lê mais ou use outro nó
request-journal-not-kept = não é possível manter o registro local de leituras
request-journal-not-opened = não é possível abrir o registro local de leituras
request-journal-damaged = o registro local de leituras está danificado na entrada { $sequence }
request-journal-no-thread = não foi possível iniciar a thread que grava o registro local de leituras
request-too-large-for-one-log = é grande demais
request-no-leader-accepts-writes = nenhum líder aceita gravações neste momento
request-too-large-for-one-log-entry = não cabem em uma entrada do log: envie dois lotes
request-reverses-at-most-10-000 = desfaz no máximo 10.000 agendamentos: reduza o período
request-too-many-changes-after-choose-one = tem alterações demais depois dele: escolha um paciente ou um horário posterior
request-no-such-drill = nenhum simulado com este número terminou
request-waits-for-chunks = aguardando os blocos que faltam: envie-os com Upload
request-waits-for-off-site = aguardando o nó externo
request-waits-for-second-site = aguardando um segundo local
request-recovery-key-of-archive =
    a chave { $number }{ HAS($made) ->
        [yes] , de { TIME($made) }
       *[no] {""}
    }
