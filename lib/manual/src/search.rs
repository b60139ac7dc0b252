//! Ranks the sections of the manual with BM25F: a word counts more in a heading than in the text, and rare words count most.

use crate::terms::{is_one_edit_apart, search_terms};
use crate::{CODES_PAGE, CODES_SOURCE, ENGLISH, INTERNALS, ManualFiles, PORTUGUESE, language_of, render, source_text};
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};

/// The search ignores the rest of a query. A pasted error message fits.
pub const QUERY_CHARS_MAX: usize = 300;
/// The maximum number of hits for staff, and separately for operators.
const HITS_MAX: usize = 5;
/// A staff guide that scores below this fraction of the best section is dropped, because it only shares a word with an operator's
/// question.
const STAFF_SHARE_MIN: f32 = 0.5;
/// One page never fills the first three places.
const HITS_PER_PAGE_MAX: usize = 2;
const EXCERPT_CHARS_MAX: usize = 220;
/// A shorter term gets no spelling correction, because it is one letter away from too many others.
const CORRECTED_BYTES_MIN: usize = 5;
/// BM25's `k1` and `b`, within their usual ranges.
const SATURATION: f32 = 1.6;
const LENGTH_EFFECT: f32 = 0.6;
/// The approximate mean number of terms in a section of the manual.
const SECTION_TERMS: f32 = 70.0;
/// These weights are relative to one occurrence of the typed word in a section's text.
const HEADING_WEIGHT: f32 = 4.0;
const TITLE_WEIGHT: f32 = 1.5;
const SYNONYM_WEIGHT: f32 = 0.85;
/// The gain of a section whose whole heading is in the query.
const HEADING_BONUS: f32 = 0.4;
/// Twice as many matched words raise a score by about a quarter.
const COVERAGE_EXPONENT: f32 = 0.3;

/// A section that was found. All fields are plain text.
#[derive(Debug, PartialEq, Eq)]
pub struct SearchHit {
    /// The page, with an anchor unless this is its first section.
    pub address: String,
    /// The page's title, and the section's heading.
    pub title: String,
    /// The passage that has most words of the query.
    pub excerpt: String,
    /// Whether the section is in the staff's guides, or explains the error code in the query. Such hits come first.
    pub is_for_staff: bool,
    /// Whether no section fits the query better.
    pub is_best: bool,
}

pub(crate) struct SearchIndex {
    entries: Vec<IndexedSection>,
    /// For each term, the entries that have it and its weighted frequency there.
    postings: HashMap<String, Vec<(usize, f32)>>,
    /// The terms of an everyday phrase, and those that the manual uses for it.
    synonyms: Vec<(Vec<String>, Vec<String>)>,
}

struct IndexedSection {
    page: usize,
    address: String,
    title: String,
    text: String,
    heading_terms: Vec<String>,
    weight: f32,
}

/// One word of a query: the terms that may stand for it, each with its weight.
type Alternatives<'a> = Vec<(&'a str, f32)>;

impl SearchIndex {
    pub(crate) fn new(sources: &ManualFiles) -> Self {
        let mut index = Self { entries: Vec::new(), postings: HashMap::new(), synonyms: load_synonyms() };
        let internals = render::link_targets(source_text(sources, INTERNALS).unwrap_or_default());
        for (page, path) in sources.keys().enumerate() {
            if let Some(stem) = path.strip_suffix(".md")
                && ![PORTUGUESE.contents, ENGLISH.contents, INTERNALS].contains(&path.as_str())
                && !internals.contains(path)
                && !path.starts_with("decisions/")
            {
                index.insert_page(page, stem, source_text(sources, path).unwrap_or_default(), page_weight(path));
            }
        }
        index.postings.values_mut().for_each(Vec::shrink_to_fit);
        index
    }

