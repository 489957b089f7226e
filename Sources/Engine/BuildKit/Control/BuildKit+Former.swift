import FoundationEssentials
import GRPC
import HTTP
import Images
import Platform

/// A body that is read for another call.
struct FormerUpload: Sendable {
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
        let wish = try BuildRequest(request)
        let session = try await session(request.query["session"] ?? "")
        var build = SessionBuild(
            node: node, workplace: workplace, request: wish, session: session, trace: BuildTrace(name))
        if let remote = wish.remote {
            let place = RemoteContext(address: remote, node: node, workshop: workplace.workshop)
            build.unpack = { try await place.unpack(into: $0) }
        } else if request.query["remote"] == Remote.upload {
            guard let upload = await uploads.value(name) else {
                throw HTTPError(.badRequest, "the archive for the build \(name.prefix(80)) did not come")
            }
            upload.isTaken.resolve(true)
            build.unpack = { context in
                defer { upload.isOver.resolve(()) }
                try await ArchiveUpload.unpack(upload.body, into: context)
            }
        }
        return HTTPResponse(
            headers: ["Content-Type": "application/json"],
            body: .stream { [build] writer in try await Self.run(build, to: writer) })
    }

    /// A client that has its files as an archive sends them by a call of its own.
    private func receive(_ body: HTTPBody, for build: String) async -> HTTPResponse {
        let upload = FormerUpload(body: body)
        uploads.add(upload, as: build)
        let timer = node.containers.loop.schedule(after: FormerUpload.patience) { upload.isTaken.resolve(false) }
        let isTaken = await upload.isTaken.value
        timer.cancel()
        guard isTaken else {
            uploads.remove(build)
            return .failure(HTTPError(.badRequest, "no build \(build.prefix(80)) takes the archive"))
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

    /// Tells of a build while it runs. It ends with the connection.
    private static nonisolated(nonsending) func run(_ build: SessionBuild, to writer: HTTPBodyWriter) async throws {
        let (trace, names) = (build.trace, build.request.names)
        // Beside the one that sends what it says. Awaited below, and cancelled with it.
        let work = Task {
            defer { trace.end() }
            return try await build.run { _ in names }
        }
        try await withTaskCancellationHandler {
            do {
                while let status = await trace.next() {
                    try await writer.write(json: Line(id: "moby.buildkit.trace", aux: Data(status)))
                }
            } catch {
                // Nobody listens any more.
                trace.abandon()
                work.cancel()
                _ = try? await work.value
                throw error
            }
            do {
                guard let image = try await work.value else { return }
                try await writer.write(json: Line(id: "moby.image.id", aux: ["ID": image.id.description]))
                // With -q, the client prints the text of the stream, and writes it to --iidfile.
                if build.request.isQuiet { try await writer.write(json: ["stream": "\(image.id)\n"]) }
            } catch {
                try Task.checkCancellation()
                try await writer.write(json: BuildError(BuildFailure(error)))
            }
        } onCancel: {
            trace.abandon()
            work.cancel()
        }
    }
}
