//! Examples of the data protection officer's commands.

use super::privacy::CHANGE;
use super::{Examples, READ, example};
use crate::exit::Exit::{self, Connect, Degraded, Denied, Done, NoLeader};

const DUE: &[Exit] = &[Done, Degraded, NoLeader, Denied, Connect];

pub(super) static EXAMPLES: &[Examples] = &[
    example("privacy", "", "incident open 'notebook furtado'", DUE),
    example("privacy due", "", "-o json", DUE),
    example("privacy settings", "", "--charts-per-hour 80 --small-business yes --add-holiday 25/01", CHANGE),
    example("privacy copy", "list", "request paciente-17 --clinician eduardo", CHANGE),
    example("privacy copy list", "", "-o json", READ),
    example(
        "privacy copy request",
        "paciente-17 --clinician eduardo",
        "paciente-17 --clinician centro/clinician/sala-1 --received 23/11/2026",
        CHANGE,
    ),
    example("privacy copy export", "4 --to copia.zip", "4 --to /media/pendrive/copia.zip -o json", CHANGE),
    example("privacy copy deliver", "4", "4 -o json", CHANGE),
    example("privacy copy cancel", "4", "4 --yes", CHANGE),
    example("privacy alert", "list", "review 12 --explanation -", CHANGE),
    example("privacy alert list", "", "--all -o wide", READ),
    example("privacy alert review", "12 --explanation 'plantão noturno'", "12 --explanation -", CHANGE),
    example("privacy incident", "open 'notebook furtado'", "show 2", CHANGE),
    example("privacy incident list", "", "-o json", READ),
    example(
        "privacy incident open",
        "'senha vazada' --known '19/04/2027 09:30' --alert 12",
        "'disco perdido' --practice",
        CHANGE,
    ),
    example("privacy incident show", "2", "2 --out provas", READ),
    example(
        "privacy incident note",
        "2 --phase containment --text 'login suspenso'",
        "2 --phase recovery --text -",
        CHANGE,
    ),
    example(
        "privacy incident scope",
        "2 --actor eduardo --from 12/04/2027 --until 19/04/2027",
        "2 --lost jardins --keys-lost",
        CHANGE,
    ),
    example("privacy incident known", "2 '16/04/2027 18:00' --text 'a recepção soube antes'", "2 3d --text -", CHANGE),
    example(
        "privacy incident decide",
        "2 authority-told --text 'protocolo 123'",
        "2 no-notice --text 'disco criptografado, sem as chaves'",
        CHANGE,
    ),
    example("privacy incident close", "2", "2 --yes", CHANGE),
    example("privacy incident affected", "2", "2 --to atingidos.csv", CHANGE),
    example("privacy incident draft", "2 patients", "2 --out provas", READ),
    example("privacy inventory", "", "--out provas", READ),
    example(
        "privacy inventory set",
        "--officer 'Ana Lima, lgpd@clinica.example'",
        "--class records --legal-basis 'LGPD, art. 11, II, f'",
        CHANGE,
    ),
    example("privacy residency", "", "declare BR --node centro", CHANGE),
    example("privacy residency list", "", "-o wide", READ),
    example(
        "privacy residency declare",
        "BR --node centro",
        "US --copy s3://backup/plantao --basis 'contrato 7/2026'",
        CHANGE,
    ),
    example("privacy residency basis", "US 'cláusulas-padrão, contrato 7/2026'", "US --remove --yes", CHANGE),
    example("privacy statistics", "--year 2026", "--year 2026 --to estatisticas.csv", READ),
    example("privacy review", "", "3 --out provas", READ),
    example("privacy review sign", "", "--remarks 'dois acessos retirados' --yes", CHANGE),
];
