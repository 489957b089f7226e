public import Dispatcher
public import DockerAPI
public import Model
public import Store

/// The manager as the API's routes need it, beyond the replicated state.
public protocol ClusterOperations: Sendable {
    /// Each manager's part in the Raft group, by node id.
    func managerStatuses() async -> [String: ManagerStatus]

    /// Voters and learners of the Raft group.
    func members() async -> [GroupMember]

    /// The digest of the image that a name with a tag stands for on the nodes that are connected; nil if none has it.
    func imageDigest(of name: String) -> String?

    /// All images of the nodes that are connected, or those of a name with its tag; the newest first.
    func clusterImages(named name: String?) -> [ClusterImage]

    /// The images of a name and those with some digests, once the nodes have had time to report to a new leader.
    func lookUpImages(named name: String, digests: Set<String>) async -> ImageLookup

    /// Asks nodes and registries what an image is made for.
    var findArchitectures: ArchitectureFinder { get }

    /// Waits a moment for the workers to apply the policy of `anonymous`, and returns the names of those that have not confirmed it.
    func workersWithout(anonymous policy: AccessPolicy) async throws -> [String]

    /// Usage of nodes and tasks, as far as their agents have told this leader.
    var usage: UsageFigures { get }

    /// The routes and the proxies, once they show the state of this revision; nil if this manager does not lead.
    func proxyStatus(asOf revision: UInt64) async throws -> ProxyStatus?

    /// Waits until the proxies that can be reached have the state of this revision.
    func awaitProxies(asOf revision: UInt64) async throws

    /// What the leader knows of standby copies, and its monotonic time; nil if this manager does not lead.
    func failoverState() async -> (failover: Failover, now: Duration)?

    /// How the Raft group is set.
    var consensus: ConsensusSettings { get }

    /// Takes a member out of the Raft group; content with one that is not in it.
    func removeMember(place: UInt64) async throws

    /// Has another manager lead, the best one where none is named; returns when one does.
    func transferLeadership(to nodeID: String?) async throws

    /// The log lines as the agents have them, merged; ends with the last one, or, when it follows a service, with the
    /// service. Where an agent is away, a line on stderr says so.
    ///
    /// - Parameter mayGoOn: asked at changes of the state, while the log is followed; it ends with an error where not.
    func logs(
        of subject: LogSubject, _ options: LogOptions, while mayGoOn: @escaping @Sendable (Snapshot) -> Bool
    ) -> LogLines
}
