import Platform

/// An OCI image index that joins builds of one image for several architectures.
public struct CombinedImage: Encodable {
    private let schemaVersion = 2
    private let mediaType = MediaType.index
    private let manifests: [ContentDescriptor]

    /// The same images give the same bytes, in any order.
    ///
    /// - Throws: `ImageError.invalid` unless each is a single image, and of a platform of its own.
    public init(of images: [Registries.Description]) throws(ImageError) {
        var byPlatform: [String: ContentDescriptor] = [:]
        for image in images {
            let own = image.descriptor
            guard [MediaType.manifest, MediaType.dockerManifest].contains(own.mediaType),
                let kind = image.platforms.first
            else { throw ImageError(.invalid, "\(own.digest) is not an image of a single platform") }
            let platform = ImagePlatform(architecture: kind.architecture, os: kind.os, variant: kind.variant)
            var entry = ContentDescriptor(mediaType: own.mediaType, digest: own.digest, size: own.size)
            entry.platform = platform
            guard byPlatform.updateValue(entry, forKey: platform.description) == nil else {
                throw ImageError(.invalid, "two of the images are for \(platform)")
            }
        }
        manifests = byPlatform.sorted { $0.key < $1.key }.map(\.value)
    }
}
