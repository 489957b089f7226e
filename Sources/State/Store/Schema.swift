internal import Model
import Platform

/// The tables and the command kinds a member understands, put together once at start.
public struct Schema: Sendable {
    /// Sorted by name.
    public let tables: [TableSchema]
    public let kinds: [String: any CommandKind]
    /// Sorted by name.
    public let parts: [any StatePart.Type]
    /// The types of the tables' objects, in their order.
    private let types: [ObjectIdentifier]
    private let positions: [String: Int]
    /// Kinds are few, and looked up for every command: by their bytes, in the order of names.
    private let spellings: [[UInt8]]
    private let spelledKinds: [any CommandKind]
    private let partTypes: [ObjectIdentifier]

    /// Programmer error to give a table or a kind twice.
    public init(tables: [TableSchema], kinds: [any CommandKind] = [], parts: [any StatePart.Type] = []) {
        let all: [any CommandKind] = ObjectsCommand.all + kinds
        self.tables = tables.sorted { $0.name < $1.name }
        types = self.tables.map(\.type)
        positions = Dictionary(uniqueKeysWithValues: self.tables.enumerated().map { ($1.name, $0) })
        self.kinds = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })
        self.parts = parts.sorted { $0.name < $1.name }
        partTypes = self.parts.map { ObjectIdentifier($0) }
        spelledKinds = all.sorted { $0.name < $1.name }
        spellings = spelledKinds.map { Array($0.name.utf8) }
    }

    /// The cluster's own objects.
    public static let cluster = Schema(tables: clusterTables)

    /// Networks and the table of the proxies are compared from plan to plan, so their rows wake no agents.
    public static let clusterTables: [TableSchema] = [
        TableSchema(of: Cluster.self, wakes: [.allPlanners, .allAgents]),
        TableSchema(of: ClusterSecrets.self, wakes: .allAgents),
        TableSchema(
            of: Node.self, wakes: [.plannersOfRow, .agentsOfRow], uniqueNames: false,
            indexes: [
                NodeIndex.role: NodeIndex.roleKeys, NodeIndex.site: NodeIndex.siteKeys,
                NodeIndex.roots: NodeIndex.rootKeys, NodeIndex.notUpgraded: NodeIndex.upgradeKeys,
            ]),
        TableSchema(
            of: Service.self, wakes: [.plannersOfRow, .agentsOfRow],
            indexes: [
                ServiceTrait.index: ServiceTrait.keys, ServiceTrait.imageIndex: ServiceTrait.imageKeys,
                ServiceTrait.mountIndex: ServiceTrait.mountKeys,
            ]),
        TableSchema(
            of: ClusterTask.self, wakes: [.plannersOfRow, .agentsOfRow],
            indexes: [
                TaskIndex.service: { [$0.serviceID] },
                TaskIndex.node: { $0.nodeID.map { [$0] } ?? [] },
                TaskIndex.network: { task in
                    guard task.nodeID != nil else { return [] }
                    let networks = (task.networksAttachments ?? []).map(\.network.id)
                    return task.mainTask == nil ? networks : networks + [TaskIndex.networkOfMainTask]
                },
                TaskIndex.waiting: { task in
                    guard task.status.state < .assigned else { return [] }
                    return [task.status.state == .new ? TaskIndex.unallocated : task.serviceID]
                },
                TaskIndex.routed: { task in
                    guard let networkID = task.routing?.networkID, !task.status.state.isTerminal else { return [] }
                    let isLeaving = task.status.state == .running && task.desiredState > .running
                    return isLeaving ? [networkID, TaskIndex.leaving] : [networkID]
                },
            ]),
        TableSchema(of: Network.self, wakes: .plannersOfRow),
        TableSchema(of: RemovedNode.self, wakes: .allAgents, uniqueNames: false),
        TableSchema(of: RejoinGrant.self, wakes: [], uniqueNames: false),
        TableSchema(of: Secret.self, wakes: .allAgents),
        TableSchema(of: Config.self, wakes: .allAgents),
        TableSchema(of: AccessToken.self, wakes: []),
        TableSchema(of: User.self, wakes: []),
        TableSchema(of: IdentityIssuer.self, wakes: .allAgents, uniqueNames: false),
        TableSchema(of: LoginProvider.self, wakes: [], uniqueNames: false),
        TableSchema(of: ClientCertificate.self, wakes: [], uniqueNames: false),
        TableSchema(
            of: RepositoryManifest.self, wakes: [], uniqueNames: false,
            indexes: RepositoryIndexes.keys),
        TableSchema(of: ServiceLogin.self, wakes: .allAgents, uniqueNames: false),
        TableSchema(
            of: ServiceVersion.self, wakes: [], uniqueNames: false,
            indexes: [VersionIndex.service: { [$0.serviceID] }]),
        TableSchema(of: Rebalance.self, wakes: .plannersOfRow),
        TableSchema(of: SlotHostname.self, wakes: [], uniqueNames: false),
        TableSchema(of: LearnedUsage.self, wakes: [], uniqueNames: false),
        TableSchema(of: SharedPolicy.self, wakes: []),
        TableSchema(of: AccessRole.self, wakes: []),
        TableSchema(of: TokenGrant.self, wakes: [], uniqueNames: false),
        TableSchema(of: PreparedQuery.self, wakes: []),
        TableSchema(
            of: ClusterVolume.self, wakes: [.plannersOfRow, .allAgents], uniqueNames: false, indexes: VolumeIndex.keys),
        TableSchema(
            of: VolumeCopies.self, wakes: [.volumePlanners, .allAgents], uniqueNames: false,
            indexes: [VolumeIndex.node: { $0.standbys.map(\.nodeID) + [$0.primaryID].compactMap(\.self) }]),
        TableSchema(
            of: FolderProbe.self, wakes: [.volumePlanners, .agentsOfRow], uniqueNames: false,
            indexes: [VolumeIndex.node: { [$0.nodeID] }, VolumeIndex.name: { [$0.path] }]),
        TableSchema(
            of: VolumeOperation.self, wakes: [.volumePlanners, .allAgents], uniqueNames: false),
        TableSchema(
            of: CSIVolume.self, wakes: [.plannersOfRow, .allAgents],
            indexes: [VolumeIndex.node: { $0.claims.map(\.nodeID) }]),
        TableSchema(
            of: CSINode.self, wakes: [.volumePlanners, .allAgents], uniqueNames: false),
        TableSchema(of: BackupConfiguration.self, wakes: .allAgents, uniqueNames: false),
        TableSchema(of: ClusterBackup.self, wakes: [], uniqueNames: false),
        TableSchema(
            of: VolumeBackup.self, wakes: [], uniqueNames: false,
            indexes: [VolumeIndex.name: { [$0.volume.name] }]),
        TableSchema(of: Drill.self, wakes: [], uniqueNames: false),
        TableSchema(
            of: ProxyConfiguration.self, wakes: [.allPlanners, .allAgents], uniqueNames: false),
        TableSchema(of: SiteCertificate.self, wakes: [], uniqueNames: false),
        TableSchema(
            of: StackRelease.self, wakes: [], uniqueNames: false,
            indexes: [
                ReleaseIndex.stack: { [$0.stack] },
                ReleaseIndex.underWay: { $0.isUnderWay ? [ReleaseIndex.underWay] : [] },
            ]),
        TableSchema(of: ReleaseContent.self, wakes: [], uniqueNames: false),
        TableSchema(
            of: StackSettings.self, wakes: [], uniqueNames: false,
            indexes: [ReleaseIndex.parent: { [$0.parent].compactMap(\.self) }]),
        TableSchema(of: ImageOwner.self, wakes: [], uniqueNames: false),
        TableSchema(of: NewestBuild.self, wakes: [], uniqueNames: false),
        TableSchema(of: GitSettings.self, wakes: [], uniqueNames: false),
        TableSchema(of: AppSettings.self, wakes: [], uniqueNames: false),
        TableSchema(of: LogRemoval.self, wakes: [], uniqueNames: false),
        TableSchema(of: NewerImages.self, wakes: [], uniqueNames: false),
        TableSchema(of: AlertSettings.self, wakes: [], uniqueNames: false),
        TableSchema(of: AlertJournal.self, wakes: [], uniqueNames: false),
    ]

    func kind(spelled name: ArraySlice<UInt8>) -> (any CommandKind)? {
        spellings.firstIndex { $0.count == name.count && $0[...] == name }.map { spelledKinds[$0] }
    }

    func partIndex(_ name: String) -> Int? { parts.firstIndex { $0.name == name } }

    func partIndex(_ type: Any.Type) -> Int? { partTypes.firstIndex(of: ObjectIdentifier(type)) }

    func tableIndex(_ name: String) -> Int? { positions[name] }

    func tableIndex(_ type: Any.Type) -> Int? { types.firstIndex(of: ObjectIdentifier(type)) }
}

