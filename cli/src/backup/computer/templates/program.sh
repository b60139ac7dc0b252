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

# {{Só contam os backups da última instalação. Uma cópia deste disco em outro computador tem outro machine-id.|Only the backups of the last installation count. A copy of this disk in another computer has another machine-id.}}
installation=$(cat "$config/installation" /etc/machine-id 2>/dev/null | cksum)

page() {
    curl -q --config "$config/curl.conf" ${ca:+--cacert "$ca"} --globoff --silent --show-error --max-time 60 \
        --header "Plantao-Installation: $installation" \
        --retry 5 --retry-connrefused --header 'Accept-Language: {{pt-BR|en}}' "$@"
}

ask() {
    answer=$(page --output "$state/answer" --write-out '%{http_code}' "$@") ||
        fail "{{sem conexão com $url; confira a rede e a página da unidade|cannot reach $url; check the network and the page of the unit}}"
}

refused() { fail "HTTP $answer: $(cat "$state/answer")"; }

# {{O restic insiste por minutos e mostra só o status HTTP; o curl mostra logo o motivo.|restic retries for minutes and shows only the HTTP status; curl shows the reason at once.}}
init() {
    ask "${url}config"
    case $answer in
    200) ;;
    404) restic init ;;
    *) refused ;;
    esac
}

# {{Uma página da versão 0.4.0 responde 404.|A page of version 0.4.0 answers 404.}}
take_over() {
    ask --data '' "${url}installed"
    [ "$answer" = 200 ] || [ "$answer" = 404 ] || refused
}

# {{Neste endereço, um snapshot só conta depois do aviso de que é completo.|At this address, a snapshot counts only once it is reported as complete.}}
promise_report() {
    ask "${url}reported/config"
    [ "$answer" = 200 ] || refused
    reported=reported/ RESTIC_REPOSITORY_FILE=$config/repository.reported
}

has_files() { [ -n "$(find "$1" ! -type d -print -quit 2>/dev/null)" ]; }

add_folder() {
    case $1 in
    /*) ;;
    *) fail "{{a pasta $1 precisa do caminho completo; corrija $config/sources|the folder $1 needs its whole path; correct $config/sources}}" ;;
    esac
    # {{De um link simbólico, o restic guardaria só o link.|Of a symbolic link, restic would store only the link.}}
    folder=$(cd "$1" && pwd -P) ||
        fail "{{a pasta $1 não existe; monte-a ou corrija $config/sources|the folder $1 is missing; mount it, or correct $config/sources}}"
    has_files "$folder" ||
        fail "{{a pasta $1 não tem arquivos; monte-a ou corrija $config/sources|the folder $1 has no files; mount it, or correct $config/sources}}"
    printf '%s\n' "$folder" >>"$state/paths"
}

# {{Se o caminho $2 fica em uma das pastas listadas no arquivo $1.|Whether the path $2 lies in one of the folders that the file $1 lists.}}
lies_in() {
    while IFS= read -r listed; do
        case $2/ in "${listed%/}"/*) return 0 ;; esac
    done <"$1"
    return 1
}

leave_out() {
    lies_in "$state/accepted" "$1" && return
    printf '{{fica de fora|left out}}: %s (%s)\n  {{para aceitar isso, acrescente esta linha a|to accept that, add this line to}} %s: omit %s\n' "$1" "$2" "$config/sources" "$1" >&2
    is_complete=
}

check_links() {
    while IFS= read -r folder; do
        # {{O restic avisa das pastas ilegíveis.|restic reports the folders that cannot be read.}}
        find "$folder" -type l 2>/dev/null || true
    done <"$state/paths" >"$state/links"
    while IFS= read -r link; do
        goal=$(readlink -m -- "$link") || goal=$link
        lies_in "$state/paths" "$goal" ||
            leave_out "$link" "{{é um link para $goal; inclua esse destino com uma linha folder|it is a link to $goal; add that target with a line folder}}"
    done <"$state/links"
}

mounts() { LC_ALL=C.UTF-8 findmnt --list --noheadings --output TARGET "$@" || true; }

# {{Um ponto de montagem é esperado se está no fstab ou se tinha arquivos em um backup anterior.|A mount point is expected if fstab has it, or if it had files in an earlier backup.}}
check_mounts() {
    mounts >"$state/mounted"
    : >>"$state/mounts"
    mounts --fstab | sort -u - "$state/mounted" "$state/mounts" >"$state/candidates"
    while IFS= read -r mount; do
        printf '%s\n' "$mount" >"$state/mount"
        holds_folder=$(while IFS= read -r folder; do ! lies_in "$state/mount" "$folder" || echo yes; done <"$state/paths")
        [ "$mount" != / ] || continue
        [ -n "$holds_folder" ] || lies_in "$state/paths" "$mount" || continue
        ! lies_in "$state/accepted" "$mount" || continue
        if ! grep -Fxq -- "$mount" "$state/mounted"; then
            leave_out "$mount" '{{não está montado|it is not mounted}}'
        elif ! has_files "$mount"; then
            grep -Fxq -- "$mount" "$state/mounts" || continue
            leave_out "$mount" '{{tinha arquivos, e agora está vazio|it had files, and is empty now}}'
        fi
        cat "$state/mount"
    done <"$state/candidates" >"$state/mounts.new"
    mv "$state/mounts.new" "$state/mounts"
}

is_database() {
    case $(printf %s "${1##*/}" | tr '[:upper:]' '[:lower:]') in
    *.fdb | *.gdb | *.mdb | *.accdb | *.dbf | *.mdf | *.ibd | *.myd | ibdata[0-9]*) ;;
    *) [ -e "${1%/*}/PG_VERSION" ] || [ "$(head -c 15 -- "$1" 2>/dev/null | tr -d '\000')" = 'SQLite format 3' ] ;;
    esac
}

