import-column = coluna “{ $title }”
import-see-other = veja { $other }
import-at-most = o máximo é { $max }
import-known-units = unidades: { $names }
import-and-more = e mais { $count }
import-examining = examinando
import-time-left = faltam
import-files-read = Arquivos lidos:
import-file-read = { $name }: { $format }; itens: { $entries }
import-files-of-format = arquivos de tipo { $format }: { $count }
import-columns-found = colunas encontradas: { $titles }
import-rows-wait = Agendamentos que podem estar cancelados e ficaram como estavam: { $count } → responda à pergunta acima com --columns
import-kept = só guardar
import-columns-of-unread = Colunas de { $file }, que não foi lido:
import-only-kept = guardadas sem interpretar: { $titles }
import-how-to-match = Se uma coluna foi entendida errado, gere um arquivo com --print-columns, corrija-o e use-o com --columns.
import-files-ignored = Não lidos ({ $why }): { $names }
import-passed-over = Recursos FHIR que não são de nenhum paciente e ficam de fora: { $count }
import-blocks = Dos agendamentos, são bloqueios de horário: { $count }
import-awaiting-clinician = Registros que esperam um profissional de saúde na página Importar, se ainda não estão no prontuário: { $count }
import-new-names = Nomes que ganhariam um cadastro:
import-new-places = Profissionais, salas e unidades novos:
import-block-reasons = Títulos que virariam bloqueio:
import-stored-in-doubt = Itens que uma importação anterior gravou, e que hoje ficariam retidos ou seriam lidos de outro modo: { $count }. Confira cada um, e retire o que estiver errado.
import-stored-item = { $place }: { $id }, do paciente { $patient } (PLT-{ $code })
import-encaixes = Agendamentos que entram como encaixe: { $count }
import-images-without-consent = Imagens sem consentimento registrado, que só valem para o tratamento: { $count }
import-patients-from-agenda = Pacientes que só aparecem na agenda, e cujo cadastro a recepção precisa completar: { $count }
import-of-erased-patients = Linhas e arquivos de pacientes eliminados ou ocultos, que ficam de fora: { $count }. Se plantao todo cita pacientes ocultos, espere a decisão e importe de novo. Senão, elimine-os também no programa de origem.
import-erased-places = {"  "}Os primeiros: { $places }
import-set-aside = Valores deixados de lado (o resto da linha entra): { $count }
import-problems = Linhas e arquivos que precisam de atenção: { $count }
import-problems-of-proof = Problemas na conferência:
import-duplicates = Cadastros provavelmente repetidos: { $count }. Os dois entram; se são a mesma pessoa, unifique-os: plantao patient merge
import-held = Pacientes que aguardam a sua decisão: { $count }
import-held-patient = { $key } pode ser o paciente { $id } do cluster
import-if-same = mesma pessoa: { $command }
import-if-other = outra pessoa: { $command }
import-more-held = e mais { $count }: -o json lista as chaves, e um só comando aceita várias decisões
import-ask-to-decide = Quer comparar cada um com o paciente já cadastrado e decidir agora? [s/N]
import-held-title = { $number } de { $count }: { $key }
import-ask-decision = {"["}m] mesma pessoa, [o] outra pessoa, [p] parar por aqui, Enter para pular:
import-importing-again = Decisões: { $count }. Importando de novo.
import-how-to-get-refused = Para receber as linhas recusadas em uma planilha, com o motivo de cada uma, repita com --refused DIR.
import-refused-written = Linhas para corrigir e importar de novo: { $rows }, em { $path }
import-refused-listed = Problemas fora de planilhas: { $count }, em { $path }
import-refused-list-title = Linhas e arquivos que a importação não aceitou. Corrija-os na origem e importe de novo.
import-unexplained = A linha não foi gravada, ou não houve resposta. Importe de novo.
import-how-to-undo = Para desfazer: { $command }
import-done-with-remarks = Importação concluída. Todas as linhas entraram, mas confira os avisos acima.
import-nothing-to-read-back = ▲ Todas as linhas estão no cluster, mas --read-back não conferiu nada: os arquivos não têm registros nem imagens.
import-not-proven = ▲ Todas as linhas entraram, mas a conferência falhou → veja os detalhes com -o json
import-nothing-to-import = Nada foi importado: os arquivos não têm dados.
import-nothing-imported = ▲ Nada foi importado. Problemas: { $count } → corrija-os e repita o comando
import-done-in-part = ▲ A importação está incompleta. Problemas: { $count } → corrija-os e repita o comando; nada entra duas vezes
import-dry-run-clean = Simulação: nada foi gravado. Itens a gravar: { $changes } → para importar, repita sem --dry-run
import-dry-run-with-problems = ▲ Simulação: nada foi gravado. Itens a gravar: { $changes }; problemas: { $count } → corrija-os, ou repita sem --dry-run para importar o resto
import-dry-run = Simulação: nada foi gravado.
import-denied = A importação parou: { $why } → importe com o perfil integration: plantao pki issue --name importacao --role integration --out . && plantao --cert importacao.crt --key importacao.key import …
import-unnamed-source = (sem nome)
import-source-on-time = A origem { $name } é esperada a cada { $every }; a última exportação é de { $last }.
import-source-late = ▲ A origem { $name } é esperada a cada { $every }, mas a última exportação é de { $last } → confira a exportação e a tarefa que a importa
import-source-ended = A origem { $name } não é mais esperada. Os dados dela continuam no cluster.
import-more-imports = Há importações mais antigas: aumente --limit.
import-undo-title = Importação { $id } · { $source } · { $at }
import-staying = { $kind } que ficam: { $ids }
import-ask-undo = Desfazer esta importação? Itens que mudam: { $count }. [s/N]
import-undoing = desfazendo
import-nothing-to-undo = Não há nada para desfazer.
import-undone = Importação desfeita.
import-undone-but = Importação desfeita. Itens que ficam, pelos motivos acima: { $count }.
import-undone-in-part = ▲ Itens que não puderam ser desfeitos: { $count } → repita com um perfil que possa alterá-los, ou corrija-os à mão
import-interrupted-run-stays = Uma execução anterior foi interrompida, e os itens dela ficam ({ $count }). Para desfazê-la depois desta: { $command }
import-undo-interrupted = Parte da importação pode já ter sido desfeita. Para continuar: { $command }
import-meaning =
    { $key ->
        [id] código
        [patient_id] código do paciente
        [name] nome
        [social_name] nome social
        [cpf] CPF
        [birth_date] data de nascimento
        [sex] sexo
        [phone] telefone
        [email] e-mail
        [address] endereço
        [insurance] convênio
        [allergies] alergias
        [image_consent] autorização de imagem
        [unit] unidade
        [practitioner_id] código do profissional
        [practitioner] profissional
        [room] sala
        [date] data
        [start] início
        [end] término
        [duration] duração
        [status] situação
        [service] procedimento
        [block] bloqueio
        [title] título
        [text] texto
        [remarks] observações
        [file] arquivo
        [file_kind] tipo do arquivo
        [file_name] nome do arquivo
        [media_type] formato do arquivo
        [bytes] tamanho
        [sha256] SHA-256
        [visit_id] código do agendamento
        [consent_id] código do consentimento
        [cancellation] cancelamento
        [administrative] não é clínico: a recepção vê
        [death] óbito
       *[unlisted] { $key }
    }
