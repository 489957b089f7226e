/// The answer to the `prune` routes: what was removed, under a name of its own for each kind.
package struct EnginePruned<Object: Encodable>: Encodable {
    struct Key: CodingKey {
        var stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    /// `ContainersDeleted`
    var key: String
    var deleted: [Object]
    /// Bytes.
    var reclaimed: Int64

    package init(key: String, deleted: [Object] = [], reclaimed: Int64 = 0) {
        self.key = key
        self.deleted = deleted
        self.reclaimed = reclaimed
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(deleted, forKey: Key(stringValue: key))
        try container.encode(reclaimed, forKey: Key(stringValue: "SpaceReclaimed"))
    }
}
