//! Both programs choose their language by `--lang`, then `PLANTAO_LANG`, then the locale, also into a pipe.

use plantao_test_harness::cluster::output_text;
use plantao_test_harness::programs;
use std::process::Command;

/// The environment, the flag, and whether they give Portuguese.
const CASES: [(&str, &str, bool); 16] = [
    ("", "", false),
    ("LANG=C", "", false),
    ("LANG=POSIX", "", false),
    ("LANG=es_AR.UTF-8", "", false),
    ("LANG=ptx_XX", "", false),
    ("LANGUAGE=pt_BR LANG=en_US.UTF-8", "", false),
    ("LANG=pt_BR.UTF-8", "", true),
    ("LANG=pt_PT@euro", "", true),
    ("LC_MESSAGES=C LANG=pt_BR", "", false),
    ("LC_ALL=pt LC_MESSAGES=en_US", "", true),
    ("LC_ALL= LC_MESSAGES= LANG=pt_BR", "", true),
    ("PLANTAO_LANG=en LC_ALL=pt_BR", "", false),
    ("PLANTAO_LANG=pt-br LC_ALL=C", "", true),
    ("PLANTAO_LANG=pt-br", "--lang en", false),
    ("PLANTAO_LANG=en", "--lang=pt-br", true),
    ("", "--lang pt", true),
];

#[test]
fn output_language_follows_flag_then_environment_then_locale() {
    let empty = tempfile::tempdir().unwrap();
    for (program, line, english, portuguese) in [
        (programs::cli_path(), "--help", "Usage:", "Uso:"),
        (programs::cli_path(), "statsu", "unrecognized subcommand", "comando desconhecido"),
        (programs::cli_path(), "status", "error PLT-", "erro PLT-"),
        (programs::daemon_path(), "--help", "Usage:", "Uso:"),
        (programs::daemon_path(), "statsu", "unrecognized subcommand", "comando desconhecido"),
        (programs::daemon_path(), "demo --dir /dev/null/demo", "cannot ", "não foi possível "),
    ] {
        for (environment, flag, is_portuguese) in CASES {
            let mut command = Command::new(program);
            command.env_clear().env("HOME", empty.path()).args(flag.split_whitespace()).args(line.split(' '));
            command.envs(environment.split_whitespace().filter_map(|setting| setting.split_once('=')));
            let text = output_text(&command.output().unwrap());
            let found = (text.contains(english), text.contains(portuguese));
            assert_eq!(found, (!is_portuguese, is_portuguese), "{environment} {program} {flag} {line}: {text}");
        }
    }
}
