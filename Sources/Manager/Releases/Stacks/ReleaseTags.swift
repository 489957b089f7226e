package import Dispatcher
package import Model
import Platform
package import Store

/// The tags `release-NUMBER` of the images that stacks have built. They exist only in the leader's answers, so they go with their
/// releases and keep no image on a node.
package struct ReleaseTags {
    private static let prefix = "release-"

    /// The digest and the time of each name, such as `shop-web:release-7`.
    private var tags: [String: (digest: String, time: Timestamp)] = [:]

    /// - Parameter name: the only name that will be asked for; nil for all.
    package init(_ snapshot: Snapshot, for name: String?) {
        guard name?.cut(bytes: ":" + Self.prefix).after != nil || name == nil else { return }
        for release in snapshot.all(StackRelease.self) {
            for image in release.builtImages.map({ PinnedImage($0) }) {
                guard let digest = image.digest else { continue }
                tags["\(image.repository):\(Self.prefix)\(release.number)"] = (digest, release.createdAt)
            }
        }
    }

    package func digest(of name: String) -> String? { tags[name]?.digest }

    /// Adds the tags to all images, or the image of a tag to those that nodes have under this name.
    package func adding(to images: [ClusterImage], named name: String?, _ directory: ImageDirectory) -> [ClusterImage] {
        if let name {
            guard images.isEmpty, let tag = tags[name], var image = directory.all(withDigests: [tag.digest]).first
            else { return images }
            (image.names, image.namedAt) = (image.names + [name], tag.time)
            return [image]
        }
        let names = Dictionary(grouping: tags.keys) { tags[$0]?.digest }
        return images.map { image in
            var image = image
            image.names = Set(image.names + names[image.digest, default: []]).sorted()
            return image
        }
    }
}
