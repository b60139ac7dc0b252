//! A source that comes in several commands, such as one for each unit, and an export whose layout changes.

use super::*;
use plantao_import::MissingBookingPolicy;
use v1::AppointmentState::Booked;

const TITLES: &str = "Código;Data;Hora;Código do paciente;Profissional";

fn nightly_options(source: &str, unit: &str) -> ImportOptions {
    let unit = Some(unit.to_owned());
    ImportOptions { is_update: true, missing: MissingBookingPolicy::Cancel, unit, ..source_options(source) }
}

fn export_with_agenda(names: &[&str], agenda: &str) -> ExportFolder {
    let rows = (1..).zip(names).map(|(id, name)| format!("{id};{name};0{id}/03/1971\n")).collect::<String>();
    ExportFolder::with(&[("pacientes.csv", &format!("Código;Nome;Nascimento\n{rows}")), ("agenda.csv", agenda)])
}

/// The days of September 2077 on which the patient is booked.
async fn booked_days(cluster: &Cluster, name: &str) -> Vec<i64> {
    let all = bookings(cluster, patient_id_of(cluster, name).await).await;
    let live = all.iter().filter(|one| one.state() == Booked);
    live.map(|one| (start_ms(one) - parse_time_ms("2077-09-01T00:00:00-03:00")) / DAY + 1).collect()
}

pub(super) async fn equal_booking_ids_of_two_units_do_not_collide(world: &ClinicFixture) {
    let software = world.cluster.client("rede/integration/contagem", &["centro"]);
    let names = ["Anacleto Wanderley", "Belarmina Quaresma"];
    let [centro, jardins] = ["centro", "jardins"].map(|unit| nightly_options("contagem", unit));
    let first =
        export_with_agenda(&names, &format!("{TITLES}\n1;01/09/2077;09:00;1;Dr. Um\n2;02/09/2077;09:00;1;Dr. Um\n"));
    let second = export_with_agenda(
        &names,
        &format!("{TITLES}\n1;03/09/2077;09:00;1;Dr. Dois\n9;09/09/2077;09:00;2;Dr. Dois\n"),
    );
    assert!(first.import(&software, &centro).await.is_clean());
    assert_eq!(issue_codes(&second.import(&software, &jardins).await), [9343]);
    assert!(first.import(&software, &centro).await.nothing_changed());
    assert!(second.import(&software, &jardins).await.nothing_changed());
    second.replace("agenda.csv", "03/09", "04/09");
    assert_eq!(second.import(&software, &jardins).await.appointments.updated, 1);
    assert_eq!(booked_days(&software, "Anacleto").await, [1, 2, 4]);
    second.replace("agenda.csv", "04/09/2077;09:00;1", "04/09/2077;09:00;77");
    assert_eq!(second.import(&software, &jardins).await.change_count(), 0, "a held row has not vanished");

    // The patient cancels in one unit, and the other unit's booking at that time happens to have the same number.
    let [centro, jardins] = ["centro", "jardins"].map(|unit| nightly_options("contagem-3", unit));
    let export_booking = |rest: &str| {
        export_with_agenda(&["Lucrécia Marajoara"], &format!("{TITLES};Status;Unidade\n1;27/09/2077;{rest}\n"))
    };
    assert!(export_booking("09:00;1;Dr. Um;Agendado;centro").import(&software, &centro).await.is_clean());
    assert!(
        export_booking("08:00;1;Dr. Dois;Agendado;jardins").import(&software, &jardins).await.is_clean(),
        "the time of Manaus"
    );
    assert_eq!(
        issue_codes(&export_booking("09:00;1;Dr. Um;Cancelado;centro").import(&software, &centro).await),
        [9343]
    );
    assert_eq!(booked_days(&software, "Lucrécia").await, [27]);

    // With one command for both units, only a number reused for another patient shows that each unit has its own numbering.
    let names = ["Cremilda Yanomami", "Deodato Urtiga"];
    let options = nightly_options("contagem-2", "centro");
    let export_for = |unit: &str, day: u8, patient: u8| {
        let rows =
            format!("1;1{day}/09/2077;09:00;1;Dr. {unit};{unit}\n2;2{day}/09/2077;09:00;{patient};Dr. {unit};{unit}\n");
        export_with_agenda(&names, &format!("{TITLES};Unidade\n{rows}"))
    };
    assert!(export_for("centro", 1, 1).import(&software, &options).await.is_clean());
    assert_eq!(issue_codes(&export_for("jardins", 2, 2).import(&software, &options).await), [9343]);
    assert!(export_for("centro", 1, 1).import(&software, &options).await.nothing_changed());
    let held = export_for("jardins", 2, 77).import(&software, &options).await;
    assert_eq!(held.change_count(), 0, "{held:#?}");
    assert_eq!(
        [booked_days(&software, "Cremilda").await, booked_days(&software, "Deodato").await],
        [vec![11, 12, 21], vec![22]]
    );
}

