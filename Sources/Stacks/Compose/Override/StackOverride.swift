import Platform
import YAML

/// The changes that users have made to a stack's source, which each release carries on.
///
/// It has two parts that change independently: the user's override file, and the values that commands and the dashboard have set.
/// These are a YAML document of their own at the end of `text`.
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

    /// Digests of a setting of the override, and of the value that it hid when it was set.
    struct Original: Codable, Sendable, Equatable {
        let hidden: String
        let value: String

        enum CodingKeys: String, CodingKey {
            case hidden = "Hidden"
            case value = "Value"
        }
    }

    /// A value that a command or the dashboard has set.
    public struct CommandValue: Codable, Sendable, Equatable {
        /// As the files name it.
        public let service: String
        /// The keys below the service, such as `environment` and `MODE`.
        public let path: [String]
        /// The text as written, with its variables.
        public let value: String

        enum CodingKeys: String, CodingKey {
            case service = "Service"
            case path = "Path"
            case value = "Value"
        }
    }

    /// The name of the file in messages.
    public static let file = "override"
    /// The most bytes of `text`.
    public static let limit = 256 << 10
    /// The most keys of a path below a service.
    private static let pathLimit = 16
    private static let start = Place(file: file, line: 1)
    /// Begins the last document, which `set` writes. The user's own documents stay as they are, with their comments.
    private static let marker = "--- # Commands and the dashboard rewrite the rest of this file.\n"

    /// Both parts.
    public internal(set) var text = ""
    /// Counts the edits. A deployment that has read an earlier one is refused.
    public private(set) var revision = 0
    /// The images that it sets, by the names of the services.
    var replacements: [String: Replacement] = [:]
    /// The hidden values, by the IDs of the leaves; nil if an earlier version has written the override.
    var originals: [String: Original]?
    /// Whether the user has just changed it. It is not stored, and neither are the next two.
    private(set) var isEdited = false
    /// The services that the user has just named. It is an error if one of them does not exist.
    private(set) var editedServices: Set<String> = []
    /// The `labelNames` that the user has just added.
    private(set) var addedLabels: [String: Set<String>] = [:]

    public init() {}

    /// Whether it has nothing but comments.
    public var isEmpty: Bool {
        text.lines.allSatisfy { $0.words.first.map { $0.hasPrefix(bytes: "#") || $0 == "---" } ?? true }
    }

    /// The user's override file.
    public var fileText: String { (try? parts())?.own ?? text }

    /// The values that commands and the dashboard have set. They take precedence over the file.
    public var commandValues: [CommandValue] {
        ((try? parts())?.written["services"]?.fields?.entries ?? []).flatMap { service, settings in
            settings.leaves(as: .anything).filter { !$0.path.isEmpty && (!$0.value.isNull || $0.value.change != nil) }
                .map {
                    CommandValue(service: service, path: $0.path, value: $0.value.isNull ? "!reset" : $0.value.line)
                }
        }
    }

    /// The override with only the user's file.
    public var withoutCommandValues: StackOverride {
        var override = self
        override.text = fileText
        return override
    }

    /// Both parts as an ordinary Compose file. A deployment of that file takes the override's place.
    public var exported: String { exportHeader + text.replacing(Self.marker, with: "---\n") }

    var exportHeader: String {
        "# Exported override \(Digest.mark(of: text)). Deploying this file removes that override from the cluster.\n"
    }

    /// Replaces the user's file, and keeps the values of commands. An empty file clears these too, and the whole `text` replaces them.
    public mutating func edit(_ file: String) {
        var new = file
        if !commandValues.isEmpty, !file.lines.allSatisfy(\.words.isEmpty), file.cut(bytes: Self.marker).after == nil {
            new += (file.hasSuffix("\n") ? "" : "\n") + Self.marker + (text.cut(bytes: Self.marker).after ?? "")
        }
        guard new != text else { return }
        for node in (try? Self.documents(in: file)) ?? [] {
            editedServices.formUnion(Setting(unread: node, in: Self.file)["services"]?.fields?.keys ?? [])
        }
        replace(by: new)
    }

    private mutating func replace(by new: String) {
        guard new != text else { return }
        let former = labelNames
        text = new
        for (service, names) in labelNames {
            addedLabels[service, default: []].formUnion(names.subtracting(former[service] ?? []))
        }
        if !isEdited { revision += 1 }
        isEdited = true
    }

    /// Sets one value of a service, or takes it out again.
    ///
    /// - Parameters:
    ///   - path: the keys below the service, such as `environment` and `MODE`.
    ///   - value: with its variables, and `$$` for a dollar sign.
    public mutating func set(_ path: [String], of service: String, to value: String?) throws(ComposeError) {
        try write(value.map { Setting($0, at: Self.start) }, at: path, of: service)
    }

    /// Removes a value that the source gives to a service, with Compose's `!reset`.
    public mutating func reset(_ path: [String], of service: String) throws(ComposeError) {
        try write(.reset(at: Self.start), at: path, of: service)
    }

    /// Splits `deploy.labels.martlet.route` into its keys. Names that users choose may contain dots.
    public static func path(of setting: String) -> [String] {
        let keys = setting.split(byte: ".", omittingEmptySubsequences: false).map(String.init)
        let maps = ["environment", "labels", "sysctls", "annotations", "options"]
        guard let last = keys.dropLast().firstIndex(where: maps.contains) else { return keys }
        return keys[...last] + [keys[(last + 1)...].joined(separator: ".")]
    }

    private mutating func write(_ value: Setting?, at path: [String], of service: String) throws(ComposeError) {
        guard path.count <= Self.pathLimit else {
            throw ComposeError("a setting can have up to \(Self.pathLimit) keys", at: nil)
        }
        var (own, root) = try parts()
        func change(_ setting: inout Setting, _ keys: ArraySlice<String>) {
            guard let key = keys.first else { return }
            guard keys.count > 1 else { return setting.set(key, value) }
            setting.edit(key, creating: true) { change(&$0, keys.dropFirst()) }
            if setting[key]?.fields?.isEmpty == true { setting.set(key, nil) }
        }
        change(&root, (["services", service] + path)[...])
        if !own.isEmpty, !own.hasSuffix("\n") { own += "\n" }
        let isBare = root.fields?.isEmpty != false
        if value != nil { editedServices.insert(service) }
        replace(by: isBare ? own : own + Self.marker + YAMLWriter.text(of: root, escapesDollars: false))
        if path == ["image"] { replacements[service] = nil }
    }

    /// The services that `set` has given a value at this path.
    public func services(setting path: [String]) -> [String] {
        commandValues.filter { $0.path == path }.map(\.service)
    }

    /// The names of the labels that it sets, by the names of the services in the files. These services need not exist.
    public var labelNames: [String: Set<String>] {
        var names: [String: Set<String>] = [:]
        for node in (try? Self.documents(in: text)) ?? [] {
            for (name, service) in Setting(unread: node, in: Self.file)["services"]?.fields?.entries ?? [] {
                for case let labels? in [service["labels"], service["deploy"]?["labels"]] {
                    let listed = (labels.list ?? []).compactMap(\.text).map { String($0.cut(byte: "=").before) }
                    names[name, default: []].formUnion(listed + (labels.fields?.keys ?? []))
                }
            }
        }
        return names
    }

    private func parts() throws(ComposeError) -> (own: String, written: Setting) {
        let (own, rest) = text.cut(bytes: Self.marker)
        let empty = Setting(.fields(Fields()), at: Self.start)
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
        case originals = "Originals"
    }
}
