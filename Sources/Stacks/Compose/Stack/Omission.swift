import Platform

/// A change by the user that a deployment does not apply. A stack is reported as up to date only if it has none.
public struct Omission: Sendable, Hashable, CustomStringConvertible {
    /// What is left out, as a clause: `the sources of the image shop-web have changed`.
    public let change: String
    /// What applies it, as a sentence without its period: `Run 'clusterctl stack deploy --build shop'`.
    public let remedy: String

    public init(_ change: String, remedy: String) {
        self.change = change
        self.remedy = remedy
    }

    public var description: String { Terminal.harmless("not applied: \(change). \(remedy)") }
}

extension Stack {
    /// The last line of a plan or a deployment that changes nothing.
    public var unchangedSummary: String {
        let count = Set(omissions).count
        guard count > 0 else { return "\(name) is up to date" }
        return "\(name) is unchanged, but \(count == 1 ? "1 change is" : "\(count) changes are") not applied"
    }

    /// One warning for each omission, in the order in which they were found.
    public var omissionWarnings: [String] {
        var seen: Set<Omission> = []
        return omissions.filter { seen.insert($0).inserted }.map(\.description)
    }
}
