//! Asks systemd whether it would start this node at the next boot. `restart` checks the program itself.

use plantao_net::system::key_store::KeyFolder;
use plantao_net::system::process::program::REHEARSAL_TIME_MAX;
use plantao_node_app::config::Config;
use plantao_text::text;
use tokio::process::Command;
use tokio::time::timeout;

const NODE_SERVICE: &str = "plantaod.service";
/// A locked server gets its keys from these services.
const LOCK_SERVICES: [&str; 2] = ["plantao-unlock.service", "plantao-keys.service"];

/// Fails if this process is the package's service, and a boot would not start it or a service that it needs.
pub(super) async fn check_starts_at_boot(config: &Config) -> Result<(), String> {
    if !is_node_service(&tokio::fs::read_to_string("/proc/self/cgroup").await.unwrap_or_default()) {
        return Ok(());
    }
    let is_locked = KeyFolder::of_key_file(&config.tls.key).is_some();
    for service in [NODE_SERVICE].into_iter().chain(LOCK_SERVICES.into_iter().filter(|_| is_locked)) {
        if let Some(state) = service_state(service).await.filter(|state| prevents_start(service, state)) {
            return Err(text!("process-not-started-at-boot", service, state).english());
        }
    }
    Ok(())
}

/// Whether these control groups are those of the service. A container's or a user's service has another path.
fn is_node_service(control_groups: &str) -> bool {
    control_groups.lines().any(|line| line.strip_suffix(NODE_SERVICE).is_some_and(|it| it.ends_with(":/system.slice/")))
}

/// Returns the answer of `systemctl is-enabled`. With `--root`, that command reads the links itself and needs no D-Bus.
async fn service_state(service: &str) -> Option<String> {
    let running = Command::new("systemctl").args(["--root=/", "is-enabled", service]).kill_on_drop(true).output();
    let output = timeout(REHEARSAL_TIME_MAX, running).await.ok()?.ok()?;
    Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// The node's service starts the lock's services even if they are disabled, so only a mask stops those.
fn prevents_start(service: &str, state: &str) -> bool {
    state == "masked" || (service == NODE_SERVICE && matches!(state, "disabled" | "enabled-runtime"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_system_service_is_checked() {
        assert!(is_node_service("1:cpu:/\n0::/system.slice/plantaod.service\n"));
        for other in ["", "0::/\n", "0::/system.slice/ssh.service\n", "0::/user.slice/app.slice/plantaod.service\n"] {
            assert!(!is_node_service(other), "{other}");
        }
    }

    #[test]
    fn node_must_be_enabled_and_lock_must_not_be_masked() {
        let states = ["enabled", "disabled", "enabled-runtime", "masked"];
        assert_eq!(states.map(|state| prevents_start(NODE_SERVICE, state)), [false, true, true, true]);
        assert_eq!(states.map(|state| prevents_start(LOCK_SERVICES[0], state)), [false, false, false, true]);
    }
}
