//! `plantaod move`: gives the node, its web app and this server's own CLI context a new address.

use super::service;
use crate::common::ConfigArguments;
use crate::common::console::Console;
use anyhow::{Context as _, ensure};
use plantao_net::config::ContextsFile;
use plantao_node_store::storage::fs::{rename_durably, write_durably};
use plantao_text::{Phrase, text};
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::process::Command;

#[derive(Debug, clap::Args)]
pub(crate) struct ChangeAddressArguments {
    #[arg(value_name = "IP", help = "help-server-install-moving-move-address")]
    address: Ipv4Addr,
    #[command(flatten)]
    config: ConfigArguments,
}

pub(crate) fn move_to_address(arguments: &ChangeAddressArguments, console: Console) -> anyhow::Result<()> {
    let ChangeAddressArguments { address: new, config } = arguments;
    ensure!(!new.is_unspecified() && UdpSocket::bind((*new, 0)).is_ok(), text!("server-not-address-of-server", new));
    let web_app = config.config.with_file_name("web.env");
    let peer = config.load()?.node.peer_address;
    let settings = if web_app.exists() { std::fs::read_to_string(&web_app)? } else { String::new() };
    let hosts = settings.lines().rev().find_map(|line| line.strip_prefix("PLANTAO_WEB_HOST=")).unwrap_or_default();
    let first = |text: &str| text.trim().trim_matches('"').split([',', ':']).next()?.parse::<Ipv4Addr>().ok();
    let old = first(hosts).or(first(&peer)).context(Phrase("server-settings-name-no-ip-address"))?;
    // Contexts are changed only if there is just one, because in another network the same private address is another server.
    let contexts = ContextsFile::default_path()
        .ok()
        .filter(|file| ContextsFile::load_or_empty(file).is_ok_and(|all| all.contexts.len() == 1));
    // The web app's settings change last, so that a repeated command still finds the former address there.
    for file in contexts.iter().chain([&config.config, &web_app]).filter(|file| old != *new && file.exists()) {
        replace_address_in_file(file, old.into(), (*new).into()).with_context(|| file.display().to_string())?;
    }
    if service::is_under_systemd(&config.config) {
        let units = ["plantaod"].into_iter().chain(web_app.exists().then_some("plantao-web"));
        let is_done = Command::new("systemctl").arg("restart").args(units).status()?.success();
        ensure!(is_done, Phrase("server-settings-changed"));
    } else {
        console.print_line(text!("change-restart-by-hand"));
    }
    console.print_line(if old == *new { text!("change-not-moved", new) } else { text!("change-moved", old, new) });
    if first(&peer).is_some_and(|peer| peer != old && peer != *new) {
        console.print_line(text!("change-other-peer-address", peer, file = config.config.display()));
    }
    Ok(())
}

/// Replaces only the address in the file, and keeps its comments, owner and mode.
fn replace_address_in_file(file: &Path, old: IpAddr, new: IpAddr) -> std::io::Result<()> {
    let file = file.canonicalize()?;
    let is_end = |c: char| !c.is_ascii_digit() && c != '.';
    let text = std::fs::read_to_string(&file)?;
    let was = file.metadata()?;
    let next = file.with_extension("moved");
    let words = text.split_inclusive(is_end).map(|word| match word.trim_end_matches(is_end) {
        address if address.parse() == Ok(old) => word.replace(address, &new.to_string()),
        _ => word.to_owned(),
    });
    write_durably(&next, String::from_iter(words).as_bytes()).map_err(std::io::Error::other)?;
    std::os::unix::fs::chown(&next, Some(was.uid()), Some(was.gid()))?;
    std::fs::set_permissions(&next, was.permissions())?;
    rename_durably(&next, &file).map_err(std::io::Error::other)
}
