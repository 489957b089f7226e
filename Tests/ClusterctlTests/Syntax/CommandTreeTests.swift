import Testing

@testable import clusterctl

@Suite struct CommandTreeTests {
    private func path(_ line: String) throws -> ([String], [String]) {
        guard case .run(let command, let rest) = try CommandTree.resolve(line.split(separator: " ").map(String.init))
        else {
            return ([], [])
        }
        return (command.syntax.path, rest)
    }

    private func help(_ line: String) throws -> String {
        guard case .help(let text) = try CommandTree.resolve(line.split(separator: " ").map(String.init)) else {
            return ""
        }
        return text
    }

    @Test func findsCommands() throws {
        #expect(try path("service ls -q") == (["service", "ls"], ["-q"]))
        #expect(try path("--host unix:///x service ps web") == (["service", "ps"], ["--host", "unix:///x", "web"]))
        #expect(try path("-H unix:///x --format json status") == (["status"], ["-H", "unix:///x", "--format", "json"]))
        #expect(try path("init --advertise-addr 1.2.3.4") == (["init"], ["--advertise-addr", "1.2.3.4"]))
    }

    @Test func helpWorksInEveryPosition() throws {
        #expect(try help("").contains("Usage: clusterctl"))
        #expect(try help("--help").contains("Management commands:"))
        #expect(try help("service").contains("deploy"))
        #expect(try help("service --help").contains("rollback"))
        #expect(
            try help("help service deploy").hasPrefix("Usage: clusterctl service deploy NAME --image IMAGE [OPTIONS]"))
        #expect(try help("help init").hasPrefix("Usage: clusterctl init"))
        #expect(try help("--help node ls").hasPrefix("Usage: clusterctl node ls"))
    }

    @Test(arguments: [
        ("service delete web", ["service", "rm"]), ("kv delete a", ["kv", "rm"]), ("kv set a b", ["kv", "put"]),
        ("node list", ["node", "ls"]), ("ps -a", ["container", "ls"]), ("images", ["image", "ls"]),
    ])
    func wordsOfOtherProgramsAreUnderstood(_ line: String, _ command: [String]) throws {
        #expect(try path(line).0 == command)
    }

    @Test(arguments: ["service create --name web nginx", "apply -f a.yaml", "swarm init", "swarm join-token worker"])
    func commandsWithOtherArgumentsAreNamed(_ line: String) {
        let error = #expect(throws: UsageError.self) { try path(line) }
        #expect(error?.message.contains("Use 'clusterctl ") == true, "\(String(describing: error))")
    }

    @Test func aliasesLeadToCommands() throws {
        for verb in ["delete", "list", "show"] { #expect(try !path("config \(verb) a").0.isEmpty) }
        #expect(try help("--version").hasPrefix("clusterctl ") && help("-v") == help("--version"))
    }

    @Test(arguments: [
        ("servce ls", "Did you mean 'service'?"), ("service depoly", "Did you mean 'deploy'?"),
        ("ndoe", "Did you mean 'node'?"), ("stak logs", "Did you mean 'stack'?"),
        ("frobnicate", "unknown command 'clusterctl frobnicate'"), ("help frobnicate", "unknown command"),
        ("--fromat json", "Did you mean --format?"),
    ])
    func mistypedWordsGetASuggestion(_ line: String, _ message: String) {
        let error = #expect(throws: UsageError.self) {
            try CommandTree.resolve(line.split(separator: " ").map(String.init))
        }
        #expect(error?.message.contains(message) == true, "\(String(describing: error))")
    }

    @Test(arguments: CommandTree.syntaxes)
    func everyCommandHasCompleteHelp(_ syntax: Syntax) {
        let help = HelpText.command(syntax)
        #expect(help.hasPrefix("Usage: clusterctl \(syntax.path.joined(separator: " "))"))
        #expect(!syntax.summary.isEmpty && !syntax.summary.hasSuffix("."))
        let options = syntax.options + Syntax.globals
        #expect(Set(options.map(\.name)).count == options.count, "two options of one name")
        let spellings = options.flatMap(\.spellings)
        #expect(Set(spellings).count == spellings.count, "two options of one spelling")
        for line in help.split(separator: "\n") where !line.hasPrefix(" ") && !line.hasPrefix("Usage:") {
            #expect(line.count <= 80, "wider than a terminal: \(line)")
        }
        for option in options { #expect(!option.help.isEmpty && help.contains("--\(option.name)")) }
    }

    @Test func commandsAreUnique() {
        let paths = CommandTree.syntaxes.map { $0.path.joined(separator: " ") }
        #expect(Set(paths).count == paths.count)
    }
}
