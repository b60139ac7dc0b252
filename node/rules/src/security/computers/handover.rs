//! Hands a computer's passwords to an operator. The passwords decrypt all of the computer's backups, so an operator requests
//! them, a manager confirms, and the operator collects them once.

use super::accounts::{announced_save, check_backup_account_usable, save_computer};
use super::rights::{load_active_computer, requires_right_on_computer, right_on_computer};
use super::rows::{self, ComputerRow, PasswordHandover};
use crate::base::id::ActorId;
use crate::base::view::View;
use crate::clinic::people;
use crate::model::audit_entry::Action;
use crate::model::limits::reject_if;
use crate::model::outcome::Rejection;
use crate::model::row::{Edit, ViewResult};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::ops::notices::SensitiveKind;
use minicbor::{Decode, Encode};

/// An operator requests the passwords, which cancels another operator's request. The outcome's version is the handover's number.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AskHandover {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
}

impl Rule for AskHandover {
    requires_right_on_computer!(Action::Review);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_active_computer(context.view, &self.computer)?;
        if row.unexpired_handover(context.now).is_some_and(|open| open.requested_by == context.actor.id) {
            return Ok(Effects::unchanged(row.handovers));
        }
        let handover =
            Some(PasswordHandover { requested_by: context.actor.id, requested_at: context.now, confirmed_by: None });
        let row = ComputerRow { handovers: row.handovers.saturating_add(1), handover, ..row };
        Ok(Effects::changed(row.handovers, announced_save(context, &row, SensitiveKind::HandoverAsked)?))
    }
}

/// A manager confirms a handover, or a manager or operator declines it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DecideHandover {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// The number of the handover that the person saw.
    #[n(1)]
    pub number: u32,
    #[n(2)]
    pub is_confirmed: bool,
}

impl Rule for DecideHandover {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_computer(view, &self.computer, if self.is_confirmed { Action::Confirm } else { Action::Discard })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        if self.is_confirmed {
            people::check_signed_in_person(context.view, &context.actor)?;
        }
        let row = load_active_computer(context.view, &self.computer)?;
        let open = row.unexpired_handover(context.now).filter(|_| row.handovers == self.number);
        let open = open.ok_or(Rejection::WrongStage)?;
        let confirmed = PasswordHandover { confirmed_by: open.confirmed_by.or(Some(context.actor.id)), ..open };
        Ok(save_computer(&row, &ComputerRow { handover: self.is_confirmed.then_some(confirmed), ..row.clone() }))
    }
}

pub(crate) fn cancel_handovers_by(_: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    for row in rows::computers(edit)? {
        if row.handover.is_some_and(|open| open.requested_by == author || open.confirmed_by == Some(author)) {
            edit.put(rows::computer_row_key(&row.name), &ComputerRow { handover: None, ..row });
        }
    }
    Ok(())
}

/// Records that the node is about to give the passwords to the requesting operator. The outcome's version is the account's
/// version.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CollectSecrets {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// The node found that this cluster is a demo, which needs no manager's confirmation.
    #[n(1)]
    pub is_trial: bool,
}

impl Rule for CollectSecrets {
    requires_right_on_computer!(Action::HandKey);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_active_computer(context.view, &self.computer)?;
        check_backup_account_usable(context.view, &row)??;
        let own = row.unexpired_handover(context.now).filter(|open| open.requested_by == context.actor.id);
        let is_confirmed = own.is_some_and(|open| open.confirmed_by.is_some() || self.is_trial);
        reject_if(!is_confirmed, Rejection::HandoverUnconfirmed)?;
        let row = ComputerRow { handover: None, ..row };
        Ok(Effects::changed(row.account.version, announced_save(context, &row, SensitiveKind::HandedOver)?))
    }
}
