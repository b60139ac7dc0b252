#!/bin/bash
# make.sh BIN_DIR: installs a network as a clinic does, fills it, and leaves beside this script what open.sh and restore.sh need.
# Run it with the programs of a release, in a copy of this directory for that release.
set -euo pipefail
shopt -s extglob
HERE=$(cd "$(dirname "$0")" && pwd) BIN=$(cd "$1" && pwd)
. "$HERE/network.sh"
. "$HERE/web.sh"
# It needs restic, openssl, and root for three loop devices. They are mounted below a /media that only this script sees.
mount -t tmpfs none /media
hostname centro
export PLANTAO_LANG=en PLANTAO_CONFIG=$DIR/contexts.toml PLANTAO_RECOVERY_FILE=$DIR/papel.txt
cd "$DIR"

echo 'three machines'
# Frequent snapshots, so that each node has one. No monthly drills, which would start during a check at 03:00.
# The first two erasures do not wait seven days.
SETTINGS=(--port $PORT --set raft.snapshot_entries=100 --set drills.monthly=false --set privacy.minute=0s)
word_after() { eventually grep -q "$1 " "$2" && sed -n "s/.*$1 \([^ ]*[^ .,]\).*/\1/p" "$2" | head -n 1; }
adopt() {                                # MACHINE: notes the processes that its installation left running
    local process
    for process in $(grep -oE '(as process|PID) [0-9]+' "$1.said" | grep -oE '[0-9]+'); do PID[$1-$process]=$process; done
}
"$BIN/plantaod" setup --trial centro --network legado --name centro --host "${HOST[centro]}" --authority authority --recovery-file papel.txt "${SETTINGS[@]}" </dev/null &>centro.said
adopt centro
for node in manaus cofre jardins; do
    (word_after Code "$node.said") | plantao member add $node $([ $node != cofre ] || echo --off-site) &>"$node.invited" &
    inviting=$!
    "$BIN/plantaod" join "$(word_after 'plantaod join' "$node.invited")" --trial $node --host "${HOST[$node]}" "${SETTINGS[@]}" \
        $([ $node != manaus ] || echo --lock --card-file cartao.txt) </dev/null &>"$node.said"
    adopt $node
    wait $inviting
done
has_ended() { ! grep -qs '^State:.[^Z]' "/proc/$1/status"; }
# A removed node stops by itself, if it has had time to meet the others.
sleep 10
eventually as legado member remove jardins --reason 'unidade fechou' --confirm jardins
PATIENCE=30 eventually has_ended "$(grep -oP 'as process \K[0-9]+' jardins.said)" || fail 'the removed node goes on'
for name in "${!PID[@]}"; do
    has_ended "${PID[$name]}" || kill -TERM "${PID[$name]}"
    eventually has_ended "${PID[$name]}"
    unset "PID[$name]"
done
printf '\n[lock]\nopen_within = "10d"\n' >>manaus/plantaod.toml
echo 'chave de outro programa' >manaus/nuvem.key
"$BIN/plantaod" lock --config manaus/plantaod.toml add manaus/nuvem.key >/dev/null
boot
for node in "${NODES[@]}"; do start "$node"; done
eventually plantao status --check

echo 'two power cuts of the locked computer, a block and its end'
lock() { as legado lock status -o json | json "next(one for one in it['locks'] if one['name'] == 'manaus')$1"; }
# shellcheck disable=SC2053 # The second argument is a pattern.
has() { [[ $(lock "$1") = $2 ]]; }       # KEYS, PATTERN
eventually has '["keepers"]' '*cofre*'
eventually has '["router_known"]' True
cut_power
open_by_keeper
start manaus
eventually as legado lock block manaus
cut_power
open_with_card
start manaus
eventually has '["events"]' '*opened_by_card*'
eventually as legado lock allow manaus
eventually plantao status --check

echo 'units and certificates'
operate() { as legado "$@" >/dev/null; }
for unit in centro:Centro manaus:Manaus; do
    operate unit add "${unit%:*}" --name "Unidade ${unit#*:}"
    operate room add "${unit%:*}-sala-1" --unit "${unit%:*}" --name "Sala ${unit#*:}"
done
operate unit zone manaus America/Manaus
operate practitioner add centro-prof-1 --unit centro --name 'Eduardo Rocha'
operate practitioner add manaus-prof-1 --unit manaus --name 'Iara Tapajós'
for role in integration clinician manager dpo auditor reception; do
    operate pki issue --out programs --name $role --role $role
    context $role centro manaus
