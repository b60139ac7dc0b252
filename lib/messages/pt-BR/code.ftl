code = código

code-DENIED = seu perfil não permite isto
    .fix = use uma identidade com essa permissão ou peça a um gestor
    .why = o perfil que está no certificado não dá esse direito, ou só o dá em outra unidade. A tentativa fica na auditoria.

code-UNKNOWN_UNIT = a unidade do certificado não está cadastrada neste cluster
    .fix = cadastre a unidade ou use o certificado de uma unidade cadastrada
    .why = o certificado cita uma unidade que o cluster não conhece.

code-NOT_ADMITTED = este certificado não foi liberado por um operador, ou a liberação venceu por falta de uso
    .fix = peça ao operador: plantao pki list, depois plantao pki admit NOME
    .why = o cluster só aceita este tipo de certificado enquanto ele está liberado, e cada uso prorroga a liberação. Este nunca foi liberado, ou ficou tempo demais sem uso.

code-REQUEST_EXPIRED = o pedido chegou depois do prazo
    .fix = veja se ele foi feito; se não, envie um pedido novo
    .why = o prazo do pedido venceu antes de ele ser processado, porque o Plantão ficou parado por muito tempo ou um relógio está errado.

code-REQUEST_ID_REUSED = este número de pedido já foi usado para outra coisa
    .fix = use um número novo para cada pedido novo
    .why = dois pedidos diferentes têm o mesmo número. Nada do segundo foi feito.

code-LIFETIME_TOO_LONG = o prazo do pedido passa de dez minutos
    .fix = informe um prazo de até dez minutos e confira o relógio
    .why = quase sempre o relógio do computador que enviou o pedido está errado.

code-BATCH_BROKEN = depende de outra gravação do mesmo lote, que não foi feita
    .fix = corrija a outra gravação e envie esta de novo
    .why = o lote era do tipo tudo ou nada, ou esta gravação usa um paciente ou registro que a outra ia criar ou alterar.

code-UNKNOWN_OBJECT = este item não existe no Plantão
    .fix = confira o id ou faça o cadastro antes
    .why = o Plantão não tem unidade, profissional, sala, paciente, agendamento, registro, consentimento ou nó com esse id.
    .unknown = { $what } não existe no Plantão

code-ALREADY_EXISTS = este item já existe, com outros dados
    .fix = use um id novo ou corrija o que já existe
    .why = o id já está em uso. Cadastrar os mesmos dados de novo não é erro e não muda nada.
    .detail = { $what } já existe, com outros dados

code-STALE_VERSION = alguém mudou isto depois que você abriu
    .fix = abra de novo e repita a mudança na versão atual
    .why = a mudança foi feita sobre uma versão que já não é a atual; a resposta diz qual é.
    .detail = alguém mudou isto depois que você abriu: a versão atual é { $current }

code-SLOT_TAKEN = o horário está ocupado
    .fix = escolha outro horário ou agende um encaixe, com o motivo: --encaixe MOTIVO
    .why = o profissional, a sala ou o paciente já tem outro agendamento nesse horário. Um agendamento pode começar na hora em que o outro termina. O mesmo paciente nunca tem encaixe.
    .import-fix = corrija o horário, ou agende à mão como encaixe
    .advice = { code-SLOT_TAKEN.fix }

code-EMPTY_INTERVAL = o agendamento termina antes de começar
    .fix = informe um horário de término depois do início
    .why = provavelmente o início e o término estão trocados ou são iguais, ou a data do término está errada.

code-INTERVAL_TOO_LONG = o agendamento dura mais de 24 horas
    .fix = confira as datas; se for isso mesmo, divida em partes de até 24 horas
    .why = quase sempre é uma data errada.

code-TIME_OUT_OF_RANGE = a data está fora dos anos 1900 a 9999
    .fix = confira o ano
    .why = o ano foi digitado errado, ou um programa não enviou o horário em milissegundos.

code-REASON_MISSING = falta o motivo
    .fix = informe o motivo
    .why = encaixes, correções e revogações precisam de um motivo.

code-WRONG_BOOKING_STATE = o agendamento não pode passar para essa situação
    .fix = veja a situação atual dele: plantao agenda get
    .why = a ordem é: agendado, chegou, atendido. Um agendamento também pode ser cancelado ou marcado como falta, e não muda mais depois disso.
    .detail =
        um agendamento na situação “{ $from ->
            [Booked] agendado
            [Confirmed] confirmado
            [Arrived] chegou
            [Closed] atendido
            [Cancelled] cancelado
            [NoShow] faltou
           *[other] { $from }
        }” não pode passar para “{ $to ->
            [Booked] agendado
            [Confirmed] confirmado
            [Arrived] chegou
            [Closed] atendido
            [Cancelled] cancelado
            [NoShow] faltou
           *[other] { $to }
        }”

code-WRONG_UNIT = a sala é de outra unidade
    .fix = escolha uma sala da mesma unidade: plantao room list
    .why = um agendamento só pode usar uma sala da unidade em que ele acontece.

code-DUPLICATE_PATIENT = já existe um paciente com este CPF ou telefone
    .fix = use o cadastro que já existe
    .why = a pessoa provavelmente já tem cadastro, e um segundo dividiria o prontuário dela. A resposta mostra o cadastro existente.
    .import-fix = corrija o CPF; se é a mesma pessoa, use o cadastro que já existe

code-CONTENT_ERASED = este paciente foi eliminado ou está oculto, e o conteúdo não pode ser aberto
    .fix = fale com o encarregado de dados; se a página Privacidade não mostra essa eliminação, leia o prontuário de outra cópia: plantaod extract --from DIR
    .why = uma eliminação destruiu a chave do paciente. Um paciente fica oculto quando consta de uma lista de eliminações, mas o Plantão não conseguiu verificá-la ou ele pode ter dados novos, até duas pessoas decidirem.
    .detail = { code-CONTENT_ERASED }

code-NOT_ONE_PERSON = estes cadastros têm CPFs diferentes, são mais de oito, ou o duplicado já está unido a outro
    .fix = confira quem são; antes, corrija o CPF errado ou desfaça a outra união
    .why = a união junta os prontuários de uma só pessoa, e CPFs diferentes indicam duas. Um paciente pode ter até oito cadastros, e cada um só pode estar unido a um principal.

code-RETIRED = a unidade, o profissional ou a sala saiu de uso
    .fix = escolha outra opção, ou peça a um gestor para reativar
    .why = o que foi desativado guarda o seu passado, mas não recebe agendamentos que terminem depois da desativação.
    .detail = { $what } saiu de uso

code-STILL_BOOKED = ainda há agendamentos por vir
    .fix = remarque ou cancele esses agendamentos antes de desativar
    .why = esses pacientes ficariam com um horário em que ninguém os atende.

code-PATIENT_WITHDRAWN = este cadastro foi retirado quando a importação dele foi desfeita
    .fix = procure o paciente de novo ou faça um novo cadastro
    .why = o cadastro veio de uma importação que foi desfeita. Nada foi apagado, mas ele não recebe mais agendamentos nem registros.

code-PATIENT_ERASED = o paciente foi eliminado ou está oculto
    .fix = se o encarregado de dados confirmar a eliminação, faça um novo cadastro
    .why = do cadastro só restou o identificador, que não aceita mais nenhuma gravação. Um paciente oculto (PLT-1212) volta a aceitá-las se duas pessoas decidirem mantê-lo.

code-STILL_KEPT = os dados deste paciente ainda precisam ser guardados
    .fix = aguarde o fim do prazo de guarda; o pedido do paciente só encurta o prazo de quem não tem prontuário
    .why = o prontuário é guardado por pelo menos vinte anos desde a última anotação. Quem não tem prontuário é guardado por cinco anos.

code-LEGAL_HOLD = este paciente está sob bloqueio legal
    .fix = deixe o paciente de fora, ou peça a duas pessoas que retirem o bloqueio na página Privacidade
    .why = o bloqueio legal impede a eliminação de dados que precisam ser preservados, por exemplo para um processo judicial.

code-ALREADY_REQUESTED = este paciente já consta de outra eliminação
    .fix = deixe o paciente de fora ou cancele a outra eliminação
    .why = um paciente só pode constar de um pedido de eliminação em aberto por vez.

code-HAS_PENDING_ITEM = há uma pendência sobre este paciente
    .fix = resolva a pendência antes: plantao pending
    .why = a pendência pode conter uma anotação de prontuário, que mudaria o prazo de guarda.

code-TOO_MANY_ERASURES = já há 50 eliminações em aberto
    .fix = aguarde o fim de uma delas ou cancele uma
    .why = há um limite para os pedidos de eliminação que ainda não foram executados nem cancelados.

code-CONSENT_REVOKED = o consentimento foi revogado
    .fix = peça um novo consentimento ao paciente
    .why = um consentimento revogado não volta a valer.

code-NO_IMAGE_CONSENT = o consentimento não permite imagens clínicas deste paciente hoje
    .fix = registre o consentimento do paciente para imagens clínicas e use esse
    .why = o consentimento é de outro paciente, não inclui imagens clínicas ou está fora da validade.

code-FILE_WITHDRAWN = este arquivo foi retirado ou removido
    .fix = se foi engano, traga-o de volta com plantao file restore
    .why = uma imagem ou um documento retirado continua guardado, mas não pode ser aberto nem enviado de novo com o mesmo id.

code-PART_OF_CHART = o arquivo de um paciente faz parte do prontuário e não pode ser removido
    .fix = retire-o com um motivo: plantao file withdraw
    .why = o prontuário precisa ser mantido durante todo o prazo de guarda. Só os documentos da própria unidade podem ser removidos.

code-REMOVED_FOR_GOOD = o documento foi removido há mais de 30 dias
    .fix = guarde o arquivo de novo
    .why = um documento da unidade só pode ser restaurado nos 30 dias seguintes à remoção.

code-FILE_IS_PICTURE = este arquivo é uma foto, e fotos de pacientes são guardadas como imagens, com consentimento
    .fix = use plantao image put; se é a foto de um papel, informe --kind term, report ou contract
    .why = documentos não exigem consentimento, por isso a foto de um paciente não pode ser guardada como documento.

code-INVALID_VALUE = um valor não é aceito
    .fix = veja os limites na ajuda do comando: --help
    .why = a mensagem diz qual campo e o que há de errado: vazio, longo demais, caracteres inválidos, um CPF com dígito errado, um dia que não existe. Ela nunca repete o valor.
    .advice = corrija o campo e envie de novo
    .invalid = { $field }: valor fora do limite
    .field =
        { KEY($field) ->
            [by-cpf] CPF
            [by-name] nome
            [by-phone] telefone
            [damaged] danificado
            [demographics] dados do paciente
            [demographics-birth_date] data de nascimento
            [demographics-cpf] CPF
            [demographics-document] documento
            [demographics-email] e-mail
            [demographics-name] nome
            [demographics-phones] telefones
            [document] documento
            [login] usuário
            [media_type] formato da imagem
            [name] nome
            [password] senha
            [purposes] finalidades
            [reason] motivo
            [remarks] observações
            [slot] horário
            [state] dados
            [unit_ids] unidades
           *[unlisted] { $field }
        }: { $why }

code-UNKNOWN_FIELD = este nó não conhece um campo ou valor do pedido
    .fix = use um programa da mesma versão do nó ou atualize o nó antes
    .why = o programa é mais novo que o nó ou tem um defeito. Nada foi feito, porque ignorar o campo poderia mudar o sentido do pedido.
    .unknown-value = este nó não conhece um valor do campo { $number } de { $message }
    .unknown-field = este nó não conhece o campo { $number } de { $message }

code-MALFORMED_REQUEST = o nó não conseguiu ler o pedido
    .fix = use um programa da mesma versão do nó; para ver a sua: plantao version
    .why = o pedido chegou cortado ou não está no formato esperado. Nada foi feito.
    .advice = { code-MALFORMED_REQUEST.fix }
    .malformed = { code-MALFORMED_REQUEST }

code-WRONG_CLUSTER_STATE = o estado atual do cluster não permite esta operação
    .fix = veja o estado dele: plantao status
    .why = o cluster já foi criado ou ainda não existe.

code-TOKEN_REFUSED = o token não existe, já foi usado ou venceu
    .fix = crie outro: plantao token create
    .why = um token permite a entrada de um só nó, uma só vez, até o prazo.

code-UPLOAD_CLOSED = este envio já terminou
    .fix = veja se a imagem está guardada; se não, comece outro envio
    .why = ele foi concluído, abandonado ou venceu porque ninguém o continuou.

code-LEASE_OVER = o prazo do envio acabou
    .fix = continue o envio e confirme de novo, ou comece outro
    .why = o envio ficou parado por tempo demais ou tem mais de sete dias.

code-MANIFEST_INCOMPLETE = falta uma parte da lista de blocos
    .fix = envie a parte que falta e confirme de novo
    .why = a confirmação chegou antes da lista completa.
    .detail = falta a parte { $part } da lista de blocos

code-TOO_FEW_SITES = uma parte da imagem ainda está em menos de dois locais
    .fix = espere um nó de outro local e confirme de novo
    .why = uma imagem só é confirmada quando está guardada em dois locais.
    .detail = a parte { $part } está em { $sites } locais: são necessários dois

code-NO_SECOND_SITE = os nós escolhidos para a imagem ficam todos no mesmo local
    .fix = ligue um nó de outro local, ou adicione um com plantao member add, e tente de novo
    .why = uma imagem precisa de cópias em dois locais, para sobreviver à perda de um prédio.

code-STORE_REFUSED = este diretório de imagens não é o que está registrado para o nó
    .fix = crie um diretório novo nesse nó; um antigo nunca volta a valer
    .why = o diretório foi trocado, abandonado ou copiado de outro nó.

code-RECEIPT_REFUSED = o comprovante é de outros blocos ou é antigo demais
    .fix = espere o nó conferir os blocos e enviar um comprovante novo
    .why = com o comprovante, um nó confirma que guarda certos blocos de uma imagem. Este se refere a outros blocos, ou eles foram apagados depois.

code-TOO_MANY_UPLOADS = há envios demais abertos no Plantão
    .fix = tente de novo quando outros terminarem
    .why = há 1.024 envios abertos ao mesmo tempo. Os abandonados vencem sozinhos.
    .detail = há envios demais abertos no cluster

code-STILL_IN_USE = isto ainda está em uso
    .fix = tente de novo quando os envios abertos do paciente terminarem
    .why = os dados de uma imagem não podem ser apagados enquanto um envio aberto do mesmo paciente puder precisar deles. Da mesma forma, desfazer uma importação não retira um paciente que tem outros dados ou foi unido a outro cadastro.

code-CHUNK_OUT_OF_ORDER = faltam blocos antes deste
    .fix = consulte a situação do envio e continue a partir dali
    .why = um bloco se perdeu no caminho ou dois programas fazem o mesmo envio.
    .detail = chegou o bloco { $sequence }, e o próximo é o { $next }

code-CHUNK_LENGTH = o bloco está incompleto
    .fix = envie blocos inteiros de 1 MiB; só o último pode ser menor
    .why = cada mensagem de um envio leva exatamente 1 MiB, menos a última. O total não pode passar do tamanho informado.
    .detail = o bloco { $sequence } tem { $bytes } bytes, e não { $expected }

code-OTHER_BYTES = este bloco já foi enviado com outro conteúdo
    .fix = abandone o envio e comece outro: o arquivo mudou
    .why = o arquivo mudou entre duas tentativas, ou um bloco anterior foi recusado.
    .detail = o bloco { $sequence } já foi enviado com outro conteúdo

code-OTHER_TYPE = o arquivo não é do tipo informado
    .fix = comece outro envio com o tipo certo
    .why = os primeiros bytes são de outro tipo, ou de um que não é aceito. São aceitos JPEG, PNG, WebP, HEIC, TIFF, BMP e DICOM.
    .detail = o arquivo foi informado como { $declared } e parece ser { $found }

code-OTHER_DIGEST = o arquivo não confere com o SHA-256 informado
    .fix = abandone o envio e comece outro com o arquivo atual
    .why = o arquivo mudou durante o envio, ou o SHA-256 é de outro arquivo.

code-OTHER_SIZE = o tamanho no fim do envio é diferente do informado no início
    .fix = abandone o envio e comece outro com o tamanho certo
    .why = o tamanho é informado quando o envio começa e não pode mudar depois.
    .detail = o fim do envio informa { $said } bytes, e o início informou { $declared }

code-UPLOAD_INCOMPLETE = nem todos os blocos chegaram
    .fix = consulte a situação do envio e envie o resto
    .why = o programa concluiu o envio antes de mandar o último bloco, ou o concluiu em um nó que não tem todos os blocos.
    .detail = chegaram { $next } de { $chunks } blocos

code-UPLOAD_TAKEN_OVER = outra chamada, mais nova, continuou este envio
    .fix = se as duas são suas, não faça nada; se não, consulte a situação do envio
    .why = só uma chamada por vez pode mandar os blocos de um envio, por isso o nó encerra a mais antiga.

code-NO_THUMBNAIL = a imagem não tem miniatura
    .fix = abra a própria imagem
    .why = não há miniatura de DICOM, WebP, TIFF e BMP, de arquivos com mais de 32 MiB e dos que não puderam ser abertos. Para HEIC, instale o pacote heif-thumbnailer, do Debian 13 ou de bookworm-backports.

code-NODE_DRAINED = o nó está em manutenção e não pode liderar
    .fix = escolha outro nó ou libere este: plantao node undrain
    .why = alguém tirou este nó do serviço com `plantao node drain` ou `plantao maintenance start`.
    .detail = o nó { $node } está em manutenção

code-TOO_FAR_AHEAD = o horário já passou ou está longe demais
    .fix = escolha outro: uma pausa dura no máximo 24 horas, e um agendamento vale para os próximos 30 dias
    .why = uma pausa ou manutenção dura no máximo 24 horas, e uma troca de líder pode ser agendada com até 30 dias de antecedência.

code-ALREADY_SCHEDULED = já há uma troca de líder agendada
    .fix = cancele a outra antes: plantao switchover cancel
    .why = só pode haver uma troca agendada por vez, e outro operador pode estar contando com a atual. Ela aparece em `plantao status`.

