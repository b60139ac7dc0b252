#!/bin/sh
# {{Restaura o backup de @NAME@ em um computador vazio. Instale antes o restic e os servidores de banco de dados.
# Execute como root. Este arquivo contém senhas: apague-o depois.
#
#   sh ARQUIVO                     os dois últimos passos abaixo, com o último snapshot completo
#   sh ARQUIVO snapshots           lista os snapshots; depois de um ransomware, gere este script com --at
#   sh ARQUIVO files [SNAPSHOT]    restaura as pastas e os dumps em ./plantao-restore-@NAME@, ou em PLANTAO_TARGET
#   sh ARQUIVO databases           carrega esses dumps; um banco de dados que já existe fica como está
#
# Se os servidores pedem senha, defina PGUSER e PGPASSWORD, MYSQL_PWD, ou ISC_USER e ISC_PASSWORD.|Restores the backup of @NAME@ on an empty computer. Install restic and the database servers first.
# Run it as root. This file contains passwords: delete it afterwards.
#
#   sh FILE                     the last two steps below, with the last complete snapshot
#   sh FILE snapshots           lists the snapshots; after ransomware, print this script with --at
#   sh FILE files [SNAPSHOT]    restores folders and dumps into ./plantao-restore-@NAME@, or into PLANTAO_TARGET
#   sh FILE databases           loads those dumps; a database that exists already stays as it is
#
# If the servers ask for passwords, set PGUSER and PGPASSWORD, MYSQL_PWD, or ISC_USER and ISC_PASSWORD.}}
set -eu
umask 077

target=${PLANTAO_TARGET:-plantao-restore-@NAME@}
case $target in
/*) ;;
*) target=$PWD/$target ;;
esac
dumps=$target${PLANTAO_PREFIX-}/var/lib/plantao-protect/@NAME@/dumps
complete='@COMPLETE@'
incomplete='@INCOMPLETE@'

# {{O cache do restic pode ser grande, e o /tmp pode ficar na memória.|The cache of restic can be large, and /tmp may be in memory.}}
work=$(mktemp -d -p "${TMPDIR:-/var/tmp}" 2>/dev/null || mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
cat >"$work/ca.pem" <<'END_OF_FILE'
@CA_PEM@
END_OF_FILE
ca=
! grep -q . "$work/ca.pem" || ca=$work/ca.pem
unset RESTIC_REPOSITORY_FILE RESTIC_PASSWORD_FILE RESTIC_PASSWORD_COMMAND

fail() {
    printf '{{erro|error}}: %s\n' "$*" >&2
    exit 1
}

# {{Com --no-lock, o restic só lê, e por isso funciona mesmo sem a maioria dos nós.|With --no-lock, restic only reads, so it works without a majority of the nodes too.}}
run_restic() {
    RESTIC_REPOSITORY='@REPOSITORY@' \
        RESTIC_PASSWORD='@PASSWORD@' NO_PROXY='*' \
        restic --no-lock --cache-dir "$work/cache" ${ca:+--cacert "$ca"} "$@"
}

# {{O latest do restic segue o relógio do computador, e aceita um snapshot incompleto.|restic's latest goes by the computer's clock, and takes an incomplete snapshot too.}}
files() {
    [ -z "$incomplete" ] ||
        echo "{{atenção: estes snapshots são mais novos, mas incompletos|warning: these snapshots are newer, but incomplete}}: $incomplete; {{para restaurar um deles|to restore one of them}}: sh $0 files SNAPSHOT" >&2
    [ "$1" != latest ] || set -- "$complete"
    [ -n "$1" ] || fail '{{nenhum snapshot é completo; indique um pelo id|no snapshot is complete; name one by its id}}'
    [ ! -e "$target" ] || [ -z "$(ls -A "$target")" ] ||
        fail "{{$target já tem arquivos; apague essa pasta ou escolha outra com PLANTAO_TARGET|$target has files already; delete that folder, or choose another with PLANTAO_TARGET}}"
    mkdir -p "$target"
    run_restic restore "$1" --target "$target" --verify
    # {{Um arquivo SQLite em uso só vale na cópia que o próprio SQLite fez.|A SQLite file in use is sound only in the copy that SQLite itself has made.}}
    for dump in "$dumps"/*-sqlite; do
        [ -d "$dump" ] || continue
        file=$(readlink -m -- "$target$(cat "$dump/name")")
        case $file in "$(readlink -m -- "$target")"/*) ;; *) fail "{{$dump/name aponta para fora de $target|$dump/name leads out of $target}}" ;; esac
        mkdir -p "${file%/*}"
        rm -f "$file" "$file-wal" "$file-shm" "$file-journal"
        cp -p "$dump/dump" "$file"
    done
    echo "{{As pastas estão em $target, com seus caminhos completos. Confira-as e mova-as para o lugar.|The folders are in $target, under their whole paths. Check them, and move them into place.}}"
}

as_postgres() {
    if [ -z "${PGUSER-}" ] && [ "$(id -u)" = 0 ] && id postgres >/dev/null 2>&1; then
        runuser -u postgres -- "$@"
    else
        "$@"
    fi
}

query_postgres() { as_postgres psql --no-psqlrc --quiet --no-align --tuples-only --dbname=postgres "$@"; }

query_mariadb() { "$(command -v mariadb || echo mysql)" --batch --raw --skip-column-names "$@"; }

query_firebird() { ISC_USER=${ISC_USER:-SYSDBA} "$(command -v isql-fb || echo isql)" -quiet -bail "$1" >/dev/null 2>&1; }

# {{Cada find_ escreve algo se o banco de dados existe. O banco postgres sempre existe, e só conta se tem tabelas.|Each find_ prints something if the database exists. The database postgres always does, and counts only if it has tables.}}
find_postgres() {
    if [ "$1" = postgres ]; then
        query_postgres --command='select 1 from pg_stat_user_tables limit 1'
    else
        query_postgres --command='select datname from pg_database' >"$work/existing" && { grep -Fx -- "$1" "$work/existing" || true; }
    fi
}

find_mariadb() { query_mariadb --execute='show databases' >"$work/existing" && { grep -Fxi -- "$1" "$work/existing" || true; }; }

find_firebird() { if [ -e "${1#localhost:}" ] || query_firebird "$1" </dev/null; then echo yes; fi; }

# {{Cada load_ que falha remove o que fez.|Each load_ that fails removes what it has made.}}
load_postgres() {
    # {{Os usuários que este servidor já tem mantêm suas senhas.|The roles that this server has already keep their passwords.}}
    query_postgres --command='select quote_ident(rolname) from pg_roles' >"$work/roles" || return 1
    awk 'NR == FNR { has[$0]; has[$0 ";"]; next } !($2 == "ROLE" && $3 in has)' "$work/roles" "$2/roles.sql" |
        query_postgres >/dev/null || return 1
    if [ "$1" = postgres ]; then
        as_postgres pg_restore --single-transaction --no-tablespaces --dbname=postgres <"$2/dump"
    elif ! as_postgres pg_restore --create --exit-on-error --no-tablespaces --dbname=postgres <"$2/dump"; then
        as_postgres dropdb --if-exists -- "$1"
        return 1
    fi
}

load_mariadb() {
    # {{No dump, um valor binário tem o dobro do tamanho.|In the dump, a binary value has twice its size.}}
    limit=$(query_mariadb --execute='select @@global.max_allowed_packet') || return 1
    query_mariadb --execute='set global max_allowed_packet = 1073741824' || limit=
    code=0
    query_mariadb --binary-mode --max-allowed-packet=1G <"$2/dump" >/dev/null 2>"$work/errors" || code=1
    [ -z "$limit" ] || query_mariadb --execute="set global max_allowed_packet = $limit"
    if [ "$code" != 0 ]; then
        # {{O comando que falhou tem dados de pacientes.|The statement that failed has patients' data.}}
        grep -a '^ERROR [0-9]' "$work/errors" | tail -n 1 | sed "s/ near '.*//" | cut -c 1-200 >&2
        query_mariadb --execute="drop database if exists \`$(printf %s "$1" | sed 's/[`]/&&/g')\`"
        return 1
    fi
    echo "{{O dump não tem os usuários do MariaDB. Crie de novo o usuário do programa da clínica.|The dump has no users of MariaDB. Create the user of the clinic's software again.}}"
}

