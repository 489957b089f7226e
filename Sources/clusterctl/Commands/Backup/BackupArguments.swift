import APIClient
import Glibc
import HTTP
import Model
import Platform

/// The options that several commands about backups share.
enum BackupArguments {
    static let target: [Syntax.Option] = [
        .value("target", "URL", "s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or a directory that all nodes share"),
        .value(
            "passphrase-file", "FILE",
            "File with the passphrase of the backups (12 characters or more), - for standard input"),
        .value("credentials", "FILE", "For S3: file with AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=..."),
        .value("ca", "FILE", "For S3: root certificate of the server, if the nodes do not trust it already"),
        .value("ssh-key", "FILE", "For SFTP: private key without a passphrase"),
        .value("known-hosts", "FILE", "For SFTP: the server's keys, as ssh-keyscan prints them"),
    ]
    static let backup = Syntax.Option.value(
        "backup", "ID", "The backup to use, by its ID or pinned name (default the newest)")
    static let scope: [Syntax.Option] = [
        .value("stack", "STACK", "Select all data of this stack"),
        .value("service", "SERVICE", "Select all data of this service"),
    ]
    static let volume = "Volume name, directory, or SLOT:PATH for an anonymous volume"

    private static let fileBytes = 64 << 10

    /// Nil if none of its options is given.
    static func target(from arguments: Arguments) throws -> BackupTarget? {
        var target = BackupTarget(url: arguments.value("target"))
        target.credentials = try text(of: "credentials", in: arguments).map(credentials)
        (target.rootCertificate, target.sshKey) = (
            try text(of: "ca", in: arguments), try text(of: "ssh-key", in: arguments)
        )
        target.knownHosts = try text(of: "known-hosts", in: arguments)
        return target == BackupTarget() ? nil : target
    }

    /// It is read as restic reads its `--password-file`, so the same file opens the repositories there.
    ///
    /// - Parameter isNeeded: whether the variable or the terminal is used if there is no file.
    static func passphrase(from arguments: Arguments, in session: Session, isNeeded: Bool, isNew: Bool) throws
        -> String?
    {
        if let text = try text(of: "passphrase-file", in: arguments) { return text }
        guard isNeeded else { return nil }
        let bytes = try BackupPassphrase.given(arguments, in: session) ?? BackupPassphrase.ask(isNew: isNew)
        return String(decoding: bytes, as: UTF8.self).trimmed
    }

    /// Reads `KEY=VALUE` lines, as in a shell script or in one profile of `~/.aws/credentials`.
    static func credentials(_ text: String) throws(Failure) -> [String: String] {
        var values: [String: String] = [:]
        for (number, line) in text.lines.map({ String($0).trimmed }).enumerated()
        where !line.isEmpty && !["#", ";", "["].contains(where: line.hasPrefix) {
            let (name, rest) = (line.after(bytes: "export ") ?? line[...]).cut(byte: "=")
            // A message must not show the line, which may be a secret.
            guard var value = rest.map({ String($0.cut(bytes: " #").before).trimmed }) else {
                throw Failure("line \(number + 1) of the credentials file is not KEY=VALUE")
            }
            if value.count > 1, value.first == value.last, value.first == "\"" || value.first == "'" {
                value = String(value.dropFirst().dropLast())
            }
            let upper = String(name).trimmed.uppercased()
            let key = ["REGION", "AWS_REGION"].contains(upper) ? "AWS_DEFAULT_REGION" : upper
            guard BackupTarget.variables.contains(key) else {
                throw Failure(
                    "line \(number + 1) of the credentials sets none of \(BackupTarget.variables.joined(separator: ", "))"
                )
            }
            guard values.updateValue(value, forKey: key) ?? value == value else {
                throw Failure("the credentials set \(key) twice. Keep one profile in the file")
            }
        }
        return values
    }

    private static func text(of option: String, in arguments: Arguments) throws -> String? {
        try arguments.value(option).map { path in
            let text = try Upload.text(of: path, upTo: fileBytes).lines.joined(separator: "\n").trimmed
            guard !text.isEmpty else { throw Failure("\(path) is empty") }
            return text
        }
    }
}

extension Session {
    func backups() async throws -> BackupListing { try await engine.fetch(BackupListing.self, ["cluster", "backups"]) }

    /// Oldest first.
    func volumeBackups(named name: String?, in backupID: String?, of scope: BackupScope = BackupScope()) async throws
        -> [Fetched<VolumeBackup>]
    {
        let name = name.map { NodeVolume.isFolder($0) ? FolderPath.normalized($0) : $0 }
        return try await engine.fetch(
            [Fetched<VolumeBackup>].self, ["cluster", "volume-backups"],
            query: ([("name", name), ("backup", backupID)] + scope.query).filter { $0.1 != nil })
    }

    /// The one backup of a volume that `--backup` and `--node` choose.
    func volumeBackup(named name: String, _ arguments: Arguments) async throws -> VolumeBackup {
        let all = try await volumeBackups(named: name, in: arguments.value("backup")).map(\.value)
            .filter { $0.hostname == arguments.value("node") ?? $0.hostname }
        guard let newest = all.last else {
            throw Failure(
                "there is no such backup of the volume \(name)",
                hint: BackupList.hint)
        }
        // A volume that has moved has one node in each backup.
        let together = Dictionary(grouping: all, by: \.backupID).values.first { $0.count > 1 }
        if case let names = Set((together ?? []).map(\.displayName)).sorted(), names.count > 1 {
            throw Failure(
                Terminal.harmless(
                    "\(name) has replaced several volumes: \(names.joined(separator: ", ")). Name one of them"))
        }
        guard
            let hosts = together?.map(\.hostname)
                ?? (arguments.flag("backup") && all.count > 1 ? all.map(\.hostname) : nil)
        else {
            return newest
        }
        throw Failure("several nodes had a volume \(name): \(hosts.joined(separator: ", ")). Choose one with --node")
    }

    /// Shows what is being waited for, and for how long.
    func showing<Value: Sendable>(_ text: String, while body: () async throws -> Value) async throws -> Value {
        let (progress, begin) = (console.progress(), ContinuousClock.now)
        defer { progress?.clear() }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                while (try? await Task.sleep(for: .seconds(Terminal.isInteractive(STDERR_FILENO) ? 1 : 10))) != nil {
                    progress?.show(["\(text), \((ContinuousClock.now - begin).components.seconds) s"])
                }
            }
            defer { group.cancelAll() }
            return try await body()
        }
    }
}

extension BackupScope {
    /// The stack or service that `BackupArguments.scope` names.
    init(_ arguments: Arguments) throws(UsageError) {
        self.init(stack: arguments.value("stack"), service: arguments.value("service"))
        guard stack == nil || service == nil else { throw arguments.usage("give --stack or --service") }
    }

    var query: [(String, String?)] { [("stack", stack), ("service", service)].filter { $0.1 != nil } }
}

extension VolumeBackup {
    /// `shop_data of host2 from 2026-01-02T03:00:00Z`.
    var title: String {
        Terminal.harmless("\(displayName) of \(hostname) from \(Timestamp(seconds: createdAt.seconds))")
    }
}
