//! The runbooks of a cluster: printed pages for the person on duty, with the names of this cluster's nodes.
//! In Portuguese only: they are for the people of a clinic in Brazil. The functions are pure. A test of the CLI
//! parses each command.

mod pair;
mod relay;
mod restore;

use crate::functions::{capitalised, count_with_noun};

/// The sections that every page about a fault has.
const SECTION_NAMES: &str = "quem age, como saber, o que fazer, como conferir e como voltar";

/// One runbook.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RunbookPage {
    /// Name of its file, without a directory.
    pub file: String,
    /// The page's subject, in one line.
    pub title: String,
    /// The whole page.
    pub text: String,
}

/// The facts about a cluster that its runbooks need. Names appear in file names and commands, so the caller must remove
/// any character with a special meaning there.
#[derive(Debug)]
pub struct RunbookCluster {
    /// The cluster's short name.
    pub name: String,
    /// The first eight digits of the cluster's id.
    pub id: String,
    /// The name by which operators know the cluster.
    pub label: String,
    /// When the pages were made, as it is printed.
    pub printed_at: String,
    /// Whom to call.
    pub contacts: Vec<String>,
    /// Number of the node that leads; none leads while there is no majority.
    pub leader: Option<u64>,
    /// Number of the node without which the units do not reach each other.
    pub relay: Option<u64>,
    /// The nodes, sorted by id.
    pub nodes: Vec<RunbookNode>,
    /// The lines of the successor's sheet: each item that somebody holds.
    pub inventory: Vec<String>,
}

/// A node, as the pages name it.
#[derive(Clone, Debug)]
pub struct RunbookNode {
    pub number: u64,
    pub name: String,
    pub site: String,
    pub country: String,
    pub medium: String,
    pub address: String,
    pub votes: bool,
    /// Whether the node holds the root key. A unit does, and an off-site node does not.
    pub keyed: bool,
}

impl RunbookCluster {
    /// The node that leads.
    pub fn leader(&self) -> Option<&RunbookNode> {
        self.nodes.iter().find(|node| Some(node.number) == self.leader)
    }

    /// Returns the nodes that may lead after the loss of `gone`: units first, the off-site node last, as the nodes prefer.
    pub fn next_leaders(&self, gone: u64) -> Vec<&RunbookNode> {
        let mut left: Vec<&RunbookNode> = self.nodes.iter().filter(|node| node.votes && node.number != gone).collect();
        left.sort_by_key(|node| (!node.keyed, node.number));
        left
    }

    /// How many nodes vote.
    pub fn voter_count(&self) -> usize {
        self.nodes.iter().filter(|node| node.votes).count()
    }

    /// The number of voters with its noun.
    fn voters_text(&self) -> String {
        count_with_noun(self.voter_count() as u64, "votante", "votantes")
    }

    /// How many voters are a majority.
    pub fn majority(&self) -> usize {
        self.voter_count() / 2 + 1
    }
}

/// All pages, in the order in which they are read.
pub fn runbook_pages(cluster: &RunbookCluster) -> Vec<RunbookPage> {
    let mut pages = vec![first_page(cluster), notice_page(cluster), switchover_page(cluster)];
    let lost_pages = |node: &RunbookNode| match pair::other_node_of_pair(cluster, node) {
        Some(other) => pair::lost_partner_page(cluster, node, other),
        None if Some(node.number) == cluster.relay => relay::lost_relay_page(cluster, node),
        None => lost_node_page(cluster, node),
    };
    pages.extend(cluster.nodes.iter().map(lost_pages));
    pages.extend([
        lost_majority_page(cluster),
        restore::undo_page(cluster),
        restore::total_loss_page(cluster),
        restore::ransomware_page(cluster),
        operator_handover_page(cluster),
    ]);
    pages
}

fn new_page(file: &str, title: &str, cluster: &RunbookCluster, body: &str) -> RunbookPage {
    let RunbookCluster { name, id, label, printed_at, .. } = cluster;
    let origin = format!("Cluster {name} ({id}), {label}. Gerado em {printed_at} com `plantao runbook`.");
    RunbookPage { file: file.into(), title: title.into(), text: format!("# {title}\n\n{origin}\n\n{}\n", body.trim()) }
}

