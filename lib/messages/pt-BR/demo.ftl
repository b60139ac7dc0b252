demo-starting = Plantão: iniciando três nós e uma clínica de demonstração neste computador…
demo-ready =
    {"\u000A"}Abra a sala de controle, tire um nó da tomada e veja outro assumir:

    {"    "}{ $address }

    Ou opere o cluster em outro terminal:

    { $commands }

    Ctrl-C para parar.
demo-stopping = {"\u000A"}Parando em ordem (Ctrl-C de novo: já).
demo-title = Plantão: um cluster de demonstração neste computador (centro, jardins e cofre, externo)
demo-created = criado em { $took }
demo-restarted = religado em { $took }
demo-imported-briefly = { $patients } pacientes, { $records } registros, { $bookings } agendamentos; { $refused } linhas recusadas
demo-build-web-app = {"\u000A"}Para ver também o sistema web: { $command }
demo-in-browser = {"\u000A"}No navegador:
demo-pages-of-unit = {"  "}{ $node } Posso atender? { $status }   Agenda: { $agenda }
demo-logins =
    {"  "}Entre como julia (recepção), eduardo ou helena (prontuários). Senha: { $password }
    {"  "}Convite da gerente: { $invitation }
    { $tasks }  O navegador avisa sobre o certificado até você instalar o que a primeira página oferece.
demo-tasks =
    {"    "}julia    registre uma chegada e desfaça; busque "santanna" ou "bianca"
    {"    "}eduardo  { $patient } chegou: veja a alergia, escreva a evolução, compare as fotos
    {"    "}helena   atende em Jardins, onde também há um paciente esperando
    {"    "}marcos   financeiro: vê a agenda, e nenhum prontuário
    {"  "}Com a mesma senha e um código de { $code }1 a { $code }7, que vale uma vez:
    {"    "}sonia    gestora: veja Proteção; { $patient } tem dois cadastros, junte-os
    {"    "}denise   encarregada de dados: há um alerta, um simulado e um pedido de cópia
    {"    "}artur    auditor: veja quem acessou o quê
    {"    "}tiago    TI: confirme convites em Pessoas{"\u000A"}
demo-day-incomplete = {"  "}O dia de hoje ficou incompleto: { $why }{"\u000A"}
demo-nobody-invited = {"  "}Ninguém foi convidado: { $why }
demo-try-fhir =
    {"\u000A"}FHIR, como o programa "{ $program }" (docs/integrate/fhir.md):
    { $commands }
demo-try-gateway =
    {"\u000A"}Derrube o servidor de { $node }: a recepção continua na mesma aba, pelo acesso de contingência.
    {"  "}# entre como julia neste navegador, que aceita só os certificados da demonstração
    {"  "}{ $browser }
    {"  "}# o nó e o sistema web caem; continue agendando
    {"  "}{ $kill }
    {"  "}# o endereço único para programas é { $address }
demo-drill-not-started = {"\u000A"}O simulado de recuperação não começou: { $why }
demo-try-cli = {"\u000A"}O cluster está no ar. Em outro terminal, experimente:
demo-try-operator = como operador: quem lidera, quem está em dia
demo-try-agenda = a agenda de um dia
demo-try-watch = cada mudança na hora em que acontece
demo-try-patients = os pacientes, só números; o conteúdo fica cifrado
demo-try-bench = agendamentos por segundo
demo-try-digest = as três cópias são iguais?
demo-try-audit = quem viu o quê
demo-try-people = quem entra no sistema web; person confirm confirma um convite
demo-try-kill = {"\u000A"}Derrube um nó e veja o status: outro assume, e ele volta sozinho.
demo-addresses = público { $public }, operação { $admin }, métricas http://{ $metrics }/metrics
demo-try-cut =
    {"\u000A"}Tire a internet de uma unidade: ela continua trabalhando.
    {"  "}# em 10 s, o sistema web de { $unit } diz PODE TRABALHAR, PROVISÓRIO
    {"  "}touch { $file }
    {"  "}# nele, agende, escreva e fotografe; no de centro, ocupe o mesmo horário da mesma profissional
    {"  "}{ $plantao } outbox
    {"  "}# a internet volta: tudo é entregue, e o horário disputado vira uma Pendência em { $unit }
    {"  "}rm { $file }
