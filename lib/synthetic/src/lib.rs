//! Invents data for the demo, for tests and for measurements. [`bench`](mod@bench) puts load on a cluster.
//!
//! This file generates a small fictitious clinic: three units with professionals, rooms, patients, records, bookings, and bookings
//! that must be refused. The same seed and first day give bit-identical files. Names are common Brazilian names, CPFs are valid but
//! random, and telephone numbers are in a test range.

pub mod bench;

use serde_json::{Value, json};
use std::fs;
use std::io;
use std::path::Path;

const UNITS: [(&str, &str); 3] =
    [("centro", "Unidade Centro"), ("jardins", "Unidade Jardins"), ("moema", "Unidade Moema")];
const PRACTITIONERS_PER_UNIT: u64 = 4;
/// The professionals of each unit. The demo gives a login to the first professional of Centro and of Jardins.
const PRACTITIONERS: [[&str; PRACTITIONERS_PER_UNIT as usize]; UNITS.len()] = [
    ["Eduardo Rocha", "Camila Duarte", "Paula Nunes", "Rafael Moraes"],
    ["Helena Almeida", "Bruno Tanaka", "Lívia Campos", "Tiago Barreto"],
    ["Marina Fontes", "André Peixoto", "Sofia Rezende", "Vítor Assis"],
];
const ROOMS_PER_UNIT: u64 = 3;
const GIVEN_NAMES: [&str; 16] = [
    "Ana", "Antônio", "Beatriz", "Caio", "Débora", "Eduardo", "Flávia", "Gabriel", "Helena", "João", "Letícia",
    "Mateus", "Natália", "Otávio", "Renata", "Sérgio",
];
const FAMILY_NAMES: [&str; 12] = [
    "Almeida",
    "Araújo",
    "Cardoso",
    "Conceição",
    "Ferreira",
    "Gonçalves",
    "Lima",
    "Magalhães",
    "Oliveira",
    "Rocha",
    "Silveira",
    "Teixeira",
];
const SERVICES: [(&str, u64); 4] = [("Avaliação", 30), ("Toxina botulínica", 45), ("Laser", 60), ("Peeling", 90)];
const FINDINGS: [&str; 4] =
    ["Pele íntegra, sem eritema", "Leve edema, orientada a usar compressa fria", "Boa evolução", "Retorno em 15 dias"];

/// The size and the seed of a synthetic clinic.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SyntheticOptions {
    /// The seed, which determines everything but the dates.
    pub seed: u64,
    /// The first day of bookings, in milliseconds since 1970, at 03:00 UTC (midnight in São Paulo). Other dates follow from it.
    pub first_day_ms: i64,
    /// Patients.
    pub patients: u32,
    /// Records, consents included.
    pub records: u32,
    /// The maximum number of bookings. There are fewer if the weeks are full.
    pub appointments: u32,
    /// Bookings that must be refused.
    pub conflicting: u32,
}

impl Default for SyntheticOptions {
    /// 40 patients, 500 records, 300 bookings from 2027-01-04 on, 50 that must be refused.
    fn default() -> Self {
        Self {
            seed: 321,
            first_day_ms: 1_799_031_600_000,
            patients: 40,
            records: 500,
            appointments: 300,
            conflicting: 50,
        }
    }
}

/// Name of the file with bookings that must be refused.
pub const CONFLICTING_FILE: &str = "appointments-conflicting.ndjson";

/// The SplitMix64 generator, which is small and whose output never changes.
struct SplitMix64(u64);

impl SplitMix64 {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn random_below(&mut self, bound: u64) -> u64 {
        self.next() % bound.max(1)
    }

    fn pick<'a, T>(&mut self, from: &'a [T]) -> &'a T {
        &from[self.random_below(from.len() as u64) as usize]
    }

    fn uuid(&mut self) -> String {
        let (high, low) = (self.next(), self.next());
        let bits = u128::from(high) << 64 | u128::from(low);
        let bits = bits & !(0xf << 76) & !(0x3 << 62) | 0x4 << 76 | 0x2 << 62;
        plantao_net::id::Id::from_bytes(bits.to_be_bytes()).to_string()
    }
}

