import APIClient
import GoTemplate

extension TemplateValue {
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

    var json: JSONValue {
        switch self {
        case .null, .binary: .null
        case .truth(let truth): .bool(truth)
        case .integer(let number): .integer(number)
        case .number(let number): .number(number)
        case .text(let text): .string(text)
        case .list(let values): .array(values.map(\.json))
        case .map(let members), .record(let members): .object(members.mapValues(\.json))
        case .row(let object, _, _): object.json
        }
    }
}
