//! Writes out images and documents. Withdrawn ones get a folder and a table of their own, so that an import of the output
//! does not put them back into a chart.

use super::super::convert;
use super::super::output::{DOCUMENTS_TABLE, IMAGES_TABLE, WITHDRAWN_TABLE};
use super::{DocumentVersion, Extractor};
use anyhow::Result;
use data_encoding::HEXLOWER;
use plantao_client::Id;
use plantao_import::{ExtractedStateLine, content_digest};
use plantao_node_clinic::images::content_type;
use plantao_node_ops::backup::archive::chunks_of_image;
use plantao_node_rules::clinic::images::{FileCategory, chunk_count};
use plantao_node_rules::clinic::imports::ImportSubject;
use plantao_node_rules::rows::{ImageRow, prefix};
use plantao_node_rules::{ImageId, rows};
use std::fs::File;
use std::io::Write as _;

impl Extractor<'_> {
    pub(super) fn write_image_or_document(&mut self, id: [u8; 16], row: &ImageRow) -> Result<()> {
        let file = ImageId::from_bytes(id);
        let about = self.plain.decrypt_image_metadata(file, row)?;
        let owner = Id::from_bytes(row.patient.map_or(*row.unit.as_bytes(), |patient| *patient.as_bytes()));
        let by_content = content_digest(owner, &about.sha256);
        if row.withdrawal.is_some() {
            let imported_digests = about.sha256[..].try_into().into_iter().chain([by_content]);
            self.write_withdrawal(ImportSubject::File(file), &Vec::from_iter(imported_digests))?;
        }
        let media_type = content_type(row.media_type).as_str();
        let (folder, ending) = match plantao_client::images::from_mime_type(media_type) {
            Some(known) => ("images", plantao_client::images::extension(known)),
            None => ("documents", plantao_client::images::document_extension(&about.name)),
        };
        let folder = if row.withdrawal.is_some() { "withdrawn" } else { folder };
        let path = format!("{folder}/{file}.{ending}");
        if !self.copy_file_bytes(row, &path)? {
            let is_given_up = |chunk| rows::is_chunk_lost(self.plain.view(), chunk);
            let given_up =
                chunks_of_image(self.plain.view(), row)?.into_iter().map(is_given_up).collect::<Result<Vec<_>, _>>()?;
            self.totals.incomplete_images.push((file, given_up.contains(&true)));
            return Ok(());
        }
        // A replaced file must keep the id by which its replacement names it.
        let newer = self.plain.replacement_of(file, row)?;
        if row.withdrawal.is_none()
            && newer.is_none()
            && row.category() != FileCategory::Images
            && self.is_id_from_content(id, &by_content)?
        {
            self.write_import_state(&ExtractedStateLine::FileByContent { id: file.to_string() })?;
        }
        if row.withdrawal.is_none() && about.document.is_some() {
            let document = String::from_utf8_lossy(about.document()).into_owned();
            self.write_import_state(&ExtractedStateLine::FileResource { id: file.to_string(), document })?;
        }
        if let Some(patient) = row.patient.filter(|_| about.document.is_some() || newer.is_some()) {
            let folder = if row.withdrawal.is_some() { folder } else { "records" };
            let resource = convert::file_to_fhir(file, row, &about, newer, &path).to_string();
            let document = DocumentVersion { folder, id, patient, kind: "DocumentReference", version: 1 };
            self.write_current_version(&document, resource.as_bytes())?;
        }

        let patient = row.patient.map(|patient| patient.to_string()).unwrap_or_default();
        let consent = row.consent.map(|consent| consent.to_string()).unwrap_or_default();
        let unit = self.directory_entry(prefix::UNIT, row.unit.as_bytes())?.fhir_id;
        let id = super::uuid(id);
        let bytes = row.bytes.to_string();
        let sha256 = HEXLOWER.encode(&about.sha256);
        let date = convert::format_time(row.taken_at);
        let (kind, name, remarks) = (&row.kind, &about.name, &about.remarks);
        if let Some(withdrawal) = &row.withdrawal {
            let reason = self.plain.withdrawal_reason(file, row)?;
            let at = convert::format_time(withdrawal.at);
            let reason = String::from_utf8_lossy(&reason);
            let cells = [path.as_str(), &patient, &unit, kind, &sha256, &id, name, &at, &reason];
            return Ok(self.out.append_csv_row(WITHDRAWN_TABLE, &cells)?);
        }
        // The two tables differ only in the third and the fourth column.
        let (table, third, fourth) = match row.category() {
            FileCategory::Images => (IMAGES_TABLE, kind, media_type),
            FileCategory::Documents | FileCategory::UnitDocuments => (DOCUMENTS_TABLE, &unit, kind.as_str()),
        };
        let cells = [path.as_str(), &patient, third, fourth, &bytes, &sha256, &date, &id, &consent, name, remarks];
        Ok(self.out.append_csv_row(table, &cells)?)
    }

    /// Copies the image's bytes to `path`. If the source lacks a chunk, leaves no file and returns `false`.
    fn copy_file_bytes(&self, row: &ImageRow, path: &str) -> Result<bool> {
        let mut file = File::create_new(self.out.path(path))?;
        for (chunk, _) in chunks_of_image(self.plain.view(), row)?.into_iter().zip(0..chunk_count(row.bytes)) {
            let Some(sealed) = (self.chunks)(chunk)? else {
                std::fs::remove_file(self.out.path(path))?;
                return Ok(false);
            };
            file.write_all(&self.plain.decrypt_chunk(row.owner(), sealed)?)?;
        }
        Ok(true)
    }
}
