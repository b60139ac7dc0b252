//! The runbook texts about a relay, through which units behind NAT reach each other.

use super::{RunbookCluster, RunbookNode, RunbookPage, contacts_section, host_and_port_option, new_lost_node_page};

fn relay_node(cluster: &RunbookCluster) -> Option<&RunbookNode> {
    cluster.nodes.iter().find(|node| Some(node.number) == cluster.relay)
}

/// Returns the caveat that follows the sentence about how many voters may fail.
pub(super) fn relay_caveat(cluster: &RunbookCluster) -> String {
    let Some(RunbookNode { name, .. }) = relay_node(cluster) else { return String::new() };
    format!(", **menos {name}**: as unidades só se alcançam por meio dele")
}

/// Returns the warning at the top of the page about a lost majority.
pub(super) fn recovery_warning(cluster: &RunbookCluster) -> String {
    let Some(RunbookNode { name, .. }) = relay_node(cluster) else { return String::new() };
    format!(
        "**Antes de tudo: {name} responde?** Sem ele as unidades não se enxergam, e parecem paradas mesmo funcionando. Nesse \
         caso siga `queda-{name}.md`, e não o passo 2 abaixo, que jogaria fora o que só as outras unidades têm.\n\n"
    )
}

pub(super) fn lost_relay_page(cluster: &RunbookCluster, node: &RunbookNode) -> RunbookPage {
    let RunbookNode { name, number, site, address, .. } = node;
    let (host, port) = host_and_port_option(address).unwrap_or((address, String::new()));
    let find = if host.parse::<std::net::IpAddr>().is_ok() {
        format!(
            "As unidades conhecem {name} pelo endereço {host}. Peça ao provedor o mesmo endereço para o servidor \
             novo. Se não der, em cada unidade escreva o endereço novo em `search_addresses`, na seção `[node]` de \
             `/etc/plantao/plantaod.toml`, reinicie o nó, e use o endereço novo abaixo."
        )
    } else {
        format!("Aponte o nome {host} para o endereço do servidor novo. Ninguém precisa ir às unidades.")
    };
    let body = format!(
        "As unidades só se alcançam por meio de **{name}** ({site}), endereço {address}.\n\n\
         ## Quem age\n\
         A TI, no mesmo dia.\n\n\
         {contacts}\n\
         ## Como saber\n\
         ```console\n\
         $ plantao status\n\
         ```\n\
         O comando diz que o servidor público não responde. As outras unidades também aparecem sem resposta, mesmo \
         funcionando.\n\n\
         ## O que acontece sozinho\n\
         Sem ele **nada é confirmado**. Cada unidade trabalha em modo provisório, até o prazo que o sistema web dela \
         mostra (72 horas, que um gestor pode prorrogar até 14 dias), e não vê o trabalho das outras. Nada do que foi \
         confirmado se perde. **Não use** `quorum recover`.\n\n\
         ## O que fazer\n\
         1. Tente ligá-lo de novo, no painel do provedor. Se ele voltar, não há mais nada a fazer.\n\
         2. Se ele se perdeu, alugue outro servidor com endereço público e instale o pacote `plantaod`. {find}\n\
         3. No seu computador, com o pendrive da autoridade certificadora e a chave de recuperação:\n\n\
         ```console\n\
         $ plantao pki issue --node {number} --days 3 --out ponte\n\
         ```\n\n\
         4. Copie a pasta `ponte` para o servidor novo, execute lá `plantaod relay ponte/node-{number}.crt --host \
         {host}{port}` e deixe o comando aberto. Em segundos as unidades voltam a gravar.\n\
         5. No seu computador, execute o comando abaixo e cole no servidor novo a linha que ele mostrar:\n\n\
         ```console\n\
         $ plantao member replace {name} --invite --reason 'servidor perdido'\n\
         ```\n\n\
         ## Como conferir\n\
         ```console\n\
         $ plantao status --check\n\
         $ plantao digest --wait 60\n\
         ```\n\
         Os dois terminam sem erro. Peça às unidades que abram a página Pendências.\n\n\
         ## Como voltar\n\
         Nada a fazer. Apague a pasta `ponte` no seu computador e no servidor: o certificado dela já foi revogado.\n",
        contacts = contacts_section(cluster),
    );
    new_lost_node_page(name, cluster, &body)
}
