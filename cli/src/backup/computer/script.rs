//! Fills in the scripts of `templates/`. In a template, `{{português|English}}` is a text in both languages, and `@KEY@` a value.
//!
//! Users' paths and names never become code. Each is one line of a list, which the script holds in a literal block and reads
//! as data. Every other value is limited to characters that need no quoting.

use super::args::{BackupSources, Os};
use crate::failure::{Failure, Result};
use crate::output::escape;
use crate::session::ids::hex;
use plantao_messages::Lang;
use plantao_proto::public::v1::{ComputerSecrets, ComputerSnapshot, ListSnapshotsResponse, RepositoryServer};
use plantao_text::Phrase;

const DAY_MINUTES: u64 = 24 * 60;
/// After the last patient, and before most computers are switched off for the night. A missed run follows the next start.
const DAILY_BACKUP_TIME: &str = "20:00";
/// Without a BOM, Windows PowerShell reads a file in the computer's code page, which would change every path with an accent.
const BYTE_ORDER_MARK: char = '\u{feff}';
/// The most attempts that a failing backup gets.
const ATTEMPTS_MAX: u64 = 6;
const PAUSE_SECONDS_MAX: u64 = 10 * 60;
/// Shorter than a working day, so that the failures of a morning do not use up the attempts of the evening.
const ATTEMPT_WINDOW_SECONDS_MAX: u64 = 8 * 3_600;

/// The snapshots that a restore offers, by restic's ids.
pub(super) struct ResticSnapshotChoice {
    /// Empty if no snapshot is complete.
    pub(super) complete: String,
    pub(super) newer_incomplete: Vec<String>,
}

impl ResticSnapshotChoice {
    pub(super) fn from_snapshots(response: &ListSnapshotsResponse) -> Self {
        let complete = response.last_complete.as_ref().map(|one| hex(&one.id)).unwrap_or_default();
        Self { complete, newer_incomplete: response.newer_incomplete.iter().map(short_id).collect() }
    }
}

/// Returns a snapshot's id as restic shows it.
pub(super) fn short_id(snapshot: &ComputerSnapshot) -> String {
    hex(snapshot.id.get(..4).unwrap_or_default())
}

/// The address and secrets that restic needs to open a computer's repository.
pub(super) struct RepositoryAccess {
    pub(super) computer: String,
    pub(super) server: RepositoryServer,
    pub(super) secrets: ComputerSecrets,
    /// Set for reading the repository as it was at this time.
    pub(super) as_of_ms: Option<i64>,
}

impl RepositoryAccess {
    /// Returns the repository's URL for restic, including the account's password.
    pub(super) fn repository_url(&self) -> String {
        let Self { computer, server, secrets, as_of_ms } = self;
        let time = as_of_ms.map(|ms| format!("at/{ms}/")).unwrap_or_default();
        format!("rest:https://{computer}:{}@{}/restic/{computer}/{time}", secrets.account_password, server.address)
    }

    /// Returns the script that installs the backup. `list` comes from [`format_source_list`].
    pub(super) fn install_script(&self, os: Os, lang: Lang, list: &str, every_ms: u64) -> String {
        let (installer, program) = match os {
            Os::Linux => (include_str!("templates/install.sh"), include_str!("templates/program.sh")),
            Os::Windows => (include_str!("templates/install.ps1"), include_str!("templates/program.ps1")),
        };
        let (calendar, trigger) = timer_schedules(every_ms);
        let [starts, pause, window] = retry_settings(every_ms).map(|it| it.to_string());
        let repeats = [("STARTS", &*starts), ("PAUSE", &pause), ("WINDOW", &window)];
        let program = self.render(program, lang, &repeats);
        let extra_values = [("SOURCES", list), ("PROGRAM", &program), ("CALENDAR", &calendar), ("TRIGGER", &trigger)];
        encode_for_os(os, self.render(installer, lang, &[&extra_values[..], &repeats].concat()))
    }

    /// The script that restores a backup.
    pub(super) fn restore_script(&self, os: Os, lang: Lang, choice: &ResticSnapshotChoice) -> String {
        let template = match os {
            Os::Linux => include_str!("templates/restore.sh"),
            Os::Windows => include_str!("templates/restore.ps1"),
        };
        let extra_values = [("COMPLETE", &*choice.complete), ("INCOMPLETE", &choice.newer_incomplete.join(" "))];
        encode_for_os(os, self.render(template, lang, &extra_values))
    }

    fn render(&self, template: &str, lang: Lang, extra_values: &[(&str, &str)]) -> String {
        let values = [
            ("NAME", &*self.computer),
            ("ADDRESS", &self.server.address),
            ("URL", &format!("https://{}/restic/{}/", self.server.address, self.computer)),
            ("REPOSITORY", &self.repository_url()),
            ("PASSWORD", &self.secrets.restic_password),
            ("ACCOUNT_PASSWORD", &self.secrets.account_password),
            ("CA_PEM", &self.server.ca_pem.replace('\r', "")),
            ("TOOLS", &select_language(include_str!("templates/tools.ps1"), lang)),
        ];
        fill_placeholders(&select_language(template, lang), &[&values, extra_values].concat())
    }
}