demo-files-in = {"\u000A"}Arquivos em { $directory }. Ctrl-C para parar.
demo-link-cut = { $node } está sem internet. Para religar: rm { $file }
demo-link-back = { $node } tem internet de novo.
demo-node-down = { $node } caiu; quem lidera: { $leader }. Volta em { $seconds } s.
demo-no-leader = ninguém, falta maioria
demo-node-back = { $node } de volta: pronto em { $took }
demo-ended-by-itself = {"\u000A"}O nó { $node } parou sozinho, e a demonstração termina aqui. Com --dir PASTA, o log inteiro fica guardado.
demo-not-removed = Não foi possível remover { $directory }; remova à mão.
demo-units = unidades
demo-professionals = profissionais
demo-rooms = salas
demo-patients = pacientes
demo-records = registros
demo-bookings = agendamentos
demo-images = imagens
demo-import = importação
demo-progress = { $what }: { $phase } { $done } de { $total } ({ $rate } por segundo)
demo-import-step = Importação
demo-with-consents = { $records } registros ({ $consents } consentimentos)
demo-import-stopped = parou: { $why }
demo-more-issues = e mais { $count }
demo-import-complete = importação completa: { $counts }
demo-memory-with-records = memória por nó, com os registros: { $sizes }
demo-memory-with-images = memória por nó, depois das imagens: { $sizes }
demo-conflicts-step = Agendamentos que conflitam: cada um tem de ser recusado, dizendo o que está ocupado e por qual
demo-conflicts-refused = { $refused } de { $submitted } conflitos recusados: { $professional } por profissional, { $room } por sala, { $patient } por paciente
demo-second-import-step = Segunda importação: nada pode mudar
demo-nothing-changed = nada mudou; { $count } já estavam iguais, em { $took }
demo-something-changed = ALGO MUDOU; { $count } já estavam iguais, em { $took }
demo-second-import-claim = segunda importação não muda nada
demo-read-back-step = Leitura de volta: cada registro, byte a byte, de cada unidade
demo-records-read-back = { $node }: { $identical } de { $expected } registros idênticos ({ $size }, { $consents } consentimentos)
demo-once-title = Plantão: todos os cenários de falha, com três processos reais neste computador
demo-cluster-step = O cluster: centro e jardins (com chaves, fjall) e cofre (externo, sem chave, sled)
demo-cluster-up = no ar em { $took }: AC nova, três votantes, TLS mútuo
demo-timed = { $text }, em { $took }
demo-images-step = Imagens: cada uma lida de volta, de cada unidade, com o mesmo SHA-256
demo-images-read-back = { $node }: { $identical } de { $expected } imagens com o mesmo SHA-256 ({ $size })
demo-images-off-site = { $count } de { $all } imagens têm cópia externa
demo-upload-step = Um exame de { $size } é enviado a { $node }; na metade, kill -9
demo-upload-resumed = { $node } caiu no meio do envio; retomado em { $size } e confirmado em { $sites } locais
demo-upload-same = lido de cada unidade: o mesmo SHA-256
demo-upload-differs = lido de cada unidade: OUTROS BYTES
demo-directory-step = { $node } perde o diretório de imagens inteiro
demo-directory-healed = { $node } sem { $files } arquivos de imagens: { $good } de { $chunks } blocos provados de novo
demo-rot-step = Um bit muda em { $files } arquivos de imagens de { $node }
demo-rot-healed = { $flipped } bits mudados em { $node }: { $found } achados pela prova, { $quarantined } postos de lado, { $good } de { $chunks } blocos bons outra vez
demo-load-step = Carga constante: 200 gravações por segundo pelas duas unidades, metade agendamentos em disputa
demo-kill-step = kill -9 em { $node }
demo-kill-leader-step = kill -9 em { $node }, que lidera
demo-took-over = { $killed } caiu, { $leader } assumiu sem ninguém intervir
demo-writes-paused = as gravações pararam por { $took }
demo-caught-up = { $node } de volta: pronto em { $took }, em dia com os outros
demo-longest-pause = maior pausa entre gravações: { $took }
demo-node-start = início de um nó com todo o estado
demo-stop-all-step = Os três param em ordem (SIGTERM) e voltam
demo-kill-all-step = Apagão: kill -9 nos três de uma vez, e voltam
demo-all-back = todos prontos em { $took }; entre a última gravação antes e a primeira depois: { $pause }
demo-load-end-step = Fim da carga; cada gravação sem resposta é repetida com o mesmo número até ser decidida
demo-writes = { $confirmed } confirmadas ({ $bookings } agendamentos, { $records } registros; { $retried } só na repetição), { $refused } recusadas por horário ocupado
demo-open-writes = { $undecided } sem decisão, { $failed } falhas
demo-first-failure = primeira falha: { $why }
demo-all-decided = toda gravação foi decidida: { $writes }
demo-check-step = Conferência
demo-writes-found = { $node }: { $found } de { $confirmed } gravações confirmadas estão lá, { $lost } perdidas, { $different } diferentes, { $unexpected } a mais
demo-digest = { $node } ({ $engine }): índice { $index }, { $rows } linhas, conteúdo { $content }…, cadeia { $chain }…
demo-digests-equal = as três cópias são iguais no índice { $index } (fjall e sled)
demo-overlaps = { $bookings } agendamentos de { $units } unidades: { $professionals } sobreposições de profissional, { $rooms } de sala, { $patients } de paciente
demo-cut-off-step = { $unit } fica sem internet e continua trabalhando
demo-provisional-accepted = { $unit }, sem internet, aceitou como provisórios: paciente, agendamento, evolução e foto
demo-rival-booking = enquanto isso, { $unit } confirmou o mesmo horário da mesma profissional
demo-delivered = a internet voltou: trabalho provisório entregue
demo-provisional-read = { $reader } lê a evolução e a foto que { $unit } fez sem internet, byte a byte
demo-collision = o agendamento confirmado ficou; pendências em { $unit }: { $count }
demo-gateway-step = Um programa que só conhece o acesso de contingência continua gravando quando uma unidade cai
demo-gateway-moved = { $lost } caiu; o acesso de contingência gravou por { $next }
demo-proof-step = A prova 3-2-1: três cópias, duas mídias, uma fora, nenhum erro
demo-off-site = fora
demo-in-unit = unidade
demo-holder = { $chunks } blocos, { $proved } de { $challenged } sorteados provados, { $missing } faltam
demo-holds = 3-2-1 cumprida
demo-holds-simulated = 3-2-1 cumprida, com mídias simuladas
demo-does-not-hold = 3-2-1 NÃO cumprida
demo-with-findings = { $verdict }; { $count } achados
demo-drill-step = Simulado: o disco de uma unidade falhou, e tudo volta do backup de outro nó
demo-restored = { $restored } de { $live } { $what }: RPO { $rpo }, RTO { $rto }
demo-drill-passed = simulado aprovado
demo-drill-failed = simulado NÃO aprovado: { $why }
demo-verdict-step = Veredito
demo-promises = Promessas
demo-goals = Metas de tempo e memória
demo-with-goal = { $text } (meta { $limit })
demo-failed = FALHOU
demo-missed = fora da meta
demo-figures-in = Números em { $file }
demo-finished = Fim, em { $took }.
demo-cannot-use-path =
    não foi possível { $what ->
        [make] criar
        [read] ler
        [write] gravar
       *[other] usar
    } { $path }
demo-directory-in-use = { $path } não está vazia nem contém um cluster completo
demo-no-free-ports = não há portas livres em 127.0.0.1
demo-cannot-start = não foi possível iniciar um processo de { $program }
demo-command-failed =
    `plantaod { $command }` de { $node } terminou com { $status }:
    { $tail }
