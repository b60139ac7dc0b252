//! What the exit codes of the tool mean, one clause each, for help pages and for `explain`.

use super::Lang;

/// The meaning of a code; empty: there is no such one.
pub const fn meaning(lang: Lang, code: u8) -> &'static str {
    let (pt_br, en) = match code {
        0 => ("concluído", "done"),
        1 => ("falhou; veja a mensagem", "failed, see the message"),
        2 => ("comando incorreto, ou faltou confirmar", "wrong usage, or not confirmed"),
        3 => ("parte dos itens falhou", "some items failed"),
        4 => ("algo precisa de atenção", "something needs attention"),
        5 => ("sem quórum ou sem líder", "no quorum or no leader"),
        6 => ("recusado por segurança", "refused by a safety check"),
        7 => ("não encontrado, ou há mais de um", "not found or ambiguous"),
        8 => ("sem permissão", "permission denied"),
        9 => ("dados danificados ou diferentes", "integrity failure found"),
        10 => ("funcionou, mas a meta não foi cumprida", "ran, but the goal was not met"),
        11 => ("já em uso", "already in use"),
        12 => ("sem conexão", "cannot connect"),
        13 => ("provisório: gravado só em um nó", "provisional: saved on one node only"),
        124 => ("resultado desconhecido: pode ter sido feito", "outcome unknown: it may have been done"),
        130 => ("interrompido", "interrupted"),
        _ => ("", ""),
    };
    match lang {
        Lang::PtBr => pt_br,
        Lang::En => en,
    }
}
