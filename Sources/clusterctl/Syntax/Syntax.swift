/// The syntax of a command. The parser, the help texts, the reference pages and the shell completion read it.
struct Syntax: Sendable {
    /// The words of the command: a noun and a verb, or a single word.
    var path: [String]
    /// One line for the list of verbs.
    var summary: String
    var positionals: [Positional] = []
    var options: [Option] = []
    /// The arguments behind `--`, which are passed on unchanged, such as `COMMAND ARG...`; nil if there may be none.
    var trailing: String?
    /// Whether that also follows the last positional argument directly, as in docker's commands: options then stand before it.
    var passesOn = false
    /// Further paragraphs of the help text. Lines that begin with a space keep their breaks.
    var notes: [String] = []
    var examples: [Example] = []

    /// Options that every command accepts.
    static let globals: [Option] = [
        .value(
            "host", short: "H", "HOST",
            "Daemon to connect to, unix://PATH, tcp://IP:PORT or ssh://USER@HOST ($CLUSTER_HOST)"),
        .value("context", "NAME", "Context to use, see 'clusterctl context' ($CLUSTER_CONTEXT)"),
        .value(
            "tls", "DIR", "Directory with ca.pem, cert.pem and key.pem for connections over TCP ($CLUSTER_CERT_PATH)"),
        .value("tls-ca", "FILE", "CA certificate that verifies the daemon (default DIR/ca.pem)"),
        .value("tls-cert", "FILE", "Client certificate (default DIR/cert.pem)"),
        .value("tls-key", "FILE", "Private key of the client certificate (default DIR/key.pem)"),
        .value("format", "FORMAT", "Output format: table, json or a template such as '{{.Name}}'"),
        .flag("help", short: "h", "Show help"),
    ]

    /// A command line that users can copy, and what it does.
    struct Example: Sendable {
        var command: String
        var help: String

        init(_ command: String, _ help: String) {
            self.command = command
            self.help = help
        }
    }

    /// An argument identified by its position.
    struct Positional: Sendable {
        enum Arity: Sendable { case one, optional, many, any }

        var name: String
        var help: String
        var arity = Arity.one

        init(_ name: String, _ help: String, _ arity: Arity = .one) {
            self.name = name
            self.help = help
            self.arity = arity
        }
    }

    /// An argument identified by its name. Without a placeholder it is a flag.
    struct Option: Sendable {
        var name: String
        var short: Character?
        var placeholder: String?
        var help: String
        var isRepeated = false
        var isRequired = false
        /// Other spellings, with their dashes.
        var aliases: [String] = []

        var spellings: [String] { ["--" + name] + (short.map { ["-\($0)"] } ?? []) + aliases }

        func also(_ aliases: String...) -> Option {
            var option = self
            option.aliases = aliases
            return option
        }

        static func flag(_ name: String, short: Character? = nil, _ help: String) -> Option {
            Option(name: name, short: short, placeholder: nil, help: help)
        }

        static func value(_ name: String, short: Character? = nil, _ placeholder: String, _ help: String) -> Option {
            Option(name: name, short: short, placeholder: placeholder, help: help)
        }

        static func required(_ name: String, short: Character? = nil, _ placeholder: String, _ help: String) -> Option {
            Option(name: name, short: short, placeholder: placeholder, help: help, isRequired: true)
        }

        static func repeated(_ name: String, short: Character? = nil, _ placeholder: String, _ help: String) -> Option {
            Option(name: name, short: short, placeholder: placeholder, help: help, isRepeated: true)
        }
    }
}
