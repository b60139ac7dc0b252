# Starts and stops nodes in $DIR with the programs in $BIN. Read by make.sh, open.sh, restore.sh, ../json.sh and ../routes.sh.
# The script runs again with a network and mounts of its own, because the box of a locked computer remembers paths and owners, and the gateway needs a name.
[ "${NAMESPACES_OF:-}" = $$ ] || NAMESPACES_OF=$$ exec unshare --mount --net --uts $( ((EUID == 0)) || echo --map-root-user) bash "$0" "$@"
NODES=(centro manaus cofre)
declare -A HOST=([centro]=127.0.29.1 [manaus]=127.0.29.2 [cofre]=127.0.29.3 [reserva]=127.0.29.4 [jardins]=127.0.29.5) PID=()
PORT=29400 SMTP=127.0.29.1:29425 DOOR=porta.clinica.example DOOR_PORT=29444 PROGRAMS_PORT=29404
MONITOR=127.0.29.1:29426 MONITOR_PATH=/api/push/Xk3v9
# The item of `plantao todo` that was accepted.
RISK=d16-simulated REASON='as três máquinas são de ensaio'
# Seconds that any step may take: debug builds on a busy computer are slow.
PATIENCE=180

unset "${!PLANTAO_@}"
export PYTHONDONTWRITEBYTECODE=1 PYTHONUTF8=1
umask 077

WORK=$(mktemp -d) DIR=/srv/legado
mount --bind "$WORK" /srv
mount -t tmpfs none /dev/shm
mkdir "$DIR"
printf '%s\n' '127.0.0.1 localhost' "${HOST[cofre]} $DOOR" >/srv/hosts
mount --bind /srv/hosts /etc/hosts
ip link set lo up
clean_up() { cd / && umount --lazy /etc/hosts /dev/shm /srv && rm -r "$WORK"; }

# The context `legado` is the operator's; the others have the name of their role.
plantao() { "$BIN/plantao" --config "$DIR/contexts.toml" --no-input --timeout $PATIENCE "$@"; }
as() { plantao --quiet --context "$@"; }
daemon() { "$BIN/plantaod" "$1" --config "$DIR/$2/plantaod.toml" "${@:3}"; }
fail() { echo "$*; see $WORK/legado" >&2; exit 1; }
json() { python3 -c "import json, sys; it = json.load(sys.stdin); print($1)"; }
unpack() { tar -C "$DIR" --no-same-owner -xJf "$HERE/$1" "${@:2}"; }
ends_with() { local code=0; "${@:2}" || code=$?; [[ $code = @($1) ]]; } # EXIT CODES with | between them, COMMAND…

eventually() {                           # COMMAND…
    local end=$((SECONDS + PATIENCE))
    until "$@" &>/dev/null; do
        ((SECONDS < end)) || { "$@"; return; }
        sleep 0.3
    done
}

launch() {                               # NAME, COMMAND…
    : >"$DIR/$1.log"
    "${@:2}" &>>"$DIR/$1.log" &
    PID[$1]=$!
    is_ready_or_gone() { grep -q ^ready "$DIR/$1.log" || ! kill -0 "${PID[$1]}"; }
    eventually is_ready_or_gone "$1" && kill -0 "${PID[$1]}" 2>/dev/null && return
    tail -n 5 "$DIR/$1.log" >&2
    fail "$1 did not start"
}
start() { launch "$1" "$BIN/plantaod" run --config "$DIR/$1/plantaod.toml"; }
stop() {
    kill -TERM "${PID[$1]}" && wait "${PID[$1]}" || fail "$1 ended with an error"
    unset "PID[$1]"
}

