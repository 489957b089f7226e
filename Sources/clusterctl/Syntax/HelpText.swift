import Platform

/// The help texts, generated from the syntax of the commands.
enum HelpText {
    static let examples: [Syntax.Example] = [
        .init("clusterctl init", "Make this host a cluster"),
        .init("clusterctl deploy", "Deploy the compose.yaml of this directory"),
        .init("clusterctl service deploy web --image nginx --publish 8080:80", "Run one image, on port 8080"),
        .init("clusterctl logs --follow", "Follow the logs of its services"),
    ]

    /// The commands of daily work, with descriptions that fit one line.
    static let daily: KeyValuePairs<String, String> = [
        "status": "Show nodes, services and alerts at a glance",
        "deploy": "Build and deploy the Compose project in this directory",
        "logs": "Show the logs of the project, or of one service",
        "exec": "Run a command or a shell in a service or container",
        "env": "List or change the variables of the project",
        "restart": "Restart the project, or one service",
        "rollback": "Return the project to an earlier release",
        "open": "Open the project in a browser",
        "stack ls": "List stacks",
        "stack ps": "Show where the tasks of a stack run, and their states",
        "service deploy": "Run an image as a service, without a Compose file",
        "app install": "Install an application from a template",
        "dashboard": "Open the dashboard in a browser",
    ]

    /// The description of each noun.
    static let nouns: [String: String] = [
        "cluster": "Install, upgrade or remove Martlet on hosts through ssh",
        "service": "Run replicas of one image across the nodes",
        "stack": "Deploy and operate the services of a Compose project",
        "staging": "Run an isolated copy of a stack, refresh its data, and promote its images",
        "app":
            "Install applications from templates. Each is a stack, so ls, rm, logs and the other verbs of 'stack' work too",
        "git": "Deploy with git push", "log": "Search the logs of all nodes",
        "route": "Show the routes of the reverse proxy, and their access logs",
        "proxy": "Configure the reverse proxy and its HTTPS certificates",
        "alert": "List alerts, and send them to notification channels (receivers)",
        "task": "Inspect the replicas of services on all nodes",
        "job": "Run one-off and scheduled (cron) jobs", "node": "Add, drain and remove the hosts of the cluster",
        "network": "Manage networks, and test connections", "secret": "Store passwords and keys for services",
        "config": "Store files for services. For variables see 'stack env', and for Compose files 'stack config'",
        "image": "Manage the images of this node", "container": "Manage the containers of this node",
        "volume": "Create, move and snapshot volumes",
        "backup": "Back up and restore volumes and the cluster, and run restore tests (drills)",
        "system": "Show and free the disk space of this node", "kv": "Read and write the key-value store",
        "catalog": "Find and register service instances", "watch": "Run a command when keys or services change",
        "manager": "Manage managers, join tokens and the keys of the cluster", "user": "Manage users, and log in",
        "token": "Manage API tokens for programs", "import": "Migrate from Docker or Consul",
        "context": "Switch between clusters",
    ]

    /// Of one command.
    static func command(_ syntax: Syntax) -> String {
        var text = "Usage: \(usage(syntax))\n\n\(TextLayout.wrapped(syntax.summary))\n"
        for block in syntax.notes.flatMap(blocks) {
            switch block {
            case .paragraph(let words): text += "\n" + TextLayout.wrapped(words) + "\n"
            case .code(let lines): text += "\n" + indented(lines) + "\n"
            default: break
            }
        }
        if !syntax.positionals.isEmpty {
            text += "\nArguments:\n" + TextLayout.aligned(syntax.positionals.map { ($0.name, $0.help) })
        }
        if !syntax.options.isEmpty { text += "\nOptions:\n" + TextLayout.aligned(syntax.options.map(row)) }
        if !syntax.examples.isEmpty { text += section(syntax.examples) }
        let globals = Syntax.globals.map { "--" + $0.name }.joined(separator: ", ")
        return text + "\n" + TextLayout.wrapped("Global options: \(globals). Run 'clusterctl --help' to describe them.")
            + "\n"
    }

