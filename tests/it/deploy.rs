//! Checks that the deployment files agree: alerts, their pages and the metrics; the dashboard; systemd units; images and
//! manifests; packages. Standard tools (promtool, systemd-analyze) are used if installed, or the skip is reported.

use plantao_node_clinic::metrics;
use plantao_test_harness::clinic::world::ClinicFixture;
use plantao_test_harness::programs;
use plantao_test_harness::wait::until;
use plantao_test_needs::has_tools;
use plantao_tidy::root;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns every `plantao_…` metric name in a text. A name ends at the first character that a metric name cannot have.
fn metric_names(text: &str) -> BTreeSet<String> {
    let found = text
        .match_indices("plantao_")
        .filter(|(at, _)| !text[..*at].ends_with(|c: char| c.is_ascii_alphanumeric() || c == '_'));
    found
        .map(|(at, _)| {
            text[at..].chars().take_while(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || *c == '_').collect()
        })
        .collect()
}

/// Names in `text` that no node serves. A summary's name stands for its parts.
fn unknown_metrics(text: &str) -> Vec<String> {
    let declared: BTreeSet<&str> = metrics::ALL.iter().map(|(name, ..)| *name).collect();
    metric_names(text).into_iter().filter(|name| !declared.contains(name.as_str())).collect()
}

fn alert_names() -> BTreeSet<String> {
    let rules = read("deploy/prometheus/rules.yml");
    let found: BTreeSet<String> =
        rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).map(str::to_owned).collect();
    assert!(found.len() > 2, "only {found:?}: is this the file?");
    found
}

/// Runs a standard tool, if it is installed, and asserts that it succeeds.
#[track_caller]
fn assert_succeeds(name: &str, arguments: &[&str], directory: &Path) {
    if has_tools(name) {
        let output = Command::new(name).args(arguments).current_dir(directory).output().unwrap();
        let printed = [output.stdout, output.stderr].concat();
        assert!(output.status.success(), "{name} {arguments:?}:\n{}", String::from_utf8_lossy(&printed));
    }
}

#[test]
fn every_alert_has_a_page_in_both_languages_and_every_page_its_alert() {
    let alerts = alert_names();
    let pages = |directory: &str| -> BTreeSet<String> {
        let entries = fs::read_dir(root().join(directory)).unwrap();
        let names = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap());
        names.map(|name| name.strip_suffix(".md").expect("a page").to_owned()).collect()
    };
    assert_eq!(alerts, pages("docs/operations/alerts"), "rules and docs/operations/alerts");
    assert_eq!(alerts, pages("docs/operations/alertas"), "rules and docs/operations/alertas");
    // The alerts that `plantao explain` knows.
    let known = BTreeSet::from_iter(plantao_messages::alerts::ALERTS.iter().map(|alert| alert.name.to_owned()));
    assert_eq!(alerts, known, "rules and lib/messages/src/alerts.rs");
    let rules = read("deploy/prometheus/rules.yml");
    for alert in &alerts {
        // The alert's page must state its severity and the text of its Prometheus rule.
        let rule = rules.split("- alert: ").find(|rule| rule.lines().next() == Some(alert)).unwrap();
        let of = |key: &str| rule.split(key).nth(1).and_then(|rest| rest.lines().next()).unwrap().trim();
        let severity = of("severity: ").trim_end_matches(" }");
        let summary = of("summary: ").trim_matches('"');
        let page = read(&format!("docs/operations/alerts/{alert}.md"));
        assert!(page.contains(&format!("{summary} Severity: {severity}.\n")), "{alert}: {summary} ({severity})");
        assert!(rule.contains(&format!("runbook: plantao explain {alert}\n")), "{alert} does not say where to read on");
    }
}

#[test]
fn alerts_and_dashboard_use_existing_metrics() {
    assert_eq!(unknown_metrics("sum(plantao_no_such_thing) + plantao_raft_term"), ["plantao_no_such_thing"]);
    for file in ["deploy/prometheus/rules.yml", "deploy/prometheus/rules_test.yml", "deploy/grafana/plantao.json"] {
        let text = read(file);
        assert!(metric_names(&text).len() > 2, "{file} uses no metric");
        assert_eq!(unknown_metrics(&text), Vec::<String>::new(), "{file} uses metrics that no node serves");
    }
    // The alerts and the dashboard must use a fair number of the metrics.
    let seen = metric_names(&(read("deploy/prometheus/rules.yml") + &read("deploy/grafana/plantao.json")));
    assert!(seen.len() >= 25, "only {} metrics are used", seen.len());
}

