cli-too-few-nodes = A regra 3-2-1 precisa de três nós, um deles externo → plantao member add --help
cli-too-few-copies = Cópias novas levam algum tempo → repita em alguns minutos; se continuar, veja plantao todo
cli-still-trying = Ainda tentando (PLT-{ $code }): { $what } → { $advice }
cli-probable-duplicate = Atenção: talvez seja a mesma pessoa que { $name }. Se for: plantao patient merge { $new } --into { $known }
cli-zone-of-new-unit = A unidade usa o horário de São Paulo. Se o dela é outro, rode antes de agendar ou importar: plantao unit zone { $unit } FUSO
cli-zone-assumed = Atenção: os horários foram lidos como de São Paulo, porque falta o fuso de: { $units }. Informe-o com plantao unit zone. Se ele é outro, desfaça antes o que já foi importado, com plantao import undo.
cli-zone-changed = Se a unidade já tem agendamentos feitos no fuso { $former }, eles aparecem agora em outra hora: remarque-os. Os importados, desfaça com plantao import undo antes de importar de novo, ou eles podem entrar em dobro.
cli-merged-into = Este cadastro foi unificado com { $main }.
cli-merge = { $duplicate } e { $main } são a mesma pessoa? [s/N]
cli-booked-twice = Atenção: o agendamento de { $start } coincide com outro deste paciente. Para cancelar: plantao agenda cancel { $id } --seen-version { $version }
cli-bookings-unchecked = Atenção: os agendamentos não puderam ser lidos. Veja se dois coincidem: plantao agenda list --patient { $patient }
cli-record-withdrawn = Este registro foi retirado do prontuário.
cli-undo-keeps-merge = Este paciente tem cadastros unificados, e restore não os separa. Para separar: plantao patient merge { $duplicate } --into { $main } --undo
cli-undo-needs-certificate = Para desfazer, use um certificado provisório de gestor (veja desfazer.md): plantao pki issue --name desfazer --role manager --days 1 --out .
cli-time-zones = Fuso dos horários: { $zones }
cli-days =
    { $days ->
        [1] 1 dia
       *[other] { $days } dias
    }
cli-years = { $years } anos
cli-outage = parada
cli-whole-network = todo o cluster
cli-only-node = só { $node }
cli-no-majority = sem contato com a maioria
cli-ask-smtp-password = Senha do servidor de e-mail:{" "}
cli-mail-set = A configuração de e-mail vale para todos os nós → plantao notice test
cli-mail-off = Nenhum aviso é enviado por e-mail → plantao notice set --help
cli-mail-accepted = O servidor de e-mail aceitou a mensagem de { $node }.
cli-mail-waiting = Aguardando envio: { $subject }
cli-page-retired = { $node } não espera mais o sistema web em { $address }. Se ele voltar, será monitorado de novo.
cli-asserted = { $name } (segundo o programa)
cli-invitation =
    Entregue este link só a essa pessoa; ele vale três dias:
    { $link }
cli-other-address = Se a unidade abre o sistema web por outro endereço, troque só o começo do link, até a porta.
cli-needs-second = Antes, outra pessoa precisa confirmar, na página Pessoas.
cli-needs-manager = Antes, outro gestor precisa confirmar, na página Pessoas. Se nenhum consegue entrar, use a chave de recuperação: plantao person confirm { $login } --ask-paper
cli-link-has-ended = O convite de { $login } não vale mais. Para um link novo: plantao person reset { $login }
cli-link-waits = Nenhum gestor pode confirmar { $login }, por isso o link só vale daqui a { $hours } h. Com a chave de recuperação, vale já: plantao person confirm { $login } --ask-paper
cli-needs-new-secret = Um ex-gestor pode conhecer o segredo do programa { $program }. Peça a um gestor que gere outro, em Pessoas, Programas.
cli-router-becomes-outside = Daqui em diante, quem chega ao sistema web com o endereço do roteador ou do próprio servidor precisa do código.
cli-end-person = Encerrar o acesso de { $name }? [s/N]
cli-may-be-incomplete = Esta resposta pode estar incompleta.
cli-access-goes-on = Em uma unidade sem contato, a pessoa continua entrando até a conexão voltar, a menos que um gestor encerre o acesso lá.
cli-repeated = { $what } ({ $count }× desde { $since })
cli-named-then = { $name } (na época, { $then })
cli-former-names = O usuário { $login } já teve estes nomes: { $names }. As ações feitas com qualquer desses nomes são desse mesmo usuário.
cli-proposed = Aguarda uma segunda pessoa: { $login } como { $roles }, em { $units } → plantao person confirm { $login }
cli-needs-authenticator = O novo perfil exige um aplicativo autenticador. Quando a mudança valer, a senha antiga deixa de funcionar e o link passa a valer.
cli-retired = { $name } (fora de uso)
cli-lacking =
    { $entries ->
        [0] nenhum
        [1] 1 alteração
       *[other] { $entries } alterações
    }
