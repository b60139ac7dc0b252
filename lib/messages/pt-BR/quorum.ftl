quorum-plan = Plano: o cluster continua só com { $keep } (recuperação nº { $incarnation }); todos os outros nós são recusados para sempre e precisam entrar como novos
quorum-silent = ■ Não respondem: { $names } → antes de continuar, desligue esses servidores
quorum-loss = Nada do que foi confirmado até { $at } (índice { $index }) se perde. Você perde o que só os outros nós receberam depois disso
quorum-would-do = O cluster aceitaria o comando agora. Nada foi feito.
quorum-accepted = Aceito. O nó reinicia sozinho com os dados recuperados.
quorum-done = cluster recuperado (recuperação nº { $incarnation })
quorum-next = Agora só há uma cópia dos dados → para cada servidor novo: plantao member add NOME
