pki-page-of = sistema web de { $node }
pki-pages-behind = Atenção: o sistema web destes nós não confirmou a nova raiz: { $nodes }. Ele está parado ou é de uma versão anterior, e perde o acesso no passo switch. Inicie-o antes, ou copie o ca.crt da autoridade certificadora para /var/lib/plantao-web, reinicie-o e repita o switch.
pki-own-roots = O contexto deste computador já tem o novo ca.crt.
pki-own-renewed = O certificado deste computador foi renovado.
pki-key-exists = { $path } já existe, e o pki issue não substitui chaves. Para um certificado novo, indique outra pasta em --out. Para renovar um que não foi revogado: plantao pki renew --now --out { $out } { $name }
pki-left = Ainda na raiz antiga: { $names }.
pki-operators-left =
    Cada operator/NOME é o acesso de outro computador. Para renová-lo, execute nele, com o pendrive da AC e a chave de recuperação: plantao context setup ENDEREÇO_DE_UM_NÓ
    Se ninguém mais usa o comando plantao nele: plantao pki revoke operator/NOME
pki-root-unchanged = A raiz NÃO mudou agora: a última troca já tinha terminado. Para trocar de novo: plantao pki rotate-ca start
pki-copy-stick = Copie o pendrive da AC de novo para o pendrive reserva: o cluster recusa a cópia anterior.
pki-revokes =
    Será revogado: { $identity } · nº de série { $serial } · válido até { $until }{ $node ->
        [true] {" "}· é um nó: fica fora do cluster até receber outro certificado
       *[false] {""}
    }
pki-not-pushed = Os nós ainda não sabem da revogação → envie a nova lista: plantao pki crl --push
pki-roots-without-key =
    Sem lista de revogação para { $count } { $count ->
        [1] certificado raiz
       *[other] certificados raiz
    }: a chave que a assinaria não está mais aqui.
pki-renews = Nós cujos certificados serão renovados, um por vez: { $nodes }
pki-none-due = Nenhum nó precisa de certificado novo antes de { $next }.
pki-outside-window = Fora do horário { $window }: nada foi feito.
pki-root-added = Todos os nós já aceitam também a nova raiz. O sistema web a recebe sozinho. Troque o ca.crt dos programas e dos outros operadores por { $bundle } e só então → plantao pki rotate-ca switch
pki-switches = A nova raiz passa a assinar, e estes nós recebem certificados novos, um por vez: { $nodes }. Sistemas web, pessoas e programas que continuam com a raiz antiga até a renovação: { $others }.
pki-switched = Certificados de pessoas e programas que falta renovar: { $others } (plantao pki renew --now --out DIR NOME, com o nome do arquivo, sem .crt). Depois → plantao pki rotate-ca finish
pki-finishes = A raiz antiga deixa de valer. Certificados de pessoas e programas que deixam de valer com ela: { $others }.
pki-finished = Agora o cluster só confia no novo certificado raiz. Troque o ca.crt de todos os que usam o cluster por { $bundle }.
