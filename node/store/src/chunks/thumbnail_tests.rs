#![allow(clippy::unwrap_used)]

use super::*;
use proptest::prelude::*;

const PROGRESSIVE: bool = true;
const BASELINE: bool = false;

/// Left half red, right half blue, the top left corner white.
fn picture(width: u32, height: u32) -> Vec<u8> {
    let mut rgb = Vec::new();
    for y in 0..height {
        for x in 0..width {
            let colour = match (x < width / 2, x < width / 4 && y < height / 4) {
                (_, true) => [250, 250, 250],
                (true, _) => [250, 5, 5],
                (false, _) => [5, 5, 250],
            };
            rgb.extend_from_slice(&colour);
        }
    }
    rgb
}

fn to_u16(pixels: u32) -> u16 {
    u16::try_from(pixels).unwrap()
}

fn jpeg(width: u32, height: u32, orientation: Option<u8>, is_progressive: bool) -> Vec<u8> {
    let mut out = Vec::new();
    let mut encoder = jpeg_encoder::Encoder::new(&mut out, 90);
    encoder.set_progressive(is_progressive);
    if let Some(orientation) = orientation {
        let mut exif = b"Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0".to_vec();
        exif.extend_from_slice(&[orientation, 0, 0, 0, 0, 0, 0]);
        encoder.add_app_segment(1, exif).unwrap();
    }
    encoder.encode(&picture(width, height), to_u16(width), to_u16(height), jpeg_encoder::ColorType::Rgb).unwrap();
    out
}

fn png(width: u32, height: u32, colour: png::ColorType, pixels: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    let mut encoder = png::Encoder::new(&mut out, width, height);
    encoder.set_color(colour);
    encoder.set_depth(png::BitDepth::Eight);
    encoder.add_text_chunk("Author".to_owned(), "somebody".to_owned()).unwrap();
    encoder.write_header().unwrap().write_image_data(pixels).unwrap();
    out
}

/// Tests address a pixel in tenths of the width and height.
struct DecodedThumbnail {
    width: u32,
    height: u32,
    pixels: Vec<u8>,
}

impl DecodedThumbnail {
    fn decode(thumbnail: &[u8]) -> Self {
        let mut decoder = JpegDecoder::new(ZCursor::new(thumbnail));
        let pixels = decoder.decode().unwrap();
        let info = decoder.info().unwrap();
        assert!(decoder.exif().is_none() && decoder.icc_profile().is_none());
        Self { width: info.width.into(), height: info.height.into(), pixels }
    }

    fn colour_at(&self, x: u32, y: u32) -> &'static str {
        let at = ((self.height * y / 10) * self.width + self.width * x / 10) as usize * 3;
        match self.pixels[at..at + 3] {
            [200..=255, 0..=60, 0..=60] => "red",
            [0..=60, 0..=60, 200..=255] => "blue",
            [200..=255, 200..=255, 200..=255] => "white",
            _ => "mixed",
        }
    }
}

#[test]
fn thumbnail_is_smaller_and_resembles_the_photograph() {
    for is_progressive in [false, true] {
        let image = jpeg(1_600, 900, None, is_progressive);
        let decoded = DecodedThumbnail::decode(&make_thumbnail(ContentType::Jpeg, &image).unwrap());
        assert_eq!((decoded.width, decoded.height), (320, 180));
        assert_eq!(
            [decoded.colour_at(1, 1), decoded.colour_at(3, 7), decoded.colour_at(8, 1), decoded.colour_at(8, 8)],
            ["white", "red", "blue", "blue"]
        );
    }
    let small = DecodedThumbnail::decode(&make_thumbnail(ContentType::Jpeg, &jpeg(64, 48, None, BASELINE)).unwrap());
    assert_eq!((small.width, small.height), (64, 48), "nothing is made larger");
    let thin = DecodedThumbnail::decode(&make_thumbnail(ContentType::Jpeg, &jpeg(3_000, 8, None, BASELINE)).unwrap());
    assert_eq!((thin.width, thin.height), (320, 1));
}

