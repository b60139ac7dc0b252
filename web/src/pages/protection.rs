//! *Proteção*: the lines of the monthly report, with the problems first.

use crate::call::Answer;
use crate::visit::Visit;
use askama::Template;
use plantao_client::retry::RetryPolicy;
use plantao_proto::public::v1;
use std::time::Duration;

/// The node asks every other node for its copies, and one may be silent.
const PROOF_TIME_MAX: Duration = Duration::from_secs(40);

#[derive(Template)]
#[template(path = "protection.html")]
struct Protection<'a> {
    lines: &'a [v1::ProtectionLine],
    problems: usize,
}

pub(super) async fn show(visit: Visit) -> Answer {
    let policy =
        RetryPolicy { attempt_timeout: PROOF_TIME_MAX, read_deadline: PROOF_TIME_MAX, ..RetryPolicy::default() };
    let mut lines = visit.cluster.with_policy(policy).get_protection(v1::GetProtectionRequest {}).await?.lines;
    lines.sort_by_key(|line| line.advice.is_empty());
    visit.page(
        "Proteção",
        &Protection { problems: lines.partition_point(|line| !line.advice.is_empty()), lines: &lines },
    )
}
