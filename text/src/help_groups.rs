//! The headings and hints on the first help page of `plantao`.

crate::sentences::sentences! {
    check() = "Acompanhar", "Check";
    recover() = "Backup e recuperação", "Back up and recover";
    lead() = "Liderança", "Leadership";
    machines() = "Computadores e chaves", "Machines and keys";
    data() = "Dados da clínica", "Clinic data";
    privacy() = "Privacidade", "Privacy";
    tool() = "Esta ferramenta", "This tool";
    daily() = "Comandos do dia a dia", "Daily commands";
    alias(name) = "(também: {name})", "(also: {name})";
    more() =
        "Todos os comandos: plantao --help\n\
         Ajuda de um comando: plantao COMANDO --help\n\
         O manual: /ajuda, na página de qualquer unidade",
        "All commands: plantao --help\n\
         Help for one command: plantao COMMAND --help\n\
         The manual: /ajuda, on the page of any unit";
}
