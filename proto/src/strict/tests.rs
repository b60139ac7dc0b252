//! Compares the strict check with a naive model, and with prost on malformed bytes.

use super::*;
use crate::refusal::{CODE_KEY, HELP_KEY, NOT_DONE, OUTCOME_KEY};
use crate::{DESCRIPTORS, admin, peer, public};
use proptest::prelude::*;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, encode_key, encode_varint, skip_field};
use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, FileDescriptorSet};
use std::collections::BTreeMap;

/// The contract, read from the descriptors by code that is independent of `build.rs`.
struct Contract {
    messages: BTreeMap<String, DescriptorProto>,
    enums: BTreeMap<String, Vec<i32>>,
    /// (package, input, output)
    methods: Vec<(String, String, String)>,
}

fn contract() -> Contract {
    fn add_message(contract: &mut Contract, scope: &str, message: &DescriptorProto) {
        let name = format!("{scope}.{}", message.name());
        for inner in &message.nested_type {
            add_message(contract, &name, inner);
        }
        for values in &message.enum_type {
            let numbers = values.value.iter().map(|value| value.number()).collect();
            contract.enums.insert(format!("{name}.{}", values.name()), numbers);
        }
        contract.messages.insert(name, message.clone());
    }
    let mut contract = Contract { messages: BTreeMap::new(), enums: BTreeMap::new(), methods: Vec::new() };
    for file in FileDescriptorSet::decode(DESCRIPTORS).unwrap().file {
        let scope = format!(".{}", file.package());
        for message in &file.message_type {
            add_message(&mut contract, &scope, message);
        }
        for values in &file.enum_type {
            let numbers = values.value.iter().map(|value| value.number()).collect();
            contract.enums.insert(format!("{scope}.{}", values.name()), numbers);
        }
        for method in file.service.iter().flat_map(|service| &service.method) {
            let (input, output) = (method.input_type().to_owned(), method.output_type().to_owned());
            contract.methods.push((file.package().to_owned(), input, output));
        }
    }
    contract
}

fn form(name: &str) -> &'static Form {
    let (_, form) =
        REQUESTS.iter().find(|(request, _)| *request == name).unwrap_or_else(|| panic!("{name} has no form"));
    form
}

fn assert_same(contract: &Contract, name: &str, form: &Form) {
    let message = &contract.messages[name];
    assert_eq!(form.name, message.name());
    assert_eq!(form.fields.len(), message.field.len(), "{name}");
    assert!(form.fields.windows(2).all(|pair| pair[0].number < pair[1].number), "{name}: not in order");
    for field in &message.field {
        let number = u32::try_from(field.number()).unwrap();
        let ours = form.fields.iter().find(|ours| ours.number == number).unwrap();
        match (field.r#type(), &ours.content) {
            (Type::Message, Content::Message(inner)) => assert_same(contract, field.type_name(), inner),
            (Type::Enum, Content::Enum(values)) => assert_eq!(contract.enums[field.type_name()], *values),
            (Type::Message | Type::Enum, other) => panic!("{name} {number}: {other:?}"),
            (_, content) => assert!(matches!(content, Content::Plain), "{name} {number}: {content:?}"),
        }
    }
}

#[test]
fn only_public_and_admin_requests_are_decoded_strictly() {
    let contract = contract();
    let planes = |strict: bool| contract.methods.iter().filter(move |(package, ..)| package.contains("peer") != strict);
    let requests: Vec<&String> = planes(true).map(|(_, input, _)| input).collect();
    assert!(requests.len() > 30, "only {} methods", requests.len());
    for name in &requests {
        assert_same(&contract, name, form(name));
    }
    assert_eq!(REQUESTS.len(), requests.len(), "each method has a request of its own");
    for name in planes(false).flat_map(|(_, input, output)| [input, output]).chain(planes(true).map(|(.., o)| o)) {
        assert!(!REQUESTS.iter().any(|(strict, _)| strict == name), "{name} is read strictly");
    }
    // Check that the codec uses this same table.
    assert_eq!(public::v1::BookRequest::FORM.unwrap().name, "BookRequest");
    assert_eq!(admin::v1::GetStatusRequest::FORM.unwrap().name, "GetStatusRequest");
    assert!(public::v1::BookResponse::FORM.is_none());
    assert!(peer::v1::AppendRequest::FORM.is_none() && peer::v1::AppendResponse::FORM.is_none());
}

fn header() -> public::v1::RequestHeader {
    public::v1::RequestHeader { request_id: vec![7; 16].into(), not_after_ms: 1_800_000_000_000 }
}

