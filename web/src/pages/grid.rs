//! Where the cards of one column stand. Cards that overlap share its width.

use std::ops::Range;

/// A shorter card could not be read or hit.
const CARD_MINUTES_MIN: i64 = 15;

#[derive(PartialEq, Eq, Debug)]
pub(super) struct Place {
    pub(super) minutes: Range<i64>,
    pub(super) lane: usize,
    pub(super) lanes: usize,
}

/// `cards` are in the order of their start.
pub(super) fn places(cards: impl Iterator<Item = Range<i64>>) -> Vec<Place> {
    let (mut places, mut lane_ends, mut group_start) = (Vec::<Place>::new(), Vec::<i64>::new(), 0);
    for Range { start, end } in cards {
        if lane_ends.iter().all(|busy| *busy <= start) {
            lane_ends.clear();
            group_start = places.len();
        }
        let lane = lane_ends.iter().position(|busy| *busy <= start).unwrap_or(lane_ends.len());
        if lane == lane_ends.len() {
            lane_ends.push(start);
            places[group_start..].iter_mut().for_each(|place| place.lanes += 1);
        }
        lane_ends[lane] = end.max(start + CARD_MINUTES_MIN);
        places.push(Place { minutes: start..lane_ends[lane], lane, lanes: lane_ends.len() });
    }
    places
}

#[cfg(test)]
mod tests {
    #[test]
    fn no_card_hides_another() {
        let places = super::places([0..60, 10..15, 20..40, 30..50, 60..90].into_iter());
        assert_eq!(
            places.iter().map(|place| (place.lane, place.lanes)).collect::<Vec<_>>(),
            [(0, 3), (1, 3), (2, 3), (1, 3), (0, 1)]
        );
    }
}
