import DockerAPI
package import Model
import Platform

/// Which node has which images, as the agents report them. The leader keeps it in memory: a new one hears it again. Pure.
package struct ImageDirectory {
    enum Limits {
        /// Images of one node; others are not known of.
        static let ofNode = 120_000
        /// Names whose newest build is stored.
        static let newestBuilds = 500
    }

    /// By node, then by digest.
    private var images: [String: [String: HeldImage]] = [:]
    /// Nodes by each digest of an image that they have.
    private var nodes: [String: Set<String>] = [:]
    /// The digests of each name that a user gave, by node and name. Two only within one report.
    private var named: [String: [String: Set<String>]] = [:]
    /// Digests of images that are on their way from a registry, by node.
    private var coming: [String: [String]] = [:]

    mutating func apply(_ report: ImageReport, from nodeID: String) {
        if report.isWhole { forget(nodeID) }
        if images[nodeID] == nil { images[nodeID] = [:] }
        for digest in report.removed { remove(digest, from: nodeID) }
        for image in report.images { add(image, to: nodeID) }
        coming[nodeID] = report.coming
    }

    private mutating func add(_ image: HeldImage, to nodeID: String) {
        guard images[nodeID, default: [:]].count < Limits.ofNode else { return }
        remove(image.digest, from: nodeID)
        images[nodeID, default: [:]][image.digest] = image
        for digest in image.digests { nodes[digest, default: []].insert(nodeID) }
        for name in image.names where image.namedAt(name) != nil {
            named[nodeID, default: [:]][name, default: []].insert(image.digest)
        }
    }

    /// Notes that a node keeps all of a manifest, before it says so itself.
    mutating func keep(_ image: HeldImage, on nodeID: String) {
        var known = images[nodeID]?[image.digest] ?? image
        known.manifests = image.manifests
        add(known, to: nodeID)
    }

    /// The node is gone.
    mutating func forget(_ nodeID: String) {
        for digest in (images[nodeID] ?? [:]).keys { remove(digest, from: nodeID) }
        images[nodeID] = nil
        named[nodeID] = nil
        coming[nodeID] = nil
    }

    private mutating func remove(_ digest: String, from nodeID: String) {
        guard let image = images[nodeID]?.removeValue(forKey: digest) else { return }
        for digest in image.digests {
            nodes[digest]?.remove(nodeID)
            if nodes[digest]?.isEmpty == true { nodes[digest] = nil }
        }
        for name in image.names {
            named[nodeID]?[name]?.remove(digest)
            if named[nodeID]?[name]?.isEmpty == true { named[nodeID]?[name] = nil }
        }
    }

    /// Nodes that have the image with this digest.
    package func holders(of digest: String) -> Set<String> { nodes[digest] ?? [] }

    func has(_ nodeID: String, _ digest: String) -> Bool { nodes[digest]?.contains(nodeID) == true }

    /// Whether a node keeps all of this manifest for the cluster's registry.
    func keeps(_ nodeID: String, _ digest: String) -> Bool { images[nodeID]?[digest]?.manifests != nil }

    /// Whether the digest is that of a list of manifests, of which a node keeps all.
    func isKeptList(_ digest: String) -> Bool {
        holders(of: digest).contains { images[$0]?[digest]?.manifests?.isEmpty == false }
    }

    /// Nodes that keep all of this manifest, for itself or as a part of a list.
    func keepers(of digest: String) -> Set<String> {
        holders(of: digest).filter { node in
            keeps(node, digest) || images(of: node).values.contains { $0.manifests?.contains(digest) == true }
        }
    }

    /// Whether a node is getting the image from its registry.
    package func isComing(_ digest: String) -> Bool { coming.values.contains { $0.contains(digest) } }

    /// Images of a node, by digest.
    func images(of nodeID: String) -> [String: HeldImage] { images[nodeID] ?? [:] }

    /// The origins (`nginx@sha256:...`) of the images that nodes have pulled from registries.
    var pulledOrigins: Set<String> {
        Set(images.values.lazy.flatMap(\.values).filter { $0.isCopy != true }.flatMap { $0.origins ?? [] })
    }

    /// When and where a user last gave the image this name; nil for the image of a registry.
    func naming(of digest: String, as name: String) -> ImageNaming? {
        holders(of: digest).compactMap { node in images[node]?[digest].flatMap { naming(of: $0, on: node, as: name) } }
            .max { ($0.time, $0.nodeID) < ($1.time, $1.nodeID) }
    }

    private func naming(of image: HeldImage, on nodeID: String, as name: String) -> ImageNaming? {
        if let time = image.namedAt(name) { return ImageNaming(nodeID: nodeID, time: time) }
        guard let naming = image.serviceNames?[name] else { return nil }
        // A user who removes the name where it was given takes it from the copies too.
        let isRemoved = images[naming.nodeID] != nil && named[naming.nodeID]?[name] == nil
        return isRemoved ? nil : naming
    }

    /// The rows to store: the newest build of each name that has had several. Rows of disconnected nodes stay until there is a later build.
    ///
    /// - Parameter hostname: of a node's ID; nil for a node that was removed.
    func newestBuilds(after stored: [NewestBuild], hostname: (String) -> String?) -> [NewestBuild] {
        var builds: [String: [(digest: String, naming: ImageNaming)]] = [:]
        for row in stored where images[row.nodeID] == nil {
            builds[row.id] = [(row.digest, ImageNaming(nodeID: row.nodeID, time: row.namedAt))]
        }
        for (node, held) in images {
            for image in held.values {
                for name in image.names + (image.serviceNames ?? [:]).keys {
                    guard let naming = naming(of: image, on: node, as: name) else { continue }
                    builds[name, default: []].append((image.digest, naming))
                }
            }
        }
        let known = Set(stored.map(\.id))
        let rows = builds.compactMap { name, all -> NewestBuild? in
            guard let (digest, naming) = all.max(by: { $0.naming.time < $1.naming.time }),
                known.contains(name) || all.contains(where: { $0.digest != digest }), let host = hostname(naming.nodeID)
            else { return nil }
            return NewestBuild(of: name, digest: digest, nodeID: naming.nodeID, hostname: host, namedAt: naming.time)
        }
        return Array(rows.sorted { ($0.namedAt, $0.id) > ($1.namedAt, $1.id) }.prefix(Limits.newestBuilds))
    }

    /// The digest that a name with a tag stands for, or an image's ID. Of several images with one name, the newest counts.
    package func digest(of name: String) -> String? { all(named: name).first?.digest }

    /// All images, or those of a name or an ID, with the nodes that have them; the newest first.
    package func all(named name: String? = nil) -> [ClusterImage] {
        if let name {
            return list(as: name) {
                $0.id == name || $0.names.contains(name) || naming(of: $0, on: $1, as: name) != nil
            }
        }
        let absent = namesOfAbsentNodes
        return list { _, _ in true }.map { image in
            var image = image
            image.names = Set(image.names + absent[image.digest, default: []]).sorted()
            return image
        }
    }

    /// The names that disconnected nodes have given, by digest. Each belongs to the last image that got it on its node.
    private var namesOfAbsentNodes: [String: [String]] {
        var last: [String: [String: (time: Timestamp, digest: String)]] = [:]
        for image in images.values.lazy.flatMap(\.values) {
            for (name, naming) in image.serviceNames ?? [:] where images[naming.nodeID] == nil {
                if let known = last[naming.nodeID]?[name], known > (naming.time, image.digest) { continue }
                last[naming.nodeID, default: [:]][name] = (naming.time, image.digest)
            }
        }
        var names: [String: [String]] = [:]
        for (name, image) in last.values.joined() { names[image.digest, default: []].append(name) }
        return names
    }

    /// The images that have one of these digests, with the nodes that have them.
    package func all(withDigests digests: Set<String>) -> [ClusterImage] {
        digests.isEmpty ? [] : list { image, _ in !image.digests.isDisjoint(with: digests) }
    }

    /// - Parameter name: an image that a user has given this name is as new as the name.
    private func list(as name: String? = nil, where isListed: (HeldImage, String) -> Bool) -> [ClusterImage] {
        var found: [String: (image: ClusterImage, time: Timestamp)] = [:]
        for (node, held) in images {
            for (digest, image) in held where isListed(image, node) {
                var entry = found[digest] ?? (ClusterImage(image, nodes: []), image.storedAt)
                entry.time = max(entry.time, image.storedAt)
                // One node got it from another, and that one made it.
                if image.origins == nil { entry.image.origins = [] }
                if image.isCopy != true { entry.image.isCopy = nil }
                entry.image.names = Set(entry.image.names + image.names).sorted()
                entry.image.nodes.append(node)
                found[digest] = entry
            }
        }
        return found.values.map { entry -> (image: ClusterImage, time: Timestamp) in
            var image = entry.image
            image.nodes.sort()
            image.namedAt = name.flatMap { naming(of: image.digest, as: $0)?.time }
            return (image, image.namedAt ?? entry.time)
        }
        .sorted { ($0.time, $0.image.digest) > ($1.time, $1.image.digest) }.map(\.image)
    }
}

extension HeldImage {
    /// Its own, those by which registries know it, and those of the manifests that it lists.
    fileprivate var digests: Set<String> {
        let lists: [String] = (origins ?? []).compactMap { PinnedImage($0).digest } + (nestedLists ?? [])
        return Set([digest] + lists + (manifests ?? []))
    }
}