# {{O restic lê um arquivo aos poucos. Se um banco de dados muda nesse tempo, a cópia mistura dois estados e não abre.|restic reads a file bit by bit. If a database changes meanwhile, its copy mixes two states and does not open.}}
check_databases() {
    while IFS= read -r folder; do
        find "$folder" -type f -newer "$state/began" 2>/dev/null || true
    done <"$state/paths" >"$state/changed"
    while IFS= read -r file; do
        ! is_database "$file" ||
            leave_out "$file" "{{é um banco de dados que mudou enquanto era lido; inclua-o com uma linha sqlite, firebird, mariadb ou postgres|it is a database that changed while it was read; add it with a line sqlite, firebird, mariadb or postgres}}"
    done <"$state/changed"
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

# {{Escreve os direitos da conta sobre o banco $1, e PROC se ela lê todas as rotinas. Um GRANT pode ter curingas no nome.|Prints the rights of the account on the database $1, and PROC if it reads all routines. A GRANT may have wildcards in its name.}}
mariadb_rights() {
    "$(command -v mariadb || echo mysql)" --defaults-extra-file="$config/mariadb.cnf" --batch --raw --skip-column-names \
        --execute='show grants' >"$state/grants" || dump_failed "$1"
    # shellcheck disable=SC2016
    sed -nE 's/^GRANT ([A-Z_, ]+) ON `?([^`]+)`?\.(\*|`proc`) TO .*/\1:\3:\2/p' "$state/grants" | while IFS=: read -r rights table database; do
        case $database:$rights in '*:'*SELECT* | mysql:*SELECT*) echo PROC ;; esac
        pattern=$(printf %s "$database" | sed -E 's/(^|[^\\])%/\1*/g; s/(^|[^\\])_/\1?/g')
        # shellcheck disable=SC2254
        case $table$1 in '*'$pattern) printf '%s\n' "$rights" ;; esac
    done
    rm "$state/grants"
}

