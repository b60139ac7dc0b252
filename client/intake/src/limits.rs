//! How much an export may hold. A file past a limit is refused as a whole, before any of it is imported.

const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;

/// The bounds of one export.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    /// Files and folders in all, with the members of archives. Each takes about 1.5 KiB of memory.
    pub files_max: u32,
    /// Folders inside each other, below the one that was named.
    pub depth_max: usize,
    /// Entries of one ZIP archive.
    pub archive_entries_max: usize,
    /// What one ZIP or gzip file may expand to, with the archives inside it.
    pub expanded_bytes_max: u64,
    /// How many times its own size such a file may expand. Real exports reach 50, and a bomb about 1,000.
    pub expansion_max: u64,
    /// What such a file may expand to, however small it is.
    pub expanded_bytes_free: u64,
    /// The largest member of an archive that is unpacked into memory. A larger one goes into a nameless temporary file.
    pub memory_bytes_max: u64,
    /// What one workbook may expand to.
    pub workbook_bytes_max: u64,
    /// The texts and styles of one workbook, which are held in memory.
    pub workbook_strings_bytes_max: u64,
}

impl Limits {
    /// For a file that a person uploads to the page. All that it may expand to fits into memory, so no byte reaches a disk.
    pub const UPLOAD: Self = Self {
        files_max: 5_000,
        depth_max: 16,
        archive_entries_max: 2_000,
        expanded_bytes_max: 64 * MIB,
        expansion_max: 250,
        expanded_bytes_free: 16 * MIB,
        memory_bytes_max: 64 * MIB,
        workbook_bytes_max: 256 * MIB,
        workbook_strings_bytes_max: 32 * MIB,
    };

    /// What a compressed file of `packed_bytes` may expand to.
    pub(crate) fn allowance(&self, packed_bytes: u64) -> u64 {
        packed_bytes.saturating_mul(self.expansion_max).max(self.expanded_bytes_free).min(self.expanded_bytes_max)
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            files_max: 250_000,
            depth_max: 32,
            archive_entries_max: 65_535,
            expanded_bytes_max: 64 * GIB,
            expansion_max: 250,
            expanded_bytes_free: 256 * MIB,
            memory_bytes_max: 16 * MIB,
            workbook_bytes_max: 2 * GIB,
            workbook_strings_bytes_max: 128 * MIB,
        }
    }
}