code-NODE_WITHOUT_ROOT_KEY = o nó não tem a chave raiz
    .fix = escolha o nó de uma unidade
    .why = o nó externo só lidera quando nenhum outro pode.
    .detail = o nó { $node } não tem a chave raiz

code-OTHER_MAINTENANCE = outro nó está em manutenção
    .fix = encerre antes essa manutenção, com o comando que aparece em: plantao status
    .why = o cluster aceita a manutenção de um nó por vez, porque conta com todos os outros enquanto isso.
    .detail = o nó { $node } está em manutenção

code-TOO_FEW_VOTERS = sobrariam votantes de menos
    .fix = dê voto a outro nó antes, ou confirme com --allow-fewer-voters
    .why = com menos de três votantes, a perda de um só já para as gravações.
    .detail = votantes que sobrariam: { $voters }

code-NODE_REMOVED = o nó foi removido do cluster para sempre
    .fix = faça o servidor entrar de novo, como nó novo: plantao member add
    .why = o número dele não é reutilizado, e o que ele guardava já não conta.
    .detail = o nó foi removido do cluster

code-NOTHING_STAGED = não há mudança de membros preparada
    .fix = indique a mudança: plantao member promote, demote ou remove
    .why = só versões até a 0.4.0 preparam mudanças.

code-REPLACEMENT_UNDER_WAY = outro nó já está entrando no lugar deste
    .fix = espere ele ficar em dia ou veja o número dele em plantao member list e execute plantao member remove NÚMERO --reason TEXTO
    .why = um nó entrou no cluster como substituto deste e ainda está copiando os dados.

code-LEVEL_TOO_LOW = o cluster ainda não concluiu a atualização de que isto precisa
    .fix = quando todos os nós tiverem a versão nova, conclua: plantao upgrade status
    .why = enquanto nós de duas versões trabalham juntos, o cluster só grava o que a versão antiga consegue ler.
    .detail = isto precisa do formato { $needs }, e o cluster ainda usa o { $level }

code-MEMBER_TOO_OLD = um dos nós não consegue ler o novo formato, ou não respondeu
    .fix = atualize e ligue esse nó; se ele não volta mais, remova-o: plantao upgrade status
    .why = um nó entrou no cluster, ou teve o programa trocado, logo depois da verificação das versões.
    .detail = o nó { $node } não lê esse formato ou não respondeu

code-PROGRAM_TOO_OLD = o programa do novo nó é antigo demais para este cluster
    .fix = instale a mesma versão dos outros nós e tente entrar de novo: plantao upgrade status
    .why = a atualização do cluster já foi concluída, e o servidor novo tem um `plantaod` mais antigo. O token continua valendo.
    .detail = o cluster usa o formato { $needs }, que o programa do nó não lê

code-DRILL_UNDER_WAY = outro simulado está em andamento
    .fix = aguarde o fim dele: plantao drill list
    .why = o cluster executa um simulado de restauração por vez. Um operador ou a rotina mensal já iniciou um.

code-TOO_MANY_COPIES = o cluster já acompanha 100 cópias do backup
    .fix = retire da lista as que saíram de uso: plantao backup forget
    .why = todo disco ou bucket que já recebeu um backup fica na lista até um operador retirá-lo.

code-CERTIFICATE_ENDED = este certificado foi encerrado em definitivo
    .fix = emita outro; para um nó, use plantao member replace
    .why = o certificado foi revogado, ou é de um nó que ficou tempo demais sem contato. Nos dois casos, ele não pode ser liberado de novo.

code-TOO_MANY_CERTIFICATES = o cluster já conhece 10.000 certificados
    .fix = emita um certificado com --days
    .why = o cluster mantém uma lista dos certificados que liberou, e essa lista está cheia.

code-ROTATION_UNDER_WAY = outra troca de chaves está em andamento
    .fix = continue-a com plantao keys rotate, ou cancele-a com plantao keys cancel
    .why = só pode haver uma troca de chaves por vez, e a anterior não foi concluída nem cancelada.

code-OTHER_UNITS = as unidades do cluster não são as que foram aprovadas
    .fix = remova os nós perdidos com plantao member remove e comece de novo
    .why = toda unidade que é membro do cluster recebe a nova chave raiz, então o operador precisa aprovar exatamente essas.

code-STILL_A_MEMBER = este nó ou esta cópia ainda está em uso
    .fix = antes, use plantao member remove ou plantao backup forget
    .why = só é possível declarar destruído o que o cluster não usa mais.

code-WRONG_RECOVERY_KEY = a chave de recuperação não confere
    .fix = confira a chave e digite de novo; plantao keys status mostra se as chaves foram trocadas
    .why = a chave foi digitada errado, é de outro cluster ou foi substituída em uma troca de chaves.
    .detail = { code-WRONG_RECOVERY_KEY }

code-SIGN_IN_REFUSED = usuário, senha ou código não conferem
    .fix = confira o que digitou e, se usou um código, a hora no relógio do celular; após dez erros, espere 15 minutos ou, se há internet, fale com um gestor
    .why = algum dos dados está errado, ou a conta está bloqueada ou encerrada. A resposta não diz qual é o caso, para não ajudar quem tenta adivinhar.

code-NEEDS_SECOND_PERSON = isto precisa da confirmação de uma segunda pessoa
    .fix = peça a outro gestor, ao encarregado de dados ou à TI
    .why = ninguém confirma o próprio pedido em uma ação sensível, para que uma conta roubada não baste.

code-NO_SESSION = a sessão ou o convite não vale
    .fix = entre de novo, ou peça a um gestor para confirmar ou refazer o convite
    .why = a sessão venceu ou foi encerrada, ou o convite venceu, já foi usado ou ainda não foi confirmado.

code-EMERGENCY_ACCESS = há acesso de emergência a revisar
    .fix = um gestor ou o encarregado de dados lê o motivo na página Pessoas
    .why = um profissional declarou emergência para abrir um prontuário a que não teria acesso. Outra pessoa precisa revisar cada acesso desse tipo.

code-OTHER_PROPOSAL = esta mudança de perfis ou unidades não é a que está aguardando
    .fix = abra a pessoa de novo e responda ao que aguarda agora
    .why = alguém já respondeu ao pedido, ou fez outro no lugar dele.

code-NEEDS_OWN_SESSION = isto exige uma pessoa que entrou com o próprio usuário, e não um certificado
    .fix = entre no sistema com o seu usuário e faça isso por lá
    .why = uma mesma pessoa pode ter vários certificados, então eles não provam que duas pessoas concordaram.

code-FIRST_PERSON_LEFT = quem fez este pedido foi desligado ou perdeu o perfil
    .fix = redefina o acesso da pessoa convidada para gerar outro link, ou cancele a troca de chaves e peça de novo
    .why = quem pediu ainda tem o link do convite ou conhece a nova chave de recuperação, e a confirmação lhe daria acesso.

code-NEEDS_MANAGER = só um gestor ou a chave de recuperação pode confirmar este acesso
    .fix = peça a um gestor que o confirme na página Pessoas; se nenhum consegue entrar, a TI usa a chave de recuperação
    .why = um gestor pode dar acesso aos prontuários, e um backup restaurado não sabe quem saiu da clínica depois dele.

code-NEEDS_APPROVAL = quem fez isto perdeu o acesso antes de a conexão da unidade voltar
    .fix = outra pessoa aplica ou descarta o pedido na página Pendências
    .why = enquanto a unidade estava isolada, a pessoa foi desligada ou mudou de perfil, ou o certificado foi revogado.

code-ALREADY_DELIVERED = este pedido provisório já foi entregue
    .fix = veja o resultado dele: plantao outbox result
    .why = cada pedido provisório é processado uma só vez, mesmo que a caixa de saída seja importada de novo.

code-PENDING_CHANGED = a pendência já foi resolvida, ou recebeu outros pedidos
    .fix = abra a pendência de novo e decida sobre o que ela tem agora
    .why = outra pessoa resolveu a pendência, ou a unidade enviou mais pedidos que fazem parte dela.

code-IMPORT_CLOSED = a importação não foi anunciada, ou está sendo desfeita
    .fix = comece a importação de novo; plantao import list mostra as que foram desfeitas
    .why = uma importação só pode gravar depois de ser registrada, e até alguém começar a desfazê-la.

code-ID_RETRACTED = este item foi retirado por outra importação, ou a importação dele foi desfeita
    .fix = repita a importação: ela grava o item com um novo identificador
    .why = um item retirado mantém o identificador dele, por isso precisa de outro para ser importado de novo.

code-NOT_THIS_STEP = este não é o próximo passo, ou ele já foi dado
    .fix = veja de novo a situação atual
    .why = alguém confirmou, cancelou ou alterou a eliminação, o bloqueio legal, a troca de chaves, o alerta ou o incidente nesse meio-tempo. A entrega de uma cópia só é registrada depois da exportação.

code-STILL_WAITING = o prazo de espera ainda não terminou
    .fix = aguarde: o Plantão dá este passo sozinho
    .why = eliminações e trocas de chaves têm um prazo de espera, durante o qual podem ser canceladas. O prazo não acabou, ou uma unidade ainda pode ter trabalho provisório a entregar.

code-INCIDENT_INCOMPLETE = o registro deste incidente está incompleto, ou já foi encerrado
    .fix = defina quem foi afetado e registre as duas comunicações, ou a decisão de não comunicar
    .why = um registro só é encerrado quando nada falta nele, inclusive o complemento de uma comunicação preliminar. Depois, ele só aceita anotações e a declaração à ANPD.

code-NO_LEGAL_BASIS = não há base legal registrada para dados neste país
    .fix = registre uma antes: plantao privacy residency basis --help
    .why = todo nó e toda cópia guardam os dados de todos os pacientes, e o art. 33 da LGPD só permite enviá-los ao exterior com uma base legal.

code-NO_CLINICIAN = esta pessoa ou este certificado não é de um profissional de saúde ativo
    .fix = indique alguém que tenha o perfil de profissional
    .why = o encarregado não lê prontuários, então a cópia do paciente é exportada por um profissional.

code-WRONG_PASSWORD = o computador não existe neste cluster, ou a senha da conta dele está errada
    .fix = gere um script novo com plantao computer renew NOME e instale-o
    .why = depois de plantao computer renew, a senha anterior da conta deixa de valer.

code-OTHER_REPOSITORY = esta conta é de outro computador, e não deste repositório
    .fix = use o endereço que plantao computer add mostrou para este computador
    .why = cada computador tem o próprio repositório do restic, e a conta dele só dá acesso a esse repositório.

code-FILE_NAME_MISMATCH = o conteúdo do arquivo não confere com o nome dele
    .fix = repita o backup; se acontecer de novo, teste a memória do computador
    .why = o restic dá a cada arquivo o nome do seu SHA-256, e o nó confere os dois.

code-APPEND_ONLY = esta conta só pode acrescentar arquivos
    .fix = um operador libera a exclusão por uma hora com plantao computer prune
    .why = assim, um ransomware no computador não consegue apagar os backups.

code-QUOTA_FULL = a cota deste computador está cheia
    .fix = aumente-a com plantao computer set --quota
    .why = cada computador tem um limite de espaço para os backups. Os arquivos apagados ainda contam por 30 dias.

code-TOO_MANY_KEYS_OR_LOCKS = o repositório tem chaves ou travas demais
    .fix = execute restic unlock, ou remova chaves com restic key remove
    .why = um repositório tem no máximo 16 chaves e 256 travas.

code-ACCOUNT_EXPIRED = uma troca de chaves encerrou a conta deste computador
    .fix = execute plantao computer renew e instale o novo script no computador
    .why = a troca de chaves invalida a senha de todas as contas de backup, porque as senhas antigas podem ter vazado junto com as chaves.

code-COMPUTER_REMOVED = este computador foi retirado
    .fix = traga-o de volta com plantao computer undelete, ou escolha outro nome
    .why = o nome fica reservado por 30 dias, até o cluster apagar os backups.

code-TOO_MANY_COMPUTERS = o cluster já tem 500 computadores
    .fix = retire os que estão fora de uso; os nomes ficam livres depois de 30 dias
    .why = um cluster guarda backups de até 500 computadores, e um computador retirado ainda conta por 30 dias.

code-HANDOVER_UNCONFIRMED = nenhum gestor confirmou esta entrega de senhas
    .fix = peça de novo, e um gestor confirma na página Proteção
    .why = as senhas de backup de um computador abrem todos os arquivos dele, por isso um gestor precisa aprovar a entrega. A aprovação vale uma vez, por um dia, e só para o operador que pediu.

code-NO_SUCH_FILE = o repositório não tem este arquivo
    .fix = se o restic o apagou, traga-o de volta com plantao computer undelete
    .why = o restic pediu um arquivo que nunca foi enviado ou que foi apagado.

code-ONLY_READS = este endereço mostra o repositório como ele era, e não permite alterá-lo
    .fix = execute o restic com --no-lock
    .why = o endereço de plantao computer restore --at serve só para leitura, e o restic tentou gravar uma trava ou outro arquivo.

code-SECOND_WRITER = outro computador instalou o script de backup com este nome, e por isso os backups deste não contam
    .fix = desligue este backup, adicione este computador com um nome próprio, ou instale o script de novo aqui
    .why = só conta a última instalação de cada nome, para que uma restauração não traga os arquivos de um computador antigo.

code-NO_ROOT_KEY = este nó está sem a chave raiz e não abre os dados dos pacientes
    .fix = use o nó de outra unidade, ou conecte o pendrive das chaves e reinicie este nó
    .why = um nó externo nunca tem a chave. O de uma unidade iniciou sem ela: ele vota e guarda cópias, e não mostra dados de pacientes.

code-MISSED_ROTATION = esta unidade perdeu uma troca de chaves e não abre os dados dos pacientes
    .fix = outra unidade entrega a chave nova sozinha; se nenhuma que a tenha funciona, digite a chave de recuperação nova neste servidor: systemctl stop plantaod && plantaod unseal && systemctl start plantaod
    .why = as chaves foram trocadas enquanto ela estava fora. Reiniciar o nó não resolve.

code-UNAVAILABLE = nenhum líder responde, ou este nó está muito atrasado
    .fix = tente de novo em instantes, neste ou em outro nó; para ver o cluster: plantao status
    .why = os nós estão escolhendo um líder, ou a maioria deles não se comunica. A agenda continua disponível para consulta com `--stale`.

code-TOO_STALE = os dados deste nó são mais antigos que o permitido
    .fix = aceite um atraso maior, use outro nó ou leia sem --stale
    .why = a consulta definiu um atraso máximo, e este nó está sem contato com o líder há mais tempo que isso.
    .advice = { code-TOO_STALE.fix }
    .detail = o último contato deste nó com um líder foi há { $age_ms } ms; o limite é de { $bound_ms } ms

code-BUSY = há pedidos demais em andamento
    .fix = espere um pouco e tente de novo
    .why = o nó atingiu o limite de pedidos simultâneos, `limits.requests`. Este pedido não foi processado.

code-WRITE_UNKNOWN = não se sabe se o pedido foi feito
    .fix = repita com o mesmo número de pedido: ele é feito no máximo uma vez
    .why = a resposta do líder se perdeu. O pedido pode ter sido feito ou ainda ser feito: nunca conclua que não foi.

code-DISKS_FULL = os discos da maioria dos nós estão quase cheios: nada é gravado até haver espaço
    .fix = libere espaço ou troque os discos; as gravações voltam sozinhas
    .why = uma gravação precisa da maioria dos votantes, e muitos deles têm menos espaço livre que `storage.reserve`. `plantao status` e `plantao doctor` mostram quais são. As consultas continuam.
    .detail = os discos de { $low } de { $voters } nós estão quase cheios: nada é gravado até haver espaço

code-MEMBER_VERIFIES = o nó acabou de ligar e ainda está conferindo os dados
    .fix = aguarde; enquanto isso, outro nó atende os pedidos
    .why = depois de cada início o nó lê tudo o que guarda. Isso leva segundos.

code-INDEXING = o nó acabou de ligar e ainda está preparando a busca de pacientes
    .fix = busque de novo em um minuto; a agenda e os prontuários já funcionam
    .why = o índice de nomes e telefones fica só na memória, e o nó o refaz sempre que inicia. Isso leva cerca de 5 s para 100.000 pacientes.

code-LEVEL_NOT_SERVED = os dados estão em um formato antigo, que este nó ainda não atende
    .fix = atualize e ligue todos os nós, ou volte à versão anterior, atualize para a 0.4.0 e conclua a atualização nela: plantao upgrade status
    .why = o cluster não concluiu a atualização para a versão 0.4.0. Enquanto um nó tem outra versão ou não responde, o formato não muda, e você pode voltar. Quando todos respondem com esta versão, o líder passa ao formato 7.

code-NEEDS_MAJORITY = este nó está isolado, e isto não pode ser feito em modo provisório
    .fix = use o nó de outra unidade, ou aguarde; plantao status mostra a causa
    .why = nada foi feito. O nó isolado só aceita o atendimento da própria unidade.
    .detail = { code-NEEDS_MAJORITY }

code-OUTBOX_FULL = a caixa de saída deste nó está cheia, ou o disco dela falha
    .fix = anote em papel; restabeleça a conexão e confira o disco: plantao outbox
    .why = a caixa de saída guarda o trabalho feito sem conexão: até 20.000 pedidos, 64 MiB de pedidos e 2 GiB de arquivos. Este pedido não foi gravado, e os anteriores continuam guardados.
    .detail = { code-OUTBOX_FULL }

code-CUT_OFF_TOO_LONG = este nó está isolado há tempo demais para aceitar trabalho provisório
    .fix = peça a um gestor que prorrogue o prazo em “Posso atender?”, ou anote em papel; restabeleça a conexão
    .why = o prazo é outbox.accept_for, 72 horas no padrão. O prazo fica suspenso com o servidor desligado, por até 30 dias. O que já aguarda continua guardado.
    .detail = { code-CUT_OFF_TOO_LONG }

