//! Examples for documents: their owners, who may add and open them, and how files are withdrawn.

use crate::world::*;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::consents::RevokeConsent;
use plantao_node_rules::clinic::images::{
    MediaType, NewImage, OpenUpload, RESTORABLE_MS, ReinstateFile, WithdrawFile, file_read_rejection,
    may_read_consent_form,
};
use plantao_node_rules::model::outcome::Field;
use plantao_node_rules::*;

pub(crate) const REFUSALS: [Rejection; 3] =
    [Rejection::FileWithdrawn, Rejection::PartOfChart, Rejection::RemovedForGood];

pub(crate) fn world_with_stores() -> World {
    with_stores(World::at_level(5))
}

/// Opens the upload of document `n`: a report for patient 1, unless `change` makes it something else.
fn open_document(n: u8, change: impl FnOnce(&mut NewImage)) -> Command {
    let mut command = open_upload(n, n, 1);
    if let Command::OpenUpload(OpenUpload { image, .. }) = &mut command {
        (image.media_type, image.consent, image.kind) = (MediaType::Document, None, "report".into());
        change(image);
    }
    command
}

fn make_unit_document(document: &mut NewImage) {
    document.patient = None;
}

fn make_consent_form(document: &mut NewImage) {
    (document.kind, document.consent) = ("term".into(), Some(consent(1)));
}

fn commit_document(n: u8) -> Command {
    let chunks = two_chunks(n, 100 + n);
    commit_with_parts(n, chunks.clone(), vec![receipt(n, &chunks, 1, 1, 0), receipt(n, &chunks, 2, 2, 0)])
}

fn store_document(world: &mut World, sender: Actor, n: u8, opening: Command) {
    assert_eq!(world.send_as(sender, opening), confirmed(0));
    assert_eq!(world.send_as(sender, commit_document(n)), confirmed(1));
}

fn withdraw_file(n: u8, reason: Option<&str>) -> Command {
    Command::WithdrawFile(WithdrawFile { image: image(n), reason: reason.map(sealed) })
}

fn reinstate_file(n: u8) -> Command {
    Command::ReinstateFile(ReinstateFile { image: image(n) })
}

fn image_row(world: &World, n: u8) -> rows::ImageRow {
    rows::image(&world.rows, image(n)).unwrap().unwrap()
}

fn refusal_to_read(world: &World, n: u8) -> Option<Rejection> {
    file_read_rejection(&world.rows, &image_row(world, n), time(world.now)).unwrap()
}

/// Stores a document that belongs to no patient.
pub(crate) fn store_for_unit(world: &mut World) {
    store_document(world, actor_with_role(Role::Integration, None), 2, open_document(2, make_unit_document));
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        open_document(1, make_consent_form),
        commit_document(1),
        withdraw_file(1, Some("another patient")),
        reinstate_file(1),
        open_document(2, make_unit_document),
    ]
}

#[test]
fn images_and_documents_appear_only_in_their_own_lists() {
    let (mut world, program) = (world_with_stores(), actor_with_role(Role::Integration, None));
    store_document(&mut world, program, 1, open_upload(1, 1, 1));
    store_document(&mut world, program, 2, open_document(2, |_| ()));
    store_document(&mut world, program, 3, open_document(3, make_unit_document));
    let (view, order) = (&world.rows, Order::Ascending);
    let lists = [
        (rows::images_of_patient(view, patient(1), None, order, None, 9), 1),
        (rows::documents_of_patient(view, patient(1), order, None, 9), 2),
        (rows::documents_of_unit(view, unit(1), order, None, 9), 3),
    ];
    for (list, only) in lists {
        assert_eq!(list.unwrap(), [(image(only), image_row(&world, only))]);
    }
    assert_eq!(rows::images(view, None, 9).unwrap().len(), 3, "repair, proof and archive walk all of them");
}

#[test]
fn a_document_needs_two_sites_and_level_five() {
    let mut world = world_with_stores();
    assert_eq!(world.send(open_document(1, |_| ())), confirmed(0));
    let chunks = two_chunks(1, 101);
    let one_site =
        commit_with_parts(1, chunks.clone(), vec![receipt(1, &chunks, 1, 1, 0), receipt(1, &chunks, 4, 4, 0)]);
    assert_eq!(world.send(one_site), rejected(Rejection::TooFewSites { part: 0, sites: 1 }));
    for command in [
        open_document(1, |_| ()),
        open_document(1, make_unit_document),
        withdraw_file(1, Some("why")),
        reinstate_file(1),
    ] {
        assert_eq!(image_world().send(command), rejected(Rejection::LevelTooLow { needs: 5, level: 1 }));
    }
}

