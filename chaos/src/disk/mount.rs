//! The FUSE adapter: each kernel request becomes one call of [`Disk`]. Kernel caching is off, so that every read and write
//! arrives here.

use super::Disk;
use super::store::{Attributes, ROOT_INODE};
use fuser::{
    Errno, FallocateFlags, FileAttr, FileHandle, FileType, Filesystem, FopenFlags, Generation, INodeNo, LockOwner,
    Mode, OpenFlags, Owner, RenameFlags, ReplyAttr, ReplyCreate, ReplyData, ReplyDirectory, ReplyEmpty, ReplyEntry,
    ReplyOpen, ReplyStatfs, ReplyWrite, Request, SecurityContext, SetAttr, WriteFlags,
};
use std::ffi::OsStr;
use std::sync::Arc;
use std::time::Duration;

/// The kernel must not cache names or attributes, because a power cut changes all of them at once.
const CACHE_TTL: Duration = Duration::ZERO;
/// The block size that `statfs` reports.
const BLOCK_BYTES: u32 = 4_096;

/// The FUSE file system of one disk.
pub(super) struct FuseDisk {
    pub(super) disk: Arc<Disk>,
}

fn to_fuse_errno(error: rustix::io::Errno) -> Errno {
    Errno::from_i32(error.raw_os_error())
}

fn to_file_attr(stat: Attributes) -> FileAttr {
    FileAttr {
        ino: INodeNo(stat.inode),
        size: stat.length,
        blocks: stat.length.div_ceil(512),
        atime: stat.modified_at,
        mtime: stat.modified_at,
        ctime: stat.modified_at,
        crtime: stat.modified_at,
        kind: if stat.is_directory { FileType::Directory } else { FileType::RegularFile },
        perm: u16::try_from(stat.mode & 0o7777).unwrap_or(0o700),
        nlink: if stat.is_directory { 2 } else { 1 },
        uid: rustix::process::geteuid().as_raw(),
        gid: rustix::process::getegid().as_raw(),
        rdev: 0,
        blksize: BLOCK_BYTES,
        flags: 0,
    }
}

impl FuseDisk {
    fn reply_entry(reply: ReplyEntry, result: Result<Attributes, rustix::io::Errno>) {
        match result {
            Ok(stat) => reply.entry(&CACHE_TTL, &to_file_attr(stat), Generation(0)),
            Err(error) => reply.error(to_fuse_errno(error)),
        }
    }

    fn reply_empty(reply: ReplyEmpty, result: Result<(), rustix::io::Errno>) {
        match result {
            Ok(()) => reply.ok(),
            Err(error) => reply.error(to_fuse_errno(error)),
        }
    }
}

impl Filesystem for FuseDisk {
    fn lookup(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        Self::reply_entry(reply, self.disk.read_metadata(|tree| tree.look_up(parent.0, name)));
    }

    fn getattr(&self, _: &Request, inode: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        match self.disk.read_metadata(|tree| tree.attributes(inode.0)) {
            Ok(stat) => reply.attr(&CACHE_TTL, &to_file_attr(stat)),
            Err(error) => reply.error(to_fuse_errno(error)),
        }
    }

    fn setattr(&self, _: &Request, inode: INodeNo, changes: SetAttr, _: Option<FileHandle>, _: bool, reply: ReplyAttr) {
        let changed = self.disk.change_metadata(|tree| {
            if let Some(size) = changes.size {
                tree.resize(inode.0, size)?;
            }
            if let Some(mode) = changes.mode {
                tree.set_mode(inode.0, mode.bits().into())?;
            }
            tree.attributes(inode.0)
        });
        match changed {
            Ok(stat) => reply.attr(&CACHE_TTL, &to_file_attr(stat)),
            Err(error) => reply.error(to_fuse_errno(error)),
        }
    }

    fn mkdir(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        mode: Mode,
        umask: Mode,
        _: Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let mode = (mode - umask).bits().into();
        Self::reply_entry(
            reply,
            self.disk.change_metadata(|tree| tree.create(parent.0, name, mode, FileType::Directory)),
        );
    }

    fn unlink(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        Self::reply_empty(reply, self.disk.change_metadata(|tree| tree.remove(parent.0, name, FileType::RegularFile)));
    }

    fn rmdir(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        Self::reply_empty(reply, self.disk.change_metadata(|tree| tree.remove(parent.0, name, FileType::Directory)));
    }

    fn rename(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        new_parent: INodeNo,
        new_name: &OsStr,
        flags: RenameFlags,
        _: Option<Owner>,
        reply: ReplyEmpty,
    ) {
        if !(flags - RenameFlags::RENAME_NOREPLACE).is_empty() {
            return reply.error(Errno::EINVAL);
        }
        let may_replace = flags.is_empty();
        let renamed =
            self.disk.change_metadata(|tree| tree.rename(parent.0, name, new_parent.0, new_name, may_replace));
        Self::reply_empty(reply, renamed);
    }

    fn link(&self, _: &Request, inode: INodeNo, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        Self::reply_entry(reply, self.disk.change_metadata(|tree| tree.link(inode.0, parent.0, name)));
    }

