import Platform

/// All settings of one kind with their rights. Tests fail for a setting that the product reads and no table has.
package struct SettingTable: Sendable {
    private let rows: [String: SettingRights]
    /// The rows whose names end in `*`, without it. The longest is first.
    private let prefixes: [(prefix: String, rights: SettingRights)]

    /// - Parameter groups: names, separated by white space, that have the same rights. A final `*` stands for any text.
    init(_ groups: KeyValuePairs<String, SettingRights>) {
        let all = groups.flatMap { names, rights in names.words.map { (String($0), rights) } }
        rows = Dictionary(uniqueKeysWithValues: all.filter { !$0.0.hasSuffix("*") })
        prefixes = all.filter { $0.0.hasSuffix("*") }.map { (String($0.dropLast()), $1) }
            .sorted { $0.prefix.utf8.count > $1.prefix.utf8.count }
    }

    /// Nil for a setting that is not classified.
    package subscript(name: String) -> SettingRights? {
        rows[name] ?? prefixes.first { name.hasPrefix(bytes: $0.prefix) }?.rights
    }

    /// The names without `*`, sorted.
    package var names: [String] { rows.keys.sorted() }

    /// The names in `members` of the stored properties of a value, such as `ContainerSpec.user`.
    ///
    /// - Parameter onlySet: whether those that are nil are left out.
    package static func memberNames(of value: Any, onlySet: Bool) -> [String] {
        Mirror(reflecting: value).children.compactMap { label, member in
            let inner = Mirror(reflecting: member)
            guard let label, !onlySet || inner.displayStyle != .optional || !inner.children.isEmpty else { return nil }
            // A property wrapper stores its value under a name with an underscore.
            return "\(type(of: value)).\(label.drop { $0 == "_" })"
        }
    }
}
