#!/usr/bin/env bash
# `tests/debian/demo-page.sh BIN` checks that the demo of the programs in BIN serves its page, away from the source tree.
set -euo pipefail
bin=$(cd "$1" && pwd)
work=$(mktemp -d)
cd "$work"
"$bin/plantao" --version
"$bin/plantaod" demo --dir demo >log 2>&1 &
demo=$!
trap 'kill "$demo" && wait "$demo" || true; rm -rf "$work"' EXIT

while ((SECONDS < 300)) && kill -0 "$demo"; do
    sleep 1
    page=$(grep -v /metrics log | grep -oE 'http://(127.0.0.1|localhost):[0-9]+' | sed -n 1p) || continue
    if [[ $(curl --silent --noproxy '*' --max-time 10 "$page") == *'PODE TRABALHAR'* ]]; then
        echo "the demo serves its page"
        exit
    fi
done
cat log
echo "the demo serves no page" >&2
exit 1
