//! Detects that the network continued without this node after a quorum recovery. The node learns of a newer incarnation
//! from peers that refuse it or that call it. The application then marks the directory and ends the process
//! (docs/decisions/members-and-recovery.md).
//!
//! ```text
//! start ─► Hello to every known member, 1 s at most ─► one refuses for a newer incarnation: no Raft, no services
//! later ─► Hello of every second; every call that comes in
//! ```
//! The first check runs before Raft starts, because two old members could otherwise elect each other before they ask
//! the third. Old members that cannot reach the recovered network do not learn of it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tonic::Status;
use tonic::metadata::MetadataValue;

use super::convert::Affiliation;
use super::hello::{self, HelloPayload};
use super::recognition::{Greeting, Recognition};
use super::suspension::Suspension;
use crate::transport::PeerChannels;

/// Metadata of a refusal: the incarnation of the node that refuses.
const KEY: &str = "plantao-incarnation";
/// How long a start waits for members that are slow or gone. Those that start at the same moment do not answer yet.
const ASK_TIME_MAX: Duration = Duration::from_secs(1);
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(50);

/// The newest incarnation that was heard of. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Incarnations(Arc<watch::Sender<u32>>);

impl Incarnations {
    /// Nothing was heard yet.
    pub fn new() -> Self {
        Self(Arc::new(watch::Sender::new(0)))
    }

    /// A node of our network, by its certificate and its header, is at this incarnation.
    pub fn note(&self, incarnation: u32) {
        self.0.send_if_modified(|known| {
            let news = incarnation > *known;
            *known = incarnation.max(*known);
            news
        });
    }

    /// A peer did not serve a call of ours: perhaps because it is at a newer incarnation.
    pub fn learn(&self, refusal: &Status) {
        if let Some(incarnation) = incarnation_in(refusal) {
            self.note(incarnation);
        }
    }

    /// The newest; 0 before anything was heard.
    pub fn watch(&self) -> watch::Receiver<u32> {
        self.0.subscribe()
    }
}

impl Default for Incarnations {
    fn default() -> Self {
        Self::new()
    }
}

/// Says in a refusal at which incarnation the refusing node is.
pub fn tell(refusal: &mut Status, incarnation: u32) {
    refusal.metadata_mut().insert(KEY, MetadataValue::from(incarnation));
}

fn incarnation_in(refusal: &Status) -> Option<u32> {
    refusal.metadata().get(KEY)?.to_str().ok()?.parse().ok()
}

/// Asks these nodes at these addresses before Raft begins; the newest incarnation that one of them told, if it is newer than
/// ours. What they hold against this node goes into `recognition`. Takes one second at most, and less once all have answered or
/// cannot be reached.
pub async fn ask(
    members: &[(u64, String)],
    us: Affiliation,
    newest_level: u32,
    recognition: &Recognition,
    channels: &PeerChannels,
) -> Option<u32> {
    let deadline = Instant::now() + ASK_TIME_MAX;
    loop {
        let left = deadline.saturating_duration_since(Instant::now());
        let mut greetings: BTreeMap<u64, Greeting> =
            members.iter().map(|(id, _)| (*id, recognition.greet(*id, false))).collect();
        let tell = |id| {
            greetings.get(&id).map_or_else(HelloPayload::default, |greeting| HelloPayload::of(greeting, Vec::new()))
        };
        let answers = hello::ask_all(members.to_vec(), us, newest_level, tell, channels, left).await;
        let mut newest = None;
        for (by, answer) in answers {
            match (answer, greetings.remove(&by)) {
                (Ok(mut answer), Some(greeting)) => recognition.answered(greeting, &mut answer, false).await,
                (Err(refusal), _) => {
                    newest = newest.max(incarnation_in(&refusal).filter(|told| *told > us.incarnation))
                }
                (Ok(_), None) => {}
            }
        }
        // Who has not noticed yet that the last start of this node ended takes this one for another machine.
        let disputed = matches!(recognition.suspension(), Some(Suspension::Twice { .. }));
        if newest.is_some() || !disputed || Instant::now() + ASK_AGAIN_AFTER >= deadline {
            return newest;
        }
        sleep(ASK_AGAIN_AFTER).await;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_tells_its_incarnation_and_the_newest_stays() {
        let heard = Incarnations::new();
        let mut refusal = Status::failed_precondition("older");
        heard.learn(&refusal);
        assert_eq!(*heard.watch().borrow(), 0);
        tell(&mut refusal, 3);
        heard.learn(&refusal);
        heard.note(2);
        assert_eq!(*heard.watch().borrow(), 3);
        refusal.metadata_mut().insert(KEY, MetadataValue::from_static("-4"));
        assert_eq!(incarnation_in(&refusal), None);
    }
}
