//! Limits that both ends of the public plane enforce, so that a client rejects early what a node would reject. Comments in the
//! `.proto` files repeat them, and a test checks that the two agree.

/// Largest document of a patient, a record or a consent.
pub const DOCUMENT_BYTES_MAX: usize = 48 << 10;

/// Largest document of an appointment.
pub const APPOINTMENT_DOCUMENT_BYTES_MAX: usize = 16 << 10;

/// Largest image.
pub const IMAGE_BYTES_MAX: u64 = 2 << 30;

/// Largest file of a restic repository. A pack of `--pack-size 64` may end with one more blob of 8 MiB.
pub const REPOSITORY_FILE_BYTES_MAX: u64 = 80 << 20;

/// The maximum number of writes in one batch.
pub const BATCH_WRITES_MAX: usize = 256;

/// Largest batch, once its writes are encrypted.
pub const BATCH_BYTES_MAX: usize = 64 << 10;

/// The number of bytes that encryption adds to a typical write in a batch.
pub const BATCH_WRITE_OVERHEAD_BYTES: usize = 600;
