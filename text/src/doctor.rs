//! What `doctor` says: the subject of each check in both languages, the Portuguese of the nodes' findings (their English
//! comes with them), and both languages of what only the tool can see. A test holds the list to that of the nodes.

use super::Lang;

/// Subject of each check: id, Portuguese, English.
static SUBJECTS: &[(&str, &str, &str)] = &[
    ("D01", "relógios", "clocks"),
    ("D02", "espaço em disco", "disk space"),
    ("D03", "espaço para imagens", "space for images"),
    ("D04", "gravação no disco", "writable disk"),
    ("D05", "tipo de disco", "kind of disk"),
    ("D06", "velocidade do disco", "speed of the disk"),
    ("D07", "certificado", "certificate"),
    ("D08", "certificados raiz", "roots of trust"),
    ("D09", "troca de certificado", "reload of certificates"),
    ("D10", "endereço informado aos outros", "advertised address"),
    ("D11", "contato dos outros nós", "reached by others"),
    ("D12", "quórum", "quorum"),
    ("D13", "conexões", "links"),
    ("D14", "chave raiz", "root key"),
    ("D15", "arquivos de chaves", "sources of keys"),
    ("D16", "mídia", "medium"),
    ("D17", "diretório de imagens", "directory of images"),
    ("D18", "cópias de imagens", "copies of images"),
    ("D19", "diário de leituras", "journal of reads"),
    ("D20", "snapshots", "snapshots"),
    ("D21", "memória", "memory"),
    ("D22", "arquivos abertos", "open files"),
    ("D23", "chaves na memória", "secrets in memory"),
    ("D24", "identidade do nó", "identity of the node"),
    ("D25", "criptografia do disco", "disk encryption"),
    ("D26", "sistema web", "web app"),
    ("D27", "trabalho sem internet", "work without internet"),
    ("D28", "servidor de nomes", "name server"),
    ("D31", "seu certificado", "own credentials"),
    ("D32", "seu relógio", "own clock"),
    ("D33", "endereços", "endpoints"),
    ("D34", "um só cluster", "one cluster"),
    ("D35", "versões", "versions"),
    ("D36", "número de votantes", "number of voters"),
    ("D37", "locais e mídias", "places and media"),
    ("D38", "equipe sem o servidor", "staff without their server"),
    ("D39", "chaves fora da tranca", "keys outside the lock"),
];

/// What a check is about.
pub fn subject(lang: Lang, id: &str) -> &'static str {
    let found = SUBJECTS.iter().find(|(of, ..)| *of == id);
    found.map_or("", |(_, pt_br, en)| if lang == Lang::PtBr { pt_br } else { en })
}

