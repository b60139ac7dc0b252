//! The manual at `/ajuda` (`docs/contributing.md`). It needs no session, node or key, so a locked server serves it too.

mod links;

pub(crate) use links::{code_link, error_code_url, help_url_for_path, with_code_links};

use crate::common::fields::FormFields;
use crate::common::problem::{PageResult, Problem};
use askama::Template;
use axum::Router;
use axum::http::{StatusCode, Uri};
use axum::response::{Html, IntoResponse as _};
use axum::routing::get;
use plantao_manual::{CodeExplanation, EmbeddedFiles, Manual, ManualFiles, Page, QUERY_CHARS_MAX, SearchHit};
use plantao_messages::{Lang, codes};
use std::borrow::Cow;
use std::sync::{LazyLock, OnceLock};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

pub(crate) const ROOT: &str = "/ajuda/";
/// The manual's assets are all below [`ROOT`], because a locked server and `door.js` exempt only that path.
const ASSETS: [(&str, &[u8]); 3] = [
    ("style.css", include_bytes!("../../assets/style.css")),
    ("help.css", include_bytes!("../../assets/help.css")),
    ("icon.svg", include_bytes!("../../assets/icon.svg")),
];
/// Long enough to wait for the first search, which builds the index.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(15);

static FILES: OnceLock<EmbeddedFiles> = OnceLock::new();
static MANUAL: LazyLock<Manual> = LazyLock::new(|| {
    build_manual(files().iter().map(|&(path, bytes)| (path.to_owned(), Cow::Borrowed(bytes))).collect())
});
/// Readers need no password, so all of them share one thread, and never take a thread from the agenda.
static RENDER_PERMIT: Semaphore = Semaphore::const_new(1);

#[derive(Template)]
#[template(path = "help.html")]
struct HelpPage {
    query: String,
    hits: Vec<SearchHit>,
    /// `None` for a search, and for a path that the manual does not have.
    page: Option<Page>,
    /// The table of contents without its second section, which is the staff's.
    folded_html: String,
}

pub(crate) fn set_manual_files(files: EmbeddedFiles) {
    FILES.get_or_init(|| files);
}

pub(crate) fn routes<S: Clone + Send + Sync + 'static>() -> Router<S> {
    Router::new().route("/ajuda", get(show)).route(ROOT, get(show)).route("/ajuda/{*path}", get(show))
}

async fn show(uri: Uri) -> PageResult {
    let path = uri.path().strip_prefix(ROOT).unwrap_or_default().to_owned();
    if let Some((_, bytes)) = ASSETS.into_iter().chain(files().iter().copied()).find(|(name, _)| *name == path) {
        return Ok(([("content-type", media_type(&path))], bytes).into_response());
    }
    let fields = FormFields::parse(b"", uri.query().unwrap_or_default());
    let query: String = fields.get("busca").chars().take(QUERY_CHARS_MAX).collect();
    let Ok(Ok(permit)) = timeout(PERMIT_TIMEOUT, RENDER_PERMIT.acquire()).await else { return Err(busy_problem()) };
    // The blocking task holds the permit, because the task continues if the browser disconnects.
    let render = move || {
        let _permit = permit;
        HelpPage::for_path(&path, query)
    };
    let screen = spawn_blocking(render).await.map_err(|_| busy_problem())?;
    let status = if screen.page.is_none() && screen.query.is_empty() { StatusCode::NOT_FOUND } else { StatusCode::OK };
    Ok((status, Html(screen.render()?)).into_response())
}

impl HelpPage {
    /// Splits the search hits into those in the staff's pages and all others.
    fn grouped_hits(&self) -> (&[SearchHit], &[SearchHit]) {
        self.hits.split_at(self.hits.partition_point(|hit| hit.is_for_staff))
    }

    fn for_path(path: &str, query: String) -> Self {
        if query.is_empty() {
            let mut page = MANUAL.page(ROOT, path);
            let contents = page.as_mut().filter(|_| path.is_empty()).map(|page| &mut page.body_html);
            let folded = contents.and_then(|html| {
                let [first, staff, rest, ..] = Vec::from_iter(html.match_indices("<h2").map(|(at, _)| at))[..] else {
                    return None;
                };
                let rest = html.split_off(rest);
                Some(String::from_iter(html.drain(first..staff)) + &rest)
            });
            Self { page, folded_html: folded.unwrap_or_default(), hits: Vec::new(), query }
        } else {
            Self { page: None, folded_html: String::new(), hits: MANUAL.search(&query), query }
        }
    }
}

fn files() -> EmbeddedFiles {
    FILES.get().copied().unwrap_or_default()
}

fn build_manual(sources: ManualFiles) -> Manual {
    let explanations = codes::all_codes().map(|code| CodeExplanation {
        number: code.number,
        what: code.description(Lang::PtBr),
        why: code.cause(Lang::PtBr),
        fix: code.remedy(Lang::PtBr),
    });
    Manual::new(sources, &explanations.collect::<Vec<_>>())
}

/// Example programs are plain text, so that no browser runs them.
fn media_type(path: &str) -> &'static str {
    match path.rsplit('.').next() {
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        Some("css") => "text/css; charset=utf-8",
        _ => "text/plain; charset=utf-8",
    }
}

fn busy_problem() -> Problem {
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, "A ajuda está ocupada.", "Tente de novo em alguns segundos.")
}
