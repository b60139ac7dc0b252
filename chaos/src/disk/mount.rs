//! The FUSE adapter: each kernel request becomes one call of [`Disk`]. Kernel caching is off, so that every read and write
//! arrives here.

use super::Disk;
use super::store::{Attributes, ROOT};
use fuser::{
    Errno, FallocateFlags, FileAttr, FileHandle, FileType, Filesystem, FopenFlags, Generation, INodeNo, LockOwner,
    Mode, OpenFlags, Owner, RenameFlags, ReplyAttr, ReplyCreate, ReplyData, ReplyDirectory, ReplyEmpty, ReplyEntry,
    ReplyOpen, ReplyStatfs, ReplyWrite, Request, SecurityContext, SetAttr, WriteFlags,
};
use std::ffi::OsStr;
use std::sync::Arc;
use std::time::Duration;

/// The kernel must not cache names or attributes, because a power cut changes all of them at once.
const TTL: Duration = Duration::ZERO;
/// The block size that `statfs` reports.
const BLOCK: u32 = 4_096;

/// The FUSE file system of one disk.
pub(super) struct FuseDisk(pub(super) Arc<Disk>);

fn code(error: rustix::io::Errno) -> Errno {
    Errno::from_i32(error.raw_os_error())
}

fn attributes(stat: Attributes) -> FileAttr {
    FileAttr {
        ino: INodeNo(stat.inode),
        size: stat.length,
        blocks: stat.length.div_ceil(512),
        atime: stat.changed,
        mtime: stat.changed,
        ctime: stat.changed,
        crtime: stat.changed,
        kind: if stat.is_directory { FileType::Directory } else { FileType::RegularFile },
        perm: u16::try_from(stat.mode & 0o7777).unwrap_or(0o700),
        nlink: if stat.is_directory { 2 } else { 1 },
        uid: rustix::process::geteuid().as_raw(),
        gid: rustix::process::getegid().as_raw(),
        rdev: 0,
        blksize: BLOCK,
        flags: 0,
    }
}

impl FuseDisk {
    fn entry(reply: ReplyEntry, found: Result<Attributes, rustix::io::Errno>) {
        match found {
            Ok(stat) => reply.entry(&TTL, &attributes(stat), Generation(0)),
            Err(error) => reply.error(code(error)),
        }
    }

    fn reply_empty(reply: ReplyEmpty, result: Result<(), rustix::io::Errno>) {
        match result {
            Ok(()) => reply.ok(),
            Err(error) => reply.error(code(error)),
        }
    }
}

impl Filesystem for FuseDisk {
    fn lookup(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        Self::entry(reply, self.0.read_metadata(|store| store.find(parent.0, name)));
    }

    fn getattr(&self, _: &Request, inode: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        match self.0.read_metadata(|store| store.attributes(inode.0)) {
            Ok(stat) => reply.attr(&TTL, &attributes(stat)),
            Err(error) => reply.error(code(error)),
        }
    }

