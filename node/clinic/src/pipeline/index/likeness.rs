//! The one rule for probable duplicates (docs/decisions/application.md). Families share surnames and telephones, twins a birthday, and
//! fathers and sons a name.
//!
//! | the birth dates | two registrations with one first name are alike if |
//! |---|---|
//! | are equal | one name is part of the other; or they share a telephone and have no names of twins |
//! | differ within one year | they share the whole name and a telephone |
//! | are not both known | one name is part of the other and they share a telephone; or they share the whole name and one has no telephone |

use super::criterion::SearchFields;
use super::names::FoldedName;
use crate::pipeline::content::phones::LOCAL_DIGITS;

impl<'a> SearchFields<'a> {
    /// Whether two registrations are probably one person. No two patients share a CPF, so two with a CPF are different people.
    pub(crate) fn is_probable_duplicate(&self, other: &Self) -> bool {
        let is_dated = !self.birth_date.is_empty() && !other.birth_date.is_empty();
        if (self.has_cpf && other.has_cpf) || (is_dated && self.birth_date.get(..4) != other.birth_date.get(..4)) {
            return false;
        }
        let shares_phone =
            self.local_phone_numbers().any(|ours| other.local_phone_numbers().any(|theirs| ours == theirs));
        let lacks_phone = self.local_phone_numbers().next().is_none() || other.local_phone_numbers().next().is_none();
        let are_alike = |ours: &FoldedName<'a>, theirs: &FoldedName<'a>| {
            let is_whole = ours.letters_without_particles() == theirs.letters_without_particles();
            let is_part = || is_whole || ours.is_part_of(theirs) || theirs.is_part_of(ours);
            let have_surnames =
                ours.words_after_first().next().is_some() && theirs.words_after_first().next().is_some();
            match (is_dated, self.birth_date == other.birth_date, shares_phone) {
                _ if !is_whole && ours.phonetic_first_name() != theirs.phonetic_first_name() => false,
                (true, true, true) => is_part() || !ours.may_be_twin_of(theirs),
                (true, true, false) => is_whole || (have_surnames && is_part()),
                (true, false, _) => is_whole && shares_phone,
                (false, _, true) => is_part() && ours.generation_suffix() == theirs.generation_suffix(),
                (false, _, false) => is_whole && have_surnames && lacks_phone,
            }
        };
        self.names().any(|ours| other.names().any(|theirs| are_alike(&ours, &theirs)))
    }

    /// Returns the likeness keys. Any two registrations that are alike share one of these texts.
    pub(crate) fn duplicate_match_keys(&self) -> impl Iterator<Item = String> {
        self.names().flat_map(|name| {
            let first = name.phonetic_first_name();
            let numbers = self.local_phone_numbers().chain([self.birth_date]).filter(|it| !it.is_empty());
            numbers.map(move |it| format!("{first}{it}")).chain([name.letters_without_particles()])
        })
    }

    /// Returns the patient's telephone numbers without area codes.
    pub(crate) fn local_phone_numbers(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.phones().filter_map(|phone| phone.get(phone.len().checked_sub(LOCAL_DIGITS)?..))
    }
}

#[cfg(test)]
mod tests {
    use crate::pipeline::DemographicsContent;
    use crate::pipeline::index::criterion::PackedSearchFields;
    use std::collections::{BTreeMap, BTreeSet};

    /// "name;birth date;telephone;CPF"
    fn person(line: &str) -> PackedSearchFields {
        let mut parts = line.split(';').map(str::to_owned);
        let [name, birth_date, phone, cpf] = [(); 4].map(|()| parts.next().unwrap_or_default());
        let phones = Vec::from_iter((!phone.is_empty()).then(|| format!("119{phone:0>8}")));
        PackedSearchFields::from_demographics(&DemographicsContent {
            name,
            birth_date,
            phones,
            cpf,
            ..Default::default()
        })
    }

