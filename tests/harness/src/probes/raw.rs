//! Calls as a broken or hostile program makes them: with any certificate, any bytes, and no retry.

use crate::cluster::TestCluster;
use crate::wait::DEFAULT_TIMEOUT;
use bytes::{Buf, BufMut, Bytes};
use plantao_net::pki::SignedLeaf;
use plantao_net::transport::{
    ChannelOptions, ClientTls, ConnectTarget, Credentials, CredentialsPaths, ExpectedServer, TlsVersions, channel,
};
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::transport::Channel;
use tonic::{Request, Status};

/// Opens a channel to `address` with this certificate and key.
pub fn channel_with_certificate(cluster: &TestCluster, certificate: &Path, key: &Path, address: &str) -> Channel {
    let paths = CredentialsPaths { certificate: certificate.into(), key: key.into(), roots: cluster.roots_file() };
    let credentials = Credentials::load(&paths, SystemTime::now()).unwrap();
    let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13);
    let target = ConnectTarget { address: address.to_owned(), expected: ExpectedServer::AnyNode };
    // The timeouts are long, because these calls are never retried.
    let options =
        ChannelOptions { connect_timeout: DEFAULT_TIMEOUT, keep_alive_timeout: DEFAULT_TIMEOUT, ..Default::default() };
    channel(&tls, &target, &options).unwrap()
}

/// Writes a leaf and its key and gives their paths.
pub fn write_leaf(directory: &Path, name: &str, leaf: &SignedLeaf) -> (std::path::PathBuf, std::path::PathBuf) {
    use std::os::unix::fs::OpenOptionsExt;
    let (certificate, key) = (directory.join(format!("{name}.crt")), directory.join(format!("{name}.key")));
    std::fs::write(&certificate, &leaf.certificate_pem).unwrap();
    let file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(&key);
    std::io::Write::write_all(&mut file.unwrap(), leaf.key_pem.as_bytes()).unwrap();
    (certificate, key)
}

/// Sends arbitrary bytes as the message of a unary call, and returns the bytes of the response.
pub async fn call_with_raw_bytes(channel: Channel, path: &'static str, body: Bytes) -> Result<Bytes, Status> {
    let mut grpc = Grpc::new(channel);
    grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
    let answer =
        grpc.unary(Request::new(body), tonic::codegen::http::uri::PathAndQuery::from_static(path), RawCodec).await;
    answer.map(tonic::Response::into_inner)
}

/// A codec that passes bytes through unchanged.
#[derive(Clone, Copy, Default)]
struct RawCodec;

impl Codec for RawCodec {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;
    fn encoder(&mut self) -> Self {
        Self
    }
    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for RawCodec {
    type Item = Bytes;
    type Error = Status;
    fn encode(&mut self, item: Bytes, into: &mut EncodeBuf<'_>) -> Result<(), Status> {
        into.put(item);
        Ok(())
    }
}

impl Decoder for RawCodec {
    type Item = Bytes;
    type Error = Status;
    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(from.copy_to_bytes(from.remaining())))
    }
}
