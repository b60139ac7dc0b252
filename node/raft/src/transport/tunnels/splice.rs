//! Copies bytes between the two halves of a relayed connection.

use plantao_net::transport::Stream;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, ReadHalf, WriteHalf};
use tokio::time::timeout;

/// The size of one TLS record. The relay buffers no more per direction, so a slow receiver slows the sender down.
const BUFFER_BYTES: usize = 16 << 10;
/// The two ends ping each other at least every 20 s, so a direction that is idle for this long is dead.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// Copies bytes both ways until either side closes, fails or times out. Calls `on_use` whenever `one` has sent something.
pub async fn splice(one: Stream, other: Stream, on_use: impl Fn()) -> io::Result<()> {
    let ((from_one, to_one), (from_other, to_other)) = (tokio::io::split(one), tokio::io::split(other));
    tokio::select! {
        ended = copy_one_way(from_one, to_other, on_use) => ended,
        ended = copy_one_way(from_other, to_one, || {}) => ended,
    }
}

async fn copy_one_way(mut from: ReadHalf<Stream>, mut to: WriteHalf<Stream>, on_use: impl Fn()) -> io::Result<()> {
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let step = async {
            let count = from.read(&mut buffer).await?;
            to.write_all(&buffer[..count]).await?;
            to.flush().await.map(|()| count)
        };
        if timeout(IDLE_TIMEOUT, step).await?? == 0 {
            return timeout(IDLE_TIMEOUT, to.shutdown()).await?;
        }
        on_use();
    }
}
