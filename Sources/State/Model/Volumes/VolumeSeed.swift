/// The first content of a volume that stands for a writable path of a project. Its files are given to the user of a container that writes
/// there.
public struct VolumeSeed: Codable, Sendable, Equatable {
    /// An image with one layer that has the content; nil if the volume begins empty.
    public var image: String?
    /// Set if the path is a single file: its name at the top of the layer. The mount's subpath is its name in the volume. Unlike a folder,
    /// the file follows the image until a container has changed it.
    public var file: String?
    /// True if the files of a directory follow the image in the same way.
    public var updates: Bool?

    public init(image: String? = nil, file: String? = nil) {
        self.image = image
        self.file = file
    }

    /// Whether a mount with this subpath can have it.
    public func isValid(subpath: String?) -> Bool {
        guard let file else { return true }
        return image != nil && [file, subpath ?? ""].allSatisfy { Mount.ImageOptions(subpath: $0).isValid }
    }

    enum CodingKeys: String, CodingKey {
        case image = "Image"
        case file = "File"
        case updates = "Updates"
    }
}
