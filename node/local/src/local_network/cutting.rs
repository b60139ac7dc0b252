//! Cuts a node of a local cluster off, as the loss of its unit's internet link would.
//!
//! A proxy takes the node's peer address on 127.0.0.1, and the node listens behind it on 127.0.0.2. Neither the members'
//! addresses nor any file changes, so the same directory also runs without proxies.

use super::links::{Links, Route};
use super::{Error, LocalNetwork};
use std::net::{Ipv4Addr, SocketAddr};

const BEHIND_RELAY: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 2);

impl LocalNetwork {
    /// Puts a proxy in front of each node that starts afterwards. Call this while no node runs.
    pub fn use_relays(&mut self) {
        self.links.get_or_insert_default();
    }

    /// Cuts all of a node's links to other nodes. Programs and operators still reach the node, as those inside its unit would.
    pub fn cut_off(&self, at: usize) -> Result<(), Error> {
        self.each_link(at, Links::cut)
    }

    /// Restores all links of a node.
    pub fn reconnect(&self, at: usize) -> Result<(), Error> {
        self.each_link(at, Links::mend_between)
    }

    /// Returns an address through which programs in the unit of node `from` reach the public port of node `to`, while their link
    /// works.
    pub fn public_from(&self, from: usize, to: usize) -> Result<SocketAddr, Error> {
        let links = self.links.as_ref().ok_or(Error::NoRelays)?;
        let (from, to) = self.nodes.get(from).zip(self.nodes.get(to)).ok_or(Error::NoSuchNode)?;
        let route = Route {
            caller: Some(from.spec.name.clone()),
            callee: to.spec.name.clone(),
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            target: to.endpoints.public,
        };
        links.relay(route).map_err(Error::Relay)
    }

    /// Makes another port that the node opens beside its peer port reachable on 127.0.0.1 for every caller.
    pub fn expose(&self, at: usize, port: u16) -> Result<(), Error> {
        let Some(links) = &self.links else { return Ok(()) };
        let route = Route {
            caller: Some("internet".to_owned()),
            callee: self.nodes.get(at).ok_or(Error::NoSuchNode)?.spec.name.clone(),
            listen: (Ipv4Addr::LOCALHOST, port).into(),
            target: (BEHIND_RELAY, port).into(),
        };
        links.relay(route).map(drop).map_err(Error::Relay)
    }

    /// Starts the node's proxy if it needs one, and returns the setting that moves the node behind the proxy.
    pub(super) fn move_behind_relay(&mut self, at: usize) -> Result<Option<String>, Error> {
        let Some(links) = &self.links else { return Ok(None) };
        let node = self.nodes.get_mut(at).ok_or(Error::NoSuchNode)?;
        let listen = node.endpoints.called_at;
        let target = SocketAddr::from((BEHIND_RELAY, listen.port()));
        if !node.has_relay {
            links
                .relay(Route { caller: None, callee: node.spec.name.clone(), listen, target })
                .map_err(Error::Relay)?;
            node.has_relay = true;
        }
        Ok(Some(format!("listen.peer={target}")))
    }

    fn each_link(&self, at: usize, change: fn(&Links, &str, &str)) -> Result<(), Error> {
        let links = self.links.as_ref().ok_or(Error::NoRelays)?;
        let node = self.nodes.get(at).ok_or(Error::NoSuchNode)?;
        for other in self.nodes.iter().filter(|other| other.name() != node.name()) {
            change(links, node.name(), other.name());
        }
        Ok(())
    }
}
