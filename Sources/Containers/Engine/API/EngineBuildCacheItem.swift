package import Platform

/// An entry of the build cache, as `GET /system/df` lists it (Engine API `BuildCache`).
package struct EngineBuildCacheItem: Encodable {
    var id: String
    var type: String
    var text: String
    var isInUse = false
    var isShared: Bool
    var size: Int64
    var createdAt: Timestamp
    var lastUsedAt: Timestamp
    var uses = 1

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case type = "Type"
        case text = "Description"
        case isInUse = "InUse"
        case isShared = "Shared"
        case size = "Size"
        case createdAt = "CreatedAt"
        case lastUsedAt = "LastUsedAt"
        case uses = "UsageCount"
    }

    package init(
        id: String, type: String, text: String, isShared: Bool, size: Int64, createdAt: Timestamp, lastUsedAt: Timestamp
    ) {
        self.id = id
        self.type = type
        self.text = text
        self.isShared = isShared
        self.size = size
        self.createdAt = createdAt
        self.lastUsedAt = lastUsedAt
    }
}
