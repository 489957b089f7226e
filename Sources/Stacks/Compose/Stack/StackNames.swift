import Platform

/// How the objects of a stack are called in the cluster, by the rules of `docker stack deploy`.
struct StackNames: Sendable {
    /// Bytes of a service's or network's name.
    static let limit = 63

    let stack: String

    /// `shop_web`
    func scoped(_ name: String) -> String { "\(stack)_\(name)" }

    /// The labels with the one that says which stack an object belongs to.
    func labels(_ labels: [String: String]?) -> [String: String] {
        (labels ?? [:]).merging([Stack.nameLabel: stack]) { $1 }
    }

    /// The name of a service in the cluster.
    ///
    /// - Throws: `ComposeError` where a cluster could not have it.
    func checked(_ name: String, at place: Place) throws(ComposeError) -> String {
        try checked(name, marks: "-_.", at: place)
    }

    /// - Parameter marks: the characters that are allowed besides letters and digits.
    private func checked(_ name: String, marks: String, at place: Place) throws(ComposeError) -> String {
        let full = scoped(name)
        let isPlain = full.utf8.allSatisfy { $0.isAlphanumeric || marks.utf8.contains($0) }
        guard isPlain, full.utf8.count <= Self.limit else {
            throw ComposeError(
                "'\(full.prefix(200))' is not a valid name. It can have up to \(Self.limit) letters, digits and any of '\(marks)'",
                at: place)
        }
        return full
    }

    /// A network's name: from its definition, or else scoped to the stack.
    func name(_ key: String, _ definition: Setting?, at place: Place) throws(ComposeError) -> String {
        if let external = Self.external(definition, key) { return external }
        if let own = definition?["name"]?.text { return own }
        return try checked(key, marks: "-_", at: place)
    }

    /// The name of an external object: `external: true` with a `name`, or `external: {name: ...}`. Nil for others.
    static func external(_ setting: Setting?, _ key: String) -> String? {
        guard let external = setting?["external"] else { return nil }
        if let name = external["name"]?.text { return name }
        guard external.fields != nil || external.text?.lowercased() == "true" else { return nil }
        return setting?["name"]?.text ?? key
    }
}
