import Model

/// The content of an image, which decides what its tasks do.
struct Program: Equatable, CustomStringConvertible {
    enum Fate: Int {
        case works
        /// It exits with status 1.
        case crashes
        /// A server never becomes healthy, and a migration never ends.
        case hangs
    }

    var version: Int
    var fate = Fate.works

    /// The tag of its image, such as `2` or `2-crashes`.
    var description: String { fate == .works ? "\(version)" : "\(version)-\(fate)" }

    /// The digest of its image, whether that is built or pulled.
    var digest: String {
        let number = "\(version)\(fate.rawValue)"
        return "sha256:" + String(repeating: "0", count: 64 - number.count) + number
    }

    /// An image name with its digest.
    func pinned(as name: String) -> String { PinnedImage(name: PinnedImage(name).name, digest: digest).description }
}

extension Program {
    /// Reads an image name that has its `digest`, or else its `description` as the tag.
    init(image: String?) {
        let image = PinnedImage(image ?? "")
        if let number = image.digest.flatMap({ Int($0.suffix(9)) }) {
            self.init(version: number / 10, fate: Fate(rawValue: number % 10) ?? .works)
        } else {
            self.init(tag: image.tag)
        }
    }

    init(tag: String) {
        self.init(
            version: Int(tag.prefix { $0 != "-" }) ?? 0,
            fate: [.crashes, .hangs].first { tag.hasSuffix("-\($0)") } ?? .works)
    }
}
