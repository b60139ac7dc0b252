//! Every warning that a node gives.
//!
//! ```text
//! NAME(values) = code, urgency, e-mail, the claim that it explains, the manager's task,
//!     id "…",                        only if it is about the network; otherwise it is about the node that gives it
//!     pt "what\nremedy", en "…",
//!     remedy TEXT;                   in place of the second line, if that depends on the values
//! ```
//! Reword the sentences freely. Never change a name, the values or an `id`: other versions read the first two, and accepted
//! risks and open incidents are stored under a checksum of the `id`.

use super::Mail::{NotSent, Reminded, Sent};
use super::Urgency::{Risk, Soon, Stopped, Today};
use super::{Kind, tasks};
use crate::cases::{Declared, wording};
use crate::claims::Claim::{GoesOn, Reached, Restorable, Saves, Spare};
use plantao_message::{Text, code, text};

macro_rules! table {
    (@id $values:tt) => { None };
    (@id $values:tt $id:literal) => { Some(wording!($values $id, $id)) };
    ($($name:ident $values:tt = $code:ident, $urgency:ident, $mail:ident, $claim:expr, $task:ident,
        $(id $id:literal,)? pt $portuguese:literal, en $english:literal $(, remedy $remedy:expr)?;)*) => {
        $(
            #[doc = concat!("```text\n", $english, "\n```")]
            pub const $name: Declared<Kind, { wording!(@count $values) }> = Declared(&Kind {
                name: stringify!($name),
                code: code::$code,
                urgency: $urgency,
                mail: $mail,
                claim: $claim,
                task: tasks::$task,
                id: table!(@id $values $($id)?),
                wording: wording!($values $portuguese, $english $(, $remedy)?),
            });
        )*
        pub(super) static ALL: &[&Kind] = &[$($name.0),*];
    };
}

/// How to bring the rolled-back node `old` back. `keep` has the entries that it lacks, and is empty while the cluster has a leader.
fn rejoin(old: &str, keep: &str, cluster: &str) -> Text {
    if keep.is_empty() {
        text!("service-add-again-as-new-member", old)
    } else {
        text!("service-start-nodes-switched-off", keep, cluster)
    }
}

