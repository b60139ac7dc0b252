gateway-ready = Se um servidor parar ({ $units }), a equipe continua por meio de outra unidade.
gateway-not-ready = Se um servidor parar ({ $units }), a equipe não continua: { $what } → { $fix }
gateway-open = O acesso de contingência está aberto em { $address }. O certificado vale até { $until }.
gateway-closed = O acesso de contingência está fechado.
gateway-in-use = A equipe pode estar trabalhando pelo acesso de contingência agora ({ $units }), e vai parar se ele for fechado.
gateway-close-anyway = Fechar mesmo assim? [s/N]
gateway-programs = Endereço para programas: { $address }
gateway-caa-record = Registro CAA: { $record }
gateway-opening = { $node } confere o nome, as portas e o certificado. Isso pode levar um minuto…
gateway-opened = Cada navegador fica pronto na próxima vez em que alguém o usar dentro da clínica. Um gestor ensaia a troca na página Proteção.
gateway-not-revoked = O certificado de antes da troca de chaves NÃO foi revogado: { $why }. Peça a revogação à autoridade certificadora.
gateway-suggestion = Para que a equipe continue quando o servidor de uma unidade parar, aponte um nome de DNS para o nó externo e execute: plantao gateway open NOME
gateway-lack =
    { $key ->
        [one-unit] não há outra unidade
        [closed] o acesso de contingência está fechado
        [no-off-site] falta contato com o nó externo, onde fica o acesso de contingência
        [no-majority] sem esse computador não haveria maioria
        [no-stand-in] nenhuma outra unidade tem uma página que consiga gravar
        [expired] o acesso de contingência não tem certificado válido
        [no-page] a página dessa unidade parou ou está sem contato com as outras
        [unreached] essa unidade ainda não chegou ao acesso de contingência
        [no-browser] nenhum navegador dessa unidade é conhecido
        [unready-browser] um navegador em uso não está pronto
        [unproved] nenhum navegador em uso mostrou que chega ao acesso de contingência
       *[unlisted] { $key }
    }
gateway-lack-fix =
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
