#!/bin/sh
# {{Restaura o backup de @NAME@ em um computador vazio. Instale antes o restic e os servidores de banco de dados.
# Execute como root. Este arquivo contém senhas: apague-o depois.
#
#   sh ARQUIVO                     os dois últimos passos abaixo, com o snapshot mais recente
#   sh ARQUIVO snapshots           lista os snapshots; depois de um ransomware, gere este script com --at
#   sh ARQUIVO files [SNAPSHOT]    restaura as pastas e os dumps em ./plantao-restore-@NAME@, ou em PLANTAO_TARGET
#   sh ARQUIVO databases           carrega esses dumps; um banco de dados que já existe fica como está
#
# Se os servidores pedem senha, defina PGUSER e PGPASSWORD, MYSQL_PWD, ou ISC_USER e ISC_PASSWORD.|Restores the backup of @NAME@ on an empty computer. Install restic and the database servers first.
# Run it as root. This file contains passwords: delete it afterwards.
#
#   sh FILE                     the last two steps below, with the newest snapshot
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

work=$(mktemp -d)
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

files() {
    [ ! -e "$target" ] || [ -z "$(ls -A "$target")" ] ||
        fail "{{$target já tem arquivos; apague essa pasta ou escolha outra com PLANTAO_TARGET|$target has files already; delete that folder, or choose another with PLANTAO_TARGET}}"
    mkdir -p "$target"
    run_restic restore "$1" --target "$target" --verify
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

is_new() {
    ! grep -Fxq -- "$1" "$work/existing" || {
        printf '%s {{já existe, e fica como está|exists already, and stays as it is}}\n' "$1" >&2
        return 1
    }
}

load_postgres() {
    query_postgres --command='select datname from pg_database' >"$work/existing" && is_new "$1" || return 1
    # {{Os usuários que este servidor já tem mantêm suas senhas.|The roles that this server has already keep their passwords.}}
    query_postgres --command='select quote_ident(rolname) from pg_roles' >"$work/roles" || return 1
    awk 'NR == FNR { has[$0]; has[$0 ";"]; next } !($2 == "ROLE" && $3 in has)' "$work/roles" "$2/roles.sql" |
        query_postgres >/dev/null || return 1
    as_postgres pg_restore --create --exit-on-error --dbname=postgres <"$2/dump"
}

load_mariadb() {
    client=$(command -v mariadb || echo mysql)
    "$client" --batch --raw --skip-column-names --execute='show databases' >"$work/existing" && is_new "$1" || return 1
    "$client" --binary-mode <"$2/dump" || return 1
    echo "{{O dump não tem os usuários do MariaDB. Crie de novo o usuário do programa da clínica.|The dump has no users of MariaDB. Create the user of the clinic's software again.}}"
}

load_firebird() {
    ISC_USER=${ISC_USER:-SYSDBA} gbak -create_database "$2/dump" "$1" || return 1
    if [ -f "$1" ] && [ "$(id -u)" = 0 ] && id firebird >/dev/null 2>&1; then
        chown firebird: "$1"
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
        if "load_${dump##*-}" "$name" "$dump"; then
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
