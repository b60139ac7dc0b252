## door/readiness.rs

finding-door-unreached = esta unidade não chega ao acesso de contingência em { $address }
    .fix = confira o registro de DNS do nome e os firewalls dessa unidade e do nó externo
finding-door-foreign = um servidor com um certificado que não é o do acesso de contingência responde em { $name }
    .fix = alguém pode conseguir ler senhas: execute plantao gateway close e confira o registro de DNS e o nó externo
finding-door-lacks-caa = os registros CAA de { $name } permitem que outros obtenham um certificado
    .fix = reponha o registro que plantao gateway show mostra
finding-door-port-taken = o acesso de contingência não consegue usar a porta TCP { $port }: { $why }
    .fix = pare o programa que a usa; abaixo de 1024, o nó precisa de CAP_NET_BIND_SERVICE
finding-door-certificate-ends = faltam { $days } dias para o fim do certificado do acesso de contingência
    .fix = repita plantao gateway open para renová-lo ou ver por que não foi renovado
finding-door-certificate-expired = o certificado do acesso de contingência venceu, e os navegadores o recusam
    .fix = repita plantao gateway open para renová-lo ou ver por que não foi renovado
finding-door-key-exposed = um servidor de antes da troca de chaves tem a chave do acesso de contingência
    .fix = repita plantao gateway open, que troca a chave e a conta ACME
finding-browsers-suspended = navegadores de um nó retirado, ou com o desbloqueio automático suspenso, não podem usar o acesso de contingência: { $count }
    .fix = um gestor confirma ou encerra cada um na página Proteção
finding-staff-go-on = a equipe continua por meio de outra unidade
finding-staff-lack =
    { $key ->
        [one-unit] não há outra unidade
        [closed] o acesso de contingência está fechado
        [no-off-site] falta contato com o nó externo, onde fica o acesso de contingência
        [no-majority] sem esse computador não haveria maioria
        [no-stand-in] nenhuma outra unidade tem uma página que consiga gravar
        [expired] o acesso de contingência não tem certificado válido
        [no-page] a página dessa unidade parou ou está sem contato com as outras
        [unreached] essa unidade ainda não chegou ao acesso de contingência
        [no-browser] nenhum navegador dessa unidade está preparado
        [unready-browser] um navegador em uso não está pronto
        [unproved] nenhum navegador em uso mostrou que chega ao acesso de contingência
       *[unlisted] { $key }
    }
    .fix =
        { $key ->
            [one-unit] inclua o servidor de outra unidade: plantao member add NOME
            [closed] abra-o: plantao gateway open NOME
            [no-off-site] confira esse nó e a internet: plantao status
            [no-majority] traga de volta os nós parados: plantao status
            [no-stand-in] inicie o plantao-web no servidor de outra unidade
            [expired] repita plantao gateway open
            [no-page] se não é um ensaio, veja no servidor dela o motivo: journalctl -u plantao-web
            [unreached] se continuar assim, confira o DNS e o firewall dessa unidade
            [no-browser] em cada computador, instale o certificado da unidade e entre uma vez pelo endereço HTTPS; Posso atender? diz o que falta
            [unready-browser] veja de quem é: plantao todo
            [unproved] cada navegador testa esse acesso sozinho no próximo uso
           *[unlisted] {""}
        }
finding-staff-unproved = { finding-staff-lack }
    .fix = { finding-staff-lack.fix }

## lock/checks.rs

finding-no-keeper = nenhum outro nó pode desbloquear este servidor trancado
    .fix = inclua ou traga de volta um nó em outro local ao qual este consiga se conectar; até lá, uma falta de energia exige o código de desbloqueio
finding-card-unchecked = o código de desbloqueio deste servidor não é conferido há seis meses
    .fix = digite-o no sistema web da unidade, em /cartao; se ele se perdeu: plantaod lock --new-card
finding-lock-fault = { $fault }
    .fix = nesse servidor, rode plantaod lock: ele corrige a falha ou diz como
finding-opening-refused = o cluster se recusa a desbloquear o servidor trancado de { $name }
    .fix = se ele está na unidade: plantao lock allow { $name }; se foi furtado: plantao member remove { $name } --now --reason furto
finding-operators-locked-in = todo acesso de operador está em um servidor com tranca, e não funciona enquanto ele está trancado
    .fix = crie um acesso em outro computador: plantao context setup --help

## monitoring/backups.rs

finding-no-copy = nenhum backup foi feito
finding-copy-failed = o último backup ou a última conferência de { $place } falhou com o erro PLT-{ $code }
    .fix = execute plantao backup attach para essa cópia, veja o motivo e corrija-o
finding-copy-late = a cópia { $place } não é atualizada há { $days } dias
    .fix = conecte o disco e execute plantao backup attach DIR; se ele saiu de uso, plantao backup forget ID
finding-copy-late-since-restore = o cluster restaurado não conhece nenhuma atualização da cópia { $place } em { $days } dias
    .fix = ela pode ter dados mais novos: confira com plantao backup verify DIR, e depois execute plantao backup attach DIR
finding-bucket-late = o bucket { $place } não é atualizado há { $hours } horas
    .fix = confira o timer que executa plantao backup attach todo dia; se o bucket saiu de uso, plantao backup forget ID
finding-copy-lacks = partes que faltam na cópia { $name }: { $count }
    .fix = quando todos os nós responderem, atualize-a: plantao backup attach { $place }
finding-copy-untried = nenhum teste recente restaurou esta cópia
finding-disk-untried = nenhum teste recente restaurou o backup { $name }
    .fix = conecte o disco ao servidor de uma unidade, ou monte-o e execute: plantao backup attach { $place }
finding-bucket-untried = nenhum teste recente restaurou o backup { $name }
    .fix = plantao backup verify { $place } --ask-paper

## monitoring/claims/causes.rs

finding-no-news = sem notícia recente
finding-member-silent = { $name } não responde
    .fix = confira a energia e a internet de lá; se o servidor se perdeu: plantao member replace { $name } --invite --reason perdido; se foi furtado, siga antes a página segredos-expostos do manual
