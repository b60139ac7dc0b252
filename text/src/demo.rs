//! What `plantaod demo` prints. Its control room has the rest. The staff's pages are in Portuguese, so an English sentence
//! quotes their words as they are.

// The demo that stays up.
crate::sentences::sentences! {
    starting() =
        "Plantão: iniciando três nós e uma clínica de demonstração neste computador…",
        "Plantão: starting three nodes and a demo clinic on this computer…";
    ready(address, commands) =
        "\nAbra a sala de controle, tire um nó da tomada e veja outro assumir:\n\n    {address}\n\n\
         Ou opere o cluster em outro terminal:\n\n{commands}\n\nCtrl-C para parar.",
        "\nOpen the control room, pull a node's plug, and watch another take over:\n\n    {address}\n\n\
         Or operate the cluster from a second terminal:\n\n{commands}\n\nPress Ctrl-C to stop.";
    stopping() = "\nParando em ordem (Ctrl-C de novo: já).", "\nStopping the nodes. A second Ctrl-C ends them at once.";
    title() =
        "Plantão: um cluster de demonstração neste computador (centro, jardins e cofre, externo)",
        "Plantão: a demo cluster on this computer (centro, jardins and the off-site node cofre)";
    created(took) = "criado em {took}", "created in {took}";
    restarted(took) = "religado em {took}", "restarted in {took}";
    imported_briefly(patients, records, bookings, refused) =
        "{patients} pacientes, {records} registros, {bookings} agendamentos; {refused} linhas recusadas",
        "{patients} patients, {records} records, {bookings} bookings; {refused} lines refused";
    build_web_app(command) = "\nPara ver também o sistema web: {command}", "\nTo see the web app too: {command}";
    in_browser() = "\nNo navegador:", "\nIn a browser (the staff's pages are in Portuguese):";
    pages_of_unit(node, status, agenda) =
        "  {node:<8} Posso atender? {status}   Agenda: {agenda}",
        "  {node:<8} Status: {status}   Agenda: {agenda}";
    logins(password, invitation, tasks) =
        "  Entre como julia (recepção), eduardo ou helena (prontuários). Senha: {password}\n  \
         Convite da gerente: {invitation}\n{tasks}  \
         O navegador avisa sobre o certificado até você instalar o que a primeira página oferece.",
        "  Sign in as julia (reception), eduardo or helena (charts). The pages are in Portuguese.\n  \
         Type this password into the field Senha: {password}\n  \
         A manager's invitation: {invitation}\n{tasks}  \
         The browser warns about the certificate until you install the one that the status page offers.";
    tasks(patient, code) =
        "    julia    registre uma chegada e desfaça; busque \"santanna\" ou \"bianca\"\n    \
         eduardo  {patient} chegou: veja a alergia, escreva a evolução, compare as fotos\n    \
         helena   atende em Jardins, onde também há um paciente esperando\n    \
         marcos   financeiro: vê a agenda, e nenhum prontuário\n  \
         Com a mesma senha e um código de {code}1 a {code}7, que vale uma vez:\n    \
         sonia    gestora: veja Proteção; {patient} tem dois cadastros, junte-os\n    \
         denise   encarregada de dados: há um alerta, um simulado e um pedido de cópia\n    \
         artur    auditor: veja quem acessou o quê\n    \
         tiago    TI: confirme convites em Pessoas\n",
        "    julia    record an arrival and undo it; search for \"santanna\" or \"bianca\"\n    \
         eduardo  {patient} has arrived: see the allergy, write a note, compare the photographs\n    \
         helena   works in Jardins, where another patient is waiting\n    \
         marcos   finance: sees the agenda, but no chart\n  \
         With the same password and a code from {code}1 to {code}7, each of which works once:\n    \
         sonia    manager: open Proteção; {patient} is registered twice, so merge the two\n    \
         denise   data protection officer: an alert, a drill and a request for a copy are waiting\n    \
         artur    auditor: see who accessed what\n    \
         tiago    IT: confirm invitations in Pessoas\n";
    day_incomplete(why) = "  O dia de hoje ficou incompleto: {why}\n", "  Today's agenda is incomplete: {why}\n";
    nobody_invited(why) = "  Ninguém foi convidado: {why}", "  Nobody was invited: {why}";
    try_fhir(program, commands) =
        "\nFHIR, como o programa \"{program}\" (docs/integrate/fhir.md):\n{commands}",
        "\nFHIR, as the program \"{program}\" (docs/integrate/fhir.md):\n{commands}";
    try_gateway(node, browser, kill, address) =
        "\nDerrube o servidor de {node}: a recepção continua na mesma aba, pelo acesso de contingência.\n  \
         # entre como julia neste navegador, que aceita só os certificados da demonstração\n  {browser}\n  \
         # o nó e o sistema web caem; continue agendando\n  {kill}\n  \
         # o endereço único para programas é {address}",
        "\nKill the server of {node}: reception goes on in the same tab, through the gateway.\n  \
         # sign in as julia in this browser, which trusts the demo's certificates\n  {browser}\n  \
         # kill the node and its web app, and go on booking\n  {kill}\n  \
         # the single address for programs is {address}";
    drill_not_started(why) =
        "\nO simulado de recuperação não começou: {why}", "\nThe recovery drill did not start: {why}";
    try_cli() =
        "\nO cluster está no ar. Em outro terminal, experimente:", "\nThe cluster is up. In a second terminal, try:";
    try_operator() =
        "como operador: quem lidera, quem está em dia", "as the operator: which node leads, and which have caught up";
    try_agenda() = "a agenda de um dia", "the agenda of one day";
    try_watch() = "cada mudança na hora em que acontece", "each change as it happens";
    try_patients() =
        "os pacientes, só números; o conteúdo fica cifrado", "the patients, by id only; their data stays encrypted";
    try_bench() = "agendamentos por segundo", "bookings per second";
    try_digest() = "as três cópias são iguais?", "are the three copies equal?";
    try_audit() = "quem viu o quê", "who saw what";
    try_people() =
        "quem entra no sistema web; person confirm confirma um convite",
        "who signs in to the web app; person confirm confirms an invitation";
    try_kill() =
        "\nDerrube um nó e veja o status: outro assume, e ele volta sozinho.",
        "\nKill a node and watch the status: another takes over, and the demo restarts the node.";
    addresses(public, admin, metrics) =
        "público {public}, operação {admin}, métricas http://{metrics}/metrics",
        "public {public}, admin {admin}, metrics http://{metrics}/metrics";
    try_cut(unit, file, plantao) =
        "\nTire a internet de uma unidade: ela continua trabalhando.\n  \
         # em 10 s, o sistema web de {unit} diz PODE TRABALHAR, PROVISÓRIO\n  touch {file}\n  \
         # nele, agende, escreva e fotografe; no de centro, ocupe o mesmo horário da mesma profissional\n  \
         {plantao} outbox\n  \
         # a internet volta: tudo é entregue, e o horário disputado vira uma Pendência em {unit}\n  rm {file}",
        "\nCut a unit's internet: it keeps working.\n  \
         # after 10 s, the web app of {unit} says PODE TRABALHAR, PROVISÓRIO (work on, provisionally)\n  touch {file}\n  \
         # book, write and photograph there; in centro, take the same slot of the same professional\n  \
         {plantao} outbox\n  \
         # the internet returns: {unit} delivers everything, and the contested slot becomes a pending item\n  rm {file}";
    files_in(directory) =
        "\nArquivos em {directory}. Ctrl-C para parar.", "\nThe files are in {directory}. Press Ctrl-C to stop.";
    link_cut(node, file) =
        "{node} está sem internet. Para religar: rm {file}", "{node} has no internet. To reconnect it: rm {file}";
    link_back(node) = "{node} tem internet de novo.", "{node} has internet again.";
    node_down(node, leader, seconds) =
        "{node} caiu; quem lidera: {leader}. Volta em {seconds} s.",
        "{node} is down; leader: {leader}. The node restarts in {seconds} s.";
    no_leader() = "ninguém, falta maioria", "none, for lack of a majority";
    node_back(node, took) = "{node} de volta: pronto em {took}", "{node} is back: ready in {took}";
    ended_by_itself(node) =
        "\nO nó {node} parou sozinho, e a demonstração termina aqui. Com --dir PASTA, o log inteiro fica guardado.",
        "\nNode {node} stopped by itself, so the demo ends. With --dir DIR, the demo keeps the whole log.";
    not_removed(directory) =
        "Não foi possível remover {directory}; remova à mão.", "Cannot remove {directory}; remove it yourself.";
}