fn booking() -> public::v1::BookRequest {
    let slot = public::v1::Slot {
        unit_id: vec![1; 16].into(),
        practitioner_id: vec![2; 16].into(),
        room_id: vec![3; 16].into(),
        start_ms: -5,
        end_ms: i64::MAX,
    };
    public::v1::BookRequest {
        header: Some(header()),
        appointment_id: vec![4; 16].into(),
        patient_id: vec![5; 16].into(),
        slot: Some(slot),
        encaixe_reason: "dor".to_owned(),
        document: vec![0xff; 300].into(),
    }
}

fn encode_field(number: u32, wire: WireType, content: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_key(number, wire, &mut bytes);
    if wire == WireType::LengthDelimited {
        encode_varint(content.len() as u64, &mut bytes);
    }
    bytes.extend_from_slice(content);
    bytes
}

fn decode_error<U: Received>(bytes: &[u8]) -> Status {
    read::<U>(Bytes::copy_from_slice(bytes)).map(drop).unwrap_err()
}

#[test]
fn a_refusal_gives_reason_and_advice_but_none_of_the_requests_content() {
    let good = booking().encode_to_vec();
    assert_eq!(read::<public::v1::BookRequest>(Bytes::copy_from_slice(&good)).unwrap(), booking());
    let secret = b"Ana Maria";
    let mut slot = booking().slot.unwrap().encode_to_vec();
    slot.extend(encode_field(9, WireType::LengthDelimited, secret));
    let nested = encode_field(4, WireType::LengthDelimited, &slot);
    let state = encode_field(4, WireType::Varint, &[99]);
    let text = encode_field(5, WireType::LengthDelimited, b"\xff\xfe Ana Maria");
    for (status, code, words) in [
        (
            decode_error::<public::v1::BookRequest>(
                &[&good[..], &encode_field(1007, WireType::LengthDelimited, secret)].concat(),
            ),
            "1402",
            "unknown-field (number: 1007, message: BookRequest)",
        ),
        (decode_error::<public::v1::BookRequest>(&nested), "1402", "unknown-field (number: 9, message: Slot)"),
        (
            decode_error::<public::v1::ChangeAppointmentStateRequest>(&state),
            "1402",
            "unknown-value (number: 4, message: ChangeAppointmentStateRequest)",
        ),
        (
            decode_error::<public::v1::BookRequest>(&good[..good.len() - 1]),
            "1403",
            "message: BookRequest, why: it is cut",
        ),
        (decode_error::<public::v1::BookRequest>(&text), "1403", "BookRequest.encaixe_reason: invalid string"),
        (
            decode_error::<admin::v1::GetStatusRequest>(&encode_field(1, WireType::Varint, &[1])),
            "1402",
            "number: 1, message: GetStatus",
        ),
    ] {
        assert_eq!(status.code(), Code::InvalidArgument, "{status}");
        assert!(status.message().contains(words), "{status}");
        assert!(!status.message().contains("Ana"), "{status}");
        let metadata = status.metadata();
        assert_eq!(metadata.get(CODE_KEY).unwrap(), code);
        assert_eq!(metadata.get(OUTCOME_KEY).unwrap(), NOT_DONE);
        assert!(!metadata.get_bin(HELP_KEY).unwrap().to_bytes().unwrap().is_empty());
    }
}

/// A newer node may send more than an older program reads, and nodes of two versions must understand each other.
#[test]
fn responses_and_peer_requests_may_have_unknown_fields() {
    let more = encode_field(1007, WireType::LengthDelimited, b"later");
    let answer = public::v1::BookResponse { outcome: Some(public::v1::WriteOutcome { outcome: None, index: 9 }) };
    let bytes = [answer.encode_to_vec(), more.clone()].concat();
    assert_eq!(read::<public::v1::BookResponse>(Bytes::copy_from_slice(&bytes)).unwrap(), answer);
    let vote = peer::v1::VoteRequest { vote: Some(peer::v1::VoteState::default()), ..Default::default() };
    let bytes = [more, vote.encode_to_vec()].concat();
    assert_eq!(read::<peer::v1::VoteRequest>(Bytes::copy_from_slice(&bytes)).unwrap(), vote);
    // Malformed bytes give the same status as in tonic's own codec, and no panic.
    assert_eq!(decode_error::<peer::v1::VoteRequest>(&[0xff; 20]).code(), Code::Internal);
}

