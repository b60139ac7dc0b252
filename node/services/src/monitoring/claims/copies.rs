//! Judges the claim that something can be restored: each disk, bucket, backed-up computer and regular import.

use super::state::State::{Fails, Unknown};
use super::state::{Judged, State, duration};
use crate::monitoring::backups::{self, Backup};
use crate::monitoring::{computers, sources};
use plantao_domain::computers::{State as Backups, rows as computer_rows};
use plantao_domain::{ClusterTime, rows};
use plantao_node_data::requests::{Error, Requests};
use plantao_text::claims::Claim;

pub(super) fn judge(requests: &Requests) -> Result<Vec<Judged>, Error> {
    let (view, now) = (requests.view(), requests.consensus().time());
    let whole_at = |at: ClusterTime| State::from_evidence(Claim::Restorable, duration(now.millis() - at.millis()));
    let about = |name: &str, state| Judged::new(Claim::Restorable, 0, name, state);
    let copies = Backup::all(view, now)?;
    let mut judged = Vec::from_iter(copies.is_empty().then(|| about("", Fails(backups::NO_COPY.with([])))));
    for copy in &copies {
        let (name, left_ms) = (copy.called(&copies), copy.due_ms() - now.millis());
        let since_backup = |state| Judged { lasting: duration(copy.age_ms()), ..about(&name, state) };
        judged.push(match (copy.faults(&name).into_iter().next(), copy.recent_trial_age_ms()) {
            (Some(fault), _) if copy.row.failure.is_some() => about(&name, Fails(fault)),
            (Some(fault), _) if copy.is_overdue() => {
                Judged { lasting: duration(-left_ms), ..about(&name, Fails(fault)) }
            }
            (Some(fault), _) => since_backup(Fails(fault)),
            (None, None) => since_backup(Unknown(copy.untried(&name))),
            (None, Some(age_ms)) => Judged {
                left: duration(left_ms),
                read_age: copy.oldest_read_age_ms().map(duration),
                ..about(&name, State::from_evidence(Claim::Restorable, duration(age_ms)))
            },
        });
    }
    for (row, standing) in computers::standings(requests, computer_rows::computers(view)?)? {
        if standing.state != Backups::Removed {
            let state = match (computers::faults(requests, &row, standing)?.into_iter().next(), standing.last_protected)
            {
                (Some(fault), _) => Fails(fault),
                (None, Some(at)) => whole_at(at),
                (None, None) => Fails(computers::NEVER_PROTECTED.with([&row.name])),
            };
            judged.push(about(&row.name, state));
        }
    }
    let faults = sources::faults(requests)?;
    for (name, row) in rows::regular_sources(view)? {
        let fault = faults.iter().find(|fault| fault.subject == name).cloned();
        judged.push(about(&name, fault.map_or_else(|| whole_at(row.last), Fails)));
    }
    Ok(judged)
}
