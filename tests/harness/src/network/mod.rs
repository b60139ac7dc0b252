//! The network around the nodes. [`namespace`] makes every namespace, and the two topologies are built from it.
//!
//! | a link is | by | where |
//! |---|---|---|
//! | cut or delayed without privileges | `Links` of `plantao-node-local` | on loopback |
//! | delayed at random, above TCP | [`delay_proxy`] | in a [`virtual_network`], whose nodes this process can call |
//! | lengthened below TCP, so that congestion control sees it | `long_link.py` | in an [`internet`] with NAT routers |

pub mod delay_proxy;
pub mod internet;
pub mod mail;
pub mod name_server;
pub mod namespace;
pub mod virtual_network;