// Imports and their progress.
crate::sentences::sentences! {
    units() = "unidades", "units";
    professionals() = "profissionais", "professionals";
    rooms() = "salas", "rooms";
    patients() = "pacientes", "patients";
    records() = "registros", "records";
    bookings() = "agendamentos", "bookings";
    images() = "imagens", "images";
    import() = "importação", "import";
    progress(what, phase, done, total, rate) =
        "{what}: {phase} {done} de {total} ({rate} por segundo)", "{what}: {phase} {done} of {total} ({rate} per second)";
    import_step() = "Importação", "Import";
    with_consents(records, consents) =
        "{records} registros ({consents} consentimentos)", "{records} records ({consents} consents)";
    import_stopped(why) = "parou: {why}", "stopped: {why}";
    more_issues(count) = "e mais {count}", "and {count} more";
    import_complete(counts) = "importação completa: {counts}", "the import is complete: {counts}";
    memory_with_records(sizes) = "memória por nó, com os registros: {sizes}", "memory per node, with the records: {sizes}";
    memory_with_images(sizes) = "memória por nó, depois das imagens: {sizes}", "memory per node, after the images: {sizes}";
    conflicts_step() =
        "Agendamentos que conflitam: cada um tem de ser recusado, dizendo o que está ocupado e por qual",
        "Conflicting bookings: the cluster must refuse each one, and name the booking that holds the slot";
    conflicts_refused(refused, submitted, professional, room, patient) =
        "{refused} de {submitted} conflitos recusados: {professional} por profissional, {room} por sala, {patient} por paciente",
        "{refused} of {submitted} conflicts refused: {professional} for the professional, {room} for the room, {patient} for the patient";
    second_import_step() = "Segunda importação: nada pode mudar", "Second import: nothing may change";
    nothing_changed(count, took) =
        "nada mudou; {count} já estavam iguais, em {took}", "nothing changed; {count} were already equal, in {took}";
    something_changed(count, took) =
        "ALGO MUDOU; {count} já estavam iguais, em {took}", "SOMETHING CHANGED; {count} were already equal, in {took}";
    second_import_claim() = "segunda importação não muda nada", "a second import changes nothing";
    read_back_step() =
        "Leitura de volta: cada registro, byte a byte, de cada unidade",
        "Reading back: each record, byte for byte, from each unit";
    records_read_back(node, identical, expected, size, consents) =
        "{node}: {identical} de {expected} registros idênticos ({size}, {consents} consentimentos)",
        "{node}: {identical} of {expected} records are identical ({size}, {consents} consents)";
}

