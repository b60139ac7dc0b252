//! The members of FHIR's types, from `shapes.txt`.

use std::collections::HashMap;
use std::sync::LazyLock;

static SHAPES: LazyLock<HashMap<&str, Vec<MemberRule>>> = LazyLock::new(|| {
    let mut shapes = HashMap::<_, Vec<_>>::new();
    let mut current = "";
    for word in include_str!("shapes.txt").lines().filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace)
    {
        match word.split_once(':') {
            Some((marked, types)) => shapes.entry(current).or_default().push(MemberRule::new(marked, types)),
            None => current = word,
        }
    }
    let (element, resource) = (shapes["Element"].clone(), shapes["DomainResource"].clone());
    for members in shapes.values_mut() {
        if is_resource(members) {
            members.extend(&resource);
        }
        members.extend(&element);
    }
    shapes
});

#[derive(Clone, Copy)]
pub(super) struct MemberRule {
    pub(super) name: &'static str,
    pub(super) is_required: bool,
    pub(super) is_list: bool,
    types: &'static str,
}

impl MemberRule {
    fn new(marked_name: &'static str, types: &'static str) -> Self {
        let name = marked_name.trim_end_matches(['!', '*', '+']);
        Self { name, is_required: marked_name.ends_with(['!', '+']), is_list: marked_name.ends_with(['*', '+']), types }
    }

    /// Returns this member's type for the JSON name `json_name`, such as `string` for `valueString`.
    pub(super) fn type_for_name(&self, json_name: &str) -> Option<&'static str> {
        let Some(stem) = self.name.strip_suffix("[x]") else { return (self.name == json_name).then_some(self.types) };
        let chosen = json_name.strip_prefix(stem).filter(|rest| rest.starts_with(char::is_uppercase))?;
        self.types.split('|').find(|name| name.eq_ignore_ascii_case(chosen) && name[1..] == chosen[1..])
    }
}

pub(super) fn members_of_type(type_name: &str) -> Option<&'static [MemberRule]> {
    SHAPES.get(type_name).map(Vec::as_slice)
}

pub(super) fn is_resource(members: &[MemberRule]) -> bool {
    members.iter().any(|member| member.name == "resourceType")
}
