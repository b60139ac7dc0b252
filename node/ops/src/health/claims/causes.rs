//! Why a claim about a node or the cluster does not hold, as far as the evidence itself shows. A check may know more.

use crate::signals::finding::{Finding, kinds};
use plantao_messages::notices::ProblemNotice;
use plantao_node_raft::consensus::DiskFault;

fn silent_node_notice(it: &Finding) -> ProblemNotice {
    ProblemNotice::silent_node(&it.subject, it.named_value("is_unit") == "true", it.named_value("spare") != "0")
}

kinds! {
    NO_NEWS(): Unknown => {};

    // Claim: the node saves writes.
    MEMBER_SILENT(name, is_unit, spare): Fault(Today) => {
        code: code::MEMBER_SILENT, claim: Some(Saves), scope: Leader, id: "silent-{node}", mail: Sent,
        topic: "silent-{node}", notice: Some(silent_node_notice), task: tasks::SILENT_NODE,
    };
    MEMBER_IN_MAINTENANCE(name, is_unit, spare): Fault(Today) => {
        code: code::MEMBER_SILENT, claim: Some(Saves), scope: Leader, id: "silent-{node}", mail: Sent,
        topic: "silent-{node}", notice: Some(silent_node_notice), task: tasks::SILENT_NODE,
    };
    MEMBER_UNHEARD(name): Fault(Today) => {
        code: code::MEMBER_SILENT, claim: Some(Saves), scope: Leader, id: "silent-{node}", mail: Separately,
        task: tasks::UNREACHABLE_NODE,
    };
    CANNOT_RUN(name, why): Fault(Today) => {
        claim: Some(Saves), scope: Anyone, id: "cannot-run-{node}", mail: Sent, topic: "failed-{node}",
        can_work: can_work::IN_OTHER_UNITS, task: tasks::CANNOT_RUN,
    };
    HUB_STOOD_IN(name, is_unit, spare): Fault(Today) => {
        code: code::RELAY_LOST, claim: Some(Saves), scope: Anyone,
        checksum_of: "anothercomputeronlyrelaysinplaceof{name}", mail: Sent, topic: "silent-{node}",
        notice: Some(silent_node_notice), task: tasks::NO_LINK,
    };
    MEMBER_VERIFIES(name, percent): Fault(Soon) => {
        code: code::MEMBER_VERIFIES, claim: Some(Saves), scope: Anyone,
        checksum_of: "{name}stillverifiesitsdataafterastart:%done", mail: After(600), topic: "silent-{node}",
        can_work: can_work::WITHOUT_SPARE, task: tasks::CATCHING_UP,
    };
    DISK_LOW(name): Fault(Today) => {
        code: code::DISK_LOW, claim: Some(Saves), scope: Anyone, checksum_of: "thediskof{name}isnearlyfull",
        mail: Sent, task: tasks::DISK_SPACE,
    };
    DISK_HANGS(name): Fault(Today) => {
        code: code::DISK_HANGS, check: "D06 failed", claim: Some(Saves), scope: Anyone,
        checksum_of: "thediskof{name}hangs:thatnodestoresnothing,andisnospare", mail: Sent,
        can_work: can_work::WITHOUT_DISK, task: tasks::CANNOT_STORE,
    };
    DISK_REFUSES(name): Fault(Today) => {
        code: code::DISK_HANGS, check: "D06 failed", claim: Some(Saves), scope: Anyone,
        checksum_of: "thediskof{name}refuseswrites:thatnodestoresnothing,andisnospare", mail: Sent,
        can_work: can_work::WITHOUT_DISK, task: tasks::CANNOT_STORE,
    };
    DISKS_STOP_WRITES(full, voters): Fault(Stopped) => {
        code: code::DISKS_FULL, claim: Some(Saves), scope: Anyone,
        checksum_of: "thedisksofofvotersarenearlyfull:nothingiswrittenuntilthereisroom", mail: Sent,
        can_work: can_work::ONLY_READING, task: tasks::DISKS_FULL,
    };
    SEALED(): Fault(Today) => {
        code: code::NO_ROOT_KEY, check: "D14 closed", claim: Some(Saves), mail: Sent, can_work: can_work::WITH_KEY,
        task: tasks::CANNOT_DECRYPT,
    };
    LOG_DELETED(): Fault(Today) => {
        claim: Some(Saves), id: "claim-saves", mail: Sent, can_work: can_work::WITHOUT_SPARE, task: tasks::PLAIN_FINDING,
    };
    SLOW_DISK(): Fault(Today) => {
        claim: Some(Saves), id: "claim-saves", mail: Sent, can_work: can_work::WITHOUT_SPARE, task: tasks::PLAIN_FINDING,
    };
    REFUSES_IMAGES(): Fault(Today) => {
        claim: Some(Saves), is_symptom: true, id: "claim-saves", mail: Sent, can_work: can_work::WITHOUT_SPARE,
        task: tasks::PLAIN_FINDING,
    };
    WOULD_NOT_START(): Fault(Today) => {
        claim: Some(Saves), is_symptom: true, id: "claim-saves", mail: Sent, can_work: can_work::WITHOUT_SPARE,
        task: tasks::PLAIN_FINDING,
    };
    NOT_CURRENT(): Fault(Today) => {
        claim: Some(Saves), is_symptom: true, id: "claim-saves", mail: Sent, topic: "silent-{node}",
        can_work: can_work::WITHOUT_SPARE, task: tasks::PLAIN_FINDING,
    };
    RESTARTS(count): Fault(Today) => {
        claim: Some(Saves), id: "claim-saves", mail: AtOnce, topic: "silent-{node}", can_work: can_work::WITHOUT_SPARE,
        task: tasks::PLAIN_FINDING,
    };
    FLAPS(count): Fault(Today) => {
        claim: Some(Saves), id: "claim-saves", mail: AtOnce, topic: "silent-{node}", can_work: can_work::WITHOUT_SPARE,
        task: tasks::PLAIN_FINDING,
    };
    NETWORK_FLAPS(count): Fault(Today) => {
        claim: Some(Saves), scope: Leader, id: "claim-saves", mail: Separately, task: tasks::PLAIN_FINDING,
    };
    NO_MAJORITY(): Fault(Today) => {
        claim: Some(Saves), is_symptom: true, id: "claim-saves", mail: Separately, task: tasks::PLAIN_FINDING,
    };
    PROVISIONAL(): Fault(Today) => {
        claim: Some(Saves), is_symptom: true, id: "claim-saves", mail: Separately, task: tasks::PLAIN_FINDING,
    };

    // Claim: the unit's staff reach their web app. `signals::web_apps` has the causes that only the unit itself knows.
    NO_PAGE(): Limit => {};
    PAGE_UNCHECKED(): Limit => {};
    PAGE_FAULT(): Fault(Today) => {
        claim: Some(Reached), is_symptom: true, id: "claim-reached", mail: Separately, task: tasks::PLAIN_FINDING,
    };

    // Claim: the cluster can lose a server.
    NO_SPARE(): Effect => {};
    PAUSED(): Fault(Today) => {
        check: "D36 paused", claim: Some(Spare), scope: Leader, id: "paused", task: tasks::FAILOVER_PAUSED,
    };
    FEW_VOTERS(): Missing(Today) => {
        check: "D36 few", scope: Leader, id: "voters", settle: Accept, task: tasks::FEW_VOTERS,
    };
    CROWDED_SITE(site): Missing(Risk) => { check: "D37 one-site", scope: Leader, task: tasks::CROWDED_SITE };
    ONE_HUB(name): Limit => { check: "D12 hub", scope: Leader, task: tasks::ONE_RELAY };

    // Claim: the unit's staff could fail over. The gateway's checks have the remedies.
    NO_DOOR(key): Limit => {};
    DOOR_LACKS(key): Effect => {};
    BROWSERS_UNREADY(ready, all): Effect => {};

    // Claim: the node can send e-mail.
    NO_MAIL(): Limit => {};
    MAIL_RETRIED(): Task(Soon) => { id: "claim-mail", mail: NotSent, task: tasks::PLAIN_FINDING };
    MAIL_FAILS(): Fault(Today) => {
        claim: Some(plantao_messages::claims::Claim::Mail), id: "claim-mail", mail: Separately, topic: "mail-{node}",
        can_work: can_work::WITHOUT_MAIL, task: tasks::PLAIN_FINDING,
    };

    // Claim: all nodes hold the same data.
    DATA_DIFFER(one, other): Fault(Stopped) => {
        code: code::DATA_DIFFER, claim: Some(SameData), scope: Anyone, checksum_of: "{one}and{other}holddifferentdata",
        mail: Sent, task: tasks::DATA_DIFFER,
    };
    UNCOMPARED(names): Unknown => {};

    // Claim: every file is at two sites.
    ONE_SITE(): Limit => {};
    FILES_AT_RISK(count): Fault(Today) => {
        claim: Some(TwoSites), is_symptom: true, scope: Leader, mail: After(3_600), task: tasks::MISSING_IMAGES,
    };

    // Claim: the server keeps its keys in memory only.
    UNLOCKED(name): Missing(Today) => {
        claim: Some(Locked), scope: Leader, id: "unlocked-{node}", settle: Tick, task: tasks::NOT_LOCKED,
    };
    DISK_ENCRYPTED(): Limit => {};
    KEYS_ON_DISK(): Fault(Today) => { claim: Some(Locked), is_symptom: true, mail: Sent, task: tasks::UNSAFE_KEYS };
}

pub(crate) fn disk_finding(fault: DiskFault, name: &str) -> Finding {
    match fault {
        DiskFault::Full => DISK_LOW.with([&name]),
        DiskFault::Hangs => DISK_HANGS.with([&name]),
        DiskFault::Refuses => DISK_REFUSES.with([&name]),
    }
}
