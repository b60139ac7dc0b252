//! The node's logs and metrics. They never contain personal data.

pub mod grpc_health;
mod logs;
pub mod metrics;
mod requests;
pub mod scrape;
mod settings;

pub use logs::{LogError, start_logging};
pub use requests::{RequestCounts, RequestMeter};
pub use settings::{LogFormat, LogSettings};