finding-member-in-maintenance = { $name } não responde e está em manutenção
    .fix = ao terminar o serviço, ligue o servidor e execute: plantao maintenance stop { $name }
finding-member-unheard = { $name } não responde a este nó
    .fix = ligue para lá e pergunte pela energia, pela internet e pelo que o sistema web diz; não substitua nem apague nada ainda
finding-cannot-run = { $name } não consegue funcionar: { $why }
    .fix = a energia e a internet de lá funcionam; corrija essa causa no servidor, onde journalctl -u plantaod mostra os detalhes; se o disco se perdeu: plantao member replace { $name } --invite --reason disco
finding-hub-stood-in = um relay temporário funciona no lugar de { $name }
    .fix = conclua a substituição: plantao member replace { $name } --invite --reason perdido
finding-member-verifies = { $name } acabou de ligar e está conferindo os dados: { $percent } % concluído
    .fix = aguarde; enquanto isso, outro nó atende os pedidos
finding-disk-low = o disco de { $name } está quase cheio
    .fix = libere espaço nele (df -h, df -i) ou ponha um disco maior; o nó volta sozinho
finding-disk-hangs = o disco de { $name } travou: esse nó não grava e não cobre a falha de outro
    .fix = procure erros de disco nesse servidor: journalctl -k; o nó volta sozinho quando o disco funcionar
finding-disk-refuses = o disco de { $name } recusa gravações: esse nó não cobre a falha de outro
    .fix = procure erros de disco nesse servidor: journalctl -k; o nó volta sozinho quando o disco funcionar
finding-disks-stop-writes = os discos de { $full } de { $voters } votantes estão quase cheios: nada é gravado até haver espaço
    .fix = libere espaço ou troque os discos; as gravações voltam sozinhas
finding-sealed = este nó está sem a chave raiz e não mostra dados de pacientes
    .fix = use o nó de outra unidade ou conecte o pendrive das chaves e reinicie este
finding-log-deleted = os arquivos da pasta log foram apagados, e o nó não vai iniciar de novo
    .fix = descubra o que os apagou, e substitua o nó enquanto os outros funcionam: plantao member replace --help
finding-slow-disk = o disco grava devagar demais para a eleição de um novo líder
    .fix = descubra o que ocupa o disco, ou troque-o; a velocidade está em: plantao doctor
finding-refuses-images = não consegue guardar imagens
    .fix = confira o espaço, o disco e as permissões da pasta chunks; o motivo está em: plantao logs
finding-would-not-start = funciona agora, mas não iniciaria de novo, por causa da configuração, das chaves, dos certificados ou do serviço
    .fix = não o desligue; veja o motivo em plantao logs desse nó
finding-not-current = responde, mas não está gravando as alterações atuais
    .fix = veja o motivo: plantao doctor, e plantao logs desse nó e do líder
finding-restarts = reiniciou { $count } vezes em dez minutos
    .fix = nesse servidor, confira a energia, a memória e: journalctl -u plantaod
finding-flaps = ficou fora { $count } vezes em dez minutos
    .fix = confira o cabo, o roteador e se outro aparelho usa o mesmo endereço; os horários estão em: plantao history
finding-network-flaps = as gravações pararam { $count } vezes em dez minutos
    .fix = confira o nó externo e as conexões; os horários estão em: plantao history
finding-no-majority = a maioria dos nós não confirma o que ele grava
    .fix = confira a internet de lá e os outros servidores
finding-provisional = só grava em modo provisório
    .fix = confira a internet de lá e os outros servidores
finding-no-page = nenhuma página usa este nó
finding-page-unchecked = a página não consegue conferir o próprio endereço
finding-page-fault = a página não atende no endereço dela
    .fix = nesse servidor, veja: journalctl -u plantao-web
finding-no-spare = se mais um parar, nada é confirmado
finding-paused = a troca automática de líder está em pausa: se o líder parar, nada é confirmado
    .fix = ao terminar a manutenção: plantao resume; se nenhum nó lidera, plantao status diz qual eleger
finding-few-voters = o cluster tem menos de três votantes: se um servidor parar, nada é confirmado
    .fix = adicione outro servidor: plantao member add --help
finding-crowded-site = a maioria dos votantes está no local { $site }: se faltar energia lá, nada é confirmado
    .fix = inclua um servidor em outro local: plantao member add --help
finding-one-hub = as unidades só se alcançam por meio de { $name }: se ele parar, elas não gravam
    .fix = dê às unidades um segundo caminho: encaminhe a porta 7402 para uma unidade, use IPv6 ou inclua um segundo servidor público
finding-no-door = { finding-staff-lack }
    .fix = { finding-staff-lack.fix }
finding-door-lacks = { finding-staff-lack }
    .fix = { finding-staff-lack.fix }
finding-browsers-unready = navegadores prontos: { $ready } de { $all }
finding-no-mail = não configurado, ou retido desde uma restauração
finding-mail-retried = a última conversa com o servidor de e-mail falhou
    .fix = veja o motivo: plantao notice test
finding-mail-fails = não consegue enviar e-mail
    .fix = veja o motivo: plantao notice test
finding-data-differ = { $one } e { $other } têm dados diferentes, e não há maioria que decida entre eles
    .fix = ligue os nós desligados; se o aviso continuar, guarde os dois discos e escolha um lado: plantao explain 2324
finding-uncompared = os dados não foram comparados com { $names } no último minuto
finding-one-site = todos os servidores estão em um só local
finding-files-at-risk = imagens e documentos que estão em menos de dois locais: { $count }
    .fix = os nós os copiam sozinhos; se continuar, veja a qual nó eles faltam: plantao compliance 321
finding-unlocked = o servidor de { $name } não tem tranca: quem o furtar lê os dados de todos os pacientes
    .fix = rode nele plantaod lock; só marque este item como feito se os discos dele são criptografados (LUKS)
finding-disk-encrypted = não tem tranca, e um operador declarou que os discos são criptografados
finding-keys-on-disk = este servidor tem tranca, mas o nó lê uma chave fora da memória trancada
    .fix = nesse servidor, rode plantaod lock: ele corrige a falha ou diz como