code-PROVISIONAL_WORK_EXTENDED = um gestor prorrogou o modo provisório de uma unidade
    .fix = confira a página Pendências
    .why = uma unidade isolada só trabalha em modo provisório por tempo limitado, e um gestor prorrogou esse prazo. Quem perdeu o acesso em outra unidade pôde continuar entrando nessa por mais tempo.

code-VOTE_MOVED = o líder passou um voto para outro nó
    .fix = veja quem vota em plantao member list
    .why = um votante parou de responder, ou um só local tinha a maioria dos votos. O cluster promoveu um nó sem voto para voltar a tolerar uma falha. O antigo votante continua recebendo todos os dados.

code-UNDELIVERED_WORK = há trabalho provisório que existe só neste nó
    .fix = restabeleça a conexão, se ela caiu, e não apague o disco: plantao outbox
    .why = o nó aceitou trabalho enquanto estava isolado, ou um operador importou uma caixa de saída. Ele envia esse trabalho sozinho quando alcança a maioria dos votantes.

code-PENDING_ITEMS = há pendências que aguardam uma pessoa
    .fix = peça à unidade que abra a página Pendências; a lista aparece em: plantao pending
    .why = parte do trabalho feito sem conexão não pôde ser aplicada, ou o nó de uma unidade foi removido enquanto não respondia.

code-MIRROR_FAILS = não é possível gravar o espelho da caixa de saída
    .fix = confira o disco e as permissões de outbox.mirror
    .why = o disco do espelho está ausente, cheio ou com defeito. O nó continua aceitando trabalho provisório, mas o guarda em um só disco.

code-OUTBOX_CLOSED = este nó não aceita mais trabalho provisório
    .fix = plantao outbox mostra o motivo: restabeleça a conexão, ou conserte o disco
    .why = a caixa de saída está cheia ou o disco dela falha (PLT-2111), ou o nó está isolado há tempo demais (PLT-2112).

code-OUTBOX_UNREAD = a caixa de saída deste nó ainda está carregando ou não pode ser lida
    .fix = se continuar, confira o disco e o dono da pasta outbox no diretório de dados; não a apague
    .why = o nó lê a caixa de saída sempre que inicia. Até terminar, ele não aceita nem envia trabalho provisório, e os contadores mostram zero mesmo que haja trabalho nela. O log do nó tem o motivo.

code-JOURNAL_FULL = o registro local de leituras (auditoria) está cheio
    .fix = restabeleça a conexão com os outros nós; a agenda continua disponível
    .why = toda leitura de prontuário é anotada antes de ser mostrada, e este nó está há tempo demais sem os outros para entregar essas anotações.

code-JOURNAL_BROKEN = o nó não consegue gravar o registro local de leituras (auditoria)
    .fix = veja o log e o disco deste nó; use outro enquanto isso
    .why = o disco do nó está cheio ou com defeito. O nó só mostra um prontuário depois de registrar a leitura para a trilha de auditoria.

code-CERTIFICATE_ENDS = o certificado deste nó está perto de vencer, ou já venceu
    .fix = renove: plantao pki renew --nodes
    .why = ninguém o renovou. O nó passa a usar o novo sem reiniciar.

code-CERTIFICATE_UNUSED = os novos arquivos de certificado não servem
    .fix = corrija os arquivos; os antigos continuam em uso
    .why = eles estão danificados, vencidos, não combinam entre si ou podem ser lidos por outros usuários.

code-MEMBER_SILENT = um nó não responde
    .fix = veja se o servidor está ligado e se a conexão com ele funciona
    .why = o servidor está desligado, o serviço parou ou a conexão com ele caiu.

code-MEMBER_BEHIND = um nó está atrasado
    .fix = ele se atualiza sozinho; se não, veja a conexão com ele
    .why = ele esteve fora do ar, ou a conexão ou o disco dele é lento demais.

code-LINK_CUT = a conexão entre dois nós caiu
    .fix = veja a internet, a VPN e o firewall entre os dois
    .why = os dois nós funcionam e não se comunicam há mais de cinco segundos. O cluster continua por meio dos outros.

code-DISK_LOW = o disco de um nó está quase cheio
    .fix = libere espaço nele ou ponha um disco maior; o nó volta sozinho
    .why = o disco de dados tem menos espaço livre que `storage.reserve`. O nó passa a liderança a outro e não faz snapshots. Abaixo de um quarto da reserva, ele para de gravar, mas ainda responde a consultas.

code-TASK_FAILED = uma tarefa interna de um nó falhou
    .fix = procure no log do nó a linha de erro com o nome da tarefa e avise quem mantém o Plantão; se ela falhar várias vezes, reinicie o nó
    .why = é um defeito do programa. O nó reinicia a tarefa sozinho.

code-DISK_HANGS = o disco de um nó travou ou recusa gravações
    .fix = procure erros de disco nesse servidor: journalctl -k; o nó volta sozinho quando o disco funcionar
    .why = uma gravação ficou cinco segundos sem resposta ou falhou. O nó não lidera, não conta como reserva e passa os pedidos para outro.

code-WRITES_STALL = o cluster não está confirmando gravações
    .fix = conserte os discos e ligue os nós que os outros avisos apontam; unidades com disco bom trabalham em modo provisório
    .why = há um líder, mas poucos votantes conseguem gravar.

code-NAME_FAILS = um nó não consegue resolver o nome de outro
    .fix = confira a configuração de DNS desse servidor (resolvectl status) e o registro DNS do nome
    .why = o DNS não resolve o nome, e o último endereço conhecido não responde.

code-TIME_AHEAD = a hora do cluster está adiantada em relação aos relógios
    .fix = as gravações continuam; descubra por que os relógios estavam errados: timedatectl timesync-status
    .why = todos os nós ligaram com o relógio adiantado. A hora do cluster nunca volta: ela fica parada até os relógios a alcançarem.

code-CLOCK_BEHIND = o relógio de um servidor está muito atrasado
    .fix = acerte a hora (timedatectl) e troque a bateria do relógio se isso se repetir a cada falta de energia
    .why = o relógio está pelo menos uma hora atrás do último horário confirmado pelo cluster. O nó e o sistema web contam o tempo a partir desse horário confirmado.

code-LEASE_LAPSED = um nó ficou fora por tanto tempo que o certificado dele caducou
    .fix = traga-o de volta como nó novo: plantao member replace NOME --invite --reason caducou
    .why = os outros nós recusam um servidor que passou meses sem contato. Consertar a conexão não resolve.

code-RELAY_LOST = o relay pelo qual as unidades se comunicam está fora do ar
    .fix = confira a internet desta unidade; se ela funciona, religue o servidor do relay; só se ele foi perdido de vez, substitua-o com plantaod relay e plantao member replace; não use quorum recover
    .why = unidades atrás de NAT se conectam por meio de um servidor com endereço público. Ele não responde, ou há só um relay temporário no lugar dele.

code-OLD_COPY_STARTED = os dados de um nó foram revertidos a um estado anterior, e ele não participa mais do cluster
    .fix = traga-o de volta como membro novo: plantao member replace NÓ --invite --reason TEXTO
    .why = alguém restaurou o diretório de um backup. O aviso traz o comando completo.

code-TWIN_RUNS = dois servidores estão rodando como o mesmo nó
    .fix = desligue o servidor que não deveria estar ligado
    .why = um servidor foi clonado depois de entrar no cluster. O cluster mantém o que se conectou primeiro e recusa o outro.

code-OUTVOTED = este disco tem gravações confirmadas que os outros nós perderam: guarde-o
    .fix = pare este nó e copie o diretório de dados para outro disco; depois resgate os dados com plantaod extract
    .why = a maioria dos nós voltou a um estado antigo enquanto este estava fora. Esses dados talvez não existam em nenhum outro lugar.

code-DATA_DIFFER = dois nós têm dados diferentes, e não há maioria que decida entre eles
    .fix = ligue os nós desligados; se o aviso continuar, guarde os dois discos e escolha o nó cujos dados ficam
    .why = alguém restaurou discos de nós. Os dois continuam atendendo, e as unidades podem mostrar agendas diferentes. Pare o outro nó, resgate os dados dele com `plantaod extract` e substitua-o com `plantao member replace`.

code-ARCHIVE_LOST = arquivos do backup de um nó foram apagados, e ele começou um backup novo
    .fix = descubra quem apagou a pasta archive; plantao backup status mostra os períodos que ainda podem ser restaurados
    .why = os períodos anteriores só podem ser restaurados de outros nós ou de cópias. O aviso termina depois de um dia.

code-ARCHIVE_PAUSED = o backup de um nó está pausado por falta de espaço
    .fix = libere espaço nesse nó; o backup continua sozinho, talvez com uma lacuna
    .why = o disco está quase cheio, e o nó para de gravar o backup para deixar o espaço restante ao atendimento.

code-ARCHIVE_FAILS = não foi possível gravar o backup de um nó
    .fix = procure "the archive stands still" no log desse nó e verifique o disco
    .why = a gravação falhou, em geral por erro de disco ou de permissão. As alterações mais recentes não estão no backup desse nó.

code-ARCHIVE_TOO_LARGE = o backup de um nó passou do tamanho configurado
    .fix = confira o espaço livre nesse nó e aumente archive.size_max
    .why = o nó sempre guarda os últimos 30 dias, mesmo que eles ocupem mais que `archive.size_max`.

code-COPY_LATE = uma cópia externa não é atualizada há mais de 31 dias
    .fix = conecte o disco e execute plantao backup attach DIR; se ele saiu de uso, plantao backup forget ID
    .why = nenhum backup nesse disco ou bucket foi concluído no período. Uma restauração a partir dele não teria nada do que veio depois.

code-DRILL_FAILED = um simulado não recuperou os dados
    .fix = veja o motivo com plantao drill list, corrija e repita o simulado
    .why = a restauração de teste não terminou, ou o resultado não bate com os dados em uso. Uma restauração de verdade pode falhar do mesmo jeito.

code-COPY_FAILED = o último backup ou a última conferência de um disco ou bucket falhou
    .fix = execute plantao backup attach para essa cópia, veja o motivo e corrija-o
    .why = o comando de backup terminou com erro, como disco cheio ou desconectado, ou bucket inacessível, ou uma conferência achou arquivos danificados ou perdidos. Essa cópia pode não restaurar os dados mais recentes.

code-BUCKET_LATE = um bucket não é atualizado há quase dois dias
    .fix = confira o timer que executa plantao backup attach todo dia; se o bucket saiu de uso, plantao backup forget ID
    .why = um bucket deve receber um backup por dia. O timer não rodou, ou o backup está falhando.

code-DISK_STAYS_PLUGGED = um disco de backup continua conectado
    .fix = desconecte o disco depois de cada backup, porque um ransomware alcança um disco conectado
    .why = ninguém desconectou o disco depois do backup, por isso ele não serve como cópia offline.

code-IMAGES_AWAITED = as imagens e os backups dos computadores ainda não foram restaurados
    .fix = guarde o disco ou bucket de backup e execute plantao backup restore-images com ele
    .why = o cluster foi restaurado com `--images-later`. Até o comando terminar, as imagens que faltam não abrem.

code-MONITOR_UNREACHED = o líder não consegue enviar o sinal de vida ao monitor externo
    .fix = confira a URL dele e o firewall do líder, e repita: plantao notice set --monitor URL
    .why = o líder acessa a URL do monitor periodicamente, para que o monitor perceba se o cluster inteiro parar. O último acesso falhou.

code-NOTICES_WAIT = há avisos que o servidor de e-mail não aceitou
    .fix = veja o motivo: plantao notice test
    .why = o servidor de e-mail está inacessível, ou recusa o usuário, o remetente ou os destinatários. Esses avisos não foram entregues.

code-PAGE_SILENT = o sistema web de uma unidade parou ou não consegue usar o nó
    .fix = no servidor dele, veja o motivo: journalctl -u plantao-web; se foi desativado de propósito: plantao notice retire-page --help
    .why = o `plantao-web` parou de consultar o nó. Ele não está rodando, ou um dos dois recusa o certificado do outro.

code-MANAGER_ENDED = o acesso de um gestor foi encerrado
    .fix = confirme que isso foi combinado; a trilha de auditoria mostra quem fez
    .why = os gestores aprovam as ações sensíveis, por isso o Plantão avisa sempre que um deles perde o acesso.

code-MANAGER_RESET = a senha e o aplicativo de um gestor foram redefinidos
    .fix = confirme com essa pessoa que ela pediu; a trilha de auditoria mostra quem fez
    .why = o Plantão sempre avisa disso, porque alguém poderia usar a redefinição para tomar a conta de um gestor.

code-MAIL_CHANGED = os avisos por e-mail foram alterados ou desligados
    .fix = confirme que isso foi combinado; veja a configuração: plantao notice show
    .why = o Plantão sempre avisa disso, porque um invasor poderia usar a mudança para silenciar os avisos.

code-NO_STOPPED_WEB_APP = este nó não tem nenhum sistema web parado
    .fix = pare o sistema web antes: systemctl disable --now plantao-web
    .why = `plantao notice retire-page` só retira da lista um sistema web que o nó aponta como parado.

code-IMPORT_LATE = uma importação periódica está atrasada; os dados já guardados não são afetados
    .fix = confira a exportação do outro sistema e o agendamento da importação: plantao import list
    .why = a última exportação importada tem mais de uma vez e meia o intervalo esperado. Faltam no Plantão as alterações mais recentes do outro sistema.

code-IMPORT_INCOMPLETE = a última importação automática de uma origem deixou linhas ou arquivos de fora, ou uma das suas tabelas parou de ser exportada
    .fix = repita essa importação com --dry-run para ver o que fica de fora e por quê; se a origem deixou de ser usada, encerre com: plantao import --source NOME --every 0
    .why = a exportação tem linhas inválidas ou ambíguas, ou veio sem uma tabela que costumava ter. Como ninguém lê o relatório de uma importação automática, o Plantão avisa.

code-MANAGER_DUTIES_CHANGED = mudaram os perfis ou as unidades de um gestor, ou de quem pediu a mudança
    .fix = confirme que isso foi combinado: plantao person list; a trilha de auditoria mostra quem pediu e quem confirmou
    .why = o Plantão avisa dessas mudanças porque elas podem ampliar o acesso de alguém ou afastar quem aprova as ações sensíveis.

code-ROTATION_RUNS = há uma troca de chaves em andamento
    .fix = veja o que falta: plantao keys status; se ela não foi combinada: plantao keys cancel
    .why = um operador executou `plantao keys rotate`, e a troca ainda não terminou. Ela pode estar aguardando uma confirmação, o fim do prazo de espera ou um nó.

code-RECOVERY_KEY_UNCHECKED = a chave de recuperação não é conferida há mais de um ano
    .fix = busque a chave de recuperação e digite-a: plantao keys check-paper
    .why = sem a chave de recuperação nenhum backup pode ser restaurado, e só é possível substituir uma chave perdida enquanto o cluster funciona.

code-ERASURES_UNCHECKED = o cluster foi restaurado ou recuperado, e a lista de eliminações ainda não foi conferida
    .fix = na página Privacidade, o encarregado de dados carrega a lista mais recente ou confirma que não há outra
    .why = uma cópia antiga não conhece as eliminações posteriores, então pacientes eliminados podem ter voltado.

code-OLD_AUTHENTICATORS = há aplicativos autenticadores anteriores à última troca de chaves
    .fix = um gestor redefine o acesso dessas pessoas na página Pessoas; veja quem são: plantao keys status
    .why = quem tem as chaves antigas consegue gerar os códigos desses aplicativos, que por isso não valem mais para entrar de fora da clínica. Redefinir quem aprovou uma eliminação em espera a cancela; peça-a de novo.

code-PURGE_OVERDUE = os arquivos deste nó ainda podem ter chaves que foram destruídas
    .fix = confira o espaço em disco e o backup dele, e procure "the purge is repeated" no log: journalctl -u plantaod
    .why = depois de uma eliminação ou de uma troca de chaves, cada nó regrava os seus arquivos, e para isso precisa de espaço para uma segunda cópia do banco de dados. Este nó não terminou em seis horas, e continua tentando.

code-ROTATION_EVENT = uma troca de chaves foi pedida, está em espera, foi cancelada ou foi feita
    .fix = confirme que isso foi combinado: plantao keys status; antes da troca, cancele com plantao keys cancel
    .why = a troca substitui a chave de recuperação. O Plantão avisa de cada etapa para que a clínica possa impedir uma troca que não foi combinada.

code-ERASURE_EVENT = uma eliminação de pacientes foi pedida, está em espera, foi cancelada ou foi feita
    .fix = confirme que isso foi combinado: plantao erasure list; guarde a lista de eliminações que vier anexada ao e-mail
    .why = uma eliminação não pode ser desfeita. O Plantão avisa de cada etapa para que a clínica possa cancelar a tempo um pedido indevido.

code-COMPUTER_LATE = o backup protegido de um computador está atrasado
    .fix = veja em plantao computer list se o backup não foi feito ou se espera uma conexão
    .why = um backup conta como protegido quando está em dois locais. O último nessa situação tem mais de uma vez e meia o intervalo de backup do computador.

code-COMPUTER_DAMAGED = arquivos dos backups de um computador se perderam, e nenhum deles está protegido
    .fix = execute plantao computer repair com o nome do computador e siga os passos
    .why = enquanto o índice do restic citar os arquivos perdidos, os novos backups também dependem deles.

code-COMPUTER_EXPIRED = um computador não consegue fazer backup desde a troca de chaves
    .fix = execute plantao computer renew com o nome do computador e instale nele o novo script
    .why = a troca de chaves invalida a senha de todas as contas de backup.

code-COMPUTER_FAILED = o último backup de um computador falhou
    .fix = leia o log do script nesse computador
    .why = o script avisou de uma falha, como um dump com erro ou vazio, uma pasta ausente ou um arquivo ilegível.

code-QUOTA_NEARLY_USED = os backups de um computador já usam 90% da cota
    .fix = aumente-a com plantao computer set --quota, ou apague backups antigos; o que é apagado ocupa a cota por 30 dias
    .why = os backups se acumulam até alguém apagar os antigos. Quando a cota enche, os backups desse computador falham.

