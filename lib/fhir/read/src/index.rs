//! An index of all files, built in the first pass, which resolves references to resources that come later or in another file.
//!
//! Records are never indexed, and patients only if their `fullUrl` differs from their id. When a table is full, further
//! references stay as they are written, and the importer reports those that it cannot resolve.

use super::json::Object;
use super::names;
use super::reference::{Reference, referenced_id};
use super::resource::{BundleScope, Resource, concept_name};
use plantao_import_items::fault::Fault;
use plantao_import_items::item::{DirectoryRef, PatientRef};
use plantao_import_items::values::{self, ID_BYTES_MAX};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

/// Limit on the keys of one table. With ordinary keys, a full table takes about 20 MiB.
const KEYS_MAX: usize = 100_000;
/// Limit on the indexed identifiers of one resource.
const IDENTIFIERS_MAX: usize = 4;
/// Limit on the indexed FHIR servers. An export usually comes from one.
const SERVERS_MAX: usize = 1_000;
/// The longest `fullUrl` that is indexed.
const URL_BYTES_MAX: usize = 512;

#[derive(Default)]
pub(super) struct ReferenceIndex {
    /// Organizations, and the participants of bookings other than patients.
    directory: ReferenceTargetMap,
    patients: ReferenceTargetMap,
    /// The servers in the `fullUrl`s of patients.
    patient_servers: HashSet<String>,
    drugs: ReferenceTargetMap,
    /// The organization in the first `PractitionerRole` that refers to a professional by this key.
    employers: HashMap<String, Reference>,
    /// The professional of a `PractitionerRole`, by the role's id.
    roles: HashMap<String, Reference>,
}

#[derive(PartialEq, Eq)]
struct ReferenceTarget {
    kind: String,
    /// The resource's id, or the name if it is a drug.
    value: String,
}

#[derive(Default)]
struct ReferenceTargetMap {
    /// The value is `None` if different resources have claimed the key.
    global: HashMap<String, Option<Arc<ReferenceTarget>>>,
    /// Some programs use the same `fullUrl` in every Bundle, each time for another patient.
    in_bundle: HashMap<(BundleScope, String), Arc<ReferenceTarget>>,
}

impl ReferenceTargetMap {
    fn insert(&mut self, resource: &Resource<'_>, keys: Vec<String>, value: String) {
        let target = Arc::new(ReferenceTarget { kind: resource.kind.to_string(), value });
        if (1..=URL_BYTES_MAX).contains(&resource.full_url.len()) && self.in_bundle.len() < KEYS_MAX {
            self.in_bundle.insert((resource.scope, resource.full_url.to_owned()), target.clone());
        }
        for key in keys {
            if let Some(known) = self.global.get_mut(&key) {
                known.take_if(|known| *known != target);
            } else if self.global.len() < KEYS_MAX {
                self.global.insert(key, Some(target.clone()));
            }
        }
    }

    fn in_bundle(&self, reference: &Reference, scope: BundleScope) -> Option<&ReferenceTarget> {
        if self.in_bundle.is_empty() {
            return None;
        }
        self.in_bundle.get(&(scope, reference.url.clone())).map(Arc::as_ref)
    }

    fn find(&self, reference: &Reference, kind: &str, scope: BundleScope) -> Option<&ReferenceTarget> {
        let global = || reference.index_keys(kind).iter().find_map(|key| self.global.get(key))?.as_deref();
        self.in_bundle(reference, scope).or_else(global).filter(|target| target.kind == kind)
    }
}

impl ReferenceIndex {
    pub(super) fn add_resource(&mut self, resource: &Resource<'_>) {
        match resource.kind.as_ref() {
            "Patient" if !resource.full_url.is_empty() => self.add_patient(resource),
            "Medication" => {
                let keys = reference_keys_of(resource, &resource.id().unwrap_or_default());
                self.drugs.insert(resource, keys, concept_name(resource.fields.get("code")));
            }
            kind if ACTORS.contains(&kind) || kind == "Organization" => {
                let Ok(id) = names::directory_id(resource) else { return };
                if kind == "PractitionerRole" {
                    self.add_role(resource, &id);
                }
                self.directory.insert(resource, reference_keys_of(resource, &id), id);
            }
            _ => {}
        }
    }

    fn add_patient(&mut self, patient: &Resource<'_>) {
        let Ok(id) = patient.id() else { return };
        if self.patient_servers.len() < SERVERS_MAX {
            self.patient_servers.extend(server_of(patient.full_url));
        }
        if referenced_id(patient.full_url, "Patient") != Some(&id) {
            // No global key: outside this Bundle, the same URL may mean another patient.
            self.patients.insert(patient, Vec::new(), id);
        }
    }

    fn add_role(&mut self, role: &Resource<'_>, id: &str) {
        let Some(practitioner) = Reference::read(role.fields.get("practitioner")) else { return };
        if self.roles.len().max(self.employers.len()) >= KEYS_MAX / 4 {
            return;
        }
        let is_active = role.fields.get("active").raw() != "false";
        if let Some(organization) = Reference::read(role.fields.get("organization")).filter(|_| is_active) {
            for key in practitioner.index_keys("Practitioner") {
                self.employers.entry(key).or_insert_with(|| organization.clone());
            }
        }
        self.roles.insert(id.to_owned(), practitioner);
    }

