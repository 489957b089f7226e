/// Builds the tree of a document from its events, without recursion.
struct YAMLComposer {
    /// A collection whose end has not come yet.
    private struct Open {
        var anchor: String?
        var tag: String?
        var mark: YAMLMark
        var isMapping: Bool
        var items: [YAMLNode] = []
        var entries: [YAMLNode.Entry] = []
        var keys: Set<[UInt8]> = []
        var key: YAMLNode?
        /// Mappings that `<<` named, to be merged at the end.
        var merged: [YAMLNode] = []
        /// The size of the text before this collection.
        var start = Size()
        /// Levels of collections below it so far.
        var depth = 0
    }

    /// An amount of content, with aliases expanded.
    private struct Size {
        var nodes = 0
        /// The bytes of scalars.
        var bytes = 0
    }

    private struct Anchored {
        var node: YAMLNode
        var size: Size
        /// Levels of collections; 0 for a scalar.
        var depth: Int
    }

    private let limits: YAMLDocument.Limits
    private var stack: [Open] = []
    private var anchors: [String: Anchored] = [:]
    private var root: YAMLNode?
    /// The size of all documents so far.
    private var total = Size()

    init(limits: YAMLDocument.Limits) {
        self.limits = limits
    }

    /// The document that has ended.
    mutating func finish(at mark: YAMLMark) -> YAMLNode {
        defer {
            root = nil
            anchors = [:]
        }
        return root ?? YAMLNode(.scalar(YAMLScalar("", isPlain: true)), at: mark)
    }

    mutating func take(_ event: YAMLEventSource.Event, at mark: YAMLMark) throws(YAMLError) {
        switch event {
        case .scalar(let text, let anchor, let tag, let isPlain):
            let node = try scalar(text, tag: tag, isPlain: isPlain, at: mark)
            let size = Size(nodes: 1, bytes: text.utf8.count)
            try count(size, depth: 0, at: mark)
            if let anchor { anchors[anchor] = Anchored(node: node, size: size, depth: 0) }
            try add(node, depth: 0, at: mark)
        case .alias(let name):
            guard let anchored = anchors[name] else {
                if stack.contains(where: { $0.anchor == name }) {
                    throw YAMLError(.recursiveAlias, "the alias *\(name) refers to itself", at: mark)
                }
                throw YAMLError(.unknownAlias, "the alias *\(name) has no anchor &\(name) before it", at: mark)
            }
            try count(anchored.size, depth: anchored.depth, at: mark)
            try add(anchored.node, depth: anchored.depth, at: mark)
        case .sequenceStart(let anchor, let tag):
            try open(Open(anchor: anchor, tag: tag, mark: mark, isMapping: false))
        case .mappingStart(let anchor, let tag):
            try open(Open(anchor: anchor, tag: tag, mark: mark, isMapping: true))
        case .sequenceEnd, .mappingEnd:
            try close(at: mark)
        case .documentStart, .documentEnd, .streamEnd:
            break
        }
    }

    private func scalar(
        _ text: String, tag: String?, isPlain: Bool, at mark: YAMLMark
    ) throws(YAMLError) -> YAMLNode {
        guard let tag else { return YAMLNode(.scalar(YAMLScalar(text, isPlain: isPlain)), at: mark) }
        guard let scalar = YAMLScalar(text, tag: tag) else {
            throw YAMLError(.badScalar, "'\(text.prefix(40))' does not fit the tag \(tag)", at: mark)
        }
        return YAMLNode(.scalar(scalar), tag: tag, at: mark)
    }

    /// Checks the limits for new content at the present position.
    private mutating func count(_ size: Size, depth: Int, at mark: YAMLMark) throws(YAMLError) {
        total.nodes += size.nodes
        total.bytes += size.bytes
        guard stack.count + depth <= limits.depth else {
            throw YAMLError(.limit, "nested deeper than \(limits.depth)", at: mark)
        }
        guard total.nodes <= limits.nodes else {
            throw YAMLError(.limit, "more than \(limits.nodes) nodes, with aliases expanded", at: mark)
        }
        guard total.bytes <= limits.expandedBytes else {
            throw YAMLError(.limit, "longer than \(limits.expandedBytes) bytes, with aliases expanded", at: mark)
        }
    }

    private mutating func open(_ collection: Open) throws(YAMLError) {
        var collection = collection
        collection.start = total
        try count(Size(nodes: 1), depth: 1, at: collection.mark)
        // From here on its anchor names it, and no longer one before.
        if let anchor = collection.anchor {
            anchors[anchor] = nil
        }
        stack.append(collection)
    }

    private mutating func close(at mark: YAMLMark) throws(YAMLError) {
        guard var collection = stack.popLast() else { return }
        let content: YAMLNode.Content
        if collection.isMapping {
            for source in collection.merged {
                for entry in source.mapping ?? [] where collection.keys.insert(identity(of: entry.key)).inserted {
                    collection.entries.append(entry)
                }
            }
            content = .mapping(collection.entries)
        } else {
            content = .sequence(collection.items)
        }
        let node = YAMLNode(content, tag: collection.tag, at: collection.mark)
        if let anchor = collection.anchor {
            let size = Size(nodes: total.nodes - collection.start.nodes, bytes: total.bytes - collection.start.bytes)
            anchors[anchor] = Anchored(node: node, size: size, depth: collection.depth + 1)
        }
        try add(node, depth: collection.depth + 1, at: mark)
    }

    /// Puts a finished node where it belongs.
    private mutating func add(_ node: YAMLNode, depth: Int, at mark: YAMLMark) throws(YAMLError) {
        guard !stack.isEmpty else {
            root = node
            return
        }
        let last = stack.count - 1
        stack[last].depth = max(stack[last].depth, depth)
        guard stack[last].isMapping else {
            stack[last].items.append(node)
            return
        }
        guard let key = stack[last].key else {
            stack[last].key = node
            return
        }
        stack[last].key = nil
        if isMerge(key) {
            guard stack[last].keys.insert(Array("<<".utf8)).inserted else {
                throw YAMLError(
                    .duplicateKey, "a second <<. Write one with a list: <<: [*first, *second]", at: key.mark)
            }
            stack[last].merged += try mergeSources(node, at: mark)
            return
        }
        guard stack[last].keys.insert(identity(of: key)).inserted else {
            throw YAMLError(.duplicateKey, "duplicate key '\(key.text ?? "")'", at: key.mark)
        }
        stack[last].entries.append(YAMLNode.Entry(key: key, value: node))
    }

    /// An untagged plain `<<`, which tells it from a quoted one only by its value: both are strings, and both merge.
    private func isMerge(_ key: YAMLNode) -> Bool {
        key.tag == nil && key.text == "<<" || key.tag == "tag:yaml.org,2002:merge"
    }

    private func mergeSources(_ node: YAMLNode, at mark: YAMLMark) throws(YAMLError) -> [YAMLNode] {
        let sources = node.sequence ?? [node]
        guard sources.allSatisfy({ $0.mapping != nil }) else {
            throw YAMLError(.badMerge, "<<: takes a mapping or a list of mappings", at: node.mark)
        }
        return sources
    }

    /// The identity of a key: the bytes of the scalar's text, as Compose files have no other keys.
    private func identity(of key: YAMLNode) -> [UInt8] {
        Array((key.text.map { "s\($0)" } ?? "c\(key.mark.line):\(key.mark.column)").utf8)
    }
}
