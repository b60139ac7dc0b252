//! Kinds, meanings, the order of dates, and corrections.

use super::*;
use crate::outline::{PartFormat, PartOutline};

/// Returns the table's kind, followed by the meaning of each column.
fn describe_matching(name: &str, text: &str) -> String {
    let layout = read_corrected(name, text, &Corrections::default()).layout.unwrap();
    let meanings = layout.columns.iter().map(|column| column.meaning.map_or("-", ColumnMeaning::name));
    format!("{}: {}", layout.kind.map_or("none", TableKind::name), meanings.collect::<Vec<_>>().join(" "))
}

#[test]
fn column_meanings_serialise_under_their_names() {
    for meaning in ColumnMeaning::ALL {
        assert_eq!(serde_json::json!(meaning), meaning.name());
        assert_eq!(ColumnMeaning::from_name(meaning.portuguese_name()), Some(meaning));
    }
}

#[test]
fn a_column_is_matched_only_by_its_whole_title() {
    for (name, text, expected) in [
        (
            "a.csv",
            "Nome da mãe;CPF do responsável;Data de cadastro;NOME;Nº do CPF;DataNasc;Telefone 2;Nome (pai);Celular da mãe",
            "patients: - - - name cpf birth_date phone - -",
        ),
        ("a.csv", "DT_NASC;NOMEDOPACIENTE;E-Mail;Cód.;Prontuário", "patients: birth_date name email id patient_id"),
        ("a.csv", "id;first name;last name;date of birth", "patients: id name name birth_date"),
        (
            "a.csv",
            "Código;Data;Hora;Nome;Paciente;Data de cadastro;Valor;Sala",
            "agenda: id date start - name - - room",
        ),
        ("a.csv", "Dia;Data;Horário;Cliente\nsexta;15/01/2027;14h;Ana", "agenda: - date start name"),
        ("a.csv", "Quando;Nome\n15/01/2027 14:00;Ana", "agenda: date name"),
        ("a.csv", "Data;Hora;Paciente\n15/01/2027;14h;462.587.539-06", "agenda: date start cpf"),
        ("a.csv", "Patient_PersonId;PatientName;date;fromTime;toTime", "agenda: patient_id name date start end"),
        ("a.csv", "Paciente;Data;Hora;Médico;Evolução", "records: name date start practitioner text"),
        ("evolucoes.csv", "Paciente;Data;Hora;Descrição", "records: name date start text"),
        ("prontuarios.csv", "Prontuário;Nome;Nascimento;Obs", "patients: patient_id name birth_date remarks"),
        ("a.csv", "arquivo;paciente;tipo;tamanho;data\n1.jpg;icv-1;;;", "files: file patient_id file_kind bytes date"),
        ("a.csv", "Nome;Celular;Foto\nAna;;1.jpg", "patients: name phone -"),
        ("a.csv", "Nome;Nascimento;Data;Procedimento;Valor", "patients: name birth_date date service -"),
        ("a.csv", "Nome;CRM;CPF", "practitioners: name - -"),
        ("convenios.csv", "Código;Nome\n1;Sul América", "none: - -"),
        ("a.csv", "Nome;Quantidade;Preço", "none: - - -"),
        ("a.csv", "Data;Paciente;Celular Paciente;Descrição;Valor", "none: - - - - -"),
    ] {
        assert_eq!(describe_matching(name, text), expected, "{text}");
    }
}

#[test]
fn a_table_is_skipped_silently_only_if_it_surely_has_no_clinical_data() {
    assert_eq!(read_table("Produto;Estoque\nLuva;3").entries, Err(ReadStatus::Ignored(Fault::NoClinicalData.into())));
    assert_eq!(read_table("Paciente;Data;Valor\nAna;1/1/2024;3").entries, unread_result(Fault::UnknownTable, None, 1));
    assert_eq!(read_table("Ana Souza;12\nBia Lima;13").entries, unread_result(Fault::UnknownTable, None, 1));
}

