//! Makes thumbnails, so that a screen need not fetch twelve megapixels. The node derives a thumbnail when it receives an image,
//! and encrypts and stores it like any chunk. A client shows the image itself if there is no thumbnail, so every refusal here is
//! harmless.
//!
//! ```text
//! JPEG, PNG ─► size by the header, cost estimated ─► rows ─► area average ─► turned upright ─► JPEG
//! ```
//! The input may be hostile. This module bounds the cost before it decodes anything, and a node runs it only in a child
//! process (`child`). The output holds only pixels: no place, time, device or name.
//!
//! WebP, TIFF, BMP and DICOM files get no thumbnail. Nor does a file above 32 MiB, or one whose decoding needs more
//! than 150 MiB or 8 seconds.

mod child;

pub use child::{ThumbnailPermit, ThumbnailProcess, Thumbnailer, run_thumbnail_child};

use super::content_type::ContentType;
use zeroize::Zeroizing;
use zune_jpeg::JpegDecoder;
use zune_jpeg::zune_core::bytestream::ZCursor;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;

/// The longer side of a thumbnail; a smaller image keeps its size.
pub const EDGE_PIXELS_MAX: u32 = 320;
/// Largest file that gets a thumbnail. A photograph is far smaller.
pub const SOURCE_BYTES_MAX: usize = 32 << 20;
/// Memory limit for decoding: enough for a baseline JPEG of 50 megapixels, as phones take them, or a progressive JPEG of 26.
const DECODED_BYTES_MAX: u64 = 150 << 20;
/// A PNG is decoded row by row, so only time limits its size.
const PIXELS_MAX: u64 = 100_000_000;
/// Maximum number of scans in a progressive JPEG. Typical files have about ten, and each costs a pass over the image.
const SCANS_MAX: usize = 40;
const JPEG_QUALITY: u8 = 80;

/// Why an image has no thumbnail. None of these is worth an alarm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ThumbnailError {
    /// Only JPEG and PNG are decoded here.
    #[error("no thumbnails are made of {0}")]
    ContentType(ContentType),
    /// The file or its decoded pixels exceed a limit.
    #[error("the image is too large for a thumbnail")]
    TooLarge,
    /// The image is damaged or uses an unsupported encoding.
    #[error("the image cannot be decoded")]
    Decode,
    /// The thumbnail could not be encoded.
    #[error("the thumbnail does not encode")]
    Encode,
    /// The child process did not start, reached a limit, or ended without a picture.
    #[error("the worker that made the thumbnail was stopped")]
    Stopped,
}

/// Makes a JPEG of at most [`EDGE_PIXELS_MAX`] pixels per side. Takes up to a second, and about `DECODED_BYTES_MAX` of memory.
pub fn make_thumbnail(kind: ContentType, image: &[u8]) -> Result<Vec<u8>, ThumbnailError> {
    if image.len() > SOURCE_BYTES_MAX {
        return Err(ThumbnailError::TooLarge);
    }
    let small = match kind {
        ContentType::Jpeg => downscale_jpeg(image)?,
        ContentType::Png => downscale_png(image).map(|(small, orientation)| small.rotated_upright(orientation))?,
        _ => return Err(ThumbnailError::ContentType(kind)),
    };
    encode_jpeg(&small)
}

/// Ignores the EXIF orientation, because the HEIC decoder rotates the pixels but still copies that tag into its PNG.
fn thumbnail_of_upright_png(image: &[u8]) -> Result<Vec<u8>, ThumbnailError> {
    downscale_png(image).and_then(|(small, _orientation)| encode_jpeg(&small))
}

fn encode_jpeg(small: &RgbImage) -> Result<Vec<u8>, ThumbnailError> {
    let side = |pixels: u32| u16::try_from(pixels).map_err(|_| ThumbnailError::Encode);
    let mut out = Vec::new();
    jpeg_encoder::Encoder::new(&mut out, JPEG_QUALITY)
        .encode(&small.rgb, side(small.width)?, side(small.height)?, jpeg_encoder::ColorType::Rgb)
        .map_err(|_| ThumbnailError::Encode)?;
    Ok(out)
}

/// A downscaled image: three bytes per pixel, rows from the top.
struct RgbImage {
    width: u32,
    height: u32,
    rgb: Vec<u8>,
}

