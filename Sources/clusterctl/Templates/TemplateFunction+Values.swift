import APIClient
import FoundationEssentials
import HTTP
import Platform

extension TemplateFunction {
    /// Functions that compute one value from others.
    static let valueFunctions = [comparisons, logic, numbers, texts, formats].reduce(into: [:]) { all, some in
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

    private static let numbers: [String: TemplateFunction] = [
        "len": TemplateFunction(1...1, "a list or a text") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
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
        "add": arithmetic { $0.addingReportingOverflow($1) },
        "subtract": arithmetic { $1.subtractingReportingOverflow($0) },
    ]

    private static let texts: [String: TemplateFunction] = [
        "join": TemplateFunction(2...2, "a separator and a list") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            var words: [String] = []
            for value in try arguments[1].list() { words.append(try value.printed()) }
            return .text(words.joined(separator: try arguments[0].text()))
        },
        "split": TemplateFunction(2...2, "a separator and a text") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            let separator = try arguments[0].text()
            guard !separator.isEmpty else { throw TemplateProblem("the separator is empty") }
            var words: [TemplateValue] = []
            var rest = try arguments[1].text()[...]
            while true {
                let (word, next) = rest.cut(bytes: separator)
                words.append(.text(String(word)))
                guard let next else { return .list(words) }
                rest = next
            }
        },
        "contains": TemplateFunction(2...2, "a value and a list or text") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            if case .list(let values) = arguments[1] { return .truth(values.contains(arguments[0])) }
            return .truth(try arguments[1].text().cut(bytes: try arguments[0].text()).after != nil)
        },
        "replaceAll": TemplateFunction(3...3, "two texts and the text to change") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            let (old, new) = (try arguments[0].text(), try arguments[1].text())
            let text = try arguments[2].text()
            return .text(old.isEmpty ? text : text.replacing(old, with: new))
        },
        "toLower": text { $0.lowercased() },
        "toUpper": text { $0.uppercased() },
        "trimSpace": text { $0.trimmed },
    ]

    private static let formats: [String: TemplateFunction] = [
        "base64Encode": text { Data($0.utf8).base64EncodedString() },
        "base64Decode": TemplateFunction(1...1, "a text") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            let text = try arguments[0].text()
            guard let data = Data(base64Encoded: text), let decoded = String(validating: data, as: UTF8.self) else {
                throw TemplateProblem("'\(text.prefix(40))' is not the base64 of a text")
            }
            return .text(decoded)
        },
        "parseInt": TemplateFunction(1...1, "a text") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            let text = try arguments[0].text()
            // Empty while its key is being read.
            guard let number = text.isEmpty ? 0 : Int64(text) else {
                throw TemplateProblem("'\(text.prefix(40))' is not a whole number")
            }
            return .integer(number)
        },
        "parseJSON": TemplateFunction(1...1, "a text") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            let text = try arguments[0].text()
            if text.isEmpty { return .map([:]) }
            do { return TemplateValue(try HTTPJSON.decode(JSONValue.self, from: Array(text.utf8))) } catch {
                throw TemplateProblem("\(error)")
            }
        },
        "toJSON": json,
    ]

    /// Writes a value as JSON on one line.
    static let json = TemplateFunction(1...1, "a value", prefersMembers: true) { (arguments, _) -> TemplateValue in
        .text(arguments[0].json.compact)
    }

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

    private static func arithmetic(
        _ body: @escaping @Sendable (Int64, Int64) -> (partialValue: Int64, overflow: Bool)
    ) -> TemplateFunction {
        TemplateFunction(2...2, "two whole numbers") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            guard case .integer(let first) = arguments[0], case .integer(let second) = arguments[1] else {
                throw TemplateProblem("both must be whole numbers. parseInt makes one of a text")
            }
            let (value, overflow) = body(first, second)
            if overflow { throw TemplateProblem("the number is too large") }
            return .integer(value)
        }
    }

    private static func text(_ body: @escaping @Sendable (String) -> String) -> TemplateFunction {
        TemplateFunction(1...1, "a text") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            .text(body(try arguments[0].text()))
        }
    }
}

extension TemplateValue {
    /// - Throws: `TemplateProblem` for anything else.
    func text() throws(TemplateProblem) -> String {
        switch self {
        case .text(let text): return text
        case .null: return ""
        case .binary: return try printed()
        default: throw TemplateProblem("this must be text, not \(kind)")
        }
    }

    fileprivate func list() throws(TemplateProblem) -> [TemplateValue] {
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