/// Validates a web app's address and certificate. The web app chooses both, and root will run the script that contains them.
pub(super) fn check_server_is_script_safe(server: &RepositoryServer) -> Result<()> {
    let is_safe =
        has_only_safe_characters(&server.address, ".-_:[]") && has_only_safe_characters(&server.ca_pem, "+/=- \r\n");
    if is_safe && !server.address.is_empty() {
        return Ok(());
    }
    Err(Failure::bad_response(Phrase("cli-address-or-certificate-of-web")))
}

pub(super) fn check_secrets_are_script_safe(secrets: &ComputerSecrets) -> Result<()> {
    let is_safe = |password: &str| !password.is_empty() && has_only_safe_characters(password, "");
    if is_safe(&secrets.account_password) && is_safe(&secrets.restic_password) {
        return Ok(());
    }
    Err(Failure::bad_response(Phrase("cli-passwords-not-letters-and-digits")))
}

fn has_only_safe_characters(text: &str, punctuation: &str) -> bool {
    text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

/// Returns one line for each source. Each line begins with its kind, so no line can end the block that holds the list.
pub(super) fn format_source_list(sources: &BackupSources, os: Os) -> Result<String> {
    let BackupSources { folder, postgres, mariadb, firebird, sqlite, omit } = sources;
    if !omit.is_empty() && folder.is_empty() {
        return Err(Failure::bad_value("--omit", Phrase("cli-script-replaces-computer-whole-list").local()));
    }
    let mut list = String::new();
    for (field, names) in [
        ("--folder", folder),
        ("--postgres", postgres),
        ("--mariadb", mariadb),
        ("--firebird", firebird),
        ("--sqlite", sqlite),
        ("--omit", omit),
    ] {
        let kind = field.trim_start_matches('-');
        for name in names {
            if let Some(why) = invalid_source_reason(kind, name, os) {
                return Err(Failure::bad_value(field, why));
            }
            list.extend([kind, " ", name, "\n"]);
        }
    }
    Ok(list)
}

fn invalid_source_reason(kind: &str, name: &str, os: Os) -> Option<&'static str> {
    let is_whole_on_windows =
        matches!(name.as_bytes(), [b'A'..=b'Z' | b'a'..=b'z', b':', b'\\' | b'/', ..] | [b'\\', b'\\', _, ..]);
    // `pg_dump` would take such a name as a connection string, and show its password to every user of the computer.
    let is_connection = kind == "postgres" && (name.contains('=') || name.contains("://"));
    Some(match (kind, os) {
        _ if name.trim().is_empty() || escape::sanitize(name) != name => Phrase("cli-empty-or-line-break").local(),
        // Windows PowerShell does not escape a double quote in the arguments of a program.
        (_, Os::Windows) if name.contains('"') => Phrase("cli-on-windows-cannot-double-quote").local(),
        ("folder" | "omit", Os::Linux) if !name.starts_with('/') => Phrase("cli-folder-on-linux-needs-whole").local(),
        ("sqlite", Os::Windows) => Phrase("cli-on-windows").local(),
        ("sqlite", Os::Linux) if !name.starts_with('/') => Phrase("cli-sqlite-file-needs-whole-path").local(),
        ("folder", Os::Windows) if !is_whole_on_windows => Phrase("cli-folder-on-windows-needs-whole").local(),
        _ if is_connection || name.starts_with('-') => Phrase("cli-name-only-database").local(),
        _ => return None,
    })
}

/// Returns the schedules for systemd's `OnCalendar` and for `New-ScheduledTaskTrigger`. Only a calendar schedule catches up on a
/// missed run, so the period is rounded down to a divisor of an hour or a day, to a day, or to a week.
fn timer_schedules(every_ms: u64) -> (String, String) {
    let dividing = |whole: u64, most: u64| (1..=most).rev().find(|part| whole.is_multiple_of(*part)).unwrap_or(1);
    let repeated = |minutes: u64| format!("-Once -At '00:00' -RepetitionInterval (New-TimeSpan -Minutes {minutes})");
    match if every_ms == 0 { DAY_MINUTES } else { every_ms / 60_000 } {
        minutes @ ..60 => (format!("*:0/{}", dividing(60, minutes)), repeated(dividing(60, minutes))),
        minutes @ ..DAY_MINUTES => {
            let hours = dividing(24, minutes / 60);
            (format!("0/{hours}:00"), repeated(hours * 60))
        }
        minutes if minutes < 7 * DAY_MINUTES => {
            (DAILY_BACKUP_TIME.to_owned(), format!("-Daily -At '{DAILY_BACKUP_TIME}'"))
        }
        _ => (format!("Fri {DAILY_BACKUP_TIME}"), format!("-Weekly -DaysOfWeek Friday -At '{DAILY_BACKUP_TIME}'")),
    }
}

