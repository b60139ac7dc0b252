//! The facts about a browser that has come through the gateway, which the pages show.

use crate::gateway::LastServerReport;
use axum::body::Bytes;

/// Describes a browser that has come through the gateway, and its home unit.
#[derive(Clone, Default)]
pub(crate) struct GatewayClient {
    /// The short name of the browser's home unit.
    pub(crate) unit: String,
    /// The short code by which a manager tells this browser from others.
    pub(crate) code: String,
    /// The origin of the home unit's web app, as the browser claims it. It is used only in links shown to this browser.
    pub(crate) origin: String,
    pub(crate) last_heard: LastServerReport,
    pub(crate) home_server: HomeServerState,
    /// The browser counts as outside the clinic.
    pub(crate) needs_code: bool,
    /// The browser does not come from its unit's public address.
    pub(crate) is_away: bool,
    /// The id by which nodes know the browser.
    pub(crate) browser: Bytes,
}

impl GatewayClient {
    /// Returns a warning that offline work may be missing, if no browser saw the home unit's server stop.
    pub(crate) fn missing_work_warning(&self) -> Option<&'static str> {
        (!self.last_heard.saw_stop && matches!(self.home_server, HomeServerState::Stopped | HomeServerState::Locked))
            .then_some("Se alguém trabalhou sem internet nesta unidade, isso pode faltar aqui.")
    }
}

/// The state of the server in the visitor's home unit.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum HomeServerState {
    #[default]
    Stopped,
    Replaced,
    /// The server works, but the web app's address no longer leads to it.
    Moved,
    /// The server runs, and waits for its unlock code.
    Locked,
    Rehearsing,
    /// The server works again, and the service worker waits to see that it stays up.
    Back,
}
