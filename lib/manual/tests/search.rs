//! The embedded manual, as a server uses it.
#![allow(clippy::unwrap_used, clippy::print_stdout)]

use plantao_manual::{CodeExplanation, EmbeddedFiles, Manual, QUERY_CHARS_MAX, embed, read_sources};
use std::sync::LazyLock;

static FILES: EmbeddedFiles = embed!("../../../docs");
/// The manual includes error codes, because they compete for the top results in the product too.
static MANUAL: LazyLock<Manual> = LazyLock::new(|| {
    let codes = include_str!("../../../docs/reference/errors.md").split("### PLT-").skip(1).map(|entry| {
        let line = entry.lines().find_map(|line| line.strip_prefix("- **Português:** ")).unwrap();
        let (what, fix) = line.split_once(" → ").unwrap_or((line, ""));
        let why = entry.lines().find_map(|line| line.strip_prefix("- **Causa:** "));
        CodeExplanation { number: entry[..4].parse().unwrap(), what, why, fix }
    });
    Manual::new(FILES.iter().map(|&(path, bytes)| (path.into(), bytes.into())).collect(), &Vec::from_iter(codes))
});

/// Returns the first three hits among the staff's guides, and the first three among the other pages.
fn top_three_hits(query: &str) -> Vec<String> {
    MANUAL
        .search(query)
        .chunk_by(|one, other| one.is_for_staff == other.is_for_staff)
        .flat_map(|hits| hits.iter().take(3))
        .map(|hit| hit.address.replace(".html", ""))
        .collect()
}

fn section_exists(section: &str) -> bool {
    let (path, anchor) = section.split_once('#').unwrap_or((section, ""));
    let page = MANUAL.page("/", &format!("{path}.html"));
    page.is_some_and(|page| anchor.is_empty() || page.body_html.contains(&format!(" id=\"{anchor}\"")))
}

#[test]
fn eighteen_of_twenty_questions_find_their_section_among_the_first_three() {
    let questions = Vec::from_iter(include_str!("questions.txt").lines().filter_map(|line| line.split_once(" | ")));
    assert_eq!(questions.len(), 20);
    let mut missed = Vec::new();
    for (question, right) in questions {
        let found = top_three_hits(question);
        for section in right.split(' ').chain(found.iter().map(String::as_str)) {
            assert!(section_exists(section), "the manual has no {section}");
        }
        if !right.split(' ').any(|section| found.iter().any(|one| one == section)) {
            missed.push(format!("{question}: {found:?}"));
        }
    }
    println!("{} of 20; missed: {missed:#?}", 20 - missed.len());
    assert!(missed.len() <= 2);
}

#[test]
fn reception_queries_rank_staff_guides_first() {
    for (question, section) in [
        ("como imprimir a agenda de amanhã", "equipe/agenda#imprimir-a-agenda"),
        ("acabou a luz", "equipe/computador-parou#se-acabou-a-luz"),
        ("marquei no horário errado", "equipe/agenda#remarcar"),
        ("paciente morreu", "equipe/pacientes#registrar-um-óbito"),
    ] {
        let found = top_three_hits(question);
        assert!(found[0].starts_with("equipe/") && found.iter().any(|one| one == section), "{question}: {found:?}");
    }
}

#[test]
fn error_code_finds_its_explanation_first() {
    for query in ["PLT-2001", "plt2001", "2001", "deu erro 2001 ao cancelar na agenda"] {
        assert_eq!(top_three_hits(query)[0], "codigos#plt-2001", "{query}");
    }
    assert!(section_exists("codigos#plt-2001") && top_three_hits("PLT-8765").is_empty());
    assert_ne!(top_three_hits("importar planilha de 2001")[0], "codigos#plt-2001");
}

#[test]
fn search_ignores_accents_case_endings_and_one_typo() {
    for (one, other) in [
        ("PRONTUÁRIOS", "prontuario"),
        ("evoluc\u{327}a\u{303}o", "evoluções"),
        ("bloqueio", "bloquear"),
        ("bakup", "backup"),
    ] {
        assert!(!top_three_hits(one).is_empty());
        assert_eq!(top_three_hits(one), top_three_hits(other));
    }
}

#[test]
fn odd_and_overlong_queries_find_nothing() {
    for query in ["", "de a o", "\0<>\"🦀", &format!("{} agenda", "ß".repeat(QUERY_CHARS_MAX))] {
        assert_eq!(MANUAL.search(query), [], "{query}");
    }
}

#[test]
fn every_page_and_picture_is_embedded_and_no_other_path_opens() {
    for path in read_sources("../../docs".as_ref())
        .unwrap()
        .keys()
        .filter(|path| [".md", ".png", ".svg"].iter().any(|end| path.ends_with(end)))
    {
        assert!(FILES.iter().any(|(name, _)| name == path), "{path} is new: touch docs/SUMMARY.md");
    }
    assert!(MANUAL.page("/ajuda/", "").unwrap().body_html.contains("href=\"/ajuda/equipe/agenda.html\""));
    assert!(section_exists("emergencia") && !section_exists("../README") && !section_exists("equipe"));
    assert!(MANUAL.page("/ajuda/", "emergencia.html").unwrap().body_html.contains("src=\"/ajuda/diagrams/"));
}

#[test]
fn search_for_a_renamed_term_finds_the_current_page() {
    for (query, page) in [
        ("perdi a senha de papel", "operacao/segredos-expostos"),
        ("ponto central", "operacao/unidade-isolada"),
        ("meio parado", "operacao/failover"),
        ("cópia antiga", "operacao/servidor-perdido"),
    ] {
        let found = top_three_hits(query);
        assert!(found.iter().any(|section| section.starts_with(page)), "{query}: {found:?}");
    }
}

#[test]
fn developer_pages_open_but_are_not_searched() {
    for (query, page) in [("byte formats", "formats"), ("decisions on storage", "decisions/storage")] {
        assert!(
            section_exists(page) && MANUAL.search(query).iter().all(|hit| !hit.address.starts_with(page)),
            "{query}"
        );
    }
}

#[test]
fn an_error_explanation_is_escaped_as_plain_text() {
    let code = CodeExplanation { number: 1, what: "<b> *a* [b](c)", why: None, fix: "`a --b`" };
    let html = Manual::new([].into(), &[code]).page("/", "codigos.html").unwrap().body_html;
    assert!(html.contains("&lt;b&gt; *a* [b](c)") && html.contains("<code>a --b</code>"), "{html}");
}
