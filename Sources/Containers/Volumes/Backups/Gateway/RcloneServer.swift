import Engine
import FoundationEssentials
import HTTP
import Model
import Platform

/// `rclone serve restic` for one repository, and rclone's remote control, on loopback ports with a password. The process ends with this object.
final class RcloneServer: Sendable {
    private static let startLimit: Duration = .seconds(45)
    private static let user = "martlet"

    private let repository: BackupRepository
    private let password: String
    /// Has the keys of the target and rclone's log.
    private let folder: String
    private let child: ChildProcess
    private let client: HTTPClient
    private let control: HTTPClient
    private let rclone: Rclone

    init(_ repository: BackupRepository, host: VolumeHost, loop: EventLoop) async throws {
        let password = Identifier.randomHex(bytes: 32)
        let folder = "\(host.resticDirectory)/\(Identifier.randomHex(bytes: 8))"
        try Files.createDirectories(folder, mode: 0o700)
        var child: ChildProcess?
        do {
            rclone = try Rclone(repository, in: folder)
            var command = try Self.command(rclone)
            for prefix in ["RCLONE_", "RCLONE_RC_"] {
                command.environment?.merge([prefix + "USER": Self.user, prefix + "PASS": password]) { $1 }
            }
            // The death signal comes when the spawning thread ends, and that of the loop lives as long as the daemon.
            let started = try await withTaskExecutorPreference(loop) { [command] in
                try ChildProcess.spawn(command, loop: loop)
            }
            child = started
            let ports = try await Self.ports(of: started, for: repository.url, log: folder + "/log", time: loop.time)
            client = HTTPClient(.ipv4(.loopback, ports.restic), loop: loop)
            control = HTTPClient(.ipv4(.loopback, ports.control), loop: loop)
            self.child = started
        } catch {
            child?.killSession()
            try? Files.remove(folder)
            throw error
        }
        self.repository = repository
        self.password = password
        self.folder = folder
        // Uploads that were cut off.
        if !rclone.uploadsInOneStep { try? await call("purge", ["fs": remote, "remote": Rclone.partialFolder]) }
    }

    deinit {
        client.close()
        control.close()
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

    /// Adds a file. It gets its name only when it is complete: one index that was cut off would block all restores.
    func store(_ content: [UInt8], as name: String, in folder: String) async throws {
        let partial = rclone.uploadsInOneStep ? nil : "\(Rclone.partialFolder)/\(Identifier.randomHex(bytes: 16))"
        let answer = try await send(HTTPRequest(.post, "/" + (partial ?? "\(folder)/\(name)"), body: HTTPBody(content)))
        _ = try await answer.body.collect(upTo: HTTPJSON.defaultLimit)
        // rclone refuses to replace a file. That one has the same digest, and is from an attempt whose answer was lost.
        guard answer.status.isSuccess || answer.status == .forbidden && partial == nil else {
            throw HTTPError(.badGateway, "rclone cannot write to \(repository.url): \(lastMessage)")
        }
        guard let partial else { return }
        try await call(
            "movefile",
            ["srcFs": remote, "srcRemote": partial, "dstFs": remote, "dstRemote": Self.path(of: name, in: folder)])
    }

    /// Deletes a file, which the server for restic refuses.
    func delete(_ name: String, in folder: String) async throws {
        try await call("deletefile", ["fs": remote, "remote": Self.path(of: name, in: folder)])
    }

    /// The last line of rclone's log, which has the cause of a failed request.
    var lastMessage: String { Self.lastLine(of: (try? Files.readText(folder + "/log")) ?? "") }

    private var remote: String { rclone.remote }

    /// Packs are in subfolders that are named after their first two digits.
    private static func path(of name: String, in folder: String) -> String {
        folder == "data" ? "data/\(name.prefix(2))/\(name)" : "\(folder)/\(name)"
    }

    private func call(_ operation: String, _ parameters: [String: String]) async throws {
        let headers: HTTPHeaders = ["Authorization": Self.authorization(password), "Content-Type": "application/json"]
        let answer = try await control.send(
            HTTPRequest(
                .post, "/operations/\(operation)", headers: headers, body: HTTPBody(try JSON.encode(parameters))))
        _ = try await answer.body.collect(upTo: HTTPJSON.defaultLimit)
        guard answer.status.isSuccess else {
            throw HTTPError(.badGateway, "rclone cannot change \(repository.url): \(lastMessage)")
        }
    }

    /// The port in a line of the log. Since version 1.61, rclone may put the address in brackets.
    static func port(of server: String, in log: String) -> UInt16? {
        let line = log.cut(bytes: "\(server) on ").after?.cut(byte: "\n").before
        guard let address = line?.cut(bytes: "http://127.0.0.1:").after?.cut(byte: "/"), address.after != nil else {
            return nil
        }
        return UInt16(address.before)
    }

    private static func lastLine(of log: String) -> String {
        String(log.lines.last { !$0.isEmpty }?.suffix(300) ?? "no response")
    }

    private static func ports(of child: ChildProcess, for url: String, log path: String, time: any TimeSource)
        async throws -> (restic: UInt16, control: UInt16)
    {
        var log = ""
        try await time.poll(every: .milliseconds(20), within: startLimit) {
            let hasEnded = child.status != nil
            log = (try? Files.readText(path)) ?? ""
            return port(of: "REST API", in: log) != nil || hasEnded
        }
        guard let restic = port(of: "REST API", in: log), let control = port(of: "remote control", in: log) else {
            if log.cut(bytes: "knownhosts: key").after != nil { throw Restic.unknownServerKey(of: url) }
            throw EngineError(.runtime, "rclone on the leader cannot open the target: \(lastLine(of: log))")
        }
        return (restic, control)
    }

    static func command(_ rclone: Rclone) throws -> ChildProcess.Command {
        // The leader removes old backups beside it, so it must remember no files.
        try rclone.command([
            "serve", "restic", "--append-only", "--cache-objects=false", "--addr=127.0.0.1:0", "--rc",
            "--rc-addr=127.0.0.1:0", "--size-only", "--", rclone.remote,
        ])
    }
}
