//! Compares telephone numbers, which are stored as the digits that somebody typed.
//!
//! ```text
//! [00] [carrier] [55] [0] [carrier] [area] number      the number has 8 digits, or 9 for a mobile phone
//! ```
//! Apart from the zeros, everything before the number comes in pairs of digits.
//! So the count of digits tells where the number begins.

/// The number of final digits that every way of writing a telephone number shares.
pub(crate) const LOCAL_DIGITS: usize = 8;

/// Whether a search for `typed` finds `stored`: it is the same number, or its last digits. Both are ASCII digits.
pub(crate) fn phone_matches(typed: &str, stored: &str) -> bool {
    stored.ends_with(typed) || typed.ends_with(stored) || is_same_number(typed, stored)
}

fn is_same_number(one: &str, other: &str) -> bool {
    let (Some((area, number)), Some((other_area, other_number))) = (split_area_code(one), split_area_code(other))
    else {
        return false;
    };
    number == other_number && (area.is_empty() || other_area.is_empty() || area == other_area)
}

/// Splits a telephone number into its area code, which may be empty, and its local number.
fn split_area_code(digits: &str) -> Option<(&str, &str)> {
    let digits = digits.trim_start_matches('0');
    // Old lists write "+55 (011)".
    let digits = digits.strip_prefix("550").filter(|rest| rest.len() >= LOCAL_DIGITS + 2).unwrap_or(digits);
    let (before, number) = digits.split_at_checked(digits.len().checked_sub(LOCAL_DIGITS + digits.len() % 2)?)?;
    // Mobile numbers began with 6 to 9 before they got a ninth digit, and old registrations still lack it.
    let short = number.strip_prefix('9').filter(|rest| rest.len() == LOCAL_DIGITS && *rest >= "6");
    Some((before.get(before.len().saturating_sub(2)..)?, short.unwrap_or(number)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spellings(area: &str, number: &str) -> Vec<String> {
        let before = ["", "0", "021", "015", "55", "550", "55021", "0055", "002155"];
        before.iter().map(|before| format!("{before}{area}{number}")).chain([number.to_owned()]).collect()
    }

    #[test]
    fn all_spellings_of_a_phone_number_match_each_other() {
        for area in ["11", "19", "55"] {
            let mobile = [spellings(area, "988887777"), spellings(area, "88887777")].concat();
            for all in [mobile, spellings(area, "33334444"), spellings(area, "55012345"), spellings(area, "931112222")]
            {
                for (typed, stored) in all.iter().flat_map(|typed| all.iter().map(move |stored| (typed, stored))) {
                    assert!(phone_matches(typed, stored), "{typed} {stored}");
                }
            }
        }
        assert!(phone_matches("7777", "5511988887777"));
    }

    #[test]
    fn different_area_code_or_number_does_not_match() {
        for (typed, stored) in [
            ("021988887777", "5511988887777"),
            ("02121988887777", "11988887777"),
            ("011988887778", "5511988887777"),
            ("01133334444", "5511933334444"),
            ("8888", "11988887777"),
            ("0000", "11988887777"),
        ] {
            assert!(!phone_matches(typed, stored), "{typed} {stored}");
        }
    }
}
