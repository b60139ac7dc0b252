//! What rows become.

use super::*;
use jiff::civil::date;

#[test]
fn a_bad_value_is_set_aside_and_stays_in_the_document() {
    let text = "Código;Nome;Sobrenome;CPF;Nascimento;Celular;Fone;E-mail;NOME DA MÃE\n\
                =\"007\";Ana;Souza;1,23E+10;31/02/1980;1.1988880101E+10;3333-4444;ana@;Bia\n";
    let entry = read(text).entries.unwrap().remove(0);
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
fn a_charts_number_is_not_confused_with_an_id() {
    let [Item::Patient(ana)] = &read("ID;Prontuário;Nome;CPF\n1;2;Ana;\n").items()[..] else { panic!() };
    let [Item::Record(record)] = &read("Prontuário;Evolução\n2;Bem\n").items()[..] else { panic!() };
    assert_eq!((ana.id.as_str(), &ana.aliases), ("1", &vec![record.patient.alias.clone()]));
}

#[test]
fn an_allergy_reaches_the_chart_unless_it_is_denied() {
    let gives_record = |cell: &str| read(&format!("Nome;Celular;Alergias\nAna;;{cell}\n")).items().len() == 2;
    assert_eq!(["Dipirona", "sim", "Nega, exceto látex", "não pode AAS"].map(gives_record), [true; 4]);
    assert_eq!(["nega", "Não", "NENHUMA", "Nega alergias", "-", ""].map(gives_record), [false; 6]);
}

#[test]
fn a_list_of_allergies_keeps_the_reaction() {
    let items =
        read_corrected("alergias.csv", "Nome;Alergia;Reação\nAna;Látex;Edema\n", &Corrections::default()).items();
    assert!(matches!(&items[..], [Item::Record(allergy)] if text_of(&allergy.document).contains("Reação: Edema")));
}

#[test]
fn a_number_has_one_spelling_unless_it_is_ambiguous() {
    let canonical = |text| cells::canonical(text, Default::default());
    assert_eq!(["1.200,50", "1,200.5", "1200.50"].map(canonical), ["1200,5"; 3]);
    let others = ["1.000", "01.10", "1.200.50", "1:20", "15/03/55"];
    assert_eq!(others.map(canonical), others);
    assert!(matches!(&read("ID;Paciente\n1.042;Ana\n").items()[..], [Item::Patient(ana)] if ana.id == "1042"));
}

#[test]
fn only_a_plain_dated_yes_is_a_consent() {
    let rows =
        "A;Sim;15/03/2024\nB;sim, em 15/03/2024;\nC;Sim;\nD;Não;\nE;Sim, sem o rosto;15/03/2024\nF;revogado;\nG;;\n";
    let summary = read(&format!("Paciente;Autoriza fotos;Data do termo\n{rows}")).summary();
    let expected =
        "2 A|2 Given|3 B|3 Given|4 C|5 D|5 Doubtful(ConsentRefused)|6 E|6 Doubtful(ConsentUnclear)|7 F|7 Withdrawn|8 G";
    assert_eq!(summary.join("|"), expected);
}

#[test]
fn a_row_for_each_visit_gives_each_patient_once() {
    let text = "Nome;Celular;Alergia;Data;Procedimento\nAna;98888-0101;Látex;1/2/2024;Toxina\n\
                Ana;98888-0101;Látex;1/3/2024;Retorno\nAna;97777-0202;;1/4/2024;Toxina\n";
    let expected = "2 Ana|2 AllergyIntolerance|2 ClinicalImpression|3 ClinicalImpression|4 Ana|4 ClinicalImpression";
    assert_eq!(read(text).summary().join("|"), expected);
}

#[test]
fn a_booking_has_its_interval_however_it_is_written() {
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
        ("Data;Hora;Status", "15/01/2027;14:00;co", "2 Status"),
    ] {
        assert_eq!(read(&format!("Paciente;{titles}\nAna;{cells}\n")).summary(), [expected], "{cells}");
    }
}

#[test]
fn a_slot_without_a_patient_is_a_block_and_a_free_one_is_nothing() {
    let rows = ";;Congresso\n|ALMOÇO;;\n|LIVRE;;\n|;123;\n".split('|').map(|row| format!("15/01/2027;12:00;{row}"));
    let summary = read(&format!("Data;Hora;Paciente;CPF;Obs\n{}", rows.collect::<String>())).summary();
    let starts: Vec<_> = summary.iter().filter_map(|entry| entry.split(',').next()).collect();
    assert_eq!(starts, ["2 block Congresso", "3 block ALMOÇO", "5 Missing { field: \"patient\" }"]);
}

