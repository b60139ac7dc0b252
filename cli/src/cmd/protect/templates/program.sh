#!/bin/sh
# {{O backup de @NAME@ no Plantão. A próxima instalação substitui este arquivo.|The backup of @NAME@ into Plantão. The next installation replaces this file.}}
set -eu
umask 077

prefix=
config=$prefix/etc/plantao-protect/@NAME@
state=$prefix/var/lib/plantao-protect/@NAME@
dumps=$state/dumps
url='@URL@'

set -a
# shellcheck source=/dev/null
. "$config/settings"
set +a
export RESTIC_REPOSITORY_FILE="$config/repository" RESTIC_PASSWORD_FILE="$config/password"
export RESTIC_CACHE_DIR="$prefix/var/cache/plantao-protect/@NAME@" no_proxy='*' NO_PROXY='*'
unset RESTIC_REPOSITORY RESTIC_PASSWORD RESTIC_PASSWORD_COMMAND
ca=
! grep -q . "$config/ca.pem" || ca=$config/ca.pem

fail() {
    printf '{{erro|error}}: %s\n' "$*" >&2
    exit 1
}

restic() { "$config/restic" ${ca:+--cacert "$ca"} "$@"; }

page() { curl -q --config "$config/curl.conf" ${ca:+--cacert "$ca"} --globoff --silent --show-error --max-time 60 "$@"; }

# {{O restic insiste por minutos e mostra só o status HTTP; o curl mostra logo o motivo.|restic retries for minutes and shows only the HTTP status; curl shows the reason at once.}}
init() {
    answer=$(page --output "$state/answer" --write-out '%{http_code}' "${url}config") ||
        fail "{{sem conexão com $url; confira a rede e a página da unidade|cannot reach $url; check the network and the page of the unit}}"
    case $answer in
    200) ;;
    404) restic init ;;
    *) fail "HTTP $answer: $(cat "$state/answer")" ;;
    esac
}

add_folder() {
    case $1 in
    /*) ;;
    *) fail "{{a pasta $1 precisa do caminho completo; corrija $config/sources|the folder $1 needs its whole path; correct $config/sources}}" ;;
    esac
    # {{De um link simbólico, o restic guardaria só o link.|Of a symbolic link, restic would store only the link.}}
    folder=$(cd "$1" && pwd -P) ||
        fail "{{a pasta $1 não existe; monte-a ou corrija $config/sources|the folder $1 is missing; mount it, or correct $config/sources}}"
    [ -n "$(find "$folder" ! -type d -print -quit)" ] ||
        fail "{{a pasta $1 não tem arquivos; monte-a ou corrija $config/sources|the folder $1 has no files; mount it, or correct $config/sources}}"
    printf '%s\n' "$folder" >>"$state/paths"
}

as_postgres() {
    if [ -z "${PGUSER-}" ] && [ "$(id -u)" = 0 ] && id postgres >/dev/null 2>&1; then
        runuser -u postgres -- "$@"
    else
        "$@"
    fi
}

dump_failed() { fail "{{o dump de $1 falhou; confira o servidor, o nome e o acesso em $config|the dump of $1 failed; check the server, the name, and the access in $config}}"; }

dump_is_empty() { fail "{{o dump de $1 está vazio ou incompleto; confira se este é o banco de dados certo|the dump of $1 is empty or incomplete; check that this is the right database}}"; }

# {{Sem compressão, para que o restic guarde só o que mudou.|Without compression, so that restic stores only what has changed.}}
dump_postgres() {
    as_postgres pg_dump --no-password --format=custom --compress=0 --dbname="$1" >"$2/dump" || dump_failed "$1"
    pg_restore --list "$2/dump" | grep -q ' TABLE DATA ' || dump_is_empty "$1"
    # {{Só um superusuário lê as senhas dos usuários do banco.|Only a superuser reads the passwords of the roles.}}
    as_postgres pg_dumpall --no-password --roles-only --database="$1" >"$2/roles.sql" 2>/dev/null ||
        as_postgres pg_dumpall --no-password --roles-only --no-role-passwords --database="$1" >"$2/roles.sql" ||
        dump_failed "$1"
}

dump_mariadb() {
    "$(command -v mariadb-dump || echo mysqldump)" --defaults-extra-file="$config/mariadb.cnf" --comments \
        --single-transaction --routines --events --hex-blob --databases -- "$1" >"$2/dump" || dump_failed "$1"
    { grep -q '^CREATE TABLE' "$2/dump" && tail -n 1 "$2/dump" | grep -q '^-- Dump completed'; } || dump_is_empty "$1"
}

dump_firebird() {
    if ! ISC_USER=${ISC_USER:-SYSDBA} gbak -backup_database -verify "$1" "$2/dump" >"$2/log" 2>&1; then
        tail -n 5 "$2/log" >&2
        dump_failed "$1"
    fi
    { [ -s "$2/dump" ] && grep -q 'writing data for table' "$2/log"; } || dump_is_empty "$1"
}

# {{Toda falha é avisada à rede. A resposta explica uma cota cheia, um disco cheio ou uma conta vencida.|The network hears of every failure. Its answer explains a full quota, a full disk or an expired account.}}
finish() {
    status=$?
    rm -rf "$dumps" || status=1
    if [ "$status" != 0 ]; then
        echo "{{O BACKUP FALHOU. Avisando a rede|THE BACKUP FAILED. Telling the network}}:" >&2
        page --data '' "${url}failed" >&2 || true
    fi
    exit "$status"
}

backup() {
    exec 9>"$state/lock"
    flock -n 9 || fail "{{outro backup está em andamento; espere o fim dele|another backup is running; wait for its end}}"
    trap finish EXIT
    trap 'exit 1' HUP INT TERM
    cd /
    init
    rm -rf "$dumps"
    mkdir "$dumps"
    cp "$config/sources" "$dumps/sources"
    printf '%s\n' "$dumps" >"$state/paths"
    count=0
    while IFS= read -r line <&3 || [ -n "$line" ]; do
        kind=${line%% *} name=${line#* }
        case $line in
        '' | '#'*) continue ;;
        'folder '?*) add_folder "$name" ;;
        'postgres '?* | 'mariadb '?* | 'firebird '?*)
            mkdir "$dumps/$count-$kind"
            printf '%s\n' "$name" >"$dumps/$count-$kind/name"
            "dump_$kind" "$name" "$dumps/$count-$kind"
            ;;
        *) fail "{{esta linha de $config/sources não foi entendida|this line of $config/sources is not understood}}: $line" ;;
        esac
        count=$((count + 1))
    done 3<"$dumps/sources"
    [ "$count" != 0 ] || fail "{{não há nada para o backup; preencha $config/sources|there is nothing to back up; fill in $config/sources}}"
    # {{Isto remove só as travas de execuções interrompidas.|This removes only the locks of interrupted runs.}}
    restic unlock --quiet
    # {{O código 3 (arquivos ilegíveis) deixa um snapshot incompleto, e também é uma falha.|Exit code 3 (unreadable files) leaves an incomplete snapshot, and is a failure too.}}
    restic backup --host @NAME@ --files-from-verbatim "$state/paths" "$@"
}

repair() {
    restic unlock
    if restic help | grep -q '^ *repair '; then
        restic repair index --read-all-packs
    else
        restic rebuild-index --read-all-packs
    fi
    backup --force
}

mkdir -p "$state"
action=${1-}
[ $# = 0 ] || shift
case $action in
backup) backup ;;
init) init ;;
repair) repair ;;
restic) restic "$@" ;;
*) fail "{{use um destes|use one of}}: $0 backup, $0 repair, $0 restic snapshots" ;;
esac
