//! The headings and hints on the first help pages of `plantao` and `plantaod`.

crate::sentences::sentences! {
    check() = "Acompanhar", "Check";
    recover() = "Backup e recuperação", "Back up and recover";
    lead() = "Liderança", "Leadership";
    machines() = "Servidores e chaves", "Servers and keys";
    data() = "Dados da clínica", "Clinic data";
    privacy() = "Privacidade", "Privacy";
    tool() = "Utilitários", "Utilities";
    daily() = "Comandos do dia a dia", "Daily commands";
    common() = "Comandos mais usados", "Common commands";
    install() = "Experimentar e instalar", "Try and install";
    emergency() = "Recuperação", "Recover";
    diagnose() = "Diagnóstico", "Diagnose";
    services() = "Serviços e instalação manual", "Services and manual installation";
    usual_exits(codes) = "{codes}: veja plantao --help", "{codes}: see plantao --help";
    more() =
        "Todos os comandos: plantao --help\n\
         Ajuda de um comando: plantao COMANDO --help\n\
         O manual: /ajuda, no sistema web de qualquer unidade",
        "All commands: plantao --help\n\
         Help for one command: plantao COMMAND --help\n\
         The manual: /ajuda, in the web app of any unit";
}
