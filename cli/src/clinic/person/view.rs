//! The list of people, and the sentences below it.

use crate::clinic::directory::former_names;
use crate::output::json::text_or_null;
use crate::output::{Report, Table};
use crate::session::calls::ClusterCalls;
use crate::session::web_app_addresses::{self, WebAppAddress};
use crate::session::{Session, ids};
use crate::time;
use plantao_client::services::roles_of;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{Person, PersonState, Unit};
use plantao_text::Phrase;

/// `token` belongs to a new invitation for the only person in `people`.
pub(super) async fn people_report(
    people: &[Person],
    token: Option<String>,
    calls: &ClusterCalls,
    session: &Session,
) -> Report {
    let (_, units) = calls.units().await.unwrap_or_default();
    let words = PersonFormatter { lang: session.out.lang, units };
    let mut link = None;
    let mut footer = Vec::new();
    if let (Some(token), [person]) = (token, people) {
        let mut web_apps = web_app_addresses::fetch_web_app_addresses(calls.client()).await;
        let units = words.unit_slugs(&person.unit_ids);
        web_apps.sort_by_key(|web_app| !units.contains(&web_app.node));
        let address = web_apps.first().map_or("", |web_app| web_app.address.as_str());
        footer = words.invitation_lines(person, link.insert(format!("https://{address}/convite/{token}")), &web_apps);
    }
    footer.extend(people.iter().filter_map(|one| words.describe_proposed_duties(one)));
    let unlinked = people.iter().filter(|one| one.link_has_ended);
    footer.extend(unlinked.map(|one| say!(words.lang, "cli-link-has-ended", login = one.login)));
    for one in people.iter().filter(|one| one.wait_minutes > 0) {
        footer.push(say!(words.lang, "cli-link-waits", login = one.login, hours = (one.wait_minutes / 60).max(1)));
    }
    let items = people.iter().map(|one| words.person_json(one));
    let table = Table::of(people)
        .left(Phrase("name"), |person| &person.name)
        .left(Phrase("identity"), |person| &person.login)
        .left(Phrase("access-role"), |person| format_roles(words.lang, roles_of(person)))
        .left(Phrase("unit"), |person| words.unit_names(&person.unit_ids))
        .left(Phrase("state"), |person| say!(words.lang, "audit-key", key = account_state_text(person)))
        .with_footer(footer);
    Report::many("person_list", "people", items, table).with_head(object! { link: Option<String> = link })
}

struct PersonFormatter {
    lang: Lang,
    units: Vec<Unit>,
}

impl PersonFormatter {
    fn person_json(&self, person: &Person) -> Object {
        let proposed = person.proposed.as_ref().map(|duties| {
            object! { roles: &[String] = &duties.roles, units: Vec<String> = self.unit_slugs(&duties.unit_ids) }
        });
        object! {
            id: String = ids::format_id(&person.id),
            login: &str = &person.login,
            name: &str = &person.name,
            role: &str = &person.role,
            roles: &[String] = roles_of(person),
            units: Vec<String> = self.unit_slugs(&person.unit_ids),
            state: String = account_state_text(person),
            proposed: Option<Object> = proposed,
            practitioner_id: Option<String> = text_or_null(&ids::format_id(&person.practitioner_id)),
            former_names: Vec<&str> = former_names(&person.former_names),
            reviewed_at: Option<String> = time::rfc3339(person.reviewed_ms),
            review_due: bool = person.review_due,
            wait_minutes: Option<u64> = (person.wait_minutes > 0).then_some(person.wait_minutes),
        }
    }

    /// `link` leads to the first of `web_apps`.
    fn invitation_lines(&self, person: &Person, link: &str, web_apps: &[WebAppAddress]) -> Vec<String> {
        let lang = self.lang;
        let mut lines: Vec<String> = say!(lang, "cli-invitation", link).lines().map(str::to_owned).collect();
        lines.push(say!(lang, "cli-other-address"));
        lines.extend(web_apps.iter().skip(1).map(|web_app| format!("  {}: https://{}", web_app.node, web_app.address)));
        if person.state() == PersonState::Unconfirmed && person.wait_minutes == 0 {
            lines.push(match person.role == ClientRole::Manager.as_str() {
                true => say!(lang, "cli-needs-manager", login = person.login),
                false => say!(lang, "cli-needs-second"),
            });
        }
        if matches!(person.state(), PersonState::Active | PersonState::Locked) {
            lines.push(say!(lang, "cli-needs-authenticator"));
        }
        if !person.former_names.is_empty() {
            let names = former_names(&person.former_names).join(", ");
            lines.push(say!(lang, "cli-former-names", login = person.login, names));
        }
        lines
    }

    fn describe_proposed_duties(&self, person: &Person) -> Option<String> {
        let duties = person.proposed.as_ref()?;
        let units = self.unit_names(&duties.unit_ids);
        Some(say!(
            self.lang,
            "cli-proposed",
            login = person.login,
            roles = format_roles(self.lang, &duties.roles),
            units
        ))
    }

    fn unit_names(&self, unit_ids: &[impl AsRef<[u8]>]) -> String {
        if unit_ids.is_empty() { say!(self.lang, "cli-whole-network") } else { self.unit_slugs(unit_ids).join(", ") }
    }

    fn unit_slugs(&self, unit_ids: &[impl AsRef<[u8]>]) -> Vec<String> {
        unit_ids.iter().map(|id| ids::unit_slug(&self.units, id.as_ref())).collect()
    }
}

fn account_state_text(person: &Person) -> String {
    person.state().as_str_name().trim_start_matches("PERSON_STATE_").to_lowercase()
}

pub(crate) fn format_roles(lang: Lang, roles: &[String]) -> String {
    roles.iter().map(|role| say!(lang, "audit-key", key = role)).collect::<Vec<_>>().join(", ")
}