cli-nothing-found = Nenhum resultado.
cli-situation =
    Situação: { $word } · { $alive } de { $voters } { $voters ->
        [1] votante
       *[other] votantes
    } { $alive ->
        [1] responde
       *[other] respondem
    }; { $spare ->
        [none] falta a maioria, e nada é confirmado
        [few] nenhum servidor pode falhar
        [0] se mais um parar, nada é gravado
       *[other] o cluster suporta a perda de mais { $spare }
    }
cli-node-silent =
    { HAS($why) ->
        [no] ■ { $node } não responde → { cli-look-at-node }
       *[yes] ■ { $node } não responde ({ $why }) → { cli-look-at-node }
    }
cli-node-unreached = ▲ { $node } não responde a este computador ({ $why }), mas responde aos outros nós → plantao context show; plantao doctor
cli-no-leader = ■ Nenhum nó lidera: nada é confirmado → ligue os nós que estão parados; para consultar enquanto isso: --stale
cli-plan =
    { HAS($behind) ->
        [yes] Plano: { $from } → { $to }   alterações que faltam copiar: { $behind }
       *[no] Plano: { $from } → { $to }
    }
cli-planned = Plano: { $say }
cli-any-voter = qualquer votante em dia
cli-ask = Confirma em { $label }? [s/N]
cli-type-name =
    Isto não tem volta em { $label }. Digite o nome { $of ->
        [node] do nó
       *[cluster] do cluster
    } ({ $name }):
cli-before = Antes:
cli-after = Depois:
cli-digests-equal =
    Os dados de { $nodes } { $nodes ->
        [1] nó
       *[other] nós
    } são iguais (índice { $index }).
cli-digests-not-compared = Não deu para comparar: os nós mudam o tempo todo ou só um respondeu (responderam: { $nodes }) → plantao digest --wait 60
cli-digest-missing = ■ { $node } não responde ({ $why })
cli-quorum-there = Há quórum: { $answering } de { $voters } votantes respondem.
cli-quorum-lost = Sem quórum: { $answering } de { $voters } votantes respondem; { $latest } tem os dados mais recentes → ligue outro votante; se os outros se perderam de vez: plantao quorum recover ou, com o nó parado, plantaod quorum show
cli-trail-incomplete = As entradas que restam estão íntegras, mas a trilha de auditoria pode estar incompleta.
cli-trail-whole =
    A trilha de auditoria está íntegra: { $entries } { $entries ->
        [1] entrada
       *[other] entradas
    }.
