//! The door, and whether a unit's staff could go on without its computer.

use crate::Lang;

/// The case in which nothing is known to be missing, and nothing shows that the staff would go on.
pub const UNPROVED: &str = "unproved";

/// Case, and for each language what is missing and what to do. `doctor` has them as its check D38.
static LACKS: &[(&str, [(&str, &str); 2])] = &[
    (
        "one-unit",
        [
            ("não há outra unidade", "inclua o servidor de outra unidade: plantao member add NOME"),
            ("there is no other unit", "add the server of another unit: plantao member add NAME"),
        ],
    ),
    (
        "closed",
        [
            ("o acesso de contingência está fechado", "abra-o: plantao gateway open NOME"),
            ("the failover gateway is closed", "open it: plantao gateway open NAME"),
        ],
    ),
    (
        "no-off-site",
        [
            (
                "falta contato com o nó externo, onde fica o acesso de contingência",
                "confira esse nó e a internet: plantao status",
            ),
            (
                "there is no contact with the off-site node, which serves the gateway",
                "check that node and the internet link: plantao status",
            ),
        ],
    ),
    (
        "no-majority",
        [
            ("sem esse computador não haveria maioria", "traga de volta os nós parados: plantao status"),
            ("no majority would be left without that server", "bring back the nodes that are down: plantao status"),
        ],
    ),
    (
        "no-stand-in",
        [
            (
                "nenhuma outra unidade tem uma página que consiga gravar",
                "inicie o plantao-web no servidor de outra unidade",
            ),
            ("no other unit has a web app that can save", "start plantao-web on the server of another unit"),
        ],
    ),
    (
        "expired",
        [
            ("o acesso de contingência não tem certificado válido", "repita plantao gateway open"),
            ("the gateway has no valid certificate", "repeat plantao gateway open"),
        ],
    ),
    (
        "no-page",
        [
            (
                "a página dessa unidade parou ou está sem contato com as outras",
                "se não é um ensaio, veja no servidor dela o motivo: journalctl -u plantao-web",
            ),
            (
                "that unit's web app has stopped or has no contact with the cluster",
                "unless this is a rehearsal, see why on its server: journalctl -u plantao-web",
            ),
        ],
    ),
    (
        "unreached",
        [
            (
                "essa unidade ainda não chegou ao acesso de contingência",
                "se continuar assim, confira o DNS e o firewall dessa unidade",
            ),
            ("that unit has not reached the gateway yet", "if this lasts, check the DNS and the firewall of that unit"),
        ],
    ),
    (
        "no-browser",
        [
            (
                "nenhum navegador dessa unidade é conhecido",
                "em cada computador, instale o certificado da unidade e entre uma vez pelo endereço HTTPS; Posso atender? diz o que falta",
            ),
            (
                "no browser of that unit is known",
                "on each computer, install the unit's certificate and sign in once at the HTTPS address; Posso atender? says what is missing",
            ),
        ],
    ),
    (
        "unready-browser",
        [
            ("um navegador em uso não está pronto", "veja de quem é: plantao todo"),
            ("a browser in use is not ready", "see whose it is: plantao todo"),
        ],
    ),
    (
        UNPROVED,
        [
            (
                "nenhum navegador em uso mostrou que chega ao acesso de contingência",
                "cada navegador testa esse acesso sozinho no próximo uso",
            ),
            (
                "no browser in use has shown that it reaches the gateway",
                "each browser tests the gateway automatically when it is next used",
            ),
        ],
    ),
];

/// What is missing, and what to do. A case of a later version is shown as it came.
#[must_use]
pub fn lack(lang: Lang, case: &str) -> (&str, &'static str) {
    let texts = LACKS.iter().find(|(known, _)| *known == case);
    texts.map_or((case, ""), |(_, [portuguese, english])| if lang == Lang::PtBr { *portuguese } else { *english })
}

/// One line about all the units that lack the same. An empty case says that they are ready.
#[must_use]
pub fn staff(lang: Lang, units: &str, case: &str) -> String {
    match (case, lack(lang, case)) {
        ("", _) => ready(lang, units),
        ("no-page" | UNPROVED, (what, fix)) => format!("{units}: {what} → {fix}"),
        (_, (what, fix)) => not_ready(lang, units, what, fix),
    }
}

crate::sentences::sentences! {
    ready(units) =
        "Se um servidor parar ({units}), a equipe continua por meio de outra unidade.",
        "If a server stops ({units}), its staff go on through another unit.";
    not_ready(units, what, fix) =
        "Se um servidor parar ({units}), a equipe não continua: {what} → {fix}",
        "If a server stops ({units}), its staff cannot go on: {what} → {fix}";
    open(address, until) =
        "O acesso de contingência está aberto em {address}. O certificado vale até {until}.",
        "The gateway is open at {address}. Its certificate is valid until {until}.";
    closed() = "O acesso de contingência está fechado.", "The gateway is closed.";
    in_use(units) =
        "A equipe pode estar trabalhando pelo acesso de contingência agora ({units}), e vai parar se ele for fechado.",
        "Staff may be working through the gateway now ({units}), and stop if it closes.";
    close_anyway() = "Fechar mesmo assim? [s/N]", "Close it anyway? [y/N]";
    programs(address) = "Endereço para programas: {address}", "The address for programs: {address}";
    caa_record(record) = "Registro CAA: {record}", "CAA record: {record}";
    opening(node) =
        "{node} confere o nome, as portas e o certificado. Isso pode levar um minuto…",
        "{node} checks the name, the ports and the certificate. That may take a minute…";
    opened() =
        "Cada navegador fica pronto na próxima vez em que alguém o usar dentro da clínica. Um gestor ensaia a troca \
         na página Proteção.",
        "Each browser becomes ready when somebody next uses it inside the clinic. A manager rehearses the switch on the page Proteção.";
    not_revoked(why) =
        "O certificado de antes da troca de chaves NÃO foi revogado: {why}. Peça a revogação à autoridade certificadora.",
        "The certificate from before the key rotation was NOT revoked: {why}. Ask the certificate authority to revoke it.";
    suggestion() =
        "Para que a equipe continue quando o servidor de uma unidade parar, aponte um nome de DNS para o nó externo e \
         execute: plantao gateway open NOME",
        "To let staff go on when a unit's server stops, point a DNS name at the off-site node and run: plantao gateway open NAME";
}