#[test]
fn enum_values_are_checked_in_single_and_repeated_fields() {
    let purposes = |list: &[u64], packed: bool| {
        let mut body = Vec::new();
        for value in list {
            if !packed {
                encode_key(5, WireType::Varint, &mut body);
            }
            encode_varint(*value, &mut body);
        }
        let bytes = if packed { encode_field(5, WireType::LengthDelimited, &body) } else { body };
        check_against_schema(public::v1::GrantConsentRequest::FORM.unwrap(), &bytes, DEPTH_MAX)
    };
    let unknown = Err(Fault::UnknownValue { message: "GrantConsentRequest", number: 5 });
    for packed in [false, true] {
        assert_eq!(purposes(&[1, 5, 0, 5], packed), Ok(()));
        assert_eq!(purposes(&[1, 2, 99], packed), unknown);
        // A negative value is unknown. A value whose lower 32 bits are known passes, because Protobuf uses only those bits.
        assert_eq!(purposes(&[u64::MAX], packed), unknown);
        assert_eq!(purposes(&[(7 << 32) | 5], packed), Ok(()));
    }
}

/// A recursive message. None of the real messages is recursive.
static CHAIN: Form = Form { name: "Chain", fields: &[Field { number: 1, content: Content::Message(&CHAIN) }] };

#[test]
fn nested_messages_are_checked_to_prosts_depth_limit() {
    let chain =
        |links: usize| (0..links).fold(Vec::new(), |inner, _| encode_field(1, WireType::LengthDelimited, &inner));
    assert_eq!(check_against_schema(&CHAIN, &chain(100), DEPTH_MAX), Ok(()));
    let deep = Err(Fault::Malformed { message: "Chain", why: "it is nested too deeply" });
    for links in [101, 5_000] {
        assert_eq!(check_against_schema(&CHAIN, &chain(links), DEPTH_MAX), deep);
    }
    let bad = [chain(3), encode_field(2, WireType::Varint, &[0])].concat();
    assert_eq!(check_against_schema(&CHAIN, &bad, DEPTH_MAX), Err(Fault::UnknownField { message: "Chain", number: 2 }));
}

#[test]
fn varints_are_decoded_as_prost_decodes_them() {
    let samples: [&[u8]; 10] = [
        &[],
        &[0],
        &[0x7f],
        &[0x80],
        &[0x80, 0],
        &[0xff, 0xff, 0xff, 0xff, 0x0f],
        &[0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1],
        &[0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 2],
        &[0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0],
        &[0xff; 12],
    ];
    for bytes in samples {
        let (mut ours, mut theirs) = (bytes, bytes);
        let read = read_varint(&mut ours);
        assert_eq!(read, decode_varint(&mut theirs).ok(), "{bytes:?}");
        assert!(read.is_none() || ours == theirs, "{bytes:?}: another end");
    }
    // Field 0, a field number beyond 32 bits, groups, and the two undefined wire types.
    let form = public::v1::BookRequest::FORM.unwrap();
    for bytes in [&[0][..], &[2, 0], &[0x88, 0x80, 0x80, 0x80, 0x10, 0], &[0x0b, 0x0c], &[0x0c], &[0x0e], &[0x0f]] {
        assert!(matches!(check_against_schema(form, bytes, DEPTH_MAX), Err(Fault::Malformed { .. })), "{bytes:?}");
    }
}

/// Whether `bytes` has an unknown field or value, according to prost's own functions. `None` if the bytes are malformed.
fn has_unknown(contract: &Contract, name: &str, mut bytes: &[u8]) -> Option<bool> {
    let message = &contract.messages[name];
    let mut unknown = false;
    while !bytes.is_empty() {
        let (number, wire) = decode_key(&mut bytes).ok()?;
        let Some(field) = message.field.iter().find(|field| field.number() == i32::try_from(number).unwrap()) else {
            skip_field(wire, number, &mut bytes, DecodeContext::default()).ok()?;
            unknown = true;
            continue;
        };
        let mut body = bytes;
        skip_field(wire, number, &mut bytes, DecodeContext::default()).ok()?;
        body = &body[..body.len() - bytes.len()];
        if wire == WireType::LengthDelimited {
            decode_varint(&mut body).ok()?;
        }
        match field.r#type() {
            Type::Message if wire == WireType::LengthDelimited => {
                unknown |= has_unknown(contract, field.type_name(), body)?;
            }
            Type::Enum => {
                while !body.is_empty() {
                    let value = i64::try_from(decode_varint(&mut body).ok()? & 0xffff_ffff).ok()?;
                    unknown |= !contract.enums[field.type_name()].iter().any(|known| i64::from(*known) == value);
                }
            }
            _ => {}
        }
    }
    Some(unknown)
}

