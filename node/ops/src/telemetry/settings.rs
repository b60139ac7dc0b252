//! Settings of log lines.

use plantao_node_base::config::parsers::{one_of_words, text};
use plantao_node_base::config::settings;
use plantao_text::Phrase;
use tracing_subscriber::EnvFilter;

/// The format of log lines.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogFormat {
    /// One JSON object a line.
    Json,
    /// For a person at a terminal.
    Text,
}

settings! {
    /// What is logged, and how.
    pub struct LogSettings in "log" {
        /// Log filter, such as "info" or "plantao_node=debug".
        level: String = "level", default("\"info\""), text(Phrase("server-value-log-filter"), |text| {
            (!text.is_empty() && text.parse::<EnvFilter>().is_ok()).then(|| text.to_owned())
        });
        /// Log format: "json" or "text".
        format: LogFormat = "format", default("\"json\""), one_of_words(&[("json", LogFormat::Json), ("text", LogFormat::Text)]);
    }
}
