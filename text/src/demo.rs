//! What the demonstration prints on a terminal. Its control room has the rest.

crate::sentences::sentences! {
    starting() =
        "Plantão: iniciando três nós e uma clínica de demonstração neste computador…",
        "Plantão: starting three nodes and a demo clinic on this computer…";
    ready(address) =
        "\nAbra a sala de controle, tire um nó da tomada e veja outro assumir:\n\n    {address}\n\nCtrl-C para parar.",
        "\nOpen the control room, pull a node's plug, and watch another take over:\n\n    {address}\n\nPress Ctrl-C to stop.";
    stopping() = "\nParando em ordem (Ctrl-C de novo: já).", "\nStopping the nodes. A second Ctrl-C ends them at once.";
}
