import Model
import NetworkPolicy
import Platform

/// Assignments that one agent was told, and the next messages for it. Pure.
struct AssignmentDelivery {
    enum Step {
        /// The agent was told everything, or waits already.
        case rest
        /// There is news that can wait so long, so that more comes with it; then `resume`.
        case wait(Duration)
        /// In this order.
        case send([ManagerMessage])
    }

    /// The abilities of the agent's host.
    private let abilities: [HostAbility]
    /// The edition of the `SitePlan` that the agent was told.
    private var toldSites: UInt64?
    /// The managers at which the agent was told to stand by.
    private var toldStandby: [ManagerEndpoint] = []
    /// As the agent was told it last; its network state is the last that was sent.
    private var told: AssignmentPlan.Assignment?
    private var sequence: UInt64 = 0
    /// See `Registration.endpoints`.
    private var heldEndpoints: [String: EndpointDigests]
    /// From when on the agent gets networks whose changes can wait.
    private var nextNetworks: Duration = .zero
    /// Whether the agent gets what is new when a pause is over, with everything that comes until then.
    private(set) var isWaiting = false
    /// When the last pause that `next` asked for ends; nil once it has ended.
    private var pauseEnd: Duration?
    /// Revision up to which the agent was told what cannot wait.
    private var considered: UInt64 = 0
    /// Revision of the network state that the agent applied last.
    private var applied: UInt64 = 0

    init(abilities: [HostAbility], held: [String: EndpointDigests] = [:]) {
        (self.abilities, heldEndpoints) = (abilities, held)
    }

    /// The map of the sites, if the agent lacks it. It counts as sent, and has to arrive before the networks of the same plan.
    mutating func sites(in plan: AssignmentPlan) -> [ManagerMessage] {
        guard toldSites != plan.sites.edition else { return [] }
        toldSites = plan.sites.edition
        return [.sites(plan.sites.map)]
    }

    /// The order to stand by at the managers of a large cluster, if the agent lacks it. It counts as sent.
    mutating func standby(at managers: [ManagerEndpoint], nodeCount: Int) -> ManagerMessage? {
        guard nodeCount > DispatchLimits.nodesWithoutStandby,
            toldStandby != managers
        else { return nil }
        toldStandby = managers
        return .standBy(managers)
    }

    /// Compares the node's assignment with what it was told. What is returned counts as sent.
    mutating func next(
        _ plan: AssignmentPlan, for nodeID: String, holding held: Set<String> = [], at now: Duration
    ) -> Step {
        var assignment = plan.assignment(of: nodeID, holding: held, after: self.told)
        // Their containers would have IPv4 only.
        if !abilities.contains(.ipv6) {
            assignment.networks.parts.removeAll { $0.entry.content.network.ipv6Subnet != nil }
        }
        // It would let everybody through to the services that have a policy.
        if !abilities.contains(.bridgeFiltering), let policies = assignment.networks.policies.take() {
            assignment.networks.publishedPorts.removeAll { policies[$0.serviceID].incoming?.isEnforced == true }
        }
        defer { considered = plan.revision }
        let files = plan.messages(with: assignment.files.filter { told?.files.contains($0) != true })
            .map { ManagerMessage.files($0) }
        guard let told else {
            self.told = assignment
            noteNetworks(of: assignment, at: now)
            return .send(files + first(assignment, plan.taskSizes))
        }
        assignment.networks.keepAcquaintances(of: told.networks)
        var changes = assignment.taskChanges(since: told, sequence: sequence + 1)
        if changes.isEmpty { self.told?.adoptTasks(of: assignment) }
        if assignment.networks.says(told.networks) {
            // What it keeps of them is then what all others have.
            assignment.networks.revision = told.networks.revision
            if changes.isEmpty {
                self.told?.networks = assignment.networks
                return .rest
            }
        } else {
            if changes.isEmpty, now < nextNetworks, Self.mayWait(assignment.networks, since: told.networks) {
                isWaiting = true
                // The timer of an earlier pause still runs, and wakes the session in time.
                if let pauseEnd, pauseEnd <= nextNetworks { return .rest }
                pauseEnd = nextNetworks
                return .wait(nextNetworks - now)
            }
            changes.networkChanges = assignment.networks.changes(since: told.networks)
            noteNetworks(of: assignment, at: now)
        }
        self.told = assignment
        return .send(files + inParts(changes, plan.taskSizes))
    }

