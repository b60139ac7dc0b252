//! Sentences about pages and the operator's own files during a change of the root.

crate::sentences::sentences! {
    page_of(node) = "sistema web de {node}", "web app of {node}";
    pages_behind(nodes) =
        "Atenção: o sistema web destes nós não confirmou a nova raiz: {nodes}. Ele está parado ou é de uma versão \
         anterior, e perde o acesso no passo switch. Inicie-o antes, ou copie o ca.crt da autoridade certificadora \
         para /var/lib/plantao-web, reinicie-o e repita o switch.",
        "Warning: the web app of these nodes has not confirmed the new root: {nodes}. It is stopped or of an earlier \
         version, and loses its access at the step “switch”. Start it first, or copy the CA's ca.crt to \
         /var/lib/plantao-web, restart it and repeat switch.";
    own_roots() = "O contexto deste computador já tem o novo ca.crt.", "This computer's context has the new ca.crt already.";
    own_renewed() = "O certificado deste computador foi renovado.", "This computer's certificate is renewed.";
    left(names) = "Ainda na raiz antiga: {names}.", "Still under the old root: {names}.";
    operators_left() =
        "Cada operator/NOME é o acesso de outro computador. Para renová-lo, execute nele, com o pendrive da AC e a \
         chave de recuperação: plantao context setup ENDEREÇO_DE_UM_NÓ\n\
         Se ninguém mais usa o comando plantao nele: plantao pki revoke operator/NOME",
        "Each operator/NAME is the access of another computer. To renew it, run this there, with the CA drive and the \
         recovery key: plantao context setup ADDRESS_OF_A_NODE\n\
         If nobody uses the plantao command there any more: plantao pki revoke operator/NAME";
    root_unchanged() =
        "A raiz NÃO mudou agora: a última troca já tinha terminado. Para trocar de novo: plantao pki rotate-ca start",
        "The root did NOT change now: the last change had already finished. To change it again: plantao pki rotate-ca start";
    copy_stick() =
        "Copie o pendrive da AC de novo para o pendrive reserva: o cluster recusa a cópia anterior.",
        "Copy the CA drive to your spare drive again: the cluster refuses the earlier copy.";
}