code-COMPUTER_EVENT = as senhas de um computador foram pedidas ou entregues, um computador foi retirado, ou uma limpeza foi permitida
    .fix = confirme que isso foi combinado: plantao audit list --module backups
    .why = o Plantão avisa dessas ações porque elas permitem ler ou apagar os backups de um computador.

code-COMPUTER_TWICE = dois computadores fazem backup com o mesmo nome
    .fix = desligue o backup do computador antigo, ou adicione-o com outro nome: plantao computer add
    .why = só contam os backups do computador em que o script foi instalado por último. O aviso acaba dois dias depois do último backup do outro, ou dois períodos, se isso for mais.

code-GATEWAY_UNREACHED = uma unidade não consegue se conectar ao acesso de contingência
    .fix = confira o registro de DNS do nome e os firewalls dessa unidade e do nó externo
    .why = o teste de conexão com o nome de DNS do acesso de contingência falhou. Se o servidor dessa unidade parar, a equipe pode não conseguir continuar por outra unidade.

code-GATEWAY_FOREIGN = um servidor com outro certificado responde no nome do acesso de contingência
    .fix = alguém pode conseguir ler senhas: execute plantao gateway close e confira o registro de DNS e o nó externo
    .why = o nome aponta para outro servidor, ou alguém está interceptando a conexão.

code-GATEWAY_LACKS_CAA = os registros CAA do acesso de contingência permitem que outros obtenham um certificado
    .fix = reponha o registro que plantao gateway show mostra
    .why = o registro de DNS que restringe a emissão de certificados à conta do cluster foi alterado ou apagado. Com um certificado, outra pessoa poderia se passar pelo acesso de contingência.

code-GATEWAY_CERTIFICATE_ENDS = o certificado do acesso de contingência está perto de vencer
    .fix = repita plantao gateway open para renová-lo ou ver por que não foi renovado
    .why = a renovação automática falhou, ou o certificado foi fornecido por você e precisa ser trocado à mão. Depois do vencimento, os navegadores recusam a conexão.

code-GATEWAY_KEY_EXPOSED = a chave privada do acesso de contingência não foi substituída depois da troca de chaves
    .fix = repita plantao gateway open, que troca a chave e a conta
    .why = a troca de chaves não substitui a chave TLS do acesso de contingência, e um servidor furtado ou removido ainda pode tê-la.

code-BROWSERS_SUSPENDED = navegadores de um nó retirado ou bloqueado não podem usar o acesso de contingência
    .fix = um gestor confirma ou encerra cada um na página Proteção
    .why = esses navegadores foram cadastrados por um nó que pode ter sido furtado, por isso ficam suspensos até um gestor reconhecê-los.

code-GATEWAY_PORT_TAKEN = o acesso de contingência não consegue usar uma porta TCP do nó externo
    .fix = pare o programa que a usa; abaixo de 1024, o nó precisa de CAP_NET_BIND_SERVICE
    .why = outro programa já escuta nessa porta TCP, ou o nó não tem permissão para usá-la.

code-GATEWAY_EVENT = o acesso de contingência foi ativado, desativado ou usado
    .fix = confirme que isso foi combinado: plantao gateway show; a página Proteção mostra os navegadores
    .why = o acesso de contingência deixa o sistema web acessível pela internet, por isso o Plantão avisa de cada mudança. O uso dele costuma indicar que o servidor de uma unidade ficou indisponível.

code-PROGRAM_EVENT = o acesso de um programa foi pedido, confirmado ou encerrado
    .fix = confirme que isso foi combinado: a página Pessoas mostra os programas
    .why = um programa integrado acessa dados de pacientes sem que uma pessoa entre no sistema, por isso o Plantão avisa de cada mudança nesse acesso.

code-NO_UNLOCK_SERVER = nenhum outro nó pode desbloquear este servidor automaticamente
    .fix = inclua ou religue um nó em outro local ao qual este consiga se conectar; até lá, alguém precisa digitar o código de desbloqueio após cada falta de energia
    .why = depois de reiniciar, um servidor trancado precisa de um servidor de desbloqueio em outro local para descriptografar as chaves. Este não tem nenhum.

code-OPENING_REFUSED = o cluster recusa o desbloqueio automático de um servidor
    .fix = se ele está na unidade: plantao lock allow NOME; se foi furtado: plantao member remove NOME --now --reason furto
    .why = o servidor pode ter sido furtado: ele está atrás de outro roteador, ficou sem contato por mais tempo que `lock.open_within`, ou alguém suspendeu o desbloqueio automático dele.

code-OPERATORS_LOCKED_IN = todas as credenciais de operador estão em servidores trancados
    .fix = crie um acesso em outro computador: plantao context setup --help
    .why = se um servidor desses for furtado ou continuar trancado, as credenciais ficam indisponíveis justamente quando o operador precisa delas.

code-UNLOCK_CODE_UNCHECKED = o código de desbloqueio deste servidor não é conferido há seis meses
    .fix = digite-o no sistema web da unidade, em /cartao; se ele foi perdido: plantaod lock --new-card
    .why = a unidade precisa do código quando o desbloqueio automático falha, por exemplo após uma falta de energia sem internet. A conferência prova que ela ainda o tem.

code-LOCK_FAULT = a tranca deste servidor tem uma falha
    .fix = nesse servidor, rode plantaod lock: ele corrige a falha ou diz como
    .why = a ativação da tranca não foi concluída, o serviço de desbloqueio não está rodando ou há uma chave desprotegida no disco. O aviso diz qual é a falha.

code-CANNOT_STORE_IMAGES = este nó não consegue guardar imagens agora
    .fix = use outro nó; o log deste diz o que há com o diretório de imagens
    .why = o diretório de imagens foi perdido e ainda não foi registrado de novo, não pôde ser aberto, ou uma gravação no disco falhou.

code-CHUNK_DISK_FULL = o disco de imagens deste nó está cheio
    .fix = libere espaço no disco de chunks.directory ou use outro nó
    .why = guardar a imagem deixaria menos espaço livre que `chunks.reserve`. Nenhum arquivo fica pela metade, e o nó continua atendendo os outros pedidos.

code-TOO_MANY_TRANSFERS = há imagens demais em andamento neste nó
    .fix = espere um pouco e envie de novo, ou use outro nó
    .why = o nó limita o número de imagens transferidas ao mesmo tempo, para não ficar sem memória.

code-NO_GOOD_COPY = nenhum nó que responde tem uma cópia boa de uma parte da imagem
    .fix = tente de novo; para ver onde estão as cópias: plantao copies
    .why = todos os nós que têm uma cópia íntegra estão desligados ou isolados.

code-NOT_RESTORED = este arquivo ainda não foi restaurado do backup
    .fix = peça à TI que traga as imagens: plantao backup restore-images DIR
    .why = a restauração foi feita com `--images-later`, que deixa as imagens para depois (PLT-2339).

code-NO_ROOM_FOR_BACKUPS = o disco deste nó não tem mais espaço para backups
    .fix = instale um disco maior no nó, ou inclua menos no backup; chunks.backup_reserve fica livre para o atendimento
    .why = o nó recusa os backups dos computadores antes de o disco encher, para que a agenda, os prontuários e as imagens continuem funcionando.

code-NOT_LEADER = este nó não é o líder
    .fix = veja quem lidera e peça a ele: plantao status
    .why = só o líder pode passar a liderança. O líder é outro nó, ou não há líder.

code-NOT_VOTER = o nó não é votante, e só votantes podem liderar
    .fix = escolha um votante: plantao status
    .why = ele é um nó sem voto ou não é membro do cluster, por isso não pode ser eleito.

code-NODE_SILENT = o nó não responde
    .fix = veja esse servidor e a conexão com ele, ou escolha outro
    .why = passar a liderança para ele deixaria o cluster sem gravar.

code-NODE_BEHIND = o nó está atrasado
    .fix = espere ele ficar em dia ou escolha outro
    .why = faltam a esse nó alterações demais para ele assumir a liderança sem atrasar as gravações.

code-NO_CANDIDATE = nenhum outro votante responde e está em dia
    .fix = ligue outro votante: plantao status
    .why = a liderança só pode passar a um votante que responda e tenha as últimas gravações.

code-TIMED_OUT = o nó não assumiu a tempo
    .fix = veja quem lidera e tente de novo: plantao status
    .why = o líder pediu que o nó assumisse, mas ele não virou líder dentro do prazo. Pode haver uma eleição em andamento.

code-REPLICATION_STOPPED = este nó parou de copiar os dados
    .fix = veja o log dele; use outro nó
    .why = o log do Raft ou o banco de dados do nó falhou, e o processo vai encerrar.

code-OTHER_LEADER = o líder mudou
    .fix = confira quem lidera e refaça o plano: plantao status
    .why = outra pessoa trocou o líder, houve uma eleição nesse meio-tempo, ou outro votante venceu a passagem da liderança.
    .detail = o líder é o nó { $actual }, e não o nó { $expected }

code-LAST_VOTER = é o último votante que ainda pode liderar
    .fix = libere outro antes: plantao node undrain
    .why = um nó em manutenção não lidera. Com este também em manutenção, não sobraria nenhum para ser o líder.
    .detail = o nó { $node } é o último votante que ainda pode liderar

code-LEADER_HEARD = há um líder, e ele responde
    .fix = use plantao switchover; se o líder está com defeito e não passa a liderança, desligue-o antes e repita
    .why = o failover serve para um cluster sem líder. Enquanto o líder responde, os votantes não elegem outro nó.
    .detail = o nó { $leader } lidera e responde

code-NO_MAJORITY = o nó alcança votantes de menos para ser eleito
    .fix = ligue os votantes que faltam ou refaça as conexões: plantao status
    .why = para virar líder, um nó precisa dos votos da maioria.
    .detail = só { $reached } de { $voters } votantes respondem: é preciso a maioria

code-NOT_ELECTED = o nó não foi eleito
    .fix = escolha o votante com o maior índice: plantao status -o wide
    .why = outro votante tem dados mais recentes, ou a maioria não respondeu.
    .detail = o nó { $node } não foi eleito: outro votante tem dados mais recentes, ou os votos chegaram tarde demais

code-OTHER_NODE = este endereço é de outro nó
    .fix = corrija os endereços de administração do contexto
    .why = os endereços de administração do contexto estão trocados, ou um deles passou a ser de outro nó.
    .detail = este é o nó { $node }, e não o nó { TIME($wanted) }

code-CLOCK_OFF = o relógio do nó está errado
    .fix = acerte o relógio desse servidor (plantao doctor) ou escolha outro nó
    .why = o relógio dele difere do da maioria em mais que `raft.clock_skew_max`, e ele teria de devolver a liderança logo em seguida.

code-NODE_NEEDED = os outros não conseguem continuar sem este nó, ou ele não iniciaria de novo
    .fix = corrija o que o plantao status aponta; ou escolha um horário sem pacientes e acrescente --force
    .why = com o servidor dele desligado, faltaria a maioria para confirmar gravações, um nó ficaria sem relay, ou nenhuma unidade abriria os dados de pacientes. Ou o nó verificou que não iniciaria de novo.
    .majority = sem { $node }, não sobra uma maioria de votantes que funcionem e se alcancem
    .relay = sem { $node }, estes perdem o contato com o cluster: { $others }
    .unit = sem { $node }, nenhuma unidade consegue abrir os dados de pacientes
    .removal = as unidades só se alcançam por meio de { $name }
    .removal-fix = antes, adicione outro servidor com endereço público: plantao member add NOME --off-site; ou informe esse endereço ao member replace com --call

code-NO_QUORUM = a maioria dos votantes que sobrariam não responde
    .fix = ligue os que não respondem ou tire antes o voto deles; se um votante está em manutenção, encerre essa manutenção
    .why = sem maioria, nada mais seria gravado.
    .detail = dos { $voters } votantes que sobrariam, só { $answering } respondem
    .maintenance = depois desta mudança o cluster dependeria de { $name }, que está em manutenção e pode ser desligado; mantenha-o ligado e execute antes plantao maintenance stop { $name }

code-MEMBER_CHANGE_UNDER_WAY = outra mudança de membros está em andamento
    .fix = espere ela terminar: plantao member diff mostra os passos
    .why = o cluster faz uma mudança de membros por vez. Outro operador começou uma, ou um nó acabou de entrar.

code-NEW_VOTER_SILENT = o nó não responde, por isso não recebe voto
    .fix = ligue o nó ou veja a conexão com ele, e tente de novo
    .why = um votante inacessível não confirma gravações, mas entra no cálculo da maioria.
    .detail = o nó { $node } não responde, por isso não recebe voto

code-NO_SUCCESSOR = o líder sairia, e nenhum outro votante pode assumir agora
    .fix = espere outro votante ficar em dia e tente de novo
    .why = o líder precisa passar a liderança antes de sair, e os votantes que ficam estão inacessíveis ou atrasados.
    .detail = o nó { $node } é o líder, e nenhum votante que fica pode assumir agora

code-NAME_IN_USE = outro nó já usa este nome
    .fix = dê outro node.name ao nó novo ou substitua o antigo: plantao member replace
    .why = comandos como `switchover --to` identificam os nós pelo nome, que por isso não pode se repetir. O token continua valendo.

code-LOSES_FILES = a remoção deixaria arquivos sem nenhuma cópia
    .fix = ligue os nós desligados e remova o nó sem --now, ou acrescente --accept-loss
    .why = nenhum outro nó que responde tem essas imagens, documentos ou backups de computadores. Se aceitar a perda, guarde o disco do nó e os backups: `plantao backup restore-images` traz os arquivos de volta deles.
    .detail = a remoção deixaria { $files } arquivos sem nenhuma cópia

code-VERSION_UNKNOWN = um nó não responde, e não se sabe que versão ele tem
    .fix = ligue esse nó; se ele não volta mais, remova-o: plantao member remove
    .why = o cluster só passa ao novo formato de dados quando todos os nós, inclusive os sem voto, confirmam que conseguem lê-lo.
    .detail = { $name } (nó { $node }) não responde, e não se sabe que versão ele tem

code-NODE_TOO_OLD = um nó tem uma versão que não lê o novo formato
    .fix = instale a versão nova nele, reinicie e confira se upgrade.level_max não está definido: plantao upgrade status
    .why = o nó ainda não foi atualizado ou reiniciado, ou `upgrade.level_max` o limita a um formato anterior.
    .detail = { $name } (nó { $node }) tem o plantaod { $version }, que lê até o formato { $newest }, e não o { TIME($to) }

code-MAJORITY_MAY_LIVE = a maioria dos votantes talvez ainda responda
    .fix = espere um líder; para saber por que não há: plantao status --stale, plantao doctor
    .why = `quorum recover` pode perder dados, por isso o nó o recusa enquanto há um líder ou votantes suficientes para eleger um.
    .detail = { $answering } de { $voters } votantes respondem: eles podem escolher um líder sozinhos

code-NEWER_SURVIVOR = outro sobrevivente tem dados mais recentes que este nó
    .fix = recupere o cluster com aquele nó: plantao quorum recover --keep
    .why = um votante que responde tem alterações que faltam neste nó. Recuperar o cluster a partir deste as perderia sem necessidade.
    .detail = { $name } (nó { $node }) responde e tem dados até o índice { $applied }; este nó só tem até o { TIME($last) }

code-OTHER_CLUSTER_CONFIRMED = o nome confirmado é de outro cluster ou de outro nó
    .fix = confira os nomes: plantao status --stale
    .why = o pedido cita um cluster ou nó diferente daquele que o recebeu. Nada foi alterado.
    .detail = este é o nó { $node } do cluster { $cluster }, e o nome confirmado é outro

code-ALREADY_RECOVERING = o nó já está reiniciando para recuperar o quórum
    .fix = acompanhe: plantao status --stale
    .why = um segundo `quorum recover` chegou enquanto o primeiro estava em execução.
    .detail = este nó já está reiniciando para recuperar o quórum

code-STILL_TO_COME = esta hora ainda não chegou
    .fix = dê uma hora que já passou
    .why = o comando precisa dos dados como estavam em um momento passado. Provavelmente a data, o fuso ou o relógio deste computador está errado.
    .detail = { code-STILL_TO_COME }

code-OTHER_PLAN = o plano mudou: algo foi alterado desde que ele foi mostrado
    .fix = veja o plano de agora: plantao undo plan
    .why = o comando só desfaz o que estava no plano que você revisou, e alguém alterou esses dados depois.

code-NO_COPY = este nó não encontrou uma cópia do backup para restaurar
    .fix = conecte o disco ao servidor deste nó e informe o caminho com --from; o usuário do serviço precisa poder lê-lo
    .why = o simulado de ransomware usa a cópia indicada em `--from` ou `drills.copy` ou, na falta delas, a última usada. Esse disco ou bucket está desconectado, ilegível ou vazio.

code-CERTIFICATE_REVOKED = o certificado deste nó foi revogado
    .fix = emita outro no computador da autoridade certificadora: plantao pki issue
    .why = o certificado consta da lista de revogados em vigor, e os outros nós recusam este nó.

code-REVOCATIONS_FAIL = a lista de certificados revogados precisa de atenção
    .fix = assine e envie outra: plantao pki crl --push
    .why = o arquivo está danificado, sumiu, venceu ou é mais antigo que a lista em uso, que continua valendo.

code-NOT_REQUESTED = o nó não espera nenhum certificado
    .fix = repita: plantao pki renew --nodes
    .why = o pedido já foi respondido, ou o nó reiniciou e esqueceu a chave. Nada mudou.
    .detail = o nó não espera nenhum certificado

code-CERTIFICATE_REFUSED = o nó recusou o certificado
    .fix = assine o pedido do próprio nó com a autoridade certificadora deste cluster
    .why = o certificado é de outra chave ou de outro nó, vem de uma AC desconhecida, foi revogado ou não vence depois do atual. Nada mudou.
    .revoked = o certificado foi revogado
    .not-longer = o certificado não vale por mais tempo que o atual
    .certificate = o certificado foi recusado

