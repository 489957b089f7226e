import APIClient
import FoundationEssentials
import GoTemplate
import HTTP
import Platform

extension TemplateFunction {
    /// The functions of consul-template that compute one value from others.
    static let valueFunctions: [String: TemplateFunction] = numbers.merging(texts) { $1 }.merging(formats) { $1 }

    private static let numbers: [String: TemplateFunction] = [
        "add": arithmetic { $0.addingReportingOverflow($1) },
        "subtract": arithmetic { $1.subtractingReportingOverflow($0) },
    ]

    private static let texts: [String: TemplateFunction] = [
        "join": TemplateFunction(2...2, "a separator and a list") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            try arguments[1].joined(by: arguments[0].text())
        },
        "split": TemplateFunction(2...2, "a separator and a string") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            try arguments[1].split(at: arguments[0].text())
        },
        "contains": TemplateFunction(2...2, "a value and a list or string") {
            (arguments, _) throws(TemplateProblem) -> TemplateValue in
            if case .list(let values) = arguments[1] { return .truth(values.contains(arguments[0])) }
            return .truth(try arguments[1].text().cut(bytes: try arguments[0].text()).after != nil)
        },
        "replaceAll": TemplateFunction(3...3, "two strings and the string to change") {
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
                throw TemplateProblem("'\(text.prefix(40))' is not base64-encoded text")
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

    private static func arithmetic(
        _ body: @escaping @Sendable (Int64, Int64) -> (partialValue: Int64, overflow: Bool)
    ) -> TemplateFunction {
        TemplateFunction(2...2, "two whole numbers") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            guard case .integer(let first) = arguments[0], case .integer(let second) = arguments[1] else {
                throw TemplateProblem("both must be whole numbers. parseInt converts a string")
            }
            let (value, overflow) = body(first, second)
            if overflow { throw TemplateProblem("the number is too large") }
            return .integer(value)
        }
    }
}
