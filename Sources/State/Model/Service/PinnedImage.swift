import Platform

/// A service's image: the name that its user gave and, behind an `@`, the digest that the name stood for at that time.
public struct PinnedImage: Sendable, Hashable, CustomStringConvertible {
    /// The repository of the images in which the files of projects travel.
    public static let projectFiles = "project-files"
    /// In a call to the leader: the image of the service as the manager that was asked knows it, a whole name with or without a digest.
    public static let field = "X-Martlet-Service-Image"

    public var name: String
    /// `sha256:...`; nil if only the name is known.
    public var digest: String?

    public init(name: String, digest: String?) {
        self.name = name
        self.digest = digest
    }

    /// Reads `name@digest` or `name`.
    public init(_ text: String) {
        guard let at = text.utf8.lastIndex(of: UInt8(ascii: "@")) else {
            self.init(name: text, digest: nil)
            return
        }
        self.init(name: String(text[..<at]), digest: String(text[text.utf8.index(after: at)...]))
    }

    public var description: String { digest.map { "\(name)@\($0)" } ?? name }

    /// As nodes find it that know images by tags and IDs only. A name without a tag that is no ID means nothing there without the digest,
    /// which may be an ID.
    public var withoutManifest: String { isTagged || isID ? name : description }

    /// The name as nodes list it: without `docker.io/` and `library/`, and with a tag.
    public var familiarName: String {
        var name = isTagged ? name : name + ":latest"
        for prefix in ["docker.io/", "index.docker.io/", "library/"] {
            name = name.after(bytes: prefix).map(String.init) ?? name
        }
        return name
    }

    /// `familiarName` without the tag.
    public var repository: String {
        let name = familiarName
        return String(name[..<(name.lastIndex(byte: ":") ?? name.endIndex)])
    }

    /// The tag; `latest` if the name has none.
    public var tag: String { String(familiarName.after(bytes: repository + ":") ?? "") }

    /// The same repository, as it is written here, with another tag and no digest.
    public func with(tag: String) -> PinnedImage {
        PinnedImage(
            name: (isTagged ? name[..<(name.lastIndex(byte: ":") ?? name.endIndex)] : name[...]) + ":" + tag,
            digest: nil)
    }

    /// Whether one of an image's origins (`nginx@sha256:...`) is in this repository.
    public func isAmong(origins: [String]) -> Bool { origins.contains { PinnedImage($0).repository == repository } }

    private var isTagged: Bool {
        guard let colon = name.utf8.lastIndex(of: UInt8(ascii: ":")) else { return false }
        return !name.utf8[colon...].contains(UInt8(ascii: "/"))
    }

    private var isID: Bool {
        name.utf8.count >= 12 && name.utf8.allSatisfy { $0.isLowercaseHexDigit }
    }
}
