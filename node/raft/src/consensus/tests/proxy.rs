//! A link between two nodes that a test can cut.

use std::net::{Ipv4Addr, SocketAddr};

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

/// Forwards bytes until it is cut. After a cut, neither old nor new connections carry any.
pub(super) struct Proxy {
    pub(super) address: SocketAddr,
    cut: watch::Sender<bool>,
    _task: JoinSet<()>,
}

impl Proxy {
    pub(super) fn start(target: SocketAddr) -> Self {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let listener = socket.listen(128).unwrap();
        let address = listener.local_addr().unwrap();
        let (cut, state) = watch::channel(false);
        let mut task = JoinSet::new();
        task.spawn(async move {
            let mut connections = JoinSet::new();
            loop {
                let Ok((near, _)) = listener.accept().await else { continue };
                connections.spawn(serve(near, target, state.clone()));
            }
        });
        Self { address, cut, _task: task }
    }

    /// Cuts the link. No byte that is sent after this call arrives.
    pub(super) fn cut(&self) {
        self.cut.send_replace(true);
    }

    /// Lets new connections through again.
    pub(super) fn restore(&self) {
        self.cut.send_replace(false);
    }
}

async fn serve(mut near: TcpStream, target: SocketAddr, mut cut: watch::Receiver<bool>) {
    if *cut.borrow_and_update() {
        return;
    }
    let Ok(mut far) = TcpStream::connect(target).await else { return };
    let ((from_near, to_near), (from_far, to_far)) = (near.split(), far.split());
    tokio::select! {
        () = forward(from_near, to_far, cut.clone()) => {}
        () = forward(from_far, to_near, cut.clone()) => {}
        _ = cut.changed() => {}
    }
}

/// Checks for a cut after each read, because `select!` may poll this future first when the cut and later bytes are both ready.
async fn forward(mut from: ReadHalf<'_>, mut to: WriteHalf<'_>, cut: watch::Receiver<bool>) {
    let mut buffer = vec![0; 8 << 10];
    while let Ok(count @ 1..) = from.read(&mut buffer).await {
        if *cut.borrow() || to.write_all(&buffer[..count]).await.is_err() {
            return;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cut_proxy_forwards_no_more_bytes() {
    let target = TcpListener::bind("127.0.0.1:0").await.unwrap();
    for _ in 0..500 {
        let proxy = Proxy::start(target.local_addr().unwrap());
        let mut sender = TcpStream::connect(proxy.address).await.unwrap();
        sender.set_nodelay(true).unwrap();
        sender.write_u8(1).await.unwrap();
        let (mut receiver, _) = target.accept().await.unwrap();
        assert_eq!(receiver.read_u8().await.unwrap(), 1);
        proxy.cut();
        let _ = sender.write_u8(2).await;
        assert_eq!(receiver.read_u8().await.ok(), None);
    }
}
