audit-key =
    { $key ->
        [directory] cadastro
        [patients] pacientes
        [records] registros
        [consents] consentimentos
        [audit] auditoria
        [cluster] rede
        [keys] chaves
        [images] imagens
        [documents] documentos
        [unit_documents] documentos da unidade
        [pending] pendência
        [privacy] privacidade
        [backups] backups de computadores
        [computer] computador
        [copy_request] pedido de cópia
        [alert] alerta
        [incident] incidente
        [access_review] revisão de acessos
        [read] consultou
        [create] criou
        [amend] corrigiu
        [move] mudou de lugar
        [change_state] mudou a situação
        [revoke] revogou
        [encaixe] fez encaixe
        [join] entrou na rede
        [hand_key] entregou a chave
        [commit] confirmou
        [discard] descartou
        [note_copies] registrou cópias
        [expire] venceu
        [restore] restaurou
        [withdraw] retirou
        [drill] fez simulado
        [merge] unificou
        [separate] separou
        [sign_in] entrou
        [sign_out] saiu
        [confirm] confirmou
        [reset] redefiniu
        [review] revisou
        [emergency] abriu em emergência
        [hold] abriu pendência
        [erase] eliminou
        [extend] prorrogou o modo provisório
        [block] alterou bloqueio
        [person] pessoa
        [people] pessoas
        [unconfirmed] aguarda confirmação
        [invited] convite aberto
        [active] ativo
        [locked] bloqueado
        [ended] encerrado
        [unit] unidade
        [practitioner] profissional
        [room] sala
        [patient] paciente
        [appointment] agendamento
        [record] registro
        [consent] consentimento
        [node] nó
        [image] imagem
        [document] documento
        [many] vários
        [photo] foto
        [before] antes
        [after] depois
        [exam] exame
        [term] termo assinado
        [report] laudo ou relatório
        [contract] contrato
        [other] outro
        [key-compromise] chave exposta
        [superseded] substituído
        [cessation-of-operation] fora de uso
        [affiliation-changed] mudou de função
        [privilege-withdrawn] perdeu a permissão
        [reception] recepção
        [clinician] profissional de saúde
        [finance] financeiro
        [manager] gestor
        [operator] operador
        [dpo] encarregado de dados
        [integration] programa
       *[unlisted] { $key }
    }
audit-backup-action =
    { $key ->
        [read] abriu os backups
        [create] cadastrou
        [amend] mudou a cota ou o intervalo
        [withdraw] retirou dos backups
        [reset] renovou a senha da conta
        [review] pediu as senhas
        [confirm] confirmou a entrega das senhas
        [discard] recusou a entrega das senhas
        [hand_key] recebeu as senhas
        [change_state] liberou ou encerrou a limpeza
        [restore] desfez exclusões
        [hold] informou uma falha
        [commit] guardou um snapshot ou uma chave
        [revoke] apagou um snapshot ou uma chave
        [expire] descartou arquivos vencidos ou perdidos
       *[unlisted] { audit-key }
    }
audit-action =
    { $module ->
        [backups] { audit-backup-action }
       *[other] { audit-key }
    }
