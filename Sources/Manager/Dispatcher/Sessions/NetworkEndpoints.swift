import Model
import Planning
import Platform
import Store

/// The places of tasks on networks in one snapshot. Only networks with changes are read again: there may be a hundred thousand tasks. Pure.
struct NetworkEndpoints: Sendable {
    /// What the endpoints on a node take from it.
    struct Host: Sendable, Equatable {
        /// Where its end of the networks is.
        let tunnel: IPv4Address?
        let isDown: Bool
        /// See `NodeStatus.isDownWithLiveHost`.
        let isDownWithLiveHost: Bool
        /// Whether its tasks run without a daemon, so that they cannot be stopped. The node may count as down.
        let lacksDaemon: Bool
        let site: String?

        init(_ node: Node) {
            site = node.site
            tunnel = node.dataPathAddress.flatMap { IPv4Address($0) }
            isDown = node.status.state == .down
            isDownWithLiveHost = node.status.isDownWithLiveHost
            lacksDaemon = isDownWithLiveHost || node.status.awaitsDaemon
        }
    }

    /// The tasks of one network.
    private struct Members {
        let stamp: UInt64
        /// Sorted by task id.
        var endpoints: [Endpoint] = []
        /// Of the task of each endpoint.
        var versions: [ObjectVersion] = []
        var leaving: [(taskID: String, serviceID: String)] = []
        /// See `OverlayNetwork.lostAddresses`.
        var lost: [IPv4Address] = []
    }

    /// Whether a task gets requests, where that depends on more than the task and its node.
    private struct Serving {
        /// Services with tasks on standby. There are few.
        let split: [String: Service]
        let groups: ServiceGroups
        /// The ID of the leader of each service with a leader check; nil for one that has no leader.
        private var leaders: [String: String?] = [:]
        /// The services with tasks that get requests only as a last resort, and whether each has a ready task on a node that is up.
        private var isServedElsewhere: [String: Bool] = [:]

        /// - Parameter liveHosts: the IDs of the nodes that lack their daemon.
        init(_ snapshot: Snapshot, liveHosts: [String]) {
            split = Dictionary(snapshot.services(with: .standby).map { ($0.id, $0) }) { first, _ in first }
            groups = ServiceGroups(snapshot)
            for service in snapshot.services(with: .leaderCheck) {
                leaders.updateValue(snapshot.leader(ofService: service.id)?.id, forKey: service.id)
            }
            let tasks = liveHosts.flatMap { id in
                let isDown = !snapshot.isUp(id)
                return snapshot.taskSet(onNode: id).filter { isDown && $0.isServing || $0.awaitsStop }
            }
            for id in Set(tasks.map(\.serviceID)) where snapshot.has(Service.self, id) {
                let isServed = snapshot.taskSet(ofService: id).contains {
                    $0.isServing && $0.nodeID.map(snapshot.isUp) == true && serves($0, snapshot)
                }
                isServedElsewhere[id] = isServed
            }
        }

        /// The services that it may say no of.
        var serviceIDs: Set<String> {
            Set(split.keys).union(groups.accompanied).union(isServedElsewhere.keys).union(leaders.keys)
        }

        /// A task on a node that is down gets requests only if its host answers and no other task can take them. So does one that is
        /// to stop while its daemon is away, unless it has data that its successor may have taken from a copy.
        func isReady(_ task: ClusterTask, on host: Host, _ snapshot: Snapshot) -> Bool {
            if host.lacksDaemon, task.awaitsStop, isServedElsewhere[task.serviceID] == false {
                return !hasData(task, snapshot) && serves(task, snapshot)
            }
            guard task.isServing, serves(task, snapshot) else { return false }
            return !host.isDown || host.isDownWithLiveHost && isServedElsewhere[task.serviceID] != true
        }

        func role(of task: ClusterTask, on host: Host, isReady: Bool, _ snapshot: Snapshot) -> Endpoint.Role? {
            guard task.status.state >= .starting else { return nil }
            if let leader = leaders[task.serviceID] {
                if task.id == leader { return .leader }
                // The node of a previous leader with a challenged claim may be silent.
                let follows =
                    !isReady && task.isServing && !host.isDown && task.claimsLeadership == task.hasValidClaim
                    && !groups.isMissing(beside: task, in: snapshot)
                if follows { return .follower }
                if task.spec.checks?.leader != nil { return .candidate }
            }
            return !isReady && task.spec.hasTrafficChecks ? .unready : nil
        }

