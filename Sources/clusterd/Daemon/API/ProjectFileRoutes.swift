import APIClient
import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform

/// `POST /cluster/stacks/NAME/files`: takes a tar archive with files of a project from whoever may deploy the stack.
///
/// It makes an image without a name and returns its digest. So the caller can neither replace nor find another image, and needs no
/// permission on images.
struct ProjectFileRoutes: Sendable {
    /// Twice the content that a mount can send, because the archive has a header for each file.
    private static let archiveBytes = 128 << 20

    let node: LocalNode
    let cluster: ClusterForwarding
    /// The handler of `POST /images/create`.
    let createImage: HTTPHandler

    func register(in routes: inout APIRoutes) {
        routes.node.post("/cluster/stacks/{name}/files", .write(.service, .byLabels, reach: .never)) { request in
            try check(request)
            return try .json(try await digest(ofArchive: request.body), status: .created)
        }
    }

    private func check(_ request: HTTPRequest) throws {
        if let id = request.headers[AccessToken.callerField] {
            guard let view = node.discovery.tokens?.view(ofToken: id) else { throw AccessTokens.unknown }
            try view.checkOwner(of: try request.capture("name"))
        }
        guard let length = request.body.length, length <= Self.archiveBytes else {
            throw HTTPError(
                .contentTooLarge, "the archive needs a Content-Length of at most \(Self.archiveBytes >> 20) MiB")
        }
        guard node.configuration.sharesImages else {
            throw HTTPError(.notImplemented, "this node runs with --share-images off. Ask another manager")
        }
    }

    private func digest(ofArchive archive: HTTPBody) async throws -> String {
        let response = try await createImage(HTTPRequest(.post, "/images/create?fromSrc=-", body: archive))
        guard let id = try await response.decode(JSONValue.self)["status"]?.text else {
            throw HTTPError(.internalServerError, "the import of the archive has returned no image")
        }
        let leader = EngineClient(peer: "the leader", headers: [:]) {
            try await cluster.respond(to: $0)
        } unreachable: { error, _ in
            error
        }
        do { return try await leader.digest(ofNewImage: id, clock: node.time) } catch let failure as Failure {
            throw HTTPError(.serviceUnavailable, failure.description.split(byte: "\n").joined(separator: ". "))
        }
    }
}