    #[test]
    fn respelled_names_count_as_duplicate_patients_but_relatives_do_not() {
        for (one, other, expected) in [
            ("Débora D'Ávila Lins;1979-05-02", "Deborah Davila Lins;1979-05-02", true),
            ("Luiz C. de Souza;1979-05-02;1", "Luis Carlos Sousa;1979-05-02;2;cpf", true),
            ("Ana Souza;1979-05-02;1", "Ana Lima;1979-05-02;1", true),
            ("Ana Souza;1979-05-02;1", "Ana Souza;1979-02-05;1", true),
            ("Ana de Souza", "Ana Souza;1979-05-02;1", true),
            ("Ana;;1", "Ana Souza;1979-05-02;1", true),
            ("Ana Souza;1979-05-02;1;cpf", "Ana Souza;1979-05-02;1;other", false),
            ("Ana Souza;;2", "Ana Souza;1979-05-02;1", false),
            ("Maria Clara Reis;2019-05-02;1", "Maria Eduarda Reis;2019-05-02;1", false),
            ("Gabriel Reis;2019-05-02;1", "Gabriela Reis;2019-05-02;1", false),
            ("José Reis;1950-05-02;1", "José Reis;1979-05-02;1", false),
            ("José Reis;;1", "José Reis Jr.;1979-05-02;1", false),
        ] {
            let pair = [one, other].map(person);
            let [ours, theirs] = pair.each_ref().map(PackedSearchFields::fields);
            assert_eq!(
                [ours.is_probable_duplicate(&theirs), theirs.is_probable_duplicate(&ours)],
                [expected; 2],
                "{one} and {other}"
            );
            assert!(
                !expected || ours.duplicate_match_keys().any(|key| theirs.duplicate_match_keys().any(|it| it == key)),
                "{one} and {other}"
            );
        }
    }

    /// Half have no CPF, and a tenth no birth date or no telephone. The first words of each list are the most common.
    #[test]
    fn at_most_25_of_5000_different_people_look_like_duplicates() {
        const FIRST: &str = "Maria Ana José João Antônio Francisco Carlos Paulo Pedro Lucas Luiz Marcos Gabriel Rafael \
            Francisca Daniel Marcelo Bruno Eduardo Felipe Raimundo Rodrigo Antônia Manoel Mateus André Adriana Juliana Márcia \
            Fernando Fernanda Patrícia Aline Fábio Sandra Camila Amanda Bruna Jéssica Letícia Júlia Luciana Vanessa Mariana \
            Gabriela Vera Vitória Larissa Cláudia Beatriz";
        const LAST: &str = "Silva Santos Oliveira Souza Pereira Ferreira Lima Alves Rodrigues Costa Gomes Nascimento Araújo \
            Ribeiro Almeida Jesus Barbosa Soares Carvalho Martins Lopes Vieira Rocha Dias Gonçalves Fernandes Santana Andrade \
            Batista Campos Mendes Cardoso Teixeira Freitas Marques Nunes Ramos Moreira Machado Reis";
        const SECOND: [&str; 6] = ["Clara", "Eduarda", "Henrique", "Luísa", "Miguel", "Vítor"];
        let seed = std::cell::Cell::new(97_u64);
        let draw = |below: usize| {
            seed.set(seed.get().wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1));
            (seed.get() >> 33) as usize % below
        };
        let word = |list: &'static str| {
            let all = Vec::from_iter(list.split(' '));
            all[draw(all.len()).min(draw(all.len()))]
        };
        let mut people = Vec::new();
        while people.len() < 5_000 {
            let (first, family, phone) =
                (word(FIRST), format!("{} {}", word(LAST), word(LAST)), people.len().to_string());
            let day = |from: usize| format!("{}-{:02}-{:02}", from + draw(40), 1 + draw(12), 1 + draw(28));
            let (old, young, nth) = (day(1940), day(1985), draw(SECOND.len() - 1));
            let household = match draw(20) {
                0 => [nth, nth + 1].map(|nth| (format!("{first} {} {family}", SECOND[nth]), &young)).to_vec(),
                1 | 2 => vec![(format!("{first} {family}"), &old), (format!("{first} {family} Filho"), &young)],
                3..=8 => vec![(format!("{first} {} {family}", SECOND[nth]), &young)],
                _ => vec![(format!("{first} {family}"), if draw(2) == 0 { &old } else { &young })],
            };
            for (name, born) in household {
                let [born, phone, cpf] = [(born.as_str(), 10), (&phone, 10), ("cpf", 2)]
                    .map(|(text, odds)| if draw(odds) == 0 { "" } else { text });
                people.push(person(&format!("{name};{born};{phone};{cpf}")));
            }
        }
        let (mut groups, mut warned) = (BTreeMap::<String, Vec<usize>>::new(), BTreeSet::new());
        for (at, one) in people.iter().map(PackedSearchFields::fields).enumerate() {
            for key in one.duplicate_match_keys() {
                let group = groups.entry(key).or_default();
                warned.extend(
                    group
                        .iter()
                        .filter(|other| one.is_probable_duplicate(&people[**other].fields()))
                        .flat_map(|other| [at, *other]),
                );
                group.push(at);
            }
        }
        assert!(warned.len() <= 25, "{} get a warning", warned.len());
    }
}