/// The names of the indexes of the cluster's registry: manifests by what names them, or what they name.
public enum RepositoryIndexes {
    /// `REPOSITORY:TAG`.
    public static let tag = "tag"
    public static let repository = "repository"
    public static let digest = "digest"
    /// A configuration or a layer.
    public static let blob = "blob"
    /// A manifest, for the lists that name it.
    public static let list = "list"
    /// A manifest, for signatures and the like.
    public static let subject = "subject"
    /// Its only key is its name.
    public static let untagged = "untagged"

    static let keys: [String: @Sendable (RepositoryManifest) -> [String]] = [
        tag: { (row: RepositoryManifest) in row.tags.map { "\(row.repository):\($0)" } },
        repository: { [$0.repository] }, digest: { [$0.digest] }, blob: { $0.blobs }, list: { $0.manifests },
        subject: { [$0.subject].compactMap(\.self) }, untagged: { $0.untaggedSince == nil ? [] : [untagged] },
    ]
}

/// The names of the task table's indexes.
public enum TaskIndex {
    public static let service = "service"
    public static let node = "node"
    /// Tasks that have a node, by their networks.
    public static let network = "network"
    /// The key in `network` of tasks in the network namespace of another task.
    static let networkOfMainTask = ""
    /// Tasks that have no node yet: by service, but for those that have no addresses yet either.
    public static let waiting = "waiting"
    /// The key of these in `waiting`.
    static let unallocated = ""
    /// Tasks with routes that have not ended, by the network on which proxies reach them.
    static let routed = "routed"
    /// A second key in `routed` of those that run and are to stop.
    static let leaving = ""
}

