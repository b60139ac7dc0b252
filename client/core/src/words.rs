//! Normalises text: for searches that ignore case and accents, and for passwords.

use std::collections::HashMap;
use std::sync::LazyLock;

/// Each combining mark, with the Latin letters that it joins and the character that they form, from Unicode's
/// canonical compositions. Stored password hashes depend on it, so no pair may ever leave.
const COMPOSITIONS: &[(char, &str)] = &[
    ('\u{300}', "AÀ EÈ IÌ OÒ UÙ aà eè iì oò uù ÜǛ üǜ NǸ nǹ ĒḔ ēḕ ŌṐ ōṑ WẀ wẁ ÂẦ âầ ĂẰ ăằ ÊỀ êề ÔỒ ôồ ƠỜ ơờ"),
    ('\u{300}', "ƯỪ ưừ YỲ yỳ"),
    ('\u{301}', "AÁ EÉ IÍ OÓ UÚ YÝ aá eé ií oó uú yý CĆ cć LĹ lĺ NŃ nń RŔ rŕ SŚ sś ZŹ zź ÜǗ üǘ GǴ gǵ ÅǺ åǻ"),
    ('\u{301}', "ÆǼ æǽ ØǾ øǿ ÇḈ çḉ ĒḖ ēḗ ÏḮ ïḯ KḰ kḱ MḾ mḿ ÕṌ õṍ ŌṒ ōṓ PṔ pṕ ŨṸ ũṹ WẂ wẃ ÂẤ âấ ĂẮ ăắ ÊẾ êế"),
    ('\u{301}', "ÔỐ ôố ƠỚ ơớ ƯỨ ưứ"),
    ('\u{302}', "AÂ EÊ IÎ OÔ UÛ aâ eê iî oô uû CĈ cĉ GĜ gĝ HĤ hĥ JĴ jĵ SŜ sŝ WŴ wŵ YŶ yŷ ZẐ zẑ ẠẬ ạậ ẸỆ ẹệ"),
    ('\u{302}', "ỌỘ ọộ"),
    ('\u{303}', "AÃ NÑ OÕ aã nñ oõ IĨ iĩ UŨ uũ VṼ vṽ ÂẪ âẫ ĂẴ ăẵ EẼ eẽ ÊỄ êễ ÔỖ ôỗ ƠỠ ơỡ ƯỮ ưữ YỸ yỹ"),
    ('\u{304}', "AĀ aā EĒ eē IĪ iī OŌ oō UŪ uū ÜǕ üǖ ÄǞ äǟ ȦǠ ȧǡ ÆǢ æǣ ǪǬ ǫǭ ÖȪ öȫ ÕȬ õȭ ȮȰ ȯȱ YȲ yȳ GḠ gḡ"),
    ('\u{304}', "ḶḸ ḷḹ ṚṜ ṛṝ"),
    ('\u{306}', "AĂ aă EĔ eĕ GĞ gğ IĬ iĭ OŎ oŏ UŬ uŭ ȨḜ ȩḝ ẠẶ ạặ"),
    ('\u{307}', "CĊ cċ EĖ eė GĠ gġ Iİ ZŻ zż AȦ aȧ OȮ oȯ BḂ bḃ DḊ dḋ FḞ fḟ HḢ hḣ MṀ mṁ NṄ nṅ PṖ pṗ RṘ rṙ SṠ"),
    ('\u{307}', "sṡ ŚṤ śṥ ŠṦ šṧ ṢṨ ṣṩ TṪ tṫ WẆ wẇ XẊ xẋ YẎ yẏ ſẛ"),
    ('\u{308}', "AÄ EË IÏ OÖ UÜ aä eë iï oö uü yÿ YŸ HḦ hḧ ÕṎ õṏ ŪṺ ūṻ WẄ wẅ XẌ xẍ tẗ"),
    ('\u{309}', "AẢ aả ÂẨ âẩ ĂẲ ăẳ EẺ eẻ ÊỂ êể IỈ iỉ OỎ oỏ ÔỔ ôổ ƠỞ ơở UỦ uủ ƯỬ ưử YỶ yỷ"),
    ('\u{30a}', "AÅ aå UŮ uů wẘ yẙ"),
    ('\u{30b}', "OŐ oő UŰ uű"),
    ('\u{30c}', "CČ cč DĎ dď EĚ eě LĽ lľ NŇ nň RŘ rř SŠ sš TŤ tť ZŽ zž AǍ aǎ IǏ iǐ OǑ oǒ UǓ uǔ ÜǙ üǚ GǦ gǧ"),
    ('\u{30c}', "KǨ kǩ ƷǮ ʒǯ jǰ HȞ hȟ"),
    ('\u{30f}', "AȀ aȁ EȄ eȅ IȈ iȉ OȌ oȍ RȐ rȑ UȔ uȕ"),
    ('\u{311}', "AȂ aȃ EȆ eȇ IȊ iȋ OȎ oȏ RȒ rȓ UȖ uȗ"),
    ('\u{31b}', "OƠ oơ UƯ uư"),
    ('\u{323}', "BḄ bḅ DḌ dḍ HḤ hḥ KḲ kḳ LḶ lḷ MṂ mṃ NṆ nṇ RṚ rṛ SṢ sṣ TṬ tṭ VṾ vṿ WẈ wẉ ZẒ zẓ AẠ aạ EẸ eẹ"),
    ('\u{323}', "IỊ iị OỌ oọ ƠỢ ơợ UỤ uụ ƯỰ ưự YỴ yỵ"),
    ('\u{324}', "UṲ uṳ"),
    ('\u{325}', "AḀ aḁ"),
    ('\u{326}', "SȘ sș TȚ tț"),
    ('\u{327}', "CÇ cç GĢ gģ KĶ kķ LĻ lļ NŅ nņ RŖ rŗ SŞ sş TŢ tţ EȨ eȩ DḐ dḑ HḨ hḩ"),
    ('\u{328}', "AĄ aą EĘ eę IĮ iį UŲ uų OǪ oǫ"),
    ('\u{32d}', "DḒ dḓ EḘ eḙ LḼ lḽ NṊ nṋ TṰ tṱ UṶ uṷ"),
    ('\u{32e}', "HḪ hḫ"),
    ('\u{330}', "EḚ eḛ IḬ iḭ UṴ uṵ"),
    ('\u{331}', "BḆ bḇ DḎ dḏ KḴ kḵ LḺ lḻ NṈ nṉ RṞ rṟ TṮ tṯ ZẔ zẕ hẖ"),
];

