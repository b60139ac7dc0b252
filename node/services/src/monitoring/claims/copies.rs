//! Judges the claim that something can be brought back: each disk, bucket, backed-up computer and regular import.

use super::state::State::{Fails, Unknown};
use super::state::{Judged, State, duration};
use crate::monitoring::backups::Backup;
use crate::monitoring::{computers, sources};
use plantao_domain::computers::{State as Backups, rows as computer_rows};
use plantao_domain::{ClusterTime, rows};
use plantao_node_data::requests::{Error, Requests};
use plantao_text::claims::{Claim, causes};

pub(super) fn judge(requests: &Requests) -> Result<Vec<Judged>, Error> {
    let (view, now) = (requests.view(), requests.consensus().time());
    let whole_at = |at: ClusterTime| State::from_evidence(Claim::Restorable, duration(now.millis() - at.millis()));
    let about = |name: &str, state| Judged::new(Claim::Restorable, 0, name, state);
    let copies = Backup::all(view, now)?;
    let mut judged = Vec::from_iter(copies.is_empty().then(|| about("", Fails(causes::NO_COPY.with([])))));
    for copy in &copies {
        let (name, left_ms) = (copy.called(&copies), copy.due_ms() - now.millis());
        judged.push(match copy.row.content.missing_chunks {
            _ if copy.row.failure.is_some() => about(&name, Fails(causes::COPY_FAILED.with([]))),
            _ if copy.is_overdue() => {
                Judged { lasting: duration(-left_ms), ..about(&name, Fails(causes::COPY_LATE.with([]))) }
            }
            0 => match copy.recent_trial_age_ms() {
                Some(age_ms) => Judged {
                    left: duration(left_ms),
                    read_age: copy.oldest_read_age_ms().map(duration),
                    ..about(&name, State::from_evidence(Claim::Restorable, duration(age_ms)))
                },
                None => {
                    Judged { lasting: duration(copy.age_ms()), ..about(&name, Unknown(causes::COPY_UNTRIED.with([]))) }
                }
            },
            count => {
                Judged { lasting: duration(copy.age_ms()), ..about(&name, Fails(causes::COPY_LACKS.with([&count]))) }
            }
        });
    }
    for (row, standing) in computers::standings(requests, computer_rows::computers(view)?)? {
        let state = match standing.last_protected {
            _ if standing.state == Backups::Removed => continue,
            None => Fails(causes::COPY_UNPROTECTED.with([])),
            Some(_) if row.failed_at.is_some() => Fails(causes::COPY_FAILED.with([])),
            Some(_) if standing.is_late => Fails(causes::COPY_LATE.with([])),
            Some(at) => whole_at(at),
        };
        judged.push(about(&row.name, state));
    }
    let left_out = sources::left_out(requests)?;
    for (name, row) in rows::regular_sources(view)? {
        let state = match left_out.iter().find(|left| left.source == name) {
            _ if row.is_late(now) => Fails(causes::COPY_LATE.with([])),
            Some(left) => Fails(causes::COPY_LACKS.with([&(left.problems + u64::from(left.stopped_tables))])),
            None => whole_at(row.last),
        };
        judged.push(about(&name, state));
    }
    Ok(judged)
}