/// The names of the indexes of volumes.
public enum VolumeIndex {
    public static let name = "name"
    public static let node = "node"
    /// The slots that are bound to them.
    public static let slot = "slot"
    /// The slot that an anonymous volume belongs to.
    public static let owner = "owner"
    /// The name of the service, in lower case, for an anonymous volume that binds its slot.
    public static let boundService = "bound-service"
    /// Volumes that wait to be restored, under the name of this index as their key.
    public static let awaited = "awaited"
    /// A second key in `awaited`, of the volumes that store a `DumpLoad`.
    public static let loading = "loading"

    static let keys: [String: @Sendable (ClusterVolume) -> [String]] = [
        name: { [$0.volume.name] }, node: { [$0.nodeID] }, slot: { $0.slots },
        owner: { [$0.volume.owner].compactMap(\.self) },
        awaited: { ($0.awaitedBackup == nil ? [] : [awaited]) + ($0.loads == nil ? [] : [loading]) },
        boundService: { record in
            guard let slot = record.volume.owner, record.slots.contains(slot), let dot = slot.lastIndex(byte: ".")
            else { return [] }
            return [String(slot[..<dot])]
        },
    ]
}

/// The name of the index of services' versions.
public enum VersionIndex {
    public static let service = "service"
}

/// The names of the indexes of stacks' releases.
public enum ReleaseIndex {
    public static let stack = "stack"
    /// Its only key is its name.
    public static let underWay = "under-way"
    /// The index of `StackSettings` by their `parent`.
    public static let parent = "parent"
}
