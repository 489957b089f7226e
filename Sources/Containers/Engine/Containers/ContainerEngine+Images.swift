import CLinux
import Glibc
public import Images
import Model
import Platform

extension ContainerEngine {
    /// The image that a name means, for who makes a container of it or removes it: one at a time. Give its ID back to `imageUses`.
    func claimImage(_ name: String) async throws -> Image {
        while true {
            let image = try await images.image(named: name)
            await imageUses.enter(image.id.description)
            // It may have been removed meanwhile, or the name been given to another one.
            if let current = try? await images.image(named: name), current.id == image.id { return current }
            imageUses.leave(image.id.description)
        }
    }

    /// The specification with the places on this host of the images that it mounts, or fills volumes with.
    func findingMountedImages(of specification: ContainerSpecification) async throws -> ContainerSpecification {
        var result = specification
        for (place, mount) in specification.mounts.enumerated() {
            if let subpath = mount.image?.subpath, let name = mount.source {
                result.mounts[place].image = try await find(subpath, inImage: name)
            } else if let seed = mount.volume?.seed, let name = seed.image {
                result.mounts[place].volume?.seedLayer = try await find(seed.file, inImage: name)
            }
        }
        return result
    }

    /// - Parameter subpath: nil for the whole layer.
    private func find(_ subpath: String?, inImage name: String) async throws -> ImageUse {
        let image = try await images.image(named: name)
        let layers = try await images.mountableLayers(of: image)
        guard layers.links.count == 1, subpath.map({ Mount.ImageOptions(subpath: $0).isValid }) != false else {
            throw EngineError(
                .unsupported, "only a file or directory at the top of an image with one layer can be mounted")
        }
        var use = ImageUse(subpath: subpath ?? ".")
        let path = "\(layers.base)/\(layers.links[0])/\(use.subpath)"
        // The runtime would follow a link on the host. Layers never change, so this stays true.
        var status = stat()
        guard lstat(path, &status) == 0, [S_IFDIR, S_IFREG].contains(status.st_mode & S_IFMT) else {
            throw EngineError(.invalid, "the image \(name) has no file or directory \(use.subpath.prefix(200))")
        }
        use.id = image.id.description
        use.path = path
        return use
    }

    /// For each seeded volume of a container, the seed's layer in the first container that has started with that
    /// volume.
    func earlierSeeds(of record: ContainerRecord) -> [String: String] {
        var layers: [String: String] = [:]
        for mount in record.specification.mounts where mount.volume?.seed != nil {
            guard let name = mount.volumeName else { continue }
            let first = containerVolumes.users(of: name).compactMap { table[$0] }.filter { $0.startedAt != nil }.min {
                $0.createdAt < $1.createdAt
            }
            layers[name] = first?.specification.mounts.first { $0.volumeName == name }?.volume?.seedLayer?.path
        }
        return layers
    }

    /// Gives the files of seeded volumes to the user of a container that may write to them. Its root directory must be mounted.
    func handOverSeededVolumes(of record: ContainerRecord) async throws {
        let specification = record.specification
        let mounts = specification.mounts.filter { $0.volume?.seed != nil && !$0.isReadOnly }
        guard !mounts.isEmpty else { return }
        let image = try await images.image(named: record.image.description)
        let name = specification.user ?? image.configuration.execution?.user ?? ""
        let root = paths(record.id).root
        try await runOnThread(named: "volume-owner") {
            let user = try UserResolver(in: try RootDirectory(path: root)).resolve(name)
            for mount in mounts { try SeededVolume(mount.volume)?.handOver(to: user.uid, group: user.gid) }
        }
    }
}

extension ContainerRecord {
    /// Its own image and those that it mounts.
    public var usedImages: [ContentDigest] {
        [image]
            + specification.mounts.compactMap { ($0.image ?? $0.volume?.seedLayer)?.id.flatMap { ContentDigest($0) } }
    }
}
