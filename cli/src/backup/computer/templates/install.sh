#!/bin/sh
# {{Instala o backup de @NAME@ no Plantão. Execute como root: sh ARQUIVO
# Precisa do restic (0.14 ou mais novo) e do curl. Este arquivo contém senhas: apague-o depois.
# Com PLANTAO_PREFIX=/pasta, tudo é instalado dentro dessa pasta, sem o systemd.|Installs the backup of @NAME@ into Plantão. Run it as root: sh FILE
# It needs restic (0.14 or newer) and curl. This file contains passwords: delete it afterwards.
# With PLANTAO_PREFIX=/folder, it installs everything below that folder, without systemd.}}
set -eu

# ==================== {{O QUE ENTRA NO BACKUP|WHAT TO BACK UP}} ====================
# {{Escreva uma linha para cada item, sem aspas, entre as duas linhas END_OF_SOURCES:|Write one line for each item, without quotes, between the two lines END_OF_SOURCES:}}
#   folder /srv/exames
#   postgres clinica
#   mariadb clinica
#   firebird /var/lib/firebird/3.0/data/clinica.fdb
#   sqlite /srv/exames/indice.db
#   omit /srv/exames/atalho    {{(um link, ponto de montagem ou arquivo em uso que pode ficar de fora)|(a link, a mount point or a file in use that may be left out)}}
# {{Sem nenhuma linha, o computador mantém a lista que já tem.|Without any line, the computer keeps the list that it has.}}
sources() {
    cat <<'END_OF_SOURCES'
@SOURCES@
END_OF_SOURCES
}
# =========================================================

fail() {
    printf '{{erro|error}}: %s\n' "$*" >&2
    exit 1
}

has_items() { grep -q '^[a-z]'; }

prefix=${PLANTAO_PREFIX-}
unit=plantao-protect-@NAME@
config=$prefix/etc/plantao-protect/@NAME@
program=$prefix/usr/local/sbin/$unit
units=$prefix/etc/systemd/system

case $prefix in
*[!A-Za-z0-9/._-]* | [!/]*) fail "{{PLANTAO_PREFIX deve ser um caminho completo, só com letras, dígitos e /._-|PLANTAO_PREFIX must be a whole path of letters, digits and /._-}}" ;;
esac
[ -n "$prefix" ] || [ "$(id -u)" = 0 ] || fail "{{execute este script como root|run this script as root}}"
for tool in restic curl flock findmnt; do
    command -v "$tool" >/dev/null || fail "{{falta o programa $tool; instale-o e repita|the program $tool is missing; install it, and repeat}}"
done
sources | has_items || { [ -f "$config/sources" ] && has_items <"$config/sources"; } ||
    fail "{{não há nada para o backup; preencha O QUE ENTRA NO BACKUP, no começo deste script, e repita|there is nothing to back up; fill in WHAT TO BACK UP at the top of this script, and repeat}}"

umask 022
mkdir -p "${config%/*}" "${program%/*}" "$units"

cat >"$units/$unit.service" <<END_OF_SERVICE
[Unit]
Description={{Backup de @NAME@ no Plantão|Backup of @NAME@ into Plantão}}
Wants=network-online.target
After=network-online.target remote-fs.target postgresql.service mariadb.service firebird3.0.service
StartLimitIntervalSec=@WINDOW@
StartLimitBurst=@STARTS@

[Service]
Type=oneshot
ExecStart=$program backup
Restart=on-failure
RestartSec=@PAUSE@
Nice=10
IOSchedulingPriority=7
END_OF_SERVICE

cat >"$units/$unit.timer" <<'END_OF_TIMER'
[Unit]
Description={{Backup de @NAME@ no Plantão|Backup of @NAME@ into Plantão}}

[Timer]
OnCalendar=@CALENDAR@
RandomizedDelaySec=1min
Persistent=true

[Install]
WantedBy=timers.target
END_OF_TIMER

umask 077
mkdir -p "$config"
chmod 700 "$config"
cat >"$config/repository" <<'END_OF_FILE'
@REPOSITORY@
END_OF_FILE
cat >"$config/repository.reported" <<'END_OF_FILE'
@REPOSITORY@reported/
END_OF_FILE
cat >"$config/password" <<'END_OF_FILE'
@PASSWORD@
END_OF_FILE
cat >"$config/curl.conf" <<'END_OF_FILE'
user = "@NAME@:@ACCOUNT_PASSWORD@"
END_OF_FILE
cat >"$config/ca.pem" <<'END_OF_FILE'
@CA_PEM@
END_OF_FILE
[ -s "$config/installation" ] || od -An -N16 -tx1 /dev/urandom >"$config/installation"
# {{O PATH do systemd pode não ter o restic.|The PATH of systemd may not have restic.}}
ln -sf "$(command -v restic)" "$config/restic"

if sources | has_items; then
    if [ -f "$config/sources" ]; then
        sources >"$config/sources.new"
        grep '^[a-z]' "$config/sources" | grep -v '^omit ' | grep -Fxv -f "$config/sources.new" |
            sed 's/^/{{atenção: sai do backup|warning: no longer backed up}}: /' >&2
        rm "$config/sources.new"
    fi
    sources >"$config/sources"
fi

[ -f "$config/settings" ] || cat >"$config/settings" <<'END_OF_FILE'
# {{Como chegar aos bancos de dados. Sem nada aqui, valem os servidores locais e as contas postgres, root e SYSDBA.|How to reach the databases. With nothing here, the backup uses the local servers as postgres, root and SYSDBA.}}
#PGHOST=localhost
#PGUSER=postgres
#PGPASSWORD='...'
#ISC_USER=SYSDBA
#ISC_PASSWORD='...'
#PATH=$PATH:/opt/firebird/bin
END_OF_FILE
[ -f "$config/mariadb.cnf" ] || cat >"$config/mariadb.cnf" <<'END_OF_FILE'
[client]
#host=localhost
#user=root
#password="..."
END_OF_FILE

sed "s|^prefix=.*|prefix=$prefix|" >"$program.new" <<'END_OF_PROGRAM'
@PROGRAM@
END_OF_PROGRAM
chmod 700 "$program.new"
mv "$program.new" "$program"

if [ -z "$prefix" ]; then
    { systemctl daemon-reload && systemctl enable "$unit.timer" && systemctl restart "$unit.timer"; } ||
        fail "{{os arquivos foram instalados, mas o systemd não agendou o backup; agende de outra forma|the files are installed, but systemd did not schedule the backup; schedule this in another way}}: $program backup"
fi
"$program" installed

echo "{{Instalado. O backup inclui|Installed. The backup covers}} ($config/sources):"
sed -n 's/^[a-z]/  &/p' "$config/sources"
echo "{{Acesso aos bancos de dados|Access to the databases}}: $config/settings, $config/mariadb.cnf"
if [ -z "$prefix" ]; then
    systemctl reset-failed "$unit.service" 2>/dev/null || true
    systemctl start --no-block "$unit.service"
    echo "{{O primeiro backup começou. Acompanhe|The first backup has begun. Follow it}}: journalctl -f -u $unit"
else
    echo "{{Nada foi agendado. Para fazer um backup|Nothing is scheduled. To make a backup}}: $program backup"
fi
echo "{{Agora apague este script, pois ele contém as senhas.|Now delete this script, because it contains the passwords.}}"
