import DockerAPI
import HTTP
import Platform

/// One comparison of a filter: a selector, an operator, and mostly a value.
struct FilterMatch: Hashable, Sendable {
    enum Operation: Hashable, Sendable {
        case equals(String)
        /// Text has it as a part, a list as an element, a map as a key. `"a" in Tags` is the same.
        case contains(String)
        case isEmpty
        case matches(RegularExpression)
    }

    /// Names of members and keys, from the outside in.
    var selector: [String]
    var operation: Operation
    /// `!=`, `not in`, `is not empty`, `not matches`.
    var isNegated = false

    func holds(for value: FilterValue) -> Bool { holds(for: value, selector[...]) }

    private func holds(for value: FilterValue, _ path: ArraySlice<String>) -> Bool {
        guard let name = path.first else { return compare(value) != isNegated }
        let rest = path.dropFirst()
        switch value {
        case .record(let record): return record.member(name).map { holds(for: $0, rest) } ?? false
        // One of them is enough, with a negated operator too.
        case .records(let records): return records.contains { holds(for: .record($0), path) }
        // What is not there is empty, and equals nothing.
        case .map(let map):
            return map[name].map { holds(for: .text($0), rest) } ?? (isNegated != (operation == .isEmpty))
        case .recordMap(let map):
            return map[name].map { holds(for: .record($0), rest) } ?? (isNegated != (operation == .isEmpty))
        case .text, .number, .flag, .list: return false
        }
    }

    private func compare(_ value: FilterValue) -> Bool {
        switch (operation, value) {
        case (.equals(let wanted), .text(let text)): text.hasSameBytes(as: wanted)
        case (.equals(let wanted), .number(let number)): Int(wanted) == number
        case (.equals(let wanted), .flag(let flag)): QueryFlag.parse(wanted) == flag
        case (.contains(let part), .text(let text)): part.isEmpty || text.cut(bytes: part).after != nil
        case (.contains(let element), .list(let list)): list.contains { $0.hasSameBytes(as: element) }
        case (.contains(let key), .map(let map)): map[key] != nil
        case (.contains(let key), .recordMap(let map)): map[key] != nil
        case (.isEmpty, .text(let text)): text.isEmpty
        case (.isEmpty, .list(let list)): list.isEmpty
        case (.isEmpty, .map(let map)): map.isEmpty
        case (.isEmpty, .recordMap(let map)): map.isEmpty
        case (.isEmpty, .records(let records)): records.isEmpty
        case (.matches(let pattern), .text(let text)): pattern.matches(text)
        default: false
        }
    }

    // MARK: Checks

    func check(against sample: FilterValue) throws(HTTPError) {
        var value = sample
        for name in selector {
            let member: FilterValue? =
                switch value {
                case .record(let record): record.member(name)
                case .records(let records): records.first?.member(name)
                case .map: .text("")
                case .recordMap(let map): map.values.first.map { .record($0) }
                case .text, .number, .flag, .list: nil
                }
            guard let member else {
                throw HTTPError(.badRequest, "Selector '\(text)' is not valid: the response has no such field")
            }
            value = member
        }
        guard fits(value) else {
            throw HTTPError(.badRequest, "the filter cannot compare '\(text)' in this way")
        }
    }

    private var text: String { String(selector.joined(separator: ".").prefix(200)) }

    private func fits(_ value: FilterValue) -> Bool {
        switch (operation, value) {
        case (.equals, .text), (.contains, .text), (.contains, .list), (.contains, .map), (.contains, .recordMap),
            (.matches, .text):
            true
        case (.equals(let wanted), .number): Int(wanted) != nil
        case (.equals(let wanted), .flag): QueryFlag.parse(wanted) != nil
        case (.isEmpty, .record), (.isEmpty, .number), (.isEmpty, .flag): false
        case (.isEmpty, _): true
        default: false
        }
    }
}
