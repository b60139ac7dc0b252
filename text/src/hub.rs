//! The loss of a hub, through which units behind NAT reach each other, and its replacement.

use crate::{Lang, links};

/// What to do while the hub with this number is silent.
#[must_use]
pub fn lost(lang: Lang, number: u64) -> String {
    format!("{}\n{}", links::out_of_sight(lang), replace(lang, number))
}

crate::sentences::sentences! {
    replace(number) =
        "  Se o relay se perdeu de vez: aponte o nome DNS dele para um servidor público novo, execute plantao pki \
         issue --node {number} --days 3 --out ponte, copie a pasta para lá e execute lá plantaod relay \
         ponte/node-{number}.crt --host NOME\n  Se as unidades o conhecem pelo IP e o novo tem outro, ponha \
         search_addresses = \"NOVO_IP:7402\" na seção [node] do plantaod.toml de cada unidade, reinicie o nó dela e \
         execute aqui: plantao context setup NOVO_IP",
        "  If the relay is lost for good: point its DNS name at a new public server, run plantao pki issue --node \
         {number} --days 3 --out relay, copy that folder there, and run there plantaod relay relay/node-{number}.crt \
         --host NAME\n  If the units know it by its IP address and the new server has another, put search_addresses = \
         \"NEW_IP:7402\" into the section [node] of each unit's plantaod.toml, restart its node, and run here: \
         plantao context setup NEW_IP";
    all_lost() =
        "  Se todos os servidores se perderam, restaure de um disco de backup: plantaod setup --restore, como na \
         página tudo-perdido do manual",
        "  If every server is lost, restore from a backup disk: plantaod setup --restore, as on the page \
         everything-lost of the manual";
    relaying(number, address) =
        "Este servidor é um relay temporário no lugar do nó {number}, em {address}. Ele não vota nem guarda dados. \
         Deixe-o ligado.",
        "This server relays in place of node {number}, at {address}. It has no vote and stores nothing. Leave it running.";
    nobody_calls(number) =
        "Nenhuma unidade se conectou. Confira se o nome do servidor perdido aponta para este (ou o search_addresses \
         de cada unidade), se a porta está aberta no firewall e se {number} é o número do nó perdido.",
        "No unit has connected. Check that the lost server's name (or each unit's search_addresses) points at this \
         one, that the firewall lets the port through, and that {number} is the lost server's node number.";
    relayed(nodes, number) =
        "Nós conectados a este servidor: {nodes}. Quando plantao status mostrar um líder, execute no seu computador, \
         com o nome do servidor perdido:\n    plantao member replace NOME --invite --reason perdido\n\
         Depois cole aqui a linha que ele mostrar. Se este servidor tem outro endereço que o perdido, execute lá \
         antes: plantao context setup ENDEREÇO. Se não houver líder em um minuto, confira se todas as unidades \
         aparecem aqui e se {number} é o número do servidor perdido.",
        "Nodes that are connected here: {nodes}. When plantao status shows a leader, run on your own computer, with \
         the name of the lost server:\n    plantao member replace NAME --invite --reason lost\n\
         Then paste here the line that it prints. If this server has another address than the lost one, first run \
         there: plantao context setup ADDRESS. If there is no leader within a minute, check that all units are listed \
         here and that {number} is the lost server's number.";
    no_invitation() =
        "Isso não é um convite. Cole a linha inteira que plantao member replace mostrou.",
        "That is not an invitation. Paste the whole line that plantao member replace printed.";
    not_joined(why) =
        "Este servidor não entrou no cluster: {why}\n\
         O relay temporário continua no ar. Repita plantao member replace e cole o convite novo.",
        "This server has not joined: {why}\nIt goes on relaying. Repeat plantao member replace, and paste the new invitation.";
}
