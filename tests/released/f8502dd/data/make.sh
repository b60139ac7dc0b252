#!/bin/bash
# make.sh BIN_DIR CLINIC_DIR: makes network.tar.xz and what open.sh expects of it, with the programs of a release.
# CLINIC_DIR has FHIR R4 files (NDJSON) and images.csv; 5 patients, 200 records, 2 consents, 20 bookings and 2 images of it are taken.
set -euo pipefail
HERE=$(cd "$(dirname "$0")" && pwd)
BIN=$(cd "$1" && pwd) CLINIC=$(cd "$2" && pwd) DIR=$(mktemp -d)
. "$HERE/network.sh"
umask 077

configure() {                            # NODE, ENGINE, further lines of [slots] and [raft]
    local port=${PORT[$1]}
    mkdir -p "$DIR/$1/tls" "$DIR/$1/keys"
    head -c 32 /dev/urandom >"$DIR/$1/keys/storage.key"
    cat >"$DIR/$1/plantaod.toml" <<END
[node]
data_dir = "$DIR/$1/data"
name = "$1"
site = "$1"
medium = "ssd"
peer_address = "127.0.0.1:$((port + 2))"
[listen]
public = "127.0.0.1:$port"
admin = "127.0.0.1:$((port + 1))"
peer = "127.0.0.1:$((port + 2))"
[tls]
certificate = "$DIR/$1/tls/node.crt"
key = "$DIR/$1/tls/node.key"
roots = "$DIR/$1/tls/ca.crt"
[storage]
engine = "$2"
[raft]
snapshot_entries = 200
[slots]
storage = { key_file = "$DIR/$1/keys/storage.key" }
END
    if [ "$1" != cofre ]; then
        head -c 32 /dev/urandom >"$DIR/$1/keys/root.key"
        echo "root = { key_file = \"$DIR/$1/keys/root.key\" }" >>"$DIR/$1/plantaod.toml"
    fi
}
issue() { plantao pki issue --dir "$DIR/authority" --days 398 "$@" >/dev/null; }
certify() {                              # NODE, NUMBER
    issue --out "$DIR/$1/tls" --node "$2" --host 127.0.0.1
    sed -i "s|tls/node\.|tls/node-$2.|" "$DIR/$1/plantaod.toml"
}

plantao pki init --dir "$DIR/authority" --network legado >/dev/null
for role in integration clinician operator auditor; do issue --out "$DIR/people" --name "$role" --role "$role"; done
context() {                              # NAME, ROLE
    plantao context add "$1" --cluster legado --endpoint "127.0.0.1:${PORT[centro]}" --endpoint "127.0.0.1:${PORT[jardins]}" \
        $(for node in "${NODES[@]}"; do echo --admin-endpoint "127.0.0.1:$((PORT[$node] + 1))"; done) \
        --ca "$DIR/people/ca.crt" --cert "$DIR/people/$2.crt" --key "$DIR/people/$2.key" \
        --admin-cert "$DIR/people/operator.crt" --admin-key "$DIR/people/operator.key"
}
context legado integration
context legado-clinica clinician
context legado-auditoria auditor

configure centro fjall
certify centro 1
daemon init centro --cluster legado --recovery-file "$DIR/papel.txt"
start centro
number=2
for node in jardins cofre; do
    configure "$node" "$([ "$node" = cofre ] && echo sled || echo fjall)"
    plantao token create --yes -o json $([ "$node" = cofre ] && echo --off-site) >"$DIR/token"
    issue --out "$DIR/new" --new-node "$node" --host 127.0.0.1
    cp "$DIR/new/ca.crt" "$DIR/$node/tls/"
    daemon join "$node" --peer "127.0.0.1:$((PORT[centro] + 2))" --token-file "$DIR/token" --certificate "$DIR/new/$node.crt" --key "$DIR/new/$node.key"
    certify "$node" "$number"
    start "$node"
    number=$((number + 1))
done
rm -r "$DIR/new" "$DIR/token"

python3 "$HERE/choose.py" "$CLINIC" "$DIR/clinic"
plantao import "$DIR/clinic" --read-back
index() { plantao patient list -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["as_of"]["index"])'; }
id_of() { sed -n "$2p" "$DIR/clinic/$1.ndjson" | grep -o '"id":"[^"]*"' | head -n 1 | cut -d '"' -f 4; }

# What a program that watched up to here has still to be told.
watch_from=$(($(index) + 1))
echo '{"resourceType":"Observation","valueString":"corrigido"}' >"$DIR/correction"
plantao record amend "$(id_of records 5)" --seen-version 1 --reason 'lado trocado' --document "$DIR/correction"
plantao agenda arrive "$(id_of appointments 1)" --seen-version 1
plantao agenda cancel "$(id_of appointments 2)" --seen-version 1 --reason 'a pedido'
slot=(--unit centro --practitioner centro-prof-1 --room centro-sala-1 --start '2027-06-01 09:00' --end '2027-06-01 10:00')
plantao agenda move "$(id_of appointments 3)" --seen-version 1 "${slot[@]}"
patient=$(for number in 1 2 3 4 5; do id_of patients $number; done | grep -v "$(sed -n 3p "$DIR/clinic/appointments.ndjson" | grep -o 'Patient/[^"]*' | cut -d / -f 2)" | head -n 1)
plantao -c legado-clinica agenda book --patient "$patient" "${slot[@]}" --encaixe 'dor aguda' --document "$DIR/correction"
trail_entry=$(plantao -c legado-auditoria audit verify -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["trail"]["entries"])')
echo "{\"watch_from\": $watch_from, \"watch_count\": 5, \"trail_entry\": $trail_entry}" | python3 "$HERE/read_back.py" "$BIN" "$DIR" >"$DIR/expected.json"
plantao digest

for node in cofre jardins centro; do stop $node; done
for node in "${NODES[@]}"; do daemon verify $node; done
daemon extract cofre --recovery-file "$DIR/papel.txt" --out "$DIR/documents"
(cd "$DIR/documents" && find . -type f ! -name index.ndjson | LC_ALL=C sort | xargs sha256sum) >"$HERE/expected.documents"
mv "$DIR/expected.json" "$HERE/"
digests >"$HERE/expected.digests"
rm -r "$DIR/documents" "$DIR/clinic" "$DIR/correction" "$DIR"/*/out "$DIR"/*/log
sed -i "s|$DIR|@DIR@|g" "$DIR/contexts.toml" "$DIR"/*/plantaod.toml
tar -C "$DIR" -c . | xz -9 >"$HERE/network.tar.xz"
rm -r "$DIR"
