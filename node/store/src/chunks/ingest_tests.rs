#![allow(clippy::unwrap_used)]

use super::*;
use proptest::prelude::*;

const MIB: usize = CHUNK_PLAINTEXT_BYTES_MAX;

fn jpeg(bytes: usize) -> Vec<u8> {
    let mut image: Vec<u8> = (0..bytes).map(|at| u8::try_from(at * 7 % 251).unwrap()).collect();
    image[..bytes.min(3)].copy_from_slice(&b"\xff\xd8\xff"[..bytes.min(3)]);
    image
}

fn declaration_of(image: &[u8]) -> DeclaredImage {
    DeclaredImage {
        bytes: image.len() as u64,
        content_type: ContentType::Jpeg,
        sha256: Some(Sha256::digest(image).into()),
    }
}

/// Feeds `image` to a `Chunker`, cycling through the sizes in `pieces`.
fn split_into_chunks(
    declared: DeclaredImage,
    image: &[u8],
    pieces: &[usize],
) -> Result<(Vec<Vec<u8>>, ReceivedImage), IngestError> {
    let mut cutter = Chunker::new(declared)?;
    let chunks = std::cell::RefCell::new(Vec::new());
    let keep = |chunk: &[u8]| {
        chunks.borrow_mut().push(chunk.to_vec());
        Ok::<_, IngestError>(())
    };
    let (mut rest, mut sizes) = (image, pieces.iter().cycle());
    while !rest.is_empty() {
        let (piece, later) = rest.split_at((*sizes.next().unwrap()).min(rest.len()));
        cutter.push(piece, keep)?;
        rest = later;
    }
    let whole = cutter.finish(None)?;
    Ok((chunks.into_inner(), whole))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, failure_persistence: None, ..ProptestConfig::default() })]

    /// However the stream is split into pieces, the chunks are the same, and together they equal the image.
    #[test]
    fn chunks_do_not_depend_on_how_the_stream_is_split(
        bytes in prop_oneof![3..2_000_usize, MIB - 2..MIB + 3, 2 * MIB - 1..2 * MIB + 2],
        pieces in proptest::collection::vec(1..700_000_usize, 1..5),
    ) {
        let image = jpeg(bytes);
        let (chunks, whole) = split_into_chunks(declaration_of(&image), &image, &pieces).unwrap();
        prop_assert!(chunks.concat() == image);
        let (last, full) = chunks.split_last().unwrap();
        prop_assert!(full.iter().all(|chunk| chunk.len() == MIB) && !last.is_empty() && last.len() <= MIB);
        prop_assert_eq!(whole.chunks as usize, chunks.len());
        prop_assert_eq!(whole.bytes, bytes as u64);
        prop_assert_eq!(whole.sha256.to_vec(), Sha256::digest(&image).to_vec());
        prop_assert_eq!(whole.export_sha256, None);
    }

    #[test]
    fn the_slices_cover_exactly_the_requested_range(image in 0..5 * MIB as u64, start in 0..6 * MIB as u64, length in 0..3 * MIB as u64) {
        let range = start..start + length;
        let mut at = range.start.min(image);
        for slice in chunk_slices(image, range.clone()) {
            prop_assert_eq!(u64::from(slice.chunk) * CHUNK_PLAINTEXT_BYTES + slice.bytes.start as u64, at);
            prop_assert!(slice.bytes.start < slice.bytes.end && slice.bytes.end <= MIB);
            at += slice.bytes.len() as u64;
        }
        prop_assert_eq!(at, if range.start >= image { image } else { range.end.min(image) });
    }
}

#[test]
fn upload_that_is_empty_or_differs_from_its_declared_length_is_refused() {
    let image = jpeg(MIB + 10);
    let declaring = |bytes| DeclaredImage { bytes, ..declaration_of(&image) };
    assert_eq!(split_into_chunks(declaring(0), &image, &[9_999]).unwrap_err(), IngestError::Empty);
    assert_eq!(
        split_into_chunks(declaring(IMAGE_BYTES_MAX + 1), &image, &[9_999]).unwrap_err(),
        IngestError::TooLarge { bytes: IMAGE_BYTES_MAX + 1 }
    );
    let declared = image.len() as u64;
    assert_eq!(
        split_into_chunks(declaring(declared - 1), &image, &[9_999]).unwrap_err(),
        IngestError::TooLong { declared: declared - 1 }
    );
    let short = IngestError::TooShort { bytes: declared, declared: declared + 1 };
    assert_eq!(split_into_chunks(declaring(declared + 1), &image, &[9_999]).unwrap_err(), short);
}