fn downscale_jpeg(image: &[u8]) -> Result<RgbImage, ThumbnailError> {
    let options = DecoderOptions::default().jpeg_set_out_colorspace(ColorSpace::RGB).jpeg_set_max_scans(SCANS_MAX);
    let mut decoder = JpegDecoder::new_with_options(ZCursor::new(image), options);
    decoder.decode_headers().map_err(|_| ThumbnailError::Decode)?;
    let info = decoder.info().ok_or(ThumbnailError::Decode)?;
    let frame = JpegFrame {
        width: info.width.into(),
        height: info.height.into(),
        is_progressive: info.sof.is_progressive(),
        samples_percent: 100
            + 100 * u64::from(info.components.saturating_sub(1)) / info.sample_ratio.sample().max(1) as u64,
    };
    if frame.decoded_bytes() > DECODED_BYTES_MAX {
        return Err(ThumbnailError::TooLarge);
    }
    let mut downscaler = Downscaler::new(frame.width, frame.height).ok_or(ThumbnailError::Decode)?;
    let orientation = decoder.exif().and_then(|exif| exif_orientation(exif)).unwrap_or(1);
    let pixels = Zeroizing::new(decoder.decode().map_err(|_| ThumbnailError::Decode)?);
    for row in pixels.chunks_exact(frame.width as usize * 3) {
        downscaler.add_source_row(row);
    }
    downscaler.finish().map(|small| small.rotated_upright(orientation)).ok_or(ThumbnailError::Decode)
}

/// The fields of a JPEG's frame header that determine the cost of decoding.
struct JpegFrame {
    width: u32,
    height: u32,
    is_progressive: bool,
    /// Coefficients for each pixel, in hundredths: 300 without subsampling, 150 with the usual one.
    samples_percent: u64,
}

impl JpegFrame {
    /// Estimates the decoder's memory: the RGB pixels, plus two bytes per coefficient for a progressive JPEG.
    fn decoded_bytes(&self) -> u64 {
        let pixels = u64::from(self.width) * u64::from(self.height);
        let coefficients = if self.is_progressive { pixels * 2 * self.samples_percent / 100 } else { 0 };
        pixels * 3 + coefficients
    }
}

/// Returns the downscaled pixels without rotating them, and their EXIF orientation.
fn downscale_png(image: &[u8]) -> Result<(RgbImage, u8), ThumbnailError> {
    let limits = png::Limits { bytes: usize::try_from(DECODED_BYTES_MAX).unwrap_or(usize::MAX) };
    let mut decoder = png::Decoder::new_with_limits(std::io::Cursor::new(image), limits);
    decoder.set_transformations(png::Transformations::normalize_to_color8());
    decoder.set_ignore_text_chunk(true);
    decoder.set_ignore_iccp_chunk(true);
    let mut reader = decoder.read_info().map_err(|_| ThumbnailError::Decode)?;
    let png::Info { width, height, interlaced: is_interlaced, .. } = *reader.info();
    if u64::from(width) * u64::from(height) > PIXELS_MAX {
        return Err(ThumbnailError::TooLarge);
    }
    let samples = reader.output_color_type().0.samples();
    let mut downscaler = Downscaler::new(width, height).ok_or(ThumbnailError::TooLarge)?;
    let mut rgb = Zeroizing::new(Vec::new());
    let mut take = |row: &[u8]| {
        rgb.clear();
        row.chunks_exact(samples).for_each(|pixel| rgb.extend_from_slice(&blend_over_white(pixel)));
        downscaler.add_source_row(&rgb);
    };
    if is_interlaced {
        // An interlaced PNG arrives in seven passes, so the whole image must be in memory.
        let bytes = reader.output_buffer_size().ok_or(ThumbnailError::TooLarge)?;
        if bytes as u64 > DECODED_BYTES_MAX {
            return Err(ThumbnailError::TooLarge);
        }
        let mut pixels = Zeroizing::new(vec![0; bytes]);
        reader.next_frame(&mut pixels).map_err(|_| ThumbnailError::Decode)?;
        pixels.chunks_exact(width as usize * samples).for_each(take);
    } else {
        for _ in 0..height {
            let row = reader.next_row().map_err(|_| ThumbnailError::Decode)?.ok_or(ThumbnailError::Decode)?;
            take(row.data());
        }
    }
    // The EXIF block may follow the pixels. Damage in that part loses only the orientation.
    let _ = reader.finish();
    let orientation = reader.info().exif_metadata.as_deref().and_then(exif_orientation).unwrap_or(1);
    downscaler.finish().map(|small| (small, orientation)).ok_or(ThumbnailError::Decode)
}

/// Converts a grey or colour pixel to RGB, and blends any alpha over white.
fn blend_over_white(pixel: &[u8]) -> [u8; 3] {
    let blend = |value: u8, alpha: u8| {
        let (value, alpha) = (u16::from(value), u16::from(alpha));
        u8::try_from((value * alpha + 255 * (255 - alpha) + 127) / 255).unwrap_or(u8::MAX)
    };
    match *pixel {
        [grey] => [grey; 3],
        [grey, alpha] => [blend(grey, alpha); 3],
        [r, g, b] => [r, g, b],
        [r, g, b, alpha] => [blend(r, alpha), blend(g, alpha), blend(b, alpha)],
        _ => [255; 3],
    }
}