    fn setattr(&self, _: &Request, inode: INodeNo, changes: SetAttr, _: Option<FileHandle>, _: bool, reply: ReplyAttr) {
        let changed = self.0.change_metadata(|store| {
            if let Some(size) = changes.size {
                store.resize(inode.0, size)?;
            }
            if let Some(mode) = changes.mode {
                store.set_mode(inode.0, mode.bits().into())?;
            }
            store.attributes(inode.0)
        });
        match changed {
            Ok(stat) => reply.attr(&TTL, &attributes(stat)),
            Err(error) => reply.error(code(error)),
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
        Self::entry(
            reply,
            self.0.change_metadata(|store| store.create(parent.0, name, (mode - umask).bits().into(), true)),
        );
    }

    fn unlink(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        Self::reply_empty(reply, self.0.change_metadata(|store| store.remove(parent.0, name, false)));
    }

    fn rmdir(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        Self::reply_empty(reply, self.0.change_metadata(|store| store.remove(parent.0, name, true)));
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
            self.0.change_metadata(|store| store.rename((parent.0, name), (new_parent.0, new_name), may_replace));
        Self::reply_empty(reply, renamed);
    }

    fn link(&self, _: &Request, inode: INodeNo, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        Self::entry(reply, self.0.change_metadata(|store| store.link(inode.0, parent.0, name)));
    }

    fn open(&self, _: &Request, inode: INodeNo, _: OpenFlags, _: bool, reply: ReplyOpen) {
        match self.0.read_metadata(|store| store.open(inode.0)) {
            Ok(handle) => reply.opened(FileHandle(handle), FopenFlags::FOPEN_DIRECT_IO),
            Err(error) => reply.error(code(error)),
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
        let created = self.0.change_metadata(|store| {
            let stat = store.create(parent.0, name, (mode - umask).bits().into(), false)?;
            Ok((stat, store.open(stat.inode)?))
        });
        match created {
            Ok((stat, handle)) => {
                let handle = FileHandle(handle);
                let flags = FopenFlags::FOPEN_DIRECT_IO;
                reply.created(&TTL, &attributes(stat), Generation(0), handle, flags);
            }
            Err(error) => reply.error(code(error)),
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
        match self.0.read(handle.0, offset, u64::from(size)) {
            Ok(bytes) => reply.data(&bytes),
            Err(error) => reply.error(code(error)),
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
        match self.0.write(handle.0, offset, data) {
            Ok(()) => reply.written(u32::try_from(data.len()).unwrap_or(0)),
            Err(error) => reply.error(code(error)),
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
        self.0.close(handle.0);
        reply.ok();
    }

    fn fsync(&self, _: &Request, _: INodeNo, handle: FileHandle, _: bool, reply: ReplyEmpty) {
        Self::reply_empty(reply, self.0.sync(handle.0));
    }

    fn readdir(&self, _: &Request, inode: INodeNo, _: FileHandle, offset: u64, mut reply: ReplyDirectory) {
        let mut listed = match self.0.read_metadata(|store| store.list(inode.0)) {
            Ok(listed) => listed,
            Err(error) => return reply.error(code(error)),
        };
        let dots = [".", ".."].map(|name| (inode.0, true, name.into()));
        // Entries are sorted by inode number, which only grows, so a listing read in parts skips nothing after a removal.
        listed.sort_unstable();
        let places =
            dots.into_iter().zip([1, 2]).map(|((inode, is_directory, name), place)| (place, inode, is_directory, name));
        let rest = listed.into_iter().map(|(inode, is_directory, name)| (inode + 2, inode, is_directory, name));
        for (place, inode, is_directory, name) in places.chain(rest).filter(|(place, ..)| *place > offset) {
            let kind = if is_directory { FileType::Directory } else { FileType::RegularFile };
            if reply.add(INodeNo(inode), place, kind, name) {
                break;
            }
        }
        reply.ok();
    }

    fn fsyncdir(&self, _: &Request, inode: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        Self::reply_empty(reply, self.0.sync_directory(inode.0));
    }

    fn statfs(&self, _: &Request, _: INodeNo, reply: ReplyStatfs) {
        let Ok(below) = rustix::fs::statvfs(&self.0.objects) else { return reply.error(Errno::EIO) };
        let block = u64::from(BLOCK);
        let (all, mut free) = (below.f_blocks * below.f_frsize / block, below.f_bavail * below.f_frsize / block);
        if let Some(room) = self.0.set_faults(|faults| faults.free_bytes) {
            free = room / block;
        }
        reply.statfs(all, free, free, below.f_files, below.f_ffree, BLOCK, 255, BLOCK);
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
                Self::reply_empty(reply, self.0.change_metadata(|store| store.allocate(handle.0, end)))
            }
            FallocateFlags::FALLOC_FL_KEEP_SIZE => reply.ok(),
            _ => reply.error(Errno::EOPNOTSUPP),
        }
    }

    fn access(&self, _: &Request, _: INodeNo, _: fuser::AccessFlags, reply: ReplyEmpty) {
        reply.ok();
    }
}

const _: () = assert!(ROOT == 1, "the number that the kernel gives the topmost directory");
