undo-stays-unknown = fica como está
undo-stays-changed-later = fica: outra pessoa mudou depois
undo-stays-made-since = fica: foi criado depois
undo-stays-slot-taken = fica: o horário antigo está ocupado
undo-stays-waits-for-another = fica: um agendamento que fica ocupa o horário antigo
undo-stays-circle-too-large = fica: agendamentos demais trocariam de horário entre si
undo-stays-duplicate-patient = fica: o CPF agora é de outro paciente
undo-stays-retired = fica: a unidade, a sala ou o profissional saiu de uso
undo-stays-not-kept = fica: a versão antiga não foi guardada
undo-title = Como era em { $at }
undo-as-in-version = como na versão { $version }
undo-version = versão { $version }
undo-will-be-cancelled = cancelado
undo-would-return = Volta ao que era: { $what }
undo-would-cancel =
    { $count ->
        [1] Será cancelado: 1 agendamento criado depois
       *[other] Serão cancelados: { $count } agendamentos criados depois
    }
undo-stays =
    { $count ->
        [1] Fica como está: 1 item, pelo motivo na tabela
       *[other] Ficam como estão: { $count } itens, pelo motivo na tabela
    }
undo-nothing-to-do = Nada a desfazer.
undo-denied = ▲ Seu perfil não pode alterar: { $what }. Peça a alguém com acesso a essa unidade e com o perfil { $roles }
undo-next = Nada foi alterado. Para desfazer → { $command } --reason TEXTO
undo-returned = Restaurado: { $what }
undo-nothing-left = Nada ficou para trás.
undo-try-again = ▲ Itens ainda não restaurados, porque alguém os alterou ao mesmo tempo: { $count }. Repita o comando; nada é feito duas vezes
undo-older-missing = As versões anteriores não foram guardadas: o cluster ainda não usava o formato 3
undo-restored = restaurada da versão { $version }
undo-appointments =
    { $count } { $count ->
        [1] agendamento
       *[other] agendamentos
    }
undo-patients =
    { $count } { $count ->
        [1] paciente
       *[other] pacientes
    }
undo-records =
    { $count } { $count ->
        [1] registro
       *[other] registros
    }
undo-nothing = nada
