//! Lays out the cards of one agenda column, and finds the free time between them. Cards that overlap share the column's width.

use crate::common::time;
use crate::common::time::Zone;
use jiff::civil::Date;
use std::ops::Range;

/// The grid shows at least these hours, and free times lie within them.
pub(super) const HOURS: Range<i64> = 8..19;
/// A card shorter than this has room for only one line of text.
pub(super) const TWO_LINES_MINUTES: i64 = 30;
/// A card shorter than this could not be read or clicked.
const CARD_MINUTES_MIN: i64 = 15;

#[derive(PartialEq, Eq, Debug)]
pub(super) struct CardPosition {
    pub(crate) minutes: Range<i64>,
    pub(super) lane: usize,
    pub(super) lanes: usize,
}

/// `cards` are in the order of their start.
pub(super) fn lay_out_cards(cards: impl Iterator<Item = Range<i64>>) -> Vec<CardPosition> {
    let mut positions = Vec::<CardPosition>::new();
    let mut lane_ends = Vec::<i64>::new();
    let mut group_start = 0;
    for Range { start, end } in cards {
        if lane_ends.iter().all(|busy| *busy <= start) {
            lane_ends.clear();
            group_start = positions.len();
        }
        let lane = lane_ends.iter().position(|busy| *busy <= start).unwrap_or(lane_ends.len());
        if lane == lane_ends.len() {
            lane_ends.push(start);
            positions[group_start..].iter_mut().for_each(|place| place.lanes += 1);
        }
        lane_ends[lane] = end.max(start + CARD_MINUTES_MIN);
        positions.push(CardPosition { minutes: start..lane_ends[lane], lane, lanes: lane_ends.len() });
    }
    positions
}

/// The minutes of `day` in which somebody can still be booked. Today they begin with the present quarter of an hour.
pub(super) fn bookable_minutes(zone: &Zone, day: Date) -> Range<i64> {
    let now = zone.minute_of_day(day, time::now_ms());
    (HOURS.start * 60).max(now - now % CARD_MINUTES_MIN)..HOURS.end * 60
}

/// Returns the parts of `open` that overlap nothing in `busy` and are long enough for a card.
pub(crate) fn free_ranges(open: Range<i64>, mut busy: Vec<Range<i64>>) -> Vec<Range<i64>> {
    busy.sort_by_key(|minutes| minutes.start);
    let mut gaps = Vec::new();
    let mut free_from = open.start;
    for minutes in busy {
        gaps.push(free_from..minutes.start.min(open.end));
        free_from = free_from.max(minutes.end);
    }
    gaps.push(free_from..open.end);
    gaps.retain(|gap| gap.end - gap.start >= CARD_MINUTES_MIN);
    gaps
}

#[cfg(test)]
mod tests {
    #[test]
    fn gaps_are_the_free_ranges_between_busy_ranges() {
        let busy = vec![200..300, 0..70, 100..160, 110..120, 165..170];
        assert_eq!(super::free_ranges(60..240, busy), [70..100, 170..200]);
    }

    #[test]
    fn overlapping_cards_get_separate_lanes() {
        let lay_out = super::lay_out_cards([0..60, 10..15, 20..40, 30..50, 60..90].into_iter());
        assert_eq!(
            lay_out.iter().map(|place| (place.lane, place.lanes)).collect::<Vec<_>>(),
            [(0, 3), (1, 3), (2, 3), (1, 3), (0, 1)]
        );
    }
}
