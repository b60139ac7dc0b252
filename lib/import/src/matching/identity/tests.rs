use super::*;

const CPF: &str = "52998224725";
const OTHER_CPF: &str = "11144477735";

/// `name; birth date; CPF; telephone`, as far as they are known.
fn identity(text: &str) -> PersonIdentity<'static> {
    let part = |at| text.split(';').nth(at).unwrap_or_default().trim();
    PersonIdentity::new([part(0), ""], part(2), part(1), Phones::from_values([&part(3).to_owned()]))
}

#[test]
fn patients_with_one_id_match_only_if_birth_date_or_cpf_confirms_the_name() {
    let maria = identity(&format!("Maria  José da Silva; 1980-02-29; {CPF}"));
    for (other, agreement, why) in [
        (format!("Maria;; {CPF}"), IdentityMatch::Same, "CPF and first name"),
        (format!("Maria Prado; 1980-02-29; {CPF}"), IdentityMatch::Same, "she married"),
        (format!("Maria Helena Prado;; {CPF}"), IdentityMatch::Perhaps, "a relative with her CPF"),
        (format!("Maria Clara da Silva; 1980-02-29; {CPF}"), IdentityMatch::Perhaps, "twins with one CPF"),
        (format!("Mário José da Silva; 1980-02-29; {CPF}"), IdentityMatch::Perhaps, "her twin brother"),
        (format!("Theo da Silva; 2019-05-04; {CPF}"), IdentityMatch::Perhaps, "her child"),
        ("MARIA JOSE SILVA; 1980-02-29".into(), IdentityMatch::Same, "case and accents"),
        ("Maria J. Silva; 1980-02-29".into(), IdentityMatch::Same, "an initial"),
        ("Maria José Sylva; 1980-02-29".into(), IdentityMatch::Same, "one letter of the last name"),
        ("Maria Helena Prado; 1980-02-29".into(), IdentityMatch::Perhaps, "another name"),
        ("Maria José da Silva".into(), IdentityMatch::Perhaps, "a name is not enough"),
        (format!("Maria José da Silva; 1980-02-29; {OTHER_CPF}"), IdentityMatch::Perhaps, "two CPFs"),
        (format!("Maria; 1990-01-01; {OTHER_CPF}"), IdentityMatch::Other, "a first name under another CPF"),
        ("João; 1990-01-01".into(), IdentityMatch::Other, "nothing"),
    ] {
        let other = identity(&other);
        assert_eq!([compare_sharing_id(&maria, &other), compare_sharing_id(&other, &maria)], [agreement; 2], "{why}");
    }
    assert_eq!(compare_sharing_id(&identity(""), &identity("")), IdentityMatch::Other);
}

#[test]
fn relatives_who_share_a_cpf_are_not_matched() {
    let jose = identity(&format!("José Lima; 1970-01-01; {CPF}"));
    for (other, agreement) in [
        ("JOSE DE LIMA; 1970-01-01", IdentityMatch::Same),
        ("Jose Lima;", IdentityMatch::Same),
        ("José Lima Filho;", IdentityMatch::Perhaps),
        ("José Lima; 1999-09-09", IdentityMatch::Perhaps),
        ("João Lima; 1970-01-01", IdentityMatch::Perhaps),
        ("José Carlos; 1970-01-01", IdentityMatch::Perhaps),
        ("José Lima Prado; 1970-01-01", IdentityMatch::Same),
        ("Ana Lima; 2015-03-03", IdentityMatch::Other),
    ] {
        assert_eq!(compare_sharing_cpf(&jose, &identity(&format!("{other}; {CPF}"))), agreement, "{other}");
    }
}

#[test]
fn mistyped_birth_date_counts_as_a_correction_but_a_namesake_does_not() {
    let stored = identity("João Batista; 1985-03-11;; (11) 98888-0101");
    let corrected = |rest: &str| is_correction(&identity(&format!("João Batista; {rest}")), &stored);
    assert!(corrected("1985-11-03") && corrected("1958-03-11") && corrected(";; 8888-0101"));
    assert!(corrected("1985-04-12;; 98888-0101") && !corrected("2019-03-14;; 98888-0101"));
    assert!(!corrected("2019-07-14") && !corrected("1985-04-12"));
    assert!(!corrected("1958-03-11;; 97777-0202") && !corrected(";; 97777-0202"));
}

