//! Asks systemd whether it would start this program at the next boot. `program` checks the program itself.

use super::program::REHEARSAL_TIME_MAX;
use plantao_text::text;
use tokio::process::Command;
use tokio::time::timeout;

/// Checks that a boot would start `service` and the services that it pulls in. Passes if this process is not that service.
///
/// # Errors
/// The reason, in English.
pub async fn check_starts_at_boot(service: &str, pulled_in: &[&str]) -> Result<(), String> {
    if !is_service(service, &std::fs::read_to_string("/proc/self/cgroup").unwrap_or_default()) {
        return Ok(());
    }
    for name in [service].into_iter().chain(pulled_in.iter().copied()) {
        if let Some(state) = service_state(name).await.filter(|state| prevents_start(state, name != service)) {
            return Err(text!("process-not-started-at-boot", service = name, state).english());
        }
    }
    Ok(())
}

/// Whether these control groups are those of the system's service. A container's or a user's service has another path.
fn is_service(service: &str, control_groups: &str) -> bool {
    control_groups.lines().any(|line| line.strip_suffix(service).is_some_and(|it| it.ends_with(":/system.slice/")))
}

/// Returns the answer of `systemctl is-enabled`. With `--root`, that command reads the links itself and needs no D-Bus.
async fn service_state(service: &str) -> Option<String> {
    let running = Command::new("systemctl").args(["--root=/", "is-enabled", service]).kill_on_drop(true).output();
    let output = timeout(REHEARSAL_TIME_MAX, running).await.ok()?.ok()?;
    Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// A service that another one pulls in starts even if it is disabled, so only a mask stops it.
fn prevents_start(state: &str, is_pulled_in: bool) -> bool {
    state == "masked" || (!is_pulled_in && matches!(state, "disabled" | "enabled-runtime"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_system_service_is_checked() {
        let is_node = |control_groups| is_service("plantaod.service", control_groups);
        assert!(is_node("1:cpu:/\n0::/system.slice/plantaod.service\n"));
        for other in ["", "0::/\n", "0::/system.slice/ssh.service\n", "0::/user.slice/app.slice/plantaod.service\n"] {
            assert!(!is_node(other), "{other}");
        }
    }

    #[test]
    fn own_service_must_be_enabled_and_others_must_not_be_masked() {
        let states = ["enabled", "disabled", "enabled-runtime", "masked"];
        assert_eq!(states.map(|state| prevents_start(state, false)), [false, true, true, true]);
        assert_eq!(states.map(|state| prevents_start(state, true)), [false, false, false, true]);
    }
}
