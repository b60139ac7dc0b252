//! Finding people and times at reception.

use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};

#[test]
fn reception_cli_finds_and_merges_patients_and_books_in_local_time() {
    let site = SimulatedSite::with_three_servers();
    let cli = issue_program_command(&site, "software", "--role integration");
    let run = |line: &str| site.run(OFFICE, &format!("{cli} {line}"));
    let count = |line: &str, key: &str| site.run_json(OFFICE, &format!("{cli} {line}"))[key].as_array().unwrap().len();
    run(
        "patient register --id maria --unit centro --name 'Maria Aparecida da Silva' --birth-date 01/01/1980 --cpf 529.982.247-25",
    );
    site.repeat_until(
        OFFICE,
        &format!("{cli} patient amend maria --seen-version 9 --phone '11 98888-7777'"),
        6,
        "PLT-1203",
    );
    run("patient amend maria --seen-version 1 --phone '11 98888-7777'");
    for text in
        ["maria silva", "7777", "+55 11 98888-7777", "0 21 11 98888-7777", "(0xx11) 98888-7777", "529.982.247-25"]
    {
        assert_eq!(count(&format!("patient find '{text}'"), "patients"), 1, "{text}");
    }
    run("patient register --unit centro --name 'Rui Dias' --phone '+55 (19) 3333-4444'");
    for (text, found) in [("019 3333-4444", 1), ("0 15 19 3333 4444", 1), ("0055 19 33334444", 1), ("011 3333-4444", 0)]
    {
        assert_eq!(count(&format!("patient find --phone '{text}'"), "patients"), found, "{text}");
    }
    assert_eq!(count("patient find 8888", "patients"), 0);

    let room = |name: &str| format!("plantao room add centro-sala-1 --unit centro --name '{name}'");
    let same = site.run(OFFICE, &room("Sala 1"));
    assert!(same.contains("já estava assim") && same.contains("Sala 1 (centro-sala-1)"), "{same}");
    site.repeat_until(OFFICE, &room("Laser"), 11, "--name é “Sala 1”");
    assert_eq!(site.run_json(OFFICE, &room("Sala 1"))["write"]["differs"], false);

    let warning = run("patient register --id outra --unit centro --name 'MARIA SILVA' --birth-date 1980-01-01");
    run("unit zone centro America/Manaus");
    run(
        "agenda book --id a --patient outra --unit centro --practitioner centro-prof-1 --room centro-sala-1 --start '2031-11-24 23:15' --end '2031-11-24 23:45'",
    );
    let (_, suggested) = warning.lines().find_map(|line| line.split_once("plantao ")).expect(&warning);
    run(&format!("{suggested} --yes"));
    assert_eq!(count("patient find maria", "patients"), 1);
    assert!(run("agenda list --unit centro --from 2031-11-24").contains("24/11/2031 23:15"));
    assert!(run("agenda list --patient maria --from 2031-11-24 --to 2031-11-25 -o json").contains("2031-11-25T03:15"));
    run("agenda no-show a --seen-version 1");
    run("agenda reopen a --seen-version 2");

    site.run(
        OFFICE,
        "for n in 1 2 3 4 5; do (head -c 128 /dev/zero; echo DICM slice $n) >$n.dcm; done; touch -d 2026-01-01 *.dcm",
    );
    run(
        "consent grant --id c --patient outra --unit centro --purpose clinical-images --from 2026-01-01 --document 1.dcm",
    );
    for files in ["1", "2", "3", "4", "5", "3", "*"] {
        run(&format!("image put --patient maria --consent c --visit a --kind ct {files}.dcm"));
    }
    let photo = plantao_test_harness::clinic::gallery::sample_png(100);
    std::fs::write(site.path(OFFICE).join("half.png"), &photo[..photo.len() / 2]).unwrap();
    let (exit, output) =
        site.spawn(OFFICE, &format!("{cli} image put --patient maria --consent c half.png")).wait_for_exit_code();
    assert!(exit == 1 && output.contains("PLT-9120") && output.contains("half.png"), "{exit}: {output}");
    assert_eq!(count("image list --patient outra", "images"), 5);
    super::pictures::check_image_commands(&site, &cli);
}
