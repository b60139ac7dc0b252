//! The MAC addresses of this server's routers. Unlock servers compare them, and this server never stores them.

use super::KeyStore;
use plantao_net::system::routes::{DISCARD_PORT, default_routes};
use procfs_core::FromRead as _;
use procfs_core::net::{ARPEntry, ArpEntries};
use std::fs;
use std::net::{Ipv4Addr, UdpSocket};

impl KeyStore {
    /// Whether the router could move with the server: in a virtual machine it may be the host, and behind a USB port it may be a
    /// modem.
    pub(crate) fn has_portable_router() -> bool {
        let processors = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
        let mut devices =
            default_routes().into_iter().filter_map(|it| fs::canonicalize(format!("/sys/class/net/{}", it.iface)).ok());
        processors.contains(" hypervisor") || devices.any(|device| device.to_string_lossy().contains("/usb"))
    }

    /// Returns the MAC addresses of the routers that have answered. A trial installation reads them from the file `lock/router`.
    pub(crate) fn router_mac_addresses(&self) -> Vec<String> {
        if self.is_trial() {
            let named = fs::read_to_string(self.directory.join("router")).unwrap_or_else(|_| "trial".to_owned());
            return named.split_whitespace().map(str::to_owned).collect();
        }
        let neighbours = ArpEntries::from_file("/proc/net/arp").map(|ArpEntries(all)| all).unwrap_or_default();
        let mut addresses = Vec::new();
        for gateway in default_routes().into_iter().map(|route| route.gateway) {
            match hardware_address(&neighbours, gateway) {
                Some(address) if addresses.contains(&address) => {}
                Some(address) => addresses.push(address),
                // The kernel sends an ARP request only when it has a packet to send, which is rare on a backup internet link.
                None => drop(UdpSocket::bind("0.0.0.0:0").and_then(|udp| udp.send_to(&[], (gateway, DISCARD_PORT)))),
            }
        }
        addresses
    }
}

fn hardware_address(neighbours: &[ARPEntry], gateway: Ipv4Addr) -> Option<String> {
    let known = neighbours.iter().find(|it| it.ip_address == gateway && !it.flags.is_empty())?;
    Some(known.hw_address?.map(|byte| format!("{byte:02x}")).join(":"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn router_without_arp_reply_has_no_mac_address() {
        let table = "IP address HW type Flags HW address Mask Device\n\
                     192.168.0.1 0x1 0x0 00:00:00:00:00:00 * eth0\n192.168.0.10 0x1 0x2 02:00:00:00:00:0a * eth0";
        let ArpEntries(table) = ArpEntries::from_read(table.as_bytes()).expect("the table is valid");
        let found = [1, 10].map(|host| hardware_address(&table, Ipv4Addr::new(192, 168, 0, host)));
        assert_eq!(found, [None, Some("02:00:00:00:00:0a".to_owned())]);
    }
}
