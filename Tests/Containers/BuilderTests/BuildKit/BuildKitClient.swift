import ContainerTestSupport
import Foundation
import GRPC
import HTTP
import Platform
import Synchronization
import Testing

@testable import Builder
@testable import Engine

/// Speaks BuildKit's protocol as `docker build` does: lends its files on one connection, and asks for builds on another.
final class BuildKitClient: Sendable {
    /// By their paths; a directory has none, and ends with a slash.
    typealias Files = [String: String]

    struct Answer {
        var error: GRPCStatus?
        var response: [String: String] = [:]
        /// Names of steps that have ended, with what became of them.
        var steps: [String: String] = [:]
        var output = ""
        var warnings: [String] = []
    }

    private let server: HTTPServer
    private let http: HTTPClient
    private let session: HTTP2Connection
    private let control: HTTP2Connection
    private let tasks: [Task<Void, Never>]
    /// The paths that were asked for, by folder.
    let requests = FolderRequests()

    init(_ site: BuildSite, _ files: Files, secrets: [String: String] = [:], headers: HTTPHeaders = HTTPHeaders())
        async throws
    {
        let path = site.folder.path + "/\(Identifier.randomHex(bytes: 4)).sock"
        server = HTTPServer(loop: site.loop, router: site.router)
        try server.listen(on: .unix(path))
        http = HTTPClient(.unix(path), loop: site.loop)
        let methods = [
            "/moby.filesync.v1.FileSync/DiffCopy", "/moby.buildkit.secrets.v1.Secrets/GetSecret",
            "/moby.filesync.v1.FileSend/DiffCopy",
        ]
        var request = HTTPRequest(.post, "/session", headers: ["X-Docker-Expose-Session-Uuid": "s1"])
        for method in methods { request.headers.add("X-Docker-Expose-Session-Grpc-Method", method) }
        session = HTTP2Connection(try #require(try await http.upgrade(request, to: "h2c").stream), as: .server)
        control = HTTP2Connection(
            try #require(try await http.upgrade(HTTPRequest(.post, "/grpc", headers: headers), to: "h2c").stream),
            as: .client)
        var services = GRPCServer()
        services.on(methods[0]) { [requests] in try await Self.send(files, $0, requests) }
        services.answer(methods[1]) { message, _ in
            var reader = ProtobufReader(message)
            let id = try reader.next()?.text() ?? ""
            guard let secret = secrets[id] else { throw GRPCStatus(.notFound, "no secret \(id)") }
            return ProtobufWriter.message { $0.data(1, Array(secret.utf8)) }
        }
        let output = site.folder.path + "/output"
        services.on(methods[2]) { call in
            try Platform.Files.createDirectories(output)
            _ = try await FileSync.receive(call, into: output, limit: 1 << 30) { _ in }
        }
        let (settled, session, control) = (services, session, control)
        tasks = [Task { await settled.serve(session) }, Task { await control.run() }]
    }

    func close() async {
        session.end()
        control.end()
        for task in tasks { await task.value }
        http.close()
        await server.shutdown(within: .seconds(1))
    }

    // MARK: Files

    /// As fsutil does: descriptions, then the content of what is asked for.
    private static func send(_ files: Files, _ call: GRPCCall, _ requests: FolderRequests) async throws {
        let included = call.metadata.filter { $0.name == "include-patterns" }.map(\.value)
        let needed = call.metadata.filter { $0.name == "followpaths" }.map(\.value)
        requests.add(included + needed, of: call.metadata["dir-name"] ?? "")
        let chosen = files.keys.sorted().filter { included.isEmpty || included.contains($0) }
        for path in chosen {
            var (packet, file) = (FilePacket(.file), SyncedFile())
            let isDirectory = path.hasSuffix("/")
            file.path = Array((isDirectory ? String(path.dropLast()) : path).utf8)
            file.mode = isDirectory ? 1 << 31 | 0o755 : 0o640
            file.size = Int64(files[path]?.utf8.count ?? 0)
            file.modified = 1_700_000_000_000_000_000
            packet.file = file
            try await call.send(packet.encoded)
        }
        try await call.send(FilePacket(.file).encoded)
        while let message = try await call.receive() {
            let packet = try FilePacket(message)
            if packet.kind == .end { return try await call.send(FilePacket(.end).encoded) }
            #expect(packet.kind == .request)
            var data = FilePacket(.data, id: packet.id)
            data.data = Array((files[chosen[Int(packet.id)]] ?? "").utf8)
            try await call.send(data.encoded)
            try await call.send(FilePacket(.data, id: packet.id).encoded)
        }
    }

    // MARK: Builds

    /// Asks for a build as buildx does: by `LLBBridge`, within a `Solve` that says what is wanted of it.
    ///
    /// - Parameter definition: an LLB definition, which is sent in place of the frontend's name.
    func build(
        _ options: [String: String] = [:], name: String = "", type: String = "moby", definition: [UInt8]? = nil
    ) async throws -> Answer {
        let (build, client) = (Identifier.random(), GRPCClient(control))
        let request = ProtobufWriter.message { request in
            request.text(1, build)
            request.text(5, "s1")
            request.message(13) { output in
                output.text(1, type)
                output.map(2, ["name": name])
            }
        }
        let bridge = "/moby.buildkit.v1.frontend.LLBBridge"
        let metadata = [HeaderField("buildkit-controlapi-buildid", build)]
        // Sent before the questions about it, which the daemon does not keep for long.
        let solve = try client.begin("/moby.buildkit.v1.Control/Solve")
        try await solve.send(request)
        try await solve.endSending()
        async let solved = Self.answer(of: solve)
        async let trace = status(build, client)
        let returned: [UInt8]
        do {
            _ = try await client.call("\(bridge)/Ping", [], metadata: metadata)
            let message = ProtobufWriter.message { request in
                if let definition { request.message(1, definition) } else { request.text(2, "dockerfile.v0") }
                request.map(3, ["filename": "Dockerfile", "force-network-mode": "none"].merging(options) { $1 })
            }
            let result = try await client.call("\(bridge)/Solve", message, metadata: metadata)
            // The same message as in the answer, but as field 1.
            var reader = ProtobufReader(result)
            let content = try #require(try reader.next()).bytes()
            returned = ProtobufWriter.message { $0.message(1, content) }
        } catch let status as GRPCStatus {
            returned = ProtobufWriter.message { $0.message(2, status.encoded) }
        }
        // Where it was refused at once, there is nobody to tell.
        _ = try? await client.call("\(bridge)/Return", returned, metadata: metadata)
        var answer = (try? await trace) ?? Answer()
        do {
            var reader = ProtobufReader(try await solved)
            while let field = try reader.next() {
                let (key, value) = try field.textEntry()
                answer.response[key] = value
            }
        } catch let status as GRPCStatus {
            answer.error = status
        }
        return answer
    }

    /// Asks for the build of an LLB definition as `buildctl` does, without `LLBBridge`.
    func solve(definition: [UInt8]) async throws {
        let request = ProtobufWriter.message { request in
            request.text(1, Identifier.random())
            request.message(2, definition)
            request.text(5, "s1")
        }
        _ = try await GRPCClient(control).call("/moby.buildkit.v1.Control/Solve", request)
    }

    private static func answer(of call: GRPCCall) async throws -> [UInt8] {
        let answer = try await call.onlyMessage()
        // The status follows.
        while try await call.receive() != nil {}
        return answer
    }

    private func status(_ build: String, _ client: GRPCClient) async throws -> Answer {
        let call = try client.begin("/moby.buildkit.v1.Control/Status")
        try await call.send(ProtobufWriter.message { $0.text(1, build) })
        try await call.endSending()
        var answer = Answer()
        while let message = try await call.receive() {
            var reader = ProtobufReader(message)
            while let field = try reader.next() {
                var fields: [Int: ProtobufReader.Field] = [:]
                var inner = try field.message()
                while let field = try inner.next() { fields[field.number] = field }
                if field.number == 1, fields[6] != nil {
                    answer.steps[try fields[3]?.text() ?? ""] =
                        try fields[7]?.text() ?? (fields[4] == nil ? "done" : "cached")
                }
                if field.number == 3 { answer.output += try fields[4]?.text() ?? "" }
                if field.number == 4 { answer.warnings.append(try fields[3]?.text() ?? "") }
            }
        }
        return answer
    }
}

/// Paths that were asked for, by folder.
final class FolderRequests: Sendable {
    private let paths = Mutex<[String: [String]]>([:])

    func add(_ asked: [String], of folder: String) { paths.withLock { $0[folder] = asked } }
    subscript(folder: String) -> [String]? { paths.withLock { $0[folder] } }
}
