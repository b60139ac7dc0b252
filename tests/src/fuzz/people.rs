//! Texts that people and other programs write: configuration, times and numbers.

use plantao_node::fuzzing;

/// Writes one input to a temporary file, in memory if the machine allows it.
fn write_temp_file(text: &[u8]) -> tempfile::NamedTempFile {
    let memory = std::path::Path::new("/dev/shm");
    let file = if memory.is_dir() { tempfile::NamedTempFile::new_in(memory) } else { tempfile::NamedTempFile::new() };
    let file = file.unwrap();
    std::fs::write(file.path(), text).unwrap();
    file
}

/// `plantaod.toml`; lines that begin with `--set ` are flags.
pub(super) mod node_configuration {
    use super::*;
    use plantao_node_app::config::{self, ConfigSources, LoadError};
    use std::collections::BTreeMap;
    use std::time::Duration;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let reference = config::reference_config();
        let short: String =
            reference.lines().filter(|line| !line.starts_with('#')).map(|line| format!("{line}\n")).collect();
        let set = "[node]\ndata_dir = \"/d\"\n--set node.name=centro\n--set links.bulk=08:00-18:00 2 Mbit/s\n";
        vec![short.into_bytes(), set.into(), b"[slots]\nstorage = { key_file = \"segredo-123456\" }\n".to_vec()]
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(text) = std::str::from_utf8(data) else { return };
        let (flags, lines): (Vec<&str>, Vec<&str>) = text.lines().partition(|line| line.starts_with("--set "));
        let flags: Vec<String> = flags.iter().map(|line| line["--set ".len()..].to_owned()).collect();
        let file = write_temp_file(lines.join("\n").as_bytes());
        let environment = BTreeMap::new();
        let load =
            || config::load_config(&ConfigSources { file: file.path(), environment: &environment, flags: &flags });
        match load() {
            Ok(read) => {
                assert_eq!(load().unwrap(), read);
                // No accepted configuration may exceed these bounds.
                assert!((Duration::from_millis(100)..=Duration::from_secs(60)).contains(&read.tls.reload_interval));
                assert!(
                    read.node.data_dir.is_absolute() && read.tls.key.is_absolute() && read.chunk_dir().is_absolute()
                );
                assert!(!read.node.name.is_empty() && read.node.name.len() <= 32 && read.node.country.len() == 2);
                assert!(read.limits.requests_max > 0 && read.chunks.workers > 0 && read.raft.snapshot_entries > 0);
            }
            Err(LoadError::Faults { faults }) => {
                assert!(!faults.is_empty(), "refused without a reason");
                // An error message never echoes a value that may be a secret.
                let slots = faults
                    .iter()
                    .filter(|fault| fault.key.starts_with("slots.") && fault.message.english().contains("segredo"));
                assert_eq!(slots.count(), 0, "a value of a slot is quoted");
            }
            Err(LoadError::Syntax { .. } | LoadError::NotText { .. }) => {}
            Err(LoadError::Read { source, .. }) => panic!("{source}"),
        }
    }
}

/// Fuzzes the CLI's file of contexts.
pub(super) mod contexts {
    use super::*;
    use plantao_net::config::ContextsFile;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let good = "current = \"a\"\n[contexts.a]\ncluster = \"rede\"\nendpoints = [\"localhost:7400\"]\nca = \"ca.pem\"\n\
                    cert = \"/c\"\nkey = \"/k\"\n";
        vec![good.into(), b"[contexts]\n".to_vec()]
    }

    pub(crate) fn run(data: &[u8]) {
        let file = write_temp_file(data);
        let Ok(read) = ContextsFile::load(file.path()) else { return };
        let saved = tempfile::tempdir_in(file.path().parent().unwrap()).unwrap();
        let path = saved.path().join("config.toml");
        read.save(&path).unwrap();
        assert_eq!(ContextsFile::load(&path).unwrap(), read, "what is saved is read back");
        if let Some(current) = &read.current {
            let (name, _) = read.get(None, &path).unwrap();
            assert_eq!(&name, current);
        }
    }
}

