//! The line protocol that controls a disk. Each command line gets one response line: `ok`, or `no` with the reason.

use super::faults::CallKind;
use super::{Disk, UnsyncedSurvivalPolicy};
use std::time::Duration;

/// The help text that lists all commands.
pub(super) const COMMANDS_HELP: &str = "\
lose-power nothing|first|any|holes
                               what is not synced is lost, but for so much
sync-all                       everything survives a power cut
fail read|write|sync|name N    the Nth call from now on fails (EIO); a sync that fails drops what waited
room BYTES                     so much may still be written (ENOSPC)
stall MS all|sync              calls wait so long, or until healed
lie                            a sync says yes and does nothing
spoil N                        the Nth read from now on has a wrong bit
flip                           one bit of one cold file is turned, for good
read-only                      nothing is changed any more (EROFS)
sync-ms LEAST MOST             how long a sync of the healthy disk takes
heal                           ends every fault; says how many calls met one
show                           how many files, names and bytes wait, and how many calls met a fault";

impl Disk {
    /// Executes one command line, and returns the response line.
    pub(super) fn execute_line(&self, line: &str) -> String {
        let words: Vec<&str> = line.split_ascii_whitespace().collect();
        match self.run_command(&words) {
            Ok(response) => format!("ok {response}").trim_end().to_owned(),
            Err(reason) => format!("no {reason}"),
        }
    }

    fn run_command(&self, words: &[&str]) -> Result<String, String> {
        let number = |text: &str| text.parse::<u64>().map_err(|_| format!("{text:?} is no number"));
        match words {
            ["lose-power", policy] => {
                let policy = match *policy {
                    "nothing" => UnsyncedSurvivalPolicy::Nothing,
                    "first" => UnsyncedSurvivalPolicy::Prefix,
                    "any" => UnsyncedSurvivalPolicy::Any,
                    "holes" => UnsyncedSurvivalPolicy::Holes,
                    other => return Err(format!("{other:?} is none of nothing, first, any, holes")),
                };
                let cut = self.state().tree.lose_power(policy).map_err(|errno| errno.to_string())?;
                let (lost, kept, torn) = (cut.lost, cut.kept, cut.torn);
                let (names_lost, names_kept) = (cut.names_lost, cut.names_kept);
                Ok(format!("lost={lost} kept={kept} torn={torn} names_lost={names_lost} names_kept={names_kept}"))
            }
            ["sync-all"] => self.state().tree.sync_all().map(|()| String::new()).map_err(|errno| errno.to_string()),
            ["fail", call, nth] => {
                let call = match *call {
                    "read" => CallKind::Read,
                    "write" => CallKind::Write,
                    "sync" => CallKind::Sync,
                    "name" => CallKind::ChangeMetadata,
                    other => return Err(format!("{other:?} is none of read, write, sync, name")),
                };
                let nth = number(nth)?.max(1);
                self.with_faults(|faults| faults.failing_call = Some((call, nth)));
                Ok(String::new())
            }
            ["room", bytes] => {
                let bytes = number(bytes)?;
                self.with_faults(|faults| faults.free_bytes = Some(bytes));
                Ok(String::new())
            }
            ["stall", ms, which @ ("all" | "sync")] => {
                let most = Duration::from_millis(number(ms)?);
                self.with_faults(|faults| faults.stall = Some((most, *which == "sync")));
                Ok(String::new())
            }
            ["lie"] => {
                self.with_faults(|faults| faults.fakes_syncs = true);
                Ok(String::new())
            }
            ["spoil", nth] => {
                let nth = number(nth)?.max(1);
                self.with_faults(|faults| faults.corrupt_read_in = Some(nth));
                Ok(String::new())
            }
            ["flip"] => {
                let flipped = self.state().tree.flip_bit().map_err(|errno| errno.to_string())?;
                Ok(format!("flipped={}", u8::from(flipped)))
            }
            ["read-only"] => {
                self.with_faults(|faults| faults.is_read_only = true);
                Ok(String::new())
            }
            ["sync-ms", least, most] => {
                let (least, most) = (number(least)?, number(most)?);
                self.with_faults(|faults| faults.sync_ms = (most > 0).then_some((least.min(most), most)));
                Ok(String::new())
            }
            ["heal"] => Ok(format!("met={}", self.with_faults(super::faults::DiskFaults::clear_faults))),
            ["show"] => {
                let state = self.state();
                let (files, names, bytes) = state.tree.count_unsynced();
                Ok(format!("files={files} names={names} bytes={bytes} met={}", state.faults.affected_calls()))
            }
            _ => Err("it is no order".to_owned()),
        }
    }
}