#[test]
fn dashboard_is_well_formed() {
    let board: serde_json::Value = serde_json::from_str(&read("deploy/grafana/plantao.json")).unwrap();
    let panels = board["panels"].as_array().unwrap();
    let ids: BTreeSet<u64> = panels.iter().map(|panel| panel["id"].as_u64().unwrap()).collect();
    assert_eq!(ids.len(), panels.len(), "ids of panels repeat");
    let (mut charts, mut taken) = (0, BTreeSet::new());
    for panel in panels {
        let title = panel["title"].as_str().unwrap();
        let at = |key: &str| panel["gridPos"][key].as_u64().unwrap();
        assert!(at("x") + at("w") <= 24, "{title} does not fit");
        assert!(taken.insert((at("x"), at("y"))), "{title} lies on another");
        if panel["type"] == "row" {
            continue;
        }
        charts += 1;
        for target in panel["targets"].as_array().unwrap() {
            let expression = target["expr"].as_str().unwrap();
            let count = |c: char| expression.matches(c).count();
            assert!(count('(') == count(')') && count('{') == count('}') && count('"') % 2 == 0, "{expression}");
            assert!(expression.contains("network=~\"$network\""), "{title} shows every network: {expression}");
        }
        if let Some(alert) = panel["description"].as_str().and_then(|text| text.strip_prefix("plantao explain ")) {
            assert!(alert_names().contains(alert), "{title} names {alert}");
        }
    }
    assert!(charts > 10, "only {charts} charts");
}

#[test]
fn alert_rules_pass_promtool_checks_and_tests() {
    let directory = root().join("deploy/prometheus");
    assert_succeeds("promtool", &["check", "rules", "rules.yml"], &directory);
    assert_succeeds("promtool", &["test", "rules", "rules_test.yml"], &directory);
    assert_succeeds("promtool", &["check", "config", "--syntax-only", "scrape.yml"], &directory);
}

#[test]
fn the_node_starts_the_backup_service_and_serves_its_socket() {
    let (node, unit) = (read("deploy/systemd/plantaod.service"), read("deploy/systemd/plantao-backup.service"));
    assert!(node.contains("\nWants=plantao-backup.service\n"));
    assert!(package_assets("cli").iter().any(|asset| asset.ends_with("plantao-backup.service")));
    let socket = node.lines().find_map(|line| line.strip_prefix("Environment=PLANTAO_ARCHIVE_SOCKET=")).unwrap();
    let help = Command::new(programs::cli_path()).args(["backup", "auto", "--help"]).output().unwrap();
    assert!(String::from_utf8_lossy(&help.stdout).contains(socket));
    let directory = tempfile::tempdir().unwrap();
    let installed = unit.replace("/usr/bin/plantao ", &format!("{} ", programs::cli_path()));
    fs::write(directory.path().join("plantao-backup.service"), installed).unwrap();
    assert_succeeds("systemd-analyze", &["verify", "./plantao-backup.service"], directory.path());
}

#[test]
fn cli_systemd_services_use_portuguese_without_a_locale() {
    for unit in ["backup", "renew"].map(|name| read(&format!("deploy/systemd/plantao-{name}.service"))) {
        assert!(unit.contains("\nEnvironment=PLANTAO_LANG=pt-br\n"), "{unit}");
    }
}

#[test]
fn certificate_renewal_units_pass_systemd_verify() {
    let unit = read("deploy/systemd/plantao-renew.service");
    assert!(unit.contains("\nUser=plantao-authority\n"));
    assert!(read("deploy/sysusers/plantao-authority.conf").contains("\nu plantao-authority "));
    let directory = tempfile::tempdir().unwrap();
    let installed = unit.replace("/usr/bin/plantao ", &format!("{} ", programs::cli_path()));
    assert_ne!(unit, installed);
    fs::write(directory.path().join("plantao-renew.service"), installed).unwrap();
    let timer = read("deploy/systemd/plantao-renew.timer");
    fs::write(directory.path().join("plantao-renew.timer"), &timer).unwrap();
    assert_succeeds(
        "systemd-analyze",
        &["verify", "./plantao-renew.service", "./plantao-renew.timer"],
        directory.path(),
    );
    for when in timer.lines().filter_map(|line| line.strip_prefix("OnCalendar=")) {
        assert_succeeds("systemd-analyze", &["calendar", when], directory.path());
    }
}

