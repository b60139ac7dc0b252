#!/bin/sh
# Makes the new folder OUT with what both packages install under /usr/share/doc. Run it from the root of the source tree.
#   deploy/debian/documents.sh OUT
set -eu
out=${1:?usage: $0 OUT}
mkdir "$out"
cp -R docs/. "$out"
cargo run --quiet --locked -p plantao-manual -- docs "$out/html"
