/// The messages that one end of a dispatch channel understands beyond its `DispatchFeatures`. Each level includes all lower ones.
///
/// An agent announces its level in its `Registration`, and a manager in the `Session`. Those that announce none have level 0.
public enum DispatchLevel {
    /// This version's level. A release that adds messages raises it by one.
    public static let current = 3
    /// An agent reports, moves and saves folders of its host. A manager keeps records of them.
    public static let folders = 1
    /// An agent understands `BackupRepository.isThroughLeader`. A manager serves channels with the purpose `backups`.
    public static let backupGateway = 1
    /// An agent gives secrets to containers as variables.
    public static let secretVariables = 1
    /// A manager's node hands out commits, and takes the request to look at a followed repository.
    public static let gitRelay = 1
    /// An agent sends a `RouteProbe` for the leader, and its proxy knows `ProxyListeners.probeKey`.
    public static let routeProbes = 1
    /// A manager's node exchanges entries of the timeline with the leader.
    public static let timeline = 1
    /// An agent takes `ManagerMessage.sites`.
    public static let sites = 1
    /// An agent takes `FloatingOrder`, and a manager `FloatingReport`.
    public static let floatingAddress = 1
    /// An agent takes `ManagerMessage.standBy`.
    public static let standbyChannels = 1
    /// An agent understands `PublishedPort.addresses`.
    public static let portAddresses = 1
    /// An agent serves the routes for which `WebRoute.needsLevelOne` is true.
    public static let routeLogins = 1
    /// An agent answers `LogSearch` and `LogRemoval`, sorts a `LogSubscription`, and keeps its figures for 30 days.
    public static let keptLogs = 1
    /// An agent's proxy understands `ProxyRoute.sleep`, and reports `ProxyReport.usedServices`.
    public static let sleep = 1
    /// An agent takes `VolumeOrders.needs`, converts a volume in place, and recovers folders that are nested or have survived.
    public static let dataGuard = 2
    /// An agent's node answers probes of overlay paths. A manager takes `silentNodes`.
    public static let pathProbes = 2
    /// An agent answers `challenge`, and takes `copy`.
    public static let copies = 2
    /// A manager's node keeps the sources of stacks.
    public static let stackSources = 2
    /// Both ends take heartbeats, assignments and statuses in binary form.
    public static let records = 2
    /// An agent gives a container the name in `TaskData.hostname`.
    public static let hostnames = 3
    /// An agent understands `TaskData.requiredCopies`.
    public static let requiredCopies = 3
    /// An agent serves the Consul HTTP API in the sandboxes of tasks. A manager accepts their forwarded requests.
    public static let taskDiscovery = 3
    /// An agent takes operations that undo a restore.
    public static let undo = 3
    /// An agent reads `VolumeOperation.subpaths`.
    public static let subpathRestores = 3
    /// An agent understands `VolumeSeed.updates` and `ContainerSpec.renewalLabel`.
    public static let volumeUpdates = 3
    /// An agent understands `RouteProbe.fingerprints`.
    public static let certificateProbes = 3
    /// An agent answers `probe`.
    public static let nodeProbes = 3
    /// An agent gives tasks identity tokens. A manager takes `identityRequest`.
    public static let identities = 3
    /// A manager takes `nodesLosingLargePackets`.
    public static let largeProbes = 3
    /// An agent understands `PublishedPort.keepsClientAddress` and `PublishedPort.isSpread`.
    public static let clientAddresses = 3
    /// `TaskData.load`, and recoveries without backups, which empty their volumes.
    public static let dumpLoads = 3
    /// An agent runs the checks in `TaskSpec.checks`.
    public static let taskChecks = 3
    /// A manager takes `taskReport`.
    public static let taskReports = 3
}

extension Node {
    /// Whether its agent has announced this `DispatchLevel`, or a higher one.
    public func reaches(dispatchLevel level: Int) -> Bool { dispatchLevel ?? 0 >= level }
}
