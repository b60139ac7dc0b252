//! What status, e-mail and reports say about the backups of the clinic's other computers.

mod time_left;

pub(crate) use time_left::time_left_ms;

use crate::monitoring::warnings::Raised;
use crate::privacy::exposure_ended_at;
use plantao_domain::archive::restored_at;
use plantao_domain::computers::{ComputerRow, Standing, State, rows};
use plantao_domain::images::Holders;
use plantao_domain::todo::done_at;
use plantao_domain::{View, ViewFault};
use plantao_node_data::requests::Requests;
use plantao_text::todo::renewal_id;
use plantao_text::warnings as table;

/// A second writer that stays silent for this long, or for two periods of its backups, was turned off.
const SECOND_WRITER_MS: u64 = 2 * 86_400_000;

/// Judges each of these computers as of now.
pub(crate) fn standings(
    requests: &Requests,
    rows: Vec<ComputerRow>,
) -> Result<Vec<(ComputerRow, Standing)>, ViewFault> {
    // This is asked every second, and many networks have none.
    if rows.is_empty() {
        return Ok(Vec::new());
    }
    let (view, now) = (&**requests.state(), requests.consensus().time());
    let holders = Holders::read(view)?;
    rows.into_iter().map(|row| Standing::of(view, &holders, &row, now).map(|standing| (row, standing))).collect()
}

/// Whether a renewal, a key rotation or a restore has ended its script. Only a new backup shows that it has another one.
pub(crate) fn needs_script(view: &dyn View, row: &ComputerRow, standing: Standing) -> Result<bool, ViewFault> {
    let ended = exposure_ended_at(view)?.max(restored_at(view)?).max(done_at(view, &renewal_id(&row.name))?);
    Ok(standing.state != State::Removed && standing.last_backup.is_some() && standing.last_backup < ended)
}

/// Only the leader warns, so that each warning appears once.
pub(crate) fn warnings(requests: &Requests, raised: &mut Raised) {
    if !requests.consensus().leads() {
        return;
    }
    // Rows that cannot be read stop the node.
    let all = rows::computers(&**requests.state()).and_then(|rows| standings(requests, rows)).unwrap_or_default();
    for (row, standing) in all.iter().filter(|(_, standing)| standing.state != State::Removed) {
        let name = &row.name;
        // restic's pruning may delete packs that no index names before it replaces the index.
        let is_pruning = row.damage.is_none() && row.may_prune(requests.consensus().time());
        raised.add_chain([
            (standing.state == State::NeedsRepair && !is_pruning).then(|| table::COMPUTER_DAMAGED.with([name])),
            standing.is_expired.then(|| table::COMPUTER_EXPIRED.with([name])),
            row.failed_at.map(|_| table::COMPUTER_FAILED.with([name])),
            standing.is_late.then(|| table::COMPUTER_LATE.with([name])),
        ]);
        // The account is renewed, and nothing shows yet that the computer has its new script.
        if !standing.is_expired && standing.last_protected < exposure_ended_at(&**requests.state()).unwrap_or_default()
        {
            raised.add_explained(table::COMPUTER_EXPIRED.with([name]));
        }
        let age_ms = row.second_writer_at.map(|at| at.millis().abs_diff(requests.consensus().time().millis()));
        if age_ms.is_some_and(|age_ms| age_ms < SECOND_WRITER_MS.max(2 * row.every_ms)) {
            raised.add(table::COMPUTER_TWICE.with([name]));
        }
        if row.used_bytes > row.quota_bytes / 10 * 9 {
            raised.add(table::QUOTA_NEARLY_USED.with([name]));
        }
    }
}