/// Downscales an image row by row, with one row of sums. Each target pixel is the mean of the source pixels that it covers.
struct Downscaler {
    width: u32,
    height: u32,
    /// The downscaled image, with the rows that are complete.
    target: RgbImage,
    /// Number of source rows received.
    rows_received: u32,
    sums: Vec<[u64; 3]>,
    counts: Vec<u64>,
}

impl Downscaler {
    fn new(width: u32, height: u32) -> Option<Self> {
        let longer = width.max(height);
        if width == 0 || height == 0 || u64::from(width) * 4 > DECODED_BYTES_MAX {
            return None;
        }
        let scaled = |side: u32| match longer {
            0..=EDGE_PIXELS_MAX => side,
            _ => u32::try_from(u64::from(side) * u64::from(EDGE_PIXELS_MAX) / u64::from(longer)).unwrap_or(1).max(1),
        };
        let columns = scaled(width) as usize;
        let rgb = Vec::with_capacity(columns * scaled(height) as usize * 3);
        let target = RgbImage { width: scaled(width), height: scaled(height), rgb };
        Some(Self { width, height, target, rows_received: 0, sums: vec![[0; 3]; columns], counts: vec![0; columns] })
    }

    fn add_source_row(&mut self, rgb: &[u8]) {
        if self.rows_received == self.height {
            return;
        }
        for (column, pixel) in (0_u64..).zip(rgb.as_chunks::<3>().0.iter().take(self.width as usize)) {
            let offset = column * u64::from(self.target.width) / u64::from(self.width);
            let offset = usize::try_from(offset).unwrap_or_default();
            for (sum, value) in self.sums[offset].iter_mut().zip(pixel) {
                *sum += u64::from(*value);
            }
            self.counts[offset] += 1;
        }
        let target = |row: u32| u64::from(row) * u64::from(self.target.height) / u64::from(self.height);
        let is_last_of_its_row = target(self.rows_received + 1) != target(self.rows_received);
        self.rows_received += 1;
        if is_last_of_its_row {
            for (sum, count) in self.sums.iter_mut().zip(&mut self.counts) {
                let mean = |sum: u64| u8::try_from((sum + *count / 2) / (*count).max(1)).unwrap_or(u8::MAX);
                self.target.rgb.extend(sum.map(mean));
                (*sum, *count) = ([0; 3], 0);
            }
        }
    }

    /// `None` if rows are missing.
    fn finish(self) -> Option<RgbImage> {
        let is_complete = self.target.rgb.len() == self.target.width as usize * self.target.height as usize * 3;
        is_complete.then_some(self.target)
    }
}

impl RgbImage {
    /// Undoes an EXIF orientation (1 to 8).
    fn rotated_upright(self, orientation: u8) -> Self {
        let (w, h) = (self.width as usize, self.height as usize);
        let is_turned = (5..=8).contains(&orientation);
        let (width, height) = if is_turned { (self.height, self.width) } else { (self.width, self.height) };
        let mut rgb = Vec::with_capacity(self.rgb.len());
        for y in 0..height as usize {
            for x in 0..width as usize {
                // Map each pixel of the upright image to its position in the stored image.
                let (from_x, from_y) = match orientation {
                    2 => (w - 1 - x, y),
                    3 => (w - 1 - x, h - 1 - y),
                    4 => (x, h - 1 - y),
                    5 => (y, x),
                    6 => (y, h - 1 - x),
                    7 => (w - 1 - y, h - 1 - x),
                    8 => (w - 1 - y, x),
                    _ => (x, y),
                };
                let offset = (from_y * w + from_x) * 3;
                rgb.extend_from_slice(self.rgb.get(offset..offset + 3).unwrap_or(&[255; 3]));
            }
        }
        Self { width, height, rgb }
    }
}

/// Reads the orientation from an EXIF block, with or without the `Exif` prefix.
fn exif_orientation(block: &[u8]) -> Option<u8> {
    let tiff = block.strip_prefix(b"Exif\0\0").unwrap_or(block);
    // Tolerate errors, because many cameras write some unrelated field wrongly.
    let read = exif::Reader::new().continue_on_error(true).read_raw(tiff.to_vec());
    let fields = read.or_else(|failure| failure.distill_partial_result(|_| ())).ok()?;
    let value = fields.get_field(exif::Tag::Orientation, exif::In::PRIMARY)?.value.get_uint(0)?;
    u8::try_from(value).ok().filter(|value| (1..=8).contains(value))
}

#[cfg(test)]
#[path = "thumbnail_tests.rs"]
mod tests;