    fn insert_page(&mut self, page: usize, stem: &str, markdown: &str, weight: f32) {
        let sections = render::split_sections(markdown);
        let page_title = sections.first().map(|first| first.heading.clone()).unwrap_or_default();
        let title_terms = search_terms(&page_title);
        for (at, render::Section { heading, anchor, text }) in sections.into_iter().enumerate() {
            let (heading_terms, text_terms) = (search_terms(&heading), search_terms(&text));
            let text_weight = 1.0 / (1.0 - LENGTH_EFFECT + LENGTH_EFFECT * text_terms.len() as f32 / SECTION_TERMS);
            let fields = [(&title_terms, TITLE_WEIGHT), (&heading_terms, HEADING_WEIGHT), (&text_terms, text_weight)];
            for (field, weight) in fields {
                for term in field {
                    let postings = self.postings.entry(term.clone()).or_default();
                    match postings.last_mut() {
                        Some((entry, frequency)) if *entry == self.entries.len() => *frequency += weight,
                        _ => postings.push((self.entries.len(), weight)),
                    }
                }
            }
            let (address, title) = match at {
                0 => (format!("{stem}.html"), heading),
                _ => (format!("{stem}.html#{anchor}"), format!("{page_title} › {heading}")),
            };
            self.entries.push(IndexedSection { page, address, title, text, heading_terms, weight });
        }
    }

    pub(crate) fn search(&self, query: &str) -> Vec<SearchHit> {
        let query = String::from_iter(query.chars().take(QUERY_CHARS_MAX));
        let mut typed = search_terms(&query);
        let codes = error_code_addresses(&typed);
        // The term `plt` would match every error code.
        typed.retain(|term| term != "plt");
        let words = self.expand_query_terms(&typed);
        let is_asked = |term: &&String| words.iter().flatten().any(|(asked, _)| asked == term);
        let mut ranked = Vec::new();
        for (entry, score) in self.entries.iter().zip(self.score_sections(&words)) {
            if codes.contains(&entry.address) {
                ranked.push((entry, f32::INFINITY));
            } else if score > 0.0 {
                let share = entry.heading_terms.iter().filter(is_asked).count() as f32
                    / entry.heading_terms.len().max(1) as f32;
                ranked.push((entry, score * entry.weight * (1.0 + HEADING_BONUS * share)));
            }
        }
        ranked.sort_by(|(_, one), (_, other)| other.total_cmp(one));
        let mut shown = BTreeMap::new();
        ranked.retain(|(entry, _)| {
            *shown.entry(entry.page).and_modify(|count| *count += 1).or_insert(1) <= HITS_PER_PAGE_MAX
        });
        let score_min = ranked.first().map_or(0.0, |(_, best)| best * STAFF_SHARE_MIN);
        let best = ranked.first().map(|(entry, _)| entry.address.clone());
        let (mut staff, others): (Vec<_>, Vec<_>) =
            ranked.into_iter().partition(|(entry, score)| entry.address.starts_with("equipe/") || score.is_infinite());
        staff.retain(|(_, score)| *score >= score_min);
        let hit = |entry: &IndexedSection, is_for_staff| SearchHit {
            address: entry.address.clone(),
            title: entry.title.clone(),
            excerpt: best_excerpt(&entry.text, &words),
            is_for_staff,
            is_best: best.as_ref() == Some(&entry.address),
        };
        let first = staff.into_iter().take(HITS_MAX).map(|(entry, _)| hit(entry, true));
        first.chain(others.into_iter().take(HITS_MAX).map(|(entry, _)| hit(entry, false))).collect()
    }

    fn expand_query_terms<'a>(&'a self, typed: &'a [String]) -> Vec<Alternatives<'a>> {
        let mut words = BTreeMap::new();
        for (at, term) in typed.iter().enumerate() {
            let word = words.entry(term).or_insert_with(|| vec![(term.as_str(), 1.0)]);
            let is_part_of =
                |phrase: &[String]| (0..phrase.len().min(at + 1)).any(|back| typed[at - back..].starts_with(phrase));
            for (_, meanings) in self.synonyms.iter().filter(|(phrase, _)| is_part_of(phrase)) {
                word.extend(meanings.iter().map(|meaning| (meaning.as_str(), SYNONYM_WEIGHT)));
            }
            if word.len() == 1 {
                word.extend(self.correct_spelling(term).map(|meant| (meant, SYNONYM_WEIGHT)));
            }
        }
        words.into_values().collect()
    }

