//! The sentences of `plantao import` and its subcommands.

crate::sentences::sentences! {
    column(title) = "coluna “{title}”", "column “{title}”";
    see_other(other) = "veja {other}", "see {other}";
    at_most(max) = "o máximo é {max}", "the limit is {max}";
    known_units(names) = "unidades: {names}", "units: {names}";
    and_more(count) = "e mais {count}", "and {count} more";

    examining() = "examinando", "examining";
    time_left() = "faltam", "left:";

    files_read() = "Arquivos lidos:", "Files that were read:";
    file_read(name, format, entries) = "{name}: {format}; itens: {entries}", "{name}: {format}; items: {entries}";
    files_of_format(format, count) = "arquivos de tipo {format}: {count}", "{format} files: {count}";
    columns_found(titles) = "colunas encontradas: {titles}", "columns found: {titles}";
    rows_wait(count) =
        "Agendamentos que podem estar cancelados e ficaram como estavam: {count} → responda à pergunta acima com --columns",
        "Bookings that the source may have cancelled, and that the import left unchanged: {count} → answer the \
         question above with --columns";
    kept() = "só guardar", "only kept";
    columns_of_unread(file) = "Colunas de {file}, que não foi lido:", "Columns of {file}, which was not read:";
    only_kept(titles) = "guardadas sem interpretar: {titles}", "stored without being interpreted: {titles}";
    how_to_match() =
        "Se uma coluna foi entendida errado, gere um arquivo com --print-columns, corrija-o e use-o com --columns.",
        "If a column was misunderstood, print a file with --print-columns, correct it, and give it to --columns.";
    files_ignored(why, names) = "Não lidos ({why}): {names}", "Not read ({why}): {names}";
    passed_over(count) =
        "Recursos FHIR que não são de nenhum paciente e ficam de fora: {count}",
        "FHIR resources that are about no patient, and stay out: {count}";

    blocks(count) =
        "Dos agendamentos, são bloqueios de horário: {count}",
        "Bookings that only block a time slot, without a patient: {count}";
    awaiting_clinician(count) =
        "Registros que esperam um profissional de saúde na página Importar, se ainda não estão no prontuário: {count}",
        "Records that wait for a clinician on the page Importar, unless the chart has them: {count}";
    new_names() = "Nomes que ganhariam um cadastro:", "Names that would be registered:";
    new_places() = "Profissionais, salas e unidades novos:", "New professionals, rooms and units:";
    block_reasons() = "Títulos que virariam bloqueio:", "Titles that would become blocked time slots:";
    stored_in_doubt(count) =
        "Itens que uma importação anterior gravou, e que hoje ficariam retidos: {count}. Confira cada um, e retire o que estiver errado.",
        "Items that an earlier import has stored, and that an import would now hold back for review: {count}. \
         Check each, and withdraw what is wrong.";
    stored_item(place, id, patient, code) =
        "{place}: {id}, do paciente {patient} (PLT-{code})",
        "{place}: {id}, of patient {patient} (PLT-{code})";
    encaixes(count) =
        "Agendamentos que entram como encaixe: {count}",
        "Bookings that go in as an encaixe (overbooking): {count}";
    images_without_consent(count) =
        "Imagens sem consentimento registrado, que só valem para o tratamento: {count}",
        "Images without a registered consent, which serve only for treatment: {count}";
    patients_from_agenda(count) =
        "Pacientes que só aparecem na agenda, e cujo cadastro a recepção precisa completar: {count}",
        "Patients whom only an agenda names, and whose registration staff must complete: {count}";
    of_erased_patients(count) =
        "Linhas e arquivos de pacientes eliminados ou ocultos, que ficam de fora: {count}. Se plantao todo cita pacientes ocultos, espere a decisão e importe de novo. Senão, elimine-os também no programa de origem.",
        "Lines and files of erased or hidden patients, which stay out: {count}. If plantao todo names hidden patients, wait for the decision and import again. If not, erase them in the source too.";
    erased_places(places) = "  Os primeiros: {places}", "  The first of them: {places}";
    set_aside(count) =
        "Valores deixados de lado (o resto da linha entra): {count}",
        "Values that are set aside (the rest of their line goes in): {count}";
    problems(count) = "Linhas e arquivos que precisam de atenção: {count}", "Lines and files that need attention: {count}";
    problems_of_proof() = "Problemas na conferência:", "Problems of the check:";
    duplicates(count) =
        "Cadastros provavelmente repetidos: {count}. Os dois entram; se são a mesma pessoa, unifique-os: plantao patient merge",
        "Probable duplicates: {count}. Both go in; if they are one person, merge them: plantao patient merge";

    held(count) = "Pacientes que aguardam a sua decisão: {count}", "Patients who wait for your decision: {count}";
    held_patient(key, id) = "{key} pode ser o paciente {id} do cluster", "{key} may be the cluster's patient {id}";
    if_same(command) = "mesma pessoa: {command}", "same person:  {command}";
    if_other(command) = "outra pessoa: {command}", "other person: {command}";
    more_held(count) =
        "e mais {count}: -o json lista as chaves, e um só comando aceita várias decisões",
        "and {count} more: -o json lists their keys, and one command takes many decisions";
    ask_to_decide() =
        "Quer comparar cada um com o paciente já cadastrado e decidir agora? [s/N]",
        "Compare each with the registered patient and decide now? [y/N]";
    held_title(number, count, key) = "{number} de {count}: {key}", "{number} of {count}: {key}";
    ask_decision() =
        "[m] mesma pessoa, [o] outra pessoa, [p] parar por aqui, Enter para pular:",
        "[same] person, [other] person, [stop] here, or Enter to skip:";
    importing_again(count) = "Decisões: {count}. Importando de novo.", "Decisions: {count}. Importing again.";

    how_to_get_refused() =
        "Para receber as linhas recusadas em uma planilha, com o motivo de cada uma, repita com --refused DIR.",
        "To get the refused rows as a table, each with its reason, repeat with --refused DIR.";
    refused_written(path, rows) =
        "Linhas para corrigir e importar de novo: {rows}, em {path}", "Rows to correct and import again: {rows}, in {path}";
    refused_listed(path, count) =
        "Problemas fora de planilhas: {count}, em {path}", "Problems outside tables: {count}, in {path}";
    refused_list_title() =
        "Linhas e arquivos que a importação não aceitou. Corrija-os na origem e importe de novo.",
        "Lines and files that the import did not take. Correct them in the source, and import again.";
    unexplained() =
        "A linha não foi gravada, ou não houve resposta. Importe de novo.",
        "The line was not written, or there was no answer. Import again.";
    how_to_undo(command) = "Para desfazer: {command}", "To undo it: {command}";

    done_with_remarks() =
        "Importação concluída. Todas as linhas entraram, mas confira os avisos acima.",
        "Import done. Every line went in, but check the remarks above.";
    nothing_to_read_back() =
        "▲ Todas as linhas estão no cluster, mas --read-back não conferiu nada: os arquivos não têm registros nem imagens.",
        "▲ Every line is in the cluster, but --read-back checked nothing: the files have no records and no images.";
    not_proven() =
        "▲ Todas as linhas entraram, mas a conferência falhou → veja os detalhes com -o json",
        "▲ Every line went in, but the check failed → see the details with -o json";
    nothing_to_import() = "Nada foi importado: os arquivos não têm dados.", "Nothing was imported: the files hold no data.";
    nothing_imported(count) =
        "▲ Nada foi importado. Problemas: {count} → corrija-os e repita o comando",
        "▲ Nothing was imported. Problems: {count} → correct them, and repeat the command";
    done_in_part(count) =
        "▲ A importação está incompleta. Problemas: {count} → corrija-os e repita o comando; nada entra duas vezes",
        "▲ The import is incomplete. Problems: {count} → correct them, and repeat the command; nothing goes in twice";
    dry_run_clean(changes) =
        "Simulação: nada foi gravado. Itens a gravar: {changes} → para importar, repita sem --dry-run",
        "Dry run: nothing was written. Items to write: {changes} → to import them, repeat without --dry-run";
    dry_run_with_problems(changes, count) =
        "▲ Simulação: nada foi gravado. Itens a gravar: {changes}; problemas: {count} → corrija-os, ou repita sem --dry-run para importar o resto",
        "▲ Dry run: nothing was written. Items to write: {changes}; problems: {count} → correct them, or repeat without --dry-run to import the rest";
    dry_run() = "Simulação: nada foi gravado.", "Dry run: nothing was written.";
    denied(why) =
        "A importação parou: {why} → importe com o perfil integration: plantao pki issue --name importacao --role integration \
         --out . && plantao --cert importacao.crt --key importacao.key import …",
        "Import stopped: {why} → import with the role integration: plantao pki issue --name importacao --role integration \
         --out . && plantao --cert importacao.crt --key importacao.key import …";

    unnamed_source() = "(sem nome)", "(no name)";
    source_on_time(name, every, last) =
        "A origem {name} é esperada a cada {every}; a última exportação é de {last}.",
        "The source {name} is expected every {every}; its last export is of {last}.";
    source_late(name, every, last) =
        "▲ A origem {name} é esperada a cada {every}, mas a última exportação é de {last} → confira a exportação e a tarefa que a importa",
        "▲ The source {name} is expected every {every}, but its last export is of {last} → check the export, and the job that imports it";
    source_ended(name) =
        "A origem {name} não é mais esperada. Os dados dela continuam no cluster.",
        "The source {name} is not expected any more. Its data stay in the cluster.";
    more_imports() = "Há importações mais antigas: aumente --limit.", "There are older imports: raise --limit.";

    undo_title(id, source, at) = "Importação {id} · {source} · {at}", "Import {id} · {source} · {at}";
    staying(kind, ids) = "{kind} que ficam: {ids}", "{kind} that stay: {ids}";
    ask_undo(count) = "Desfazer esta importação? Itens que mudam: {count}. [s/N]", "Undo this import? Items that change: {count}. [y/N]";
    undoing() = "desfazendo", "undoing";
    nothing_to_undo() = "Não há nada para desfazer.", "There is nothing to undo.";
    undone() = "Importação desfeita.", "The import is undone.";
    undone_but(count) =
        "Importação desfeita. Itens que ficam, pelos motivos acima: {count}.",
        "The import is undone. Items that stay, for the reasons above: {count}.";
    undone_in_part(count) =
        "▲ Itens que não puderam ser desfeitos: {count} → repita com um perfil que possa alterá-los, ou corrija-os à mão",
        "▲ Items that could not be undone: {count} → repeat with a role that may change them, or correct them by hand";
    interrupted_run_stays(count, command) =
        "Uma execução anterior foi interrompida, e os itens dela ficam ({count}). Para desfazê-la depois desta: {command}",
        "An earlier run was interrupted, and its items stay ({count}). To undo it after this one: {command}";
    undo_interrupted(command) =
        "Parte da importação pode já ter sido desfeita. Para continuar: {command}",
        "A part of the import may be undone already. To go on: {command}";
}
