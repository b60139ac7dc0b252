//! The socket `archive.socket`, through which the backup service of this server copies the archive.
//!
//! Its caller needs no certificate: the file's mode admits only root and the node's own user.

use plantao_node_ops::backup::service::ArchiveServices;
use plantao_proto::rpc::{Router, admin};
use std::fs::{self, Permissions};
use std::os::unix::fs::{FileTypeExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use tokio::net::UnixListener;
use tokio_util::sync::CancellationToken;
use tracing::error;

/// Serves until the node stops. After a failure it returns, and the supervisor starts it again.
pub(super) async fn serve_archive_socket(
    path: Option<PathBuf>,
    services: ArchiveServices,
    stopping: CancellationToken,
) {
    let Some(path) = path else { return stopping.cancelled().await };
    let serving = async {
        let listener = bind_private_socket(&path)?;
        let callers = futures_util::stream::poll_fn(move |context| {
            listener.poll_accept(context).map(|accepted| Some(accepted.map(|(stream, _)| stream)))
        });
        let service = Router::default().with(admin::outbox(services.outbox_service())).with(admin::archive(services));
        let stop = stopping.cancelled_owned();
        tonic::transport::Server::builder().serve_with_incoming_shutdown(service, callers, stop).await?;
        anyhow::Ok(())
    };
    if let Err(error) = serving.await {
        error!(%error, "archive.socket cannot be served");
    }
}

fn bind_private_socket(path: &Path) -> std::io::Result<UnixListener> {
    if path.symlink_metadata().is_ok_and(|metadata| metadata.file_type().is_socket()) {
        fs::remove_file(path)?;
    }
    // Create the socket in a private folder, so that no process can connect before its mode is set.
    let folder = path.with_extension("new");
    let new_socket = folder.join("s");
    let _ = (fs::remove_file(&new_socket), fs::remove_dir(&folder));
    fs::create_dir(&folder)?;
    fs::set_permissions(&folder, Permissions::from_mode(0o700))?;
    let listener = UnixListener::bind(&new_socket)?;
    fs::set_permissions(&new_socket, Permissions::from_mode(0o600))?;
    // Unlike a rename, a link never replaces a file that the setting names by mistake.
    fs::hard_link(&new_socket, path)?;
    fs::remove_dir_all(&folder)?;
    Ok(listener)
}