# The computer `manaus` is locked. Its keys are links into /dev/shm, which a power cut empties.
boot() {
    "$BIN/plantaod" unlock --config "$DIR/manaus/plantaod.toml" &>>"$DIR/unlock.log" &
    PID[unlock]=$!
}
is_open() { [ -s "$DIR/manaus/keys/root.key" ] && [ "$(<"$DIR/manaus/nuvem.key")" = 'chave de outro programa' ]; }
type_card() { "$BIN/plantaod" lock --config "$DIR/manaus/plantaod.toml" --card-file "$DIR/cartao.txt" card >/dev/null; }
open_with_card() { boot && type_card && is_open || fail 'the card does not open the locked computer'; }
open_by_keeper() { boot && PATIENCE=60 eventually is_open || fail 'no keeper opens the locked computer'; }
cut_power() {
    [ -z "${PID[manaus]:-}" ] || stop manaus
    kill -9 "${PID[unlock]}" && wait "${PID[unlock]}" 2>/dev/null || true
    unset 'PID[unlock]'
    rm -r /dev/shm/*
}

unpack_network() {
    unpack network.tar.xz
    install -m 600 "$HERE"/{papel,cartao}.txt "$DIR/"
}

# Rows and history of each node as it has them before any other answers, in digests that do not change with the version.
digests() {
    for node in "${NODES[@]}"; do
        start "$node"
        eventually digest_of "$node" || fail "$node gives no digest"
        digest_of "$node"
        stop "$node"
    done
}
digest_of() {
    { plantao --quiet --admin-endpoint "${HOST[$1]}:$((PORT + 1))" digest --wait 1 -o json || true; } |
        json "'$1', *(next(node for node in it['nodes'] if node['name'] == '$1')[key] for key in ('rows', 'content', 'chain'))"
}

context() {                              # ROLE, MACHINE…; the certificate is in $DIR/programs
    plantao --quiet context add "$1" --cluster legado $(for node in "${@:2}"; do echo --endpoint "${HOST[$node]}:$PORT" --admin-endpoint "${HOST[$node]}:$((PORT + 1))"; done) \
        --ca "$DIR/programs/ca.crt" --cert "$DIR/programs/$1.crt" --key "$DIR/programs/$1.key" >/dev/null
}

# shellcheck source-path=SCRIPTDIR/data
. "$HERE/../../steps.sh"

# Whatever happened, nothing of ours goes on running.
stop_all() {
    for name in "${!PID[@]}"; do kill -9 "${PID[$name]}" 2>/dev/null && wait "${PID[$name]}" 2>/dev/null || true; done
    PID=()
}
trap stop_all EXIT

# Every stored document and image is among the files that `plantaod extract` wrote into $DIR/documents, under whatever name.
check_extract() {
    ! grep -rl Esquecida "$DIR/documents" || fail 'an erased patient is extracted'
    python3 - "$HERE/expected.json" "$DIR/documents" <<'END'
import hashlib, json, pathlib, sys
found = {hashlib.sha256(path.read_bytes()).hexdigest() for path in pathlib.Path(sys.argv[2]).rglob("*") if path.is_file()}
wanted = [one for one in json.load(open(sys.argv[1])) if "sha256" in one["answer"] and "--thumbnail" not in one["ask"]]
sys.exit("\n".join(f"not extracted: {one['ask']}" for one in wanted if one["answer"]["sha256"] not in found) or 0)
END
}

# The same files, imported with the same words, find their patients, records, consents, bookings and images again.
check_imports() {
    local new='sum(it["import"][kind]["new"] for kind in ("patients", "records", "consents", "appointments", "images"))'
    as integration import "$HERE/source/first" -o json >"$DIR/first.json" && as integration import "$HERE/source/second" --source odonto -o json >"$DIR/second.json" ||
        fail 'a repeated import fails'
    [ "$(json "$new" <"$DIR/first.json") $(json "$new" <"$DIR/second.json")" = '0 0' ] || fail 'a repeated import stores things twice'
}

# The marks of the source `antigo` say that Bianca's second version is an import's and Caio's is the staff's. Zuleica was erased.
check_marks() {
    night() {                            # The time of an export counts, so the files are copied first.
        cp -r --no-preserve=all "$HERE/source/noite-$1" "$DIR/"
        ends_with '0|3' as integration import "$DIR/noite-$1" --unit centro --source antigo --update -o json >"$DIR/night.json" 2>"$DIR/night.log"
    }
    phone() { as integration patient get "antigo:$1" -o json | grep -q "$2\""; }
    night 2 && [ "$(json 'it["import"]["id"]' <"$DIR/night.json")" = None ] || fail 'the repeated nightly import changes something'
    night 3 && phone 101 0113 || fail 'the next nightly import does not update what an import wrote'
    phone 102 0199 || fail 'the next nightly import overwrites what staff wrote'
    check_erased
    ends_with '0|3' as integration import undo --last --yes >/dev/null && phone 101 0112 || fail 'the new import cannot be undone'
    ends_with '0|3' as integration import undo "$(<"$HERE/night-2.id")" --yes >/dev/null && phone 101 0111 || fail 'the old import cannot be undone'
}

# The source `duvidas` has a remembered correction. Of its doubts, three are decided, and a note and an allergy still wait.
doubts() { ends_with '0|3' as integration import "$HERE/source/duvidas" --unit centro --source duvidas -o json "$@" 2>>"$DIR/doubts.log"; }
check_doubts() {
    local asked='*sorted(one["file"] + ":" + str(one["line"]) for one in it["import"]["issues"]), *(it["import"][kind][count] for kind in ("patients", "records") for count in ("new", "different"))'
    local seen
    seen=$(doubts | json "$asked") && [ "$seen" = 'evolucoes.csv:4 pacientes.csv:3 0 0 0 0' ] || fail "the repeated import asks about, adds and finds different: $seen"
    doubts --other-person evolucoes.csv:4 >/dev/null && [[ $(as integration patient find Osvaldo -o json) = *'Esteves Faria'* ]] || fail 'the held note cannot be decided'
}

# The keepers remember both power cuts from before the network was left.
check_openings() {
    local left seen
    left=$(date -ud "@$(<"$HERE/left.time")" +%FT%T)
    seen=$(as legado lock status -o json | json "*sorted({one['kind'] for lock in it['locks'] for one in lock['events'] if one['at'] < '$left'})")
    [[ $seen = 'opened_by_card opened_by_keeper'* ]] || fail "the keepers remember: $seen"
}

# The step was ticked off after the rotation, so it is not listed until an operator reopens it.
check_tick() {
    is_listed() { [ "$(as legado todo -o json | json '"other-secrets" in (one["id"] for one in it["items"])')" = "$1" ]; }
    is_listed False && as legado todo reopen other-secrets >/dev/null && is_listed True || fail 'the step is not ticked off'
}

check_erased() {
    local patient
    for patient in antigo:103 antiga; do
        ends_with '6|7' as integration patient get $patient &>/dev/null || fail "the erased patient $patient is not refused"
    done
    [[ $(as integration patient list -o json) != *Esquecida* ]] || fail 'an erased patient is listed'
}

# The repository in this directory has the bytes that restic wrote, so the check needs no restic.
check_repository() { (cd "$1" && sha256sum --quiet --check "$HERE/expected.restic"); }

# What `manaus` took without internet has entered, once.
check_outbox() {
    [[ $(as integration patient get ivone -o json) = *'Ivone Sem Internet'* && $(as integration record get sem-rede --raw) = '{"valueString":"escrito sem internet"}' &&
        $(as integration agenda get provisoria -o json | json 'it["appointment"]["version"]') = 2 ]] || fail 'the work of the outbox differs'
}

# The disk took that work along during the outage, and delivers it without `manaus`. The last request is a document, which waits for a second site.
check_outbox_of_disk() {
    ends_with 7 as integration patient get ivone &>/dev/null || fail 'the work of the outbox is there before its delivery'
    as legado outbox import "$DIR/disco" >/dev/null && eventually as integration outbox result $(head -n -1 "$HERE/outbox.ids") || fail 'the outbox on the disk is not delivered'
    check_outbox
}

# `jardins` knows that it was removed, so it ends before it is ready.
check_removed() {
    ! ends_with '0|124' timeout 60 "$BIN/plantaod" run --config "$DIR/jardins/plantaod.toml" &>"$DIR/jardins.log" && ! grep -q ^ready "$DIR/jardins.log" &&
        grep -qi remov "$DIR/jardins.log" || fail 'the removed node starts, or ends for another reason'
}

# A manager gives the booking of the open pending item another time.
check_pending() {
    as manager pending apply "$(<"$HERE/pending.id")" --start 2026-12-17T15:00:00-04:00 >/dev/null &&
        [ "$(as integration agenda get disputada -o json | json 'it["appointment"]["state"]')" = booked ] || fail 'the pending item cannot be applied'
}

# A record of today also opens the chart to the unit's clinicians, however old the bookings are.
check_write() {
    open_chart maria --id hoje && open_chart duvidas:201 && open_chart duvidas:202 && open_chart benedita &&
        [ "$(as integration record get hoje --raw)" = '{"valueString":"hoje"}' ] || fail 'nothing can be written'
}
open_chart() { as integration record add --patient "$@" --unit centro --kind Observation --document - <<<'{"valueString":"hoje"}' >/dev/null; }