#[test]
fn iclinics_tables_go_in() {
    let agenda = r#"pk,patient_id,patient_name,physician_id,date,status,arrival_time,start_time,end_time,description,all_day,event_blocked_scheduling,eventprocedure_pack
7,1,Ana,10,2027-01-15,na,14:10,14:30:00,15:00:00,Retorno,,,"json::[{""name"": ""Toxina""}]"
8,,,10,2027-01-16,sc,,08:00:00,18:00:00,Plantão,Sim,1,
"#;
    let expected =
        ["2 Ana, 15/01/2027 14:30 to 15/01/2027 15:00, NoShow", "3 block Plantão, 16/01/2027 to 17/01/2027, Booked"];
    assert_eq!(read(agenda).summary(), expected);
    let Item::Booking(booking) = read(agenda).items().remove(0) else { panic!() };
    assert_eq!([booking.id, booking.patient.unwrap().id, booking.service], ["7", "1", "Toxina"]);

    let records = r#"pk,patient_id,physician_name,date,start_time,eventblock_pack
9,1,Dra. Eva,2024-02-20,10:00:00,"json::{""block"":[{""name"":""Conduta"",""kind"":""lt"",""value"":""<p>Hb < 9</p><p>Infec&ccedil;&atilde;o</p>""}],""image"":[{""image"":""a/3.jpg""}]}"
"#;
    let [Item::Record(record), Item::Attachment(image)] = &read(records).items()[..] else { panic!() };
    assert_eq!(record.authored, Some(Moment::Local(date(2024, 2, 20).at(10, 0, 0, 0))));
    // The page shows these fields, and other bytes would make every imported record look changed.
    let expected = r#"{"assessor":{"display":"Dra. Eva"},"date":"2024-02-20","note":[{"text":"Hora: 10:00"}],"resourceType":"ClinicalImpression","status":"completed","subject":{"identifier":{"value":"1"}},"summary":"Conduta: Hb < 9\nInfecção\nimage: a/3.jpg"}"#;
    assert_eq!((text_of(&record.document), &image.location), (expected, &Location::Part(3)));

    let files = "patient_id,patient_name,physician_id,date,start_time,title,description,attachment_filename\n1,Ana,10,2024-02-20,10:00,Raio X,,4.jpg\n";
    assert!(matches!(&read(files).items()[..], [Item::Attachment(file)] if file.name == "Raio X"));
}

#[test]
fn a_text_too_large_for_a_record_becomes_a_file_of_the_patient() {
    let text = "a".repeat(crate::DOCUMENT_BYTES_MAX);
    let items = read(&format!("CPF;Médico;Evolução\n{CPF};Dra. Eva;{text}\n")).items();
    let [Item::Attachment(Attachment { location: Location::Inline(bytes), .. })] = &items[..] else { panic!() };
    assert_eq!(text_of(bytes), format!("Profissional: Dra. Eva\n\n{text}"));
}

#[test]
fn the_lists_of_extract_keep_every_field() {
    let digest = "ab".repeat(32);
    let row = format!("i\\1.jpg,007,antes,image/jpg,664,{digest},2024-04-12T08:00:00.25-03:00,f-1,c-1,-,\"'=a,  b\"\n");
    let text =
        format!("path,patient_id,kind,content_type,bytes,sha256,taken_at,id,consent_id,name,remarks\n{row}{row}");
    let entries = read(&text).entries.unwrap();
    let expected = Attachment {
        id: "f-1".into(),
        kind: "antes".into(),
        date: Some(Moment::Instant(1_712_919_600_250)),
        bytes: Some(664),
        sha256: Some([0xab; 32]),
        consent: "c-1".into(),
        name: "-".into(),
        remarks: "=a,  b".into(),
        ..document::attachment(Owner::Patient(Who { id: "007".into(), ..Who::default() }), Location::Part(1))
    };
    assert_eq!(entries[0].item, Ok(Item::Attachment(expected)));
    assert_eq!(entries[1].item, Err(Problem { fault: Fault::Duplicate { first: 2 }, column: Some(0) }));

    let text =
        format!("path,patient_id,unit,kind,bytes,sha256,date\n2.jpg,,centro,term,1,{digest},2024-04-12T08:00:00Z\n");
    let [Item::Attachment(file)] = &read(&text).items()[..] else { panic!() };
    assert_eq!((&file.owner, file.is_document), (&Owner::Unit(Mention::Id("centro".into())), true));
    let withdrawn = read("path,patient_id,unit,kind,sha256,id,name,withdrawn_at,reason\n");
    assert_eq!(withdrawn.entries, Err(Verdict::Ignored(Fault::SecondView.into())));
}
