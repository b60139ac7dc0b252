//! The doubts that a table raises, and how a correction resolves them.

use super::*;

const AGENDA: &str = "Data;Hora;Paciente;Profissional";
const BOOKING: &str = "03/05/2077;09:00;Maria Silva;Ana Lima";

/// Returns each entry's kind and its doubt.
pub(super) fn doubts(outcome: TableResult) -> Vec<String> {
    let describe = |entry: ExportEntry| {
        let kind = match entry.item.unwrap() {
            Item::Patient(_) => "patient".to_owned(),
            Item::Record(record) => record.kind,
            Item::Booking(booking) if booking.patient.is_none() => "block".to_owned(),
            Item::Booking(booking) => format!("{:?}", booking.status),
            other => format!("{other:?}"),
        };
        match entry.doubt {
            None => kind,
            Some(ItemDoubt::Meaning(problem)) => format!("waits: {:?}", problem.fault),
            Some(ItemDoubt::Possible { .. }) => format!("{kind}?"),
            Some(ItemDoubt::Dismissed) => format!("no {kind}"),
        }
    };
    outcome.entries.unwrap().into_iter().map(describe).collect()
}

fn doubts_after_corrections(text: &str, corrections: &str) -> Vec<String> {
    doubts(read_corrected("dados.csv", text, &Corrections::parse(corrections).unwrap()))
}

#[test]
fn a_possible_allergy_raises_a_question_and_a_denial_does_not() {
    for (titles, values, is_question) in [
        ("Você tem alergia a algum medicamento? Qual?", "Dipirona", true),
        ("Hipersensibilidade conhecida", "látex", true),
        ("Observações", "alérgica a penicilina", true),
        ("Obs", "ALÉRG. dipirona", true),
        ("Convênio", "teve choque anafilático", true),
        ("RAM", "Dipirona", true),
        ("Reações adversas", "Dipirona", true),
        ("Xpto", "HAS. RAM: Dipirona", true),
        ("Obs", "tem alergia, não sabe a quê", true),
        ("Obs", "Tem alergia? Não sabe", false),
        ("Xpto", "RAM: nega. INSTAGRAM: maria", false),
        ("Alergias", "Não perguntado", false),
        ("Obs", "veio do alergista", false),
        ("Possui alguma alergia?", "Não que eu saiba", false),
        ("Observações", "nega alergias", false),
        ("Indicação", "Instagram", false),
    ] {
        let found = doubts(read_table(&format!("Nome;Nascimento;{titles}\nMaria Silva;15/03/1985;{values}\n")));
        assert_eq!(found[1..], ["AllergyIntolerance?"][..usize::from(is_question)], "{titles}: {values}");
    }
    let form = "Nome;Nascimento;Tem alergia a algo?\nMaria Silva;15/03/1985;Dipirona\n";
    let answer = |meaning: &str| doubts_after_corrections(form, &format!("colunas = {{ \"#3\" = \"{meaning}\" }}"));
    assert_eq!(answer("alergias"), ["patient", "AllergyIntolerance"]);
    assert_eq!(answer("guardar"), ["patient", "no AllergyIntolerance"]);
}

#[test]
fn the_name_of_a_table_or_the_type_of_a_row_may_make_a_text_an_allergy() {
    let found = |name: &str, kind: &str| {
        let text = format!(
            "Código do paciente;Data;{kind}Descrição\n1;01/02/2024;{}Dipirona\n",
            kind.replace("Tipo", "Alergia")
        );
        doubts(read_corrected(name, &text, &Corrections::default()))
    };
    assert_eq!(found("prontuario.csv", ""), ["ClinicalImpression"]);
    assert_eq!(found("prontuario.csv", "Tipo;"), ["ClinicalImpression", "AllergyIntolerance?"]);
    let untitled =
        read_corrected("alergias.csv", "Código do paciente;Xa;Xb\n1;Dipirona;Edema\n", &Corrections::default());
    assert_eq!([found("alergias.csv", ""), doubts(untitled)], [["AllergyIntolerance?"]; 2]);
}

