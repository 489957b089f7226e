public import DockerAPI
public import Model
import Planning
package import Platform
package import Store

/// Finds the architectures that an image with a digest runs on; nil if they are not known.
public typealias ArchitectureFinder =
    @Sendable (PinnedImage, _ asksRegistry: Bool, RegistryCredentials?) async -> [String]?

/// Records in services which architectures their images run on, so that tasks are placed only there.
///
/// The API does so before a new image gets its first task. This loop adds what is left: services from before the cluster had a second
/// architecture, and images that could not be asked about.
package struct ImageArchitectures: Sendable {
    private enum Limits {
        static let rest: Duration = .seconds(1)
        static let retry: Duration = .seconds(10)
        /// A task that has run for this long on another architecture is emulated there.
        static let proof: Duration = .seconds(60)
    }

    package let store: Store
    package let proposer: any Proposer
    package let clock: any TimeSource
    package let find: ArchitectureFinder

    package init(store: Store, proposer: any Proposer, clock: any TimeSource, find: @escaping ArchitectureFinder) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.find = find
    }

    package func run() async {
        await ControlLoop(to: "record the architectures of images", on: clock, rest: .fixed(Limits.rest))
            .run(watching: [Service.self, Node.self], in: store) { try await round() ? nil : Limits.retry }
    }

    /// - Returns: whether all images are known.
    func round() async throws -> Bool {
        guard store.snapshot.hasSeveralArchitectures else { return true }
        var isComplete = true
        let unknown = store.snapshot.all(Service.self) { $0.lacksArchitectures(of: $0.spec.taskTemplate.image) }
        for (image, services) in Dictionary(grouping: unknown, by: \.spec.taskTemplate.image) {
            guard let found = await find(image, false, nil) else {
                isComplete = false
                continue
            }
            for id in services.map(\.id) {
                _ = try await store.update(through: proposer, at: clock.wall) { transaction in
                    guard let service = transaction.get(Service.self, id) else { return }
                    let all = Set(found).union(Self.running(image, of: id, transaction)).sorted()
                    try transaction.put(service.noting(all, of: image, transaction.snapshot))
                }
            }
        }
        return isComplete
    }

    /// The architectures on which the service has been running the image. Such tasks must not be stopped.
    private static func running(_ image: PinnedImage, of serviceID: String, _ transaction: Transaction) -> [String] {
        let snapshot = transaction.snapshot
        return snapshot.taskSet(ofService: serviceID).filter {
            $0.status.state == .running && $0.spec.image == image
                && transaction.now - $0.status.timestamp >= Limits.proof
        }.compactMap { snapshot.read(Node.self, $0.nodeID ?? "", \.architecture) }
    }
}

extension ClusterAPI {
    /// The architectures of the image that a spec is to get. Nil if they are not needed, or cannot be found out.
    ///
    /// - Parameter service: the ID or name of the service that is changed, whose stored login is used if the request has none.
    func architectures(
        of spec: ServiceSpec?, for service: String?, _ login: RegistryCredentials?
    ) async -> [String]? {
        let snapshot = snapshot
        guard let image = spec?.taskTemplate.image, image.digest != nil, snapshot.hasSeveralArchitectures
        else { return nil }
        let former = service.flatMap { snapshot.get(Service.self, $0) ?? snapshot.named(Service.self, $0).first }
        guard former?.lacksArchitectures(of: image) != false else { return nil }
        // The stored login must not go to a registry that the caller has chosen.
        let isSameRepository = former?.spec.taskTemplate.image.repository == image.repository
        let stored = former.flatMap { isSameRepository ? snapshot.registryLogin(of: $0.id) : nil }
        return await operations.findArchitectures(image, true, login ?? stored)
    }

    /// Planned changes with the architectures of those images that have a digest, or that a node has.
    func withArchitectures(_ changes: [UpdateRehearsal.Change]) async -> [UpdateRehearsal.Change] {
        guard snapshot.hasSeveralArchitectures else { return changes }
        var result: [UpdateRehearsal.Change] = []
        for (var service, former) in changes {
            var image = service.spec.taskTemplate.image
            image.digest = image.digest ?? operations.imageDigest(of: image.familiarName)
            // A build does not exist yet.
            if service.spec.labels?[Label.built.name] == nil {
                service.spec = service.spec.pinning(image, unlessSameAs: former?.spec)
            }
            result.append(
                (service.noting(await architectures(of: service.spec, for: former?.id, nil), snapshot), former))
        }
        return result
    }
}

extension Service {
    /// The service with the architectures of an image. It forgets those of images that it cannot return to.
    func noting(_ architectures: [String]?, of image: PinnedImage? = nil, _ snapshot: Snapshot) -> Service {
        guard let architectures, let digest = (image ?? spec.taskTemplate.image).digest else { return self }
        let specs = [spec, previousSpec].compactMap(\.self) + snapshot.versions(ofService: id).map(\.spec)
        let kept = Set(specs.map(\.taskTemplate.image.digest))
        var service = self
        service.imageArchitectures = (imageArchitectures ?? [:]).filter { kept.contains($0.key) }
        service.imageArchitectures?[digest] = architectures
        return service
    }

    fileprivate func lacksArchitectures(of image: PinnedImage) -> Bool {
        image.digest.map { imageArchitectures?[$0] == nil } ?? false
    }
}

extension TaskSpec {
    fileprivate var image: PinnedImage { PinnedImage(containerSpec?.image ?? "") }
}

extension Node {
    /// Its processor's architecture, as images name it.
    package var architecture: String { Architecture.name(of: description.platform.architecture ?? "") }
}

extension Snapshot {
    /// Whether the nodes differ in the architecture of their processors.
    package var hasSeveralArchitectures: Bool {
        var first: String?
        return contains(Node.self) { node in
            guard !node.status.hasLeft, let own = node.description.platform.architecture else { return false }
            first = first ?? own
            return first != own
        }
    }
}
