//! The door, and whether a unit's staff could go on without its computer.

use crate::Lang;

/// The case in which nothing is known to be missing, and nothing shows that the staff would go on.
pub const UNPROVED: &str = "unproved";

/// Case, and for each language what is missing and what to do. `doctor` has them as its check D38.
static LACKS: &[(&str, [(&str, &str); 2])] = &[
    (
        "one-unit",
        [
            ("não há outra unidade", "inclua o computador de outra unidade: plantao member add NOME"),
            ("there is no other unit", "add the computer of another unit: plantao member add NAME"),
        ],
    ),
    (
        "closed",
        [
            ("a porta para a página de outra unidade está fechada", "abra-a: plantao door open NOME"),
            ("the door to another unit's page is closed", "open it: plantao door open NAME"),
        ],
    ),
    (
        "no-off-site",
        [
            ("falta contato com o nó externo, onde fica a porta", "confira esse nó e a internet: plantao status"),
            (
                "there is no contact with the off-site node, which serves the door",
                "check that node and the line: plantao status",
            ),
        ],
    ),
    (
        "no-majority",
        [
            ("sem esse computador não haveria maioria", "traga de volta os nós parados: plantao status"),
            ("no majority would be left without that computer", "bring back the nodes that are down: plantao status"),
        ],
    ),
    (
        "no-stand-in",
        [
            ("nenhuma outra unidade tem uma página que grave", "inicie o plantao-web no computador de outra unidade"),
            ("no other unit has a page that can save", "start plantao-web on the computer of another unit"),
        ],
    ),
    (
        "expired",
        [
            ("a porta não tem certificado válido", "repita plantao door open"),
            ("the door has no valid certificate", "repeat plantao door open"),
        ],
    ),
    (
        "no-page",
        [
            (
                "a página dessa unidade parou ou está sem contato com a rede",
                "se não é um ensaio, veja no computador dela o motivo: journalctl -u plantao-web",
            ),
            (
                "that unit's page has stopped or has no contact with the network",
                "unless this is a rehearsal, see why on its computer: journalctl -u plantao-web",
            ),
        ],
    ),
    (
        "unreached",
        [
            ("essa unidade ainda não chegou à porta", "se continuar assim, confira o DNS e o firewall dessa unidade"),
            ("that unit has not reached the door yet", "if this lasts, check the DNS and the firewall of that unit"),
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
            ("nenhum navegador em uso mostrou que chega à porta", "cada navegador mostra isso sozinho no próximo uso"),
            (
                "no browser in use has shown that it reaches the door",
                "each browser shows that by itself at its next use",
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
        "Se um computador parar ({units}), a equipe continua por meio de outra unidade.",
        "If a computer stops ({units}), its staff go on through another unit.";
    not_ready(units, what, fix) =
        "Se um computador parar ({units}), a equipe não continua: {what} → {fix}",
        "If a computer stops ({units}), its staff cannot go on: {what} → {fix}";
    open(address, until) =
        "A porta está aberta em {address}. O certificado vale até {until}.",
        "The door is open at {address}. Its certificate is valid until {until}.";
    closed() = "A porta está fechada.", "The door is closed.";
    in_use(units) =
        "A equipe pode estar trabalhando pela porta agora ({units}), e para se ela fechar.",
        "Staff may be working through the door now ({units}), and stop if it closes.";
    close_anyway() = "Fechar mesmo assim? [s/N]", "Close it anyway? [y/N]";
    programs(address) = "Endereço para programas: {address}", "The address for programs: {address}";
    caa_record(record) = "Registro CAA: {record}", "CAA record: {record}";
    opening(node) =
        "{node} confere o nome, as portas e o certificado. Isso pode levar um minuto…",
        "{node} checks the name, the ports and the certificate. That may take a minute…";
    opened() =
        "Cada navegador fica pronto na próxima vez em que alguém o usar dentro da clínica. A gerência ensaia a troca na página Proteção.",
        "Each browser becomes ready when somebody next uses it inside the clinic. A manager rehearses the switch on the page Proteção.";
    not_revoked(why) =
        "O certificado de antes da troca de chaves NÃO foi revogado: {why}. Peça a revogação à autoridade certificadora.",
        "The certificate from before the key rotation was NOT revoked: {why}. Ask the certificate authority to revoke it.";
    suggestion() =
        "Para que a equipe continue quando o computador de uma unidade parar, aponte um nome de DNS para o nó externo e execute: \
         plantao door open NOME",
        "To let staff go on when a unit's computer stops, point a DNS name at the off-site node and run: plantao door open NAME";
}
