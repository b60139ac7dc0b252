change-closed = { $name } confirmou que parou e, se tem tranca, que tirou as chaves da memória. Os dados continuam no disco: guarde-o em segurança; senão, trate-o como furtado.
change-may-be-open = { $name } não confirmou que se trancou, e ainda pode estar desbloqueado. Desligue-o e guarde o disco em segurança; senão, trate-o como furtado.
change-open-while-powered = Se { $name } não ficou sem energia desde o último contato, ainda pode estar desbloqueado, com as chaves na memória.
change-holds-work = ▲ { $name } tem trabalho provisório ou arquivos pendentes que o cluster não aceitará depois da remoção → veja em plantao outbox e espere o envio, ou guarde o disco para plantao outbox import
change-suspends-browsers = ▲ Isto suspende os navegadores de { $name } ({ $count }). Quem trabalha pelo acesso de contingência fica parado até um gestor confirmá-los em Proteção → avise um gestor antes
change-portable-router = { $name } é uma máquina virtual ou usa rede por USB. Se o roteador dele é o próprio hospedeiro ou um modem, o ladrão o leva junto, e a mudança de lugar não é detectada. Nesse caso, só suspender o desbloqueio automático protege os dados.
change-moved = O nó e o sistema web passaram de { $old } para { $new }. Veja o que falta em: plantao todo
change-not-moved = Este servidor já usa { $new }. Nada mudou.
change-other-peer-address = Os outros nós chamam este servidor em { $peer }. Se esse não é o endereço público dele, corrija peer_address em { $file } e reinicie o nó.
change-restart-by-hand = Reinicie o nó e o sistema web, que aqui não rodam sob o systemd.
change-moved-browsers =
    o endereço do sistema em { $name } mudou de { $old } para { $new }
    em cada navegador da unidade, instale a raiz nova (raiz.crt), troque o favorito para https://{ $new } e entre uma vez; corrija o endereço nos programas da clínica
change-moved-computer =
    o script de backup de { $name } tem o endereço antigo do sistema
    plantao computer renew { $name }, e instale e execute o script novo
change-what-remains = A unidade não tem agendamentos futuros. O que falta fica em plantao todo:
change-retired-people =
    pessoas que só trabalham em { $unit }, que está fora de uso, e ainda entram: { $count }
    veja quem são em plantao person list; encerre cada acesso com plantao person end, ou mude a unidade na página Pessoas
change-retired-computer =
    o computador de { $unit }, que está fora de uso, ainda recebe todos os dados
    com ele ligado: plantao member remove { $name } --reason 'unidade fechada'
change-retired-things =
    { $unit } está fora de uso, e pode ter deixado códigos de desbloqueio, navegadores e programas
    recolha todas as cópias do código de desbloqueio, se há tranca; um gestor encerra os navegadores em Proteção; encerre os programas e backups só dessa unidade
change-even-voters =
    há { $count } votantes, e o sistema suportaria mais uma falha se { $name } votasse
    plantao member promote { $name } --reason 'número ímpar'
change-reprint =
    a instalação mudou depois da impressão dos roteiros e da folha do sucessor
    plantao runbook --out roteiros --force, e troque os impressos
change-left-by-operator = Este operador criou o seguinte:
change-legacy-stays = Tudo isso continua valendo. Para encerrar, repita o comando com --cascade.
change-misses-new-hub = { $name } não responde, e não ficará sabendo do endereço novo. Ligue-o antes; ou, depois, aponte para lá o nome de DNS antigo ou o node.search_addresses dele. Se ele tem tranca, vai pedir o código de desbloqueio.
change-its-key = a chave { $name }
change-its-invitation = o convite de { $login }
change-its-rotation = a troca de chaves em andamento
change-unknown-makers = O cluster não sabe quem fez estas chaves. Revogue as que estavam naquele computador: { $names }
change-end-them = Encerrar isso também? Os programas com essas chaves param. [s/N]
change-steps-ended = A partir do formato 8, isto encerra também o que o operador deixou em aberto: convites, tokens, troca de chaves, pausa, manutenção, troca de líder agendada e liberação para excluir backups.
change-legacy-unknown = As chaves e os convites que este operador fez podem continuar valendo. Para vê-los, repita o comando em outro computador.
change-all-ended = Tudo isso foi encerrado.
change-type-paper-back = Digite a chave de recuperação, como você a anotou:{" "}
change-other-paper = Não confere. Compare o que você anotou com a chave de recuperação acima.