    /// For a term that the manual lacks, the most common one that is a single typing error away.
    fn correct_spelling(&self, term: &str) -> Option<&str> {
        if term.len() < CORRECTED_BYTES_MIN || self.postings.contains_key(term) {
            return None;
        }
        let near = self.postings.iter().filter(|(known, _)| is_one_edit_apart(term.as_bytes(), known.as_bytes()));
        near.max_by_key(|(known, postings)| (postings.len(), *known)).map(|(known, _)| known.as_str())
    }

    /// One score for each entry. Only the best alternative of a word counts, and an entry gains by having many of the words.
    fn score_sections(&self, words: &[Alternatives<'_>]) -> Vec<f32> {
        let mut scores = vec![(0.0, 0.0_f32); self.entries.len()];
        for word in words {
            let mut best = vec![0.0_f32; self.entries.len()];
            for (term, weight) in word {
                let Some(postings) = self.postings.get(*term) else { continue };
                // A word belongs to one language, which has about half of the entries.
                let rarity = (self.entries.len() as f32 / 2.0 / postings.len() as f32).ln_1p();
                for &(entry, frequency) in postings {
                    best[entry] = best[entry].max(weight * rarity * frequency / (frequency + SATURATION));
                }
            }
            for ((score, matched), best) in scores.iter_mut().zip(best).filter(|(_, best)| *best > 0.0) {
                *score += best;
                *matched += 1.0;
            }
        }
        scores.into_iter().map(|(score, matched)| score * matched.powf(COVERAGE_EXPONENT)).collect()
    }
}

/// Portuguese pages about tasks come first, then Portuguese references, English pages, and the generated reference.
fn page_weight(path: &str) -> f32 {
    const REFERENCES: [&str; 4] = [CODES_SOURCE, "operacao/glossario.md", "operations/alertas/", "equipe/sbis"];
    match path {
        _ if REFERENCES.iter().any(|start| path.starts_with(start)) => 0.7,
        _ if language_of(path).tag == PORTUGUESE.tag => 1.0,
        _ if path.starts_with("reference/") => 0.3,
        _ => 0.5,
    }
}

fn load_synonyms() -> Vec<(Vec<String>, Vec<String>)> {
    let lines = include_str!("synonyms.txt").lines().filter(|line| !line.starts_with('#'));
    lines
        .filter_map(|line| line.split_once('='))
        .flat_map(|(phrases, meanings)| phrases.split(',').map(|phrase| (search_terms(phrase), search_terms(meanings))))
        .filter(|(phrase, _)| !phrase.is_empty())
        .collect()
}

/// A number counts as a code only if it stands alone or the query speaks of an error. Otherwise it may be a year.
fn error_code_addresses(typed: &[String]) -> Vec<String> {
    let is_about_code = typed.len() == 1
        || typed.iter().any(|term| ["plt", "err", "codig"].iter().any(|start| term.starts_with(start)));
    let numbers =
        typed.iter().filter(|_| is_about_code).filter_map(|term| term.trim_start_matches("plt").parse::<u32>().ok());
    numbers.map(|number| format!("{CODES_PAGE}#plt-{number}")).collect()
}

fn best_excerpt(text: &str, words: &[Alternatives<'_>]) -> String {
    let matches = |line: &str| {
        let found = search_terms(line);
        words.iter().filter(|word| word.iter().any(|(term, _)| found.iter().any(|one| one == term))).count()
    };
    let start = text.lines().enumerate().min_by_key(|(_, line)| Reverse(matches(line))).map_or(0, |(at, _)| at);
    let mut excerpt = String::new();
    for word in text.lines().skip(start).flat_map(str::split_whitespace) {
        if excerpt.chars().chain(word.chars()).count() > EXCERPT_CHARS_MAX {
            return excerpt + "…";
        }
        excerpt.extend([word, " "]);
    }
    excerpt.trim_end().to_owned()
}
