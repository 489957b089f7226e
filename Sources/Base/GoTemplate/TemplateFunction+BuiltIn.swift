import Platform

extension TemplateFunction {
    /// The functions that Go's templates have in every dialect.
    static let builtIn: [String: TemplateFunction] = [comparisons, logic, collections, printing].reduce(into: [:]) {
        all, some in
        all.merge(some) { first, _ in first }
    }

    private static let logic: [String: TemplateFunction] = [
        "and": TemplateFunction(1...100, "values") { (arguments, _) -> TemplateValue in
            arguments.first { !$0.isTrue } ?? arguments[arguments.count - 1]
        },
        "or": TemplateFunction(1...100, "values") { (arguments, _) -> TemplateValue in
            arguments.first { $0.isTrue } ?? arguments[arguments.count - 1]
        },
        "not": TemplateFunction(1...1, "a value") { (arguments, _) -> TemplateValue in .truth(!arguments[0].isTrue) },
    ]

    private static let collections: [String: TemplateFunction] = [
        "len": TemplateFunction(1...1, "a list or a string") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            switch arguments[0].withoutColumns {
            case .list(let values): return .integer(Int64(values.count))
            case .map(let members): return .integer(Int64(members.count))
            default: return .integer(Int64(try arguments[0].text().utf8.count))
            }
        },
        "index": TemplateFunction(2...2, "a list and a number, or an object and a name", prefersMembers: true) {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            if case .list(let values) = arguments[0].withoutColumns, case .integer(let place) = arguments[1] {
                guard let place = Int(exactly: place), values.indices.contains(place) else {
                    throw TemplateProblem("the list has \(values.count) entries, there is no entry \(place)")
                }
                return values[place]
            }
            return try arguments[0].field(try arguments[1].text())
        },
    ]

    private static let comparisons: [String: TemplateFunction] = [
        "eq": TemplateFunction(2...100, "two values") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            for other in arguments.dropFirst() where try order(arguments[0], other) == 0 { return .truth(true) }
            return .truth(false)
        },
        "ne": comparison { $0 != 0 }, "lt": comparison { $0 < 0 }, "le": comparison { $0 <= 0 },
        "gt": comparison { $0 > 0 }, "ge": comparison { $0 >= 0 },
    ]

    private static func comparison(_ holds: @escaping @Sendable (Int) -> Bool) -> TemplateFunction {
        TemplateFunction(2...2, "two values") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            .truth(holds(try order(arguments[0], arguments[1])))
        }
    }

    /// Below, at or above zero, as the first is less than, equal to or greater than the second.
    private static func order(_ left: TemplateValue, _ right: TemplateValue) throws(TemplateProblem) -> Int {
        switch (left, right) {
        case (.integer(let left), .integer(let right)): return left < right ? -1 : left == right ? 0 : 1
        case (.text(let left), .text(let right)):
            if left.hasSameBytes(as: right) { return 0 }
            return left.utf8.lexicographicallyPrecedes(right.utf8) ? -1 : 1
        case (.truth(let left), .truth(let right)): return left == right ? 0 : left ? 1 : -1
        case (.null, .null): return 0
        case (.null, _): return -1
        case (_, .null): return 1
        default:
            if let left = left.double, let right = right.double { return left < right ? -1 : left == right ? 0 : 1 }
            throw TemplateProblem("\(left.kind) cannot be compared with \(right.kind)")
        }
    }

}

extension TemplateValue {
    /// The value as an argument that must be text.
    package func text() throws(TemplateProblem) -> String {
        switch self {
        case .text(let text): return text
        case .null: return ""
        case .binary: return try printed()
        default: throw TemplateProblem("this must be text, not \(kind)")
        }
    }

    /// The value as an argument that must be a list.
    package func list() throws(TemplateProblem) -> [TemplateValue] {
        switch self {
        case .list(let values): return values
        case .null: return []
        default: throw TemplateProblem("this must be a list, not \(kind)")
        }
    }

    fileprivate var double: Double? {
        switch self {
        case .integer(let number): Double(number)
        case .number(let number): number
        default: nil
        }
    }
}
