//! The links from screens and error codes into the manual.

use super::ROOT;
use plantao_manual::CODES_PAGE;
use plantao_messages::codes;
use std::fmt::Display;

/// Maps each route to its section of the manual. An unlisted route takes the section of its parent path.
const SECTIONS: &[(&str, &str)] = &[
    ("/", "equipe/posso-atender.html"),
    ("/acessos", "equipe/encarregado.html#ver-quem-acessou-os-dados-de-um-paciente"),
    ("/agenda", "equipe/agenda.html"),
    ("/agendamento", "equipe/agenda.html#agendar"),
    ("/agendamento/cancelar", "equipe/agenda.html#cancelar"),
    ("/arquivo", "equipe/fotos-e-documentos.html#arquivo-no-paciente-errado"),
    ("/bloqueio", "equipe/encaixes-e-bloqueios.html#bloquear-um-horário"),
    ("/cartao", "equipe/computador-trancado.html"),
    ("/certificado", "operacao/sistema-web.html#sem-alerta-no-navegador"),
    ("/convite", "equipe/entrar.html#criar-o-seu-acesso"),
    ("/copias", "equipe/copia-do-paciente.html#baixar-a-cópia"),
    ("/desfazer", "equipe/alguem-apagou.html#desfazer-as-mudanças-de-um-dia"),
    ("/documento", "equipe/fotos-e-documentos.html#anexar-um-documento"),
    ("/documentos", "equipe/fotos-e-documentos.html#anexar-um-documento"),
    ("/entrar", "equipe/entrar.html#entrar"),
    ("/foto", "equipe/fotos-e-documentos.html#ver-e-comparar"),
    ("/fotos", "equipe/fotos-e-documentos.html#adicionar-fotos"),
    ("/importacao", "equipe/importar.html#conferir-a-prévia"),
    ("/importar", "equipe/importar.html"),
    ("/importar/desfazer", "equipe/importar.html#desfazer-uma-importação"),
    ("/parecidos", "equipe/pacientes.html#cadastros-parecidos"),
    ("/juntar", "equipe/pacientes.html#o-paciente-tem-dois-cadastros"),
    ("/mudancas", "equipe/copiar-o-dia.html"),
    ("/paciente", "equipe/pacientes.html#cadastrar-um-paciente"),
    ("/pacientes", "equipe/pacientes.html#buscar-um-paciente"),
    ("/pendencia", "equipe/pendencias.html"),
    ("/pendencias", "equipe/pendencias.html"),
    ("/pessoa", "equipe/alterar-pessoa.html"),
    ("/pessoas", "equipe/gestor.html"),
    ("/programas", "equipe/programas.html"),
    ("/privacidade", "equipe/privacidade.html"),
    ("/privacidade/ajustes", "equipe/alertas-de-uso.html#mudar-os-limites"),
    ("/privacidade/alertas", "equipe/alertas-de-uso.html"),
    ("/privacidade/bloqueios", "equipe/privacidade.html#registrar-e-retirar-um-bloqueio-legal"),
    ("/privacidade/chaves", "equipe/troca-de-chaves.html"),
    ("/privacidade/copias", "equipe/copia-do-paciente.html"),
    ("/privacidade/declaracao", "equipe/relatorios.html#manter-o-inventário"),
    ("/privacidade/eliminacao", "equipe/privacidade.html#confirmar-uma-eliminação"),
    ("/privacidade/eliminacoes", "equipe/privacidade.html#confirmar-uma-eliminação"),
    ("/privacidade/estatisticas", "equipe/relatorios.html#baixar-estatísticas"),
    ("/privacidade/incidente", "equipe/incidentes.html"),
    ("/privacidade/incidentes", "equipe/incidentes.html"),
    ("/privacidade/inventario", "equipe/relatorios.html#manter-o-inventário"),
    ("/privacidade/lista", "equipe/pacientes-eliminados.html"),
    ("/privacidade/paciente", "equipe/privacidade.html#atender-o-pedido-de-um-paciente"),
    ("/privacidade/paises", "equipe/relatorios.html#confirmar-os-países"),
    ("/privacidade/relatorio", "equipe/privacidade.html#guardar-o-relatório"),
    ("/privacidade/revisao", "equipe/relatorios.html#assinar-a-revisão-de-acessos"),
    ("/privacidade/vencidos", "equipe/privacidade.html#eliminar-os-dados-com-prazo-vencido"),
    ("/prontuario", "equipe/prontuario.html"),
    ("/prorrogar", "equipe/sem-internet.html#quando-a-falha-dura-dias"),
    ("/protecao", "equipe/protecao.html"),
    ("/registro", "equipe/prontuario.html#corrigir-um-registro"),
    ("/revogar", "equipe/fotos-e-documentos.html#registrar-ou-revogar-um-termo"),
    ("/senha", "equipe/entrar.html#trocar-a-senha"),
    ("/termos", "equipe/fotos-e-documentos.html#registrar-ou-revogar-um-termo"),
    ("/unidade", "equipe/unidade.html"),
];

