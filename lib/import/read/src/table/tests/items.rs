//! The items that rows produce.

use super::*;
use jiff::civil::date;

#[test]
fn a_bad_value_is_set_aside_and_stays_in_the_document() {
    let text = "Código;Nome;Sobrenome;CPF;Nascimento;Celular;Fone;E-mail;NOME DA MÃE\n\
                =\"007\";Ana;Souza;1,23E+10;31/02/1980;1.1988880101E+10;3333-4444;ana@;Bia\n";
    let entry = read_table(text).entries.unwrap().remove(0);
    let set_aside: Vec<_> = entry.set_aside.iter().map(|problem| (problem.fault, problem.column.unwrap())).collect();
    assert_eq!(set_aside, [(Fault::BadCpf, 3), (Fault::BadBirthDate, 4), (Fault::BadPhone, 5), (Fault::BadEmail, 7)]);
    let Ok(Item::Patient(ana)) = entry.item else { panic!("{entry:?}") };
    assert_eq!([ana.id, ana.name, ana.cpf, ana.phones.concat()], ["007", "Ana Souza", "", "3333-4444"]);
    let document: serde_json::Value = serde_json::from_slice(&ana.document).unwrap();
    assert_eq!(document["extension"][0]["extension"][0]["valueString"], "CPF");
    for kept in ["1,23E+10", "31/02/1980", "ana@", "Nome da mãe", "Bia"] {
        assert!(text_of(&ana.document).contains(kept), "{kept}");
    }
}

#[test]
fn chart_number_column_is_not_taken_for_the_patient_id() {
    let [Item::Patient(ana)] = &read_table("ID;Prontuário;Nome;CPF\n1;2;Ana;\n").items()[..] else { panic!() };
    let [Item::Record(record)] = &read_table("Prontuário;Evolução\n2;Bem\n").items()[..] else { panic!() };
    assert_eq!((ana.id.as_str(), &ana.aliases), ("1", &vec![record.patient.alias.clone()]));
}

#[test]
fn an_allergy_reaches_the_chart_unless_it_is_denied() {
    let gives_record = |cell: &str| read_table(&format!("Nome;Celular;Alergias\nAna;;{cell}\n")).items().len() == 2;
    assert_eq!(["Dipirona", "sim", "Nega, exceto látex", "não pode AAS"].map(gives_record), [true; 4]);
    assert_eq!(["nega", "Não", "NENHUMA", "Nega alergias", "-", ""].map(gives_record), [false; 6]);
    assert_eq!(["mãe nega", "Pai nega alergias"].map(gives_record), [false; 2]);
    assert_eq!(["mãe alérgica", "mãe não sabe", "mãe nega, exceto ovo"].map(gives_record), [true; 3]);
    assert!(crate::values::may_name_allergy("Obs", "Tem APLV"));
}

#[test]
fn allergy_table_row_keeps_its_reaction_column() {
    let items =
        read_corrected("alergias.csv", "Nome;Alergia;Reação\nAna;Látex;Edema\n", &Corrections::default()).items();
    assert!(matches!(&items[..], [Item::Record(allergy)] if text_of(&allergy.document).contains("Reação: Edema")));
}

#[test]
fn numeric_cell_is_normalised_unless_it_is_ambiguous() {
    let canonical = |text| source::cells::canonical_value(text, Default::default());
    assert_eq!(["1.200,50", "1,200.5", "1200.50"].map(canonical), ["1200,5"; 3]);
    let others = ["1.000", "01.10", "1.200.50", "1:20", "15/03/55"];
    assert_eq!(others.map(canonical), others);
    assert!(matches!(&read_table("ID;Paciente\n1.042;Ana\n").items()[..], [Item::Patient(ana)] if ana.id == "1042"));
}

#[test]
fn only_a_plain_dated_yes_is_a_consent() {
    let rows =
        "A;Sim;15/03/2024\nB;sim, em 15/03/2024;\nC;Sim;\nD;Não;\nE;Sim, sem o rosto;15/03/2024\nF;revogado;\nG;;\n";
    let summary = read_table(&format!("Paciente;Autoriza fotos;Data do termo\n{rows}")).summary();
    let expected =
        "2 A|2 Given|3 B|3 Given|4 C|5 D|5 Doubtful(ConsentRefused)|6 E|6 Doubtful(ConsentUnclear)|7 F|7 Withdrawn|8 G";
    assert_eq!(summary.join("|"), expected);
}

#[test]
fn a_consent_without_a_date_is_reported() {
    let entries = read_table("Paciente;Autorização de imagem\nAna;Sim\n").entries.unwrap();
    let listed = Vec::from_iter(entries.into_iter().map(|entry| entry.set_aside));
    assert_eq!(listed, [[SourceProblem { fault: Fault::ConsentUndated, column: Some(1) }]]);
}

