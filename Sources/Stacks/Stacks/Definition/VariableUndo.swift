package import Model

/// Takes back a change of a stack's variables. A release for that change has one, so the leader can restore them without the client.
package struct VariableUndo: Codable, Sendable, Equatable {
    /// The variables that were changed or removed, as they were before.
    private var former: [String: StackSettings.Variable]
    /// The variables that were changed or added.
    private var new: [String: StackSettings.Variable]

    /// Returns nil if nothing differs.
    package init?(from before: [String: StackSettings.Variable], to after: [String: StackSettings.Variable]) {
        guard before != after else { return nil }
        former = before.filter { after[$0.key] != $0.value }
        new = after.filter { before[$0.key] != $0.value }
    }

    /// The names of the secrets that were added; sorted.
    package var newSecrets: [String] { new.filter { $0.value.isSecret && former[$0.key] == nil }.keys.sorted() }

    /// Restores the variables that nobody has changed again.
    ///
    /// - Parameter wasReleased: whether tasks may have had the change. `newSecrets` then stay, because data may depend on them.
    package func apply(to variables: inout [String: StackSettings.Variable], wasReleased: Bool) {
        for name in Set(former.keys).union(new.keys).subtracting(wasReleased ? newSecrets : [])
        where variables[name] == new[name] {
            variables[name] = former[name]
        }
    }

    enum CodingKeys: String, CodingKey {
        case former = "Former"
        case new = "New"
    }
}
