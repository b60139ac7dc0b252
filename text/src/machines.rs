//! Sentences about the keys of a machine that leaves the network.

crate::sentences::sentences! {
    will_revoke(names) =
        "Serão revogados os certificados do computador que sai: {names}.",
        "This revokes the certificates of the machine that leaves: {names}.";
    revoked(names) = "Certificados revogados: {names}.", "Certificates revoked: {names}.";
    own_is_revoked(name) =
        "Atenção: isto revoga o seu próprio certificado ({name}), que você está usando agora. Para ter acesso de novo, use o \
         pendrive da autoridade certificadora e a senha de papel → plantao context setup ENDEREÇO",
        "Warning: this revokes your own certificate ({name}), which you are using now. To get access again, you need the \
         authority's stick and the paper passphrase → plantao context setup HOST";
    own_is_exchanged(name) =
        "Atenção: isto revoga o seu próprio certificado, que também estava no computador {name}. Antes disso, este computador \
         recebe outro.",
        "Warning: this revokes your own certificate, which was also on the machine {name}. This computer gets another one first.";
    revoke_later(name, node) =
        "Os certificados do computador antigo de {name} ainda valem. Depois de desligá-lo → plantao pki revoke {node} --machine",
        "The certificates of the old machine of {name} are still valid. Once it is switched off → plantao pki revoke {node} --machine";
    not_known(node) =
        "A rede não conhece o certificado do nó {node}, e ele continua valendo → plantao pki revoke node/{node} --dir DIRETÓRIO --push",
        "The network does not know the certificate of node {node}, which stays valid → plantao pki revoke node/{node} --dir DIR --push";
    root_key_stays(name) =
        "A chave raiz que estava no computador antigo de {name} continua válida até uma troca de chaves. Ela abre os dados que \
         ficaram nele e os backups. Apague o disco e o pendrive de chaves; em caso de furto, avise hoje o encarregado de dados \
         e troque as chaves → plantao keys rotate",
        "The root key on the old machine of {name} is valid until you change the keys. It opens the data on that machine and \
         the backups. Erase its disk and its key stick; after a theft, tell the data protection officer today, and change the \
         keys → plantao keys rotate";
    still_sealed(names) =
        "■ O computador entrou, mas há unidades sem a chave raiz, que não abrem pacientes: {names} → digite a senha de papel em \
         uma delas: systemctl stop plantaod && plantaod unseal && systemctl start plantaod",
        "■ The machine has joined, but these units lack the root key and open no patient: {names} → type the paper passphrase \
         at one of them: systemctl stop plantaod && plantaod unseal && systemctl start plantaod";
    browsers_trust_anew(name) =
        "A página de {name} tem um raiz.crt novo: instale-o nos navegadores da unidade.",
        "The page of {name} has a new raiz.crt: install it in the unit's browsers.";
}