done
as reception unit list >/dev/null
operate pki revoke reception --yes

echo 'patients, bookings, records, consents and images'
write() { as integration "$@" >/dev/null; }
document() { printf '{"resourceType":"%s","%s":"%s"}' "$@" >document; }
write import "$HERE/source/first"
write import "$HERE/source/second" --source odonto
write patient register --unit centro --id maria --name 'Maria Aparecida da Silva' --cpf 529.982.247-25 --phone '11 95555-0100' --email maria@paciente.example --birth-date 1980-02-29
write patient amend maria --seen-version 1 --phone '11 95555-0102'
write patient register --unit centro --id maria-de-novo --name 'Maria A. Silva'
write patient register --unit manaus --id jose --name 'José Antônio Souza' --birth-date 1961-05-17

document Observation valueString 'dor no joelho direito'
write record add --id exame --patient maria --unit centro --kind Observation --authored '2026-06-01 10:00' --document document
document Observation valueString 'dor no joelho esquerdo'
write record amend exame --seen-version 1 --reason 'lado trocado' --document document
document Observation valueString 'alergia a dipirona'
write record add --id alergia --patient maria-de-novo --unit centro --kind Observation --authored '2026-05-04 08:30' --document document
python3 -c 'import sys; sys.stdout.buffer.write(bytes(range(256)))' | write record add --id bytes --patient jose --unit manaus --kind Binary --authored '2026-04-01 12:00' --document -
as manager patient merge maria-de-novo --into maria --yes >/dev/null

grant() { echo "termo assinado: $1" | write consent grant --id "$1" --patient maria --unit centro --from '2026-01-05 09:00' --document - "${@:2}"; }
grant termo-imagens --purpose treatment,clinical-images
grant termo-vencido --purpose research --until '2026-06-30 18:00'
grant termo-revogado --purpose marketing
grant termo-publicacao --purpose publication
grant termo-privacidade --purpose privacy
write consent revoke termo-revogado --seen-version 1 --reason 'a pedido'

slot() { echo --unit "$1" --practitioner "$1-prof-1" --room "$1-sala-1" --start "2026-12-${4:-14}T$2:00$3" --end "2026-12-${4:-14}T$2:30$3"; }
document Appointment description 'Limpeza de pele'
write agenda book --id atendida --patient maria $(slot centro 08 -03:00) --document document
write agenda move atendida --seen-version 1 $(slot centro 09 -03:00)
write agenda arrive atendida --seen-version 2
write agenda close atendida --seen-version 3
write agenda book --id faltou --patient jose $(slot manaus 16 -04:00)
write agenda no-show faltou --seen-version 1 --reason 'não veio'
write agenda reopen faltou --seen-version 2 --reason 'chegou atrasado'
write agenda book --id cancelada --patient maria $(slot centro 17 -03:00)
write agenda cancel cancelada --seen-version 1 --reason 'a pedido'
write agenda book --id desfeita --patient maria $(slot centro 11 -03:00)
as clinician agenda book --id encaixe --patient 1 $(slot centro 11 -03:00) --encaixe 'dor aguda' >/dev/null
write image put "$HERE/source/depois.png" --id depois --patient maria --consent termo-imagens --kind after --visit atendida --taken '2026-12-14 09:20' --remarks 'luz natural' --keep-names

echo 'a mistake, and its undo'
write agenda book --id apagada --patient maria $(slot centro 15 -03:00)
moment() { sleep 2; date -u +%FT%TZ; sleep 2; }
before=$(moment)
write agenda cancel apagada --seen-version 1 --reason 'engano'
moment >"$HERE/mistake.time"
write undo apply --appointment apagada --at "$before" --reason 'agenda apagada por engano' --yes

