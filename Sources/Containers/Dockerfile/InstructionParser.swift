import DockerAPI
import FoundationEssentials
import Platform

/// Reads one instruction of a Dockerfile.
///
/// Source: Dockerfile reference.
package struct InstructionParser {
    /// Why an instruction cannot be used.
    package struct Problem: Error, Equatable, CustomStringConvertible {
        package let description: String

        package init(_ description: String) { self.description = description }
    }

    package typealias Instruction = DockerfileInstruction

    let escape: UInt8

    package init(escape: UInt8) { self.escape = escape }

    package func parse(_ statement: DockerfileLines.Statement) throws(Problem) -> Instruction {
        let keyword = statement.text.utf8.prefix { !ByteText.isSpace($0) }
        let name = String(Substring(keyword)).uppercased()
        let rest = ByteText.trimmed(Array(statement.text.utf8)[keyword.count...])
        var arguments = InstructionArguments(name: name, text: rest, escape: escape)
        if ["RUN", "COPY", "ADD", "FROM", "HEALTHCHECK"].contains(name) { try arguments.takeFlags() }
        switch name {
        case "RUN": return try run(arguments, statement)
        case "COPY", "ADD": return .copy(try copy(arguments, statement))
        default: break
        }
        guard !arguments.text.isEmpty else {
            guard Self.names.contains(name) else { throw Self.unknown(name) }
            // `CMD []` and `CMD` alike take the command away.
            if name == "CMD" || name == "ENTRYPOINT" { return try command(arguments) }
            throw Problem("\(name) requires at least one argument")
        }
        let instruction = try plain(arguments)
        try arguments.refuseOtherFlags()
        return instruction
    }

    private static let names: Set<String> = [
        "ADD", "ARG", "CMD", "COPY", "ENTRYPOINT", "ENV", "EXPOSE", "FROM", "HEALTHCHECK", "LABEL", "MAINTAINER",
        "ONBUILD", "RUN", "SHELL", "STOPSIGNAL", "USER", "VOLUME", "WORKDIR",
    ]

    private static func unknown(_ name: String) -> Problem { Problem("unknown instruction: \(name.prefix(80))") }

    private func plain(_ arguments: InstructionArguments) throws(Problem) -> Instruction {
        switch arguments.name {
        case "FROM": return .from(try base(arguments))
        case "ARG": return .arguments(try self.arguments(arguments))
        case "ENV": return .environment(try settings(arguments))
        case "LABEL": return .labels(try settings(arguments))
        case "MAINTAINER": return .maintainer(arguments.string)
        case "CMD", "ENTRYPOINT": return try command(arguments)
        case "USER": return .user(try single(arguments))
        case "WORKDIR": return .workingDirectory(arguments.string)
        case "STOPSIGNAL": return .stopSignal(try single(arguments))
        case "EXPOSE": return .exposedPorts(arguments.words)
        case "VOLUME":
            let paths = try arguments.json() ?? arguments.words
            guard !paths.isEmpty, paths.allSatisfy({ !$0.isEmpty }) else {
                throw Problem("VOLUME specified can not be an empty string")
            }
            return .volumes(paths)
        case "SHELL":
            guard let words = try arguments.json(), !words.isEmpty else {
                throw Problem("SHELL requires the arguments to be in JSON form")
            }
            return .shell(words)
        case "HEALTHCHECK": return .healthCheck(try healthCheck(arguments))
        case "ONBUILD": return .onBuild(try trigger(arguments))
        default: throw Self.unknown(arguments.name)
        }
    }

    private func single(_ arguments: InstructionArguments) throws(Problem) -> String {
        guard ShellWords.split(arguments.string, escape: escape).count == 1 else {
            throw Problem("\(arguments.name) requires exactly one argument")
        }
        return arguments.string
    }

    private func command(_ arguments: InstructionArguments) throws(Problem) -> Instruction {
        let text = try arguments.command()
        return arguments.name == "CMD" ? .command(text) : .entrypoint(text)
    }

    // MARK: Stages and variables

    private func base(_ arguments: InstructionArguments) throws(Problem) -> Instruction.BaseImage {
        let words = arguments.words
        guard words.count == 1 || (words.count == 3 && words[1].lowercased() == "as") else {
            throw Problem("FROM requires either one argument, or three: FROM <source> [AS <name>]")
        }
        var result = Instruction.BaseImage(image: words[0], platform: try arguments.value("platform"))
        if words.count == 3 {
            let name = words[2].lowercased()
            let isName = name.utf8.allSatisfy {
                $0.isAlphanumeric || [0x2D, 0x5F, 0x2E].contains($0)
            }
            guard isName, let first = name.utf8.first, first.isLetter, name != "scratch", name != "context"
            else { throw Problem("invalid name for build stage: \"\(words[2].prefix(80))\"") }
            result.name = name
        }
        return result
    }

    private func arguments(_ arguments: InstructionArguments) throws(Problem) -> [Instruction.BuildArgument] {
        var result: [Instruction.BuildArgument] = []
        for word in arguments.words {
            let (name, value) = Self.pair(word)
            guard !name.isEmpty else { throw Problem("ARG names can not be blank") }
            result.append(.init(name: name, value: value))
        }
        return result
    }

    static func pair(_ word: String) -> (String, String?) {
        guard let equals = word.utf8.firstIndex(of: UInt8(ascii: "=")) else { return (word, nil) }
        return (String(word[..<equals]), String(word[word.utf8.index(after: equals)...]))
    }

    /// `NAME=value NAME="two words"`, or `NAME the rest`.
    private func settings(_ arguments: InstructionArguments) throws(Problem) -> [Instruction.Setting] {
        let words = arguments.words
        guard let first = words.first else { return [] }
        if !first.utf8.contains(UInt8(ascii: "=")) {
            let value = String(decoding: ByteText.trimmed(arguments.text.dropFirst(first.utf8.count)), as: UTF8.self)
            guard !value.isEmpty else { throw Problem("\(arguments.name) must have two arguments") }
            return [.init(name: first, value: value)]
        }
        var result: [Instruction.Setting] = []
        for word in words {
            let (name, value) = Self.pair(word)
            guard let value else {
                throw Problem("can't find = in \"\(word.prefix(100))\". It must be of the form name=value")
            }
            guard !name.isEmpty else { throw Problem("\(arguments.name) names can not be blank") }
            result.append(.init(name: name, value: value))
        }
        return result
    }

    // MARK: Health checks and triggers

    private func healthCheck(_ arguments: InstructionArguments) throws(Problem) -> HealthCheck {
        let kind = arguments.text.prefix { !ByteText.isSpace($0) }
        let type = String(decoding: kind, as: UTF8.self).uppercased()
        var rest = arguments
        rest.text = ByteText.trimmed(arguments.text.dropFirst(kind.count))
        if type == "NONE" {
            guard rest.text.isEmpty else { throw Problem("HEALTHCHECK NONE takes no arguments") }
            return .none
        }
        guard type == "CMD" else { throw Problem("unknown type \"\(type.prefix(40))\" in HEALTHCHECK (try CMD)") }
        let command = try rest.command()
        guard !command.words.isEmpty else { throw Problem("missing command after HEALTHCHECK CMD") }
        var check = HealthCheck(test: [command.isForShell ? "CMD-SHELL" : "CMD"] + command.words)
        check.interval = try arguments.duration("interval")
        check.timeout = try arguments.duration("timeout")
        check.startPeriod = try arguments.duration("start-period")
        check.startInterval = try arguments.duration("start-interval")
        if let text = try arguments.value("retries") {
            guard let count = Int(text), count >= 0 else { throw Problem("--retries must be a number, not '\(text)'") }
            check.retries = count
        }
        return check
    }

    private func trigger(_ arguments: InstructionArguments) throws(Problem) -> String {
        let keyword = arguments.words.first?.uppercased() ?? ""
        switch keyword {
        case "ONBUILD": throw Problem("Chaining ONBUILD via `ONBUILD ONBUILD` isn't allowed")
        case "FROM", "MAINTAINER": throw Problem("\(keyword) isn't allowed as an ONBUILD trigger")
        default:
            guard Self.names.contains(keyword) else { throw Self.unknown(keyword) }
            return arguments.string
        }
    }
}
