claim-heads =
    AFIRMAÇÃO
    SOBRE
    EVIDÊNCIA
claim-network = cluster
claim-many = { $count } ao todo
claim-holds = sim, conferido há { $age }
claim-restored = sim, restaurado em teste há { $age }; leitura mais antiga há { $read }
claim-fails = NÃO, há { $age }: { $why }
claim-unknown = não se sabe, há { $age }: { $why }
claim-limit = sem garantia: { $why }
claim-with-deadline = { $text }; vale por mais { $left }
claim-unready-device =
    o navegador de { $person } ({ $kind }) não continua se o computador da unidade parar
    nele, instale o certificado da unidade e abra Posso atender?, que diz o que falta; um gestor pode dispensá-lo na página Proteção
claim-somebody = alguém da equipe
claim-monitor = Monitor externo: { $address }
claim-test-failed = { $node } NÃO enviou o e-mail de teste.
claim-untested = { $node } não responde, e o envio de lá não foi testado → plantao status
