//! Settings of the node as a whole: who and where it is, where it listens, how much it takes at once.

use super::address;
use super::forms::{Form, address, bytes, explained_text, number, path, slug, text};
use super::settings;
use std::net::SocketAddr;
use std::path::PathBuf;

settings! {
    /// Who this node is, and where.
    pub struct NodeSettings in "node" {
        /// Directory of all files of this node; absolute.
        data_dir: PathBuf = "data_dir", given("\"/var/lib/plantao\""), path();
        /// Name in the cluster: lowercase letters, digits, hyphens, 1 to 32.
        name: String = "name", given("\"centro\""), slug();
        /// Where it stands; nodes of one site do not count as two places.
        site: String = "site", given("\"sp-centro\""), slug();
        /// ISO 3166-1 alpha-2 code of the country.
        country: String = "country", default("\"BR\""), country();
        /// What its copies rest on.
        medium: String = "medium", given("\"ssd\""), slug();
        /// host:port under which other nodes reach it.
        peer_address: String = "peer_address", given("\"centro.example:7402\""), peer_address();
        /// Further host:port, separated by commas, at which this node looks for members that are silent.
        search_addresses: Vec<String> = "search_addresses", default("\"\""), search_addresses();
    }
}

settings! {
    /// Where this node listens.
    pub struct ListenSettings in "listen" {
        /// For programs and people of the units.
        public: SocketAddr = "public", default("\"127.0.0.1:7400\""), address();
        /// For operators.
        admin: SocketAddr = "admin", default("\"127.0.0.1:7401\""), address();
        /// For nodes.
        peer: SocketAddr = "peer", default("\"0.0.0.0:7402\""), address();
        /// Prometheus metrics, plain HTTP; absent: none.
        metrics: Option<SocketAddr> = "metrics", optional("\"127.0.0.1:7403\""), address();
    }
}

settings! {
    /// How much this node takes.
    pub struct LimitSettings in "limits" {
        /// Requests under way at once; more are asked to come back.
        requests_max: usize = "requests", default("1024"), number(16..=65_536);
        /// Journal of reads that wait for the log; full: records are not read.
        journal_bytes_max: u64 = "journal", default("\"256 MiB\""), bytes(1 << 20..=1 << 40);
    }
}

fn country() -> Form<String> {
    text("two capital letters, as \"BR\"", |text| {
        (text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_uppercase())).then(|| text.to_owned())
    })
}

/// Without a port a text is no address at all. Whatever else is wrong with it is a doubt: see `Config::doubts`.
fn peer_address() -> Form<String> {
    explained_text("host:port, as \"centro.example:7402\"", |text| {
        let is_host_port = text.rsplit_once(':').is_some_and(|(host, port)| {
            !host.is_empty() && host.len() <= 255 && port.parse::<u16>().is_ok_and(|port| port > 0)
        });
        if is_host_port {
            return Ok(text.to_owned());
        }
        Err(address::check(text).err().iter().map(ToString::to_string).collect())
    })
}

fn search_addresses() -> Form<Vec<String>> {
    explained_text("host:port, separated by commas, as \"centro.example:7402\"", |text| {
        let listed = text.split(',').map(str::trim).filter(|one| !one.is_empty());
        let checked = listed.map(|one| address::check(one).map(|()| one.to_owned()));
        checked.collect::<Result<_, _>>().map_err(|fault| vec![fault.to_string()])
    })
}
