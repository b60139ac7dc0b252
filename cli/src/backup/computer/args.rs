//! The command line of `plantao computer`. Invalid values are refused here, before any request to the cluster.

use crate::time;
use bytesize::{ParseOptions, UnitSystem};
use clap::{Args, Subcommand, ValueEnum};
use plantao_text::Phrase;

const HOUR_MS: u64 = 3_600_000;
/// These limits match the cluster's.
const EVERY_MS_MAX: u64 = 366 * 24 * HOUR_MS;
const QUOTA_BYTES_MIN: u64 = 1 << 20;

/// The commands about the clinic's other computers.
#[derive(Debug, Subcommand)]
pub(crate) enum ComputerCommand {
    #[command(about = "help-protect-add")]
    Add {
        #[arg(value_name = "COMPUTER", value_parser = parse_computer_name, help = "help-protect-add-computer")]
        computer: String,
        #[arg(long, value_name = "UNIT", help = "help-protect-add-unit")]
        unit: String,
        #[command(flatten)]
        terms: Terms,
        #[command(flatten)]
        sources: BackupSources,
        #[command(flatten)]
        delivery: ScriptArgs,
    },
    #[command(about = "help-protect-list")]
    List,
    #[command(mut_group("Terms", |group| group.required(true)), about = "help-protect-set")]
    Set {
        #[command(flatten)]
        of: ComputerArgument,
        #[command(flatten)]
        terms: Terms,
    },
    #[command(about = "help-protect-restore")]
    Restore {
        #[command(flatten)]
        of: ComputerArgument,
        #[arg(long, value_name = "TIME", help = "help-protect-restore-at")]
        at: Option<String>,
        #[command(flatten)]
        delivery: ScriptArgs,
    },
    #[command(about = "help-protect-prune")]
    Prune {
        #[command(flatten)]
        of: ComputerArgument,
        #[arg(long = "for", value_name = "DURATION", default_value = "1h", value_parser = parse_prune_window_ms, help = "help-protect-prune-for-ms")]
        for_ms: u32,
        #[arg(long, conflicts_with = "for_ms", help = "help-protect-prune-end")]
        end: bool,
    },
    #[command(about = "help-protect-undelete")]
    Undelete {
        #[command(flatten)]
        of: ComputerArgument,
        #[arg(long, value_name = "TIME", help = "help-protect-undelete-since")]
        since: Option<String>,
    },
    #[command(about = "help-protect-repair")]
    Repair(ComputerArgument),
    #[command(about = "help-protect-renew")]
    Renew {
        #[command(flatten)]
        of: ComputerArgument,
        #[command(flatten)]
        sources: BackupSources,
        #[command(flatten)]
        delivery: ScriptArgs,
    },
    #[command(about = "help-protect-remove")]
    Remove {
        #[command(flatten)]
        of: ComputerArgument,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ComputerArgument {
    #[arg(value_name = "COMPUTER", value_parser = parse_computer_name, help = "help-protect-named-computer")]
    pub(super) computer: String,
}

/// A computer's quota and backup period. `None` keeps an existing computer's value.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Terms {
    #[arg(long = "quota", value_name = "SIZE", value_parser = parse_quota_bytes, help = "help-protect-terms-quota-bytes")]
    pub(super) quota_bytes: Option<u64>,
    #[arg(long = "every", value_name = "DURATION", value_parser = parse_backup_interval_ms, help = "help-protect-terms-every-ms")]
    pub(super) every_ms: Option<u64>,
}

#[derive(Debug, Default, Args)]
pub(crate) struct BackupSources {
    #[arg(long, value_name = "PATH", help = "help-protect-sources-folder")]
    pub(super) folder: Vec<String>,
    #[arg(long, value_name = "DATABASE", help = "help-protect-sources-postgres")]
    pub(super) postgres: Vec<String>,
    #[arg(long, value_name = "DATABASE", help = "help-protect-sources-mariadb")]
    pub(super) mariadb: Vec<String>,
    #[arg(long, value_name = "DATABASE", help = "help-protect-sources-firebird")]
    pub(super) firebird: Vec<String>,
    #[arg(long, value_name = "FILE", help = "help-protect-sources-sqlite")]
    pub(super) sqlite: Vec<String>,
    #[arg(long, value_name = "PATH", help = "help-protect-sources-omit")]
    pub(super) omit: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct ScriptArgs {
    #[arg(long, value_enum, value_name = "SYSTEM", default_value = "linux", help = "help-protect-delivery-os")]
    pub(super) os: Os,
    #[arg(long, value_name = "NODE", help = "help-protect-delivery-via")]
    pub(super) via: Option<String>,
    #[arg(long = "wait", value_name = "DURATION", default_value = "1h", value_parser = parse_backup_interval_ms, help = "help-protect-delivery-wait-ms")]
    pub(super) wait_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Os {
    Linux,
    Windows,
}

/// Validates a computer's name by the cluster's rule. A valid name also needs no quotes in a script.
fn parse_computer_name(text: &str) -> Result<String, &'static str> {
    let is_sign = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let is_name = (1..=32).contains(&text.len()) && text.bytes().all(is_sign) && !text.starts_with('-');
    is_name.then(|| text.to_owned()).ok_or(Phrase("cli-name-1-to-32-lowercase").local())
}

fn parse_quota_bytes(text: &str) -> Result<u64, &'static str> {
    let bytes = ParseOptions::default().short_units(UnitSystem::Iec).parse(text).ok().map(|size| size.as_u64());
    // The library gives the largest number for a size that overflows.
    bytes.filter(|bytes| (QUOTA_BYTES_MIN..u64::MAX).contains(bytes)).ok_or(Phrase("cli-size-of-at-least-1mib").local())
}

fn parse_duration_ms(text: &str) -> Option<u64> {
    if text == "0" { Some(0) } else { time::parse_span_ms(text)?.try_into().ok() }
}

fn parse_backup_interval_ms(text: &str) -> Result<u64, &'static str> {
    parse_duration_ms(text).filter(|ms| *ms <= EVERY_MS_MAX).ok_or(Phrase("cli-time-of-at-most-366d").local())
}

fn parse_prune_window_ms(text: &str) -> Result<u32, &'static str> {
    let ms = parse_duration_ms(text).filter(|ms| (1..=HOUR_MS).contains(ms));
    ms.and_then(|ms| ms.try_into().ok()).ok_or(Phrase("cli-time-from-1s-to-1h").local())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_durations_must_be_within_the_cluster_limits() {
        let sizes = ["1MiB", "100 GiB", "2t", "5GB", "2097152"].map(|text| parse_quota_bytes(text).ok());
        assert_eq!(sizes, [1 << 20, 100 << 30, 2 << 40, 5_000_000_000, 2 << 20].map(Some));
        for text in ["", "100", "GiB", "1,5GiB", "-1GiB", "1MB", "99999999999TiB"] {
            assert!(parse_quota_bytes(text).is_err(), "{text}");
        }
        assert_eq!(
            ["0", "6h", "367d", "6"].map(|text| parse_backup_interval_ms(text).ok()),
            [Some(0), Some(6 * HOUR_MS), None, None]
        );
        assert_eq!(["0s", "1h", "61min"].map(|text| parse_prune_window_ms(text).ok()), [None, Some(3_600_000), None]);
        assert_eq!(
            ["pc-1", "PC", "-a", "a b", ""].map(|text| parse_computer_name(text).is_ok()),
            [true, false, false, false, false]
        );
    }
}
