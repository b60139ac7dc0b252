backup-plain-folder = { $place } é uma pasta comum no disco ou na memória deste computador. Ela não conta como cópia offline: um ransomware a alcança.
backup-shared-folder = { $place } é uma pasta em um servidor de arquivos. Ela não conta como cópia offline: um ransomware a alcança.
backup-write-on-disk = Escreva este nome no disco, pois as mensagens vão chamá-lo assim: { $name }
backup-authenticators-of-then = senhas e autenticadores também são os do momento restaurado: quem os trocou depois precisa de um novo convite (plantao person reset)
backup-await-readmission = o backup não sabe quem saiu da clínica depois dele, por isso estas pessoas ({ $count }) só entram depois de confirmadas:
backup-manager-readmits = peça a { $login } que entre no sistema web e confirme, na página Pessoas, quem ainda trabalha na clínica
backup-no-manager-named = confirme um gestor que ainda trabalha na clínica, e ele confirma os demais na página Pessoas: plantao person confirm USUÁRIO --ask-paper
backup-outbox-left = A caixa de saída desta cópia tem { $count } pedidos de trabalho provisório. Depois de restaurar, entregue-os: plantao outbox import { $place }
backup-all-written = Nenhuma gravação está em andamento.
backup-clone-found = Esta cópia não é a que o cluster registrou com o id dela, e por isso ganhou um id próprio.
backup-backup-lost = Esta cópia não tem o último backup registrado para { $name }, que agora conta como falho. Se ela não é um clone, perdeu dados: substitua-a, e aposente o id antigo com plantao backup forget
backup-starts-by-itself = Para o próximo backup, basta conectar este disco ao servidor de uma unidade.
backup-not-noted-in-outage = A cópia pode ser restaurada, mas o cluster não confirmou o registro dela. Repita o backup quando o cluster voltar a gravar.
backup-failure-not-noted = O cluster não registrou esta falha, e só vai avisar quando a cópia estiver atrasada.
backup-report-the-departure = Depois de desconectá-lo, execute plantao backup status neste computador. Só então ele conta como cópia offline.
backup-clocks-differ = Nenhum histórico vencido foi apagado, porque o relógio deste computador e o do cluster diferem em mais de um dia.
backup-rereading = conferindo
backup-copying-files = copiando
backup-reading-back = relendo
backup-restoring-on-trial = restaurando em teste
backup-trial-passed = Um teste restaurou os dados desta cópia. Ele não usa a chave de recuperação, e não a prova.
backup-trial-postponed =
    A restauração de teste ficou para o próximo backup, e nenhum histórico vencido foi apagado:
    { $why }
backup-trial-needs-images = faltam imagens na cópia
backup-trial-needs-a-unit = nenhum nó de unidade alcança a maioria
backup-trial-not-noted = O cluster não registrou esta restauração de teste. Repita-a quando ele voltar a gravar, com o certificado de um operador.
backup-never = nunca
backup-evidence = { $name }: restauração de teste: { $tried }; com a chave de recuperação: { $with_key }; leitura mais antiga: { $read }.
backup-own-archive = Este simulado leu o histórico de um nó, e não prova nenhum backup.
backup-total-loss = Perder todos os nós hoje custaria { $age } de trabalho: o backup offline vai até { $until }.
backup-total-loss-of-all = Perder todos os nós hoje poderia custar todos os dados: nenhum backup está offline e foi restaurado em teste.
backup-chunks-in-use = Blocos em uso: { $chunks } ({ $size }).
backup-chunks-waiting = Blocos sem uso que ficam por enquanto: { $chunks } ({ $size }). Eles ficam por { $days } dias, e enquanto uma restauração deste disco puder precisar deles.
backup-chunks-dead = Blocos que podem ser removidos: { $chunks } ({ $size }).
backup-most-chunks-dead = Seriam removidos mais blocos do que os que ficam em uso. Se você não apagou tantos backups, pare: o nó que alimenta este disco pode estar sob ataque.
backup-remove-chunks = Remover esses blocos para sempre?
backup-chunks-removed = Blocos removidos: { $chunks } ({ $size }).
backup-no-chunk-removed = Nada foi removido.
backup-waiting = Aguardando um disco de backup.
backup-copying = { $device }: copiando. Não desconecte o disco.
backup-done = { $device }: backup concluído. Pode desconectar o disco.
backup-failed = { $device }: o backup falhou.
backup-mounted-already = { $device }: o disco já está montado, então o backup automático não o usa.
backup-unconfirmed = { $device }: nada foi gravado, porque o cluster foi restaurado. Para confirmar este disco, monte-o e execute: plantao backup attach DIR
backup-place = onde
backup-age = idade
backup-starting = iniciando
backup-paused = pausado: disco quase cheio
backup-disabled = desativado
backup-stored = cópia externa
backup-overdue = mais de 31 dias sem atualizar
backup-incomplete = faltam imagens
backup-folder = pasta comum, no próprio computador
backup-share = pasta em um servidor de arquivos
backup-plugged-in = disco ainda conectado
backup-not-seen-leaving = desconexão não vista
backup-backup-failed = o backup ou a conferência falhou
backup-bucket-overdue = atrasado: o backup diário parou
backup-scenario = cenário
backup-restored = restaurados
backup-compared = conferidos
backup-rpo = perda (RPO)
backup-rto = tempo (RTO)
backup-last-restore = última restauração
backup-never-word = nunca
backup-running = em andamento
backup-passed = aprovado
backup-goal-missed = fora da meta
backup-failed-word = reprovado
backup-stopped = interrompido
backup-gap = O backup de { $node } tem uma lacuna de { $from } a { $to }. Para restaurar um momento desse período, é preciso outro nó ou um disco que o cubra.
backup-gap-held-by = O backup de { $node } tem uma lacuna de { $from } a { $to }. Não há o que fazer: o de { $other } tem esses horários.
backup-image-backlog =
    { $node } ainda vai receber { SIZE($bytes) } de imagens{ HAS($ms) ->
        [yes] , em cerca de { SPAN($ms) }
       *[no] {""}
    }.
