//! Loads the import's data into PostgreSQL: a primary and two standbys, one of them synchronous, with indexes, constraints
//! against double booking and one audit row per item. PostgreSQL encrypts nothing, so it is a lower bound rather than a
//! like-for-like comparison.

use super::output_of;
use anyhow::Context as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Instant;
use tokio::process::Command;

const TABLES: &str = "create extension btree_gist;
create table patient (id uuid primary key, cpf text unique, phone text, doc jsonb); create index on patient (phone);
create table record (id uuid primary key, patient uuid references patient, doc jsonb); create index on record (patient);
create table booking (id uuid primary key, patient uuid references patient, who text, room text, slot tstzrange, doc jsonb,
  exclude using gist (who with =, slot with &&), exclude using gist (room with =, slot with &&),
  exclude using gist (patient with =, slot with &&));
create table audit (n bigserial primary key, at timestamptz default now(), actor text, item uuid, patient uuid);
create index on audit (patient)";

const LOAD: [&str; 8] = [
    "create temp table p (d jsonb); create temp table r (d jsonb); create temp table a (d jsonb)",
    r"\copy p from patients.ndjson csv quote e'\x01' delimiter e'\x02'",
    r"\copy r from records.ndjson csv quote e'\x01' delimiter e'\x02'",
    r"\copy a from appointments.ndjson csv quote e'\x01' delimiter e'\x02'",
    "insert into patient select (d->>'id')::uuid, d#>>'{identifier,0,value}', d#>>'{telecom,0,value}', d from p",
    "insert into record select (d->>'id')::uuid, substr(d#>>'{subject,reference}', 9)::uuid, d from r",
    "insert into booking select (d->>'id')::uuid, substr(d#>>'{participant,0,actor,reference}', 9)::uuid,
       d#>>'{participant,1,actor,reference}', d#>>'{participant,2,actor,reference}',
       tstzrange((d->>'start')::timestamptz, (d->>'end')::timestamptz), d from a",
    "insert into audit (actor, item, patient) select 'import', id, id from patient
       union all select 'import', id, patient from record union all select 'import', id, patient from booking",
];

/// Each server listens only on a Unix socket in the temporary directory. The server's number is the port in that socket's name.
const SERVERS: [&str; 3] = ["1", "2", "3"];

pub(super) struct LoadResult {
    pub(super) seconds: f64,
    /// The size of the tables and indexes on each server.
    pub(super) mebibytes: f64,
}

struct PostgresServers {
    programs: PathBuf,
    directory: tempfile::TempDir,
}

pub(super) async fn load_clinic(clinic: &Path) -> anyhow::Result<LoadResult> {
    let versions = std::fs::read_dir("/usr/lib/postgresql").context("install Debian's package postgresql")?;
    let programs =
        versions.flatten().map(|entry| entry.path().join("bin")).max().context("PostgreSQL has no programs")?;
    let servers = PostgresServers { programs, directory: tempfile::tempdir()? };
    let home = servers.directory.path();
    std::fs::set_permissions(home, std::fs::Permissions::from_mode(0o777))?;
    for file in ["patients.ndjson", "records.ndjson", "appointments.ndjson"] {
        std::fs::copy(clinic.join(file), home.join(file))?;
    }
    servers.run("initdb", &["-D", SERVERS[0], "-E", "UTF8", "-A", "trust"]).await?;
    for server in SERVERS {
        if server != SERVERS[0] {
            servers.run("pg_basebackup", &["-D", server, "-R", "-c", "fast"]).await?;
        }
        let options = format!("-p {server} -k {} -c listen_addresses=", home.display());
        servers.run("pg_ctl", &["-D", server, "-o", &options, "-l", &format!("{server}.log"), "-w", "start"]).await?;
    }
    servers
        .run_sql(&["alter system set synchronous_standby_names = 'ANY 1 (*)'", "select pg_reload_conf()", TABLES])
        .await?;
    let size =
        async || anyhow::Ok(servers.run_sql(&["select pg_database_size('postgres')"]).await?.trim().parse::<f64>()?);
    let before = size().await?;
    let started_at = Instant::now();
    servers.run_sql(&LOAD).await?;
    let seconds = started_at.elapsed().as_secs_f64();
    Ok(LoadResult { seconds, mebibytes: (size().await? - before) / f64::from(1 << 20) })
}

impl PostgresServers {
    /// PostgreSQL refuses to run as root.
    fn command(&self, program: &str, arguments: &[&str]) -> std::process::Command {
        let program = self.programs.join(program);
        let is_root = rustix::process::geteuid().is_root();
        let mut command = std::process::Command::new(if is_root { Path::new("runuser") } else { &program });
        if is_root {
            command.args(["-u", "postgres", "--"]).arg(&program);
        }
        let home = self.directory.path();
        command
            .args(arguments)
            .current_dir(home)
            .env("PGHOST", home)
            .env("PGPORT", SERVERS[0])
            .env("PGDATABASE", "postgres");
        command
    }

    async fn run(&self, program: &str, arguments: &[&str]) -> anyhow::Result<String> {
        output_of(&mut Command::from(self.command(program, arguments))).await
    }

    async fn run_sql(&self, statements: &[&str]) -> anyhow::Result<String> {
        let statements = statements.iter().flat_map(|statement| ["-c", statement]);
        self.run("psql", &Vec::from_iter(["-qAtX", "-v", "ON_ERROR_STOP=1"].into_iter().chain(statements))).await
    }
}

impl Drop for PostgresServers {
    fn drop(&mut self) {
        for server in SERVERS {
            // Errors are ignored, because a server that never started cannot be stopped.
            let mut stop = self.command("pg_ctl", &["-D", server, "-m", "immediate", "stop"]);
            let _ = stop.stdout(Stdio::null()).stderr(Stdio::null()).status();
        }
    }
}
