//! `plantao privacy residency`: the declared country of each node and copy, and the legal bases of foreign countries.

use super::view::{PrivacyWriteResult, none_if_default};
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Cell, Report, Table, Tone};
use crate::privacy::erasure::view::place_kind_labels;
use crate::session::{Session, country, ids};
use crate::time::rfc3339_if_set;
use clap::{Args, Subcommand};
use itertools::Itertools;
use plantao_client::country::{Country, LegalBasis};
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::declare_country_request::Place;
use plantao_proto::public::v1::{GetResidencyResponse, PlaceKind, Residence};
use plantao_text::Phrase;

/// `backup status` shows this many digits of a copy's id.
const ID_DIGITS_MIN: usize = 8;

/// Without a subcommand, the command lists the country of each node and copy.
#[derive(Debug, Args)]
pub(super) struct ResidencyArgs {
    #[command(subcommand)]
    command: Option<ResidencyCommand>,
}

#[derive(Debug, Subcommand)]
enum ResidencyCommand {
    #[command(about = "help-privacy-residency-list")]
    List,
    #[command(about = "help-privacy-residency-declare")]
    Declare {
        #[arg(help = "help-privacy-residency-declare-country")]
        country: Country,
        #[arg(
            long,
            value_name = "NODE",
            required_unless_present = "copy",
            conflicts_with = "copy",
            help = "help-privacy-residency-declare-node"
        )]
        node: Option<String>,
        #[arg(long, value_name = "NAME", help = "help-privacy-residency-declare-copy")]
        copy: Option<String>,
        #[arg(long, value_name = "TEXT", help = "help-residence-country-basis")]
        basis: Option<LegalBasis>,
    },
    #[command(about = "help-privacy-residency-basis")]
    Basis {
        #[arg(help = "help-privacy-residency-declare-country")]
        country: Country,
        #[arg(required_unless_present = "remove", help = "help-privacy-residency-basis-text")]
        text: Option<LegalBasis>,
        #[arg(long, conflicts_with = "text", help = "help-privacy-residency-basis-remove")]
        remove: bool,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
}

pub(super) async fn run(args: ResidencyArgs, session: &Session) -> Result<Exit> {
    let cluster = session.operator_cluster()?;
    let lang = session.out.lang;
    let (action, written) = match args.command.unwrap_or(ResidencyCommand::List) {
        ResidencyCommand::List => return session.print_list(&residency_report(lang, &cluster.residency().await?)),
        ResidencyCommand::Declare { country, node, copy, basis } => {
            let (what, text) = node.map_or((Phrase("disk"), copy.unwrap_or_default()), |node| (Phrase("node"), node));
            let place = find_node_or_copy(what, &text, &cluster.with_fresh_reads().residency().await?.places)?;
            country::ensure_legal_basis(&country, basis.as_ref(), session).await?;
            ("residency.declare", country::declare_country(place, &country, session).await?)
        }
        ResidencyCommand::Basis { country, text, remove, yes } => {
            session.confirm_yes_or_no(yes || !remove, &say!(lang, "privacy-ask-remove-basis", country))?;
            ("residency.basis", country::set_legal_basis(&country, text.as_ref(), &cluster, session).await?)
        }
    };
    PrivacyWriteResult { action, number: None, changed: written.changed }.print(session, [])
}

fn is_node(place: &Residence) -> bool {
    place.kind() == PlaceKind::Node
}

fn format_place_id(place: &Residence) -> String {
    if is_node(place) { place.node_id.to_string() } else { ids::format_id(&place.copy_id) }
}

fn to_wire(place: &Residence) -> Place {
    if is_node(place) { Place::NodeId(place.node_id) } else { Place::CopyId(place.copy_id.clone()) }
}

/// Finds a node or a copy. Disks that alternate at one mount point have the same name, so only their ids distinguish them.
fn find_node_or_copy(what: Phrase, text: &str, places: &[Residence]) -> Result<Place> {
    let has_id = |place: &Residence| {
        format_place_id(place) == text || text.len() >= ID_DIGITS_MIN && format_place_id(place).starts_with(text)
    };
    let has_name = |place: &Residence| place.name.trim_end_matches('/') == text.trim_end_matches('/');
    let of_kind = places.iter().filter(|place| is_node(place) == (what == Phrase("node")));
    let matches: Vec<&Residence> = of_kind.filter(|place| has_id(place) || has_name(place)).collect();
    ids::only_match(what, text, &matches, format_place_id).map(to_wire)
}

fn lacks_legal_basis(place: &Residence) -> bool {
    place.basis.is_empty() && place.country.parse().is_ok_and(|country: Country| country.is_abroad())
}

fn state_cell(lang: Lang, place: &Residence) -> Cell {
    match place.confirmed_ms {
        _ if lacks_legal_basis(place) => Cell::phrase(lang, Phrase("privacy-lacks-basis"), Tone::Bad),
        0 => Cell::phrase(lang, Phrase("privacy-unconfirmed"), Tone::Warn),
        _ => lang.localize(Phrase("confirmed")).into(),
    }
}

pub(super) fn to_json(place: &Residence) -> Object {
    object! {
        kind: &str = place_kind_labels(place.kind()).json_key,
        id: String = format_place_id(place),
        name: &str = &place.name,
        country: Option<&str> = none_if_default(place.country.as_str()),
        confirmed_at: Option<String> = rfc3339_if_set(place.confirmed_ms),
        basis: Option<&str> = none_if_default(place.basis.as_str()),
    }
}

/// Returns the row of a node or a copy in the inventory.
pub(super) fn inventory_row(lang: Lang, place: &Residence) -> Vec<Cell> {
    let state = state_cell(lang, place);
    let parts = [&place.country, &state.text, &place.basis].into_iter().filter(|part| !part.is_empty()).join(", ");
    let kind = lang.localize(place_kind_labels(place.kind()).phrase);
    vec![kind.into(), Cell::new(format!("{}: {parts}", place.name), state.tone)]
}

pub(super) fn residency_report(lang: Lang, residency: &GetResidencyResponse) -> Report {
    let GetResidencyResponse { as_of, places, bases } = residency;
    let advice = |place: &Residence| match place.confirmed_ms {
        _ if lacks_legal_basis(place) => {
            Some(say!(lang, "privacy-place-lacks-basis", name = place.name, country = place.country))
        }
        0 => {
            let country = place.country.parse::<Country>().unwrap_or_default();
            let command = country::declare_country_command(&to_wire(place), country.as_str());
            Some(say!(lang, "privacy-confirm-place", name = place.name, command))
        }
        _ => None,
    };
    let footer = bases.iter().map(|one| say!(lang, "privacy-basis-of", country = one.country, basis = one.basis));
    let footer = footer.chain(places.iter().filter_map(advice));
    let bases = bases.iter().map(|one| object! { country: &str = &one.country, basis: &str = &one.basis });
    let head = object! { bases: Vec<Object> = bases.collect() };
    let table = Table::of(places)
        .left(Phrase("kind"), |place| lang.localize(place_kind_labels(place.kind()).phrase))
        .left(Phrase("name"), |place| &place.name)
        .left(Phrase("country"), |place| &place.country)
        .left(Phrase("state"), |place| state_cell(lang, place))
        .wide(Phrase("id"), format_place_id)
        .with_footer(footer);
    Report::many("residency", "places", places.iter().map(to_json), table).with_head(head).read_at(as_of.as_ref())
}