        /// A share or a socket of the host does not count.
        private func hasData(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
            guard task.spec.clusterMounts.isEmpty, task.boundVolumes == nil, let id = task.nodeID else { return true }
            guard groups.hasLocalVolume(task, snapshot) else { return false }
            let names = task.localVolumeNames(nodeID: id, snapshot.read(Node.self, id, \.description))
            return task.neededMembers != nil || !snapshot.volumes(ownedBy: task.slotName).isEmpty
                || names.contains { !NodeVolume.isFolder($0) || !snapshot.isKnownAsNoData($0) }
        }

        private func serves(_ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
            // Tasks from before the service got its leader check serve until there is a leader.
            if let leader = leaders[task.serviceID], leader.map({ $0 != task.id }) ?? (task.spec.checks?.leader != nil)
            {
                return false
            }
            return split[task.serviceID]?.serves(task) != false && !groups.isMissing(beside: task, in: snapshot)
        }
    }

    let hosts: Projection<Node, Host>
    private var networks: [String: Members] = [:]
    /// The IDs of the networks whose endpoints may differ from those of the former snapshot.
    private(set) var changed: Set<String> = []
    /// See `Serving.serviceIDs`.
    private let dependent: Set<String>
    /// The IDs of the nodes that lack their daemon.
    private let liveHosts: [String]

    /// - Parameter former: as of an earlier snapshot; what did not change since is taken over.
    init(_ snapshot: Snapshot, after former: NetworkEndpoints?) {
        var hosts = former?.hosts ?? Projection { Host($0) }
        hosts.follow(snapshot)
        self.hosts = hosts
        liveHosts =
            former.flatMap { $0.hosts.edition == hosts.edition ? $0.liveHosts : nil }
            ?? hosts.entries.filter(\.value.lacksDaemon).map(\.id)
        let serving = Serving(snapshot, liveHosts: liveHosts)
        dependent = serving.serviceIDs
        // Their endpoints may be others though their tasks are the same.
        let doubtful = dependent.union(former?.dependent ?? [])
        var doubtfulNetworks: Set<String> = []
        for id in doubtful {
            snapshot.taskSet(ofService: id).each { task in
                for attachment in task.networksAttachments ?? [] { doubtfulNetworks.insert(attachment.network.id) }
            }
        }
        // A node without tasks has no part in any endpoint, so a join changes none.
        let hasSameHosts = hosts.changes(since: former?.hosts ?? hosts).allSatisfy {
            snapshot.taskSet(onNode: $0.id).isEmpty
        }
        networks = former?.networks ?? [:]
        var count = 0
        for (id, tasks) in snapshot.taskSetsByNetwork {
            count += 1
            if hasSameHosts, networks[id]?.stamp == tasks.stamp, !doubtfulNetworks.contains(id) { continue }
            let old = networks[id]
            changed.insert(id)
            var members = Self.members(of: id, tasks, snapshot, serving, known: hasSameHosts ? old : nil, doubtful)
            // Arrays that share their memory are compared at once.
            if let old, old.endpoints == members.endpoints { members.endpoints = old.endpoints }
            networks[id] = members
        }
        guard networks.count > count else { return }
        for id in Array(networks.keys) where snapshot.taskSet(onNetwork: id).isEmpty {
            networks[id] = nil
            changed.insert(id)
        }
    }

    /// Sorted by task id.
    subscript(networkID: String) -> [Endpoint] { networks[networkID]?.endpoints ?? [] }

    /// See `OverlayNetwork.lostAddresses`.
    func lostAddresses(on networkID: String) -> [IPv4Address]? {
        networks[networkID].flatMap { $0.lost.isEmpty ? nil : $0.lost.sorted() }
    }

