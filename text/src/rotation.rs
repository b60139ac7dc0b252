//! Sentences about pages and the operator's own files during a change of the root.

crate::sentences::sentences! {
    page_of(node) = "página de {node}", "page of {node}";
    pages_behind(nodes) =
        "Atenção: a página destes nós não confirmou a nova raiz: {nodes}. Ela está parada ou é de uma versão anterior, e perde o \
         acesso no passo switch. Inicie-a antes, ou copie o ca.crt da autoridade certificadora para /var/lib/plantao-web, \
         reinicie-a e repita o switch.",
        "Warning: the page of these nodes has not confirmed the new root: {nodes}. It is stopped or of an earlier version, and \
         loses its access at the step switch. Start it before, or copy the authority's ca.crt to /var/lib/plantao-web, \
         restart it and repeat switch.";
    own_roots() = "O contexto deste computador já tem o novo ca.crt.", "This computer's context has the new ca.crt already.";
    own_renewed() = "O certificado deste computador foi renovado.", "This computer's certificate is renewed.";
    left(names) = "Ainda na raiz antiga: {names}.", "Still under the old root: {names}.";
    operators_left() =
        "Cada operator/NOME é o acesso de outro computador. Para renová-lo, execute nele, com o pendrive e o papel: \
         plantao context setup ENDEREÇO_DE_UM_NÓ\nSe ninguém mais usa o comando plantao nele: plantao pki revoke operator/NOME",
        "Each operator/NAME is the access of another computer. To renew it, run this there, with the stick and the paper: \
         plantao context setup ADDRESS_OF_A_NODE\nIf nobody uses the plantao command there any more: plantao pki revoke operator/NAME";
    root_unchanged() =
        "A raiz NÃO mudou agora: a última troca já tinha terminado. Para trocar de novo: plantao pki rotate-ca start",
        "The root did NOT change now: the last change had already finished. To change it again: plantao pki rotate-ca start";
    copy_stick() =
        "Copie o pendrive de novo para o pendrive reserva: a rede recusa a cópia antiga.",
        "Copy the stick to your spare stick again: the network refuses the old copy.";
}