/// Every object must match Kubernetes' own schemas, with no unknown field.
#[test]
fn kubernetes_manifests_match_their_schemas() {
    for file in ["deploy/kubernetes/offsite.yaml", "deploy/kubernetes/offsite-join.yaml"] {
        assert_succeeds("kubernetes-validate", &["--strict", file], &root());
    }
}

#[test]
fn a_pod_keeps_the_tls_files_that_its_node_wrote_until_the_secret_changes() {
    let manifest = read("deploy/kubernetes/offsite.yaml");
    let mounts =
        Vec::from_iter(manifest.lines().map(str::trim).filter(|line| line.contains("mountPath: /run/plantao")));
    assert_eq!(mounts, ["- { name: data, mountPath: /run/plantao, subPath: tls }"; 2]);
    let (secret, volume) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let script = lines_between(&manifest, "- |", "          securityContext: &locked")
        .replace("cd /secret", &format!("cd {}", secret.path().display()))
        .replace("/run/plantao", volume.path().to_str().unwrap());
    let files = ["node.crt", "node.key", "ca.crt"];
    let write = |folder: &Path, text: &str| files.iter().for_each(|name| fs::write(folder.join(name), text).unwrap());
    let start = || {
        // Flushing every disk of a busy test machine may take minutes.
        assert_succeeds("sh", &["-ec", &format!("sync() {{ :; }}\n{script}")], &root());
        files.map(|name| fs::read_to_string(volume.path().join(name)).unwrap())
    };
    write(secret.path(), "issued");
    assert_eq!(start(), ["issued"; 3]);
    write(volume.path(), "rotated");
    assert_eq!(start(), ["rotated"; 3]);
    write(secret.path(), "issued by hand");
    assert_eq!(start(), ["issued by hand"; 3]);
}

#[test]
fn service_unit_passes_systemd_verify() {
    let unit = read("deploy/systemd/plantaod.service");
    // Point the unit at a program that exists, so that any error comes from the unit itself.
    let installed = unit.replace("/usr/bin/plantaod", programs::daemon_path());
    assert_ne!(unit, installed);
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("plantaod.service"), &installed).unwrap();
    assert_succeeds("systemd-analyze", &["verify", "./plantaod.service"], directory.path());
    for line in [
        "User=plantao",
        "NoNewPrivileges=yes",
        "ProtectSystem=strict",
        "PrivateDevices=yes",
        "PrivateTmp=yes",
        "RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX",
        "SystemCallFilter=@system-service",
        "MemoryDenyWriteExecute=yes",
        "LockPersonality=yes",
        "LimitCORE=0",
        "CapabilityBoundingSet=CAP_NET_BIND_SERVICE",
    ] {
        assert!(unit.lines().any(|it| it == line), "the unit lost {line}");
    }
    // A package must not start a node that was never created, and only the configuration says where the data is.
    let conditions = Vec::from_iter(unit.lines().filter(|line| line.starts_with("Condition")));
    assert_eq!(conditions, ["ConditionPathExists=/etc/plantao/plantaod.toml"]);
    assert!(read("deploy/sysusers/plantaod.conf").contains("\nu plantao "));
}

/// The version of this workspace.
fn workspace_version() -> String {
    let manifest: toml::Table = read("Cargo.toml").parse().unwrap();
    manifest["workspace"]["package"]["version"].as_str().unwrap().to_owned()
}

