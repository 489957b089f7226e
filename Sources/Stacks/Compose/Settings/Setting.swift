import Platform
import YAML

/// A value of a project as its files have it: variables replaced, short forms written out, paths absolute.
struct Setting: Sendable {
    enum Content: Sendable {
        case scalar(YAMLScalar)
        case list([Setting])
        case fields(Fields)
    }

    /// The effect of a tag when a later file is merged over an earlier one.
    enum Change: Sendable {
        /// `!reset`: the earlier value goes.
        case reset
        /// `!override`: the earlier value is replaced as a whole.
        case override
    }

    var content: Content
    var change: Change?
    /// Where it was written.
    var place: Place
    /// The line of its key in a mapping. Only `init(unread:in:)` sets it.
    var keyLine: Int?
    /// For the source of a bind mount: whether the file has a relative path.
    var wasRelative = false
    /// Whether that path begins with `~`.
    var wasInHome = false
    /// For the image of a service: the variables in its tag.
    var tagVariables: [String] = []

    init(_ content: Content, change: Change? = nil, at place: Place) {
        self.content = content
        self.change = change
        self.place = place
    }

    /// Text, which stays text whatever it looks like.
    init(_ text: String, at place: Place) {
        self.init(.scalar(YAMLScalar(text, isPlain: false)), at: place)
    }

    /// A mapping of texts and numbers.
    init(_ fields: KeyValuePairs<String, String?>, at place: Place) {
        var result = Fields()
        for (key, value) in fields {
            if let value { result[key] = Setting(.scalar(YAMLScalar(value, isPlain: !value.isEmpty)), at: place) }
        }
        self.init(.fields(result), at: place)
    }

    /// `!reset`, which removes the value of an earlier file.
    static func reset(at place: Place) -> Setting {
        Setting(.scalar(YAMLScalar("", isPlain: true)), change: .reset, at: place)
    }

    /// A scalar's text as it was written; nil for lists and mappings.
    var text: String? {
        if case .scalar(let scalar) = content { scalar.text } else { nil }
    }

    var isNull: Bool {
        if case .scalar(let scalar) = content { scalar.value == .null } else { false }
    }

    var list: [Setting]? {
        if case .list(let settings) = content { settings } else { nil }
    }

    var fields: Fields? {
        if case .fields(let fields) = content { fields } else { nil }
    }

    /// The value under a key of a mapping; nil if there is none, or no mapping.
    subscript(key: String) -> Setting? {
        guard let value = fields?[key], !value.isNull else { return nil }
        return value
    }

    /// An estimate of the bytes that it takes in memory.
    var size: Int {
        let overhead = 64
        return switch content {
        case .scalar(let scalar): overhead + scalar.text.utf8.count
        case .list(let settings): settings.reduce(overhead) { $0 + $1.size }
        case .fields(let fields): fields.entries.reduce(overhead) { $0 + $1.key.utf8.count + $1.value.size }
        }
    }

    /// Whether it says the same, wherever it was written.
    func isSame(as other: Setting) -> Bool {
        switch (content, other.content) {
        case (.scalar(let one), .scalar(let other)):
            return one.text == other.text && (one.value == .null) == (other.value == .null)
        case (.list(let one), .list(let other)):
            return one.count == other.count && zip(one, other).allSatisfy { $0.isSame(as: $1) }
        case (.fields(let one), .fields(let other)):
            return one.keys.count == other.keys.count
                && one.entries.allSatisfy { key, value in other[key].map { value.isSame(as: $0) } ?? false }
        default: return false
        }
    }
}

/// The fields of a mapping, in the order of the text.
struct Fields: Sendable {
    private(set) var keys: [String] = []
    /// By the bytes of the keys: names of variables that look the same may be two.
    private var values: [[UInt8]: Setting] = [:]

    var entries: [(key: String, value: Setting)] { keys.compactMap { key in self[key].map { (key, $0) } } }

    var isEmpty: Bool { keys.isEmpty }

    subscript(key: String) -> Setting? {
        get { values[Array(key.utf8)] }
        set {
            let bytes = Array(key.utf8)
            if let newValue {
                if values.updateValue(newValue, forKey: bytes) == nil { keys.append(key) }
            } else if values.removeValue(forKey: bytes) != nil {
                keys.removeAll { $0.hasSameBytes(as: key) }
            }
        }
    }
}