table! {
    // Writes
    DISKS_STOP_WRITES(full, voters) = DISKS_FULL, Stopped, Sent, Some(Saves), DISK_SPACE,
        id "thedisksofofvotersarenearlyfull:nothingiswrittenuntilthereisroom",
        pt "os discos de {full} de {voters} votantes estão quase cheios: nada é gravado até haver espaço\n\
            libere espaço ou troque os discos; as gravações voltam sozinhas",
        en "the disks of {full} of {voters} voters are nearly full: nothing is written until there is room\n\
            free space on these nodes, or give them larger disks; writes go on by themselves";
    WRITES_STALL(storing, voters) = WRITES_STALL, Stopped, NotSent, Some(Saves), CANNOT_STORE,
        id "writesarenotconfirmed;ofvotersanswerandhaveasounddisk",
        pt "o cluster não está confirmando gravações; {storing} de {voters} votantes respondem e têm disco em ordem\n\
            conserte os discos e ligue os nós que os outros avisos apontam; unidades com disco bom trabalham em modo \
            provisório",
        en "writes are not confirmed; {storing} of {voters} voters answer and have a sound disk\n\
            repair the disks and start the nodes that the other warnings name; units with a sound disk work \
            provisionally";
    LEVEL_NOT_SERVED(level) = LEVEL_NOT_SERVED, Stopped, NotSent, Some(Saves), CANNOT_OPEN,
        pt "os dados estão no formato {level}, que esta versão só atende depois que todos os nós a executam e respondem\n\
            atualize e ligue os nós que plantao upgrade status aponta, o que passa de vez ao formato 7; ou volte à versão \
            anterior, atualize para a 0.4.0 e rode nela plantao upgrade finalize",
        en "the data is at format level {level}, which this version serves only after every node runs it and answers\n\
            upgrade and start the nodes that plantao upgrade status names, which raises the level to 7 for good; or go back to \
            the former version, upgrade to 0.4.0, and run plantao upgrade finalize there";
    NO_LEADER() = UNAVAILABLE, Today, NotSent, Some(Saves), NO_LINK,
        pt "o cluster está sem líder: gravações e consultas esperam\n\
            tente de novo em instantes, neste ou em outro nó; para ver o cluster: plantao status",
        en "no leader is known: writes and linearizable reads wait\n\
            check that a majority of the voters are running and reach each other";

    // Members and links
    MEMBER_SILENT(name) = MEMBER_SILENT, Today, NotSent, Some(Spare), UPKEEP,
        pt "{name} não responde\nveja se o servidor está ligado e se a conexão com ele funciona",
        en "{name} does not answer\nlook at that node and at the link to it";
    MEMBER_BEHIND(name, count) = MEMBER_BEHIND, Soon, NotSent, Some(Spare), CATCHING_UP,
        id "{name}isentriesbehind",
        pt "{name} está {count} alterações atrás dos outros\nele se atualiza sozinho; se não, veja a conexão com ele",
        en "{name} is {count} entries behind\nit catches up by itself; look at its link if it does not";
    MEMBER_VERIFIES(name, percent) = MEMBER_VERIFIES, Soon, NotSent, Some(Saves), CATCHING_UP,
        id "{name}stillverifiesitsdataafterastart:%done",
        pt "{name} acabou de ligar e está conferindo os dados: {percent} % concluído\n\
            aguarde; enquanto isso, outro nó atende os pedidos",
        en "{name} still verifies its data after a start: {percent} % done\n\
            wait; meanwhile it votes and passes requests on to another node";
    LINK_CUT(from, to, seconds) = LINK_CUT, Today, NotSent, Some(Spare), NO_LINK,
        id "{from}and{to}havenotreachedeachotherfors,thoughbothareup",
        pt "{from} e {to} não se comunicam há {seconds} s, e os dois funcionam\n\
            veja a internet, a VPN e o firewall entre os dois",
        en "{from} and {to} have not reached each other for {seconds} s, though both are up\n\
            look at the internet links, the VPN and the firewall between the two";
    LINK_HALF_CUT(from, to, seconds) = LINK_CUT, Today, NotSent, Some(Spare), NO_LINK,
        id "{from}hasnotreached{to}fors,thoughbothareup",
        pt "{from} não consegue falar com {to} há {seconds} s, e os dois funcionam\n\
            veja a internet, a VPN e o firewall entre os dois",
        en "{from} has not reached {to} for {seconds} s, though both are up\n\
            look at the internet links, the VPN and the firewall between the two";
    DISK_LOW(name) = DISK_LOW, Today, Sent, Some(Saves), DISK_SPACE,
        id "thediskof{name}isnearlyfull",
        pt "o disco de {name} está quase cheio\nlibere espaço nele ou ponha um disco maior; o nó volta sozinho",
        en "the disk of {name} is nearly full\nfree space there, or give it a larger disk; its node goes on by itself";
    DISK_HANGS(name) = DISK_HANGS, Today, Sent, Some(Saves), CANNOT_STORE,
        id "thediskof{name}hangs:thatnodestoresnothing,andisnospare",
        pt "o disco de {name} travou: esse nó não grava e não cobre a falha de outro\n\
            procure erros de disco nesse servidor: journalctl -k; o nó volta sozinho quando o disco funcionar",
        en "the disk of {name} hangs: that node stores nothing, and cannot cover for another that fails\n\
            look for disk errors on that server: journalctl -k; its node goes on by itself when the disk works again";
    DISK_REFUSES(name) = DISK_HANGS, Today, Sent, Some(Saves), CANNOT_STORE,
        id "thediskof{name}refuseswrites:thatnodestoresnothing,andisnospare",
        pt "o disco de {name} recusa gravações: esse nó não cobre a falha de outro\n\
            procure erros de disco nesse servidor: journalctl -k; o nó volta sozinho quando o disco funcionar",
        en "the disk of {name} refuses writes: that node stores nothing, and cannot cover for another that fails\n\
            look for disk errors on that server: journalctl -k; its node goes on by itself when the disk works again";
    NAME_FAILS(address, name) = NAME_FAILS, Today, Reminded, Some(Spare), NO_LINK,
        pt "este nó não consegue resolver {address}, o nome de {name}\n\
            confira o DNS desse servidor (resolvectl status) e o registro DNS do nome",
        en "this node cannot look up {address}, the name of {name}\n\
            check this server's DNS resolvers (resolvectl status), and the DNS record of that name";
    LEASE_LAPSED(name) = LEASE_LAPSED, Today, Sent, Some(Saves), CERTIFICATES,
        id "{name}wasawayforsolongthatitsleasehaslapsed,anditisrefused",
        pt "{name} ficou fora por tanto tempo que o certificado dele caducou\n\
            traga-o de volta como membro novo: plantao member replace {name} --invite --reason ausência",
        en "{name} was away for so long that its certificate has lapsed for lack of use, and the cluster rejects it\n\
            bring it back as a new member: plantao member replace {name} --invite --reason lease";
    HUB_LOST(name, number) = RELAY_LOST, Today, NotSent, Some(Saves), NO_LINK,
        id "{name}doesnotanswer,andthisnodereachedothersonlythroughit",
        pt "este nó não alcança {name}, e só alcançava os outros por meio dele\n\
            confira a internet desta unidade; se ela funciona, ligue o servidor público de novo; só se ele se perdeu \
            de vez, substitua-o com plantaod relay e plantao member replace; não use quorum recover",
        en "{name} does not answer, and this node reached others only through it\n\
            check this unit's internet, then restart the relay; if the relay is lost, plantaod relay on a new public \
            server replaces node {number}; do not use quorum recover";
    HUB_STOOD_IN(name) = RELAY_LOST, Today, NotSent, Some(Saves), NO_LINK,
        id "anothercomputeronlyrelaysinplaceof{name}",
        pt "um relay temporário funciona no lugar de {name}\n\
            conclua a substituição: plantao member replace {name} --invite --reason perdido",
        en "a temporary relay runs in place of {name}\n\
            finish its replacement: plantao member replace {name} --invite --reason lost";
    OLD_COPY_STARTED(old, keep, cluster) = OLD_COPY_STARTED, Today, Reminded, Some(Saves), UPKEEP,
        pt "este nó foi revertido: ele já funcionou com dados mais novos que os deste diretório",
        en "this node was rolled back: it has already run with a newer data directory than this one",
        remedy rejoin(old, keep, cluster);
    OLD_COPY_ENDS_EARLY(has, had, old, keep, cluster) = OLD_COPY_STARTED, Today, Reminded, Some(Saves), UPKEEP,
        pt "este nó foi revertido: os dados dele vão até o índice {has}, e o nó já tinha o {had}",
        en "this node was rolled back: its data directory ends at entry {has}, and the node had entry {had}",
        remedy rejoin(old, keep, cluster);
    OLD_COPY_LACKS_VOTE(old, keep, cluster) = OLD_COPY_STARTED, Today, Reminded, Some(Saves), UPKEEP,
        pt "este nó foi revertido: nos dados dele falta um voto que ele já deu",
        en "this node was rolled back: its data directory lacks a vote that the node gave",
        remedy rejoin(old, keep, cluster);
    OLD_COPY_REFUSED(old, address, keep, cluster) = OLD_COPY_STARTED, Today, Reminded, Some(Spare), UPKEEP,
        pt "{old} foi revertido para um estado anterior dos dados, em {address}: os votos dele não contam",
        en "{old} was rolled back to an earlier state of its data directory, at {address}: its votes do not count",
        remedy rejoin(old, keep, cluster);
    TWIN_RUNS(address) = TWIN_RUNS, Today, Reminded, Some(Saves), UPKEEP,
        pt "outro servidor funciona como se fosse este nó, em {address}: este servidor não participa\n\
            desligue o servidor que não deveria estar ligado",
        en "another server runs as this node, at {address}: this one takes no part\n\
            switch off the server that should not run";
    TWIN_REFUSED(name, first, second) = TWIN_RUNS, Today, Reminded, None, UPKEEP,
        pt "dois servidores funcionam como {name}: o de {first} fica, e o de {second} é recusado\n\
            desligue o servidor que não deveria estar ligado",
        en "two servers run as {name}: the one at {first} stays, the one at {second} is refused\n\
            switch off the server that should not run";
    OUTVOTED() = OUTVOTED, Today, Reminded, Some(Saves), UPKEEP,
        pt "os outros nós seguiram sem dados confirmados que estão neste disco: guarde-o\n\
            pare este nó e copie o diretório de dados para outro disco; depois resgate os dados com plantaod extract",
        en "the others went on without acknowledged entries that are on this disk: keep it\n\
            stop this node and copy its data directory to another disk; then rescue its data with plantaod extract";
    DATA_DIFFER(one, other) = DATA_DIFFER, Stopped, Sent, None, DATA_DIFFER,
        id "{one}and{other}holddifferentdata",
        pt "{one} e {other} têm dados diferentes, e não há maioria que decida entre eles\n\
            ligue os nós desligados; se o aviso continuar, guarde os dois discos e escolha um lado: plantao explain 2324",
        en "{one} and {other} hold different data, and no majority decides between them\n\
            start the nodes that are off; if this lasts, keep both disks and choose a side: plantao explain 2324";

    // A node's clock, tasks, snapshot, images and certificate
    TIME_AHEAD(by, until) = TIME_AHEAD, Soon, Reminded, None, CLOCK,
        id "thenetwork'stimeis{by}aheadoftheclocks,until{until};writesgoon",
        pt "a hora do cluster está {by} adiantada em relação aos relógios, até {until}; as gravações continuam\n\
            descubra o que desacertou os relógios: timedatectl timesync-status",
        en "the cluster's time is {by} ahead of the clocks, until {until}; writes go on\n\
            look for what set the clocks wrong: timedatectl timesync-status";
    CLOCK_BEHIND(minutes) = CLOCK_BEHIND, Today, Sent, None, CLOCK,
        pt "o relógio deste servidor está atrasado em pelo menos {minutes} min\n\
            acerte a hora (timedatectl) e troque a bateria do relógio se isso se repetir a cada falta de energia",
        en "the clock of this server is behind by at least {minutes} min\n\
            set it (timedatectl), and replace its battery if that happens after each power cut";
    TASK_FAILED(task, count) = TASK_FAILED, Soon, Reminded, None, UPKEEP,
        pt "a tarefa interna {task} deste nó falhou; falhas desde que o nó ligou: {count}\n\
            procure no log do nó a linha de erro com o nome da tarefa e avise quem mantém o Plantão; se ela falhar \
            várias vezes, reinicie o nó",
        en "the background task {task} of this node failed; failures since its start: {count}\n\
            look at the error line in this node's log and report it; restart the node if it fails again and again";
    SNAPSHOT_DAMAGED() = SNAPSHOT_DAMAGED, Today, Sent, Some(Spare), UPKEEP,
        pt "este nó não consegue ler o próprio snapshot e está gerando outro a partir dos dados\n\
            procure erros de disco nesse servidor: journalctl -k; se continuar, confira o espaço livre",
        en "this node cannot read its snapshot, and makes a new one from its rows\n\
            look for disk errors on that server: journalctl -k; if this lasts, check its free space";
    BAD_CHUNKS(count) = BAD_CHUNKS, Today, Sent, None, IMAGES,
        pt "este nó encontrou cópias danificadas de imagens no último dia ({count} desde que ligou) e busca outras\n\
            procure erros de disco no journal do sistema; troque o disco se continuar",
        en "this node found bad copies of images within a day ({count} since it started); they are fetched again\n\
            look for disk errors in the system's journal; replace a disk that goes on like this";
    CHUNKS_WITHOUT_SOURCE(count) = CHUNKS_WITHOUT_SOURCE, Today, Sent, None, IMAGES,
        pt "nenhum nó que responde tem {count} blocos de imagens que deveriam estar aqui\n\
            ligue os nós que estão fora, com os discos deles: plantao status",
        en "no node could give {count} chunks of images that should be here\n\
            bring back the nodes that are away, with their disks: `plantao status` shows which";
    NO_CHUNK_DIRECTORY() = NO_CHUNK_DIRECTORY, Today, Sent, None, IMAGES,
        pt "o diretório de imagens deste nó não funciona; ele não guarda imagens\n\
            veja o motivo no log do nó e corrija-o",
        en "the chunk directory of this node cannot be used: it keeps no images\n\
            look at this node's log for the reason, and repair it";
    CHUNK_DIRECTORY_MISSING(path) = NO_CHUNK_DIRECTORY, Today, Sent, None, IMAGES,
        pt "o diretório de imagens deste nó, {path}, sumiu ou está vazio; o nó não guarda imagens\n\
            monte o disco dele; se ele se perdeu de vez, crie o diretório com um arquivo vazio chamado start-empty",
        en "the image directory of this node, {path}, is missing or empty: the node keeps no images\n\
            mount its disk; if that is lost for good, create the directory with an empty file named start-empty in it";
    CERTIFICATE_ENDS(days) = CERTIFICATE_ENDS, Today, Sent, None, CERTIFICATES,
        pt "o certificado deste nó vence em {days} dias\nrenove: plantao pki renew --nodes",
        en "this node's certificate expires in {days} days, and a third of its life or less is left\n\
            renew it on the computer that has the CA: plantao pki renew --nodes";
    CERTIFICATE_EXPIRED() = CERTIFICATE_ENDS, Today, Sent, Some(Saves), CERTIFICATES,
        pt "o certificado deste nó venceu, e os outros nós o recusam\nrenove: plantao pki renew --nodes",
        en "this node's certificate has expired: the others refuse it\n\
            renew it on the computer that has the CA: plantao pki renew --nodes";
    CERTIFICATE_UNUSED(why) = CERTIFICATE_UNUSED, Today, Reminded, None, CERTIFICATES,
        pt "os novos arquivos de certificado não servem: {why}\ncorrija os arquivos; os antigos continuam em uso",
        en "the new certificate files are not used: {why}\ncorrect the files; the old ones stay in use";
    CERTIFICATE_REVOKED() = CERTIFICATE_REVOKED, Today, Reminded, Some(Saves), CERTIFICATES,
        pt "o certificado deste nó foi revogado, e os outros nós o recusam\n\
            emita outro no computador da autoridade certificadora: plantao pki issue",
        en "this node's certificate is revoked: the others refuse it\n\
            issue a new one on the computer that has the CA and put it in place: plantao pki issue";
    REVOCATIONS_FAIL(why) = REVOCATIONS_FAIL, Today, Reminded, None, CERTIFICATES,
        pt "a lista de certificados revogados precisa de atenção: {why}\nassine e envie outra: plantao pki crl --push",
        en "the revocation list needs attention: {why}\n\
            sign and send a new one on the computer that has the CA: plantao pki crl --push";

    // Keys and erasures
    SEALED() = NO_ROOT_KEY, Today, Sent, Some(Saves), CANNOT_OPEN,
        pt "este nó está sem a chave raiz e não mostra dados de pacientes\n\
            use o nó de outra unidade ou conecte o pendrive das chaves e reinicie este",
        en "this node lacks the root key: it serves no patient data\n\
            connect its key drive or restore its key file, and restart it; if it has no stored root key, stop it and \
            run plantaod unseal";
    MISSED_ROTATION() = MISSED_ROTATION, Today, Sent, Some(Saves), CANNOT_OPEN,
        pt "esta unidade perdeu uma troca de chaves e não abre os dados dos pacientes\n\
            outra unidade entrega a chave nova sozinha; se nenhuma que a tenha funciona, digite a chave de \
            recuperação nova neste servidor: systemctl stop plantaod && plantaod unseal && systemctl start plantaod",
        en "this unit missed a key rotation, and serves no patient data until it has the new key\n\
            another unit sends the key automatically; if none that has it runs, type the new recovery key on this \
            server: systemctl stop plantaod && plantaod unseal && systemctl start plantaod";
    ROTATION_RUNS() = ROTATION_RUNS, Soon, NotSent, None, ROTATION,
        id "akeyrotationisunderway",
        pt "há uma troca de chaves em andamento\n\
            veja o que falta: plantao keys status; se ela não foi combinada: plantao keys cancel",
        en "a key rotation is under way\nplantao keys status shows its next step";
    PAPER_UNCHECKED() = RECOVERY_KEY_UNCHECKED, Soon, Sent, None, PAPER,
        id "nobodyhastypedthepaperpassphraseforayear",
        pt "a chave de recuperação não é conferida há mais de um ano\n\
            busque a chave de recuperação e digite-a: plantao keys check-paper",
        en "nobody has typed the recovery key for a year\nfetch the recovery key and run plantao keys check-paper";
    ERASURES_UNCHECKED() = ERASURES_UNCHECKED, Today, Sent, None, ERASURE_LIST,
        id "thenetworkwasrestored,andmayhavepatientsagainwhowereerased",
        pt "o cluster foi restaurado ou recuperado, e a lista de eliminações ainda não foi conferida\n\
            na página Privacidade, o encarregado de dados carrega a lista mais recente ou confirma que não há outra",
        en "the cluster was restored, and may have patients again who were erased\n\
            the data protection officer loads the newest erasure list on the page Privacidade, or confirms that none \
            is newer";
    OLD_AUTHENTICATORS() = OLD_AUTHENTICATORS, Soon, Reminded, None, INVITATIONS,
        id "somepeoplehaveanauthenticatorfrombeforethekeyrotation",
        pt "há aplicativos autenticadores anteriores à última troca de chaves\n\
            um gestor redefine o acesso dessas pessoas na página Pessoas; veja quem são: plantao keys status",
        en "some people have an authenticator from before the key rotation\n\
            a manager sends them new invitations on the page Pessoas";
    PURGE_OVERDUE() = PURGE_OVERDUE, Soon, Sent, None, UPKEEP,
        pt "os arquivos deste nó ainda podem ter chaves que foram destruídas\n\
            confira o espaço em disco e o backup dele, e procure \"the purge is repeated\" no log: journalctl -u plantaod",
        en "the files of this node may still hold keys that were destroyed\n\
            look for \"the purge is repeated\" in this node's log, and check its free space and its archive";

    // Provisional work
    UNDELIVERED_WORK(changes, files) = UNDELIVERED_WORK, Today, NotSent, None, ONE_UNIT_ONLY,
        pt "há trabalho provisório que existe só neste nó (alterações: {changes}, arquivos: {files})\n\
            restabeleça a conexão, se ela caiu, e não apague o disco: plantao outbox",
        en "provisional work exists only on this node (changes: {changes}, files: {files})\n\
            restore its link if that is down, and keep its disk: plantao outbox";
    PENDING_ITEMS(unit, count) = PENDING_ITEMS, Today, NotSent, None, PENDING,
        id "pendingitemsof{unit}waitforaperson:",
        pt "pendências de {unit} que aguardam uma pessoa: {count}\n\
            peça à unidade que abra a página Pendências; a lista aparece em: plantao pending",
        en "pending items of {unit} wait for a person: {count}\n\
            ask the unit to open the page Pendências; the list is in: plantao pending";
    MIRROR_FAILS() = MIRROR_FAILS, Soon, Sent, None, OUTBOX,
        pt "não é possível gravar o espelho da caixa de saída\nconfira o disco e as permissões de outbox.mirror",
        en "the mirror of the outbox cannot be written\ncheck the disk and the permissions of outbox.mirror";
    OUTBOX_CLOSED() = OUTBOX_CLOSED, Stopped, NotSent, Some(Saves), OUTBOX,
        pt "este nó não aceita mais trabalho provisório\n\
            plantao outbox mostra o motivo: restabeleça a conexão, ou conserte o disco",
        en "this node takes no more provisional work\nplantao outbox shows the reason: restore its link, or repair its disk";
    OUTBOX_UNREAD() = OUTBOX_UNREAD, Today, Sent, None, OUTBOX,
        pt "a caixa de saída deste nó ainda está carregando ou não pode ser lida\n\
            se continuar, confira o disco e o dono da pasta outbox no diretório de dados; não a apague",
        en "the outbox of this node is still loading, or cannot be read\n\
            if this lasts, check the disk and the owner of the folder outbox in the data directory; do not delete it";

    // Backups, drills and restores
    ARCHIVE_PAUSED() = ARCHIVE_PAUSED, Today, Reminded, None, DISK_SPACE,
        pt "o backup deste nó está pausado: o disco está quase cheio\n\
            libere espaço nesse nó; o backup continua sozinho, talvez com uma lacuna",
        en "the archive of this node is paused: its disk is nearly full\n\
            free space on this node; its archive continues by itself, perhaps with a gap";
    ARCHIVE_FAILS() = ARCHIVE_FAILS, Today, Sent, None, BACKUP_FAILED,
        pt "não foi possível gravar o backup deste nó\nprocure \"the archive stands still\" no log desse nó e verifique o disco",
        en "the archive of this node cannot be written\n\
            look for \"the archive stands still\" in this node's log, and check its disk";
    ARCHIVE_LOST() = ARCHIVE_LOST, Soon, Sent, None, BACKUP_FAILED,
        pt "arquivos do backup deste nó foram apagados, e ele começou um backup novo\n\
            descubra quem apagou a pasta archive; plantao backup status mostra os períodos que ainda podem ser restaurados",
        en "files of this node's archive were deleted, and it has begun a new archive\n\
            find out who deleted the folder archive; plantao backup status shows the periods that can still be restored";
    ARCHIVE_TOO_LARGE() = ARCHIVE_TOO_LARGE, Risk, NotSent, None, DISK_SPACE,
        pt "os 30 dias de backup deste nó ocupam mais que archive.size_max\n\
            confira o espaço livre nesse nó e aumente archive.size_max",
        en "30 days of this node's archive need more than archive.size_max\n\
            check the free space of this node, then raise archive.size_max";
    COPY_LATE(place, days) = COPY_LATE, Soon, Sent, Some(Restorable), PLUG_IN,
        id "thecopy{place}waslastattacheddaysago",
        pt "a cópia {place} não é atualizada há {days} dias\n\
            conecte o disco e execute plantao backup attach DIR; se ele saiu de uso, plantao backup forget ID",
        en "the copy {place} was last updated {days} days ago\n\
            plug it in and run plantao backup attach DIR; plantao backup status lists all copies";
    COPY_LATE_SINCE_RESTORE(place, days) = COPY_LATE, Soon, Sent, Some(Restorable), PLUG_IN,
        id "therestorednetworkknowsofnoupdateofthecopy{place}indays",
        pt "o cluster restaurado não conhece nenhuma atualização da cópia {place} em {days} dias\n\
            ela pode ter dados mais novos: confira com plantao backup verify DIR, e depois execute plantao backup \
            attach DIR",
        en "the restored cluster knows of no update of the copy {place} in {days} days\n\
            it may hold newer data: check it with plantao backup verify DIR, then run plantao backup attach DIR";
    DRILL_FAILED(number, scenario) = DRILL_FAILED, Today, Sent, None, DRILL,
        id "drill({scenario})didnotbringthedataback",
        pt "o simulado {number} ({scenario}) não recuperou os dados\n\
            veja o motivo com plantao drill list, corrija e repita o simulado",
        en "drill {number} ({scenario}) did not bring the data back\n\
            plantao drill list shows why; remove the cause and run the drill again";
    COPY_FAILED(place, code) = COPY_FAILED, Today, Sent, Some(Restorable), BACKUP_FAILED,
        id "thelastbackupto{place}failedwithPLT-{code}",
        pt "o último backup em {place} falhou com o erro PLT-{code}\n\
            execute plantao backup attach para essa cópia, veja o motivo e corrija-o",
        en "the last backup to {place} failed with PLT-{code}\n\
            run plantao backup attach for this copy to see why, and remove the cause";
    BUCKET_LATE(place, hours) = BUCKET_LATE, Soon, Sent, Some(Restorable), BUCKET,
        id "thebucket{place}waslastupdatedhoursago",
        pt "o bucket {place} não é atualizado há {hours} horas\n\
            confira o timer que executa plantao backup attach todo dia; se o bucket saiu de uso, plantao backup forget ID",
        en "the bucket {place} was last updated {hours} hours ago\n\
            check the timer that runs plantao backup attach for it each day";
    DISK_STAYS_PLUGGED(place, hours) = DISK_STAYS_PLUGGED, Today, Sent, None, UNPLUG,
        id "thebackupdisk{place}hasstayedpluggedinforhours",
        pt "o disco de backup {place} está conectado há {hours} horas\n\
            desconecte o disco depois de cada backup, porque um ransomware alcança um disco conectado",
        en "the backup disk {place} has stayed plugged in for {hours} hours\n\
            unplug it after each backup, because ransomware reaches a disk that is plugged in";
    IMAGES_AWAITED() = IMAGES_AWAITED, Today, Sent, None, RESTORE_IMAGES,
        id "therestorehaslefttheimagesandthecomputers'backupsonthebackupcopy",
        pt "a restauração deixou as imagens e os backups dos computadores na cópia de backup\n\
            guarde essa cópia e execute plantao backup restore-images com ela",
        en "the restore has left the images and the computers' backups on the backup copy\n\
            keep that copy, and run plantao backup restore-images with it";
    IMPORT_LATE(name) = IMPORT_LATE, Soon, NotSent, Some(Restorable), IMPORT,
        id "theregularimportfrom{name}islate,andthestoreddataisnotaffected",
        pt "a importação periódica de {name} está atrasada; os dados já guardados não são afetados\n\
            confira a exportação do outro sistema e o agendamento da importação: plantao import list",
        en "the regular import from {name} is late, and the stored data is not affected\n\
            check the other software's export and the timer of the import: plantao import list";
    IMPORT_INCOMPLETE(name, problems, tables) = IMPORT_INCOMPLETE, Soon, NotSent, Some(Restorable), IMPORT,
        id "thelastimportfrom{name}isincomplete(rowsorfilesleftout:{problems};tablesthatstopped:{tables})",
        pt "a última importação automática de {name} deixou linhas ou arquivos de fora, ou uma das suas tabelas parou de ser \
            exportada\n\
            repita essa importação com --dry-run para ver o que fica de fora e por quê; se a origem deixou de ser usada, encerre \
            com: plantao import --source NOME --every 0",
        en "the last import from {name} is incomplete (rows or files left out: {problems}; tables that stopped: {tables})\n\
            repeat that import with --dry-run to see what stays out and why";
    COMPUTER_LATE(name) = COMPUTER_LATE, Soon, Sent, Some(Restorable), COMPUTER,
        id "theprotectedbackupof{name}islate",
        pt "o backup protegido de {name} está atrasado\n\
            veja em plantao computer list se o backup não foi feito ou se espera uma conexão",
        en "the protected backup of {name} is late\n\
            plantao computer list shows whether the backup is missing or waits for a link";
    COMPUTER_DAMAGED(name) = COMPUTER_DAMAGED, Today, Sent, Some(Restorable), COMPUTER,
        id "filesofthebackupsof{name}werelost,sononeofthemisprotected",
        pt "arquivos dos backups de {name} se perderam, e nenhum deles está protegido\n\
            execute plantao computer repair com o nome do computador e siga os passos",
        en "files of the backups of {name} were lost, so none of them is protected\n\
            run plantao computer repair with the computer's name, and follow its steps";
    COMPUTER_EXPIRED(name) = COMPUTER_EXPIRED, Today, Sent, Some(Restorable), COMPUTER,
        id "{name}cannotmakebackupssincethekeyrotation",
        pt "{name} não consegue fazer backup desde a troca de chaves\n\
            execute plantao computer renew com o nome do computador e instale nele o novo script",
        en "{name} cannot make backups since the key rotation\n\
            run plantao computer renew with the computer's name, and install the new script on it";
    COMPUTER_FAILED(name) = COMPUTER_FAILED, Today, Sent, Some(Restorable), COMPUTER,
        id "thelastbackupof{name}failed",
        pt "o último backup de {name} falhou\nleia o log do script nesse computador",
        en "the last backup of {name} failed\nread the log of the script on that computer";
    COMPUTER_TWICE(name) = COMPUTER_TWICE, Today, Sent, None, COMPUTER,
        id "twocomputersbackupas{name}",
        pt "dois computadores fazem backup como {name}, e só contam os daquele em que o script foi instalado por último\n\
            desligue o backup do outro, ou adicione-o com outro nome: plantao computer add",
        en "two computers back up as {name}, and only the one on which the script was installed last counts\n\
            turn off the backup of the other, or add it under another name: plantao computer add";
    QUOTA_NEARLY_USED(name) = QUOTA_NEARLY_USED, Risk, Sent, None, COMPUTER,
        id "thebackupsof{name}haveusedninetenthsoftheirquota",
        pt "os backups de {name} já usam nove décimos da cota\n\
            aumente-a com plantao computer set --quota, ou apague backups antigos; o que é apagado ainda ocupa \
            a cota por 30 dias",
        en "the backups of {name} have used nine tenths of their quota\n\
            raise it with plantao computer set --quota, or prune; deleted files still use quota for 30 days";

    // E-mail and pages
    MONITOR_UNREACHED(address) = MONITOR_UNREACHED, Soon, Reminded, None, MONITOR,
        id "theoutsidemonitorat{address}doesnotaccepttheleader'scall",
        pt "o monitor externo em {address} não aceita o sinal periódico do líder\n\
            confira a URL dele e o firewall do líder, e repita: plantao notice set --monitor URL",
        en "the outside monitor at {address} does not accept the leader's heartbeat\n\
            check its URL and the leader's firewall, then repeat: plantao notice set --monitor URL";
    NOTICES_WAIT(count) = NOTICES_WAIT, Today, NotSent, None, MAIL,
        id "themailserverhasnotacceptednotices",
        pt "avisos que o servidor de e-mail não aceitou: {count}\nveja o motivo: plantao notice test",
        en "the mail server has not accepted {count} notices\nsee why: plantao notice test";
    PAGE_SILENT(address) = PAGE_SILENT, Today, NotSent, Some(Reached), PAGE,
        pt "o sistema web em {address} parou ou não consegue usar o nó\n\
            no servidor dele, veja o motivo: journalctl -u plantao-web; se foi desativado de propósito: plantao \
            notice retire-page --help",
        en "the web app at {address} has stopped, or cannot use its node\n\
            on its server, see why: journalctl -u plantao-web; if it is gone on purpose: plantao notice retire-page \
            --help";

    // The door
    DOOR_UNREACHED(address) = GATEWAY_UNREACHED, Today, Sent, Some(GoesOn), DOOR,
        pt "esta unidade não chega ao acesso de contingência em {address}\n\
            confira o registro de DNS do nome e os firewalls dessa unidade e do nó externo",
        en "this unit does not reach the gateway at {address}\n\
            check the DNS record of that name, and the firewalls of this unit and of the off-site node";
    DOOR_FOREIGN(name) = GATEWAY_FOREIGN, Today, Sent, Some(GoesOn), DOOR,
        pt "um servidor com um certificado que não é o do acesso de contingência responde em {name}\n\
            alguém pode conseguir ler senhas: execute plantao gateway close e confira o registro de DNS e o nó externo",
        en "a server with a certificate that is not the gateway's answers at {name}\n\
            somebody may be able to read passwords: run plantao gateway close, then check the DNS record and the \
            off-site node";
    DOOR_LACKS_CAA(name) = GATEWAY_LACKS_CAA, Today, Sent, None, DOOR,
        pt "os registros CAA de {name} permitem que outros obtenham um certificado\n\
            reponha o registro que plantao gateway show mostra",
        en "the CAA records of {name} let others get a certificate\nput back the record that plantao gateway show prints";
    DOOR_CERTIFICATE_ENDS(days) = GATEWAY_CERTIFICATE_ENDS, Today, Sent, Some(GoesOn), CERTIFICATES,
        id "thedoor'scertificatehasdaysleft",
        pt "faltam {days} dias para o fim do certificado do acesso de contingência\n\
            repita plantao gateway open para renová-lo ou ver por que não foi renovado",
        en "the gateway's certificate has {days} days left\nrepeat plantao gateway open to renew it or to see \
         why the renewal fails";
    DOOR_CERTIFICATE_EXPIRED() = GATEWAY_CERTIFICATE_ENDS, Today, Sent, Some(GoesOn), CERTIFICATES,
        id "thedoor'scertificatehasdaysleft",
        pt "o certificado do acesso de contingência venceu, e os navegadores o recusam\n\
            repita plantao gateway open para renová-lo ou ver por que não foi renovado",
        en "the gateway's certificate has expired, and browsers refuse it\n\
            repeat plantao gateway open to renew it or to see why the renewal fails";
    DOOR_KEY_EXPOSED() = GATEWAY_KEY_EXPOSED, Today, Sent, None, DOOR,
        id "acomputerfrombeforethekeyrotationhasthedoor'skey",
        pt "um servidor de antes da troca de chaves tem a chave do acesso de contingência\n\
            repita plantao gateway open, que troca a chave e a conta ACME",
        en "a server from before the key rotation has the gateway's key\n\
            repeat plantao gateway open, which replaces the key and the ACME account";
    BROWSERS_SUSPENDED(count) = BROWSERS_SUSPENDED, Today, Sent, Some(GoesOn), BROWSERS,
        id "browsersofaremovedorblockednodethatcannotusethedoor:",
        pt "navegadores de um nó retirado, ou com o desbloqueio automático suspenso, não podem usar o acesso de \
            contingência: {count}\n\
            um gestor confirma ou encerra cada um na página Proteção",
        en "browsers of a removed or blocked node that cannot use the gateway: {count}\n\
            a manager confirms or ends each of them on the page Proteção";
    DOOR_PORT_TAKEN(port, why) = GATEWAY_PORT_TAKEN, Today, Sent, Some(GoesOn), DOOR,
        pt "o acesso de contingência não consegue usar a porta TCP {port}: {why}\n\
            pare o programa que a usa; abaixo de 1024, o nó precisa de CAP_NET_BIND_SERVICE",
        en "this node cannot listen on the gateway's port {port}: {why}\n\
            stop the program that uses the port; a port below 1024 needs CAP_NET_BIND_SERVICE";

    // Locks
    NO_KEEPER() = NO_UNLOCK_SERVER, Risk, NotSent, None, LOCK,
        pt "nenhum outro nó pode desbloquear este servidor trancado\n\
            inclua ou traga de volta um nó em outro local ao qual este consiga se conectar; até lá, uma falta de \
            energia exige o código de desbloqueio",
        en "no other node can unlock this locked server\n\
            add or bring back a node at another site that this one can connect to; until then a power cut needs the \
            unlock code";
    OPENING_REFUSED(name) = OPENING_REFUSED, Today, Sent, Some(Saves), LOCK_REFUSED,
        id "thenetworkrefusestoopenthelockedcomputerof{name}",
        pt "o cluster se recusa a desbloquear o servidor trancado de {name}\n\
            se ele está na unidade: plantao lock allow {name}; se foi furtado: plantao member remove {name} --now --reason \
            furto",
        en "the cluster refuses to unlock the locked server of {name}\n\
            if it is in its unit: plantao lock allow {name}; if it was stolen: plantao member remove {name} --now --reason \
            theft";
    OPERATORS_LOCKED_IN() = OPERATORS_LOCKED_IN, Risk, NotSent, None, LOCK,
        id "everyoperator'saccessisonalockedcomputer",
        pt "todo acesso de operador está em um servidor com tranca, e não funciona enquanto ele está trancado\n\
            crie um acesso em outro computador: plantao context setup --help",
        en "every operator's access is on a server with a lock, and is unusable while that server is \
         locked\nget access on another computer: plantao context setup --help";
    CARD_UNCHECKED() = UNLOCK_CODE_UNCHECKED, Soon, Sent, None, CARD,
        pt "o código de desbloqueio deste servidor não é conferido há seis meses\n\
            digite-o no sistema web da unidade, em /cartao; se ele se perdeu: plantaod lock --new-card",
        en "this server's unlock code has not been checked for six months\n\
            type it in the unit's web app, at /cartao; if it is lost: plantaod lock --new-card";
    LOCK_FAULT(fault) = LOCK_FAULT, Today, Sent, None, LOCK,
        pt "{fault}\nnesse servidor, rode plantaod lock: ele corrige a falha ou diz como",
        en "{fault}\nrun plantaod lock on that server: it repairs the fault, or says how to";
}
