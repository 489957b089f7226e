/// The configuration of Consul's autopilot. Only `trailingEntries` has an effect, on the reported health of managers.
public struct AutopilotSettings: Codable, Sendable, Equatable {
    public var removesDeadServers: Bool = false
    public var lastContactThreshold: String = "0s"
    public var trailingEntries: UInt64 = 0
    public var minimumQuorum: UInt64 = 0
    public var stabilizationTime: String = "0s"
    public var zoneTag: String = ""
    public var disablesUpgradeMigration: Bool = true
    public var versionTag: String = ""
    public var createIndex: UInt64 = 1
    public var modifyIndex: UInt64 = 1

    public init() {}

    /// Members that are left out get their defaults.
    public init(from decoder: any Decoder) throws {
        let members = try decoder.container(keyedBy: CodingKeys.self)
        func read<Value: Decodable>(_ value: inout Value, _ key: CodingKeys) throws {
            value = try members.decodeIfPresent(Value.self, forKey: key) ?? value
        }
        try read(&removesDeadServers, .removesDeadServers)
        try read(&lastContactThreshold, .lastContactThreshold)
        try read(&trailingEntries, .trailingEntries)
        try read(&minimumQuorum, .minimumQuorum)
        try read(&stabilizationTime, .stabilizationTime)
        try read(&zoneTag, .zoneTag)
        try read(&disablesUpgradeMigration, .disablesUpgradeMigration)
        try read(&versionTag, .versionTag)
        try read(&createIndex, .createIndex)
        try read(&modifyIndex, .modifyIndex)
    }

    enum CodingKeys: String, CodingKey {
        case removesDeadServers = "CleanupDeadServers"
        case lastContactThreshold = "LastContactThreshold"
        case trailingEntries = "MaxTrailingLogs"
        case minimumQuorum = "MinQuorum"
        case stabilizationTime = "ServerStabilizationTime"
        case zoneTag = "RedundancyZoneTag"
        case disablesUpgradeMigration = "DisableUpgradeMigration"
        case versionTag = "UpgradeVersionTag"
        case createIndex = "CreateIndex"
        case modifyIndex = "ModifyIndex"
    }
}
