//! `plantaod extract`: for people, for `plantao import`, and from copies that no node could start on.

use super::{Clinic, RECORD_TEXT, START};
use crate::undo::{amend, shift};
use crate::world::{DAY, PEOPLE, PROGRAM, SOFTWARE};
use plantao_node::local_network::NodeSpec;
use plantao_tests::network::Network;

pub(crate) async fn an_extract_is_imported_into_another_network(clinic: &mut Clinic) {
    let software = clinic.world.through("centro");
    shift(&software, clinic.bookings[0], 1, clinic.world.jardins.slot(1, START + DAY, 30)).await;
    amend(&software, clinic.record).await;
    clinic.world.network.digests_agree().await;
    // Each file of another moment, as a backup program leaves them.
    clinic.output(0, "mkdir copia && cp -a cofre/data/log copia");
    clinic.add_records(20).await;
    clinic.world.network.digests_agree().await;
    clinic.world.network.stop("cofre").await;
    clinic.output(
        0,
        "cp -a cofre/data lacuna && rm -r lacuna/log && cp -a lacuna/. copia && cp -a cofre/data/log lacuna",
    );
    clinic.world.network.run_node("cofre").await;
    let extract = |from: &str| {
        let data = clinic.path(from);
        format!(
            "plantaod extract --config cofre/plantaod.toml --set node.data_dir={} --recovery-file papel.txt --versions --out de-{from}",
            data.display()
        )
    };
    clinic.says(0, &extract("copia"), "3 patients, 6 bookings");
    clinic.says(0, &format!("cat de-copia/patients/{}", clinic.world.patients[0]), PEOPLE[0].0);
    clinic.says(0, &format!("cat de-copia/records/{}.v1", clinic.record), RECORD_TEXT);
    assert_eq!(std::fs::read(clinic.path(&format!("de-copia/images/{}.dcm", clinic.image.0))).unwrap(), clinic.image.1);

    let other = Network::start(PROGRAM, vec![NodeSpec::unit("norte"), NodeSpec::unit("sul")], &[]).await;
    let ((certificate, key), roots) = (other.credentials(SOFTWARE), other.roots());
    let tool = format!(
        "plantao --ca {} --cert {} --key {} --endpoint {}",
        roots.display(),
        certificate.display(),
        key.display(),
        other.node("norte").public()
    );
    clinic.desk.asks_until_done(&clinic.world, &format!("{tool} import de-copia")).await;
    let day = &plantao_client::time::format_rfc3339(START + DAY).unwrap()[..10];
    clinic.says(0, &format!("{tool} agenda list --unit jardins --day {day} -o json"), &clinic.bookings[0].to_string());
    clinic.says(0, &format!("{tool} patient find --cpf {}", PEOPLE[0].1), PEOPLE[0].0);

    // No rows, and a hole in the log that would rebuild them.
    clinic.output(0, "rm -r lacuna/state lacuna/snapshots");
    let log = std::fs::read_dir(clinic.path("lacuna/log")).unwrap().map(|entry| entry.unwrap().path());
    let log = log.filter(|path| path.extension().is_some_and(|ending| ending == "wal")).min().unwrap();
    let mut bytes = std::fs::read(&log).unwrap();
    bytes[200_000..210_000].fill(1);
    std::fs::write(log, bytes).unwrap();
    clinic.says(9, &extract("lacuna"), "of the log");
}