# {{Sem um desses direitos, o dump omite tabelas, gatilhos ou funções sem avisar. O que a conta consegue ler é guardado mesmo assim.|Without one of these rights, the dump silently omits tables, triggers or functions. What the account can read is stored all the same.}}
dump_mariadb() {
    rights=$(mariadb_rights "$1") lacking=
    for right in SELECT 'SHOW VIEW' TRIGGER EVENT 'EXECUTE|ROUTINE|PROC'; do
        printf %s "$rights" | grep -Eq "ALL PRIVILEGES|$right" || lacking="$lacking, ${right%%|*}"
    done
    lacking=$(printf %s "${lacking#, }" | sed 's/EXECUTE/SELECT ON mysql.proc/')
    if [ -n "$lacking" ]; then
        printf '{{fica de fora|left out}}: {{parte de %s, porque a conta de %s não tem estes direitos|a part of %s, because the account in %s lacks these rights}}: %s\n' "$1" "$config/mariadb.cnf" "$lacking" >&2
        is_complete=
    fi
    "$(command -v mariadb-dump || echo mysqldump)" --defaults-extra-file="$config/mariadb.cnf" --comments ${lacking:+--force} \
        --max-allowed-packet=1G --single-transaction --routines --events --hex-blob --databases -- "$1" >"$2/dump" ||
        [ -n "$lacking" ] || dump_failed "$1"
    { grep -q '^CREATE TABLE' "$2/dump" && tail -n 1 "$2/dump" | grep -q '^-- Dump completed'; } || dump_is_empty "$1"
}

# {{A transação aberta fixa um estado; sem ela, a cópia recomeça a cada gravação do programa da clínica.|The open transaction fixes one state; without it, the copy starts again at each write of the clinic's software.}}
dump_sqlite() {
    command -v sqlite3 >/dev/null || fail "{{falta o programa sqlite3; instale-o e repita|the program sqlite3 is missing; install it, and repeat}}"
    file=$(readlink -e -- "$1") || dump_failed "$1"
    (cd "$2" && sqlite3 -bail "$file" '.timeout 60000' 'begin; select count(*) from sqlite_master;' '.backup dump' >tables) || dump_failed "$1"
    ! grep -qx 0 "$2/tables" || dump_is_empty "$1"
    chmod --reference="$file" "$2/dump"
    chown --reference="$file" "$2/dump" 2>/dev/null || true
    printf '%s\n' "$file" | tee "$2/name" >>"$state/accepted"
}

