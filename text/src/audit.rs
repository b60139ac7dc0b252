//! Portuguese of what the network names by keys, in its audit trail and elsewhere: areas, deeds, things, profiles. Programs
//! read the keys themselves, in every language.

use super::Lang;

/// Key, Portuguese.
const KEYS: &[(&str, &str)] = &[
    // Areas.
    ("directory", "cadastro"),
    ("patients", "pacientes"),
    ("agenda", "agenda"),
    ("records", "registros"),
    ("consents", "consentimentos"),
    ("audit", "auditoria"),
    ("cluster", "rede"),
    ("keys", "chaves"),
    ("images", "imagens"),
    ("documents", "documentos"),
    ("unit_documents", "documentos da unidade"),
    ("pending", "pendência"),
    ("privacy", "privacidade"),
    ("backups", "backups de computadores"),
    ("computer", "computador"),
    ("copy_request", "pedido de cópia"),
    ("alert", "alerta"),
    ("incident", "incidente"),
    ("access_review", "revisão de acessos"),
    // What was done.
    ("read", "consultou"),
    ("create", "criou"),
    ("amend", "corrigiu"),
    ("move", "mudou de lugar"),
    ("change_state", "mudou a situação"),
    ("revoke", "revogou"),
    ("encaixe", "fez encaixe"),
    ("join", "entrou na rede"),
    ("hand_key", "entregou a chave"),
    ("commit", "confirmou"),
    ("discard", "descartou"),
    ("note_copies", "registrou cópias"),
    ("expire", "venceu"),
    ("restore", "restaurou"),
    ("withdraw", "retirou"),
    ("drill", "fez simulado"),
    ("merge", "unificou"),
    ("separate", "separou"),
    ("sign_in", "entrou"),
    ("sign_out", "saiu"),
    ("confirm", "confirmou"),
    ("reset", "redefiniu"),
    ("review", "revisou"),
    ("emergency", "abriu em emergência"),
    ("hold", "abriu pendência"),
    ("erase", "eliminou"),
    ("extend", "prorrogou o modo provisório"),
    ("block", "alterou bloqueio"),
    ("person", "pessoa"),
    ("people", "pessoas"),
    ("unconfirmed", "aguarda confirmação"),
    ("invited", "convite aberto"),
    ("active", "ativo"),
    ("locked", "bloqueado"),
    ("ended", "encerrado"),
    // With what.
    ("unit", "unidade"),
    ("practitioner", "profissional"),
    ("room", "sala"),
    ("patient", "paciente"),
    ("appointment", "agendamento"),
    ("record", "registro"),
    ("consent", "consentimento"),
    ("node", "nó"),
    ("image", "imagem"),
    ("document", "documento"),
    ("many", "vários"),
    // Kinds of images.
    ("photo", "foto"),
    ("before", "antes"),
    ("after", "depois"),
    ("exam", "exame"),
    // Kinds of documents.
    ("term", "termo assinado"),
    ("report", "laudo ou relatório"),
    ("contract", "contrato"),
    ("other", "outro"),
    // Why a certificate was revoked.
    ("key-compromise", "chave exposta"),
    ("superseded", "substituído"),
    ("cessation-of-operation", "fora de uso"),
    ("affiliation-changed", "mudou de função"),
    ("privilege-withdrawn", "perdeu a permissão"),
    // By whom.
    ("reception", "recepção"),
    ("clinician", "profissional de saúde"),
    ("finance", "financeiro"),
    ("manager", "gestor"),
    ("operator", "operador"),
    ("auditor", "auditor"),
    ("dpo", "encarregado de dados"),
    ("integration", "programa"),
];

/// A key in this language; one that is not known stays as it is.
pub fn told(lang: Lang, key: &str) -> &str {
    match lang {
        Lang::En => key,
        Lang::PtBr => KEYS.iter().find(|(known, _)| *known == key).map_or(key, |(_, told)| told),
    }
}

/// Key, English, Portuguese. The area `backups` reuses the actions of others, whose usual words would mislead.
const BACKUP_DEEDS: &[(&str, &str, &str)] = &[
    ("read", "opened the backups", "abriu os backups"),
    ("create", "added", "cadastrou"),
    ("amend", "changed quota or period", "mudou a cota ou o intervalo"),
    ("withdraw", "removed", "retirou dos backups"),
    ("reset", "renewed the account", "renovou a senha da conta"),
    ("review", "asked for the passwords", "pediu as senhas"),
    ("confirm", "confirmed the handover", "confirmou a entrega das senhas"),
    ("discard", "declined the handover", "recusou a entrega das senhas"),
    ("hand_key", "got the passwords", "recebeu as senhas"),
    ("change_state", "allowed or ended pruning", "liberou ou encerrou a limpeza"),
    ("restore", "undid deletions", "desfez exclusões"),
    ("hold", "reported a failure", "informou uma falha"),
    ("commit", "stored a snapshot or key", "guardou um snapshot ou uma chave"),
    ("revoke", "deleted a snapshot or key", "apagou um snapshot ou uma chave"),
    ("expire", "dropped expired or lost files", "descartou arquivos vencidos ou perdidos"),
];

/// What was done in the area `module`, in this language.
pub fn deed<'a>(lang: Lang, module: &str, action: &'a str) -> &'a str {
    match (BACKUP_DEEDS.iter().find(|(key, ..)| module == "backups" && *key == action), lang) {
        (Some((_, english, _)), Lang::En) => english,
        (Some((.., portuguese)), Lang::PtBr) => portuguese,
        (None, _) => told(lang, action),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_action_on_backups_has_its_own_words() {
        assert_eq!(deed(Lang::PtBr, "backups", "hold"), "informou uma falha");
        assert_eq!(deed(Lang::En, "backups", "review"), "asked for the passwords");
        assert_eq!(deed(Lang::PtBr, "pending", "hold"), "abriu pendência");
        assert_eq!(deed(Lang::En, "backups", "note_copies"), "note_copies");
    }
}
