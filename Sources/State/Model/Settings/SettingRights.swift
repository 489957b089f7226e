/// What one setting lets its author do, and what the preview of a branch does with it.
package struct SettingRights: Sendable, Equatable {
    /// The ways in which a setting goes beyond describing its own containers.
    package enum Power: Sendable {
        /// It runs a command in the containers, or decides what one does. Its author needs the rights to all that they reach.
        case runsCommand
        /// Some of its values reach the node, and need `admin`.
        case reachesNode
        /// It joins or names another object, which its author must be allowed to use.
        case namesObject
        /// It takes a name, a port or room that others then cannot have.
        case claims
    }

    /// What a preview does with a setting.
    package enum Preview: Sendable {
        case keep
        /// It is changed to mean objects of the preview.
        case adapt
        case drop
        /// The push fails.
        case refuse
    }

    package let powers: Set<Power>
    package let preview: Preview

    /// For a setting without powers.
    package static let harmless = SettingRights()

    init(_ powers: Power..., preview: Preview = .keep) {
        self.powers = Set(powers)
        self.preview = preview
    }
}
