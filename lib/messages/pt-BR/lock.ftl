lock-card = Digite o código de desbloqueio da unidade na página dela.
lock-wait = O computador se desbloqueia sozinho quando a conexão voltar. Se isso não acontecer, ou para não esperar, digite o código de desbloqueio da unidade na página dela.
lock-allow = Digite o código de desbloqueio da unidade na página dela. Sem o código, um gestor libera o desbloqueio automático na página Proteção de outra unidade, ou a TI com plantao lock allow.
lock-unblock = Se foi engano, um gestor libera o desbloqueio automático na página Proteção de outra unidade, ou a TI com plantao lock allow.
lock-call = Avise a TI.
lock-replace = A TI precisa substituir este nó, com plantao member replace. Os dados confirmados estão nas outras unidades.
lock-machine-card =
    Anote o código de desbloqueio de { $name } três vezes: para duas pessoas da unidade, e para guardar com a chave de recuperação. Nunca o deixe perto do servidor. Ele não aparece de novo:
    {"    "}{ $phrase }
lock-card-in-file = O código de desbloqueio está em { $file }. Imprima-o três vezes e leve o arquivo para longe deste servidor.
lock-ask-card = Código de desbloqueio:{" "}
lock-other-card = Não confere. Veja o que você anotou.
lock-card-opened = O servidor está desbloqueado, e o nó inicia sozinho.
lock-card-right = Este é o código de desbloqueio deste servidor.
lock-card-replaced = Só o código de desbloqueio novo funciona para este servidor. Destrua as cópias do anterior: com uma cópia antiga do arquivo de chaves, como um backup de /etc/plantao ou restos no disco, ele ainda revela as chaves deste servidor. Se alguém pode ter os dois, siga os passos do manual para furto de um servidor.
lock-service-process = O serviço de desbloqueio roda como processo { $process }; o log é { $log }. Sem systemd, inicie-o a cada boot: plantaod unlock
lock-moving-keys = Trocando os arquivos de chave. O nó reinicia…
lock-replacing-certificates = Trocando os certificados. O nó reinicia…
lock-kept-by = Este servidor tem tranca. Depois de uma falta de energia, quem o desbloqueia é: { $unlock_servers }.
lock-no-keeper = Este servidor tem tranca. Até ele alcançar um nó em outro local, só o código de desbloqueio o destranca depois de uma falta de energia.
lock-card-only = Este servidor tem tranca, e só o código de desbloqueio o destranca.
lock-old-keys = Chaves antigas podem restar neste disco. Para eliminar esse risco, substitua o nó, usando um disco novo ou apagado com segurança.
lock-destroy-stick = { $file } não é mais usado. Destrua o pendrive em que estava, e as cópias dele. Depois: plantaod lock --stick-destroyed
lock-stick-forgotten = Este servidor agora consta como protegido pela tranca, sem restos de chaves antigas.
lock-operator-revoked = O acesso do operador { $name } será revogado: a chave dele esteve neste disco, e não está nos contextos deste usuário. Para ter outro: plantao context setup --help
lock-key-left = Um ladrão ainda lê { $file }. Para guardar essa chave também: plantaod lock add { $file }
lock-added = { $file } agora fica só na memória, e os programas o leem como antes. Uma cópia pode restar no disco: troque essa chave.
lock-turned-off = Este servidor não tem mais tranca: as chaves estão no disco. O código de desbloqueio não serve mais.
lock-locked = Trancado
lock-locked-means = Quem furtar este computador desligado não lê os dados dos pacientes, a menos que tenha o código de desbloqueio ou que a rede o desbloqueie.
lock-theft-old-keys = Trancado, podem restar chaves antigas
lock-old-keys-means = Este computador só recebeu a tranca depois de instalado. Um especialista pode recuperar chaves antigas do disco e ler os dados.
lock-not-locked = Sem tranca
lock-not-locked-means = Quem furtar este computador lê os dados de todos os pacientes, a menos que a TI tenha protegido o disco ou as chaves de outra forma.
lock-no-computer = O alcance do incidente não cita nenhum computador de unidade. Se um foi levado, escreva no alcance o nome que ele tem na rede.
lock-unasked = Não se sabe se o computador foi desbloqueado: a consulta à rede falhou. Tente de novo.
lock-had-no-lock = O computador { $name } não tinha tranca.
lock-running = O computador { $name } está desbloqueado e ligado à rede agora.
lock-not-opened = A rede não desbloqueou o computador { $name } desde { $since }.
lock-opened = O computador { $name } foi desbloqueado de novo.
lock-unknown = Não se sabe se o computador { $name } foi desbloqueado.
lock-silent-keepers = Falta a resposta de: { $names }.
lock-last-open = Ele foi visto desbloqueado pela última vez em { $at }. Se foi levado antes disso, ou ainda ligado, a tranca não o protegeu.
lock-never-heard = Não se sabe até quando ele ficou desbloqueado. Se foi levado ainda ligado, a tranca não o protegeu.
lock-by-keeper = { $at }: a rede o desbloqueou, a pedido do endereço { $address }.
lock-by-card = { $at }: ele avisou, do endereço { $address }, que foi desbloqueado com o código.
lock-refused = { $at }: a rede recusou um pedido de desbloqueio do endereço { $address }.
lock-card-unseen = Com o código de desbloqueio, o computador é desbloqueado sem que a rede saiba. Confira se nenhuma cópia do código sumiu.
lock-unblocked = O desbloqueio automático dele ainda não foi suspenso. Peça isso agora a um gestor, na página Proteção, ou à TI.
lock-no-visits = Ninguém entrou pelo acesso de contingência desde { $since }.
lock-visits = Quem entrou pelo acesso de contingência desde { $since }:
lock-visit = { $person }, de { $first } a { $last }, no navegador { $code } ({ $kind }) de { $node }.
lock-nobody = Alguém na tela de entrada
lock-visits-advice = Confirme com cada pessoa se foi ela. Cada uso pode ter durado até dez minutos a mais.
lock-visits-incomplete = Esta lista pode estar incompleta: ela mostra até 200 usos, e a rede guarda os últimos 5.000.
lock-only-browsers = Isso cobre só navegadores. O que programas leram está no histórico de acessos.
lock-states = Contra furto: { $groups }.
lock-how-to-lock = Quem furtar um servidor sem tranca junto com as chaves lê os dados de todos os pacientes. Para trancar, rode nele: plantaod lock
lock-tool-no-keeper = { $name } não tem servidor de desbloqueio: depois de uma falta de energia, só o código de desbloqueio o destranca.
lock-no-router = Os servidores de desbloqueio não conhecem o roteador de { $name }, por isso não percebem se ele for levado para outro lugar.
lock-tool-not-opened = { $name }: não foi desbloqueado pelo cluster desde { $since }. Foi visto desbloqueado pela última vez nessa hora.
lock-never-opened = { $name }: não foi desbloqueado pelo cluster.
lock-last-opening = Última vez: { $unlock }.
lock-tool-by-keeper = desbloqueado em { $at }, do endereço { $address }
lock-tool-by-card = desbloqueado com o código, como avisou em { $at }, do endereço { $address }
lock-open-at = estava desbloqueado em { $at }
lock-tool-opened = { $name }: { $opening }. Se já tinha sido furtado, considere que o ladrão leu todos os dados.
lock-name-the-time = Esse desbloqueio pode ter vindo de uma falta de energia antes do furto. Informe quando a equipe o viu por último: plantao lock status --since 'AAAA-MM-DD HH:MM'
lock-tool-unknown = { $name }: não se sabe se foi desbloqueado, porque falta a resposta de { $unlock_servers }. Veja depois em plantao lock status; se esse servidor de desbloqueio se perdeu, não há como saber
lock-some-keeper = um servidor de desbloqueio
lock-still-open = { $name } está funcionando, com as chaves na memória. A suspensão só impede o próximo desbloqueio automático; se foi furtado, remova o nó agora.
lock-tool-old-keys = Podem restar chaves antigas no disco de { $name }. Com elas, um ladrão lê os dados sem pedir nada ao cluster.
lock-blocked = O desbloqueio automático de { $name } está suspenso. O código de desbloqueio continua funcionando.
lock-undo-block = Para desfazer: plantao lock allow { $name }
lock-allowed = O desbloqueio automático de { $name } está liberado: na próxima hora, ele pode ser desbloqueado uma vez, em qualquer roteador.
lock-block-missed = A suspensão não chegou a { $unlock_servers }, que ainda pode desbloquear { $name }. Repita: plantao lock block { $name }
lock-allowance-missed = A liberação não chegou a { $unlock_servers }. Se { $name } continuar trancado, use o código de desbloqueio ou repita: plantao lock allow { $name }
lock-not-logged = Para os navegadores da unidade, esta mudança só vale quando o cluster voltar a ter maioria.
lock-stays-blocked = O desbloqueio automático de { $name } continua suspenso. Se ele vai ficar na unidade: plantao lock allow { $name }
lock-why-closed =
    { $key ->
        [no-keeper] Nenhum outro computador da rede pode desbloqueá-lo.
        [no-answer] Os computadores que podem desbloqueá-lo não respondem: a internet caiu, ou o nó externo parou ou foi trocado.
        [no-router] O roteador da unidade ainda não respondeu.
        [card-only] A clínica decidiu que só o código de desbloqueio destranca este computador.
        [silent-too-long] O computador ficou desligado ou sem internet por tempo demais.
        [other-router] O computador foi ligado a outro roteador.
        [copy] O computador da unidade está funcionando, portanto este é uma cópia do disco dele.
        [blocked] Um gestor ou a TI suspendeu o desbloqueio automático deste computador.
        [removed] O computador foi retirado da rede.
        [damaged] O arquivo de chaves do computador está danificado.
       *[unlisted] {""}
    }
lock-lock = tranca
lock-keepers = desbloqueado por
lock-last-open-word = visto ativo
lock-locked-word = trancado
lock-old-keys-may-remain = trancado, podem restar chaves antigas
lock-not-locked-word = sem tranca
lock-running-word = funcionando
lock-faulty-word = tranca com falha
lock-blocked-word = suspenso
lock-moved = em outro roteador
