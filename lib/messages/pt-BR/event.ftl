event-started = ● { $node } ligou
event-leader-changed =
    ● { $node } é o líder{ HAS($before) ->
        [yes] {" "}(antes: { $before })
       *[no] {""}
    }, mandato { $term }
event-leader-lost =
    ■ o cluster está sem líder{ HAS($before) ->
        [yes] {" "}(antes: { $before })
       *[no] {""}
    }
event-member-joined =
    ● { $node } entrou no cluster, { $votes ->
        [true] votante
       *[false] sem voto
    }
event-member-left = ▲ { $node } saiu do cluster
event-member-role =
    ● { $node } agora é { $votes ->
        [true] votante
       *[false] sem voto
    }
event-node-silent = ■ { $node } não responde
event-node-back = ● { $node } voltou a responder
event-link-cut = ■ a conexão { $from } → { $to } caiu
event-link-mended = ● a conexão { $from } → { $to } voltou
event-warning-raised = ▲ aviso PLT-{ $code }: { $message }
event-warning-cleared = ● fim do aviso PLT-{ $code }: { $message }
event-certificate-reloaded = ● { $node } passou a usar o novo certificado
event-sealed = ■ { $node } está sem a chave raiz
event-unsealed = ● { $node } recebeu a chave raiz
event-copies-bad =
    ▲ { $node } encontrou { $count } { $count ->
        [1] cópia danificada de imagem
       *[other] cópias danificadas de imagens
    }
