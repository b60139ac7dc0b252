install-ask-network = Nome do cluster
install-ask-former-network = Nome que o cluster tinha (plantao backup verify o mostra)
install-ask-name = Nome deste servidor (o nome curto da unidade)
install-ask-address = Endereço pelo qual as outras unidades o alcançam
install-ask-medium = Pendrive para a autoridade certificadora
install-ask-paper = Chave de recuperação:{" "}
install-paper =
    Anote a chave de recuperação e guarde-a longe dos servidores. Ela não aparece de novo:
    {"    "}{ $phrase }
install-keys-beside-data = Atenção: as chaves ficam em { $directory }, no mesmo disco dos dados. Quem levar esse disco lê o que as chaves abrem. Criptografe esse disco.
install-keys-on-system-disk = Atenção: as chaves ficam em { $directory }, no disco do sistema. Quem levar o servidor leva as chaves e os dados. Criptografe os discos.
install-resuming = A instalação de { $name } ficou incompleta. Continuando de onde parou…
install-finished = A instalação de { $name } está concluída → plantao status
install-unchanged = Já estava tudo como pedido. Nada mudou.
install-already = Este servidor já roda { $name }, o nó { $node } do cluster { $cluster }. Nada mudou.
install-is-member = { $name } faz parte do cluster, como nó { $node }, e está em dia.
install-member-is-silent = { $name } é o nó { $node } do cluster, e não responde
install-difference = { $flag } é “{ $found }”, mas o comando pede “{ $asked }”
install-certificate-lacks = falta --host { $host } no certificado do nó
install-restore-difference = a restauração usou { $flag } “{ TIME($found) }”, mas o comando pede “{ TIME($asked) }”
install-restore-input-differs = { $path } mudou desde a restauração, então este é outro disco de backup ou outra lista de eliminações
install-restore-needs-ca = --authority precisa indicar o pendrive da AC que a restauração criou, e ele precisa estar montado
install-not-restored = o nó não veio de uma restauração
install-other-invitation = o nó não entrou com este convite
install-other-purpose =
    { $is ->
        [unit] o nó é de uma unidade, mas o comando pede um nó externo
       *[other] o nó é externo, mas o comando pede um nó de unidade
    }
install-other-lock =
    { $is ->
        [locked] o servidor tem a tranca, mas o comando pede um sem tranca
       *[other] o servidor está sem tranca, mas o comando pede a tranca
    }
install-other-ca = { $file } é a AC de outro cluster, ou uma cópia anterior a uma troca do certificado raiz
install-ca-differs = { $file } tem um certificado raiz diferente do que este servidor recebeu
install-is-retired = { $label } está fora de uso
install-is-leaving = { $name } está saindo do cluster
install-change-entry = corrija o comando, ou veja como alterar o cadastro existente: plantao { $noun } --help
install-change-person = corrija o comando, ou altere a pessoa: plantao person change { $login } --help
install-change-certificate = corrija o comando, ou dê ao outro certificado uma pasta própria com --out
install-link-was-shown = O link de cadastro só aparece uma vez. Para gerar outro: plantao person reset { $login }
install-service-enabled = Serviço plantaod ativado.
install-runs-without-systemd = O nó roda como processo { $process }, sem systemd, e não volta sozinho após reiniciar. Log: { $log }
install-network-ready =
    Cluster { $cluster } pronto. Para cada outro servidor: plantao member add NOME
    Ao terminar, retire { $medium } e guarde-o separado da chave de recuperação.
install-invite = No servidor { $name }, execute como root até { $until } e deixe este comando aberto:
install-waiting-for-call =
    Aguardando a conexão do cluster em { $address }…
    Se demorar mais que alguns segundos, confira esse endereço e o firewall deste servidor.
install-calls-out-only =
    O cluster não consegue se conectar a este servidor em { $address }, como acontece atrás de CGNAT. Ele funciona assim mesmo, só com conexões de saída.
    Se ele deveria receber conexões, interrompa com Ctrl+C e corrija o endereço ou o firewall.
install-maybe-behind-nat = { $name } vai se conectar a { $address }, que é um endereço de rede local. Se { $name } está em outra rede, sem VPN, interrompa com Ctrl+C e repita com o endereço público de { $name }: --call ENDEREÇO
install-show-code = Código { $code }. Aguardando a confirmação do operador…
install-applicant = { $name } respondeu de { $address } com o código { $code }.
install-ask-code = O novo servidor mostra o mesmo código? [s/N]
install-script-sends-code = Sem terminal, nem “s” nem --yes confirmam: escreva na entrada padrão o código que o novo servidor mostra, ou use --request.
install-requested =
    O pedido de { $name } está em { $file }, com o código { $code }. Não reinicie este servidor antes de ele entrar.
    Onde está o pendrive da AC, execute: plantao member add { $name }{ $flags } --request ARQUIVO --answer ARQUIVO
