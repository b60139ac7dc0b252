health-bad = FALHA
health-check = código
health-healthy = funciona
health-links = conexões
health-look = atenção
health-result = resultado
health-rpo = perderia
health-seen = detalhe
health-situation = situação
health-subject = assunto
health-took = tempo
health-works = em ordem
health-asking =
    Examinando { $nodes } { $nodes ->
        [1] nó
       *[other] nós
    }…
health-looked =
    { $fine } em ordem · { $attention } com atenção · { $bad } { $bad ->
        [1] falha
       *[other] falhas
    } · { $unknown } { $unknown ->
        [1] desconhecido
       *[other] desconhecidos
    }
health-now =
    { $id }{ HAS($node) ->
        [yes] {" "}{ $node }
       *[no] {""}
    } → { $help }
health-view-of =
    { HAS($heard_ms) ->
        [yes] Segundo o nó { $node } (último contato com um líder há { SPAN($heard_ms) })
       *[no] Segundo o nó { $node } (sem contato com um líder desde que ligou)
    }
health-exposed = ▲ Se só { $node } restasse, você perderia os últimos { $seconds } s → acompanhe: plantao status -W
health-clock-off =
    ▲ O relógio de { $node } está { $span } { $is_behind ->
        [true] atrasado
       *[false] adiantado
    } → acerte a hora desse servidor: plantao doctor
health-following =
    Acompanhando { $nodes } { $nodes ->
        [1] nó
       *[other] nós
    }; Ctrl-C encerra.
health-lost = ■ { $address } não responde ({ $why }); tentando de novo
health-keys = q sai · / filtra por nome · ? ajuda
health-top-help =
    O cluster, atualizado a cada 2 segundos. Esta tela não muda nada nele.

    nós         os mesmos dados de plantao status
    atraso      alterações que faltam no nó, nos últimos 2 minutos
    operações/s pedidos que o nó atendeu
    conexões    ■ um lado não consegue falar com o outro
    situação    primeiro o que está errado, com o comando para resolver

    / filtra por nome · Enter confirma · Esc apaga o filtro
    q, Esc ou Ctrl-C sai