## monitoring/computers.rs

finding-computer-damaged = arquivos dos backups de { $name } se perderam, e nenhum deles está protegido
    .fix = execute plantao computer repair com o nome do computador e siga os passos
finding-computer-expired = { $name } não consegue fazer backup desde a troca de chaves
    .fix = execute plantao computer renew com o nome do computador e instale nele o novo script
finding-computer-failed = o último backup de { $name } falhou
    .fix = leia o log do script nesse computador
finding-computer-late = o backup protegido de { $name } está atrasado
    .fix = veja em plantao computer list se o backup não foi feito ou se espera uma conexão
finding-computer-twice = dois computadores fazem backup como { $name }, e só contam os daquele em que o script foi instalado por último
    .fix = desligue o backup do outro, ou adicione-o com outro nome: plantao computer add
finding-quota-nearly-used = os backups de { $name } já usam nove décimos da cota
    .fix = aumente-a com plantao computer set --quota, ou apague backups antigos; o que é apagado ainda ocupa a cota por 30 dias
finding-old-script = o computador { $name } não faz backup desde que o script dele deixou de valer
    .fix = instale nele o script novo e execute-o; se você ainda não gerou um: plantao computer renew { $name }
finding-never-protected = o computador { $name } ainda não tem um backup protegido
    .fix = plantao computer list diz o que falta: um gestor libera as senhas, e você instala e executa o script

## monitoring/findings/cluster.rs

finding-no-leader = o cluster está sem líder: gravações e consultas esperam
    .fix = tente de novo em instantes, neste ou em outro nó; para ver o cluster: plantao status
finding-majority-lost = { $name } não alcança a maioria dos nós: por ele nada é confirmado, e uma unidade isolada só pode trabalhar em modo provisório
    .fix = ligue os servidores que não respondem; se nenhum outro responde, confira a internet de { $name }; se eles se perderam de vez: plantao quorum show
finding-leaderless-in-pause = nenhum nó lidera, e a troca automática de líder está em pausa: nada é confirmado
    .fix = plantao status diz qual nó eleger
finding-hub-lost = este nó não alcança { $name }, e só alcançava os outros por meio dele
    .fix = confira a internet desta unidade; se ela funciona, ligue o servidor público de novo; só se ele se perdeu de vez, substitua-o com plantaod relay e plantao member replace; não use quorum recover
finding-writes-stall = o cluster não está confirmando gravações; { $storing } de { $voters } votantes respondem e têm disco em ordem
    .fix = conserte os discos e ligue os nós que os outros avisos apontam; unidades com disco bom trabalham em modo provisório
finding-no-unit = nenhuma unidade que responde consegue abrir os dados dos pacientes
    .fix = resolva primeiro os itens sobre unidades sem a chave raiz ou que não respondem
finding-quorum-ok = líder: { $leader }; { $sound } de { $voters } votantes respondem
finding-quorum-edge = { $sound } de { $voters } votantes respondem: se mais um parar, nada é gravado
    .fix = ligue os votantes que faltam; plantao status mostra quais são
finding-hub-of-some = se { $name } parar, nada é gravado em: { $others }
    .fix = crie um segundo caminho: encaminhe a porta 7402 para uma unidade votante, use IPv6 em todas ou inclua um segundo servidor público
finding-voters-ok = { $count } votantes: o cluster suporta a perda de { $spare }
finding-voters-unwell = nem todos os { $count } votantes estão em ordem: o cluster suporta a perda de mais { $spare }
    .fix = veja quais: plantao status
finding-even-voters = { $count } votantes não toleram mais falhas que { $fewer }
    .fix =
        { HAS($name) ->
            [yes] plantao member promote { $name } --reason 'número ímpar'
           *[no] inclua mais um servidor: plantao member add --help
        }
finding-places-ok = votantes em { $sites } locais, { $media } mídias
finding-one-medium = todos os nós gravam em { $medium }, e a regra 3-2-1 pede dois tipos de disco
    .fix = ponha outro tipo em um dos servidores; se algum já tem, informe-o em node.medium no plantaod.toml dele, e reinicie o nó
finding-member-behind = { $name } está { $count } alterações atrás dos outros
    .fix = ele se atualiza sozinho; se não, veja a conexão com ele
finding-name-fails = este nó não consegue resolver { $address }, o nome de { $name }
    .fix = confira o DNS desse servidor (resolvectl status) e o registro DNS do nome
finding-lease-lapsed = { $name } ficou fora por tanto tempo que o certificado dele caducou
    .fix = traga-o de volta como membro novo: plantao member replace { $name } --invite --reason ausência
finding-reached-ok = { $count } nós conseguem falar com este
finding-reached-not = { $name } não consegue falar com este nó, que consegue falar com ele
    .fix = confira node.peer_address aqui e o firewall deste nó
finding-reached-unknown = nenhum outro nó disse com quem consegue falar
    .fix = veja as conexões: plantao status
finding-links-ok = todas as conexões entre os nós funcionam
finding-link-cut =
    { $from } e { $to } não se comunicam há { $seconds } s, e os dois funcionam{ HAS($hubs) ->
        [yes] ; enquanto isso, o tráfego passa por { $hubs }
       *[no] {""}
    }
    .fix = veja a internet, a VPN e o firewall entre os dois; em { $caller }: { $command }
finding-link-half-cut =
    { $from } não consegue falar com { $to } há { $seconds } s, e os dois funcionam{ HAS($hubs) ->
        [yes] ; enquanto isso, o tráfego passa por { $hubs }
       *[no] {""}
    }
    .fix = { finding-link-cut.fix }
finding-clock-ok = os relógios dos { $count } nós diferem no máximo { $ms } ms
finding-clock-off = o relógio de { $name } difere { $ms } ms; limite: { $limit } ms
    .fix = acerte a hora dos dois servidores: timedatectl timesync-status
finding-clock-drifts = o relógio de { $name } difere { $ms } ms
    .fix = acerte a hora dos dois servidores: timedatectl timesync-status
