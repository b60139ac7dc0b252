//! A minimal DNS server and a minimal SMTP server for the nodes under test.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::watch;
use tokio::task::JoinSet;

const HEADER_BYTES: usize = 12;
/// Type A and class IN.
const IPV4_RECORD: [u8; 4] = [0, 1, 0, 1];

/// The Message-ID of each e-mail, such as `silent-2.TIME.began`.
type Mailbox = watch::Sender<BTreeSet<String>>;

/// Dropping this value stops both servers.
pub(super) struct DnsAndMail {
    pub(super) mail: SocketAddr,
    mails: Mailbox,
    _tasks: JoinSet<()>,
}

impl DnsAndMail {
    /// `zone` maps the first label of each DNS name to its address.
    pub(super) async fn start(address: Ipv4Addr, zone: Vec<(&'static str, Ipv4Addr)>) -> std::io::Result<Self> {
        let (socket, listener) = (UdpSocket::bind((address, 53)).await?, TcpListener::bind((address, 0)).await?);
        let (mail, mails, mut tasks) = (listener.local_addr()?, Mailbox::default(), JoinSet::new());
        tasks.spawn(async move {
            let mut query = [0; 512];
            while let Ok((length, caller)) = socket.recv_from(&mut query).await {
                if let Some(answer) = answer(&query[..length], &zone) {
                    let _ = socket.send_to(&answer, caller).await;
                }
            }
        });
        let mailbox = mails.clone();
        tasks.spawn(async move {
            while let Ok((sender, _)) = listener.accept().await {
                tokio::spawn(receive_mail(sender, mailbox.clone()));
            }
        });
        Ok(Self { mail, mails, _tasks: tasks })
    }

    /// The e-mails about incidents that have arrived.
    pub(super) fn mails(&self) -> BTreeSet<String> {
        self.mails.borrow().iter().filter(|id| id.ends_with(".began") || id.ends_with(".ended")).cloned().collect()
    }
}

/// Answers a DNS query (RFC 1035, section 4). An unknown name or another record type gets a response without records.
fn answer(query: &[u8], zone: &[(&str, Ipv4Addr)]) -> Option<Vec<u8>> {
    let question = query.get(HEADER_BYTES..)?;
    let question = question.get(..question.iter().position(|byte| *byte == 0)? + 1 + IPV4_RECORD.len())?;
    let label = question.get(1..=usize::from(question[0]))?;
    let found = zone.iter().find(|(name, _)| name.as_bytes() == label && question.ends_with(&IPV4_RECORD));
    let mut answer = [&query[..2], &[0x81, 0x80, 0, 1, 0, u8::from(found.is_some()), 0, 0, 0, 0], question].concat();
    if let Some((_, address)) = found {
        // A pointer to the queried name, the type and class, a TTL of 60 s, and four bytes of address.
        answer.extend([&[0xc0, 0x0c][..], &IPV4_RECORD, &[0, 0, 0, 60, 0, 4], &address.octets()].concat());
    }
    Some(answer)
}

async fn receive_mail(sender: TcpStream, mailbox: Mailbox) -> std::io::Result<()> {
    let (from, mut to) = sender.into_split();
    let (mut lines, mut is_in_message) = (BufReader::new(from).lines(), false);
    to.write_all(b"220 chaos.example\r\n").await?;
    while let Some(line) = lines.next_line().await? {
        let reply = match (is_in_message, line.as_str()) {
            (true, ".") => "250 taken\r\n",
            (true, _) => {
                let id = line.strip_prefix("Message-ID: <").and_then(|id| Some(id.split_once('@')?.0.to_owned()));
                mailbox.send_modify(|all| all.extend(id));
                continue;
            }
            (false, "DATA") => "354 go on\r\n",
            (false, "QUIT") => "221 bye\r\n",
            (false, _) => "250 ok\r\n",
        };
        is_in_message = line == "DATA";
        to.write_all(reply.as_bytes()).await?;
    }
    Ok(())
}
