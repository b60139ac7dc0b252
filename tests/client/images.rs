//! Uploads and downloads survive interruptions: the same bytes arrive once, under the same ids.

use crate::fake_images::TransferFault;
use crate::fake_node::FakeNode;
use crate::transport::{TestCluster, dead_address, generous_policy, short_policy};
use bytes::Bytes;
use plantao_client::images::{
    FileSource, NewImage, OverwritePolicy, PutError, PutOptions, ReadError, SourceError, UploadProgress,
    first_upload_id, image_id, is_new_image, sha256_of,
};
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, Error, Id};
use plantao_proto::public::v1::{Demographics, ImageCommitted, MediaType, Patient, ReadImageRequest, UploadState};
use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

const MIB: usize = 1 << 20;

fn image_bytes(bytes: usize) -> Bytes {
    let mut content: Vec<u8> = (0..bytes).map(|at| (at / 7 % 251) as u8).collect();
    content[..3].copy_from_slice(b"\xff\xd8\xff");
    content[bytes - 2..].copy_from_slice(b"\xff\xd9");
    content.into()
}

fn new_image(nth: u8) -> NewImage {
    let id = |byte| Id::from_bytes([byte; 16]);
    let image_id = image_id(id(9), "before", 1, 2, nth.into());
    NewImage {
        upload_id: first_upload_id(image_id),
        image_id,
        patient_id: id(9),
        unit_id: id(1),
        visit_id: None,
        consent_id: id(4),
        kind: "before".into(),
        media_type: MediaType::Unspecified,
        taken_ms: 1,
        name: String::new(),
        remarks: String::new(),
    }
}

async fn put_image(cluster: &Cluster, new: &NewImage, content: &Bytes) -> Result<ImageCommitted, PutError> {
    let mut last = None;
    let tell = |progress| match progress {
        UploadProgress::Sent { bytes } | UploadProgress::Resumed { bytes } => last = Some(bytes),
        UploadProgress::Waiting { message } => assert_eq!(message, "waiting for off-site"),
    };
    let options = PutOptions { stall_timeout: Duration::from_secs(30), ..PutOptions::default() };
    let put = cluster.put_image_with(new, Arc::new(content.clone()), &options, tell).await;
    if put.is_ok() {
        assert_eq!(last, Some(content.len() as u64));
    }
    put
}

fn inject_faults(clinic: &FakeNode, cuts: &[TransferFault]) {
    clinic.state.lock().unwrap().images.script = cuts.iter().copied().collect();
}

fn stored_bytes(clinic: &FakeNode, image: Id) -> Vec<u8> {
    let state = clinic.state.lock().unwrap();
    let upload = &state.images.uploads[&state.images.images[&image.to_wire()]];
    assert_eq!(upload.state, UploadState::Committed);
    upload.chunks.concat()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upload_is_stored_once_despite_any_interruption() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    // One node is down, and two nodes share their state.
    let addresses = [dead_address().await, test_cluster.serve(1, &clinic).await, test_cluster.serve(2, &clinic).await];
    let cluster = test_cluster.client("a", &addresses, generous_policy());
    let small = image_bytes(2 * MIB + 17);
    let large = image_bytes(9 * MIB + 1);
    let send = |_: &dyn Send| {};
    send(&cluster.put_image(&new_image(0), Arc::new(small.clone()), |_| {}));
    send(&cluster.read_image(ReadImageRequest::default(), |_| Ok(())));
    for (nth, (content, cuts)) in [
        (&small, vec![]),
        (&large, vec![]),
        (&small, vec![TransferFault::After(0)]),
        (&small, vec![TransferFault::After(1)]),
        (&small, vec![TransferFault::After(3)]),
        (&small, vec![TransferFault::LostAnswer]),
        (&small, vec![TransferFault::Waits, TransferFault::Waits, TransferFault::LostAnswer]),
        (&small, vec![TransferFault::Expires]),
        (&large, vec![TransferFault::After(0), TransferFault::After(4), TransferFault::After(9)]),
        (&large, vec![TransferFault::LosesAllBut(7, 2), TransferFault::LosesAllBut(3, 0), TransferFault::After(1)]),
        (&large, vec![TransferFault::None, TransferFault::Waits, TransferFault::LostAnswer]),
        (&large, vec![TransferFault::None, TransferFault::Expires, TransferFault::None, TransferFault::None]),
        (&small, vec![TransferFault::After(2), TransferFault::None, TransferFault::Expires]),
    ]
    .into_iter()
    .enumerate()
    {
        let new = new_image(nth as u8);
        inject_faults(&clinic, &cuts);
        let put_now = put_image(&cluster, &new, content).await.unwrap_or_else(|error| panic!("{cuts:?}: {error}"));
        assert!(clinic.state.lock().unwrap().images.script.is_empty(), "{cuts:?}");
        assert_eq!(put_now.image.as_ref().unwrap().sha256, sha256_of(content).as_slice());
        let lost = cuts.iter().any(|cut| matches!(cut, TransferFault::LostAnswer));
        assert_eq!(is_new_image(&put_now), !lost, "{cuts:?}");
        assert!(stored_bytes(&clinic, new.image_id) == *content, "{cuts:?}");
        // A repeated upload finds the image, and sends no chunk twice.
        let taken = clinic.state.lock().unwrap().images.chunks_received;
        assert!(!is_new_image(&put_image(&cluster, &new, content).await.unwrap()));
        assert_eq!(clinic.state.lock().unwrap().images.chunks_received, taken);
    }
}

