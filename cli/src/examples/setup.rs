//! Examples of the commands for members, certificates and the CLI itself.

use super::{Examples, MEMBERS, MEMBERS_CHANGE, POLICY, of};
use crate::exit::Exit::{self, Connect, Denied, Done, Failed, Interrupted, NoLeader, Partial, Refused, Usage};

const LOCAL: &[Exit] = &[Done, Failed, Usage];
const PUSH: &[Exit] = &[Done, Failed, Usage, Partial, Refused, Denied, Connect, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    of(
        "pki",
        "plantao pki init --dir ./autoridade --network estetica-sul",
        "plantao pki list --dir ./autoridade",
        LOCAL,
    ),
    of(
        "pki init",
        "plantao pki init --dir ./autoridade --network estetica-sul",
        "plantao pki init --dir /media/backup/autoridade --network estetica-sul -o json",
        LOCAL,
    ),
    of(
        "pki issue",
        "plantao pki issue --name agenda --role integration --request agenda.csr --out agenda",
        "plantao pki issue --dir autoridade --out centro --node 1 --host centro.example",
        POLICY,
    ),
    of(
        "pki renew",
        "plantao pki renew --dir ./autoridade --out ./centro node-1",
        "plantao pki renew --dir ./autoridade --nodes --window 02:00-05:00 --yes",
        PUSH,
    ),
    of(
        "pki report-key",
        "plantao pki report-key relatorio.key",
        "plantao pki report-key /media/chave/relatorio.key -o json",
        LOCAL,
    ),
    of("pki list", "plantao pki list --dir ./autoridade", "plantao pki list --dir ./autoridade --due -o json", LOCAL),
    of(
        "pki revoke",
        "plantao pki revoke agenda --yes",
        "plantao pki revoke --dir autoridade unit/centro/reception/balcao-1 --push --yes",
        PUSH,
    ),
    of(
        "pki crl",
        "plantao pki crl --dir ./autoridade --out revoked.pem",
        "plantao pki crl --dir ./autoridade --push -o json",
        PUSH,
    ),
    of(
        "pki rotate-ca",
        "plantao pki rotate-ca start --dir ./autoridade",
        "plantao pki rotate-ca finish --dir ./autoridade",
        PUSH,
    ),
    of(
        "pki rotate-ca start",
        "plantao pki rotate-ca start --dir ./autoridade",
        "plantao pki rotate-ca start --dir ./autoridade --yes -o json",
        PUSH,
    ),
    of(
        "pki rotate-ca switch",
        "plantao pki rotate-ca switch --dir ./autoridade",
        "plantao pki rotate-ca switch --dir ./autoridade --yes -o json",
        PUSH,
    ),
    of(
        "pki rotate-ca finish",
        "plantao pki rotate-ca finish --dir ./autoridade",
        "plantao pki rotate-ca finish --dir ./autoridade --leave-behind --yes",
        PUSH,
    ),
    of("pki admit", "plantao pki admit agenda", "plantao pki admit 4f2a9c01 -o json", POLICY),
    of("member", "plantao member list", "plantao member show moema", MEMBERS),
    of("member list", "plantao member list", "plantao member list --all -o json", MEMBERS),
    of("member show", "plantao member show moema", "plantao member show 4 -o json", MEMBERS),
    of(
        "member add",
        "plantao member add jardins",
        "plantao member add cofre --off-site --call cofre.clinica.example --dir /media/autoridade",
        MEMBERS_CHANGE,
    ),
    of("member diff", "plantao member diff", "plantao member diff -o json", MEMBERS),
    of(
        "member promote",
        "plantao member promote moema --reason 'terceira unidade'",
        "plantao member promote moema pinheiros --reason 'rede cresce' --yes",
        MEMBERS_CHANGE,
    ),
    of(
        "member demote",
        "plantao member demote jardins --reason 'link ruim'",
        "plantao member demote 2 --reason 'link ruim' --yes",
        MEMBERS_CHANGE,
    ),
    of(
        "member replace",
        "plantao member replace jardins --invite --reason 'fogo na unidade'",
        "plantao member replace jardins --with moema --reason 'fogo na unidade' --confirm jardins",
        MEMBERS_CHANGE,
    ),
    of(
        "member remove",
        "plantao member remove jardins --reason 'unidade fechou'",
        "plantao member remove jardins --reason furto --now --confirm jardins",
        MEMBERS_CHANGE,
    ),
    of(
        "member reinit",
        "plantao member reinit jardins --reason 'disco trocado'",
        "plantao member reinit jardins --reason 'disco trocado' --confirm jardins -o json",
        MEMBERS_CHANGE,
    ),
    of("upgrade", "plantao upgrade status", "plantao upgrade finalize --reason 'todos na 0.5.0'", MEMBERS_CHANGE),
    of("upgrade status", "plantao upgrade status", "plantao upgrade status --stale -o json", MEMBERS),
    of(
        "upgrade finalize",
        "plantao upgrade finalize --reason 'todos na 0.5.0' --dry-run",
        "plantao upgrade finalize --reason 'todos na 0.5.0' --confirm estetica-sul",
        MEMBERS_CHANGE,
    ),
    of(
        "token",
        "plantao token create",
        "plantao token create --off-site --yes",
        &[Done, Failed, Usage, NoLeader, Denied, Connect, Interrupted],
    ),
    of(
        "token create",
        "plantao token create --hours 2",
        "plantao token create --off-site --yes -o json",
        &[Done, Failed, Usage, NoLeader, Denied, Connect, Interrupted],
    ),
    of("context", "plantao context list", "plantao context use demo", LOCAL),
    of("context list", "plantao context list", "plantao context list -o json", LOCAL),
    of("context use", "plantao context use demo", "plantao context use producao", LOCAL),
    of(
        "context add",
        "plantao context add demo --cluster demo --endpoint 127.0.0.1:7101 --ca ca.crt --cert op.crt --key op.key",
        "plantao context add producao --label PRODUÇÃO --cluster estetica-sul --endpoint 10.0.0.1:7101,10.0.0.2:7101 \
         --admin-endpoint 10.0.0.1:7201,10.0.0.2:7201 --ca ca.crt --cert op.crt --key op.key",
        LOCAL,
    ),
    of("context rm", "plantao context rm demo", "plantao context rm demo -q", LOCAL),
    of("context show", "plantao context show", "plantao context show demo -o json", LOCAL),
    of(
        "context setup",
        "plantao context setup centro.example --dir /media/autoridade",
        "plantao context setup 10.0.0.3 --dir /media/autoridade --name notebook",
        POLICY,
    ),
    of("completion", "plantao completion bash", "plantao completion zsh --lang en", LOCAL),
    of("man", "plantao man --out ./man", "plantao man --out ./man --force --lang en", LOCAL),
    of("explain", "plantao explain PLT-1204", "plantao explain PlantaoNoLeader --lang en", LOCAL),
    of("version", "plantao version", "plantao version -o json", LOCAL),
    of("", "plantao status", "plantao agenda list --unit centro -o json", &Exit::ALL),
];
