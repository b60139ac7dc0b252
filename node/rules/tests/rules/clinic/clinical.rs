//! Patients, records and consents: old versions are kept, and a repeated command changes nothing.

use crate::world::*;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::consents::RevokeConsent;
use plantao_node_rules::clinic::patients::AmendPatient;
use plantao_node_rules::clinic::records::AmendRecord;
use plantao_node_rules::model::limits::NO_TOKEN;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{KeyOwner, Purpose, RecordCursor};
use plantao_node_rules::{rows, *};
use proptest::prelude::*;
use std::collections::BTreeMap;

fn amend_patient(n: u8, seen_version: u32, tokens: Vec<command::Tag>) -> Command {
    Command::AmendPatient(AmendPatient {
        patient: patient(n),
        seen_version,
        tokens,
        content: sealed("new"),
        reason: None,
    })
}

#[test]
fn demographics_have_versions_and_a_repeated_registration_changes_nothing() {
    let mut world = World::new();
    let tokens = vec![tag(50), tag(51)];
    assert_eq!(world.send(register_patient(9, 1, tokens.clone())), confirmed(1));
    assert_eq!(world.send(register_patient(9, 1, tokens.clone())), unchanged(1));
    let exists = rejected(Rejection::Exists { what: ObjectKind::Patient });
    assert_eq!(world.send(register_patient(9, 2, tokens.clone())), exists);
    assert_eq!(world.send(register_patient(9, 1, vec![tag(52)])), exists);
    assert_eq!(world.send(amend_patient(9, 2, vec![])), rejected(Rejection::StaleVersion { current: 1 }));
    assert_eq!(world.send(amend_patient(9, 1, vec![tag(50), tag(53)])), confirmed(2));
    assert_eq!(world.send(register_patient(9, 1, tokens.clone())), unchanged(2), "an import again");
    let view = &world.rows;
    assert_eq!(rows::patient_version(view, patient(9), 1).unwrap().unwrap().tokens, tokens);
    assert_eq!(rows::patient_version(view, patient(9), 2).unwrap().unwrap().content, sealed("new"));
    assert!(rows::patients_by_token(view, &tag(51), None, 9).unwrap().is_empty());
    assert_eq!(rows::patients_by_token(view, &tag(53), None, 9).unwrap()[0].0, patient(9));
    assert_eq!(rows::data_key(view, KeyOwner::Patient(patient(9))).unwrap(), Some(wrapped_key(9)));
}

#[test]
fn cpf_is_unique_but_a_telephone_may_be_shared() {
    let mut world = World::new();
    assert_eq!(world.send(register_patient(10, 1, vec![tag(60), tag(61)])), confirmed(1));
    let duplicate = rejected(Rejection::Duplicate { patient: patient(10), token: tag(60) });
    assert_eq!(world.send(register_patient(11, 2, vec![tag(60)])), duplicate);
    assert_eq!(world.send(register_patient(11, 2, vec![tag(62), tag(61), tag(60)])), confirmed(1));
    assert_eq!(world.send(amend_patient(11, 1, vec![tag(60)])), duplicate);
    assert_eq!(world.send(amend_patient(10, 1, vec![tag(60), tag(60)])), confirmed(2), "one's own");
    for n in 12..14 {
        assert_eq!(world.send(register_patient(n, 1, vec![NO_TOKEN, tag(61)])), confirmed(1));
    }
    let found = rows::patients_by_token(&world.rows, &tag(61), None, 9).unwrap();
    assert_eq!(found.iter().map(|(id, _)| *id).collect::<Vec<_>>(), [patient(11), patient(12), patient(13)]);
    assert!(rows::patients_by_token(&world.rows, &NO_TOKEN, None, 9).unwrap().is_empty());
    // Once a patient gives up a CPF, another patient can take it.
    assert_eq!(world.send(amend_patient(10, 2, vec![])), confirmed(3));
    assert_eq!(world.send(amend_patient(11, 1, vec![tag(60)])), confirmed(2));
}

/// A search reads rows page by page. The patient who has a number as their CPF may come after many who share it as a telephone.
#[test]
fn duplicate_cpf_is_found_among_many_equal_phone_tokens() {
    let mut world = World::new();
    for n in 20..100 {
        assert_eq!(world.send(register_patient(n, 1, vec![NO_TOKEN, tag(61)])), confirmed(1));
    }
    assert_eq!(world.send(register_patient(100, 1, vec![tag(61)])), confirmed(1));
    let duplicate = rejected(Rejection::Duplicate { patient: patient(100), token: tag(61) });
    assert_eq!(world.send(register_patient(101, 1, vec![tag(61)])), duplicate);
}

#[test]
fn consent_covers_its_purposes_over_a_half_open_interval() {
    let mut world = World::new();
    assert_eq!(world.send(grant_consent(7, 1, 1)), confirmed(1));
    let row = rows::consent(&world.rows, consent(7)).unwrap().unwrap();
    let end = START + 1000 * HOUR;
    let covers =
        |row: &rows::ConsentRow, at| clinic::consents::covers_purpose_at(row, Purpose::ClinicalImages, time(at));
    assert_eq!([START - 1, START, end - 1, end].map(|at| covers(&row, at)), [false, true, true, false]);
    assert!(!clinic::consents::covers_purpose_at(&row, Purpose::Research, time(START)));
    let revoked = rows::ConsentRow { revoked_at: Some(time(START + 5)), ..row };
    assert_eq!([START + 4, START + 5].map(|at| covers(&revoked, at)), [true, false]);
}

