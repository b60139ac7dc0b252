# An image of three static programs and public root certificates: no shell, no package, no root user. The directory that it is
# built from holds `plantaod`, `plantao`, `plantao-web` and `ca-certificates.crt`, as deploy/container/build.sh makes them:
#   deploy/container/build.sh                 x86_64
#   deploy/container/build.sh aarch64         arm64
# syntax: plain Dockerfile, so that the builders of Docker, Podman and Buildah take it.
FROM scratch
COPY --chown=0:0 plantaod plantao plantao-web /usr/bin/
# Without them the node trusts no mail server, and the tool no bucket.
COPY --chown=0:0 ca-certificates.crt /etc/ssl/certs/
ENV SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
# Empty, so that a named volume that is mounted there belongs to the node.
COPY --chown=10001:10001 empty /var/lib/plantao
USER 10001:10001
ENV PLANTAO_CONFIG_FILE=/etc/plantao/plantaod.toml
# As in deploy/systemd/plantaod.service.
ENV MIMALLOC_PURGE_DELAY=100
VOLUME /var/lib/plantao
EXPOSE 7400 7401 7402 7403 7443 7480
STOPSIGNAL SIGTERM
# A start reads the whole log before the node answers.
HEALTHCHECK --interval=10s --timeout=6s --start-period=60s --retries=3 CMD ["/usr/bin/plantaod", "probe"]
ENTRYPOINT ["/usr/bin/plantaod"]
CMD ["run"]
