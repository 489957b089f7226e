import Model
import Platform

extension Node {
    /// The kinds of its conditions, for a cell of a table; nil for none.
    var conditionsText: String? {
        conditions.map { Terminal.harmless($0.map(\.kind.rawValue).joined(separator: ", ")) }
    }
}

extension NodeCondition {
    /// The kind and the message in one line.
    var text: String { "\(kind.rawValue): \(message)" }
}