/// The answers of the consents in a table.
fn consent_answers(text: &str) -> Vec<ConsentAnswer> {
    let answer = |item| if let Item::Consent(consent) = item { Some(consent.answer) } else { None };
    read_table(text).items().into_iter().filter_map(answer).collect()
}

#[test]
fn any_photograph_title_can_refuse_consent_but_only_a_known_one_grants_it() {
    let [refused, unclear] = [Fault::ConsentRefused, Fault::ConsentUnclear].map(ConsentAnswer::Doubtful);
    let answers =
        |title: &str, cell: &str| consent_answers(&format!("Paciente;Nascimento;Celular;{title}\nAna;;;{cell}\n"));
    for title in
        ["Consentimento fotos", "Pode fotografar", "Direito de imagem", "AUTORIZOUFOTO", "Foto no site", "Fotos?"]
    {
        assert_eq!((answers(title, "Não"), answers(title, "Sim")), (vec![refused], vec![]), "{title}");
    }
    for title in ["Não autoriza imagem", "Recusa fotos", "SemFoto", "No photos"] {
        assert_eq!((answers(title, "Sim"), answers(title, "Não")), (vec![refused], vec![]), "{title}");
    }
    assert_eq!(answers("Direito de imagem", "só o sorriso"), [unclear]);
    assert_eq!(answers("Autoriza fotos;Permite foto no site", "Sim, em 15/03/2024;Não"), [refused]);
    for (title, cell) in [
        ("Autoriza imagem para marketing", "Sim, em 15/03/2024"),
        ("Data da autorização de fotos", "15/03/2024"),
        ("Foto", "ana.jpg"),
        ("Qtd fotos", "0"),
        ("Fotossensibilidade", "Não"),
        ("Exames de imagem", "Não"),
    ] {
        assert_eq!(answers(title, cell), [], "{title}");
    }
}

#[test]
fn a_refusal_of_photographs_is_read_in_every_kind_of_table() {
    for (titles, cells) in [("Data;Hora;Sala", "15/01/2027;14:00;1"), ("Anamnese", "Bem"), ("Arquivo", "1.jpg")] {
        let of = |title| consent_answers(&format!("Paciente;{titles};{title}\nAna;{cells};Não\n"));
        assert_eq!(of("Direito de imagem"), [ConsentAnswer::Doubtful(Fault::ConsentRefused)], "{titles}");
        assert_eq!(of("Tirou fotos"), [], "{titles}");
    }
}

#[test]
fn a_column_of_area_codes_completes_the_telephones_that_lack_one() {
    let phones = |text: &str| match read_table(text).entries.unwrap().remove(0) {
        ExportEntry { item: Ok(Item::Patient(patient)), set_aside, .. } if set_aside.is_empty() => patient.phones,
        other => panic!("{other:?}"),
    };
    assert_eq!(phones("Nome;Celular;Fone;DDD\nAna;988881111;21 3333-4444;011\n"), ["(11) 988881111", "21 3333-4444"]);
    let two = "Nome;DDD celular;Celular;DDD fone;Fone\nAna;11;98888-1111;21;3333-4444\n";
    assert_eq!(phones(two), ["(11) 98888-1111", "(21) 3333-4444"]);
}

#[test]
fn record_ids_of_different_tables_do_not_collide() {
    let id = |name, title| {
        let text = format!("Código;Código do paciente;Data;{title}\n1;7;01/12/2026;Bem\n");
        let [Item::Record(record)] = &read_corrected(name, &text, &Corrections::default()).items()[..] else {
            panic!()
        };
        record.id.clone()
    };
    assert_eq!([id("evolucoes.csv", "Texto"), id("dados.csv", "Evolução")], ["1", "1"]);
    assert_eq!([id("anamneses-2026-12-01.csv", "Texto"), id("dados.csv", "Anamnese")], ["anamnes-1", "anamnes-1"]);
    assert_eq!(id("receitas.csv", "Texto"), "receita-1");
}

