//! Keeps a restore to an earlier time from reopening the gateway. This is not a command, because no node runs yet.

use super::rows::{self, GatewayConfig, GatewayUse};
use crate::base::view::{Changes, View};
use crate::model::level::{LEVEL_8, level};
use crate::model::row::{KeyRange, ViewResult, decode, delete, for_each_row, prefix, put};

/// Returns the changes after which a gateway that was closed since stays closed, and a revoked browser stays revoked. The newest
/// uses replace the restored ones, because the report of a theft says who came through the gateway.
///
/// # Errors
/// The rows cannot be read.
pub fn carry_over_gateway_rows(restored: &dyn View, newest: &dyn View) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    if let Some(config) = rows::gateway_config(restored)?
        && rows::gateway_config(newest)?.is_none_or(|config| !config.is_open)
    {
        put(&mut changes, rows::gateway_config_row_key(), &GatewayConfig { is_open: false, ..config });
    }
    for kind in [prefix::BROWSER, prefix::GATEWAY_USE] {
        for_each_row(restored, KeyRange::of_kind(kind), &mut |key, _| {
            if newest.get(key)?.is_none() {
                delete(&mut changes, key.to_vec());
            }
            Ok(())
        })?;
    }
    let has_level_8 = level(restored)? >= LEVEL_8;
    for_each_row(newest, KeyRange::of_kind(prefix::GATEWAY_USE), &mut |key, value| {
        let mut row: GatewayUse = decode(key, value)?;
        row.browser.people.take_if(|_| !has_level_8);
        put(&mut changes, key.to_vec(), &row);
        Ok(())
    })?;
    Ok(changes)
}
