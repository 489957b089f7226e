import GRPC
import Images
import Platform

/// Builds whose files are in a git repository or on a web server.
///
/// Newer clients look there for a policy first (`Dockerfile.rego`). They know by the abilities of this server that it has no policies,
/// and refuse the build if there is one.
extension BuildKit {
    private static let fileLimit = 16 << 20

    /// Brings files here, for a client that reads some of them. Answers the name of the result.
    func look(at address: String) async throws -> String {
        do {
            let folder = try await builder.makeContext()
            try await builder.fetch(address, into: folder)
            return remoteFolders.add(folder, from: address)
        } catch {
            throw GRPCStatus(failure: error)
        }
    }

    /// Brings the files of a build into its context.
    func unpack(_ address: String, into context: BuildContext) async throws {
        guard let known = remoteFolders.take(address) else {
            return try await builder.fetch(address, into: context)
        }
        try await runOnThread(named: "build") { try Files.rename(known.path, to: context.path) }
    }

    func registerFiles(in server: inout GRPCServer) {
        let bridge = "/moby.buildkit.v1.frontend.LLBBridge"
        server.answer("\(bridge)/StatFile") { message, _ in
            let (path, bytes) = try await file(message)
            return ProtobufWriter.message { answer in
                answer.message(1) { status in
                    status.text(1, path)
                    status.integer(2, 0o644)
                    status.integer(5, bytes.count)
                }
            }
        }
        server.answer("\(bridge)/ReadFile") { message, _ in BytesMessage.encode(try await file(message).bytes) }
    }

    /// A file of what `look` has brought.
    private func file(_ request: [UInt8]) async throws -> (path: String, bytes: [UInt8]) {
        var (reader, name, path) = (ProtobufReader(request), "", "")
        while let field = try reader.next() {
            if field.number == 1 { name = try field.text() }
            if field.number == 2 { path = try field.text() }
            if field.number == 3 { throw GRPCStatus(.unimplemented, "parts of files are not supported yet") }
        }
        guard let folder = remoteFolders[name] else {
            throw GRPCStatus(.unimplemented, "only files of remote contexts can be read")
        }
        let wanted = path
        let bytes = try await runOnThread(named: "build") {
            try RootDirectory(path: folder.path).contents(of: wanted, limit: Self.fileLimit)
        }
        guard let bytes else { throw GRPCStatus(.notFound, "open \(path.prefix(200)): no such file or directory") }
        return (path, bytes)
    }
}