code-ROOTS_REFUSED = o nó recusou os certificados raiz
    .fix = envie também a raiz dos certificados em uso: plantao pki rotate-ca start
    .why = nenhum dos novos certificados raiz assinou o certificado do próprio nó. Nada mudou.
    .detail = os certificados raiz foram recusados: nenhum deles assinou o certificado deste nó

code-ROOTS_WOULD_CUT_OFF = com esses certificados raiz, um nó conectado passaria a ser recusado
    .fix = dê a ele um certificado novo: plantao pki rotate-ca switch
    .why = um nó conectado usa um certificado assinado por uma raiz que falta no novo conjunto. Nada mudou.
    .detail = os certificados raiz foram recusados: o nó { $node } está conectado com um certificado de uma raiz que falta entre eles

code-REVOCATION_LIST_REFUSED = o nó recusou a lista de certificados revogados
    .fix = assine outra: plantao pki crl --push
    .why = a lista está danificada, venceu, vem de uma AC desconhecida ou não é mais nova que a atual. Nada mudou.
    .detail = a lista de certificados revogados foi recusada

code-CERTIFICATE_NOT_SAVED = o nó não conseguiu gravar o certificado, os certificados raiz ou a lista de revogados
    .fix = o usuário do serviço precisa poder gravar no diretório dos arquivos tls; veja o log do nó
    .why = o usuário do serviço não pode gravar no diretório, ou o disco está cheio ou só permite leitura. O nó continua usando os arquivos atuais.
    .reload = os arquivos foram gravados, mas o nó ainda não os carregou
    .key = não foi possível criar a chave

code-MAIL_NOT_SENT = o e-mail não foi enviado
    .fix = confira a configuração: plantao notice show
    .why = não há servidor de e-mail configurado, ou ele está inacessível ou recusou a mensagem. O erro traz o motivo.

code-GATEWAY_NEEDS_OFF_SITE = o acesso de contingência precisa de um nó externo que responda
    .fix = inicie o nó externo ou inclua um: plantao member add NOME --off-site
    .why = o acesso de contingência funciona no nó externo, que encaminha as conexões a uma unidade que esteja no ar.

code-GATEWAY_NAME_WRONG = o DNS não resolve o nome do acesso de contingência
    .fix = no DNS, aponte o nome para o nó externo, espere a mudança valer e repita o comando
    .why = o nome não tem registro A nem AAAA, ou o registro novo ainda não se propagou.

code-GATEWAY_CAA_MISSING = falta o registro CAA do acesso de contingência
    .fix = crie o registro, espere até o DNS mostrá-lo e repita o comando
    .why = com esse registro de DNS, só a conta do cluster obtém certificados para o nome. Sem ele, quem controlasse o nó externo poderia obter um e ler o tráfego.

code-GATEWAY_SILENT = o acesso de contingência não responde
    .fix = confira se o nome leva ao nó externo e se lá a porta TCP está livre e liberada no firewall; abaixo de 1024, o nó precisa de CAP_NET_BIND_SERVICE
    .why = o teste de conexão falhou. O nome aponta para outro lugar, um firewall bloqueia a porta TCP ou outro programa a usa.

code-PUBLIC_CA_REFUSED = a autoridade certificadora não emitiu o certificado
    .fix = corrija o que a autoridade certificadora aponta e repita o comando
    .why = o pedido ACME falhou, por exemplo porque a AC não alcançou o nome na porta TCP 80 ou o limite de emissões foi atingido.

code-GATEWAY_CERTIFICATE_UNFIT = o certificado informado não serve para o acesso de contingência
    .fix = informe uma cadeia válida para esse nome em --certificate, e a chave dela em --certificate-key
    .why = o certificado não está em PEM, é de outro nome, está fora da validade ou não corresponde à chave, ou a chave dele já era usada antes da última troca de chaves.

code-STATE_UNREADABLE = este nó não consegue ler os próprios dados
    .fix = use outro nó; pare este e execute plantaod verify
    .why = uma linha do banco de dados do nó está ausente ou corrompida.

code-CONTENT_DAMAGED = um dado criptografado não abre, embora a chave esteja aqui
    .fix = leia em outro nó e execute plantaod verify neste
    .why = o nó tem a chave certa, então o dado criptografado está danificado ou foi gravado no lugar errado.
    .detail = um dado criptografado não abre

code-BAD_CHUNKS = este nó encontrou cópias danificadas de imagens e busca outras
    .fix = procure erros de disco no journal do sistema; troque o disco se continuar
    .why = uma verificação ou leitura encontrou blocos corrompidos ou ilegíveis no disco. Um bloco danificado em anos é normal; vários por dia indicam que o disco está falhando.

code-CHUNKS_WITHOUT_SOURCE = nenhum nó que responde tem partes de imagens que deveriam estar aqui
    .fix = ligue os nós que estão fora, com os discos deles: plantao status
    .why = nos nós que respondem, as cópias estão ausentes ou danificadas. Um nó fora do ar pode ter uma cópia íntegra, e o reparo continua sozinho quando ele voltar.

code-NO_CHUNK_DIRECTORY = o diretório de imagens deste nó não funciona; ele não guarda imagens
    .fix = veja o motivo no log do nó e corrija-o
    .why = o diretório configurado sumiu, ou o nó não consegue criar, ler ou obter acesso exclusivo a ele. Ele continua atendendo tudo o que não é imagem.

code-SNAPSHOT_DAMAGED = este nó não consegue ler o próprio snapshot e está gerando outro a partir dos dados
    .fix = procure erros de disco nesse servidor: journalctl -k; se continuar, confira o espaço livre
    .why = o arquivo foi alterado ou corrompido no disco. Nenhum dado foi perdido, mas um nó muito atrasado precisa esperar o novo snapshot.

code-LEFT_OUT_OF_RECOVERY = o cluster seguiu sem este nó: os dados dele são de antes de uma recuperação
    .fix = guarde o diretório em outro lugar e entre como nó novo: plantao member add NOME, plantaod join
    .why = a maioria dos nós se perdeu e o cluster foi recuperado a partir de outro. Este nó não inicia mais, porque pode faltar nele o que foi gravado depois.
    .detail = { code-LEFT_OUT_OF_RECOVERY }

code-RECOVERY_UNFINISHED = uma recuperação começou aqui e não terminou
    .fix = repita o mesmo plantaod quorum recover: ele continua de onde parou
    .why = `plantaod quorum recover` foi interrompido. O nó não inicia com a recuperação pela metade.
    .detail = { code-RECOVERY_UNFINISHED }

code-OTHER_CLUSTER = o nome confirmado é de outro cluster
    .fix = confira o servidor e a configuração; nada mudou
    .why = o nome informado em `--confirm` não é o do cluster a que este diretório pertence.
    .detail = este diretório é do cluster { $cluster }, mas você confirmou { $given }

code-KEPT_NODES_ARE_MAJORITY = os nós indicados já são a maioria: nada se perdeu
    .fix = ligue esses nós; eles escolhem um líder sozinhos
    .why = os nós indicados a `quorum recover` conseguem eleger um líder sozinhos, por isso a recuperação é desnecessária.
    .detail = os nós mantidos são a maioria dos votantes ({ $voters }): nada se perdeu

code-KEPT_NODE_IS_ANOTHER = o nó indicado não é o deste diretório
    .fix = escolha o sobrevivente com plantaod quorum show --against e execute o comando nele
    .why = o cluster é recuperado a partir de um único nó, e o comando precisa rodar no diretório dele. Se dois membros têm o mesmo nome, informe o número do nó.
    .detail = --keep informa { $kept }, mas deve informar só o nó deste diretório, { $node }

code-DIRECTORY_UNRECOVERABLE = o cluster não pode continuar a partir deste diretório
    .fix = veja o motivo com plantaod verify; use outro sobrevivente ou leia o que resta com plantaod extract
    .why = o log do Raft está danificado, o banco de dados foi perdido e não pode ser reconstruído pelo log, ou o log mostra que o nó não é membro.
    .detail = o cluster não pode continuar com este diretório: { $why }

code-MARKER_DAMAGED = um arquivo de controle do diretório de dados está danificado
    .fix = guarde o diretório em outro lugar e entre como nó novo
    .why = o arquivo `recovery` ou `superseded` está corrompido, ou foi gravado por outra versão do `plantaod`.
    .detail = { code-MARKER_DAMAGED }

code-MARKER_UNUSABLE = não é possível ler ou gravar um arquivo de controle do diretório de dados
    .fix = confira o dono, as permissões e o disco, e repita
    .why = o disco está cheio, com defeito ou só permite leitura, ou as permissões estão erradas.
    .note = { code-MARKER_UNUSABLE }
    .file = não foi possível ler ou gravar um arquivo de controle no diretório de dados

code-LEVEL_TOO_NEW = o programa deste servidor é antigo demais para os dados do cluster
    .fix = instale nele a versão que a mensagem indica, ou uma mais nova; se upgrade.level_max estiver definido, remova
    .why = a atualização foi concluída com `plantao upgrade finalize`, e depois alguém iniciou uma versão antiga, ou `upgrade.level_max` está abaixo do formato do cluster.
    .detail = { code-LEVEL_TOO_NEW }

code-NO_CONTEXT = nenhum cluster escolhido
    .fix = este computador não tem acesso: com o pendrive da AC e a chave de recuperação, execute plantao context setup ENDEREÇO; se já tem um certificado, use plantao context add
    .why = a CLI precisa dos endereços do cluster e de um certificado, e não os encontrou nas opções, nas variáveis de ambiente nem em um contexto salvo.

code-UNKNOWN_CONTEXT = este contexto não existe
    .fix = veja os que existem: plantao context list
    .why = um contexto é um conjunto salvo de endereços e credenciais. O arquivo de contextos deste usuário não tem nenhum com esse nome.

code-CONTEXT_FILE = o arquivo de contextos não serve
    .fix = corrija o arquivo; --config diz onde ele está
    .why = o arquivo não pode ser lido, não é um TOML válido, ou tem uma chave desconhecida ou um valor inválido.

code-BAD_CREDENTIALS = o certificado, a chave ou os certificados raiz não servem
    .fix = confira os três arquivos; se o certificado venceu, renove: plantao pki renew
    .why = um arquivo está ausente ou danificado, os arquivos não combinam entre si, ou outros usuários podem ler a chave.

code-NEEDS_CONFIRMATION = é preciso confirmar, e não há terminal para perguntar
    .fix = acrescente --yes
    .why = o comando pergunta antes de agir, mas está rodando em um script ou com a entrada redirecionada.

code-DECLINED = não confirmado; nada foi feito
    .fix = repita e responda s, ou acrescente --yes
    .why = o comando só continua se você responder sim à pergunta.

code-BAD_ID = isto não é um id
    .fix = informe um UUID, um rótulo como centro-prof-1 ou o começo de um id
    .why = o valor não tem nenhuma das formas que a CLI aceita como id. Ele pode estar errado ou curto demais.

code-AMBIGUOUS_ID = mais de um id começa assim
    .fix = informe mais letras ou dígitos
    .why = um id só pode ser abreviado enquanto corresponder a um único item.

code-NOT_FOUND = não encontrado
    .fix = confira o id; os comandos list mostram os que existem
    .why = o id ou nome foi digitado errado, ou é de outro tipo de item ou de outro cluster.

code-BAD_TIME = horário inválido ou ambíguo
    .fix = informe o ano com quatro dígitos: '24/11/2026 14:45', no fuso da unidade, ou 2026-11-24T14:45-03:00
    .why = o texto não está em um formato conhecido, ou pode indicar mais de um momento, como um ano de dois dígitos.

code-BAD_ZONE = fuso horário desconhecido
    .fix = informe um nome como America/Sao_Paulo
    .why = o nome não consta da base de fusos horários da IANA.

code-BAD_VALUE = este valor não serve
    .fix = veja a ajuda do comando: --help
    .why = a CLI confere os valores antes de enviá-los. A mensagem diz qual é a opção e o que há de errado.

code-REQUEST_OVER = o prazo deste pedido acabou
    .fix = veja se ele foi feito; se não, faça um pedido novo
    .why = depois do prazo, o cluster não distingue mais uma repetição de um pedido novo, e repetir poderia gravar duas vezes.

code-READ_FILE = não é possível ler o arquivo
    .fix = confira o caminho, o tamanho e as permissões
    .why = o arquivo não existe, é grande demais para este comando, ou seu usuário não pode lê-lo.

code-NO_CONNECTION = nenhum nó respondeu
    .fix = confira os endereços e a sua conexão: plantao context show
    .why = os nós estão parados, os endereços do contexto estão errados, ou um firewall ou uma queda do link impede a conexão.

code-CALL_DENIED = o cluster não permite isto a esta identidade
    .fix = use outra identidade, com --cert e --key, ou outro contexto: plantao context list; o operador não abre dados de pacientes, e plantao pki issue --help mostra os perfis que abrem
    .why = cada certificado tem um perfil, e o do seu não inclui esta ação ou esta unidade.

code-CALL_UNAVAILABLE = o cluster não pode fazer isto agora; nada foi feito
    .fix = veja a situação: plantao status; para consultar mesmo assim, acrescente --stale
    .why = o nó está temporariamente indisponível, em geral porque não há líder ou porque ele está iniciando ou sobrecarregado.

code-CALL_INVALID = o cluster não aceita este pedido
    .fix = corrija o valor que a mensagem indica
    .why = o nó encontrou um valor ausente ou inválido, por isso não adianta repetir o mesmo pedido.

code-BAD_ANSWER = a CLI não entendeu a resposta do nó
    .fix = use a mesma versão na CLI e nos nós: plantao version
    .why = a resposta veio sem um campo ou com um valor desconhecido, em geral porque as versões são diferentes.

code-OUTCOME_UNKNOWN = resultado desconhecido: pode ter sido feito
    .fix = repita com o mesmo --request-id e --not-after; depois do prazo, veja se foi feito
    .why = a CLI enviou o pedido, mas a resposta não chegou a tempo. A conexão ou o líder pode ter caído depois da gravação.

code-SLOT_CONFLICT = o agendamento foi salvo, mas outro ocupa o horário
    .fix = resolva o conflito: mude o horário de um dos dois ou cancele
    .why = dois agendamentos se sobrepõem, e o cluster registrou este como um conflito, para uma pessoa resolver.

code-UNEXPECTED_LEADER = outro nó lidera; nada foi feito
    .fix = veja quem lidera: plantao status
    .why = o líder atual não é o nó informado em `--expect-leader`.

code-NO_LEADER = nenhum nó lidera
    .fix = para consultar, acrescente --stale; ligue os nós parados e acompanhe: plantao status -W
    .why = há uma eleição em andamento, ou a maioria dos votantes está parada ou sem conexão.

code-DIGESTS_DIFFER = as cópias dos nós são diferentes no mesmo índice
    .fix = não desligue nada; guarde a saída de -o json e avise quem mantém o cluster
    .why = nós que aplicaram as mesmas alterações devem ter dados idênticos. Uma diferença indica corrupção ou um defeito do programa.

code-TRAIL_BROKEN = a trilha de auditoria está quebrada na entrada
    .fix = compare com os outros nós: --endpoint ENDEREÇO
    .why = cada entrada da trilha é encadeada à anterior por um hash. Uma entrada está ausente, danificada ou foi adulterada.

code-READ_BACK_DIFFERS = documentos lidos do cluster são diferentes dos arquivos
    .fix = veja o relatório: -o json
    .why = a conferência leu do cluster os documentos importados, e alguns faltam ou estão diferentes. Um arquivo ou registro pode ter mudado depois da importação.

code-CHANGES_COMPACTED = o cluster já não guarda essas mudanças
    .fix = liste os dados de novo e acompanhe a partir daí
    .why = os nós só guardam as mudanças recentes para o `watch`, e o ponto de partida pedido é mais antigo.

code-CA_REFUSES = a autoridade certificadora recusou
    .fix = confira o diretório e os valores: plantao pki list
    .why = os arquivos da AC estão ausentes ou danificados, a chave de recuperação não os abre, ou um valor pedido não é permitido. A mensagem diz qual é o caso.

code-UNKNOWN_CODE = este código ou alerta não existe
    .fix = informe um código como PLT-1204 ou um alerta como PlantaoNoLeader
    .why = o código ou nome foi digitado errado, ou vem de uma versão mais nova que esta CLI.

code-OUTPUT_CLOSED = não é possível escrever a saída
    .fix = confira o disco e o destino
    .why = a saída padrão vai para um disco cheio ou para um programa que já terminou.

code-COMMAND_FAILED = o comando falhou
    .fix = veja o motivo acima, corrija e repita
    .why = uma etapa falhou com um erro que não tem código próprio. A mensagem traz esse erro.

code-INTERRUPTED = interrompido
    .fix = o que já foi confirmado continua valendo; confira antes de repetir
    .why = um Ctrl-C ou um sinal parou o comando antes do fim.

code-USAGE = o comando não foi entendido
    .fix = veja a ajuda do comando: --help
    .why = um comando ou uma opção não existe, falta um argumento obrigatório ou um valor está no formato errado.

code-WRITE_FILE = não é possível gravar o arquivo
    .fix = confira o destino e o disco; --force substitui um arquivo que já existe
    .why = o arquivo já existe, o diretório não existe ou não permite gravação, ou o disco está cheio.

code-NOT_SAFE_YET = a imagem foi enviada, mas ainda não está em dois locais
    .fix = repita o comando: ele continua de onde parou; plantao status mostra qual local falta
    .why = o cluster só confirma uma imagem quando ela está em dois locais. O segundo local está fora do ar, ou o link dele está lento.

code-IMAGE_DAMAGED = uma imagem, ou uma cópia dela, está danificada
    .fix = leia em outro nó, com --endpoint; o cluster busca uma cópia boa sozinho: plantao image verify
    .why = o conteúdo não confere com o hash registrado no envio, ou um nó não conseguiu provar que tem uma cópia íntegra.