fn new_lost_node_page(name: &str, cluster: &RunbookCluster, body: &str) -> RunbookPage {
    new_page(&format!("queda-{name}.md"), &format!("O nó {name} parou"), cluster, body)
}

/// Contacts, or lines to fill in by hand.
fn contacts_section(cluster: &RunbookCluster) -> String {
    if cluster.contacts.is_empty() {
        return "- TI: ______________________________\n\
                - Gestor: ______________________________\n\
                - Encarregado de dados (DPO): ______________________________\n"
            .to_owned();
    }
    cluster.contacts.iter().map(|contact| format!("- {contact}\n")).collect()
}

/// The command that gives a computer access through this node.
fn context_setup_command(node: Option<&RunbookNode>) -> String {
    let (host, port) =
        node.and_then(|node| host_and_port_option(&node.address)).unwrap_or(("no.example", String::new()));
    format!("plantao context setup {host}{port} --dir /media/autoridade")
}

/// Returns the host of a peer address, and the option `--port` if the node does not use the usual ports.
fn host_and_port_option(address: &str) -> Option<(&str, String)> {
    let (host, peer_port) = address.rsplit_once(':')?;
    let port = peer_port.parse::<u16>().ok().and_then(|port| port.checked_sub(2)).filter(|port| *port != 7400);
    Some((host.trim_matches(['[', ']']), port.map(|port| format!(" --port {port}")).unwrap_or_default()))
}

fn join_names(nodes: &[&RunbookNode]) -> String {
    nodes.iter().map(|node| node.name.as_str()).collect::<Vec<_>>().join(", depois ")
}

fn node_kind_label(node: &RunbookNode) -> &'static str {
    match (node.keyed, node.votes) {
        (true, true) => "unidade, votante",
        (true, false) => "unidade, sem voto",
        (false, true) => "externo, votante",
        (false, false) => "externo, sem voto",
    }
}

/// Says which further failures the cluster tolerates while this many voters are left.
fn fault_tolerance_text(left: usize, majority: usize) -> String {
    match left.saturating_sub(majority) {
        0 => "se mais um votante parar, o trabalho fica provisório".to_owned(),
        more => format!("o cluster suporta a perda de mais {}", count_with_noun(more as u64, "votante", "votantes")),
    }
}

fn first_page(cluster: &RunbookCluster) -> RunbookPage {
    let leader = cluster.leader().map_or_else(|| "ninguém: falta a maioria".to_owned(), |node| node.name.clone());
    let next = cluster.leader.map(|leader| join_names(&cluster.next_leaders(leader))).filter(|names| !names.is_empty());
    let row = |node @ RunbookNode { name, number, site, country, medium, address, .. }: &RunbookNode| {
        format!("| {name} | {number} | {} | {site} | {country} | {medium} | {address} |\n", node_kind_label(node))
    };
    let rows = String::from_iter(cluster.nodes.iter().map(row));
    let lost_advice: String =
        cluster.nodes.iter().map(|node| format!("- O nó {} parou: `queda-{}.md`\n", node.name, node.name)).collect();
    let body = format!(
        "Imprima estes roteiros: quando você precisar deles, o computador pode estar parado. Gere-os de novo depois \
         de cada mudança de nós.\n\
         Cada um diz {SECTION_NAMES}.\n\n\
         ## Os nós deste cluster\n\n\
         | nó | número | papel | local | país | mídia | endereço entre os nós |\n\
         |---|---|---|---|---|---|---|\n\
         {rows}\n\
         Líder: **{leader}**. Se ele parar, assume: **{}**.\n\
         O cluster tem {} e confirma gravações enquanto {} deles funcionarem: {}.\n\n\
         ## Para quem ligar\n\n\
         {}\n\
         ## Comece sempre por aqui\n\n\
         O comando `plantao` funciona no primeiro servidor do cluster, como root, e nos computadores dos operadores. \
         Em qualquer outro computador, monte o pendrive da autoridade certificadora, tenha à mão a chave de \
         recuperação e informe o endereço de um nó que funcione:\n\n\
         ```console\n\
         $ {access}\n\
         ```\n\n\
         Depois:\n\n\
         ```console\n\
         $ plantao status\n\
         $ plantao doctor\n\
         ```\n\
         `status` mostra, abaixo da tabela, o que está errado e o próximo comando. `doctor` procura problemas \
         comuns.\n\n\
         - Cluster sem líder: `plantao status --stale`\n\
         - O que significa um código ou um alerta: `plantao explain PLT-2101`, `plantao explain PlantaoNoLeader`\n\
         - Quem já liderou, por que mudou e quanto tempo o cluster ficou sem gravar: `plantao history`\n\n\
         ## Qual roteiro usar\n\n\
         {lost_advice}- Trocar o líder de propósito (manutenção, nobreak): `troca-planejada.md`\n\
         - Mais da metade dos votantes parou: `maioria-perdida.md`\n\
         - Alguém cancelou ou alterou dados por engano: `desfazer.md`\n\
         - Não sobrou nenhum servidor: `tudo-perdido.md`\n\
         - Arquivos criptografados, pedido de resgate ou invasor: `ransomware.md`\n\
         - Quem guarda o quê, e como trocar de TI: `sucessor.md`\n\
         - O que dizer à equipe: `aviso-a-equipe.md`\n",
        next.unwrap_or_else(|| "–".to_owned()),
        cluster.voters_text(),
        cluster.majority(),
        fault_tolerance_text(cluster.voter_count(), cluster.majority()) + &relay::relay_caveat(cluster),
        contacts_section(cluster),
        access = context_setup_command(cluster.nodes.last()),
    );
    new_page("leia-primeiro.md", "Leia primeiro: roteiros de emergência", cluster, &body)
}

