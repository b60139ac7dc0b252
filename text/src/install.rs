//! Sentences of the first day: `plantaod setup`, invitations, access and leases.

crate::sentences::sentences! {
    ask_network() = "Nome do cluster", "Name of the cluster";
    ask_former_network() =
        "Nome que o cluster tinha (plantao backup verify o mostra)",
        "Name that the cluster had (plantao backup verify shows it)";
    ask_name() = "Nome deste servidor (o nome curto da unidade)", "Name of this server (its unit's short name)";
    ask_address() = "Endereço pelo qual as outras unidades o alcançam", "Address at which other units reach it";
    ask_medium() = "Pendrive para a autoridade certificadora", "USB drive for the certificate authority";
    ask_paper() = "Chave de recuperação: ", "Recovery key: ";
    paper(phrase) =
        "Anote a chave de recuperação e guarde-a longe dos servidores. Ela não aparece de novo:\n    {phrase}",
        "Write down the recovery key and keep it away from the servers. It is not shown again:\n    {phrase}";
    keys_beside_data(directory) =
        "Atenção: as chaves ficam em {directory}, no mesmo disco dos dados. Quem levar esse disco lê o que as chaves abrem. \
         Criptografe esse disco.",
        "Warning: the keys are in {directory}, on the same disk as the data. A thief of that disk can read all that the keys \
         open. Encrypt that disk.";
    keys_on_system_disk(directory) =
        "Atenção: as chaves ficam em {directory}, no disco do sistema. Quem levar o servidor leva as chaves e os \
         dados. Criptografe os discos.",
        "Warning: the keys are in {directory}, on the system disk. A thief of this server gets the keys and the data. \
         Encrypt its disks.";
    resuming(name) = "A instalação de {name} ficou incompleta. Continuando de onde parou…", "The installation of {name} is unfinished. Continuing where it stopped…";
    finished(name) = "A instalação de {name} está concluída → plantao status", "The installation of {name} is finished → plantao status";
    service_enabled() = "Serviço plantaod ativado.", "Service plantaod enabled.";
    runs_without_systemd(process, log) =
        "O nó roda como processo {process}, sem systemd, e não volta sozinho após reiniciar. Log: {log}",
        "The node runs as process {process}, without systemd, and will not return after a reboot. Log: {log}";
    network_ready(network, medium) =
        "Cluster {network} pronto. Para cada outro servidor: plantao member add NOME\n\
         Ao terminar, retire {medium} e guarde-o separado da chave de recuperação.",
        "Cluster {network} is ready. For each further server: plantao member add NAME\n\
         When you are done, remove {medium} and keep it apart from the recovery key.";

    invite(name, until) =
        "No servidor {name}, execute como root até {until} e deixe este comando aberto:",
        "On the server {name}, run this as root by {until}, and keep this command running:";
    waiting_for_call(address) =
        "Aguardando a conexão do cluster em {address}…\n\
         Se demorar mais que alguns segundos, confira esse endereço e o firewall deste servidor.",
        "Waiting for the cluster to connect to {address}…\n\
         If this takes more than a few seconds, check that address and this server's firewall.";
    calls_out_only(address) =
        "O cluster não consegue se conectar a este servidor em {address}, como acontece atrás de CGNAT. Ele funciona \
         assim mesmo, só com conexões de saída.\n\
         Se ele deveria receber conexões, interrompa com Ctrl+C e corrija o endereço ou o firewall.",
        "The cluster cannot connect to this server at {address}, as is usual behind CGNAT. It works all the same, \
         with outgoing connections only.\n\
         If it should accept connections, press Ctrl+C and correct the address or the firewall.";
    maybe_behind_nat(name, address) =
        "{name} vai se conectar a {address}, que é um endereço de rede local. Se {name} está em outra rede, sem VPN, \
         interrompa com Ctrl+C e repita com o endereço público de {name}: --call ENDEREÇO",
        "{name} will connect to {address}, which is an address of a local network. If {name} is in another network, \
         without a VPN, press Ctrl+C and repeat with the public address of {name}: --call ADDRESS";
    show_code(code) = "Código {code}. Aguardando a confirmação do operador…", "Code {code}. Waiting for the operator to confirm…";
    applicant(name, address, code) =
        "{name} respondeu de {address} com o código {code}.", "{name} answered from {address} with the code {code}.";
    ask_code() = "O novo servidor mostra o mesmo código? [s/N]", "Does the new server show the same code? [y/N]";
    script_sends_code() =
        "Sem terminal, nem “s” nem --yes confirmam: envie pela entrada padrão o código que o novo servidor mostra.",
        "Without a terminal, neither “y” nor --yes confirms: write the code that the new server shows to \
         standard input.";
    joined(name, network) = "{name} entrou no cluster {network}.", "{name} has joined the cluster {network}.";
    waiting_for_start(name) = "Aguardando {name} iniciar…", "Waiting for {name} to start…";
    catching_up(name, entries) =
        "{name} está copiando os dados: faltam {entries} alterações.", "{name} is copying data: {entries} entries left.";
    caught_up(name, machines, voters) =
        "{name} está em dia. Servidores: {machines}; votantes: {voters}.",
        "{name} has caught up. Servers: {machines}; voters: {voters}.";
    none_may_fail() =
        "Com menos de três votantes, nenhum servidor pode falhar → plantao member add NOME",
        "With fewer than three voters, no server may fail → plantao member add NAME";

    port_silent(address) =
        "Ninguém atende em {address}: confira o endereço e libere as portas 7400 a 7402 no firewall daquele servidor. \
         Ainda tentando…",
        "Nobody answers at {address}: check the address, and open the ports 7400 to 7402 in that server's firewall. \
         Still trying…";
    only_relay(host) =
        "Em {host} só a porta dos nós atende, e nenhuma unidade respondeu por ela. Se lá roda o plantaod relay, \
         confira o search_addresses de cada unidade; um computador que nunca usou context setup não conhece as \
         unidades, então faça a substituição no servidor de uma delas. Se lá roda um nó, libere as portas 7400 e \
         7401. Ainda tentando…",
        "Only the port for nodes answers at {host}, and no unit has answered through it. If plantaod relay runs \
         there, check each unit's search_addresses; a computer that never used context setup does not know the units, \
         so do the replacement on a unit's server. If a node runs there, open the ports 7400 and 7401. Still trying…";
    access_ready(network) =
        "Acesso ao cluster {network} pronto → plantao status",
        "Access to {network} is ready → plantao status";
    access_named(name) =
        "O certificado deste computador se chama operator/{name}. Se o computador se perder: plantao pki revoke operator/{name}",
        "This computer's certificate is named operator/{name}. If the computer is lost: plantao pki revoke operator/{name}";
    wrong_paper() =
        "digite de novo, conferindo cada grupo com o que você anotou; veja também se a chave de recuperação e o \
         pendrive da AC são do mesmo cluster. Depois de uma troca de chaves interrompida, o pendrive da AC ainda abre \
         com a chave de recuperação antiga: repita plantao keys rotate",
        "type it again and compare each group with what you wrote down; also check that the recovery key and the CA \
         drive belong to the same cluster. After an interrupted key rotation the CA drive still opens with the former \
         recovery key: repeat plantao keys rotate";
    access_for_a_month() =
        "O cluster não confirmou, então este acesso vale 30 dias. Repita o comando quando ele voltar a gravar.",
        "The cluster did not confirm, so this access lasts 30 days. Repeat the command when the cluster accepts writes again.";
    leased() =
        "Não precisa de renovação: vale enquanto for usado ao menos a cada 90 dias.",
        "It needs no renewal: it works as long as it is used at least every 90 days.";
    how_to_use(files) =
        "Para usá-lo com o plantao, acrescente a um comando: --cert {files}.crt --key {files}.key",
        "To use it with plantao, add to a command: --cert {files}.crt --key {files}.key";
    not_recorded() =
        "Atenção: o cluster não registrou este certificado. Ele funciona, mas para revogá-lo acrescente --dir e \
         --push a plantao pki revoke.",
        "Warning: the cluster has not recorded this certificate. It works, but to revoke it, add --dir and --push to \
         plantao pki revoke.";
    without_host() =
        "Atenção: sem --host, programas em Python ou Node.js recusam este nó. Para plantaod relay, isso não importa.",
        "Warning: without --host, Python and Node.js programs refuse this node. That does not matter for plantaod relay.";
    lease_valid() = "válido", "valid";
    lease_left(days) =
        "válido; será suspenso se ficar mais {days} dias sem uso",
        "valid; lapses if unused for {days} more days";
    lease_lapsed() = "suspenso por falta de uso", "lapsed for lack of use";
    lease_expired() = "vencido", "expired";
    lease_provisional(state) = "{state} (provisório; existe outro sem prazo)", "{state} (temporary; a lasting one exists)";
    lease_revoked() = "revogado", "revoked";
    page_at(secure, plain) =
        "Sistema web da unidade, para os favoritos: https://{secure} · página de status: http://{plain}",
        "The unit's web app, to bookmark: https://{secure} · status page: http://{plain}";
    page_inside_ipv6(file) =
        "Os navegadores da rede IPv6 (/64) deste servidor contam como dentro da clínica. Para mudar: \
         PLANTAO_WEB_INSIDE, em {file}.",
        "Browsers in this server's IPv6 network (/64) count as inside the clinic. To change that: PLANTAO_WEB_INSIDE, in {file}.";
    page_not_local(file) =
        "Esse endereço não é de uma rede local. O sistema web só abre para as redes que você informar em \
         PLANTAO_WEB_INSIDE, em {file}.",
        "That address is not in a local network. The web app opens only for the networks that you name in \
         PLANTAO_WEB_INSIDE, in {file}.";
    page_process(process, log) =
        "O sistema web roda com o PID {process}, com log em {log}.",
        "The web app runs with PID {process} and logs to {log}.";
    page_missing() =
        "Sem sistema web: falta o programa plantao-web ao lado deste.",
        "No web app: plantao-web is missing beside this program.";
}
