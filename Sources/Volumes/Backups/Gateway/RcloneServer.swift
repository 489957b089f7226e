import Engine
import FoundationEssentials
import HTTP
import Model
import Platform

/// `rclone serve restic` for one repository, on a loopback port with a password. The process ends with this object.
final class RcloneServer: Sendable {
    private static let startLimit: Duration = .seconds(45)
    private static let user = "martlet"

    private let repository: BackupRepository
    private let password: String
    /// Has the keys of the target and rclone's log.
    private let folder: String
    private let child: ChildProcess
    private let client: HTTPClient

    init(_ repository: BackupRepository, host: VolumeHost, loop: EventLoop) async throws {
        let password = Identifier.randomHex(bytes: 32)
        let folder = "\(host.resticDirectory)/\(Identifier.randomHex(bytes: 8))"
        try Files.createDirectories(folder, mode: 0o700)
        var child: ChildProcess?
        do {
            var command = try Self.command(for: repository, in: folder)
            command.environment?.merge(["RCLONE_USER": Self.user, "RCLONE_PASS": password]) { $1 }
            // The death signal comes when the spawning thread ends, and that of the loop lives as long as the daemon.
            let started = try await withTaskExecutorPreference(loop) { [command] in
                try ChildProcess.spawn(command, loop: loop)
            }
            child = started
            let port = try await Self.port(of: started, for: repository.url, log: folder + "/log", time: loop.time)
            client = HTTPClient(.ipv4(.loopback, port), loop: loop)
            self.child = started
        } catch {
            child?.killSession()
            try? Files.remove(folder)
            throw error
        }
        self.repository = repository
        self.password = password
        self.folder = folder
    }

    deinit {
        client.close()
        child.killSession()
        try? Files.remove(folder)
    }

    /// The value of `Authorization` for a password, here and at the gateway.
    static func authorization(_ password: String) -> String {
        "Basic " + Data("\(user):\(password)".utf8).base64EncodedString()
    }

    /// The repository as restic names it behind such a port.
    static func url(port: UInt16, password: String) -> String { "rest:http://\(user):\(password)@127.0.0.1:\(port)/" }

    func serves(_ other: BackupRepository) -> Bool { repository == other && child.status == nil }

    func send(_ request: HTTPRequest) async throws -> HTTPResponse {
        var request = request
        request.headers["Authorization"] = Self.authorization(password)
        return try await client.send(request)
    }

    private static func port(of child: ChildProcess, for url: String, log path: String, time: any TimeSource)
        async throws -> UInt16
    {
        var log = ""
        var port: UInt16?
        try await time.poll(every: .milliseconds(20), within: startLimit) {
            let hasEnded = child.status != nil
            log = (try? Files.readText(path)) ?? ""
            port = log.cut(bytes: "REST API on http://127.0.0.1:").after.flatMap { UInt16($0.cut(byte: "/").before) }
            return port != nil || hasEnded
        }
        guard let port else {
            if log.cut(bytes: "knownhosts: key").after != nil { throw Restic.unknownServerKey(of: url) }
            throw EngineError(
                .runtime,
                "rclone on the leader cannot open the target: \(log.lines.last { !$0.isEmpty }?.suffix(300) ?? "no answer")"
            )
        }
        return port
    }

    static func command(for repository: BackupRepository, in folder: String) throws -> ChildProcess.Command {
        let rclone = try Rclone(repository, in: folder)
        // The leader removes old backups beside it, so it must remember no files.
        return try rclone.command([
            "serve", "restic", "--append-only", "--cache-objects=false", "--addr=127.0.0.1:0", "--", rclone.remote,
        ])
    }
}
