import APIClient
import HTTP
import Platform

/// A value in a template.
enum TemplateValue: Sendable, Hashable {
    case null
    case truth(Bool)
    case integer(Int64)
    case number(Double)
    case text(String)
    case list([TemplateValue])
    /// Names that users chose, such as metadata: a missing name has no value.
    case map([String: TemplateValue])
    /// Fixed fields, such as those of a service's instance: an unknown name is a mistake.
    case record([String: TemplateValue])
    /// The value of this key, which is no text.
    case binary(key: String)
    /// An object that `--format` prints, with the columns of its table row. A column hides the member of the same name.
    case row(JSONValue, cells: [String: String])

    init(_ value: JSONValue) {
        switch value {
        case .null: self = .null
        case .bool(let truth): self = .truth(truth)
        case .integer(let number): self = .integer(number)
        case .number(let number): self = .number(number)
        case .string(let text): self = .text(text)
        case .array(let values): self = .list(values.map(TemplateValue.init))
        case .object(let members): self = .map(members.mapValues(TemplateValue.init))
        }
    }

    /// Whether `if` takes it for true. Nothing, zero, and empty values are false.
    var isTrue: Bool {
        switch self {
        case .null: false
        case .truth(let truth): truth
        case .integer(let number): number != 0
        case .number(let number): number != 0
        case .text(let text): !text.isEmpty
        case .list(let values): !values.isEmpty
        case .map(let members): !members.isEmpty
        case .record, .binary: true
        case .row: withoutColumns.isTrue
        }
    }

    /// As it stands in the file.
    ///
    /// - Throws: `TemplateProblem` for what is no text.
    func printed() throws(TemplateProblem) -> String {
        switch self {
        case .null: return ""
        case .truth(let truth): return "\(truth)"
        case .integer(let number): return "\(number)"
        case .number(let number): return "\(number)"
        case .text(let text): return text
        case .list(let values):
            var words: [String] = []
            for value in values { words.append(try value.printed()) }
            return "[\(words.joined(separator: " "))]"
        case .map(let members), .record(let members):
            var words: [String] = []
            for (name, value) in members.sorted(by: { $0.key < $1.key }) {
                words.append("\(name):\(try value.printed())")
            }
            return "map[\(words.joined(separator: " "))]"
        case .binary(let key): throw TemplateProblem("the value of the key \(key) is not UTF-8")
        case .row(let object, _): return object.compact
        }
    }

    /// The kind's name in messages.
    var kind: String {
        switch self {
        case .null: "nothing"
        case .truth: "true or false"
        case .integer, .number: "a number"
        case .text, .binary: "text"
        case .list: "a list"
        case .map, .record, .row: "an object"
        }
    }

    var json: JSONValue {
        switch self {
        case .null, .binary: .null
        case .truth(let truth): .bool(truth)
        case .integer(let number): .integer(number)
        case .number(let number): .number(number)
        case .text(let text): .string(text)
        case .list(let values): .array(values.map(\.json))
        case .map(let members), .record(let members): .object(members.mapValues(\.json))
        case .row(let object, _): object
        }
    }

    /// The object of a row; any other value itself.
    var withoutColumns: TemplateValue {
        if case .row(let object, _) = self { TemplateValue(object) } else { self }
    }

    /// - Parameter prefersMember: whether the member of a row's object hides the column of the same name instead.
    /// - Throws: `TemplateProblem` where it cannot have that field.
    func field(_ name: String, prefersMember: Bool = false) throws(TemplateProblem) -> TemplateValue {
        switch self {
        case .row(let object, let cells):
            let members: [String: JSONValue] = if case .object(let members) = object { members } else { [:] }
            if let cell = cells[name], !prefersMember || members[name] == nil { return .text(cell) }
            if let member = members[name] { return TemplateValue(member) }
            let names = Set(cells.keys).union(members.keys).sorted()
            throw TemplateProblem("unknown field .\(name). Fields are \(names.joined(separator: " "))")
        case .map(let members): return members[name] ?? .null
        case .record(let members):
            if let value = members[name] { return value }
            throw TemplateProblem(
                "there is no field .\(name). Fields are .\(members.keys.sorted().joined(separator: " ."))")
        case .null: return .null
        default: throw TemplateProblem("\(kind) has no field .\(name)")
        }
    }
}

/// A mistake in a value; its place is added by the expression.
struct TemplateProblem: Error, Equatable {
    var message: String
    init(_ message: String) { self.message = message }
}