    fn open(&self, _: &Request, inode: INodeNo, _: OpenFlags, _: bool, reply: ReplyOpen) {
        match self.disk.read_metadata(|tree| tree.open(inode.0)) {
            Ok(handle) => reply.opened(FileHandle(handle), FopenFlags::FOPEN_DIRECT_IO),
            Err(error) => reply.error(to_fuse_errno(error)),
        }
    }

    fn create(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        mode: Mode,
        umask: Mode,
        _: OpenFlags,
        _: bool,
        _: Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyCreate,
    ) {
        let created = self.disk.change_metadata(|tree| {
            let stat = tree.create(parent.0, name, (mode - umask).bits().into(), FileType::RegularFile)?;
            Ok((stat, tree.open(stat.inode)?))
        });
        match created {
            Ok((stat, handle)) => {
                let handle = FileHandle(handle);
                let flags = FopenFlags::FOPEN_DIRECT_IO;
                reply.created(&CACHE_TTL, &to_file_attr(stat), Generation(0), handle, flags);
            }
            Err(error) => reply.error(to_fuse_errno(error)),
        }
    }

    fn read(
        &self,
        _: &Request,
        _: INodeNo,
        handle: FileHandle,
        offset: u64,
        size: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        match self.disk.read(handle.0, offset, u64::from(size)) {
            Ok(bytes) => reply.data(&bytes),
            Err(error) => reply.error(to_fuse_errno(error)),
        }
    }

    fn write(
        &self,
        _: &Request,
        _: INodeNo,
        handle: FileHandle,
        offset: u64,
        data: &[u8],
        _: WriteFlags,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        match self.disk.write(handle.0, offset, data) {
            Ok(()) => reply.written(u32::try_from(data.len()).unwrap_or(0)),
            Err(error) => reply.error(to_fuse_errno(error)),
        }
    }

    fn flush(&self, _: &Request, _: INodeNo, _: FileHandle, _: LockOwner, reply: ReplyEmpty) {
        reply.ok();
    }

    fn release(
        &self,
        _: &Request,
        _: INodeNo,
        handle: FileHandle,
        _: OpenFlags,
        _: Option<LockOwner>,
        _: bool,
        reply: ReplyEmpty,
    ) {
        self.disk.close(handle.0);
        reply.ok();
    }

    fn fsync(&self, _: &Request, _: INodeNo, handle: FileHandle, _: bool, reply: ReplyEmpty) {
        Self::reply_empty(reply, self.disk.sync(handle.0));
    }

    fn readdir(&self, _: &Request, inode: INodeNo, _: FileHandle, offset: u64, mut reply: ReplyDirectory) {
        let mut entries = match self.disk.read_metadata(|tree| tree.list_directory(inode.0)) {
            Ok(entries) => entries,
            Err(error) => return reply.error(to_fuse_errno(error)),
        };
        let dots = [".", ".."].map(|name| (inode.0, true, name.into()));
        // Entries are sorted by inode number, which only grows, so a listing read in parts skips nothing after a removal.
        entries.sort_unstable();
        let places = dots
            .into_iter()
            .zip([1, 2])
            .map(|((inode, is_directory, name), position)| (position, inode, is_directory, name));
        let rest = entries.into_iter().map(|(inode, is_directory, name)| (inode + 2, inode, is_directory, name));
        for (position, inode, is_directory, name) in places.chain(rest).filter(|(position, ..)| *position > offset) {
            let kind = if is_directory { FileType::Directory } else { FileType::RegularFile };
            if reply.add(INodeNo(inode), position, kind, name) {
                break;
            }
        }
        reply.ok();
    }

    fn fsyncdir(&self, _: &Request, inode: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        Self::reply_empty(reply, self.disk.sync_directory(inode.0));
    }

    fn statfs(&self, _: &Request, _: INodeNo, reply: ReplyStatfs) {
        let Ok(backing) = rustix::fs::statvfs(&self.disk.backing_dir) else { return reply.error(Errno::EIO) };
        let block = u64::from(BLOCK_BYTES);
        let (all, mut free) =
            (backing.f_blocks * backing.f_frsize / block, backing.f_bavail * backing.f_frsize / block);
        if let Some(room) = self.disk.with_faults(|faults| faults.free_bytes) {
            free = room / block;
        }
        reply.statfs(all, free, free, backing.f_files, backing.f_ffree, BLOCK_BYTES, 255, BLOCK_BYTES);
    }

    fn fallocate(
        &self,
        _: &Request,
        _: INodeNo,
        handle: FileHandle,
        offset: u64,
        length: u64,
        mode: FallocateFlags,
        reply: ReplyEmpty,
    ) {
        let Some(end) = offset.checked_add(length) else { return reply.error(Errno::EFBIG) };
        match mode {
            _ if mode.is_empty() => {
                Self::reply_empty(reply, self.disk.change_metadata(|tree| tree.allocate(handle.0, end)))
            }
            FallocateFlags::FALLOC_FL_KEEP_SIZE => reply.ok(),
            _ => reply.error(Errno::EOPNOTSUPP),
        }
    }

    fn access(&self, _: &Request, _: INodeNo, _: fuser::AccessFlags, reply: ReplyEmpty) {
        reply.ok();
    }
}

const _: () = assert!(ROOT_INODE == 1, "the number that the kernel gives the topmost directory");