#[test]
fn a_patient_number_matches_only_if_nothing_contradicts_it() {
    let holder = identity("Maria Aparecida Souza; 1950-01-01;; 98888-0101");
    let fits = |reference: &str, other: &str| match weigh_reference(&identity(reference), &holder) {
        Verdict::ForUnlessCompeting => !is_competing_match(&identity(reference), &holder, &identity(other)),
        weight => weight == Verdict::For,
    };
    assert!(fits("", "") && fits("MARIA APARECIDA DE SOUZA", "Maria Aparecida Souza"));
    assert!(fits("Maria A. Souza", "Maria Helena Souza") && fits("Maria Souza", "Maria Alice Souza"));
    assert!(fits("Maria A. Souza; 1950-01-01", "Maria Alice Souza") && fits("Maria Aparecida Souza;;; 97777-0202", ""));
    assert!(!fits("Maria Helena Prado", "") && !fits("José Maria Teles", "") && !fits("Maria; 1950-01-02", ""));
    assert!(!fits("Maria A. Souza", "Maria Alice Souza") && !fits("Maria Souza", "Maria Souza"));
    assert!(!fits("Maria Aparecida Souza;;; 97777-0202", "Maria Aparecida Souza;;; 97777-0202"));
}

#[test]
fn name_match_is_uncertain_if_any_other_field_differs() {
    let patients =
        ["José da Silva;;; 98888-0101", "Ana Clara Reis; 2015-03-03", "Ana Luísa Reis; 2015-03-03"].map(identity);
    let chosen = |reference: &str| match_by_name(&identity(reference), Phones::default(), &patients);
    assert_eq!(["JOSE SILVA", "José da Silva;;; (11) 9 8888-0101"].map(chosen), [NameMatch::One(0), NameMatch::One(0)]);
    assert_eq!(chosen("José da Silva;;; 97777-0202"), NameMatch::Doubt(vec![0]));
    assert_eq!(chosen("Ana C. Reis"), NameMatch::One(1));
    assert_eq!(chosen("Ana Clara Reis; 1990-01-01"), NameMatch::Doubt(vec![1]));
    assert_eq!(chosen("Ana Reis; 2015-03-03"), NameMatch::Doubt(vec![1, 2]));
    assert_eq!(chosen("Ana Reis"), NameMatch::Partial(vec![1, 2]));
    assert_eq!(chosen("Rui Reis"), NameMatch::Nobody);
    let with_cpf = [identity(&format!("Rui Reis; 1990-01-01; {CPF}"))];
    let other_cpf =
        |born| match_by_name(&identity(&format!("Rui Reis; {born}; {OTHER_CPF}")), Phones::default(), &with_cpf);
    assert_eq!(["1990-01-01", ""].map(other_cpf), [NameMatch::Doubt(vec![0]), NameMatch::Nobody]);
    let twins = [identity("Ana Clara Reis; 2015-03-03"), identity(&format!("Ana Cecília Reis; 2015-03-03; {CPF}"))];
    let mistyped = identity(&format!("Ana C. Reis; 2015-03-03; {OTHER_CPF}"));
    assert_eq!(match_by_name(&mistyped, Phones::default(), &twins), NameMatch::Doubt(vec![0, 1]));
    let elsewhere = Phones::from_values([&"97777-0202".to_owned()]);
    assert_eq!(
        match_by_name(&identity("José da Silva"), elsewhere, &patients),
        NameMatch::Doubt(vec![0]),
        "the files have another José"
    );
}

#[test]
fn a_dicom_header_with_a_lone_first_name_or_other_details_does_not_match() {
    let fits = |header| identity("Maria José da Silva; 1980-02-29").matches_dicom_header(&identity(header));
    assert!(fits("MARIA SILVA") && fits("SILVA MARIA") && fits("Maria; 1980-02-29"));
    assert!(!fits("MARIA") && !fits("MARIA SOUZA") && !fits("MARIA SILVA; 1955-01-01"));
}
