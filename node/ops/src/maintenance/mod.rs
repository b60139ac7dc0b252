//! Small background tasks of one node: compaction, cached addresses and the time of day.

pub mod compact;
pub mod dns_cache;
pub mod time_floor;
pub mod time_of_day;
