lead-cause = causa
lead-detection = percebida em
lead-loss = perda
lead-path = de → para
lead-write-gap = sem gravar
lead-automatic = automática
lead-drill = teste
lead-forced = forçada
lead-planned = planejada
lead-majority-lost = maioria perdida
lead-drained = nó em manutenção
lead-failback = retorno pedido
lead-failover = troca de emergência
lead-handed-over = o líder passou a vez
lead-preferred = nó preferido
lead-scheduled = agendada
lead-silence = líder sem resposta
lead-started = os nós iniciaram
lead-switchover = troca pedida
lead-lost-after =
    { HAS($at) ->
        [yes] após { $at }, índice { $index }
       *[no] após o índice { $index }
    }
lead-expected = O cluster deve ficar { $median_ms } ms sem gravar (mediana das últimas trocas planejadas: { $count })
lead-nothing-measured = Ainda não houve troca planejada neste cluster: em geral ele fica menos de um segundo sem gravar
lead-gap = { $from } → { $to } (mandato { $term }) · { $gap_ms } ms sem gravar
lead-leads-already = { $node } já lidera; nada mudou
lead-undo = Para desfazer: plantao failback ou outro plantao switchover
lead-failover-plan =
    { HAS($from) ->
        [yes] Plano: { $from } → { $to }; se { $from } não passar a liderança, os votantes elegem { $to }
       *[no] Plano: o cluster está sem líder; os votantes elegem { $to }
    }
lead-leads =
    { $elected ->
        [true] { $node } foi eleito líder (mandato { $term })
       *[false] { $node } recebeu a liderança (mandato { $term })
    }
lead-drained-line = { $node } está em manutenção: não lidera, e os programas usam outro nó; os dados dele continuam lá
lead-undrained = { $node } pode liderar e atender de novo
lead-preferred-line =
    { HAS($node) ->
        [yes] { $node } é o líder preferido; ele assume quando estiver em dia por 10 s
       *[no] Não há líder preferido: qualquer nó com a chave raiz pode liderar
    }
lead-paused = PAUSADO até { $until }: se o líder parar, nenhum nó assume sozinho → para reativar: plantao resume
lead-no-leader-in-pause = ■ Nenhum nó lidera, e durante a pausa nenhum assume sozinho → plantao failover --to { $to } --reason MOTIVO
lead-resumed = Troca automática de líder reativada
lead-maintained = MANUTENÇÃO até { $until }: tarefas automáticas adiáveis suspensas → ao terminar: plantao maintenance stop
lead-maintenance-over = Manutenção encerrada
lead-node-maintained = MANUTENÇÃO de { $node } até { $until }: ele não lidera, e a ausência dele não gera e-mail → ao terminar: plantao maintenance stop { $node }
lead-may-switch-off = Você já pode desligar { $node }.
lead-would-not-start = { $node } funciona agora, mas não iniciaria de novo
lead-see-why-it-would-not-start = veja o motivo: plantao logs { $node }; para desligá-lo mesmo assim, acrescente --force
lead-not-moved = { $node } está em manutenção, mas nenhum outro nó assumiu a liderança ainda
lead-node-returns = Esperar { $node } ficar em dia e encerrar a manutenção dele
lead-web-app-not-back = o sistema web de { $node } não respondeu em { $seconds } s
lead-not-back = { $node } não voltou em { $seconds } s
lead-scheduled-line = Troca de líder agendada para { $at }: { $to }
lead-schedule-missed = ▲ A troca de líder agendada para { $at } não aconteceu ({ $to }) → plantao switchover cancel
lead-schedule-cancelled = Não há troca de líder agendada