// A killed client starts again with the same ids, and does not resend the chunks that arrived.
#[tokio::test]
async fn a_second_client_resumes_an_interrupted_upload() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    let (new, content) = (new_image(0), image_bytes(9 * MIB));
    inject_faults(&clinic, &[TransferFault::After(5)]);
    let killed = test_cluster.client("a", std::slice::from_ref(&address), generous_policy());
    let options = PutOptions { stall_timeout: Duration::ZERO, ..PutOptions::default() };
    killed.put_image_with(&new, Arc::new(content.clone()), &options, |_| {}).await.unwrap_err();
    assert_eq!(clinic.state.lock().unwrap().images.chunks_received, 5);
    let put = put_image(&test_cluster.client("b", &[address], generous_policy()), &new, &content).await.unwrap();
    assert!(is_new_image(&put) && stored_bytes(&clinic, new.image_id) == content);
    assert_eq!(clinic.state.lock().unwrap().images.chunks_received, 9);
}

#[tokio::test]
async fn an_upload_refuses_another_persons_exam_unless_the_client_ignores_the_header() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    let cluster = test_cluster.client("a", &[address], generous_policy());
    let register = |id: Id, name: &str| {
        let demographics = Some(Demographics { name: name.to_owned(), ..Demographics::default() });
        clinic.state.lock().unwrap().people.insert(id.to_wire(), Patient { demographics, ..Patient::default() });
    };
    let exam = Bytes::from([[0; 128].as_slice(), b"DICM\x10\0\x10\0PN\x08\0DIAS^RUI"].concat());
    let rui = Id::from_bytes([8; 16]);
    let of_rui = |nth| NewImage { patient_id: rui, ..new_image(nth) };
    register(rui, "Rui Dias");
    register(new_image(0).patient_id, "Helena Prado");

    let related = cluster.for_related_files();
    put_image(&related, &of_rui(1), &exam).await.unwrap();
    // The next file of the same patient needs no read.
    clinic.state.lock().unwrap().people.remove(&rui.to_wire());
    put_image(&related, &of_rui(2), &exam).await.unwrap();
    for client in [&cluster, &related, &cluster.accepting_provisional()] {
        assert_eq!(put_image(client, &new_image(0), &exam).await.unwrap_err().code(), Some(9122));
    }
    assert_eq!(clinic.state.lock().unwrap().images.images.len(), 2);
    put_image(&cluster.ignoring_dicom_patient(), &new_image(0), &exam).await.unwrap();
}

#[tokio::test]
async fn a_failed_upload_is_reported_and_commits_nothing() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    let cluster = test_cluster.client("a", &[address], generous_policy());
    let good = image_bytes(MIB + 1);
    assert!(matches!(put_image(&cluster, &new_image(0), &Bytes::new()).await, Err(PutError::Empty)));
    assert!(matches!(
        put_image(&cluster, &new_image(0), &Bytes::from_static(b"%PDF-1.7")).await,
        Err(PutError::UnknownType)
    ));
    let file = tempfile::tempfile().unwrap();
    file.set_len((2 << 30) + 1).unwrap();
    let large = cluster.put_image(&new_image(0), Arc::new(FileSource::new(file).unwrap()), |_| {}).await;
    assert!(matches!(large, Err(PutError::TooLarge { bytes: 0x8000_0001 })));
    for bytes in [good.clone(), image_bytes(9 * MIB)] {
        let options = PutOptions { sha256: Some([7; 32]), ..PutOptions::default() };
        let other = cluster.put_image_with(&new_image(0), Arc::new(bytes), &options, |_| {}).await;
        assert!(matches!(other, Err(PutError::OtherDigest)), "{other:?}");
        let state = clinic.state.lock().unwrap();
        assert!(state.images.uploads.values().all(|upload| upload.state == UploadState::Closed));
    }
    let refused = NewImage { kind: "refused".into(), ..new_image(1) };
    let error = put_image(&cluster, &refused, &good).await.unwrap_err();
    assert!(matches!(&error, PutError::Call(Error::Refused(_))) && error.code() == Some(1302), "{error:?}");
    // Another image under an id that is taken.
    put_image(&cluster, &new_image(2), &good).await.unwrap();
    let mut other = good.to_vec();
    other[MIB] ^= 1;
    assert!(put_image(&cluster, &new_image(2), &other.into()).await.is_err());
    assert!(stored_bytes(&clinic, new_image(2).image_id) == good);
    // A file that is cut short while it is sent.
    let path = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(path.path(), image_bytes(9 * MIB)).unwrap();
    let file = FileSource::new(File::open(path.path()).unwrap()).unwrap();
    let shrink = |_| path.as_file().set_len(MIB as u64).unwrap();
    let shrunk = cluster.put_image(&new_image(3), Arc::new(file), shrink).await;
    assert!(matches!(shrunk, Err(PutError::Source(SourceError::Changed))), "{shrunk:?}");
}

