//! The nodes and copies that are in use, each with its country.

use plantao_net::archive::is_bucket_url;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::security::dpo;
use plantao_node_rules::security::dpo::HOME_COUNTRY;
use plantao_node_rules::security::privacy::KeyHolder;
use plantao_node_rules::{ClusterTime, View, layout, rows};

/// The ISO 3166-1 alpha-2 country codes.
const COUNTRIES: &str = "\
    AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY \
    BZ CA CC CD CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK \
    FM FO FR GA GB GD GE GF GG GH GI GL GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR \
    IS IT JE JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK \
    ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM PA PE PF PG PH PK PL PM \
    PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD TF \
    TG TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW";

pub(crate) struct DataLocation {
    pub(crate) holder: KeyHolder,
    pub(crate) name: String,
    pub(crate) is_bucket: bool,
    /// Empty for an unconfirmed copy.
    pub(crate) country: String,
    pub(crate) confirmed_at: Option<ClusterTime>,
    pub(crate) basis: Option<String>,
}

impl DataLocation {
    pub(crate) fn is_compliant(&self) -> bool {
        self.confirmed_at.is_some() && (self.country == HOME_COUNTRY || self.basis.is_some())
    }
}

pub(crate) fn data_locations(view: &dyn View) -> ViewResult<Vec<DataLocation>> {
    let mut locations = Vec::new();
    for (node, row) in rows::every_node(view)? {
        if !layout::is_removed(view, node)? {
            locations.push((KeyHolder::Node(node), row.description.name, row.description.country));
        }
    }
    let copies = rows::archive_copies(view)?.into_iter();
    locations.extend(copies.map(|(id, row)| (KeyHolder::Copy(id), row.content.location, String::new())));
    let place = |(holder, name, configured): (KeyHolder, String, String)| {
        let confirmed = dpo::confirmed_holder_country(view, holder)?;
        let confirmed_at = confirmed.as_ref().map(|row| row.signed.at);
        let country = confirmed.map_or(configured, |row| row.country);
        let is_bucket = matches!(holder, KeyHolder::Copy(_)) && is_bucket_url(&name);
        Ok(DataLocation { holder, name, is_bucket, basis: dpo::transfer_basis(view, &country)?, country, confirmed_at })
    };
    locations.into_iter().map(place).collect()
}

pub(crate) fn is_country(code: &str) -> bool {
    COUNTRIES.split(' ').any(|known| known == code)
}
