//! The command line of `plantao computer`. A value that cannot be used is refused here, before the network is asked.

use crate::when;
use clap::{Args, Subcommand, ValueEnum};

const HOUR_MS: u64 = 3_600_000;
/// The bounds of the network.
const EVERY_MS_MAX: u64 = 366 * 24 * HOUR_MS;
const QUOTA_BYTES_MIN: u64 = 1 << 20;

/// The commands about the clinic's other computers.
#[derive(Debug, Subcommand)]
pub(crate) enum ProtectCommand {
    /// Make a computer's account and print its backup script; repeat it to print the script again
    Add {
        /// The computer: lowercase letters, digits and hyphens, and no name of a person
        #[arg(value_name = "COMPUTER", value_parser = name)]
        computer: String,
        /// The unit where the computer is
        #[arg(long, value_name = "UNIT")]
        unit: String,
        #[command(flatten)]
        terms: Terms,
        #[command(flatten)]
        sources: Sources,
        #[command(flatten)]
        delivery: Delivery,
    },
    /// Show each computer's last protected backup
    List,
    /// Change a computer's quota, or how often a backup is expected
    #[command(mut_group("Terms", |group| group.required(true)))]
    Set {
        #[command(flatten)]
        of: Named,
        #[command(flatten)]
        terms: Terms,
    },
    /// Print the commands that bring a backup back to an empty computer
    Restore {
        #[command(flatten)]
        of: Named,
        /// Read the backups as they were at this time, or 3d ago, before an attack
        #[arg(long, value_name = "TIME")]
        at: Option<String>,
        #[command(flatten)]
        delivery: Delivery,
    },
    /// Let restic delete old backups for an hour
    Prune {
        #[command(flatten)]
        of: Named,
        /// For how long, at most 1h
        #[arg(long = "for", value_name = "DURATION", default_value = "1h", value_parser = pruning_ms)]
        for_ms: u32,
        /// End the permission to delete now
        #[arg(long, conflicts_with = "for_ms")]
        end: bool,
    },
    /// Bring back what restic deleted, or a removed computer
    Undelete {
        #[command(flatten)]
        of: Named,
        /// Only what was deleted since this time, or in the last 3d
        #[arg(long, value_name = "TIME")]
        since: Option<String>,
    },
    /// After a loss of files, let restic repair its index
    Repair(Named),
    /// Replace the password of a computer's account and print the new script
    Renew {
        #[command(flatten)]
        of: Named,
        #[command(flatten)]
        sources: Sources,
        #[command(flatten)]
        delivery: Delivery,
    },
    /// Close a computer's account; its backups are deleted after 30 days
    Remove {
        #[command(flatten)]
        of: Named,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Named {
    /// The computer, by its name
    #[arg(value_name = "COMPUTER", value_parser = name)]
    pub(super) computer: String,
}

/// `None` keeps what a known computer has.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Terms {
    /// Space for its backups, such as 500GiB; a new computer gets 100GiB
    #[arg(long = "quota", value_name = "SIZE", value_parser = quota_bytes)]
    pub(super) quota_bytes: Option<u64>,
    /// Time between backups, such as 6h; a new computer gets 24h, and 0 never warns
    #[arg(long = "every", value_name = "DURATION", value_parser = every_ms)]
    pub(super) every_ms: Option<u64>,
}

/// What a script backs up.
#[derive(Debug, Default, Args)]
pub(crate) struct Sources {
    /// A folder to back up, with its whole path; may be repeated
    #[arg(long, value_name = "PATH")]
    pub(super) folder: Vec<String>,
    /// A PostgreSQL database to dump; may be repeated
    #[arg(long, value_name = "DATABASE")]
    pub(super) postgres: Vec<String>,
    /// A MariaDB database to dump; may be repeated
    #[arg(long, value_name = "DATABASE")]
    pub(super) mariadb: Vec<String>,
    /// A Firebird database to dump, by its path or alias; may be repeated
    #[arg(long, value_name = "DATABASE")]
    pub(super) firebird: Vec<String>,
    /// A SQLite file that is in use during the backup, with its whole path; may be repeated
    #[arg(long, value_name = "FILE")]
    pub(super) sqlite: Vec<String>,
    /// A link, a mount point or a changing database file that a complete backup may lack; may be repeated
    #[arg(long, value_name = "PATH")]
    pub(super) omit: Vec<String>,
}

/// What every command that prints passwords takes.
#[derive(Debug, Args)]
pub(crate) struct Delivery {
    /// The operating system of the computer
    #[arg(long, value_enum, value_name = "SYSTEM", default_value = "linux")]
    pub(super) os: Os,
    /// Use the web app of this node; default: that of the computer's unit
    #[arg(long, value_name = "NODE")]
    pub(super) via: Option<String>,
    /// How long to wait for a manager's confirmation; exit code 10 without it
    #[arg(long = "wait", value_name = "DURATION", default_value = "1h", value_parser = every_ms)]
    pub(super) wait_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Os {
    Linux,
    Windows,
}

/// The network has the same rule. It also lets a name stand in a script without quotes.
fn name(text: &str) -> Result<String, &'static str> {
    let is_sign = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let is_name = (1..=32).contains(&text.len()) && text.bytes().all(is_sign) && !text.starts_with('-');
    is_name
        .then(|| text.to_owned())
        .ok_or("a name has 1 to 32 lowercase letters, digits and hyphens, and no hyphen first")
}

fn quota_bytes(text: &str) -> Result<u64, &'static str> {
    let (number, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    let unit_bytes: Option<u64> = match unit.trim_start().to_ascii_lowercase().as_str() {
        "" | "b" => Some(1),
        "k" | "kib" => Some(1 << 10),
        "m" | "mib" => Some(1 << 20),
        "g" | "gib" => Some(1 << 30),
        "t" | "tib" => Some(1 << 40),
        "mb" => Some(1_000_000),
        "gb" => Some(1_000_000_000),
        "tb" => Some(1_000_000_000_000),
        _ => None,
    };
    let bytes = unit_bytes.and_then(|unit_bytes| unit_bytes.checked_mul(number.parse().ok()?));
    bytes.filter(|bytes| *bytes >= QUOTA_BYTES_MIN).ok_or("a size of at least 1MiB, such as 500MiB, 100GiB or 2TiB")
}

fn span_ms(text: &str) -> Option<u64> {
    if text == "0" { Some(0) } else { when::span_ms(text)?.try_into().ok() }
}

fn every_ms(text: &str) -> Result<u64, &'static str> {
    span_ms(text).filter(|ms| *ms <= EVERY_MS_MAX).ok_or("a time of at most 366d, such as 6h or 7d, or 0")
}

fn pruning_ms(text: &str) -> Result<u32, &'static str> {
    let ms = span_ms(text).filter(|ms| (1..=HOUR_MS).contains(ms));
    ms.and_then(|ms| ms.try_into().ok()).ok_or("a time from 1s to 1h, such as 30min")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_times_are_held_to_the_bounds_of_the_network() {
        let sizes = ["1MiB", "100 GiB", "2t", "5GB", "2097152"].map(|text| quota_bytes(text).ok());
        assert_eq!(sizes, [1 << 20, 100 << 30, 2 << 40, 5_000_000_000, 2 << 20].map(Some));
        for text in ["", "100", "GiB", "1.5GiB", "-1GiB", "1MB", "99999999999TiB"] {
            assert!(quota_bytes(text).is_err(), "{text}");
        }
        assert_eq!(["0", "6h", "367d", "6"].map(|text| every_ms(text).ok()), [Some(0), Some(6 * HOUR_MS), None, None]);
        assert_eq!(["0s", "1h", "61min"].map(|text| pruning_ms(text).ok()), [None, Some(3_600_000), None]);
        assert_eq!(["pc-1", "PC", "-a", "a b", ""].map(|text| name(text).is_ok()), [true, false, false, false, false]);
    }
}
