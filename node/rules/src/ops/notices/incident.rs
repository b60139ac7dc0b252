//! Decides when a problem is worth an e-mail. A flapping link causes only three: it failed, it is back, it is unstable.

use crate::base::time::ClusterTime;
use minicbor::{Decode, Encode};

/// A problem that returns within this time is a relapse, and a relapse ends only after this long without the problem.
const RELAPSE_MS: i64 = 3_600_000;

/// The latest occurrence of one kind of problem, its *topic*.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoticeIncident {
    /// Identifies the kind of problem, such as `silent-2`.
    #[n(0)]
    pub topic: String,
    /// Describes the problem, for the e-mail that announces its end.
    #[n(1)]
    pub title: String,
    /// When the problem began.
    #[n(2)]
    pub since: ClusterTime,
    /// When the problem was last seen. `None` while the incident is open.
    #[n(3)]
    pub ended: Option<ClusterTime>,
    /// The incident began soon after the previous one ended.
    #[n(4)]
    pub is_relapse: bool,
}

/// The observed state of a topic.
#[derive(Clone, Copy, Debug)]
pub enum NoticeTopicHealth<'a> {
    Failing { title: &'a str, since: ClusterTime },
    Healthy { since: ClusterTime },
}

impl NoticeIncident {
    /// Returns the incident row that replaces `last`, if a notice is due. A failure and a recovery both count once they have lasted `delay_ms`.
    #[must_use]
    pub fn next_incident(
        topic: &str,
        last: Option<&Self>,
        state: NoticeTopicHealth<'_>,
        now: ClusterTime,
        delay_ms: i64,
    ) -> Option<Self> {
        let age_ms = |since: ClusterTime| now.millis().saturating_sub(since.millis());
        match (state, last.filter(|last| last.ended.is_none())) {
            (NoticeTopicHealth::Failing { title, since }, None) if age_ms(since) >= delay_ms => {
                let is_relapse = last.and_then(|last| last.ended).is_some_and(|ended| age_ms(ended) < RELAPSE_MS);
                Some(Self { topic: topic.to_owned(), title: title.to_owned(), since, ended: None, is_relapse })
            }
            (NoticeTopicHealth::Healthy { since }, Some(open))
                if age_ms(since) >= if open.is_relapse { RELAPSE_MS } else { delay_ms } =>
            {
                Some(Self { ended: Some(since), ..open.clone() })
            }
            _ => None,
        }
    }
}