/// Check, case, what was seen, what to do: the nodes' findings in Portuguese.
static OF_NODES: &[(&str, &str, &str, &str)] = &[
    ("D01", "ok", "os relógios dos {0} nós diferem no máximo {1} ms", ""),
    (
        "D01",
        "off",
        "o relógio de {0} difere {1} ms; limite: {2} ms",
        "acerte a hora dos dois servidores: timedatectl timesync-status",
    ),
    (
        "D01",
        "reset",
        "o relógio deste servidor está atrasado pelo menos {0} min",
        "acerte a hora (timedatectl) e troque a bateria do relógio se isso se repetir a cada falta de energia",
    ),
    (
        "D01",
        "ahead",
        "a hora do cluster está {0} adiantada em relação aos relógios, até {1}; as gravações continuam",
        "descubra o que desacertou os relógios: timedatectl timesync-status",
    ),
    (
        "D01",
        "drifts",
        "o relógio de {0} difere {1} ms",
        "acerte a hora dos dois servidores: timedatectl timesync-status",
    ),
    (
        "D01",
        "unknown",
        "este nó não recebeu a hora de nenhum outro no último minuto",
        "veja as conexões: plantao status",
    ),
    ("D02", "ok", "{0} % do disco de dados livres ({1})", ""),
    ("D02", "low", "só {0} % do disco de dados livres ({1})", "libere espaço ou passe os dados para um disco maior"),
    (
        "D02",
        "out",
        "só {0} % do disco de dados livres ({1}): quando encher, nada mais é gravado",
        "libere espaço agora ou passe os dados para um disco maior",
    ),
    ("D02", "unknown", "não foi possível ver o disco de dados: {0}", "confira se o disco está montado e as permissões"),
    ("D03", "ok", "{0} livres no disco de imagens; reserva: {1}", ""),
    (
        "D03",
        "out",
        "{0} livres no disco de imagens, abaixo da reserva de {1}: o nó não aceita mais imagens",
        "libere espaço ou passe chunks.directory para um disco maior",
    ),
    (
        "D03",
        "low",
        "{0} livres no disco de imagens, perto da reserva de {1}",
        "libere espaço ou passe chunks.directory para um disco maior",
    ),
    (
        "D03",
        "unknown",
        "não foi possível ver o disco de imagens: {0}",
        "confira chunks.directory, se o disco está montado e as permissões",
    ),
    ("D04", "ok", "o diretório de dados aceita gravação", ""),
    (
        "D04",
        "read-only",
        "o disco ({0}) só permite leitura",
        "procure erros de disco com journalctl -k; corrija-os e monte o disco para gravação",
    ),
    ("D05", "ok", "o diretório de dados está em um disco deste servidor", ""),
    (
        "D05",
        "memory",
        "o diretório de dados está em {0}: some quando o servidor desliga",
        "passe node.data_dir para um disco; o nó que perdeu os dados volta como um nó novo",
    ),
    (
        "D05",
        "network",
        "o diretório de dados está em um disco de rede ({0}), que pode perder gravações já confirmadas",
        "passe node.data_dir para um disco deste servidor",
    ),
    ("D05", "unknown", "não foi possível ver o disco de dados: {0}", "confira se o disco está montado e as permissões"),
    ("D06", "ok", "uma gravação segura leva {0} ms", ""),
    (
        "D06",
        "slow",
        "uma gravação segura leva {0} ms: os agendamentos podem ter de esperar por ela",
        "veja o que mais usa o disco; o ideal é um SSD com proteção contra queda de energia",
    ),
    ("D06", "failed", "o disco não consegue gravar com segurança: {0}", "procure erros de disco: journalctl -k"),
    ("D07", "ok", "o certificado vale por mais {0} dias", ""),
    (
        "D07",
        "due",
        "o certificado vence em {0} dias",
        "no computador da autoridade certificadora: plantao pki renew --nodes",
    ),
    (
        "D07",
        "ends",
        "o certificado vence em {0} dias",
        "hoje, no computador da autoridade certificadora: plantao pki renew --nodes",
    ),
    (
        "D07",
        "over",
        "o certificado venceu, e os outros nós recusam este",
        "agora, no computador da autoridade certificadora: plantao pki renew --nodes",
    ),
    ("D08", "ok", "{0} certificados raiz; o último vale por mais {1} dias", ""),
    (
        "D08",
        "end",
        "o último certificado raiz vence em {0} dias",
        "troque a raiz da autoridade certificadora: plantao pki rotate-ca",
    ),
    (
        "D08",
        "over",
        "todos os certificados raiz venceram",
        "crie uma autoridade certificadora nova e leve a raiz dela a cada nó",
    ),
    ("D08", "unknown", "não foi possível ler os certificados raiz: {0}", "confira tls.roots"),
    ("D09", "ok", "os arquivos de certificado são os que estão em uso", ""),
    (
        "D09",
        "failed",
        "os novos arquivos de certificado não servem: {0}",
        "corrija os arquivos: o nó passa a usá-los sozinho; os antigos continuam em uso",
    ),
    ("D10", "ok", "recebe conexões dos outros nós em {0} e informa {1}", ""),
    (
        "D10",
        "loopback",
        "só recebe conexões em {0}, mas informa aos outros {1}",
        "ponha em listen.peer um endereço que os outros nós alcancem",
    ),
    (
        "D10",
        "port",
        "recebe conexões na porta {0}, mas informa aos outros a porta {1}",
        "isso só está certo com redirecionamento de porta; se não houver, corrija node.peer_address",
    ),
    ("D11", "ok", "{0} nós conseguem falar com este", ""),
    (
        "D11",
        "not",
        "{0} não consegue falar com este nó, que consegue falar com ele",
        "confira node.peer_address aqui e o firewall deste nó",
    ),
    ("D11", "unknown", "nenhum outro nó disse com quem consegue falar", "veja as conexões: plantao status"),
    ("D12", "ok", "líder: {0}; {1} de {2} votantes respondem", ""),
    (
        "D12",
        "hub",
        "as unidades só se alcançam por meio de {0}: se ele parar, elas não gravam",
        "dê às unidades um segundo caminho: encaminhe a porta 7402 para uma unidade, use IPv6 ou inclua um segundo \
         servidor público",
    ),
    (
        "D12",
        "hub-of-some",
        "se {0} parar, nada é gravado em: {1}",
        "crie um segundo caminho: encaminhe a porta 7402 para uma unidade votante, use IPv6 em todas ou inclua um \
         segundo servidor público",
    ),
    (
        "D12",
        "edge",
        "{1} de {2} votantes respondem: se mais um parar, nada é gravado",
        "ligue os votantes que faltam; plantao status mostra quais são",
    ),
    (
        "D12",
        "lost",
        "o cluster está sem líder; {1} de {2} votantes respondem",
        "ligue os votantes parados e refaça as conexões; nunca apague os dados de um deles",
    ),
    ("D13", "ok", "todas as conexões entre os nós funcionam", ""),
    ("D13", "cut", "a conexão {0} → {1} caiu há {2} s", "veja a internet, a VPN e o firewall entre os dois"),
    ("D14", "ok", "a chave raiz está em uso", ""),
    ("D14", "keyless", "este nó não deve ter a chave raiz, e não tem", ""),
    (
        "D14",
        "closed",
        "este nó está sem a chave raiz: vota, mas não mostra dados de pacientes",
        "conecte o pendrive das chaves e reinicie o nó",
    ),
    (
        "D14",
        "missed-rotation",
        "o nó perdeu uma troca de chaves e não mostra dados de pacientes",
        "se nenhuma outra unidade tem a chave nova, digite a chave de recuperação nova: systemctl stop plantaod && \
         plantaod unseal && systemctl start plantaod",
    ),
    ("D15", "ok", "os {0} arquivos de chaves estão no lugar certo", ""),
    ("D15", "locked", "o servidor tem tranca: as chaves ficam só na memória", ""),
    (
        "D15",
        "closed",
        "a chave slots.{0} sumiu da memória: o nó só reinicia depois de o servidor ser desbloqueado de novo",
        "nesse servidor: systemctl restart plantao-unlock && plantaod lock card",
    ),
    (
        "D15",
        "missing",
        "o arquivo da chave slots.{0} não está lá: o nó não vai conseguir reiniciar",
        "conecte a mídia em que ele está e deixe-a conectada",
    ),
    (
        "D15",
        "exposed",
        "outros usuários podem ler o arquivo da chave slots.{0} (permissão {1})",
        "use chmod 600, com o usuário do serviço como dono",
    ),
    (
        "D15",
        "with-data",
        "o arquivo da chave slots.{0} está no mesmo disco dos dados: quem roubar o disco leva os dois",
        "em uma unidade, tranque o servidor: plantaod lock; ou guarde a chave em outra mídia ou em uma credencial do systemd",
    ),
    ("D16", "ok", "nenhum outro nó guarda imagens neste disco", ""),
    (
        "D16",
        "shared",
        "{0} guarda imagens no mesmo disco: se o disco falhar, as duas cópias se perdem",
        "passe as imagens de um deles para outro disco: plantao compliance 321",
    ),
    (
        "D16",
        "simulated",
        "as mídias são simuladas: isto só serve para testes",
        "tire chunks.simulated_media da configuração",
    ),
    (
        "D16",
        "other",
        "a configuração diz {0}, e o cluster conhece {1}",
        "reinicie o nó para que o cluster saiba da mudança",
    ),
    (
        "D16",
        "unknown",
        "o cluster ainda não conhece o diretório de imagens deste nó",
        "espere um pouco; se continuar, veja o log do nó",
    ),
    ("D17", "ok", "o diretório de imagens está em uso, com {0} blocos", ""),
    (
        "D17",
        "none",
        "o diretório de imagens não funciona: este nó não guarda cópias",
        "veja o motivo no log deste nó, corrija e reinicie o nó",
    ),
    ("D18", "ok", "a conferência mais antiga de uma cópia tem {0} dias", ""),
    ("D18", "late", "a conferência mais antiga de uma cópia tem {0} dias; máximo: {1}", "aumente chunks.scrub_rate"),
    (
        "D18",
        "bad",
        "cópias danificadas desde que o nó ligou: {0}, algumas no último dia",
        "procure erros de disco com journalctl -k; troque o disco se continuar",
    ),
    (
        "D18",
        "no-source",
        "{0} blocos que deveriam estar aqui não estão em nenhum nó que responde",
        "ligue os nós que estão fora, com os discos deles",
    ),
    ("D19", "ok", "leituras de prontuário ainda não gravadas na trilha de auditoria: {0}", ""),
    (
        "D19",
        "waits",
        "leituras de prontuário ainda não gravadas na trilha de auditoria: {0}",
        "elas esperam por um líder: plantao status",
    ),
    ("D19", "broken", "o nó não consegue gravar o diário de leituras", "procure erros de disco: journalctl -k"),
    ("D20", "ok", "{0} alterações desde o último snapshot, {1} guardadas", ""),
    (
        "D20",
        "late",
        "{0} alterações desde o último snapshot; deveria haver um a cada {1}",
        "veja no log deste nó por que ele não faz snapshots",
    ),
    ("D21", "ok", "{0} % da memória livres", ""),
    ("D21", "low", "só {0} % da memória livres", "veja o que mais usa memória neste servidor"),
    (
        "D21",
        "small",
        "o nó só pode usar {0} MiB de memória, e o Linux pode encerrá-lo",
        "dê pelo menos 512 MiB ao servidor, ao contêiner ou ao serviço",
    ),
    ("D21", "unknown", "o sistema não informa a memória", ""),
    ("D22", "ok", "até {0} arquivos abertos", ""),
    ("D22", "few", "o nó só pode abrir {0} arquivos", "ponha LimitNOFILE=65536 na unidade do systemd"),
    ("D23", "ok", "sem core dumps e sem swap não criptografado", ""),
    (
        "D23",
        "swap",
        "há swap sem criptografia ({0}): chaves podem ir parar no disco",
        "desligue com swapoff ou criptografe o swap",
    ),
    ("D23", "unknown", "o sistema não informa se há swap", "veja nesse servidor: swapon --show"),
    (
        "D23",
        "dumps",
        "este processo pode deixar core dumps, com chaves dentro",
        "inicie o plantaod pela unidade do systemd",
    ),
    ("D24", "ok", "os outros nós reconhecem o diretório de dados deste nó", ""),
    (
        "D24",
        "old-copy",
        "este nó foi revertido para um estado anterior dos dados e não participa do cluster",
        "traga o nó de volta como membro novo; plantao status mostra o comando",
    ),
    (
        "D24",
        "twice",
        "outro servidor funciona como se fosse este nó, em {0}",
        "desligue o servidor que não deveria estar ligado",
    ),
    (
        "D24",
        "keep",
        "os outros nós seguiram sem dados confirmados que estão neste disco",
        "pare este nó e copie o diretório de dados para outro disco antes de qualquer coisa",
    ),
    ("D25", "ok", "os dados estão em um disco criptografado ({0})", ""),
    (
        "D25",
        "plain",
        "{0} está em {1}, que não é criptografado: quem roubar o disco vê quando e por quem cada id de paciente foi atendido",
        "passe os dados para um volume criptografado (LUKS); ignore se o próprio disco já criptografa",
    ),
    (
        "D25",
        "locked",
        "{0} está em {1}, que não é criptografado: a tranca protege nomes e prontuários, mas não ids e horários",
        "só o LUKS protege também ids e horários, e pede uma senha a cada falta de energia; ignore se a tranca basta",
    ),
    ("D25", "unknown", "daqui não dá para ver se {0} está em um disco criptografado ({1})", ""),
    ("D26", "ok", "sistemas web que usam este nó: {0}", ""),
    (
        "D26",
        "silent",
        "o sistema web em {0} parou ou não consegue usar o nó",
        "no servidor dele, veja o motivo: journalctl -u plantao-web; se foi desativado de propósito: plantao notice \
         retire-page --help",
    ),
    ("D27", "ok", "se ficar isolado, este nó aceita o trabalho de {0}", ""),
    ("D27", "none", "este nó não aceita trabalho provisório; plantao outbox mostra o motivo", ""),
    (
        "D27",
        "no-unit",
        "este nó não é de nenhuma unidade e, isolado, só permitiria consultas; unidades sem nó: {0}",
        "informe o nome curto da unidade em outbox.unit e reinicie o nó; se ele não fica em uma unidade, defina outbox.accept_for como 0s",
    ),
    (
        "D27",
        "unreadable",
        "a caixa de saída deste nó ainda está carregando ou não pode ser lida",
        "se continuar, confira o disco e o dono da pasta outbox no diretório de dados; não a apague",
    ),
    (
        "D27",
        "stopped",
        "este nó não aceita mais trabalho provisório",
        "plantao outbox mostra o motivo: restabeleça a conexão, ou conserte o disco",
    ),
    (
        "D27",
        "mirror",
        "não é possível gravar o espelho da caixa de saída",
        "confira o disco e as permissões de outbox.mirror",
    ),
    ("D28", "ok", "nomes de outros nós resolvidos sem demora: {0}", ""),
    (
        "D28",
        "slow",
        "o servidor de nomes leva mais de um segundo para resolver {0}",
        "é provável que um dos servidores de nomes deste servidor esteja fora do ar: resolvectl status, ou /etc/resolv.conf",
    ),
    (
        "D28",
        "fail",
        "o servidor de nomes não dá endereço para {0}; o nó usa o último que funcionou",
        "confira os servidores de nomes deste servidor (resolvectl status) e o registro DNS desse nome",
    ),
];

