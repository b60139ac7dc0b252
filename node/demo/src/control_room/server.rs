//! The control room's plain HTTP server. It checks `Host` against DNS rebinding, and `Origin` so that no other site can press a
//! button.

use super::board::Dashboard;
use super::find_chromium;
use hyper::body::Incoming;
use hyper::server::conn::http1::Builder;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

const CONNECTIONS_MAX: usize = 64;
const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);
/// A browser without a display ends within this time.
const BROWSER_FAILS_WITHIN: Duration = Duration::from_secs(3);
const CONTENT_SECURITY_POLICY: &str = "default-src 'self'; frame-ancestors 'none'; form-action 'none'; base-uri 'none'";
const FILES: [(&str, &str, &str); 6] = [
    ("/", "text/html", include_str!("room.html")),
    ("/room.css", "text/css", include_str!("room.css")),
    ("/room.js", "text/javascript", include_str!("room.js")),
    ("/room_words.js", "text/javascript", include_str!("room_words.js")),
    ("/style.css", "text/css", include_str!("../../../../web/assets/style.css")),
    ("/icon.svg", "image/svg+xml", include_str!("../../../../web/assets/icon.svg")),
];

pub(super) async fn serve(listener: TcpListener, board: Arc<Dashboard>) {
    let mut connections = JoinSet::new();
    loop {
        while connections.try_join_next().is_some() {}
        match listener.accept().await {
            Ok((stream, _)) if connections.len() < CONNECTIONS_MAX => {
                let board = Arc::clone(&board);
                let service = service_fn(move |request| respond(Arc::clone(&board), request));
                let connection = Builder::new().keep_alive(false).serve_connection(TokioIo::new(stream), service);
                connections.spawn(timeout(REQUEST_TIME_MAX, connection));
            }
            _ => sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn respond(board: Arc<Dashboard>, request: Request<Incoming>) -> hyper::http::Result<Response<String>> {
    let header = |name| request.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let host = header("host");
    let path = request.uri().path();
    let is_ours = ["127.0.0.1", "localhost"].iter().any(|name| host == format!("{name}:{}", board.port));
    let plain = |status| (status, "text/plain", String::new());
    let (status, media_type, body) = match *request.method() {
        Method::GET if is_ours => match get_resource(&board, path) {
            Some((media_type, body)) => (StatusCode::OK, media_type, body),
            None => plain(StatusCode::NOT_FOUND),
        },
        Method::POST if is_ours && header("origin") == format!("http://{host}") => {
            let is_accepted = handle_button_press(&board, path).await == Some(true);
            plain(if is_accepted { StatusCode::ACCEPTED } else { StatusCode::CONFLICT })
        }
        _ => (StatusCode::FORBIDDEN, "text/plain", board.address()),
    };
    Response::builder()
        .status(status)
        .header("content-type", format!("{media_type}; charset=utf-8"))
        .header("content-security-policy", CONTENT_SECURITY_POLICY)
        .header("x-content-type-options", "nosniff")
        .header("cache-control", "no-store")
        .body(body)
}

fn get_resource(board: &Dashboard, path: &str) -> Option<(&'static str, String)> {
    match path {
        "/state" => Some(("application/json", board.state_json().to_string())),
        "/introduction" => Some(("application/json", board.static_json().to_string())),
        _ => FILES.iter().find(|(name, ..)| *name == path).map(|&(_, media_type, text)| (media_type, text.to_owned())),
    }
}

async fn handle_button_press(board: &Dashboard, path: &str) -> Option<bool> {
    match path.strip_prefix('/')? {
        "mend" => Some(board.queue_fault_or_repair(None)),
        "browser" => {
            let mut command = tokio::process::Command::new(find_chromium()?);
            command.args(&board.guide.browser_flags).args(["--no-first-run", &format!("{}/#trusted", board.address())]);
            let mut browser = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().ok()?;
            let ended = timeout(BROWSER_FAILS_WITHIN, browser.wait()).await;
            Some(ended.ok().is_none_or(|ended| ended.is_ok_and(|it| it.success())))
        }
        order => {
            let (fault, at) = order.split_once('/')?;
            Some(board.queue_fault_or_repair(Some((serde_json::from_value(fault.into()).ok()?, at.parse().ok()?))))
        }
    }
}