code-BENCHMARK_REFUSED = isto grava pacientes fictícios que ninguém pode apagar, então só roda em um cluster de teste
    .fix = use o cluster de demonstração: plantaod demo; em outro cluster só com dados fictícios, ponha chunks.simulated_media = true em cada nó e reinicie
    .why = o teste de carga misturaria pacientes fictícios com os reais. Ele só roda se todos os nós responderem e tiverem `chunks.simulated_media` ativado.

code-NEEDS_REASON = falta o motivo
    .fix = informe o motivo, sem nome de pessoa: --reason TEXTO
    .why = o cluster registra esta ação com o motivo, para que outros operadores a entendam depois.

code-OWN_CERTIFICATE_EXPIRED = seu certificado venceu
    .fix = se o relógio deste computador está certo, peça outro; o operador vê os vencidos com: plantao pki list --due
    .why = ninguém renovou o certificado antes do vencimento, ou o relógio deste computador está adiantado.

code-OWN_CERTIFICATE_REVOKED = seu certificado foi revogado
    .fix = peça outro ao operador, ou escolha outro contexto: plantao context list
    .why = um operador o revogou, por exemplo porque ele foi substituído ou a chave vazou. A revogação é definitiva.

code-NODE_EXPIRED = os certificados dos nós venceram
    .fix = se o relógio deste computador está certo, emita um novo para cada nó, no computador que tem a CA: plantao pki issue --help
    .why = os certificados dos nós não foram renovados a tempo, ou o relógio deste computador está adiantado.

code-CLOCKS_DISAGREE = o relógio deste computador ou o dos nós está errado
    .fix = compare a data aqui e em um nó: timedatectl
    .why = um dos lados considera um certificado fora da validade, o que acontece quando os relógios não batem.

code-CERTIFICATE_OF_OTHER_CLUSTER = o certificado e os nós são de clusters diferentes
    .fix = confira os endereços e o certificado: plantao context show; depois de uma troca da raiz, copie o novo ca.crt; depois de uma restauração, emita outro certificado: plantao pki issue
    .why = a CLI e os nós confiam em autoridades certificadoras diferentes. Os endereços levam a outro cluster, ou a AC foi trocada.

code-OTHER_HISTORY = este local contém outra linha do tempo deste cluster
    .fix = use um disco vazio; ou, se a clínica trabalha neste cluster e não no outro, repita com --take-over, que não apaga nada; para trazer o trabalho que só existe nessa cópia, use plantaod extract --from DIR --out PASTA, e depois plantao import PASTA
    .why = cada restauração inicia uma nova linha do tempo. Este backup foi gravado em outra, e pode ter trabalho que falta no cluster atual.

code-COPY_NEWER_THAN_NODE = a cópia está à frente do nó: ele ou o backup dele voltou a um estado anterior
    .fix = guarde esta cópia como está, pois ela pode ter dados que o cluster perdeu, e use um disco vazio
    .why = a cópia tem arquivos mais novos que o backup do próprio nó, como acontece quando um servidor é restaurado de um snapshot de disco.

code-NO_REPLAY = não foi possível executar o plantaod, que reconstrói os dados
    .fix = instale o pacote plantaod neste computador, ou confira a cópia no computador de uma unidade
    .why = a CLI usa o `plantaod` para testar a restauração do backup. Ele não está instalado aqui, ou não respondeu.

code-NOT_BACK = a manutenção terminou, mas o nó não voltou a funcionar
    .fix = veja o que falta: plantao status; ou repita o comando, que só volta a esperar
    .why = dentro do prazo de `--wait`, o nó não respondeu, não ficou em dia ou não voltou a contar como reserva, ou o sistema web dele não iniciou. O cluster volta a avisar da ausência dele.

code-MEMBERS_UNDER_WAY = a mudança de membros foi aceita e continua em andamento
    .fix = acompanhe os passos: plantao member diff; ou repita o comando, que só volta a esperar
    .why = o comando parou de esperar, mas o cluster continua a mudança. Um nó novo pode demorar para copiar os dados.

code-OTHER_NAME = este não é o nome do nó
    .fix = confira qual é o nó e informe o nome dele em --confirm: plantao member list
    .why = o comando pede o nome do nó para evitar que você remova ou substitua o nó errado.

code-OTHER_CLUSTER_NAME = este não é o nome do cluster
    .fix = confira qual é o cluster e informe o nome dele em --confirm: plantao status
    .why = o comando pede o nome do cluster para evitar que você o execute no cluster errado.

code-RECOVERY_UNDER_WAY = a recuperação foi aceita, e o nó ainda não voltou
    .fix = acompanhe: plantao status --stale; se ele não voltar, o log dele diz por quê
    .why = o nó reinicia para recuperar o quórum, e não voltou a responder dentro do prazo.

code-INVITATION_OVER = o convite venceu
    .fix = repita o comando para criar outro
    .why = nenhum servidor novo executou `plantaod join` e teve o código confirmado dentro do prazo.

code-NEEDS_TERMINAL = isto precisa de um terminal
    .fix = sem terminal, ou para um programa: plantao status -W ou plantao status -o json
    .why = o comando mostra uma tela interativa, mas a saída vai para um arquivo ou pipe.

code-PATIENT_HELD = paciente retido, com tudo o que é dele: o Plantão já tem alguém com este número ou CPF, e não dá para saber se é a mesma pessoa
    .fix = decida com --same-person ou --other-person; se os números são de outro programa, dê um nome a ele com --source
    .why = dois programas podem ter um paciente 1042, e uma criança pode estar cadastrada com o CPF da mãe. A importação só junta dois cadastros quando os dados mostram que são a mesma pessoa.
    .page-fix = diga se é a mesma pessoa ou outra; se os números são de outro programa, informe o nome dele como origem

code-OF_HELD_PATIENT = retido: o paciente não foi importado, ou pode ser outra pessoa
    .fix = resolva primeiro a linha do paciente e importe de novo
    .why = um item só é importado quando há certeza de quem é o paciente, para não entrar no prontuário errado.

code-PATIENT_NOT_LISTED = retido: os arquivos não têm o cadastro deste paciente, e só o número não diz quem ele é
    .fix = importe junto com o cadastro de pacientes, ou corrija a linha dele
    .why = programas diferentes podem usar o mesmo número para pessoas diferentes, por isso a importação também precisa do cadastro do paciente.

code-CONTENT_DIFFERS = o Plantão já tem este item com outros dados; nada foi substituído
    .fix = se o arquivo está certo, importe com --update
    .why = o item mudou desde a importação anterior, e a importação só substitui dados quando você pede.
    .page-fix = se a planilha está certa, importe de novo atualizando o que já existe, ou corrija o item à mão

code-CONSENT_REFUSED = isto é uma recusa, uma diretiva ou um consentimento com restrições: nenhum consentimento foi registrado
    .fix = registre à mão o que ele permite; se ele cancela um consentimento que está no Plantão: plantao consent revoke
    .why = importar isto como um consentimento comum poderia autorizar algo que o paciente recusou.
    .page-fix = registre na ficha do paciente o que o termo permite, e revogue o consentimento que o termo cancela
    .detail = isto é uma recusa, uma diretiva ou um consentimento com exceções: nenhum consentimento foi registrado

code-ENTERED_IN_ERROR = a origem diz que isto foi registrado por engano: não foi importado
    .fix = se uma importação anterior trouxe este item, importe com --update para retirá-lo
    .why = alguém invalidou o item no outro sistema, por isso ele não deve entrar no prontuário.
    .page-fix = se uma importação anterior trouxe este item, retire-o do prontuário

code-COPY_UNUSABLE = não foi possível usar o disco ou o bucket
    .fix = corrija a causa e repita o comando; o que já foi copiado é aproveitado
    .why = o disco está cheio, desconectado ou é inadequado, ou o bucket está inacessível, recusa as credenciais ou não tem object lock. A mensagem traz o motivo.

code-COPY_DAMAGED = um arquivo do backup está ausente ou danificado
    .fix = copie de novo, de outro nó: plantao backup attach DIR --verify --node NOME
    .why = um arquivo listado no backup não existe ou não confere com o hash. O disco pode estar falhando, ou alguém alterou o arquivo.

code-COPY_OF_OTHER_CLUSTER = este local contém o backup de outro cluster
    .fix = use um diretório para cada cluster
    .why = um diretório de backup pertence a um só cluster, e a CLI nunca sobrescreve o backup de outro.

code-COPY_EMPTY = este local não contém um backup completo
    .fix = confira o caminho e se o disco está montado; para criar uma cópia nova ali: plantao backup attach DIR
    .why = o caminho está errado, o disco não está montado, ou o primeiro backup nele não chegou ao fim.

code-COPY_IN_USE = a cópia ainda está sendo gravada
    .fix = não desconecte o disco; aguarde o fim de plantao backup attach
    .why = outro comando de backup está usando esta cópia, talvez um que começou automaticamente.

code-NO_ARCHIVE = nenhum nó tem um backup em dia
    .fix = veja o motivo: plantao backup status
    .why = a cópia é feita a partir do backup local de um nó. Em todos os nós que respondem, ele está desativado, pausado ou atrasado.

code-COPY_NOT_KEPT = o disco não guardou o que o backup gravou
    .fix = faça o backup em outro disco, e guarde este como está
    .why = o backup relê do disco tudo o que gravou, e um arquivo voltou diferente. O disco está falhando, ou é falsificado e menor do que diz.

code-TRIAL_FAILED = a restauração de teste não trouxe os dados de volta desta cópia
    .fix = repita com plantao backup attach DIR --verify; se falhar de novo, use um disco novo e outro nó (--node NOME)
    .why = a cada quatro semanas, um backup restaura do disco em teste e compara o resultado com o cluster. Nada foi apagado do disco.

code-CLUSTER_UNHEALTHY = não é possível trocar certificados enquanto o cluster está com problemas
    .fix = espere todos os nós responderem e haver um líder: plantao status; ainda há tempo
    .why = um nó não responde ou está sem líder. Nessa situação, uma falha na troca poderia deixar o cluster sem maioria.

code-NOT_ALL_NODES = nem todos os nós aceitaram a mudança de certificados
    .fix = corrija o que o nó diz e repita o comando: o que já foi feito não muda
    .why = um nó estava inacessível ou recusou os novos arquivos. A mensagem mostra o primeiro deles e o motivo.

code-CA_ROTATION_NOT_READY = a troca da raiz ainda não chegou a este passo
    .fix = siga a ordem start, switch, finish; cada passo pode ser repetido
    .why = um passo anterior está incompleto. Sem ele, nós ou clientes passariam a recusar os certificados uns dos outros.

code-BACKUP_DISK_NOT_MOUNTED = o disco de backup não está montado, e nada foi gravado
    .fix = conecte e monte o disco, confira o caminho e repita; para gravar em uma pasta comum deste computador, acrescente --folder
    .why = o caminho é um ponto de montagem sem disco, e o backup iria parar no disco deste próprio computador.

code-IMAGE_CUT_SHORT = a imagem está incompleta: falta o fim do arquivo
    .fix = copie ou exporte o arquivo de novo e espere a cópia terminar
    .why = a cópia ou exportação que gerou o arquivo foi interrompida, ou ainda não terminou.

code-SEVERAL_PATIENTS = os arquivos DICOM da pasta são de mais de um paciente; nada foi guardado
    .fix = informe só a subpasta deste paciente, ou deixe a importação separar os exames: plantao import PASTA
    .why = o comando guarda a pasta inteira em um só prontuário, e o exame de outra pessoa iria junto.

code-OTHER_PATIENT = o cabeçalho DICOM indica outra pessoa; nada foi guardado
    .fix = confira o paciente; se o exame é mesmo dele, guarde-o com plantao image put --ignore-dicom-patient
    .why = o Plantão compara o paciente do arquivo DICOM com o paciente escolhido, para que nenhum exame entre no prontuário errado.
    .advice = confira o paciente ou corrija o cabeçalho

code-NOT_AN_IMAGE = o arquivo não é JPEG, PNG, WebP, HEIC, TIFF, BMP nem DICOM
    .fix = converta a imagem em JPEG ou PNG; para guardar um documento: plantao file put
    .why = a CLI identifica o formato pelos primeiros bytes do arquivo, e não pela extensão.

code-UNKNOWN_AUTHOR = o cluster não conhece ninguém com este nome
    .fix = informe o login ou UNIDADE/PERFIL/NOME, como na coluna AUTOR de plantao agenda history; veja também plantao person list
    .why = o nome não corresponde ao login de nenhuma pessoa nem a um certificado.

code-MERGED_INTO_MISSING = a linha diz que este cadastro foi unificado com outro, que não foi importado com ele
    .fix = exporte também o outro paciente e unifique os dois: plantao patient merge
    .why = a importação só consegue unificar dois cadastros quando recebe os dois.
    .page-fix = importe também o outro paciente e unifique os dois cadastros

code-KEPT_APART = a linha diz que dois cadastros são a mesma pessoa; o Plantão já tinha os dois, separados, e os manteve assim
    .fix = se são a mesma pessoa, unifique-os: plantao patient merge
    .why = a equipe pode tê-los deixado separados de propósito, por isso a importação deixa a decisão para uma pessoa.
    .page-fix = se são a mesma pessoa, unifique os dois cadastros

code-NO_OUTBOX = este diretório não tem pedidos de uma caixa de saída
    .fix = se este é o diretório de dados do nó, a pasta outbox ou o espelho, e o disco está montado, não há o que resgatar
    .why = não há arquivos `*.request` no diretório nem na pasta `outbox` dele. Se o caminho está certo, o nó não tinha nada a enviar.

code-UNIT_ABSENT = uma unidade que receberia a nova chave raiz não responde; nada mudou
    .fix = se ela foi roubada ou perdida: plantao member remove NOME --now --reason furto; se você sabe que está em segurança, repita com --absent NOME
    .why = toda unidade que é membro recebe a nova chave raiz. Se o servidor que não responde foi furtado, o ladrão também poderia recebê-la.

code-ROTATION_CANCELLED = a troca de chaves foi cancelada; a chave de recuperação antiga continua valendo
    .fix = veja quem cancelou: plantao audit list --module keys; destrua a chave de recuperação nova e comece de novo: plantao keys rotate
    .why = alguém cancelou a troca enquanto este comando a aguardava.

code-NO_ROTATION = não há troca de chaves para cancelar
    .fix = veja plantao keys status; uma troca que já entrou em vigor não pode ser desfeita
    .why = nenhuma troca foi iniciada, ou a última já foi cancelada ou entrou em vigor.

code-OTHER_ROTATION = há uma troca de chaves em andamento, e a nova chave de recuperação dela não está neste arquivo
    .fix = informe o arquivo da primeira execução; se ninguém tem essa chave, cancele já: plantao keys cancel
    .why = a nova chave de recuperação é gerada uma só vez, no início da troca. Sem ela, ninguém conseguiria restaurar os backups feitos depois.

code-HANDOVER_WAITS = nenhum gestor confirmou a entrega das senhas ainda
    .fix = peça a um gestor que confirme na página Proteção e repita o comando; o pedido vale por um dia
    .why = as senhas de backup de um computador abrem todos os arquivos dele, por isso um gestor precisa aprovar a entrega. O comando parou de esperar.

code-HANDOVER_ENDED = a entrega das senhas foi recusada ou encerrada
    .fix = fale com o gestor antes de pedir de novo; veja quem a encerrou: plantao audit list --module backups
    .why = um gestor recusou, outro operador pediu as mesmas senhas, ou passou um dia.

code-NO_WEB_APP = não há sistema web para receber os backups nesta unidade ou neste nó
    .fix = inicie o plantao-web nesse nó, ou escolha com --via um nó em que ele esteja rodando
    .why = o restic envia os backups ao sistema web, que registra o próprio endereço alguns segundos depois de iniciar.

code-NO_REPAIR_NEEDED = os backups deste computador não precisam de reparo
    .fix = veja a situação dele: plantao computer list
    .why = o cluster não registra nenhum arquivo perdido neste repositório. O reparo permite que o restic apague arquivos, por isso a CLI não o inicia sem necessidade.

code-NOTHING_DELETED = nenhum arquivo apagado foi encontrado, e nada voltou
    .fix = confira o computador e --since; plantao computer list -o wide mostra quanto foi apagado nos últimos 30 dias
    .why = nada foi apagado no período escolhido, ou a exclusão foi há mais de 30 dias.

code-NO_BACKUP = este computador não tem backup para restaurar
    .fix = confira o nome com plantao computer list; se os snapshots foram apagados, use plantao computer undelete
    .why = o repositório dele não tem snapshots: nenhum backup chegou ao fim, ou eles foram apagados.

code-LINE_TOO_LONG = a linha é longa demais
    .fix = salve cada imagem ou arquivo embutido como um arquivo à parte; em FHIR, escreva um recurso por linha
    .why = uma linha pode ter até 1 MiB. Acima disso, em geral há um arquivo embutido ou faltam quebras de linha.
    .detail = a linha tem mais de { $line_bytes_max } bytes

code-NOT_UTF8 = a linha tem um caractere que não está em UTF-8
    .fix = exporte ou salve o arquivo de novo, em UTF-8
    .why = o arquivo foi salvo em outra codificação, ou está danificado neste ponto.
    .detail = a linha não está em UTF-8 a partir do byte { TIME($at) }

code-FILE_TRUNCATED = o arquivo termina no meio desta linha
    .fix = copie ou exporte o arquivo de novo: falta o fim
    .why = a exportação ou a cópia foi interrompida, ou ainda não tinha terminado.

code-NOT_JSON = a linha não é um JSON válido
    .fix = exporte o arquivo de novo, ou corrija este ponto
    .why = a linha tem um erro de sintaxe, como aspas ou chaves que não fecham.
    .detail = a linha não é JSON: o erro está na coluna { $column }

code-NOT_FHIR = a linha não é um recurso FHIR: falta resourceType
    .fix = exporte os dados como recursos FHIR R4
    .why = a importação precisa de `resourceType` para saber se a linha é um paciente, um agendamento ou um registro.

code-NOT_A_RECORD = um recurso deste tipo não é um registro de paciente
    .fix = tire-o do arquivo; se for importante, registre à mão
    .why = o Plantão só importa os tipos de recurso FHIR que cabem na agenda, nos cadastros ou no prontuário.

