relay-replace =
    {"  "}Se o relay se perdeu de vez: aponte o nome DNS dele para um servidor público novo, execute plantao pki issue --node { $number } --days 3 --out ponte, copie a pasta para lá e execute lá plantaod relay ponte/node-{ $number }.crt --host NOME
    {"  "}Se as unidades o conhecem pelo IP e o novo tem outro, ponha search_addresses = "NOVO_IP:7402" na seção [node] do plantaod.toml de cada unidade, reinicie o nó dela e execute aqui: plantao context setup NOVO_IP
relay-all-lost = {"  "}Se todos os servidores se perderam, restaure de um disco de backup: plantaod setup --restore, como na página tudo-perdido do manual
relay-relaying = Este servidor é um relay temporário no lugar do nó { $number }, em { $address }. Ele não vota nem guarda dados. Deixe-o ligado.
relay-nobody-calls = Nenhuma unidade se conectou. Confira se o nome do servidor perdido aponta para este (ou o search_addresses de cada unidade), se a porta está aberta no firewall e se { $number } é o número do nó perdido.
relay-relayed =
    Nós conectados a este servidor: { $nodes }. Quando plantao status mostrar um líder, execute no seu computador, com o nome do servidor perdido:
    {"    "}plantao member replace NOME --invite --reason perdido
    Depois cole aqui a linha que ele mostrar. Se este servidor tem outro endereço que o perdido, execute lá antes: plantao context setup ENDEREÇO. Se não houver líder em um minuto, confira se todas as unidades aparecem aqui e se { $number } é o número do servidor perdido.
relay-no-invitation = Isso não é um convite. Cole a linha inteira que plantao member replace mostrou.
relay-not-joined =
    Este servidor não entrou no cluster: { $why }
    O relay temporário continua no ar. Repita plantao member replace e cole o convite novo.