#[tokio::test]
async fn an_upload_that_times_out_reports_whether_its_outcome_is_known() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    let cluster = test_cluster.client("a", &[address], generous_policy());
    let good = image_bytes(MIB);
    let options = PutOptions { stall_timeout: Duration::from_millis(300), ..PutOptions::default() };
    let mut waited = false;
    let tell = |progress| waited |= matches!(progress, UploadProgress::Waiting { .. });
    inject_faults(&clinic, &[TransferFault::Waits; 1_000]);
    let put = cluster.put_image_with(&new_image(0), Arc::new(good.clone()), &options, tell).await;
    assert!(matches!(put, Err(PutError::Waiting { .. })) && waited, "{put:?}");
    // The upload commits, but every response is lost.
    inject_faults(&clinic, &[TransferFault::LostAnswer; 1_000]);
    let alone = test_cluster.client("b", &[dead_address().await], short_policy());
    let mut put = alone.put_image_with(&new_image(1), Arc::new(good.clone()), &options, |_| {}).await;
    // An attempt that hits its deadline, as on a stalled host, is rightly unknown. But not every one of many attempts
    // is cut off.
    for _ in 0..20 {
        if !matches!(put, Err(PutError::Call(Error::Unknown { .. }))) {
            break;
        }
        put = alone.put_image_with(&new_image(1), Arc::new(good.clone()), &options, |_| {}).await;
    }
    assert!(matches!(put, Err(PutError::Call(Error::Unavailable(_)))), "{put:?}");
    let put = cluster.put_image_with(&new_image(1), Arc::new(good), &options, |_| {}).await;
    assert!(matches!(put, Err(PutError::Call(Error::Unknown { .. }))), "{put:?}");
}

// The finishing call may have been applied although its response was lost. A later error, such as refused chunks
// or a file that has shrunk, must therefore not be reported as a failure.
#[tokio::test]
async fn a_possibly_committed_upload_is_never_reported_as_failed() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    let cluster = test_cluster.client("a", &[address], generous_policy());
    let options = PutOptions { stall_timeout: Duration::from_millis(300), ..PutOptions::default() };
    let unknown = |put: &Result<_, PutError>| matches!(put, Err(PutError::Call(Error::Unknown { .. })));
    inject_faults(&clinic, &[TransferFault::After(0); 1_000]);
    let put = cluster.put_image_with(&new_image(0), Arc::new(image_bytes(MIB)), &options, |_| {}).await;
    assert!(unknown(&put), "{put:?}");
    let options = PutOptions { stall_timeout: Duration::from_secs(30), ..PutOptions::default() };
    let path = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(path.path(), image_bytes(3 * MIB)).unwrap();
    let file = FileSource::new(File::open(path.path()).unwrap()).unwrap();
    inject_faults(&clinic, &[TransferFault::LosesAllBut(3, 0)]);
    let shrink = |progress| {
        if matches!(progress, UploadProgress::Sent { bytes } if bytes == 3 * MIB as u64) {
            path.as_file().set_len(MIB as u64).unwrap();
        }
    };
    let put = cluster.put_image_with(&new_image(1), Arc::new(file), &options, shrink).await;
    assert!(unknown(&put), "{put:?}");
}