/// Fuzzes the schedule of how much of each link bulk transfers may use, by the hour.
pub(super) mod calendar {
    use plantao_node_store::chunks::bandwidth::calendar::{DayMinute, LinkBandwidthCalendars};
    use std::time::Duration;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        [
            "else unlimited",
            "cofre = 07:00-20:00 1 Mbit/s, else unlimited; * = 08:00-18:00 20 Mbit/s",
            "cofre=22:00-06:00 unlimited, 06:00-22:00 none, else 1 Gbit/s",
            "00:00-00:00 64 kbit/s",
            "08:00-12:00 1 Mbit/s, 11:00-13:00 none",
        ]
        .map(|text| text.as_bytes().to_vec())
        .to_vec()
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(text) = std::str::from_utf8(data) else { return };
        let caps = match LinkBandwidthCalendars::parse(text) {
            Ok(caps) => caps,
            Err(faults) => return assert!(!faults.is_empty(), "refused without a reason"),
        };
        let calendar = caps.calendar_for("cofre");
        for minute in [0, 1, 359, 480, 719, 1_080, 1_439] {
            let at = DayMinute::new(minute).unwrap();
            let time = |bytes| calendar.estimate_transfer_time(at, bytes, 1 << 20);
            assert_eq!(time(0), Some(Duration::ZERO));
            match (time(1 << 20), time(1 << 30)) {
                (Some(few), Some(many)) => assert!(few <= many, "more bytes take less time"),
                (None, Some(_)) => panic!("more bytes get there and fewer do not"),
                _ => {}
            }
        }
    }
}

/// Fuzzes the normalisation of a CPF, a telephone number and a day, which must be idempotent.
pub(super) mod numbers {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        ["462.587.539-06", "46258753906", "+55 (11) 91234-5678", "1981-01-25", "2000-02-29", ""]
            .map(|text| text.as_bytes().to_vec())
            .to_vec()
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(text) = std::str::from_utf8(data) else { return };
        let kept = fuzzing::normalize_cpf_phone_date(text);
        let [cpf, phone, day] = &kept;
        for (place, kept) in kept.iter().enumerate() {
            let Some(kept) = kept else { continue };
            assert_eq!(fuzzing::normalize_cpf_phone_date(kept)[place].as_ref(), Some(kept));
        }
        let digits = |text: &String, least, most| {
            (least..=most).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit())
        };
        assert!(cpf.as_ref().is_none_or(|cpf| cpf.is_empty() || digits(cpf, 11, 11)), "{cpf:?}");
        assert!(phone.as_ref().is_none_or(|phone| digits(phone, 8, 15)), "{phone:?}");
        assert!(day.as_ref().is_none_or(|day| day.is_empty() || day.len() == 10), "{day:?}");
        // An accepted day must exist in the client library's calendar too.
        if let Some(day) = day.as_ref().filter(|day| !day.is_empty()) {
            assert!(plantao_net::time::parse_rfc3339(&format!("{day}T00:00:00Z")).is_ok(), "{day} is no day");
        }
        // A CPF with one wrong digit must be rejected.
        if let Some(cpf) = cpf.as_ref().filter(|cpf| !cpf.is_empty()) {
            let at = data.len() % 11;
            let digit = cpf.as_bytes()[at];
            let mut wrong = cpf.clone();
            wrong.replace_range(at..=at, if digit == b'9' { "8" } else { "9" });
            assert_eq!(fuzzing::normalize_cpf_phone_date(&wrong)[0], None, "{wrong} of {cpf}");
        }
    }
}

/// Times in files and requests.
pub(super) mod time {
    use plantao_net::time::{TIME_MS_MAX, TIME_MS_MIN, format_rfc3339, parse_rfc3339};

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        [
            "2026-11-24T14:45:00-03:00",
            "2016-06-01",
            "1969-12-31T23:59:59.9999Z",
            "2026-11-24T14:45:00Z[UTC]",
            "9999-12-31T00:00:00+23:59",
        ]
        .map(|text| text.as_bytes().to_vec())
        .to_vec()
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(text) = std::str::from_utf8(data) else { return };
        let Ok(ms) = parse_rfc3339(text) else { return };
        assert!((TIME_MS_MIN..=TIME_MS_MAX).contains(&ms));
        let written = format_rfc3339(ms).unwrap();
        // The last day of the year 9999 can be formatted but not parsed, as the parser documents.
        assert!(parse_rfc3339(&written) == Ok(ms) || ms > TIME_MS_MAX - 86_400_000, "{written}");
    }
}