// The other scenes of `--once`.
crate::sentences::sentences! {
    once_title() =
        "Plantão: todos os cenários de falha, com três processos reais neste computador",
        "Plantão: every failure scenario, with three real processes on this computer";
    cluster_step() =
        "O cluster: centro e jardins (com chaves, fjall) e cofre (externo, sem chave, sled)",
        "The cluster: centro and jardins (with keys, fjall), and cofre (off-site, without a key, sled)";
    cluster_up(took) =
        "no ar em {took}: AC nova, três votantes, TLS mútuo", "up in {took}: a new CA, three voters, mutual TLS";
    timed(text, took) = "{text}, em {took}", "{text}, in {took}";

    images_step() =
        "Imagens: cada uma lida de volta, de cada unidade, com o mesmo SHA-256",
        "Images: each one must read back from each unit with the same SHA-256";
    images_read_back(node, identical, expected, size) =
        "{node}: {identical} de {expected} imagens com o mesmo SHA-256 ({size})",
        "{node}: {identical} of {expected} images have the same SHA-256 ({size})";
    images_off_site(count, all) = "{count} de {all} imagens têm cópia externa", "{count} of {all} images have an off-site copy";
    upload_step(size, node) =
        "Um exame de {size} é enviado a {node}; na metade, kill -9",
        "An exam of {size} is uploaded to {node}; halfway through, kill -9";
    upload_resumed(node, size, sites) =
        "{node} caiu no meio do envio; retomado em {size} e confirmado em {sites} locais",
        "{node} died during the upload, which resumed at {size} and was confirmed at {sites} sites";
    upload_same() = "lido de cada unidade: o mesmo SHA-256", "read from each unit: the same SHA-256";
    upload_differs() = "lido de cada unidade: OUTROS BYTES", "read from each unit: OTHER BYTES";
    directory_step(node) = "{node} perde o diretório de imagens inteiro", "{node} loses its whole image directory";
    directory_healed(node, files, good, chunks) =
        "{node} sem {files} arquivos de imagens: {good} de {chunks} blocos provados de novo",
        "{node} lost {files} image files: {good} of {chunks} chunks proved again";
    rot_step(files, node) =
        "Um bit muda em {files} arquivos de imagens de {node}", "One bit flips in each of {files} image files of {node}";
    rot_healed(flipped, node, found, quarantined, good, chunks) =
        "{flipped} bits mudados em {node}: {found} achados pela prova, {quarantined} postos de lado, {good} de {chunks} blocos bons outra vez",
        "{flipped} bits flipped in {node}: {found} found by the proof, {quarantined} quarantined, {good} of {chunks} chunks good again";

    load_step() =
        "Carga constante: 200 gravações por segundo pelas duas unidades, metade agendamentos em disputa",
        "Steady load: 200 writes per second through both units, half of them contested bookings";
    kill_step(node) = "kill -9 em {node}", "kill -9 of {node}";
    kill_leader_step(node) = "kill -9 em {node}, que lidera", "kill -9 of {node}, the leader";
    took_over(killed, leader) =
        "{killed} caiu, {leader} assumiu sem ninguém intervir", "{killed} died, and {leader} took over by itself";
    writes_paused(took) = "as gravações pararam por {took}", "writes paused for {took}";
    caught_up(node, took) =
        "{node} de volta: pronto em {took}, em dia com os outros", "{node} is back: ready in {took}, and has caught up";
    longest_pause(took) = "maior pausa entre gravações: {took}", "longest pause between writes: {took}";
    node_start() = "início de um nó com todo o estado", "start of a node with all its data";
    stop_all_step() = "Os três param em ordem (SIGTERM) e voltam", "All three stop in order (SIGTERM), and restart";
    kill_all_step() = "Apagão: kill -9 nos três de uma vez, e voltam", "Blackout: kill -9 of all three at once, and a restart";
    all_back(took, pause) =
        "todos prontos em {took}; entre a última gravação antes e a primeira depois: {pause}",
        "all are ready in {took}; from the last write before to the first write after: {pause}";
    load_end_step() =
        "Fim da carga; cada gravação sem resposta é repetida com o mesmo número até ser decidida",
        "The load ends; each write without an answer is retried with the same request id until it is decided";
    writes(confirmed, bookings, records, retried, refused) =
        "{confirmed} confirmadas ({bookings} agendamentos, {records} registros; {retried} só na repetição), {refused} recusadas por horário ocupado",
        "{confirmed} confirmed ({bookings} bookings, {records} records; {retried} only on a retry), {refused} refused for a taken slot";
    open_writes(undecided, failed) = "{undecided} sem decisão, {failed} falhas", "{undecided} undecided, {failed} failed";
    first_failure(why) = "primeira falha: {why}", "first failure: {why}";
    all_decided(writes) = "toda gravação foi decidida: {writes}", "every write was decided: {writes}";
    check_step() = "Conferência", "Checks";
    writes_found(node, found, confirmed, lost, different, unexpected) =
        "{node}: {found} de {confirmed} gravações confirmadas estão lá, {lost} perdidas, {different} diferentes, {unexpected} a mais",
        "{node}: {found} of {confirmed} confirmed writes are there, {lost} lost, {different} different, {unexpected} unexpected";
    digest(node, engine, index, rows, content, chain) =
        "{node} ({engine}): índice {index}, {rows} linhas, conteúdo {content}…, cadeia {chain}…",
        "{node} ({engine}): index {index}, {rows} rows, content {content}…, chain {chain}…";
    digests_equal(index) =
        "as três cópias são iguais no índice {index} (fjall e sled)",
        "the three copies are equal at index {index} (fjall and sled)";
    overlaps(bookings, units, professionals, rooms, patients) =
        "{bookings} agendamentos de {units} unidades: {professionals} sobreposições de profissional, {rooms} de sala, {patients} de paciente",
        "{bookings} bookings in {units} units: {professionals} overlaps of a professional, {rooms} of a room, {patients} of a patient";

    cut_off_step(unit) = "{unit} fica sem internet e continua trabalhando", "{unit} loses its internet and keeps working";
    provisional_accepted(unit) =
        "{unit}, sem internet, aceitou como provisórios: paciente, agendamento, evolução e foto",
        "{unit}, without internet, provisionally accepted a patient, a booking, a note and a photograph";
    rival_booking(unit) =
        "enquanto isso, {unit} confirmou o mesmo horário da mesma profissional",
        "meanwhile, {unit} confirmed the same slot of the same professional";
    delivered() = "a internet voltou: trabalho provisório entregue", "the internet is back: provisional work delivered";
    provisional_read(reader, unit) =
        "{reader} lê a evolução e a foto que {unit} fez sem internet, byte a byte",
        "{reader} reads the note and the photograph that {unit} made without internet, byte for byte";
    collision(unit, count) =
        "o agendamento confirmado ficou; pendências em {unit}: {count}",
        "the confirmed booking stays; pending items in {unit}: {count}";

    gateway_step() =
        "Um programa que só conhece o acesso de contingência continua gravando quando uma unidade cai",
        "A program that knows only the gateway keeps writing when a unit dies";
    gateway_moved(lost, next) =
        "{lost} caiu; o acesso de contingência gravou por {next}", "{lost} died; the gateway wrote through {next}";

    proof_step() =
        "A prova 3-2-1: três cópias, duas mídias, uma fora, nenhum erro",
        "The 3-2-1 proof: three copies, two media, one off-site, no errors";
    off_site() = "fora", "off-site";
    in_unit() = "unidade", "unit";
    holder(chunks, proved, challenged, missing) =
        "{chunks} blocos, {proved} de {challenged} sorteados provados, {missing} faltam",
        "{chunks} chunks, {proved} of {challenged} random samples proved, {missing} missing";
    holds() = "3-2-1 cumprida", "3-2-1 holds";
    holds_simulated() = "3-2-1 cumprida, com mídias simuladas", "3-2-1 holds (simulated media)";
    does_not_hold() = "3-2-1 NÃO cumprida", "3-2-1 does NOT hold";
    with_findings(verdict, count) = "{verdict}; {count} achados", "{verdict}; {count} findings";

    drill_step() =
        "Simulado: o disco de uma unidade falhou, e tudo volta do backup de outro nó",
        "Drill: a unit's disk has failed, and everything comes back from another node's backup";
    restored(restored, live, what, rpo, rto) =
        "{restored} de {live} {what}: RPO {rpo}, RTO {rto}", "{restored} of {live} {what}: RPO {rpo}, RTO {rto}";
    drill_passed() = "simulado aprovado", "the drill passed";
    drill_failed(why) = "simulado NÃO aprovado: {why}", "the drill FAILED: {why}";

    verdict_step() = "Veredito", "Verdict";
    promises() = "Promessas", "Promises";
    goals() = "Metas de tempo e memória", "Goals for time and memory";
    with_goal(text, limit) = "{text} (meta {limit})", "{text} (goal {limit})";
    failed() = "FALHOU", "FAILED";
    missed() = "fora da meta", "missed";
    figures_in(file) = "Números em {file}", "The figures are in {file}";
    finished(took) = "Fim, em {took}.", "Finished in {took}.";
}
