import DockerAPI
import FoundationEssentials
import Platform

/// A process to run in a container beside its first one.
public struct ExecSpecification: Sendable, Equatable {
    /// The program and its arguments.
    public var arguments: [String]
    /// `NAME=value`, replacing the container's.
    public var environment: [String] = []
    /// Nil for the container's.
    public var workingDirectory: String?
    /// `user[:group]`; nil for whom the container runs as.
    public var user: String?
    public var hasTerminal = false
    /// Gives it all capabilities.
    public var isPrivileged = false
    /// Which of its streams somebody is connected to; the others are /dev/null.
    public var streams: Streams = []

    /// Standard streams.
    public struct Streams: OptionSet, Sendable {
        public let rawValue: UInt8
        public init(rawValue: UInt8) { self.rawValue = rawValue }
        public static let input = Streams(rawValue: 1)
        public static let output = Streams(rawValue: 2)
        public static let errors = Streams(rawValue: 4)
    }

    public init(_ arguments: [String]) { self.arguments = arguments }

    /// The process for `runtime exec --process`: the container's own, as its `config.json` has it, with what is different here.
    func process(
        configuration: [UInt8], size: TerminalSize?, user: RuntimeConfiguration.Process.User?
    ) throws -> RuntimeConfiguration.Process {
        struct Configuration: Decodable { var process: RuntimeConfiguration.Process }
        var process = try JSON.decode(Configuration.self, from: configuration).process
        process.args = arguments
        process.terminal = hasTerminal
        process.consoleSize = size.map { .init(height: $0.rows, width: $0.columns) }
        process.cwd = workingDirectory ?? process.cwd
        process.env = environment(besides: process.env)
        process.user = user ?? process.user
        if isPrivileged {
            let all = HostCapabilities.all
            process.capabilities = .init(bounding: all, effective: all, permitted: all, inheritable: all)
            if process.apparmorProfile != nil { process.apparmorProfile = "unconfined" }
        }
        return process
    }

    private func environment(besides container: [String]) -> [String] {
        var own = environment
        if hasTerminal, !(own + container).contains(where: { $0.hasPrefix(bytes: "TERM=") }) {
            own.insert("TERM=xterm", at: 0)
        }
        var values: [[UInt8]: String?] = [:]
        // A bare name takes the variable away.
        for setting in own {
            values[ProcessEnvironment.name(setting)] = .some(setting.contains(byte: "=") ? setting : nil)
        }
        let kept = container.filter { values[ProcessEnvironment.name($0)] == nil }
        var seen: Set<[UInt8]> = []
        let added = own.compactMap { setting -> String? in
            let name = ProcessEnvironment.name(setting)
            return seen.insert(name).inserted ? values[name] ?? nil : nil
        }
        return kept + added
    }
}
