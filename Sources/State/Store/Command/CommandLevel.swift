/// Which command kinds and tables a manager understands, as a number that grows with every version that brings new ones. Each manager
/// announces its own; a kind is proposed only once all of them have reached its level, or one that does not know it would stop.
public enum CommandLevel {
    /// This version's. Raised by whoever adds a kind, and given to that kind.
    public static let current = 16
    /// Of the first version whose managers seal their keys when the state says so; another would drop the word of it.
    public static let autolock = 3
    /// Of the first version whose managers hold tokens to the labels in their policies.
    public static let labelledPolicies = 5
    /// Of the first version whose managers promise their leader to depose it no sooner than its lease ends.
    public static let leases = 6
    /// Of the first version whose managers note which clients' certificates are issued, and which were taken back.
    public static let clientCertificates = 7
    /// Of the first version whose managers keep the index of a key that is set to what it is, and give addresses from a part of a
    /// network only.
    public static let unchangedKeys = 8
    /// Of the first version whose managers write digests into services' images, and tell agents of earlier versions the names alone.
    public static let imageDigests = 8
    /// Of the first version whose managers leave the places of containers alone that no service has; others would delete them.
    public static let attachments = 8
    /// Of the first version whose managers keep a catalog of services that are registered with them.
    public static let catalog = 9
    /// Of the first version whose managers plan jobs.
    public static let jobs = 9
    /// Of the first version whose managers know staged updates and the former versions of services, groups of tasks, priorities,
    /// numbers of replicas that follow the load, and runs of jobs with parameters.
    public static let workloads = 10
    /// Of the first version whose managers take what changed of a task without the rest of it.
    public static let taskProgress = 10
    /// Of the first version whose managers keep prepared queries.
    public static let preparedQueries = 11
    /// Of the first version whose managers plan services on the network `none`.
    public static let noNetwork = 11
    /// Of the first version whose managers know which nodes give containers devices by the Container Device Interface.
    public static let devices = 11
    /// Of the first version whose managers place tasks of encrypted networks on nodes that can encrypt, and tell these of each other.
    public static let encryption = 12
    /// Of the first version whose managers hold tokens to single services, nodes, prepared queries and sessions.
    public static let namedRights = 12
    /// Of the first version whose managers give tasks IPv6 addresses, and place them on nodes that have IPv6.
    public static let ipv6 = 12
    /// The level from which managers keep a new task from starting while the task that it replaces still runs.
    public static let heldTasks = 13
    /// The level from which managers start only one run of a job for each key.
    public static let runKeys = 13
    /// The level from which managers keep records of volumes, and move, copy and back up volumes.
    public static let volumes = 13
    /// The level from which managers plan routes and keep their certificates.
    public static let routes = 13
    /// The level from which managers keep the releases of stacks and roll them out.
    public static let releases = 13
    /// The level from which managers keep the receivers, the silences and the journal of alerts.
    public static let alerts = 13
    /// The level from which managers keep the sessions of tokens.
    public static let sessions = 13
    /// The level from which managers know network policies, and the runtimes and user namespaces of services and tokens.
    public static let isolation = 13
    /// The level from which managers know templates in secrets and configs.
    public static let templates = 13
    /// The level from which managers keep the settings of Consul's autopilot.
    public static let autopilot = 13
    /// The level from which managers keep records of the nodes' folders, and run drills of backups.
    public static let folders = 14
    /// Secrets as variables, time limits of jobs, and the settings of stacks for git hosts.
    public static let gitHosts = 14
    /// Sites, the floating address, and ports on single addresses.
    public static let addresses = 14
    /// The architectures of the images of services.
    public static let architectures = 14
    /// The redirect to HTTPS for new services with Traefik's labels.
    public static let traefikRedirect = 14
    /// Users, roles, and the authors of changes.
    public static let users = 14
    /// Logins in front of routes, and routes for TCP.
    public static let routeLogins = 14
    /// The limits and times of alerts.
    public static let alertLimits = 14
    /// Receivers for Discord, Telegram and Teams, and the stacks, news, templates and greetings of receivers.
    public static let chatReceivers = 14
    /// Templates of applications, and newer images.
    public static let apps = 14
    /// The removal of kept logs, and `ClusterTask.serviceLabels`.
    public static let keptLogs = 14
    /// Stacks that sleep when they are idle.
    public static let sleep = 14
    /// Schedules of backups for single stacks, and conversions of volumes on their own node.
    public static let stackBackups = 15
    /// `Cluster.hasDefaultNetwork` and `Network.isDefault`.
    public static let defaultNetwork = 15
    /// Several commands in one entry of the log.
    public static let batches = 15
    /// Routes of the members of groups.
    public static let memberRoutes = 15
    /// The owners of stacks and of built images, and the overrides and sources of releases.
    public static let stackOwners = 15
    /// `NewerImages.gap`, `NewestBuild`, the unresolved images of releases, and unsent statuses of commits.
    public static let imageChecks = 15
    /// Tasks as binary records, and writes that add addresses of nodes to a network.
    public static let taskRecords = 15
    /// `ClusterSecrets.isUnlockKeyUnread`.
    public static let unreadUnlockKeys = 15
    /// Tasks that leave their node only when their successor is ready (`ClusterTask.movesFrom`).
    public static let moves = 16
    /// Readiness checks and leader checks.
    public static let taskChecks = 16
    /// `SlotHostname`.
    public static let hostnames = 16
    /// Pinned backups, and operations that undo a restore.
    public static let pinsAndUndo = 16
    /// `TaskData.guardsFirstStart` and `StackRelease.healthyDependencies`.
    public static let firstStarts = 16
    /// `VolumeSeed.updates`.
    public static let seedUpdates = 16
    /// `Service.isRestored`, and what releases record about a half-deployed stack.
    public static let stackBasis = 16
    /// Services with `Label.discovery`.
    public static let taskDiscovery = 16
    /// `RejoinGrant`.
    public static let rejoinGrants = 16
    /// `IdentityIssuer`, and the label that gives tasks identity tokens.
    public static let identities = 16
    /// `DumpLoad`.
    public static let dumpLoads = 16
    /// `LearnedUsage`, and automatic moves that follow the update order.
    public static let learnedUsage = 16
    /// `StackSettings.grantedNetworks`.
    public static let networkGrants = 16
    /// `Cluster.keepsClientAddresses`, and the label that spreads the connections to published ports.
    public static let clientAddresses = 16
    /// The variables that a release has, the inputs of kept sources, the values that an override hides, and the variables of removed stacks.
    public static let variableUse = 16
    /// `StackSettings.staging`.
    public static let staging = 16
    /// The level of managers that announce none.
    public static let first = 1
}
