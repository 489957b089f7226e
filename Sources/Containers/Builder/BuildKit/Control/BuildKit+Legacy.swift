import Engine
import FoundationEssentials
import GRPC
import HTTP
import Images
import Platform

/// A context archive that arrives in one request, for a build that another request starts.
struct LegacyUpload: Sendable {
    /// How long the other call may come later.
    static let patience = Duration.seconds(5)

    let body: HTTPBody
    /// Whether somebody reads it.
    let isTaken = Promise<Bool>()
    let isOver = Promise<Void>()
}

/// Builds of docker 18.09 to 22, which ask for them by `POST /build` and lend their files by a session.
///
/// Source: docker/cli, cli/command/image/build_buildkit.go.
extension BuildKit {
    /// The context in requests of such clients.
    private enum Remote { static let upload = "upload-request" }

    /// Whether a call of `POST /build` comes from such a client.
    static func isMeant(by request: HTTPRequest) -> Bool { request.query["version"] == "2" }

    /// A line of the answer.
    private struct Line<Content: Encodable>: Encodable {
        var id: String
        var aux: Content
    }

    func build(_ request: HTTPRequest) async throws -> HTTPResponse {
        let name = request.query["buildid"] ?? ""
        if let build = name.after(bytes: "\(Remote.upload):") { return await receive(request.body, for: String(build)) }
        let settings = try BuildRequest(request)
        let session = try await session(request.query["session"] ?? "")
        var build = SessionBuild(
            builder: builder, request: settings, session: session, trace: BuildTrace(name, time: node.time))
        if let remote = settings.remote {
            build.unpack = { try await builder.fetch(remote, into: $0) }
        } else if request.query["remote"] == Remote.upload {
            guard let upload = await uploads.value(name) else {
                throw HTTPError(.badRequest, "the archive for the build \(name.prefix(80)) was not received")
            }
            upload.isTaken.resolve(true)
            build.unpack = { context in
                defer { upload.isOver.resolve(()) }
                try await context.unpack(upload.body)
            }
        }
        return HTTPResponse(
            headers: ["Content-Type": "application/json"],
            body: .stream { [build] writer in try await Self.run(build, to: writer) })
    }

    /// A client that has its files as an archive sends them by a call of its own.
    private func receive(_ body: HTTPBody, for build: String) async -> HTTPResponse {
        let upload = LegacyUpload(body: body)
        uploads.add(upload, as: build)
        let timer = node.loop.schedule(after: LegacyUpload.patience) { upload.isTaken.resolve(false) }
        let isTaken = await upload.isTaken.value
        timer.cancel()
        guard isTaken else {
            uploads.remove(build)
            return .failure(HTTPError(.badRequest, "no build \(build.prefix(80)) accepts the archive"))
        }
        // A build that fails before it reads lets go of it when the client leaves.
        await withTaskCancellationHandler {
            await upload.isOver.value
        } onCancel: {
            upload.isOver.resolve(())
        }
        uploads.remove(build)
        return HTTPResponse(.ok)
    }

    /// Runs a build and streams its progress. The build stops when the client disconnects.
    private static nonisolated(nonsending) func run(_ build: SessionBuild, to writer: HTTPBodyWriter) async throws {
        do {
            let image = try await build.trace.relay { status in
                try await writer.write(json: Line(id: "moby.buildkit.trace", aux: Data(status)))
            } during: {
                try await build.run { _ in build.request.names }
            }
            guard let image else { return }
            try await writer.write(json: Line(id: "moby.image.id", aux: ["ID": image.id.description]))
            // With -q, the client prints the text of the stream, and writes it to --iidfile.
            if build.request.isQuiet { try await writer.write(json: ["stream": "\(image.id)\n"]) }
        } catch {
            try Task.checkCancellation()
            try await writer.write(json: BuildError(BuildFailure(error)))
        }
    }
}
