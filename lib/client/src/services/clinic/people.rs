//! Calls about people that need several requests, and the metadata that identifies the person behind a call.

use crate::services::LINEARIZABLE;
use crate::{Cluster, Error, Id};
use futures_util::future::BoxFuture;
use plantao_net::identity::ClientRole;
use plantao_proto::person::{SESSION_KEY, UNIT_KEY, USER_ID_KEY, USER_NAME_KEY, USER_ROLE_KEY};
use plantao_proto::public::v1;
use plantao_proto::rpc::{Call, Decoded};
use plantao_text::Phrase;
use tonic::metadata::{MetadataMap, MetadataValue};

/// This many pages hold 200,000 audit entries of one patient.
const ACCESS_PAGES_MAX: usize = 100;

/// The person on whose behalf a program calls. `unit` is a unit's short name, or empty.
#[derive(Clone, Copy)]
#[expect(missing_docs, reason = "the names say it")]
pub enum ActingPerson<'a> {
    Session { token: &'a str, unit: &'a str },
    Asserted { id: &'a str, role: ClientRole, name: &'a str, unit: &'a str },
}

impl ActingPerson<'_> {
    pub(crate) fn metadata(&self) -> Option<MetadataMap> {
        let mut metadata = MetadataMap::new();
        let texts = match *self {
            Self::Session { token, unit } => vec![(SESSION_KEY, token), (UNIT_KEY, unit)],
            Self::Asserted { id, role, name, unit } => {
                metadata.insert_bin(USER_NAME_KEY, MetadataValue::from_bytes(name.as_bytes()));
                vec![(USER_ID_KEY, id), (USER_ROLE_KEY, role.as_str()), (UNIT_KEY, unit)]
            }
        };
        for (key, text) in texts {
            metadata.insert(key, text.parse().ok()?);
        }
        Some(metadata)
    }
}

/// A person with a fresh invitation.
pub struct InvitedPerson {
    /// The person as the cluster stores them after the call.
    pub person: v1::Person,
    /// The token at the end of the invitation link.
    pub token: String,
}

/// A person after a change.
pub struct AmendedPerson {
    /// The person as the cluster stores them after the call.
    pub person: v1::Person,
    /// The token of a new invitation link. The person needs it to set up a second factor once the new duties take effect.
    pub token: Option<String>,
}

/// Returns a person's roles, strictest first. Also handles responses from nodes that support only one role.
#[must_use]
pub fn roles_of(person: &v1::Person) -> &[String] {
    if person.roles.is_empty() { std::slice::from_ref(&person.role) } else { &person.roles }
}

/// Whether these roles sign in inside the clinic with a password alone.
#[must_use]
pub fn are_password_only_roles(roles: &[String]) -> bool {
    roles
        .iter()
        .all(|role| matches!(role.parse(), Ok(ClientRole::Reception | ClientRole::Clinician | ClientRole::Finance)))
}

/// Returns a new secret: 160 random bits as 32 characters of base 32.
pub fn new_secret() -> Result<String, Error> {
    let mut bytes = [0; 20];
    getrandom::fill(&mut bytes).map_err(Error::Randomness)?;
    Ok(data_encoding::BASE32_NOPAD.encode(&bytes))
}

impl Cluster {
    /// Returns a clone that makes each call on behalf of `person`.
    pub fn acting_for(&self, person: &ActingPerson<'_>) -> Result<Self, Error> {
        Ok(self.with_caller_metadata(person.metadata().ok_or(Error::Protocol(Phrase("client-id-not-valid").local()))?))
    }

    /// Invites a person with a new secret.
    pub async fn invite(&self, request: v1::InvitePersonRequest) -> Result<InvitedPerson, Error> {
        let secret = new_secret()?;
        let login = request.login.trim().to_lowercase();
        self.invite_person(v1::InvitePersonRequest { secret: secret.clone(), ..request }).await?;
        self.find_invited_person(&secret, |person| person.login == login).await
    }

    /// Resets a person's password and second factor, and invites the person again.
    pub async fn reset_sign_in(&self, id: Id) -> Result<InvitedPerson, Error> {
        let secret = new_secret()?;
        let change = v1::PersonChange::Reset.into();
        self.manage_person(v1::ManagePersonRequest {
            header: None,
            person_id: id.to_wire(),
            change,
            secret: secret.clone(),
        })
        .await?;
        self.find_invited_person(&secret, |person| person.id == id.to_wire()).await
    }

    /// Changes a person. `before` is the person as the caller last read them.
    pub async fn amend_with_invitation(
        &self,
        before: &v1::Person,
        request: v1::AmendPersonRequest,
    ) -> Result<AmendedPerson, Error> {
        let is_promoted = are_password_only_roles(roles_of(before))
            && request.duties.as_ref().is_some_and(|new| !are_password_only_roles(&new.roles));
        let secret = new_secret()?;
        self.amend_person(v1::AmendPersonRequest { person_id: before.id.clone(), secret: secret.clone(), ..request })
            .await?;
        let InvitedPerson { person, token } =
            self.find_invited_person(&secret, |person| person.id == before.id).await?;
        Ok(AmendedPerson { token: (is_promoted && !person.has_authenticator).then_some(token), person })
    }

    async fn find_invited_person(
        &self,
        secret: &str,
        is_meant: impl FnMut(&v1::Person) -> bool,
    ) -> Result<InvitedPerson, Error> {
        let people = self.list_people(v1::ListPeopleRequest { read: Some(LINEARIZABLE) }).await?.people;
        let person = people.into_iter().find(is_meant).unwrap_or_default();
        let id = Id::from_wire(&person.id).map_err(|_| Error::Protocol(Phrase("cli-id-wrong-length").local()))?;
        Ok(InvitedPerson { person, token: format!("{id}.{secret}") })
    }

    /// Signs a person in, and returns the session's token.
    pub fn sign_in(&self, request: v1::SignInRequest) -> BoxFuture<'_, Result<String, Error>> {
        Box::pin(async move {
            let request = &v1::SignInRequest { secret: new_secret()?, ..request };
            self.with_new_header(|header| self.sign_in_with_header(header, request)).await
        })
    }

    async fn sign_in_with_header(
        &self,
        header: v1::RequestHeader,
        request: &v1::SignInRequest,
    ) -> Result<String, Error> {
        let request = v1::SignInRequest { header: Some(header.clone()), ..request.clone() };
        let split = |answer: Decoded| {
            let answer = answer.response_to::<v1::SignInRequest>();
            (answer.outcome, answer.token)
        };
        self.write_with_response(&header, Call::new(request), split).await.map(|(_, token)| token)
    }

    /// Fetches all pages of one patient's audit trail, and the reasons why entries may be missing.
    pub async fn patient_accesses_with_gaps(
        &self,
        mut request: v1::ListAccessesRequest,
    ) -> Result<(Vec<v1::Access>, Vec<v1::Gap>), Error> {
        let mut all = Vec::new();
        for _ in 0..ACCESS_PAGES_MAX {
            let page = self.list_accesses(request.clone()).await?;
            all.extend(page.accesses);
            if !page.more {
                return Ok((all, page.gaps));
            }
            request.after_sequence = all.last().and_then(|last| last.entry.as_ref()).map_or(0, |entry| entry.sequence);
        }
        Err(Error::Protocol(Phrase("client-audit-trail-too-long").local()))
    }
}