#[test]
fn table_with_month_first_dates_is_not_read_without_a_correction() {
    let table = |dates: [&str; 2]| format!("Nome;Nascimento\nAna;{}\nBia;{}\n", dates[0], dates[1]);
    assert_eq!(read_table(&table(["15/03/1985", "03/15/1985"])).entries, unread_result(Fault::MixedDates, Some(1), 3));
    let american = table(["03/04/85", "03/15/1985"]);
    assert_eq!(read_table(&american).entries, unread_result(Fault::MonthFirst, Some(1), 3));
    let items = read_corrected("a.csv", &american, &Corrections::parse("datas = 'mês'").unwrap()).items();
    assert!(matches!(&items[0], Item::Patient(ana) if ana.birth_date == "1985-03-04"));
    let with_witness = "Nome;Nascimento;Cadastro\nAna;03/04/1985;12/31/2020\n";
    assert_eq!(read_table(with_witness).entries, unread_result(Fault::MonthFirst, Some(2), 2));
}

fn outline(name: &str, layout: Option<TableLayout>) -> PartOutline {
    let table = layout.map(Box::new);
    PartOutline {
        name: name.into(),
        format: PartFormat::Csv,
        status: ReadStatus::Read,
        entries: [0; 7],
        skipped_resources: 0,
        table,
    }
}

#[test]
fn corrections_override_titles_and_round_trip_through_toml() {
    let text = "Fulano;Nome;X;X;Hora;Status\nAna;Recepção;15/01/2027;a;14:00;3\n";
    let file = r##"
        duration = 45
        ["LISTA.csv"]
        tipo = "agenda"
        colunas = { fulano = "nome", "#3" = "date", Sumiu = "sala" }
        situacoes = { 3 = "faltou" }
        ["outra.csv"]
        kind = "ignore"
    "##;
    let corrections = Corrections::parse(file).unwrap();
    let outcome = read_corrected("ontem/lista.csv", text, &corrections);
    let outlines = [outline("ontem/lista.csv", outcome.layout.clone())];
    assert_eq!(corrections.unused_corrections(&outlines), ["LISTA.csv: Sumiu", "outra.csv"]);
    let written = Corrections::parse(&corrections.to_toml(&outlines)).unwrap();
    assert_eq!(read_corrected("ontem/lista.csv", text, &written).entries, outcome.entries);
    assert!(written.unused_corrections(&outlines).is_empty());
    assert_eq!(outcome.summary(), ["2 Ana, 15/01/2027 14:00 to 15/01/2027 14:45, NoShow"]);
    assert!(matches!(read_corrected("outra.csv", text, &corrections).entries, Err(ReadStatus::Ignored(_))));

    let mut by_page = Corrections::default();
    by_page.set_kind("a.csv", TableKind::Patients);
    by_page.set_meaning("a.csv", 0, Some(ColumnMeaning::Name));
    assert_eq!(read_corrected("a.csv", text, &by_page).summary(), ["2 Ana"]);
}

#[test]
fn an_error_in_the_corrections_reports_its_line() {
    use CorrectionsFault::*;
    for (line, fault) in [
        ("tipo = pacientes", Syntax),
        ("cor = 'azul'", UnknownKey),
        ("tipo = 'contas'", UnknownKind),
        ("colunas.Nome = 'apelido'", UnknownMeaning),
        ("situacoes.x = 'talvez'", UnknownStatus),
        ("datas = 'ano'", BadDateOrder),
        ("duracao = 0", BadDuration),
    ] {
        assert_eq!(
            Corrections::parse(&format!("['a.csv']\n{line}")),
            Err(CorrectionsError { line: 2, fault }),
            "{line}"
        );
    }
}

#[test]
fn a_first_row_that_is_data_is_not_taken_for_titles() {
    let corrections =
        Corrections::parse("['a.csv']\ntipo = 'pacientes'\ncolunas = { '#1' = 'nome', '#2' = 'nascimento' }");
    let read = read_corrected("a.csv", "Vitor Amaral;01/02/1980\nWanda Teixeira;03/04/1975\n", &corrections.unwrap());
    assert_eq!(read.summary(), ["1 Vitor Amaral", "2 Wanda Teixeira"]);
}
