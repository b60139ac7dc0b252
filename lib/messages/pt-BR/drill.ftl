drill-sandbox-killed = o processo do simulado foi encerrado
drill-no-other-archive = nenhum outro nó entregou seu backup
drill-files-stopped = os arquivos do backup pararam de chegar
drill-node-stopped = o nó parou durante o simulado
drill-no-leader = nenhum líder respondeu na hora de comparar
drill-needs-disk-space = a clínica precisa do espaço em disco
drill-needs-memory = a clínica precisa da memória
drill-trail-differs = a auditoria restaurada é diferente da auditoria do cluster
drill-images-not-restored = as imagens da última restauração ainda estão no backup
drill-timed-out = a restauração não terminou em três horas
drill-damage-unnoticed = a restauração não percebeu o arquivo danificado
drill-counts-differ = voltaram { $restored } itens, mas o cluster tem { $live }
drill-sample-differs = um documento ou uma imagem voltou diferente do que está no cluster
drill-foreign-or-rotated = esta cópia é de outro cluster, ou não recebe backup desde a troca de chaves e precisa da chave de recuperação anterior
drill-missing-or-damaged =
    { $more ->
        [0] ausente ou danificado: { $named }
       *[other] ausente ou danificado: { $named } e mais { $more }
    }