finding-clock-unknown = este nó não recebeu a hora de nenhum outro no último minuto
    .fix = veja as conexões: plantao status
finding-time-ahead = a hora do cluster está { $by } adiantada em relação aos relógios, até { TIME($until) }; as gravações continuam
    .fix = descubra o que desacertou os relógios: timedatectl timesync-status
finding-identity-ok = os outros nós reconhecem o diretório de dados deste nó
finding-old-copy-started = este nó foi revertido: ele já funcionou com dados mais novos que os deste diretório
    .fix = { $remedy }
finding-old-copy-ends-early = este nó foi revertido: os dados dele vão até o índice { $has }, e o nó já tinha o { $had }
    .fix = { $remedy }
finding-old-copy-lacks-vote = este nó foi revertido: nos dados dele falta um voto que ele já deu
    .fix = { $remedy }
finding-twin-runs = outro servidor funciona como se fosse este nó, em { $address }: este servidor não participa
    .fix = desligue o servidor que não deveria estar ligado
finding-outvoted = os outros nós seguiram sem dados confirmados que estão neste disco: guarde-o
    .fix = pare este nó e copie o diretório de dados para outro disco; depois resgate os dados com plantaod extract
finding-old-copy-refused = { $old } foi revertido para um estado anterior dos dados, em { $address }: os votos dele não contam
    .fix = { $remedy }
finding-twin-refused = dois servidores funcionam como { $name }: o de { $first } fica, e o de { $second } é recusado
    .fix = desligue o servidor que não deveria estar ligado

## monitoring/findings/node.rs

finding-clock-behind = o relógio deste servidor está atrasado em pelo menos { $minutes } min
    .fix = acerte a hora (timedatectl) e troque a bateria do relógio se isso se repetir a cada falta de energia
finding-certificate-ok = o certificado vale por mais { $days } dias
finding-certificate-ends = o certificado deste nó vence em { $days } dias
    .fix = renove: plantao pki renew --nodes
finding-certificate-ends-soon = o certificado deste nó vence em { $days } dias
    .fix = renove hoje: plantao pki renew --nodes
finding-certificate-expired = o certificado deste nó venceu, e os outros nós o recusam
    .fix = renove: plantao pki renew --nodes
finding-certificate-revoked = o certificado deste nó foi revogado, e os outros nós o recusam
    .fix = emita outro no computador da autoridade certificadora: plantao pki issue
finding-revocations-fail = a lista de certificados revogados precisa de atenção: { $why }
    .fix = assine e envie outra: plantao pki crl --push
finding-reload-ok = os arquivos de certificado são os que estão em uso
finding-certificate-unused = os novos arquivos de certificado não servem: { $why }
    .fix = corrija os arquivos; os antigos continuam em uso
finding-listen-ok = recebe conexões dos outros nós em { $listened } e informa { $advertised }
finding-listen-loopback = só recebe conexões em { $listened }, mas informa aos outros { $advertised }
    .fix = ponha em listen.peer um endereço que os outros nós alcancem
finding-listen-port = recebe conexões na porta { $listened }, mas informa aos outros a porta { $advertised }
    .fix = isso só está certo com redirecionamento de porta; se não houver, corrija node.peer_address
finding-seal-ok = a chave raiz está em uso
finding-seal-keyless = este nó não deve ter a chave raiz, e não tem
finding-missed-rotation = esta unidade perdeu uma troca de chaves e não abre os dados dos pacientes
    .fix = outra unidade entrega a chave nova sozinha; se nenhuma que a tenha funciona, digite a chave de recuperação nova neste servidor: systemctl stop plantaod && plantaod unseal && systemctl start plantaod
finding-media-ok = nenhum outro nó guarda imagens neste disco
finding-media-shared = { $name } guarda imagens no mesmo disco: se o disco falhar, as duas cópias se perdem
    .fix = passe as imagens de um deles para outro disco: plantao compliance 321
finding-media-simulated = as mídias são simuladas: isto só serve para testes
    .fix = tire chunks.simulated_media da configuração
finding-media-other = a configuração diz { $configured }, e o cluster conhece { $registered }
    .fix = reinicie o nó para que o cluster saiba da mudança
finding-media-unknown = o cluster ainda não conhece o diretório de imagens deste nó
    .fix = espere um pouco; se continuar, veja o log do nó
finding-chunks-ok = o diretório de imagens está em uso, com { $count } blocos
finding-no-chunk-directory = o diretório de imagens deste nó não funciona; ele não guarda imagens
    .fix = veja o motivo no log do nó e corrija-o
finding-chunk-directory-missing = o diretório de imagens deste nó, { $path }, sumiu ou está vazio; o nó não guarda imagens
    .fix = monte o disco dele; se ele se perdeu de vez, crie o diretório com um arquivo vazio chamado start-empty
finding-scrub-ok = a conferência mais antiga de uma cópia tem { $days } dias
finding-scrub-late = a conferência mais antiga de uma cópia tem { $days } dias; máximo: { $limit }
    .fix = aumente chunks.scrub_rate
finding-bad-chunks = este nó encontrou cópias danificadas de imagens no último dia ({ $count } desde que ligou) e busca outras
    .fix = procure erros de disco no journal do sistema; troque o disco se continuar
finding-chunks-without-source = nenhum nó que responde tem { $count } blocos de imagens que deveriam estar aqui
    .fix = ligue os nós que estão fora, com os discos deles: plantao status
finding-journal-ok = leituras de prontuário ainda não gravadas na trilha de auditoria: { $count }
finding-journal-waits = leituras de prontuário ainda não gravadas na trilha de auditoria: { $count }
    .fix = elas esperam por um líder: plantao status
finding-journal-broken = o nó não consegue gravar o diário de leituras
    .fix = procure erros de disco: journalctl -k
finding-snapshot-ok = { $since } alterações desde o último snapshot, { $kept } guardadas
finding-snapshot-late = { $since } alterações desde o último snapshot; deveria haver um a cada { $distance }
    .fix = veja no log deste nó por que ele não faz snapshots
