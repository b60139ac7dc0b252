//! An import gives nobody a right that they lack in the web app.

use super::*;
use plantao_import::{UndoMode, undo_import};

const STRANGERS: [&str; 5] = [
    "jardins/clinician/helena",
    "jardins/reception/julia",
    "rede/finance/fabio",
    "rede/auditor/alice",
    "rede/dpo/dora",
];

pub(super) async fn other_units_and_roles_neither_import_nor_undo(world: &ClinicFixture) {
    let (software, update) =
        (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("direitos") });
    let folder = ExportFolder::with(&[
        ("p.csv", "Código;Nome;Nascimento;Alergias\n1;Zuleica Wanderley;01/02/1949;látex\n"),
        ("a.csv", "Código;Data;Hora;Código do paciente;Profissional\n1;06/09/2077;09:00;1;Dr. Direito\n"),
    ]);
    let report = folder.import(&software, &update).await;
    assert_eq!(Vec::from_iter(report.units_without_zone), ["centro"]);
    let import = report.id.unwrap();
    let (zuleica, _) = find_patient(&software, "Zuleica Wanderley").await;
    let read_patient = async || {
        (
            find_patient(&software, "Zuleica").await,
            chart_documents(&software, zuleica).await,
            bookings(&software, zuleica).await,
        )
    };
    let before = read_patient().await;
    folder.replace("p.csv", "látex\n", "iodo\n2;Zuleica Outra;03/04/1950;\n");
    folder.replace("a.csv", "09:00", "10:00");
    for who in STRANGERS {
        let stranger = world.cluster.client(who, &["centro"]);
        let tried = Importer::new(&stranger).with_options(update.clone()).run(folder.directory.path(), &|_| {}).await;
        assert!(!tried.as_ref().is_ok_and(ImportReport::is_clean), "{who}: {tried:#?}");
        assert!(undo_import(&stranger, import, UndoMode::Apply, &|_| {}).await.is_err(), "{who}");
        assert_eq!(read_patient().await, before, "{who}");
    }
}

pub(super) async fn reception_cannot_undo_an_imported_diagnosis(world: &ClinicFixture) {
    let (software, update) = (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("cid") });
    let folder = ExportFolder::with(&[("p.csv", "Código;Nome;Nascimento;CID\n1;Ondina Valverde;01/02/1949;M10\n")]);
    folder.import(&software, &update).await;
    folder.replace("p.csv", "M10", "C50");
    let import = folder.import(&software, &update).await.id.unwrap();
    let imported = find_patient(&software, "Ondina Valverde").await;
    let reception = world.cluster.client("centro/reception/totem", &["centro"]);
    undo_import(&reception, import, UndoMode::Apply, &|_| {}).await.unwrap();
    assert_eq!(find_patient(&software, "Ondina Valverde").await, imported);
    undo_import(&software, import, UndoMode::Apply, &|_| {}).await.unwrap();
    assert_ne!(find_patient(&software, "Ondina Valverde").await, imported);
}
