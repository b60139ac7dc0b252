//! Who can sign in to a restored network. An archive does not know who left after it was written, so the report lists everybody.

use crate::cmd::console::Console;
use plantao_client::identity::Kind;
use plantao_domain::{View, rows};
use plantao_node_data::archive::Sources;
use plantao_node_data::requests::{Plaintext, role_of};
use serde::Serialize;

const END: &str = "`plantao person end LOGIN`";

/// A person whose access has not ended.
#[derive(Serialize)]
pub(super) struct Person {
    login: String,
    name: String,
    /// The strictest one.
    role: &'static str,
}

/// By login.
pub(super) fn people(sources: &Sources, view: &dyn View) -> anyhow::Result<Vec<Person>> {
    let keyring = crate::cmd::archived::keyring(sources)?;
    let (plain, mut people) = (Plaintext::new(&keyring, view)?, Vec::new());
    for row in rows::people(view)?.iter().filter(|row| row.ended_at.is_none()) {
        // A name that does not open must not stop a restore.
        let (login, name) = plain.profile(row).map_or((row.id.to_string(), String::new()), |one| (one.login, one.name));
        let role = Kind::ALL.into_iter().find(|kind| role_of(*kind) == Some(row.role)).map_or("", Kind::as_str);
        people.push(Person { login, name, role });
    }
    people.sort_by(|one, other| one.login.cmp(&other.login));
    Ok(people)
}

/// `time` is that of the last restored change, in RFC 3339.
pub(super) fn report(people: &[Person], time: &str) {
    if people.is_empty() {
        return;
    }
    let console = Console::current();
    let say = |english: String| console.say(console.translate(english));
    say(format!("access is as it was on {time}: anybody who left the clinic after that can sign in again"));
    console.say(plantao_text::disks::authenticators_of_then(console.lang));
    say(format!("people whose access is due for review ({}):", people.len()));
    for Person { login, name, role } in people {
        console.say(format_args!("  {login}  {name} ({})", plantao_text::audit::told(console.lang, role)));
    }
    say(format!(
        "end the access of those who left with {END}, and ask a manager to review the others on the web app's Pessoas page"
    ));
}
