//! The runbook texts for a cluster of one unit and the off-site node, where neither has a majority alone.

use super::{RunbookCluster, RunbookNode, RunbookPage, contacts_section, context_setup_command, new_lost_node_page};

/// The other node, if this is such a cluster.
pub(super) fn other_node_of_pair<'a>(cluster: &'a RunbookCluster, node: &RunbookNode) -> Option<&'a RunbookNode> {
    let is_pair = cluster.nodes.len() == 2 && cluster.voter_count() == 2;
    cluster.nodes.iter().find(|other| is_pair && other.keyed != node.keyed)
}

pub(super) fn lost_partner_page(
    cluster: &RunbookCluster,
    RunbookNode { name, number, keyed, .. }: &RunbookNode,
    other: &RunbookNode,
) -> RunbookPage {
    let kept = &other.name;
    let (happens, first, flag, last) = if *keyed {
        (
            "Se só a internet caiu, a unidade **continua trabalhando em modo provisório**, e não há nada a recuperar. \
             Se o servidor parou, a equipe anota em papel. O nó externo tem tudo o que foi confirmado.",
            "Ligue o servidor, e digite o código de desbloqueio da unidade se o sistema web pedir. Se só o aparelho \
             quebrou, ponha o disco em outro.",
            "",
            "O servidor novo pede a chave de recuperação. Instale o `raiz.crt` do sistema web novo nos navegadores.\n\
             Se havia trabalho provisório, traga-o do disco antigo, do espelho ou do último disco de backup:\n\n\
             ```console\n\
             $ plantao outbox import /media/backup\n\
             ```\n\n\
             **Em caso de furto**, avise hoje o encarregado de dados e troque as chaves com `plantao keys rotate`.",
        )
    } else {
        (
            "A unidade **continua trabalhando em modo provisório**, sem prazo, a menos que a TI tenha definido um. \
             Esse trabalho só existe no servidor dela: **conecte o disco de backup todo dia**. Se o servidor \
             tem tranca, ele pede o código de desbloqueio depois de cada falta de energia.",
            "Confira a internet da unidade. No painel do provedor, confira a fatura e ligue o servidor.",
            " --off-site --call ENDEREÇO",
            "ENDEREÇO é o endereço público do servidor novo. A unidade confirma sozinha o trabalho provisório logo depois do primeiro comando.",
        )
    };
    let body = format!(
        "## Quem age\n\
         A TI. O passo 2 precisa também de quem responde pela clínica.\n\n\
         {contacts}\n\
         ## Como saber\n\
         ```console\n\
         $ plantao status --stale\n\
         ```\n\
         Na linha de {name} aparece \"sem resposta\". Use um computador que alcance {kept}. Se ele ainda não tem \
         acesso: `{access}`.\n\n\
         ## O que acontece sozinho\n\
         {happens}\n\n\
         ## O que fazer\n\
         1. {first} Se ele voltar, não há mais nada a fazer.\n\
         2. Só se {name} se perdeu de vez, deixe {kept} seguir sozinho e convide um servidor novo. Tenha à mão o \
         pendrive da autoridade certificadora e a chave de recuperação.\n\n\
         ```console\n\
         $ plantao quorum recover --keep {kept} --reason 'servidor perdido'\n\
         $ plantao pki revoke {number} --machine\n\
         $ plantao member add {name}{flag}\n\
         ```\n\n\
         {last}\n\n\
         ## Como conferir\n\
         ```console\n\
         $ plantao digest --wait 60\n\
         $ plantao outbox\n\
         $ plantao todo\n\
         ```\n\
         Os dados são iguais, nada espera na caixa de saída, e a lista diz o que ainda falta.\n\n\
         ## Como voltar\n\
         Do passo 2 **não há volta**. Guarde o disco antigo, e não ligue mais aquele nó.\n",
        contacts = contacts_section(cluster),
        access = context_setup_command(Some(other)),
    );
    new_lost_node_page(name, cluster, &body)
}
