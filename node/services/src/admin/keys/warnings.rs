//! The warnings in `status` about keys and erasures. Each node warns about its own purge, and the leader about the rest.

use crate::privacy::{exposed_people, is_list_unchecked};
use plantao_domain::upgrade::{self, LEVEL_HISTORIES};
use plantao_domain::{ViewFault, purge, rows};
use plantao_node_data::requests::Requests;

/// A purge takes minutes, and is promised within a day.
const PURGE_OVERDUE_MS: i64 = 6 * 3_600_000;

/// Calls `warn` with code, message and remedy.
pub(in crate::admin) fn warnings(requests: &Requests, warn: &mut dyn FnMut(u32, String, &str)) {
    // Rows that cannot be read stop the node.
    drop(try_warnings(requests, warn));
}

fn try_warnings(requests: &Requests, warn: &mut dyn FnMut(u32, String, &str)) -> Result<(), ViewFault> {
    let (view, now) = (&**requests.state(), requests.consensus().time());
    let wanted = purge::wanted(view)?;
    // A new computer has had no time yet.
    let joined_at = rows::node(view, requests.node())?.map_or(now, |row| row.joined_at);
    let is_overdue = now.millis().saturating_sub(wanted.keys_changed_at.max(joined_at).millis()) > PURGE_OVERDUE_MS;
    if is_overdue && purge::purged(view, requests.node())?.number < wanted.wanted {
        warn(
            2354,
            "the files of this node may still hold keys that were destroyed".to_owned(),
            "look for \"the purge is repeated\" in this node's log, and check its free space and its archive",
        );
    }
    if !requests.consensus().leads() || upgrade::level(view)? < LEVEL_HISTORIES {
        return Ok(());
    }
    if rows::rotation(view)?.is_some_and(|row| row.is_under_way()) {
        warn(2350, "a key rotation is under way".to_owned(), "plantao keys status shows its next step");
    }
    if rows::is_paper_check_due(view, now)? {
        warn(
            2351,
            "nobody has typed the paper passphrase for a year".to_owned(),
            "fetch the paper and run plantao keys check-paper",
        );
    }
    if is_list_unchecked(view)? {
        warn(
            2352,
            "the network was restored, and may have patients again who were erased".to_owned(),
            "the data protection officer loads the newest erasure list on the page Privacidade, or confirms that none is newer",
        );
    }
    if !exposed_people(view)?.is_empty() {
        warn(
            2353,
            "some people have an authenticator from before the key rotation".to_owned(),
            "a manager sends them new invitations on the page Pessoas",
        );
    }
    Ok(())
}
