import Platform
import YAML

/// The changes that users have made to a stack's source: an ordinary Compose override file, which each release carries on.
public struct StackOverride: Codable, Sendable, Equatable {
    /// An image that the override sets, and the source's image that it was chosen in place of.
    struct Replacement: Codable, Sendable, Equatable {
        let image: String
        /// Nil for a service that only the override has.
        let original: String?

        enum CodingKeys: String, CodingKey {
            case image = "Image"
            case original = "Original"
        }
    }

    /// The name of the file in messages.
    public static let file = "override"
    /// The most bytes of `text`.
    public static let limit = 256 << 10
    /// Begins the last document, which `set` writes. The user's own documents stay as they are, with their comments.
    private static let marker = "--- # Commands and the dashboard rewrite the rest of this file.\n"

    public internal(set) var text = ""
    /// Counts the edits. A deployment that has read an earlier one is refused.
    public private(set) var revision = 0
    /// The images that it sets, by the names of the services.
    var replacements: [String: Replacement] = [:]
    /// Whether the user has just changed it, so that an entry without effect is an error. It is not stored.
    private(set) var isEdited = false

    public init() {}

    /// Whether it has nothing but comments.
    public var isEmpty: Bool {
        text.lines.allSatisfy { $0.words.first.map { $0.hasPrefix(bytes: "#") || $0 == "---" } ?? true }
    }

    /// Replaces the text.
    public mutating func edit(_ new: String) {
        guard new != text else { return }
        text = new
        if !isEdited { revision += 1 }
        isEdited = true
    }

    /// Sets one value of a service, or takes it out again.
    ///
    /// - Parameters:
    ///   - path: the keys below the service, such as `environment` and `MODE`.
    ///   - value: with its variables, and `$$` for a dollar sign.
    public mutating func set(_ path: [String], of service: String, to value: String?) throws(ComposeError) {
        var (own, root) = try parts()
        func change(_ setting: inout Setting, _ keys: ArraySlice<String>) {
            guard let key = keys.first else { return }
            guard keys.count > 1 else { return setting.set(key, value.map { Setting($0, at: setting.place) }) }
            setting.edit(key, creating: true) { change(&$0, keys.dropFirst()) }
            if setting[key]?.fields?.isEmpty == true { setting.set(key, nil) }
        }
        change(&root, (["services", service] + path)[...])
        if !own.isEmpty, !own.hasSuffix("\n") { own += "\n" }
        let isBare = root.fields?.isEmpty != false
        edit(isBare ? own : own + Self.marker + YAMLWriter.text(of: root, escapesDollars: false))
        if path == ["image"] { replacements[service] = nil }
    }

    /// The services that `set` has given a value at this path.
    public func services(setting path: [String]) -> [String] {
        let services = (try? parts())?.written["services"]?.fields?.entries ?? []
        return services.filter { path.reduce($0.value as Setting?) { $0?[$1] } != nil }.map(\.key)
    }

    private func parts() throws(ComposeError) -> (own: String, written: Setting) {
        let (own, rest) = text.cut(bytes: Self.marker)
        let empty = Setting(.fields(Fields()), at: Place(file: Self.file, line: 1))
        let roots = try Self.documents(in: String(rest ?? "")).map { Setting(unread: $0, in: Self.file) }
        // A user who has added a document has made the whole text their own.
        return roots.count > 1
            ? (text.replacing(Self.marker, with: "---\n"), empty) : (String(own), roots.first ?? empty)
    }

    /// The documents of a text that are not empty.
    static func documents(in text: String) throws(ComposeError) -> [YAMLNode] {
        guard text.utf8.count <= limit else {
            throw ComposeError("an override can have up to \(limit >> 10) KiB", at: nil)
        }
        do { return try YAMLDocument.all(in: Array(text.utf8)).map(\.root).filter { !$0.isNull } } catch {
            throw ComposeError(error.message, at: Place(file: file, line: error.mark.line))
        }
    }

    enum CodingKeys: String, CodingKey {
        case text = "Text"
        case revision = "Revision"
        case replacements = "Replacements"
    }
}