/// Builds an eleven-digit CPF from nine digits by appending the check digits.
pub fn cpf_with_check_digits(nine: u32) -> String {
    let mut digits: Vec<u32> =
        format!("{:09}", nine % 1_000_000_000).bytes().map(|byte| u32::from(byte - b'0')).collect();
    for _ in 0..2 {
        let weight = digits.len() as u32 + 1;
        let sum: u32 = digits.iter().zip((2..=weight).rev()).map(|(digit, weight)| digit * weight).sum();
        digits.push(if sum % 11 < 2 { 0 } else { 11 - sum % 11 });
    }
    digits.into_iter().filter_map(|digit| char::from_digit(digit, 10)).collect()
}

struct Booking {
    patient: usize,
    unit: usize,
    practitioner: u64,
    room: u64,
    start_ms: i64,
    end_ms: i64,
}

fn bookings_overlap(a: &Booking, b: &Booking) -> bool {
    let shares = a.patient == b.patient || (a.unit == b.unit && (a.practitioner == b.practitioner || a.room == b.room));
    shares && a.start_ms < b.end_ms && b.start_ms < a.end_ms
}

/// Local time of São Paulo, which has had no summer time since 2019.
fn format_local_time(ms: i64) -> String {
    let text = plantao_net::time::format_rfc3339(ms - 3 * 3_600_000).unwrap_or_default();
    format!("{}-03:00", text.trim_end_matches('Z'))
}

/// Writes the files of a clinic into `directory`, and creates it if necessary. Uses blocking I/O.
pub fn write_clinic(directory: &Path, options: &SyntheticOptions) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    let mut rng = SplitMix64(options.seed);
    let organizations: Vec<Value> =
        UNITS.iter().map(|(id, name)| json!({"resourceType": "Organization", "id": id, "name": name})).collect();
    let mut practitioners = Vec::new();
    let mut locations = Vec::new();
    for ((unit, _), names) in UNITS.into_iter().zip(PRACTITIONERS) {
        for (nth, name) in (1..).zip(names) {
            practitioners.push(json!({
                "resourceType": "Practitioner", "id": format!("{unit}-prof-{nth}"), "active": true,
                "name": [{"text": name}],
            }));
        }
        for nth in 1..=ROOMS_PER_UNIT {
            locations.push(json!({
                "resourceType": "Location", "id": format!("{unit}-sala-{nth}"), "status": "active",
                "name": format!("Sala {nth}"),
                "managingOrganization": {"reference": format!("Organization/{unit}")},
            }));
        }
    }
    let mut patients = Vec::new();
    let mut patient_ids = Vec::new();
    for nth in 0..options.patients {
        let id = rng.uuid();
        let (given, family) = (*rng.pick(&GIVEN_NAMES), *rng.pick(&FAMILY_NAMES));
        // The patient's index is part of the CPF, so that no two patients share a CPF.
        let nine = (rng.random_below(100_000) as u32) * 10_000 + nth % 10_000;
        let phone = format!("11 9{:04}-{:04}", 5_000 + nth / 10_000 % 5_000, nth % 10_000);
        patients.push(json!({
            "resourceType": "Patient", "id": id, "active": true,
            "identifier": [{"system": "urn:oid:2.16.840.1.113883.13.237", "value": cpf_with_check_digits(nine)}],
            "name": [{"use": "official", "family": family, "given": [given], "text": format!("{given} {family}")}],
            "telecom": [
                {"system": "phone", "value": phone},
                {"system": "email", "value": format!("paciente{nth}@example.com")},
            ],
            "birthDate": format!("{}-{:02}-{:02}", 1945 + rng.random_below(60), 1 + rng.random_below(12), 1 + rng.random_below(28)),
            "managingOrganization": {"reference": format!("Organization/{}", UNITS[nth as usize % UNITS.len()].0)},
        }));
        patient_ids.push(id);
    }
    let records = if patient_ids.is_empty() { Vec::new() } else { generate_records(&mut rng, options, &patient_ids) };
    let [appointments, conflicting] =
        if patient_ids.is_empty() { Default::default() } else { generate_bookings(&mut rng, options, &patient_ids) };
    for (file, resources) in [
        ("organizations.ndjson", &organizations),
        ("practitioners.ndjson", &practitioners),
        ("locations.ndjson", &locations),
        ("patients.ndjson", &patients),
        ("records.ndjson", &records),
        ("appointments.ndjson", &appointments),
        (CONFLICTING_FILE, &conflicting),
    ] {
        fs::write(directory.join(file), String::from_iter(resources.iter().map(|resource| format!("{resource}\n"))))?;
    }
    Ok(())
}

