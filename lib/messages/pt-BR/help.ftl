help-check = Acompanhar
help-recover = Backup e recuperação
help-lead = Liderança
help-machines = Servidores e chaves
help-data = Dados da clínica
help-privacy = Privacidade
help-tool = Utilitários
help-daily = Comandos do dia a dia
help-common = Comandos mais usados
help-install = Experimentar e instalar
help-emergency = Recuperação
help-diagnose = Diagnóstico
help-services = Serviços e instalação manual
help-usual-exits = { $codes }: veja plantao --help
help-more =
    Todos os comandos: plantao --help
    Ajuda de um comando: plantao COMANDO --help
    O manual: /ajuda, no sistema web de qualquer unidade
help-exit =
    { $key ->
        [0] concluído
        [1] falhou; veja a mensagem
        [2] comando incorreto, ou faltou confirmar
        [3] parte dos itens falhou
        [4] algo precisa de atenção
        [5] sem quórum ou sem líder
        [6] recusado por segurança
        [7] não encontrado, ou há mais de um
        [8] sem permissão
        [9] dados danificados ou diferentes
        [10] funcionou, mas a meta não foi cumprida
        [11] já em uso
        [12] sem conexão
        [13] provisório: gravado só em um nó
        [124] resultado desconhecido: pode ter sido feito
        [130] interrompido
       *[unlisted] {""}
    }
help-page-usage = Uso
help-page-commands = Comandos
help-page-command = COMANDO
help-page-arguments = Argumentos
help-page-options = Opções
help-page-options-in-usage = {"["}OPÇÕES]
help-page-global = Opções globais
help-page-examples = Exemplos
help-page-exits = Códigos de saída
help-page-default = padrão
help-page-values = valores
help-page-globals-are = Opções globais: plantao --help
help-page-unknown-argument = opção desconhecida: { $argument }
help-page-unknown-command = comando desconhecido: { $command }
help-page-missing = falta informar: { $argument }
help-page-missing-command = falta o comando
help-page-missing-value = falta o valor de { $argument }
help-page-bad-value =
    { $argument } não aceita o valor “{ $value }”{ HAS($why) ->
        [yes] : { $why }
       *[no] {""}
    }
