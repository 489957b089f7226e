/// A YAML document, read within limits.
public struct YAMLDocument: Sendable {
    /// The largest text that is accepted. The limits apply to all its documents together.
    public struct Limits: Sendable {
        /// Bytes of the text.
        public var bytes = 4 << 20
        /// Sequences and mappings within each other.
        public var depth = 100
        /// Nodes, counted as often as aliases and merge keys bring them.
        public var nodes = 1_000_000
        /// Bytes of scalars, counted in the same way.
        public var expandedBytes = 16 << 20

        public init() {}
    }

    /// The value of the document; null for an empty text.
    public let root: YAMLNode

    private init(root: YAMLNode) { self.root = root }

    /// Reads all documents of a text in UTF-8 (or UTF-16 with a byte order mark). An empty text has none.
    public static func all(in bytes: [UInt8], limits: Limits = Limits()) throws(YAMLError) -> [YAMLDocument] {
        guard bytes.count <= limits.bytes else {
            throw YAMLError(.limit, "longer than \(limits.bytes) bytes", at: beginning)
        }
        var events = YAMLEventSource(bytes)
        var composer = YAMLComposer(limits: limits)
        var documents: [YAMLDocument] = []
        while true {
            let (event, mark) = try events.next()
            switch event {
            case .documentEnd: documents.append(YAMLDocument(root: composer.finish(at: mark)))
            case .streamEnd: return documents
            default: try composer.take(event, at: mark)
            }
        }
    }

    private static let beginning = YAMLMark(line: 1, column: 1)

    /// Reads a text that has at most one document.
    public init(_ bytes: [UInt8], limits: Limits = Limits()) throws(YAMLError) {
        let documents = try Self.all(in: bytes, limits: limits)
        guard documents.count <= 1 else {
            throw YAMLError(.severalDocuments, "only one YAML document is supported", at: documents[1].root.mark)
        }
        root = documents.first?.root ?? YAMLNode(.scalar(YAMLScalar("", isPlain: true)), at: Self.beginning)
    }

    public init(_ text: String, limits: Limits = Limits()) throws(YAMLError) {
        try self.init(Array(text.utf8), limits: limits)
    }
}
