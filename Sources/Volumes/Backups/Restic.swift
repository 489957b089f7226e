import Engine
import Glibc
package import Model
import Platform

/// Runs restic on one repository.
package struct Restic: Sendable {
    /// Takes the bytes that restic has read or written so far.
    package typealias Meter = @Sendable (Int64) -> Void

    /// The result of a backup.
    package struct Summary: Decodable, Sendable {
        /// Older versions of restic give only the beginning of the ID.
        let snapshotID: String
        let size: Int64

        enum CodingKeys: String, CodingKey {
            case snapshotID = "snapshot_id"
            case size = "total_bytes_processed"
        }
    }

    /// The name of the folder in each snapshot. Its own owner and mode are saved this way.
    static let root = "_data"
    /// The exit status of a backup that could not read all files.
    private static let incomplete = ExitStatus.exited(3)
    /// The limit on the first call to a target, which restic would repeat for many minutes. `timeout` keeps restic's messages.
    static let firstAnswerSeconds = 45
    private static let firstAnswer = ["timeout", "\(firstAnswerSeconds)"]
    /// The limit on the wait for the exclusive lock of another process, such as the leader's removal of old backups.
    private static let lockWait: Duration = .seconds(120)
    /// The file in the folder of secrets that takes the messages of ssh. restic loses them if it ends before it has copied them.
    private static let sshLog = "ssh.log"
    private static let outputBytes = 4 << 30
    private static let meterInterval: Duration = .milliseconds(500)
    private static let proxyVariables = ["http_proxy", "https_proxy", "no_proxy"].flatMap { [$0, $0.uppercased()] }

    var repository: BackupRepository
    let host: VolumeHost
    let loop: EventLoop
    var gateway = GatewayPort()

    // MARK: Repositories

    /// Creates the repository if there is none.
    ///
    /// - Throws: `EngineError` if the password does not open the one that exists.
    package func openOrCreate() async throws {
        // Creation comes first, because newer versions wait for a missing bucket when they open it.
        let creation = try await attempt(["init"], through: Self.firstAnswer)
        if creation.status.isSuccess { return }
        guard
            ["already exists", "already initialized"].contains(where: {
                creation.stderrText.cut(bytes: $0).after != nil
            })
        else { throw failure(creation) }
        try await open()
    }

    /// Checks that the repository answers, and that the password opens it.
    package func open() async throws { try await run(["cat", "config", "--no-lock"], through: Self.firstAnswer) }

    /// Oldest first.
    package func snapshots() async throws -> [StoredSnapshot] {
        let output = try await attempt(["snapshots", "--json", "--no-lock"])
        return try decode([StoredSnapshot]?.self, from: output)?.sorted { $0.time < $1.time } ?? []
    }

    package func hasLocks() async throws -> Bool {
        try await !run(["list", "locks", "--quiet", "--no-lock"], through: Self.firstAnswer).stdout.isEmpty
    }

    /// Removes the locks of processes that have ended on this host, or have been silent for 30 minutes.
    package func removeStaleLocks() async throws { try await run(["unlock"], through: Self.firstAnswer) }

    /// Removes snapshots, and the data that only they have.
    package func remove(_ snapshotIDs: [String]) async throws {
        let batch = 1_000
        for start in stride(from: 0, to: snapshotIDs.count, by: batch) {
            try await run(["forget", "--quiet", "--"] + snapshotIDs.dropFirst(start).prefix(batch))
        }
        try await run(["prune", "--quiet"])
    }

    // MARK: Snapshots

    /// Backs a folder up.
    ///
    /// - Parameter isChanging: whether files may be deleted while it is read.
    @discardableResult
    package func save(
        _ folder: String, tags: [String], options: [String], isChanging: Bool = false, meter: Meter? = nil
    ) async throws -> Summary {
        // Without nosymfollow, a running container could lead restic to the host's files with a link.
        let output = try await attempt(
            backup(tags: tags) + options + ["--", Self.root], through: Self.mounting(folder, "ro,nosymfollow"),
            meter: meter.map { ("rchar", $0) })
        let isAccepted = isChanging && output.status == Self.incomplete && Self.lacksOnlyDeletedFiles(output.stderrText)
        return try decode(Summary.self, from: output, isAccepted: isAccepted)
    }

    /// Backs bytes up as one file. They never touch this node's disk.
    package func save(_ bytes: [UInt8], as name: String, tags: [String]) async throws {
        try await run(backup(tags: tags) + ["--stdin", "--stdin-filename=\(name)"], input: bytes)
    }

    private func backup(tags: [String]) -> [String] {
        ["backup", "--json", "--quiet", "--host=\(repository.clusterID)"] + tags.map { "--tag=\($0)" }
    }

    /// Restores what `save` has read from a folder, into an empty one.
    package func restore(_ snapshotID: String, into folder: String, meter: Meter? = nil) async throws {
        // Since restic 0.15.
        let keepsHoles = try await run(["help", "restore"]).stdoutText.cut(bytes: "--sparse").after != nil
        try await run(
            ["restore", "--quiet", "--no-lock", "--target=."] + (keepsHoles ? ["--sparse"] : []) + ["--", snapshotID],
            through: Self.mounting(folder, "rw"), meter: meter.map { ("wchar", $0) })
    }

    /// The content of one file of a snapshot.
    package func read(_ name: String, in snapshotID: String) async throws -> [UInt8] {
        try await run(["dump", "--no-lock", "--", snapshotID, name]).stdout
    }

    /// Fetches all data of a snapshot from the target. restic checks each piece against its digest.
    package func verify(_ snapshotID: String) async throws {
        // `dump` ends without an error at a folder that it cannot read, and `ls` reads no files.
        for arguments in [["ls", "--", snapshotID], ["dump", "--", snapshotID, "/"]] {
            try await run(
                ["--no-lock", "--no-cache"] + arguments, through: ["sh", "-c", #"exec "$@" >/dev/null"#, "sh"])
        }
    }

    // MARK: The process

    /// A command that shows a folder as `root` to the program after it. The mount ends with that program.
    private static func mounting(_ folder: String, _ options: String) -> [String] {
        let script = #"mount --bind -o \#(options) -- "$0" \#(root) && exec "$@""#
        return ["unshare", "--mount", "--propagation=slave", "sh", "-c", script, folder]
    }

    @discardableResult
    func run(
        _ arguments: [String], through wrapper: [String] = [], input: [UInt8] = [], meter: (String, Meter)? = nil
    ) async throws -> ChildProcess.Output {
        let output = try await attempt(arguments, through: wrapper, input: input, meter: meter)
        guard output.status.isSuccess, !output.isTruncated else { throw failure(output) }
        return output
    }

    func attemptWhenUnlocked(_ arguments: [String], input: [UInt8] = []) async throws -> ChildProcess.Output {
        let deadline = loop.time.monotonic + Self.lockWait
        var pauses = Backoff(from: .milliseconds(500), to: .seconds(8))
        while true {
            let output = try await attempt(arguments, input: input)
            guard Self.isLocked(output.stderrText), loop.time.monotonic < deadline else { return output }
            try await loop.time.pause(for: pauses.next())
        }
    }

    /// - Parameter meter: with the field of `/proc/PID/io` that it gets.
    private func attempt(
        _ arguments: [String], through wrapper: [String] = [], input: [UInt8] = [], meter: (String, Meter)? = nil
    ) async throws -> ChildProcess.Output {
        let secrets = Identifier.randomHex(bytes: 8)
        defer { try? Files.remove("\(host.resticDirectory)/\(secrets)") }
        let port = repository.isThroughLeader == true ? try await gateway.open(to: repository, loop: loop) : nil
        defer { port?.listener.close() }
        var command = try self.command(arguments, secretsIn: secrets, at: port?.url)
        if let program = wrapper.first {
            command.arguments = ["--", program] + wrapper.dropFirst() + [command.executable] + command.arguments
            command.executable = "/usr/bin/env"
        }
        // The death signal comes when the spawning thread ends, and that of the loop lives as long as the daemon.
        var output = try await withTaskExecutorPreference(loop) { [command] in
            var measuring: Task<Void, Never>?
            defer { measuring?.cancel() }
            return try await ChildProcess.run(
                command, input: input, timeout: Program.longestRun, outputLimit: Self.outputBytes, loop: loop
            ) { child in
                // Cancelled when restic has ended.
                measuring = meter.map { meter in Task { await measure(meter, of: child.pid) } }
            }
        }
        if let log = try? Files.readText("\(host.resticDirectory)/\(secrets)/\(Self.sshLog)") {
            output.stderr = log.lines.flatMap { "ssh: \($0)\n".utf8 } + output.stderr
        }
        return output
    }

    private func measure(_ meter: (field: String, take: Meter), of pid: Int32) async {
        while (try? await loop.time.pause(for: Self.meterInterval)) != nil {
            let text = try? Files.readText("/proc/\(pid)/io")
            if let bytes = text?.cut(bytes: "\(meter.field): ").after?.words.first.flatMap({ Int64($0) }) {
                meter.take(bytes)
            }
        }
    }

    /// The credentials of a target, and the daemon's proxies.
    static func variables(for target: BackupTarget) -> [String: String] {
        var variables = target.credentials ?? [:]
        for name in proxyVariables { variables[name] = getenv(name).map { String(cString: $0) } }
        return variables
    }

    /// - Parameters:
    ///   - secrets: the name of a new folder in the working directory, for the files of the target.
    ///   - gatewayURL: replaces the address of the repository.
    func command(_ arguments: [String], secretsIn secrets: String, at gatewayURL: String? = nil) throws
        -> ChildProcess.Command
    {
        let (target, work, cache) = (repository.target, host.resticDirectory, host.backupDirectory + "/cache")
        for folder in [work, "\(work)/\(Self.root)", "\(work)/\(secrets)", host.backupDirectory, cache] {
            try Files.createDirectories(folder, mode: 0o700)
        }
        func file(_ name: String, _ text: String?) throws -> String {
            try Files.write("\(work)/\(secrets)/\(name)", Array("\(text ?? "")\n".utf8), mode: 0o600)
            return "\(secrets)/\(name)"
        }
        var options = target.bandwidth.map { ["--limit-upload=\($0 >> 10)"] } ?? []
        if target.rootCertificate != nil { options.append("--cacert=\(try file("ca", target.rootCertificate))") }
        if gatewayURL != nil {
            options.append("--option=rest.connections=\(BackupGateway.connections)")
        } else if case .sftp(let login, let port) = try target.checkedPlace() {
            try Program.ssh.require()
            let settings = [
                "BatchMode=yes", "IdentitiesOnly=yes", "StrictHostKeyChecking=yes", "ConnectTimeout=20",
                "ServerAliveInterval=15", "UserKnownHostsFile=\(try file("hosts", target.knownHosts))",
                "IdentityFile=\(try file("key", target.sshKey))", "Port=\(port)",
            ].map { "-o \($0)" }.joined(separator: " ")
            options.append(
                "--option=sftp.command=ssh -F none -E \(secrets)/\(Self.sshLog) \(settings) \(login) -s sftp")
        }
        var command = try Program.restic.command(options + arguments)
        var variables = Self.variables(for: target)
        (variables["RESTIC_REPOSITORY"], variables["RESTIC_CACHE_DIR"]) = (gatewayURL ?? repository.url, cache)
        (variables["RESTIC_PASSWORD"], variables["RESTIC_KEY_HINT"]) = (repository.key.password, repository.key.id)
        variables["TMPDIR"] = cache
        command.environment?.merge(variables) { $1 }
        // restic removes its lock on this signal.
        (command.workingDirectory, command.deathSignal) = (work, SIGINT)
        return command
    }
}

extension VolumeHost {
    /// restic's working directory. It has the keys of the target while restic runs, so it is not on a disk.
    var resticDirectory: String { runDirectory + "/restic" }
    /// restic's cache, and images on their way to or from a backup.
    var backupDirectory: String { dataDirectory + "/backups" }

    /// Removes the keys of the target that a killed daemon has left.
    func removeLeftoverKeys() {
        for name in (try? Files.list(resticDirectory)) ?? [] where name != Restic.root {
            try? Files.remove("\(resticDirectory)/\(name)")
        }
    }
}