    /// Resolves a reference in `resource` to a patient.
    pub(super) fn resolve_patient(&self, reference: &Reference, resource: &Resource<'_>) -> Result<PatientRef, Fault> {
        let unknown = Fault::UnknownReference { field: "subject" };
        if !reference.id.is_empty() {
            let target = self.patients.in_bundle(reference, resource.scope);
            if target.is_none() && self.is_of_other_server(reference) {
                return Err(unknown);
            }
            let id = target.map_or(&reference.id, |target| &target.value);
            let is_id = id.len() <= ID_BYTES_MAX && !id.contains(char::is_control);
            return is_id.then(|| PatientRef { id: id.clone(), ..PatientRef::default() }).ok_or(unknown);
        }
        if let Some(identifier) = &reference.identifier {
            return Ok(match values::parse_cpf(&identifier.value) {
                Ok(cpf) if identifier.is_cpf() && !cpf.is_empty() => PatientRef { cpf, ..PatientRef::default() },
                _ => PatientRef { alias: identifier.alias(), ..PatientRef::default() },
            });
        }
        match find_contained(reference, resource) {
            Some(fields) if fields.text("resourceType") == "Patient" => {
                names::contained_patient(&fields).ok_or(unknown)
            }
            None if !reference.display.is_empty() => {
                Ok(PatientRef { name: reference.display.clone(), ..PatientRef::default() })
            }
            _ => Err(unknown),
        }
    }

    /// Whether the reference points to another FHIR server. Patient 2 there is not patient 2 of these files.
    fn is_of_other_server(&self, patient: &Reference) -> bool {
        let known = &self.patient_servers;
        !known.is_empty() && server_of(&patient.url).is_some_and(|server| !known.contains(&server))
    }

    /// Resolves a reference to a unit, a professional or a room.
    pub(super) fn directory_ref(&self, reference: &Reference, kind: &str, resource: &Resource) -> Option<DirectoryRef> {
        let target = self.directory.find(reference, kind, resource.scope);
        let id = target.map_or(&reference.id, |target| &target.value);
        if !id.is_empty() {
            return Some(DirectoryRef::Id(values::single_line(id, ID_BYTES_MAX)));
        }
        let code = reference.identifier.as_ref().map(|it| values::id_or_hash(&it.value)).unwrap_or_default();
        let name = find_contained(reference, resource).and_then(|fields| names::current_name(&fields));
        let name = name.unwrap_or_else(|| reference.display.clone());
        (!code.is_empty() || !name.is_empty()).then_some(DirectoryRef::Named { code, name })
    }

    /// The organization that a member of `resource` refers to.
    pub(super) fn resolve_unit(&self, resource: &Resource<'_>, member: &str) -> Option<DirectoryRef> {
        self.directory_ref(&Reference::read(resource.fields.get(member))?, "Organization", resource)
    }

    pub(super) fn practitioner_unit(&self, practitioner: &Resource<'_>, id: &str) -> Option<DirectoryRef> {
        let organization = reference_keys_of(practitioner, id).iter().find_map(|key| self.employers.get(key))?;
        self.directory_ref(organization, "Organization", practitioner)
    }

    pub(super) fn practitioner_of_role(&self, role: &Reference, resource: &Resource<'_>) -> Option<DirectoryRef> {
        let target = self.directory.find(role, "PractitionerRole", resource.scope);
        match self.roles.get(target.map_or(&role.id, |target| &target.value)) {
            Some(practitioner) => self.directory_ref(practitioner, "Practitioner", resource),
            None if role.display.is_empty() => self.directory_ref(role, "PractitionerRole", resource),
            None => Some(DirectoryRef::Named { code: String::new(), name: role.display.clone() }),
        }
    }

    /// Finds the resource type of a participant whose reference does not state it. Does not find patients.
    pub(super) fn actor_resource_type(&self, reference: &Reference, resource: &Resource<'_>) -> Option<&'static str> {
        let inner = find_contained(reference, resource).map(|fields| fields.text("resourceType")).unwrap_or_default();
        ACTORS.into_iter().find(|kind| inner == *kind || self.directory.find(reference, kind, resource.scope).is_some())
    }

    pub(super) fn drug_name(&self, reference: &Reference, resource: &Resource<'_>) -> Option<String> {
        let name = match find_contained(reference, resource) {
            Some(fields) => concept_name(fields.get("code")),
            None => self.drugs.find(reference, "Medication", resource.scope)?.value.clone(),
        };
        (!name.is_empty()).then_some(name)
    }
}

/// The host in an absolute URL.
fn server_of(url: &str) -> Option<String> {
    let (_, after_scheme) = url.split_once("://")?;
    let host = after_scheme.split(['/', ':']).next()?;
    (host.len() <= URL_BYTES_MAX).then(|| host.to_ascii_lowercase())
}

/// The resource types that can take part in a booking, besides `Patient`.
const ACTORS: [&str; 6] =
    ["Practitioner", "PractitionerRole", "Location", "HealthcareService", "Device", "RelatedPerson"];

/// Returns every key that [`Reference::index_keys`] may give for a reference to this resource.
fn reference_keys_of(resource: &Resource<'_>, id: &str) -> Vec<String> {
    let mut keys = vec![format!("{}/{id}", resource.kind)];
    keys.extend((1..=URL_BYTES_MAX).contains(&resource.full_url.len()).then(|| resource.full_url.to_owned()));
    let identifiers = names::read_identifiers(&resource.fields);
    keys.extend(identifiers.take(IDENTIFIERS_MAX).map(|identifier| identifier.index_key(&resource.kind)));
    keys
}

/// The resource within `resource` that `#id` refers to.
fn find_contained<'a>(reference: &Reference, resource: &Resource<'a>) -> Option<Object<'a>> {
    let id = reference.url.strip_prefix('#')?;
    let mut all = resource.fields.items("contained").map(|inner| inner.object());
    all.find(|fields| fields.text("id") == id)
}
