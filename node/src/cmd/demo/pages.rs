//! The page of each unit of the demonstration.

use super::people::{PAGE_IDENTITY, Welcome};
use super::teller::Teller;
use crate::cmd::install::page_program;
use crate::local_network::{LocalNetwork, Node};
use std::net::{Ipv4Addr, TcpListener};
use std::process::Stdio;
use tokio::process::{Child, Command};

/// The pages end when the result is dropped.
pub(super) fn start(
    network: &LocalNetwork,
    day: Option<&str>,
    welcome: anyhow::Result<Welcome>,
    teller: &Teller,
) -> anyhow::Result<Vec<Child>> {
    let Some(program) = page_program() else {
        teller.line(&format!("\nPara ver também a página: cargo build{} --bin plantao-web", super::profile_flag()));
        return Ok(Vec::new());
    };
    let units: Vec<(usize, &Node)> = network.nodes().iter().enumerate().filter(|(_, node)| node.spec().keyed).collect();
    let mut addresses = Vec::new();
    for nth in (0..).take(units.len()) {
        addresses.push((free_address(7_480 + nth)?, free_address(7_443 + nth)?));
    }
    let (mut pages, day) = (Vec::new(), day.map(|day| format!("?dia={day}")).unwrap_or_default());
    teller.line("\nNo navegador:");
    for (nth, ((at, node), (http, https))) in units.iter().zip(&addresses).enumerate() {
        let next = (nth + 1) % units.len();
        // A page stands in its unit: without internet it cannot reach the other unit's node either.
        let other_node = network.public_from(*at, units[next].0)?.to_string();
        let mut command = Command::new(&program);
        command
            .arg("--dir")
            .arg(node.directory().join("web"))
            .arg("--identity")
            .arg(network.context(PAGE_IDENTITY).cert);
        command.args(["--node", &node.public(), "--node", &other_node, "--http", http, "--https", https]);
        command.args(["--other-page", &format!("http://{}", addresses[next].0)]);
        pages.push(command.stdout(Stdio::null()).kill_on_drop(true).spawn()?);
        teller
            .line(&format!("  {:<8} Posso atender? http://{http}   Agenda: https://{https}/agenda{day}", node.name()));
    }
    // A network of an older format has no people, and its status page still works.
    teller.line(&match welcome {
        Ok(welcome) => welcome.text(&addresses[0].1),
        Err(error) => format!("  Ninguém foi convidado: {error}"),
    });
    Ok(pages)
}

fn free_address(usual_port: u16) -> std::io::Result<String> {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    Ok(bind(usual_port).or_else(|_| bind(0))?.local_addr()?.to_string())
}