#[test]
fn only_a_consent_form_links_to_a_consent_and_the_form_outlives_its_revocation() {
    let mut world = world_with_stores();
    let report = open_document(1, |document| document.consent = Some(consent(1)));
    assert_eq!(world.send(report), rejected(Rejection::Invalid { field: Field::Kind }));
    let of_another = open_document(1, |document| (document.kind, document.consent) = ("term".into(), Some(consent(2))));
    assert_eq!(world.send(of_another), rejected(Rejection::NoImageConsent));
    let image_without_consent = open_document(1, |document| document.media_type = MediaType::Jpeg);
    assert_eq!(world.send(image_without_consent), rejected(Rejection::Invalid { field: Field::Id }));

    world.send(Command::RevokeConsent(RevokeConsent { consent: consent(1), seen_version: 1, reason: sealed("") }));
    store_document(&mut world, actor_with_role(Role::Clinician, Some(1)), 1, open_document(1, make_consent_form));
    assert_eq!(refusal_to_read(&world, 1), None);
}

#[test]
fn reception_reads_only_consent_forms_and_withdraws_only_its_own_uploads() {
    let (mut world, reception) = (world_with_stores(), signed_in(1, Role::Reception));
    store_document(&mut world, reception, 1, open_document(1, make_consent_form));
    store_document(&mut world, reception, 2, open_document(2, |_| ()));
    store_document(&mut world, signed_in(2, Role::Clinician), 3, open_document(3, |_| ()));
    assert!(
        may_read_consent_form(&reception, &image_row(&world, 1))
            && !may_read_consent_form(&reception, &image_row(&world, 2))
    );
    assert!(
        !may_read_consent_form(&actor_with_role(Role::Reception, Some(2)), &image_row(&world, 1)),
        "of another unit"
    );
    for command in
        [open_upload(4, 4, 1), open_document(4, make_unit_document), withdraw_file(3, Some("why")), reinstate_file(2)]
    {
        assert_eq!(world.send_as(reception, command), rejected(Rejection::Denied));
    }
    assert_eq!(world.send_as(reception, withdraw_file(2, Some("another patient"))), confirmed(1));
}

#[test]
fn a_patients_file_is_never_removed_but_withdrawn_with_a_reason() {
    for opening in [open_upload(1, 1, 1), open_document(1, |_| ())] {
        let mut world = world_with_stores();
        store_document(&mut world, actor_with_role(Role::Clinician, Some(1)), 1, opening.clone());
        assert_eq!(world.send(withdraw_file(1, None)), rejected(Rejection::PartOfChart));
        assert_eq!(world.send(withdraw_file(1, Some(""))), rejected(Rejection::ReasonMissing));
        assert_eq!(world.send(withdraw_file(1, Some("another patient"))), confirmed(1));
        assert_eq!(world.send(withdraw_file(1, Some("again"))), unchanged(1));
        assert_eq!(image_row(&world, 1).withdrawal.unwrap().reason, Some(sealed("another patient")));
        assert_eq!(refusal_to_read(&world, 1), Some(Rejection::FileWithdrawn));
        assert_eq!(world.send(opening), rejected(Rejection::FileWithdrawn));
        world.now += 2 * RESTORABLE_MS;
        assert_eq!(world.send(reinstate_file(1)), confirmed(1));
        assert_eq!(refusal_to_read(&world, 1), None);
    }
}

#[test]
fn a_units_document_can_be_restored_for_thirty_days_after_each_removal() {
    let (mut world, manager) = (world_with_stores(), actor_with_role(Role::Manager, Some(1)));
    store_document(&mut world, manager, 1, open_document(1, make_unit_document));
    assert_eq!(
        world.send_as(actor_with_role(Role::Clinician, Some(1)), withdraw_file(1, None)),
        rejected(Rejection::Denied)
    );
    // Sending a command takes a second.
    for (wait_ms, outcome) in
        [(RESTORABLE_MS - 1_001, confirmed(1)), (RESTORABLE_MS - 1_000, rejected(Rejection::RemovedForGood))]
    {
        assert_eq!(world.send_as(manager, withdraw_file(1, None)), confirmed(1));
        world.now += wait_ms;
        assert_eq!(world.send_as(manager, reinstate_file(1)), outcome);
    }
}
