//! The pages of the alerts, as they are in `docs/operations`: what `plantao explain PlantaoNoLeader` prints. An operator
//! on call may have the CLI and no manual. The rules themselves are in `deploy/prometheus/rules.yml`; a test of the
//! workspace checks this list against them.
//!
//! ```text
//! # NAME  ─ summary and severity
//! ## Meaning · ## First look · ## Remedy · ## When to call                              docs/operations/alerts, English
//! ## O que significa · … · ## O que dizer à equipe                                      docs/operations/alertas, Portuguese
//! ```

use super::Lang;

/// An alert's page in both languages.
#[derive(Debug)]
pub struct AlertPage {
    /// The alert's name in the Prometheus rules.
    pub name: &'static str,
    pt_br: &'static str,
    en: &'static str,
}

macro_rules! alerts {
    ($($name:literal,)*) => {
        &[$(AlertPage {
            name: $name,
            pt_br: include_str!(concat!("../../../docs/operations/alertas/", $name, ".md")),
            en: include_str!(concat!("../../../docs/operations/alerts/", $name, ".md")),
        },)*]
    };
}

/// All alerts, sorted by name.
pub static ALERTS: &[AlertPage] = alerts!["PlantaoAttention", "PlantaoFault", "PlantaoNoLeader", "PlantaoUnreachable",];

/// The alert of this name, in any case, with or without `Plantao` before it.
pub fn find_alert(name: &str) -> Option<&'static AlertPage> {
    let short = |name: &str| {
        let lower = name.to_ascii_lowercase();
        lower.strip_prefix("plantao").unwrap_or(&lower).to_owned()
    };
    ALERTS.iter().find(|alert| short(alert.name) == short(name))
}

impl AlertPage {
    /// Returns the whole page as Markdown.
    pub const fn markdown(&self, lang: Lang) -> &'static str {
        pick_language(lang, self.pt_br, self.en)
    }

    /// Whether the alert must wake the operator on call.
    pub fn is_critical(&self) -> bool {
        self.en.contains("Severity: critical.")
    }

    /// Returns the section that explains the alert.
    pub fn meaning(&self, lang: Lang) -> String {
        section_text(self.markdown(lang), pick_language(lang, "O que significa", "Meaning"))
    }

    /// Returns the commands to run first.
    pub fn commands_to_run_first(&self) -> Vec<&'static str> {
        self.en.lines().filter_map(|line| line.strip_prefix("$ ")).collect()
    }

    /// Returns the section with the remedy.
    pub fn remedy(&self, lang: Lang) -> String {
        section_text(self.markdown(lang), pick_language(lang, "O que fazer", "Remedy"))
    }

    /// Returns the section that says when to escalate, and to whom.
    pub fn when_to_call(&self, lang: Lang) -> String {
        section_text(self.markdown(lang), pick_language(lang, "Quando chamar", "When to call"))
    }
}

const fn pick_language(lang: Lang, pt_br: &'static str, en: &'static str) -> &'static str {
    match lang {
        Lang::PtBr => pt_br,
        Lang::En => en,
    }
}

/// The text below a heading up to the next, its lines joined; empty if the page lacks the heading.
fn section_text(page: &str, heading: &str) -> String {
    let below = page.lines().skip_while(|line| line.strip_prefix("## ") != Some(heading)).skip(1);
    let lines: Vec<&str> = below.take_while(|line| !line.starts_with('#')).map(str::trim).collect();
    lines.join(" ").trim().to_owned()
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    /// An operator on call must find the same sections on every page.
    #[test]
    fn every_alert_page_has_each_section_in_both_languages() {
        let headings =
            |page: &'static str| -> Vec<&str> { page.lines().filter(|line| line.starts_with('#')).collect() };
        for alert in ALERTS {
            let title = format!("# {}", alert.name);
            let en = [title.as_str(), "## Meaning", "## First look", "## Remedy", "## When to call"];
            assert_eq!(headings(alert.en), en, "{}", alert.name);
            let pt_br = [&title, "## O que significa", "## Primeira olhada", "## O que fazer", "## Quando chamar"];
            assert_eq!(headings(alert.pt_br)[..5], pt_br, "{}", alert.name);
            assert_eq!(headings(alert.pt_br)[5..], ["## O que dizer à equipe"], "{}", alert.name);
            for lang in [Lang::PtBr, Lang::En] {
                for text in [alert.meaning(lang), alert.remedy(lang), alert.when_to_call(lang)] {
                    assert!(text.len() > 15, "{} says nothing: {text:?}", alert.name);
                }
            }
            assert!(!alert.commands_to_run_first().is_empty(), "{}", alert.name);
            let looks = |page: &'static str| page.lines().filter(|line| line.starts_with("$ ")).collect::<Vec<_>>();
            assert_eq!(looks(alert.en), looks(alert.pt_br), "{}", alert.name);
            let severities = [alert.en.contains("Severity: critical."), alert.pt_br.contains("Gravidade: crítico.")];
            assert_eq!(severities, [alert.is_critical(); 2], "{}", alert.name);
        }
    }

    #[test]
    fn an_alert_is_found_by_its_name_in_any_case_and_by_no_other() {
        assert_eq!(find_alert("PlantaoNoLeader").unwrap().name, "PlantaoNoLeader");
        assert_eq!(find_alert("noleader").unwrap().name, "PlantaoNoLeader");
        for name in ["", "Plantao", "PLT-1204", "NoLeade", "PlantaoPlantaoNoLeader"] {
            assert!(find_alert(name).is_none(), "{name}");
        }
    }
}
