//! The words that people use in the names of folders and files, normalised by [`values::comparison_key`](crate::values::comparison_key).

use std::collections::HashMap;
use std::sync::LazyLock;

/// The class of a known word.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum WordClass {
    /// Marks the adjacent number as a patient's.
    Marker,
    /// Names the kind of file.
    Kind(&'static str),
    /// Makes the words around it the name of a clinic.
    Institution,
    /// Marks the following name as a professional's.
    Title,
    /// Names a folder whose subfolders a camera or a CD numbers.
    Device,
    /// A word for a relative. The adjacent name may be the patient's or the relative's.
    Relative,
    Month,
    /// Any other word that is not a name.
    Ordinary,
    /// Joins the parts of a name.
    Particle,
    /// A frequent given name or surname in Brazil.
    CommonName,
}

const WORDS_BY_CLASS: [(WordClass, &str); 13] = [
    (WordClass::Marker, "paciente pac patient prontuario pront ficha cliente id cod codigo cpf"),
    (WordClass::Kind("before"), "antes before pre preop"),
    (WordClass::Kind("after"), "depois after pos post posop apos"),
    (WordClass::Kind("term"), "termo termos consentimento consentimentos tcle consent consents"),
    (
        WordClass::Kind("exam"),
        "exame exames exam exams laudo laudos rx raio raios raiox xray radiografia radiografias panoramica periapical tomografia \
         tomografias ultrassom ressonancia",
    ),
    (
        WordClass::Institution,
        "clinica clinic consultorio hospital odonto odontologia laboratorio instituto unidade radiologia ltda",
    ),
    (WordClass::Title, "dr dra doutor doutora dentista"),
    (WordClass::Relative, "mae pai filha esposa esposo marido"),
    (WordClass::Device, "dicom dcim"),
    (
        WordClass::Month,
        "janeiro fevereiro abril maio junho julho agosto setembro outubro novembro dezembro jan fev abr mai jun jul ago set out nov dez",
    ),
    (
        WordClass::Ordinary,
        "pacientes patients prontuarios fichas clientes foto fotos fotografia fotografias photo photos imagem imagens image images img \
         dsc picture pictures documento documentos documentacao document documents doc docs anexo anexos attachment attachments arquivo \
         arquivos file files pasta pastas folder folders dados data media midia upload uploads download downloads backup export exports \
         exportacao import importacao sistema copia copy novo nova novos antigo antiga antigos old new todos outros geral tmp temp test \
         teste scan scans scanner digitalizado digitalizados digitalizacao whatsapp at cd dvd serie series estudo study lote parte part \
         consulta consultas sessao visita retorno tratamento avaliacao anamnese evolucao receita receitas atestado orcamento contrato \
         assinado uso dente frente frontal perfil lateral direita direito esquerda esquerdo superior inferior oclusal intraoral extraoral \
         sorriso rosto face inicial final durante logo por para com sem em per for each of the and nasc nascimento dn x pdf jpg zip",
    ),
    (WordClass::Particle, "de da do das dos e d"),
    (
        WordClass::CommonName,
        "maria ana jose joao antonio francisco carlos paulo pedro lucas luiz luis marcos gabriel rafael daniel marcelo bruno eduardo \
         felipe rodrigo manoel mateus andre fernando fabio leonardo gustavo guilherme leandro tiago ricardo jorge miguel arthur davi \
         francisca antonia adriana juliana marcia fernanda patricia aline sandra camila amanda bruna jessica leticia julia luciana \
         vanessa mariana gabriela vera vitoria larissa claudia beatriz luana rita sonia renata helena alice laura carla paula lucia \
         silva santos oliveira souza sousa rodrigues ferreira alves pereira lima gomes costa ribeiro martins carvalho almeida lopes \
         soares fernandes vieira barbosa rocha dias andrade moreira nunes marques machado mendes freitas cardoso ramos goncalves \
         santana teixeira araujo melo barros pinto castro campos moura cavalcante correia batista monteiro moraes miranda prado reis \
         borges azevedo cunha farias nogueira tavares",
    ),
];

static CLASS_BY_WORD: LazyLock<HashMap<&str, WordClass>> = LazyLock::new(|| {
    WORDS_BY_CLASS.iter().flat_map(|(meaning, words)| words.split_whitespace().map(|word| (word, *meaning))).collect()
});

pub(super) fn classify_word(key: &str) -> Option<WordClass> {
    CLASS_BY_WORD.get(key).copied()
}
