package import DockerAPI
package import Model
package import Platform
package import Store

/// Images of the cluster's registry among those of the nodes. There they have the name that they were pushed under, without the registry.
package struct PushedImages {
    private let snapshot: Snapshot
    private let directory: ImageDirectory

    package init(_ snapshot: Snapshot, _ directory: ImageDirectory) {
        self.snapshot = snapshot
        self.directory = directory
    }

    /// Adds names to images that nodes report. Adds the image that was pushed under `name`, before those that got the name earlier.
    package func adding(to images: [ClusterImage], named name: String?) -> [ClusterImage] {
        var images = images.map { image in
            var image = image
            let names = rows(image.digest).flatMap { row in row.tags.map { "\(row.repository):\($0)" } }
            image.names = Set(image.names + names).sorted()
            return image
        }
        guard let name, var pushed = image(named: name) else { return images }
        if let place = images.firstIndex(where: { $0.digest == pushed.digest }) {
            let known = images.remove(at: place)
            pushed.names = known.names
            pushed.namedAt = [pushed.namedAt, known.namedAt].compactMap { $0 }.max()
        }
        let time = pushed.namedAt ?? .zero
        images.insert(pushed, at: images.firstIndex { $0.namedAt ?? .zero < time } ?? images.endIndex)
        return images
    }

    private func rows(_ digest: String) -> [RepositoryManifest] {
        snapshot.indexed(RepositoryManifest.self, by: RepositoryIndexes.digest, digest)
    }

    private func image(named name: String) -> ClusterImage? {
        guard let row = snapshot.indexed(RepositoryManifest.self, by: RepositoryIndexes.tag, name).first else {
            return nil
        }
        var held = Self.held(row.manifest, at: row.updatedAt)
        held.names = [name]
        var image = ClusterImage(held, nodes: directory.holders(of: row.digest).sorted())
        (image.namedAt, image.isPushed) = (row.updatedAt, true)
        return image
    }

    /// A manifest as a node that keeps it would report it.
    package static func held(_ manifest: ManifestSummary, at time: Timestamp) -> HeldImage {
        var image = HeldImage(
            digest: manifest.digest, id: manifest.image ?? manifest.digest, names: [],
            size: manifest.blobs.reduce(0) { $0 + $1.size }, storedAt: time)
        image.manifests = manifest.manifests
        return image
    }
}
