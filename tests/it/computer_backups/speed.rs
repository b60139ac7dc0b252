//! Compares restic through the web app with restic on a directory of the same disk, and measures booking latency meanwhile.

#![allow(clippy::print_stdout, reason = "the figures of docs/performance.md")]

use super::{Computer, NO_LINK, NO_MANAGER, ResticFixture, SMALL_DISK, restic_programs};
use plantao_proto::public::v1::BackupState;
use plantao_test_harness::clinic::world::{DAY, MINUTE, NOON, book_request};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const BYTES: u64 = 2_000_000_000;
/// The pause between bookings, because a receptionist does not book at full speed.
const PAUSE: Duration = Duration::from_millis(10);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "step computer-backups"]
async fn restic_via_the_web_app_is_at_least_half_as_fast_as_a_local_directory() {
    let mut fixture = ResticFixture::start(&[NO_MANAGER]).await;
    let mut bookings = BookingTimer { made: 0 };
    fixture.write_random_file("dados/banco.fdb", BYTES);
    for (nth, restic) in restic_programs().iter().enumerate() {
        fixture.restart(&["jardins", "cofre"], &[SMALL_DISK, NO_MANAGER, NO_LINK]).await;
        let computer = fixture.add_computer(&format!("caixa-{nth}"), restic).await;
        print!("{}", computer.run_ok("version"));
        assert!(local_restic_command(&computer, "init").status().unwrap().success());
        let (_, idle) = bookings.measure_during(&fixture, Command::new("sleep").arg("10")).await;
        println!("without a backup: slowest 1 % of bookings {idle:.1?}");
        let mut speeds = Vec::new();
        for work in ["backup dados", "restore latest --target restored"] {
            let (directory, beside) =
                bookings.measure_during(&fixture, &mut local_restic_command(&computer, work)).await;
            fixture.clinic.run_expecting(0, "rm -rf restored");
            let (web_app, meanwhile) = bookings.measure_during(&fixture, &mut computer.command(work)).await;
            speeds.push(directory.as_secs_f64() / web_app.as_secs_f64());
            println!("{work}: directory {directory:.1?}, page {web_app:.1?}; bookings {beside:.1?}, {meanwhile:.1?}");
        }
        fixture.clinic.run_expecting(0, "diff -r dados restored/dados && rm -r restored pasta");
        let began = Instant::now();
        fixture.restart(&["jardins", "cofre"], &[SMALL_DISK, NO_MANAGER]).await;
        fixture.wait_for_backup_state(&computer, BackupState::Protected).await;
        println!("protected after {:.1?}; speeds {speeds:.2?}", began.elapsed());
        assert!(speeds.iter().all(|speed| *speed >= 0.5), "{speeds:?}");
    }
}

fn local_restic_command(computer: &Computer, arguments: &str) -> Command {
    let mut restic = computer.command(arguments);
    restic.env("RESTIC_REPOSITORY", "pasta").stdout(Stdio::null());
    restic
}

struct BookingTimer {
    made: i64,
}

impl BookingTimer {
    /// Makes bookings while a command runs. Returns the command's duration, and the bookings' 99th percentile latency.
    async fn measure_during(&mut self, fixture: &ResticFixture, command: &mut Command) -> (Duration, Duration) {
        fixture.clinic.run_expecting(0, "sync");
        let (world, mut latencies) = (&fixture.clinic.world, Vec::new());
        let (software, began) = (world.client_of("centro"), Instant::now());
        let mut child = command.stdout(Stdio::null()).spawn().unwrap();
        let status = loop {
            if let Some(status) = child.try_wait().unwrap() {
                break status;
            }
            self.made += 1;
            let slot = world.centro.slot(0, NOON + 500 * DAY + self.made * 30 * MINUTE, 30);
            let asked = Instant::now();
            software.book(book_request(world.patients[0], slot)).await.unwrap();
            latencies.push(asked.elapsed());
            tokio::time::sleep(PAUSE).await;
        };
        assert!(status.success(), "{command:?}");
        latencies.sort();
        (began.elapsed(), latencies[latencies.len() * 99 / 100])
    }
}
