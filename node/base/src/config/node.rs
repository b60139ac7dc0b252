//! Settings of the node as a whole: its name and location, its listen addresses and its limits.

use super::address;
use super::parsers::{SettingParser, address, byte_size, number, path, slug, text, text_with_error_details};
use super::settings;
use plantao_text::{Phrase, Text};
use std::net::SocketAddr;
use std::path::PathBuf;

settings! {
    /// This node's name, location and data directory.
    pub struct NodeSettings in "node" {
        /// Absolute path of the directory that holds this node's data.
        data_dir: PathBuf = "data_dir", required("\"/var/lib/plantao\""), path();
        /// This node's name in the cluster: 1 to 32 lowercase letters, digits and hyphens.
        name: String = "name", required("\"centro\""), slug();
        /// Name of the server's physical location. Copies on nodes of the same site count as one location.
        site: String = "site", required("\"sp-centro\""), slug();
        /// Country where the server is, as an ISO 3166-1 alpha-2 code.
        country: String = "country", default("\"BR\""), country();
        /// Kind of storage that holds this node's data, such as ssd or hdd.
        medium: String = "medium", required("\"ssd\""), slug();
        /// The host:port at which other nodes connect to this node.
        peer_address: String = "peer_address", required("\"centro.example:7402\""), peer_address();
        /// Extra host:port addresses, separated by commas, that this node tries when a member does not answer.
        search_addresses: Vec<String> = "search_addresses", default("\"\""), search_addresses();
    }
}

settings! {
    /// Where this node listens.
    pub struct ListenSettings in "listen" {
        /// Listen address of the public API, which the web app and the units' programs use.
        public: SocketAddr = "public", default("\"127.0.0.1:7400\""), address();
        /// Listen address of the admin API, which operators use.
        admin: SocketAddr = "admin", default("\"127.0.0.1:7401\""), address();
        /// Listen address for connections from other nodes.
        peer: SocketAddr = "peer", default("\"0.0.0.0:7402\""), address();
        /// Listen address for Prometheus metrics, over plain HTTP. If unset, the node serves no metrics.
        metrics: Option<SocketAddr> = "metrics", optional("\"127.0.0.1:7403\""), address();
    }
}

settings! {
    /// Limits on this node's concurrent requests and on its journal of reads.
    pub struct LimitSettings in "limits" {
        /// Maximum number of concurrent requests. The node asks further clients to retry.
        requests_max: usize = "requests", default("1024"), number(16..=65_536);
        /// Maximum size of the local journal of reads not yet sent to the audit trail. When it is full, the node refuses to show records.
        journal_bytes_max: u64 = "journal", default("\"256 MiB\""), byte_size(1 << 20..=1 << 40);
    }
}

fn country() -> SettingParser<String> {
    text(Phrase("server-value-country"), |text| {
        (text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_uppercase())).then(|| text.to_owned())
    })
}

/// Refuses only text that is not `host:port`. Other problems with the address are left to `Config::doubts`.
fn peer_address() -> SettingParser<String> {
    text_with_error_details(Phrase("server-value-peer-address"), |text| {
        let is_host_port = text.rsplit_once(':').is_some_and(|(host, port)| {
            !host.is_empty() && host.len() <= 255 && port.parse::<u16>().is_ok_and(|port| port > 0)
        });
        if is_host_port {
            return Ok(text.to_owned());
        }
        Err(address::check_peer_address(text).err().iter().map(Text::from_display).collect())
    })
}

fn search_addresses() -> SettingParser<Vec<String>> {
    text_with_error_details(Phrase("server-value-peer-addresses"), |text| {
        let listed = text.split(',').map(str::trim).filter(|one| !one.is_empty());
        let checked = listed.map(|one| address::check_peer_address(one).map(|()| one.to_owned()));
        checked.collect::<Result<_, _>>().map_err(|fault| vec![Text::from_display(&fault)])
    })
}
