//! *Países*: where each server and backup is, and the legal basis for each country other than Brazil (LGPD art. 33).

use crate::common::problem::{PageResult, Problem};
use crate::common::time::Zone;
use crate::pages::privacy::{acts_as_officer, change_as_officer, check_role, privacy_problem, render_page, words};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::declare_country_request::Place;
use plantao_proto::public::v1::{self, PlaceKind};

pub(crate) const PATH: &str = "/privacidade/paises";
const HOME_COUNTRY: &str = "BR";
const BASIS_BYTES_MAX: usize = 200;
/// The start of the field `lugar` for a node. For a copy, the field is its id in hexadecimal.
const NODE_PREFIX: &str = "no-";

#[derive(Template)]
#[template(path = "privacy/countries.html")]
struct CountriesPage<'a> {
    req: &'a StaffRequest,
    lines: Vec<CountryRow>,
    bases: Vec<v1::TransferBasis>,
    is_officer: bool,
}

pub(crate) struct CountryRow {
    pub(crate) name: String,
    pub(crate) about: String,
    /// The label and CSS class of the location's state.
    pub(crate) state: (String, &'static str),
    /// The value of the field `lugar`.
    key: String,
    country: String,
    is_confirmed: bool,
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let answer =
        req.client.get_residency(v1::GetResidencyRequest { read: Some(LOCAL) }).await.map_err(privacy_problem)?;
    let lines = answer.places.iter().map(|place| country_row(&req.zone, place)).collect();
    let is_officer = acts_as_officer(&req);
    render_page(&req, PATH, &CountriesPage { req: &req, lines, bases: answer.bases, is_officer })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    change_as_officer(&req, save_country_or_basis(&req)).await.or_show(req, show).await
}

async fn save_country_or_basis(req: &StaffRequest) -> Result<String, Problem> {
    let (fields, client) = (&req.http.fields, &req.client);
    let set_basis = |country: String, basis: &str| {
        let basis = Some(v1::TransferBasis { country, basis: basis.to_owned() });
        client.set_transfer_basis(v1::SetTransferBasisRequest { header: None, basis })
    };
    match fields.get("acao") {
        "confirmar" => {
            let place = Some(parse_node_or_copy_id(fields.get("lugar"))?);
            let country = parse_country(fields.get("pais"))?;
            client.declare_country(v1::DeclareCountryRequest { header: None, place, country }).await
        }
        "registrar" => match (parse_country(fields.get("destino"))?, fields.get("base")) {
            (country, _) if country == HOME_COUNTRY => {
                return Err(Problem::invalid("Dados guardados no Brasil não precisam de base para transferência."));
            }
            (_, "") => return Err(Problem::bad_field("Base legal")),
            (_, basis) if basis.len() > BASIS_BYTES_MAX => {
                return Err(Problem::invalid("A base legal está longa demais. Use até 180 caracteres."));
            }
            (country, basis) => set_basis(country, basis).await,
        },
        "retirar" => set_basis(parse_country(fields.get("pais"))?, "").await,
        _ => return Err(Problem::not_found()),
    }
    .map_err(privacy_problem)?;
    Ok(format!("{PATH}?salvo=1"))
}

fn parse_node_or_copy_id(key: &str) -> Result<Place, Problem> {
    match key.strip_prefix(NODE_PREFIX) {
        Some(id) => id.parse().ok().map(Place::NodeId),
        None => HEXLOWER.decode(key.as_bytes()).ok().map(|id| Place::CopyId(id.into())),
    }
    .ok_or_else(|| Problem::bad_field("lugar"))
}

fn parse_country(typed: &str) -> Result<String, Problem> {
    if typed.len() == 2 && typed.bytes().all(|letter| letter.is_ascii_alphabetic()) {
        return Ok(typed.to_ascii_uppercase());
    }
    Err(Problem::invalid("Escreva o país com duas letras, como BR, PT ou US."))
}

pub(crate) fn country_row(zone: &Zone, place: &v1::Residence) -> CountryRow {
    let (kind, key) = match place.kind() {
        PlaceKind::Node => ("computador da rede", format!("{NODE_PREFIX}{}", place.node_id)),
        PlaceKind::Disk => ("disco de backup", HEXLOWER.encode(&place.copy_id)),
        PlaceKind::Bucket => ("backup na nuvem", HEXLOWER.encode(&place.copy_id)),
        PlaceKind::Unspecified => ("outra cópia", HEXLOWER.encode(&place.copy_id)),
    };
    let (is_confirmed, is_browser_in_unit) = (place.confirmed_ms != 0, place.country == HOME_COUNTRY);
    let name = if is_browser_in_unit { "Brasil" } else { &place.country };
    let state = match is_confirmed {
        false if name.is_empty() => ("País a confirmar".to_owned(), "warn"),
        false => (format!("{name}, a confirmar"), "warn"),
        true if !is_browser_in_unit && place.basis.is_empty() => (format!("{name}, sem base legal"), "bad"),
        true => (name.to_owned(), "good"),
    };
    let mut about = vec![kind.to_owned()];
    about.extend(is_confirmed.then(|| format!("confirmado em {}", zone.date(place.confirmed_ms))));
    about.extend((!place.basis.is_empty()).then(|| place.basis.clone()));
    let about = about.join(" · ");
    CountryRow { name: place.name.clone(), about, state, key, country: place.country.clone(), is_confirmed }
}

impl CountriesPage<'_> {
    fn unconfirmed_count(&self) -> usize {
        self.lines.iter().filter(|line| !matches!(line.state, (_, "good"))).count()
    }

    /// Returns the value typed for this location in a refused form, or else its country. Nothing is suggested for a copy, because
    /// the officer has to ask where it is.
    fn country_input<'a>(&'a self, line: &'a CountryRow) -> &'a str {
        if self.req.http.fields.get("lugar") == line.key { self.req.http.fields.get("pais") } else { &line.country }
    }
}
