import FoundationEssentials
import Glibc
import Platform

/// The program that makes containers: any that speaks the OCI runtime's command line (runc, crun, runsc).
struct OCIRuntime: Sendable {
    /// The runtime's status of a container.
    struct Status: Decodable, Sendable {
        var id: String
        var pid: Int32?
        var status: String
    }

    /// Those whose ways are known here.
    enum Kind: Sendable {
        case runc
        case crun
        case runsc
        case other
    }

    let path: String
    /// The first line of `--version`.
    let version: String
    let kind: Kind
    /// Whether it can make a bind read-only with all that is mounted below it.
    let hasRecursiveReadOnly: Bool
    /// Where it keeps the state of the containers that it made for us.
    let root: String
    let loop: EventLoop

    /// Finds the program (a name on PATH, or a path) and asks for its version.
    static func probe(_ name: String, root: String, loop: EventLoop) async throws -> OCIRuntime {
        let path = try Program(name).require()
        let output = try await ChildProcess.run(.init(path, ["--version"]), timeout: .seconds(10), loop: loop)
        guard output.status == .exited(0) else {
            throw EngineError(.runtime, "\(path) --version failed: \(Program(path).failure(output).complaint)")
        }
        let version =
            String(decoding: output.stdout, as: UTF8.self).split(byte: "\n").first.map(String.init) ?? "unknown"
        let kinds: [String: Kind] = ["runc version 1.": .runc, "crun version 1.": .crun, "runsc version ": .runsc]
        let kind = kinds.first { version.hasPrefix($0.key) }?.value ?? .other
        return OCIRuntime(
            path: path, version: version, kind: kind,
            hasRecursiveReadOnly: await RecursiveReadOnly.isSupported(by: path, version: version, loop: loop),
            root: root,
            loop: loop)
    }

    /// Whether a container's first process is an ordinary process of this kernel, which takes signals directly.
    var sharesKernel: Bool { kind != .runsc }

    /// The options in front of every command.
    var flags: [String] { ["--root=\(root)"] + (sharesKernel ? [] : Self.sandboxFlags) }

    /// Whether it must be started in the container's network namespace. `runc exec` enters the user namespace first, and from there it
    /// cannot enter a network namespace that belongs to the host.
    func inheritsNetwork(of container: ContainerSpecification) -> Bool {
        kind == .runc && container.users != nil && container.network.namespacePath != nil
    }

    /// Whether it fails if a hook ends without reading its input.
    var needsHooksToRead: Bool { Self.crunRelease(version).map { $0 < (1, 17) } ?? false }

    /// Major and minor number in the first line of `--version`; nil for another runtime.
    static func crunRelease(_ version: String) -> (Int, Int)? {
        let parts = version.split(byte: " ").last?.split(byte: ".").compactMap { Int($0) } ?? []
        return version.hasPrefix("crun ") && parts.count > 1 ? (parts[0], parts[1]) : nil
    }

    /// Whether it keeps a state of this container.
    func hasMade(_ id: String) -> Bool {
        switch kind {
        case .runc: Files.exists("\(root)/\(id)/state.json")
        case .crun: Files.exists("\(root)/\(id)/status")
        case .runsc: Files.exists("\(root)/\(id)_sandbox:\(id).state")
        case .other: false
        }
    }

    /// - Parameter process: the container's first process, unless it has exited.
    func start(_ id: String, process: ProcessIdentity?) async throws {
        if try await release(id, process: process) { return }
        try await run(["start", id])
    }

    func kill(_ id: String, _ signal: Int32) async throws { try await run(["kill", id, String(signal)]) }

    func pause(_ id: String) async throws { try await run(["pause", id]) }

    func resume(_ id: String) async throws { try await run(["resume", id]) }

    /// Gives a running container other limits: those of the file, as JSON.
    func update(_ id: String, resources path: String) async throws {
        guard sharesKernel else {
            throw EngineError(.unsupported, "runsc cannot change the limits of a running container. Stop it first")
        }
        try await run(["update", "--resources", path, id])
    }

    func delete(_ id: String, force: Bool = false) async throws {
        try await run(force ? ["delete", "--force", id] : ["delete", id])
    }

    /// The status of one container; nil if the runtime does not know it.
    func status(_ id: String) async throws -> Status? {
        let output = try await ChildProcess.run(command(["state", id]), timeout: .seconds(30), loop: loop)
        guard output.status == .exited(0) else { return nil }
        return try JSON.decode(Status.self, from: output.stdout)
    }

    /// The processes of a container, by their numbers on this machine.
    func processes(_ id: String) async throws -> [Int32] {
        let output = try await run(["ps", "--format", "json", id])
        return try JSON.decode([Int32]?.self, from: output) ?? []
    }

    /// All containers under its root.
    func list() async throws -> [Status] {
        let output = try await run(["list", "--format", "json"])
        // runc says `null` for none.
        return try JSON.decode([Status]?.self, from: output) ?? []
    }

    func command(_ arguments: [String]) -> ChildProcess.Command {
        ChildProcess.Command(path, flags + arguments)
    }

    @discardableResult
    func run(_ arguments: [String]) async throws -> [UInt8] {
        var program = Program(path)
        program.environment = nil
        program.timeout = .seconds(60)
        do { return try await program.output(flags + arguments, loop: loop).stdout } catch let failure
            as Program.Failure
        {
            let name = path.split(byte: "/").last ?? "runtime"
            throw EngineError(.runtime, "\(name) \(arguments.joined(separator: " ")) failed: \(failure.complaint)")
        }
    }
}
