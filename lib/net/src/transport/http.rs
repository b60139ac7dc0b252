//! HTTP clients for everything that is not gRPC.

use futures_util::future::BoxFuture;
use std::time::Duration;

/// Begins a client that follows no redirect. `timeout` bounds a whole request, including the response's body.
pub fn client_builder(timeout: Duration) -> reqwest::ClientBuilder {
    // The library takes the crypto provider of the process. An error means that an earlier call installed it.
    let _ = (*super::crypto_provider()).clone().install_default();
    reqwest::Client::builder().timeout(timeout).redirect(reqwest::redirect::Policy::none())
}

/// Gets an `http://` URL of one of our own programs. It uses no proxy, and needs no root certificates on this computer.
pub fn get_directly(url: &str, timeout: Duration) -> BoxFuture<'_, reqwest::Result<reqwest::Response>> {
    Box::pin(async move { client_builder(timeout).no_proxy().tls_certs_only([]).build()?.get(url).send().await })
}
