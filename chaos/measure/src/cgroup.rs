//! Control groups that limit the threads or the memory of a node.

use anyhow::Context;
use std::fs;
use std::path::{Path, PathBuf};

/// This machine or this user cannot create control groups.
#[derive(Debug, thiserror::Error)]
#[error("no control group with a limit of threads and one of memory can be made under /sys/fs/cgroup: it needs root")]
pub struct CgroupsUnavailable {
    source: Option<std::io::Error>,
}

/// A cgroup (v1 or v2) for one process. Dropping the value removes the cgroup.
pub(crate) struct Cgroup {
    /// The parent cgroup, to which the process returns at the end.
    parent: PathBuf,
    directory: PathBuf,
    limit: &'static str,
}

impl Cgroup {
    pub(crate) fn for_memory(name: &str) -> anyhow::Result<Self> {
        Self::create(name, "memory", ["memory.limit_in_bytes", "memory.max"])
    }

    pub(crate) fn for_threads() -> anyhow::Result<Self> {
        Self::create("threads", "pids", ["pids.max"; 2])
    }

    /// With cgroup v1 the new group goes below this process's own group. v2 forbids that while a group has processes.
    fn create(name: &str, controller: &str, [of_first, of_second]: [&'static str; 2]) -> anyhow::Result<Self> {
        let root = Path::new("/sys/fs/cgroup");
        let groups = fs::read_to_string("/proc/self/cgroup")?;
        let own = groups.lines().find_map(|line| line.split_once(&format!(":{controller}:/")));
        let (parent, limit) = match own.map(|(_, own)| root.join(controller).join(own)) {
            Some(own) if own.is_dir() => (own, of_first),
            Some(_) => (root.join(controller), of_first),
            None => (root.to_owned(), of_second),
        };
        let directory = parent.join(format!("plantao-chaos-{}-{name}", std::process::id()));
        fs::create_dir(&directory).map_err(|source| CgroupsUnavailable { source: Some(source) })?;
        let group = Self { parent, directory, limit };
        if group.directory.join(limit).is_file() { Ok(group) } else { Err(CgroupsUnavailable { source: None }.into()) }
    }

    fn write_control_file(&self, file: &str, text: &str) -> anyhow::Result<()> {
        let path = self.directory.join(file);
        fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))
    }

    pub(crate) fn add_process(&self, pid: u32) -> anyhow::Result<()> {
        self.write_control_file("cgroup.procs", &pid.to_string())
    }

    /// Returns the command prefix that starts a program inside the cgroup.
    pub(crate) fn launch_prefix(&self) -> Vec<String> {
        let processes = self.directory.join("cgroup.procs").display().to_string();
        ["sh", "-c", r#"echo $$ >"$0" && exec "$@""#, &processes].map(String::from).into()
    }

    pub(crate) fn set_limit(&self, most: u64) -> anyhow::Result<()> {
        self.write_control_file(self.limit, &most.to_string())
    }

    /// Lifts the limit and moves the process out of the cgroup.
    pub(crate) fn release(self) -> anyhow::Result<()> {
        self.write_control_file(self.limit, if self.limit == "memory.limit_in_bytes" { "-1" } else { "max" })
    }
}

impl Drop for Cgroup {
    fn drop(&mut self) {
        // A cgroup that contains a process cannot be removed, and nothing else would clean it up later.
        let inside = fs::read_to_string(self.directory.join("cgroup.procs")).unwrap_or_default();
        for pid in inside.lines() {
            let _ = fs::write(self.parent.join("cgroup.procs"), pid);
        }
        let _ = fs::remove_dir(&self.directory);
    }
}