fn operator_handover_page(cluster: &RunbookCluster) -> RunbookPage {
    let rows = String::from_iter(cluster.inventory.iter().map(|line| format!("| {line} | ____________________ |\n")));
    let body = format!(
        "Preencha à mão e guarde com um gestor. **Não escreva senhas nesta folha.** Para cada provedor, anote a \
         empresa, o titular da conta e quem paga.\n\n\
         | o quê | com quem, e onde |\n\
         |---|---|\n\
         {}\n\
         ## Na troca de TI\n\
         1. Confiram juntos cada linha, e passem as contas e as senhas de root para quem chega.\n\
         2. Quem chega cria o próprio acesso, com o pendrive da AC e a chave de recuperação: `{}`.\n\
         3. Quem chega revoga o acesso de quem sai e troca a chave de recuperação, pela página \
         *Furto ou perda de segredos* do manual.\n\
         4. Depois, `plantao todo` diz o que falta, e avisa quando esta folha fica desatualizada.",
        if rows.is_empty() { "| **O cluster não informou a lista. Gere esta folha de novo.** | |\n" } else { &rows },
        context_setup_command(cluster.nodes.iter().min_by_key(|node| node.keyed)),
    );
    new_page("sucessor.md", "Folha do sucessor", cluster, &body)
}

fn notice_page(cluster: &RunbookCluster) -> RunbookPage {
    let body = format!(
        "*Para imprimir e deixar na recepção.*\n\n\
         ## Se o sistema parar de salvar\n\n\
         1. **Espere dez segundos e tente uma vez de novo.** Quase sempre outra unidade já assumiu.\n\
         2. Se aparecer \"resultado desconhecido\", **não repita**: abra a agenda e veja se o horário ficou marcado.\n\
         3. Se a página diz **PODE TRABALHAR, PROVISÓRIO**, continue trabalhando: o que aparece como *a confirmar* \
         segue para as outras unidades quando a conexão voltar. Se há um prazo, a página o mostra, e diz se um gestor \
         pode prorrogá-lo.\n\
         4. Se a página diz **SÓ CONSULTA**, ou não abre, por mais de dois minutos, anote em papel: nome, telefone, \
         profissional, horário **e a hora da anotação**. Diga \"vou confirmar por telefone\". Não prometa encaixes.\n\
         5. Ligue para quem está de plantão:\n\n\
         {}\n\
         ## O que nunca fazer\n\n\
         - Desligar ou reiniciar o computador do Plantão, ou tirar cabos e pendrives dele.\n\
         - Apagar fotos da câmera ou do celular antes de o sistema dizer que estão guardadas.\n\
         - Marcar duas vezes \"para garantir\".\n\n\
         ## Quando o sistema voltar\n\n\
         Quem está de plantão avisa. Abra a página Pendências e resolva o que houver nela. Lance o que anotou em \
         papel, na ordem da hora anotada. Se o horário já tiver outro paciente, o sistema recusa: ligue para os dois \
         e combine.\n\n\
         ## Avisos prontos (copiar e colar)\n\n\
         > Estamos sem contato com as outras unidades desde ___:___. Continuem trabalhando: o que fica *a confirmar* \
         é enviado quando a conexão voltar.\n\n\
         > O sistema está só para consulta desde ___:___. A agenda abre normalmente. Novos horários: anotem em papel \
         e confirmem por telefone. Nada do que já foi salvo se perdeu. Próximo aviso às ___:___.\n\n\
         > O sistema voltou às ___:___. Podem salvar normalmente. Lancem agora o que foi anotado em papel.\n",
        contacts_section(cluster)
    );
    new_page("aviso-a-equipe.md", "Se o sistema parar: aviso à equipe", cluster, &body)
}