install-request-is-from = O pedido é de { $name }, em { $address }, com o código { $code }.
install-answered =
    { $name } é o nó { $node }. Leve { $file } até esse servidor e execute lá, até { $until }: plantaod join --answer ARQUIVO
    Depois aguarde o nó, e deixe o cluster escolher os votantes: plantao member add { $name }{ $flags }
install-name-is-taken = outro servidor, ou este antes de ser apagado, já entrou como { $name } (nó { $node })
install-request-is-used = { $name } entrou com este pedido, e agora não responde: se o servidor se perdeu, faça um pedido novo no servidor novo
install-request-is-spent = este pedido era do nó { $node }, que saiu do cluster ou foi revogado: faça um novo. Se o servidor dele ainda espera uma resposta, apague antes /etc/plantao/plantaod.request nele
install-needs-no-answer = { $name } já entrou com este pedido, e não precisa de outra resposta: omita --request e --answer
install-request-is-for-another = { $name } está funcionando, e o pedido vem do endereço de { $silent }, que não responde: refaça o pedido com --name { $silent } e substitua esse nó
install-site-is-inherited = { $name } fica no local “{ $site }”, mas o pedido não informa nenhum: refaça-o com --site
install-needs-newer-node = { $name } roda o plantaod { $version }, que só admite um servidor com um convite novo, e não com um arquivo de pedido
install-not-a-join-file = { $file } não tem um bloco “{ $label }” inteiro: confira se é o arquivo certo, e copie-o de novo
install-not-overwritten = { $file } já existe e contém outra coisa: informe um arquivo novo
install-joined = { $name } entrou no cluster { $cluster }.
install-waiting-for-start = Aguardando { $name } iniciar…
install-catching-up = { $name } está copiando os dados: faltam { $entries } alterações.
install-caught-up = { $name } está em dia. Servidores: { $machines }; votantes: { $voters }.
install-none-may-fail = Com menos de três votantes, nenhum servidor pode falhar → plantao member add NOME
install-port-silent = Ninguém atende em { $address }: confira o endereço e libere as portas 7400 a 7402 no firewall daquele servidor. Ainda tentando…
install-only-relay = Em { $host } só a porta dos nós atende, e nenhuma unidade respondeu por ela. Se lá roda o plantaod relay, confira o search_addresses de cada unidade; um computador que nunca usou context setup não conhece as unidades, então faça a substituição no servidor de uma delas. Se lá roda um nó, libere as portas 7400 e 7401. Ainda tentando…
install-access-ready = Acesso ao cluster { $cluster } pronto → plantao status
install-access-named = O certificado deste computador se chama operator/{ $name }. Se o computador se perder: plantao pki revoke operator/{ $name }
install-wrong-paper = digite de novo, conferindo cada grupo com o que você anotou; veja também se a chave de recuperação e o pendrive da AC são do mesmo cluster. Depois de uma troca de chaves interrompida, o pendrive da AC ainda abre com a chave de recuperação antiga: repita plantao keys rotate
install-access-for-a-month = O cluster não confirmou, então este acesso vale 30 dias. Repita o comando quando ele voltar a gravar.
install-leased = Não precisa de renovação: vale enquanto for usado ao menos a cada 90 dias.
install-how-to-use = Para usá-lo com o plantao, acrescente a um comando: --cert { $files }.crt --key { $files }.key
install-not-recorded = Atenção: o cluster não registrou este certificado. Ele funciona, mas para revogá-lo acrescente --dir e --push a plantao pki revoke.
install-without-host = Atenção: sem --host, programas em Python ou Node.js recusam este nó. Para plantaod relay, isso não importa.
install-lease-valid = válido
install-lease-left = válido; será suspenso se ficar mais { $days } dias sem uso
install-lease-lapsed = suspenso por falta de uso
install-lease-expired = vencido
install-lease-provisional = { $state } (provisório; existe outro sem prazo)
install-lease-revoked = revogado
install-page-at = Sistema web da unidade, para os favoritos: https://{ $secure } · página de status: http://{ $plain }
install-page-inside-ipv6 = Os navegadores da rede IPv6 (/64) deste servidor contam como dentro da clínica. Para mudar: PLANTAO_WEB_INSIDE, em { $file }.
install-page-not-local = Esse endereço não é de uma rede local. O sistema web só abre para as redes que você informar em PLANTAO_WEB_INSIDE, em { $file }.
install-page-process = O sistema web roda com o PID { $process }, com log em { $log }.
install-page-missing = Sem sistema web: falta o programa plantao-web ao lado deste.
