/// The state of decoding a `RequestDocument`: which values the model has read, and by which keys.
final class JSONReads {
    /// The fields that a type accepts without reading them.
    private let ignoredFields: (Any.Type) -> Set<String>
    /// The coding key of each token that was read, so that errors spell a field as the model does.
    var keys: [Int: any CodingKey] = [:]
    /// The tokens of ignored fields.
    private(set) var ignored: Set<Int> = []
    private var objects: [Int: (exact: [String: Int], lowercased: [String: Int])] = [:]

    init(ignoredFields: @escaping (Any.Type) -> Set<String>) { self.ignoredFields = ignoredFields }

    /// The field with this name, or else the first in sort order that differs only in letter case.
    func field(_ name: String, of object: JSONValueDecoder) -> Int? {
        if objects[object.index] == nil {
            let exact = object.source.members(of: object.index)
            let lowercased = exact.sorted { $0.key < $1.key }.map { ($0.key.lowercased(), $0.value) }
            objects[object.index] = (exact, Dictionary(lowercased) { first, _ in first })
        }
        return objects[object.index].flatMap { $0.exact[name] ?? $0.lowercased[name.lowercased()] }
    }

    func ignoreFields(of type: Any.Type, in value: JSONValueDecoder) {
        guard value.token.kind == .object else { return }
        ignored.formUnion(ignoredFields(type).compactMap { field($0, of: value) })
    }
}