fn switchover_page(cluster: &RunbookCluster) -> RunbookPage {
    let page = |body: &str| new_page("troca-planejada.md", "Trocar o líder de propósito", cluster, body);
    let successors = cluster.leader.map(|leader| cluster.next_leaders(leader)).unwrap_or_default();
    let (Some(leader), Some(next)) = (cluster.leader(), successors.first()) else {
        let body = "Não dá para trocar o líder agora: o cluster está sem líder ou só tem um votante. Comece por \
                    `maioria-perdida.md`.";
        return page(body);
    };
    let body = format!(
        "Faça isto antes de desligar, atualizar ou mudar de lugar o servidor de **{from}**. Nenhum dado se perde; o \
         cluster fica menos de um segundo sem gravar.\n\n\
         ## Quem age\n\
         A TI, em qualquer horário; de preferência fora do pico.\n\n\
         ## Como saber se pode\n\
         ```console\n\
         $ plantao status --check\n\
         ```\n\
         Se a situação for BOA ou SEM RESERVA, pode. Se não, resolva antes o que a tela mostra.\n\n\
         ## O que fazer\n\
         ```console\n\
         $ plantao switchover --expect-leader {from} --to {to} --reason manutencao\n\
         ```\n\
         O comando mostra o plano e pergunta antes de agir. O cluster recusa se {to} não responder ou estiver \
         atrasado.\n\n\
         ## Como conferir\n\
         ```console\n\
         $ plantao status\n\
         $ plantao history -n 1\n\
         $ plantao digest\n\
         ```\n\
         {to} é o líder, todos estão em dia, e `digest` diz que os dados são iguais. Peça a uma unidade que marque e \
         cancele um horário de teste.\n\n\
         ## Como voltar\n\
         ```console\n\
         $ plantao switchover --expect-leader {to} --to {from} --reason retorno\n\
         ```\n\
         Se {from} é o líder preferido (`plantao node prefer {from}`), basta `plantao failback --reason retorno`.\n",
        from = leader.name,
        to = next.name
    );
    page(&body)
}

