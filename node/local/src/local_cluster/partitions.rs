//! Cuts a node of a local cluster off, as the loss of its unit's internet link would.
//!
//! A proxy takes the node's peer address on 127.0.0.1, and the node listens behind it on 127.0.0.2. Neither the members'
//! addresses nor any file changes, so the same directory also runs without proxies.

use super::links::{LinkProxies, ProxyRoute};
use super::{Error, LocalCluster};
use std::net::{Ipv4Addr, SocketAddr};

const BEHIND_PROXY: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 2);

impl LocalCluster {
    /// Puts a proxy in front of each node that starts afterwards. Call this while no node runs.
    pub fn use_proxies(&mut self) {
        self.links.get_or_insert_default();
    }

    /// Cuts all of a node's links to other nodes. Programs and operators still reach the node, as those inside its unit would.
    pub fn cut_off(&self, position: usize) -> Result<(), Error> {
        self.change_each_link(position, LinkProxies::cut)
    }

    /// Restores all links of a node.
    pub fn reconnect(&self, position: usize) -> Result<(), Error> {
        self.change_each_link(position, LinkProxies::restore_link)
    }

    /// Returns an address through which programs in the unit of node `from` reach the public port of node `to`, while their link
    /// works.
    pub fn proxied_public_address(&self, from: usize, to: usize) -> Result<SocketAddr, Error> {
        let links = self.links.as_ref().ok_or(Error::NoProxies)?;
        let (from, to) = self.nodes.get(from).zip(self.nodes.get(to)).ok_or(Error::NoSuchNode)?;
        let route = ProxyRoute {
            caller: Some(from.spec.name.clone()),
            callee: to.spec.name.clone(),
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            target: to.endpoints.public,
        };
        links.start_proxy(route).map_err(Error::Proxy)
    }

    /// Makes another port that the node opens beside its peer port reachable on 127.0.0.1 for every caller.
    pub fn expose_port(&self, position: usize, port: u16) -> Result<(), Error> {
        let Some(links) = &self.links else { return Ok(()) };
        let route = ProxyRoute {
            caller: Some("internet".to_owned()),
            callee: self.nodes.get(position).ok_or(Error::NoSuchNode)?.spec.name.clone(),
            listen: (Ipv4Addr::LOCALHOST, port).into(),
            target: (BEHIND_PROXY, port).into(),
        };
        links.start_proxy(route).map(drop).map_err(Error::Proxy)
    }

    /// Starts the node's proxy if it needs one, and returns the setting that moves the node behind the proxy.
    pub(super) fn move_behind_proxy(&mut self, position: usize) -> Result<Option<String>, Error> {
        let Some(links) = &self.links else { return Ok(None) };
        let node = self.nodes.get_mut(position).ok_or(Error::NoSuchNode)?;
        let listen = node.endpoints.called_at;
        let target = SocketAddr::from((BEHIND_PROXY, listen.port()));
        if !node.has_proxy {
            links
                .start_proxy(ProxyRoute { caller: None, callee: node.spec.name.clone(), listen, target })
                .map_err(Error::Proxy)?;
            node.has_proxy = true;
        }
        Ok(Some(format!("listen.peer={target}")))
    }

    fn change_each_link(&self, position: usize, change: fn(&LinkProxies, &str, &str)) -> Result<(), Error> {
        let links = self.links.as_ref().ok_or(Error::NoProxies)?;
        let node = self.nodes.get(position).ok_or(Error::NoSuchNode)?;
        for other in self.nodes.iter().filter(|other| other.name() != node.name()) {
            change(links, node.name(), other.name());
        }
        Ok(())
    }
}