#[test]
fn a_wrong_digest_is_refused_whether_sent_first_or_last() {
    let image = jpeg(5_000);
    let wrong = DeclaredImage { sha256: Some([1; 32]), ..declaration_of(&image) };
    assert_eq!(split_into_chunks(wrong, &image, &[100]).unwrap_err(), IngestError::DigestMismatch);
    for (at_the_end, taken) in [(Some([1; 32]), false), (declaration_of(&image).sha256, true), (None, true)] {
        let mut cutter = Chunker::new(DeclaredImage { sha256: None, ..declaration_of(&image) }).unwrap();
        cutter.push(&image, |_| Ok::<_, IngestError>(())).unwrap();
        assert_eq!(cutter.finish(at_the_end).is_ok(), taken);
    }
}

/// No chunk is passed on before the image's type is verified.
#[test]
fn a_file_of_another_type_than_declared_is_refused_before_it_is_stored() {
    let mut image = jpeg(3 * MIB);
    image[..8].copy_from_slice(b"\x89PNG\r\n\x1a\n");
    let mut cutter = Chunker::new(declaration_of(&image)).unwrap();
    let pushed = cutter.push(&image, |_| -> Result<(), IngestError> { panic!("a chunk was given on") });
    let other = IngestError::TypeMismatch { declared: ContentType::Jpeg, found: Some(ContentType::Png) };
    assert_eq!(pushed, Err(other));
    assert_eq!(cutter.push(b"more", |_| Ok::<_, IngestError>(())), Err(IngestError::AlreadyFailed));
    assert_eq!(cutter.finish(None), Err(IngestError::AlreadyFailed));
    let text = b"not an image".to_vec();
    let nothing = IngestError::TypeMismatch { declared: ContentType::Jpeg, found: None };
    assert_eq!(split_into_chunks(declaration_of(&text), &text, &[5]).unwrap_err(), nothing);
    assert!(nothing.to_string().contains("store-unsupported-format"));
}

/// The `Chunker` returns the chunk callback's error unchanged, and ends the upload.
#[test]
fn upload_fails_when_the_store_refuses_a_chunk() {
    #[derive(Debug, PartialEq)]
    struct Full;
    impl From<IngestError> for Full {
        fn from(_: IngestError) -> Self {
            Self
        }
    }
    let image = jpeg(MIB);
    let mut cutter = Chunker::new(declaration_of(&image)).unwrap();
    assert_eq!(cutter.push(&image, |_| Err(Full)), Err(Full));
    assert_eq!(cutter.finish(None), Err(IngestError::AlreadyFailed));
}

#[test]
fn dicom_preamble_is_stored_and_the_digest_without_it_is_reported() {
    for bytes in [140, MIB + 500] {
        let mut image = jpeg(bytes);
        image[128..132].copy_from_slice(b"DICM");
        let dicom = DeclaredImage { content_type: ContentType::Dicom, ..declaration_of(&image) };
        let (chunks, whole) = split_into_chunks(dicom, &image, &[333_333]).unwrap();
        assert!(chunks.concat() == image, "bytes are kept exactly");
        let mut exported = image.clone();
        exported[..128].fill(0);
        let digest: [u8; 32] = Sha256::digest(&exported).into();
        assert!(exported != image && whole.export_sha256 == Some(digest));

        let zeroed = DeclaredImage { sha256: Some(digest), ..dicom };
        assert_eq!(split_into_chunks(zeroed, &exported, &[333_333]).unwrap().1.export_sha256, None);
        let as_jpeg = declaration_of(&image);
        assert!(matches!(split_into_chunks(as_jpeg, &image, &[333_333]), Err(IngestError::TypeMismatch { .. })));
    }
}