help-page-conflict = { $argument } não combina com { $other }
help-page-not-utf8 = há um texto que não está em UTF-8
help-page-did-you-mean = você quis dizer: { $meant }
help-page-see-help = o que fazer: veja a ajuda do comando: --help
help-args-todo = Mostra o que falta fazer, por urgência
help-args-monthly = Faz a rotina do mês: backup, simulados e prova das cópias
help-args-logs = Mostra o log recente de um nó ou do sistema web dele
help-args-support = Reúne um arquivo para o suporte, sem dados de pacientes
help-args-restart = Reinicia os nós e os sistemas web, um de cada vez
help-args-status = Mostra os nós e se o cluster está funcionando
help-args-top = Acompanha o cluster em uma tela
help-args-health = Verifica se cada nó está funcionando
help-args-doctor = Procura problemas comuns e diz como resolver
help-args-events = Mostra o que aconteceu nos nós
help-args-endpoint = Mostra o endereço de um nó, para scripts
help-args-switchover = Passa a liderança a outro nó, sem perder dados
help-args-failback = Devolve a liderança ao nó preferido
help-args-failover = Torna um nó o líder quando o líder atual falha ou não responde
help-args-pause = Suspende por um tempo a troca automática de líder: se o líder parar, nenhum nó assume sozinho
help-args-resume = Reativa a troca automática de líder
help-args-node = Comandos para um nó
help-args-maintenance = Inicia ou encerra a manutenção de um servidor, ou do cluster inteiro
help-args-history = Mostra cada troca de líder e quanto tempo o cluster ficou sem gravar
help-args-notice = Avisos por e-mail e relatório mensal
help-args-door = Acesso de contingência: a equipe e os programas usam outra unidade quando o servidor para
help-args-outbox = Mostra as gravações provisórias que os nós fizeram isolados e ainda não enviaram
help-args-pending = Lista as pendências: o trabalho provisório que o cluster não aplicou e que aguarda uma pessoa
help-args-digest = Confere se todos os nós têm os mesmos dados
help-args-quorum = Examina o quórum, ou recupera o cluster que o perdeu
help-args-copies = Mostra onde estão as cópias dos dados
help-args-compliance = Comprova que há cópias suficientes, em locais suficientes
help-args-watch = Mostra as mudanças à medida que acontecem
help-args-import = Importa planilhas, calendários, arquivos FHIR e imagens de outro programa
help-args-bench = Mede o cluster sob carga; grava dados fictícios que não podem ser apagados
help-args-patient = Pacientes
help-args-agenda = Agendamentos
help-args-record = Registros de pacientes
help-args-consent = Consentimentos
help-args-image = Imagens clínicas
help-args-file = Documentos de pacientes e unidades: termos assinados, laudos, contratos
help-args-unit = Unidades
help-args-practitioner = Profissionais
help-args-room = Salas
help-args-restore = Desfaz alterações em agendamentos, pacientes e registros
help-args-archive = Faz o backup dos últimos 30 dias em discos e buckets
help-args-protect = Backup dos outros computadores da clínica, com o restic
help-args-drill = Simulados de recuperação: testam se os dados podem ser restaurados
help-args-audit = Trilha de auditoria: quem fez o quê
help-args-person = Gerencia as contas do sistema web
help-args-privacy = Tarefas da LGPD: prazos, cópias para pacientes, alertas, incidentes e relatórios
help-args-retention = Prazos de guarda dos dados de pacientes e bloqueios legais
help-args-erasure = Acompanha as eliminações de pacientes que o encarregado pede no sistema web
help-args-keys = Confere e troca a chave raiz e a chave de recuperação
help-args-lock = Gerencia a tranca, que mantém as chaves fora do disco do servidor para o caso de furto
help-args-pki = Gerencia os certificados da autoridade certificadora (AC) do cluster
help-args-member = Adiciona, substitui e remove nós, e define os votantes
help-args-token = Tokens para a entrada de nós novos
help-args-upgrade = Acompanha e conclui uma atualização de versão
help-args-context = Contextos: as conexões salvas com clusters
help-args-completion = Gera o script de autocompletar para o seu shell
help-args-runbook = Gera os roteiros de emergência para os nós atuais deste cluster
help-args-man = Grava as páginas de manual (man) de todos os comandos em um diretório
help-args-explain = Explica um código de erro ou um alerta
help-args-version = Mostra a versão
help-args = CLI para operar um cluster Plantão
help-authority-dir = Diretório da autoridade certificadora; padrão: o do contexto
help-authority-recovery-file = Arquivo com a chave de recuperação, se a AC for criptografada; padrão: perguntar
help-of-patient = Paciente
help-of-patient-newest-first = Do mais novo para o mais antigo
help-write-request-id = Repete o pedido com este número: ele é feito no máximo uma vez
help-write-not-after = Prazo do pedido; ao repetir, use o que a primeira tentativa mostrou
help-global-context = Contexto a usar no lugar do atual
help-global-config = Arquivo de contextos
help-global-endpoint = Endereços públicos, host:porta
help-global-admin-endpoint = Endereços de administração, host:porta
help-global-ca = Certificados raiz do cluster, em PEM
help-global-cert = Seu certificado, em PEM
help-global-key = Chave do certificado, em PEM, que só o dono pode ler
help-global-cluster = Nome curto do cluster que deve responder
help-global-output = Formato dos resultados
help-global-zone = Fuso horário; padrão: o da unidade, ou America/Sao_Paulo
help-global-color = Quando usar cores
help-global-timeout = Tempo máximo de espera, em segundos
help-global-stale = Lê do nó mais próximo, mesmo sem líder; os dados podem estar atrasados
help-global-staleness-max = Com --stale: recusa dados mais antigos que isto, em segundos
help-global-provisional = Se o nó da unidade estiver isolado, grava só nele (provisório) e sai com o código 13
help-global-no-input = Nunca pergunta; falha se precisar de uma resposta
help-global-quiet = Só mensagens de erro
help-residence-country = O país onde fica, como BR; sem esta opção, o terminal pergunta na primeira vez
help-residence-country-basis = Para um país que não seja o Brasil: registra esta base legal (LGPD, art. 33)
help-agenda-step-appointment = O agendamento: id ou rótulo
help-agenda-step-seen-version = Versão que você viu; o cluster recusa se outra já for a atual
help-agenda-step-reason = Motivo
help-agenda-book-id = Id que você escolhe para o novo objeto: UUID ou rótulo
help-agenda-book-document = Documento a guardar sem alteração, até 16 KiB
help-agenda-slot-unit = Unidade
help-agenda-slot-practitioner = Profissional
help-agenda-slot-room = Sala
help-agenda-slot-start = Horário de início, como '24/11/2026 14:45' no fuso da unidade
help-agenda-slot-end = Horário de término
help-agenda-slot-encaixe = Agenda como encaixe, com este motivo
help-agenda-get-content = Com o documento; a consulta fica na auditoria
help-agenda-get-raw = Escreve só o documento, sem alteração; inclui --content
help-agenda-of-whom-unit = Desta unidade
help-agenda-of-whom-practitioner = Deste profissional
help-agenda-of-whom-room = Desta sala
help-agenda-of-whom-patient = Deste paciente
help-agenda-list-day = Neste dia, no fuso da unidade (padrão: hoje)
help-agenda-list-from = A partir deste horário
help-agenda-list-to = Até este horário
help-agenda-list = Lista agendamentos de unidade, profissional, sala ou paciente
help-agenda-get = Mostra um agendamento
help-agenda-history = Mostra cada versão de um agendamento
help-agenda-book = Cria um agendamento
help-agenda-move = Muda o horário ou o local de um agendamento
help-agenda-amend = Corrige o serviço ou anota que o paciente confirmou presença
help-agenda-arrive = O paciente chegou
help-agenda-close = O paciente foi atendido
help-agenda-cancel = Cancela um agendamento e libera o horário
help-agenda-no-show = O paciente faltou; o horário fica livre
help-agenda-reopen = Desfaz uma falta, se o horário ainda está livre
help-audit-list-from = A partir desta entrada
help-audit-list-limit = Mostra no máximo N
help-audit-list-patient = Sobre este paciente
help-audit-list-module = Deste módulo
help-audit-list-actor = Deste autor (id da identidade)
help-audit-list = Lista as entradas, da mais antiga para a mais nova
help-audit-verify = Confere em um nó se a trilha de auditoria está íntegra
help-audit-who = Quem viu ou alterou os dados de um paciente, com nomes
help-bench-kind = O que medir
help-bench-clients = Número de clientes simultâneos
help-bench-seconds = Duração da medição, em segundos
help-bench-warmup = Aquecimento antes da medição, em segundos
help-bench-value-bytes = Tamanho do documento de um registro, em bytes
help-bench-bytes = Tamanho de cada imagem, em bytes
help-completion-shell = Qual shell
help-compliance-proof-challenge = Blocos sorteados que cada nó precisa comprovar (460 revelam uma perda de 1 % em 99 de 100 vezes)
help-compliance-proof-check-age = Uma cópia só conta se foi conferida dentro deste número de dias
help-compliance-proof-report = Grava o relatório como JSON neste arquivo
help-compliance-proof-sign = Assina o relatório com esta chave (veja pki report-key); a assinatura fica ao lado do relatório, com .sig no fim
help-compliance-three-two-one = Comprova que há três cópias conferidas, em duas mídias, uma delas fora
help-consent-revoke-consent = O consentimento: id ou rótulo
help-consent-grant-purpose = Finalidade; pode ser repetida
help-consent-grant-from = Válido desde
help-consent-grant-until = Válido até (padrão: sem fim)
help-consent-grant-document = Documento assinado a guardar sem alteração, obrigatório sem --term; acima de 48 KiB, o arquivo é guardado como em --term; - é a entrada padrão
help-consent-grant-term = Termo assinado de qualquer tamanho, como um PDF digitalizado; vira um documento do prontuário
help-consent-list = Lista os consentimentos de um paciente
help-consent-get = Mostra um consentimento; a consulta fica na auditoria
help-consent-get-raw = Escreve só o documento, sem alteração
help-consent-grant = Registra um consentimento do paciente
help-consent-revoke = Revoga um consentimento; ele fica guardado e não volta a valer
help-context-add-name = Nome do contexto
help-context-add-label = Rótulo deste cluster nos pedidos de confirmação, como PRODUÇÃO
help-context-add-admin-cert = Certificado de administração (padrão: o de --cert)
help-context-add-admin-key = Chave de administração (padrão: a de --key)
help-context-add-replace = Substitui um contexto de mesmo nome
help-context-setup-host = Nome ou endereço IP de qualquer nó
help-context-setup-port = Porta do nó para programas
help-context-setup-name = Nome deste computador no certificado (padrão: o nome que ele tem no sistema)
help-context-list = Lista os contextos
help-context-use = Escolhe o contexto atual
help-context-add = Cria um contexto com --cluster, --endpoint, --ca, --cert e --key
help-context-setup = Dá acesso de operador a este computador, com o pendrive da AC e o endereço de um nó
help-context-rm = Remove um contexto; os certificados e as chaves continuam no disco
help-context-show = Mostra um contexto (padrão: o atual)
help-copies-patient = Das imagens deste paciente
help-copies-image = Desta imagem
help-copies-module = Mostra as cópias de todos os dados deste tipo
help-digest-wait = Tempo máximo de espera pela comparação, em segundos
help-directory-of-unit = Só desta unidade
help-directory-list = Lista salas
help-directory-add = Cadastra uma sala
help-directory-rename = Muda o nome de uma sala
help-directory-retire = Desativa uma sala; os dados dela continuam guardados
help-directory-list-2 = Lista profissionais
help-directory-add-2 = Cadastra um profissional
help-directory-rename-2 = Muda o nome de um profissional
help-directory-retire-2 = Desativa um profissional; os dados dele continuam guardados
help-directory-list-3 = Lista unidades
help-directory-add-3 = Cadastra uma unidade
help-directory-rename-3 = Muda o nome de uma unidade
help-directory-retire-3 = Desativa uma unidade; os dados dela continuam guardados
help-directory-zone = Define o fuso horário da agenda de uma unidade
help-doctor-all = Mostra também o que está em ordem
help-door-open-name = Nome de DNS exclusivo do acesso de contingência, apontado para o nó externo; as opções omitidas não mudam
help-door-open-programs = Permite que os clientes da API também usem o acesso de contingência
help-door-open-no-programs = Fecha o acesso de contingência para os clientes da API
help-door-open-without-caa = Não exige o registro CAA. Quem controlar o nó externo poderá então ler senhas
help-door-open-with-caa = Volta a exigir o registro CAA
help-door-open-port = Porta TCP para os navegadores; padrão: 443
help-door-open-programs-port = Porta TCP para os programas; padrão: 7404
help-door-open-challenge-port = Porta TCP em que a autoridade certificadora confere o nome; as públicas só usam a 80
help-door-open-acme = Diretório ACME de outra autoridade certificadora que não a Let's Encrypt
help-door-open-acme-ca = Certificado raiz de um servidor ACME em que o sistema não confia
help-door-open-certificate = Cadeia de certificados que você mesmo renova, em vez de ACME
help-door-open-certificate-key = Chave desse certificado
help-door-open = Abre o acesso de contingência no nó externo, ou o confere e altera; aceita os termos de serviço do provedor ACME
help-door-close = Fecha o acesso de contingência e apaga o cadastro de todos os navegadores
help-door-close-yes = Não pede confirmação
help-door-show = Mostra se a equipe de cada unidade continuaria sem o servidor dela
help-endpoint-role = O líder, ou um nó para consultas
help-endpoint-plane = Qual endereço: o dos programas ou o de administração
help-events-follow = Continua em execução e mostra os novos eventos
help-events-count = Encerra após N eventos
help-explain-code = Um código, como PLT-1204 ou 1204, ou um alerta, como PlantaoNoLeader
help-failover-to = Nó que vai liderar: nome ou número
help-failover-reason = Motivo, para o histórico, visível a todos os operadores: não escreva nome de pessoa
help-file-one-file = O documento ou a imagem: id ou rótulo
help-file-list-withdrawn = Lista os documentos e as imagens retirados do prontuário de um paciente
help-file-list-removed = Lista os documentos removidos de uma unidade
help-file-get-document = O documento: id ou rótulo
help-file-get-out = Arquivo a gravar; - é a saída padrão
help-file-get-force = Substitui arquivos que já existem
help-file-put = Guarda um documento de qualquer tipo, até 2 GiB; termina quando ele está em dois locais
help-file-get = Copia um documento para um arquivo; fica na auditoria
help-file-list = Lista os documentos de um paciente ou de uma unidade; fica na auditoria
help-file-withdraw = Retira do prontuário um documento ou uma imagem; o arquivo continua guardado
help-file-remove = Remove um documento da unidade; ele pode ser recuperado por 30 dias
help-file-restore = Traz de volta um documento ou uma imagem que foi retirado ou removido
help-history-since = Só as trocas a partir deste horário, ou dos últimos 3d (três dias)
help-history-limit = No máximo N, da mais recente para a mais antiga
help-image-get-images = As imagens: ids ou rótulos
help-image-get-out = Diretório dos arquivos; - escreve uma imagem na saída padrão
help-image-get-thumbnail = A miniatura em vez da imagem original
help-image-get-range = Só estes bytes, contados de 0: 0-1023, ou 1024- até o fim
help-image-put-paths = Arquivos, ou diretórios com tudo o que há neles
help-image-put-consent = Consentimento para imagens clínicas: id, rótulo ou começo de um id
help-image-put-unit = Unidade (padrão: a do consentimento)
help-image-put-kind = Tipo, como before, after ou exam: letras e algarismos
help-image-put-visit = Agendamento em que a imagem foi feita
help-image-put-taken = Quando foi feita (padrão: data da câmera ou do aparelho; sem ela, data do arquivo)
help-image-put-remarks = Observações, guardadas criptografadas com as imagens; - é a entrada padrão
help-image-put-keep-names = Guarda também os nomes dos arquivos, criptografados
help-image-put-ignore-dicom-patient = Guarda arquivos DICOM mesmo que o cabeçalho indique outra pessoa
help-image-put-at-once = Número de imagens transferidas em paralelo
help-image-put-wait = Tempo máximo sem progresso, inclusive na cópia para o segundo local, em segundos
help-image-put = Guarda imagens; termina quando cada uma está em dois locais
help-image-get = Copia imagens para arquivos com o nome do id; fica na auditoria
help-image-list = Lista as imagens de um paciente
help-image-show = Mostra os dados de uma imagem, com nome e observações; fica na auditoria
help-image-show-image = A imagem: id ou rótulo
help-image-verify = Confere uma imagem e as cópias dela em cada nó; fica na auditoria
help-lead-start = Inicia a manutenção: o nó passa a liderança, e a ausência dele não gera e-mail
help-lead-stop = Encerra a manutenção, assim que o nó ficar em dia
help-lead-maintenance-node = Nó: nome ou número; padrão: o cluster inteiro, o que silencia os avisos dele e adia as tarefas automáticas
help-lead-maintenance-force = Inicia mesmo que os outros não consigam continuar sem este nó, ou que ele não consiga iniciar de novo
help-lead-maintenance-wait = Quanto o nó pode demorar para ficar em dia, em segundos
help-lead-drain = Põe um nó em manutenção sem prazo: ele não lidera, e os programas usam outro; os dados dele continuam lá
help-lead-undrain = Tira um nó da manutenção: ele volta a liderar e atender
help-lead-prefer = Escolhe o nó que deve liderar sempre que puder
help-lead-prefer-node = Nó: nome ou número
help-lead-prefer-none = Remove a preferência: qualquer nó com a chave raiz pode liderar
help-lead-until = Quando termina sozinho: um horário, ou 2h (daqui a duas horas); no máximo 24 horas
help-lead-consent-reason = Motivo, visível a todos os operadores: não escreva nome de pessoa
help-logs-node = O nome ou o número do nó
help-logs-page = Mostra o log do sistema web desse nó
help-logs-lines = Número de linhas a mostrar, a partir do fim
help-man-out = Diretório das páginas; criado se não existir
help-man-force = Substitui páginas que já existem
help-monthly-places = Os discos ou buckets de backup
help-monthly-ask-paper = Também reconstrói os dados de cada cópia, como em uma restauração. Exige a chave de recuperação e o plantaod neste computador
help-monthly-recovery-file = Arquivo com a chave de recuperação: também reconstrói os dados, como numa restauração. Exige o plantaod neste computador
help-monthly-folder = Aceita uma pasta comum no disco deste computador onde se espera um disco
help-notice-set-smtp = Servidor de e-mail, host:porta; substitui também o TLS e o login
help-notice-set-security = Padrão: tls na porta 465, starttls nas outras
help-notice-set-smtp-ca = Certificado raiz de um servidor de e-mail que o sistema não conhece
help-notice-set-user = Usuário no servidor de e-mail
help-notice-set-password-file = Arquivo com a senha; padrão: perguntar
help-notice-set-from = Remetente
help-notice-set-to = Destinatários
help-notice-set-contact = Para quem ligar, nos e-mails e na página de situação
help-notice-set-monitor = URL de um monitor externo, que o líder chama a cada dois minutos; off o remove
help-notice-set-off = Desliga os e-mails e apaga o servidor e os destinatários
help-notice-set = Altera o servidor de e-mail, os destinatários ou o contato; o resto não muda
help-notice-show = Mostra a configuração e as mensagens que aguardam envio
help-notice-test = Envia agora uma mensagem de cada nó
help-notice-test-report = Envia o relatório mensal
help-notice-test-node = Só este nó envia; padrão: todos, ou o líder com --report
help-notice-retire-page = Encerra os avisos sobre um sistema web desativado de propósito
help-notice-retire-page-node = Nó que o sistema web usava
help-outbox-result = Mostra o resultado de pedidos provisórios
help-outbox-result-requests = Ids dos pedidos, como as gravações provisórias os mostraram
help-outbox-import = Envia a caixa de saída de um disco resgatado por meio de um nó ligado; pode ser repetido
help-outbox-node = Só este nó, pelo nome ou pelo número
help-outbox-entries = Lista os pedidos que aguardam, em vez dos nós
help-patient-who-from = Arquivo JSON com name, cpf, phones, email, birth_date; - é a entrada padrão
help-patient-who-name = Nome completo
help-patient-who-social-name = Nome social, pelo qual o paciente é chamado; '' apaga
help-patient-who-cpf = CPF
help-patient-who-phone = Telefone; pode ser repetido
help-patient-who-email = E-mail
help-patient-who-birth-date = Data de nascimento, DD/MM/AAAA ou AAAA-MM-DD
help-patient-who-document = Documento a guardar sem alteração, até 48 KiB
help-patient-merge-duplicate = Cadastro que some das buscas
help-patient-merge-into = Cadastro que fica
help-patient-merge-undo = Separa os cadastros de novo
help-patient-amend-patient = O paciente: id, rótulo ou começo do id
help-patient-register-unit = Unidade que cadastra
help-patient-find-text = Partes do nome, data de nascimento, CPF, e-mail ou final do telefone
help-patient-find-cpf = Por CPF; - lê da entrada padrão
help-patient-find-phone = Por telefone; - lê da entrada padrão
help-patient-find-name = Por parte do nome, com pelo menos 3 letras; - lê da entrada padrão
help-patient-list = Lista os pacientes, sem os nomes
help-patient-get = Mostra um paciente; a consulta fica na auditoria
help-patient-get-version = Esta versão em vez da atual
help-patient-find = Busca pacientes; a consulta fica na auditoria
help-patient-register = Cadastra um paciente
help-patient-amend = Corrige os dados de um paciente, e guarda a versão antiga; --name e --from substituem todos os campos
help-patient-merge = Unifica dois cadastros da mesma pessoa
help-pending-apply-start = Outro horário de início, como '24/11/2026 14:45' no fuso da unidade
help-pending-apply-end = Outro horário de término (padrão: o agendamento mantém a duração)
help-pending-apply-practitioner = Outro profissional
help-pending-apply-room = Outra sala
help-pending-which-item = A pendência: id ou começo do id
help-pending-which-seen-count = Número de pedidos que você viu na pendência; o comando falha se agora houver mais
help-pending-show = Mostra uma pendência e os dados com que ela conflita; a leitura é auditada
help-pending-apply = Aplica uma pendência em seu nome, como está ou em outro horário
help-pending-discard = Encerra uma pendência sem aplicá-la
help-person-change-name = Nome que as pessoas veem
help-person-change-role = Todos os perfis daqui em diante, separados por vírgulas
help-person-change-unit = Todas as unidades daqui em diante, separadas por vírgulas
help-person-change-all-units = Dá acesso a todas as unidades
help-person-change-practitioner = Profissional cuja coluna na agenda é a desta pessoa
help-person-change-no-practitioner = A pessoa fica sem coluna na agenda
help-person-login = Usuário com que a pessoa entra
help-person-list = Lista as pessoas e seus perfis
help-person-list-due = Só quem tem revisão pendente: a cada trimestre e depois de uma restauração
help-person-invite = Convida uma pessoa e mostra o link dela
help-person-invite-role = Perfil da pessoa; separe vários por vírgulas
help-person-invite-unit = Unidades da pessoa; padrão: todas
help-person-change = Altera o nome, os perfis, as unidades ou a coluna de uma pessoa na agenda
help-person-confirm = Confirma um convite, uma redefinição ou uma mudança de perfis feita por outra pessoa, ou um usuário que voltou com uma restauração
help-person-confirm-ask-paper = Pede a chave de recuperação, que confirma um convite, uma redefinição ou um usuário restaurado no lugar de um gestor
help-person-confirm-recovery-file = Lê a chave de recuperação deste arquivo, em vez de pedi-la
help-person-decline = Recusa uma mudança de perfis ou unidades que aguarda a confirmação de uma segunda pessoa
help-person-reset = Apaga a senha e o segundo fator e mostra um link novo
help-person-end = Encerra o acesso de uma pessoa
help-pki-init = Cria a autoridade certificadora de um cluster novo
help-pki-init-dir = Diretório da autoridade certificadora
help-pki-init-network = Nome curto do cluster: a-z, 0-9 e hífen
help-pki-issue = Emite um certificado para um nó, uma pessoa ou um programa
help-pki-admit = Libera de novo um certificado suspenso por falta de uso
help-pki-renew = Renova certificados que já passaram de dois terços da validade
help-pki-revoke = Revoga um certificado antes do vencimento
help-pki-crl = Assina a lista de certificados revogados, para os nós
help-pki-rotate-ca = Troca o certificado raiz da AC em três passos, sem parar o cluster
help-pki-report-key = Cria a chave que assina relatórios e o arquivo que outros usam para conferi-los
help-pki-report-key-file = Arquivo da chave; a parte pública fica ao lado, como ARQUIVO.pub
help-pki-list = Lista os certificados emitidos
help-pki-list-dir = Lista os certificados que esta AC emitiu; padrão: os que o cluster conhece
help-pki-list-due = Só os certificados em uso que precisam de renovação
help-quorum-show = Mostra quem vota, quem responde e o que você perderia se os outros não voltassem
help-quorum-recover = Recupera o cluster a partir de um só nó, quando a maioria se perdeu de vez
help-record-amend-record = O registro: id ou rótulo
help-record-amend-document = Documento a guardar sem alteração, até 48 KiB; - é a entrada padrão
help-record-add-kind = Tipo, como o FHIR o chama, por exemplo Observation
help-record-add-authored = Data do registro (padrão: agora)
help-record-withdraw-undo = Devolve o registro ao prontuário
help-record-list-withdrawn = Lista os registros retirados, em vez dos outros
help-record-list = Lista os registros de um paciente, sem o conteúdo
help-record-get = Mostra um registro; a consulta fica na auditoria
help-record-add = Adiciona um registro
help-record-amend = Corrige um registro, com o motivo; a versão antiga fica guardada
help-record-withdraw = Retira um registro do prontuário, com o motivo; ele fica guardado
help-restart-node = Só este nó e os sistemas web dele; padrão: todos
help-restart-page = Só os sistemas web
help-restart-outdated = Só os serviços que têm uma versão nova instalada
help-restart-force = Reinicia este nó mesmo que o cluster não esteja bem; as gravações podem parar
help-restart-wait = Quanto cada serviço pode demorar para reiniciar, em segundos
help-restart-dry-run = Mostra a ordem e não reinicia nada
help-retention-expired = Lista as pessoas cujo prazo de guarda venceu
help-retention-show = Mostra o prazo de guarda dos prontuários, ou o prazo e os bloqueios de um paciente
help-retention-holds = Lista os bloqueios legais
help-retention-hold = Põe um paciente sob bloqueio legal, o que impede e cancela a eliminação dele
help-retention-hold-reason = Por que os dados devem ficar, como o número de um processo; - lê da entrada padrão
help-retention-set = Define por quantos anos um prontuário é guardado após o último registro
help-retention-set-years = De 20 a 100
help-runbook-out = Diretório das páginas (padrão: a saída padrão)
help-runbook-contact = Para quem ligar, como 'Operação: 11 5555-0100'; pode ser repetido
help-runbook-force = Substitui páginas que já existem e apaga as de nós removidos
help-status-check = Sai com código 4 se algo precisa de atenção, 5 se não há líder
help-status-watch = Atualiza a cada 2 segundos
help-status-interval = Atualiza a cada SEG segundos
help-support-to = O arquivo novo; padrão: plantao-support-HORA.json
help-switchover-failback-expect-leader = Só continua se este nó for o líder agora
help-switchover-cancel = Cancela a troca de líder agendada
help-switchover-to = Nó que assume: nome ou número (padrão: qualquer votante em dia)
help-switchover-at = Agenda a troca de líder para um horário, ou após um prazo como 2h; ela só ocorre se for segura na hora
help-todo-accept = Aceita um risco conhecido por um ano
help-todo-accept-id = O item, como aparece na lista
help-todo-accept-reason = Por que a clínica aceita o risco; o gestor lê este texto
help-todo-done = Marca como feito um passo manual, que o cluster não consegue detectar
help-todo-reopen = Devolve à lista um risco aceito ou um passo dado como feito
help-todo-all = Mostra também os riscos aceitos
help-todo-check = Termina com 4 se falta fazer algo, e com 5 se o trabalho parou ou é só provisório
help-token-create-off-site = Para um nó externo, que nunca recebe a chave raiz
help-token-create-learner = O nó não vai votar
help-token-create-hours = Validade, em horas
help-token-create = Cria um token de uso único para a entrada de um nó
help-upgrade-finalize-to = Formato desejado (padrão: o mais novo que todos os nós leem)
help-upgrade-finalize-reason = Motivo, guardado no cluster para os operadores
help-upgrade-finalize-dry-run = Só diz se o cluster aceitaria; não faz nada
help-upgrade-finalize-confirm = Confirma sem perguntar: repita aqui o nome do cluster
help-upgrade-status = Mostra a versão de cada nó, o que falta e o próximo comando
help-upgrade-finalize = Conclui a atualização, para sempre: versões antigas deixam de funcionar
help-watch-from = A partir deste índice (padrão: só o que acontecer daqui em diante)
help-watch-module = Só deste módulo; pode ser repetido
help-watch-count = Encerra após N mudanças
help-server-archived-archive-from = Um disco de backup, s3://BUCKET/PREFIXO ou o diretório de dados de um nó. Outras cópias suprem os arquivos danificados
help-server-archived-archive-recovery-file = Arquivo com a chave de recuperação. Sem ele, o comando pede a chave, o que exige um terminal
help-server-archived-archive-at = Como '22/12/2026 17:55', no fuso de PLANTAO_ZONE ou de São Paulo, ou 2026-12-22T17:55-04:00. Padrão: o fim do backup
help-server-archived-archive-history = A linha do tempo a ler, se o backup tiver várias (cada restauração inicia uma). Padrão: a única que houver, ou perguntar
help-server-archived-archive-accept-loss = Continua sem o que está danificado em todas as cópias e lista o que falta
help-server-archived-archive-erasures = Uma lista de eliminações, recebida por e-mail ou salva com `plantao erasure save-list`. Os pacientes dela continuam eliminados
help-server-check-config-reference = Mostra a configuração de referência
help-server-init-cluster = Nome do cluster, o mesmo dos certificados: letras minúsculas, dígitos e hífens
help-server-init-recovery-file = Onde gravar a chave de recuperação, fora do diretório de dados; - mostra a chave na tela
help-server-inspect-verify-output = Formato da saída
help-server-join-invitation = O convite que `plantao member add NOME` mostrou. Com ele são criados chaves, configuração, certificado e serviço
help-server-join-request = Cria as chaves e grava neste arquivo um pedido para `plantao member add --request`
help-server-join-ca = Com --request: o arquivo ca.crt do pendrive da AC. Só uma resposta dessa AC é aceita
help-server-join-answer = Entra no cluster com esta resposta de `plantao member add --request`
help-server-join-peer = Endereço em que qualquer membro atende os outros nós, host:porta
help-server-join-token-file = Arquivo com o token; nunca na linha de comando, onde outros poderiam lê-lo
help-server-join-certificate = Certificado spiffe://<cluster>/node/new/<nome>; padrão: o da configuração
help-server-join-key = A chave desse certificado
help-server-join-call-later = Dispensa o teste de conexão do membro com este nó, se o endereço deste nó ainda não funciona
help-server-join-recovery-file = Arquivo com a chave de recuperação, se não sobrou nenhuma unidade para entregar a chave raiz
help-server-log-copies-reports = Um relatório de cada nó do cluster
help-server-config = Arquivo de configuração
help-server-config-set = Um valor que prevalece sobre o arquivo e o ambiente, como raft.timers=lan; pode ser repetida
help-server-probe-leader = Só tem sucesso se o nó conhece um líder e, portanto, pode gravar
help-server-program-setup = Instala o primeiro servidor de um cluster: chaves, configuração, certificado, serviço e o seu acesso
help-server-program-run = Executa o nó
help-server-program-init = Inicializa o primeiro nó com uma configuração feita por você; `setup` já faz isso
help-server-program-join = Coloca este servidor em um cluster, com um convite, um arquivo de pedido ou um token
help-server-program-relay = Executa um relay temporário para as unidades atrás de NAT que perderam o seu, e depois entra no cluster no lugar dele
help-server-program-lock = Tranca um servidor já instalado: as chaves ficam só na memória. Um especialista ainda pode recuperar do disco as chaves antigas
help-server-program-move = Atualiza o nó e o sistema web depois que o endereço deste servidor mudou
help-server-program-unlock = Executa o serviço que desbloqueia um servidor trancado após um reinício
help-server-program-check-config = Confere uma configuração ou mostra a de referência
help-server-program-probe = Verifica se o nó deste servidor está funcionando: para contêineres e supervisores
help-server-program-inspect = Mostra o que há no diretório de um nó parado
help-server-program-verify = Confere todos os arquivos de um nó parado
help-server-program-log-copies = Mostra quais nós têm cópias íntegras das alterações que outro nó não consegue ler
help-server-program-restore = Recria o primeiro nó com um backup e a chave de recuperação, após a perda de todos os nós
help-server-program-extract = Exporta todos os dados, sem criptografia, de um backup ou de um nó parado; exige a chave de recuperação
help-server-program-unseal = Devolve a chave raiz ao nó parado de uma unidade, com a chave de recuperação
help-server-program-quorum = Recupera o cluster a partir de um nó parado, após a perda definitiva da maioria
help-server-program-demo = Executa um cluster de demonstração neste computador: duas unidades e um nó externo
help-server-program-completion = Gera o script de autocompletar de um shell
help-server-program-man = Grava uma página de manual para cada comando
help-server-program = Mantém agenda, registros e imagens de uma clínica disponíveis quando um servidor, um link ou uma unidade falha
help-server-replay-check-from = Confere esta cópia do backup, reconstruindo os dados, em vez do diretório do nó; pode ser repetida
help-server-replay-check-recovery-file = Arquivo com a chave de recuperação
help-server-replay-check-ask-paper = Como --recovery-file, mas pergunta a chave de recuperação no terminal
help-server-run-check = Só confere se a configuração, os certificados e as chaves permitem iniciar
help-server-unlock-mount = Só monta a pasta das chaves na memória, para que o serviço não precise de permissão para montar
help-language-lang-option-lang = Idioma das mensagens; padrão: português se o locale for português, senão inglês
help-agenda-amend-detail-service = O que o paciente vem fazer, em até 80 caracteres
help-agenda-amend-detail-confirmed = O paciente confirmou presença
help-agenda-amend-detail-unconfirmed = Retira a confirmação
help-archive-attach-name = Nome para escrever no disco; padrão: o que ele já tem, ou o rótulo dele
help-archive-attach-node = Copia deste nó; padrão: o mesmo da última vez ou o primeiro que responder
help-archive-attach-verify = Também confere o que a cópia já tem e substitui os arquivos danificados
help-archive-attach-take-over = Se o backup tiver outra linha do tempo, como a de um ensaio de restauração, deixa-a de lado; não apaga nenhum arquivo
help-archive-auto-socket = A configuração archive.socket do nó
help-archive-auto-mount-point = Um diretório vazio em que os discos são montados durante a gravação
help-archive-auto-device = Observa só este dispositivo; pode ser repetido
help-archive-place = Um diretório, ou s3://BUCKET/PREFIXO com as variáveis AWS_* definidas
help-archive-status = Mostra o local, o período e a idade de cada cópia do backup
help-archive-attach = Faz o backup em um disco conectado a este computador ou em um bucket S3
help-archive-auto = Faz o backup em cada disco conhecido que for conectado a este servidor; o serviço plantao-backup executa isto
help-archive-detach = Informa se o disco já pode ser desconectado
help-archive-verify = Confere todos os arquivos de uma cópia e informa o que uma restauração traria; não precisa do cluster
help-archive-restore-images = Restaura de um backup as imagens que faltam em um nó, primeiro as dos pacientes agendados
help-archive-prune = Remove de um disco os blocos de backups já limpos e de imagens eliminadas; funciona sem o cluster
help-archive-forget = Deixa de acompanhar uma cópia que saiu de uso; não apaga nenhum arquivo
help-archive-forget-id = O início do id da cópia, como em `plantao backup status`
help-archive-prune-place = O diretório da cópia
help-archive-prune-dry-run = Mostra o que seria removido, sem remover nada
help-archive-restore-images-places = Um diretório, ou s3://BUCKET/PREFIXO com as variáveis AWS_* definidas. Os seguintes substituem arquivos danificados
help-archive-restore-images-node = O nó que recebe as imagens. Padrão: o nó de unidade em que faltam mais
help-archive-restore-images-accept-loss = Desiste das imagens que nenhuma cópia tem intactas e encerra o aviso PLT-2339
help-archive-verify-history = A linha do tempo a conferir, se o backup tiver várias (cada restauração inicia uma)
help-audit-who-since = A partir deste dia ou horário, ou neste período, como 30d
help-directory-add-zone-unit = Nome curto para comandos e certificados, como centro
help-directory-add-zone-name = Por exemplo, America/Manaus
help-directory-add-in-unit-label = Nome curto para comandos, único no cluster, como centro-sala-1
help-directory-add-in-unit = Unidade a que pertence
help-directory-change-retire-label = Nome curto ou id, que não mudam
help-directory-change-retire-undo = Reativa
help-drill-run-scenario = deletion: desfazer um dia. corruption: um arquivo danificado. ransomware: só resta o disco ou o bucket. network-loss: só as cópias desta unidade. storage-failure: só o backup de outro nó
help-drill-run-node = A unidade que executa o simulado; padrão: uma que esteja em dia
help-drill-run-from = Para ransomware: o caminho do disco ou do bucket no servidor dessa unidade; padrão: a cópia atualizada por último
help-drill-run = Restaura em um ambiente isolado, compara com o cluster e mede a perda e o tempo
help-drill-list = Lista os simulados, a partir do mais recente
help-drill-list-overdue = Só os cenários sem restauração bem-sucedida há 35 dias; código de saída 10 se houver algum
help-drill-report = Grava o relatório assinado de um simulado
help-drill-report-number = O número do simulado
help-drill-report-out = O relatório; os arquivos .sig e .pub são gravados ao lado
help-erasure-destroyed-node = O nó removido: nome ou número
help-erasure-destroyed-copy = O backup que saiu de uso: nome ou id, como no relatório
help-erasure-list = Lista as eliminações, da mais recente à mais antiga
help-erasure-report = Mostra quais nós e backups já eliminaram o paciente; código de saída 10 enquanto faltar algum
help-erasure-report-number = O número da eliminação
help-erasure-report-out = Grava neste diretório o relatório, a assinatura e a chave pública do cluster
help-erasure-cancel = Cancela uma eliminação que ainda não foi executada
help-erasure-save-list = Salva a lista assinada de eliminações, que impede a volta de pacientes eliminados em uma restauração
help-erasure-save-list-out = O arquivo a gravar; uma lista anterior é substituída
help-erasure-load-list = Após uma restauração, elimina de novo os pacientes de uma lista salva
help-erasure-load-list-file = A lista mais recente que a clínica tem
help-erasure-load-list-none = Declara que não existe lista mais recente
help-erasure-destroyed = Declara a destruição dos discos de um nó removido, ou de um backup que saiu de uso
help-erasure-stolen = Declara o furto ou a perda de um nó removido, ou de um backup que saiu de uso
help-erasure-release = Permite que importações tragam de novo um paciente eliminado
help-file-put-path = O arquivo; o nome é guardado criptografado
help-file-put-patient = Paciente em cujo prontuário ele entra
help-file-put-unit = Unidade dona do documento; com --patient, a que o guarda (padrão: a do paciente)
help-file-put-kind = Tipo: term (termo; a recepção pode abrir), report (laudo), contract (contrato) ou outra palavra (padrão: other)
help-file-put-consent = Consentimento a que este termo assinado pertence
help-file-put-date = Data do documento (padrão: a última alteração do arquivo)
help-file-put-remarks = Observações, guardadas criptografadas com o documento
help-import-file-paths = Pastas, arquivos ou ZIPs
help-import-file-unit = Unidade dos dados que não informam uma
help-import-file-source = Nome do sistema de origem, para não misturar os códigos dele com os de outro
help-import-file-dry-run = Simula: mostra o que seria importado, sem gravar nada
help-import-file-update = Aplica correções, remarcações, cancelamentos e revogações; o que a equipe alterou fica
help-import-file-encaixe = Importa como encaixe os agendamentos desta origem que se sobrepõem
help-import-file-missing = Com --update: o que fazer com os agendamentos futuros desta origem que faltam na exportação
help-import-file-trust-export = Aceita uma exportação mais antiga do que a anterior, sem uma das tabelas ou sem o fim da última linha
help-import-file-every = Avisa se esta origem não for importada de novo neste prazo, como 24h; 0 desliga o aviso e dispensa arquivos
help-import-file-columns = Arquivo que corrige o significado das colunas
help-import-file-print-columns = Mostra o significado das colunas, como um arquivo para --columns, e não importa nada
help-import-file-refused = Grava nesta pasta as linhas recusadas, cada uma com o motivo
help-import-file-same-person = Este possível duplicado é o paciente já cadastrado: ARQUIVO:LINHA ou o código na origem; pode ser repetido
help-import-file-other-person = Este possível duplicado é outra pessoa: ARQUIVO:LINHA ou o código na origem; pode ser repetido
help-import-file-read-back = Lê cada documento de volta e compara byte a byte
help-import-file-conflicting = Para teste: arquivo de agendamentos em conflito, que o cluster precisa recusar
help-import-undo-import = A importação: id ou começo do id
help-import-undo-last = A importação mais recente que alterou algo
help-import-undo-dry-run = Só conta o que seria desfeito
help-import-list = Lista as importações e as origens que são esperadas regularmente
help-import-undo = Retira o que uma importação trouxe e restaura o que ela mudou; revogações e trabalho posterior ficam
help-keys-rotate = Troca a chave raiz e a chave de recuperação; repita o comando para continuar
help-keys-status = Mostra a situação das chaves e o que falta fazer em uma troca
help-keys-cancel = Cancela uma troca de chaves que ainda não entrou em vigor
help-keys-check-paper = Confere se a chave de recuperação está certa; faça isso uma vez por ano
help-keys-check-paper-recovery-file = Arquivo com a chave de recuperação atual; padrão: perguntar
help-keys-rotate-recovery-file = Arquivo com a chave de recuperação anterior à troca; padrão: perguntar
help-keys-rotate-paper-lost = A chave de recuperação foi perdida: espera três dias e depois cria outra AC
help-keys-rotate-stick-lost = O pendrive da AC foi perdido: espera três dias e depois cria outra AC
help-keys-rotate-not-exposed = Nenhuma chave foi furtada nem exposta; autenticadores e contas continuam valendo
help-keys-rotate-new-recovery-file = Grava a nova chave de recuperação neste arquivo, e a lê dali para continuar
help-keys-rotate-absent = Continua sem esta unidade, que não responde, mas cujo servidor você sabe que está seguro; pode ser repetido
help-keys-rotate-dir = O pendrive da autoridade certificadora, ou um vazio após uma perda; padrão: o do contexto
help-keys-rotate-no-wait = Não espera a confirmação do gestor nem a troca
help-keys-rotate-again = Começa outra troca, em vez de concluir os passos da última
help-lock-status = Mostra quais servidores têm tranca, e se algum foi desbloqueado depois que parou de responder
help-lock-status-since = A partir de quando o furto pode ter ocorrido, ou há quanto tempo, como 3d
help-lock-block = Suspende o desbloqueio automático de um servidor e os navegadores da unidade dele
help-lock-allow = Libera o desbloqueio automático; dentro de uma hora, o servidor pode ser desbloqueado uma vez mesmo em outro roteador
help-member-change-nodes = Nós: nomes, números ou começos dos nomes
help-member-change-allow-fewer-voters = Aceita ficar com menos de três votantes
help-member-invite-call = Endereço público do servidor novo. O cluster se conecta a ele, o que é necessário se o cluster está atrás de CGNAT
help-member-invite-call-port = Com --call: o --port com que o servidor novo é instalado
help-member-join-reinit-node = Nó: nome, número ou começo do nome
help-member-join-reinit-confirm = Confirma sem perguntar: repita aqui o nome do nó
help-member-join-replace-old = Nó que sai: nome, número ou começo do nome
help-member-join-replace-with = Nó sem voto que entra no lugar (padrão: um nó novo, com um token)
help-member-join-replace-confirm = Confirma sem perguntar: repita aqui o nome do nó que sai
help-member-join-replace-invite = Convida um servidor novo com o mesmo nome e revoga os certificados do antigo
help-member-join-add-name = Convida um servidor novo com este nome; sem ele, gera só um token para a entrada manual
help-member-join-add-request = Em vez de convidar, admite o servidor que gravou este arquivo com `plantaod join --request`
help-member-join-add-answer = Com --request: grava aqui a resposta para `plantaod join --answer`
help-member-join-add-voter = Para um token, sem NOME: o nó passa a votar quando estiver em dia; sem isto, só guarda cópia dos dados
help-member-list-all = Inclui os nós removidos
help-member-list = Lista os nós do cluster e as mudanças em andamento
help-member-show = Mostra um nó
help-member-add = Convida um servidor novo e espera até ele ficar em dia
help-member-diff = Mostra a mudança de membros em andamento e o que ela espera
help-member-promote = Dá voto a nós sem voto
help-member-demote = Tira o voto de nós, que continuam recebendo os dados
help-member-replace = Põe um nó no lugar de outro, que sai para sempre
help-member-remove = Remove um nó para sempre, depois que outros nós têm os arquivos dele
help-member-reinit = Traz de volta um nó que perdeu o disco, com o mesmo nome
help-member-removal-haste-now = Remove o nó agora, sem esperar que outros nós tenham os arquivos dele; um nó que não responde sempre sai na hora
help-member-removal-haste-accept-loss = Remove o nó agora, mesmo que ele tenha a única cópia de alguns arquivos
help-outbox-import-directory = Uma caixa de saída, o espelho dela ou o diretório de dados de um nó
help-outbox-import-node = O nó que faz o envio; padrão: o nó de uma unidade que alcança a maioria
help-pki-issue-whom-node = Nó, pelo número
help-pki-issue-whom-new-node = Nó que vai entrar no cluster, pelo nome
help-pki-issue-whom-name = Pessoa ou programa: um nome que não seja dado pessoal, como balcao-1
help-pki-issue-out = Diretório para o certificado e sua chave
help-pki-issue-role = Perfil: reception (recepção), clinician (profissional de saúde), finance, manager (gestor), operator, auditor, dpo ou integration (programa)
help-pki-issue-unit = Unidade da pessoa ou do programa; o valor `rede` vale para todas as unidades
help-pki-issue-host = Nome de host ou endereço do nó; pode ser repetido
help-pki-issue-days = Dias de validade (padrão: 90 para nós, 30 para os demais)
help-pki-issue-leased = O certificado não vence enquanto for usado; é o padrão com a AC criada por plantaod setup
help-pki-issue-request = Assina este pedido (PKCS #10, PEM); a chave fica com o dono
help-pki-issue-may-name = Perfis dos usuários em nome de quem este programa pode agir
help-pki-leases-admit-whom = Nome, identidade ou número de série, como em plantao pki list
help-pki-renew-out = Diretório com o certificado
help-pki-renew-name = Nome dos arquivos, sem .crt
help-pki-renew-now = Renova mesmo que ainda não seja preciso
help-pki-renew-nodes = Renova remotamente os certificados de todos os nós; as chaves privadas não saem deles
help-pki-renew-window = Com --nodes: só neste horário, como 02:00-05:00
help-pki-renew-yes = Com --nodes: não pede confirmação
help-pki-renew-leased = Dá a todos os nós certificados que não vencem enquanto forem usados
help-pki-revoke-crl-out = Arquivo das listas de revogação: o mesmo que o nó tem em tls.revoked
help-pki-revoke-crl-push = Envia as listas de revogação a todos os nós
help-pki-revoke-crl-days = Validade das listas de revogação, em dias
help-pki-revoke-whom = Um número de série (os primeiros 8 dígitos ou mais), ou uma identidade, para escolher todos os certificados dela
help-pki-revoke-machine = O argumento é um nó perdido ou removido: revoga todos os certificados do servidor dele
help-pki-revoke-cascade = Para um operador: revoga também os certificados que ele emitiu para programas
help-pki-revoke-push = Assina a nova lista de revogação e já a envia a todos os nós
help-pki-revoke-days = Validade da lista de revogação, em dias
help-pki-rotate-finish-leave-behind = Conclui mesmo que pessoas ou programas ainda usem certificados da raiz antiga: eles passam a ser recusados
help-pki-rotate-start-stick-lost = O pendrive da AC que iniciou a troca se perdeu: descarta a nova raiz dele e recomeça com este pendrive
help-pki-rotate-start = Passo 1: cria o novo certificado raiz, que os nós aceitam junto com o antigo
help-pki-rotate-switch = Passo 2: assina com a nova raiz e dá um certificado novo a cada nó
help-pki-rotate-finish = Passo 3: deixa de aceitar a raiz antiga, quando nenhum nó a usa mais
help-privacy-alert-list = Lista os alertas que aguardam análise, do mais recente ao mais antigo
help-privacy-alert-list-all = Inclui os já analisados
help-privacy-alert-review = Encerra um alerta, registrando por que o acesso foi legítimo
help-privacy-alert-review-number = O número do alerta
help-privacy-alert-review-explanation = O que aconteceu, sem nomes de pacientes; - lê da entrada padrão
help-privacy-copy-request-clinician = O profissional que exporta: um login, ou UNIDADE/PERFIL/NOME de um certificado
help-privacy-copy-request-received = Quando o paciente pediu: um dia, um horário ou há quanto tempo, como 2d (padrão: agora)
help-privacy-copy-list = Lista os pedidos, do mais recente ao mais antigo; um profissional só vê os seus
help-privacy-copy-request = Registra o pedido de um paciente e autoriza um profissional a exportar a cópia
help-privacy-copy-export = Grava a cópia em um arquivo ZIP; só o profissional do pedido pode fazer isso
help-privacy-copy-export-number = O número do pedido
help-privacy-copy-export-to = O arquivo a criar; ele não pode existir
help-privacy-copy-deliver = Registra que o paciente recebeu a cópia
help-privacy-copy-cancel = Cancela um pedido e encerra a autorização do profissional
help-privacy-inventory-set-controller = O controlador: nome e CNPJ
help-privacy-inventory-set-officer = O encarregado: nome e contato
help-privacy-inventory-set-processors = As empresas que tratam dados para a clínica
help-privacy-inventory-set-class = A classe de dados que as três opções seguintes descrevem
help-privacy-inventory-set-purpose = Para que a clínica guarda esta classe
help-privacy-inventory-set-legal-basis = A base legal dela na LGPD
help-privacy-inventory-set-owner = Quem responde por esta classe de dados
help-privacy-inventory-set = Preenche os campos do inventário que a clínica precisa informar; os outros não mudam
help-privacy-due = Mostra o que está pendente; código de saída 4 se algo precisa de atenção
help-privacy-settings = Mostra ou altera os limites dos alertas e o calendário dos prazos
help-privacy-copy = Pedidos de pacientes por uma cópia dos seus dados
help-privacy-alert = Alertas de uso incomum
help-privacy-incident = Registra e acompanha incidentes de segurança
help-privacy-inventory = Mostra o inventário de dados, pessoas, programas e cópias
help-privacy-residency = O país de cada nó e de cada cópia
help-privacy-statistics = Conta os agendamentos e registros de um ano, sem identificar ninguém
help-privacy-review = Mostra quem tem acesso, ou uma revisão trimestral assinada
help-privacy-residency-list = Lista os nós e as cópias com seus países
help-privacy-residency-declare = Confirma em que país fica um nó ou uma cópia
help-privacy-residency-declare-country = Duas letras, como BR ou US
help-privacy-residency-declare-node = O nó: nome ou número
help-privacy-residency-declare-copy = A cópia: nome ou id, como aparecem na lista
help-privacy-residency-basis = Registra por que os dados podem ir para um país (LGPD, art. 33)
help-privacy-residency-basis-text = A base legal, como o contrato com as cláusulas-padrão
help-privacy-residency-basis-remove = Remove a base legal; os nós e as cópias nesse país continuam funcionando
help-privacy-review-sign-remarks = O que foi conferido e alterado; - lê da entrada padrão
help-privacy-review-sign = Assina a relação de todos que têm acesso agora
help-privacy-review-number = O número de uma revisão assinada (padrão: os acessos de hoje)
help-privacy-settings-charts-per-hour = Alerta quando alguém abre mais prontuários do que isto em uma hora
help-privacy-settings-night-from = Hora a partir da qual um acesso gera alerta noturno; a mesma hora de início e de fim desliga o alerta
help-privacy-settings-night-until = Hora em que a noite termina
help-privacy-settings-failed-sign-ins = Alerta com este número de falhas de login em dez minutos
help-privacy-settings-refused-reads = Alerta com este número de leituras recusadas em dez minutos
help-privacy-settings-small-business = Um agente de pequeno porte tem o dobro do prazo para comunicar um incidente, salvo em tratamento de alto risco
help-privacy-settings-add-holiday = Acrescenta um feriado local: DD/MM ou MM-DD para todo ano, ou uma data; pode ser repetida
help-privacy-settings-remove-holiday = Remove um feriado local; pode ser repetida
help-privacy-statistics-year = O ano a contar
help-privacy-statistics-to = Grava uma planilha (CSV) neste arquivo, em vez de mostrar; ele não pode existir
help-protect-delivery-os = Sistema operacional do computador
help-protect-delivery-via = Usa o sistema web deste nó; padrão: o da unidade do computador
help-protect-delivery-wait-ms = Quanto esperar pela confirmação de um gestor; sem ela, código de saída 10
help-protect-sources-folder = Pasta a incluir no backup, com o caminho completo; pode ser repetido
help-protect-sources-postgres = Banco de dados PostgreSQL a incluir no backup; pode ser repetido
help-protect-sources-mariadb = Banco de dados MariaDB a incluir no backup; pode ser repetido
help-protect-sources-firebird = Banco de dados Firebird a incluir no backup, pelo caminho ou alias; pode ser repetido
help-protect-sources-sqlite = Arquivo SQLite que fica em uso durante o backup, com o caminho completo; pode ser repetido
help-protect-sources-omit = Link, ponto de montagem ou arquivo de banco de dados em uso que pode faltar em um backup completo; pode ser repetido
help-protect-terms-quota-bytes = Espaço para os backups, como 500GiB; um computador novo recebe 100GiB
help-protect-terms-every-ms = Intervalo entre os backups, como 6h; um computador novo recebe 24h, e 0 nunca avisa
help-protect-named-computer = O computador, pelo nome
help-protect-add = Cria a conta de um computador e mostra o script de backup; repita para ver o script de novo
help-protect-add-computer = O computador: letras minúsculas, dígitos e hifens, sem nome de pessoa
help-protect-add-unit = Unidade em que o computador fica
help-protect-list = Mostra o último backup protegido de cada computador
help-protect-set = Muda a cota de um computador, ou o intervalo esperado entre os backups
help-protect-restore = Mostra os comandos que restauram um backup em um computador vazio
help-protect-restore-at = Lê os backups como eram neste horário, ou há 3d (três dias), antes de um ataque
help-protect-prune = Permite que o restic apague backups antigos por uma hora
help-protect-prune-for-ms = Por quanto tempo, no máximo 1h
help-protect-prune-end = Encerra agora a permissão de apagar
help-protect-undelete = Traz de volta o que o restic apagou, ou um computador retirado
help-protect-undelete-since = Só o que foi apagado a partir deste horário, ou nos últimos 3d (três dias)
help-protect-repair = Depois de uma perda de arquivos, permite que o restic repare o índice
help-protect-renew = Troca a senha da conta de um computador e mostra o novo script
help-protect-remove = Encerra a conta de um computador; os backups dele são apagados depois de 30 dias
help-quorum-recover-keep = Nó que sobreviveu, pelo nome ou número; os outros precisam entrar como novos
help-quorum-recover-reason = Motivo, para a auditoria: não cite pacientes
help-quorum-recover-units-lost = Confirma que você verificou no local que as unidades atrás do relay inacessível também foram perdidas
help-restore-apply-reason = Motivo, guardado em cada alteração
help-restore-apply-plan = Só o plano que `undo plan` mostrou com este número; outro é recusado
help-restore-plan = Mostra o que seria desfeito, sem alterar nada
help-restore-apply = Desfaz as alterações selecionadas
help-restore-scope-of-appointment = Este agendamento: id ou rótulo
help-restore-scope-of-record = Este registro: id ou rótulo
help-restore-scope-of-patient = Este paciente, com agendamentos e registros
help-restore-scope-of-day = Agendamentos que estão neste dia, no fuso da unidade, ou estavam no horário de --at
help-restore-scope-of-unit = Tudo o que pertence a esta unidade, agora ou no horário de --at
help-restore-scope-of-module = Só este tipo
help-restore-scope-of-changed-by = Só as alterações deste autor: login ou UNIDADE/PERFIL/NOME, como em `agenda history`
help-restore-scope-at = O horário ao qual voltar, no fuso da unidade
help-restore-scope-since = Com --changed-by: desfaz as alterações desse autor a partir deste horário
help-restore-scope-cancel-new = Cancela também os agendamentos que qualquer pessoa criou depois do horário de --at
help-server-demo-once = Executa todos os cenários (importação, carga, perda de nós) e sai: com 0 se tudo deu certo, senão com 10
help-server-demo-import = Diretório com arquivos FHIR, um recurso por linha, no lugar de uma clínica fictícia
help-server-demo-dir = Diretório que guarda o cluster de demonstração; se já houver um ali, ele é reiniciado. Padrão: um diretório temporário, apagado no fim
help-server-demo-json = Com --once: arquivo para todas as medições
help-server-demo-timers = Tempos do Raft de um cluster novo
help-server-extract-affected-is-wanted = Grava só a lista dos pacientes afetados por um incidente, com os contatos deles
help-server-extract-affected-identity = Lista os pacientes que este usuário, certificado ou id consultou ou alterou. Repita para informar vários
help-server-extract-affected-all-patients = Lista todos os pacientes, porque um servidor ou um disco foi perdido
help-server-extract-affected-since = Quando o uso indevido começou, como 2026-12-22 ou '2026-12-22 17:55'
help-server-extract-affected-until = O fim do uso indevido, ou o horário da perda. Um dia conta inteiro. Padrão: agora
help-server-extract-out = Diretório vazio ou novo para os documentos. Eles ficam sem criptografia: use um disco protegido
help-server-extract-versions = Grava também todas as versões anteriores de pacientes, registros e agendamentos
help-server-extract-computer = Grava só os backups deste computador, como um repositório do restic, com a senha dele
help-server-install-first-setup-network = Nome curto do cluster: letras minúsculas, dígitos e hífens
help-server-install-first-setup-name = Nome deste servidor, em geral o da unidade
help-server-install-first-setup-authority = Pendrive para a autoridade certificadora, que é criptografada com a chave de recuperação
help-server-install-first-setup-recovery-file = Grava a chave de recuperação neste arquivo em vez de mostrá-la. Com --restore: lê a chave dele
help-server-install-first-setup-restore = Começa com os dados desta cópia do backup, como `plantaod restore --from`; pode ser repetida
help-server-install-first-setup-at = Restaura os dados como estavam neste horário, no fuso de PLANTAO_ZONE ou de São Paulo, em vez dos mais recentes
help-server-install-first-setup-accept-loss = Restaura mesmo que alguns arquivos estejam danificados em todas as cópias
help-server-install-first-setup-manager = O usuário de um gestor que ainda trabalha na clínica. Ninguém mais entra até ser confirmado por ele
help-server-install-first-setup-no-mail = Esquece a configuração de e-mail. Sem isto, ela fica, e nada é enviado até o `plantao todo done real-cluster`
help-server-install-first-setup-images-later = Não restaura as imagens, para a clínica voltar a trabalhar mais cedo. Restaure-as depois com `plantao backup restore-images`
help-server-install-locking-lock = Mantém as chaves só na memória, para que um ladrão não leia nada. É o padrão em uma unidade, menos em um teste
help-server-install-locking-lock-no-lock = Deixa as chaves no disco, onde quem furtar este servidor as encontra, a menos que o disco seja criptografado
help-server-install-locking-lock-card-file = Grava o código de desbloqueio neste arquivo, em vez de mostrá-lo
help-server-install-machine-host = Nome ou endereço IP pelo qual as outras unidades alcançam este servidor. Repita para outros nomes que os programas usam
help-server-install-machine-page-host = Nome ou endereço IP pelo qual a equipe desta unidade abre o sistema web. Padrão: o endereço deste servidor na rede local
help-server-install-machine-port = Porta TCP dos programas; as duas seguintes são dos operadores e dos nós. O sistema web usa esta porta mais 43 e mais 80
help-server-install-machine-site = O prédio; servidores no mesmo prédio contam como um só local. Padrão: o do servidor que ele substitui, ou o próprio nome
help-server-install-machine-country = O país onde fica este servidor, como BR. Sem esta opção, `setup` pergunta no terminal
help-server-install-machine-keys = Um pendrive para as chaves deste servidor, em vez da tranca. Com --no-lock: /media/chave, se houver um pendrive montado ali
help-server-install-machine-trial = Experimenta sem root nem pendrives: todos os arquivos ficam neste diretório, e o nó só atende em --host
help-server-install-moving-move-address = O novo endereço do servidor
help-server-install-relay-certificate = Certificado com o número do relay perdido, de `plantao pki issue --node`; a chave e o ca.crt ficam ao lado dele
help-server-lock-card = Desbloqueia este servidor com o código de desbloqueio, ou confere o código se ele já está desbloqueado
help-server-lock-add = Mantém mais um arquivo de chave só na memória, como o de um programa ou de um bucket
help-server-lock-add-file = O arquivo de chave. Um link simbólico fica no lugar dele
help-server-lock-card-file = Arquivo em que gravar o novo código de desbloqueio, ou do qual ler o atual. Padrão: o terminal
help-server-lock-authority = O pendrive com a autoridade certificadora. Padrão: perguntar
help-server-lock-new-card = Troca o código de desbloqueio de um servidor desbloqueado. O código anterior não é necessário
help-server-lock-off = Remove a tranca: devolve as chaves ao disco, onde um ladrão pode lê-las
help-server-lock-stick-destroyed = Declara que as chaves anteriores sempre ficaram em um pendrive, que ele foi destruído e que nunca houve swap
help-server-quorum-recover-keep = O nó que continua, pelo nome ou número: o deste diretório
help-server-quorum-recover-confirm = O nome do cluster, por extenso. Sem ele, o comando só mostra o plano
help-server-quorum-recover-reason = Motivo. O hash dele vai para a auditoria; não cite pacientes
help-server-quorum-show-against = Saída de `quorum show -o json` em outro nó que sobrou; pode ser repetida. Indica qual deles manter
help-server-quorum-show = Mostra o que este nó parado tem, quem são os votantes e o que pode se perder se ele continuar sozinho
help-server-quorum-recover = Faz o cluster continuar só com este nó parado; os outros entram como novos. Perde o que só eles tinham
help-privacy-incident-scope-actor = Os pacientes que este login ou UNIDADE/PERFIL/NOME leu ou alterou; pode ser repetida
help-privacy-incident-scope-from = Com --actor: a partir deste dia ou horário, ou durante este tempo, como 30d
help-privacy-incident-scope-until = O dia ou horário do fim do uso indevido ou da perda do equipamento (padrão: agora)
help-privacy-incident-scope-lost = Todos os pacientes deste servidor, disco ou bucket perdido
help-privacy-incident-scope-keys-lost = Com --lost: as chaves ou a chave de recuperação também foram levadas. Um servidor de unidade sem tranca guarda as chaves dele
help-privacy-incident-scope-keys-safe = Com --lost: nenhuma chave foi junto, como num disco de backup ou no servidor externo
help-privacy-incident-entry-number = O número do incidente
help-privacy-incident-open-title = Um título curto, sem nomes de pacientes
help-privacy-incident-open-known = Quando a clínica soube dele: um dia, um horário ou há quanto tempo, como 2h
help-privacy-incident-open-practice = Marca o incidente como simulado
help-privacy-incident-open-alert = O alerta que deu origem a ele, que passa a contar como analisado
help-privacy-incident-list = Lista os incidentes, do mais recente ao mais antigo
help-privacy-incident-open = Abre um incidente e começa a contar o prazo para comunicá-lo
help-privacy-incident-show = Mostra o histórico de um incidente e o que falta fazer
help-privacy-incident-note = Acrescenta uma anotação ao incidente
help-privacy-incident-note-phase = A fase a que a anotação pertence
help-privacy-incident-scope = Informa quais dados foram atingidos e conta os pacientes
help-privacy-incident-known = Corrige quando a clínica soube do incidente
help-privacy-incident-decide = Registra uma comunicação, ou a decisão de não comunicar
help-privacy-incident-decide-decision = O que foi feito; no-notice exige o motivo em --text
help-privacy-incident-decide-at = Quando foi feito: um dia, um horário ou há quanto tempo, como 2h (padrão: agora)
help-privacy-incident-close = Encerra o incidente; depois disso ele só aceita anotações e a declaração
help-privacy-incident-affected = Lista os pacientes atingidos e seus contatos; cada leitura fica na auditoria
help-privacy-incident-draft = Mostra as minutas das comunicações à ANPD e aos pacientes
help-privacy-incident-draft-recipient = Só a comunicação a este destinatário
help-privacy-incident-draft-out = Grava neste diretório as minutas e o relatório assinado do incidente
help-examples-heading = Exemplos:
help-server-example-root = plantaod demo                                     # demonstração, até Ctrl-C
help-server-example-root-2 = plantaod run --config /etc/plantao/plantaod.toml  # um nó
help-server-exits-root = Códigos de saída: 0 feito, 1 falhou, 2 erro de uso ou de configuração, 9 há danos, 10 uma meta não foi cumprida
help-server-exits-run = Códigos de saída: 0 parou a pedido; 1 não pode continuar com segurança, e o supervisor o reinicia; 2 erro de uso ou de configuração
help-server-exits-setup = Códigos de saída: 0 feito, 1 recusado ou falhou, 2 erro de uso
help-server-exits-init = Códigos de saída: 0 feito, 1 falhou, 2 erro de uso ou de configuração
help-server-exits-join = Códigos de saída: 0 feito, 1 recusado ou falhou, 2 erro de uso ou de configuração
help-server-exits-check-config = Códigos de saída: 0 válida, 1 falha ao escrever a saída, 2 inválida (todos os erros são listados)
help-server-exits-probe = Códigos de saída: 0 está funcionando, 1 não responde como deveria, 2 erro de uso ou de configuração
help-server-exits-verify = Códigos de saída: 0 íntegro, 1 falhou, 2 erro de uso ou de configuração, 9 há danos
help-server-exits-log-copies = Códigos de saída: 0 cada alteração está íntegra em algum nó, 1 falhou, 2 erro de uso, 9 uma alteração não está íntegra em nenhum nó
help-server-exits-extract = Códigos de saída: 0 feito, 1 falhou, 2 erro de uso ou de configuração, 9 algo está danificado ou falta
help-server-exits-restore = Códigos de saída: 0 feito, 1 falhou, 2 erro de uso ou de configuração, ou horário fora do backup, 9 arquivos danificados ou de outro cluster
help-server-exits-quorum = Códigos de saída: 0 feito, 1 recusado ou falhou, 2 sem confirmação, ou erro de uso ou de configuração
help-server-exits-demo = Códigos de saída: 0 tudo deu certo, 1 falhou, 2 erro de uso, 10 uma meta não foi cumprida, 130 interrompido
help-server-exits-completion = Códigos de saída: 0 feito, 1 falhou, 2 erro de uso
help-print-help = Mostra a ajuda
help-print-version = Mostra a versão
help-value-name =
    { KEY($key) ->
        [KEY-VALUE] CHAVE=VALOR
        [WHO--WHERE] QUEM: ONDE
        [HOST-PORT] HOST:PORTA
        [INVITATION] CONVITE
        [OUTPUT] FORMATO
        [REPORT] RELATÓRIO
        [TIMERS] TEMPOS
        [ADDRESS] ENDEREÇO
        [APPOINTMENT] AGENDAMENTO
        [BIRTH_DATE] NASCIMENTO
        [CODE] CÓDIGO
        [CONSENT] CONSENTIMENTO
        [CONTEXT] CONTEXTO
        [COUNT] N
        [DATE] DATA
        [DAYS] DIAS
        [DIRECTORY] DIRETÓRIO
        [EMAIL] E-MAIL
        [FILE] ARQUIVO
        [FILE-DIR] ARQUIVO|DIR
        [FIRST-LAST] PRIMEIRO-ÚLTIMO
        [FORMAT] FORMATO
        [HOURS] HORAS
        [IMAGE] IMAGEM
        [INDEX] ÍNDICE
        [KEY] CHAVE
        [KIND] TIPO
        [LABEL] RÓTULO
        [LANGUAGE] IDIOMA
        [LEVEL] FORMATO
        [MODULE] MÓDULO
        [NAME] NOME
        [NODE] NÓ
        [PATIENT] PACIENTE
        [PHONE] TELEFONE
        [PLANE] API
        [PORT] PORTA
        [PRACTITIONER] PROFISSIONAL
        [PURPOSE] FINALIDADE
        [REASON] MOTIVO
        [RECORD] REGISTRO
        [ROLE] PERFIL
        [ROOM] SALA
        [SEC] SEG
        [SEQUENCE] SEQUÊNCIA
        [TEXT] TEXTO
        [TIME] HORÁRIO
        [UNIT] UNIDADE
        [WHEN] QUANDO
        [WHOM] QUAL
        [ZONE] FUSO
        [IDENTITY] IDENTIDADE
        [PLAN] PLANO
        [PATH] CAMINHO
        [DURATION] PRAZO
        [COMPUTER] COMPUTADOR
        [SIZE] TAMANHO
        [DATABASE] BANCO
        [SYSTEM] SISTEMA
        [COUNTRY] PAÍS
        [NUMBER] NÚMERO
        [TITLE] TÍTULO
        [PHASE] FASE
        [DECISION] DECISÃO
        [CLASS] CLASSE
        [YEAR] ANO
        [HOUR] HORA
        [ANSWER] RESPOSTA
        [RECIPIENT] DESTINATÁRIO
       *[unlisted] { $key }
    }
