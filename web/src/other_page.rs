//! Finds the page of another unit to which staff can turn when this one fails.
//!
//! Behind NAT, the address at which nodes call a unit often leads to no page. This computer shares its network with the
//! staff, so the page offers only an address to which it has connected itself.

use crate::options::Options;
use crate::sight::Sight;
use plantao_client::config::Ports;
use plantao_proto::public::v1::GetConditionRequest;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

const ANSWER_TIME_MAX: Duration = Duration::from_secs(2);
const SEARCH_EVERY: Duration = Duration::from_secs(5);
const CHECK_EVERY: Duration = Duration::from_secs(60);

/// Keeps [`Sight::other_page`] up to date, and never returns. A page that stops answering stays until there is another.
pub(crate) async fn follow(sight: watch::Sender<Sight>, options: &Options) {
    if options.other_page.is_some() {
        return std::future::pending().await;
    }
    loop {
        let seen = sight.borrow().clone();
        let Some(found) = find(&seen, options).await else {
            sleep(SEARCH_EVERY).await;
            continue;
        };
        sight.send_modify(|sight| sight.other_page = Some(found));
        sleep(CHECK_EVERY).await;
    }
}

async fn find(sight: &Sight, options: &Options) -> Option<String> {
    for unit in &sight.other_units {
        let announced = announced_address(sight, unit).await;
        if let Some(link) = reachable_page(unit, announced, options).await {
            return Some(link);
        }
    }
    None
}

/// The HTTPS address that the unit's own staff use.
async fn announced_address(sight: &Sight, unit: &Ports) -> Option<String> {
    let node = sight.cluster().only(&unit.public())?;
    let answer = timeout(ANSWER_TIME_MAX, node.get_condition(GetConditionRequest::default())).await.ok()?.ok()?;
    Some(answer.page_address).filter(|address| !address.is_empty())
}

async fn reachable_page(unit: &Ports, announced: Option<String>, options: &Options) -> Option<String> {
    // The status page is the better one where both are on one host, because it needs no trusted certificate.
    let elsewhere = announced.filter(|address| *address != unit.https()).map(|address| ("https", address));
    for (scheme, address) in elsewhere.into_iter().chain([("http", unit.http())]) {
        // Two units often use the same private address.
        if !options.is_own(&address)
            && matches!(timeout(ANSWER_TIME_MAX, TcpStream::connect(&address)).await, Ok(Ok(_)))
        {
            return Some(format!("{scheme}://{address}"));
        }
    }
    None
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use clap::Parser as _;
    use tokio::net::TcpSocket;

    /// A port of this test that refuses connections until it listens.
    fn reserve() -> (TcpSocket, std::net::SocketAddr) {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = socket.local_addr().unwrap();
        (socket, address)
    }

    #[tokio::test]
    async fn only_a_page_that_answers_and_is_not_this_one_is_offered() {
        let [(status, status_at), (named, named_at), (own, own_at)] = [(); 3].map(|()| reserve());
        let options = Options::parse_from(["plantao-web", "--host=127.0.0.1", &format!("--https={own_at}")]);
        let unit = Ports { host: "127.0.0.1".to_owned(), first: status_at.port() - 80 };
        let offered =
            async |announced: std::net::SocketAddr| reachable_page(&unit, Some(announced.to_string()), &options).await;
        let _own = own.listen(8).unwrap();
        assert_eq!((offered(named_at).await, offered(own_at).await), (None, None));
        let _status = status.listen(8).unwrap();
        assert_eq!(offered(named_at).await, Some(format!("http://{status_at}")));
        let _named = named.listen(8).unwrap();
        assert_eq!(offered(named_at).await, Some(format!("https://{named_at}")));
    }
}
