import APIClient
import Glibc
import HTTP
import Model
import Platform

/// Saves the state of the cluster to a file.
enum ManagerBackup: Command {
    static let syntax = Syntax(
        path: ["manager", "backup"], summary: "Save the state of the cluster to a file",
        positionals: [
            .init(
                "FILE",
                "File to write, or - for standard output. An existing file is replaced once the backup is complete")
        ],
        options: [
            .flag("encrypt", "Encrypt the backup with a passphrase"),
            .value("passphrase-file", "FILE", "Encrypt the backup with the passphrase in this file"),
            .flag("quiet", short: "q", "Print only warnings"),
        ],
        notes: [
            "The file contains the keys of the cluster. Anyone who can read it can control the cluster, so encrypt it or keep it "
                + "safe. Only its owner can read the file. 'clusterctl manager restore' restores it.",
            "'--encrypt' prompts for the passphrase. If $CLUSTER_BACKUP_PASSPHRASE is set, every backup is encrypted with it. "
                + "Without its passphrase, an encrypted backup cannot be restored.",
        ],
        examples: [
            .init("clusterctl manager backup --passphrase-file FILE cluster.backup", "Encrypt it without a prompt")
        ])
    static let acceptsOldDaemon: Bool = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let path = arguments.positionals[0]
        let isPiped = path == "-"
        guard !isPiped || session.console.width == nil else {
            throw arguments.usage("a backup cannot be written to a terminal. Use a file name, or redirect the output")
        }
        guard isPiped || Files.isReplaceable(path) else {
            throw Failure("\(path) is not a regular file", hint: "Use another name, or - for standard output.")
        }
        var passphrase = try BackupPassphrase.given(arguments, in: session)
        if passphrase == nil, arguments.flag("encrypt") { passphrase = try BackupPassphrase.ask(isNew: true) }
        let sealer = try passphrase.map { try PassphraseSealer(passphrase: $0) }
        let start = MonotonicClock.nanoseconds()
        let response = try await session.engine.open(.get, ["swarm", "backup"])
        let size: Int
        do {
            size =
                isPiped
                ? try await BackupFile.receive(response.body, sealer) { session.console.write($0, to: .output) }
                : try await BackupFile(path).write(response.body, sealer)
        } catch let error as SystemError {
            throw Failure("\(path): \(error.reason)")
        }
        if let doubt = response.headers[BackupHeaders.doubt] { session.console.warn(Terminal.harmless(doubt)) }
        guard !arguments.flag("quiet") else { return }
        let seconds = Duration.nanoseconds(MonotonicClock.nanoseconds() - start)
        let cluster = Terminal.harmless(response.headers[BackupHeaders.cluster] ?? "?")
        let revision = Terminal.harmless(response.headers[BackupHeaders.revision] ?? "?")
        let advice =
            sealer == nil
            ? "Keep it safe: it contains the keys of the cluster."
            : "It is encrypted: keep the passphrase outside the cluster."
        let words =
            "\(isPiped ? "standard output" : path): revision \(revision) of cluster \(cluster), "
            + "\(ByteSize.decimal(Int64(size))) in "
            + "\(DurationText.seconds(seconds)). \(advice)"
        if isPiped { session.console.warn(words) } else { session.console.line(words) }
    }
}

/// The file that a backup is written to: beside its place, checked, synced, and only then in it.
struct BackupFile {
    private let path: String
    private let temporary: String

    init(_ path: String) {
        self.path = path
        temporary = "\(path).\(Identifier.randomHex(bytes: 6)).tmp"
    }

    /// Returns its size.
    ///
    /// - Parameter sealer: encrypts it; nil for a plain one.
    /// - Throws: `Failure` where what came is no whole backup; `path` is then as it was.
    func write(_ body: HTTPBody, _ sealer: PassphraseSealer? = nil) async throws -> Int {
        var isInPlace = false
        let file = try Files.open(temporary, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
        defer { if !isInPlace { _ = unlink(temporary) } }
        let size = try await Self.receive(body, sealer) { piece throws(SystemError) in
            try Files.write(file.rawValue, piece, temporary)
        }
        try checked(fsync(file.rawValue), "fsync", temporary)
        try Files.rename(temporary, to: path)
        isInPlace = true
        try Files.syncDirectory(Files.parent(of: path))
        return size
    }

    /// Gives all of it to `sink`, which may wait for the disk: the command line has nothing else to do meanwhile. Returns how many
    /// bytes that were.
    ///
    /// - Throws: what `sink` throws; `Failure` where what came is no whole backup. What `sink` was given is then of no use.
    static func receive(
        _ body: HTTPBody, _ sealer: PassphraseSealer? = nil, _ sink: ([UInt8]) throws(SystemError) -> Void
    ) async throws -> Int {
        var check = BackupCheck()
        var failure: SystemError?
        var written = 0
        if let sealer {
            try sink(sealer.head)
            written += sealer.head.count
        }
        do {
            for try await piece in body {
                check.take(piece)
                let bytes = sealer?.seal(piece) ?? piece
                written += bytes.count
                do { try sink(bytes) } catch {
                    failure = error
                    break
                }
            }
        } catch {
            throw Failure(
                "the connection failed after \(ByteSize.decimal(Int64(check.size))): \(error)",
                hint:
                    "The backup is incomplete and cannot be used. Run the command again. The log of clusterd may say more."
            )
        }
        if let failure { throw failure }
        guard check.isWhole() else {
            throw Failure(
                "the backup is corrupt: its checksum does not match", hint: "It cannot be used. Run the command again.")
        }
        // Only a whole backup gets its last block, without which it does not open.
        if let last = sealer?.finish() {
            try sink(last)
            written += last.count
        }
        return written
    }
}