load_firebird() {
    if ! ISC_USER=${ISC_USER:-SYSDBA} gbak -create_database -verify "$2/dump" "$1" >"$work/errors" 2>&1; then
        tail -n 5 "$work/errors" >&2
        grep -q 'created database' "$work/errors" || return 1
        if [ -f "${1#localhost:}" ]; then rm -- "${1#localhost:}"; else echo 'drop database;' | query_firebird "$1"; fi
        return 1
    fi
    if [ -f "$1" ] && [ "$(id -u)" = 0 ] && id firebird >/dev/null 2>&1; then
        chown firebird: "$1"
    fi
    echo "{{O dump não tem os usuários do Firebird. Crie de novo o usuário do programa da clínica.|The dump has no users of Firebird. Create the user of the clinic's software again.}}"
}

load() {
    exists=$("find_$1" "$2") || return 1
    if [ -z "$exists" ]; then
        rm -f "$3/loaded"
        : >"$3/begun" && "load_$1" "$2" "$3" && mv "$3/begun" "$3/loaded"
    elif [ -e "$3/begun" ]; then
        printf '%s {{pode ser o resto de uma carga interrompida; se for, apague esse banco de dados|may be the rest of a load that was interrupted; if so, drop that database}}\n' "$2" >&2
        return 1
    elif [ ! -e "$3/loaded" ]; then
        printf '%s {{já existe, e fica como está|exists already, and stays as it is}}\n' "$2" >&2
        return 1
    fi
}

databases() {
    [ -f "$dumps/sources" ] ||
        fail "{{$dumps não existe; restaure antes os arquivos de um snapshot feito pelo script de backup|$dumps is missing; first restore the files of a snapshot that the backup script made}}"
    cd /
    failed=
    for dump in "$dumps"/*-postgres "$dumps"/*-mariadb "$dumps"/*-firebird; do
        [ -d "$dump" ] || continue
        name=$(cat "$dump/name")
        if load "${dump##*-}" "$name" "$dump"; then
            printf '{{carregado|loaded}}: %s %s\n' "${dump##*-}" "$name"
        else
            printf '{{NÃO carregado|NOT loaded}}: %s %s (%s)\n' "${dump##*-}" "$name" "$dump/dump" >&2
            failed=yes
        fi
    done
    [ -z "$failed" ] || fail "{{há bancos de dados não carregados; corrija a causa e repita|some databases are not loaded; correct the cause, and repeat}}: sh $0 databases"
    echo "{{Ao terminar, apague este script e os dumps|When you are done, delete this script and the dumps}}: $dumps"
}

case ${1-all} in
all)
    run_restic snapshots
    files latest
    databases
    ;;
snapshots) run_restic snapshots ;;
files) files "${2-latest}" ;;
databases) databases ;;
*) fail "{{use um destes|use one of}}: snapshots, files [SNAPSHOT], databases" ;;
esac
