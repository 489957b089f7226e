package import Model

/// The direction of a connection, as a service sees it.
package enum PolicyDirection: String, Sendable, CaseIterable {
    case incoming, outgoing

    /// The label that lists the allowed connections.
    package var label: String { self == .incoming ? Label.allowFrom.name : Label.allowTo.name }

    package func isDenied(by denial: PolicySettings.Denial) -> Bool {
        denial == .all || denial == (self == .incoming ? .incoming : .outgoing)
    }
}

extension ServicePolicy {
    package subscript(direction: PolicyDirection) -> Restriction? {
        get { direction == .incoming ? incoming : outgoing }
        set { if direction == .incoming { incoming = newValue } else { outgoing = newValue } }
    }
}
