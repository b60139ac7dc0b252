//! Identifies the person behind a browser's request, and builds the frame of each page: its menu and its banner.

mod authenticate;
pub(crate) mod banner;
pub(crate) mod browser_request;
mod frame;
pub(crate) mod gaps;
pub(crate) mod menu;
pub(crate) mod receipts;
pub(crate) mod staff_request;
pub(crate) mod unit_links;
