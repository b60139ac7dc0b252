//! People confirm where each node and copy is, and record why data may leave Brazil.

use super::matter::Signed;
use crate::archive::rows::archive_copies;
use crate::bounds::{hold, reason};
use crate::erasures::Holder;
use crate::level::LEVEL_5;
use crate::members::abroad::{HOME_COUNTRY, basis_key, check_basis, is_country};
use crate::members::rows::node;
use crate::outcome::{Field, Rejection, What};
use crate::row::{key, prefix, read};
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// The confirmed country of a node or a copy.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Residence {
    /// Two capital letters.
    #[n(0)]
    pub country: String,
    #[n(1)]
    pub signed: Signed,
}

fn residence_key(holder: Holder) -> Vec<u8> {
    match holder {
        Holder::Node(node) => key(prefix::RESIDENCE, &[&[0], &node.0.to_be_bytes()]),
        Holder::Copy(copy) => key(prefix::RESIDENCE, &[&[1], copy.as_bytes()]),
    }
}

/// Returns `None` while nobody has confirmed the holder's country.
pub fn residence(view: &dyn View, holder: Holder) -> Result<Option<Residence>, ViewFault> {
    read(view, &residence_key(holder))
}

/// Confirms that a node or a copy is in this country.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeclareCountry(#[n(0)] pub Holder, #[n(1)] pub String);

impl Rule for DeclareCountry {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        let object = if let Holder::Node(node) = self.0 { Object::Node(node) } else { Object::Cluster };
        Ok(Right::new(Module::Privacy, Action::Move, object))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        hold(is_country(&self.1), Field::Country)
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let (is_known, what) = match self.0 {
            Holder::Node(id) => (node(case.view, id)?.is_some(), What::Node),
            Holder::Copy(id) => (archive_copies(case.view)?.iter().any(|(copy, _)| *copy == id), What::Copy),
        };
        if !is_known {
            return Err(Rejection::Unknown { what }.into());
        }
        check_basis(case.view, &self.1)?;
        Ok(Done::row(residence_key(self.0), &Residence { country: self.1.clone(), signed: Signed::of(case) }))
    }
}

/// Records the legal basis for transferring data to a country. An empty basis removes the stored one.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetBasis {
    /// Two capital letters.
    #[n(0)]
    pub country: String,
    /// In plaintext.
    #[n(1)]
    pub basis: String,
}

impl Rule for SetBasis {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Privacy, Action::Move, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        hold(is_country(&self.country) && self.country != HOME_COUNTRY, Field::Country).and(reason(&self.basis))
    }

    fn decide(&self, _: &Case<'_>) -> Ruling {
        Ok(match self.basis.trim() {
            "" => Done::changed(1, Changes::from([(basis_key(&self.country), None)])),
            basis => Done::row(basis_key(&self.country), &basis),
        })
    }
}