#[test]
fn an_ambiguous_booking_row_is_held() {
    for (titles, values, fault, correction, answered) in [
        ("Status", "Falta pagar", "Status", r#"situacoes = { "falta pagar" = "agendado" }"#, "Booked"),
        ("Status", "Faltou", "FutureStatus", r#"situacoes = { "faltou" = "cancelado" }"#, "Cancelled"),
        ("Motivo do cancelamento", "viagem", "MayBeCancelled", r##"colunas = { "#5" = "cancelamento" }"##, "Cancelled"),
        ("Data da sessão", "10/05/2077", "RivalColumns", r##"colunas = { "#1" = "guardar" }"##, "Booked"),
    ] {
        let text = format!("{AGENDA};{titles}\n{BOOKING};{values}\n");
        assert_eq!(doubts(read_table(&text)), [format!("waits: {fault}")]);
        assert_eq!(doubts_after_corrections(&text, correction), [answered], "{correction}");
    }
    assert_eq!(
        doubts(read_table(&format!("{AGENDA};Data da sessão\n{BOOKING};2077-05-03\n"))),
        ["Booked"],
        "they agree"
    );
}

#[test]
fn empty_agenda_row_is_a_free_slot_and_one_with_a_reason_is_a_block() {
    let text = format!("{AGENDA}\n{BOOKING}\n03/05/2077;10:00;;Ana Lima\n03/05/2077;12:00;Almoço;Ana Lima\n");
    assert_eq!(doubts(read_table(&text)), ["Booked", "block"]);
}

#[test]
fn finance_table_that_names_patients_is_reported_as_unread() {
    let verdict = |text: &str| read_corrected("financeiro.csv", text, &Corrections::default()).entries.unwrap_err();
    assert!(matches!(verdict("Produto;Quantidade;Valor\nGaze;3;10,00\n"), ReadStatus::Ignored(_)));
    assert!(matches!(verdict("Produto;Quantidade;Aplicado em\nToxina;3;Maria Silva\n"), ReadStatus::Unread(..)));
}

#[test]
fn corrections_apply_to_the_next_export() {
    let (name, text) = ("agenda-2077-05.csv", format!("{AGENDA};Status\n{BOOKING};X\n"));
    let given = Corrections::parse(&format!("[\"{name}\".situacoes]\nX = \"cancelado\"")).unwrap();
    let table = read_corrected(name, &text, &given).layout.map(Box::new);
    let (format, verdict, entries) = (crate::PartFormat::Csv, ReadStatus::Read, Default::default());
    let outline =
        crate::PartOutline { name: name.into(), format, status: verdict, entries, skipped_resources: 0, table };
    let later = Corrections::default().layer_over(given.for_next_export(&[outline]));
    assert_eq!(doubts(read_corrected("agenda-2077-06.csv", &text, &later)), ["Cancelled"]);
    assert_eq!(doubts(read_corrected("outra.csv", &text, &later)), ["waits: Status"]);
}

fn table_questions(name: &str, text: &str, corrections: &Corrections) -> Vec<Fault> {
    read_corrected(name, text, corrections).layout.unwrap().questions.table_problems.iter().map(|it| it.fault).collect()
}

#[test]
fn unmapped_column_is_flagged_by_its_values() {
    for (one, other, is_question) in [
        ("✓", "", true),
        ("Sim", "Não", true),
        ("Faltou", "Atendido", true),
        ("08:30", "09:00", true),
        ("2025-04-03", "", true),
        ("faleceu em março", "", true),
        ("óbito do pai", "", false),
        ("Não", "", false),
        ("1", "3", false),
        ("03/04/2025 10:41:07", "05/04/2025 08:12:55", false),
        ("Instagram", "", false),
        ("01310-100", "", false),
    ] {
        let text = format!("Nome;Nascimento;Xpto\nMaria Silva;15/03/1985;{one}\nRui Lins;15/03/1986;{other}\n");
        assert_eq!(
            table_questions("dados.csv", &text, &Corrections::default()).len(),
            usize::from(is_question),
            "{one}"
        );
        assert_eq!(
            table_questions("dados.csv", &text, &Corrections::parse("colunas = { Xpto = \"guardar\" }").unwrap()),
            []
        );
    }
}

#[test]
fn any_cancellation_mark_cancels_or_holds_the_booking() {
    for (title, value, expected) in [
        ("Cancelado", "✓", "Cancelled"),
        ("Cancelado", "pelo paciente", "waits: MayBeCancelled"),
        ("Observações", "a mãe desmarcou", "waits: MayBeCancelled"),
        ("Status", "❌", "waits: Status"),
        ("Xpto", "●", "waits: DoubtfulColumn"),
        ("Xpto", "Desmarcou", "waits: DoubtfulColumn"),
    ] {
        assert_eq!(
            doubts(read_table(&format!("{AGENDA};{title}\n{BOOKING};{value}\n"))),
            [expected],
            "{title}: {value}"
        );
    }
}

#[test]
fn a_table_whose_name_or_values_contradict_its_kind_is_not_read() {
    let text = "Paciente;Xa;Xb\nMaria Silva;2077-05-03 08:00;Confirmado\n";
    for (name, text) in [("dados.csv", text), ("agendamentos.csv", "Paciente;Xa\nMaria Silva;abc\n")] {
        let verdict = read_corrected(name, text, &Corrections::default()).entries.unwrap_err();
        assert_eq!(verdict, ReadStatus::Unread(Fault::DoubtfulKind.into(), 1));
        assert!(read_corrected(name, text, &Corrections::parse("tipo = \"pacientes\"").unwrap()).entries.is_ok());
    }
}

#[test]
fn an_answer_that_would_mark_most_patients_as_dead_is_refused() {
    let is_read = |title: &str, usual: &str, rare: &str| {
        let row = |nth| format!("Maria Silva;15/03/19{nth};{}\n", if nth == 80 { rare } else { usual });
        let text = format!("Nome;Nascimento;{title}\n{}", String::from_iter((80..92).map(row)));
        let corrections = Corrections::parse(&format!("colunas = {{ '{title}' = 'obito' }}")).unwrap();
        let TableResult { layout, entries } = read_corrected("dados.csv", &text, &corrections);
        let (is_read, verdict) = (entries.is_ok(), entries.err().unwrap_or(ReadStatus::Read));
        let (format, entries, table) = (crate::PartFormat::Csv, Default::default(), layout.map(Box::new));
        let outline = crate::PartOutline {
            name: "dados.csv".into(),
            format,
            status: verdict,
            entries,
            skipped_resources: 0,
            table,
        };
        assert_eq!(
            corrections.for_next_export(&[outline]) != Corrections::default(),
            is_read,
            "a refused answer is forgotten"
        );
        is_read
    };
    assert_eq!([is_read("Zq", "Sim", "Não"), is_read("Zq", "Não", "Sim")], [false, true]);
    for title in ["Zq", "Não ativo", "Inativo", "Cancelamento ativo"] {
        assert!(is_read(title, "Sim", "Sim"), "{title}");
    }
    for title in ["Vivo?", "Vivos", "Cadastro ativo", "isActive", "Não falecido"] {
        assert_eq!([is_read(title, "Sim", "Sim"), is_read(title, "Não", "Sim")], [false; 2], "{title}");
    }
}
