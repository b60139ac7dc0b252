todo-no-majority =
    { $node } não alcança a maioria dos nós: por ele nada é confirmado, e uma unidade isolada só pode trabalhar em modo provisório
    ligue os servidores que não respondem; se nenhum outro responde, confira a internet de { $node }; se eles se perderam de vez: plantao quorum show
todo-paused =
    a troca automática de líder está em pausa: se o líder parar, nada é confirmado
    ao terminar a manutenção: plantao resume; se nenhum nó lidera, plantao status diz qual eleger
todo-no-unit =
    nenhuma unidade que responde consegue abrir os dados dos pacientes
    resolva primeiro os itens sobre unidades sem a chave raiz ou que não respondem
todo-silent =
    { $name } não responde
    confira a energia e a internet de lá; se o servidor se perdeu: plantao member replace { $name } --invite --reason perdido; se foi furtado, siga antes a página segredos-expostos do manual
todo-silent-without-majority =
    { $name } não responde a este nó
    ligue para lá e pergunte pela energia, pela internet e pelo que o sistema web diz; não substitua nem apague nada ainda
todo-unheard =
    a lista pode estar incompleta: { $name } não informou tudo
    repita em um minuto; se continuar: plantao doctor
todo-awaited =
    a lista pode estar incompleta: um nó acabou de ligar, e ainda não há notícia de { $name }
    repita em meio minuto
todo-outdated =
    há um programa novo instalado, que ainda não está rodando
    plantao restart --outdated
todo-unfinished-upgrade =
    todos os nós rodam a versão nova, e a atualização não foi concluída
    depois de alguns dias de uso, atualize o disco de backup e conclua, sem volta: plantao upgrade finalize --reason 'versão nova'
todo-few-voters =
    o cluster tem menos de três votantes: se um servidor parar, nada é confirmado
    adicione outro servidor: plantao member add --help
todo-copies =
    não está provado que tudo tem três cópias, em duas mídias, uma delas externa
    depois de um backup ou de um nó novo, espere alguns minutos; se continuar, veja o que falta: plantao compliance 321
todo-no-directory =
    o cluster ainda não tem unidades cadastradas, e por isso não aceita pacientes nem importações
    cadastre cada uma com o nome do servidor dela, como em: plantao unit add centro --name 'Unidade Centro'; depois: plantao room add, plantao practitioner add e plantao person invite
todo-unlocked =
    o servidor de { $name } não tem tranca: quem o furtar lê os dados de todos os pacientes
    rode nele plantaod lock; só marque este item como feito se os discos dele são criptografados (LUKS)
todo-orphaned-key =
    a chave { $key } foi criada por { $maker }, que perdeu o acesso e pode ter uma cópia
    emita outra para o programa com plantao pki issue, e depois revogue esta: plantao pki revoke { $serial }
todo-program-secrets =
    programas cujo segredo um ex-gestor pode conhecer: { $count }
    peça a um gestor para gerar um novo segredo para cada um, em Pessoas, Programas
todo-manager-waits =
    o novo link de um gestor vai valer depois de três dias, sem a confirmação de um gestor
    veja de quem em plantao person list; se ninguém pediu isso: plantao person end USUÁRIO
todo-real-cluster =
    o cluster foi restaurado, e não envia e-mail nem chama o monitor externo
    se este é o cluster de verdade, e não um ensaio, marque este item como feito
todo-readmission =
    pessoas que não conseguem entrar desde a restauração: { $count }
    um gestor as confirma na página Pessoas; se nenhum consegue entrar: plantao person confirm USUÁRIO --ask-paper
todo-router-user =
    { $name } entra sem código a partir de { $address }, que conta como de fora depois de plantao upgrade finalize
    dê a essa pessoa o endereço do servidor na rede local ou um aplicativo autenticador; se ninguém da internet chega por esse endereço, ponha PLANTAO_WEB_INSIDE=local,router em /etc/plantao/web.env
todo-no-mail =
    ninguém recebe e-mail quando algo falha
    plantao notice set --help
todo-no-backup =
    não há backup fora do alcance de um ransomware; uma pasta ou um disco sempre conectado não conta
    monte um disco externo, execute plantao backup attach /media/backup, desconecte-o e execute plantao backup status no mesmo computador
