upgrade-ready = pronto
upgrade-silent = não responde
upgrade-reads-up-to = só lê até o formato { $level }
upgrade-level =
    { HAS($common) ->
        [yes] Formato dos dados: { $level } · o mais novo que todos os nós leem: { $common }
       *[no] Formato dos dados: { $level } · nem todos os nós respondem
    }
upgrade-goes-on = ▲ Falta atualizar: { $waiting } → instale a versão nova e reinicie, um nó por vez
upgrade-can-end = Todos os nós leem o formato { $to }. Enquanto você não concluir, dá para voltar à versão antiga → para concluir: plantao upgrade finalize --reason TEXTO
upgrade-nothing = Nenhuma atualização em andamento
upgrade-plan = Plano: formato dos dados { $from } → { $to }, em todos os nós
upgrade-no-way-back = Depois disso não dá para voltar: programas que não leem o formato { $to } deixam de funcionar neste cluster
upgrade-would-do = O cluster aceitaria o comando agora. Nada foi feito.
upgrade-done = atualização concluída, formato { $level }
upgrade-already-so = já estava no formato { $level }
