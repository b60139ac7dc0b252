//! `plantao-web`, the web app of one unit.

fn main() -> std::process::ExitCode {
    plantao_web::main(plantao_web::embed_manual!("../../docs"))
}
