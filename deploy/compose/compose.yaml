# Two units and an off-site node in containers of one computer, for trials only: three nodes on one disk are not three
# copies. `deploy/compose/up.sh` makes the CA, the keys, the tokens and the joins, and starts them one by one.
x-node: &node
  image: plantao:0.5.0
  user: "${PLANTAO_USER:-10001:10001}"
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 30s
  ulimits: { core: 0 }

# Certificates that are renewed over the network are written where they lie, so /etc/plantao is not read-only.
services:
  centro:
    <<: *node
    hostname: centro
    ports: ["127.0.0.1:7410:7400", "127.0.0.1:7411:7401"]
    volumes:
      - ./network/centro/etc:/etc/plantao
      - ./network/centro/keys:/keys:ro
      - ./network/centro/data:/var/lib/plantao
  jardins:
    <<: *node
    hostname: jardins
    ports: ["127.0.0.1:7420:7400", "127.0.0.1:7421:7401"]
    volumes:
      - ./network/jardins/etc:/etc/plantao
      - ./network/jardins/keys:/keys:ro
      - ./network/jardins/data:/var/lib/plantao
  cofre:
    <<: *node
    hostname: cofre
    ports: ["127.0.0.1:7430:7400", "127.0.0.1:7431:7401"]
    volumes:
      - ./network/cofre/etc:/etc/plantao
      - ./network/cofre/keys:/keys:ro
      - ./network/cofre/data:/var/lib/plantao
  centro-web:
    <<: *node
    entrypoint: ["/usr/bin/plantao-web"]
    command: ["--node=centro:7400,jardins:7400", "--https=0.0.0.0:7443", "--other-page=http://localhost:7481", "--inside=local,router"]
    ports: ["127.0.0.1:7480:7480", "127.0.0.1:7443:7443"]
    volumes:
      - ./network/centro/web:/var/lib/plantao-web
    healthcheck: { disable: true }
  jardins-web:
    <<: *node
    entrypoint: ["/usr/bin/plantao-web"]
    command: ["--node=jardins:7400,centro:7400", "--https=0.0.0.0:7444", "--other-page=http://localhost:7480", "--inside=local,router"]
    ports: ["127.0.0.1:7481:7480", "127.0.0.1:7444:7444"]
    volumes:
      - ./network/jardins/web:/var/lib/plantao-web
    healthcheck: { disable: true }
  # The CLI and the steps before a node runs: `docker compose run --rm tool status`.
  tool:
    image: plantao:0.5.0
    user: "${PLANTAO_USER:-10001:10001}"
    profiles: [tool]
    entrypoint: ["/usr/bin/plantao"]
    command: ["--help"]
    working_dir: /network
    environment:
      PLANTAO_CONFIG: /network/operator/config.toml
    volumes:
      - ./network:/network
    healthcheck: { disable: true }
