//! Reads a multipart form piece by piece: texts into memory, files into spools. Every buffer and every wait is bounded.
//!
//! `multer` parses the form.

use super::spool::{BLOCK_BYTES, Spool};
use crate::common::fields::visible_char;
use crate::common::problem::Problem;
use axum::body::{Body, Bytes};
use axum::http::StatusCode;
use futures_util::{Stream, StreamExt as _, stream};
use multer::{Constraints, Field, Multipart, SizeLimit};
use plantao_client::images::{IMAGE_BYTES_MAX, ImageSource};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Enough for the largest file and the form's text fields.
pub(super) const BODY_BYTES_MAX: u64 = IMAGE_BYTES_MAX + (1 << 20);
const FILES_MAX: usize = 20;
const FIELDS_MAX: usize = 60;
const TEXT_BYTES_MAX: usize = 8 << 10;
/// This is below the node's limit of 300 characters.
const NAME_CHARS_MAX: usize = 200;
/// Bounds the parser's buffer, which keeps all bytes until it finds the end of a part's headers.
const UNPARSED_BYTES_MAX: usize = 2 << 20;
/// The timeout is generous, because a phone may lose its signal for a while.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// A file that has arrived whole.
#[derive(Clone)]
pub(crate) struct UploadedFile {
    pub(crate) field: String,
    pub(crate) name: String,
    pub(crate) source: Arc<dyn ImageSource>,
}

pub(super) struct MultipartForm {
    /// The text fields, URL-encoded like the body of a form without files.
    pub(super) texts: String,
    pub(super) files: Vec<UploadedFile>,
}

pub(super) async fn read_multipart(body: Body, boundary: String, directory: &Path) -> Result<MultipartForm, Problem> {
    let unparsed = Arc::new(AtomicUsize::new(0));
    let limits = Constraints::new().size_limit(SizeLimit::new().whole_stream(BODY_BYTES_MAX));
    let mut parts = Multipart::with_constraints(yield_between_pieces(body, Arc::clone(&unparsed)), boundary, limits);
    let (mut texts, mut files) = (Vec::new(), Vec::new());
    while let Some(field) = parts.next_field().await.map_err(incomplete_upload_problem)? {
        if files.len() == FILES_MAX && field.file_name().is_some() || field.index() == FIELDS_MAX {
            return Err(Problem::invalid("Envie no máximo 20 arquivos de cada vez."));
        }
        let field_name = field.name().unwrap_or_default().chars().take(NAME_CHARS_MAX).collect::<String>();
        let Some(name) = field.file_name().map(sanitize_file_name) else {
            texts.push((field_name, read_text_field(field).await?));
            continue;
        };
        let spool = spool_file(field, directory, &unparsed).await?;
        // A file field in which nothing was chosen comes without a name and without bytes.
        if !name.is_empty() || spool.bytes() > 0 {
            files.push(UploadedFile { field: field_name, name, source: Arc::new(spool) });
        }
    }
    Ok(MultipartForm { texts: form_urlencoded::Serializer::new(String::new()).extend_pairs(texts).finish(), files })
}

/// Yields before each piece of the body, because the parser would otherwise buffer all data that is ready.
fn yield_between_pieces(body: Body, unparsed: Arc<AtomicUsize>) -> impl Stream<Item = io::Result<Bytes>> + Send {
    stream::try_unfold((body.into_data_stream(), unparsed), |(mut pieces, unparsed)| async move {
        tokio::task::yield_now().await;
        let Some(piece) = tokio::time::timeout(SILENCE_MAX, pieces.next()).await? else { return Ok(None) };
        let piece = piece.map_err(io::Error::other)?;
        if unparsed.fetch_add(piece.len(), Ordering::Relaxed) > UNPARSED_BYTES_MAX {
            return Err(io::ErrorKind::InvalidData.into());
        }
        Ok(Some((piece, (pieces, unparsed))))
    })
}

async fn read_text_field(mut field: Field<'_>) -> Result<String, Problem> {
    let mut text = Vec::new();
    while let Some(piece) = field.chunk().await.map_err(incomplete_upload_problem)? {
        text.extend_from_slice(&piece);
        if text.len() > TEXT_BYTES_MAX {
            return Err(Problem::invalid("Um texto do formulário é longo demais."));
        }
    }
    Ok(String::from_utf8_lossy(&text).into_owned())
}

