//! Maps an HTTP method and a URL to a FHIR interaction, for a request or for an entry of a Bundle.

use super::issue::FhirError;
use super::metadata::{ResourceFamily, ResourceType};
use super::program::CallingProgram;
use super::query::SearchQuery;
use super::reply::FhirReply;
use super::write::{self, SubmittedResource};
use super::{directory, search};
use futures_util::future::BoxFuture;
use plantao_client::Id;
use plantao_fhir::served;
use plantao_fhir::validation::ValidResource;
use plantao_net::id::uuid_or_label_id;

pub(super) struct Interaction {
    route: Route,
    query: SearchQuery,
    pub(super) if_match: String,
    pub(super) if_none_exist: String,
    pub(super) resource: Option<ValidResource>,
}

#[derive(Clone, Copy)]
enum Route {
    /// A read may name a version, because clients follow the versioned URL in `Location`.
    Read(ResourceType, Id, Option<u32>),
    Search(ResourceType),
    Everything(Id),
    History,
    /// A PUT if there is an id, and a POST otherwise.
    Write(ResourceType, Option<Id>),
    Bundle,
}

impl Route {
    fn parse(method: &str, path: &str) -> Result<Self, FhirError> {
        let named = |name| ResourceType::from_name(name).ok_or_else(FhirError::not_found);
        let read = |kind: ResourceType, id: &str, version| match kind.family {
            ResourceFamily::Directory(label) => Ok(Self::Read(kind, uuid_or_label_id(label, id), version)),
            _ => id.parse().map(|id| Self::Read(kind, id, version)).map_err(|_| FhirError::not_found()),
        };
        match (method, &Vec::from_iter(path.splitn(5, '/'))[..]) {
            ("GET", ["_history"]) => Ok(Self::History),
            ("GET", [kind]) | ("GET" | "POST", [kind, "_search"]) => named(kind).map(Self::Search),
            ("GET", [_, "_history"] | [_, _, "_history"]) => {
                Err(FhirError::new(404, "only the whole server has a history", "ask /fhir/_history"))
            }
            ("GET", [kind, id]) => read(named(kind)?, id, None),
            ("GET", [kind, id, "_history", version]) => read(named(kind)?, id, Some(version.parse().unwrap_or(0))),
            ("GET", ["Patient", id, "$everything" | "%24everything"]) => {
                id.parse().map(Self::Everything).map_err(|_| FhirError::not_found())
            }
            ("GET", _) => Err(FhirError::not_found()),
            ("POST", [""]) => Ok(Self::Bundle),
            ("POST", [kind]) if *kind != "Binary" && named(kind)?.is_writable() => Ok(Self::Write(named(kind)?, None)),
            ("PUT", [kind, id]) if *kind != "Binary" && named(kind)?.is_writable() => match id.parse() {
                Ok(id) => Ok(Self::Write(named(kind)?, Some(id))),
                Err(_) => Err(FhirError::new(400, "the id is no UUID", "put your own number into identifier")),
            },
            ("DELETE", _) => Err(FhirError::new(
                405,
                "programs delete nothing",
                "update the status to entered-in-error, cancelled or inactive",
            )),
            _ => Err(FhirError::new(405, "this address does not take this method", "/fhir/metadata lists what works")),
        }
    }
}

impl Interaction {
    pub(super) fn new(method: &str, path: &str, query: &str) -> Result<Self, FhirError> {
        let route = Route::parse(method, path)?;
        let query = SearchQuery::parse(query)?;
        if matches!(route, Route::Read(..) | Route::Bundle) {
            query.check_allowed_parameters(&[])?;
        }
        Ok(Self { route, query, if_match: String::new(), if_none_exist: String::new(), resource: None })
    }

    pub(super) const fn is_write(&self) -> bool {
        matches!(self.route, Route::Write(..))
    }

    pub(super) fn execute(self, program: &CallingProgram) -> BoxFuture<'_, Result<FhirReply, FhirError>> {
        Box::pin(async move {
            match self.route {
                Route::Read(ResourceType { family: ResourceFamily::Directory(kind), .. }, id, _) => {
                    directory::read_directory_entry(program, kind, id).await
                }
                Route::Read(kind, id, version) => {
                    let stored = program.read_object(kind.name, id).await?;
                    if version.is_some_and(|version| version != served::content_version(&stored.content)) {
                        return Err(FhirError::new(
                            404,
                            "programs read only the current version",
                            "leave out /_history",
                        ));
                    }
                    Ok(FhirReply::stored(program, kind.name, id, &stored))
                }
                Route::Search(kind) => search::search_resource_type(program, kind, &self.query).await,
                Route::Everything(patient) => search::patient_everything(program, patient, &self.query).await,
                Route::History => search::search_history(program, &self.query).await,
                Route::Write(..) | Route::Bundle => write::write_resource(program, self.into_write()?).await,
            }
        })
    }

    pub(super) fn into_write(self) -> Result<SubmittedResource, FhirError> {
        let (Route::Write(kind, id), Some(resource)) = (self.route, self.resource) else {
            return Err(FhirError::new(
                400,
                "this entry does not create or update one resource",
                "give it a resource; send reads in a batch",
            ));
        };
        // Some clients put the condition into the URL's query, and some prefix it with the resource type.
        let condition = if self.if_none_exist.is_empty() {
            self.query
        } else {
            self.query.check_allowed_parameters(&[])?;
            SearchQuery::parse(self.if_none_exist.split_once('?').map_or(&self.if_none_exist, |(_, query)| query))?
        };
        SubmittedResource::new(kind, id, resource, &self.if_match, &condition)
    }
}