todo-no-backup-since-restore =
    o cluster restaurado ainda não tem um backup fora do alcance de um ransomware
    guarde como está o disco do qual você restaurou; monte um disco vazio, execute plantao backup attach /media/backup e desconecte-o
todo-never-protected =
    o computador { $name } ainda não tem um backup protegido
    plantao computer list diz o que falta: um gestor libera as senhas, e você instala e executa o script
todo-no-drill =
    nenhum simulado recente restaurou o histórico dos próprios nós
    plantao drill run network-loss
todo-untried-disk =
    nenhum teste recente restaurou o backup { $name }
    conecte o disco ao servidor de uma unidade, ou monte-o e execute: plantao backup attach { $place }
todo-worn-disk =
    { $count } backups tiveram de substituir arquivos danificados em { $name }
    faça o backup em um disco novo e aposente este: plantao backup forget { $id }
todo-untried-bucket =
    nenhum teste recente restaurou o backup { $name }
    plantao backup verify { $place } --ask-paper
todo-slow-drill =
    o último simulado trouxe os dados de volta, mas demorou mais que a meta
    veja as medidas em plantao drill list; use um disco ou servidor mais rápido e repita o simulado
todo-certificates =
    certificados no fim da validade: { $count }
    veja quais são e como renová-los: plantao pki list --due
todo-reviews =
    pessoas com a revisão de acesso pendente: { $count }
    um gestor mantém ou encerra cada acesso na página Pessoas
todo-program-allergies =
    programas que não recebem as alergias registradas em outras unidades: { $count }
    um gestor libera ou dispensa esse acesso em Pessoas, Programas, e outra pessoa confirma
todo-import-questions =
    a importação de { $source } tem perguntas sem resposta sobre colunas que podem indicar alergia, óbito ou cancelamento
    repita essa importação com --dry-run para ver as perguntas, e responda com --columns ou na página Importar
todo-emergencies =
    acessos de emergência a revisar: { $count }
    um gestor lê os motivos na página Pessoas
todo-staff-would-stop = se o servidor de uma unidade parar, a equipe dela não continua: { $lack }
todo-new-certificates =
    depois de plantaod setup --restore, nenhum certificado antigo vale: os programas e os navegadores da clínica precisam de novos
    veja os antigos em plantao pki list, e emita outro para cada programa: plantao pki issue --name NOME --role integration --out PASTA_NOVA; em cada navegador, instale a nova raiz do sistema web da unidade
todo-former-keys =
    se a clínica trocou as chaves depois do backup restaurado, o cluster voltou às chaves antigas, inclusive à de recuperação
    nesse caso: plantao keys rotate; dê o passo como feito só se a chave de recuperação que você usou é a mais recente
todo-by-restore = a restauração
todo-by-changed-access = uma mudança no acesso de quem aprovou
todo-cancelled-erasure =
    { $cause } cancelou a eliminação { $number }, e os pacientes dela continuam no sistema
    avise o encarregado de dados, que a pede de novo na página Privacidade; só se ele desistir, dê o passo como feito
todo-hidden-patients =
    a eliminação { $number } oculta pacientes: a recepção não os encontra, e ninguém abre os prontuários deles
    o encarregado de dados e um gestor decidem na página Privacidade, e plantao erasure list mostra em que pé eles estão; avise a recepção para não cadastrar de novo quem sumiu da busca
todo-stick =
    o pendrive da autoridade certificadora pode depender da chave de recuperação antiga
    conecte-o, execute plantao keys rotate e responda não quando ele oferecer outra troca
todo-removed-unit =
    o antigo servidor de { $name } (nó { $node }) saiu do cluster e tinha a chave raiz que ainda está em uso
    se ele foi furtado ou sumiu: plantao keys rotate, sem --not-exposed; se o disco foi apagado ou destruído: plantao erasure destroyed --node { $node }
todo-computer-before-restore =
    o servidor de { $name } anterior à restauração pode ter a chave raiz que o cluster ainda usa
    se ele foi furtado ou sumiu: plantao keys rotate; se o disco foi apagado ou destruído: plantao erasure destroyed --copy { $copy }
todo-stolen-unit =
    o servidor furtado de { $name } (nó { $node }) tinha a chave raiz que o cluster ainda usa
    plantao keys rotate, sem --not-exposed
