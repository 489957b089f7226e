import DockerAPI
import HTTP
package import Images
import Model
import Platform
package import Store

/// The index of the cluster's registry, read from a manager's copy of the replicated state. Writes go to the leader. A read first waits for
/// the leader's revision, so that an image pushed to one manager can be pulled from another at once.
package struct ClusterRepositories: RepositoryIndex {
    private enum Limits {
        /// How long a leader is waited for that can write.
        static let leader: Duration = .seconds(10)
        /// How long other nodes may take to copy a pushed manifest.
        static let copies: Duration = .seconds(900)
        static let pause: Duration = .milliseconds(100)
        /// How long the state may take to follow the leader's.
        static let reach: Duration = .seconds(5)
        static let answerBytes = 64 << 10
    }

    private struct Refusal: Decodable { let message: String }

    /// A manager's copy of the replicated state, whether that manager leads, and its ID.
    package typealias Replica = (store: Store, isLeading: Bool, nodeID: String)

    let images: ClusterImages
    private let findReplica: @Sendable () async -> Replica?

    private var clock: any TimeSource { images.time }

    /// - Parameter replica: returns nil while this node is not a manager, or is locked.
    package init(images: ClusterImages, replica: @escaping @Sendable () async -> Replica?) {
        self.images = images
        findReplica = replica
    }

    // MARK: Reading

    func manifest(_ reference: String, in repository: String) async throws -> ManifestSummary? {
        let snapshot = try await snapshot()
        let id = RepositoryManifest.id(of: reference, in: repository)
        if let row = snapshot.get(RepositoryManifest.self, id) { return row.manifest }
        return snapshot.manifest(tagged: reference, in: repository)?.manifest
    }

    func tags(of repository: String) async throws -> [String]? {
        let rows = try await rows(RepositoryIndexes.repository, repository)
        return rows.isEmpty ? nil : rows.flatMap(\.tags).sorted()
    }

    func repositories() async throws -> [String] {
        Set(try await snapshot().all(RepositoryManifest.self).map(\.repository)).sorted()
    }

    func referrers(of digest: String, in repository: String) async throws -> [ManifestSummary] {
        try await rows(RepositoryIndexes.subject, digest).filter { $0.repository == repository }.map(\.manifest)
    }

    func owner(ofBlob digest: String) async throws -> (manifest: ManifestSummary, size: Int64)? {
        guard let manifest = try await rows(RepositoryIndexes.blob, digest).first?.manifest,
            let blob = manifest.blobs.first(where: { $0.digest == digest })
        else { return nil }
        return (manifest, blob.size)
    }

    private func rows(_ index: String, _ key: String) async throws -> [RepositoryManifest] {
        try await snapshot().indexed(RepositoryManifest.self, by: index, key)
    }

    /// The digest that an image's name stands for in the cluster's registry; nil for the name of another registry, and for an unknown one.
    package func digest(of reference: ImageReference) async -> String? {
        guard reference.domain != "docker.io", let snapshot = try? await snapshot(),
            Self.places(in: snapshot).contains(reference.domain)
        else { return nil }
        return snapshot.manifest(tagged: reference.tag ?? "latest", in: reference.path)?.manifest.digest
    }

    /// Where managers serve the registry: `host1:5000`, `192.0.2.1:5000`.
    private static func places(in snapshot: Snapshot) -> Set<String> {
        var places: Set<String> = []
        for node in snapshot.all(Node.self) where node.spec.role == .manager {
            guard let port = node.description.registryPort else { continue }
            let address = node.clusterAddress.flatMap { SocketAddress.parse($0) }?.hostText
            for host in [node.description.hostname, node.status.address, address, "localhost", "127.0.0.1"] {
                if let host { places.insert("\(host):\(port)") }
            }
        }
        return places
    }

    /// The state at the leader's current revision. If the leader cannot be asked, this manager's own state.
    private func snapshot() async throws -> Snapshot {
        let replica = try await replica()
        guard !replica.isLeading else { return replica.store.snapshot }
        do {
            let revision = try await ask(HTTPRequest(.get, ImageRelay.repositoriesPath)).revision
            let late = HTTPError(.serviceUnavailable, "this manager is behind the leader. Try again")
            try await withTimeLimit(Limits.reach, on: clock, orThrow: late) {
                await replica.store.reach(revision: revision)
            }
        } catch {
            try Task.checkCancellation()
            Logger("registry").debug("the leader cannot be reached", ["error": "\(error)"])
        }
        return replica.store.snapshot
    }

    // MARK: Writing

    func put(_ manifest: ManifestSummary, as tag: String?, in repository: String) async throws {
        _ = try await change(.put(manifest, repository: repository, tag: tag))
        images.changed()
    }

    func remove(_ reference: String, from repository: String) async throws -> Bool {
        try await change(.remove(reference, repository: repository)).isChanged
    }

    /// Repeated while no leader answers, or the leader still waits for copies: each change can be made twice.
    private func change(_ change: RepositoryChange) async throws -> RepositoryState {
        let replica = try await replica()
        let body = HTTPBody(try JSON.encode(change))
        let begin = clock.monotonic
        var deadline = begin + Limits.leader
        while true {
            do {
                let request = HTTPRequest(
                    .post, ImageRelay.repositoriesPath, headers: ["Content-Type": "application/json"], body: body)
                let state = try await ask(request)
                // It is written. Reads wait for the state themselves.
                let late = HTTPError(.serviceUnavailable, "this manager is behind the leader")
                try? await withTimeLimit(Limits.reach, on: clock, orThrow: late) {
                    await replica.store.reach(revision: state.revision)
                }
                return state
            } catch let error as HTTPError where error.status.code >= 502 {
                if error.status == .gatewayTimeout {
                    deadline = min(clock.monotonic + Limits.leader, begin + Limits.copies)
                }
                guard clock.monotonic < deadline else { throw error }
                try await clock.pause(for: Limits.pause)
            }
        }
    }

    private func ask(_ request: HTTPRequest) async throws -> RepositoryState {
        let response = try await images.nodes.askLeader(request)
        guard response.status.isSuccess else {
            let answer = try await response.body.collect(upTo: Limits.answerBytes)
            let message = (try? HTTPJSON.decode(Refusal.self, from: answer))?.message
            throw HTTPError(response.status, message ?? "the leader responds with status \(response.status.code)")
        }
        return try await response.decode(RepositoryState.self)
    }

    func replica() async throws -> Replica {
        guard let replica = await findReplica() else {
            throw HTTPError(
                .serviceUnavailable, "this node is not a manager, or it is locked. Use the registry of a manager")
        }
        return replica
    }
}
