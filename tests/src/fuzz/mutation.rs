//! Deterministic mutations of corpus inputs, so that the replay test does a little searching without coverage feedback.

/// A small generator (SplitMix64): the same numbers for the same seed, for ever.
struct MutationRng {
    state: u64,
}

impl MutationRng {
    fn next(&mut self) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.state;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn next_below(&mut self, bound: usize) -> usize {
        usize::try_from(self.next() % bound.max(1) as u64).unwrap_or_default()
    }
}

/// An endless iterator of mutated copies of one input.
pub struct Mutations<'a> {
    of: &'a [u8],
    other: &'a [u8],
    bytes_max: usize,
    draw: MutationRng,
}

impl<'a> Mutations<'a> {
    /// Mutates `of`, sometimes by crossing it with `other`. The same bytes and `seed` give the same copies.
    pub fn new(of: &'a [u8], other: &'a [u8], bytes_max: usize, seed: u64) -> Self {
        let folded = of.iter().fold(seed, |sum, byte| (sum ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3));
        Self { of, other, bytes_max, draw: MutationRng { state: folded } }
    }
}

impl Iterator for Mutations<'_> {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        let draw = &mut self.draw;
        let mut bytes = self.of.to_vec();
        for _ in 0..=draw.next_below(3) {
            let at = draw.next_below(bytes.len());
            match draw.next_below(8) {
                0 | 1 if !bytes.is_empty() => bytes[at] ^= 1 << draw.next_below(8),
                2 if !bytes.is_empty() => bytes[at] = [0, 1, 0x7f, 0x80, 0xff][draw.next_below(5)],
                3 if !bytes.is_empty() => drop(bytes.remove(at)),
                4 => bytes.insert(at, draw.next().to_le_bytes()[0]),
                5 => bytes.truncate(at),
                6 if !bytes.is_empty() => {
                    let end = (at + 1 + draw.next_below(16)).min(bytes.len());
                    let piece = bytes[at..end].to_vec();
                    let to = draw.next_below(bytes.len());
                    bytes.splice(to..to, piece);
                }
                _ => {
                    let from = draw.next_below(self.other.len());
                    bytes.truncate(at);
                    bytes.extend_from_slice(&self.other[from.min(self.other.len())..]);
                }
            }
        }
        bytes.truncate(self.bytes_max);
        Some(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mutations_are_deterministic_per_seed() {
        let first = |seed| Mutations::new(b"one input", b"another", 64, seed).take(50).collect::<Vec<_>>();
        assert_eq!(first(1), first(1));
        assert_ne!(first(1), first(2));
        assert!(first(1).iter().filter(|bytes| **bytes != b"one input").count() > 40);
        assert!(Mutations::new(b"", b"", 4, 9).take(200).all(|bytes| bytes.len() <= 4));
    }
}
