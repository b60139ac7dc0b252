//! Wraps a page's content in the frame that all pages share: the menu, the banner and the last error.

use crate::cluster::service_state::ServiceState;
use crate::common::problem::PageResult;
use crate::session::banner::Banner;
use crate::session::browser_request::BrowserRequest;
use crate::session::staff_request::StaffRequest;
use crate::session::unit_links;
use askama::Template;
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse as _};

#[derive(Template)]
#[template(path = "frame.html")]
pub(crate) struct Frame<'a> {
    http: &'a BrowserRequest,
    req: Option<&'a StaffRequest>,
    title: &'a str,
    service_state: ServiceState,
    banner: Banner,
    content: String,
}

impl BrowserRequest {
    pub(crate) fn page(&self, req: Option<&StaffRequest>, title: &str, content: &impl Template) -> PageResult {
        let status = self.problem.as_ref().map_or(StatusCode::OK, |problem| problem.status);
        let service_state = req.map_or(self.cluster_view.service_state, StaffRequest::service_state);
        let banner = Banner::new(self, req);
        // A browser would refill a text box for anyone who presses Back. Forbidding that here means no template can forget to.
        let content = content.render()?.replace("<textarea ", r#"<textarea autocomplete="off" "#);
        let page = Frame { http: self, req, title, service_state, banner, content }.render()?;
        let page = unit_links::add_unit_to_page(page, req.map_or("", |req| &req.unit.slug));
        Ok((status, Html(page)).into_response())
    }
}

impl StaffRequest {
    pub(crate) fn page(&self, title: &str, content: &impl Template) -> PageResult {
        self.http.page(Some(self), title, content)
    }
}
