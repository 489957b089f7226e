import Platform

/// Reads the tables of a TOML document, and refuses those that are defined twice.
struct TOMLParser {
    enum Limits {
        static let bytes = 1 << 20
        static let depth = 64
    }

    /// A table to which later lines may add keys.
    private final class Table {
        /// How it came into being, which decides who may extend it.
        enum Origin { case header, parentOfHeader, dottedKey }
        enum Entry {
            case complete(TOMLValue)
            case table(Table)
            /// An array of tables. Headers extend its last one.
            case tables([Table])
        }

        var origin: Origin
        let depth: Int
        private var keys: [String] = []
        /// The entries by the bytes of their keys, because Swift takes some different strings as equal.
        var entries: [[UInt8]: Entry] = [:]

        init(_ origin: Origin, depth: Int) {
            self.origin = origin
            self.depth = depth
        }

        func add(_ key: String, _ entry: Entry) {
            keys.append(key)
            entries[Array(key.utf8)] = entry
        }

        var value: TOMLValue {
            .table(
                keys.compactMap { key in
                    switch entries[Array(key.utf8)] {
                    case .complete(let value): (key, value)
                    case .table(let table): (key, table.value)
                    case .tables(let tables): (key, .array(tables.map(\.value)))
                    case nil: nil
                    }
                })
        }
    }

    private var scanner: TOMLScanner

    init(_ bytes: [UInt8], isLenient: Bool) throws(TOMLError) {
        guard bytes.count <= Limits.bytes else {
            throw TOMLError(message: "the file has more than \(Limits.bytes >> 20) MiB", line: 1)
        }
        do { _ = try SavedText(bytes) } catch { throw TOMLError(message: "\(error)", line: 1) }
        scanner = TOMLScanner(Array(SavedText.withoutMark(bytes)), isLenient: isLenient)
    }

    mutating func document() throws(TOMLError) -> TOMLValue {
        let root = Table(.header, depth: 0)
        var current = root
        while true {
            scanner.skipEmptyLines()
            if scanner.rest.isEmpty { return root.value }
            if scanner.take("[") { current = try header(below: root) } else { try assignment(in: current) }
            scanner.skipComment()
            guard scanner.rest.isEmpty || scanner.takeLineEnd() else {
                throw scanner.error("expected the end of the line")
            }
        }
    }

    /// The parts of a dotted key.
    private mutating func path() throws(TOMLError) -> (parents: [String], key: String) {
        var keys: [String] = []
        repeat {
            scanner.skipBlanks()
            keys.append(try scanner.key())
            scanner.skipBlanks()
        } while scanner.take(".")
        return (keys.dropLast(), keys[keys.count - 1])
    }

    private func checked(depth: Int) throws(TOMLError) -> Int {
        guard depth <= Limits.depth else {
            throw scanner.error("tables and arrays are nested deeper than \(Limits.depth) levels")
        }
        return depth
    }

    private func addTable(_ key: String, to parent: Table, _ origin: Table.Origin) throws(TOMLError) -> Table {
        let table = Table(origin, depth: try checked(depth: parent.depth + 1))
        parent.add(key, .table(table))
        return table
    }

    private func repeated(_ key: String) -> TOMLError { scanner.error("'\(key.prefix(80))' is defined twice") }

    /// Reads `[a.b]` or `[[a.b]]` behind its first bracket, and returns the table for the lines that follow.
    private mutating func header(below root: Table) throws(TOMLError) -> Table {
        let isElement = scanner.take("[")
        let (parents, key) = try path()
        guard scanner.take(isElement ? "]]" : "]") else { throw scanner.error("the header is not closed") }
        var parent = root
        for name in parents {
            switch parent.entries[Array(name.utf8)] {
            case nil: parent = try addTable(name, to: parent, .parentOfHeader)
            case .table(let table): parent = table
            case .tables(let tables): parent = tables[tables.count - 1]
            case .complete: throw repeated(name)
            }
        }
        let element = Table(.header, depth: try checked(depth: parent.depth + 1))
        // Taking the entry out keeps a long array from being copied for each element.
        switch (parent.entries.removeValue(forKey: Array(key.utf8)), isElement) {
        case (nil, _): parent.add(key, isElement ? .tables([element]) : .table(element))
        case (.tables(var tables), true):
            tables.append(element)
            parent.entries[Array(key.utf8)] = .tables(tables)
        case (.complete(.array(let values)), true) where values.isEmpty && scanner.isLenient:
            parent.entries[Array(key.utf8)] = .tables([element])
        case (.table(let table), false) where table.origin == .parentOfHeader:
            table.origin = .header
            parent.entries[Array(key.utf8)] = .table(table)
            return table
        default: throw repeated(key)
        }
        return element
    }

    /// Reads `a.b = VALUE`.
    private mutating func assignment(in table: Table) throws(TOMLError) {
        let (parents, key) = try path()
        guard scanner.take("=") else { throw scanner.error("expected '=' after the key") }
        var parent = table
        for name in parents {
            switch parent.entries[Array(name.utf8)] {
            case nil: parent = try addTable(name, to: parent, .dottedKey)
            case .table(let table) where table.origin != .header:
                table.origin = .dottedKey
                parent = table
            default: throw repeated(name)
            }
        }
        guard parent.entries[Array(key.utf8)] == nil else { throw repeated(key) }
        scanner.skipBlanks()
        parent.add(key, .complete(try value(depth: parent.depth + 1)))
    }

    private mutating func value(depth: Int) throws(TOMLError) -> TOMLValue {
        if let text = try scanner.string() { return .string(text) }
        if scanner.take("[") { return try array(depth: checked(depth: depth)) }
        if scanner.take("{") { return try inlineTable(depth: checked(depth: depth)) }
        let isPart = { (byte: UInt8) in byte.isAlphanumeric || "_+-.:".utf8.contains(byte) }
        var word = scanner.take(while: isPart)
        if TOMLWord.isDate(word), scanner.rest.dropFirst().first?.isDigit == true, scanner.take(" ") {
            word += [32] + scanner.take(while: isPart)
        }
        guard let value = TOMLWord.value(of: word) else { throw scanner.error("expected a value. Text needs quotes") }
        return value
    }

    private mutating func array(depth: Int) throws(TOMLError) -> TOMLValue {
        var values: [TOMLValue] = []
        repeat {
            scanner.skipEmptyLines()
            if scanner.rest.first == UInt8(ascii: "]") { break }
            values.append(try value(depth: depth + 1))
            scanner.skipEmptyLines()
        } while scanner.take(",")
        guard scanner.take("]") else { throw scanner.error("expected ',' or ']' in the array") }
        return .array(values)
    }

    private mutating func inlineTable(depth: Int) throws(TOMLError) -> TOMLValue {
        let table = Table(.header, depth: depth)
        scanner.skipBlanks()
        if scanner.take("}") { return table.value }
        repeat {
            try assignment(in: table)
            scanner.skipBlanks()
        } while scanner.take(",")
        guard scanner.take("}") else { throw scanner.error("expected ',' or '}' in the table") }
        return table.value
    }
}