code-BAD_SHAPE = o recurso não segue o FHIR R4
    .fix = peça ao fornecedor do programa que confira este ponto da exportação
    .why = um campo tem o tipo ou a estrutura errada. A exportação pode estar em outra versão do FHIR.
    .detail = o recurso não segue o FHIR R4 na coluna { $column }

code-REQUIRED_VALUE_MISSING = falta um dado obrigatório
    .fix = preencha e importe de novo
    .why = o campo está vazio, ou a importação não reconheceu a coluna dele. O relatório diz qual é o campo.
    .detail = falta { $field }

code-BAD_RESOURCE_ID = o código não serve: ele deve ter de 1 a 64 letras, algarismos, hifens e pontos
    .fix = corrija o código
    .why = a importação usa o código para reconhecer o item na próxima vez, e só aceita códigos válidos no padrão FHIR.
    .detail = o id deve ter de 1 a 64 letras, algarismos, hifens e pontos

code-ID_SEEN_BEFORE = este código já apareceu antes
    .fix = deixe só uma das duas linhas, ou corrija o código; valeu a primeira
    .why = duas linhas da exportação têm o mesmo código, e cada código precisa identificar um único item.
    .detail = este id já apareceu na linha { TIME($first) }

code-CONTROL_CHARACTER = há um caractere invisível ou de controle
    .fix = apague o valor e digite-o de novo
    .why = esses caracteres podem fazer um texto parecer diferente do que está gravado. Eles costumam vir de copiar e colar.
    .detail = { $field } tem um caractere invisível ou de controle

code-BAD_DATE_TIME = a data ou a hora não é válida
    .fix = escreva como 24/11/2026 14:45, com um ano de 1900 em diante
    .why = o valor está em um formato desconhecido, ou indica um dia ou horário que não existe.
    .detail = { $field } não é uma data entre os anos 1900 e 9999

code-UNKNOWN_REFERENCE = a linha cita algo que não está nestes arquivos nem no Plantão
    .fix = importe junto o arquivo em que isso está, ou corrija a referência
    .why = a exportação está incompleta, ou o código do paciente, do profissional, da sala ou de outro item está errado.
    .detail = { $field } aponta para algo que não está nestes arquivos nem no Plantão

code-UNKNOWN_STATUS = a situação não foi reconhecida
    .fix = diga o que ela significa em situacoes, no arquivo de --columns, ou escreva agendado, confirmado, chegou, atendido, cancelado ou faltou
    .why = cada programa dá nomes próprios às situações. A importação não tenta adivinhar, porque poderia agendar uma consulta cancelada.
    .page-fix = escolha o que essa situação vira
    .detail = itens nesta situação não são importados

code-DOCUMENT_TOO_LARGE = o documento é grande demais
    .fix = divida o texto, ou mande o anexo como um arquivo à parte
    .why = um registro pode ter 48 KiB, e um agendamento, 16 KiB. O que for maior precisa ser guardado como arquivo.
    .detail = o documento tem { $bytes } bytes; o máximo é { $max }

code-CONSENT_UNCLEAR = não deu para entender a finalidade deste consentimento: nenhum consentimento foi registrado
    .fix = leia o termo e registre à mão o que ele permite: plantao consent grant
    .why = a importação não tenta adivinhar a finalidade, porque poderia registrar mais do que o paciente autorizou.
    .page-fix = leia o termo e registre na ficha do paciente o que ele permite

code-BAD_CPF = o CPF não é válido e ficou de fora
    .fix = corrija na origem e importe com --update, ou corrija o cadastro no Plantão
    .why = o número não tem 11 dígitos, ou os dígitos verificadores não conferem.
    .page-fix = corrija na planilha antes de importar, ou depois, no cadastro do paciente

code-BAD_PHONE = o telefone não é válido e ficou de fora
    .fix = escreva o DDD e o número, e importe com --update
    .why = o valor tem dígitos a menos ou a mais, ou não é um número.
    .page-fix = escreva o DDD e o número na planilha antes de importar, ou depois, no cadastro do paciente

code-BAD_BIRTH_DATE = a data de nascimento está incompleta ou errada e ficou de fora
    .fix = escreva como 25/01/1981 e importe com --update
    .why = falta o dia, o mês ou o ano, ou a data é impossível.
    .page-fix = escreva como 25/01/1981 na planilha antes de importar, ou depois, no cadastro do paciente

code-BAD_EMAIL = o e-mail não é válido e ficou de fora
    .fix = corrija e importe com --update
    .why = o valor não tem a forma nome@domínio.
    .page-fix = corrija na planilha antes de importar, ou depois, no cadastro do paciente

code-SHARED_CPF = mais de um paciente tem este CPF, então ele não identifica ninguém e ficou de fora
    .fix = deixe o CPF só no cadastro do titular e importe com --update
    .why = é comum cadastrar uma criança com o CPF do responsável. Identificar os pacientes por esse CPF misturaria os prontuários.
    .page-fix = deixe o CPF só no cadastro do titular

code-BAD_DATE = a data não é válida, e o item entrou sem ela
    .fix = escreva como 24/11/2026 e importe com --update
    .why = o valor está em um formato desconhecido, ou indica um dia que não existe. Neste tipo de item, a data não é obrigatória.
    .page-fix = escreva como 24/11/2026 na planilha antes de importar

code-NO_CAMERA_DATE = a imagem não traz a data da câmera, então ficou com a data do arquivo
    .fix = para dar outra data a ela, liste-a em uma planilha de arquivos
    .why = aplicativos de mensagem e editores costumam apagar a data da captura. A data do arquivo pode ser posterior à da foto.

code-MIXED_DATES = a coluna mistura datas com o dia primeiro e datas com o mês primeiro
    .fix = escreva todas com o dia primeiro, como 24/11/2026
    .why = com as duas ordens na mesma coluna, 03/04 pode ser 3 de abril ou 4 de março.

code-OPEN_QUOTE = as aspas abrem aqui e não fecham
    .fix = feche ou apague as aspas, ou salve a planilha de novo no Excel ou no LibreOffice
    .why = no CSV, as aspas iniciam um valor que vai até as próximas aspas, e a importação não consegue saber onde a linha termina.

code-EXTRA_VALUES = a linha tem mais valores do que a planilha tem colunas, ou a planilha tem colunas demais
    .fix = ponha entre aspas o valor que contém vírgula ou ponto e vírgula, e apague as colunas depois da 1.024ª
    .why = em geral um valor tem vírgula ou ponto e vírgula sem aspas, o que desloca os valores seguintes para as colunas erradas. Uma evolução que parece continuar na coluna seguinte conta como um valor desses.

code-UNKNOWN_TABLE = pelas colunas, não dá para saber se a planilha é de pacientes, agenda, prontuários ou arquivos
    .fix = use títulos como Nome, Data e Hora, ou diga o que é cada coluna com --columns
    .why = a importação reconhece a planilha pelos títulos das colunas, e eles estão ausentes ou são desconhecidos.
    .page-fix = use títulos como Nome, Data e Hora, ou escolha o tipo da planilha e o que é cada coluna

code-CELL_ERROR = a célula tem um erro, ou uma fórmula sem resultado
    .fix = abra a planilha, corrija a célula e salve de novo
    .why = a importação lê os valores salvos na planilha e não calcula fórmulas.

code-MONTH_FIRST = a coluna tem datas com o mês antes do dia
    .fix = escreva as datas com o dia primeiro, ou ponha datas = "mes" no arquivo de --columns
    .why = a importação espera o dia primeiro, e o arquivo parece usar a ordem americana.
    .page-fix = escreva as datas com o dia primeiro, como 24/11/2026

code-HIDDEN_SHEET = a aba está oculta
    .fix = reexiba a aba para importá-la, ou exclua-a
    .why = uma aba oculta pode ter rascunhos ou dados antigos, por isso a importação não a lê.

code-SECOND_HEADER = aqui começa uma segunda tabela, com outras colunas
    .fix = ponha cada tabela em um arquivo ou em uma aba própria
    .why = a importação usa uma linha de títulos por aba, e leria a segunda tabela com os títulos errados.

code-FILE_UNREADABLE = não foi possível ler o arquivo
    .fix = confira se ele existe e se você tem permissão para lê-lo
    .why = o arquivo foi movido, seu usuário não pode lê-lo ou o disco falhou.

code-FILE_EMPTY = o arquivo está vazio; a exportação pode ter falhado
    .fix = exporte de novo, ou tire o arquivo da pasta
    .why = o outro sistema criou o arquivo, mas não gravou nada, ou ainda não terminou.

code-UNKNOWN_FORMAT = o formato do arquivo não foi reconhecido
    .fix = exporte os dados em CSV, XLSX ou FHIR, ou tire o arquivo da pasta
    .why = o conteúdo não corresponde a nenhum formato de planilha, calendário, FHIR, imagem ou documento que a importação lê.
    .detail = o formato do arquivo é desconhecido

code-DATABASE_DUMP = o arquivo é um banco de dados ou o backup de um
    .fix = exporte as tabelas em CSV
    .why = a importação lê tabelas exportadas e não abre o banco de dados de outro programa.

code-IMAGE_FORMAT = este formato de imagem não é aceito
    .fix = converta para JPEG ou PNG
    .why = o Plantão só guarda imagens em JPEG, PNG, WebP, HEIC, TIFF, BMP ou DICOM.

code-FILE_DAMAGED = o arquivo está danificado ou incompleto
    .fix = copie ou exporte de novo
    .why = a importação reconheceu o formato, mas não conseguiu ler o conteúdo, em geral porque a cópia ou o download foi interrompido.

code-FILE_HAS_PASSWORD = o arquivo está protegido por senha
    .fix = salve uma cópia sem a senha
    .why = a importação não abre planilhas nem arquivos ZIP criptografados.

code-TOO_LARGE = o arquivo tem itens demais, ou fica grande demais quando é descompactado
    .fix = divida-o: uma imagem pode ter 2 GiB, um ZIP 65.535 itens, um XLS 64 MiB e um caminho 32 pastas
    .why = esses limites impedem que um único arquivo esgote a memória ou o disco.

code-PATH_LEAVES_FOLDER = o caminho aponta para fora da pasta ou do ZIP
    .fix = ponha o arquivo dentro da pasta e escreva o caminho a partir dela
    .why = a importação só lê dentro da pasta ou do ZIP escolhido, para que uma exportação não puxe outros arquivos do computador.

code-NOT_A_PLAIN_FILE = o arquivo citado não existe ou não pode ser lido
    .fix = copie o arquivo para o lugar que a linha indica e importe de novo
    .why = a linha cita um anexo que não foi exportado junto com a planilha, ou que mudou de lugar ou de nome.
    .detail = o arquivo não existe, não é um arquivo comum ou não pode ser lido

code-OTHER_FILE = o arquivo não tem o tamanho ou o SHA-256 que a linha informa
    .fix = copie o arquivo de novo: ele não é o que a linha descreve
    .why = o arquivo foi alterado, trocado ou copiado pela metade depois que a planilha foi gerada.

code-FILE_CHANGED_WHILE_READ = o arquivo mudou enquanto era lido
    .fix = espere a exportação terminar e importe de novo
    .why = outro programa ainda estava gravando o arquivo, e a importação poderia ler dados incompletos.

code-NO_CLINICAL_DATA = o arquivo não tem dados de pacientes
    .fix = não é preciso fazer nada
    .why = as exportações costumam incluir outros arquivos, como um LEIAME, um visualizador de DICOM ou arquivos do sistema. A importação os ignora.

code-SECOND_VIEW = o arquivo repete dados de outros arquivos, ou lista dados que devem ficar de fora
    .fix = não é preciso fazer nada
    .why = algumas exportações trazem os mesmos dados em dois formatos, ou uma lista de itens retirados. Importar este arquivo os duplicaria ou os traria de volta.

code-FILE_WITHOUT_PATIENT = nem a pasta, nem o nome do arquivo, nem uma planilha diz de qual paciente ele é
    .fix = ponha-o em uma pasta com o número, o CPF ou o nome do paciente, ou liste-o em uma planilha de arquivos
    .why = cada arquivo importado vai para o prontuário de um paciente, e a importação não tenta adivinhar qual.

code-SPREADSHEET_FORMAT = a planilha é um arquivo XLSB ou XML, um HTML sem tabela, ou um XLS ou ODS danificado
    .fix = abra-a no Excel ou no LibreOffice e salve como XLSX ou CSV
    .why = a importação não lê este tipo de planilha. Alguns programas exportam esses arquivos com a extensão .xls.

code-ARCHIVE_FORMAT = este formato de arquivo compactado não é aceito
    .fix = descompacte-o e importe a pasta
    .why = a importação descompacta arquivos ZIP, mas não formatos como RAR ou 7z.

code-AMBIGUOUS_PATIENT = retido: pode ser mais de um paciente, ou só o nome diz quem ele é
    .fix = acrescente o número, o CPF ou a data de nascimento do paciente, ou importe junto com o cadastro de pacientes
    .why = pessoas diferentes podem ter o mesmo nome, e o item poderia entrar no prontuário errado.

code-HELD_BACK = retido: o nome, a data de nascimento, o CPF ou o telefone não é o do paciente que o número, o nome ou a pasta indica
    .fix = corrija a linha, passe o arquivo para a pasta do paciente certo, ou diga se é a mesma pessoa
    .why = os dados do item contradizem o cadastro, então ele pode ser de outra pessoa.

code-UNIT_NOT_NAMED = nada diz de qual unidade isto é
    .fix = informe a unidade com --unit
    .why = o item precisa pertencer a uma unidade, e nem o arquivo nem as opções da importação indicam qual.
    .page-fix = escolha a unidade

code-BOOKING_OVERLAP = o agendamento se sobrepõe a outro da mesma origem
    .fix = corrija o horário, ou importe como encaixe com --encaixe
    .why = o outro sistema permitiu dois agendamentos no mesmo horário. O Plantão só aceita isso como encaixe.
    .page-fix = corrija o horário, ou importe as sobreposições como encaixe

code-CHANGED_BY_STAFF = isto foi alterado no Plantão, e a origem tem outra versão; ficou a do Plantão
    .fix = compare as duas versões e corrija à mão a que estiver errada
    .why = a importação não sobrescreve o que a equipe alterou no Plantão.

code-CONSENT_STAYS_VALID = na origem este consentimento foi revogado ou restringido, mas no Plantão ele continua valendo
    .fix = revogue-o com plantao consent revoke; --update também revoga, a não ser que a recusa não tenha data
    .why = a escolha do paciente mudou no outro sistema, e a importação só revoga um consentimento quando você pede para aplicar as correções.
    .page-fix = revogue o consentimento na ficha do paciente

code-IMAGES_REFUSED = o paciente tem um consentimento recusado, revogado, restrito ou duvidoso, e nenhum que cubra esta imagem
    .fix = deixe a imagem de fora, ou colha um novo consentimento para imagens clínicas e importe de novo
    .why = o paciente pode ter se oposto a imagens clínicas, por isso a importação não guarda nenhuma sem um consentimento válido.

code-MAY_NOT_WRITE = seu perfil não pode gravar isto nesta unidade
    .fix = peça a quem tem o direito; só um profissional de saúde ou o perfil integration importa prontuários: plantao pki issue --name importacao --role integration --out . && plantao --cert importacao.crt --key importacao.key import …
    .why = a importação tem apenas as permissões da pessoa ou do certificado que a executa.
    .page-fix = peça a quem tem o direito; só um profissional de saúde importa prontuários

code-UNKNOWN_UNIT_NAME = o Plantão não tem uma unidade com este nome
    .fix = corrija o nome, cadastre a unidade ou indique a unidade certa com --unit
    .why = o arquivo escreve o nome da unidade de outro jeito, ou ela ainda não foi cadastrada.
    .page-fix = corrija o nome na planilha, ou escolha a unidade

code-OTHER_UNIT = o Plantão não tem uma unidade com este nome; a linha foi para a unidade escolhida
    .fix = se ela é de outra unidade, desfaça a importação, corrija o nome e importe de novo
    .why = o nome na linha não corresponde a nenhuma unidade cadastrada, e a importação usou a unidade escolhida nas opções.

code-MAY_NOT_REGISTER_PLACES = o Plantão não tem este profissional ou esta sala, e você não pode cadastrá-los
    .fix = peça ao gestor que faça o cadastro ou que importe a agenda
    .why = a importação só cadastra os profissionais e as salas que faltam se o seu perfil tiver essa permissão.

code-ID_OF_OTHER_PATIENT = o Plantão já usa este id para outro paciente; o item entrou com um id próprio
    .fix = dê um nome a cada programa de origem; se o item anterior está no prontuário errado, retire-o
    .why = dois programas usam os mesmos códigos, ou o outro sistema passou o item para outro paciente.

code-CONSENT_WITHDRAWN = na origem este consentimento foi revogado; nada foi concedido
    .fix = se o paciente autorizar de novo, registre um novo consentimento
    .why = o consentimento já estava revogado quando foi exportado, por isso não autoriza nada.

code-CONSENT_STAYS_REVOKED = na origem este consentimento vale, mas no Plantão ele foi revogado, e uma importação nunca desfaz uma revogação
    .fix = pergunte ao paciente e, se ele autorizar, registre um novo consentimento
    .why = provavelmente a revogação não foi registrada no outro sistema. Só o paciente pode autorizar de novo.

code-BAD_LENGTH = o agendamento não termina depois do início, ou dura mais de 24 horas
    .fix = corrija o início ou o término
    .why = provavelmente o início e o término estão trocados, ou uma data ou a duração está errada.

code-PATIENT_OVERLAP = o paciente tem outro agendamento neste horário
    .fix = corrija o horário ou junte os dois agendamentos em um só
    .why = um paciente nunca pode ter dois agendamentos ao mesmo tempo. Alguns programas exportam uma linha para cada procedimento da consulta.

code-RESOURCE_TAKEN = o profissional ou a sala está ocupado por um agendamento ou bloqueio que não veio desta origem
    .fix = remarque um dos dois ou faça um encaixe na agenda
    .why = a equipe ou outra importação ocupou o horário no Plantão, e o outro sistema não sabe disso.

