//! Programs that store images and documents and look at them: of a few contents that come again and again, so that images share chunks, in
//! one piece and in several; some lose patience and go on with the same ids, give the upload up, or never come back. What one
//! left behind is stored by it again just when nodes may be deleting it. Everything that they are shown is compared byte by byte.

use super::clinic::NEEDLE;
use super::{Clinic, World};
use bytes::Bytes;
use plantao_chaos_common::ground::nanos;
use plantao_chaos_common::seed::Chance;
use plantao_client::images::{NewDocument, NewImage, PutError, PutOptions, ReadError, upload_id};
use plantao_client::{Cluster, Error, Id};
use plantao_proto::public::v1;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// Streams of the seed, beside those of the other programs.
const STREAM: u64 = 1 << 34;
/// Contents that there are, for all patients: few, so that what one upload leaves behind another one needs.
const CONTENTS: u64 = 12;
/// Their lengths: less than a chunk, a chunk and one more byte, three chunks.
const LENGTHS: [usize; 6] = [900, 12_345, 140_000, 400_000, 1_048_577, 2_300_000];
/// As a JPEG begins; what comes then is none, so it has no thumbnail.
const HEAD: &[u8] = b"\xff\xd8\xff\xe0\0\x10JFIF\0";
/// Where the segment that `HEAD` begins is over.
const HEAD_SEGMENT_END: usize = 20;
/// Where the text stands that no disk may show.
const NEEDLE_AT: usize = 64;
/// The contents that a clerk sends: mostly short ones, and one of two chunks.
const CLERKS_CONTENTS: [u64; 8] = [0, 1, 2, 4, 6, 7, 7, 8];
const CLERKS_PATIENCE: Duration = Duration::from_secs(3);
/// Between two calls.
const PAUSE: [Duration; 2] = [Duration::from_millis(150), Duration::from_millis(1_200)];
/// A program that waits longer does something else.
const PATIENCE: [Duration; 2] = [Duration::from_millis(150), Duration::from_secs(12)];
/// One photographer of so many is careless: most of what it begins, long contents that nobody else stores, it leaves after a
/// chunk or two, which then belong to nobody and are collected.
const CARELESS_EVERY: u32 = 3;
const CARELESS_PERCENT: u64 = 75;
const CARELESS_CONTENTS: u64 = 1 << 32;
const CARELESS_LENGTH: usize = 3_300_000;
const HURRY: [Duration; 2] = [Duration::from_millis(80), Duration::from_millis(500)];
/// How long it waits for an upload that it will leave: with twice as much, half as many of them leave a chunk that nobody names.
const HASTE: [Duration; 2] = [Duration::from_millis(60), Duration::from_millis(200)];
/// Chunks that nobody names are condemned ten to thirteen seconds after they came, and unlinked four to six later, where seconds
/// stand for days; in this span the same content comes again for the same patient, which needs the very chunks.
const RETURN: [Duration; 2] = [Duration::from_millis(11_500), Duration::from_millis(17_500)];
/// An upload that returns is interrupted once, for longer than a condemned chunk is kept. Its chunks have receipts meanwhile, and
/// no part names them yet.
const INTERRUPTION: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(6)];
/// How long consents may take: a network that was just made.
const CONSENT_TRIES: u32 = 60;
/// Yesterday, for every clock that a run may have.
const VALID_FROM_MS: i64 = -24 * 60 * 60 * 1_000;

/// One image of the workload.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stored {
    content: u64,
    /// When it was acknowledged.
    pub(crate) acknowledged_ns: Option<u64>,
}

/// What a program saw of an image.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Sight {
    /// Its bytes.
    Right,
    /// Other bytes.
    Other,
    /// No such image.
    Absent,
    /// Nobody had it just then, or nobody answered.
    NotToBeHad,
    /// A refusal that nothing explains, with its number.
    Refused(Option<u32>),
}

/// One look at an image.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Look {
    pub(crate) image: Id,
    pub(crate) begun_ns: u64,
    pub(crate) sight: Sight,
}

