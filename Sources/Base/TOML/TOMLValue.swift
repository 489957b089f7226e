/// A value of a TOML 1.0 document (https://toml.io/en/v1.0.0). The document itself is a table.
public enum TOMLValue: Sendable {
    case string(String)
    case integer(Int64)
    case float(Double)
    case boolean(Bool)
    /// A date, a time of day or both, as it was written.
    case time(String)
    case array([TOMLValue])
    /// In the order of the text.
    case table([(key: String, value: TOMLValue)])

    /// Reads a document of up to 1 MiB, whose tables and arrays are nested up to 64 levels deep.
    ///
    /// - Parameter isLenient: accepts two mistakes. An unknown escape in a multi-line string stays as it is written, and `[[a]]` may
    ///   follow `a = []`.
    public init(_ bytes: [UInt8], isLenient: Bool = false) throws(TOMLError) {
        var parser = try TOMLParser(bytes, isLenient: isLenient)
        self = try parser.document()
    }

    /// The text of a single value; nil for arrays and tables.
    public var text: String? {
        switch self {
        case .string(let text), .time(let text): text
        case .integer(let number): "\(number)"
        case .float(let number): "\(number)"
        case .boolean(let flag): "\(flag)"
        case .array, .table: nil
        }
    }

    /// The elements of an array; nil for other values.
    public var array: [TOMLValue]? {
        if case .array(let values) = self { values } else { nil }
    }

    /// The entries of a table; nil for other values.
    public var table: [(key: String, value: TOMLValue)]? {
        if case .table(let entries) = self { entries } else { nil }
    }

    /// The value under a key of a table.
    public subscript(key: String) -> TOMLValue? { table?.first { $0.key.utf8.elementsEqual(key.utf8) }?.value }
}

/// Why a text is no TOML document.
public struct TOMLError: Error, Sendable, Equatable, CustomStringConvertible {
    public let message: String
    /// Counted from 1.
    public let line: Int

    public var description: String { "line \(line): \(message)" }
}