#[tokio::test]
async fn a_full_or_partial_download_is_kept_only_if_it_verifies() {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let addresses = [test_cluster.serve(1, &clinic).await, test_cluster.serve(2, &clinic).await];
    let cluster = test_cluster.client("a", &addresses, generous_policy());
    let (new, content) = (new_image(0), image_bytes(2 * MIB + 5));
    put_image(&cluster, &new, &content).await.unwrap();
    let range_request = |offset: usize, length: usize| ReadImageRequest {
        image_id: new.image_id.to_wire(),
        offset: offset as u64,
        length: length as u64,
        ..ReadImageRequest::default()
    };
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("image.jpg");
    let names = || std::fs::read_dir(directory.path()).unwrap().count();
    let save = async |replace| {
        let name = |header: &plantao_proto::public::v1::ImageHeader| {
            assert_eq!(header.bytes, content.len() as u64);
            "image.jpg".to_owned()
        };
        cluster.save_image(range_request(0, 0), directory.path(), name, replace, |_| {}).await
    };
    for cuts in [
        vec![],
        vec![TransferFault::After(0)],
        vec![TransferFault::After(2), TransferFault::After(1), TransferFault::After(0)],
    ] {
        inject_faults(&clinic, &cuts);
        let (saved_path, ..) = save(OverwritePolicy::Always).await.unwrap();
        assert_eq!(saved_path, path);
        assert!(std::fs::read(&path).unwrap() == content);
        assert_eq!(names(), 1);
        inject_faults(&clinic, &cuts);
        let mut part = Vec::new();
        let take = |piece: Bytes| {
            part.extend_from_slice(&piece);
            Ok(())
        };
        cluster.read_image(range_request(MIB - 1, 900_000), take).await.unwrap();
        assert!(part == content[MIB - 1..MIB - 1 + 900_000]);
    }
    let again = save(OverwritePolicy::Never).await;
    assert!(
        matches!(&again, Err(ReadError::Sink(error)) if error.kind() == std::io::ErrorKind::AlreadyExists),
        "{again:?}"
    );
    assert_eq!(names(), 1);
    std::fs::remove_file(&path).unwrap();
    for cuts in [vec![TransferFault::CorruptsChunk], vec![TransferFault::After(3), TransferFault::CorruptsChunk]] {
        inject_faults(&clinic, &cuts);
        let read = save(OverwritePolicy::Never).await;
        assert!(matches!(read, Err(ReadError::OtherDigest)), "{read:?}");
        assert_eq!(names(), 0, "nothing is left of a read that went wrong");
    }
    inject_faults(&clinic, &[]);
    save(OverwritePolicy::Never).await.unwrap();
    assert!(std::fs::read(&path).unwrap() == content);
    assert_eq!(names(), 1);
    let beyond = cluster.read_image(range_request(content.len(), 1), |_| Ok(())).await;
    assert!(matches!(beyond, Err(ReadError::Call(Error::Invalid(_)))), "{beyond:?}");
    let full = cluster.read_image(range_request(0, 0), |_| Err(std::io::ErrorKind::StorageFull.into())).await;
    assert!(matches!(full, Err(ReadError::Sink(_))), "{full:?}");
    let unknown = ReadImageRequest { image_id: Id::from_bytes([3; 16]).to_wire(), ..range_request(0, 0) };
    let read = cluster.read_image(unknown, |_| Ok(())).await;
    assert!(matches!(read, Err(ReadError::Call(Error::NotFound(_)))), "{read:?}");
}

/// Forwards each connection to `node` at 400 kB/s towards it. Returns the address and the count of connections.
async fn slow_uplink(node: String) -> (String, Arc<AtomicUsize>) {
    let (listener, connections) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), Arc::new(AtomicUsize::new(0)));
    let (address, count) = (listener.local_addr().unwrap().to_string(), Arc::clone(&connections));
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            count.fetch_add(1, Ordering::Relaxed);
            let (mut requests, mut to_client) = client.into_split();
            let (mut answers, mut to_node) = TcpStream::connect(&node).await.unwrap().into_split();
            tokio::spawn(async move { tokio::io::copy(&mut answers, &mut to_client).await });
            tokio::spawn(async move {
                let mut piece = vec![0; 16 << 10];
                while let Ok(bytes @ 1..) = requests.read(&mut piece).await
                    && to_node.write_all(&piece[..bytes]).await.is_ok()
                {
                    tokio::time::sleep(Duration::from_nanos(bytes as u64 * 2_500)).await;
                }
            });
        }
    });
    (address, connections)
}

#[tokio::test]
async fn a_slow_uplink_is_not_mistaken_for_an_unresponsive_node() {
    let (test_cluster, far, near) = (TestCluster::new(), FakeNode::default(), FakeNode::default());
    let (slow, connections) = slow_uplink(test_cluster.serve(1, &far).await).await;
    let cluster = test_cluster.client("a", &[slow, test_cluster.serve(2, &near).await], RetryPolicy::default());
    let (new, content) = (new_image(1), image_bytes(MIB));
    put_image(&cluster, &new, &content).await.unwrap();
    assert!(near.state.lock().unwrap().images.uploads.is_empty(), "the upload left its node");
    assert!(stored_bytes(&far, new.image_id) == content);
    assert_eq!(connections.load(Ordering::Relaxed), 2, "a health check waits behind the image, so the spare opens");
}