fn lost_node_page(cluster: &RunbookCluster, node: &RunbookNode) -> RunbookPage {
    let RunbookNode { name, number, site, country, medium, address, .. } = node;
    let leads = Some(node.number) == cluster.leader;
    let next = cluster.next_leaders(node.number);
    let left = next.len();
    let enough = left >= cluster.majority();
    let happens = match (leads, node.votes, enough) {
        (_, _, false) => {
            "Sem ele não há maioria: **o trabalho fica provisório** até ele voltar. Se ele se perdeu, siga `maioria-perdida.md` em vez do passo 4."
        }
        (true, _, true) => &format!(
            "Ele é o líder. **{}** assume sozinho em até três segundos; nada do que foi confirmado se perde.",
            join_names(&next)
        ),
        (false, true, true) => "O cluster continua gravando sem ele; ninguém precisa assumir.",
        (false, false, true) => "Ele não vota: o cluster continua como antes, com uma cópia a menos.",
    };
    let copies = if node.keyed {
        "As fotos que estavam nele também estão em outro nó."
    } else {
        "Enquanto ele está fora, **não há cópia externa do que é novo**: em um incêndio, isso se perderia. Tenha pressa."
    };
    let (browsers, theft) = if node.keyed {
        (
            " O sistema web novo tem outro `raiz.crt`: instale-o nos navegadores da unidade. Se a equipe está \
             trabalhando pelo acesso de contingência, ela fica parada até um gestor confirmar os navegadores em \
             *Proteção*: avise-o antes.",
            "A chave raiz que estava nele continua válida: sem tranca nem disco criptografado, o ladrão lê todos os \
             dados dos pacientes. Se ele tinha tranca, suspenda já o desbloqueio automático dele na página \
             *Proteção*; `plantao lock status` diz se ele foi desbloqueado de novo. Avise hoje o encarregado de \
             dados. Troque as chaves com `plantao keys rotate`.",
        )
    } else {
        (
            "",
            "Ele não tinha a chave raiz, mas mostra códigos de pacientes e horários. Avise hoje o encarregado de dados.",
        )
    };
    let unlock_code = if node.keyed {
        " Se o sistema web diz *Computador trancado*, digite nele o código de desbloqueio da unidade."
    } else {
        ""
    };
    let fault_tolerance =
        if enough { &fault_tolerance_text(left, cluster.majority()) } else { "nada é confirmado até ele voltar" };
    let body = format!(
        "{} em **{site}** ({country}), mídia {medium}, endereço {address}.\n\n\
         ## Quem age\n\
         Quem está no local liga o servidor e olha a tela; a TI decide.\n\n\
         {}\n\
         ## Como saber\n\
         ```console\n\
         $ plantao status\n\
         ```\n\
         Na linha de {name} aparece \"sem resposta\". Se o comando disser \"nenhum cluster escolhido\", este computador \
         ainda não tem acesso: `{access}`.\n\n\
         ## O que acontece sozinho\n\
         {happens} Sobram {left} de {}: {fault_tolerance}. {copies}\n\n\
         ## O que fazer\n\
         1. O servidor está desligado: ligue. O serviço inicia junto, confere os arquivos e se atualiza \
         sozinho.{unlock_code}\n\
         2. Está ligado: nele, `systemctl status plantaod` e `journalctl -u plantaod -n 50`. Se o log mostra um \
         código, por exemplo: `plantao explain PLT-2101`.\n\
         3. A internet caiu: use o comando de teste que `plantao status` mostra; depois ligue para a operadora.\n\
         4. O disco ou o servidor se perdeu de vez: prepare outro servidor para entrar no lugar dele. **Nunca** \
         restaure uma cópia do diretório de dados.\n\n\
         ```console\n\
         $ plantao member replace {name} --invite --reason 'servidor perdido'\n\
         ```\n\n\
         Tenha à mão o pendrive da autoridade certificadora e a chave de recuperação. O comando mostra o que executar \
         no servidor novo. O nó antigo sai do cluster quando o novo estiver em dia, e o comando revoga os \
         certificados dele.{browsers}\n\n\
         **Em caso de furto**, não espere o servidor novo: `plantao pki revoke {number} --machine`. {theft}\n\n\
         ## Como conferir\n\
         ```console\n\
         $ plantao status --check\n\
         $ plantao digest --wait 60\n\
         $ plantao compliance 321\n\
         ```\n\
         Os três terminam sem erro: todos em dia, dados iguais e três cópias comprovadas.\n\n\
         ## Como voltar\n\
         {}\n",
        capitalised(node_kind_label(node)),
        contacts_section(cluster),
        cluster.voters_text(),
        match (leads, next.first()) {
            (true, Some(next)) if enough => format!(
                "Se {name} deve liderar de novo e não assumiu sozinho em alguns minutos:\n\
                 ```console\n$ plantao switchover --expect-leader {next} --to {name} --reason retorno\n```\n\
                 Se ele é o líder preferido (`plantao node prefer {name}`), basta `plantao failback --reason retorno`.",
                next = next.name
            ),
            _ => "Nada a fazer: ele volta sozinho ao que fazia antes.".to_owned(),
        },
        access = context_setup_command(cluster.nodes.iter().find(|other| other.number != node.number).or(Some(node))),
    );
    new_lost_node_page(name, cluster, &body)
}

