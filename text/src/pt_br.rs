//! Portuguese of Brazil. Which word stands for what says `terms.md`.

use super::reasons::portuguese;
use super::{Finding, Lang, Named, ProvedKind, Say, Word, faults};

/// Titles and states.
pub(crate) const fn word(word: Word) -> &'static str {
    match word {
        Word::Archive(word) => word.say(Lang::PtBr),
        Word::Import(word) => word.say(Lang::PtBr),
        Word::Desk(word) => word.say(Lang::PtBr),
        Word::Erasure(word) => word.say(Lang::PtBr),
        Word::Protect(word) => word.say(Lang::PtBr),
        Word::Lock(word) => word.say(Lang::PtBr),
        Word::Outbox(word) => word.say(Lang::PtBr),
        Word::See(word) => super::see::word(Lang::PtBr, word),
        Word::Lead(word) => word.text(Lang::PtBr),
        Word::AccessRole => "perfil",
        Word::Action => "ação",
        Word::Actor => "autor",
        Word::Address => "endereço",
        Word::AdminCertificate => "certificado de administração",
        Word::AdminEndpoints => "endereços de administração",
        Word::AdminKey => "chave de administração",
        Word::AlreadySo => "já estava assim; nada mudou",
        Word::KeptOther => "NÃO gravado: este id já existe com outros dados, que foram mantidos",
        Word::Applied => "aplicado",
        Word::Appointment => "agendamento",
        Word::Arrived => "chegou",
        Word::At => "quando",
        Word::Attention => "ATENÇÃO",
        Word::Author => "autor",
        Word::Authored => "data",
        Word::AwaitsSite => "aguarda 2º local",
        Word::BirthDate => "nascimento",
        Word::Death => "óbito",
        Word::Booked => "agendado",
        Word::Call => "quando ligar",
        Word::Cancelled => "cancelado",
        Word::Certificate => "certificado",
        Word::CertificateLeft => "certificado",
        Word::Chain => "cadeia",
        Word::Chunks => "blocos",
        Word::ClinicalImages => "imagens clínicas",
        Word::Closed => "atendido",
        Word::Cluster => "cluster",
        Word::Code => "código",
        Word::Committed => "confirmado",
        Word::Confirmed => "confirmado",
        Word::Consent => "consentimento",
        Word::Contact => "contato",
        Word::Content => "conteúdo",
        Word::Context => "contexto",
        Word::Copies => "cópias",
        Word::Count => "quantidade",
        Word::Country => "país",
        Word::Cpf => "CPF",
        Word::SocialName => "nome social",
        Word::Damaged => "danificados",
        Word::Different => "diferentes",
        Word::Document => "documento",
        Word::Email => "e-mail",
        Word::Encaixe => "encaixe",
        Word::Service => "serviço",
        Word::End => "término",
        Word::Endpoints => "endereços",
        Word::Engine => "motor",
        Word::Errors => "erros",
        Word::Exit => "código de saída",
        Word::Failed => "falhas",
        Word::File => "arquivo",
        Word::Fingerprint => "impressão digital",
        Word::Fix => "o que fazer",
        Word::Head => "fim da cadeia",
        Word::Id => "id",
        Word::Identity => "identidade",
        Word::Image => "imagem",
        Word::ImageAtRisk => "EM RISCO",
        Word::ImageCommitted => "em dois locais",
        Word::ImageProtected => "protegida",
        Word::ImageReplicated => "copiada",
        Word::Index => "índice",
        Word::Key => "chave",
        Word::Kind => "tipo",
        Word::Label => "rótulo",
        Word::Levels => "formatos",
        Word::Lag => "atraso",
        Word::Marketing => "divulgação",
        Word::Publication => "publicação de fotos",
        Word::PersonalData => "uso de dados pessoais",
        Word::Max => "máx.",
        Word::MediaType => "formato",
        Word::Medium => "mídia",
        Word::MegabytesPerSecond => "MB/s",
        Word::Module => "módulo",
        Word::Name => "nome",
        Word::NewOnes => "novos",
        Word::Answers => "responde",
        Word::WouldLose => "perderia ≥",
        Word::No => "não",
        Word::NoDate => "sem data",
        Word::NoLeader => "SEM LÍDER",
        Word::NoQuorum => "SEM QUÓRUM",
        Word::Electing => "ELEGENDO LÍDER",
        Word::Fragile => "SEM RESERVA",
        Word::WorkStopped => "TRABALHO PARADO",
        Word::Remedy => "o que fazer",
        Word::NoShow => "faltou",
        Word::Node => "nó",
        Word::NotAfter => "válido até",
        Word::Now => "agora",
        Word::NotAsked => "não conferidos",
        Word::NotDone => "falhou",
        Word::NotStored => "NÃO GUARDADA",
        Word::Object => "objeto",
        Word::OffSite => "externo",
        Word::Ok => "BOA",
        Word::Operations => "operações",
        Word::OpsPerSecond => "operações/s",
        Word::Outcome => "resultado",
        Word::P50 => "p50",
        Word::P99 => "p99",
        Word::P999 => "p99,9",
        Word::Patient => "paciente",
        Word::Phones => "telefones",
        Word::Placed => "previsto",
        Word::Practitioner => "profissional",
        Word::Proven => "íntegros",
        Word::Purposes => "finalidades",
        Word::Read => "lidos",
        Word::Reason => "motivo",
        Word::Receipt => "comprovante",
        Word::Record => "registro",
        Word::Refusal => "recusa",
        Word::Refused => "recusados",
        Word::Remarks => "observações",
        Word::Request => "pedido",
        Word::Research => "pesquisa",
        Word::Revoked => "revogado",
        Word::Role => "papel",
        Word::RoleCandidate => "Candidato",
        Word::RoleLeader => "Líder",
        Word::RoleLearner => "Sem voto",
        Word::RoleUnknown => "?",
        Word::RoleVoter => "Votante",
        Word::Room => "sala",
        Word::Roots => "certificados raiz",
        Word::Rows => "linhas",
        Word::Seconds => "segundos",
        Word::Sequence => "nº",
        Word::Serial => "nº de série",
        Word::Sha256 => "SHA-256",
        Word::Sharing => "compartilhamento",
        Word::Site => "local",
        Word::Sites => "locais",
        Word::Size => "tamanho",
        Word::Slug => "nome curto",
        Word::Start => "início",
        Word::State => "situação",
        Word::StateActive => "ativo",
        Word::StateUnproved => "não conta",
        Word::StateBehind => "atrasado",
        Word::StateNoLeader => "sem líder",
        Word::StateSealed => "sem chave",
        Word::StateDiskFails => "disco com falha",
        Word::StateSilent => "sem resposta",
        Word::StateUpToDate => "em dia",
        Word::Stored => "guardada",
        Word::Taken => "tirada em",
        Word::Term => "mandato",
        Word::Then => "volta a ser",
        Word::Token => "token",
        Word::Treatment => "tratamento",
        Word::Unchanged => "iguais",
        Word::Unit => "unidade",
        Word::UnknownOutcomes => "resultados desconhecidos",
        Word::Until => "até",
        Word::ValidFrom => "desde",
        Word::Value => "valor",
        Word::Version => "versão",
        Word::Visit => "atendimento",
        Word::Withdrawn => "retirado",
        Word::RestorableUntil => "recuperável até",
        Word::What => "descrição",
        Word::Whole => "íntegra",
        Word::Written => "gravado",
        Word::Yes => "sim",
        Word::Checked => "conferida há",
        Word::Disk => "disco",
        Word::DoesNotHold => "não cumprida",
        Word::Holds => "cumprida",
        Word::HoldsSimulated => "cumprida (mídias simuladas)",
        Word::Missing => "faltam",
        Word::NoStore => "sem diretório",
        Word::Nodes => "nós",
        Word::Proved => "comprovados",
        Word::PublicKey => "chave pública",
        Word::Refuted => "não comprovou",
        Word::SameState => "dados iguais",
        Word::ThreeTwoOne => "3-2-1",
    }
}

