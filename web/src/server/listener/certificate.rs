//! The certificate that browsers see.

use crate::common::time;
use crate::server::options::Options;
use anyhow::Context as _;
use plantao_net::pki::BrowserCertificates;
use plantao_net::transport::crypto_provider;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio_rustls::TlsAcceptor;

const LOAD_EVERY: Duration = Duration::from_secs(60);

pub(crate) struct ListenerCertificate {
    source: CertificateSource,
    acceptor: TlsAcceptor,
    loaded: Instant,
}

enum CertificateSource {
    Clinic { chain: PathBuf, key: PathBuf },
    Own(BrowserCertificates),
    Gateway { chain_pem: String, key_pem: String },
}

impl ListenerCertificate {
    pub(crate) fn open(options: &Options) -> anyhow::Result<Self> {
        let source = match options.certificate.clone().zip(options.key.clone()) {
            Some((chain, key)) => CertificateSource::Clinic { chain, key },
            None => CertificateSource::Own(BrowserCertificates::open(&options.dir, &options.host, time::now())?),
        };
        let acceptor =
            source.load().context("the certificate for browsers cannot be used: check --certificate and --key")?;
        Ok(Self { source, acceptor, loaded: Instant::now() })
    }

    pub(crate) fn for_gateway(chain_pem: String, key_pem: String) -> anyhow::Result<Self> {
        let source = CertificateSource::Gateway { chain_pem, key_pem };
        Ok(Self { acceptor: source.load()?, source, loaded: Instant::now() })
    }

    pub(crate) fn root_pem(&self) -> Option<String> {
        if let CertificateSource::Own(own) = &self.source { Some(own.root_pem.clone()) } else { None }
    }

    pub(super) fn acceptor(&mut self) -> TlsAcceptor {
        if self.loaded.elapsed() > LOAD_EVERY {
            self.loaded = Instant::now();
            match self.source.load() {
                Ok(acceptor) => self.acceptor = acceptor,
                Err(error) => {
                    crate::log(format_args!("warning: the previous certificate for browsers stays: {error:#}"))
                }
            }
        }
        self.acceptor.clone()
    }
}

impl CertificateSource {
    fn load(&self) -> anyhow::Result<TlsAcceptor> {
        let (chain, key) = match self {
            Self::Clinic { chain, key } => {
                (CertificateDer::pem_file_iter(chain)?.collect::<Result<_, _>>()?, PrivateKeyDer::from_pem_file(key)?)
            }
            Self::Gateway { chain_pem, key_pem } => (
                CertificateDer::pem_slice_iter(chain_pem.as_bytes()).collect::<Result<_, _>>()?,
                PrivateKeyDer::from_pem_slice(key_pem.as_bytes())?,
            ),
            Self::Own(own) => (
                vec![CertificateDer::from_pem_slice(own.certificate_pem(time::now()).as_bytes())?],
                PrivateKeyDer::from_pem_slice(own.key_pem.as_bytes())?,
            ),
        };
        let mut config = ServerConfig::builder_with_provider(crypto_provider())
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, key)?;
        // With HTTP/1.1 alone, six open tabs would use up a browser's connections.
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Ok(Arc::new(config).into())
    }
}
