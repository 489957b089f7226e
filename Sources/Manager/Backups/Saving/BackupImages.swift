import ControlAPI
import DockerAPI
import Model
import Planning
import Platform
import Store

/// Finds the images that no other registry has: those of the cluster's registry, the files of projects, and those of services that were
/// built or loaded here, or that their registry no longer hands out.
struct BackupImages {
    private static let patience: Duration = .seconds(20)

    let snapshot: Snapshot
    let lookUp: @Sendable (_ name: String, _ digests: Set<String>) async -> ImageLookup
    /// Nil asks no registry, and goes by the last backup.
    var registries: (questions: RegistryQuestions, clock: any TimeSource)?

    /// Sorted.
    func all() async -> [BackupImage] {
        var images = Set(
            snapshot.all(RepositoryManifest.self).map {
                BackupImage(name: $0.repository, digest: $0.digest, isNamed: false)
            })
        let earlier = snapshot.backups.last { $0.images != nil }?.images ?? []
        var silent = Set<String>()
        for (name, uses) in Dictionary(grouping: uses, by: \.image.familiarName).sorted(by: { $0.key < $1.key }) {
            let found = await lookUp(name, Set(uses.compactMap(\.image.digest)))
            let named = found.named.first
            var wanted = Set(uses.compactMap { $0.image.digest ?? named?.digest })
            // The newest build has the name, even before it is deployed. Without it, the name would mean a registry's image.
            if let named, named.isMade(as: name) { wanted.insert(named.digest) }
            let held = (found.named + found.byDigest).filter { wanted.contains(where: $0.has) }
            for image in held where !images.contains(where: { $0.name == name && $0.digest == image.digest }) {
                let isNamed = image.digest == named?.digest && named?.isPushed != true
                var entry = BackupImage(name: name, digest: image.digest, isNamed: isNamed)
                if !image.isMade(as: name) {
                    let origin = image.origins.first { PinnedImage(name).isAmong(origins: [$0]) } ?? ""
                    entry.origin = wanted.sorted().first(where: image.has) ?? PinnedImage(origin).digest
                    let login = uses.lazy.compactMap { $0.serviceID.flatMap(snapshot.registryLogin) }.first
                    let wasSaved = earlier.contains { $0.name == name && $0.digest == image.digest }
                    if await isAvailable(origin, login, silent: &silent) ?? !wasSaved { continue }
                }
                images.insert(entry)
            }
            // Its only node may be down. The backup then says that it lacks the image.
            images.formUnion(
                earlier.filter { old in
                    let digest = old.origin ?? old.digest
                    let isWanted = wanted.contains(digest) || wanted.isEmpty && old.isNamed
                    return old.name == name && isWanted && !held.contains { $0.has(digest: digest) }
                })
        }
        return images.sorted { ($0.name, $0.digest) < ($1.name, $1.digest) }
    }

    /// The images of services, of their former versions, and of releases that would go on after a recovery.
    private var uses: [(image: PinnedImage, serviceID: String?)] {
        let specs: [(ServiceSpec, String)] =
            snapshot.all(Service.self).flatMap { service in
                [service.spec, service.previousSpec].compactMap(\.self).map { ($0, service.id) }
            } + snapshot.all(ServiceVersion.self).map { ($0.spec, $0.serviceID) }
        let named = specs.flatMap { spec, id in
            ([spec.taskTemplate.containerSpec?.image].compactMap(\.self) + spec.taskTemplate.mountedImages).map {
                (PinnedImage($0), Optional(id))
            }
        }
        return named
            + snapshot.all(StackRelease.self, where: \.isUnderWay).flatMap(\.images).map { (PinnedImage($0), nil) }
    }

    /// Whether a registry hands out `NAME@DIGEST` now; nil if registries are not asked.
    ///
    /// - Parameter silent: the registries that have not answered, which are not asked again.
    private func isAvailable(_ origin: String, _ login: RegistryCredentials?, silent: inout Set<String>) async -> Bool?
    {
        guard let (questions, clock) = registries else { return nil }
        let registry = RegistryName.of(image: origin)
        guard !silent.contains(registry) else { return false }
        do {
            _ = try await withTimeLimit(Self.patience, on: clock) { try await questions.digest(origin, login) }
            return true
        } catch {
            if (error as? RegistryQuestions.Problem)?.concernsRegistry != false { silent.insert(registry) }
            return false
        }
    }
}
