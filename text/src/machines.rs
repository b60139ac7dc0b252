//! Sentences about the keys of a machine that leaves the network.

crate::sentences::sentences! {
    will_revoke(names) =
        "Serão revogados os certificados do servidor que sai: {names}.",
        "This revokes the certificates of the server that leaves: {names}.";
    revoked(names) = "Certificados revogados: {names}.", "Certificates revoked: {names}.";
    own_is_revoked(name) =
        "Atenção: isto revoga o seu próprio certificado ({name}), que você está usando agora. Para ter acesso de \
         novo, use o pendrive da autoridade certificadora e a chave de recuperação → plantao context setup ENDEREÇO",
        "Warning: this revokes your own certificate ({name}), which you are using now. To get access again, you need \
         the CA drive and the recovery key → plantao context setup HOST";
    own_is_exchanged(name) =
        "Atenção: isto revoga o seu próprio certificado, que também estava no servidor {name}. Antes disso, este \
         computador recebe outro.",
        "Warning: this revokes your own certificate, which was also on the server {name}. This computer gets another one first.";
    revoke_later(name, node) =
        "Os certificados do servidor antigo de {name} ainda valem. Depois de desligá-lo → plantao pki revoke {node} --machine",
        "The certificates of the old server of {name} are still valid. Once it is switched off → plantao pki revoke \
         {node} --machine";
    not_known(node) =
        "O cluster não conhece o certificado do nó {node}, e ele continua valendo → plantao pki revoke node/{node} \
         --dir DIRETÓRIO --push",
        "The cluster does not know the certificate of node {node}, which stays valid → plantao pki revoke node/{node} \
         --dir DIR --push";
    root_key_stays(name) =
        "A chave raiz que estava no servidor antigo de {name} continua válida até uma troca de chaves. Ela abre os \
         dados que ficaram nele e os backups. Guarde o disco até plantao compliance 321 não apontar cópias em \
         falta, e só então apague-o com o pendrive das chaves; em caso de furto, avise hoje o \
         encarregado de dados e troque as chaves → plantao keys rotate",
        "The root key on the old server of {name} is valid until you change the keys. It opens the data on that \
         server and the backups. Keep its disk until plantao compliance 321 finds no missing copy, and only then \
         erase it and its key drive; after a theft, tell the data protection officer \
         today, and change the keys → plantao keys rotate";
    still_sealed(names) =
        "■ O servidor entrou, mas há unidades sem a chave raiz, que não leem dados de pacientes: {names} → digite a \
         chave de recuperação em uma delas: systemctl stop plantaod && plantaod unseal && systemctl start plantaod",
        "■ The server has joined, but these units lack the root key and cannot read patient data: {names} → type the \
         recovery key at one of them: systemctl stop plantaod && plantaod unseal && systemctl start plantaod";
    browsers_trust_anew(name) =
        "O sistema web de {name} tem um raiz.crt novo: instale-o nos navegadores da unidade.",
        "The web app of {name} has a new raiz.crt: install it in the unit's browsers.";
}
