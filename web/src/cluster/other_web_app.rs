//! Finds another unit's web app that staff can use when this one fails.
//!
//! Behind NAT, a unit's peer address often leads to no web app. This server is on the same LAN as the staff, so it offers only an
//! address to which it has connected itself. It also checks whether it counts as inside the clinic there.

use crate::cluster::view::{ClusterView, OtherWebApp};
use crate::server::options::Options;
use plantao_net::config::NodePorts;
use plantao_net::transport::http;
use plantao_proto::public::v1::GetConditionRequest;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

const ANSWER_TIME_MAX: Duration = Duration::from_secs(2);
const SEARCH_EVERY: Duration = Duration::from_secs(5);
const CHECK_EVERY: Duration = Duration::from_secs(60);

/// Keeps [`ClusterView::other_web_app`] up to date, and never returns. An address that stops answering stays until another is found.
pub(crate) async fn track_other_web_app(cluster_view: watch::Sender<ClusterView>, options: &Options) {
    if options.other_page.is_some() {
        return std::future::pending().await;
    }
    loop {
        let seen = cluster_view.borrow().clone();
        let Some(web_app) = find_other_web_app(&seen, options).await else {
            sleep(SEARCH_EVERY).await;
            continue;
        };
        cluster_view.send_modify(|cluster_view| cluster_view.other_web_app = Some(web_app));
        sleep(CHECK_EVERY).await;
    }
}

/// Returns a web app at which everybody can sign in, or else the first that answers.
async fn find_other_web_app(cluster_view: &ClusterView, options: &Options) -> Option<OtherWebApp> {
    let mut first = None;
    for unit in &cluster_view.other_units {
        let announced = announced_address(cluster_view, unit).await;
        match reachable_web_app(unit, announced, options).await {
            Some(page) if !page.needs_code => return Some(page),
            page => first = first.or(page),
        }
    }
    first
}

/// The HTTPS address that the unit's own staff use.
async fn announced_address(cluster_view: &ClusterView, unit: &NodePorts) -> Option<String> {
    let node = cluster_view.client().with_only_endpoint(&unit.public())?;
    let answer = timeout(ANSWER_TIME_MAX, node.get_condition(GetConditionRequest::default())).await.ok()?.ok()?;
    Some(answer.page_address).filter(|address| !address.is_empty())
}

async fn reachable_web_app(unit: &NodePorts, announced: Option<String>, options: &Options) -> Option<OtherWebApp> {
    // Skip this server's own address, because two units often use the same private address.
    let answers = async |address: &str| {
        !options.is_own_address(address)
            && matches!(timeout(ANSWER_TIME_MAX, TcpStream::connect(address)).await, Ok(Ok(_)))
    };
    let page = |scheme: &str, address: &str, needs_code| {
        Some(OtherWebApp { address: format!("{scheme}://{address}"), needs_code })
    };
    let elsewhere = announced.filter(|address| *address != unit.https());
    if let Some(address) = elsewhere.as_deref()
        && answers(address).await
    {
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        let status = NodePorts { host: host.trim_matches(['[', ']']).to_owned(), first: unit.first }.http();
        return page("https", address, !treats_us_as_inside_clinic(&status).await);
    }
    // Prefer the plain HTTP status page if it is on the same host, because it needs no trusted certificate.
    if !options.is_own_address(&unit.http()) && treats_us_as_inside_clinic(&unit.http()).await {
        return page("http", &unit.http(), false);
    }
    if answers(&unit.https()).await { page("https", &unit.https(), true) } else { None }
}

/// Probes another unit's status page, which opens only inside the clinic. This server and its staff take the same route there.
async fn treats_us_as_inside_clinic(status_page: &str) -> bool {
    http::get_directly(&format!("http://{status_page}/icon.svg"), ANSWER_TIME_MAX)
        .await
        .is_ok_and(|it| it.status() == 200)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use clap::Parser as _;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::{TcpListener, TcpSocket};

    /// Reserves a port, which refuses connections until the test listens on it.
    fn reserve_port() -> (TcpSocket, std::net::SocketAddr) {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = socket.local_addr().unwrap();
        (socket, address)
    }

    async fn serve_status(listener: TcpListener, status: watch::Receiver<u16>) {
        while let Ok((mut stream, _)) = listener.accept().await {
            let line = format!("HTTP/1.1 {} x\r\n\r\n", *status.borrow());
            let _ = (stream.read(&mut [0; 200]).await, stream.write_all(line.as_bytes()).await);
        }
    }

    #[tokio::test]
    async fn other_web_app_is_offered_only_if_reachable_and_says_if_code_is_needed() {
        let [(status, status_at), (named, named_at), (own, own_at)] = [(); 3].map(|()| reserve_port());
        let options = Options::parse_from(["plantao-web", "--host=127.0.0.1", &format!("--https={own_at}")]);
        let unit = NodePorts { host: "127.0.0.1".to_owned(), first: status_at.port() - 80 };
        let offered = async |announced: std::net::SocketAddr| {
            let page = reachable_web_app(&unit, Some(announced.to_string()), &options).await;
            page.map(|page| (page.address, page.needs_code))
        };
        let _own = own.listen(8).unwrap();
        assert_eq!((offered(named_at).await, offered(own_at).await), (None, None));
        let code = watch::Sender::new(200);
        tokio::spawn(serve_status(status.listen(8).unwrap(), code.subscribe()));
        assert_eq!(offered(named_at).await, Some((format!("http://{status_at}"), false)));
        let _named = named.listen(8).unwrap();
        assert_eq!(offered(named_at).await, Some((format!("https://{named_at}"), false)));
        code.send_replace(403);
        assert_eq!(offered(named_at).await, Some((format!("https://{named_at}"), true)));
    }
}
