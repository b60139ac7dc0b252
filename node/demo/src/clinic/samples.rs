//! Pure functions that draw photographs and a small PDF for the demo's charts.

use bytes::Bytes;
use jpeg_encoder::{ColorType, Encoder};
use std::fmt::Write as _;

const WIDTH: u16 = 480;
const HEIGHT: u16 = 360;

/// A patch of skin with a dark spot. `darkness` is from 0 to 100, so a series shows a treatment that works.
pub(crate) fn draw_photograph(darkness: i32) -> anyhow::Result<Bytes> {
    let mut pixels = Vec::with_capacity(3 * usize::from(WIDTH) * usize::from(HEIGHT));
    for y in 0..i32::from(HEIGHT) {
        for x in 0..i32::from(WIDTH) {
            let distance_squared = (x - 260) * (x - 260) + 2 * (y - 170) * (y - 170);
            let shade = (x + y) / 24 + (12_000 - distance_squared).max(0) * darkness / 16_000;
            pixels.extend([236 - shade, 208 - shade * 5 / 4, 190 - shade * 3 / 2].map(|level| level as u8));
        }
    }
    let mut file = Vec::new();
    Encoder::new(&mut file, 85).encode(&pixels, WIDTH, HEIGHT, ColorType::Rgb)?;
    Ok(file.into())
}

/// Builds a one-page PDF with these lines, which must be ASCII without parentheses.
pub(super) fn build_pdf(lines: &[&str]) -> Bytes {
    let text = format!("BT /F1 14 Tf 24 TL 72 770 Td ({}) Tj ET", lines.join(") Tj T* ("));
    let objects = [
        "<< /Type /Catalog /Pages 2 0 R >>",
        "<< /Type /Pages /Kids [3 0 R] /Count 1 >>",
        "<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents 4 0 R /Resources << /Font << /F1 5 0 R >> >> >>",
        &format!("<< /Length {} >>\nstream\n{text}\nendstream", text.len()),
        "<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica >>",
    ];
    let size = objects.len() + 1;
    let (mut file, mut index) = ("%PDF-1.4\n".to_owned(), format!("xref\n0 {size}\n0000000000 65535 f \n"));
    for (number, object) in (1..).zip(objects) {
        let _ = writeln!(index, "{:010} 00000 n ", file.len());
        let _ = writeln!(file, "{number} 0 obj\n{object}\nendobj");
    }
    format!("{file}{index}trailer\n<< /Size {size} /Root 1 0 R >>\nstartxref\n{}\n%%EOF\n", file.len()).into()
}
