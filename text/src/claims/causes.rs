//! Why a claim does not hold, as far as the evidence itself shows. A warning may know more.
//!
//! A sentence follows the name of its subject: "centro: does not answer".

use crate::cases::{Declared, Wording, wording};
use crate::{Lang, door};

/// One row of the table.
#[derive(Clone, Debug)]
pub struct Cause {
    /// As it travels.
    pub name: &'static str,
    /// What follows from it.
    pub weight: Weight,
    wording: Wording,
}

/// As in `claims.proto`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Weight {
    Remark,
    Alarm,
    Task,
    Limit,
}

/// What is wrong, and the remedy. A cause of a later version is shown by its name.
#[must_use]
pub fn lines(lang: Lang, name: &str, values: &[String]) -> (String, String) {
    if let ([case], true) = (values, [DOOR_LACKS.name, NO_DOOR.name].contains(&name)) {
        let (what, remedy) = door::lack(lang, case);
        return (what.to_owned(), remedy.to_owned());
    }
    let declared = ALL.iter().find(|cause| cause.name == name).and_then(|cause| cause.wording.lines(lang, values));
    declared.unwrap_or_else(|| (name.to_owned(), String::new()))
}

macro_rules! table {
    ($($name:ident $values:tt = $weight:ident, $portuguese:literal, $english:literal;)*) => {
        $(
            #[doc = concat!("```text\n", $english, "\n```")]
            pub const $name: Declared<Cause, { wording!(@count $values) }> = Declared(&Cause {
                name: stringify!($name),
                weight: Weight::$weight,
                wording: wording!($values $portuguese, $english),
            });
        )*
        static ALL: &[&Cause] = &[$($name.0),*];
    };
}

