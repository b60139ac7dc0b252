//! What status, e-mail and reports say about the backups of the clinic's other computers.

mod time_left;

pub(crate) use time_left::time_left_ms;

use crate::privacy::exposure_ended_at;
use crate::warnings::EXPLAINED;
use plantao_domain::archive::restored_at;
use plantao_domain::computers::{ComputerRow, Standing, State, rows};
use plantao_domain::images::Holders;
use plantao_domain::todo::done_at;
use plantao_domain::{View, ViewFault};
use plantao_node_data::requests::Requests;
use plantao_text::todo::renewal_id;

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

/// Calls `warn` with code, message and remedy. Only the leader warns, so that each warning appears once.
pub(crate) fn warnings(requests: &Requests, warn: &mut dyn FnMut(u32, String, &str)) {
    if !requests.consensus().leads() {
        return;
    }
    // Rows that cannot be read stop the node.
    let all = rows::computers(&**requests.state()).and_then(|rows| standings(requests, rows)).unwrap_or_default();
    for (row, standing) in all.iter().filter(|(_, standing)| standing.state != State::Removed) {
        let name = &row.name;
        // restic's pruning may delete packs that no index names before it replaces the index.
        let is_pruning = row.damage.is_none() && row.may_prune(requests.consensus().time());
        // The first cause explains the others.
        let mut is_explained = false;
        let mut remedy = |own| if std::mem::replace(&mut is_explained, true) { EXPLAINED } else { own };
        if standing.state == State::NeedsRepair && !is_pruning {
            warn(
                2361,
                format!("files of the backups of {name} were lost, so none of them is protected"),
                remedy("run plantao computer repair with the computer's name, and follow its steps"),
            );
        }
        let stopped = format!("{name} cannot make backups since the key rotation");
        if standing.is_expired {
            warn(
                2362,
                stopped,
                remedy("run plantao computer renew with the computer's name, and install the new script on it"),
            );
        } else if standing.last_protected < exposure_ended_at(&**requests.state()).unwrap_or_default() {
            // The account is renewed, and nothing shows yet that the computer has its new script.
            warn(2362, stopped, EXPLAINED);
        }
        if row.failed_at.is_some() {
            warn(
                2363,
                format!("the last backup of {name} failed"),
                remedy("read the log of the script on that computer"),
            );
        }
        if standing.is_late {
            warn(
                2360,
                format!("the protected backup of {name} is late"),
                remedy("plantao computer list shows whether the backup is missing or waits for a link"),
            );
        }
        if row.used_bytes > row.quota_bytes / 10 * 9 {
            warn(
                2364,
                format!("the backups of {name} have used nine tenths of their quota"),
                "raise it with plantao computer set --quota, or prune; deleted files count for 30 days",
            );
        }
    }
}
