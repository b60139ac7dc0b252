//! The diagram of the cluster, and its description in words. This module does no I/O.
//!
//! ```text
//!       [off-site]
//!       /        \
//!   [unit] ──── [unit]      further places fill the two columns, and their links bend through the gap
//! ```

use askama::Template;
use plantao_proto::public::v1::{self, protection_place::State};

const WIDTH: usize = 400;
const BOX_WIDTH: usize = 168;
const BOX_HEIGHT: usize = 76;
/// The vertical distance from the top of the off-site node to the first row. `ROW_HEIGHT` is the distance between rows.
const FIRST_ROW: usize = 116;
const ROW_HEIGHT: usize = 88;
/// A longer name would overflow its box.
const NAME_CHARS_MAX: usize = 14;
/// A cluster with more nodes shows only the links of its first node, and the links that are cut between running nodes.
const FULLY_LINKED_MAX: usize = 5;

#[derive(Template)]
#[template(path = "protection_network.html")]
pub(super) struct ClusterDiagram<'a> {
    height: usize,
    boxes: Vec<NodeBox<'a>>,
    /// Each link's CSS class and SVG path.
    links: Vec<(&'static str, String)>,
    sentences: Vec<String>,
}

struct NodeBox<'a> {
    place: &'a v1::ProtectionPlace,
    x: usize,
    y: usize,
    is_on_top: bool,
}

/// Returns the CSS class, the symbol and the label of a node's state.
pub(super) fn node_badge(place: &v1::ProtectionPlace) -> (&'static str, &'static str, &'static str) {
    match place.state() {
        State::Works => ("good", "✓", "Funcionando"),
        State::Silent => ("bad", "✕", "Não responde"),
        State::CutOff => ("warn", "!", "Sem a rede"),
        State::Unfit => ("warn", "!", "Com defeito"),
        State::Unspecified => ("mute", "–", "Sem informação"),
    }
}

impl<'a> ClusterDiagram<'a> {
    pub(super) fn new(report: &'a v1::GetProtectionResponse) -> Self {
        let top = report.places.iter().find(|place| place.off_site);
        let mut boxes =
            Vec::from_iter(top.map(|place| NodeBox { place, x: (WIDTH - BOX_WIDTH) / 2, y: 0, is_on_top: true }));
        for (nth, place) in report.places.iter().filter(|place| Some(*place) != top).enumerate() {
            let y = top.map_or(0, |_| FIRST_ROW) + nth / 2 * ROW_HEIGHT;
            boxes.push(NodeBox { place, x: nth % 2 * (WIDTH - BOX_WIDTH), y, is_on_top: false });
        }
        let mut links = Vec::new();
        let mut sentences = describe_next_failure(&report.places);
        for link in &report.links {
            let mut ends =
                boxes.iter().filter(|one| [link.one_node_id, link.other_node_id].contains(&one.place.node_id));
            let (Some(one), Some(other)) = (ends.next(), ends.next()) else { continue };
            let both_work = [one, other].iter().all(|end| end.place.state() == State::Works);
            let is_gone = [one, other].iter().any(|end| end.place.state() == State::Silent);
            let class = match link.relay_node_id {
                _ if !link.works || is_gone => "cut",
                0 => "direct",
                _ => "relayed",
            };
            if both_work && !link.works {
                sentences.push(format!("A conexão entre {} e {} caiu.", one.place.name, other.place.name));
            }
            if boxes.len() <= FULLY_LINKED_MAX || one.place == boxes[0].place || (both_work && !link.works) {
                links.push((class, one.path_to(other)));
            }
        }
        Self { height: boxes.last().map_or(0, |last| last.y + BOX_HEIGHT), boxes, links, sentences }
    }

    /// Returns the legend for the kinds of link that are drawn.
    fn legend(&self) -> Vec<(&'static str, &'static str)> {
        let all = [("direct", "conexão"), ("relayed", "por meio de outro computador"), ("cut", "sem conexão")];
        all.into_iter().filter(|(class, _)| self.links.iter().any(|(drawn, _)| drawn == class)).collect()
    }
}

impl NodeBox<'_> {
    fn name(&self) -> String {
        let name = &self.place.name;
        if name.chars().count() > NAME_CHARS_MAX { format!("{name:.0$}…", NAME_CHARS_MAX - 1) } else { name.clone() }
    }

    fn role(&self) -> String {
        let kind = if self.place.off_site { "externo" } else { "unidade" };
        match (self.place.leads, self.place.can_take_over) {
            (true, _) => format!("{kind} · coordena"),
            (_, true) => format!("{kind} · pode assumir"),
            _ => kind.to_owned(),
        }
    }

    /// Returns a link's SVG path. It runs between the centres of the boxes, which are drawn over its ends.
    fn path_to(&self, other: &Self) -> String {
        let [(x1, y1), (x2, y2)] = [self, other].map(|end| (end.x + BOX_WIDTH / 2, end.y + BOX_HEIGHT / 2));
        if y1 == y2 || (self.is_on_top && other.y == FIRST_ROW) {
            return format!("M{x1} {y1}L{x2} {y2}");
        }
        let [from, to] = [x1, x2].map(|x| x.clamp(BOX_WIDTH, WIDTH - BOX_WIDTH));
        format!("M{from} {y1}C{middle} {y1} {middle} {y2} {to} {y2}", middle = WIDTH / 2)
    }
}

/// Describes the consequences if one more server stops.
fn describe_next_failure(places: &[v1::ProtectionPlace]) -> Vec<String> {
    let names = |holds: fn(&v1::ProtectionPlace) -> bool| {
        Vec::from_iter(places.iter().filter(|place| holds(place)).map(|place| place.name.as_str())).join(" ou ")
    };
    let (leader, successors, needed) = (names(|it| it.leads), names(|it| it.can_take_over), names(|it| it.needed));
    if leader.is_empty() {
        return vec!["Daqui, não dá para saber se algum computador coordena a rede.".to_owned()];
    }
    let sentences = [
        (!successors.is_empty())
            .then(|| format!("Se o computador {leader} parar, outro assume em segundos: {successors}.")),
        (!needed.is_empty()).then(|| format!("Se {needed} parar agora, o trabalho deixa de ser confirmado.")),
    ];
    sentences.into_iter().flatten().collect()
}