table! {
    NO_NEWS() = Remark, "sem notícia recente", "no recent news";

    // It saves.
    SILENT() = Alarm, "sem contato\nconfira a energia e a internet de lá", "no contact\ncheck its power and its internet link";
    STARTING() = Alarm, "ainda está iniciando\naguarde", "is still starting\nwait";
    OLD_LEVEL() = Alarm,
        "não atende o formato antigo dos dados\nveja as duas saídas: plantao upgrade status",
        "does not serve the old format level of the data\nsee the two ways out: plantao upgrade status";
    NOT_CURRENT() = Alarm,
        "responde, mas não está gravando as alterações atuais\nveja o motivo: plantao doctor, e plantao logs desse nó e do líder",
        "answers, but is not storing current changes\nsee why: plantao doctor, and plantao logs of that node and of the leader";
    NO_MAJORITY() = Alarm,
        "a maioria dos nós não confirma o que ele grava\nconfira a internet de lá e os outros servidores",
        "the cluster does not confirm its writes\ncheck its internet link, and the other servers";
    PROVISIONAL() = Alarm,
        "só grava em modo provisório\nconfira a internet de lá e os outros servidores",
        "saves only provisionally\ncheck its internet link, and the other servers";
    BAD_DISK() = Alarm,
        "o disco está cheio ou não grava\nveja o espaço e os erros do disco: plantao doctor",
        "the server's disk is full or rejects writes\nlook at the disk's space and errors: plantao doctor";
    SLOW_DISK() = Alarm,
        "o disco grava devagar demais para a eleição de um novo líder\n\
         descubra o que ocupa o disco, ou troque-o; a velocidade está em: plantao doctor",
        "its disk saves too slowly for the election of a new leader\n\
         find out what keeps the disk busy, or replace it; its speed is in: plantao doctor";
    REFUSES_IMAGES() = Alarm,
        "não consegue guardar imagens\nconfira o espaço, o disco e as permissões da pasta chunks; o motivo está em: plantao logs",
        "cannot store images\ncheck the space, the disk and the permissions of its folder chunks; the cause is in: plantao logs";
    LOG_DELETED() = Alarm,
        "os arquivos da pasta log foram apagados, e o nó não vai iniciar de novo\n\
         descubra o que os apagou, e substitua o nó enquanto os outros funcionam: plantao member replace --help",
        "the files of its folder log were deleted, so the node will not start again\n\
         find out what deleted them, and replace the node while the others work: plantao member replace --help";
    WOULD_NOT_START() = Alarm,
        "funciona agora, mas não iniciaria de novo com a configuração, as chaves e os certificados de hoje\n\
         não o desligue; veja o motivo em plantao logs desse nó",
        "works now, but would not start again with today's settings, keys and certificates\n\
         do not switch it off; see why in plantao logs of that node";
    DISKS_FULL() = Alarm,
        "a maioria dos discos está cheia\nlibere espaço: plantao doctor",
        "most disks are full\nfree space: plantao doctor";
    NO_KEY() = Alarm,
        "não consegue abrir os dados dos pacientes\nveja o motivo: plantao doctor",
        "cannot decrypt patients' data\nsee why: plantao doctor";
    RESTARTS(count) = Alarm,
        "reiniciou {count} vezes em dez minutos\nnesse servidor, confira a energia, a memória e: journalctl -u plantaod",
        "has restarted {count} times in ten minutes\non that server, check power, memory and: journalctl -u plantaod";
    FLAPS(count) = Alarm,
        "ficou fora {count} vezes em dez minutos\n\
         confira o cabo, o roteador e se outro aparelho usa o mesmo endereço; os horários estão em: plantao history",
        "was unreachable {count} times in ten minutes\n\
         check its cable and router, and whether another device uses its address; the times are in: plantao history";
    NETWORK_FLAPS(count) = Alarm,
        "as gravações pararam {count} vezes em dez minutos\n\
         confira o nó externo e as conexões; os horários estão em: plantao history",
        "the cluster stopped {count} times in ten minutes\n\
         check the off-site node and the internet links; the times are in: plantao history";

    // Its staff reach it.
    NO_PAGE() = Limit, "nenhuma página usa este nó", "no web app uses this node";
    PAGE_FAULT() = Alarm,
        "a página não atende no endereço dela\nnesse servidor, veja: journalctl -u plantao-web",
        "its web app does not answer at its address\non that server, see: journalctl -u plantao-web";
    PAGE_MOVED(old, new) = Alarm,
        "o endereço da página, {old}, deixou de levar a ela; o computador agora tem o endereço {new}\n\
         devolva ao servidor o endereço anterior, com uma reserva no roteador, ou corrija o DNS; para ficar com o \
         novo, execute nele: plantaod move {new}",
        "the web app's address {old} no longer reaches it; its server now has the address {new}\n\
         give the server its former address again, with a reservation in the router, or correct the DNS; to keep the \
         new one, run there: plantaod move {new}";
    PAGE_BLOCKED(address) = Alarm,
        "a página não atende no endereço {address}\n\
         confira o firewall desse servidor e PLANTAO_WEB_HTTPS em /etc/plantao/web.env",
        "the web app does not answer at its address {address}\n\
         check that server's firewall, and PLANTAO_WEB_HTTPS in /etc/plantao/web.env";
    PAGE_NAME_FAILS(address) = Alarm,
        "o nome da página, {address}, não é resolvido pelo DNS\nconfira o registro de DNS e o servidor de DNS da unidade",
        "the web app's name {address} does not resolve\ncheck its DNS record, and the unit's name server";
    PAGE_CERTIFICATE(address) = Alarm,
        "o certificado da página {address} venceu ou é de outro nome\ntroque o arquivo de PLANTAO_WEB_CERTIFICATE",
        "the certificate of the web app {address} has expired, or is for another name\n\
         replace the file that PLANTAO_WEB_CERTIFICATE names";
    PAGE_UNCHECKED() = Limit,
        "a página não consegue conferir o próprio endereço",
        "the web app cannot check its own address";

    // A computer is spare.
    NO_SPARE() = Remark, "se mais um parar, nada é confirmado", "if one more server stops, no write is confirmed";
    PAUSED() = Remark, "a troca automática está em pausa", "automatic failover is paused";
    FEW_VOTERS() = Limit, "há menos de três votantes", "there are fewer than three voters";
    ONE_HUB() = Limit, "todas as conexões passam por um computador", "all links pass through one server";

    // Its staff would go on. `door` has the sentences of the first two.
    NO_DOOR(case) = Limit, "{case}", "{case}";
    DOOR_LACKS(case) = Remark, "{case}", "{case}";
    BROWSERS_UNREADY(ready, all) = Remark, "navegadores prontos: {ready} de {all}", "browsers that are ready: {ready} of {all}";

    // It can send e-mail.
    NO_MAIL() = Limit, "não configurado, ou retido desde uma restauração", "not set up, or held since a restore";
    MAIL_RETRIED() = Task,
        "a última conversa com o servidor de e-mail falhou\nveja o motivo: plantao notice test",
        "its last contact with the mail server failed\nsee why: plantao notice test";
    MAIL_FAILS() = Alarm,
        "não consegue enviar e-mail\nveja o motivo: plantao notice test",
        "cannot send e-mail\nsee why: plantao notice test";

    // It can be brought back.
    NO_COPY() = Limit, "nenhum backup foi feito", "no backup was made";
    COPY_LATE() = Remark, "a cópia passou do prazo", "the copy is overdue";
    COPY_FAILED() = Remark, "a última cópia não deu certo", "the last copy did not succeed";
    COPY_UNTRIED() = Remark, "nenhum teste recente restaurou esta cópia", "no recent trial has restored this copy";
    COPY_LACKS(count) = Remark, "partes que faltam na cópia: {count}", "parts that the copy lacks: {count}";
    COPY_UNPROTECTED() = Remark, "nenhuma cópia inteira está em dois locais", "no whole copy is at two sites";
}
