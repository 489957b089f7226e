import Platform

/// The `filters` parameter of a list request, in both shapes that clients send: a map of maps
/// (`{"label":{"a=b":true}}`, the CLI) and a map of lists (`{"label":["a=b"]}`, docker-py).
public struct QueryFilters: Sendable, Equatable {
    /// Bytes of a filter text that is read.
    public static let lengthLimit = 64 << 10

    /// Values by filter name, sorted.
    public let values: [String: [String]]

    /// No filters.
    public init() { values = [:] }

    /// Reads the parameter's text; nil if it is not of either shape. An empty one filters nothing.
    public init?(_ text: String?) {
        guard let text, !text.isEmpty else {
            values = [:]
            return
        }
        guard text.utf8.count <= Self.lengthLimit else { return nil }
        let bytes = Array(text.utf8)
        if let lists = try? JSON.decode([String: [String]].self, from: bytes) {
            values = lists.mapValues { $0.sorted() }
        } else if let maps = try? JSON.decode([String: [String: Bool]].self, from: bytes) {
            values = maps.mapValues { map in map.filter(\.value).keys.sorted() }
        } else {
            return nil
        }
    }

    /// Reads the parameter's text, which may have the filters `known`.
    ///
    /// - Throws: `.invalid` for another text and for other filters, as Docker words it.
    public init(_ text: String?, known: Set<String>) throws(OptionRefusal) {
        guard let filters = QueryFilters(text) else {
            throw .invalid("invalid filter: expected {\"name\":{\"value\":true}} or {\"name\":[\"value\"]}")
        }
        if let unknown = filters.names(besides: known).first {
            throw .invalid("invalid filter '\(unknown.prefix(100))'")
        }
        self = filters
    }

    /// Refuses other values of a filter than these. A typing error would otherwise give an empty list.
    public func check(_ name: String, among allowed: [String]) throws(OptionRefusal) {
        guard let wrong = self[name]?.first(where: { !allowed.contains($0) }) else { return }
        throw .invalid("invalid filter '\(name)=\(wrong.prefix(100))': use \(allowed.joined(separator: ", "))")
    }

    /// The values of a filter; nil if it is not given.
    public subscript(_ name: String) -> [String]? { values[name].flatMap { $0.isEmpty ? nil : $0 } }

    /// The values of a filter that takes regular expressions, as those of names do; nil if it is not given.
    public func patterns(_ name: String) -> [NamePattern]? { self[name]?.map { NamePattern($0) } }

    /// The names that are not among these, sorted: an engine refuses them.
    public func names(besides known: Set<String>) -> [String] { values.keys.filter { !known.contains($0) }.sorted() }

    /// A filter that is true or false; nil if it is not given.
    public func flag(_ name: String) throws(OptionRefusal) -> Bool? {
        guard let values = self[name] else { return nil }
        let isTrue = Set(values).isSubset(of: ["1", "true", "True", "TRUE", "t", "T"])
        guard values.count == 1, isTrue || Set(values).isSubset(of: ["0", "false", "False", "FALSE", "f", "F"]) else {
            throw .invalid("invalid filter '\(name)=[\(values.joined(separator: " ").prefix(100))]'")
        }
        return isTrue
    }

    /// Whether an object has one of the labels of the filter `label!`.
    public func excludeLabels(_ labels: [String: String]) -> Bool {
        (self["label!"] ?? []).contains { LabelSelector.matches($0, labels) }
    }

    /// Whether an object has all the labels of the filter `label` (or of another name): `key` or `key=value`.
    public func matchLabels(_ labels: [String: String], name: String = "label") -> Bool {
        (self[name] ?? []).allSatisfy { LabelSelector.matches($0, labels) }
    }
}
