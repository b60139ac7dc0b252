//! Default answers for the installation, taken from what Linux reports about this server. Nothing here sends a packet.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// The path at which the manual mounts the key drive.
pub(super) const KEY_MEDIUM: &str = "/media/chave";

pub(super) fn host_name() -> Option<String> {
    let name = fs::read_to_string("/proc/sys/kernel/hostname").ok()?;
    name.trim().split('.').next().map(str::to_lowercase)
}

/// Returns this server's IPv4 addresses, without loopback.
pub(super) fn own_ipv4_addresses() -> Vec<Ipv4Addr> {
    local_addresses(if_addrs::get_if_addrs().unwrap_or_default().iter().map(if_addrs::Interface::ip))
}

/// Returns this server's address in its router's subnet, where the unit's other computers are.
pub(super) fn address_in_router_subnet() -> Option<Ipv4Addr> {
    nearest_to_router(&own_ipv4_addresses(), plantao_net::system::routes::default_routes().first()?.gateway)
}

fn nearest_to_router(own: &[Ipv4Addr], router: Ipv4Addr) -> Option<Ipv4Addr> {
    own.iter().copied().min_by_key(|address| address.to_bits() ^ router.to_bits())
}

fn local_addresses(own: impl Iterator<Item = IpAddr>) -> Vec<Ipv4Addr> {
    let mut found: Vec<Ipv4Addr> = own.filter_map(|ip| if let IpAddr::V4(ip) = ip { Some(ip) } else { None }).collect();
    found.retain(|address| !address.is_loopback() && !address.is_link_local());
    // Docker's bridges come last.
    found.sort_by_key(|address| (address.octets()[0] == 172, *address));
    found.dedup();
    found
}

/// Returns a stable IPv6 address at which other networks can reach this server.
pub(super) fn ipv6_address() -> Option<Ipv6Addr> {
    parse_stable_ipv6(&fs::read_to_string("/proc/net/if_inet6").ok()?)
}

/// The columns are address, interface number, prefix length, scope, flags and interface.
fn parse_stable_ipv6(table: &str) -> Option<Ipv6Addr> {
    /// A privacy address changes every day, and a deprecated one is about to go.
    const TEMPORARY_OR_DEPRECATED: u32 = 0x01 | 0x20;
    let lasting = table.lines().filter_map(|line| {
        let [address, _, _, "00", flags, ..] = line.split_whitespace().collect::<Vec<_>>()[..] else { return None };
        let lasts = u32::from_str_radix(flags, 16).ok()? & TEMPORARY_OR_DEPRECATED == 0;
        u128::from_str_radix(address, 16).ok().filter(|_| lasts).map(Ipv6Addr::from)
    });
    lasting.min_by_key(Ipv6Addr::is_unique_local)
}

/// Whether a listener on `[::]` accepts both IPv6 and IPv4.
pub(super) fn is_dual_stack() -> bool {
    fs::read_to_string("/proc/sys/net/ipv6/bindv6only").is_ok_and(|only| only.trim() == "0")
}

/// Returns the mounted removable drive other than the key drive, if there is exactly one.
pub(crate) fn removable_medium() -> Option<String> {
    let points = plantao_net::system::volume::Mount::all().into_iter().map(|mount| mount.point.display().to_string());
    let mut media = points.filter(|point| point.starts_with("/media/") && point != KEY_MEDIUM);
    media.next().filter(|_| media.next().is_none())
}

/// The file system that holds `path`, or would hold it.
pub(super) fn device_id_of(path: &Path) -> Option<u64> {
    path.ancestors().find_map(|path| path.metadata().ok()).map(|found| found.dev())
}

/// The value of `node.medium`.
pub(super) fn disk_kind(path: &Path) -> &'static str {
    let device = device_id_of(path).unwrap_or_default();
    let block = PathBuf::from(format!("/sys/dev/block/{}:{}", rustix::fs::major(device), rustix::fs::minor(device)));
    let rotates = ["queue/rotational", "../queue/rotational"].iter().find_map(|file| fs::read(block.join(file)).ok());
    if rotates.is_some_and(|flag| flag.starts_with(b"1")) { "hdd" } else { "ssd" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_ipv6_address_is_global_and_stable() {
        let table = "00000000000000000000000000000001 01 80 10 80       lo\n\
                     fe800000000000000000000000000007 02 40 20 80     eth0\n\
                     fd000000000000000000000000000007 02 40 00 80     eth0\n\
                     20010db80000000000000000000000aa 02 40 00 01     eth0\n\
                     20010db8000000000000000000000007 02 40 00 00     eth0\n";
        assert_eq!(parse_stable_ipv6(table), "2001:db8::7".parse().ok());
    }

    #[test]
    fn the_default_address_is_neither_loopback_nor_a_bridge() {
        let own = ["127.0.0.1", "172.17.0.1", "192.168.0.7", "fd00::7", "192.168.0.7"];
        let found = local_addresses(own.into_iter().filter_map(|ip| ip.parse().ok()));
        assert_eq!(found, [Ipv4Addr::new(192, 168, 0, 7), Ipv4Addr::new(172, 17, 0, 1)]);
    }

    #[test]
    fn address_in_the_routers_subnet_is_preferred_to_a_vpn_address() {
        let own = [[10, 8, 0, 2], [100, 64, 0, 9], [192, 168, 0, 7], [172, 17, 0, 1]].map(Ipv4Addr::from);
        assert_eq!(nearest_to_router(&own, Ipv4Addr::new(192, 168, 0, 1)), Some(own[2]));
    }
}
