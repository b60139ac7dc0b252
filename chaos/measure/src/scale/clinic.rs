//! Generates a large synthetic clinic of three units as FHIR files. `client::synthetic` suits only small clinics, because it
//! holds the clinic in memory and compares each booking with all others.

use plantao_net::time::format_rfc3339;
use plantao_synthetic::cpf_with_check_digits;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::io::{self, BufWriter, Write as _};
use std::path::Path;

const UNITS: [&str; 3] = ["centro", "jardins", "moema"];
/// Each agenda column has one practitioner and one room.
const COLUMNS: u32 = 24;
const GIVEN_NAMES: &str = "Maria Ana Francisca Antônia Adriana Juliana Márcia Fernanda Patrícia Aline José João Antônio Francisco \
    Carlos Paulo Pedro Lucas Luiz Marcos Camila Bruna Letícia Jéssica Beatriz";
const FAMILY_NAMES: &str = "Silva Santos Oliveira Souza Rodrigues Ferreira Alves Pereira Lima Gomes Costa Ribeiro Martins Carvalho \
    Almeida Lopes Soares Fernandes Vieira Barbosa Rocha Dias Nascimento Andrade Moreira Nunes Marques Machado Mendes Freitas";
/// 2020-01-06 at 8 o'clock in São Paulo.
const FIRST_MS: i64 = 1_578_308_400_000;
const HALF_HOUR_MS: i64 = 30 * 60 * 1_000;
const DAY_MS: i64 = 48 * HALF_HOUR_MS;

/// The size of the clinic to generate.
#[derive(Clone, Copy)]
pub(super) struct ClinicSize {
    pub(super) patients: u32,
    pub(super) bookings: u32,
    pub(super) records: u32,
}

/// Returns pseudo-random bits that depend only on the arguments (SplitMix64).
fn random_bits(purpose: u32, number: u32) -> u64 {
    let mut bits = (u64::from(purpose) << 32 | u64::from(number)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}

/// Returns a deterministic id. The ids are unordered, like those exported from a legacy system.
fn synthetic_id(kind: u32, number: u32) -> String {
    let bits = u128::from(random_bits(kind, number)) << 64 | u128::from(random_bits(kind + 1, number));
    plantao_client::Id::from_bytes(bits.to_be_bytes()).to_string()
}

fn patient_id(number: u32) -> String {
    format!("Patient/{}", synthetic_id(10, number))
}

/// Returns a name with three family names, so that few of half a million people share a name.
pub(super) fn person_name(number: u32) -> String {
    let pick =
        |purpose, names: &'static str| names.split(' ').cycle().nth((random_bits(purpose, number) % 150) as usize);
    [pick(1, GIVEN_NAMES), pick(2, FAMILY_NAMES), pick(3, FAMILY_NAMES), pick(4, FAMILY_NAMES)]
        .map(Option::unwrap_or_default)
        .join(" ")
}

pub(super) fn phone(number: u32) -> String {
    format!("119{:08}", random_bits(5, number) % 100_000_000)
}

fn format_time(ms: i64) -> String {
    format_rfc3339(ms).unwrap_or_default()
}

impl ClinicSize {
    pub(super) fn write_fhir_files(self, directory: &Path) -> io::Result<()> {
        fs::create_dir_all(directory)?;
        let write = |file: &str, count: u32, resource: &dyn Fn(u32) -> Value| {
            let mut file = BufWriter::new(File::create(directory.join(format!("{file}.ndjson")))?);
            (0..count).try_for_each(|number| writeln!(file, "{}", resource(number)))?;
            file.flush()
        };
        let unit = |number: u32| UNITS[number as usize % UNITS.len()];
        let of_unit = |number| json!({ "reference": format!("Organization/{}", unit(number)) });
        let [professional, room] =
            ["prof", "sala"].map(|kind| move |column| format!("{}-{kind}-{column}", unit(column)));
        write("organizations", 3, &|n| json!({ "resourceType": "Organization", "id": unit(n), "name": unit(n) }))?;
        write(
            "practitioners",
            COLUMNS,
            &|n| json!({ "resourceType": "Practitioner", "id": professional(n), "name": [{ "text": person_name(n) }] }),
        )?;
        write(
            "locations",
            COLUMNS,
            &|n| json!({ "resourceType": "Location", "id": room(n), "name": format!("Sala {n}"), "managingOrganization": of_unit(n) }),
        )?;
        write("patients", self.patients, &|n| {
            json!({
                "resourceType": "Patient", "id": synthetic_id(10, n), "name": [{ "text": person_name(n) }],
                "identifier": [{ "system": "urn:oid:2.16.840.1.113883.13.237", "value": cpf_with_check_digits(100_000_000 + n * 7) }],
                "telecom": [{ "system": "phone", "value": phone(n) }], "managingOrganization": of_unit(n),
                "birthDate": format_time(FIRST_MS - (random_bits(6, n) % 25_000) as i64 * DAY_MS)[..10],
            })
        })?;
        if self.bookings > 0 {
            write("appointments", self.bookings, &|n| {
                let column = n % COLUMNS;
                let slot = i64::from(n / COLUMNS);
                let start = FIRST_MS + slot / 20 * DAY_MS + slot % 20 * HALF_HOUR_MS;
                let actors = [
                    patient_id(n % self.patients),
                    format!("Practitioner/{}", professional(column)),
                    format!("Location/{}", room(column)),
                ];
                json!({
                    "resourceType": "Appointment", "id": synthetic_id(20, n), "status": "booked",
                    "start": format_time(start), "end": format_time(start + HALF_HOUR_MS), "serviceType": [{ "text": "Avaliação" }],
                    "participant": actors.map(|actor| json!({ "actor": { "reference": actor }, "status": "accepted" })),
                })
            })?;
        }
        if self.records > 0 {
            write("records", self.records, &|n| {
                json!({
                    "resourceType": "Observation", "id": synthetic_id(30, n), "status": "final", "code": { "text": "Evolução" },
                    "subject": { "reference": patient_id(n % self.patients) },
                    "effectiveDateTime": format_time(FIRST_MS + i64::from(n % 2_000) * DAY_MS),
                    "valueString": "Paciente retorna para avaliação, sem queixas. ".repeat(12),
                })
            })?;
        }
        Ok(())
    }
}
