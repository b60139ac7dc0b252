//! Types that every part of the web app uses: errors for staff, form fields, and dates in a unit's time zone.

pub(crate) mod fields;
pub(crate) mod problem;
pub(crate) mod time;
