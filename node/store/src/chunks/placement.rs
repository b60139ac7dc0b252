//! Chooses the nodes that hold an image's copies, by rendezvous hashing under constraints. The same candidates, rules and key
//! give the same result on every node, in any order of candidates.
//!
//! ```text
//! score(node) = first 8 bytes of BLAKE3("plantao place 1" | key | node id u64 BE), big-endian;  best first, then id
//! places      = the first set in that order, compared best member first, that keeps every rule:
//!               allowed countries │ off-site copies │ sites, as many as there can be │ media, likewise
//! ```
//! The function chooses the first whole set, not one member after another, so the result does not depend on nodes that
//! were not chosen. When a node leaves, only its own copies move. If a rule cannot be kept, the function returns that
//! rule instead of fewer copies. The caller leaves out unreachable nodes.

use plantao_node_types::NodeId;
use std::collections::BTreeSet;

/// Maximum number of copies of a chunk. It keeps the search small: 64 nodes have 635,376 sets of four.
pub const COPIES_MAX: usize = 4;
pub const CANDIDATES_MAX: usize = 64;
/// Two sites must hold a chunk before the cluster reports it as safe.
pub const SITES_MIN: usize = plantao_node_types::limits::SITES_MIN as usize;

/// A node that may hold copies.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlacementCandidate {
    pub node: NodeId,
    pub site: String,
    /// ISO 3166-1 alpha-2.
    pub country: String,
    /// The storage medium that holds the node's copies.
    pub medium: String,
    /// Whether it is an off-site node: one that never holds the root key.
    pub is_off_site: bool,
}

/// The constraints that a placement must satisfy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlacementRules {
    /// Number of copies, 2 to [`COPIES_MAX`]. If there are fewer nodes, every node holds a copy.
    pub copies: usize,
    /// Minimum number of copies on off-site nodes.
    pub off_site_min: usize,
    /// Countries that may hold copies; empty: any.
    pub countries: BTreeSet<String>,
    /// How many media the copies spread over, if the candidates allow it.
    pub media: usize,
}

impl Default for PlacementRules {
    /// 3-2-1: three copies on two media, one of them off-site; any country.
    fn default() -> Self {
        Self { copies: 3, off_site_min: 1, countries: BTreeSet::new(), media: 2 }
    }
}

/// The rule that makes a placement impossible.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlacementError {
    /// The rules contradict each other, or a limit is exceeded.
    #[error("a placement has 2 to {COPIES_MAX} copies on at most {CANDIDATES_MAX} nodes, off-site ones among them")]
    PlacementRules,
    /// No node is in a country that may hold copies.
    #[error("no node stands in a country that may hold copies")]
    NoCountry,
    /// There are too few sites to acknowledge an upload.
    #[error("copies need {SITES_MIN} sites and there are {sites}")]
    TooFewSites { sites: usize },
    #[error("{needed} off-site copies are needed and there are {nodes} off-site nodes")]
    TooFewOffSite {
        needed: usize,
        /// Number of eligible off-site nodes.
        nodes: usize,
    },
}

/// Chooses the nodes that hold the copies for `key`, highest score first. `candidates` must list each node once.
///
/// # Errors
/// Returns the rule that cannot be satisfied.
pub fn place_copies(
    key: &[u8],
    candidates: &[PlacementCandidate],
    rules: &PlacementRules,
) -> Result<Vec<NodeId>, PlacementError> {
    let bounded = (SITES_MIN..=COPIES_MAX).contains(&rules.copies) && rules.off_site_min <= rules.copies;
    if !bounded || candidates.len() > CANDIDATES_MAX {
        return Err(PlacementError::PlacementRules);
    }
    let is_allowed = |country: &String| rules.countries.is_empty() || rules.countries.contains(country);
    let mut ranked: Vec<_> = candidates.iter().filter(|candidate| is_allowed(&candidate.country)).collect();
    if ranked.is_empty() {
        return Err(PlacementError::NoCountry);
    }
    ranked.sort_by_key(|candidate| (std::cmp::Reverse(rendezvous_score(key, candidate.node)), candidate.node));
    let sites = ranked.iter().map(|candidate| &candidate.site).collect::<BTreeSet<_>>().len();
    if sites < SITES_MIN {
        return Err(PlacementError::TooFewSites { sites });
    }
    let off_site = ranked.iter().filter(|candidate| candidate.is_off_site).count();
    if off_site < rules.off_site_min {
        return Err(PlacementError::TooFewOffSite { needed: rules.off_site_min, nodes: off_site });
    }
    let copies = rules.copies.min(ranked.len());
    let media = ranked.iter().map(|candidate| &candidate.medium).collect::<BTreeSet<_>>().len();
    // Prefer more sites to more media: one fire destroys both copies at a site, but two similar disks seldom fail together.
    for sites in (SITES_MIN..=sites.min(copies)).rev() {
        for media in (1..=media.min(rules.media).min(copies).max(1)).rev() {
            let wanted = RequiredCopyCounts { copies, sites, media, off_site: rules.off_site_min };
            let mut set = Vec::with_capacity(copies);
            if wanted.extend_set(&mut set, &ranked) {
                return Ok(set.iter().map(|candidate| candidate.node).collect());
            }
        }
    }
    // Only one case remains: every copy must be off-site, and all off-site nodes are at one site.
    Err(PlacementError::TooFewSites { sites: 1 })
}

struct RequiredCopyCounts {
    copies: usize,
    sites: usize,
    media: usize,
    off_site: usize,
}

fn count_distinct(set: &[&PlacementCandidate], attribute: fn(&PlacementCandidate) -> &String) -> usize {
    let is_first = |at: &usize| set[..*at].iter().all(|earlier| attribute(earlier) != attribute(set[*at]));
    (0..set.len()).filter(is_first).count()
}

impl RequiredCopyCounts {
    /// Extends `set` from `rest` to the first set, in ranking order, that has these counts, and returns whether there is one. The
    /// search prunes partial sets that cannot have them.
    fn extend_set<'a>(&self, set: &mut Vec<&'a PlacementCandidate>, rest: &[&'a PlacementCandidate]) -> bool {
        let missing = self.copies - set.len();
        let off_site = set.iter().filter(|candidate| candidate.is_off_site).count();
        let is_feasible = off_site + missing >= self.off_site
            && count_distinct(set, |candidate| &candidate.site) + missing >= self.sites
            && count_distinct(set, |candidate| &candidate.medium) + missing >= self.media;
        if !is_feasible || rest.len() < missing {
            return false;
        }
        if missing == 0 {
            return true;
        }
        for (position, candidate) in rest.iter().enumerate() {
            set.push(candidate);
            if self.extend_set(set, &rest[position + 1..]) {
                return true;
            }
            set.pop();
        }
        false
    }
}

fn rendezvous_score(key: &[u8], node: NodeId) -> u64 {
    let node = node.get().to_be_bytes();
    let digest = blake3::Hasher::new().update(b"plantao place 1").update(key).update(&node).finalize();
    u64::from_be_bytes(*digest.as_bytes().first_chunk().expect("32 bytes hold 8"))
}

#[cfg(test)]
#[path = "placement_tests.rs"]
mod tests;
