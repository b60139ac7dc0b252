//! Examples of the commands for members, certificates and the CLI itself.

use super::{Examples, MEMBERS, MEMBERS_CHANGE, POLICY, example};
use crate::exit::Exit::{self, Connect, Denied, Done, Failed, Interrupted, NoLeader, Partial, Refused, Usage};

const LOCAL: &[Exit] = &[Done, Failed, Usage];
const PUSH: &[Exit] = &[Done, Failed, Usage, Partial, Refused, Denied, Connect, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    example(
        "pki",
        "plantao pki init --dir ./autoridade --network estetica-sul",
        "plantao pki list --dir ./autoridade",
        LOCAL,
    ),
    example(
        "pki init",
        "plantao pki init --dir ./autoridade --network estetica-sul",
        "plantao pki init --dir /media/backup/autoridade --network estetica-sul -o json",
        LOCAL,
    ),
    example(
        "pki issue",
        "plantao pki issue --name agenda --role integration --request agenda.csr --out agenda",
        "plantao pki issue --dir autoridade --out centro --node 1 --host centro.example",
        POLICY,
    ),
    example(
        "pki renew",
        "plantao pki renew --dir ./autoridade --out ./centro node-1",
        "plantao pki renew --dir ./autoridade --nodes --window 02:00-05:00 --yes",
        PUSH,
    ),
    example(
        "pki report-key",
        "plantao pki report-key relatorio.key",
        "plantao pki report-key /media/chave/relatorio.key -o json",
        LOCAL,
    ),
    example(
        "pki list",
        "plantao pki list --dir ./autoridade",
        "plantao pki list --dir ./autoridade --due -o json",
        LOCAL,
    ),
    example(
        "pki revoke",
        "plantao pki revoke agenda --yes",
        "plantao pki revoke --dir autoridade unit/centro/reception/balcao-1 --push --yes",
        PUSH,
    ),
    example(
        "pki crl",
        "plantao pki crl --dir ./autoridade --out revoked.pem",
        "plantao pki crl --dir ./autoridade --push -o json",
        PUSH,
    ),
    example(
        "pki rotate-ca",
        "plantao pki rotate-ca start --dir ./autoridade",
        "plantao pki rotate-ca finish --dir ./autoridade",
        PUSH,
    ),
    example(
        "pki rotate-ca start",
        "plantao pki rotate-ca start --dir ./autoridade",
        "plantao pki rotate-ca start --dir ./autoridade --yes -o json",
        PUSH,
    ),
    example(
        "pki rotate-ca switch",
        "plantao pki rotate-ca switch --dir ./autoridade",
        "plantao pki rotate-ca switch --dir ./autoridade --yes -o json",
        PUSH,
    ),
    example(
        "pki rotate-ca finish",
        "plantao pki rotate-ca finish --dir ./autoridade",
        "plantao pki rotate-ca finish --dir ./autoridade --leave-behind --yes",
        PUSH,
    ),
    example("pki admit", "plantao pki admit agenda", "plantao pki admit 4f2a9c01 -o json", POLICY),
    example("member", "plantao member list", "plantao member show moema", MEMBERS),
    example("member list", "plantao member list", "plantao member list --all -o json", MEMBERS),
    example("member show", "plantao member show moema", "plantao member show 4 -o json", MEMBERS),
    example(
        "member add",
        "plantao member add jardins",
        "plantao member add cofre --off-site --call cofre.clinica.example --dir /media/autoridade",
        MEMBERS_CHANGE,
    ),
    example("member diff", "plantao member diff", "plantao member diff -o json", MEMBERS),
    example(
        "member promote",
        "plantao member promote moema --reason 'terceira unidade'",
        "plantao member promote moema pinheiros --reason 'rede cresce' --yes",
        MEMBERS_CHANGE,
    ),
    example(
        "member demote",
        "plantao member demote jardins --reason 'link ruim'",
        "plantao member demote 2 --reason 'link ruim' --yes",
        MEMBERS_CHANGE,
    ),
    example(
        "member replace",
        "plantao member replace jardins --invite --reason 'fogo na unidade'",
        "plantao member replace jardins --with moema --reason 'fogo na unidade' --confirm jardins",
        MEMBERS_CHANGE,
    ),
    example(
        "member remove",
        "plantao member remove jardins --reason 'unidade fechou'",
        "plantao member remove jardins --reason furto --now --confirm jardins",
        MEMBERS_CHANGE,
    ),
    example(
        "member reinit",
        "plantao member reinit jardins --reason 'disco trocado'",
        "plantao member reinit jardins --reason 'disco trocado' --confirm jardins -o json",
        MEMBERS_CHANGE,
    ),
    example("upgrade", "plantao upgrade status", "plantao upgrade finalize --reason 'todos na 0.5.0'", MEMBERS_CHANGE),
    example("upgrade status", "plantao upgrade status", "plantao upgrade status --stale -o json", MEMBERS),
    example(
        "upgrade finalize",
        "plantao upgrade finalize --reason 'todos na 0.5.0' --dry-run",
        "plantao upgrade finalize --reason 'todos na 0.5.0' --confirm estetica-sul",
        MEMBERS_CHANGE,
    ),
    example(
        "token",
        "plantao token create",
        "plantao token create --off-site --yes",
        &[Done, Failed, Usage, NoLeader, Denied, Connect, Interrupted],
    ),
    example(
        "token create",
        "plantao token create --hours 2",
        "plantao token create --off-site --yes -o json",
        &[Done, Failed, Usage, NoLeader, Denied, Connect, Interrupted],
    ),
    example("context", "plantao context list", "plantao context use demo", LOCAL),
    example("context list", "plantao context list", "plantao context list -o json", LOCAL),
    example("context use", "plantao context use demo", "plantao context use producao", LOCAL),
    example(
        "context add",
        "plantao context add demo --cluster demo --endpoint 127.0.0.1:7101 --ca ca.crt --cert op.crt --key op.key",
        "plantao context add producao --label PRODUÇÃO --cluster estetica-sul --endpoint 10.0.0.1:7101,10.0.0.2:7101 \
         --admin-endpoint 10.0.0.1:7201,10.0.0.2:7201 --ca ca.crt --cert op.crt --key op.key",
        LOCAL,
    ),
    example("context rm", "plantao context rm demo", "plantao context rm demo -q", LOCAL),
    example("context show", "plantao context show", "plantao context show demo -o json", LOCAL),
    example(
        "context setup",
        "plantao context setup centro.example --dir /media/autoridade",
        "plantao context setup 10.0.0.3 --dir /media/autoridade --name notebook",
        POLICY,
    ),
    example("completion", "plantao completion bash", "plantao completion zsh --lang en", LOCAL),
    example("man", "plantao man --out ./man", "plantao man --out ./man --force --lang en", LOCAL),
    example("explain", "plantao explain PLT-1204", "plantao explain PlantaoNoLeader --lang en", LOCAL),
    example("version", "plantao version", "plantao version -o json", LOCAL),
    example("", "plantao status", "plantao agenda list --unit centro -o json", &Exit::ALL),
];