run_gbak() (
    # {{O Debian guarda a senha de SYSDBA neste arquivo.|Debian keeps the password of SYSDBA in this file.}}
    for file in /etc/firebird/*/SYSDBA.password; do
        # shellcheck source=/dev/null
        [ -n "${ISC_PASSWORD-}" ] || [ ! -r "$file" ] || { set -a && . "$file"; }
    done
    ISC_USER=${ISC_USER:-SYSDBA} gbak -backup_database -verify "$1" "$2/dump" >"$2/log" 2>&1
)

# {{Se o gbak abre o arquivo sozinho, tranca o programa da clínica do lado de fora. Ele só faz isso quando nenhum servidor responde.|If gbak opens the file itself, it locks the clinic's software out. It does so only if no server answers.}}
read_firebird() {
    case $1 in
    [!/]*:*) run_gbak "$1" "$2" ;;
    *) run_gbak "localhost:$1" "$2" || { grep -q 'Unable to complete network request' "$2/log" && run_gbak "$1" "$2"; } ;;
    esac
}

dump_firebird() {
    if ! read_firebird "$1" "$2"; then
        tail -n 5 "$2/log" >&2
        dump_failed "$1"
    fi
    { [ -s "$2/dump" ] && grep -q 'writing data for table' "$2/log"; } || dump_is_empty "$1"
    readlink -e -- "${1#localhost:}" >>"$state/accepted" || true
}

# {{Toda falha é avisada à rede. A resposta explica uma cota cheia, um disco cheio ou uma conta vencida.|The network hears of every failure. Its answer explains a full quota, a full disk or an expired account.}}
finish() {
    status=$?
    rm -rf "$dumps" || status=1
    if [ "$status" != 0 ]; then
        echo "{{O BACKUP FALHOU. Avisando a rede|THE BACKUP FAILED. Telling the network}}:" >&2
        page --data '' "$url${reported}failed" >&2 || true
    fi
    exit "$status"
}

backup() {
    exec 9>"$state/lock"
    flock -n 9 || fail "{{outro backup está em andamento; espere o fim dele|another backup is running; wait for its end}}"
    reported=
    trap finish EXIT
    trap 'exit 1' HUP INT TERM
    cd /
    init
    promise_report
    rm -rf "$dumps"
    mkdir "$dumps"
    cp "$config/sources" "$dumps/sources"
    printf '%s\n' "$dumps" >"$state/paths"
    : >"$state/accepted"
    count=0 is_complete=yes
    while IFS= read -r line <&3 || [ -n "$line" ]; do
        kind=${line%% *} name=${line#* }
        case $line in
        '' | '#'*) continue ;;
        'omit /'*)
            printf '%s\n' "$name" >>"$state/accepted"
            continue
            ;;
        'folder '?*) add_folder "$name" ;;
        'postgres '?* | 'mariadb '?* | 'firebird '?* | 'sqlite /'*)
            mkdir "$dumps/$count-$kind"
            printf '%s\n' "$name" >"$dumps/$count-$kind/name"
            "dump_$kind" "$name" "$dumps/$count-$kind"
            # {{O dump dispensa o diário, e o restic falha se ele some durante a leitura.|The dump needs no journal, and restic fails if the journal vanishes during the read.}}
            [ "$kind" != sqlite ] || set -- "$@" --exclude "$(sed 's/[][*?\\]/\\&/g' "$dumps/$count-$kind/name")-journal"
            ;;
        *) fail "{{esta linha de $config/sources não foi entendida|this line of $config/sources is not understood}}: $line" ;;
        esac
        count=$((count + 1))
    done 3<"$dumps/sources"
    [ "$count" != 0 ] || fail "{{não há nada para o backup; preencha $config/sources|there is nothing to back up; fill in $config/sources}}"
    check_links
    check_mounts
    # {{Isto remove só as travas de execuções interrompidas.|This removes only the locks of interrupted runs.}}
    restic unlock --quiet
    save_snapshot "$@"
}

# {{O código 3 (arquivos ilegíveis) deixa um snapshot incompleto, e também é uma falha. O que fica de fora dá o mesmo código.|Exit code 3 (unreadable files) leaves an incomplete snapshot, and is a failure too. An omission gives the same code.}}
save_snapshot() {
    [ ! -t 1 ] || export RESTIC_PROGRESS_FPS=0.1
    echo 1 | tee "$state/began" >"$state/status"
    {
        code=0
        restic backup --host @NAME@ --files-from-verbatim "$state/paths" "$@" || code=$?
        echo "$code" >"$state/status"
    } | tee "$state/said"
    code=$(cat "$state/status")
    # {{Um banco de dados em uso também causa o código 3, quando o diário dele some durante a leitura.|A database in use also causes exit code 3, when its journal vanishes during the read.}}
    case $code in 0 | 3) check_databases ;; esac
    [ "$code" = 0 ] || exit "$code"
    [ -n "$is_complete" ] || {
        echo '{{O snapshot está incompleto; veja acima o que ficou de fora.|The snapshot is incomplete; see above what was left out.}}' >&2
        exit 3
    }
    id=$(sed -n 's/^snapshot \([0-9a-f]*\) saved$/\1/p' "$state/said" | tail -n 1)
    [ -n "$id" ] || fail '{{o restic não informou o id do snapshot|restic did not print the id of its snapshot}}'
    ask --data '' "${url}reported/complete/$id"
    [ "$answer" = 200 ] || refused
    echo "$id" >"$state/complete"
}

restore() {
    [ -s "$state/complete" ] ||
        fail "{{esta instalação ainda não fez um backup completo; escolha um snapshot com|this installation has made no complete backup yet; choose a snapshot with}}: $0 restic snapshots"
    restic --no-lock restore "$(cat "$state/complete")" "$@"
    ! grep -q '^sqlite ' "$config/sources" ||
        echo "{{Use a cópia de cada arquivo SQLite que fica abaixo de $dumps, e não a da pasta dele.|Use the copy of each SQLite file below $dumps, and not the one in its folder.}}"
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
installed)
    init
    take_over
    ;;
repair) repair ;;
restore) restore "$@" ;;
restic) restic "$@" ;;
*) fail "{{use um destes|use one of}}: $0 backup, $0 repair, $0 restore --target {{PASTA|FOLDER}}, $0 restic snapshots" ;;
esac
