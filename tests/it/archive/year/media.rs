//! The year's disks as real file systems on loop devices, and the ways in which they fail.

use super::checks::LAPTOP;
use super::{DISKS, Year};
use crate::archive::disks::SharedMedia;

/// A preloaded library that acknowledges each write to a file of the archive, but stores zeros.
const DROP_WRITES: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
ssize_t write(int file, const void *bytes, size_t length) {
    static const char zeros[4096];
    char link[32], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    int is_dropped = readlink(link, path, sizeof path - 1) > 0 && strstr(path, ".plt");
    ssize_t (*real)(int, const void *, size_t) = dlsym(RTLD_NEXT, "write");
    return is_dropped ? real(file, zeros, length < sizeof zeros ? length : sizeof zeros) : real(file, bytes, length);
}
"#;

impl Year {
    /// Mounts a real disk in place of each backup folder. The disks stay plugged in until they are swapped.
    pub(super) fn format_disks(&mut self) {
        self.media = Some(SharedMedia::mount(&self.site));
        for disk in 0..DISKS {
            self.site
                .run(LAPTOP, &format!("mkdir /media/{disk} && truncate -s 96M disk{disk} && mkfs.ext4 -q disk{disk}"));
        }
        self.plug_in();
    }

    fn plug_in(&self) {
        for disk in 0..DISKS {
            self.site.run(LAPTOP, &format!("mount -o loop disk{disk} /media/{disk}"));
        }
    }

    fn unplug(&self) {
        for disk in 0..DISKS {
            self.site.run(LAPTOP, &format!("umount /media/{disk}"));
        }
    }

    /// Unmounts and mounts the disks, so that the page cache holds nothing of them.
    pub(super) fn remount_disks(&self) {
        if self.media.is_some() {
            self.unplug();
            self.plug_in();
        }
    }

    /// Both disks go to the drawer, which makes them offline, and each comes back at the other's mount point.
    pub(super) fn swap_disks(&mut self) {
        self.back_up_to_disk(0);
        let id = self.site.run(LAPTOP, "tr -d '\\n-' </media/0/copy.id");
        let is_offline = || {
            let copies = self.site.run_json(&self.office, "plantao backup status")["copies"].take();
            copies.as_array().unwrap().iter().find(|copy| copy["id"] == id).unwrap()["offline"] == true
        };
        assert!(!is_offline(), "the disk is still plugged in");
        self.unplug();
        plantao_test_harness::wait::eventually(|| if is_offline() { Ok(()) } else { Err("it is not offline".into()) });
        self.site.run(LAPTOP, "mv disk0 disk && mv disk1 disk0 && mv disk disk1");
        self.disks.swap(0, 1);
        self.plug_in();
    }

    /// Zeroes the archive's newest file underneath the mounted file system, while the page cache still has the good bytes.
    pub(super) fn corrupt_newest_file(&mut self, disk: usize) {
        self.write();
        self.back_up_to_disk(disk);
        let file = format!("$(ls -t /media/{disk}/archive/*/*/*.plt | head -n 1)");
        let block = format!("$(filefrag -v -b1024 {file} | awk -F '[:.]+' '/^ *0:/ {{ print $4 + 0 }}')");
        self.site.run(
            LAPTOP,
            &format!("cksum {file} && dd if=/dev/zero of=disk{disk} bs=1024 seek={block} count=1 conv=notrunc"),
        );
        let (code, output) =
            self.site.spawn(LAPTOP, &format!("plantao backup verify /media/{disk}")).wait_for_exit_code();
        assert_eq!(code, 9, "{output}");
        assert!(self.back_up_to_disk(disk).contains("danificados que foram substituídos: 1"));
    }

    /// Makes a disk drop writes. The backup to it must fail, and the disk must still restore what it held before.
    pub(super) fn drop_writes(&mut self, disk: usize) {
        self.back_up_to_disk(disk);
        self.write();
        std::fs::write(self.site.path("drop.c"), DROP_WRITES).unwrap();
        self.site.run(LAPTOP, "cc -shared -fPIC -o ../drop.so ../drop.c");
        let back_up_to_disk = format!("LD_PRELOAD=\"$PWD/../drop.so $LD_PRELOAD\" plantao backup attach /media/{disk}");
        let (code, output) = self.site.spawn(&self.office, &back_up_to_disk).wait_for_exit_code();
        assert!(code == 9 && output.contains("PLT-9086"), "{code}: {output}");
        self.check_disks();
    }
}