/// Returns the attempts for a failing backup, the seconds between attempts, and the window in which attempts are counted. The
/// window is at most half a period, so that the next period begins afresh.
fn retry_settings(every_ms: u64) -> [u64; 3] {
    let half_period = if every_ms == 0 { u64::MAX } else { (every_ms / 2_000).max(30) };
    let window = half_period.min(ATTEMPT_WINDOW_SECONDS_MAX);
    [ATTEMPTS_MAX, (window / (2 * ATTEMPTS_MAX)).min(PAUSE_SECONDS_MAX), window]
}

fn encode_for_os(os: Os, script: String) -> String {
    match os {
        Os::Linux => script,
        Os::Windows => format!("{BYTE_ORDER_MARK}{}", script.replace('\n', "\r\n")),
    }
}

fn select_language(template: &str, lang: Lang) -> String {
    let mut parts = template.split("{{");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| {
        let (both, rest) = part.split_once("}}").unwrap_or((part, ""));
        let (portuguese, english) = both.split_once('|').unwrap_or((both, both));
        text + if lang == Lang::PtBr { portuguese } else { english } + rest
    })
}

/// Substitutes in one pass, so that a path that contains `@PASSWORD@` stays unchanged.
fn fill_placeholders(template: &str, values: &[(&str, &str)]) -> String {
    let mut text = String::new();
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('@') {
        let known = values.iter().find_map(|(key, value)| Some((*value, after.strip_prefix(key)?.strip_prefix('@')?)));
        let (value, after) = known.unwrap_or(("@", after));
        text.extend([before, value]);
        rest = after;
    }
    text + rest
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::super::samples::sample_access;
    use super::*;

    fn folder_source_list(path: &str, os: Os) -> Result<String, Failure> {
        format_source_list(&BackupSources { folder: vec![path.to_owned()], ..BackupSources::default() }, os)
    }

    #[test]
    fn no_template_placeholder_is_left_in_a_script() {
        for (os, lang) in [Os::Linux, Os::Windows].into_iter().flat_map(|os| [(os, Lang::PtBr), (os, Lang::En)]) {
            for script in [
                sample_access().install_script(os, lang, "", 0),
                sample_access().restore_script(os, lang, &ResticSnapshotChoice::from_snapshots(&Default::default())),
            ] {
                let is_key = |part: &&str| !part.is_empty() && part.chars().all(|c| c.is_ascii_uppercase() || c == '_');
                assert_eq!(script.split('@').find(is_key), None, "{os:?}, {lang:?}");
                assert!(!script.contains("{{") && !script.contains("}}"), "{os:?}, {lang:?}");
                assert_eq!(script.contains("contém senhas"), lang == Lang::PtBr, "{os:?}, {lang:?}");
            }
        }
    }

    #[test]
    fn paths_are_copied_into_scripts_verbatim() {
        let path = "/srv/d'Ávila \"$HOME\" 100% `id` @PASSWORD@ {{a|b}}\\";
        let script =
            sample_access().install_script(Os::Linux, Lang::En, &folder_source_list(path, Os::Linux).unwrap(), 0);
        assert!(script.contains(&format!("<<'END_OF_SOURCES'\nfolder {path}\n\nEND_OF_SOURCES\n")));
    }

    #[test]
    fn values_that_a_script_cannot_hold_are_refused() {
        for path in ["", "exames", "C:\\Exames", "/a\nEND_OF_SOURCES", "/a\r", "/a\u{2028}"] {
            assert!(folder_source_list(path, Os::Linux).is_err(), "{path:?}");
        }
        let on_windows = ["C:\\Exames", "\\\\nas\\exames", "/srv", "C:", "C:\\\"a"];
        assert_eq!(
            on_windows.map(|path| folder_source_list(path, Os::Windows).is_ok()),
            [true, true, false, false, false]
        );
        for name in ["postgres://ana:senha@host/db", "password=senha", "--help"] {
            assert!(
                format_source_list(
                    &BackupSources { postgres: vec![name.into()], ..BackupSources::default() },
                    Os::Linux
                )
                .is_err(),
                "{name}"
            );
        }
        let server = sample_access().server;
        assert!(check_server_is_script_safe(&server).is_ok());
        assert!(
            check_server_is_script_safe(&RepositoryServer { address: "a'b:443".into(), ..server.clone() }).is_err()
        );
        assert!(check_server_is_script_safe(&RepositoryServer { ca_pem: "END_OF_FILE\n".into(), ..server }).is_err());
    }

    #[test]
    fn backups_run_at_least_as_often_as_the_cluster_expects() {
        let schedules =
            [0, 25, 60, 7 * 60, 24 * 60, 72 * 60, 30 * 24 * 60].map(|minutes| timer_schedules(minutes * 60_000));
        let calendars = schedules.map(|(calendar, _)| calendar);
        assert_eq!(calendars, ["20:00", "*:0/20", "0/1:00", "0/6:00", "20:00", "20:00", "Fri 20:00"]);
        let (shortest_calendar, _) = timer_schedules(1_000);
        assert_eq!(shortest_calendar, "*:0/1");
        assert_eq!([0, 3_600_000].map(retry_settings), [[6, 600, 28_800], [6, 150, 1_800]]);
    }
}