/// Asserts that the strict check agrees with prost. Accepted bytes have nothing unknown in them. Bytes refused as unknown are
/// either accepted by prost or unreadable to prost too.
fn assert_agrees<U: Received>(contract: &Contract, name: &str, bytes: &[u8]) {
    let form = U::FORM.unwrap();
    let unknown = has_unknown(contract, name, bytes);
    match check_against_schema(form, bytes, DEPTH_MAX) {
        Ok(()) if U::decode(bytes).is_ok() => assert_eq!(unknown, Some(false), "{name} {bytes:?}"),
        Ok(()) => {}
        Err(Fault::Malformed { .. }) => {
            assert!(U::decode(bytes).is_err(), "{name} {bytes:?}: readable after all")
        }
        Err(_) => assert_ne!(unknown, Some(false), "{name} {bytes:?}: nothing is unknown"),
    }
}

#[test]
fn strict_check_agrees_with_the_model_on_truncations_and_bit_flips() {
    let contract = contract();
    let state = public::v1::ChangeAppointmentStateRequest {
        header: Some(header()),
        state: public::v1::AppointmentState::Arrived.into(),
        ..Default::default()
    };
    let consent = public::v1::GrantConsentRequest { purposes: vec![1, 2, 5], ..Default::default() };
    fn check_all_mutations<U: Received>(contract: &Contract, name: &str, message: &U) {
        let good = message.encode_to_vec();
        assert_eq!(has_unknown(contract, name, &good), Some(false));
        check_against_schema(U::FORM.unwrap(), &good, DEPTH_MAX).unwrap();
        for end in 0..good.len() {
            assert_agrees::<U>(contract, name, &good[..end]);
        }
        for bit in 0..good.len() * 8 {
            let mut bytes = good.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert_agrees::<U>(contract, name, &bytes);
        }
    }
    check_all_mutations(&contract, ".plantao.public.v1.BookRequest", &booking());
    check_all_mutations(&contract, ".plantao.public.v1.ChangeAppointmentStateRequest", &state);
    check_all_mutations(&contract, ".plantao.public.v1.GrantConsentRequest", &consent);
}

/// One random step in generating a message: the choice of a field, and the values for it.
type Step = (usize, u64, Vec<u8>);

/// Generates a message of this form, with fields repeated and in any order. Some steps add an unknown field. Returns whether the
/// message has one.
fn write_random_message(form: &Form, steps: &mut impl Iterator<Item = Step>, depth: u32, into: &mut Vec<u8>) -> bool {
    let mut unknown = false;
    while let Some((pick, value, text)) = steps.next() {
        if pick % 7 == 0 && depth < DEPTH_MAX {
            // This step ends the current message. The remaining steps go to the outer message.
            return unknown;
        }
        if pick % 31 == 0 || form.fields.is_empty() {
            let number = 1 + u32::try_from(value % 4000).unwrap();
            if form.fields.iter().all(|field| field.number != number) {
                into.extend(encode_field(number, WireType::LengthDelimited, &text));
                unknown = true;
            }
            continue;
        }
        let chosen = &form.fields[pick % form.fields.len()];
        match &chosen.content {
            Content::Plain if value % 3 == 0 => {
                into.extend(encode_field(chosen.number, WireType::LengthDelimited, &text))
            }
            Content::Plain if value % 3 == 1 => {
                into.extend(encode_field(chosen.number, WireType::SixtyFourBit, &[9; 8]))
            }
            Content::Plain => {
                encode_key(chosen.number, WireType::Varint, into);
                encode_varint(value, into);
            }
            Content::Enum(values) => {
                let value = if pick % 29 == 0 { 100 + value % 100 } else { value % values.len() as u64 };
                unknown |= !values.contains(&i32::try_from(value).unwrap());
                encode_key(chosen.number, WireType::Varint, into);
                encode_varint(value, into);
            }
            Content::Message(inner) => {
                let mut body = Vec::new();
                unknown |= write_random_message(inner, steps, depth - 1, &mut body);
                into.extend(encode_field(chosen.number, WireType::LengthDelimited, &body));
            }
        }
    }
    unknown
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_message_is_refused_exactly_when_something_in_it_is_unknown(
        which in 0..REQUESTS.len(),
        steps in prop::collection::vec((any::<usize>(), any::<u64>(), prop::collection::vec(any::<u8>(), 0..9)), 0..40),
    ) {
        let (_, form) = REQUESTS[which];
        let mut bytes = Vec::new();
        let unknown = write_random_message(form, &mut steps.into_iter(), DEPTH_MAX, &mut bytes);
        match check_against_schema(form, &bytes, DEPTH_MAX) {
            Ok(()) => prop_assert!(!unknown, "something unknown went through"),
            Err(Fault::UnknownField { .. } | Fault::UnknownValue { .. }) => prop_assert!(unknown),
            Err(other) => prop_assert!(false, "{other}"),
        }
    }

    #[test]
    fn checking_random_bytes_never_panics(which in 0..REQUESTS.len(), bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        let _ = check_against_schema(REQUESTS[which].1, &bytes, DEPTH_MAX);
    }
}
