//! The report of a drill, for an owner or an auditor. It is derived from the drill's row, so every unit signs the same
//! bytes.

use plantao_net::archive::PublicKey;
use plantao_net::time::format_rfc3339;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_clinic::privacy::Privacy;
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::ops::backup::{DrillMeasurement, DrillVerdict};
use plantao_node_rules::rows;
use plantao_text::Phrase;
use serde_json::json;

/// Returns the report as JSON, its signature, and the cluster's public key.
///
/// # Errors
/// No such drill has ended, or this node has no root key.
pub fn signed_drill_report(requests: &Requests, number: u32) -> Result<(String, Vec<u8>, PublicKey), Error> {
    let view = requests.state();
    let keys = Privacy::new(requests).signing_keys()?;
    let found = rows::drill(view, number)?.and_then(|drill| Some((drill.end.clone()?, drill)));
    let ((ended_at, result), drill) =
        found.ok_or(Error::Invalid { field: "number", why: Phrase("request-no-such-drill") })?;
    let measure = |one: &DrillMeasurement| {
        json!({
            "module": module_name(one.module), "restored": one.restored, "live": one.live, "compared": one.compared,
            "rpo_ms": one.rpo_ms, "rto_ms": one.rto_ms, "estimated": one.is_estimated,
        })
    };
    let verdict = match result.verdict {
        DrillVerdict::Passed => "passed",
        DrillVerdict::GoalMissed => "goal_missed",
        DrillVerdict::Failed => "failed",
        DrillVerdict::Stopped => "stopped",
    };
    let report = json!({
        "schema_version": 1,
        "kind": "signed_drill",
        "cluster": rows::cluster(view)?.map(|row| row.name),
        "network_key": keys.signer().public_key().to_string(),
        "number": number,
        "scenario": drill.scenario.name(),
        "source": if drill.scenario.reads_a_backup() { "backup" } else { "node_archive" },
        "node": rows::node(view, drill.node)?.map(|row| row.description.name),
        "started_at": format_rfc3339(drill.started_at.millis()),
        "ended_at": format_rfc3339(ended_at.millis()),
        "verdict": verdict,
        "finding": result.finding,
        "rpo_goal_ms": result.rpo_goal_ms,
        "rto_goal_ms": result.rto_goal_ms,
        "measures": result.measures.iter().map(measure).collect::<Vec<_>>(),
    });
    let report = format!("{report:#}\n");
    let signature = keys.signer().sign(report.as_bytes());
    Ok((report, signature, keys.signer().public_key()))
}

/// Returns a module's name in the report. Drills measure four modules.
pub const fn module_name(module: Module) -> &'static str {
    match module {
        Module::Agenda => "agenda",
        Module::Images => "images",
        Module::Backups => "backups",
        _ => "records",
    }
}