#[test]
fn container_image_has_only_the_programs_and_manifests_use_it() {
    let dockerfile = read("deploy/container/Dockerfile");
    let of = |word: &str| -> Vec<&str> {
        dockerfile.lines().filter_map(|line| line.strip_prefix(word)?.strip_prefix(' ')).collect()
    };
    assert_eq!(of("FROM"), ["scratch"]);
    assert_eq!(of("USER"), ["10001:10001"]);
    assert!(of("COPY").iter().any(|line| line.ends_with("plantaod plantao plantao-web /usr/bin/")));
    assert!(of("COPY").iter().any(|line| line.ends_with("ca-certificates.crt /etc/ssl/certs/")), "roots for e-mail");
    assert!(read("deploy/container/build.sh").contains("$context/ca-certificates.crt"));
    let image = format!("image: plantao:{}", workspace_version());
    for file in ["deploy/compose/compose.yaml", "deploy/kubernetes/offsite.yaml", "deploy/kubernetes/offsite-join.yaml"]
    {
        let text = read(file);
        assert!(!text.contains('\t'), "{file} has a tab");
        let images = text.lines().map(str::trim).filter(|line| line.trim_start_matches("- ").starts_with("image: "));
        let ours: Vec<&str> =
            images.map(|line| line.trim_start_matches("- ")).filter(|line| !line.contains("busybox")).collect();
        assert!(!ours.is_empty() && ours.iter().all(|line| *line == image), "{file}: {ours:?}, not {image}");
        for line in text.lines() {
            let indent = line.len() - line.trim_start().len();
            assert_eq!(indent % 2, 0, "{file}: {line}");
        }
    }
    // A remote renewal writes to the directory of the certificates, so it must not be read-only.
    assert!(!read("deploy/compose/compose.yaml").contains("/etc/plantao:ro"));
    let kubernetes = read("deploy/kubernetes/offsite.yaml");
    assert!(!kubernetes.contains("root = {") && !kubernetes.contains("root.key"), "an off-site node has no root slot");
    let (_, egress) = kubernetes.split_once("  egress:").unwrap();
    assert!(egress.contains("port: 465 }") && egress.contains("port: 587 }"), "the off-site node sends e-mail");
    assert!(egress.contains("port: 443 }"), "the off-site node calls the outside monitor");
    let ingress = lines_between(&kubernetes, "  ingress:", "  egress:");
    let (_, from_anywhere) = ingress.split_once("- ports:").unwrap();
    for (name, port) in [("gateway", 443), ("acme", 80), ("programs", 7404)] {
        assert!(kubernetes.contains(&format!("port: {port}, targetPort: {name} }}")), "the service lacks {name}");
        assert!(kubernetes.contains(&format!("name: {name}, containerPort: {port} }}")), "the pod lacks {name}");
        assert!(from_anywhere.contains(&format!("port: {port} }}")), "the policy blocks {name}");
    }
    assert!(kubernetes.contains("ip_unprivileged_port_start, value: \"80\""), "the node cannot listen on port 80");
    let sections: Vec<&str> = kubernetes.lines().filter_map(|line| line.strip_prefix("kind: ")).collect();
    let expected =
        ["Namespace", "ConfigMap", "Service", "Service", "PersistentVolumeClaim", "StatefulSet", "NetworkPolicy"];
    assert_eq!(sections, expected);
    for file in ["deploy/compose/up.sh", "deploy/container/build.sh", "deploy/debian/build.sh"] {
        assert_succeeds("sh", &["-n", root().join(file).to_str().unwrap()], &root());
    }
}

/// The lines of `text` between two lines, without the indentation of the first.
fn lines_between(text: &str, from: &str, to: &str) -> String {
    let lines: Vec<&str> = text.lines().skip_while(|line| !line.contains(from)).skip(1).collect();
    let lines = lines.into_iter().take_while(|line| *line != to);
    let lines: Vec<&str> = lines.collect();
    let indent = lines[0].len() - lines[0].trim_start().len();
    lines.iter().map(|line| line.get(indent..).unwrap_or_default().to_owned() + "\n").collect()
}

#[test]
fn configurations_in_manifests_are_valid() {
    let kubernetes = lines_between(&read("deploy/kubernetes/offsite.yaml"), "plantaod.toml: |", "---");
    let compose = lines_between(&read("deploy/compose/up.sh"), "<<END", "END");
    let unit = compose
        .replace("$name", "centro")
        .replace("$medium", "ssd")
        .replace("$root", "root = { key_file = \"/keys/root.key\" }")
        .replace("$engine", "fjall")
        .replace("$leads", "true");
    let off_site = compose
        .replace("$name", "cofre")
        .replace("$medium", "hdd")
        .replace("$root", "")
        .replace("$engine", "sled")
        .replace("$leads", "false");
    let directory = tempfile::tempdir().unwrap();
    for (what, text) in [("kubernetes", kubernetes), ("a unit of compose", unit), ("compose off-site", off_site)] {
        assert!(!text.contains('$') && text.starts_with("[node]"), "{what}: {text}");
        let file = directory.path().join("plantaod.toml");
        // Container names resolve only where the containers run.
        let text = text.replace("peer_address = \"centro:", "peer_address = \"centro.example:");
        let text = text.replace("peer_address = \"cofre:", "peer_address = \"cofre.example:");
        fs::write(&file, &text).unwrap();
        let checked = Command::new(programs::daemon_path())
            .args(["check-config", "--config", file.to_str().unwrap()])
            .output()
            .unwrap();
        assert!(checked.status.success(), "{what}: {}", String::from_utf8_lossy(&checked.stderr));
        // The image's health check reads the metrics listener.
        assert!(text.contains("metrics = "), "{what} has no metrics, and so no health check");
    }
}

