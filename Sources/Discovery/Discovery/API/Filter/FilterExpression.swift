import HTTP

/// A filter expression of Consul's (`?filter=`), which decides whether an element of the answer stays:
/// `Service.Tags contains "a" and Checks.Status != "critical"`.
indirect enum FilterExpression: Hashable, Sendable {
    case all([FilterExpression])
    case any([FilterExpression])
    case not(FilterExpression)
    case match(FilterMatch)

    /// Whether the element stays.
    func holds(for element: any FilterRecord) -> Bool {
        switch self {
        case .all(let parts): parts.allSatisfy { $0.holds(for: element) }
        case .any(let parts): parts.contains { $0.holds(for: element) }
        case .not(let part): !part.holds(for: element)
        case .match(let match): match.holds(for: .record(element))
        }
    }

    /// Refuses selectors that elements of this kind do not have, and operators that do not fit them.
    ///
    /// - Parameter sample: an element in which every list has one element.
    /// - Throws: `HTTPError` 400.
    func check(against sample: any FilterRecord) throws(HTTPError) {
        switch self {
        case .all(let parts), .any(let parts): for part in parts { try part.check(against: sample) }
        case .not(let part): try part.check(against: sample)
        case .match(let match): try match.check(against: .record(sample))
        }
    }
}
