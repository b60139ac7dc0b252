//! Words and sentences of `plantao erasure`, `plantao retention` and the tables of `plantao keys`.

use super::Lang;

/// A column or a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum ErasureWord {
    Erasure,
    Basis,
    Registrations,
    Expired,
    Requested,
    Listed,
    Doubted,
    AwaitsOfficer,
    AwaitsManager,
    Waiting,
    Erased,
    Cancelled,
    ByPerson,
    ByHold,
    PatientChanged,
    AccessChanged,
    ByRestore,
    Clean,
    Destroyed,
    InUse,
    Bucket,
    Verified,
    Chart,
    ChartYears,
    LastEntry,
    KeptUntil,
    Hold,
    Epoch,
    PaperChecked,
    Rotation,
    Exposed,
    NotExposed,
    PaperLost,
    StickLost,
    AwaitsPaper,
    Rewrapping,
    Done,
    Stolen,
    Paper,
}

impl ErasureWord {
    /// In a language.
    pub const fn say(self, lang: Lang) -> &'static str {
        let (pt_br, en) = match self {
            Self::Erasure => ("eliminação", "erasure"),
            Self::Basis => ("motivo", "basis"),
            Self::Registrations => ("cadastros", "registrations"),
            Self::Expired => ("prazo vencido", "retention expired"),
            Self::Requested => ("pedido do paciente", "patient's request"),
            Self::Listed => ("lista de eliminações", "erasure list"),
            Self::Doubted => ("lista em dúvida", "list in doubt"),
            Self::AwaitsOfficer => ("aguarda o encarregado", "awaits the officer"),
            Self::AwaitsManager => ("aguarda um gestor", "awaits a manager"),
            Self::Waiting => ("aguardando", "waiting"),
            Self::Erased => ("eliminado", "erased"),
            Self::Cancelled => ("cancelada", "cancelled"),
            Self::ByPerson => ("por uma pessoa", "by a person"),
            Self::ByHold => ("por um bloqueio legal", "by a legal hold"),
            Self::PatientChanged => ("os dados de um paciente mudaram", "a patient's data changed"),
            Self::AccessChanged => ("o acesso de quem aprovou mudou", "an approver's access changed"),
            Self::ByRestore => ("por uma restauração", "by a restore"),
            Self::Clean => ("limpo", "clean"),
            Self::Destroyed => ("declarado destruído", "declared destroyed"),
            Self::Stolen => ("furtado ou perdido", "stolen or lost"),
            Self::Paper => ("chave de recuperação", "recovery key"),
            Self::InUse => ("em uso", "in use"),
            Self::Bucket => ("bucket", "bucket"),
            Self::Verified => ("assinada por este cluster", "signed by this cluster"),
            Self::Chart => ("prontuário", "chart"),
            Self::ChartYears => ("anos de guarda do prontuário", "years a chart is kept"),
            Self::LastEntry => ("último registro", "last entry"),
            Self::KeptUntil => ("guardar até", "kept until"),
            Self::Hold => ("bloqueio legal", "legal hold"),
            Self::Epoch => ("geração das chaves", "epoch of the keys"),
            Self::PaperChecked => ("chave conferida em", "recovery key checked"),
            Self::Rotation => ("troca de chaves", "rotation"),
            Self::Exposed => ("chaves expostas", "keys exposed"),
            Self::NotExposed => ("só a chave de recuperação muda", "only the recovery key changes"),
            Self::PaperLost => ("chave de recuperação perdida", "recovery key lost"),
            Self::StickLost => ("pendrive da AC perdido", "CA drive lost"),
            Self::AwaitsPaper => ("aguarda a nova chave", "awaits the new key"),
            Self::Rewrapping => ("em andamento", "under way"),
            Self::Done => ("concluída", "done"),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}

crate::sentences::sentences! {
    awaits_units(number, units) =
        "A eliminação {number} espera o trabalho provisório destas unidades: {units}.",
        "Erasure {number} waits for the provisional work of these units: {units}.";
    list_unchecked() =
        "O cluster foi restaurado. O encarregado deve carregar a lista de eliminações mais recente, na página Privacidade.",
        "The cluster was restored. The data protection officer must load the newest erasure list, on the page Privacidade.";
    complete(number) =
        "A eliminação {number} está completa: nenhum nó e nenhuma cópia conhecida tem as chaves dos pacientes.",
        "Erasure {number} is complete: no node and no known copy has the patients' keys.";
    complete_but_stolen(number, names) =
        "A eliminação {number} foi até onde pode ir. O que foi furtado ou perdido ainda pode ter as chaves dos pacientes: {names}.",
        "Erasure {number} has gone as far as it can. What was stolen or lost may still have the patients' keys: {names}.";
    no_report_yet() =
        "esta eliminação ainda espera ou foi cancelada, e só as executadas têm relatório; veja plantao erasure list",
        "this erasure still waits or was cancelled, and only one that was carried out has a report; see plantao erasure list";
    incomplete(number) = "A eliminação {number} ainda não está completa.", "Erasure {number} is not complete yet.";
    node_waits(name) =
        "O nó {name} apaga as chaves sozinho quando está ligado.",
        "The node {name} removes the keys by itself when it runs.";
    copy_waits(name) =
        "Uma cópia guarda cada arquivo por 30 dias, e só conectar um disco não apaga nenhum. Atualize {name} agora e de novo após 31 dias: plantao backup attach DIR",
        "A copy keeps each file for 30 days, and plugging a disk in removes none. Update {name} now, and again after 31 days: plantao backup attach DIR";
    copy_updated(name, at) =
        "{name} foi atualizado em {at}, mas uma cópia guarda cada arquivo por 30 dias. Quando plantao todo pedir, repita: plantao backup attach DIR",
        "{name} was updated at {at}, but a copy keeps each file for 30 days. When plantao todo asks for it, repeat: plantao backup attach DIR";
    restored(at) =
        "O cluster foi restaurado em {at}. Este relatório não conhece discos nem servidores que entraram em uso \
         depois do backup restaurado.",
        "The cluster was restored at {at}. This report knows no disk or server that came into use after the restored backup.";
    unused_waits(name, command) =
        "{name} saiu de uso. Se foi furtado ou perdido, use plantao erasure stolen. Senão, destrua ou apague seus dados e declare isso: {command}",
        "{name} is out of use. If it was stolen or lost, use plantao erasure stolen. Otherwise destroy or wipe it, and declare that: {command}";
    pending_items(count) =
        "Pendências que chegaram depois da eliminação: {count}. Descarte-as: plantao pending",
        "Pending items that arrived after the erasure: {count}. Discard them: plantao pending";
    clean_sources(sources) =
        "Apague estes pacientes também nas origens das importações: {sources}.",
        "Also delete these patients in the sources of the imports: {sources}.";
    unnamed_source() = "uma origem sem nome", "an unnamed source";
    ask_cancel(number) = "Cancelar a eliminação {number}? [s/N]", "Cancel erasure {number}? [y/N]";
    keep_list() =
        "Guarde este arquivo fora dos servidores do cluster. Uma restauração o lê com --erasures.",
        "Keep this file away from the cluster's servers. A restore reads it with --erasures.";
    ask_load(file) =
        "Se este cluster assinou {file}, os pacientes da lista são eliminados agora, sem volta. Carregar? [s/N]",
        "If this cluster has signed {file}, the patients of the list are erased now, for good. Load it? [y/N]";
    ask_no_list() =
        "Você confirma que não existe lista de eliminações mais recente? [s/N]",
        "Do you confirm that no newer erasure list exists? [y/N]";
    doubted() =
        "O cluster não pôde verificar a lista. Os pacientes dela ficam ocultos até duas pessoas decidirem na página \
         /privacidade.",
        "The cluster could not verify the list. Its patients stay hidden until two people decide on the page /privacidade.";
    changed_since_restore(count) =
        "Cadastros que podem ter dados novos ou um bloqueio legal: {count}. Eles não foram eliminados, e ficam ocultos até duas pessoas decidirem na página /privacidade.",
        "Registrations that may have new data or a legal hold: {count}. They were not erased, and stay hidden until two people decide on the page /privacidade.";
    ask_destroyed(name) =
        "Você declara que os dados de {name} não existem mais? Os relatórios de eliminação vão afirmar isso. [s/N]",
        "Do you declare that the data of {name} no longer exists? The erasure reports will state that. [y/N]";
    ask_stolen(name) =
        "Você declara que {name} foi furtado ou perdido? Os relatórios de eliminação vão afirmar isso. [s/N]",
        "Do you declare that {name} was stolen or lost? The erasure reports will state that. [y/N]";
    ask_release(patient) =
        "Permitir que importações tragam de novo o paciente eliminado {patient}? [s/N]",
        "Let imports bring the erased patient {patient} again? [y/N]";
    ask_years(years) =
        "Guardar cada prontuário por {years} anos após o último registro? [s/N]",
        "Keep each chart for {years} years after its last entry? [y/N]";
    request_on_page() =
        "Nada é eliminado automaticamente. O encarregado pede a eliminação na página /privacidade.",
        "Nothing is erased automatically. The data protection officer requests an erasure on the page /privacidade.";
    lift_on_page() =
        "Para retirar um bloqueio legal são necessárias duas pessoas, na página /privacidade.",
        "Lifting a legal hold needs two people, on the page /privacidade.";
}