import-field =
    { KEY($key) ->
        [birthDate] data de nascimento
        [telecom] telefone ou e-mail
        [identifier--CPF-] CPF
        [subject] paciente
        [patient] paciente
        [managingOrganization] unidade
        [participant] participante
        [participant--Patient-] paciente
        [participant--Practitioner-] profissional
        [participant--Location-] sala
        [dateTime] data
        [provision-period-end] fim da validade
        [RRULE] regra de repetição
        [RECURRENCE-ID] data original da repetição
        [time] hora
        [kind] tipo
        [path] arquivo
        [visit] agendamento
        [consent] consentimento
        [other-data] outros dados
       *[unlisted] { import-meaning }
    }
import-table-kind =
    { $key ->
        [organizations] unidades
        [practitioners] profissionais
        [locations] salas
        [patients] pacientes
        [records] prontuários
        [appointments] agenda
        [files] arquivos
        [images] arquivos
       *[unlisted] { $key }
    }
import-status =
    { $key ->
        [booked] agendado
        [confirmed] confirmado
        [arrived] chegou
        [closed] atendido
        [cancelled] cancelado
        [no_show] faltou
       *[unlisted] não reconhecida
    }
import-format =
    { $key ->
        [fhir] FHIR
        [csv] CSV
        [workbook] planilha
        [calendar] calendário
        [image] imagem
        [dicom] DICOM
        [pdf] PDF
        [archive] ZIP
        [other] outro formato
       *[unlisted] { $key }
    }
import-item-kind =
    { $key ->
        [patient] pacientes
        [record] registros
        [consent] consentimentos
        [appointment] agendamentos
        [block] bloqueios
        [image] imagens
        [document] documentos
       *[unlisted] { $key }
    }
import-undo-step =
    { $key ->
        [withdrawn] saem, porque vieram nesta importação
        [restored] voltam a ser como eram
        [left_changed] ficam, porque a equipe ou outra importação já trabalhou neles
        [left_revoked] ficam revogados, porque uma revogação não se desfaz
        [left_taken] ficam, porque o horário ou o CPF de antes agora é de outro
        [left_denied] ficam, porque seu perfil não pode alterá-los
       *[unlisted] { $key }
    }
import-source = origem
import-updated = atualizados
import-problems-word = problemas
import-in-file = no arquivo
import-finished = concluída
import-unfinished = não concluída
import-undone-word = desfeita