finding-snapshot-damaged = este nó não consegue ler o próprio snapshot e está gerando outro a partir dos dados
    .fix = procure erros de disco nesse servidor: journalctl -k; se continuar, confira o espaço livre
finding-outbox-ok = se ficar isolado, este nó aceita o trabalho de { $unit }
finding-outbox-none = este nó não aceita trabalho provisório; plantao outbox mostra o motivo
finding-outbox-no-unit = este nó não é de nenhuma unidade e, isolado, só permitiria consultas; unidades sem nó: { $units }
    .fix = informe o nome curto da unidade em outbox.unit e reinicie o nó; se ele não fica em uma unidade, defina outbox.accept_for como 0s
finding-outbox-unread = a caixa de saída deste nó ainda está carregando ou não pode ser lida
    .fix = se continuar, confira o disco e o dono da pasta outbox no diretório de dados; não a apague
finding-outbox-closed = este nó não aceita mais trabalho provisório
    .fix = plantao outbox mostra o motivo: restabeleça a conexão, ou conserte o disco
finding-mirror-fails = não é possível gravar o espelho da caixa de saída
    .fix = confira o disco e as permissões de outbox.mirror
finding-undelivered-work = há trabalho provisório que existe só neste nó (alterações: { $changes }, arquivos: { $files })
    .fix = restabeleça a conexão, se ela caiu, e não apague o disco: plantao outbox
finding-archive-paused = o backup deste nó está pausado: o disco está quase cheio
    .fix = libere espaço nesse nó; o backup continua sozinho, talvez com uma lacuna
finding-archive-fails = não foi possível gravar o backup deste nó
    .fix = procure "the archive stands still" no log desse nó e verifique o disco
finding-archive-lost = arquivos do backup deste nó foram apagados, e ele começou um backup novo
    .fix = descubra quem apagou a pasta archive; plantao backup status mostra os períodos que ainda podem ser restaurados
finding-archive-too-large = os 30 dias de backup deste nó ocupam mais que archive.size_max
    .fix = confira o espaço livre nesse nó e aumente archive.size_max
finding-task-failed = a tarefa interna { $task } deste nó falhou; falhas desde que o nó ligou: { $count }
    .fix = procure no log do nó a linha de erro com o nome da tarefa e avise quem mantém o Plantão; se ela falhar várias vezes, reinicie o nó
finding-monitor-unreached = o monitor externo em { $address } não aceita o sinal periódico do líder
    .fix = confira a URL dele e o firewall do líder, e repita: plantao notice set --monitor URL

## monitoring/findings/records.rs

finding-purge-overdue = os arquivos deste nó ainda podem ter chaves que foram destruídas
    .fix = confira o espaço em disco e o backup dele, e procure "the purge is repeated" no log: journalctl -u plantaod
finding-rotation-runs = há uma troca de chaves em andamento
    .fix = veja o que falta: plantao keys status; se ela não foi combinada: plantao keys cancel
finding-paper-unchecked = a chave de recuperação não é conferida há mais de um ano
    .fix = busque a chave de recuperação e digite-a: plantao keys check-paper
finding-erasures-unchecked = o cluster foi restaurado ou recuperado, e a lista de eliminações ainda não foi conferida
    .fix = na página Privacidade, o encarregado de dados carrega a lista mais recente ou confirma que não há outra
finding-old-authenticators = há aplicativos autenticadores anteriores à última troca de chaves
    .fix = um gestor redefine o acesso dessas pessoas na página Pessoas; veja quem são: plantao keys status
finding-images-awaited = a restauração deixou as imagens e os backups dos computadores na cópia de backup
    .fix = guarde essa cópia e execute plantao backup restore-images com ela
finding-disk-stays-plugged = o disco de backup { $place } está conectado há { $hours } horas
    .fix = desconecte o disco depois de cada backup, porque um ransomware alcança um disco conectado
finding-drill-failed = o simulado { $number } ({ $scenario }) não recuperou os dados
    .fix = veja o motivo com plantao drill list, corrija e repita o simulado
finding-notices-wait = avisos que o servidor de e-mail não aceitou: { $count }
    .fix = veja o motivo: plantao notice test
finding-pending-items = pendências de { $unit } que aguardam uma pessoa: { $count }
    .fix = peça à unidade que abra a página Pendências; a lista aparece em: plantao pending
finding-emergencies = acessos de emergência a revisar: { $count }
    .fix = um gestor lê os motivos na página Pessoas

## monitoring/findings/server.rs

finding-space-ok = { $percent } % do disco de dados livres ({ $free })
finding-space-low = só { $percent } % do disco de dados livres ({ $free })
    .fix = libere espaço ou passe os dados para um disco maior
finding-space-out = só { $percent } % do disco de dados livres ({ $free }): quando encher, nada mais é gravado
    .fix = libere espaço agora (df -h; e df -i, porque o número de arquivos também tem limite) ou passe os dados para um disco maior
finding-space-unknown = não foi possível ver o disco de dados: { $why }
    .fix = confira se o disco está montado e as permissões
finding-image-space-ok = { $free } livres no disco de imagens; reserva: { $reserve }
finding-image-space-low = { $free } livres no disco de imagens, perto da reserva de { $reserve }
    .fix = libere espaço ou passe chunks.directory para um disco maior
finding-image-space-out = { $free } livres no disco de imagens, abaixo da reserva de { $reserve }: o nó não aceita mais imagens
    .fix = libere espaço ou passe chunks.directory para um disco maior
finding-image-space-unknown = não foi possível ver o disco de imagens: { $why }
    .fix = confira chunks.directory, se o disco está montado e as permissões
finding-mount-ok = o diretório de dados aceita gravação
finding-mount-read-only = o disco ({ $directory }) só permite leitura
    .fix = procure erros de disco com journalctl -k; corrija-os e monte o disco para gravação
finding-disk-ok = o diretório de dados está em um disco deste servidor
finding-disk-memory = o diretório de dados está em { $system }: some quando o servidor desliga
    .fix = passe node.data_dir para um disco; o nó que perdeu os dados volta como um nó novo
finding-disk-network = o diretório de dados está em um disco de rede ({ $system }), que pode perder gravações já confirmadas
    .fix = passe node.data_dir para um disco deste servidor