    /// The task's place on a network.
    func endpoint(of taskID: String, on networkID: String) -> Endpoint? {
        var range = self[networkID][...]
        while let first = range.first, first.taskID != taskID {
            let middle = range.startIndex + range.count / 2
            if range[middle].taskID == taskID { return range[middle] }
            range = range[middle].taskID < taskID ? range[(middle + 1)...] : range[..<middle]
        }
        return range.first
    }

    /// Whether the readiness of a service's tasks can change while these tasks and their nodes do not.
    func dependsOnOthers(_ serviceID: String) -> Bool { dependent.contains(serviceID) }

    /// Running tasks of existing services that are to stop, and that others may still send traffic to.
    func leaving(in snapshot: Snapshot) -> Set<String> {
        Set(networks.values.flatMap(\.leaving).filter { snapshot.has(Service.self, $0.serviceID) }.map(\.taskID))
    }

    /// - Parameters:
    ///   - known: has the endpoints of tasks that did not change.
    ///   - doubtful: the services whose endpoints are made anew in any case.
    private static func members(
        of networkID: String, _ tasks: TaskSet, _ snapshot: Snapshot, _ serving: Serving, known: Members?,
        _ doubtful: Set<String>
    ) -> Members {
        var members = Members(stamp: tasks.stamp)
        let (endpoints, versions) = (known?.endpoints ?? [], known?.versions ?? [])
        var next = 0
        var replaced: Set<String> = []
        var unreachable: [Endpoint] = []
        tasks.each { task in
            if let old = task.movesFrom ?? task.replaces, task.desiredState <= .running { replaced.insert(old) }
            guard task.status.state.isOnNode, let nodeID = task.nodeID else { return }
            let host = { snapshot.read(Node.self, nodeID, Host.init) }
            if task.status.state == .running, task.desiredState > .running, host()?.isDown == false {
                members.leaving.append((task.id, task.serviceID))
            }
            while next < endpoints.count, endpoints[next].taskID < task.id { next += 1 }
            let isKnown =
                next < endpoints.count && endpoints[next].taskID == task.id && versions[next] == task.version
                && !doubtful.contains(task.serviceID)
            let endpoint =
                isKnown
                ? endpoints[next]
                : host().flatMap { Self.endpoint(task, on: networkID, $0, serving, snapshot) }
            guard let endpoint else { return }
            members.endpoints.append(endpoint)
            members.versions.append(task.version)
            guard !endpoint.isReady, let host = host(), host.isDown else { return }
            if task.desiredState > .running {
                members.lost.append(endpoint.address)
            } else if !host.isDownWithLiveHost {
                unreachable.append(endpoint)
            }
        }
        // Their clients need not wait until the successor is ready.
        members.lost += unreachable.filter { replaced.contains($0.taskID) }.map(\.address)
        return members
    }

    private static func endpoint(
        _ task: ClusterTask, on networkID: String, _ host: Host, _ serving: Serving, _ snapshot: Snapshot
    ) -> Endpoint? {
        guard let attachment = task.networksAttachments?.first(where: { $0.network.id == networkID }),
            let address = attachment.prefixes.first?.address, let nodeID = task.nodeID, let tunnel = host.tunnel
        else { return nil }
        var endpoint = Endpoint(
            taskID: task.id, taskName: task.containerName, serviceID: task.serviceID, serviceName: task.serviceName,
            nodeID: nodeID, tunnelAddress: tunnel, address: address, aliases: names(of: task, attachment),
            isReady: serving.isReady(task, on: host, snapshot))
        endpoint.role = serving.role(of: task, on: host, isReady: endpoint.isReady, snapshot)
        return endpoint
    }

    /// A service's own aliases stand for all of its tasks.
    private static func names(of task: ClusterTask, _ attachment: NetworkAttachment) -> [String] {
        let hostname = [task.givenHostname].compactMap(\.self)
        guard let container = task.spec.attachment?.containerID else {
            return hostname + [task.composeName].compactMap(\.self)
        }
        return hostname + [String(container.prefix(12))] + (attachment.aliases ?? [])
    }
}

extension ClusterTask {
    /// Whether it is healthy and has been told to make way for a successor. The tasks of a stopped service are to be removed instead.
    var awaitsStop: Bool {
        status.state == .running && desiredState == .shutdown && status.isUnhealthy != true
            && status.failedReadiness == nil
    }
}