/// A node's finding in Portuguese, with its values: what was seen, what to do. `None`: one of a newer node.
pub fn of_node(id: &str, case: &str, values: &[String]) -> Option<(String, &'static str)> {
    let (.., seen, help) = OF_NODES.iter().find(|(of, name, ..)| *of == id && *name == case)?;
    Some((filled(seen, values), help))
}

/// What only the tool can see: a check, a case, and both languages of what was seen and what to do.
pub struct OwnCase {
    /// Of the check, as `D31`.
    pub id: &'static str,
    /// Of the case, as `ends`.
    pub name: &'static str,
    seen: (&'static str, &'static str),
    help: (&'static str, &'static str),
}

impl OwnCase {
    /// What was seen, and what to do.
    pub fn told(&self, lang: Lang, values: &[String]) -> (String, &'static str) {
        match lang {
            Lang::PtBr => (filled(self.seen.0, values), self.help.0),
            Lang::En => (filled(self.seen.1, values), self.help.1),
        }
    }
}

const fn own(
    id: &'static str,
    name: &'static str,
    seen: (&'static str, &'static str),
    help: (&'static str, &'static str),
) -> OwnCase {
    OwnCase { id, name, seen, help }
}

const RENEW: (&str, &str) = (
    "no computador da autoridade certificadora: plantao pki renew",
    "plantao pki renew on the computer that has the CA",
);

