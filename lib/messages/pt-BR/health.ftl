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
health-subject-of =
    { $id ->
        [D01] relógios
        [D02] espaço em disco
        [D03] espaço para imagens
        [D04] gravação no disco
        [D05] tipo de disco
        [D06] velocidade do disco
        [D07] certificado
        [D08] certificados raiz
        [D09] troca de certificado
        [D10] endereço informado aos outros
        [D11] contato dos outros nós
        [D12] quórum
        [D13] conexões
        [D14] chave raiz
        [D15] arquivos de chaves
        [D16] mídia
        [D17] diretório de imagens
        [D18] cópias de imagens
        [D19] diário de leituras
        [D20] snapshots
        [D21] memória
        [D22] arquivos abertos
        [D23] chaves na memória
        [D24] identidade do nó
        [D25] criptografia do disco
        [D26] sistema web
        [D27] trabalho sem internet
        [D28] servidor de nomes
        [D31] seu certificado
        [D32] seu relógio
        [D33] endereços
        [D34] um só cluster
        [D35] versões
        [D36] número de votantes
        [D37] locais e mídias
        [D38] equipe sem o servidor
        [D39] chaves fora da tranca
        [D40] outras falhas
       *[unlisted] {""}
    }
health-d31-ok = { $file }: vale por mais { $days } dias
health-d31-ends = { $file }: vence em { $days } dias
    .fix = no computador da autoridade certificadora: plantao pki renew
health-d31-exposed = { $file }: outros usuários podem ler a chave (permissão { $mode })
    .fix = use chmod 600 no arquivo da chave
health-d32-ok = o relógio do nó difere { $ms } ms do deste computador
health-d32-off = o relógio do nó difere { $ms } ms do deste computador
    .fix = confira a hora dos dois computadores: timedatectl
health-d33-ok = { $count } de { $all } endereços respondem
health-d33-admin-silent = o endereço de administração não responde: { $why }
    .fix = veja se o servidor está ligado e na internet; nele: systemctl status plantaod
health-d33-public-silent = o endereço dos programas não responde: { $why }
    .fix = confira listen.public e o firewall daquele nó
health-d34-ok = todos os endereços são do cluster { $name }
health-d34-other = um nó do cluster { $other } responde entre os do cluster { $name }
    .fix = corrija os endereços do contexto
health-d34-twice = dois endereços levam ao mesmo nó
    .fix = corrija os endereços do contexto
health-d35-ok = todos os nós têm a versão { $versions }
health-d35-open = todos os nós têm a versão { $versions }; a atualização ainda não foi concluída, e dá para voltar à anterior
    .fix = depois de alguns dias de uso: plantao upgrade finalize --help
health-d35-skew = versões diferentes: { $versions }
    .fix = termine a atualização, um nó por vez: plantao upgrade status
health-d39-ok = as chaves dos seus contextos ficam só na memória
health-d39-readable = apesar da tranca, quem furtar este servidor pode usar { $file }
    .fix = rode plantaod lock add ARQUIVO e depois troque a chave: plantao pki renew --help
health-limit = limite
