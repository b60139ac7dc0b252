//! Gets a computer's passwords from the cluster. A confirmation is valid once, so every step that can fail comes before it.
//!
//! ```text
//! find the web app ─► ask ─► a manager confirms (not in a trial) ─► renew an expired account ─► collect
//! ```

use super::script::{self, RepositoryAccess};
use super::{Runner, find_by_name};
use crate::failure::{Failure, Result};
use plantao_messages::say;
use plantao_proto::public::v1::{self, Computer, RepositoryServer};
use plantao_text::text;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A web app repeats its offer every 15 seconds, and every 3 seconds until its node has accepted it.
const WEB_APP_WAIT_MAX: Duration = Duration::from_secs(18);

/// The unit whose web app is wanted.
#[derive(Clone, Copy)]
pub(super) struct UnitIdAndSlug<'a> {
    pub(super) id: &'a [u8],
    pub(super) slug: &'a str,
}

impl<'a> UnitIdAndSlug<'a> {
    pub(super) fn from_computer(computer: &'a Computer) -> Self {
        Self { id: &computer.unit_id, slug: &computer.unit }
    }
}

impl Runner<'_> {
    /// Finds the web app of the node `via`, or else the unit's web app.
    pub(super) async fn find_web_app(&self, unit: UnitIdAndSlug<'_>, via: Option<&str>) -> Result<RepositoryServer> {
        let until = Instant::now() + WEB_APP_WAIT_MAX.min(self.session.timeout());
        let mut has_printed_hint = false;
        loop {
            let servers = self.cluster.list_computers().await?.servers;
            if let Some(server) = choose_web_app(&servers, unit, via) {
                return script::check_server_is_script_safe(server).map(|()| server.clone());
            }
            if Instant::now() >= until {
                return Err(Failure::NoWebApp { nodes: servers.into_iter().map(|server| server.node).collect() });
            }
            if !std::mem::replace(&mut has_printed_hint, true) {
                self.session.hint(text!("computer-awaits-page"));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Replaces the password of a computer's account.
    pub(super) async fn renew_password(&self, name: &str) -> Result<()> {
        let request = v1::RenewAccountRequest { header: None, name: name.into() };
        self.cluster.renew_account(&self.session.new_write_header()?, request).await?;
        self.session.hint(text!("computer-account-renewed", name));
        Ok(())
    }

    /// Requests a handover, or continues this operator's open handover, and waits at most `wait_ms` for a manager.
    pub(super) async fn obtain_secrets(
        &self,
        name: &str,
        server: RepositoryServer,
        wait_ms: u64,
    ) -> Result<RepositoryAccess> {
        let request = v1::AskHandoverRequest { header: None, name: name.into() };
        let number = self.cluster.ask_handover(&self.session.new_write_header()?, request).await?.version;
        let lang = self.session.out.lang;
        let until = Instant::now() + Duration::from_millis(wait_ms);
        let clock = self.session.out.progress_bar(0, "{spinner} {elapsed} {msg}");
        let mut has_printed_hint = false;
        let waiting = async {
            loop {
                let list = self.cluster.list_computers().await?;
                let computer = find_by_name(list.computers, name)?;
                let ours = computer.handover.as_ref().filter(|open| open.number == number);
                if ours.ok_or(Failure::HandoverEnded)?.confirmed || list.trial {
                    return Ok(computer);
                }
                if !std::mem::replace(&mut has_printed_hint, true) {
                    clock.suspend(|| self.session.hint(text!("computer-ask-manager", name, number)));
                }
                if Instant::now() >= until {
                    return Err(Failure::HandoverPending);
                }
                clock.set_message(say!(lang, "computer-awaits-manager"));
                sleep(POLL_INTERVAL).await;
            }
        };
        let confirmed = waiting.await;
        clock.finish_and_clear();
        // This comes after the wait, because the keys may have been rotated meanwhile.
        if confirmed?.account_expired {
            self.renew_password(name).await?;
        }
        let secrets = self.cluster.fetch_computer_secrets(name).await?;
        script::check_secrets_are_script_safe(&secrets)?;
        Ok(RepositoryAccess { computer: name.to_owned(), server, secrets, as_of_ms: None })
    }
}

fn choose_web_app<'a>(
    servers: &'a [RepositoryServer],
    unit: UnitIdAndSlug<'_>,
    via: Option<&str>,
) -> Option<&'a RepositoryServer> {
    let named = |name: &str| servers.iter().find(|server| server.node == name);
    match via {
        Some(node) => named(node),
        None => servers.iter().find(|server| server.unit_id == unit.id).or_else(|| named(unit.slug)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn web_app_of_another_unit_is_used_only_when_named() {
        let server = |(node, unit): (&str, &[u8])| RepositoryServer {
            node: node.into(),
            unit_id: unit.to_vec().into(),
            ..RepositoryServer::default()
        };
        let servers = [("centro", &[][..]), ("jardins", &[]), ("servidor", &[1])].map(server);
        let chosen = |id, slug, via| {
            choose_web_app(&servers, UnitIdAndSlug { id, slug }, via).map(|server| server.node.as_str())
        };
        assert_eq!(chosen(&[1], "centro", None), Some("servidor"));
        assert_eq!(chosen(&[2], "jardins", None), Some("jardins"));
        assert_eq!(chosen(&[3], "moema", None), None);
        assert_eq!(chosen(&[3], "moema", Some("centro")), Some("centro"));
        assert_eq!(chosen(&[1], "centro", Some("cofre")), None);
    }
}