/// The address of the help for the screen at `path`, or of the contents.
pub(crate) fn help_url_for_path(path: &str) -> String {
    let covers = |route: &str| path.strip_prefix(route).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    let nearest = SECTIONS.iter().filter(|(route, _)| covers(route)).max_by_key(|(route, _)| route.len());
    format!("{ROOT}{}", nearest.map_or("", |(_, section)| *section))
}

/// Returns the manual's URL for an error code, or `None` for a code that only a newer node knows.
pub(crate) fn error_code_url(number: u32) -> Option<String> {
    codes::find_code(number).map(|_| format!("{ROOT}{CODES_PAGE}#plt-{number}"))
}

/// Renders the error code `PLT-nnnn` as HTML.
pub(crate) fn code_link(number: impl Display) -> String {
    with_code_links(format!("PLT-{number}"))
}

/// Escapes `text` as the templates do, and links each code in it. The link opens another tab, so a refused form keeps its text.
pub(crate) fn with_code_links(text: impl Display) -> String {
    let escape = |text: String, sign: char| text.replace(sign, &format!("&#{};", u32::from(sign)));
    let escaped = ['&', '<', '>', '"', '\''].into_iter().fold(text.to_string(), escape);
    let mut parts = escaped.split("PLT-");
    let mut html = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (digits, rest) = part.split_at(part.bytes().take_while(u8::is_ascii_digit).count());
        html.push_str(&match digits.parse().ok().and_then(error_code_url) {
            Some(address) => format!(r#"<a href="{address}" target="_blank" rel="noreferrer">PLT-{digits}</a>{rest}"#),
            None => format!("PLT-{part}"),
        });
    }
    html
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn every_help_link_leads_to_an_existing_manual_section() {
        let manual = crate::help::build_manual(plantao_manual::read_sources("../docs".as_ref()).unwrap());
        for &(_, section) in SECTIONS {
            let (path, anchor) = section.split_once('#').unwrap_or((section, ""));
            let html = manual.page(ROOT, path).expect(section).body_html;
            assert!(anchor.is_empty() || html.contains(&format!(" id=\"{anchor}\"")), "{section}");
        }
        let html = manual.page(ROOT, CODES_PAGE).unwrap().body_html;
        for address in codes::all_codes().map(|code| error_code_url(code.number).unwrap()) {
            assert!(html.contains(&format!(" id=\"{}\"", address.split_once('#').unwrap().1)), "{address}");
        }
    }

    #[test]
    fn every_route_maps_to_a_manual_section() {
        let without_screen = ["/pulso", "/presenca", "/inicio", "/trocar", "/sair", "/imagem"];
        let routes =
            include_str!("../pages/mod.rs").split(".route(\"").skip(1).filter_map(|rest| rest.split('"').next());
        let screens = Vec::from_iter(routes.filter(|route| !route.contains('.') && !without_screen.contains(route)));
        assert!(screens.len() > 20);
        for route in screens {
            assert_ne!(help_url_for_path(route), ROOT, "add {route} to SECTIONS");
        }
        assert_eq!(help_url_for_path("/privacidade/alertas/todos"), "/ajuda/equipe/alertas-de-uso.html");
        assert_eq!(help_url_for_path("/agendas"), ROOT);
    }

    #[test]
    fn only_known_codes_become_links_and_the_rest_stays_text() {
        assert!(code_link(2001).starts_with(r#"<a href="/ajuda/codigos.html#plt-2001""#));
        assert_eq!(with_code_links("<b> & PLT-20011 PLT-é"), "&#60;b&#62; &#38; PLT-20011 PLT-é");
    }
}
