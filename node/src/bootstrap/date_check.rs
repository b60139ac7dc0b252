//! Checks that the server's date is plausible before a new cluster adopts it. Cluster time never goes back, so a date that is a
//! month ahead stays wrong for a month.

use anyhow::ensure;
use plantao_net::time::format_rfc3339;
use plantao_text::{Phrase, text};
use std::io::{BufRead, IsTerminal, Write};

/// 2026-12-01 in Unix seconds. This program was written later, so an earlier date is wrong.
const EARLIEST_PLAUSIBLE_DATE: i64 = 1_796_083_200;
/// A certificate is normally used soon after it is issued. This limit allows for a weekend in between.
const SINCE_ISSUED_SECONDS_MAX: i64 = 3 * 86_400;

/// Returns why the date looks wrong, if it does. Both arguments are Unix seconds.
fn implausible_date_reason(now: i64, certificate_not_before: i64) -> Option<String> {
    let valid_from = format_date(certificate_not_before);
    if now < EARLIEST_PLAUSIBLE_DATE {
        Some(Phrase("server-program-newer").to_string())
    } else if now < certificate_not_before {
        Some(text!("server-node-certificate-valid", of = valid_from).to_string())
    } else if now - certificate_not_before > SINCE_ISSUED_SECONDS_MAX {
        Some(text!("server-node-certificate-issued", of = valid_from).to_string())
    } else {
        None
    }
}

/// If the date looks wrong, asks the operator at a terminal to confirm it. Without a terminal, only warns.
///
/// # Errors
/// The person says that the date is wrong.
pub(crate) fn confirm_date(now: i64, certificate_not_before: i64) -> anyhow::Result<()> {
    let Some(why) = implausible_date_reason(now, certificate_not_before) else { return Ok(()) };
    let mut stderr = std::io::stderr().lock();
    writeln!(stderr, "{}", text!("server-clock-of-server-says", date = format_date(now), why))?;
    writeln!(stderr, "{}", Phrase("server-cluster-takes-time-from-clock").local())?;
    if !std::io::stdin().is_terminal() {
        return Ok(());
    }
    write!(stderr, "{} ", Phrase("server-date-right-y-n"))?;
    stderr.flush()?;
    let mut answer = String::new();
    std::io::stdin().lock().read_line(&mut answer)?;
    let is_right = matches!(answer.trim().to_lowercase().as_str(), "y" | "yes" | "s" | "sim");
    ensure!(is_right, Phrase("server-nothing-created"));
    Ok(())
}

fn format_date(seconds: i64) -> String {
    format_rfc3339(seconds.saturating_mul(1_000)).unwrap_or_else(|| seconds.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: i64 = 86_400;

    #[test]
    fn date_before_the_build_or_far_from_certificate_issue_is_implausible() {
        let issued = EARLIEST_PLAUSIBLE_DATE + 30 * DAY;
        for (now, part) in [
            (946_684_800, "newer"),
            (issued - 1, "valid only from 2026-12-31T00:00:00Z"),
            (issued + 30 * DAY, "issued at 2026-12-31T00:00:00Z"),
        ] {
            let why = implausible_date_reason(now, issued).unwrap_or_default();
            assert!(why.contains(part), "{now}: {why}");
        }
        for now in [issued, issued + 3 * DAY] {
            assert_eq!(implausible_date_reason(now, issued), None);
        }
    }
}
