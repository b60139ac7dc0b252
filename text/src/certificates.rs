//! Sentences of `plantao pki`, in both languages.

use super::Lang;

/// What is said while certificates are renewed, rotated or taken back.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum CertificateSay {
    /// Before taking one back.
    Revokes { identity: String, serial: String, until: String, node: bool },
    /// Taken back in the ledger only.
    NotPushed,
    /// Roots for which no list can be signed any more.
    RootsWithoutKey { count: usize },
    /// Before renewing on nodes.
    Renews { nodes: Vec<String> },
    /// No node needs it yet.
    NoneDue { next: String },
    /// Not at this hour.
    OutsideWindow { window: String },
    /// A new root is trusted by all nodes.
    RootAdded { bundle: String },
    /// Before the new root signs.
    Switches { nodes: Vec<String>, others: usize },
    /// After it does.
    Switched { others: usize },
    /// Before old roots are dropped.
    Finishes { others: usize },
    /// After that.
    Finished { bundle: String },
}

impl CertificateSay {
    /// The sentence.
    pub fn told(&self, lang: Lang) -> String {
        match lang {
            Lang::PtBr => self.portuguese(),
            Lang::En => self.english(),
        }
    }

    fn portuguese(&self) -> String {
        match self {
            Self::Revokes { identity, serial, until, node } => {
                let warning =
                    if *node { " · é um nó: fica fora do cluster até receber outro certificado" } else { "" };
                format!("Será revogado: {identity} · nº de série {serial} · válido até {until}{warning}")
            }
            Self::NotPushed => {
                "Os nós ainda não sabem da revogação → envie a nova lista: plantao pki crl --push".to_owned()
            }
            Self::RootsWithoutKey { count } => format!(
                "Sem lista de revogação para {}: a chave que a assinaria não está mais aqui.",
                super::pt_br::count(*count as u64, "certificado raiz", "certificados raiz")
            ),
            Self::Renews { nodes } => {
                format!("Nós cujos certificados serão renovados, um por vez: {}", nodes.join(", "))
            }
            Self::NoneDue { next } => format!("Nenhum nó precisa de certificado novo antes de {next}."),
            Self::OutsideWindow { window } => format!("Fora do horário {window}: nada foi feito."),
            Self::RootAdded { bundle } => format!(
                "Todos os nós já aceitam também a nova raiz. O sistema web a recebe sozinho. Troque o ca.crt dos \
                 programas e dos outros operadores por {bundle} e só então → plantao pki rotate-ca switch"
            ),
            Self::Switches { nodes, others } => format!(
                "A nova raiz passa a assinar, e estes nós recebem certificados novos, um por vez: {}. Sistemas web, \
                 pessoas e programas que continuam com a raiz antiga até a renovação: {others}.",
                nodes.join(", ")
            ),
            Self::Switched { others } => format!(
                "Certificados de pessoas e programas que falta renovar: {others} (plantao pki renew --now --out DIR NOME, com o nome do arquivo, sem .crt). \
                 Depois → plantao \
                 pki rotate-ca finish"
            ),
            Self::Finishes { others } => {
                format!(
                    "A raiz antiga deixa de valer. Certificados de pessoas e programas que deixam de valer com ela: {others}."
                )
            }
            Self::Finished { bundle } => {
                format!(
                    "Agora o cluster só confia no novo certificado raiz. Troque o ca.crt de todos os que \
                 usam o cluster por {bundle}."
                )
            }
        }
    }

    fn english(&self) -> String {
        match self {
            Self::Revokes { identity, serial, until, node } => {
                let warning = if *node { " · a node: it stays out of the cluster until it has another certificate" } else { "" };
                format!("Revokes: {identity} · serial {serial} · valid until {until}{warning}")
            }
            Self::NotPushed => "The nodes do not know of the revocation yet → send them the new revocation list: plantao pki crl --push".to_owned(),
            Self::RootsWithoutKey { count } => {
                format!("No revocation list can be signed for {count} root certificate(s): their keys are not here any more.")
            }
            Self::Renews { nodes } => format!("Renews the certificates of these nodes, one at a time: {}", nodes.join(", ")),
            Self::NoneDue { next } => format!("No node needs a new certificate before {next}."),
            Self::OutsideWindow { window } => format!("Outside the allowed hours {window}: nothing was done."),
            Self::RootAdded { bundle } => format!(
                "All nodes trust the new root as well. The web apps fetch it automatically. Give {bundle} to programs \
                 and other operators in place of their ca.crt, and only then → plantao pki rotate-ca switch"
            ),
            Self::Switches { nodes, others } => format!(
                "The new root signs from now on, and these nodes get a certificate signed by it, one after the other: \
                 {}. {others} other certificates remain signed by the old root until they are renewed.",
                nodes.join(", ")
            ),
            Self::Switched { others } => format!(
                "{others} certificate(s) of people and programs are still to be renewed (plantao pki renew --now --out DIR NAME, with the file's name without .crt); \
                 then → \
                 plantao pki rotate-ca finish"
            ),
            Self::Finishes { others } => {
                format!(
                    "The old root will no longer be trusted; {others} certificate(s) of people and programs will stop working."
                )
            }
            Self::Finished { bundle } => format!("Only the new root certificate is trusted now. Give {bundle} to every client in place of its ca.crt."),
        }
    }
}