    /// Of a noun: its verbs.
    static func noun(_ noun: String, _ syntaxes: [Syntax]) -> String {
        let verbs = syntaxes.filter { $0.path.first == noun && $0.path.count > 1 }
        return "Usage: clusterctl \(noun) COMMAND\n\n\(TextLayout.wrapped(nouns[noun] ?? ""))\n\nCommands:\n"
            + TextLayout.aligned(verbs.map { ($0.path[1], $0.summary) })
            + "\nRun 'clusterctl \(noun) COMMAND --help' for help on a command.\n"
    }

    /// The help of the program: examples, the daily commands, the nouns, and the other commands of one word.
    static func overview(_ syntaxes: [Syntax]) -> String {
        let words = syntaxes.filter { $0.path.count == 1 && !daily.map(\.key).contains($0.path[0]) }
        let sections: [(title: String, rows: [(String, String)])] = [
            ("Daily", daily.map { ($0.key, $0.value) }),
            ("Management", CompletionWords(syntaxes).verbs.map { ($0.noun, nouns[$0.noun] ?? "") }),
            ("Other", words.map { ($0.path[0], $0.summary) }),
        ]
        let lists = sections.map { "\n\($0.title) commands:\n" + TextLayout.aligned($0.rows) }.joined()
        return "Usage: clusterctl [OPTIONS] COMMAND\n\nControl a Martlet cluster\n\(section(examples))\(lists)"
            + "\nGlobal options:\n" + TextLayout.aligned(Syntax.globals.map(row))
            + "\nRun 'clusterctl COMMAND --help' for help on a command.\n"
    }

    static func usage(_ syntax: Syntax) -> String {
        var words = ["clusterctl"] + syntax.path
        if syntax.passesOn { words.append("[OPTIONS]") }
        for positional in syntax.positionals {
            switch positional.arity {
            case .one: words.append(positional.name)
            case .optional: words.append("[\(positional.name)]")
            case .many: words.append("\(positional.name)...")
            case .any: words.append("[\(positional.name)...]")
            }
        }
        words += syntax.options.filter(\.isRequired).map { "--\($0.name) \($0.placeholder ?? "")" }
        if !syntax.passesOn, syntax.options.contains(where: { !$0.isRequired }) { words.append("[OPTIONS]") }
        if let trailing = syntax.trailing { words.append(syntax.passesOn ? "[\(trailing)]" : "[-- \(trailing)]") }
        return words.joined(separator: " ")
    }

    static func row(_ option: Syntax.Option) -> (String, String) {
        let short = option.short.map { "-\($0), " } ?? "    "
        let value = option.placeholder.map { " " + $0 } ?? ""
        let help = option.help + (option.aliases.isEmpty ? "" : ". Also " + option.aliases.joined(separator: " or "))
        return ("\(short)--\(option.name)\(value)", help + (option.isRepeated ? " (may be repeated)" : ""))
    }

    /// The paragraphs of a note, and between them the lines that begin with a space, as they were written.
    static func blocks(_ note: String) -> [ManualPage.Block] {
        var blocks: [ManualPage.Block] = []
        var (words, code) = ("", "")
        func end() {
            if !words.isEmpty { blocks.append(.paragraph(words)) }
            if !code.isEmpty { blocks.append(.code(code)) }
            (words, code) = ("", "")
        }
        for line in note.split(byte: "\n", omittingEmptySubsequences: false) {
            if line.isEmpty || line.hasPrefix(" ") != !code.isEmpty { end() }
            if line.hasPrefix(" ") {
                code += (code.isEmpty ? "" : "\n") + line.dropFirst(min(4, line.prefix { $0 == " " }.count))
            } else {
                words += (words.isEmpty ? "" : " ") + line
            }
        }
        end()
        return blocks
    }

    private static func section(_ examples: [Syntax.Example]) -> String {
        "\nExamples:\n" + examples.map { "  # \($0.help)\n  \($0.command)\n" }.joined(separator: "\n")
    }

    private static func indented(_ lines: String) -> String {
        lines.split(byte: "\n", omittingEmptySubsequences: false).map { "  " + $0 }.joined(separator: "\n")
    }
}

extension String {
    /// The text with spaces behind it up to a width in characters.
    func padded(to width: Int) -> String {
        self + String(repeating: " ", count: max(0, width - count))
    }
}