fn generate_records(rng: &mut SplitMix64, options: &SyntheticOptions, patients: &[String]) -> Vec<Value> {
    let mut records = Vec::new();
    for nth in 0..options.records {
        let id = rng.uuid();
        let patient = &patients[nth as usize % patients.len()];
        let at = format_local_time(options.first_day_ms - (rng.random_below(700 * 24) as i64 + 24) * 3_600_000);
        // Each patient's first record is a consent.
        if (nth as usize) < patients.len() {
            records.push(json!({
                "resourceType": "Consent", "id": id, "status": "active", "dateTime": at,
                "patient": {"reference": format!("Patient/{patient}")},
                "scope": {"coding": [{"code": "treatment"}]},
                "category": [{"text": "atendimento"}], "policyRule": {"text": "LGPD"},
            }));
            continue;
        }
        let subject = json!({"reference": format!("Patient/{patient}")});
        records.push(match rng.random_below(3) {
            0 => json!({
                "resourceType": "Observation", "id": id, "status": "final", "subject": subject,
                "effectiveDateTime": at, "code": {"text": "Avaliação da pele"}, "valueString": rng.pick(&FINDINGS),
            }),
            1 => json!({
                "resourceType": "Procedure", "id": id, "status": "completed", "subject": subject,
                "performedDateTime": at, "code": {"text": rng.pick(&SERVICES).0},
                "note": [{"text": rng.pick(&FINDINGS)}],
            }),
            _ => json!({
                "resourceType": "Encounter", "id": id, "status": "finished", "subject": subject,
                "class": {"system": "http://terminology.hl7.org/CodeSystem/v3-ActCode", "code": "AMB"},
                "period": {"start": at},
            }),
        });
    }
    records
}

fn generate_bookings(rng: &mut SplitMix64, options: &SyntheticOptions, patients: &[String]) -> [Vec<Value>; 2] {
    let mut booked: Vec<Booking> = Vec::new();
    // Some draws fall on a taken slot; the bound ends the search when the weeks are full.
    for _ in 0..u64::from(options.appointments) * 50 {
        if booked.len() >= options.appointments as usize {
            break;
        }
        let booking = random_booking(rng, options, patients.len());
        if !booked.iter().any(|other| bookings_overlap(other, &booking)) {
            booked.push(booking);
        }
    }
    let mut refused = Vec::new();
    for _ in 0..u64::from(options.conflicting) * 50 {
        if refused.len() >= options.conflicting as usize || booked.is_empty() {
            break;
        }
        let victim = rng.pick(&booked);
        let mut booking = random_booking(rng, options, patients.len());
        (booking.start_ms, booking.end_ms) = (victim.start_ms + 15 * 60_000, victim.end_ms + 15 * 60_000);
        match rng.random_below(3) {
            0 => (booking.unit, booking.practitioner) = (victim.unit, victim.practitioner),
            1 => (booking.unit, booking.room) = (victim.unit, victim.room),
            _ => booking.patient = victim.patient,
        }
        refused.push(booking);
    }
    let show = |rng: &mut SplitMix64, booking: &Booking| {
        let (unit, _) = UNITS[booking.unit];
        let actor = |reference: String| json!({"actor": {"reference": reference}, "status": "accepted"});
        json!({
            "resourceType": "Appointment", "id": rng.uuid(), "status": "booked",
            "start": format_local_time(booking.start_ms), "end": format_local_time(booking.end_ms),
            "serviceType": [{"text": rng.pick(&SERVICES).0}],
            "participant": [
                actor(format!("Patient/{}", patients[booking.patient])),
                actor(format!("Practitioner/{unit}-prof-{}", booking.practitioner)),
                actor(format!("Location/{unit}-sala-{}", booking.room)),
            ],
        })
    };
    [booked, refused].map(|bookings| bookings.iter().map(|booking| show(rng, booking)).collect())
}