/// All of them.
static OF_TOOL: &[OwnCase] = &[
    own("D31", "ok", ("{0}: vale por mais {1} dias", "{0}: valid for {1} more days"), ("", "")),
    own("D31", "ends", ("{0}: vence em {1} dias", "{0}: expires in {1} days"), RENEW),
    own(
        "D31",
        "exposed",
        ("{0}: outros usuários podem ler a chave (permissão {1})", "{0}: the key can be read by others (mode {1})"),
        ("use chmod 600 no arquivo da chave", "chmod 600 on the file"),
    ),
    own(
        "D32",
        "ok",
        ("o relógio do nó difere {0} ms do deste computador", "the node's clock differs from this computer by {0} ms"),
        ("", ""),
    ),
    own(
        "D32",
        "off",
        ("o relógio do nó difere {0} ms do deste computador", "the node's clock differs from this computer by {0} ms"),
        ("confira a hora dos dois computadores: timedatectl", "check the time on both computers: timedatectl"),
    ),
    own("D33", "ok", ("{0} de {1} endereços respondem", "{0} of {1} endpoints answer"), ("", "")),
    own(
        "D33",
        "admin-silent",
        ("o endereço de administração não responde: {0}", "the admin port does not answer: {0}"),
        (
            "veja se o servidor está ligado e na internet; nele: systemctl status plantaod",
            "check that server and its internet link: systemctl status plantaod",
        ),
    ),
    own(
        "D33",
        "public-silent",
        ("o endereço dos programas não responde: {0}", "the port for programs does not answer: {0}"),
        ("confira listen.public e o firewall daquele nó", "look at listen.public and the firewall of that node"),
    ),
    own("D34", "ok", ("todos os endereços são do cluster {0}", "all endpoints belong to cluster {0}"), ("", "")),
    own(
        "D34",
        "other",
        (
            "um nó do cluster {0} responde entre os do cluster {1}",
            "a node of cluster {0} answers among those of cluster {1}",
        ),
        ("corrija os endereços do contexto", "correct the endpoints of the context"),
    ),
    own(
        "D34",
        "twice",
        ("dois endereços levam ao mesmo nó", "two endpoints lead to the same node"),
        ("corrija os endereços do contexto", "correct the endpoints of the context"),
    ),
    own("D35", "ok", ("todos os nós têm a versão {0}", "all at version {0}"), ("", "")),
    own(
        "D35",
        "open",
        (
            "todos os nós têm a versão {0}; a atualização ainda não foi concluída, e dá para voltar à anterior",
            "all at version {0}; the upgrade is not finalized, so you can still go back to the previous version",
        ),
        ("", ""),
    ),
    own(
        "D35",
        "skew",
        ("versões diferentes: {0}", "different versions: {0}"),
        (
            "termine a atualização, um nó por vez: plantao upgrade status",
            "finish the upgrade, one node at a time: plantao upgrade status",
        ),
    ),
    own("D36", "ok", ("{0} votantes: o cluster suporta a perda de {1}", "{0} voters: {1} may be lost"), ("", "")),
    own(
        "D36",
        "silent",
        (
            "nem todos os {0} votantes estão em ordem: o cluster suporta a perda de mais {1}",
            "not all {0} voters are healthy: {1} more may be lost",
        ),
        ("veja quais: plantao status", "see which: plantao status"),
    ),
    own(
        "D36",
        "paused",
        ("{0} votantes, mas a troca automática de líder está pausada", "{0} voters, but automatic failover is paused"),
        ("reative-a: plantao resume", "turn it on: plantao resume"),
    ),
    own(
        "D36",
        "few",
        ("votantes: {0}. Se um parar, nada é gravado", "voters: {0}. The loss of one stops all writes"),
        ("tenha três ou cinco votantes, em locais diferentes", "have three or five voters, at different sites"),
    ),
    own(
        "D36",
        "even",
        ("{0} votantes toleram o mesmo número de perdas que {1}", "{0} voters: tolerates no more losses than {1}"),
        ("tenha um número ímpar de votantes", "have an odd number of voters"),
    ),
    own(
        "D36",
        "unknown",
        ("nenhum nó informou quem vota", "no node reported who the voters are"),
        ("veja a situação do cluster: plantao status", "look at the cluster: plantao status"),
    ),
    own("D37", "ok", ("votantes em {0} locais, {1} mídias", "voters at {0} sites, on {1} media"), ("", "")),
    own(
        "D37",
        "one-site",
        ("a maioria dos votantes está no local {0}", "a majority of the voters is at site {0}"),
        ("ponha um votante em outro local", "put a voter at another site"),
    ),
    own(
        "D37",
        "one-medium",
        ("todos os votantes gravam em {0}", "all voters write to {0}"),
        (
            "ponha uma cópia em outra mídia: plantao compliance 321",
            "put a copy on another medium: plantao compliance 321",
        ),
    ),
    // Its other cases are in `door`.
    own(
        "D38",
        "ok",
        ("a equipe continua por meio de outra unidade", "its staff would go on through another unit"),
        ("", ""),
    ),
    own(
        "D39",
        "ok",
        ("as chaves dos seus contextos ficam só na memória", "the keys of your contexts are in memory only"),
        ("", ""),
    ),
    own(
        "D39",
        "readable",
        (
            "apesar da tranca, quem furtar este servidor pode usar {0}",
            "despite the lock, a thief of this server \
         can use {0}",
        ),
        (
            "rode plantaod lock add ARQUIVO e depois troque a chave: plantao pki renew --help",
            "run plantaod lock add FILE, and then replace the key: plantao pki renew --help",
        ),
    ),
];

/// One of the tool's own cases. `None` is a slip of the code; a test looks for each.
pub fn of_tool(id: &str, case: &str) -> Option<&'static OwnCase> {
    OF_TOOL.iter().find(|own| own.id == id && own.name == case)
}

/// Some values are reasons.
fn filled(text: &str, values: &[String]) -> String {
    let mut text = text.to_owned();
    for (at, value) in values.iter().enumerate() {
        text = text.replace(&format!("{{{at}}}"), value);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_case_has_a_subject_and_is_there_once() {
        let ours = OF_TOOL.iter().map(|own| (own.id, own.name));
        let all: Vec<_> = OF_NODES.iter().map(|(id, case, ..)| (*id, *case)).chain(ours).collect();
        for (id, case) in &all {
            assert!(!subject(Lang::PtBr, id).is_empty() && !subject(Lang::En, id).is_empty(), "{id}");
            assert_eq!(all.iter().filter(|one| **one == (*id, *case)).count(), 1, "{id} {case}");
        }
        assert!(SUBJECTS.iter().all(|(id, ..)| all.iter().any(|(of, _)| of == id)));
    }
}