#[test]
fn patient_numbers_in_other_sheets_are_respelled_as_in_the_patient_table() {
    let found = |patients: [&str; 2], reference: &str| {
        let list = [["Prontuário", "Paciente"], [patients[0], "Ana"], [patients[1], "Bia"]].map(|row| sheet_row(&row));
        let notes = [["Prontuário", "Evolução"], [reference, "Bem"]].map(|row| sheet_row(&row));
        let bytes = build_xlsx("", &[(r#"name="Pacientes""#, list.concat()), (r#"name="Notas""#, notes.concat())]);
        let folder = crate::export::tests::ExportFolder::with_files(&[("clinica.xlsx", &bytes[..])]);
        let mut id = String::new();
        let mut keep = |entry: ExportEntry| {
            let Ok(Item::Record(record)) = entry.item else { panic!("{entry:?}") };
            id = record.patient.id;
            ControlFlow::Continue(())
        };
        folder.open().read_phase(Phase::Records, &mut keep).unwrap();
        id
    };
    assert_eq!(found([&number_cell(0, 1), &number_cell(0, 20)], "00001"), "1");
    assert_eq!(found(["00001", "00020"], &number_cell(0, 1)), "00001");
    assert_eq!([found(["01", "1"], "01"), found(["01", "1"], "1")], ["01", "1"]);
}

#[test]
fn a_table_with_one_row_per_visit_yields_each_patient_once() {
    let text = "Nome;Celular;Alergia;Data;Procedimento\nAna;98888-0101;Látex;1/2/2024;Toxina\n\
                Ana;98888-0101;Látex;1/3/2024;Retorno\nAna;97777-0202;;1/4/2024;Toxina\n";
    let expected = "2 Ana|2 AllergyIntolerance|2 ClinicalImpression|3 ClinicalImpression|4 Ana|4 ClinicalImpression";
    assert_eq!(read_table(text).summary().join("|"), expected);
}

#[test]
fn booking_start_and_end_are_read_from_every_notation() {
    let booked = "2 Ana, 15/01/2027 14:00 to 15/01/2027 14:45, Booked";
    for (titles, cells, expected) in [
        ("Data;Horário", "15/01/27;14:00 - 14:45", booked),
        ("Data;Horário", "46402;14h às 14h45", booked),
        ("Data;Hora;Duração", "2027-01-15;1400;45 min", booked),
        ("Data;Hora;Duração", "15/01/2027 00:00:00;30/12/1899 14:00:00;00:45", booked),
        ("Início;Fim", "15/01/2027 14:00;15/01/2027 14:45", booked),
        ("Start Date;Start Time;End Date;End Time", "15/01/2027;2:00 PM;15/01/2027;2:45 PM", booked),
        (
            "Início;Fim",
            "2027-01-15T14:00:00-03:00;14:45",
            "2 Ana, 2027-01-15T17:00:00Z to 2027-01-15T17:45:00Z, Booked",
        ),
        ("Data;Hora;Fim", "15/01/2027;23:30;00:15", "2 Ana, 15/01/2027 23:30 to 16/01/2027 00:15, Booked"),
        ("Data;Hora;Fim", "15/01/2027;14:00;13:00", "2 BadTime { field: \"end\" }"),
        ("Data;Hora", "15/01/2027;", "2 Missing { field: \"start\" }"),
        ("Data;Hora", ";14:00", "2 Missing { field: \"date\" }"),
        ("Data;Hora", "32/01/2027;14:00", "2 BadTime { field: \"date\" }"),
        ("Data;Hora;Duração", "15/01/2027;14:00;1,5", "2 BadDuration"),
    ] {
        assert_eq!(read_table(&format!("Paciente;{titles}\nAna;{cells}\n")).summary(), [expected], "{cells}");
    }
}

#[test]
fn a_slot_without_a_patient_is_a_block_and_a_free_slot_is_skipped() {
    let rows = ";;Congresso\n|ALMOÇO;;\n|LIVRE;;\n|;123;\n".split('|').map(|row| format!("15/01/2027;12:00;{row}"));
    let summary = read_table(&format!("Data;Hora;Paciente;CPF;Obs\n{}", rows.collect::<String>())).summary();
    let starts: Vec<_> = summary.iter().filter_map(|entry| entry.split(',').next()).collect();
    assert_eq!(starts, ["2 block Congresso", "3 block ALMOÇO", "5 BadCpf"]);
}

#[test]
fn a_reason_in_the_column_of_blocks_blocks_the_slot() {
    let rows =
        ["Ana;", ";Congresso", ";Almoço", ";não", ";Sem bloqueio", ";-"].map(|row| format!("15/01/2027;12:00;{row}\n"));
    let summary = read_table(&format!("Data;Hora;Paciente;Bloqueio\n{}", rows.concat())).summary();
    let starts: Vec<_> = summary.iter().filter_map(|entry| entry.split(',').next()).collect();
    assert_eq!(starts, ["2 Ana", "3 block Congresso", "4 block Almoço"]);
}

#[test]
fn iclinic_tables_are_imported() {
    let agenda = r#"pk,patient_id,patient_name,physician_id,date,status,arrival_time,start_time,end_time,description,all_day,event_blocked_scheduling,eventprocedure_pack
7,1,Ana,10,2027-01-15,na,14:10,14:30:00,15:00:00,Retorno,,,"json::[{""name"": ""Toxina""}]"
8,,,10,2027-01-16,sc,,08:00:00,18:00:00,Plantão,Sim,1,
"#;
    let expected =
        ["2 Ana, 15/01/2027 14:30 to 15/01/2027 15:00, NoShow", "3 block Plantão, 16/01/2027 to 17/01/2027, Booked"];
    assert_eq!(read_table(agenda).summary(), expected);
    let Item::Booking(booking) = read_table(agenda).items().remove(0) else { panic!() };
    assert_eq!([booking.id, booking.patient.unwrap().id, booking.service], ["7", "1", "Toxina"]);

    let records = r#"pk,patient_id,physician_name,date,start_time,eventblock_pack
9,1,Dra. Eva,2024-02-20,10:00:00,"json::{""block"":[{""name"":""Conduta"",""kind"":""lt"",""value"":""<p>Hb < 9</p><p>Infec&ccedil;&atilde;o</p>""}],""image"":[{""image"":""a/3.jpg""}]}"
"#;
    let [Item::Record(record), Item::Attachment(image)] = &read_table(records).items()[..] else { panic!() };
    assert_eq!(record.authored, Some(Moment::Local(date(2024, 2, 20).at(10, 0, 0, 0))));
    // The web app shows these fields, and any change to the bytes would make every imported record look changed.
    let expected = r#"{"assessor":{"display":"Dra. Eva"},"date":"2024-02-20","note":[{"text":"Hora: 10:00"}],"resourceType":"ClinicalImpression","status":"completed","subject":{"identifier":{"value":"1"}},"summary":"Conduta: Hb < 9\nInfecção\nimage: a/3.jpg"}"#;
    assert_eq!((text_of(&record.document), &image.location), (expected, &AttachmentLocation::Part(3)));

    let files = "patient_id,patient_name,physician_id,date,start_time,title,description,attachment_filename\n1,Ana,10,2024-02-20,10:00,Raio X,,4.jpg\n";
    assert!(matches!(&read_table(files).items()[..], [Item::Attachment(file)] if file.name == "Raio X"));
}

#[test]
fn a_text_too_large_for_a_record_becomes_a_file_of_the_patient() {
    let text = "a".repeat(crate::DOCUMENT_BYTES_MAX);
    let items = read_table(&format!("CPF;Médico;Evolução\n{CPF};Dra. Eva;{text}\n")).items();
    let [Item::Attachment(Attachment { location: AttachmentLocation::Inline(bytes), .. })] = &items[..] else {
        panic!()
    };
    assert_eq!(text_of(bytes), format!("Profissional: Dra. Eva\n\n{text}"));
}

#[test]
fn the_file_lists_that_extract_writes_keep_every_field() {
    let digest = "ab".repeat(32);
    let row = format!("i\\1.jpg,007,antes,image/jpg,664,{digest},2024-04-12T08:00:00.25-03:00,f-1,c-1,-,\"'=a,  b\"\n");
    let text =
        format!("path,patient_id,kind,content_type,bytes,sha256,taken_at,id,consent_id,name,remarks\n{row}{row}");
    let entries = read_table(&text).entries.unwrap();
    let expected = Attachment {
        id: "f-1".into(),
        kind: "antes".into(),
        date: Some(Moment::Instant(1_712_919_600_250)),
        bytes: Some(664),
        sha256: Some([0xab; 32]),
        consent: "c-1".into(),
        name: "-".into(),
        remarks: "=a,  b".into(),
        ..crate::document::bare_attachment(
            AttachmentOwner::Patient(PatientRef { id: "007".into(), ..PatientRef::default() }),
            AttachmentLocation::Part(1),
        )
    };
    assert_eq!(entries[0].item, Ok(Item::Attachment(expected)));
    assert_eq!(entries[1].item, Err(SourceProblem { fault: Fault::Duplicate { first: 2 }, column: Some(0) }));

    let text =
        format!("path,patient_id,unit,kind,bytes,sha256,date\n2.jpg,,centro,term,1,{digest},2024-04-12T08:00:00Z\n");
    let [Item::Attachment(file)] = &read_table(&text).items()[..] else { panic!() };
    assert_eq!((&file.owner, file.is_document), (&AttachmentOwner::Unit(DirectoryRef::Id("centro".into())), true));
    let withdrawn = read_table("path,patient_id,unit,kind,sha256,id,name,withdrawn_at,reason\n");
    assert_eq!(withdrawn.entries, Err(ReadStatus::Ignored(Fault::SecondView.into())));
}

#[test]
fn remarks_column_remapped_to_clinical_text_goes_only_into_the_chart() {
    let corrections = Corrections::parse("[\"pacientes.csv\".colunas]\n\"Observações\" = \"texto\"\n").unwrap();
    let items = read_corrected("pacientes.csv", "Nome;Celular;Observações\nAna;;Diabetes\n", &corrections).items();
    let [Item::Patient(ana), Item::Record(record)] = &items[..] else { panic!("{items:?}") };
    assert_eq!([&ana.document, &record.document].map(|it| text_of(it).contains("Diabetes")), [false, true]);
}