#[test]
fn amended_record_keeps_its_earlier_versions() {
    let mut world = World::new();
    let amend = |seen_version, reason: &str| {
        Command::AmendRecord(AmendRecord {
            record: record(1),
            seen_version,
            reason: sealed(reason),
            content: sealed("corrected"),
            authored_at: None,
        })
    };
    assert_eq!(world.send(add_record(1, 1, 1)), confirmed(1));
    assert_eq!(world.send(add_record(1, 1, 1)), unchanged(1));
    assert_eq!(world.send(add_record(1, 2, 1)), rejected(Rejection::Exists { what: ObjectKind::Record }));
    assert_eq!(world.send(amend(1, "")), rejected(Rejection::ReasonMissing));
    assert_eq!(world.send(amend(1, "typo")), confirmed(2));
    assert_eq!(world.send(amend(1, "typo")), rejected(Rejection::StaleVersion { current: 2 }));
    let first = rows::record_version(&world.rows, record(1), 1).unwrap().unwrap();
    let second = rows::record_version(&world.rows, record(1), 2).unwrap().unwrap();
    assert_eq!((first.content, first.reason), (sealed("document"), None));
    assert_eq!((second.content, second.reason, second.by), (sealed("corrected"), Some(sealed("typo")), actor(1)));
}

#[test]
fn records_are_paged_in_both_directions_and_by_time() {
    let mut world = World::new();
    for n in [5, 1, 4, 2, 3, 6] {
        world.send(add_record(n, 1, 1));
        world.send(add_record(n + 10, 2, 1));
    }
    let page = |order, authored, limit| {
        let (mut all, mut after) = (Vec::new(), None);
        loop {
            let page = rows::records_of_patient(&world.rows, patient(1), authored, order, after, limit).unwrap();
            let Some((id, row)) = page.last() else { return all };
            after = Some(RecordCursor { authored_at: row.authored_at, record: *id });
            all.extend(page.iter().map(|(id, _)| id.as_bytes()[15]));
        }
    };
    assert_eq!(page(Order::Ascending, None, 2), [1, 2, 3, 4, 5, 6]);
    assert_eq!(page(Order::Descending, None, 4), [6, 5, 4, 3, 2, 1]);
    assert_eq!(page(Order::Ascending, Some(hours(2, 5)), 1), [2, 3, 4]);
    assert_eq!(page(Order::Descending, Some(hours(2, 5)), 2), [4, 3, 2]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    /// Checks against a model that maps each consent to (patient, whether revoked, version).
    #[test]
    fn consent_grants_and_revocations_match_the_model(
        steps in prop::collection::vec((any::<bool>(), 1_u8..5, 1_u8..4, 1_u32..3), 1..60),
    ) {
        let mut world = World::new();
        let mut naive: BTreeMap<u8, (u8, bool, u32)> = BTreeMap::new();
        for (grants, n, patient_number, seen_version) in steps {
            let known = naive.get(&n).copied();
            let (command, expected) = if grants {
                let expected = match known {
                    None => confirmed(1),
                    Some((holder, false, version)) if holder == patient_number => unchanged(version),
                    Some((holder, true, _)) if holder == patient_number => rejected(Rejection::Revoked),
                    Some(_) => rejected(Rejection::Exists { what: ObjectKind::Consent }),
                };
                naive.entry(n).or_insert((patient_number, false, 1));
                (grant_consent(n, patient_number, 1), expected)
            } else {
                let expected = match known {
                    None => rejected(Rejection::Unknown { what: ObjectKind::Consent }),
                    Some((_, true, _)) => rejected(Rejection::Revoked),
                    Some((_, false, version)) if version != seen_version => {
                        rejected(Rejection::StaleVersion { current: version })
                    }
                    Some((holder, false, _)) => {
                        naive.insert(n, (holder, true, 2));
                        confirmed(2)
                    }
                };
                (Command::RevokeConsent(RevokeConsent { consent: consent(n), seen_version, reason: sealed("") }), expected)
            };
            prop_assert_eq!(world.send(command), expected);
        }
        for (n, (holder, revoked, version)) in naive {
            let row = rows::consent(&world.rows, consent(n)).unwrap().unwrap();
            prop_assert_eq!((row.patient, row.revoked_at.is_some(), row.version), (patient(holder), revoked, version));
            let first = rows::consent_version(&world.rows, consent(n), 1).unwrap().unwrap();
            prop_assert_eq!(first.content, sealed("signed"));
            let covered = plantao_node_rules::clinic::consents::covers_purpose_at(&row, Purpose::Treatment, time(START + HOUR * 999));
            prop_assert_eq!(covered, !revoked);
            let listed = rows::consents_of_patient(&world.rows, patient(holder), None, 9).unwrap();
            prop_assert!(listed.iter().any(|(id, _)| *id == consent(n)));
        }
    }
}
