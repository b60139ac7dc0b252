use super::*;
use crate::split::RESOURCE_BYTES_MAX;
use proptest::prelude::*;
use std::io::Read;

/// The line of each entry, and its record's id or its fault.
fn lines_and_results(text: &[u8]) -> Vec<(u32, Result<String, Fault>)> {
    let id = |entry: &ExportEntry| entry.item.clone().map(|_| items!(Record, [entry])[0].id.clone());
    read_files(&[text], None).iter().map(|entry| (entry.position.line, id(entry).map_err(|it| it.fault))).collect()
}

fn read_ids(text: &str) -> Vec<String> {
    lines_and_results(text.as_bytes()).into_iter().map(|(_, id)| id.unwrap_or_else(|_| "bad".to_owned())).collect()
}

#[test]
fn an_ndjson_line_is_stored_unchanged_and_other_resources_are_compacted() {
    let line = "{ \"value\": 1.50, \"resourceType\":\"Observation\", \"subject\":{\"reference\":\"Patient/1\"}, \"a\":\" \\\" \"}\r";
    let compact = r#"{"value":1.50,"resourceType":"Observation","subject":{"reference":"Patient/1"},"a":" \" "}"#;
    let text = format!("{line}\n[{line}]\n");
    let documents = items!(Record, read_files(&[text.as_bytes()], None)).into_iter().map(|record| record.document);
    assert_eq!(Vec::from_iter(documents), [line, compact]);
}

#[test]
fn ndjson_arrays_and_bundles_give_the_same_resources() {
    let [a, b] = ["a", "b"].map(|id| with_members(finding(id), json!({"note": "}] \"entry\": [{\\"})));
    let nested = bundle(&[("", a.clone()), ("", bundle(&[("", b.clone())]))]);
    let both = json!([a, b]);
    for text in [
        format!("{a}\r\n\r\n\u{feff}{b}"),
        format!("{a}{b}"),
        format!("{a:#}\n{b:#}\n"),
        format!("{both}"),
        format!("{both:#}").replace("  ", ""),
        format!("[\n{a},\n{b}\n]"),
        format!("{nested}"),
        format!("{nested:#}"),
        format!(
            "{{\"entry\":[\n{{\"resource\":{a}}},\n{{\"request\":{{}}}},{{\"resource\":{b}}}],\"resourceType\":\"Bundle\"}}"
        ),
    ] {
        assert_eq!(read_ids(&text), ["a", "b"], "{text}");
    }
    assert_eq!(lines_and_results(format!("[\n\n{a},\n{b:#}]").as_bytes()), [(3, Ok("a".into())), (4, Ok("b".into()))]);
}

#[test]
fn a_list_resource_is_not_split_like_a_bundle() {
    let list = with_members(finding("l"), json!({"resourceType": "List", "entry": [{"item": {"display": "a"}}]}));
    assert_eq!(items!(Record, read_all(std::slice::from_ref(&list)))[0].document, list.to_string());
}

#[test]
fn a_bad_line_does_not_affect_other_lines() {
    let good = finding("a").to_string();
    let too_long = vec![b'a'; plantao_import_items::LINE_BYTES_MAX + 1];
    let cases: [(&[u8], Fault); 7] = [
        (b"{\"resourceType\":\"Patient\",\"x\":\"\xff\"}", Fault::NotUtf8 { at: 31 }),
        (b"{\"resourceType\":\"Pat", Fault::NotJson { column: 20 }),
        (b"{\"name\":[", Fault::NotJson { column: 9 }),
        (b"{\"name\":\"Ana\"}", Fault::NotFhir),
        (b"[\"Patient\",\"p-8\"]", Fault::NotFhir),
        (b"Ana", Fault::NotJson { column: 1 }),
        (&too_long, Fault::TooLong),
    ];
    for (bad, fault) in cases {
        let text = [bad, b"\n", good.as_bytes(), b"\n", bad, b"\n\n", good.as_bytes(), b"\n{\"id\":"].concat();
        let a = || Ok("a".to_owned());
        assert_eq!(
            lines_and_results(&text),
            [(1, Err(fault)), (2, a()), (3, Err(fault)), (5, a()), (6, Err(Fault::Truncated))]
        );
    }
}

#[test]
fn resource_cut_short_by_a_stray_brace_is_refused() {
    let cut = format!("{},\"status\":\"entered-in-error\"}}", finding("a"));
    for text in [cut.clone(), format!("[{cut}]"), format!("{{\"entry\":[{{\"resource\":{cut}}}]}}")] {
        assert!(read_ids(&text).iter().all(|id| id == "bad") && !read_ids(&text).is_empty(), "{text}");
    }
}

#[test]
fn a_truncated_bundle_yields_its_complete_resources_and_a_fault() {
    let text = bundle(&[("", finding("a")), ("", finding("b"))]).to_string();
    let cut = &text.as_bytes()[..text.rfind("Patient/1").unwrap()];
    assert_eq!(lines_and_results(cut), [(1, Ok("a".into())), (1, Err(Fault::Truncated))]);
}

#[test]
fn size_limit_applies_to_each_resource_and_not_to_the_file() {
    let start = b"{\"entry\":[{\"resource\":{\"note\":\"".as_slice();
    let end = format!("\"}}}},{{\"resource\":{}}}]}}", finding("a"));
    let text = start.chain(io::repeat(b'x').take(RESOURCE_BYTES_MAX as u64 * 2)).chain(end.as_bytes());
    let mut outcomes = Vec::new();
    let mut keep = |_, entry: ExportEntry| {
        outcomes.push(entry.item.map(drop).map_err(|problem| problem.fault));
        ControlFlow::Continue(())
    };
    FhirReader::default()
        .read(crate::FhirFile { part: 0, standard: None }, &mut io::BufReader::new(text), &mut keep)
        .unwrap();
    assert_eq!(outcomes, [Err(Fault::TooLong), Ok(())]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn damage_to_one_line_spares_the_others(damage in r#"([\[\]{}",:\\ é]|"entry":\[|"resource":\{){1,8}"#, at in 0..70_usize) {
        let good = finding("a").to_string();
        let bad = finding("b").to_string();
        let text = format!("{good}\n{}{damage}\n{good}\n{good}\n", &bad[..at.min(bad.len())]);
        let good_lines = lines_and_results(text.as_bytes()).into_iter().filter(|(_, id)| id.as_deref() == Ok("a"));
        prop_assert_eq!(Vec::from_iter(good_lines.map(|(line, _)| line)), [1, 3, 4]);
    }
}
