//! The nodes and copies that are in use, each with its country.

use plantao_client_core::archive::names_a_bucket;
use plantao_domain::oversight::{self, HOME_COUNTRY};
use plantao_domain::privacy::Holder;
use plantao_domain::{ClusterTime, View, ViewFault, layout, rows};

pub(crate) struct Place {
    pub(crate) holder: Holder,
    pub(crate) name: String,
    pub(crate) is_bucket: bool,
    /// Empty for an unconfirmed copy.
    pub(crate) country: String,
    pub(crate) confirmed_at: Option<ClusterTime>,
    pub(crate) basis: Option<String>,
}

impl Place {
    pub(crate) fn is_in_order(&self) -> bool {
        self.confirmed_at.is_some() && (self.country == HOME_COUNTRY || self.basis.is_some())
    }
}

pub(crate) fn places(view: &dyn View) -> Result<Vec<Place>, ViewFault> {
    let mut found = Vec::new();
    for (node, row) in rows::every_node(view)? {
        if !layout::is_removed(view, node)? {
            found.push((Holder::Node(node), row.description.name, row.description.country));
        }
    }
    let copies = rows::archive_copies(view)?.into_iter();
    found.extend(copies.map(|(id, row)| (Holder::Copy(id), row.content.place, String::new())));
    let place = |(holder, name, configured): (Holder, String, String)| {
        let confirmed = oversight::residence(view, holder)?;
        let confirmed_at = confirmed.as_ref().map(|row| row.signed.at);
        let country = confirmed.map_or(configured, |row| row.country);
        let is_bucket = matches!(holder, Holder::Copy(_)) && names_a_bucket(&name);
        Ok(Place { holder, name, is_bucket, basis: oversight::basis(view, &country)?, country, confirmed_at })
    };
    found.into_iter().map(place).collect()
}
