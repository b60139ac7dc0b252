#!/bin/sh
# Makes the new folder OUT with what both packages install under /usr/share/doc. Run it from the root of the source tree.
#   deploy/debian/documents.sh OUT
set -eu
out=${1:?usage: $0 OUT}
mkdir "$out"
cp -R docs/. "$out"
cargo run --quiet --locked -p plantao-manual -- docs "$out/html"
# Printed runbooks and messages of earlier versions name the old paths.
while read -r old new; do
    [ -f "$out/$new" ] || { echo "moved-pages.txt: $old leads to $new, which does not exist" >&2; exit 1; }
    mkdir -p "$(dirname "$out/$old")"
    ln -sr "$out/$new" "$out/$old"
done < deploy/debian/moved-pages.txt
