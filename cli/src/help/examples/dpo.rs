//! Examples of the data protection officer's commands.

use super::privacy::CHANGE;
use super::{Examples, READ, example};
use crate::exit::Exit::{self, Connect, Degraded, Denied, Done, Failed, NoLeader, Usage};

const DUE: &[Exit] = &[Done, Failed, Usage, Degraded, NoLeader, Denied, Connect];

pub(super) static EXAMPLES: &[Examples] = &[
    example("privacy", "plantao privacy", "plantao privacy incident open 'notebook furtado'", DUE),
    example("privacy due", "plantao privacy due", "plantao privacy due -o json", DUE),
    example(
        "privacy settings",
        "plantao privacy settings",
        "plantao privacy settings --charts-per-hour 80 --small-business yes --add-holiday 25/01",
        CHANGE,
    ),
    example(
        "privacy copy",
        "plantao privacy copy list",
        "plantao privacy copy request paciente-17 --clinician eduardo",
        CHANGE,
    ),
    example("privacy copy list", "plantao privacy copy list", "plantao privacy copy list -o json", READ),
    example(
        "privacy copy request",
        "plantao privacy copy request paciente-17 --clinician eduardo",
        "plantao privacy copy request paciente-17 --clinician centro/clinician/sala-1 --received 23/11/2026",
        CHANGE,
    ),
    example(
        "privacy copy export",
        "plantao privacy copy export 4 --to copia.zip",
        "plantao privacy copy export 4 --to /media/pendrive/copia.zip -o json",
        CHANGE,
    ),
    example("privacy copy deliver", "plantao privacy copy deliver 4", "plantao privacy copy deliver 4 -o json", CHANGE),
    example("privacy copy cancel", "plantao privacy copy cancel 4", "plantao privacy copy cancel 4 --yes", CHANGE),
    example("privacy alert", "plantao privacy alert list", "plantao privacy alert review 12 --explanation -", CHANGE),
    example("privacy alert list", "plantao privacy alert list", "plantao privacy alert list --all -o wide", READ),
    example(
        "privacy alert review",
        "plantao privacy alert review 12 --explanation 'plantão noturno'",
        "plantao privacy alert review 12 --explanation -",
        CHANGE,
    ),
    example(
        "privacy incident",
        "plantao privacy incident open 'notebook furtado'",
        "plantao privacy incident show 2",
        CHANGE,
    ),
    example("privacy incident list", "plantao privacy incident list", "plantao privacy incident list -o json", READ),
    example(
        "privacy incident open",
        "plantao privacy incident open 'senha vazada' --known '19/04/2027 09:30' --alert 12",
        "plantao privacy incident open 'disco perdido' --practice",
        CHANGE,
    ),
    example(
        "privacy incident show",
        "plantao privacy incident show 2",
        "plantao privacy incident show 2 --out provas",
        READ,
    ),
    example(
        "privacy incident note",
        "plantao privacy incident note 2 --phase containment --text 'login suspenso'",
        "plantao privacy incident note 2 --phase recovery --text -",
        CHANGE,
    ),
    example(
        "privacy incident scope",
        "plantao privacy incident scope 2 --actor eduardo --from 12/04/2027 --until 19/04/2027",
        "plantao privacy incident scope 2 --lost jardins --keys-lost",
        CHANGE,
    ),
    example(
        "privacy incident known",
        "plantao privacy incident known 2 '16/04/2027 18:00' --text 'a recepção soube antes'",
        "plantao privacy incident known 2 3d --text -",
        CHANGE,
    ),
    example(
        "privacy incident decide",
        "plantao privacy incident decide 2 authority-told --text 'protocolo 123'",
        "plantao privacy incident decide 2 no-notice --text 'disco criptografado, sem as chaves'",
        CHANGE,
    ),
    example(
        "privacy incident close",
        "plantao privacy incident close 2",
        "plantao privacy incident close 2 --yes",
        CHANGE,
    ),
    example(
        "privacy incident affected",
        "plantao privacy incident affected 2",
        "plantao privacy incident affected 2 --to atingidos.csv",
        CHANGE,
    ),
    example(
        "privacy incident draft",
        "plantao privacy incident draft 2 patients",
        "plantao privacy incident draft 2 --out provas",
        READ,
    ),
    example("privacy inventory", "plantao privacy inventory", "plantao privacy inventory --out provas", READ),
    example(
        "privacy inventory set",
        "plantao privacy inventory set --officer 'Ana Lima, lgpd@clinica.example'",
        "plantao privacy inventory set --class records --legal-basis 'LGPD, art. 11, II, f'",
        CHANGE,
    ),
    example(
        "privacy residency",
        "plantao privacy residency",
        "plantao privacy residency declare BR --node centro",
        CHANGE,
    ),
    example("privacy residency list", "plantao privacy residency list", "plantao privacy residency list -o wide", READ),
    example(
        "privacy residency declare",
        "plantao privacy residency declare BR --node centro",
        "plantao privacy residency declare US --copy s3://backup/plantao --basis 'contrato 7/2026'",
        CHANGE,
    ),
    example(
        "privacy residency basis",
        "plantao privacy residency basis US 'cláusulas-padrão, contrato 7/2026'",
        "plantao privacy residency basis US --remove --yes",
        CHANGE,
    ),
    example(
        "privacy statistics",
        "plantao privacy statistics --year 2026",
        "plantao privacy statistics --year 2026 --to estatisticas.csv",
        READ,
    ),
    example("privacy review", "plantao privacy review", "plantao privacy review 3 --out provas", READ),
    example(
        "privacy review sign",
        "plantao privacy review sign",
        "plantao privacy review sign --remarks 'dois acessos retirados' --yes",
        CHANGE,
    ),
];
