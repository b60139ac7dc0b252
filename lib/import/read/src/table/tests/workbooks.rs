//! XLS, ODS and HTML workbooks, and the notes and formatting of sheets.

use super::doubts::doubts;
use super::*;

const BOOKING: &str = "2 João Conceição, 03/05/2077 09:30 to 03/05/2077 10:00, Booked";

fn build_ods(styles: &str, rows: &str) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let header = ["Data", "Hora", "Paciente", "Profissional"].map(|title| ods_cell("", title)).concat();
    let content =
        format!(r#"<x>{styles}<t:table t:name="Agenda"><t:table-row>{header}</t:table-row>{rows}</t:table></x>"#);
    for (name, text) in [("mimetype", "application/vnd.oasis.opendocument.spreadsheet"), ("content.xml", &content)] {
        archive.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        archive.write_all(text.as_bytes()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn ods_cell(attributes: &str, text: &str) -> String {
    format!("<t:table-cell {attributes}><t:p>{text}</t:p></t:table-cell>")
}

fn ods_booking(repeated: u32, patient: &str) -> String {
    let day = ods_cell(r#"o:value-type="date" o:date-value="2077-05-03""#, "5/3/77");
    let time = ods_cell(r#"o:value-type="time" o:time-value="PT09H30M00S""#, "9:30 AM");
    format!(
        r#"<t:table-row t:number-rows-repeated="{repeated}">{day}{time}{patient}{}</t:table-row>"#,
        ods_cell("", "Ana Lima")
    )
}

#[test]
fn each_workbook_format_gives_the_same_booking() {
    let empty = r#"<t:table-row t:number-rows-repeated="1048000"><t:table-cell t:number-columns-repeated="16384"/></t:table-row>"#;
    let open = build_ods("", &(ods_booking(1, &ods_cell("", "João<t:s/>Conceição")) + empty));
    let page = "<html><style>td > p {}</style><TABLE><tr><th>Data<th>Hora<th colspan=2>Paciente<th>Profissional\
                <tr><td>03/05/2077<td>09:30<td><b>Jo&atilde;o</b>\n Concei&#231;ão<td><td>Ana Lima</table>";
    for bytes in [include_bytes!("agenda.xls").as_slice(), &open, page.as_bytes()] {
        assert_eq!(read_sheet(bytes, 0).summary(), [BOOKING]);
    }
}

#[test]
fn endless_row_repetition_fails_and_truncated_html_loses_its_last_row() {
    let endless = build_ods("", &ods_booking(u32::MAX, &ods_cell("", "Maria Silva")));
    let mut workbook = Workbook::open(Cursor::new(endless), 1 << 20, 1 << 20).unwrap();
    assert!(survey_table("a.ods#Agenda", &mut *workbook.rows(0), &Corrections::default()).is_err());
    let page = "<table><tr><td>Nome<td>Nascimento<td>Alergias<tr><td>Maria Silva<td>15/03/1985<td>dipi";
    assert_eq!(read_sheet(page.as_bytes(), 0).summary(), ["2 Truncated"]);
}

#[test]
fn struck_text_and_cell_notes_raise_questions() {
    let style = r#"<s:style s:name="x"><s:text-properties s:text-line-through-style="solid"/></s:style>"#;
    let noted =
        "<t:table-cell><o:annotation><t:p>Alérgica a iodo</t:p></o:annotation><t:p>Maria Silva</t:p></t:table-cell>";
    let rows = ods_booking(1, &ods_cell(r#"t:style-name="x""#, "João Souza")) + &ods_booking(1, noted);
    assert_eq!(
        doubts(read_sheet(&build_ods(style, &rows), 0)),
        ["waits: StruckThrough", "Booked", "AllergyIntolerance?"]
    );

    let struck = r#"<c s="3" t="inlineStr"><is><t>João Souza</t></is></c>"#;
    let rows = [["Data", "Hora", "Paciente", "Profissional"], ["03/05/2077", "09:30", struck, "Ana Lima"]];
    let bytes = build_xlsx("", &[(r#"name="Agenda""#, rows.map(|row| sheet_row(&row)).concat())]);
    assert_eq!(doubts(read_sheet(&bytes, 0)), ["waits: StruckThrough"]);
}

#[test]
fn a_note_in_rtf_is_stored_as_its_text() {
    let cell = r"{\rtf1\ansi{\fonttbl{\f0 Arial;}}\f0\fs20 Press\'e3o \b 12x8\b0\par Retorno\u8211?logo \{a\}}";
    assert_eq!(rich_text::rtf::rtf_to_text(cell).unwrap().unwrap().text, "Pressão 12x8\nRetorno–logo {a}");
}

#[test]
fn entities_are_decoded_and_the_legacy_text_is_kept() {
    let summaries = |outcome: TableResult| {
        let Item::Record(record) = outcome.items().remove(0) else { panic!("the row is a note") };
        let summary =
            |document: &[u8]| serde_json::from_slice::<serde_json::Value>(document).unwrap()["summary"].clone();
        [summary(&record.document), summary(record.identifying_document())]
    };
    for (cell, text, legacy_text) in [
        ("<p>N&atilde;o: dose &ge; 5&#150;10 &frac12;</p>", "Não: dose ≥ 5–10 ½", "Não: dose &ge; 5\u{96}10 &frac12;"),
        ("Flex&atilde;o &quot;boa&quot;", "Flexão \"boa\"", "Flex&atilde;o &quot;boa&quot;"),
        (
            "<ol start=3><li><p>gelo</p><ul><li>à noite</ul></li><li>repouso</li></ol>",
            "3. gelo\n- à noite\n4. repouso",
            "gelo\nà noite\nrepouso",
        ),
        (
            "<table><tr><th>Lado</th><th>D</th><th>E</th></tr><tr><td>Dor</td>\n<td></td><td><b>7</b></td></tr></table>",
            "Lado | D | E\nDor |  | 7",
            "Lado  D  E\nDor\n7",
        ),
        (
            "<head><style>p{}</style></head><!-- a > b --><p>Alta<o:p></o:p><img src='data:AA'></p><!-- x",
            "Alta[imagem não importada]\n<!-- x",
            "<head><style>p{}</style></head><!-- a > b -->\nAlta<o:p></o:p><img src='data:AA'>\n<!-- x",
        ),
        (r"{\rtf1\trowd Dor\par leve\cell\cell 7\cell\row Alta}", "Dor / leve |  | 7\nAlta", "Dor\nleve  7 \nAlta"),
        (r"{\rtf1\tab D\tab E\par Dor\tab\tab +}", "\tD\tE\nDor\t\t+", "D E\nDor  +"),
        ("<p>&nbsp;&nbsp;D&nbsp; &nbsp;E</p>\n  <p>a +</p>", "  D   E\na +", "D   E\na +"),
        ("<table><tr><td>A<br>B<td><br>sim</table>", "A / B | – / sim", "A\nB\nsim"),
        ("<ul><li aria-checked='true'>A</li><li data-checked='false'>B</li></ul>", "[x] A\n[ ] B", "A\nB"),
        (
            r"{\rtf1\trowd\cellx1\cellx2\cellx3 M\cell D\cell E\cell\row\trowd\cellx2\cellx3 Dor\cell 7\cell\row}",
            "M | D | E\nDor | ← | 7",
            "M D E \nDor 7",
        ),
        (
            "<table><tr><td rowspan=2>Ombro<td>Flex<td>90<tr><td>Abd<td>80<tr><td colspan='2'>Dor<td>7</table>",
            "Ombro | Flex | 90\n↑ | Abd | 80\nDor | ← | 7",
            "Ombro Flex 90\nAbd 80\nDor 7",
        ),
        (
            "<ol><li data-list='bullet'>A</li><li>B</li><li class='ql-indent-1'>C</li><li>D</li><li data-list='unchecked'>E</li></ol>",
            "• A\n1. B\n- a. C\n2. D\n[ ] E",
            "A\nB\nC\nD\nE",
        ),
        ("<ol type='I'><li value=14>A</li></ol><ul data-checked='true'><li>B</li></ul>", "xiv. A\n[x] B", "A\nB"),
        (
            "<p>Dor;febre;frio</p>\n<p>N&atilde;o est&aacute;</p>\n<p>a;b;c</p>",
            "Dor;febre;frio\nNão está\na;b;c",
            "Dor;febre;frio\nNão está\na;b;c",
        ),
        ("{\\rtf1 Ver {\\*\\shppict{\\pict 89}}{\\nonshppict{\\pict 01}}}\0", "Ver [imagem não importada]", "Ver \0"),
        ("\tD\tE\nDor\t\t+", "\tD\tE\nDor\t\t+", "D\tE\nDor\t\t+"),
        (
            "<p>Mapa <!--[if gte vml 1]><v:imagedata/><![endif]--></p>",
            "Mapa [imagem não importada]",
            "Mapa <!--[if gte vml 1]><v:imagedata/><![endif]-->",
        ),
        (
            r"{\rtf1{\field{\*\fldinst HYPERLINK https://lab.example/1}{\fldrslt laudo}}}",
            "<https://lab.example/1> laudo",
            "laudo",
        ),
        (
            "<p>Suspender:</p><ul><li>AAS</li></ul><p>Dipirona</p>",
            "Suspender:\n• AAS\nDipirona",
            "Suspender:\nAAS\nDipirona",
        ),
        (r"{\rtf1 D\tab E\par \tab 6 U}", "D\tE\n\t6 U", "D E\n 6 U"),
        (r"{\rtf1 PA\tab 12x8}", "PA 12x8", "PA 12x8"),
        ("P&D; dor & febre", "P&D; dor & febre", "P&D; dor & febre"),
        (r"{\rtf1 Andou 5\rquote  \ldblquote bem\rdblquote\page Alta}", "Andou 5’ “bem”\nAlta", "Andou 5 bemAlta"),
    ] {
        let outcome = read_table(&format!("Paciente;Data;Evolução\nAna;15/01/2025;\"{cell}\"\n"));
        assert_eq!(summaries(outcome), [text, legacy_text]);
    }
    let page = |cell| {
        let page = format!("<table><tr><td>Paciente<td>Data<td>Evolução<tr><td>Ana<td>15/01/2025<td>{cell}</table>");
        read_sheet(page.as_bytes(), 0)
    };
    assert_eq!(summaries(page("dose &le; 2 m<sup>2</sup>")), ["dose ≤ 2 m2", "dose &le; 2 m2"]);
    for cell in ["10<sup>3</sup> cópias", "100 <font face=Symbol>m</font>s"] {
        assert_eq!(page(cell).summary(), ["2 FormattedText"], "{cell}");
    }
}

#[test]
fn a_note_whose_formatting_changes_its_meaning_is_refused() {
    let note = |cell: &str| read_table(&format!("Paciente;Data;Evolução\nAna;15/01/2025;{cell}\n")).summary();
    for cell in [
        r"{\rtf1 Usa \strike dipirona\strike0  paracetamol}",
        r"{\rtf1 Carga de 10\super 3\nosupersub  c\'f3pias}",
        r"{\rtf1 Carga de 10\up6 3\up0  UFC}",
        r"{\rtf1{\fonttbl{\f0 Arial}{\f1\fcharset161 Calibri}}Vit D 50 {\f1\'ec}g}",
        r"{\rtf1 Melhorou \u-10179?\u-8694?}",
        "<p>10<span style='vertical-align: super'>3</span> UFC</p>",
        "<p>Dose 10<span style='display:none'>0</span> mg</p>",
        "<ol reversed><li>Dois</li><li>Um</li></ol>",
        "<p>Dose <span class='ql-formula' data-value='10^3'></span> UI</p>",
        r"{\rtf1{\pict 89}}",
        r"{\rtf1\mac Press\'8bo}",
        r"{\rtf1\ansi\ansicpg850 Press\'c6o}",
        r"{\rtf1\ansi\uc0 Dose \u8805 50 mg}",
        r"{\rtf1{\fonttbl{\f0 Arial}{\f1\fcharset2 Symbol}}TENS 100 {\f1 m}s}",
        r"{\rtf1 Joelho{\footnote evitar carga}}",
        r"{\rtf1{\*\pn\pnlvlbody\pndec}Ponte\par Prancha}",
        r"{\rtf1 Gestante {\field{\*\fldinst FORMCHECKBOX}{\fldrslt}}}",
        r"{\rtf1 Joelho{\shp{\*\shpinst{\shptxt evitar carga}}}}",
        r"{\rtf1 Flex\'e3o do joe",
        r"{\rtf1\ansi Flex\'c6o do p\'82}",
        r"{\rtf1 Dose {\field{\*\fldinst SYMBOL 179 \\f Symbol}{\fldrslt}} 5}",
        &format!(r"{{\rtf1 {}\rquote}}", "longo ".repeat(9_000)),
        "<p>100 <font face=Symbol>m</font>s</p>",
        &format!("<style>{}</style><p>Alta</p>", "p{} ".repeat(20_000)),
        "<p>Usa <span style='text-decoration: line-through'>dipirona</span></p>",
    ] {
        assert_eq!(note(cell), ["2 FormattedText"], "{cell}");
    }
    for cell in [
        r"{\rtf1\ansi\ansicpg1252\uc1{\stylesheet{\strike x}}\strike0 Press\'e3o em 2 m\super 2}",
        r"{\rtf1\ansi\ansicpg1250 Press\u227\'61o}",
        r"{\rtf1{\fonttbl{\f0 Arial}{\f1\fcharset2 Symbol}}{\f1\'b7\tab}Gelo}",
        "<p>Usa <s>dipirona</s></p>",
        "\"<p>Um</p><div><span style='display: none'>&nbsp;</span></div><p>Dois</p>\"",
        "<p><span style='font-family:Symbol'><span>·<span> </span></span></span>Gelo</p>",
    ] {
        assert_eq!(note(cell), note("Texto simples"), "{cell}");
    }
}