pub(super) async fn a_transfer_moves_a_booking_or_reports_the_old_one(world: &ClinicFixture) {
    let software = world.cluster.client("rede/integration/mudanca", &["centro"]);
    let options = nightly_options("mudanca", "centro");
    let folder = export_with_agenda(
        &["Ermelinda Vilhena"],
        &format!("{TITLES};Unidade\n1;05/09/2077;09:00;1;Dr. Três;centro\n"),
    );
    assert!(folder.import(&software, &options).await.is_clean());
    folder.replace("agenda.csv", "05/09/2077;09:00;1;Dr. Três;centro", "06/09/2077;09:00;1;Dr. Dois;jardins");
    assert!(folder.import(&software, &options).await.is_clean());
    assert_eq!(booked_days(&software, "Ermelinda").await, [6]);

    let [centro, jardins] = ["centro", "jardins"].map(|unit| nightly_options("mudanca-2", unit));
    let of = |rows: &str| export_with_agenda(&["Florisvaldo Itaparica"], &format!("{TITLES}\n{rows}"));
    let (moving, staying) = ("1;07/09/2077;09:00;1;Dr. Três\n", "2;08/09/2077;09:00;1;Dr. Três\n");
    assert!(of(&format!("{moving}{staying}")).import(&software, &centro).await.is_clean());
    assert_eq!(issue_codes(&of("1;10/09/2077;09:00;1;Dr. Dois\n").import(&software, &jardins).await), [9343]);
    assert!(of(staying).import(&software, &centro).await.is_clean());
    assert_eq!(booked_days(&software, "Florisvaldo").await, [8, 10]);
}

pub(super) async fn agenda_rows_are_held_if_a_former_column_is_missing(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), nightly_options("leiaute", "centro"));
    let titles = format!("{TITLES};Status;Unidade");
    let folder = export_with_agenda(
        &["Godofredo Sucupira"],
        &format!("{titles}\n1;13/09/2077;09:00;1;Dr. Quatro;Agendado;centro\n"),
    );
    assert!(folder.import(&software, &options).await.is_clean());
    let row = "2;14/09/2077;09:00;1;Dr. Quatro;Agendado;centro";
    for (title, value, lost) in
        [("Código;", "2;", "Código"), (";Status", ";Agendado", "Situação"), (";Unidade", ";centro", "Unidade")]
    {
        for (titles, blank) in [(titles.clone(), ";"), (titles.replacen(title, "", 1), "")] {
            folder.write("agenda.csv", format!("{titles}\n{}\n", row.replacen(value, blank, 1)));
            let held = folder.import(&software, &options).await;
            assert_eq!((held.change_count(), issue_codes(&held)), (0, vec![9329, 9342]), "{held:#?}");
            assert_eq!(held.issues[0].column.as_deref(), Some(lost));
        }
    }
    assert!(folder.import(&software, &ImportOptions { trusts_export: true, ..options.clone() }).await.is_clean());
    assert!(folder.import(&software, &options).await.is_clean());
    assert_eq!(booked_days(&software, "Godofredo").await, [14]);
}

pub(super) async fn import_of_another_table_does_not_clear_a_shortfall(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), nightly_options("algarismos", "centro"));
    let left_out = async |name: &str, rows: &str| {
        ExportFolder::with(&[(name, &format!("Código;Nome;Nascimento\n{rows}"))]).import(&software, &options).await;
        let source = v1::GetSourceRequest { name: "algarismos".to_owned(), ..Default::default() };
        software.get_source(source).await.unwrap().shortfall.unwrap_or_default().problems
    };
    let (first, second) = ("1;Hildebrando Jequitibá;01/01/1931\n", "2;Iolanda Kubitschek;02/02/1932\n");
    assert_eq!(left_out("pacientes1_2027-01-04.csv", &format!("{first}3;;03/03/1933\n")).await, 1);
    assert_eq!(left_out("pacientes2_2027-01-04.csv", second).await, 1);
    assert_eq!(left_out("pacientes1_2027-01-05.csv", first).await, 0);
}
