/// Messages that one end of a dispatch channel takes beyond the first ones. The agent announces them in its
/// `Registration`, the manager in the `Session`. Neither sends messages that the other has not announced; unknown bits
/// are ignored.
///
/// **This set is frozen.** New messages get a `DispatchLevel`, and new properties of hosts a `HostAbility`.
public struct DispatchFeatures: OptionSet, Codable, Sendable, Hashable {
    public let rawValue: UInt32

    public init(rawValue: UInt32) { self.rawValue = rawValue }

    /// An agent takes `NetworkStateChanges`, and tasks in several messages. A manager takes `networksApplied`.
    public static let networkChanges = DispatchFeatures(rawValue: 1 << 0)
    /// An agent takes `logMore`. A manager takes `LogBatch`.
    public static let logBatches = DispatchFeatures(rawValue: 1 << 1)
    /// A manager answers notices of nodes that leave.
    public static let notices = DispatchFeatures(rawValue: 1 << 2)
    /// A manager moves the tasks of a node that says that its host shuts down.
    public static let hostShutdown = DispatchFeatures(rawValue: 1 << 3)
    /// An agent takes `callContainers`.
    public static let containerCalls = DispatchFeatures(rawValue: 1 << 4)
    /// An agent says which images its node has, serves them where it takes `callContainers`, finds a service's image by its digest,
    /// and takes `serviceImages`. A manager takes `images` and serves the purpose `images`.
    public static let images = DispatchFeatures(rawValue: 1 << 5)
    /// A manager's `serviceImages` has the images of all kept versions of services, so that a node may remove the others.
    public static let imageVersions = DispatchFeatures(rawValue: 1 << 26)

    /// A manager takes `attach`. An agent takes `attachmentRefused`.
    public static let attachments = DispatchFeatures(rawValue: 1 << 8)
    /// A manager serves the purpose `discovery`.
    public static let discovery = DispatchFeatures(rawValue: 1 << 9)
    /// An agent runs tasks in the network namespace of their main task.
    public static let groups = DispatchFeatures(rawValue: 1 << 11)
    /// An agent keeps content for the cluster's registry, and pulls images with the logins of services.
    public static let registry = DispatchFeatures(rawValue: 1 << 13)
    /// An agent opens ports on 127.0.0.1 alone where it is told so. Others are not told of such ports.
    public static let localPorts = DispatchFeatures(rawValue: 1 << 14)
    /// An agent mounts a part of a volume where `VolumeOptions.Subpath` asks for it. Others would mount all of it.
    public static let volumeParts = DispatchFeatures(rawValue: 1 << 15)
    /// A manager takes new names of containers that are on the cluster's networks without a service (`DiscoveryHost`).
    public static let containerNames = DispatchFeatures(rawValue: 1 << 16)
    /// An agent gives no way out to tasks on the network `none`. Others would.
    public static let noNetwork = DispatchFeatures(rawValue: 1 << 17)
    /// An agent gives containers devices by the Container Device Interface. Others refuse such tasks.
    public static let devices = DispatchFeatures(rawValue: 1 << 18)
    /// An agent encrypts the networks that ask for it. Others are told of no such network.
    public static let encryption = DispatchFeatures(rawValue: 1 << 19)
    /// A manager says which single services and nodes a token may read or change (`DiscoveryHost`).
    public static let namedRights = DispatchFeatures(rawValue: 1 << 20)
    /// An agent gives containers IPv6 addresses on the networks that have them. One whose host has no IPv6 leaves it out. Others are told of
    /// no such network.
    public static let ipv6 = DispatchFeatures(rawValue: 1 << 21)
    /// A manager waits for a node whose registration has `isStopping`, and confirms that with `registered`.
    public static let plannedStop = DispatchFeatures(rawValue: 1 << 22)
    /// A manager takes `usage`.
    public static let usage = DispatchFeatures(rawValue: 1 << 10)
    /// An agent reports all of its volumes, and enforces `VolumeLimit`. A manager takes `volumes`.
    public static let volumes = DispatchFeatures(rawValue: 1 << 29)
    /// An agent takes `proxy`, and admits only proxies on their own network. A manager takes `proxy` and `traffic`.
    public static let routes = DispatchFeatures(rawValue: 1 << 23)
    /// An agent's node has HAProxy. Only such nodes get routes and certificates.
    public static let proxy = DispatchFeatures(rawValue: 1 << 24)
    /// An agent takes `volumeOrders` and `leases`, and serves the purpose `volumes`. A manager takes `volumeActivity` and `leaseRequest`.
    public static let volumeOrders = DispatchFeatures(rawValue: 1 << 25)
    /// An agent's node has btrfs-progs. Only such nodes get volumes of the driver `martlet`.
    public static let btrfs = DispatchFeatures(rawValue: 1 << 27)
    /// An agent builds images for the leader where it takes `callContainers`.
    public static let builds = DispatchFeatures(rawValue: 1 << 28)
    /// An agent fetches and mounts the images of mounts of type `image`.
    public static let imageMounts = DispatchFeatures(rawValue: 1 << 30)
    /// An agent answers `UsageHistory.Query` and `AuditListing.nodePath` where it takes `callContainers`.
    public static let history = DispatchFeatures(rawValue: 1 << 31)
    /// An agent answers the steps of `clusterctl doctor`. They came in the same release as `history`, and share its bit.
    public static let diagnosis = history
    /// An agent renders secrets and configs that are templates. This shares the bit too.
    public static let templates = history
    /// An agent stores content with sha512 digests. This shares the bit too.
    public static let sha512 = history

    /// An agent enforces `NetworkState.policies`, and answers `UnlistedConnection.nodePath`. One whose kernel cannot leaves it out.
    public static let policies = DispatchFeatures(rawValue: 1 << 12)

    /// An agent takes `OverlayNetworkChanges.packedEndpoints`.
    public static let packedEndpoints = DispatchFeatures(rawValue: 1 << 6)

    /// All that this version takes on every host.
    public static let current: DispatchFeatures = [
        .networkChanges, .logBatches, .notices, .hostShutdown, .containerCalls, .images, .attachments, .discovery,
        .groups, .registry, .usage, .localPorts, .volumeParts, .containerNames, .noNetwork,
        .devices, .encryption, .namedRights, .ipv6, .volumes, .imageVersions, .plannedStop, .routes, .volumeOrders,
        .builds, .imageMounts, .history, .policies, .packedEndpoints,
    ]
}