/// Joins each Latin letter with the accents that follow it as separate characters, as Unicode's form NFC does.
/// Other scripts stay as they are.
pub fn compose(text: &str) -> String {
    // The result is never longer, so no copy of a password is left behind by a reallocation.
    let mut composed = String::with_capacity(text.len());
    for next in text.chars() {
        let mut pairs = COMPOSITIONS.iter().filter(|(mark, _)| *mark == next).flat_map(|(_, pairs)| pairs.split(' '));
        match composed.chars().next_back().and_then(|last| pairs.find_map(|pair| pair.strip_prefix(last))) {
            Some(joined) => {
                composed.pop();
                composed.push_str(joined);
            }
            None => composed.push(next),
        }
    }
    composed
}

/// Letters with a stroke, and ligatures, which Unicode does not take apart.
const SPELLINGS: [(char, &str); 9] =
    [('ø', "o"), ('ł', "l"), ('đ', "d"), ('ħ', "h"), ('ı', "i"), ('ß', "ss"), ('æ', "ae"), ('œ', "oe"), ('ð', "d")];

/// The letter under the outermost accent of each composed one.
static BASES: LazyLock<HashMap<char, char>> = LazyLock::new(|| {
    let pairs = COMPOSITIONS.iter().flat_map(|(_, pairs)| pairs.split(' '));
    pairs.filter_map(|pair| pair.chars().next_back().zip(pair.chars().next())).collect()
});

/// Lower case without the accents of any Latin letter: `Antônio` and `ANTONIO` are found alike, and so are `Dvořák` and `dvorak`.
pub fn fold(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for mut letter in text.chars().flat_map(char::to_lowercase) {
        if letter.is_ascii() {
            folded.push(letter);
            continue;
        }
        while let Some(base) = BASES.get(&letter) {
            letter = *base;
        }
        match SPELLINGS.iter().find(|(special, _)| *special == letter) {
            Some((_, spelled)) => folded.push_str(spelled),
            // Combining marks, for text that was typed decomposed.
            None => folded.extend(Some(letter).filter(|mark| !matches!(mark, '\u{300}'..='\u{36f}'))),
        }
    }
    folded
}

#[cfg(test)]
mod tests {
    use super::{compose, fold};

    #[test]
    fn separate_accents_join_their_letters() {
        assert_eq!(compose("mac\u{327}a\u{303} A\u{300} vie\u{323}\u{302}t"), "maçã À việt");
        for same in ["maçã", "\u{301}a", "q\u{303}", "密码"] {
            assert_eq!(compose(same), same);
        }
    }

    #[test]
    fn accents_and_case_do_not_matter() {
        assert_eq!(fold("Antônio GONÇALVES"), "antonio goncalves");
        assert_eq!(fold("Anto\u{302}nio"), "antonio");
        assert_eq!(fold("Dvořák NGUYỄN Łukasz Søren Ýr Weiß 李"), "dvorak nguyen lukasz soren yr weiss 李");
    }
}