echo 'people'
start_page centro
: >"$HERE/factors"
declare -A SPARE
enrol() {                                # LOGIN, NAME, ROLE, what else `invite` needs
    local link key='' code=''
    link=$(as legado person invite "$1" --name "$2" --role "$3" "${@:4}" -o json | json 'it["link"].rsplit("/", 1)[1]')
    [ "$1" = renata ] || [[ $(browse renata "$PAGE/pessoas" acao=confirmar "id=$(id_of_person "$1")") = 200\ * ]] || fail "$1 is not confirmed"
    browse "$1" "$PAGE/convite/$link" >/dev/null
    [ $# -gt 3 ] || key=$(sed -n 's/.*name="chave" value="\([^"]*\)".*/\1/p' body) code=$(totp "$key")
    [[ $(browse "$1" "$PAGE/convite/$link" "senha=${PASSWORD[$1]}" "repetida=${PASSWORD[$1]}" "chave=$key" "codigo=$code") = 200\ * ]] || fail "$1 is not enrolled"
    mapfile -t CODES < <(grep -o '<li><code>[^<]*' body | cut -d '>' -f 3)
    [ -z "$key" ] || echo "$1 $key ${CODES[0]}" >>"$HERE/factors"
    SPARE[$1-1]=${CODES[1]:-} SPARE[$1-2]=${CODES[2]:-}
}
id_of_person() { as legado person list -o json | json "next(one['id'] for one in it['people'] if one['login'] == '$1')"; }
id_of() { as integration "$1" "${3:-get}" "$2" -o json | json "next(one for one in it.values() if isinstance(one, dict) and 'id' in one)['id']"; }
enrol renata 'Renata Lima' manager
sign_in renata "${SPARE[renata-1]}" || fail 'renata cannot sign in'
enrol julia 'Júlia Prado' reception --unit centro --unit manaus
enrol eduardo 'Eduardo Rocha' clinician --unit centro
enrol paulo 'Paulo Dias' reception --unit centro
enrol denise 'Denise Matos' dpo
operate person end paulo --yes

echo 'what only the page writes'
maria=$(id_of patient maria) jose=$(id_of patient jose) block=0b10c000-0000-4000-8000-000000000001
professional=$(as legado practitioner list -o json | json 'next(one["id"] for one in it["practitioners"] if one["name"] == "Eduardo Rocha")')
sign_in julia && sign_in eduardo || fail 'staff cannot sign in'
[[ $(browse julia "$PAGE/bloqueio" novo=$block unidade=centro "de=$professional" dia=2026-12-14 confirmado=2026-12-14 hora=12:00 fim=13:00 'motivo=Reunião da equipe') = 200\ * ]] || fail 'no block'
[[ $(browse eduardo "$PAGE/prontuario?paciente=$jose" 'motivo=desmaio na recepção') = 200\ * ]] || fail 'no emergency access'
cat >"$HERE/expected.pages" <<END
plain|/|TI: 11 5555-0100
plain|/raiz.crt|BEGIN CERTIFICATE
plain|/entrar
nobody|/|TI: 11 5555-0100
nobody|/entrar
nobody|/raiz.crt|BEGIN CERTIFICATE
julia|/inicio|Júlia Prado
julia|/agenda
julia|/agenda?unidade=manaus&dia=2026-12-14|José Antônio Souza|Iara Tapajós|16:00
julia|/agenda?unidade=centro&dia=2026-12-14|Maria Aparecida da Silva|Helena Conceição Araújo|Eduardo Rocha|Reunião da equipe|Limpeza de pele
julia|/agenda?unidade=centro&dia=2026-12-14&por=sala|Maria Aparecida da Silva|Sala Centro
julia|/agenda?unidade=centro&dia=2026-12-16&ver=semana&de=$professional|Maria Aparecida da Silva
julia|/agendamento?unidade=centro&id=$(id_of agenda atendida)|Maria Aparecida da Silva|09:00
julia|/bloqueio?unidade=centro&dia=2026-12-14&id=$block|Reunião da equipe|12:00|13:00
julia|/pacientes
julia|/paciente?id=$maria|Maria Aparecida da Silva|maria@paciente.example
eduardo|/prontuario?paciente=$maria|dor no joelho esquerdo|lado trocado|alergia a dipirona
eduardo|/prontuario?paciente=$maria&ver=imagens|$(id_of image depois show)
eduardo|/imagem?id=$(id_of image depois show)|sha256:$(sha256sum <"$HERE/source/depois.png" | cut -c -64)
renata|/protecao
renata|/pessoas|Júlia Prado|Eduardo Rocha|Denise Matos|desmaio na recepção
denise|/acessos?paciente=$jose|José Antônio Souza|Eduardo Rocha
denise|/acessos.csv?paciente=$jose|Eduardo Rocha
END

echo 'documents, and the smaller news of level 5'
pdf() { printf '%%PDF-1.4\n%% %s\n%%%%EOF\n' "$1" >"$1.pdf"; echo "$1.pdf"; }
write file put "$(pdf laudo)" --id laudo --patient maria --kind report --date '2026-06-02 10:00' --remarks 'ressonância'
write file put "$(pdf termo)" --id termo --patient maria --consent termo-imagens
write file put "$(pdf trocado)" --id trocado --patient maria --kind report
write file withdraw trocado --reason 'de outra pessoa'
write file put "$(pdf aluguel)" --id aluguel --unit centro --kind contract
write file put "$(pdf rascunho)" --id rascunho --unit centro --kind other
write file remove rascunho
note() { write record add --id "$1" --patient "$2" --unit centro --kind Observation --authored "$3 10:00" --document - <<<"{\"valueString\":\"$4\"}"; }
note retirado maria 2026-06-03 'nota de outra pessoa'
write record withdraw retirado --seen-version 1 --reason 'prontuário errado'
write patient register --unit manaus --id sol --name 'Raimundo Viana Paes' --social-name 'Sol Viana'
write agenda amend desfeita --seen-version 1 --service 'Drenagem'
write agenda amend desfeita --seen-version 2 --confirmed
operate room add centro-sala-2 --unit centro --name 'Sala 2'
operate room rename centro-sala-2 --name 'Sala dos fundos'
operate room retire centro-sala-2
operate person change eduardo --practitioner centro-prof-1
operate person change julia --role reception --role finance

echo 'a nightly source, and an import that is undone'
write import "$HERE/source/noite-1" --unit centro --source antigo --every 24h
write patient amend antigo:102 --seen-version 1 --phone '11 95555-0199'
write import "$HERE/source/engano" --unit centro --source engano
write import undo --last --yes
write patient register --unit centro --id antiga --name 'Yolanda Esquecida Pires' --cpf 168.995.350-09 --birth-date 1940-04-04
note de-1999 antiga 1999-03-01 'consulta Esquecida'
write file put "$(pdf Esquecida)" --patient antiga --kind report --date '1999-03-01 10:00'

echo 'an import in doubt'
hidden() { sed -n "s/.*name=\"$1\" value=\"\([^\"]*\)\".*/\1/p" body | head -n 1; }
doubts --columns "$HERE/source/colunas.toml" >/dev/null
doubts --same-person evolucoes.csv:3 >/dev/null
lucia=$(id_of patient duvidas:201) mario=$(id_of patient duvidas:202) nadia=$(id_of patient duvidas:203)
decide() {                               # PATIENT, DECISION about the first held item of the chart
    open_chart "$1"
    press eduardo "/prontuario?paciente=$1"
    press eduardo /prontuario/retido "paciente=$1" "cadastro=$1" "item=$(hidden item)" "decisao=$2"
}
decide "$lucia" incluir
decide "$nadia" descartar
press eduardo /prontuario/coluna "paciente=$lucia" "cadastro=$lucia" 'titulo=Convênio antigo' decisao=abrir

echo 'a denial of allergies, a death, and two people of one name'
write patient register --unit centro --id benedita --name 'Benedita Lopes Amaral' --birth-date 1975-08-09
write patient register --unit centro --id falecido --name 'Firmino Teles Bastos' --birth-date 1938-01-20
for one in 1 2; do write patient register --unit centro --id xara-$one --name 'Joana Batista Nunes' --birth-date 1988-10-12 --phone "11 95555-016$one"; done
benedita=$(id_of patient benedita) falecido=$(id_of patient falecido) xara=$(id_of patient xara-1) outra=$(id_of patient xara-2) denial=0e9a0000-0000-4000-8000-000000000001
open_chart benedita
press eduardo /prontuario "paciente=$benedita" nega=$denial
[[ $(as integration record get $denial --raw) = *716186003* ]] || fail 'no denial of allergies'
press julia /paciente "id=$falecido" obito=registrar dia_do_obito=2026-11-02
press julia /parecidos "paciente=$xara" "id=$xara" "outro=$outra" acao=distinguir
grep -q 'value="desfazer"' body || fail 'the pair is not told apart'

echo 'another computer'
offers() { browse renata "$PAGE$1" && grep -q 'value="confirmar"' body; }
hand_over() {                            # arguments of `computer`
    as legado computer "$@" -o json | json 'json.dumps({key: it[key] for key in ("repository", "password")})' >"$HERE/restic.json" &
    eventually offers /protecao
    press renata /protecao acao=confirmar ciente=1 computador=servidor "pedido=$(hidden pedido)"
    wait $!
    RESTIC_REPOSITORY=$(json 'it["repository"]' <"$HERE/restic.json") RESTIC_PASSWORD=$(json 'it["password"]' <"$HERE/restic.json")
    export RESTIC_REPOSITORY RESTIC_PASSWORD
}
restic() { no_proxy='*' NO_PROXY='*' command restic --quiet --no-cache --cacert "$ROOT" "$@" >/dev/null; }
mkdir /media/exames
cp laudo.pdf "$HERE/source/depois.png" /media/exames
hand_over add servidor --unit centro --quota 1GiB
restic init
restic backup --host servidor /media/exames

echo 'three disks; one then stays in a drawer, and one is stolen'
attach() { eventually plantao compliance 321; sleep 5; operate backup attach "/media/$1" "${@:2}"; }
declare -A NAME=([disco]=Azul [gaveta]=Verde [furtado]=Preto)
for disk in disco gaveta furtado; do
    truncate -s 512M $disk.img
    mkfs.ext4 -q $disk.img
    mount --mkdir -o loop $disk.img /media/$disk
    attach $disk --country BR --name "${NAME[$disk]}"
done
umount /media/furtado
operate backup forget Preto

echo 'a legal hold and two erasures'
officer() { as dpo "$@" >/dev/null; }
officer retention set --years 25 --yes
officer retention hold jose --reason 'processo 1234'
sign_in denise "${SPARE[denise-1]}" || fail 'denise cannot sign in'
erase() {                                # NUMBER, PATIENT, BASIS
    press denise /privacidade/pedido acao=pedir "motivo=$3" "escolhido=$(id_of patient "$2")"
    press renata "/privacidade/eliminacao?id=$1" acao=confirmar ciente=1
}
erase 1 antigo:103 pedido
erase 2 antiga prazo
are_erased() { (check_erased); }
eventually are_erased

operate erasure stolen --copy Preto --yes

echo 'a key rotation, and then only a new paper'
is_purged() { [ "$(as legado keys status -o json | json 'it["keys"]["rotation"]["unpurged_nodes"]')" = '[]' ]; }
rotate() {                               # FILE for the former paper, further flags
    mv papel.txt "$1"
    operate keys rotate --recovery-file "$1" --new-recovery-file papel.txt --yes "${@:2}" &
    eventually offers /privacidade/chaves
    press renata /privacidade/chaves acao=confirmar ciente=1 "troca=$(hidden troca)"
    wait $!
    eventually is_purged
}
rotate papel-antigo.txt
sign_in renata "$(totp "$(factor renata key)")" || fail 'renata cannot sign in'
rotate papel-gasto.txt --not-exposed
rm -f "$HERE/eliminacoes.txt"
eventually officer erasure save-list --out "$HERE/eliminacoes.txt"

echo 'a unit without internet loses a slot'
for name in centro-page cofre centro manaus; do stop $name; done
sed -i '/^minute = /d' ./*/plantaod.toml
cut_off() { ends_with 13 as integration --provisional --endpoint "${HOST[manaus]}:$PORT" "$@" -o json; }
accepts() { [[ $(PATIENCE=5 plantao --admin-endpoint "${HOST[manaus]}:$((PORT + 1))" outbox -o json) = *'"accepting"'* ]]; }
start manaus
eventually accepts
cut_off agenda book --id disputada --patient sol $(slot manaus 10 -04:00 17) >/dev/null
stop manaus
for node in centro cofre; do start $node; done
eventually write agenda book --id vencedora --patient jose $(slot manaus 10 -04:00 17)
start manaus
pending() { as manager pending -o json | json 'it["items"][0]["id"]' >"$HERE/pending.id"; }
eventually pending

echo 'work under the new keys, and an erasure that waits'
start_page centro
sign_in renata "${SPARE[renata-2]}" && sign_in denise "${SPARE[denise-2]}" && sign_in eduardo || fail 'staff cannot sign in'
note depois-da-troca maria 2026-12-15 'retorno sem dor'
write file put "$(pdf receita)" --id receita --patient jose --kind other
cp receita.pdf /media/exames
hand_over renew servidor
# A script of this release reports each complete snapshot. The one after it stays without a report.
RESTIC_REPOSITORY=${RESTIC_REPOSITORY%/}/reported/
restic backup --host servidor /media/exames
fetch_repository fetched
complete=$(command restic --repo fetched --no-cache --no-lock snapshots --json | json 'it[-1]["id"]')
fetch --fail --user "$(restic_login)" --data '' --output /dev/null "$PAGE/restic/servidor/reported/complete/$complete"
restic --repo fetched --no-lock restore "$complete" --target fetched-files
diff -r /media/exames fetched-files/media/exames
sleep 2
restic backup --host servidor /media/exames/laudo.pdf
fetch_repository fetched
(cd fetched && find . -type f | sort | xargs sha256sum) >"$HERE/expected.restic"
write patient register --unit centro --id saindo --name 'Úrsula Prates'
erase 3 saindo pedido

echo "the officer's desk"
officer privacy settings --charts-per-hour 80 --failed-sign-ins 5 --add-holiday 25/01 --small-business yes
for _ in {1..6}; do sign_in julia '' 'senha errada de novo' || true; done
sign_in julia
alert() { as dpo privacy alert list -o json | json 'next(one["number"] for one in it["alerts"] if "sign" in one["kind"])'; }
eventually alert
officer privacy incident open 'senha vazada' --alert "$(alert)" --known 2h
officer privacy incident note 1 --phase containment --text 'senha trocada no mesmo dia'
officer privacy incident scope 1 --actor eduardo --from 1d
officer privacy incident note 1 --phase assessment --text 'risco relevante para um paciente'
officer privacy incident decide 1 authority-told --text 'protocolo 77' --at 1h
officer privacy incident decide 1 patients-told --text 'por telefone'
officer privacy incident decide 1 declaration-sent --text 'protocolo 78'
officer privacy incident open 'simulado de furto' --practice
officer privacy incident scope 2 --lost cofre --keys-safe
officer privacy incident decide 2 no-notice --text 'o disco não tinha chaves'
officer privacy incident close 2 --text 'treino concluído' --yes
officer privacy copy request maria --clinician clinician --received 2d
as clinician privacy copy export 1 --to copia.zip >/dev/null
officer privacy copy deliver 1
officer privacy copy request jose --clinician eduardo
officer privacy inventory set --controller 'Clínica Legado Ltda.' --officer 'Denise Matos' --processors 'Hospedagem Exemplo'
officer privacy inventory set --class records --purpose 'atender o paciente' --owner 'diretor técnico'
officer privacy residency declare BR --node centro
officer privacy residency declare US --node cofre --basis 'cláusulas-padrão, contrato 7/2026'

echo 'the gateway, a browser that has used it, and four FHIR programs'
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 10958 -subj "/CN=$DOOR" -addext "subjectAltName=DNS:$DOOR" \
    -addext basicConstraints=critical,CA:FALSE -keyout porta.key -out porta.crt 2>/dev/null
operate gateway open $DOOR --port $DOOR_PORT --programs --programs-port $PROGRAMS_PORT --certificate porta.crt --certificate-key porta.key
rm porta.key
start_page manaus
sign_in julia
is_known() {
    fetch --cookie julia.cookies --header "plantao-browser: $BROWSER" --header 'plantao-reached: 1' --user-agent 'Firefox, Linux' "$PAGE/presenca"
    [ "$(as legado gateway show -o json | json 'sum(one["browsers"] for one in it["door"]["units"])')" = 1 ]
}
eventually is_known
stop manaus-page
use_page centro
eventually is_served
sign_in julia
centro=$(as legado unit list -o json | json 'next(one["id"] for one in it["units"] if "Centro" in one["name"])')
register 'Agenda na Nuvem' integration rede >"$HERE/program.secret"
press denise /programas acao=confirmar 'programa=Agenda na Nuvem' versao=1
register 'Lembretes' reception "$centro" leitura=1 >/dev/null
register 'Receitas' integration "$centro" alergias=todas >/dev/null
register 'Fornecedor Antigo' reception "$centro" >"$HERE/ended.secret"
press denise /programas acao=confirmar 'programa=Fornecedor Antigo' versao=1
press renata /programas acao=encerrar 'programa=Fornecedor Antigo'
eventually get_token "$HERE/program.secret"
put() { ask_fhir "$1/$2" --request PUT --header 'content-type: application/fhir+json' --data "{\"resourceType\": \"$1\", \"id\": \"$2\", $3}" "${@:4}" >answer.txt || fail "$(<answer.txt)"; }
to() { echo "{\"reference\": \"$1/$2\"}"; }
room=$(as legado room list -o json | json 'next(one["id"] for one in it["rooms"] if one["name"] == "Sala Centro")')
put Patient $FHIR_PATIENT '"identifier": [{"system": "urn:agenda-na-nuvem", "value": "4711"}], "birthDate": "1990-06-15", "managingOrganization": '"$(to Organization "$centro")"',
    "name": [{"use": "official", "given": ["Teresa"], "family": "Queiroz Vidal"}], "telecom": [{"system": "phone", "value": "11955550151", "use": "mobile"}]'
put Observation ${FHIR_PATIENT%1}2 '"status": "final", "code": {"text": "peso"}, "valueQuantity": {"value": 61.50, "unit": "kg"}, "effectiveDateTime": "2026-12-16T09:00:00-03:00",
    "subject": '"$(to Patient $FHIR_PATIENT)"
put Appointment ${FHIR_PATIENT%1}3 '"status": "booked", "start": "2026-12-16T12:00:00Z", "end": "2026-12-16T12:30:00Z", "serviceType": [{"text": "Retorno"}], "participant": [
    {"status": "accepted", "actor": '"$(to Patient $FHIR_PATIENT)"'}, {"status": "accepted", "actor": '"$(to Practitioner "$professional")"'},
    {"status": "accepted", "actor": '"$(to Location "$room")"'}]'

echo 'what a program stores from level 7 on'
own() { echo "\"identifier\": [{\"system\": \"urn:agenda-na-nuvem\", \"value\": \"$1\"}]"; }
subject="\"subject\": $(to Patient $FHIR_PATIENT)"
booking() {                              # STATUS, IDENTIFIER, COMMENT, arguments of curl
    put Appointment ${FHIR_PATIENT%1}4 "$(own "$2")"', "status": "'"$1"'", "comment": "'"$3"'", "start": "2026-12-16T13:00:00Z", "end": "2026-12-16T13:30:00Z", "participant": [
        {"status": "accepted", "actor": '"$(to Location "$room")"'}, {"status": "tentative", "actor": '"$(to Practitioner "$professional")"'},
        {"status": "accepted", "actor": '"$(to Patient $FHIR_PATIENT)"'}]' "${@:4}"
}
seen() { echo "if-match: W/\"$(json 'it["meta"]["versionId"]' <answer.txt)\""; }
booking booked ag-1 'primeira vez'
booking booked ag-2 'trazer exames' --header "$(seen)"
booking cancelled ag-2 'trazer exames' --header "$(seen)"
booking booked ag-2 'trazer exames' --header "$(seen)"
report() {                               # LAST DIGIT of the id, IDENTIFIER, further members
    put DocumentReference ${FHIR_PATIENT%1}$1 "$(own "$2"), $subject$3"', "status": "current", "type": {"text": "report"}, "date": "2026-12-16T10:00:00-03:00", "author": [{"display": "Laboratório Ipê"}],
        "content": [{"attachment": {"contentType": "application/pdf", "title": "'"$2"'.pdf", "data": "'"$(base64 -w 0 "$(pdf "$2")")"'"}}]'
}
report 5 laudo-1 ', "docStatus": "preliminary"'
report 6 laudo-2 ', "docStatus": "final", "relatesTo": [{"code": "replaces", "target": '"$(to DocumentReference ${FHIR_PATIENT%1}5)"'}]'
put Consent ${FHIR_PATIENT%1}7 "$(own termo-1)"', "status": "active", "dateTime": "2026-12-16T08:00:00-03:00", "category": [{"text": "termo de privacidade"}],
    "scope": {"coding": [{"system": "http://terminology.hl7.org/CodeSystem/consentscope", "code": "patient-privacy"}]}, "patient": '"$(to Patient $FHIR_PATIENT)"
height() { put Observation ${FHIR_PATIENT%1}8 "$subject"', "status": "final", "code": {"text": "altura"}, "valueString": "1,64 m", "effectiveDateTime": "'"$1"'T09:00:00-03:00"' "${@:2}"; }
height 2026-12-16
height 2026-12-10 --header "$(seen)"
stored_resources >"$HERE/expected.fhir"

echo 'a review, an accepted risk and a ticked step'
operate todo accept $RISK --reason "$REASON"
operate todo 'done' other-secrets
officer privacy review sign --remarks 'acessos conferidos' --yes
laudo=$(as integration file list --patient maria -o json | json 'next(one["id"] for one in it["files"] if one["file_kind"] == "report")')
cat >>"$HERE/expected.pages" <<END
eduardo|/documentos?paciente=$maria|$laudo
eduardo|/arquivo?id=$laudo|sha256:$(sha256sum <laudo.pdf | cut -c -64)
eduardo|/termos?paciente=$maria
eduardo|/fotos?paciente=$maria|$(id_of image depois show)
julia|/pendencias?unidade=manaus|Sol Viana
julia|/pendencia?unidade=manaus&id=$(<"$HERE/pending.id")|Sol Viana|10:00
renata|/documentos?unidade=centro|aluguel
renata|/unidade?unidade=centro|Sala dos fundos
renata|/importar|antigo
renata|/protecao|servidor
denise|/privacidade
denise|/privacidade/bloqueios|José Antônio Souza|processo 1234
denise|/privacidade/eliminacoes
denise|/privacidade/relatorio?id=2|Denise Matos|Renata Lima
denise|/privacidade/chaves
denise|/privacidade/copias|José Antônio Souza
denise|/privacidade/alertas/todos
denise|/privacidade/incidente?id=1|senha vazada|senha trocada no mesmo dia|protocolo 77
denise|/privacidade/afetados.csv?id=1|José Antônio Souza
denise|/privacidade/inventario|Clínica Legado Ltda.|diretor técnico
denise|/privacidade/paises|contrato 7/2026
denise|/privacidade/revisao?id=1|acessos conferidos
denise|/privacidade/incidente?id=1|risco relevante para um paciente|protocolo 78
renata|/programas|Agenda na Nuvem|Lembretes|Receitas|Fornecedor Antigo
eduardo|/prontuario?paciente=$lucia|melasma leve|retorno com o nome de solteira|iodo|Fototipo
eduardo|/prontuario?paciente=$mario|látex|/prontuario/retido
julia|/paciente?id=$lucia|Plano Ipê
renata|/programas|value="todas" selected
eduardo|/prontuario?paciente=$benedita|/registro?id=$denial|Eduardo Rocha
julia|/paciente?id=$falecido|Firmino Teles Bastos|02/11/2026|value="retirar"
julia|/parecidos?paciente=$xara|$outra|value="desfazer"
END
stop centro-page

echo 'e-mail, a drill, two kinds of batch, and the disk'
echo 'senha-do-correio' >document
operate notice set --smtp $SMTP --security none --user avisos --password-file document --from avisos@clinica.example --to dona@clinica.example --contact 'TI: 11 5555-0100'
operate notice set --monitor "http://$MONITOR$MONITOR_PATH"
operate drill run deletion
ends_with '0|3' as integration import "$HERE/source/noite-2" --unit centro --source antigo --update -o json | json 'it["import"]["id"]' >"$HERE/night-2.id"
python3 "$HERE/batch.py" "$jose" "$(as legado unit list -o json | json 'it["units"][0]["id"]')" |
    ROOT=programs/ca.crt fetch --http2 --cert programs/integration.crt --key programs/integration.key --header 'content-type: application/grpc' --data-binary @- \
        --output /dev/null "https://${HOST[centro]}:$PORT/plantao.public.v1.BatchService/WriteBatch"
write record get ba7c0000-0000-4000-8000-000000000002
# Before the answers are noted, so that the disk has the current paper; and after it, so that the disk has those reads.
attach disco
python3 "$HERE/read_back.py" "$BIN" "$DIR" --make "${HOST[centro]}:$PORT" >"$HERE/expected.json"
attach disco
eventually plantao digest

echo 'work that stays in an outbox'
for node in cofre centro; do stop $node; done
eventually accepts
request() { cut_off "$@" | json '(it.get("write") or it["file"])["request_id"]'; }
{
    request patient register --unit manaus --id ivone --name 'Ivone Sem Internet'
    version=$(cut_off agenda book --id provisoria --patient ivone $(slot manaus 09 -04:00 18) | json 'it["write"]["version"]')
    request agenda move provisoria --seen-version "$version" $(slot manaus 11 -04:00 18)
    request record add --id sem-rede --patient ivone --unit manaus --kind Observation --document - <<<'{"valueString":"escrito sem internet"}'
    request file put "$(pdf guia)" --id guia --patient ivone --kind report
} >"$HERE/outbox.ids"
as legado --admin-endpoint "${HOST[manaus]}:$((PORT + 1))" backup attach /media/disco --node manaus >/dev/null
[ "$(find /media/disco -path '*/outbox/*' -type f)" ] || fail 'the disk has no outbox'
stop manaus

for node in "${NODES[@]}"; do daemon verify $node >/dev/null; done
digests >"$HERE/expected.digests"
cut_power
date +%s >"$HERE/left.time"
cp papel.txt papel-antigo.txt cartao.txt "$HERE/"
rm -f ./*/{plantaod,web,unlock}.log
pack() { tar --owner=0 --group=0 --numeric-owner --sort=name -c "${@:2}" | xz -9 >"$HERE/$1"; }
pack archive.tar.xz -C /media disco gaveta
umount /media/disco /media/gaveta
rm -rf ./*.{said,invited,log,cookies,pdf,img,zip,txt} body document fetched*
pack network.tar.xz ./*
chmod -R go+rX "$HERE"
clean_up