/// Returns the files that a package takes from the source tree, without build outputs, which do not exist yet.
fn package_assets(manifest: &str) -> Vec<PathBuf> {
    let parsed: toml::Table = read(&format!("{manifest}/Cargo.toml")).parse().unwrap();
    let assets = parsed["package"]["metadata"]["deb"]["assets"].as_array().unwrap().clone();
    let sources = assets.iter().map(|asset| asset.as_array().unwrap()[0].as_str().unwrap().to_owned());
    sources
        .filter(|source| !source.trim_start_matches("../").starts_with("target/"))
        .map(|source| root().join(manifest).join(source))
        .collect()
}

#[test]
fn package_assets_exist_and_packages_start_no_service() {
    let (node, program) = (package_assets("node"), package_assets("cli"));
    assert!(node.len() > 5);
    // Only the nightly renewal's files come from the tree. The rest of the CLI's package is built.
    for unit in ["plantao-renew.service", "plantao-renew.timer", "plantao-authority.conf"] {
        assert!(program.iter().any(|asset| asset.ends_with(unit)), "{unit} is in no package");
    }
    for asset in node.into_iter().chain(program) {
        let (directory, pattern) = (asset.parent().unwrap(), asset.file_name().unwrap().to_str().unwrap());
        let end = pattern.trim_start_matches('*');
        let entries = fs::read_dir(directory).unwrap_or_else(|error| panic!("{}: {error}", directory.display()));
        let any = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).any(|name| {
            match pattern.starts_with('*') {
                true => name.ends_with(end),
                false => name == pattern,
            }
        });
        assert!(any, "{} is not there", asset.display());
    }
    for script in ["postinst", "prerm", "postrm"] {
        let path = root().join("deploy/debian/plantaod").join(script);
        let text = fs::read_to_string(&path).unwrap();
        assert_succeeds("sh", &["-n", path.to_str().unwrap()], &root());
        let says = |line: &str| ["#", "echo "].iter().any(|word| line.trim_start().starts_with(word));
        let code: String = text.lines().filter(|line| !says(line)).collect();
        for never in [
            "systemctl start",
            "systemctl enable",
            "systemctl disable",
            "systemctl stop",
            "systemctl restart",
            "rm -",
            "rm /",
            "userdel",
            "deluser",
        ] {
            assert!(!code.contains(never), "{script} does {never}");
        }
    }
}

/// Some systems give huge pages to every program, and a node uses a third more memory with them.
pub(crate) fn no_node_uses_huge_pages(world: &ClinicFixture) {
    for node in world.cluster.nodes() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", node.pid().unwrap())).unwrap();
        assert!(!status.contains("THP_enabled:\t1"), "{}", node.name());
    }
}

/// Checks the result of `plantaod probe` for a running and a stopped node, as a health check or supervisor sees it.
pub(crate) async fn probe_succeeds_only_for_a_running_node(world: &ClinicFixture) {
    let probe = |configuration: &Path, more: &[&str]| {
        let arguments = ["probe", "--config", configuration.to_str().unwrap()];
        Command::new(programs::daemon_path()).env("LC_ALL", "C").args([&arguments[..], more].concat()).output().unwrap()
    };
    for node in world.cluster.nodes() {
        for more in [[].as_slice(), &["--leader"]] {
            // A leader may be lost for a moment on a machine that is slow enough.
            until("a node that runs is found", || async {
                let output = probe(node.config_file(), more);
                let printed = || format!("{} {more:?}: {}", node.name(), String::from_utf8_lossy(&output.stderr));
                if output.status.success() { Ok(()) } else { Err(printed()) }
            })
            .await;
        }
        // Nothing listens on port 1.
        let elsewhere = probe(node.config_file(), &["--set", "listen.metrics=127.0.0.1:1"]);
        assert_eq!(elsewhere.status.code(), Some(1), "{}", String::from_utf8_lossy(&elsewhere.stderr));
    }
}
