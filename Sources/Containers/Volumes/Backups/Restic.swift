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
        /// The number of files whose content was taken from the parent snapshot.
        let unmodifiedFiles: Int

        enum CodingKeys: String, CodingKey {
            case snapshotID = "snapshot_id"
            case size = "total_bytes_processed"
            case unmodifiedFiles = "files_unmodified"
        }
    }

    /// The name of the folder in each snapshot. Its own owner and mode are saved this way.
    static let root = "_data"
    /// The exit status of a backup that could not read all files.
    private static let incomplete = ExitStatus.exited(3)
    /// The limit on the first call to a target, which restic would repeat for many minutes. `timeout` keeps restic's messages.
    static let firstAnswerSeconds = 45
    static let firstAnswer = ["timeout", "\(firstAnswerSeconds)"]
    /// The limit on the wait for the exclusive lock of another process, such as the leader's removal of old backups.
    private static let lockWait: Duration = .seconds(120)
    /// How often a command is started again because of a lock that has disappeared. The run after these waits for restic's retries.
    private static let lockRestarts = 4
    /// The file in the folder of secrets that takes the messages of ssh. restic loses them if it ends before it has copied them.
    private static let sshLog = "ssh.log"
    private static let discardingOutput = ["sh", "-c", #"exec "$@" >/dev/null"#, "sh"]
    private static let outputBytes = 4 << 30
    private static let meterInterval: Duration = .milliseconds(500)
    private static let proxyVariables = ["http_proxy", "https_proxy", "no_proxy"].flatMap { [$0, $0.uppercased()] }

    var repository: BackupRepository
    let host: VolumeHost
    let loop: EventLoop
    var gateway = GatewayPort()
    /// False reads the index from the target, as a new host would. The cache can hide damage there.
    var usesCache = true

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
        // This writes a lock and deletes it, so it fails with credentials that may only read.
        let listing = try await attempt(["list", "keys", "--quiet"], through: Self.firstAnswer)
        guard listing.status.isSuccess || Self.isLocked(listing.stderrText) else { throw failure(listing) }
    }

    /// Checks that the repository answers, and that the password opens it.
    package func open() async throws { try await run(["cat", "config", "--no-lock"], through: Self.firstAnswer) }

    /// Oldest first. A snapshot that restic cannot read has only its short ID and the tag `BackupTag.unreadable`.
    package func snapshots() async throws -> [StoredSnapshot] {
        let output = try await attempt(["snapshots", "--json", "--no-lock"])
        let unreadable = Self.unreadableSnapshots(in: output.stderrText).map {
            StoredSnapshot(id: $0, time: .zero, tags: [BackupTag.unreadable])
        }
        return unreadable + (try decode([StoredSnapshot]?.self, from: output)?.sorted { $0.time < $1.time } ?? [])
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

    /// Replaces unreadable files of the index, and takes missing packs out of it. The next backup then uploads their data again.
    package func rebuildIndex() async throws {
        if try await attemptWhenUnlocked(["rebuild-index", "--quiet", "--no-cache"]).status.isSuccess { return }
        // restic 0.14 gives up at an unreadable index unless it reads the headers of all packs.
        let output = try await attempt(["rebuild-index", "--quiet", "--no-cache", "--read-all-packs"])
        guard output.status.isSuccess else { throw failure(output) }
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
        if output.status == Self.incomplete, Self.hasBlankError(output.stderrText),
            let parent = options.compactMap({ $0.after(bytes: "--parent=") }).first
        {
            try await fetch(["ls", "--no-lock", "--", String(parent)], through: Self.discardingOutput)
        }
        if Self.reportsDamage(output.stderrText) { throw failure(output) }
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
    ///
    /// - Parameter salvages: whether restic goes on after missing packs, so that the folder has all other files in spite of the error.
    package func restore(_ snapshotID: String, into folder: String, salvages: Bool = false, meter: Meter? = nil)
        async throws
    {
        // Since restic 0.15.
        let keepsHoles = try await run(["help", "restore"]).stdoutText.cut(bytes: "--sparse").after != nil
        try await fetch(
            ["restore", "--quiet", "--no-lock", "--target=."] + (keepsHoles ? ["--sparse"] : []) + ["--", snapshotID],
            through: Self.mounting(folder, "rw"), meter: meter.map { ("wchar", $0) }, stopsEarly: !salvages)
    }

    /// The content of one file of a snapshot.
    package func read(_ name: String, in snapshotID: String) async throws -> [UInt8] {
        try await run(["dump", "--no-lock", "--", snapshotID, name]).stdout
    }

    /// Fetches all data of a snapshot from the target. restic checks each piece against its digest.
    package func verify(_ snapshotID: String) async throws {
        // `dump` ends without an error at a folder that it cannot read, and `ls` reads no files.
        for arguments in [["ls", "--", snapshotID], ["dump", "--", snapshotID, "/"]] {
            try await fetch(["--no-lock", "--no-cache"] + arguments, through: Self.discardingOutput)
        }
    }

    /// Runs a command that reads a snapshot without a lock. It ends early if packs are missing, for each of which restic would wait a minute.
    private func fetch(
        _ arguments: [String], through wrapper: [String], meter: (String, Meter)? = nil, stopsEarly: Bool = true
    ) async throws {
        var output = try await attempt(arguments, through: wrapper, meter: meter, stopsAtMissingPacks: stopsEarly)
        // A removal of old backups may have replaced packs meanwhile. Only a second failure shows damage.
        if !Self.hasSucceeded(output), stopsEarly, Self.isDamage(output.stderrText) {
            output = try await attempt(arguments, through: wrapper, meter: meter, stopsAtMissingPacks: true)
        }
        guard Self.hasSucceeded(output) else { throw failure(output) }
    }

    // MARK: The process

    /// Retries of restic that cannot succeed, and at which it is stopped.
    private enum Stall { case missingPacks, missingLock }

    private static func hasSucceeded(_ output: ChildProcess.Output) -> Bool {
        output.status.isSuccess && !reportsDamage(output.stderrText)
    }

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
        guard Self.hasSucceeded(output), !output.isTruncated else { throw failure(output) }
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

    /// Runs a command, and starts it again if it waits for a lock that another process has just removed.
    ///
    /// restic before 0.17 retries the download of such a lock for about 40 s. It has changed nothing by then, apart from adding its own lock.
    ///
    /// - Parameter meter: with the field of `/proc/PID/io` that it gets.
    private func attempt(
        _ arguments: [String], through wrapper: [String] = [], input: [UInt8] = [], meter: (String, Meter)? = nil,
        stopsAtMissingPacks: Bool = false
    ) async throws -> ChildProcess.Output {
        for _ in 0..<(arguments.contains("--no-lock") ? 0 : Self.lockRestarts) {
            let output = try await runOnce(arguments, through: wrapper, input: input, meter: meter, until: .missingLock)
            guard Self.wasStoppedAtMissingLock(output) else { return output }
            _ = try await runOnce(["unlock"], through: Self.firstAnswer, until: .missingLock)
        }
        return try await runOnce(
            arguments, through: wrapper, input: input, meter: meter, until: stopsAtMissingPacks ? .missingPacks : nil)
    }

    private func runOnce(
        _ arguments: [String], through wrapper: [String], input: [UInt8] = [], meter: (String, Meter)? = nil,
        until stall: Stall?
    ) async throws -> ChildProcess.Output {
        let secrets = Identifier.randomHex(bytes: 8)
        let log = stall == nil ? nil : readLog(in: secrets)
        let wrapper = (log.map(Self.logging) ?? []) + wrapper
        defer { try? Files.remove("\(host.resticDirectory)/\(secrets)") }
        let port = repository.isThroughLeader == true ? try await gateway.open(to: repository, loop: loop) : nil
        defer { port?.listener.close() }
        let command = try self.command(arguments, through: wrapper, secretsIn: secrets, at: port?.url)
        // The death signal comes when the spawning thread ends, and that of the loop lives as long as the daemon.
        var output = try await withTaskExecutorPreference(loop) { [command] in
            var watching: Task<Void, Never>?
            var outage: Task<any Error, any Error>?
            defer {
                watching?.cancel()
                outage?.cancel()
            }
            let output = try await ChildProcess.run(
                command, input: input, timeout: Program.longestRun, outputLimit: Self.outputBytes, loop: loop
            ) { child in
                // Cancelled when restic has ended.
                if meter != nil || log != nil {
                    watching = Task { await watch(child, meter: meter, log: log, for: stall) }
                }
                if port != nil { outage = Task { try await killAtOutage(child) } }
            }
            outage?.cancel()
            if !output.status.isSuccess, let error = try? await outage?.value { throw error }
            return output
        }
        if let log, Files.exists(log) { output.stderr += try Files.read(log, limit: Self.outputBytes) }
        if let log = try? Files.readText("\(host.resticDirectory)/\(secrets)/\(Self.sshLog)") {
            output.stderr = log.lines.filter { !$0.isEmpty }.flatMap { "ssh: \($0)\n".utf8 } + output.stderr
        }
        return output
    }

    /// - Returns: the reason for which the leader cannot reach the target.
    private func killAtOutage(_ child: ChildProcess) async throws -> any Error {
        let error = try await GatewayPort.outage(on: loop.time) { try await gateway.check(repository, loop: loop) }
        try? child.signal(SIGKILL)
        return error
    }

    private func watch(_ child: ChildProcess, meter: (field: String, take: Meter)?, log: String?, for stall: Stall?)
        async
    {
        var isInterrupted = false
        while (try? await loop.time.pause(for: Self.meterInterval)) != nil {
            let errors = String(decoding: log.map(Self.beginning) ?? [], as: UTF8.self)
            if stall == .missingPacks, Self.retriesInVain(errors) { try? child.signal(SIGKILL) }
            if stall == .missingLock, !isInterrupted, Self.retriesMissingLock(errors) {
                // `timeout` forwards this signal, unlike SIGKILL.
                try? child.signal(SIGINT)
                isInterrupted = true
            }
            guard let meter, let text = try? Files.readText("/proc/\(child.pid)/io") else { continue }
            if let bytes = text.cut(bytes: "\(meter.field): ").after?.words.first.flatMap({ Int64($0) }) {
                meter.take(bytes)
            }
        }
    }

    /// The file in a folder of secrets that takes the messages of a restic that is watched while it runs.
    func readLog(in secrets: String) -> String { "\(host.resticDirectory)/\(secrets)/read.log" }

    /// A command that sends the messages of the program after it to a file.
    static func logging(to log: String) -> [String] { ["sh", "-c", #"exec "$@" 2>"$0""#, log] }

    static func beginning(of log: String) -> [UInt8] {
        guard let file = try? Files.open(log, O_RDONLY) else { return [] }
        return (try? Files.read(file.rawValue, upTo: 256 << 10)) ?? []
    }

    /// The credentials of a target, and the daemon's proxies.
    static func variables(for target: BackupTarget) -> [String: String] {
        var variables = target.credentials ?? [:]
        for name in proxyVariables { variables[name] = getenv(name).map { String(cString: $0) } }
        return variables
    }

    /// - Parameters:
    ///   - wrapper: a command that runs restic.
    ///   - secrets: the name of a new folder in the working directory, for the files of the target.
    ///   - gatewayURL: replaces the address of the repository.
    func command(
        _ arguments: [String], through wrapper: [String] = [], secretsIn secrets: String, at gatewayURL: String? = nil
    ) throws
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
        if !usesCache { options.append("--no-cache") }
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
        if let program = wrapper.first {
            command.arguments = ["--", program] + wrapper.dropFirst() + [command.executable] + command.arguments
            command.executable = "/usr/bin/env"
        }
        return command
    }
}

extension VolumeHost {
    /// restic's working directory. It has the keys of the target while restic runs, so it is not on a disk.
    var resticDirectory: String { runDirectory + "/restic" }
    /// restic's cache, and images on their way to or from a backup.
    var backupDirectory: String { dataDirectory + "/backups" }

    /// The copies of changed files during a backup.
    var frozenDirectory: String { backupDirectory + "/frozen" }

    /// Removes what a killed daemon has left: the downloads of a restore, and the keys of the target.
    func removeBackupLeftovers() {
        for name in (try? Files.list(backupDirectory)) ?? [] where name.hasPrefix(bytes: "fetched-") {
            try? Files.remove("\(backupDirectory)/\(name)")
        }
        for name in (try? Files.list(resticDirectory)) ?? [] where name != Restic.root {
            try? Files.remove("\(resticDirectory)/\(name)")
        }
    }
}
