//! Examples of the commands for members, certificates and the CLI itself.

use super::{Examples, MEMBERS_CHANGE, POLICY, READ, example};
use crate::exit::Exit::{self, Connect, Denied, Done, Interrupted, NoLeader, Partial, Refused};

const LOCAL: &[Exit] = &[Done];
const PUSH: &[Exit] = &[Done, Partial, Refused, Denied, Connect, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    example("pki", "init --dir ./autoridade --network estetica-sul", "list --dir ./autoridade", LOCAL),
    example(
        "pki init",
        "--dir ./autoridade --network estetica-sul",
        "--dir /media/backup/autoridade --network estetica-sul -o json",
        LOCAL,
    ),
    example(
        "pki issue",
        "--name agenda --role integration --request agenda.csr --out agenda",
        "--dir autoridade --out centro --node 1 --host centro.example",
        POLICY,
    ),
    example(
        "pki renew",
        "--dir ./autoridade --out ./centro node-1",
        "--dir ./autoridade --nodes --window 02:00-05:00 --yes",
        PUSH,
    ),
    example("pki report-key", "relatorio.key", "/media/chave/relatorio.key -o json", LOCAL),
    example("pki list", "--dir ./autoridade", "--dir ./autoridade --due -o json", LOCAL),
    example("pki revoke", "agenda --yes", "--dir autoridade unit/centro/reception/balcao-1 --push --yes", PUSH),
    example("pki crl", "--dir ./autoridade --out revoked.pem", "--dir ./autoridade --push -o json", PUSH),
    example("pki rotate-ca", "start --dir ./autoridade", "finish --dir ./autoridade", PUSH),
    example("pki rotate-ca start", "--dir ./autoridade", "--dir ./autoridade --yes -o json", PUSH),
    example("pki rotate-ca switch", "--dir ./autoridade", "--dir ./autoridade --yes -o json", PUSH),
    example("pki rotate-ca finish", "--dir ./autoridade", "--dir ./autoridade --leave-behind --yes", PUSH),
    example("pki admit", "agenda", "4f2a9c01 -o json", POLICY),
    example("member", "list", "show moema", READ),
    example("member list", "", "--all -o json", READ),
    example("member show", "moema", "4 -o json", READ),
    example(
        "member add",
        "jardins",
        "cofre --off-site --call cofre.clinica.example --dir /media/autoridade",
        MEMBERS_CHANGE,
    ),
    example("member diff", "", "-o json", READ),
    example(
        "member promote",
        "moema --reason 'terceira unidade'",
        "moema pinheiros --reason 'rede cresce' --yes",
        MEMBERS_CHANGE,
    ),
    example("member demote", "jardins --reason 'link ruim'", "2 --reason 'link ruim' --yes", MEMBERS_CHANGE),
    example(
        "member replace",
        "jardins --invite --reason 'fogo na unidade'",
        "jardins --with moema --reason 'fogo na unidade' --confirm jardins",
        MEMBERS_CHANGE,
    ),
    example(
        "member remove",
        "jardins --reason 'unidade fechou'",
        "jardins --reason furto --now --confirm jardins",
        MEMBERS_CHANGE,
    ),
    example(
        "member reinit",
        "jardins --reason 'disco trocado'",
        "jardins --reason 'disco trocado' --confirm jardins -o json",
        MEMBERS_CHANGE,
    ),
    example("upgrade", "status", "finalize --reason 'todos na 0.5.0'", MEMBERS_CHANGE),
    example("upgrade status", "", "--stale -o json", READ),
    example(
        "upgrade finalize",
        "--reason 'todos na 0.5.0' --dry-run",
        "--reason 'todos na 0.5.0' --confirm estetica-sul",
        MEMBERS_CHANGE,
    ),
    example("token", "create", "create --off-site --yes", &[Done, NoLeader, Denied, Connect, Interrupted]),
    example("token create", "--hours 2", "--off-site --yes -o json", &[Done, NoLeader, Denied, Connect, Interrupted]),
    example("context", "list", "use demo", LOCAL),
    example("context list", "", "-o json", LOCAL),
    example("context use", "demo", "producao", LOCAL),
    example(
        "context add",
        "demo --cluster demo --endpoint 127.0.0.1:7101 --ca ca.crt --cert op.crt --key op.key",
        "producao --label PRODUÇÃO --cluster estetica-sul --endpoint 10.0.0.1:7101,10.0.0.2:7101 \
         --admin-endpoint 10.0.0.1:7201,10.0.0.2:7201 --ca ca.crt --cert op.crt --key op.key",
        LOCAL,
    ),
    example("context rm", "demo", "demo -q", LOCAL),
    example("context show", "", "demo -o json", LOCAL),
    example(
        "context setup",
        "centro.example --dir /media/autoridade",
        "10.0.0.3 --dir /media/autoridade --name notebook",
        POLICY,
    ),
    example("completion", "bash", "zsh --lang en", LOCAL),
    example("man", "--out ./man", "--out ./man --force --lang en", LOCAL),
    example("explain", "PLT-1204", "PlantaoNoLeader --lang en", LOCAL),
    example("version", "", "-o json", LOCAL),
    example("", "status", "agenda list --unit centro -o json", &Exit::ALL),
];
