//! Sentences about how nodes reach each other.

use crate::Lang;

/// A node whose failure would cut others off.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hub {
    /// Its name.
    pub name: String,
    /// The nodes that depend on it; `None` if all do.
    pub strands: Option<Vec<String>>,
}

impl Hub {
    /// The id under which an operator accepts this risk.
    #[must_use]
    pub fn risk_id(&self) -> String {
        crate::todo::check_id("D12", if self.strands.is_some() { "hub-of-some" } else { "hub" })
    }

    /// Who depends on it, and the remedies.
    #[must_use]
    pub fn told(&self, lang: Lang) -> String {
        match &self.strands {
            Some(names) => hub_of_some(lang, &self.name, names.join(", ")),
            None => hub(lang, &self.name),
        }
    }
}

crate::sentences::sentences! {
    direct() = "direta", "direct";
    reverse(caller) = "direta; só {caller} consegue conectar", "direct; only {caller} can connect";
    relayed(relay) = "por meio de {relay}", "through {relay}";
    cut() = "caiu", "cut";
    bridged(relay) = "caiu; por enquanto, por meio de {relay}", "cut; through {relay} meanwhile";
    silent() = "sem resposta", "no answer";
    heading() = "Conexões entre os nós:", "Links between the nodes:";
    hub(name) =
        "▲ As unidades só se alcançam por meio de {name}: se ele parar, elas passam ao modo provisório → encaminhe a \
         porta 7402 para uma unidade, use IPv6 ou inclua um segundo servidor com endereço público",
        "▲ The units reach each other only through {name}: if it stops, they can only work provisionally → forward \
         port 7402 to one unit, use IPv6, or add a second server with a public address";
    hub_of_some(name, others) =
        "▲ Se {name} parar, modo provisório em: {others} → encaminhe a porta 7402 para uma unidade votante, use IPv6 \
         em todas ou inclua um segundo servidor com endereço público",
        "▲ If {name} stops, these can only work provisionally: {others} → forward port 7402 to a voting unit, use \
         IPv6 in all units, or add a second server with a public address";
    out_of_sight() =
        "▲ Nenhum servidor com endereço público responde, e sem ele as unidades atrás de NAT não aparecem aqui: elas \
         podem estar funcionando → confira a internet daqui; se ela funciona, recupere primeiro o servidor público, e \
         não use plantao quorum recover",
        "▲ No server with a public address answers, and without one the units behind NAT cannot be seen from here: \
         they may be running → check the internet link here; if it works, bring the public server back first, and do \
         not use plantao quorum recover";
    hub_during_cut(name) =
        "▲ Enquanto isso, o tráfego passa por {name}: se ele também parar, unidades passam ao modo provisório.",
        "▲ Meanwhile the traffic goes through {name}: if it stops too, units can only work provisionally.";
}
