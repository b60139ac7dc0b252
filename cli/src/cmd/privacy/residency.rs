//! `plantao privacy residency`: the declared country of each node and copy, and the legal bases of foreign countries.

use super::view::{Change, if_set, toned};
use crate::cmd::erasure::view::place_kind;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::json::list_head;
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use crate::session::Session;
use crate::when::rfc3339_if_set;
use crate::{ids, residence};
use clap::{Args, Subcommand};
use plantao_client::country::{Basis, Country};
use plantao_proto::public::v1::declare_country_request::Place;
use plantao_proto::public::v1::{GetResidencyResponse, PlaceKind, Residence};
use plantao_text::desk::{self as say, DeskWord};
use plantao_text::{Lang, Word};
use serde_json::{Value, json};

/// `backup status` shows this many digits of a copy's id.
const ID_DIGITS_MIN: usize = 8;

/// Without a command, it lists them.
#[derive(Debug, Args)]
pub(super) struct ResidencyArgs {
    #[command(subcommand)]
    command: Option<ResidencyCommand>,
}

#[derive(Debug, Subcommand)]
enum ResidencyCommand {
    /// List the nodes and copies with their countries
    List,
    /// Confirm in which country a node or a copy is
    Declare {
        /// Two letters, such as BR or US
        country: Country,
        /// The node: its name or number
        #[arg(long, value_name = "NODE", required_unless_present = "copy", conflicts_with = "copy")]
        node: Option<String>,
        /// The copy: its name or id, as the list shows them
        #[arg(long, value_name = "NAME")]
        copy: Option<String>,
        /// For a country other than Brazil: record this legal basis (LGPD art. 33)
        #[arg(long, value_name = "TEXT")]
        basis: Option<Basis>,
    },
    /// Record why data may go to a country (LGPD art. 33)
    Basis {
        /// Two letters, such as BR or US
        country: Country,
        /// The legal basis, such as the contract with its standard clauses
        #[arg(required_unless_present = "remove")]
        text: Option<Basis>,
        /// Remove the basis; nodes and copies there keep working
        #[arg(long, conflicts_with = "text")]
        remove: bool,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
}

pub(super) async fn run(args: ResidencyArgs, session: &Session) -> Result<Exit, Failure> {
    let (cluster, lang) = (session.operator_cluster()?, session.out.lang);
    let (action, written) = match args.command.unwrap_or(ResidencyCommand::List) {
        ResidencyCommand::List => return session.list(&report(lang, &cluster.residency().await?)),
        ResidencyCommand::Declare { country, node, copy, basis } => {
            let (what, text) = node.map_or((Word::Disk, copy.unwrap_or_default()), |node| (Word::Node, node));
            let place = find(what, &text, &cluster.fresh().residency().await?.places)?;
            residence::ensure_basis(&country, basis.as_ref(), session).await?;
            ("residency.declare", residence::declare(place, &country, session).await?)
        }
        ResidencyCommand::Basis { country, text, remove, yes } => {
            session.confirm_text(yes || !remove, &say::ask_remove_basis(lang, &country))?;
            ("residency.basis", residence::set_basis(&country, text.as_ref(), &cluster, session).await?)
        }
    };
    session.list(&Change { action, number: None, changed: written.changed }.report(lang, Vec::new()))
}

fn is_node(place: &Residence) -> bool {
    place.kind() == PlaceKind::Node
}

fn id(place: &Residence) -> String {
    if is_node(place) { place.node_id.to_string() } else { ids::text(&place.copy_id) }
}

fn wire(place: &Residence) -> Place {
    if is_node(place) { Place::NodeId(place.node_id) } else { Place::CopyId(place.copy_id.clone()) }
}

/// Disks that take turns at one mount point have the same name, so only their ids tell them apart.
fn find(what: Word, text: &str, places: &[Residence]) -> Result<Place, Failure> {
    let has_id = |place: &Residence| id(place) == text || text.len() >= ID_DIGITS_MIN && id(place).starts_with(text);
    let has_name = |place: &Residence| place.name.trim_end_matches('/') == text.trim_end_matches('/');
    let of_kind = places.iter().filter(|place| is_node(place) == (what == Word::Node));
    let found: Vec<&Residence> = of_kind.filter(|place| has_id(place) || has_name(place)).collect();
    match found[..] {
        [] => Err(Failure::NotFound { what, text: text.to_owned() }),
        [place] => Ok(wire(place)),
        _ => Err(Failure::AmbiguousId { what, text: text.to_owned(), matches: found.into_iter().map(id).collect() }),
    }
}

fn lacks_basis(place: &Residence) -> bool {
    place.basis.is_empty() && place.country.parse().is_ok_and(|country: Country| country.is_abroad())
}

fn state(lang: Lang, place: &Residence) -> Cell {
    match place.confirmed_ms {
        _ if lacks_basis(place) => toned(DeskWord::LacksBasis.say(lang), Tone::Bad),
        0 => toned(DeskWord::Unconfirmed.say(lang), Tone::Warn),
        _ => lang.word(Word::Confirmed).into(),
    }
}

pub(super) fn value(place: &Residence) -> Value {
    json!({
        "kind": place_kind(place.kind()).0, "id": id(place), "name": place.name,
        "country": if_set(place.country.as_str()), "confirmed_at": rfc3339_if_set(place.confirmed_ms),
        "basis": if_set(place.basis.as_str()),
    })
}

/// Its line in the inventory.
pub(super) fn summary(lang: Lang, place: &Residence) -> Vec<Cell> {
    let state = state(lang, place);
    let parts: Vec<&str> =
        [&place.country, &state.text, &place.basis].into_iter().filter_map(|part| if_set(part.as_str())).collect();
    vec![
        lang.word(place_kind(place.kind()).1).into(),
        toned(format!("{}: {}", place.name, parts.join(", ")), state.tone),
    ]
}

pub(super) fn report(lang: Lang, residency: &GetResidencyResponse) -> Report {
    let GetResidencyResponse { as_of, places, bases } = residency;
    let row = |place: &Residence| {
        let [name, country] = [&place.name, &place.country].map(Cell::from);
        vec![lang.word(place_kind(place.kind()).1).into(), name, country, state(lang, place), id(place).into()]
    };
    let advice = |place: &Residence| match place.confirmed_ms {
        _ if lacks_basis(place) => Some(say::place_lacks_basis(lang, &place.name, &place.country)),
        0 => {
            let country = place.country.parse::<Country>().unwrap_or_default();
            Some(say::confirm_place(lang, &place.name, residence::declare_command(&wire(place), country.as_str())))
        }
        _ => None,
    };
    let footer = bases.iter().map(|one| say::basis_of(lang, &one.country, &one.basis));
    let footer = footer.chain(places.iter().filter_map(advice)).collect();
    let mut columns = Vec::from([Word::Kind, Word::Name, Word::Country, Word::State].map(Column::of));
    columns.push(Column::of(Word::Id).wide());
    let mut head = list_head(as_of.as_ref());
    let bases = bases.iter().map(|one| json!({ "country": one.country, "basis": one.basis }));
    head.insert("bases".to_owned(), bases.collect());
    Report {
        kind: "residency",
        head,
        items: Items::Many("places", places.iter().map(value).collect()),
        table: Table { footer, ..Table::new(columns, places.iter().map(row).collect()) },
    }
}
