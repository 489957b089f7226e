import APIClient
import Model
import Platform

/// The reference of all commands, as a man page and as a page of the manual.
enum ReferencePage {
    static func page(_ syntaxes: [Syntax]) -> ManualPage {
        ManualPage(
            name: "clusterctl", section: 1, summary: "control a Martlet cluster", version: EngineAPI.product,
            blocks: introduction + commands(syntaxes) + closing)
    }

    private static let introduction: [ManualPage.Block] = [
        .section("Synopsis"),
        .code("clusterctl [GLOBAL OPTIONS] COMMAND [ARGUMENTS] [OPTIONS]"),
        .section("Description"),
        .paragraph(
            "'clusterctl' controls one node and its cluster through the API of 'clusterd'. Without '--host' or '--context' it "
                + "talks to the daemon on this machine."),
        .paragraph("'clusterctl COMMAND --help' shows the help of one command."),
        .section("Global options"),
        .paragraph("Every command accepts these options."),
        options(Syntax.globals),
    ]

    private static let closing: [ManualPage.Block] = [
        .section("Environment"),
        .entries(
            [
                .init("CLUSTER_HOST", "The daemon to talk to, as for '--host'."),
                .init("CLUSTER_CONTEXT", "The context to use, as for '--context'."),
                .init("CLUSTER_CERT_PATH", "The directory with the TLS files, as for '--tls'."),
                .init("CLUSTER_TOKEN", "An API token, which is sent over TLS only. See 'clusterctl token create'."),
                .init(BackupPassphrase.variable, "The passphrase of backups, which are then encrypted."),
            ], headings: ("Variable", "Meaning")),
        .section("Files"),
        .entries(
            [
                .init(Endpoint.defaultHost.replacing("unix://", with: ""), "The socket of the daemon on this machine."),
                .init("~/.config/martlet/contexts.json", "Contexts, as created by 'clusterctl context create'."),
            ], headings: ("File", "Meaning")),
        .section("Exit status"),
        .entries(
            [
                .init("0", "The command succeeded."),
                .init("\(Failure.Exit.failed)", "The command failed."),
                .init("\(Failure.Exit.usage)", "The command line is wrong."),
                .init("\(Failure.Exit.unreachable)", "No daemon could be reached."),
            ], headings: ("Status", "Meaning")),
        .section("See also"),
        .paragraph("'clusterd(8)'"),
    ]

    private static func commands(_ syntaxes: [Syntax]) -> [ManualPage.Block] {
        var blocks: [ManualPage.Block] = [.section("Cluster commands")]
        var noun: String?
        for syntax in syntaxes {
            if syntax.path.count > 1, syntax.path[0] != noun {
                noun = syntax.path[0]
                blocks.append(.section((noun == "kv" ? "key-value" : syntax.path[0]).firstUppercased + " commands"))
            }
            blocks += command(syntax)
        }
        return blocks
    }

    private static func command(_ syntax: Syntax) -> [ManualPage.Block] {
        var blocks: [ManualPage.Block] = [
            .subsection("clusterctl " + syntax.path.joined(separator: " ")), .paragraph(syntax.summary + "."),
            .code(HelpText.usage(syntax)),
        ]
        blocks += syntax.notes.flatMap(HelpText.blocks)
        if !syntax.positionals.isEmpty {
            blocks.append(
                .entries(syntax.positionals.map { .init($0.name, $0.help) }, headings: ("Argument", "Description")))
        }
        if !syntax.options.isEmpty { blocks.append(options(syntax.options)) }
        for example in syntax.examples { blocks += [.paragraph(example.help + ":"), .code(example.command)] }
        return blocks
    }

    private static func options(_ options: [Syntax.Option]) -> ManualPage.Block {
        .entries(
            options.map(HelpText.row).map { .init(String($0.0.drop { $0 == " " }), $0.1) },
            headings: ("Option", "Description"))
    }
}
