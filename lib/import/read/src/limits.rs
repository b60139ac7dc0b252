//! Size limits of an export. A file that exceeds a limit is refused as a whole, before any of it is imported.

const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;

/// The bounds of one export.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ExportLimits {
    /// The total number of files and folders, including archive members. Each takes about 1.5 KiB of memory.
    pub files_max: u32,
    /// The nesting depth of folders below the given one.
    pub depth_max: usize,
    /// The number of entries in one ZIP archive.
    pub archive_entries_max: usize,
    /// The expanded size of one ZIP or gzip file, including nested archives.
    pub expanded_bytes_max: u64,
    /// The expansion ratio of a ZIP or gzip file. Real exports reach 50, and a bomb about 1,000.
    pub expansion_max: u64,
    /// A ZIP or gzip file may expand to this size regardless of its ratio.
    pub expanded_bytes_free: u64,
    /// The largest archive member that is unpacked into memory. A larger one goes into an anonymous temporary file.
    pub memory_bytes_max: u64,
    /// The expanded size of one workbook.
    pub workbook_bytes_max: u64,
    /// The size of one workbook's texts and styles, which are held in memory.
    pub workbook_strings_bytes_max: u64,
}

impl ExportLimits {
    /// Limits for a file uploaded through the web app. Its expanded content always fits into memory, so no byte reaches a disk.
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

    /// Returns the maximum expanded size of a compressed file of `packed_bytes`.
    pub(crate) fn expanded_bytes_allowed(&self, packed_bytes: u64) -> u64 {
        packed_bytes.saturating_mul(self.expansion_max).max(self.expanded_bytes_free).min(self.expanded_bytes_max)
    }
}

impl Default for ExportLimits {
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
