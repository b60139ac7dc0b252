//! What the tool says about images and signed terms.

use crate::sentences::sentences;

sentences! {
    without_consent() = "sem consentimento registrado", "no consent is registered";
    treatment_only() =
        "Imagens sem consentimento registrado vieram de uma importação e servem só para o tratamento: não as publique nem as \
         use em pesquisa ou ensino.",
        "Images without a registered consent came with an import and are for treatment only: do not publish them or use them \
         for research or teaching.";
    index_left_out(path) =
        "{path} é só o índice do CD e não foi guardado.",
        "{path} is only the index of the CD, and was not stored.";
    unconfirmed_patient(path) =
        "▲ {path}: o cabeçalho DICOM não confirma que o exame é deste paciente → confira; se for de outro: plantao file withdraw",
        "▲ {path}: the DICOM header does not confirm that the exam is this patient's → check it; if it is another's: plantao \
         file withdraw";
    no_thumbnail(image) =
        "▲ {image}: a imagem não tem miniatura (PLT-1628) → baixe-a sem --thumbnail",
        "▲ {image}: the image has no thumbnail (PLT-1628) → get it without --thumbnail";
    scan_kept_as_term(path, document) =
        "{path} tem mais de 48 KiB e foi guardado como o termo assinado deste consentimento. Para abri-lo: plantao file get \
         {document}",
        "{path} is larger than 48 KiB, and was stored as the signed consent form of this consent. To open it: plantao \
         file get {document}";
}
