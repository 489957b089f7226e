import Platform

/// Splits a command line into options, positional arguments and the words after `--`.
struct ArgumentParser {
    private let syntax: Syntax
    private var arguments: Arguments
    private var rest: ArraySlice<String>

    /// Understands `--name value`, `--name=value`, `--flag`, `--flag=false`, `-n value` and `--`; where the syntax passes words on
    /// also `-nvalue`.
    static func parse(_ words: [String], for syntax: Syntax) throws(UsageError) -> Arguments {
        var parser = ArgumentParser(syntax: syntax, arguments: Arguments(path: syntax.path), rest: words[...])
        try parser.run()
        return parser.arguments
    }

    private mutating func run() throws(UsageError) {
        while let word = rest.popFirst() {
            if word == "--" {
                if syntax.trailing == nil {
                    // Words after it are arguments even if they begin with a dash: POSIX, utility syntax guideline 10.
                    arguments.positionals += rest
                } else {
                    arguments.trailing = Array(rest)
                }
                break
            } else if word.hasPrefix("--") {
                try take(long: word.dropFirst(2))
            } else if word.hasPrefix("-"), word.count > 1 {
                try take(short: word.dropFirst())
            } else {
                arguments.positionals.append(word)
                guard syntax.passesOn, arguments.positionals.count == syntax.positionals.count else { continue }
                if rest.first == "--" { rest.removeFirst() }
                arguments.trailing = Array(rest)
                break
            }
        }
        if !arguments.flag("help") { try check() }
    }

    private mutating func take(long text: Substring) throws(UsageError) {
        let equals = text.firstIndex(byte: "=")
        let name = String(text[..<(equals ?? text.endIndex)])
        let option = try option("--" + name)
        try store(option, as: "--" + name, attached: equals.map { String(text[text.utf8.index(after: $0)...]) })
    }

    /// `-f`, `-n 5`, or several flags in one word: `-ft`.
    private mutating func take(short text: Substring) throws(UsageError) {
        for (index, letter) in text.enumerated() {
            let option = try option("-\(letter)")
            let isLast = index == text.count - 1
            if syntax.passesOn, option.placeholder != nil, !isLast {
                let attached = text.dropFirst(index + 1)
                return try store(option, as: "-\(letter)", attached: String(attached))
            }
            guard option.placeholder == nil || isLast else {
                throw error("-\(letter) needs a value: -\(letter) \(option.placeholder ?? "")")
            }
            try store(option, as: "-\(letter)", attached: nil)
        }
    }

    private mutating func store(_ option: Syntax.Option, as spelled: String, attached: String?) throws(UsageError) {
        guard let placeholder = option.placeholder else {
            switch attached {
            case nil, "true": arguments.values[option.name] = ["true"]
            case "false": arguments.values[option.name] = nil
            default: throw error("\(spelled) does not take a value")
            }
            return
        }
        guard let value = attached ?? rest.popFirst() else {
            throw error("\(spelled) needs a value: \(spelled) \(placeholder)")
        }
        if option.isRepeated {
            arguments.values[option.name, default: []].append(value)
        } else if arguments.values.updateValue([value], forKey: option.name) != nil {
            throw error("\(spelled) can only be used once")
        }
    }

    private func check() throws(UsageError) {
        let least = syntax.positionals.count { $0.arity == .one || $0.arity == .many }
        let isOpen = syntax.positionals.contains { $0.arity == .many || $0.arity == .any }
        let count = arguments.positionals.count
        if count < least { throw error("missing argument \(syntax.positionals[count].name)\(stackHint)") }
        for option in syntax.options where option.isRequired && arguments.values[option.name] == nil {
            throw error("missing required option --\(option.name) \(option.placeholder ?? "")")
        }
        // Commands read it only when they begin to wait, which is after their change.
        if syntax.options.contains(where: { $0.name == "timeout" && $0.placeholder == "DURATION" }) {
            _ = try arguments.nanoseconds("timeout")
        }
        if !isOpen, count > syntax.positionals.count {
            let surplus = arguments.positionals[syntax.positionals.count]
            var hint = syntax.trailing == nil ? "" : ". Put the command after '--'"
            if syntax.path == Deploy.syntax.path {
                hint = ". It deploys all services that have changed. To name the stack, use --stack"
            }
            throw error("unexpected argument '\(surplus)'\(hint)")
        }
    }

    private var options: [Syntax.Option] { syntax.options + Syntax.globals }

    /// In Compose, Heroku and Kamal, these commands of Docker need no argument and mean the whole application.
    private var stackHint: String {
        guard let verb = syntax.path.last, CommandTree.command([verb])?.syntax.path == syntax.path,
            ["start", "stop", "kill", "rm", "pull", "build", "run"].contains(verb)
        else { return "" }
        return ". For a stack, use " + CommandHints.quoted(CommandHints.lines(for: ["stack", verb]))
    }

    private func option(_ spelled: String) throws(UsageError) -> Syntax.Option {
        if let option = options.first(where: { $0.spellings.contains(spelled) }) { return option }
        let message = "unknown option \(spelled)"
        if let lines = CommandHints.listed(syntax.path + [spelled]) {
            throw error("\(message). Use \(CommandHints.quoted(lines))")
        }
        let namesStack = ["-p", "--project-name", "-a", "--app", "--stack", "--name"].contains(spelled)
        if syntax.positionals.contains(where: {
            $0.name == "STACK" && namesStack || $0.name == "NAME" && spelled == "--name"
        }) {
            throw error("\(message). The name is an argument: \(HelpText.usage(syntax))")
        }
        let names = options.map { "--" + $0.name }
        let near =
            names.first { $0 == CommandHints.options[spelled] } ?? CommandHints.nearest(to: spelled, among: names)
        throw error(message + (near.map { ". Did you mean \($0)?" } ?? (namesStack ? stackHint : "")))
    }

    private func error(_ message: String) -> UsageError { UsageError(message, path: syntax.path) }
}
