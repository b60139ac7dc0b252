deadline-own-work =
    o modo provisório de { $name }
    Depois do prazo, { $name } só consulta a agenda do dia e as alergias desses pacientes. O que já foi salvo continua salvo.
    Peça à TI para restabelecer a conexão. { $remedy }
deadline-may-extend = Um gestor pode prorrogar o prazo na página “Posso atender?” da unidade, também depois que ele vencer.
deadline-silent-work =
    o modo provisório de { $name }
    Essa data supõe que o computador ficou ligado e que nenhum gestor prorrogou o prazo. Depois dela, { $name } só consulta a agenda do dia e as alergias desses pacientes.
    Telefone para { $name }: a página “Posso atender?” de lá mostra o prazo exato, e se um gestor pode prorrogá-lo.
deadline-room =
    o espaço para o trabalho provisório de { $name }
    Essa é uma estimativa pelo ritmo até aqui. Sem espaço, { $name } recusa fotos ou alterações novas.
    Peça à TI para restabelecer a conexão antes disso.
deadline-no-room =
    o espaço para o trabalho provisório de { $name }
    O espaço acabou, e { $name } já recusa fotos ou alterações novas. O que já foi salvo continua salvo.
    Anote em papel e peça à TI para restabelecer a conexão agora.
deadline-opening =
    o prazo do desbloqueio automático de { $name }
    Depois do prazo, esse computador pede o código de desbloqueio da unidade quando for ligado.
    Tenha o código de desbloqueio à mão, ou peça à TI para liberar o desbloqueio automático na hora de ligar: plantao lock allow { $name }
deadline-certificate =
    a validade do certificado de { $name }
    Depois do prazo, a rede o recusa.
    Se ele ainda é necessário, a TI vê como renová-lo em: plantao pki list --due
deadline-lease =
    o tempo que o certificado de { $name } pode ficar sem uso
    Depois do prazo, a rede o recusa.
    Se ele ainda é necessário, ligue esse computador ou programa. A TI confere em: plantao pki list --due
deadline-program =
    o tempo que o segredo de um programa pode ficar sem uso
    Depois do prazo, esse programa não entra mais.
    Um gestor vê qual é em Pessoas, Programas. Se ele ainda é necessário, use-o ou gere outro segredo.
deadline-door =
    a validade do certificado do acesso de contingência
    Depois do prazo, navegadores e programas não passam por ele.
    A TI o renova com: plantao gateway open
deadline-ends = { $what } termina em { $at }
