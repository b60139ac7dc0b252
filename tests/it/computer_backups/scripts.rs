//! The scripts that `plantao computer` prints, with real databases. The servers listen only on sockets in a temporary directory.

use super::{NO_MANAGER, ResticFixture, restic_programs};
use crate::archive::ChildProcess;
use plantao_proto::public::v1::{self as wire, BackupState};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use plantao_test_needs::skip;
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// A folder name with every character that a shell, systemd or a template could misread.
const FOLDER: &str = "d'Ávila \"$HOME\" 100% `id` @NAME@ [a]*\\ ";
const PATIENT: &str = "Conceição d'Ávila";
const TABLE: &str = "create table pacientes (nome varchar(80)); insert into pacientes values ('Conceição d''Ávila');";
const PROGRAM: &str = "raiz/usr/local/sbin/plantao-protect-servidor";
const CONFIG: &str = "raiz/etc/plantao-protect/servidor";

/// A computer of the clinic: a directory, with the programs of this machine.
struct Host {
    /// This field comes first, so that the database servers exit before their directory is removed.
    servers: Vec<ChildProcess>,
    directory: TempDir,
    path: String,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn backup_script_restores_dropped_databases() {
    let (restics, mut host) = (restic_programs(), Host::new());
    let needs = "curl flock runuser initdb pg_dump mariadbd mariadb-install-db mariadb-dump gbak isql-fb";
    if restics.is_empty() || !host.has_programs(needs) {
        return;
    }
    let fixture = ResticFixture::start(&[NO_MANAGER]).await;
    host.start_databases().await;
    let (folder, firebird) = (host.file(FOLDER), host.file("clínica 1.fdb"));
    fs::create_dir(&folder).unwrap();
    fs::write(folder.join("laudo.txt"), PATIENT).unwrap();
    host.postgres("postgres", "create role dona");
    for name in ["clínica 1", "vazia"] {
        host.postgres("postgres", &format!("create database \"{name}\" owner dona"));
        host.mariadb("mysql", &format!("create database `{name}` character set utf8mb4"));
        host.firebird(&format!("create database '{}';", host.file(&format!("{name}.fdb")).display()));
    }
    host.postgres("clínica 1", TABLE);
    host.mariadb("clínica 1", TABLE);
    host.firebird(&format!("connect '{}'; {TABLE} commit;", firebird.display()));

    let add = r#"add servidor --unit centro --folder "$1" --postgres "$2" --mariadb "$2" --firebird "$3" --lang en"#;
    host.save_cli_output(
        &fixture,
        "install.sh",
        add,
        &[folder.to_str().unwrap(), "clínica 1", firebird.to_str().unwrap()],
    );
    host.use_restic(&restics[0]);
    host.run(0, "sh install.sh");
    assert_eq!(host.run(0, &format!("find install.sh {CONFIG} {PROGRAM} ! -type l -perm /077")), "");
    host.run(0, &format!("cp .my.cnf {CONFIG}/mariadb.cnf && {PROGRAM} backup"));
    assert_eq!(host.run(0, "find raiz -name dump"), "", "no dump stays on the computer");
    until("the backup to be protected", || async {
        let found = computer_state(&fixture).await;
        if found.state() == BackupState::Protected { Ok(()) } else { Err(found) }
    })
    .await;

    host.mariadb("mysql", "create user copia@localhost; grant select, show view on `clínica 1`.* to copia@localhost");
    let as_reader = format!("echo user=copia >> {CONFIG}/mariadb.cnf && {PROGRAM} backup");
    assert!(host.run(3, &as_reader).contains("lacks these rights: TRIGGER, EVENT, SELECT ON mysql.proc"));
    host.mariadb(
        "mysql",
        "revoke all privileges, grant option from copia@localhost; grant all on `cl%`.* to copia@localhost; grant select on mysql.proc to copia@localhost",
    );
    host.run(0, &format!("{PROGRAM} backup && cp .my.cnf {CONFIG}/mariadb.cnf"));

    let empty = host.file("vazia.fdb");
    for (source, why) in [
        ("postgres nenhuma".to_owned(), "the dump of nenhuma failed"),
        ("mariadb nenhuma".to_owned(), "the dump of nenhuma failed"),
        (format!("firebird {}", host.file("nenhuma.fdb").display()), "nenhuma.fdb failed"),
        ("postgres vazia".to_owned(), "the dump of vazia is empty"),
        ("mariadb vazia".to_owned(), "the dump of vazia is empty"),
        (format!("firebird {}", empty.display()), "vazia.fdb is empty"),
    ] {
        host.assert_backup_fails(&fixture, &format!("folder {}\n{source}\n", folder.display()), why).await;
    }

    host.postgres("postgres", "drop database \"clínica 1\"");
    host.postgres("postgres", "drop database vazia");
    host.postgres("postgres", "drop role dona");
    host.mariadb("mysql", "drop database `clínica 1`");
    fs::remove_file(&firebird).unwrap();
    host.run(0, "rm -r raiz");
    host.save_cli_output(&fixture, "restore.sh", "restore servidor --via jardins --lang en", &[]);
    host.use_restic(restics.last().unwrap());
    host.run(0, "sh restore.sh files");
    host.run(0, r#"for dump in $(find plantao-restore-servidor -name dump); do cp $dump $dump.whole; truncate -s $(($(wc -c < $dump) / 2)) $dump; done"#);
    host.run(0, "for dump in $(find . -path '*-mariadb/dump'); do echo \"segredo;\" >> $dump; done");
    let failed = host.run(1, "sh restore.sh databases");
    assert!(failed.matches("NOT loaded").count() == 3 && !failed.contains("segredo"), "{failed}");
    host.run(0, "for dump in $(find plantao-restore-servidor -name dump); do mv $dump.whole $dump; done");
    host.run(0, "sh restore.sh databases");
    let restored = format!("plantao-restore-servidor{}/laudo.txt", folder.display());
    assert_eq!(fs::read_to_string(host.file(&restored)).unwrap(), PATIENT);
    let read = "select nome from pacientes;";
    assert!(host.postgres("clínica 1", read).contains(PATIENT));
    assert!(host.postgres("postgres", "select datdba::regrole from pg_database").contains("dona"));
    assert!(host.mariadb("clínica 1", read).contains(PATIENT));
    assert!(host.firebird(&format!("connect '{}'; {read}", firebird.display())).contains(PATIENT));

    host.mariadb("clínica 1", "insert into pacientes values ('depois')");
    host.run(0, "sh restore.sh databases");
    host.run(0, "find plantao-restore-servidor -name loaded -delete");
    assert_eq!(host.run(1, "sh restore.sh databases").matches("NOT loaded").count(), 3);
    assert!(host.mariadb("clínica 1", read).contains("depois"), "a second run overwrites nothing");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn backup_script_reports_failures_and_keeps_its_sources_on_renewal() {
    let (restics, host) = (restic_programs(), Host::new());
    if restics.is_empty() || !host.has_programs("curl flock") {
        return;
    }
    let fixture = ResticFixture::start(&[NO_MANAGER]).await;
    host.use_restic(restics.last().unwrap());
    host.save_cli_output(&fixture, "install.sh", "add servidor --unit centro --every 6h --lang en", &[]);
    assert!(host.run(1, "sh install.sh").contains("nothing to back up"));
    // The folder is a symlink, whose content restic alone would not store.
    host.run(0, "mkdir -p exames/2026 montagem/lost+found && echo laudo > exames/2026/a.txt && ln -s exames atalho");
    host.run(0, r#"sed -i "/<<'END_OF_SOURCES'/a folder $PWD/atalho" install.sh && sh install.sh"#);
    assert!(host.run(0, "cat raiz/etc/systemd/system/*.timer").contains("OnCalendar=0/6:00"));

    let sources = host.run(0, &format!("cat {CONFIG}/sources"));
    host.assert_backup_fails(&fixture, &format!("folder {}\n", host.file("nenhuma").display()), "is missing").await;
    host.assert_backup_fails(&fixture, &format!("folder {}\n", host.file("montagem").display()), "has no files").await;
    host.assert_backup_fails(&fixture, "# folder /srv\n", "nothing to back up").await;
    host.assert_backup_fails(&fixture, "pasta /srv\n", "not understood").await;
    fs::write(host.file(&format!("{CONFIG}/sources")), sources).unwrap();

    host.save_cli_output(&fixture, "install.sh", "renew servidor --lang en", &[]);
    assert!(host.run(1, &format!("{PROGRAM} backup")).contains("PLT-1901"));
    host.run(0, &format!("sh install.sh && {PROGRAM} backup"));
    assert!(host.run(0, &format!("{PROGRAM} restic ls latest")).contains("exames/2026/a.txt"));
    assert_eq!(computer_state(&fixture).await.failed_at_ms, 0);

    let advice = fixture.computer_json("prune servidor");
    for command in advice["commands"].as_array().unwrap() {
        host.run(0, &format!("raiz/usr/local/sbin/{}", command.as_str().unwrap()));
    }
    host.run(0, &format!("{PROGRAM} repair"));
    assert!(fixture.computer_json("undelete servidor")["restored_files"].as_u64() > Some(0));

    host.run(0, "mkdir fora && echo x > fora/b.txt && ln -s ../fora exames/imagens && ln -s 2026 exames/dentro");
    let output = host.run(3, &format!("{PROGRAM} backup"));
    assert!(output.contains("exames/imagens") && !output.contains("exames/dentro"), "{output}");
    let access = fixture.computer_json("restore servidor");
    let complete = host.run(0, "cat raiz/var/lib/plantao-protect/servidor/complete");
    assert!(access["snapshot"].as_str().unwrap().starts_with(complete.trim()), "{access}");
    assert_eq!(access["incomplete_snapshots"].as_array().unwrap().len(), 1);
    host.run(0, &format!("{PROGRAM} restore --target volta && ! find volta | grep imagens"));
    host.run(0, &format!("echo omit $PWD/exames/imagens >> {CONFIG}/sources && {PROGRAM} backup"));
    host.run(0, "echo $PWD/exames/disco > raiz/var/lib/plantao-protect/servidor/mounts");
    assert!(host.run(3, &format!("{PROGRAM} backup")).contains("exames/disco (it is not mounted)"));

    // Root can read every file, so a stub returns restic's exit code for an unreadable one.
    let unreadable = r#"printf '#!/bin/sh\ncase "$*" in *--host*) exit 3; esac\n'"#;
    host.run(0, &format!("rm {CONFIG}/restic && {unreadable} > {CONFIG}/restic && chmod +x {CONFIG}/restic"));
    host.run(3, &format!("{PROGRAM} backup"));
    assert!(computer_state(&fixture).await.failed_at_ms > 0);

    if host.has_programs("shellcheck") {
        host.save_cli_output(&fixture, "restore.sh", "restore servidor", &[]);
        assert_eq!(host.run(0, &format!("LC_ALL=C.UTF-8 shellcheck install.sh restore.sh {PROGRAM}")), "");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn a_database_in_use_and_a_second_computer_never_count_as_a_complete_backup() {
    let (restics, mut host, old) = (restic_programs(), Host::new(), Host::new());
    if restics.is_empty() || !host.has_programs("curl flock sqlite3") {
        return;
    }
    let fixture = ResticFixture::start(&[NO_MANAGER]).await;
    for computer in [&old, &host] {
        computer.use_restic(restics.last().unwrap());
        computer.run(0, "mkdir exames && sqlite3 exames/indice 'create table exames (dados blob)'");
        computer.save_cli_output(
            &fixture,
            "install.sh",
            r#"add servidor --unit centro --lang en --folder "$1""#,
            &[computer.file("exames").to_str().unwrap()],
        );
        computer.run(0, &format!("sh install.sh && {PROGRAM} backup"));
    }
    assert!(old.run(1, &format!("{PROGRAM} backup")).contains("PLT-1913"));
    let complete = host.run(0, "cat raiz/var/lib/plantao-protect/servidor/complete");
    assert!(fixture.computer_json("restore servidor")["snapshot"].as_str().unwrap().starts_with(complete.trim()));
    assert_eq!(computer_state(&fixture).await.failed_at_ms, 0);
    until("the warning of a second computer", || async {
        let mut codes = Vec::new();
        for node in ["centro", "jardins", "cofre"] {
            codes.extend(
                fixture
                    .clinic
                    .world
                    .cluster
                    .admin(node)
                    .get_status()
                    .await
                    .unwrap()
                    .warnings
                    .iter()
                    .map(|one| one.code),
            );
        }
        if codes.contains(&2366) { Ok(()) } else { Err(codes) }
    })
    .await;

    // This mode keeps the journal between writes, so that restic always finds one.
    let insert = "while sqlite3 exames/indice '.timeout 9000' 'pragma journal_mode=truncate' \
                  'insert into exames values (randomblob(900))' >/dev/null; do sleep 0.05; done";
    host.servers.push(ChildProcess { child: host.shell(insert).spawn().unwrap() });
    assert!(host.run(3, &format!("{PROGRAM} backup")).contains("exames/indice (it is a database that changed"));
    host.run(0, &format!("echo sqlite $PWD/exames/indice >> {CONFIG}/sources && {PROGRAM} backup"));
    let stored = host.run(0, &format!("{PROGRAM} restic ls latest"));
    assert!(stored.contains("exames/indice") && !stored.contains("indice-journal"), "{stored}");
    host.save_cli_output(&fixture, "restore.sh", "restore servidor --lang en", &[]);
    host.run(0, "sh restore.sh files && cmp plantao-restore-servidor/$PWD/exames/indice $(find plantao-restore-servidor -name dump)");
    assert_eq!(host.run(0, "sqlite3 plantao-restore-servidor/$PWD/exames/indice 'pragma integrity_check'"), "ok\n");
}

/// Runs under PowerShell 7 on Linux. Small stubs replace what only Windows has: the scheduler, `icacls` and the shadow copy.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn the_scripts_for_windows_back_up_and_restore_in_powershell() {
    let (restics, mut host) = (restic_programs(), Host::new());
    if restics.is_empty()
        || !host.has_programs("pwsh curl runuser initdb pg_dump mariadbd mariadb-install-db mariadb-dump gbak isql-fb")
    {
        return;
    }
    let fixture = ResticFixture::start(&[NO_MANAGER]).await;
    host.use_restic(restics.last().unwrap());
    host.start_databases().await;
    host.postgres("postgres", "create database clinica");
    host.mariadb("mysql", "create database clinica character set utf8mb4");
    host.postgres("clinica", TABLE);
    host.mariadb("clinica", TABLE);
    host.firebird(&format!("create database '{}'; {TABLE} commit;", host.file("clinica.fdb").display()));
    host.run(0, WINDOWS);
    let add = r#"add servidor --unit centro --os windows --lang en --folder 'C:\Exames' --postgres clinica --mariadb clinica --firebird "$1""#;
    host.save_cli_output(&fixture, "install.ps1", add, &[host.file("clinica.fdb").to_str().unwrap()]);
    let output = host.run(0, r#"sed -i "s|^folder C:.Exames|folder $PWD/exames|" install.ps1 && windows install.ps1"#);
    assert!(output.contains("protect.ps1\" scheduled") && output.contains("started"), "{output}");
    let config = "programas/plantao-protect/servidor";
    let backup = format!("windows {config}/protect.ps1 backup");
    host.run(0, &format!("cp .my.cnf {config}/mariadb.cnf && {backup}"));

    host.mariadb(
        "mysql",
        "create user copia@localhost; grant select, show view, event, execute on clinica.* to copia@localhost",
    );
    assert!(
        host.run(1, &format!("echo user=copia >> {config}/mariadb.cnf && {backup}"))
            .contains("lacks these rights: TRIGGER\n")
    );
    host.run(0, &format!("cp .my.cnf {config}/mariadb.cnf"));

    host.run(0, "mkdir fora && ln -s ../fora exames/imagens && touch sem-sombra");
    let output = host.run(1, &backup);
    assert!(
        output.contains("exames/imagens")
            && output.contains("omit shadow-copy c:")
            && output.contains("noted the failed"),
        "{output}"
    );
    assert!(computer_state(&fixture).await.failed_at_ms > 0);
    host.save_cli_output(&fixture, "restore.ps1", "restore servidor --os windows --lang en", &[]);
    host.run(
        0,
        &format!(r#"printf 'omit %s\n' "$PWD/exames/imagens" 'shadow-copy c:' >> {config}/sources.txt && {backup}"#),
    );
    assert_eq!(computer_state(&fixture).await.failed_at_ms, 0);

    host.postgres("postgres", "drop database clinica");
    host.mariadb("mysql", "drop database clinica");
    assert!(host.run(0, "rm clinica.fdb && windows restore.ps1").contains("newer, but incomplete"));
    host.run(0, "windows restore.ps1 databases && grep -r laudo plantao-restore-servidor/$PWD/exames");
    let read = "select nome from pacientes;";
    assert!(host.postgres("clinica", read).contains(PATIENT) && host.mariadb("clinica", read).contains(PATIENT));
    assert!(host.firebird(&format!("connect '{}'; {read}", host.file("clinica.fdb").display())).contains(PATIENT));
}

const WINDOWS: &str = r##"
mkdir exames && echo laudo > exames/a.txt
for tool in curl psql pg_dump pg_dumpall pg_restore dropdb mariadb mariadb-dump gbak; do
    printf '#!/bin/sh\nexec %s "$@"\n' $tool > bin/$tool.exe
done
printf '#!/bin/sh\nexec isql-fb "$@"\n' > bin/isql.exe
printf '#!/bin/sh\n' > bin/icacls.exe
cat > bin/restic.exe <<'END'
#!/bin/sh
for argument; do
    shift
    if [ "$argument" != --use-fs-snapshot ]; then set -- "$@" "$argument"
    elif [ -e "$HOME/sem-sombra" ]; then echo 'error: failed to create snapshot for [c:\]: VSS error' >&2; fi
done
exec restic "$@"
END
cat > windows.ps1 <<'END'
function global:New-ScheduledTaskAction { Write-Host $args }
'New-ScheduledTaskTrigger', 'New-ScheduledTaskSettingsSet', 'New-ScheduledTaskPrincipal', 'Register-ScheduledTask' |
    ForEach-Object { Set-Item "function:global:$_" {} }
function global:Start-ScheduledTask { Write-Host started }
$script, $rest = $args[0], @($args | Select-Object -Skip 1)
$ErrorActionPreference = 'Stop'
& "./$script" @rest
exit $LASTEXITCODE
END
cat > bin/windows <<'END'
#!/bin/sh
export ProgramFiles="$HOME/programas" SystemRoot="$HOME" DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 POWERSHELL_TELEMETRY_OPTOUT=1
exec pwsh -NoProfile -NonInteractive -File windows.ps1 "$@"
END
chmod +x bin/*.exe bin/windows
"##;

async fn computer_state(fixture: &ResticFixture) -> wire::Computer {
    fixture.list_computers().await.computers.remove(0)
}

impl Host {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        // PostgreSQL does not run as root.
        fs::set_permissions(directory.path(), fs::Permissions::from_mode(0o755)).unwrap();
        fs::create_dir(directory.path().join("bin")).unwrap();
        let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten();
        let postgres = versions.map(|version| version.unwrap().path().join("bin")).max().unwrap_or("/usr/bin".into());
        let (own, usual) = (directory.path().display(), std::env::var("PATH").unwrap());
        Self { servers: Vec::new(), path: format!("{own}/bin:{}:{usual}:/usr/sbin", postgres.display()), directory }
    }

    fn file(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn shell(&self, command: &str) -> Command {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", command, "sh"]).current_dir(self.directory.path()).stdin(Stdio::null());
        shell.env_clear().env("PATH", &self.path).env("HOME", self.directory.path()).env("LANG", "C.UTF-8");
        shell.env("PGHOST", self.file("postgres")).env("FIREBIRD_LOCK", self.file("firebird"));
        shell.env("PLANTAO_PREFIX", self.file("raiz"));
        shell
    }

    #[track_caller]
    fn run(&self, code: i32, command: &str) -> String {
        self.run_with(code, command, &[])
    }

    #[track_caller]
    fn run_with(&self, code: i32, command: &str, values: &[&str]) -> String {
        let output = self.shell(command).args(values).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{command} {values:?}: {}", output_text(&output));
        output_text(&output)
    }

    fn has_programs(&self, programs: &str) -> bool {
        let is_missing =
            |program: &&str| !self.shell(&format!("command -v {program}")).output().unwrap().status.success();
        let missing = programs.split(' ').find(is_missing);
        missing.inspect(|program| skip(&format!("it needs {program}"))).is_none()
    }

    fn use_restic(&self, program: &str) {
        let _ = fs::remove_file(self.file("bin/restic"));
        if Path::new(program).is_absolute() {
            symlink(program, self.file("bin/restic")).unwrap();
        }
    }

    /// Saves what `plantao computer` prints. `values` are `$1` and the following.
    #[track_caller]
    fn save_cli_output(&self, fixture: &ResticFixture, file: &str, arguments: &str, values: &[&str]) {
        let mut cli = fixture.computer_command(arguments);
        let output = cli.arg("sh").args(values).stdout(fs::File::create(self.file(file)).unwrap()).output().unwrap();
        assert!(output.status.success(), "{arguments}: {}", output_text(&output));
    }

    /// Asserts that with these `sources` the backup fails, makes no snapshot, and reports the failure to the cluster.
    async fn assert_backup_fails(&self, fixture: &ResticFixture, sources: &str, why: &str) {
        fs::write(self.file(&format!("{CONFIG}/sources")), sources).unwrap();
        let before = computer_state(fixture).await;
        let output = self.run(1, &format!("{PROGRAM} backup"));
        assert!(output.contains(why) && output.contains("noted the failed backup"), "{sources}: {output}");
        let after = computer_state(fixture).await;
        assert!(after.failed_at_ms > before.failed_at_ms, "{sources}: {after:?}");
        assert_eq!(after.last_backup_ms, before.last_backup_ms, "{sources}");
        assert!(
            output_text(&fixture.computer_command("list --lang en").output().unwrap()).contains("centro  failed"),
            "{sources}"
        );
    }

    async fn start_databases(&mut self) {
        let is_root = self.run(0, "id -u").trim() == "0";
        // Unlike runuser, setpriv leaves no parent between the test and the server.
        let owner = if is_root { "setpriv --reuid postgres --regid postgres --init-groups" } else { "" };
        self.run(0, if is_root { "install -d -o postgres postgres" } else { "mkdir postgres" });
        self.run(0, r#"printf '[client]\nsocket=%s/mariadb.sock\ndefault-character-set=utf8mb4\n' "$PWD" > .my.cnf"#);
        let options = r#"--no-defaults --datadir="$PWD/mariadb" --user="$(id -un)" --innodb-log-file-size=4M"#;
        let servers = [
            format!(
                r#"{owner} initdb --no-sync postgres/data &&
                   exec {owner} postgres -D postgres/data -k "$PGHOST" -c listen_addresses= -c fsync=off"#
            ),
            format!(
                r#"mariadb-install-db {options} --skip-test-db &&
                   exec mariadbd {options} --skip-networking --socket="$PWD/mariadb.sock""#
            ),
        ];
        for server in servers {
            let server = self.shell(&format!("exec >> servers.log 2>&1; {server}")).spawn().unwrap();
            self.servers.push(ChildProcess { child: server });
        }
        until("the databases to start", || async {
            let answer =
                self.shell("pg_isready && mariadb --execute 'select 1' || ! cat servers.log").output().unwrap();
            if answer.status.success() { Ok(()) } else { Err(output_text(&answer)) }
        })
        .await;
    }

    #[track_caller]
    fn postgres(&self, database: &str, sql: &str) -> String {
        let psql = r#"[ "$(id -u)" != 0 ] || export PGUSER=postgres; psql --no-psqlrc --dbname "$1" --command "$2""#;
        self.run_with(0, psql, &[database, sql])
    }

    #[track_caller]
    fn mariadb(&self, database: &str, sql: &str) -> String {
        self.run_with(0, r#"mariadb --database "$1" --execute "$2""#, &[database, sql])
    }

    /// Runs SQL in Firebird, whose engine is embedded in the client.
    #[track_caller]
    fn firebird(&self, sql: &str) -> String {
        self.run_with(0, r#"printf '%s\n' "$1" | isql-fb -quiet -bail -user SYSDBA"#, &[sql])
    }
}
