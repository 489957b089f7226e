import Model
import Platform

/// Decides which images each node is to keep: those that services name, on at least three nodes, so that losing one loses no image.
/// Pure.
struct ImageCopies {
    enum Limits {
        /// Nodes that are to have an image that a service names.
        static let copies = 3
        /// How many more nodes are asked at most, in place of those that fail to make their copy.
        static let substitutes = 3
    }

    /// An image on a node.
    struct Copy: Hashable {
        var nodeID: String
        var digest: String
    }

    /// An image as a service names it.
    private struct Wanted: Hashable {
        var name: String
        var digest: String
    }

    /// Images of the present and the previous spec of each service. They stay on every node that has them.
    private let wanted: Set<Wanted>
    /// Images that only older versions of services, or releases, name. They stay on three nodes.
    private let older: Set<Wanted>
    /// Services without a digest: any image of that name may be the one.
    private let names: Set<String>
    /// Manifests of the cluster's registry, without those that are parts of a list.
    private let pushed: [Wanted]

    /// - Parameters:
    ///   - services: the spec of each service, and the one that a rollback would bring back.
    ///   - versions: the kept versions of the services.
    ///   - releases: the kept releases of the stacks.
    ///   - pushed: the manifests of the cluster's registry.
    init(
        of services: [Service], versions: [ServiceVersion] = [], releases: [StackRelease] = [],
        pushed: [RepositoryManifest] = []
    ) {
        let parts = Set(pushed.flatMap(\.manifests))
        var known: Set<String> = []
        self.pushed = pushed.compactMap { row in
            let digest = row.digest
            return (!parts.contains(digest) || !row.tags.isEmpty) && known.insert(digest).inserted
                ? Wanted(name: row.repository, digest: digest) : nil
        }
        let (recent, all) = (
            Self.images(of: services.flatMap { [$0.spec, $0.previousSpec].compactMap { $0 } }),
            Self.images(of: versions.map(\.spec)) + releases.flatMap(\.images).map { PinnedImage($0) }
        )
        wanted = Self.pinned(recent)
        older = Self.pinned(all).subtracting(wanted)
        names = Set(recent.filter { $0.digest == nil }.map(\.name))
    }

    private static func images(of specs: [ServiceSpec]) -> [PinnedImage] {
        Set(specs.compactMap { $0.taskTemplate.containerSpec?.image } + specs.flatMap(\.taskTemplate.mountedImages)).map
        { PinnedImage($0) }
    }

    private static func pinned(_ images: [PinnedImage]) -> Set<Wanted> {
        Set(images.compactMap { image in image.digest.map { Wanted(name: image.familiarName, digest: $0) } })
    }

    /// By node what it is to keep, sorted. Those that it lacks it is to fetch.
    ///
    /// - Parameters:
    ///   - nodes: those that can fetch images now.
    ///   - overdue: copies that were asked for long ago. They are still asked for, but do not count.
    func plan(
        _ directory: ImageDirectory, on nodes: [String], overdue: Set<Copy> = []
    ) -> [String: [ServiceImage]] {
        var plan: [String: Set<ServiceImage>] = [:]
        for node in nodes { plan[node] = [] }
        let pulled = directory.pulledOrigins
        for image in wanted.union(older) {
            let naming = directory.naming(of: image.digest, as: image.name)
            var kept = ServiceImage(digest: image.digest, name: image.name, naming: naming)
            if naming == nil, pulled.contains("\(PinnedImage(image.name).repository)@\(image.digest)") {
                kept.isPulled = true
            }
            var holders = directory.holders(of: image.digest).filter { plan[$0] != nil }
            if older.contains(image), holders.count > Limits.copies {
                holders = Set(Self.ranked(holders, for: image.digest).prefix(Limits.copies))
            }
            for node in holders.union(Self.more(beside: holders, of: nodes, for: image.digest, overdue: overdue)) {
                plan[node]?.insert(kept)
            }
        }
        // A node that runs an image of several architectures has only its own part of it.
        let combined = wanted.union(older).filter { directory.isKeptList($0.digest) }
        var listed: Set<String> = []
        for image in pushed + combined.sorted(by: { $0.name < $1.name }) where listed.insert(image.digest).inserted {
            let kept = ServiceImage(digest: image.digest, name: image.name, isPushed: true)
            let holders = directory.holders(of: image.digest).filter {
                plan[$0] != nil && directory.keeps($0, image.digest)
            }
            for node in holders.union(Self.more(beside: holders, of: nodes, for: image.digest, overdue: overdue)) {
                plan[node]?.insert(kept)
            }
        }
        if !names.isEmpty {
            for node in nodes {
                for image in directory.images(of: node).values {
                    guard let name = image.names.first(where: isNamed) else { continue }
                    plan[node]?.insert(ServiceImage(digest: image.digest, name: name))
                }
            }
        }
        return plan.mapValues { $0.sorted { ($0.digest, $0.name) < ($1.digest, $1.name) } }
    }

    /// Nodes that are to fetch an image which too few have.
    static func more(
        beside holders: Set<String>, of nodes: [String], for digest: String, overdue: Set<Copy> = []
    ) -> [String] {
        var missing = Limits.copies - holders.count
        guard !holders.isEmpty, missing > 0 else { return [] }
        var chosen: [String] = []
        for node in ranked(nodes.filter { !holders.contains($0) }, for: digest).prefix(missing + Limits.substitutes)
        where missing > 0 {
            chosen.append(node)
            if !overdue.contains(Copy(nodeID: node, digest: digest)) { missing -= 1 }
        }
        return chosen
    }

    /// The same order each time, and another one for each image.
    private static func ranked(_ nodes: some Collection<String>, for digest: String) -> [String] {
        nodes.map { (Digest.sha256(Array((digest + $0).utf8)), $0) }
            .sorted { $0.0.lexicographicallyPrecedes($1.0) }.map(\.1)
    }

    /// Whether a service names the image; one without a tag means `latest`.
    private func isNamed(_ name: String) -> Bool {
        names.contains(name) || name.hasSuffix(":latest") && names.contains(String(name.dropLast(":latest".count)))
    }
}