finding-disk-unknown = não foi possível ver o disco de dados: { $why }
    .fix = confira se o disco está montado e as permissões
finding-sync-ok = uma gravação segura leva { $ms } ms
finding-sync-slow = uma gravação segura leva { $ms } ms: os agendamentos podem ter de esperar por ela
    .fix = veja o que mais usa o disco; o ideal é um SSD com proteção contra queda de energia
finding-sync-failed = o disco não consegue gravar com segurança: { $why }
    .fix = procure erros de disco: journalctl -k
finding-roots-ok = { $count } certificados raiz; o último vale por mais { $days } dias
finding-roots-end = o último certificado raiz vence em { $days } dias
    .fix = troque a raiz da autoridade certificadora: plantao pki rotate-ca
finding-roots-over = todos os certificados raiz venceram
    .fix = crie uma autoridade certificadora nova e leve a raiz dela a cada nó
finding-roots-unknown = não foi possível ler os certificados raiz: { $why }
    .fix = confira tls.roots
finding-several-roots = a troca da raiz dos certificados não terminou, e a raiz antiga ainda vale
    .fix = plantao pki rotate-ca finish conclui a troca ou diz o que falta
finding-keys-ok = os { $count } arquivos de chaves estão no lugar certo
finding-keys-locked = o servidor tem tranca: as chaves ficam só na memória
finding-keys-closed = a chave slots.{ $slot } sumiu da memória: o nó só reinicia depois de o servidor ser desbloqueado de novo
    .fix = nesse servidor: systemctl restart plantao-unlock && plantaod lock card
finding-keys-missing = o arquivo da chave slots.{ $slot } não está lá: o nó não vai conseguir reiniciar
    .fix = conecte a mídia em que ele está e deixe-a conectada
finding-keys-exposed = outros usuários podem ler o arquivo da chave slots.{ $slot } (permissão { $mode })
    .fix = use chmod 600, com o usuário do serviço como dono
finding-keys-with-data = o arquivo da chave slots.{ $slot } está no mesmo disco dos dados: quem roubar o disco leva os dois
    .fix = em uma unidade, tranque o servidor: plantaod lock; ou guarde a chave em outra mídia ou em uma credencial do systemd
finding-off-site-key-with-data = a chave slots.{ $slot } está no disco dos dados: quem roubar o disco vê ids e horários, mas não nomes nem prontuários
finding-memory-ok = { $percent } % da memória livres
finding-memory-low = só { $percent } % da memória livres
    .fix = veja o que mais usa memória neste servidor
finding-memory-small = o nó só pode usar { $mebibytes } MiB de memória, e o Linux pode encerrá-lo
    .fix = dê pelo menos 512 MiB ao servidor, ao contêiner ou ao serviço
finding-memory-unknown = o sistema não informa a memória
finding-files-ok = até { $count } arquivos abertos
finding-files-few = o nó só pode abrir { $count } arquivos
    .fix = ponha LimitNOFILE=65536 na unidade do systemd
finding-secrets-ok = sem core dumps e sem swap não criptografado
finding-secrets-swap = há swap sem criptografia ({ $devices }): chaves podem ir parar no disco
    .fix = desligue com swapoff ou criptografe o swap
finding-secrets-dumps = este processo pode deixar core dumps, com chaves dentro
    .fix = inicie o plantaod pela unidade do systemd
finding-secrets-unknown = o sistema não informa se há swap
    .fix = veja nesse servidor: swapon --show
finding-volume-ok = os dados estão em um disco criptografado ({ $by })
finding-volume-plain = { $directory } está em { $device }, que não é criptografado: quem roubar o disco vê quando e por quem cada id de paciente foi atendido
    .fix = passe os dados para um volume criptografado (LUKS); ignore se o próprio disco já criptografa
finding-volume-locked = { $directory } está em { $device }, que não é criptografado: a tranca protege nomes e prontuários, mas não ids e horários
    .fix = só o LUKS protege também ids e horários, e pede uma senha a cada falta de energia
finding-off-site-volume-plain = { $directory } está em { $device }, que não é criptografado; o nó externo não consegue abrir nomes nem prontuários
finding-volume-unknown = daqui não dá para ver se { $directory } está em um disco criptografado ({ $why })
finding-names-ok = nomes de outros nós resolvidos sem demora: { $count }
finding-names-slow = o servidor de nomes leva mais de um segundo para resolver { $name }
    .fix = é provável que um dos servidores de nomes deste servidor esteja fora do ar: resolvectl status, ou /etc/resolv.conf
finding-names-fail = o servidor de nomes não dá endereço para { $name }; o nó usa o último que funcionou
    .fix = confira os servidores de nomes deste servidor (resolvectl status) e o registro DNS desse nome

## monitoring/pages.rs

finding-pages-ok = sistemas web que usam este nó: { $count }
finding-page-silent = o sistema web em { $address } parou ou não consegue usar o nó
    .fix = no servidor dele, veja o motivo: journalctl -u plantao-web; se foi desativado de propósito: plantao notice retire-page --help
finding-page-would-not-start = o sistema web em { $address } funciona agora, mas não iniciaria de novo, por causa dos arquivos, dos certificados ou do serviço
    .fix = não desligue o servidor dele; veja o motivo em plantao logs --page desse nó
finding-page-moved = o endereço da página, { $old }, deixou de levar a ela; o computador agora tem o endereço { $new }
    .fix = devolva ao servidor o endereço anterior, com uma reserva no roteador, ou corrija o DNS; para ficar com o novo, execute nele: plantaod move { $new }
finding-page-blocked = a página não atende no endereço { $address }
    .fix = confira o firewall desse servidor e PLANTAO_WEB_HTTPS em /etc/plantao/web.env
finding-page-name-fails = o nome da página, { $address }, não é resolvido pelo DNS
    .fix = confira o registro de DNS e o servidor de DNS da unidade
finding-page-certificate = o certificado da página { $address } venceu ou é de outro nome
    .fix = troque o arquivo de PLANTAO_WEB_CERTIFICATE

