import APIClient
import Compose
import HTTP
import Model
import Platform
import Registry
import Stacks

/// Resolves the images of a release to digests, and passes the release to the leader. It runs on the manager that was asked, which
/// knows its own images before the leader does.
struct ReleaseImages: Sendable {
    /// Services with the same key get the same image, so that one lookup serves them all.
    private struct Key: Hashable {
        let image: ReleaseSpec.Image
        let isRerun: Bool
    }

    private static let lookupsAtOnce = 8

    let names: ServiceImageNames
    let cluster: ClusterForwarding

    func respond(to given: HTTPRequest) async throws -> HTTPResponse {
        // A manager has done so.
        guard given.peer.nodeID == nil else { return try await cluster.respond(to: given) }
        var release = try await given.decode(ReleaseSpec.self, upTo: ReleaseSpec.Limits.requestBytes)
        do { try release.validate(as: try given.capture("name")) } catch { throw HTTPError(.badRequest, "\(error)") }
        let warnings = try await resolve(&release)
        var request = given
        request.headers["Content-Length"] = nil
        request.body = HTTPBody(try JSON.encode(release))
        let response = try await cluster.respond(to: request)
        guard !warnings.isEmpty, response.status.isSuccess else { return response }
        var progress = try await response.decode(ReleaseProgress.self)
        progress.lines += warnings.map { .init($0, isWarning: true) }
        return try .json(progress, status: response.status)
    }

    /// - Returns: warnings about images that may not be those that the user means.
    private func resolve(_ release: inout ReleaseSpec) async throws -> [String] {
        let given = release
        var groups: [Key: [StackService]] = [:]
        for service in given.stack.services {
            guard let image = given.images[service.name], image.needsLookup else { continue }
            groups[Key(image: image, isRerun: given.reruns[service.name] != nil), default: []].append(service)
        }
        var warnings: Set<String> = []
        try await withThrowingTaskGroup(of: ([StackService], ServiceImageNames.Resolution).self) { lookups in
            var (waiting, running) = (Array(groups), 0)
            while true {
                while running < Self.lookupsAtOnce, let (key, services) = waiting.popLast() {
                    lookups.addTask { (services, try await lookUp(key.image, of: services[0], in: given)) }
                    running += 1
                }
                guard let (services, found) = try await lookups.next() else { return }
                running -= 1
                if let warning = found.warning { warnings.insert(warning) }
                if found.isUnresolved {
                    release.unresolved = Set((release.unresolved ?? []) + services.map(\.name)).sorted()
                }
                guard let image = found.image else { continue }
                for service in services { release.images[service.name]?.name = image }
            }
        }
        return warnings.sorted()
    }

    private func lookUp(
        _ image: ReleaseSpec.Image, of service: StackService, in release: ReleaseSpec
    ) async throws -> ServiceImageNames.Resolution {
        var spec = service.spec
        spec.taskTemplate.containerSpec?.image = image.name
        // The client has found a new build of the tag. A lookup of the tag keeps the running build if that one cannot be had.
        if image.former != nil, service.spec.pinnedImage.digest == nil,
            try await names.isDownloadRefused(image.name, headers: release.login(for: spec))
        {
            spec = service.spec
        }
        return try await names.resolve(
            try JSON.encode(spec), headers: release.login(for: spec),
            updating: image.former == nil ? nil : service.name,
            isJustBuilt: image.isBuilt)
    }
}
