member-will-revoke = Serão revogados os certificados do servidor que sai: { $names }.
member-revoked = Certificados revogados: { $names }.
member-own-is-revoked = Atenção: isto revoga o seu próprio certificado ({ $name }), que você está usando agora. Para ter acesso de novo, use o pendrive da autoridade certificadora e a chave de recuperação → plantao context setup ENDEREÇO
member-own-is-exchanged = Atenção: isto revoga o seu próprio certificado, que também estava no servidor { $name }. Antes disso, este computador recebe outro.
member-revoke-later = Os certificados do servidor antigo de { $name } ainda valem. Depois de desligá-lo → plantao pki revoke { $node } --machine
member-not-known = O cluster não conhece o certificado do nó { $node }, e ele continua valendo → plantao pki revoke node/{ $node } --dir DIRETÓRIO --push
member-root-key-stays = A chave raiz que estava no servidor antigo de { $name } continua válida até uma troca de chaves. Ela abre os dados que ficaram nele e os backups. Guarde o disco até plantao compliance 321 não apontar cópias em falta, e só então apague-o com o pendrive das chaves; em caso de furto, avise hoje o encarregado de dados e troque as chaves → plantao keys rotate
member-still-sealed = ■ O servidor entrou, mas há unidades sem a chave raiz, que não leem dados de pacientes: { $names } → digite a chave de recuperação em uma delas: systemctl stop plantaod && plantaod unseal && systemctl start plantaod
member-browsers-trust-anew = O sistema web de { $name } tem um raiz.crt novo: instale-o nos navegadores da unidade.
member-stays-as-source = { $name } continua como fonte até outros nós terem os arquivos dele. Sem ele, arquivos com uma só cópia: { $single }; sem nenhuma: { $lost }. Se o servidor foi furtado, use --now.
member-leaves-at-once = { $name } sai sem passar os arquivos adiante. Arquivos que ficam com uma só cópia: { $single }; sem nenhuma: { $lost }.
member-ask-loss = Aceita a perda desses arquivos ({ $lost })?
member-recover-files = ▲ Guarde o disco de { $name } e os backups: eles podem ter a única cópia de arquivos → plantao backup restore-images
member-crowded-site = ▲ A maioria dos votos fica no local { $site }: se esse prédio parar, nada é gravado
member-voter = votante
member-learner = sem voto
member-leaving = saindo
member-waits = → { $to } ({ $waits })
member-voters =
    { $voters } { $voters ->
        [1] votante
       *[other] votantes
    } · { $may_lose ->
        [0] se um parar, nada é gravado
       *[other] o cluster suporta a perda de { $may_lose }
    } · versão { $version }
member-even =
    ▲ { $voters } { $voters ->
        [1] votante
       *[other] votantes
    } toleram { $may_lose } { $may_lose ->
        [1] perda
       *[other] perdas
    }, como { $fewer }: prefira um número ímpar
member-plan = Plano: { $name }: { $from } → { $to }
member-plan-replace = Plano: { $new } entra no lugar de { $old }, que sai para sempre
member-plan-token = Plano: um nó novo entra com um token; quando ele estiver em dia, { $old } sai para sempre
member-forecast =
    Depois: { $voters } { $voters ->
        [1] votante
       *[other] votantes
    }, { $answering } respondendo agora · { $may_lose ->
        [0] se um parar, nada é gravado
       *[other] o cluster suporta a perda de { $may_lose }
    }
member-accepted = Aceito, versão { $version }. O cluster faz um passo por vez; Ctrl-C não desfaz nada, e repetir o comando volta a acompanhar.
member-done = concluído, versão { $version }
member-join = No servidor novo: { $command }
member-old-stays = { $old } fica no cluster até o novo estar em dia e outros nós terem os arquivos dele → acompanhe: plantao member diff
member-stand-in = Se um votante não responde por { $after }, um nó sem voto que está em dia vota no lugar dele
member-waits-next = em andamento
member-waits-catching-up =
    faltam { $lag } { $lag ->
        [1] alteração
       *[other] alterações
    }
member-waits-silent = o nó não responde
member-waits-unsafe = poucos votantes respondem
member-waits-later = espera outro passo
member-waits-no-successor = nenhum outro nó pode liderar
member-waits-copying = mantenha-o ligado; arquivos a copiar: { $files }
member-waits-only-copy = o nó não responde; arquivos que só ele tem: { $files }
member-becomes = Votantes: { $voters } · perdas suportadas: { $may_lose } · locais com votante: { $sites }