backup-no-copies = Nenhuma cópia fora do cluster. Conecte um disco e execute: plantao backup attach DIR
backup-preparing = { $node } ainda está preparando o backup…
backup-attached = A cópia está em dia. Arquivos gravados: { $files } ({ SIZE($bytes) }).
backup-missing-chunks =
    Blocos de imagens que nenhum nó entregou: { $count }. Ligue os nós que estão fora do ar e repita.
    Se todos estão ligados, o cluster perdeu esses blocos. Traga-os de outra cópia: plantao backup restore-images DIR
    Todo o resto está nesta cópia.
backup-images-awaited =
    Blocos de imagens que a restauração ainda não trouxe: { $count }.
    Execute plantao backup restore-images com o backup usado na restauração e repita este comando.
backup-not-noted =
    A cópia pode ser restaurada, mas o cluster não a registrou:
    { $why }
backup-detach-next = Antes de desconectar o disco: plantao backup detach { $place }
backup-safe-to-unplug = Nenhuma gravação está em andamento. Pode ejetar o disco. Guarde-o longe da chave de recuperação.
backup-intact = Os { $files } arquivos estão íntegros.
backup-damaged = Arquivos ausentes ou danificados: { $files }. Para reparar: plantao backup attach --verify { $place }
backup-forgotten = O cluster não acompanha mais esta cópia. Nenhum arquivo foi apagado.
backup-booked-images-here = As imagens dos pacientes de hoje e de amanhã já chegaram. As demais vêm em seguida.
backup-images-returned = Blocos trazidos da cópia: { $chunks } ({ SIZE($bytes) }).
backup-all-images-here = { $node } tem todas as imagens que deve guardar. Acompanhe as outras cópias com: plantao status
backup-images-not-on-copy =
    Blocos que faltam ou estão danificados nesta cópia: { $chunks }. Repita o comando com outro disco ou bucket, de preferência mais novo.
    Se não houver outra cópia, desista deles: plantao backup restore-images { $place } --accept-loss
backup-images-given-up =
    Blocos dados como perdidos: { $chunks }. Para ver as imagens afetadas: plantao copies --module images
    Se aparecer outra cópia, este comando ainda os traz de volta.
backup-drill-begun = O simulado { $number } começou em { $node }. Os dados da clínica não são alterados. Aguardando o resultado…
backup-drill-title = Simulado { $number } ({ $scenario }) em { $node }: { $verdict }
backup-goals = Metas: perder no máximo { SPAN($rpo_ms) } de trabalho e voltar em até { SPAN($rto_ms) }.
backup-estimated = ≈ O tempo para copiar todas as imagens foi estimado por amostra.
backup-report-next = Relatório assinado: plantao drill report { $number } --out simulado-{ $number }.json
backup-run-next = Próximo passo: plantao drill run { $scenario }
backup-none-overdue = Todos os simulados estão em dia.
backup-verify-with = Para conferir a assinatura: { $command }
backup-several = O backup tem estas linhas do tempo. Cada restauração, mesmo um ensaio, começa uma nova:
backup-which = Em qual linha do tempo a clínica trabalhou? Digite o id
backup-others = O backup também tem estas linhas do tempo. Para restaurar uma delas, use --history ID e a chave de recuperação que valia no fim dela:
backup-not-ours = Estas linhas do tempo da cópia têm alterações que este cluster não tem:
backup-restored-line =
    { HAS($before) ->
        [yes] Esta cópia vem de um cluster restaurado em { $began }. Se aquilo foi só um ensaio, o trabalho da clínica nesta cópia termina em { $before }.
       *[no] Esta cópia vem de um cluster restaurado em { $began }. Se aquilo foi só um ensaio, use outra cópia.
    }
backup-choose-with-flag = Uma restauração vai perguntar qual linha do tempo usar. Para escolher desde já a do cluster em uso: plantao backup attach --take-over { $place }
backup-gives = Uma restauração desta cópia traz os dados de { $time }.
backup-continuous = A linha do tempo é contínua.
backup-gap-line = A linha do tempo tem uma lacuna de { $from } a { $to }: esta cópia não restaura esses horários.
backup-filled = O backup de { $node } completou um intervalo que faltava.
backup-repaired = Arquivos danificados que foram substituídos: { $files }. Se isso se repetir, troque o disco.
backup-damage-remains = O backup deixou arquivos danificados que nenhum nó tem mais: { $files }. Comece um disco novo, e guarde este. Para listá-los: plantao backup verify { $place }
backup-lacks-images = Blocos de imagens que faltam nesta cópia: { $chunks }. Ligue todos os nós e execute: plantao backup attach { $place }
backup-without-paper = Sem a chave de recuperação, foram conferidos só os arquivos, as assinaturas e a continuidade da linha do tempo.
backup-replay-next = Para também reconstruir os dados: plantao backup verify { $place } --recovery-file papel.txt
backup-replayed = A chave de recuperação abre a cópia, e os dados foram reconstruídos: { $counts }.
backup-not-replayed = Os dados NÃO foram reconstruídos. O motivo está acima.
backup-timeline =
    {"  "}{ $id }  { HAS($began) ->
        [yes] restaurado em { $began }
       *[no] o cluster original
    }; última alteração em { $last_change }

