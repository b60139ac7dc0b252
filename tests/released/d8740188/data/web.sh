# The page as a browser sees it. Read after network.sh.
declare -A PASSWORD=([renata]='maçã verde na janela' [julia]='balcão sempre aberto' [eduardo]='ponte sobre o rio' [denise]='arquivo bem guardado' [paulo]='porta dos fundos')

# The secret of a browser that is known in `manaus`, and what a program has stored.
BROWSER=$(printf 'b%.0s' {1..64}) FHIR_PATIENT=f4140000-0000-4000-8000-000000000001
AT_DOOR=https://$DOOR:$DOOR_PORT FHIR=https://$DOOR:$DOOR_PORT/fhir

use_page() { PAGE=https://${HOST[$1]}:$((PORT + 43)) PLAIN=http://${HOST[$1]}:$((PORT + 80)) ROOT=$DIR/$1/web/raiz.crt; }
start_page() {                           # MACHINE; it has web.env, as `plantaod setup` writes it
    use_page "$1"
    mapfile -t settings <"$DIR/$1/web.env"
    launch "$1-page" env "${settings[@]}" "$BIN/plantao-web"
    offers_sign_in() { browse nobody "$PAGE/entrar" && grep -q 'type="\?password' "$DIR/body"; }
    eventually offers_sign_in >/dev/null || fail 'the page asks for no password'
}

browse() {                               # WHO, URL, FIELD=VALUE… of a form; prints status and last address, and leaves $DIR/body
    local fields=() field
    for field in "${@:3}"; do fields+=(--data-urlencode "$field"); done
    curl -q --silent --show-error --noproxy '*' --max-time $PATIENCE --cacert "$ROOT" --location --cookie "$DIR/$1.cookies" --cookie-jar "$DIR/$1.cookies" \
        --header "Origin: $PAGE" --output "$DIR/body" --write-out '%{http_code} %{url_effective}' "${fields[@]}" "$2"
}

press() { [[ $(browse "$1" "$PAGE$2" "${@:3}") = 200\ !(*/entrar*) ]] || fail "$1 cannot use $2"; } # WHO, PATH, FIELD=VALUE…

totp() {                                 # KEY: the code of an authenticator app (RFC 6238)
    python3 - "$1" <<'END'
import base64, hmac, struct, sys, time
key = base64.b32decode(sys.argv[1] + "=" * (-len(sys.argv[1]) % 8))
digest = hmac.digest(key, struct.pack(">Q", int(time.time()) // 30), "sha1")
print(f"{(struct.unpack_from('>I', digest, digest[-1] & 15)[0] & 0x7FFFFFFF) % 10**6:06}")
END
}

sign_in() {                              # LOGIN, CODE, PASSWORD if not the right one
    rm -f "$DIR/$1.cookies"
    [[ $(browse "$1" "$PAGE/entrar" "usuario=$1" "senha=${3:-${PASSWORD[$1]}}" "codigo=${2:-}") = 200\ !(*/entrar*) ]]
}

# The file `factors` has a line for each person with an authenticator: login, key, one recovery code.
factor() { while read -r login key code; do [ "$login" != "$1" ] || echo "${!2}"; done <"$HERE/factors"; }

check_sign_ins() {
    sign_in julia '' 'outra senha qualquer' && fail 'a wrong password signs in'
    sign_in renata && fail 'the manager signs in without a code'
    sign_in paulo && fail 'a person whose access was ended signs in'
    sign_in julia || fail 'the receptionist cannot sign in'
    sign_in eduardo || fail 'the clinician cannot sign in'
    # A slow computer may need longer than a code lasts.
    sign_in renata "$(totp "$(factor renata key)")" || sign_in renata "$(totp "$(factor renata key)")" || fail 'the manager cannot sign in with the authenticator'
    sign_in denise "$(factor denise code)" || fail 'the data protection officer cannot sign in with a recovery code'
}

# A line of expected.pages: who, address, and values that the answer holds, with | between them. sha256:… stands for the whole answer.
check_pages() {
    local who address values value answer wrong=0
    while IFS='|' read -r who address values; do
        [ "$who" = plain ] && address=$PLAIN$address || address=$PAGE$address
        answer=$(browse "$who" "$address") || true
        if [[ $answer != 200\ * || ($answer = */entrar* && $who != @(nobody|plain)) ]]; then
            echo "$who, $address: $answer"
            wrong=1
            continue
        fi
        IFS='|' read -ra values <<<"$values"
        for value in "${values[@]}"; do
            case $value in
            sha256:*) [ "$(sha256sum <"$DIR/body")" = "${value#*:}  -" ] ;;
            *) grep -qF -- "$value" "$DIR/body" ;;
            esac || { echo "$who, $address: no $value"; wrong=1; }
        done
    done <"$HERE/expected.pages"
    return $wrong
}

fetch() { curl -q --silent --show-error --noproxy '*' --max-time $PATIENCE --cacert "$ROOT" "$@"; }

at_door() { ROOT=${DOOR_ROOT:-$DIR/porta.crt} fetch "$@"; }
# The request of a browser's worker, which outlives upgrades.
knock() { at_door --data '' --header 'plantao-request: GET /entrar' --header "plantao-browser: $1" --output /dev/null --write-out '%{http_code} %header{plantao-door}' "$AT_DOOR/"; }
is_served() { [ "$(knock $BROWSER)" = '200 served' ]; }

check_programs_port() {
    printf '\0\0\0\0\0' | at_door --http2 --cert "$DIR/programs/integration.crt" --key "$DIR/programs/integration.key" --header 'content-type: application/grpc' \
        --data-binary @- --output /dev/null --dump-header - "https://$DOOR:$PROGRAMS_PORT/plantao.public.v1.DirectoryService/ListUnits" | grep '^grpc-status: 0' >/dev/null
}

# The files NAME.secret have the id and the secret that a program was given.
register() {                             # NAME, ROLE, UNIT or `rede`, further fields; prints such a file
    press renata /programas acao=cadastrar "nome=$1" pais=BR "perfil=$2" "alcance=$3" "${@:4}"
    sed -n 's/.*id="client-\(id\|secret\)">\([^<]*\).*/\2/p' "$DIR/body" | paste -sd :
}
ask_for_token() { at_door --user "$(<"$1")" --data grant_type=client_credentials "$FHIR/token"; } # FILE
get_token() { TOKEN=$(ask_for_token "$@" | json 'it["access_token"]'); }
ask_fhir() { at_door --fail-with-body --oauth2-bearer "$TOKEN" "$FHIR/$1" "${@:2}"; }
# What each search finds, without the server's own address. A search by `identifier` alone needs the stored tokens.
stored_resources() {
    local query
    for query in "Patient/$FHIR_PATIENT/\$everything" Appointment?identifier=urn:agenda-na-nuvem%7Cag-{1,2} DocumentReference?identifier=urn:agenda-na-nuvem%7Claudo-{1,2}; do
        printf '%s\t%s\n' "$query" "$(ask_fhir "$query" | tr -d '\n' | sed "s|$FHIR/||g")"
    done | python3 -c '
import json, sys
answers = dict(line.split("\t", 1) for line in sys.stdin)
found = {query: [one["resource"] for one in json.loads(answer).get("entry", []) if one["search"]["mode"] == "match"] for query, answer in answers.items()}
print(json.dumps(found, ensure_ascii=False, indent=1))'
}
check_resources() {
    stored_resources | python3 "$HERE/read_back.py" "$BIN" "$DIR" "$HERE/expected.fhir" - || fail 'what a program has stored differs'
    local erased status
    # Only the stored erasure tokens know her number and name.
    erased='{"resourceType": "Patient", "identifier": [{"system": "urn:antigo", "value": "103"}], "name": [{"text": "Zuleica Esquecida Brandão"}],
        "managingOrganization": {"reference": "'$(ask_fhir "Patient/$FHIR_PATIENT" | json 'it["managingOrganization"]["reference"]')'"}}'
    status=$(ask_fhir Patient --header 'content-type: application/fhir+json' --data "$erased" --output /dev/null --write-out '%{http_code}' 2>/dev/null) || true
    [ "$status" = 410 ] || fail "a program that sends an erased patient again gets $status"
}

# The file `restic.json` has the address and the passwords that the computer `servidor` was given.
restic_login() { json 'it["repository"].split("//")[1].split("@")[0]' <"$HERE/restic.json"; }
fetch_repository() {                     # DIRECTORY: gets every file that the page lists, in restic's layout
    local kind name login
    login=$(restic_login)
    get() { fetch --fail --user "$login" --header 'Accept: application/vnd.x.restic.rest.v2' --create-dirs "$PAGE/restic/servidor/$1" "${@:2}"; }
    get config --output "$1/config" || return
    for kind in keys snapshots index data; do
        for name in $(get $kind/ | json '*(one["name"] for one in it)'); do
            get "$kind/$name" --output "$1/$kind/$([ $kind != data ] || echo "${name:0:2}/")$name" || return
        done
    done
}
check_computer() {
    fetch_repository "$DIR/fetched" && check_repository "$DIR/fetched" || fail "the computer's backups differ"
    fetch --fail --user "$(restic_login)" --data-binary novo "$PAGE/restic/servidor/data/$(printf novo | sha256sum | cut -c -64)" || fail 'the computer cannot add a file'
}
