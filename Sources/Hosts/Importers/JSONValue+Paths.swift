import APIClient
import Platform

/// Access to nested members by paths such as `Spec.Name`. A missing member, or one of another type, reads as empty.
extension JSONValue {
    func at(_ path: String) -> JSONValue? { path.split(byte: ".").reduce(self) { $0?[String($1)] } }
    func string(_ path: String) -> String { at(path)?.text ?? "" }
    func items(_ path: String) -> [JSONValue] { at(path)?.array ?? [] }
    func strings(_ path: String) -> [String] { items(path).compactMap(\.text) }
    func flag(_ path: String) -> Bool { at(path) == .bool(true) }
    func labels(_ path: String) -> [String: String] { members(path).compactMapValues(\.text) }

    func members(_ path: String) -> [String: JSONValue] {
        if case .object(let members) = at(path) { members } else { [:] }
    }

    /// The value with a nested member replaced, or removed if `value` is nil.
    func replacing(_ path: String, with value: JSONValue?) -> JSONValue {
        let (first, rest) = path.cut(byte: ".")
        var members = members("")
        members[String(first)] =
            rest.map { (members[String(first)] ?? .null).replacing(String($0), with: value) } ?? value
        return .object(members)
    }

    func removing(_ paths: String...) -> JSONValue { paths.reduce(self) { $0.replacing($1, with: nil) } }

    init(_ words: [String]) { self = .array(words.map(JSONValue.string)) }
}
