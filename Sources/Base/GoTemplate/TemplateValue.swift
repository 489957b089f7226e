import Platform

/// A value in a template.
package enum TemplateValue: Sendable, Hashable {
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
    /// The fields in `optional` have no value where the object lacks them.
    indirect case row(TemplateValue, cells: [String: String], optional: Set<String>)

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
    package func printed() throws(TemplateProblem) -> String {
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
        case .row(let object, _, _): return try object.printed()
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

    /// About the bytes that it takes, which is what a template pays for using it.
    var size: Int {
        switch self {
        case .text(let text): text.utf8.count + 16
        case .list(let values): values.reduce(16) { $0 + $1.size }
        case .map(let members), .record(let members): members.reduce(16) { $0 + $1.key.utf8.count + $1.value.size }
        default: 16
        }
    }

    /// The object of a row; any other value itself.
    var withoutColumns: TemplateValue {
        if case .row(let object, _, _) = self { object } else { self }
    }

    /// - Parameter prefersMember: whether the member of a row's object hides the column of the same name instead.
    /// - Throws: `TemplateProblem` where it cannot have that field.
    func field(_ name: String, prefersMember: Bool = false) throws(TemplateProblem) -> TemplateValue {
        switch self {
        case .row(let object, let cells, let optional):
            let members: [String: TemplateValue] = if case .map(let members) = object { members } else { [:] }
            if let cell = cells[name], !prefersMember || members[name] == nil { return .text(cell) }
            if let member = members[name] { return member }
            if optional.contains(name) { return .null }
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
package struct TemplateProblem: Error, Equatable {
    var message: String
    package init(_ message: String) { self.message = message }
}
