//! Judges a set of copies by the 3-2-1 rule. The functions are pure.

use plantao_node_rules::{DiskId, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// The required number of copies.
const COPIES_MIN: u32 = 3;
/// The required number of kinds of media.
const MEDIA_MIN: u32 = 2;
/// The required number of off-site copies.
const OFF_SITE_MIN: u32 = 1;

/// The node and disk that hold a copy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CopyLocation {
    pub node: NodeId,
    /// The disk, as the node detected it.
    pub disk: DiskId,
    /// Whether the node declares that its disk counts as a separate disk, regardless of the detected one.
    pub simulated: bool,
    /// The kind of medium that the node declares.
    pub medium: String,
    /// Whether the node is at another site and cannot decrypt any data.
    pub off_site: bool,
}

/// The 3-2-1 counts of an object's copies.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct CopyCounts {
    /// The number of distinct disks.
    pub copies: u32,
    /// The number of kinds of media among those disks.
    pub media: u32,
    /// The number of those disks that are off-site.
    pub off_site: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum DiskIdentity {
    Detected(DiskId),
    Declared(NodeId),
}

impl CopyCounts {
    /// Counts the copies at these places by the disks that the nodes have detected.
    pub fn detected<'a>(locations: impl IntoIterator<Item = &'a CopyLocation>) -> Self {
        Self::count(locations, |place| DiskIdentity::Detected(place.disk))
    }

    /// Counts the copies at these places, with simulated disks as real, separate disks.
    pub fn declared<'a>(locations: impl IntoIterator<Item = &'a CopyLocation>) -> Self {
        Self::count(locations, |place| match place.simulated {
            true => DiskIdentity::Declared(place.node),
            false => DiskIdentity::Detected(place.disk),
        })
    }

    fn count<'a>(all: impl IntoIterator<Item = &'a CopyLocation>, disk_of: fn(&CopyLocation) -> DiskIdentity) -> Self {
        let mut disks: BTreeMap<DiskIdentity, &CopyLocation> = BTreeMap::new();
        for place in all {
            let first = disks.entry(disk_of(place)).or_insert(place);
            // If a unit and an off-site node report the same disk, the disk does not count as off-site.
            if first.off_site && !place.off_site {
                *first = place;
            }
        }
        let number = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        Self {
            copies: number(disks.len()),
            media: number(disks.values().map(|place| place.medium.as_str()).collect::<BTreeSet<_>>().len()),
            off_site: number(disks.values().filter(|place| place.off_site).count()),
        }
    }

    /// Whether there are three copies.
    pub fn has_three_copies(self) -> bool {
        self.copies >= COPIES_MIN
    }

    /// Whether the copies are on two kinds of media.
    pub fn has_two_media(self) -> bool {
        self.media >= MEDIA_MIN
    }

    /// Whether one copy is off-site.
    pub fn has_off_site_copy(self) -> bool {
        self.off_site >= OFF_SITE_MIN
    }

    /// Whether all three parts of the 3-2-1 rule hold.
    pub fn satisfies_3_2_1(self) -> bool {
        self.has_three_copies() && self.has_two_media() && self.has_off_site_copy()
    }

    /// Returns the minimum of each count.
    #[must_use]
    pub fn min_each(self, other: Self) -> Self {
        Self {
            copies: self.copies.min(other.copies),
            media: self.media.min(other.media),
            off_site: self.off_site.min(other.off_site),
        }
    }
}

/// Whether the 3-2-1 rule holds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ProofVerdict {
    /// The rule holds, and there is no error.
    Holds,
    /// The rule holds only because nodes declare simulated media.
    HoldsSimulated,
    /// A copy or a medium is missing, or there is an error.
    DoesNotHold,
}

impl ProofVerdict {
    /// Derives the verdict from the counts for detected disks, the counts for declared disks, and the number of errors.
    pub fn from_counts(found: CopyCounts, declared: CopyCounts, errors: u64) -> Self {
        if errors > 0 || !declared.satisfies_3_2_1() {
            Self::DoesNotHold
        } else if found.satisfies_3_2_1() {
            Self::Holds
        } else {
            Self::HoldsSimulated
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn on_site(node: u64, disk: u8, medium: &str) -> CopyLocation {
        let disk = DiskId::from_bytes([disk; 32]);
        CopyLocation { node: NodeId(node), disk, simulated: false, medium: medium.to_owned(), off_site: false }
    }

    fn off_site(node: u64, disk: u8, medium: &str) -> CopyLocation {
        CopyLocation { off_site: true, ..on_site(node, disk, medium) }
    }

    fn declared_counts(locations: &[CopyLocation]) -> (u32, u32, u32) {
        let CopyCounts { copies, media, off_site } = CopyCounts::declared(locations);
        (copies, media, off_site)
    }

    #[test]
    fn copies_on_one_disk_are_one_copy() {
        let apart = [on_site(1, 1, "ssd"), on_site(2, 2, "ssd"), off_site(3, 3, "hdd")];
        assert_eq!(declared_counts(&apart), (3, 2, 1));
        let shared = [on_site(1, 1, "ssd"), on_site(2, 1, "hdd"), off_site(3, 3, "hdd")];
        assert_eq!(declared_counts(&shared), (2, 2, 1));
        // A copy that is declared off-site but is on a unit's disk is not off-site.
        let nearby = [on_site(1, 1, "ssd"), on_site(2, 2, "hdd"), off_site(3, 1, "tape")];
        assert_eq!(declared_counts(&nearby), (2, 2, 0));
        assert_eq!(declared_counts(&[apart[2].clone(), apart[2].clone()]), (1, 1, 1));
        assert_eq!(declared_counts(&[]), (0, 0, 0));
    }

    #[test]
    fn rule_met_only_by_simulated_media_gets_the_simulated_verdict() {
        let mut locations = vec![on_site(1, 1, "ssd"), on_site(2, 1, "ssd"), off_site(3, 1, "hdd")];
        let verdict = |locations: &[CopyLocation], errors| {
            ProofVerdict::from_counts(CopyCounts::detected(locations), CopyCounts::declared(locations), errors)
        };
        assert_eq!(verdict(&locations, 0), ProofVerdict::DoesNotHold);
        locations.iter_mut().for_each(|place| place.simulated = true);
        assert_eq!(verdict(&locations, 0), ProofVerdict::HoldsSimulated);
        assert_eq!(verdict(&locations, 1), ProofVerdict::DoesNotHold);
        // A node that does not declare a simulated disk still counts with the shared, detected disk.
        locations[1].simulated = false;
        assert_eq!(CopyCounts::declared(&locations).copies, 3, "a declared disk and the one found below it are two");
        let real = [on_site(1, 1, "ssd"), on_site(2, 2, "ssd"), off_site(3, 3, "hdd")];
        assert_eq!(verdict(&real, 0), ProofVerdict::Holds);
        assert_eq!(verdict(&real[..2], 0), ProofVerdict::DoesNotHold);
        let alike: Vec<CopyLocation> =
            real.iter().map(|place| CopyLocation { medium: "ssd".to_owned(), ..place.clone() }).collect();
        assert_eq!(verdict(&alike, 0), ProofVerdict::DoesNotHold, "one kind of media");
    }
}