cli-token-once = O token aparece só agora. Leve-o ao novo nó por um meio seguro e use: plantaod join
cli-token-learner = O cluster já tem votantes suficientes, então o novo nó entra sem voto. Para dar o voto a ele depois: plantao member promote NODE --reason TEXTO
cli-context-added = Contexto { $name } salvo → plantao status -c { $name }
cli-context-used = O contexto atual agora é { $name }.
cli-context-removed = Contexto { $name } removido; os certificados e as chaves continuam no disco.
cli-not-due = Não é preciso renovar antes de { $due } → para renovar mesmo assim: --now
cli-root-made = A autoridade certificadora está em { $directory }. A chave dela assina tudo: guarde-a fora dos nós e faça uma cópia.
cli-nothing-changed = Nada mudou: tudo já estava no cluster.
cli-import-done = Importação concluída.
cli-import-stopped = A importação parou: { $why } → veja plantao status e repita: o que já está no cluster não muda
cli-conflicts = ■ Agendamentos em conflito: todos os { $submitted } deveriam ser recusados. Recusados: { $refused }; aceitos: { $accepted }; sem resposta certa: { $otherwise } → lista completa: -o json
cli-read-back =
    { $endpoint }: { $records } { $records ->
        [1] documento
       *[other] documentos
    } conferidos byte a byte, todos iguais.
cli-watching = Acompanhando a partir do índice { $from }; Ctrl-C encerra.
cli-more-patients = Há mais pacientes: refine a busca.
cli-report-written =
    { $signed ->
        [true] Relatório: { $file }, assinatura: { $file }.sig → para conferir: openssl pkeyutl -verify -pubin -rawin -inkey CHAVE.pub -in { $file } -sigfile { $file }.sig
       *[false] Relatório: { $file }
    }
cli-proof-objects =
    { $kind ->
        [images] Imagens
        [backups] Backups de computadores (partes)
       *[state] Agenda, registros e auditoria (linhas)
    }: { $objects }; cada uma com pelo menos { $copies } { $copies ->
        [1] cópia
       *[other] cópias
    }, em { $media } { $media ->
        [1] mídia
       *[other] mídias
    }, { $off_site } fora{ $short ->
        [0] {""}
       *[other] ; { $short } sem cópias suficientes
    }.
cli-more-findings = … e mais { $count } → -o json
cli-see-status = veja a situação do cluster: plantao status
cli-not-set = falta { $setting }
cli-add-flag = acrescente { $flag }
cli-how-to-check =
    { $over ->
        [true] o prazo do pedido acabou, e ele já não pode ser feito: veja se foi feito antes (pedido { $request_id })
       *[false] repita com --request-id { $request_id } --not-after { $not_after }: ele é feito no máximo uma vez
    }
cli-held-by = ocupado pelo agendamento { $holder }
cli-images-put =
    { $images } { $images ->
        [1] imagem guardada
       *[other] imagens guardadas
    }, { $unchanged } já estavam no cluster; { $rate } MB/s
cli-images-read-back =
    { $endpoint }: { $images ->
        [1] 1 arquivo conferido, igual ao original (SHA-256).
       *[other] { $images } arquivos conferidos, todos iguais aos originais (SHA-256).
    }
cli-no-image = ▲ { $path }: não é uma imagem e ficou de fora → para saber por quê, informe o nome do arquivo
cli-off-site-awaited =
    { $late ->
        [true] cópia externa ATRASADA: falta há { SPAN($waited_ms) }
       *[false] aguarda a cópia externa há { SPAN($waited_ms) }
    }
cli-image-whole = A imagem está íntegra: é idêntica à que foi enviada (SHA-256).
cli-image-not-whole = ■ A imagem NÃO está íntegra neste nó → confira em outro: plantao image verify --endpoint
cli-electing = ▲ Elegendo líder: as gravações continuam em alguns segundos, e nada se perde.
cli-look-at-node = veja se o servidor está ligado e na internet; nele: systemctl status plantaod
cli-proof-finding =
    { $kind ->
        [lost] ■ { $node }: uma cópia sumiu{ $count ->
                [0] {""}
                [1] {""}
               *[other] {" "}×{ $count }
            }{ HAS($image) ->
                [yes] {" "}(imagem { $image })
               *[no] {""}
            } → o cluster a refaz sozinho; confira de novo em um minuto
        [awaited] ▲ { $node }: uma cópia está a caminho{ $count ->
                [0] {""}
                [1] {""}
               *[other] {" "}×{ $count }
            }{ HAS($image) ->
                [yes] {" "}(imagem { $image })
               *[no] {""}
            } → plantao status mostra o que falta
        [refuted] ■ { $node }: não comprovou um bloco que diz ter{ $count ->
                [0] {""}
                [1] {""}
               *[other] {" "}×{ $count }
            }{ HAS($image) ->
                [yes] {" "}(imagem { $image })
               *[no] {""}
            } → veja o disco; as cópias deste nó não contam para a regra 3-2-1
        [overdue] ▲ { $node }: a conferência das cópias está atrasada → aumente chunks.scrub_rate nesse nó
        [silent] ■ { $node } não responde → { cli-look-at-node }
        [no_store] ■ { $node }: o diretório de imagens não funciona → veja o log e o disco desse nó
       *[state] ■ { $node }: os dados são diferentes ou não puderam ser comparados → plantao digest
    }
