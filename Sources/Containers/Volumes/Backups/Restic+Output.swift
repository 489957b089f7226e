import DockerAPI
import Engine
import HTTP
import Model
import Platform

/// Reads the results and the errors that restic prints.
extension Restic {
    /// The exit status of `timeout` at its limit.
    private static let timedOut = ExitStatus.exited(124)
    /// restic also prints this if it is stopped while it waits for the list of keys.
    private static let wrongPassword = "wrong password or no key found"

    /// Decodes the last line.
    func decode<Value: Decodable>(
        _ type: Value.Type, from output: ChildProcess.Output, isAccepted: Bool = false
    ) throws -> Value {
        guard output.status.isSuccess || isAccepted else { throw failure(output) }
        do { return try JSON.decode(type, from: Array(output.stdout.split(separator: 10).last ?? [])) } catch {
            throw EngineError(.runtime, "restic returned output that this version cannot read", cause: error)
        }
    }

    static func isWrongPassword(_ output: ChildProcess.Output) -> Bool {
        output.status != timedOut && output.stderrText.cut(bytes: wrongPassword).after != nil
    }

    static func isLocked(_ errors: String) -> Bool { errors.cut(bytes: "is already locked").after != nil }

    /// Whether each file that a backup has reported as unreadable was gone.
    static func lacksOnlyDeletedFiles(_ errors: String) -> Bool {
        let reports = errors.lines.filter { $0.cut(bytes: #""message_type":"error""#).after != nil }
        return !reports.isEmpty && !reportsDamage(errors)
            && reports.allSatisfy { line in
                [#""Err":2}"#, "no such file or directory"].contains { line.cut(bytes: $0).after != nil }
            }
    }

    func failure(_ output: ChildProcess.Output) -> any Error {
        Self.failure(
            on: repository.url, errors: PrivateURL.hidingCredentials(in: output.stderrText), status: output.status)
    }

    /// `isFinal` is true of an error for which another attempt is useless.
    static func failure(on url: String, errors: String, status: ExitStatus) -> any Error {
        let reason = reason(in: errors) ?? "\(status)"
        func mentions(_ texts: String...) -> Bool { texts.contains { errors.cut(bytes: $0).after != nil } }
        if status == timedOut, !mentions("retrying after") || mentions(wrongPassword) {
            return EngineError(.runtime, "\(url) has not responded for \(firstAnswerSeconds) s")
        }
        if mentions(wrongPassword) {
            return EngineError(
                .invalid,
                "the passphrase does not open the backups in \(url). Give the right one with --passphrase-file")
        }
        if mentions("Host key verification failed") { return unknownServerKey(of: url) }
        if isDamage(errors) {
            let advice = mentions("load snapshot", "loading snapshot") ? ". \(StoredSnapshot.adviceOnUnreadable)" : ""
            return HTTPError(
                .internalServerError, "\(url) is corrupt: \(reason)\(advice)", reason: ErrorReason.damagedBackup)
        }
        let advice = isLocked(errors) ? ". The lock of a host that is down expires after 30 minutes" : ""
        return EngineError(.runtime, "restic has failed on \(url): \(reason)\(advice)")
    }

    /// The error for an SFTP server that shows another key than the settings have.
    static func unknownServerKey(of url: String) -> EngineError {
        EngineError(
            .invalid,
            "the server of \(url) shows a key that --known-hosts does not have. If it has a new key, give the output of 'ssh-keyscan' to "
                + "'clusterctl backup configure --known-hosts'")
    }

    /// The first message of ssh or about a file, which names the cause, and restic's conclusion.
    static func reason(in errors: String) -> String? {
        let lines = errors.lines.map { line in
            let message = line.cut(bytes: #""message":""#).after?.cut(bytes: #""}"#).before.cut(bytes: #"\n"#).before
            return String(message ?? line.cut(bytes: "retrying after ").after?.cut(bytes: ": ").after ?? line[...])
                .trimmed
        }.filter { !$0.isEmpty }
        guard let first = lines.first else { return nil }
        let fatal = lines.first { $0.hasPrefix(bytes: "Fatal: ") }
        let parts = fatal == nil || fatal == first ? [first] : [first, fatal ?? ""]
        return parts.map { ($0.after(bytes: "Fatal: ") ?? $0[...]).prefix(240) }.joined(separator: "; ")
    }
}

extension Error {
    /// Whether restic has found the target of backups damaged.
    package var isDamagedBackup: Bool { (self as? HTTPError)?.reason == ErrorReason.damagedBackup.rawValue }
}