## monitoring/sources.rs

finding-import-late = a importação periódica de { $name } está atrasada; os dados já guardados não são afetados
    .fix = confira a exportação do outro sistema e o agendamento da importação: plantao import list
finding-import-incomplete = a última importação automática de { $name } deixou linhas ou arquivos de fora, ou uma das suas tabelas parou de ser exportada
    .fix = repita essa importação com --dry-run para ver o que fica de fora e por quê; se a origem deixou de ser usada, encerre com: plantao import --source NOME --every 0

## monitoring/todo/access.rs

finding-orphaned-key = a chave { $key } foi criada por { $maker }, que perdeu o acesso e pode ter uma cópia
    .fix = emita outra para o programa com plantao pki issue, e depois revogue esta: plantao pki revoke { $serial }
finding-unrevoked-server = o antigo servidor de { $name } (nó { $number }) saiu do cluster e ainda tem um certificado válido
    .fix = plantao pki revoke { $target }
finding-program-secrets = programas cujo segredo um ex-gestor pode conhecer: { $count }
    .fix = peça a um gestor para gerar um novo segredo para cada um, em Pessoas, Programas
finding-manager-waits = o novo link de um gestor vai valer depois de três dias, sem a confirmação de um gestor
    .fix = veja de quem em plantao person list; se ninguém pediu isso: plantao person end USUÁRIO; para valer já, com a chave de recuperação: plantao person confirm USUÁRIO --ask-paper
finding-real-cluster = o cluster foi restaurado, e não envia e-mail nem chama o monitor externo
    .fix = se este é o cluster de verdade, e não um ensaio, marque este item como feito
finding-readmission = pessoas que não conseguem entrar desde a restauração: { $count }
    .fix = um gestor as confirma na página Pessoas; se nenhum consegue entrar: plantao person confirm USUÁRIO --ask-paper
finding-router-user = { $name } entra sem código a partir de { $address }, que conta como de fora depois de plantao upgrade finalize
    .fix = dê a essa pessoa o endereço do servidor na rede local ou um aplicativo autenticador; se ninguém da internet chega por esse endereço, ponha PLANTAO_WEB_INSIDE=local,router em /etc/plantao/web.env

## monitoring/todo/changes.rs

finding-retired-people = pessoas que só trabalham em { $unit }, que está fora de uso, e ainda entram: { $count }
    .fix = veja quem são em plantao person list; encerre cada acesso com plantao person end, ou mude a unidade na página Pessoas
finding-retired-things = { $unit } está fora de uso, e pode ter deixado códigos de desbloqueio, navegadores e programas
    .fix = recolha todas as cópias do código de desbloqueio, se há tranca; um gestor encerra os navegadores em Proteção; encerre os programas e backups só dessa unidade
finding-retired-server = o computador de { $unit }, que está fora de uso, ainda recebe todos os dados
    .fix = com ele ligado: plantao member remove { $name } --reason 'unidade fechada'
finding-moved-browsers = o endereço do sistema em { $name } mudou de { $old } para { $new }
    .fix = em cada navegador da unidade, instale a raiz nova (raiz.crt), troque o favorito para https://{ $new } e entre uma vez; corrija o endereço nos programas da clínica
finding-moved-script = o script de backup de { $name } tem o endereço antigo do sistema
    .fix = plantao computer renew { $name }, e instale e execute o script novo
finding-reprint = a instalação mudou depois da impressão dos roteiros e da folha do sucessor
    .fix = plantao runbook --out roteiros --force, e troque os impressos

## monitoring/todo/collect.rs

finding-unanswered = a lista pode estar incompleta: { $name } não informou tudo
    .fix = repita em um minuto; se continuar: plantao doctor
finding-awaited = a lista pode estar incompleta: um nó acabou de ligar, e ainda não há notícia de { $name }
    .fix = repita em meio minuto
finding-outdated = há um programa novo instalado, que ainda não está rodando
    .fix = plantao restart --outdated
finding-unfinished-upgrade = todos os nós rodam a versão nova, e a atualização não foi concluída
    .fix = depois de alguns dias de uso, atualize o disco de backup e conclua, sem volta: plantao upgrade finalize --reason 'versão nova'

## monitoring/todo/duties.rs

finding-unproved-copies = não está provado que tudo tem três cópias, em duas mídias, uma delas externa
    .fix = depois de um backup ou de um nó novo, espere alguns minutos; se continuar, veja o que falta: plantao compliance 321
finding-no-backup = não há backup fora do alcance de um ransomware; uma pasta ou um disco sempre conectado não conta
    .fix = monte um disco externo, execute plantao backup attach /media/backup, desconecte-o e execute plantao backup status no mesmo computador
finding-no-backup-since-restore = o cluster restaurado ainda não tem um backup fora do alcance de um ransomware
    .fix = guarde como está o disco do qual você restaurou; monte um disco vazio, execute plantao backup attach /media/backup e desconecte-o
finding-worn-disk = { $count } backups tiveram de substituir arquivos danificados em { $name }
    .fix = faça o backup em um disco novo e aposente este: plantao backup forget { $id }
finding-no-drill = nenhum simulado recente restaurou o histórico dos próprios nós
    .fix = plantao drill run network-loss
finding-slow-drill = o último simulado trouxe os dados de volta, mas demorou mais que a meta
    .fix = veja as medidas em plantao drill list; use um disco ou servidor mais rápido e repita o simulado
finding-no-drill-since-rotation = nenhum simulado provou que o backup abre com as chaves novas
    .fix = plantao drill run network-loss
finding-certificates-expired = certificados que venceram no último mês: { $count }
    .fix = veja quais são e como renová-los: plantao pki list --due
finding-deadline = { $what }
    .fix = { $remedy }
finding-reviews = pessoas com a revisão de acesso pendente: { $count }
    .fix = um gestor mantém ou encerra cada acesso na página Pessoas
finding-no-directory = o cluster ainda não tem unidades cadastradas, e por isso não aceita pacientes nem importações
    .fix = cadastre cada uma com o nome do servidor dela, como em: plantao unit add centro --name 'Unidade Centro'; depois: plantao room add, plantao practitioner add e plantao person invite