cli-proof-without-images = Imagens: nenhuma.
cli-conflicts-refused = Agendamentos em conflito: { $refused } de { $submitted } recusados, como deveriam.
cli-held-on = ocupado em { $day }, das { $from } às { $to } (agendamento { $holder })
cli-copies =
    Imagens em { $node } ({ $medium }): { $received } de { $expected } blocos · { HAS($missing) ->
        [no] completo
       *[yes] faltam { SIZE($missing) }, { HAS($missing_ms) ->
                [yes] cerca de { SPAN($missing_ms) }
               *[no] sem previsão
            }
    }{ HAS($checked_ms) ->
        [yes] {" "}· conferência mais antiga há { SPAN($checked_ms) }
       *[no] {""}
    }{ $bad ->
        [0] {""}
        [1] {" "}· 1 cópia danificada desde o início
       *[other] {" "}· { $bad } cópias danificadas desde o início
    }
cli-warning = aviso: { $warning }
cli-either = { $one } ou { $other }
cli-both = { $one } e { $other }
cli-new-key-would-unprotected = a chave nova ficaria no disco deste servidor trancado, então rode antes { $command }
cli-no-ca = não há autoridade certificadora em { $directory }: monte o pendrive ou informe --dir
cli-name-directory-of-ca = informe o diretório da autoridade certificadora
cli-no-answer-in-time = { $address }: sem resposta a tempo
cli-object-missing-in-answer = faltam os dados na resposta
cli-number-of-results = o número de resultados não é o de pedidos
cli-id-missing-in-answer = falta o id na resposta
cli-list-of-more-than-pages = a lista tem mais de { $pages_max } páginas
cli-not-after = não é depois de --from
cli-another-copy-name = outra cópia tem este nome; plantao backup status lista todas
cli-name-1-to-64-bytes = um nome tem de 1 a 64 bytes, em uma linha
cli-id-wrong-length = um id tem o tamanho errado
cli-held-backup-disk = { $place } era o lugar de um disco de backup, e nenhum disco está montado ali
cli-place-for-backup-disk = { $place } é o lugar de um disco de backup, e nenhum disco está montado ali
cli-context-of-name-exists = já existe um contexto com este nome; para substituir: --replace
cli-in-certificates-name-means-all = nos certificados, este nome significa todas as unidades
cli-file-holds-no-certificate = o arquivo não tem nenhum certificado em PEM
cli-only-scenario-ransomware-reads-copy = só o cenário ransomware lê uma cópia externa
cli-no-public-address-of-context = nenhum endereço público do contexto leva a esse nó
cli-no-node-answers-healthy = nenhum nó que responde está funcionando bem
cli-erasure-list-empty = a lista de eliminações está vazia
cli-no-answer = { $name }: sem resposta
cli-must-name-file = precisa ser o nome de um arquivo
cli-1-to-64-letters = use de 1 a 64 letras e algarismos
cli-document-from-1-byte = um documento tem de 1 byte a 2 GiB
cli-not-plain-file = não é um arquivo comum
cli-standard-output-works-with-single = - (saída padrão) só serve para uma imagem
cli-works-with-single-file = só serve para um arquivo
cli-first-and-last-byte = informe o primeiro e o último byte, como 0-1023 ou 1024-
cli-more-than-files = há mais de { $files_max } arquivos
cli-directories-nested-more-than-deep = há mais de { $depth_max } diretórios um dentro do outro
cli-dicomdir-only-index-of-cd = DICOMDIR é só o índice de um CD; informe a pasta dele
cli-chunks = { $bad } blocos
cli-time-such-as-24h = um prazo como 24h ou 7d, ou 0
cli-1-to-32-letters = use de 1 a 32 letras, algarismos, hifens e pontos
cli-8-to-64-digits = use de 8 a 64 algarismos hexadecimais
cli-one-patient-cannot-both-same = um paciente não pode ser a mesma pessoa e também outra
cli-no-such-source-expected = esta origem não está entre as esperadas; veja plantao import list
cli-name-files-to-import = informe os arquivos a importar; só --every 0 dispensa arquivos
cli-list-and-undo-take-their = as opções de list e undo vêm depois do nome do comando
cli-no-import-changed-anything = nenhuma importação alterou nada até agora
cli-file-in-use = este arquivo está em uso, e uma chave de recuperação nunca é sobrescrita: informe outro arquivo
cli-recovery-key-empty = a chave de recuperação está vazia
cli-without-terminal = sem terminal, informe o arquivo com a chave de recuperação
cli-no-unit-root-key-answers = nenhuma unidade que tem a chave raiz responde
cli-without-terminal-name-file-for-new = sem terminal, informe o arquivo para a nova chave de recuperação
cli-server-removed = este servidor foi removido, e o cluster nunca mais o desbloqueia
cli-server-not-locked = este servidor não tem tranca; se foi furtado: plantao member remove { $text } --now --reason furto
cli-new-server-not-answer = o servidor novo não responde: leia o log dele ou execute plantao member remove { $node } --reason falhou
cli-ca-belongs-to-another-cluster = esta autoridade certificadora é de outro cluster, ou anterior a uma restauração ou a uma troca do certificado raiz
cli-ca-lacks-pending-root = uma troca do certificado raiz foi iniciada com outra cópia do pendrive da AC; use aquela cópia ou, se ela se perdeu, execute plantao pki rotate-ca start --stick-lost com esta
cli-ca-lacks-root-of-context = nenhum nó responde, e { $file } tem uma raiz que esta autoridade certificadora não tem: ela parece anterior a uma restauração ou a uma troca do certificado raiz; use o pendrive da AC atual ou, se for este, acrescente --ca { $own_roots }
cli-needs-invite = ele exige --invite ou --with; depois de um token ou de um arquivo de pedido, execute plantao member remove quando o nó novo tiver entrado
cli-id-has-other-data = nada foi gravado, porque o id { $id } tem outros dados, que foram mantidos
cli-node-name = para dar outro servidor a este nó, ou se o disco dele foi apagado: plantao member replace { $name } --invite --reason troca (em um script, --request e --answer entram no lugar de --invite)
cli-node-works = este nó está funcionando; para tirá-lo do cluster: plantao member remove { $text } --reason TEXTO
cli-longer-than-bytes = tem mais de { $bytes_max } bytes
cli-damaged-or-belongs-to-another = está danificado ou é de outro cluster, ou de uma troca de chaves posterior ao backup restaurado
cli-node-asks-for-more-parts = o nó pede mais partes do que um arquivo tem
cli-node-gave-result-version = o nó deu um resultado que esta versão não conhece
cli-node-asks-for-part-outbox = o nó pede uma parte que não pode existir em uma caixa de saída
cli-not-json-object-of-name = não é um objeto JSON com name, cpf, phones, email e birth_date (linha { $line })
cli-no-pending-item-with-id = não há pendência aberta com este id
cli-item-no-booking-to-move = esta pendência não tem um agendamento para remarcar
cli-no-change-of-roles = nenhuma mudança de perfis ou unidades aguarda para esta pessoa
cli-person-not-known = a pessoa não existe no Plantão
cli-knows-no-leader = { $node_name } não conhece um líder
cli-none-of-admin-endpoints-belongs = nenhum endereço de administração é dele
cli-web-app-did-not-load = o sistema web não aceitou um certificado novo: leia o log dele e repita este passo
cli-node-shows-certificate = o nó mostra o certificado { $serial }
cli-hours-such-as-02-00 = informe um horário como 02:00-05:00
cli-lacks-new-root = falta a nova raiz em { $ca }: troque o arquivo pelo ca.crt da autoridade certificadora
cli-certificates-of-people-and-programs = certificados de pessoas e programas ainda na raiz antiga: { $others } ({ $names }). Renove ou revogue, ou acrescente --leave-behind
cli-shows-certificate-under-old-root = { $name } ainda usa um certificado da raiz antiga: plantao pki rotate-ca switch
cli-new-root-not-sign = a nova raiz ainda não assina: plantao pki rotate-ca switch
cli-not-trust-new-root = { $node_name } ainda não aceita a nova raiz: plantao pki rotate-ca start
cli-every-node-certificate-from-current = todos os nós já usam a raiz atual: comece com plantao pki rotate-ca start
cli-holiday-mm-dd = um feriado é DD/MM, MM-DD ou uma data
cli-cluster-no-such-holiday = o cluster não tem este feriado
cli-time-from-1s-to-1h = um prazo de 1s a 1h, como 30min
cli-seconds-within = uma duração de { $min } a { $max } segundos, como 20, 20s ou 5min
cli-time-of-at-most-366d = um prazo de até 366d, como 6h ou 7d, ou 0
cli-size-of-at-least-1mib = um tamanho de pelo menos 1MiB, como 500MiB, 100GiB ou 2TiB
cli-name-1-to-32-lowercase = um nome tem de 1 a 32 letras minúsculas, dígitos e hifens, e não começa com hífen
cli-name-only-database = informe só o banco de dados; o servidor e a senha ficam nas configurações, no computador
cli-folder-on-windows-needs-whole = uma pasta no Windows precisa do caminho completo, com a letra do disco ou o servidor
cli-sqlite-file-needs-whole-path = um arquivo SQLite precisa do caminho completo
cli-on-windows = no Windows, indique a pasta dele, pois a cópia de sombra o cobre
cli-folder-on-linux-needs-whole = uma pasta no Linux precisa do caminho completo, como /srv/exames; para Windows, acrescente --os windows
cli-on-windows-cannot-double-quote = no Windows, não pode ter aspas duplas
cli-empty-or-line-break = está vazio, ou tem uma quebra de linha ou outro caractere de controle
cli-script-replaces-computer-whole-list = o script substitui a lista inteira do computador, então informe também as pastas e os bancos dele
cli-passwords-not-letters-and-digits = as senhas não são formadas por letras e dígitos
cli-address-or-certificate-of-web = o endereço ou o certificado do sistema web não pode ser incluído em um script
cli-other-units-may-still-running = as outras unidades podem estar funcionando, inacessíveis só porque o relay caiu; acrescente --units-lost apenas se elas também foram perdidas
cli-needed-with-request-id = é obrigatório com --request-id, para a repetição ser igual
cli-line-break-or-control-character = tem quebra de linha ou caractere de controle
cli-longer-than-120-bytes = tem mais de 120 bytes
cli-empty = está vazio
cli-at-most-contacts-fit = cabem no máximo { $contacts_max } contatos em uma página
cli-not-utf-8 = não está em UTF-8
cli-file-already-exists = o arquivo já existe; escolha outro nome
cli-data-in-brazil-needs = dados no Brasil não precisam de base para transferência
cli-these-nodes-run-web-app = estes nós têm sistema web: { $nodes }
cli-no-node-runs-web-app = nenhum nó tem sistema web
cli-recovery-key-does-not-open-ca = esta chave de recuperação não abre a autoridade certificadora
cli-error = erro
cli-why = por quê
cli-what-now = o que fazer
cli-nodes-not-for-benchmarks = nós sem chunks.simulated_media, ou que não responderam
