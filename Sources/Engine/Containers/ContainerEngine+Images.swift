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

    /// The specification with the places on this host of the images that it mounts.
    func findingMountedImages(of specification: ContainerSpecification) async throws -> ContainerSpecification {
        var result = specification
        for (place, mount) in specification.mounts.enumerated() {
            guard let subpath = mount.image?.subpath, let name = mount.source else { continue }
            let image = try await images.image(named: name)
            let layers = try await images.mountableLayers(of: image)
            guard layers.links.count == 1, Mount.ImageOptions(subpath: subpath).isValid else {
                throw EngineError(
                    .unsupported, "only a file or folder at the top of an image with one layer can be mounted")
            }
            let path = "\(layers.base)/\(layers.links[0])/\(subpath)"
            // The runtime would follow a link on the host. Layers never change, so this stays true.
            var status = stat()
            guard lstat(path, &status) == 0, [S_IFDIR, S_IFREG].contains(status.st_mode & S_IFMT) else {
                throw EngineError(.invalid, "the image \(name) has no file or folder \(subpath.prefix(200))")
            }
            result.mounts[place].image?.id = image.id.description
            result.mounts[place].image?.path = path
        }
        return result
    }
}

extension ContainerRecord {
    /// Its own image and those that it mounts.
    public var usedImages: [ContentDigest] {
        [image] + specification.mounts.compactMap { $0.image?.id.flatMap { ContentDigest($0) } }
    }
}