/// A file that a node took into its outbox.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Kept {
    pub(crate) image: Id,
    /// The program that sent it.
    pub(crate) client: u32,
    pub(crate) begun_ns: u64,
    pub(crate) answered_ns: u64,
}

#[derive(Debug, Default)]
struct Pages {
    kept: Vec<Kept>,
    stored: BTreeMap<Id, Stored>,
    looks: Vec<Look>,
    /// Answers to uploads that the workload should never get.
    odd: Vec<(Id, String)>,
}

/// Where programs note what they stored and saw. Clones are the same album.
#[derive(Clone, Debug, Default)]
pub(crate) struct Album(Arc<Mutex<Pages>>);

impl Album {
    fn with<T>(&self, look: impl FnOnce(&mut Pages) -> T) -> T {
        // Each change is one insertion: a panic elsewhere leaves it whole.
        look(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Every image that a program began to store.
    pub(crate) fn stored(&self) -> BTreeMap<Id, Stored> {
        self.with(|pages| pages.stored.clone())
    }

    /// Every look, in the order in which they ended.
    pub(crate) fn looks(&self) -> Vec<Look> {
        self.with(|pages| pages.looks.clone())
    }

    /// Answers to uploads that no fault explains.
    pub(crate) fn odd(&self) -> Vec<(Id, String)> {
        self.with(|pages| pages.odd.clone())
    }

    /// Every file that got a provisional answer.
    pub(crate) fn kept(&self) -> Vec<Kept> {
        self.with(|pages| pages.kept.clone())
    }

    /// The network has the image from now on.
    pub(crate) fn acknowledged(&self, image: Id, now_ns: u64) {
        self.with(|pages| {
            if let Some(stored) = pages.stored.get_mut(&image) {
                stored.acknowledged_ns.get_or_insert(now_ns);
            }
        });
    }

    fn one_of(&self, chance: &mut Chance) -> Option<(Id, Stored)> {
        self.with(|pages| {
            // Mostly the newest: they are the ones that something can still be wrong with.
            let among = pages.stored.len().min(if chance.percent(70) { 6 } else { usize::MAX }) as u64;
            let nth = usize::try_from(chance.below(among)).unwrap_or(0);
            pages.stored.iter().nth_back(nth).map(|(id, stored)| (*id, *stored))
        })
    }
}

/// The bytes of a content.
fn content(seed: u64, number: u64) -> Bytes {
    let mut chance = Chance::of(seed, STREAM + 1 + number);
    let nth = usize::try_from(number).unwrap_or(0) % LENGTHS.len();
    let length = if number < CARELESS_CONTENTS { LENGTHS[nth] } else { CARELESS_LENGTH };
    let mut bytes = HEAD.to_vec();
    bytes.resize(length, 0);
    for eight in bytes[HEAD.len()..].chunks_mut(8) {
        eight.copy_from_slice(&chance.word().to_be_bytes()[..eight.len()]);
    }
    bytes[NEEDLE_AT..][..NEEDLE.len()].copy_from_slice(NEEDLE.as_bytes());
    // The client library refuses a JPEG without an end. The zero keeps it from taking chance for a segment's length.
    bytes[HEAD_SEGMENT_END] = 0;
    bytes[length - 2..].copy_from_slice(b"\xff\xd9");
    bytes.into()
}

impl Stored {
    /// The bytes that it was sent with.
    pub(crate) fn bytes(&self, seed: u64) -> Bytes {
        content(seed, self.content)
    }
}

fn new_image(image_id: Id, unit_id: Id, (patient_id, consent_id): (Id, Id)) -> NewImage {
    NewImage {
        upload_id: upload_id(image_id),
        image_id,
        patient_id,
        unit_id,
        visit_id: None,
        consent_id,
        kind: "antes".to_owned(),
        media_type: v1::MediaType::Jpeg,
        taken_ms: 0,
        name: NEEDLE.to_owned(),
        remarks: NEEDLE.to_owned(),
    }
}

/// One content of five is a patient's document, and one a unit's. A content stays what it is, so that a later upload needs the
/// very chunks that an earlier one left behind.
fn as_document(image: &NewImage, content: u64) -> Option<NewDocument> {
    let patient_id = match content % 5 {
        0 => Some(image.patient_id),
        1 => None,
        _ => return None,
    };
    Some(NewDocument {
        id: image.image_id,
        patient_id,
        unit_id: image.unit_id,
        consent_id: None,
        kind: "report".to_owned(),
        date_ms: image.taken_ms,
        name: image.name.clone(),
        remarks: image.remarks.clone(),
    })
}

/// Looks at so much of an image and compares it with the same part of what was stored.
pub(crate) async fn look(cluster: &Cluster, image: Id, stored: &Bytes, part: Range<usize>) -> Sight {
    let mut bytes = Vec::with_capacity(part.len());
    let (offset, length) = (part.start as u64, part.len() as u64);
    let request = v1::ReadImageRequest { image_id: image.to_wire(), offset, length, ..Default::default() };
    let read = cluster.read_image(request, |piece| {
        bytes.extend_from_slice(&piece);
        Ok(())
    });
    match Box::pin(read).await {
        Ok(_) if stored.get(part).is_some_and(|part| part == bytes) => Sight::Right,
        Ok(_) | Err(ReadError::OtherDigest) => Sight::Other,
        Err(ReadError::Call(Error::NotFound(_))) => Sight::Absent,
        // An image needs its manifest, its key and its chunks, and none of them may be reachable just then.
        Err(ReadError::Call(Error::Unavailable(_) | Error::Unknown { .. })) => Sight::NotToBeHad,
        // A node whose clock is years ahead takes every certificate for expired.
        Err(ReadError::Call(Error::Denied(answer))) if answer.code.is_none() => Sight::NotToBeHad,
        Err(ReadError::Call(error)) => Sight::Refused(error.code()),
        Err(_) => Sight::Refused(None),
    }
}

/// An upload that was left in its middle.
#[derive(Clone, Copy, Debug)]
struct Left {
    /// When it is stored after all.
    due_ns: u64,
    /// Open as far as anybody knows: while it is, nothing of its patient is deleted.
    upload: Id,
    content: u64,
    patient: Id,
    consent: Id,
    /// Image and unit of an upload that was only interrupted, and goes on with the same ids.
    interrupted: Option<(Id, Id)>,
}

/// One program.
pub(crate) struct Photographer<W> {
    world: W,
    cluster: Cluster,
    seed: u64,
    clinic: Arc<Clinic>,
    album: Album,
    chance: Chance,
    is_careless: bool,
    /// Between its calls it waits so many times as long.
    pace: u32,
    left: Vec<Left>,
}

impl<W: World> Photographer<W> {
    /// The photographer `number`, from 1 on, of a seed.
    pub(crate) fn new(world: &W, number: u32, seed: u64, clinic: &Arc<Clinic>, album: &Album) -> Self {
        Self {
            cluster: world.cluster(number),
            world: world.clone(),
            seed,
            clinic: Arc::clone(clinic),
            album: album.clone(),
            chance: Chance::of(seed, STREAM << 1 | u64::from(number)),
            is_careless: number.is_multiple_of(CARELESS_EVERY),
            pace: 1,
            left: Vec::new(),
        }
    }

    /// The same in `pace` times the time. A single call waits no longer.
    pub(crate) fn slower(self, pace: u32) -> Self {
        Self { pace, ..self }
    }

    /// The same, careless whatever its number.
    pub(crate) fn careless(self) -> Self {
        Self { is_careless: true, ..self }
    }

    /// The same, with another way to the network.
    pub(super) fn through(self, cluster: Cluster) -> Self {
        Self { cluster, ..self }
    }

    /// Asks the patients for their consent: once, before any photographer works.
    ///
    /// # Errors
    /// The network does not take it.
    pub(crate) async fn prepare(world: &W, clinic: &Clinic) -> anyhow::Result<()> {
        let cluster = world.cluster(0);
        for (patient, consent) in clinic.consents() {
            let mut tries = 0;
            loop {
                let request = v1::GrantConsentRequest {
                    header: None,
                    consent_id: consent.to_wire(),
                    patient_id: patient.to_wire(),
                    unit_id: clinic.units()[0].to_wire(),
                    purposes: vec![v1::Purpose::ClinicalImages.into()],
                    valid_from_ms: VALID_FROM_MS,
                    valid_until_ms: 0,
                    document: NEEDLE.as_bytes().into(),
                };
                match cluster.grant_consent(request).await {
                    Ok(_) => break,
                    Err(error) if tries >= CONSENT_TRIES => anyhow::bail!("no consent was taken: {error}"),
                    Err(_) => tries += 1,
                }
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
        }
        Ok(())
    }

    /// Works until it is told to stop; the call under way is finished, within its patience.
    pub(crate) async fn run(mut self, stop: Arc<AtomicBool>) {
        while !stop.load(Ordering::Relaxed) {
            match self.album.one_of(&mut self.chance) {
                Some((image, stored)) if !self.is_careless && self.chance.percent(50) => self.look(image, stored).await,
                _ => self.store(&stop).await,
            }
            let [least, most] = if self.is_careless { HURRY } else { PAUSE };
            tokio::time::sleep(self.chance.between(least, most) * self.pace).await;
        }
    }

    async fn look(&mut self, image: Id, stored: Stored) {
        let begun_ns = self.world.now_ns();
        let bytes = stored.bytes(self.seed);
        let looking = look(&self.cluster, image, &bytes, 0..bytes.len());
        let sight = tokio::time::timeout(PATIENCE[1], looking).await.unwrap_or(Sight::NotToBeHad);
        self.album.with(|pages| pages.looks.push(Look { image, begun_ns, sight }));
    }

    /// What was left so long ago that it is due.
    fn returning(&mut self) -> Option<Left> {
        let now_ns = self.world.now_ns();
        let at = self.left.iter().position(|left| left.due_ns <= now_ns)?;
        Some(self.left.remove(at))
    }

    /// Gives an upload up: its chunks belong to nobody then, unless another image has them.
    async fn give_up(&self, upload: Id) {
        let giving_up = self.cluster.abandon_upload(upload);
        let _ = tokio::time::timeout(PATIENCE[1], Box::pin(giving_up)).await;
    }

    async fn store(&mut self, stop: &AtomicBool) {
        if let Some(left) = self.left.iter().rfind(|left| left.interrupted.is_none()) {
            // In vain before, or forgotten.
            self.give_up(left.upload).await;
        }
        let returning = self.returning();
        let is_hasty = returning.is_none() && self.is_careless && self.chance.percent(CARELESS_PERCENT);
        let (number, (patient_id, consent_id)) = match returning {
            Some(left) => (left.content, (left.patient, left.consent)),
            None if is_hasty => (CARELESS_CONTENTS + self.chance.below(1 << 16), self.clinic.consent(&mut self.chance)),
            None => (self.chance.below(CONTENTS), self.clinic.consent(&mut self.chance)),
        };
        let resumed = returning.and_then(|left| left.interrupted);
        let (image_id, unit_id) = resumed.unwrap_or_else(|| (self.chance.id(), self.clinic.unit(&mut self.chance)));
        let new = new_image(image_id, unit_id, (patient_id, consent_id));
        let stored = Stored { content: number, acknowledged_ns: None };
        self.album.with(|pages| pages.stored.insert(new.image_id, stored));
        let bytes = content(self.seed, number);
        let is_interrupted = self.is_careless && returning.is_some() && resumed.is_none();
        loop {
            let [least, most] = if is_hasty || is_interrupted { HASTE } else { PATIENCE };
            let patience = self.chance.between(least, most);
            let putting = self.put(&new, number, bytes.clone(), patience);
            match tokio::time::timeout(patience, Box::pin(putting)).await {
                Ok(Ok(_)) => return self.album.acknowledged(new.image_id, self.world.now_ns()),
                Ok(Err(error)) => self.judge(new.image_id, &error),
                Err(_) => {}
            }
            match self.chance.below(100) {
                _ if is_interrupted => break,
                // The same ids again, as a program does that was started anew; whoever is told to stop leaves it.
                0..60 if !is_hasty && !stop.load(Ordering::Relaxed) => {}
                0..85 => break self.give_up(new.upload_id).await,
                _ => break,
            }
            tokio::time::sleep(self.chance.between(PAUSE[0], PAUSE[1])).await;
        }
        let [least, most] = if is_interrupted { INTERRUPTION } else { RETURN };
        let after = self.chance.between(least, most) * self.pace;
        let due_ns = self.world.now_ns().saturating_add(nanos(after));
        let (upload, patient, consent) = (new.upload_id, patient_id, consent_id);
        let interrupted = is_interrupted.then_some((image_id, unit_id));
        self.left.push(Left { due_ns, upload, content: number, patient, consent, interrupted });
    }

    /// Stores one file of a unit for the program `client`, which accepts provisional work, and does not try again.
    pub(super) async fn store_once(&mut self, client: u32, unit: Id) {
        let number = self.chance.one_of(&CLERKS_CONTENTS).copied().unwrap_or(0);
        let new = new_image(self.chance.id(), unit, self.clinic.consent(&mut self.chance));
        let (image, begun_ns) = (new.image_id, self.world.now_ns());
        self.album.with(|pages| pages.stored.insert(image, Stored { content: number, acknowledged_ns: None }));
        let putting = self.put(&new, number, content(self.seed, number), CLERKS_PATIENCE);
        match tokio::time::timeout(CLERKS_PATIENCE, Box::pin(putting)).await {
            Ok(Ok(told)) if told.image.as_ref().is_some_and(|image| image.provisional) => {
                let kept = Kept { image, client, begun_ns, answered_ns: self.world.now_ns() };
                self.album.with(|pages| pages.kept.push(kept));
            }
            Ok(Ok(_)) => self.album.acknowledged(image, self.world.now_ns()),
            Ok(Err(error)) => self.judge(image, &error),
            Err(_) => {}
        }
    }

    /// Sends the bytes of a content, as an image or as a document.
    async fn put(
        &self,
        new: &NewImage,
        content: u64,
        bytes: Bytes,
        patience: Duration,
    ) -> Result<v1::ImageCommitted, PutError> {
        let options = PutOptions { patience, ..PutOptions::default() };
        let source = Arc::new(bytes);
        match as_document(new, content) {
            Some(document) => self.cluster.put_document(&document, source, &options, |_| {}).await,
            None => self.cluster.put_image_with(new, source, &options, |_| {}).await,
        }
    }

    /// What an upload may be told while faults come, and what not.
    fn judge(&self, image: Id, error: &PutError) {
        let is_odd = match error {
            PutError::Waiting { .. } | PutError::Call(Error::Unavailable(_) | Error::Unknown { .. }) => false,
            PutError::Call(Error::Denied(answer)) => answer.code.is_some(),
            // Simulated time begins in 1970. A node whose clock is years ahead takes such a time limit for seconds.
            PutError::Call(Error::Invalid(answer)) => !answer.message.starts_with("header.not_after_ms: lies in 1970"),
            _ => true,
        };
        if is_odd {
            self.album.with(|pages| pages.odd.push((image, format!("{error:?}"))));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contents_differ_and_come_again() {
        for number in 0..CONTENTS {
            let bytes = content(7, number);
            assert_eq!(bytes.len(), LENGTHS[number as usize % LENGTHS.len()]);
            assert_eq!(bytes, content(7, number));
            assert!(bytes.starts_with(HEAD));
            assert_ne!(bytes, content(8, number));
            assert!((0..number).all(|other| content(7, other) != bytes));
        }
        let careless = content(7, CARELESS_CONTENTS + 3);
        assert!(careless.len() == CARELESS_LENGTH && careless != content(7, CARELESS_CONTENTS));
    }
}
