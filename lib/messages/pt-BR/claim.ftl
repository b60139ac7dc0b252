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
claim-somebody = alguém da equipe
claim-monitor = Monitor externo: { $address }
claim-test-failed = { $node } NÃO enviou o e-mail de teste.
claim-untested = { $node } não responde, e o envio de lá não foi testado → plantao status
