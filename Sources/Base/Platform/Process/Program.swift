internal import Glibc

/// A program of the host: where it is, how it runs, and what users are told when it is missing or fails.
public struct Program: Sendable {
    /// Why a program has not done its work.
    public struct Failure: Error, CustomStringConvertible {
        /// The causes that callers tell apart.
        public enum Kind: Sendable { case missing, diskFull, other }

        public let kind: Kind
        public let description: String
        /// The end of what the program wrote to its standard error, without passwords in URLs; else how it ended.
        public let complaint: String
    }

    /// The folders of the system's programs. They are searched after the daemon's own `PATH`.
    public static let systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    /// The default time limit. Some programs read every file of a volume.
    public static let longestRun: Duration = .seconds(30 * 86_400)

    /// A name, or a path.
    public let name: String
    private let package: String
    /// Nil passes on the environment of this process.
    public var environment: [String: String]? = ["PATH": Self.systemPath, "LC_ALL": "C"]
    public var workingDirectory: String?
    public var timeout = Self.longestRun
    private let diesWithParent: Bool

    /// - Parameters:
    ///   - package: the Debian package that has it, if that has another name.
    ///   - diesWithParent: for a program that changes files. If it outlived this process, it would race with the next attempt.
    public init(_ name: String, package: String? = nil, diesWithParent: Bool = false) {
        self.diesWithParent = diesWithParent
        self.name = name
        self.package = package ?? name
    }

    /// Nil if it is not installed.
    public var path: String? {
        if name.contains(byte: "/") { return access(name, X_OK) == 0 ? name : nil }
        let folders = (getenv("PATH").map { String(cString: $0) } ?? "") + ":" + Self.systemPath
        return folders.split(byte: ":").lazy.map { "\($0)/\(name)" }.first {
            access($0, X_OK) == 0 && !Files.isDirectory($0)
        }
    }

    /// The path of the program, or an error that says how to install it.
    @discardableResult
    public func require() throws(Failure) -> String {
        if let path { return path }
        let text =
            name.contains(byte: "/")
            ? "\(name) cannot be run" : "\(name) is not installed. Run 'apt install \(package)'"
        throw Failure(kind: .missing, description: text, complaint: text)
    }

    /// A command for callers that connect the program to streams. It leads a session, so that its children end with it.
    public func command(_ arguments: [String]) throws(Failure) -> ChildProcess.Command {
        var command = ChildProcess.Command(
            try require(), arguments, environment: environment, workingDirectory: workingDirectory)
        command.isSessionLeader = true
        if diesWithParent { command.deathSignal = SIGKILL }
        return command
    }

    /// Runs the program to its end.
    ///
    /// - Throws: `Failure` unless it exits with 0, and what `ChildProcess.run` throws.
    @discardableResult
    public nonisolated(nonsending) func output(
        _ arguments: [String], input: [UInt8] = [], limit: Int = ChildProcess.outputLimit, loop: EventLoop
    ) async throws -> ChildProcess.Output {
        let output = try await ChildProcess.run(
            try command(arguments), input: input, timeout: timeout, outputLimit: limit, loop: loop)
        guard output.status.isSuccess else { throw failure(output) }
        return output
    }

    /// Like `output`, but returns the trimmed text of the standard output.
    @discardableResult
    public func run(_ arguments: [String], loop: EventLoop) async throws -> String {
        try await output(arguments, loop: loop).stdoutText.trimmed
    }

    /// The same, with the arguments listed one by one.
    @discardableResult
    public func run(_ arguments: String..., loop: EventLoop) async throws -> String {
        try await run(arguments, loop: loop)
    }

    /// The error for a run that has failed. Its description has the first message, which usually names the cause.
    public func failure(_ output: ChildProcess.Output) -> Failure {
        let text = PrivateURL.hidingCredentials(in: output.stderrText).trimmed
        let complaint = text.isEmpty ? "\(output.status)" : String(text.suffix(1_000))
        guard text.cut(bytes: "No space left on device").after == nil else {
            return Failure(
                kind: .diskFull, description: "\(name) has failed, because the disk is full", complaint: complaint)
        }
        // `btrfs receive` announces its chroot on the standard error.
        let first = text.lines.first { !$0.isEmpty && !$0.hasPrefix("Chroot to") }.map { String($0.prefix(300)) }
        return Failure(
            kind: .other, description: "\(name) has failed: \(first ?? "\(output.status)")", complaint: complaint)
    }
}