async fn spool_file(mut field: Field<'_>, directory: &Path, unparsed: &AtomicUsize) -> Result<Spool, Problem> {
    let mut spool = Spool::create(directory).map_err(disk_full_problem)?;
    let mut block = Vec::with_capacity(BLOCK_BYTES);
    while let Some(mut piece) = field.chunk().await.map_err(incomplete_upload_problem)? {
        unparsed.store(0, Ordering::Relaxed);
        while !piece.is_empty() {
            block.extend_from_slice(&piece.split_to(piece.len().min(BLOCK_BYTES - block.len())));
            if block.len() == BLOCK_BYTES {
                spool = append(spool, std::mem::replace(&mut block, Vec::with_capacity(BLOCK_BYTES))).await?;
            }
        }
    }
    append(spool, block).await
}

async fn append(mut spool: Spool, block: Vec<u8>) -> Result<Spool, Problem> {
    let writing = tokio::task::spawn_blocking(move || spool.append(block).map(|()| spool));
    writing.await.map_err(io::Error::other).flatten().map_err(disk_full_problem)
}

/// Strips folders and invisible characters from a file name. A long name keeps its end, which has the extension.
fn sanitize_file_name(sent: &str) -> String {
    let last = sent.rsplit(['/', '\\']).next().unwrap_or_default();
    // Browsers escape quotes in this way, and leave every other percent sign as it is.
    let name: Vec<char> = last.replace("%22", "\"").chars().filter_map(visible_char).collect();
    String::from_iter(&name[name.len().saturating_sub(NAME_CHARS_MAX)..]).trim().to_owned()
}

pub(super) fn incomplete_upload_problem<E>(_: E) -> Problem {
    Problem::new(StatusCode::BAD_REQUEST, "O arquivo não chegou inteiro.", "Nada foi guardado. Envie de novo.")
}

pub(super) fn too_large_problem() -> Problem {
    Problem::new(
        StatusCode::PAYLOAD_TOO_LARGE,
        "O arquivo tem mais de 2 GiB.",
        "Nada foi guardado. Divida-o em partes.",
    )
}

pub(super) fn disk_full_problem(error: io::Error) -> Problem {
    crate::log(format_args!("warning: an upload cannot be held in --dir: {error}"));
    let what = "O computador desta unidade não tem espaço para receber o arquivo.";
    Problem::new(StatusCode::INSUFFICIENT_STORAGE, what, "Nada foi guardado. Avise a TI.")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const HEAD: &str = "--b\r\nContent-Disposition: form-data; name=\"tipo\"\r\n\r\nantes & depois\r\n\
        --b\r\nContent-Disposition: form-data; name=\"arquivo\"; filename=\"../fotos/a\u{202e}.jpg\"\r\n\r\n";

    async fn parse(body: Vec<u8>) -> Option<MultipartForm> {
        let pieces: Vec<_> = body.chunks(16_000).map(|piece| io::Result::Ok(piece.to_vec())).collect();
        read_multipart(Body::from_stream(stream::iter(pieces)), "b".to_owned(), &std::env::temp_dir()).await.ok()
    }

    #[tokio::test]
    async fn complete_form_is_read_and_truncated_form_is_rejected() {
        for length in [1, BLOCK_BYTES, UNPARSED_BYTES_MAX + BLOCK_BYTES + 1] {
            let content = vec![7; length];
            let form = parse([HEAD.as_bytes(), &content, b"\r\n--b--\r\n"].concat()).await.unwrap();
            assert_eq!((form.texts.as_str(), form.files[0].name.as_str()), ("tipo=antes+%26+depois", "a.jpg"));
            assert!(
                form.files[0].source.bytes() == length as u64
                    && form.files[0].source.read(0, length).unwrap() == content
            );
            assert!(parse([HEAD.as_bytes(), &content].concat()).await.is_none());
        }
    }

    #[tokio::test]
    async fn endless_part_header_is_not_buffered_without_limit() {
        let endless = stream::repeat_with(|| io::Result::Ok(vec![b'x'; 500_000]));
        assert!(read_multipart(Body::from_stream(endless), "b".to_owned(), &std::env::temp_dir()).await.is_err());
    }
}
