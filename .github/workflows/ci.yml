# Prepares machines and calls .ci/run, which holds every check (docs/testing.md).
name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]
  schedule:
    - cron: "17 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      commands: ${{ steps.plan.outputs.commands }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: plan
        env:
          OCCASION: ${{ (github.event_name == 'pull_request' || github.event_name == 'push' && github.ref_type == 'branch') && 'change' || 'release' }}
        run: .ci/run --jobs "$OCCASION" | jq --raw-input --null-input --raw-output '"commands=\([inputs])"' >>"$GITHUB_OUTPUT"

  check:
    name: ${{ matrix.command }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.plan.outputs.commands) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: rust:1.100-bookworm
      # The tests make namespaces and mounts. Their overlays need a /tmp that is not an overlay itself.
      options: --privileged --init --shm-size 2g --volume /tmp
    steps:
      - uses: actions/checkout@v7
        with:
          # The step `upgrade` builds the released versions from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Prepare Debian
        run: |
          git config --global --add safe.directory "$PWD"
          rustup component add clippy rustfmt
          apt-get update && apt-get install --yes python3-venv
      # Only for the gate of every change: one cache fits GitHub's quota, and a release is built from nothing.
      - if: matrix.command == '.ci/run'
        uses: actions/cache@v6
        with:
          path: |
            /usr/local/cargo/registry
            target/debug/.fingerprint
            target/debug/build
            target/debug/deps
            target/lint
          key: build-${{ hashFiles('Cargo.lock', 'Cargo.toml', '.github/workflows/ci.yml') }}
      - name: Run the steps
        env:
          COMMAND: ${{ matrix.command }}
        run: bash -c "$COMMAND"
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            target/ci
            target/chaos*
            target/soak
      # The files carry a throw-away signature. The real key never reaches this service.
      - if: github.ref_type == 'tag' && contains(matrix.command, 'packages')
        uses: actions/upload-artifact@v7
        with:
          name: publish
          path: target/publish
          if-no-files-found: error

  # Outside a container, because it needs the machine's Docker.
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    needs: plan
    if: contains(needs.plan.outputs.commands, 'packages')
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup default 1.100 && sudo apt-get update && sudo apt-get install --yes musl-tools
      - run: .ci/run container