fn lost_majority_page(cluster: &RunbookCluster) -> RunbookPage {
    let voters: Vec<&RunbookNode> = cluster.nodes.iter().filter(|node| node.votes).collect();
    let list: String = voters.iter().map(|node| format!("- {} ({})\n", node.name, node.site)).collect();
    let survivor = voters.first().map_or("NÓ", |node| node.name.as_str());
    let other_unit = cluster.nodes.iter().find(|node| node.keyed && node.name != survivor);
    let other_unit = other_unit.map_or("unidade-nova", |node| node.name.as_str());
    let revocation =
        |node: &RunbookNode| format!("   - {}: `plantao pki revoke {} --machine`\n", node.name, node.number);
    let revocations: String = cluster.nodes.iter().map(revocation).collect();
    let body = format!(
        "O cluster tem {} e só confirma gravações se pelo menos {majority} funcionarem. O trabalho segue provisório em cada \
         unidade cujo nó funciona.\n\n\
         {list}\n\
         {relay}## Quem age\n\
         Duas pessoas juntas: a TI e quem responde pela clínica.\n\n\
         {}\n\
         ## Tenha à mão\n\
         O pendrive da autoridade certificadora e a chave de recuperação. Sem eles, nenhum servidor novo entra no \
         cluster. Se o seu computador não tem acesso, informe o endereço do nó que sobrou: `{access}`.\n\n\
         ## Como saber\n\
         ```console\n\
         $ plantao status --stale\n\
         ```\n\
         Aparece \"SEM QUÓRUM\". Avise as unidades (`aviso-a-equipe.md`) antes de continuar.\n\n\
         ## O que fazer\n\
         1. **Ligue os votantes que pararam.** Basta chegar a {majority}: ligar um servidor ou restabelecer a internet \
         resolve, sem perder nada. Espere por isso enquanto houver esperança: as unidades com nó ligado trabalham em \
         modo provisório.\n\
         2. Só se os outros se perderam de vez (incêndio, furto, discos queimados), e as duas pessoas concordam: \
         recupere o cluster com o nó que sobrou. Você **pode perder o que foi confirmado por último**; o comando diz \
         quanto e pergunta antes de agir. Com o nó que sobrou no lugar de {survivor}:\n\n\
         ```console\n\
         $ plantao quorum show --stale\n\
         $ plantao quorum recover --keep {survivor} --reason 'maioria perdida' --dry-run\n\
         $ plantao quorum recover --keep {survivor} --reason 'maioria perdida'\n\
         ```\n\n\
         3. Antes disso, guarde os discos dos nós perdidos, se existirem: não os apague e **não os ligue depois**.\n\
         4. Convide cada servidor novo, por exemplo: `plantao member add {other_unit}`. Para o nó externo, acrescente \
         `--off-site`. Se não sobrou nenhuma unidade, o primeiro servidor novo pede a chave de recuperação.\n\
         5. Revogue os certificados de cada servidor perdido, e só deles:\n\n\
         {revocations}\n\
         A chave raiz das unidades perdidas continua válida. Em caso de furto, avise hoje o encarregado de dados e \
         troque as chaves com `plantao keys rotate`.\n\n\
         6. Instale nos navegadores o `raiz.crt` de cada sistema web novo.\n\n\
         ## Como conferir\n\
         ```console\n\
         $ plantao status\n\
         $ plantao history\n\
         ```\n\
         Há um líder. Depois do passo 2, o histórico mostra a partir de quando algo pode ter se perdido: confira com \
         cada unidade os horários marcados depois disso.\n\n\
         ## Como voltar\n\
         Do passo 1, não há nada a desfazer. Do passo 2 **não há volta**: os nós antigos são recusados e precisam \
         entrar de novo, como nós novos.\n",
        cluster.voters_text(),
        contacts_section(cluster),
        majority = cluster.majority(),
        access = context_setup_command(voters.first().copied()),
        relay = relay::recovery_warning(cluster),
    );
    new_page("maioria-perdida.md", "A maioria dos nós parou", cluster, &body)
}
