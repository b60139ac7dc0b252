//! The page of each unit of the demonstration, and three invented people.

use super::teller::Teller;
use crate::cmd::install::page_program;
use crate::local_network::{LocalNetwork, Node};
use plantao_client::identity::{Kind, Scope};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_proto::public::v1;
use std::net::{Ipv4Addr, TcpListener};
use std::process::Stdio;
use tokio::process::{Child, Command};

const PASSWORD: &str = "sexta de plantao";

/// The pages end when the result is dropped.
pub(super) async fn start(network: &LocalNetwork, day: Option<&str>, teller: &Teller) -> anyhow::Result<Vec<Child>> {
    let Some(program) = page_program() else {
        teller.line("\nPara ver também a página: cargo build --release --bin plantao-web");
        return Ok(Vec::new());
    };
    // A network of an older format has no people, and its status page still works.
    let (page, manager) = (connect(network, "pagina", Kind::Web)?, connect(network, "gerencia", Kind::Manager)?);
    let invitation = people(&manager, &page).await;
    let units: Vec<&Node> = network.nodes().iter().filter(|node| node.spec().keyed).collect();
    let mut addresses = Vec::new();
    for nth in (0..).take(units.len()) {
        addresses.push((free_address(7_480 + nth)?, free_address(7_443 + nth)?));
    }
    let (mut pages, day) = (Vec::new(), day.map(|day| format!("?dia={day}")).unwrap_or_default());
    teller.line("\nNo navegador:");
    for (at, (node, (http, https))) in units.iter().zip(&addresses).enumerate() {
        let next = (at + 1) % units.len();
        let mut command = Command::new(&program);
        command.arg("--dir").arg(node.directory().join("web")).arg("--identity").arg(network.context("pagina").cert);
        command.args(["--node", &node.public(), "--node", &units[next].public(), "--http", http, "--https", https]);
        command.args(["--other-page", &format!("http://{}", addresses[next].0)]);
        pages.push(command.stdout(Stdio::null()).kill_on_drop(true).spawn()?);
        teller
            .line(&format!("  {:<8} Posso atender? http://{http}   Agenda: https://{https}/agenda{day}", node.name()));
    }
    teller.line(&match invitation {
        Ok(token) => format!(
            "  Entre como julia (recepção) ou eduardo (prontuários). Senha: {PASSWORD}\n  \
             Convite da gerente: https://{}/convite/{token}\n  \
             O navegador avisa sobre o certificado até você instalar o que a primeira página oferece.",
            addresses[0].1
        ),
        Err(error) => format!("  Ninguém foi convidado: {error}"),
    });
    Ok(pages)
}

fn connect(network: &LocalNetwork, name: &str, kind: Kind) -> anyhow::Result<Cluster> {
    if !network.context(name).cert.exists() {
        network.issue(name, Scope::Network, kind)?;
    }
    Ok(Cluster::open(&network.context(name), &ConnectOptions::default())?)
}

/// Returns the manager's invitation, because she needs an authenticator app.
async fn people(manager: &Cluster, page: &Cluster) -> anyhow::Result<String> {
    let read = Some(LINEARIZABLE);
    let known = manager.list_people(v1::ListPeopleRequest { read }).await?.people;
    let units = manager.list_units(v1::ListUnitsRequest { read, page: None }).await?.units;
    let invite = async |login: &str, name: &str, role: Kind| {
        let unit_ids = units.iter().filter(|_| role != Kind::Manager).map(|unit| unit.id.clone()).collect();
        let request = v1::InvitePersonRequest {
            login: login.into(),
            name: name.into(),
            role: role.to_string(),
            unit_ids,
            ..Default::default()
        };
        anyhow::Ok(match known.iter().find(|person| person.login == login) {
            Some(person) => manager.reset(Id::from_wire(&person.id)?).await?.token,
            None => manager.invite(request).await?.token,
        })
    };
    for (login, name, role) in
        [("julia", "Júlia Prado", Kind::Reception), ("eduardo", "Eduardo Rocha", Kind::Clinician)]
    {
        page.enrol(v1::EnrolRequest {
            token: invite(login, name, role).await?,
            password: PASSWORD.into(),
            ..Default::default()
        })
        .await?;
    }
    invite("renata", "Renata Lima", Kind::Manager).await
}

fn free_address(usual_port: u16) -> std::io::Result<String> {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    Ok(bind(usual_port).or_else(|_| bind(0))?.local_addr()?.to_string())
}