/// Phones store the sensor's pixels unrotated, and record the orientation in EXIF.
#[test]
fn a_photograph_is_turned_upright() {
    // Where the white corner goes, for each orientation: (x, y) in tenths.
    let corners = [(1, 1), (8, 1), (8, 8), (1, 8), (1, 1), (8, 1), (8, 8), (1, 8)];
    for (orientation, (x, y)) in (1..=8).zip(corners) {
        let decoded = DecodedThumbnail::decode(
            &make_thumbnail(ContentType::Jpeg, &jpeg(800, 400, Some(orientation), BASELINE)).unwrap(),
        );
        let size = if orientation < 5 { (320, 160) } else { (160, 320) };
        assert_eq!((decoded.width, decoded.height), size, "{orientation}");
        assert_eq!(decoded.colour_at(x, y), "white", "{orientation}");
        let red = if orientation < 5 {
            decoded.colour_at(if x == 1 { 3 } else { 6 }, 5)
        } else {
            decoded.colour_at(5, if y == 1 { 3 } else { 6 })
        };
        assert_eq!(red, "red", "{orientation}");
    }
}

#[test]
fn a_png_is_rotated_whether_exif_precedes_or_follows_the_pixels() {
    let exif = |orientation: u8| {
        [b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0".as_slice(), &[orientation; 1], &[0; 6]].concat()
    };
    for is_behind in [false, true] {
        let mut image = Vec::new();
        let mut encoder = png::Encoder::new(&mut image, 800, 400);
        encoder.set_color(png::ColorType::Rgb);
        let mut writer = encoder.write_header().unwrap();
        for part in if is_behind { ["pixels", "exif"] } else { ["exif", "pixels"] } {
            match part {
                "exif" => writer.write_chunk(png::chunk::eXIf, &exif(6)).unwrap(),
                _ => writer.write_image_data(&picture(800, 400)).unwrap(),
            }
        }
        drop(writer);
        let decoded = DecodedThumbnail::decode(&make_thumbnail(ContentType::Png, &image).unwrap());
        assert_eq!(
            (decoded.width, decoded.height, decoded.colour_at(8, 1)),
            (160, 320, "white"),
            "behind the pixels: {is_behind}"
        );
        let of_heic = DecodedThumbnail::decode(&thumbnail_of_upright_png(&image).unwrap());
        assert_eq!(
            (of_heic.width, of_heic.height, of_heic.colour_at(1, 1)),
            (320, 160, "white"),
            "a HEIC is not turned twice"
        );
    }
}

#[test]
fn png_of_every_colour_type_is_read_and_its_text_is_dropped() {
    let rgb = picture(640, 400);
    let rgba: Vec<u8> = rgb.as_chunks::<3>().0.iter().flat_map(|p| [p[0], p[1], p[2], 255]).collect();
    let grey: Vec<u8> = rgb.as_chunks::<3>().0.iter().map(|p| p[1]).collect();
    for (colour, pixels, red) in [
        (png::ColorType::Rgb, rgb, "red"),
        (png::ColorType::Rgba, rgba, "red"),
        (png::ColorType::Grayscale, grey, "mixed"),
    ] {
        let image = png(640, 400, colour, &pixels);
        let made = make_thumbnail(ContentType::Png, &image).unwrap();
        assert!(!made.windows(8).any(|window| window == b"somebody"));
        let decoded = DecodedThumbnail::decode(&made);
        assert_eq!((decoded.width, decoded.height), (320, 200));
        assert_eq!(decoded.colour_at(1, 1), "white", "{colour:?}");
        assert_eq!(decoded.colour_at(3, 7), red, "{colour:?}");
    }
    let invisible = png(4, 4, png::ColorType::GrayscaleAlpha, &[0; 32]);
    assert_eq!(
        DecodedThumbnail::decode(&make_thumbnail(ContentType::Png, &invisible).unwrap()).colour_at(5, 5),
        "white"
    );
}

/// The header alone decides, so the large buffer is never allocated.
#[test]
fn an_image_too_large_for_memory_is_refused_before_decoding() {
    let mut bomb = jpeg(64, 64, None, BASELINE);
    let frame = bomb.windows(2).position(|pair| pair == [0xff, 0xc0]).unwrap();
    bomb[frame + 5..frame + 9].copy_from_slice(&[0x30, 0, 0x30, 0]);
    assert_eq!(make_thumbnail(ContentType::Jpeg, &bomb), Err(ThumbnailError::TooLarge));
    // The pixels of 6,144 by 6,144 fit, but not together with the coefficients of a progressive file.
    let mut bomb = jpeg(64, 64, None, PROGRESSIVE);
    let frame = bomb.windows(2).position(|pair| pair == [0xff, 0xc2]).unwrap();
    bomb[frame + 5..frame + 9].copy_from_slice(&[0x18, 0, 0x18, 0]);
    assert_eq!(make_thumbnail(ContentType::Jpeg, &bomb), Err(ThumbnailError::TooLarge));
    let frame =
        |is_progressive, samples_percent| JpegFrame { width: 4_000, height: 3_000, is_progressive, samples_percent };
    assert!(frame(false, 300).decoded_bytes() <= DECODED_BYTES_MAX, "twelve megapixels are usual");
    assert!(frame(true, 150).decoded_bytes() <= DECODED_BYTES_MAX);
    let phone = JpegFrame { width: 8_160, height: 6_120, ..frame(false, 300) };
    assert!(phone.decoded_bytes() <= DECODED_BYTES_MAX, "fifty are not rare");
    let large = JpegFrame { width: 12_000, height: 9_000, ..frame(false, 300) };
    assert!(large.decoded_bytes() > DECODED_BYTES_MAX);

    let wide = png(1, 1, png::ColorType::Grayscale, &[0]);
    let mut wide = wide;
    wide[16..20].copy_from_slice(&0x7fff_ffff_u32.to_be_bytes());
    assert!(make_thumbnail(ContentType::Png, &wide).is_err());
    assert_eq!(make_thumbnail(ContentType::Jpeg, &vec![0; SOURCE_BYTES_MAX + 1]), Err(ThumbnailError::TooLarge));
    for kind in [ContentType::Dicom, ContentType::Heic, ContentType::Webp] {
        assert_eq!(make_thumbnail(kind, b"x"), Err(ThumbnailError::ContentType(kind)));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    /// Damaged images give a picture or an error, never a panic.
    #[test]
    fn damaged_images_never_panic_the_decoder(
        flips in proptest::collection::vec((any::<u16>(), any::<u8>()), 1..8),
        cut in any::<u16>(), is_progressive: bool, is_png: bool,
    ) {
        let (kind, mut image) = match is_png {
            true => (ContentType::Png, png(40, 30, png::ColorType::Rgb, &picture(40, 30))),
            false => (ContentType::Jpeg, jpeg(40, 30, Some(6), is_progressive)),
        };
        for (at, byte) in flips {
            let at = usize::from(at) % image.len();
            image[at] ^= byte;
        }
        image.truncate(image.len() - usize::from(cut) % (image.len() / 2));
        let _ = make_thumbnail(kind, &image);
    }

    #[test]
    fn exif_parsing_never_panics(bytes in proptest::collection::vec(any::<u8>(), 0..80)) {
        let _ = exif_orientation(&bytes);
        let _ = exif_orientation(&[b"II*\0".as_slice(), &bytes].concat());
    }
}

/// Making one thumbnail at a time limits the node's memory use.
#[tokio::test]
async fn only_one_thumbnail_is_made_at_a_time() {
    use futures_util::FutureExt as _;
    let worker = Thumbnailer::default();
    let first = worker.acquire_permit().await.unwrap();
    assert!(worker.acquire_permit().now_or_never().is_none());
    drop(first);
    assert!(worker.acquire_permit().now_or_never().is_some());
    assert!(worker.can_decode(ContentType::Jpeg) && !Thumbnailer::disabled().can_decode(ContentType::Jpeg));
}