code-BLOCK_LEFT_OUT = a linha não tem paciente, então é um bloqueio; ele já passou ou fica além dos próximos 300 do profissional, e ficou de fora
    .fix = não é preciso fazer nada; uma importação futura traz os bloqueios que estiverem próximos
    .why = uma linha sem paciente, como um almoço, bloqueia o horário na agenda. A importação só traz os próximos 300 bloqueios de cada profissional.

code-FILE_DIFFERS = o Plantão tem outro arquivo com este id; um arquivo nunca é substituído
    .fix = dê outro id ou outra data ao arquivo novo, e retire o antigo se estiver errado
    .why = o conteúdo do arquivo mudou desde a importação anterior, e o arquivo já guardado faz parte do prontuário.

code-NOBODY_TO_DECIDE = uma decisão cita este paciente, mas os arquivos não têm nenhum com este id ou nesta linha
    .fix = copie a chave do relatório e importe os mesmos caminhos de antes
    .why = o valor de `--same-person` ou `--other-person` está errado, ou os arquivos mudaram depois do relatório.

code-CONSENT_UNDATED = a autorização do paciente está sem data, então nenhum consentimento foi registrado
    .fix = escreva a data em uma coluna Data da autorização e importe de novo, ou registre o consentimento à mão
    .why = sem a data, não dá para saber se a autorização veio antes ou depois de uma recusa.

code-BAD_DURATION = a duração não é um número inteiro de minutos a partir de 5, nem um tempo como 1h30
    .fix = escreva como 90 ou como 1h30
    .why = um valor como 1 ou 1,5 pode ser em horas ou em minutos, e a importação não tenta adivinhar.

code-OTHER_RECORD = o prontuário já tem um registro com este número, com outra data e outro texto, e ele fica como está
    .fix = se este é outro registro, importe as duas tabelas juntas; se é uma correção, faça-a à mão
    .why = duas tabelas podem usar a mesma numeração, e substituir o registro poderia esconder uma anotação que não tem relação com esta.

code-BOOKING_OF_SEVERAL = o agendamento tem vários pacientes, e só o primeiro foi agendado
    .fix = agende os outros à mão, como encaixe
    .why = no Plantão cada agendamento tem um só paciente, e o outro sistema exportou um atendimento em grupo.

code-TEXT_REPLACED = esta linha trocou todo o texto do registro que tem o mesmo número; o texto antigo ficou como versão anterior
    .fix = se são dois registros, desfaça a importação e importe as duas tabelas juntas
    .why = a importação trata uma linha com número conhecido como correção. Um texto todo diferente pode indicar que duas tabelas usam a mesma numeração.

code-SHARED_NUMBER = retido: este número já foi de mais de uma pessoa, e os arquivos não dizem de qual delas se trata
    .fix = importe junto com o cadastro de pacientes
    .why = importações anteriores usaram este número para pessoas diferentes, e o item poderia entrar no prontuário errado.

code-NOTHING_TO_IMPORT = não há nenhum arquivo para importar
    .fix = confira o caminho, e se a exportação gravou os arquivos ali
    .why = a pasta está vazia. A exportação pode ter falhado ou gravado em outro lugar, ou o disco não está montado.

code-TOO_MANY_FILES = há arquivos demais para uma só importação
    .fix = importe uma subpasta de cada vez, sempre junto com o cadastro de pacientes
    .why = a importação lista todos os arquivos antes de começar, e limita essa lista para não esgotar a memória.

code-NO_SUCH_UNIT = o Plantão não tem esta unidade
    .fix = informe em --unit uma das que existem, ou cadastre-a com plantao unit add
    .why = o nome da unidade foi digitado errado, ou ela ainda não foi cadastrada.
    .page-fix = escolha outra unidade

code-MAY_NOT_OVERBOOK = seu perfil não pode fazer encaixes
    .fix = importe sem --encaixe, ou peça a quem tem esse direito
    .why = importar agendamentos sobrepostos como encaixes exige a mesma permissão que fazer um encaixe à mão.
    .page-fix = importe sem encaixes, ou peça a quem tem esse direito

code-REFUSED_ROWS_INSIDE = a pasta das linhas recusadas fica dentro do que está sendo importado
    .fix = informe em --refused uma pasta de fora, para que a próxima importação não leia essas linhas duas vezes
    .why = as linhas recusadas são gravadas em novas planilhas, que a próxima importação leria como parte da exportação.

code-COLUMNS_UNKNOWN_TABLE = o arquivo de colunas cita uma planilha ou uma coluna que não existe
    .fix = corrija ou apague essa parte; --print-columns mostra os nomes certos
    .why = o nome foi digitado errado, ou a planilha ou coluna mudou de nome ou saiu da exportação.

code-COLUMNS_NOT_TOML = o arquivo de colunas não é um TOML válido
    .fix = ponha entre aspas os nomes de arquivos, os títulos e os valores, e não repita nenhum; --print-columns gera um modelo
    .why = o arquivo tem um erro de sintaxe, em geral aspas faltando ou uma chave repetida.

code-COLUMNS_UNKNOWN_MEANING = o arquivo de colunas cita um tipo de planilha que não existe
    .fix = use pacientes, profissionais, agenda, prontuarios, arquivos ou ignorar
    .why = `tipo` diz o que há nas linhas da planilha, e só aceita palavras de uma lista fixa.

code-COLUMNS_TWICE = o arquivo de colunas dá a uma coluna um significado que não existe
    .fix = use um dos significados que --print-columns lista, ou guardar
    .why = o significado associa a coluna a um campo do Plantão, e nenhum campo tem esse nome.

code-COLUMNS_UNKNOWN_KEY = o arquivo de colunas tem uma chave que não existe
    .fix = use tipo, datas, duracao, colunas, situacoes, anotacoes ou riscadas; as duas últimas aceitam "importar" ou "ignorar"
    .why = a chave ou o valor dela provavelmente foi digitado errado. A importação para, em vez de ignorar a sua correção sem avisar.

code-COLUMNS_UNKNOWN_STATUS = o arquivo de colunas cita uma situação que não existe
    .fix = use agendado, confirmado, chegou, atendido, cancelado ou faltou
    .why = cada situação do outro sistema precisa corresponder a uma das situações de agendamento do Plantão.

code-COLUMNS_UNKNOWN_ORDER = no arquivo de colunas, a ordem das datas não serve
    .fix = escreva datas = "dia" ou datas = "mes", conforme o que vem primeiro
    .why = `datas` define se 03/04 é 3 de abril ou 4 de março, por isso só aceita dois valores.

code-COLUMNS_BAD_DURATION = no arquivo de colunas, a duração não serve
    .fix = informe os minutos, de 1 a 1440, sem aspas
    .why = `duracao` vale para os agendamentos sem término, e um agendamento dura no máximo 24 horas.

code-POSSIBLE_ALLERGY = isto pode ser uma alergia; o prontuário a mostra como dúvida até que alguém decida
    .fix = dê à coluna o significado alergias ou guardar com --columns, ou deixe um profissional de saúde decidir no prontuário
    .why = o título ou o texto da coluna sugere uma alergia, mas não com clareza. Ignorá-lo poderia esconder uma alergia de verdade.
    .page-fix = escolha o que há nessa coluna, ou deixe um profissional de saúde decidir no prontuário

code-CELL_NOTE = uma célula desta linha tem uma anotação; o prontuário a mostra como dúvida até que alguém decida
    .fix = ponha anotacoes = "importar" ou anotacoes = "ignorar" no arquivo de --columns
    .why = um comentário de célula pode ter informação clínica, como uma alergia, por isso a importação não o descarta sem perguntar.
    .page-fix = escolha o que fazer com as anotações nas células

code-STRUCK_THROUGH = a linha tem texto riscado, e por isso ficou retida
    .fix = ponha riscadas = "importar" ou riscadas = "ignorar" no arquivo de --columns
    .why = é comum riscar o que foi cancelado ou está errado, e a importação não tem como saber se a linha ainda vale.
    .page-fix = escolha o que fazer com as linhas riscadas

code-RIVAL_COLUMNS = duas colunas parecem trazer o mesmo dado, mas diferem nesta linha, que por isso ficou retida
    .fix = dê a uma das duas o significado guardar com --columns; se uma célula tem o nome de outro paciente que não o do código, dê à coluna dela o significado nome
    .why = dois títulos de coluna servem para o mesmo campo, e a importação não tem como saber qual valor é o certo.
    .page-fix = escolha “só guardar” para uma das duas colunas

code-MAY_BE_CANCELLED = o agendamento pode ter sido cancelado, e por isso ficou retido
    .fix = dê à coluna o significado cancelamento ou guardar com --columns; em um calendário, termine o título com a situação
    .why = uma coluna ou o título sugere cancelamento. Um palpite errado ocuparia um horário livre ou descartaria um agendamento válido.
    .page-fix = escolha o que há nessa coluna; em um calendário, termine o título com a situação

code-FUTURE_STATUS = a situação diz que o paciente veio ou faltou, mas o dia ainda não chegou
    .fix = corrija a data ou a situação, ou diga o que a situação significa com --columns
    .why = a data está errada, talvez com dia e mês trocados, ou a situação tem outro sentido no outro sistema.
    .page-fix = corrija a data, ou escolha o que essa situação vira

code-MARKED_PATIENT = a origem marca o paciente como excluído ou falecido, e por isso a linha ficou retida
    .fix = dê à coluna o significado obito, guardar ou administrativo com --columns, e esses pacientes entram
    .why = sem a sua decisão, a importação cadastraria essa pessoa como paciente ativo.
    .page-fix = escolha “óbito” ou “só guardar” para essa coluna, e esses pacientes entram

code-MARKS_UNREAD = a planilha tem anotações ou texto riscado que não dá para ler neste formato
    .fix = salve-a como XLSX, ou ponha anotacoes = "ignorar" e riscadas = "importar" no arquivo de --columns
    .why = comentários e texto riscado podem indicar alergia ou cancelamento, e neste formato a importação não os veria.
    .page-fix = salve a planilha como XLSX, ou escolha ignorar as anotações e importar as linhas riscadas

code-OLDER_EXPORT = o arquivo é mais antigo do que outro que esta origem já trouxe, e por isso nada foi importado
    .fix = exporte de novo; se o estado antigo é o certo, repita com --trust-export
    .why = importar uma exportação mais antiga poderia desfazer alterações mais recentes.
    .page-fix = exporte de novo; se o arquivo mais antigo é o certo, marque “Conferi este arquivo”

code-BOOKING_LEFT_SOURCE = a origem já trouxe este agendamento futuro, e agora ele falta na exportação
    .fix = cancele todos esses agendamentos com --missing cancel, ou mantenha-os com --missing keep
    .why = o agendamento foi excluído no outro sistema, ou a exportação cobre um período menor. A importação não tem como saber qual é o caso.
    .page-fix = escolha, em Opções, cancelar ou manter os agendamentos que faltam

code-TABLE_STOPPED = esta tabela parou de chegar, embora outros arquivos da origem sejam novos
    .fix = conserte a exportação; se a tabela acabou de vez, repita uma vez com --trust-export
    .why = provavelmente parte da exportação do outro sistema falhou, e os dados desta tabela estão ficando desatualizados no Plantão.
    .page-fix = conserte a exportação; se essa tabela não será mais exportada, marque “Conferi este arquivo”

code-SECOND_NOTE = o prontuário tem outra evolução desta origem no mesmo horário, e esta pode ser a correção dela
    .fix = deixe um profissional de saúde decidir no prontuário, e exporte o código de cada evolução
    .why = as evoluções vieram sem código, e a importação não distingue uma evolução editada de uma nova.

code-SERIES_IN_PART = a série tem uma segunda regra, muda a partir de um dia ou é longa demais, e alguns dias podem faltar ou estar errados
    .fix = compare a série com a agenda, e corrija-a à mão
    .why = a importação transforma um evento recorrente do calendário em agendamentos avulsos, e não consegue seguir toda a repetição deste.

code-OPEN_LINE = a última linha não tem mais o fim de linha que costumava ter, e a exportação pode ter sido interrompida nela
    .fix = exporte de novo; se a linha está inteira, repita com --trust-export
    .why = as exportações anteriores desta tabela terminavam com quebra de linha. Uma linha incompleta pode parecer válida e estar sem parte do texto.
    .page-fix = exporte de novo; se a linha está inteira, marque “Conferi este arquivo”

code-WITHDRAWN_ELSEWHERE = este registro ou arquivo foi retirado no backup importado (outra linha do tempo), mas ainda aparece aqui
    .fix = procure o id em index.ndjson ou withdrawn.csv, que dão o paciente e o motivo, e retire-o aqui também
    .why = os arquivos vêm de um backup cujos dados divergem dos atuais desde uma restauração. A importação não repete as retiradas feitas lá.

code-ERASED_ELSEWHERE = este paciente foi eliminado no backup importado (outra linha do tempo), mas ainda aparece aqui
    .fix = peça ao encarregado que carregue a lista de eliminações mais recente, ou que solicite a eliminação de novo
    .why = o Plantão foi restaurado de um backup anterior à eliminação, e uma importação nunca elimina pacientes.

code-UNDONE_ELSEWHERE = esta importação foi desfeita no backup importado (outra linha do tempo), mas o que ela trouxe ainda aparece aqui
    .fix = desfaça-a aqui também com plantao import undo ID, antes de retirar qualquer coisa à mão
    .why = o Plantão foi restaurado de um backup feito antes de essa importação ser desfeita.
    .page-fix = desfaça essa importação aqui também, na página Importar, antes de retirar qualquer coisa à mão

code-WITHDRAWN_HERE = este registro ou arquivo foi retirado aqui, mas aparece no backup importado (outra linha do tempo); ele continua retirado
    .fix = nada, a não ser que a equipe o tenha trazido de volta lá de propósito; nesse caso, desfaça a retirada aqui também
    .why = os arquivos vêm de um backup cujos dados divergem dos atuais desde uma restauração. A importação não traz de volta o que a equipe retirou aqui.

code-DOUBTFUL_COLUMN = esta coluna tem marcas, situações, horários ou datas ocasionais, e pode indicar alergia, cancelamento ou óbito
    .fix = dê à coluna o significado dela, ou guardar, com --columns; acrescente --update se as linhas já entraram
    .why = a importação não reconhece o título da coluna, e os valores parecem marcações que podem importar para o atendimento.
    .page-fix = escolha o que há nessa coluna; se as linhas já entraram, marque também “Aplicar correções”

code-DOUBTFUL_KIND = o nome ou os valores desta tabela contradizem o que os títulos dela indicam
    .fix = diga o que há nas linhas com tipo no arquivo de --columns
    .why = tabelas de fornecedores, funcionários ou pagamentos podem ter os mesmos títulos de coluna que as de pacientes ou da agenda.
    .page-fix = escolha o que há nas linhas dessa tabela

code-MOSTLY_ENDED = com este significado, a coluna daria a maioria das linhas como óbito ou cancelamento
    .fix = se o sim quer dizer vivo ou ativo, escolha guardar ou situacao; senão, ponha as linhas com sim em um arquivo só delas
    .why = tantos óbitos ou cancelamentos são improváveis. A coluna provavelmente quer dizer o contrário, como “ativo”.

code-FORMER_MEANING = uma importação anterior leu uma coluna desta tabela como alergias ou óbitos, e eles continuam nos prontuários
    .fix = desfaça com `plantao import undo` cada importação, da mais nova até aquela, e importe de novo; se a equipe já corrigiu os prontuários, acrescente --trust-export
    .why = mudar o significado de uma coluna não retira o que uma importação anterior gravou nos prontuários.

code-LOST_COLUMN = falta na tabela uma coluna cujo valor guardado a atualização apagaria, e por isso a linha não foi aplicada
    .fix = exporte com as colunas de antes, ou repita uma vez com --trust-export, que apaga esses valores; sem a situação, todo atendimento volta a agendado
    .why = uma atualização troca a situação, o serviço e todas as colunas extras, como o convênio.
    .page-fix = exporte com as colunas de antes; marcar “Conferi este arquivo” apaga esses valores, e sem a situação tudo volta a agendado

code-IN_OTHER_UNIT = outra unidade tem um agendamento com este código e este paciente; ele fica, e esta linha conta como um segundo agendamento
    .fix = nada, se cada unidade numera os seus agendamentos; se o agendamento foi transferido, cancele o da outra unidade
    .why = as duas unidades usam os mesmos números, ou o agendamento mudou de unidade. A exportação não mostra qual é o caso.

code-UNKNOWN_ZONE = o fuso horário do evento não é conhecido, e o calendário não o define
    .fix = exporte o calendário com um fuso comum, como America/Sao_Paulo, ou em UTC
    .why = com um fuso adivinhado, o paciente viria na hora errada.

code-GARBLED = os acentos ficariam trocados ("João" viraria "JoÆo"), por isso nada deste arquivo é importado
    .fix = abra a planilha original e salve como CSV UTF-8, ou exporte o arquivo de novo em UTF-8; se o erro está no nome do arquivo, extraia o ZIP, corrija os nomes e importe a pasta
    .why = o arquivo foi salvo como CSV (MS-DOS) ou CSV (Macintosh), ou mistura codificações. Salvar de novo uma cópia em que os acentos já aparecem errados não os corrige.

code-UNQUOTED_BREAK = um texto continua na linha seguinte, sem aspas
    .fix = ponha o texto inteiro entre aspas, ou exporte a tabela de novo com os textos entre aspas
    .why = no CSV, uma quebra de linha fora das aspas encerra a linha da tabela, e a evolução entraria no prontuário sem o final.

code-FORMATTED_TEXT = sem a formatação, este texto diria outra coisa
    .fix = troque essa célula do arquivo original pelo texto que uma pessoa lê, e importe o arquivo de novo
    .why = o prontuário guarda texto simples. Este RTF ou HTML tem palavras riscadas ou ocultas, nota de rodapé, expoente, fórmula ou fonte de símbolos, está cortado, ou codifica os caracteres de um modo que a importação não lê.
