outbox-saved-provisionally = Provisório: está gravado só neste nó, e o cluster ainda vai confirmar ou recusar → plantao outbox result { $request }
outbox-files-saved-provisionally = Arquivos que estão só neste nó: { $count }. Guarde os originais até a confirmação → plantao outbox result PEDIDO
outbox-shows-forecast = Esta é a visão de um só nó: ela inclui o trabalho provisório dele e pode não ter o das outras unidades.
outbox-unit-is-silent = Atenção: uma unidade está sem contato e pode ter dado este horário a outro paciente. Este agendamento está confirmado; avise a unidade.
outbox-keep-the-disk = { $node } não responde e pode ter trabalho provisório só no disco dele. Guarde o disco e importe: plantao outbox import DIRETÓRIO
outbox-accepting = ▲ { $node } está isolado desde { $since } e aceita trabalho provisório até { $until } → restabeleça a conexão e não apague o disco
outbox-accepting-without-end = ▲ { $node } está isolado desde { $since } e aceita trabalho provisório sem prazo → restabeleça a conexão e faça backup todo dia
outbox-copied = A cópia também tem a caixa de saída de { $node }, criptografada. Pedidos de trabalho provisório: { $count }.
outbox-not-copied = ▲ Faltam na cópia { $count } alterações provisórias de { $node } → faça backup em um disco, nessa unidade; um bucket não as guarda
outbox-still-on-copy = ▲ A cópia guarda trabalho provisório que o cluster não tem → se aquele servidor se perdeu: plantao outbox import { $place }
outbox-not-asked = ▲ { $node } pode ter trabalho provisório que falta na cópia → se a falha durar, faça backup em um disco nessa unidade
outbox-written-without-all = A cópia foi gravada, mas pode não ter todo o trabalho recente.
outbox-delivering = { $node } está enviando o trabalho provisório que guardou. Se os números não caírem, guarde o disco dele e veja: plantao status
outbox-turned-off = { $node } não aceita trabalho provisório, porque outbox.accept_for é 0s.
outbox-no-unit = { $node } não aceita trabalho provisório, porque não é de nenhuma unidade → informe o nome curto dela em outbox.unit e reinicie o nó
outbox-sealed = { $node } não tem a chave raiz ou não consegue ler a caixa de saída. No nó externo, isso é normal; em uma unidade → plantao status
outbox-old-copy = ▲ { $node } foi revertido para um estado anterior dos dados e não aceita trabalho → plantao status; importe a caixa de saída antes de apagar os dados
outbox-cut-off-too-long = ▲ { $node } está isolado desde { $since }, além de outbox.accept_for, e não aceita mais trabalho → restabeleça a conexão; o sistema web de lá diz se um gestor pode prorrogar
outbox-full = ▲ A caixa de saída de { $node } está cheia, ou o disco falha → restabeleça a conexão e confira o disco: plantao doctor
outbox-mirror-fails = ▲ { $node } não consegue gravar o espelho da caixa de saída → confira o disco e as permissões de outbox.mirror
outbox-no-answer = ▲ Não foi possível ver a caixa de saída de { $address }: { $why }
outbox-more-entries = De { $node }, aparecem só os primeiros { $shown } pedidos.
outbox-open-items = ▲ Pendências abertas: { $count } → plantao pending
outbox-unknown-request = Um pedido desconhecido pode estar em um nó que não responde. Pedidos que nunca foram provisórios não aparecem aqui.
outbox-not-imported = ✗ { $file }: { $why }
outbox-see-delivery = { $node } envia os pedidos ao cluster. Guarde o diretório até a caixa de saída esvaziar: plantao outbox --node { $node }
outbox-import-incomplete = Alguns pedidos ficaram de fora. Se houver outra cópia do diretório, como o espelho, importe-a também.
outbox-without-content = A equipe vê os detalhes e resolve na página Pendências.
outbox-see-item = Para ver os dois lados: plantao pending show ID
outbox-blocked = um bloqueio da agenda
outbox-lost-period = O trabalho de { $from } a { $to } pode ter se perdido. Se o disco ou o espelho existe: plantao outbox import DIRETÓRIO
outbox-how-to-close-loss = Senão, peça à unidade que lance de novo o que fez nesse período, e encerre o item: plantao pending discard { $id }
outbox-to-review = Estes itens entraram, mas o autor já tinha perdido o acesso, ou usava um certificado de antes de uma restauração. Confira-os na trilha de auditoria.
outbox-to-merge = Os dois cadastros têm o mesmo CPF. Aplicar os unifica; descartar os mantém separados.
outbox-how-to-apply = Para aplicar: plantao pending apply { $id }
outbox-how-to-rebook = Em outro horário: plantao pending apply { $id } --start HORÁRIO; como encaixe: --encaixe MOTIVO
outbox-how-to-discard = Para descartar: plantao pending discard { $id }
outbox-not-yours = Seu perfil não resolve esta pendência.
outbox-ask-discard = Descartar a pendência { $id } em definitivo? Pedidos nela: { $count }. [s/N]
outbox-key =
    { $key ->
        [booking] agendamento
        [patient] cadastro
        [same_cpf] mesmo CPF
        [chart] prontuário
        [file] arquivo
        [access] fim de acesso
        [review] revisão
        [lost] possível perda
        [register_patient] cadastrar paciente
        [amend_patient] corrigir cadastro
        [book] agendar
        [move] remarcar
        [change_state] mudar a situação
        [amend_booking] corrigir agendamento
        [add_record] adicionar registro
        [amend_record] corrigir registro
        [withdraw_record] retirar registro
        [grant_consent] registrar consentimento
        [revoke_consent] revogar consentimento
        [add_file] adicionar arquivo
        [end_access] encerrar acesso
        [emergency] acesso de emergência
        [sign_in] entrada ou saída do sistema web
        [note_name] anotar o nome de um usuário
       *[unlisted] { $key }
    }
outbox-provisional = provisório
outbox-only-here = só neste nó
outbox-node = nó
outbox-changes = alterações
outbox-files = arquivos
outbox-sign-ins = logins
outbox-held-files = arquivos retidos
outbox-mirror = espelho
outbox-made = feito em
outbox-decided = decidido em
outbox-opened = aberta em
outbox-pending = pendência
outbox-topic = assunto
outbox-wanted = a unidade queria
outbox-in-network = o cluster tem
outbox-held-by = ocupado por
outbox-other-patient = mesmo CPF
outbox-ready = pronto
outbox-delivering-word = enviando
outbox-accepting-word = isolado, trabalhando
outbox-turned-off-word = desativado
outbox-no-unit-word = sem unidade
outbox-sealed-word = não aceita
outbox-old-copy-word = nó revertido
outbox-cut-off-too-long-word = isolado há tempo demais
outbox-full-word = sem espaço
outbox-waiting = aguarda envio
outbox-waits-for-person = aguarda uma pessoa
outbox-resolved = aplicado por uma pessoa
outbox-discarded = descartado
outbox-refused = recusado
outbox-taken = importados
outbox-already-waiting = já aguardavam
outbox-already-delivered = já entregues