    /// The pause is over that `next` asked for.
    mutating func resume() {
        isWaiting = false
        pauseEnd = nil
    }

    /// The agent says that its node holds the network state of this revision.
    mutating func acknowledge(_ revision: UInt64) { applied = max(applied, revision) }

    /// Whether the node's network is as the state of this revision wants it.
    func hasApplied(_ revision: UInt64) -> Bool {
        let sent = told?.networks.revision ?? 0
        return applied >= revision || considered >= revision && sent < revision
    }

    private mutating func noteNetworks(of assignment: AssignmentPlan.Assignment, at now: Duration) {
        nextNetworks =
            now + min(DispatchLimits.endpointPause * assignment.networks.size, DispatchLimits.networkInterval)
        isWaiting = false
    }

    /// Whether all that is new in the node's networks can wait.
    private static func mayWait(_ networks: NodeNetworks, since told: NodeNetworks) -> Bool {
        networks.publishedPorts == told.publishedPorts && networks.policies == told.policies
            && networks.parts.elementsEqual(told.parts) { $0.id == $1.id }
            && networks.parts.allSatisfy { $0.entry.urgent <= told.revision }
    }

    // MARK: Messages of a bounded size

    private mutating func first(_ assignment: AssignmentPlan.Assignment, _ sizes: TaskSizes) -> [ManagerMessage] {
        let parts = Self.parts(of: assignment.tasks, sizes)
        sequence += 1
        let (state, kept) = assignment.networks.state(without: heldEndpoints)
        heldEndpoints = [:]
        var set = AssignmentSet(
            sequence: sequence, tasks: parts.first ?? [], networkState: state,
            files: assignment.files, laterTasks: parts.dropFirst().flatMap { $0.map(\.id) })
        set.keptEndpoints = kept.isEmpty ? nil : kept
        return [.assignments(set)] + later(parts.dropFirst())
    }

    private mutating func inParts(_ changes: AssignmentChanges, _ sizes: TaskSizes) -> [ManagerMessage] {
        let parts = Self.parts(of: changes.updatedTasks, sizes)
        var first = changes
        first.updatedTasks = parts.first ?? []
        sequence += 1
        return [.assignmentChanges(first)] + later(parts.dropFirst())
    }

    private mutating func later(_ parts: ArraySlice<[ClusterTask]>) -> [ManagerMessage] {
        parts.map { tasks in
            sequence += 1
            return .assignmentChanges(AssignmentChanges(sequence: sequence, updatedTasks: tasks))
        }
    }

    /// The tasks in their order, in parts of at most `DispatchLimits.taskBytesPerMessage` unless one alone is more.
    private static func parts(of tasks: [ClusterTask], _ sizes: TaskSizes) -> [[ClusterTask]] {
        guard tasks.count > 1 else { return [tasks] }
        var parts: [[ClusterTask]] = [[]]
        var room = DispatchLimits.taskBytesPerMessage
        for task in tasks {
            // Nearly: a frame has room for four times as much.
            let size = sizes.size(of: task)
            if size > room, parts.last?.isEmpty == false {
                parts.append([])
                room = DispatchLimits.taskBytesPerMessage
            }
            parts[parts.count - 1].append(task)
            room -= size
        }
        return parts
    }
}

extension AssignmentChanges {
    fileprivate var isEmpty: Bool {
        updatedTasks.isEmpty && removedTasks.isEmpty && removedFiles == nil
            && networkChanges == nil
    }
}