/// Draws a booking between 8 and 18 o'clock, within six weeks of five days.
fn random_booking(rng: &mut SplitMix64, options: &SyntheticOptions, patients: usize) -> Booking {
    let day = rng.random_below(6) * 7 + rng.random_below(5);
    let minute = 8 * 60 + rng.random_below(4 * 9) * 15;
    let start_ms = options.first_day_ms + (day * 24 * 60 + minute) as i64 * 60_000;
    let (_, minutes) = *rng.pick(&SERVICES);
    Booking {
        patient: rng.random_below(patients as u64) as usize,
        unit: rng.random_below(UNITS.len() as u64) as usize,
        practitioner: 1 + rng.random_below(PRACTITIONERS_PER_UNIT),
        room: 1 + rng.random_below(ROOMS_PER_UNIT),
        start_ms,
        end_ms: start_ms + minutes as i64 * 60_000,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn read_ndjson(directory: &Path, file: &str) -> Vec<Value> {
        let text = fs::read_to_string(directory.join(file)).unwrap();
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    /// Returns the resources that a booking occupies, and its start and end.
    fn occupied_slot(appointment: &Value) -> ([String; 3], i64, i64) {
        let time = |key: &str| plantao_net::time::parse_rfc3339(appointment[key].as_str().unwrap()).unwrap();
        let actor = |at: usize| appointment["participant"][at]["actor"]["reference"].as_str().unwrap().to_owned();
        ([actor(0), actor(1), actor(2)], time("start"), time("end"))
    }

    fn overlaps(a: &Value, b: &Value) -> bool {
        let ((a, a_start, a_end), (b, b_start, b_end)) = (occupied_slot(a), occupied_slot(b));
        a.iter().any(|it| b.contains(it)) && a_start < b_end && b_start < a_end
    }

    #[test]
    fn synthetic_clinic_is_valid_and_has_no_overlapping_bookings() {
        let directory = tempfile::tempdir().unwrap();
        write_clinic(directory.path(), &SyntheticOptions::default()).unwrap();
        let kinds = ["organizations", "practitioners", "locations", "patients", "records", "appointments"];
        let counts = kinds.map(|kind| read_ndjson(directory.path(), &format!("{kind}.ndjson")).len());
        assert_eq!(counts, [3, 12, 9, 40, 500, 300]);
        assert_eq!(read_ndjson(directory.path(), CONFLICTING_FILE).len(), 50);
        let appointments = read_ndjson(directory.path(), "appointments.ndjson");
        for (at, one) in appointments.iter().enumerate() {
            let (_, start, end) = occupied_slot(one);
            assert!(start < end);
            assert!(!appointments[..at].iter().any(|other| overlaps(one, other)), "booking {at} overlaps");
        }
        for one in read_ndjson(directory.path(), CONFLICTING_FILE) {
            assert!(appointments.iter().any(|other| overlaps(&one, other)));
        }
        let cpfs: BTreeSet<String> = read_ndjson(directory.path(), "patients.ndjson")
            .iter()
            .map(|patient| patient["identifier"][0]["value"].as_str().unwrap().to_owned())
            .collect();
        assert_eq!(cpfs.len(), 40);
        for found in cpfs {
            assert_eq!(cpf_with_check_digits(found[..9].parse().unwrap()), found);
        }
    }

    #[test]
    fn cpf_check_digits_are_those_of_known_numbers() {
        // The two usual examples, and one whose first digit comes out as ten.
        for known in ["11144477735", "52998224725", "46258753906", "76673084626"] {
            assert_eq!(cpf_with_check_digits(known[..9].parse().unwrap()), known);
        }
    }

    #[test]
    fn the_same_seed_gives_the_same_files() {
        let (a, b, c) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let options = SyntheticOptions::default();
        write_clinic(a.path(), &options).unwrap();
        write_clinic(b.path(), &options).unwrap();
        write_clinic(c.path(), &SyntheticOptions { seed: 1, ..options }).unwrap();
        for file in ["patients.ndjson", "records.ndjson", "appointments.ndjson", CONFLICTING_FILE] {
            let read = |directory: &Path| fs::read(directory.join(file)).unwrap();
            assert_eq!(read(a.path()), read(b.path()), "{file}");
            assert_ne!(read(a.path()), read(c.path()), "{file}");
        }
    }
}
