//! People confirm where each node and copy is, and record why data may leave Brazil.

use super::cases::Attribution;
use crate::base::view::{Changes, View};
use crate::clinic::erasure_rows::KeyHolder;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_reason, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, key, prefix, read};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult, requires_right};
use crate::ops::backup::rows::archive_copies;
use crate::ops::members::countries::{HOME_COUNTRY, check_transfer_basis, is_country, transfer_basis_row_key};
use crate::ops::members::rows::node;
use minicbor::{Decode, Encode};

/// The confirmed country of a node or a copy.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Residence {
    /// Two capital letters.
    #[n(0)]
    pub country: String,
    #[n(1)]
    pub signed: Attribution,
}

fn holder_country_row_key(holder: KeyHolder) -> Vec<u8> {
    match holder {
        KeyHolder::Node(node) => key(prefix::RESIDENCE, &[&[0], &node.get().to_be_bytes()]),
        KeyHolder::Copy(copy) => key(prefix::RESIDENCE, &[&[1], copy.as_bytes()]),
    }
}

/// Returns `None` while nobody has confirmed the holder's country.
pub fn confirmed_holder_country(view: &dyn View, holder: KeyHolder) -> ViewResult<Option<Residence>> {
    read(view, &holder_country_row_key(holder))
}

/// Confirms that a node or a copy is in this country.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeclareCountry(#[n(0)] pub KeyHolder, #[n(1)] pub String);

impl Rule for DeclareCountry {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let object = if let KeyHolder::Node(node) = self.0 { Object::Node(node) } else { Object::Cluster };
        Ok(Right::new(Module::Privacy, Action::Move, object))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(is_country(&self.1), Field::Country)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (is_known, what) = match self.0 {
            KeyHolder::Node(id) => (node(context.view, id)?.is_some(), ObjectKind::Node),
            KeyHolder::Copy(id) => {
                (archive_copies(context.view)?.iter().any(|(copy, _)| *copy == id), ObjectKind::Copy)
            }
        };
        reject_if(!is_known, Rejection::Unknown { what })?;
        check_transfer_basis(context.view, &self.1)?;
        let row = Residence { country: self.1.clone(), signed: Attribution::from_context(context) };
        Ok(Effects::row(1, holder_country_row_key(self.0), &row))
    }
}

/// Records the legal basis for transferring data to a country. An empty basis removes the stored one.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetTransferBasis {
    /// Two capital letters.
    #[n(0)]
    pub country: String,
    /// In plaintext.
    #[n(1)]
    pub basis: String,
}

impl Rule for SetTransferBasis {
    requires_right!(Module::Privacy, Action::Move, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        require(is_country(&self.country) && self.country != HOME_COUNTRY, Field::Country)
            .and(check_reason(&self.basis))
    }

    fn decide(&self, _: &RuleContext<'_>) -> RuleResult {
        Ok(match self.basis.trim() {
            "" => Effects::changed(1, Changes::from([(transfer_basis_row_key(&self.country), None)])),
            basis => Effects::row(1, transfer_basis_row_key(&self.country), &basis),
        })
    }
}