finding-no-recipient = ninguém recebe e-mail quando algo falha
    .fix = plantao notice set --help
finding-door-closed = se o servidor de uma unidade parar, a equipe dela não continua: { finding-staff-lack }
    .fix = { finding-staff-lack.fix }
finding-no-browser = { finding-door-closed }
    .fix = { finding-door-closed.fix }
finding-unready-browser = o navegador de { $person } ({ $kind }) não continua se o computador da unidade parar
    .fix = nele, instale o certificado da unidade e abra Posso atender?, que diz o que falta; um gestor pode dispensá-lo na página Proteção
finding-program-allergies = programas que não recebem as alergias registradas em outras unidades: { $count }
    .fix = um gestor libera ou dispensa esse acesso em Pessoas, Programas, e outra pessoa confirma
finding-import-questions = a importação de { $source } tem perguntas sem resposta sobre colunas que podem indicar alergia, óbito ou cancelamento
    .fix = repita essa importação com --dry-run para ver as perguntas, e responda com --columns ou na página Importar
finding-removed-unit =
    { $is_stolen ->
        [true] o servidor furtado de { $name } (nó { $number }) tinha a chave raiz que o cluster ainda usa
       *[false] o antigo servidor de { $name } (nó { $number }) saiu do cluster e tinha a chave raiz que ainda está em uso
    }
    .fix =
        { $is_stolen ->
            [true] plantao keys rotate, sem --not-exposed
           *[false] se ele foi furtado ou sumiu: plantao keys rotate, sem --not-exposed; se o disco foi apagado ou destruído: plantao erasure destroyed --node { $number }
        }{ $may_be_open ->
            [true] ; ele não confirmou que se trancou, e ainda pode estar desbloqueado
           *[false] {""}
        }
finding-removed-locked-unit = { finding-removed-unit }
    .fix =
        { $is_stolen ->
            [true] plantao keys rotate, sem --not-exposed
           *[false] se ele foi furtado ou sumiu: plantao keys rotate, sem --not-exposed; se o disco foi apagado ou destruído: plantao erasure destroyed --node { $number }
        }; o servidor tinha tranca, então você pode dispensar a troca de chaves se o código de desbloqueio está seguro, o servidor se trancou ou ficou sem energia, e plantao lock status mostra que ninguém o desbloqueou{ $may_be_open ->
            [true] ; ele não confirmou que se trancou, e ainda pode estar desbloqueado
           *[false] {""}
        }
finding-server-before-restore = o servidor de { $name } anterior à restauração pode ter a chave raiz que o cluster ainda usa
    .fix = se ele foi furtado ou sumiu: plantao keys rotate; se o disco foi apagado ou destruído: plantao erasure destroyed --copy { $copy }
finding-ca-drive = o pendrive da autoridade certificadora pode depender da chave de recuperação antiga
    .fix = conecte-o, execute plantao keys rotate e responda não quando ele oferecer outra troca
finding-other-secrets = a troca de chaves não muda a raiz dos certificados, a senha do e-mail nem as chaves dos buckets
    .fix = plantao pki rotate-ca start, depois switch e finish, renovando no caminho os certificados de programas e operadores; troque a senha e as chaves nos provedores, e informe a senha com plantao notice set
finding-former-recovery-key = a cópia { $copy } ainda depende de uma chave de recuperação antiga
    .fix = guarde essa chave até atualizar a cópia: plantao backup attach { $place }
finding-unknown-recovery-key = a cópia { $copy } é de antes da restauração, e pode depender de uma chave de recuperação anterior
    .fix = guarde todas as chaves de recuperação até atualizar a cópia: plantao backup attach { $place }; só a própria cópia mostra de qual chave depende: plantao backup verify { $place }
finding-new-certificates = depois de plantaod setup --restore, nenhum certificado antigo vale: os programas e os navegadores da clínica precisam de novos
    .fix = veja os antigos em plantao pki list, e emita outro para cada programa: plantao pki issue --name NOME --role integration --out PASTA_NOVA; em cada navegador, instale a nova raiz do sistema web da unidade
finding-former-keys = se a clínica trocou as chaves depois do backup restaurado, o cluster voltou às chaves antigas, inclusive à de recuperação
    .fix = nesse caso: plantao keys rotate; dê o passo como feito só se a chave de recuperação que você usou é a mais recente
finding-cancelled-erasure = { $cause } cancelou a eliminação { $number }, e os pacientes dela continuam no sistema
    .fix = avise o encarregado de dados, que a pede de novo na página Privacidade; só se ele desistir, dê o passo como feito
finding-hidden-patients = a eliminação { $number } oculta pacientes: a recepção não os encontra, e ninguém abre os prontuários deles
    .fix = o encarregado de dados e um gestor decidem na página Privacidade, e plantao erasure list mostra em que pé eles estão; avise a recepção para não cadastrar de novo quem sumiu da busca
finding-erased-on-removed = { $name } saiu de uso e pode ter as chaves de pacientes eliminados
    .fix = apague ou destrua e declare: plantao erasure destroyed --node { $node }; se foi furtado ou perdido: plantao erasure stolen --node { $node }
finding-erased-on-copy = a cópia { $copy } ainda tem as chaves de pacientes eliminados
    .fix = execute plantao backup attach { $place } agora, e de novo 31 dias depois
finding-erased-on-untracked = o cluster não acompanha { $name }, que pode ter as chaves de pacientes eliminados
    .fix = se é um backup que ainda serve, como o da última restauração: plantao backup attach DIR; se já foi apagado ou destruído: plantao erasure destroyed --copy { $id }; se foi furtado ou perdido: plantao erasure stolen --copy { $id }

## upgrade.rs

finding-level-not-served = os dados estão no formato { $level }, que esta versão só atende depois que todos os nós a executam e respondem
    .fix = atualize e ligue os nós que plantao upgrade status aponta, o que passa de vez ao formato 7; ou volte à versão anterior, atualize para a 0.4.0 e rode nela plantao upgrade finalize
