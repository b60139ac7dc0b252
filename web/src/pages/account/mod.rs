//! A person's own account: the invitation, signing in, and the password.

pub(super) mod invitation;
pub(super) mod password;
pub(super) mod sign_in;