/// `1 nó`, `2 nós`.
pub(crate) fn count(number: impl Into<u64>, one: &str, many: &str) -> String {
    let number = number.into();
    format!("{number} {}", if number == 1 { one } else { many })
}

fn nodes(number: usize) -> String {
    count(number as u64, "nó", "nós")
}

/// What a node that is silent needs.
const LOOK_AT_NODE: &str = "veja se o servidor está ligado e na internet; nele: systemctl status plantaod";

/// Sentences.
pub(crate) fn say(say: &Say) -> String {
    match say {
        Say::See(see) => super::see::say(Lang::PtBr, see),
        Say::Lead(say) => say.text(Lang::PtBr),
        Say::NothingFound => "Nenhum resultado.".to_owned(),
        Say::Situation { word: state, voters, alive, spare } => {
            let answer = if *alive == 1 { "responde" } else { "respondem" };
            let spare = match spare {
                Some(0) if *voters < 3 => "nenhum servidor pode falhar".to_owned(),
                Some(0) => "se mais um parar, nada é gravado".to_owned(),
                Some(spare) => format!("o cluster suporta a perda de mais {spare}"),
                None => "falta a maioria, e nada é confirmado".to_owned(),
            };
            format!(
                "Situação: {} · {alive} de {} {answer}; {spare}",
                word(*state),
                count(*voters as u64, "votante", "votantes")
            )
        }
        Say::Copies(copies) => {
            let mut text = format!(
                "Imagens em {} ({}): {} de {} blocos",
                copies.node, copies.medium, copies.received, copies.expected
            );
            text += " · ";
            text += &match copies.missing() {
                _ if copies.received >= copies.expected => "completo".to_owned(),
                (amount, Some(time)) => format!("faltam {amount}, cerca de {time}"),
                (amount, None) => format!("faltam {amount}, sem previsão"),
            };
            if let Some(age) = copies.checked_ms {
                text += &format!(" · conferência mais antiga há {}", super::span(age));
            }
            if let Some(bad) = copies.bad.filter(|bad| *bad > 0) {
                text += &format!(" · {} desde o início", count(bad, "cópia danificada", "cópias danificadas"));
            }
            text
        }
        Say::NodeSilent { node, why } if why.is_empty() => format!("■ {node} não responde → {LOOK_AT_NODE}"),
        Say::NodeSilent { node, why } => format!("■ {node} não responde ({}) → {LOOK_AT_NODE}", portuguese(why)),
        Say::NodeUnreached { node, why } => format!(
            "▲ {node} não responde a este computador ({}), mas responde aos outros nós → plantao context show; plantao doctor",
            portuguese(why)
        ),
        Say::NodeBehind { node, entries } => {
            let entries = count(*entries, "alteração", "alterações");
            format!("▲ {node} está {entries} atrás dos outros → acompanhe: plantao status -W")
        }
        Say::LinkCut(link) => {
            let (pair, test) = link.told("líder");
            format!(
                "■ A conexão {pair} caiu em {}, e os dois nós funcionam → veja a internet, a VPN e o firewall entre eles; em \
                 {test}",
                link.since
            )
        }
        Say::NodeSealed { node } => {
            format!(
                "▲ {node} está sem a chave raiz e não mostra dados de pacientes → plantao doctor diz como recuperar a chave"
            )
        }
        Say::Electing => "▲ Elegendo líder: as gravações continuam em alguns segundos, e nada se perde.".to_owned(),
        Say::NoLeader => {
            "■ Nenhum nó lidera: nada é confirmado → ligue os nós que estão parados; para consultar enquanto isso: \
                          --stale"
                .to_owned()
        }
        Say::Worded { node, code, portuguese, .. } => crate::say::worded(node, *code, portuguese),
        Say::ServerWarning { node, code, message, help } => {
            let what = faults::what(Lang::PtBr, *code, message);
            let help = faults::help(Lang::PtBr, *code, help);
            format!("▲ {node}: {what} (PLT-{code:04}) → {help}")
        }
        Say::Plan { from, to, behind: Some(entries) } => {
            format!("Plano: {from} → {to}   alterações que faltam copiar: {entries}")
        }
        Say::Plan { from, to, behind: None } => format!("Plano: {from} → {to}"),
        Say::Planned(say) => format!("Plano: {}", say.text(Lang::PtBr)),
        Say::AnyVoter => "qualquer votante em dia".to_owned(),
        Say::Ask { label } => format!("Confirma em {label}? [s/N]"),
        Say::TypeName { of, name, label } => {
            let of = match of {
                Named::Node => "do nó",
                Named::Network => "do cluster",
            };
            format!("Isto não tem volta em {label}. Digite o nome {of} ({name}):")
        }
        Say::Before => "Antes:".to_owned(),
        Say::After => "Depois:".to_owned(),
        Say::DigestsEqual { nodes: equal, index } => {
            format!("Os dados de {} são iguais (índice {index}).", nodes(*equal))
        }
        Say::DigestsNotCompared { nodes: answering } => format!(
            "Não deu para comparar: os nós mudam o tempo todo ou só um respondeu (responderam: {answering}) → plantao digest \
             --wait 60"
        ),
        Say::QuorumThere { answering, voters } => format!("Há quórum: {answering} de {voters} votantes respondem."),
        Say::QuorumLost { answering, voters, latest } => format!(
            "Sem quórum: {answering} de {voters} votantes respondem; {latest} tem os dados mais recentes → ligue outro votante; \
             se os outros se perderam de vez: plantao quorum recover ou, com o nó parado, plantaod quorum show"
        ),
        Say::DigestMissing { node, why } => format!("■ {node} não responde ({})", portuguese(why)),
        Say::TrailWhole { entries } => {
            format!("A trilha de auditoria está íntegra: {}.", count(*entries, "entrada", "entradas"))
        }
        Say::TokenOnce => {
            "O token aparece só agora. Leve-o ao novo nó por um meio seguro e use: plantaod join".to_owned()
        }
        Say::ContextAdded { name } => format!("Contexto {name} salvo → plantao status -c {name}"),
        Say::ContextUsed { name } => format!("O contexto atual agora é {name}."),
        Say::ContextRemoved { name } => {
            format!("Contexto {name} removido; os certificados e as chaves continuam no disco.")
        }
        Say::NotDue { due } => format!("Não é preciso renovar antes de {due} → para renovar mesmo assim: --now"),
        Say::Certificates(said) => said.told(Lang::PtBr),
        Say::RootMade { directory } => format!(
            "A autoridade certificadora está em {directory}. A chave dela assina tudo: guarde-a fora dos nós e faça uma cópia."
        ),
        Say::NothingChanged => "Nada mudou: tudo já estava no cluster.".to_owned(),
        Say::ImportDone => "Importação concluída.".to_owned(),
        Say::ImportStopped { why } => format!(
            "A importação parou: {} → veja plantao status e repita: o que já está no cluster não muda",
            portuguese(why)
        ),
        Say::Issue { place, code, why, help } => {
            let code = code.map_or_else(String::new, |code| format!(" (PLT-{code:04})"));
            format!("▲ {place}: {}{code} → {}", portuguese(why), portuguese(help))
        }
        Say::Conflicts { submitted, refused, accepted: 0, otherwise: 0 } => {
            format!("Agendamentos em conflito: {refused} de {submitted} recusados, como deveriam.")
        }
        Say::Conflicts { submitted, refused, accepted, otherwise } => format!(
            "■ Agendamentos em conflito: todos os {submitted} deveriam ser recusados. Recusados: {refused}; aceitos: {accepted}; \
             sem resposta certa: {otherwise} → lista completa: -o json"
        ),
        Say::ReadBack { endpoint, records } => {
            format!("{endpoint}: {} conferidos byte a byte, todos iguais.", count(*records, "documento", "documentos"))
        }
        Say::Watching { from } => format!("Acompanhando a partir do índice {from}; Ctrl-C encerra."),
        Say::MorePatients => "Há mais pacientes: refine a busca.".to_owned(),
        Say::ReportWritten { file, signed: true } => format!(
            "Relatório: {file}, assinatura: {file}.sig → para conferir: openssl pkeyutl -verify -pubin -rawin -inkey CHAVE.pub -in \
             {file} -sigfile {file}.sig"
        ),
        Say::ReportWritten { file, signed: false } => format!("Relatório: {file}"),
        Say::ProofObjects { kind: ProvedKind::Images, objects: 0, .. } => "Imagens: nenhuma.".to_owned(),
        Say::ProofObjects { kind, objects, copies, media, off_site, short } => {
            let kind = match kind {
                ProvedKind::Images => "Imagens",
                ProvedKind::State => "Agenda, registros e auditoria (linhas)",
                ProvedKind::Backups => "Backups de computadores (partes)",
            };
            let short = if *short == 0 { String::new() } else { format!("; {short} sem cópias suficientes") };
            let copies = count(*copies, "cópia", "cópias");
            let media = count(*media, "mídia", "mídias");
            format!("{kind}: {objects}; cada uma com pelo menos {copies}, em {media}, {off_site} fora{short}.")
        }
        Say::ProofFinding { kind, node, image, count } => {
            let times = if *count > 1 { format!(" ×{count}") } else { String::new() };
            let image = image.as_ref().map(|image| format!(" (imagem {image})")).unwrap_or_default();
            match kind {
                Finding::Lost => format!(
                    "■ {node}: uma cópia sumiu{times}{image} → o cluster a refaz sozinho; confira de novo em um minuto"
                ),
                Finding::Awaited => {
                    format!("▲ {node}: uma cópia está a caminho{times}{image} → plantao status mostra o que falta")
                }
                Finding::Refuted => format!(
                    "■ {node}: não comprovou um bloco que diz ter{times}{image} → veja o disco; as cópias deste \
                     nó não contam para a regra 3-2-1"
                ),
                Finding::Overdue => {
                    format!("▲ {node}: a conferência das cópias está atrasada → aumente chunks.scrub_rate nesse nó")
                }
                Finding::Silent => format!("■ {node} não responde → {LOOK_AT_NODE}"),
                Finding::NoStore => {
                    format!("■ {node}: o diretório de imagens não funciona → veja o log e o disco desse nó")
                }
                Finding::State => {
                    format!("■ {node}: os dados são diferentes ou não puderam ser comparados → plantao digest")
                }
            }
        }
        Say::MoreFindings { count } => format!("… e mais {count} → -o json"),
        Say::SeeStatus => "veja a situação do cluster: plantao status".to_owned(),
        Say::NotSet { setting } => format!("falta {setting}"),
        Say::AddFlag { flag } => format!("acrescente {flag}"),
        Say::HowToCheck { request_id, over: true, .. } => {
            format!(
                "o prazo do pedido acabou, e ele já não pode ser feito: veja se foi feito antes (pedido {request_id})"
            )
        }
        Say::HowToCheck { request_id, not_after, over: false } => {
            format!("repita com --request-id {request_id} --not-after {not_after}: ele é feito no máximo uma vez")
        }
        Say::HeldBy { holder, slot: None } => format!("ocupado pelo agendamento {holder}"),
        Say::HeldBy { holder, slot: Some(slot) } => {
            format!("ocupado em {}, das {} às {} (agendamento {holder})", slot.day, slot.from, slot.to)
        }
        Say::ImagesPut { images, unchanged, rate } => {
            let rate = super::decimal(Lang::PtBr, *rate as f64 / 1e6, 1);
            format!(
                "{}, {unchanged} já estavam no cluster; {rate} MB/s",
                count(*images, "imagem guardada", "imagens guardadas")
            )
        }
        Say::ImagesReadBack { endpoint, images } => {
            format!(
                "{endpoint}: {} conferidas, todas iguais ao arquivo (SHA-256).",
                count(*images, "imagem", "imagens")
            )
        }
        Say::NoImage { path } => {
            format!("▲ {path}: não é uma imagem e ficou de fora → para saber por quê, informe o nome do arquivo")
        }
        Say::OffSiteAwaited { waited_ms, late: true } => {
            format!("cópia externa ATRASADA: falta há {}", super::span(*waited_ms))
        }
        Say::OffSiteAwaited { waited_ms, late: false } => {
            format!("aguarda a cópia externa há {}", super::span(*waited_ms))
        }
        Say::ImageWhole => "A imagem está íntegra: é idêntica à que foi enviada (SHA-256).".to_owned(),
        Say::ImageNotWhole => {
            "■ A imagem NÃO está íntegra neste nó → confira em outro: plantao image verify --endpoint".to_owned()
        }
        Say::Members(say) => say.say(Lang::PtBr),
        Say::Upgrade(say) => say.say(Lang::PtBr),
        Say::Restore(say) => say.say(Lang::PtBr),
        Say::Quorum(say) => say.say(Lang::PtBr),
    }
}