todo-unless-unopened = ; o servidor tinha tranca, então você pode dispensar a troca de chaves se o código de desbloqueio está seguro, o servidor se trancou ou ficou sem energia, e plantao lock status mostra que ninguém o desbloqueou
todo-may-be-open = ; ele não confirmou que se trancou, e ainda pode estar desbloqueado
todo-two-roots =
    a troca da raiz dos certificados não terminou, e a raiz antiga ainda vale
    plantao pki rotate-ca finish conclui a troca ou diz o que falta
todo-old-script =
    o computador { $name } não faz backup desde que o script dele deixou de valer
    instale nele o script novo e execute-o; se você ainda não gerou um: plantao computer renew { $name }
todo-other-secrets =
    a troca de chaves não muda a raiz dos certificados, a senha do e-mail nem as chaves dos buckets
    plantao pki rotate-ca start, depois switch e finish, renovando no caminho os certificados de programas e operadores; troque a senha e as chaves nos provedores, e informe a senha com plantao notice set
todo-former-paper =
    a cópia { $copy } ainda depende de uma chave de recuperação antiga
    guarde essa chave até atualizar a cópia: plantao backup attach { $place }
todo-unknown-paper =
    o cluster restaurado não sabe de qual chave de recuperação a cópia { $copy } depende
    guarde todas as chaves de recuperação; veja qual é com plantao backup verify { $place }, e atualize a cópia: plantao backup attach { $place }
todo-drill-after-rotation =
    nenhum simulado provou que o backup abre com as chaves novas
    plantao drill run network-loss
todo-erased-on-copy =
    a cópia { $copy } ainda tem as chaves de pacientes eliminados
    execute plantao backup attach { $place } agora, e de novo 31 dias depois; só conectar o disco não basta
todo-erased-on-untracked =
    o cluster não acompanha { $name }, que pode ter as chaves de pacientes eliminados
    se é um backup que ainda serve, como o da última restauração: plantao backup attach DIR; se já foi apagado ou destruído: plantao erasure destroyed --copy { $id }; se foi furtado ou perdido: plantao erasure stolen --copy { $id }
todo-erased-on-removed =
    { $name } saiu de uso e pode ter as chaves de pacientes eliminados
    apague ou destrua e declare: plantao erasure destroyed --node { $node }; se foi furtado ou perdido: plantao erasure stolen --node { $node }
todo-stopped = O TRABALHO PAROU
todo-unconfirmed = NADA É CONFIRMADO
todo-today = Hoje
todo-soon = Nos próximos dias
todo-risk = Risco conhecido
todo-accepted = Risco aceito
todo-nothing = Não há nada a fazer.
todo-or-accept = ou aceite o risco: plantao todo accept { $id } --reason 'MOTIVO'
todo-then-tick = depois: plantao todo done { $id }
todo-accepted-until = aceito até { $until }: { $reason }
todo-accepted-count = Riscos aceitos, que não aparecem aqui: { $count }. Veja: plantao todo --all
todo-pointer = Tudo o que falta fazer, com os lembretes: plantao todo
todo-summary = Itens a fazer: { $count }; para hoje: { $urgent }. Veja: plantao todo
todo-placeholder = escreva o motivo com as suas palavras
todo-only-a-folder = { $place } é uma pasta no disco deste computador; se é isso mesmo, use --folder
todo-not-listed = a lista não tem o item { $id }; veja plantao todo --all
todo-not-acceptable = { $id } não é um risco que se possa aceitar; plantao todo diz como resolver
todo-ticks-itself = { $id } sai da lista sozinho quando a causa acaba; plantao todo diz como resolver
todo-not-decided = { $id } não é um risco aceito nem um passo dado como feito; plantao todo --all mostra os riscos aceitos
todo-ticked = Feito. Para desfazer: plantao todo reopen { $id }
todo-step-passed = em ordem
todo-step-failed = FALHOU
todo-month-done = A rotina do mês está feita. Desmonte o disco, desconecte-o e guarde-o longe da chave de recuperação.
todo-month-failed = A rotina do mês NÃO está feita. Resolva o que falhou, conforme as mensagens acima, e repita o comando.
