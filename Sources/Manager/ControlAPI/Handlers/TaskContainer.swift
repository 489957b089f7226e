import DockerAPI
package import Model
package import Planning
import Platform
import Store

/// A task's container, wherever it is.
public struct TaskContainer: Sendable, Equatable {
    /// The container's ID in its node's engine.
    public let id: String
    public let taskID: String
    public let nodeID: String
    /// The node's name.
    public let nodeName: String
}

extension AccessView {
    /// The container that a reference of a docker command means: its ID, its name (`web.1.<task>`), the name without the task
    /// (`web.1`), its `container_name`, or the beginning of an ID or a whole name. The names of services and IDs of tasks are none, because `docker inspect`
    /// asks for a container first.
    ///
    /// - Parameter byAlias: whether the `containerAlias` of a running task counts, before the short ID of an exited one. False for a removal.
    /// - Throws: `Refusal` where there is none, where there are several, or where the caller may only look.
    package func container(_ reference: String, for access: AccessPolicy.Access, byAlias: Bool = true) throws(Refusal)
        -> TaskContainer
    {
        let name = reference.hasPrefix("/") ? String(reference.dropFirst()) : reference
        let shown = snapshot.all(ClusterTask.self).filter { task in
            // Only its node knows a container that no service has.
            task.spec.attachment == nil && allows(.read, containerOf: task)
        }
        let serves = { (task: ClusterTask) in snapshot.get(Service.self, task.serviceID)?.serves(task) ?? true }
        var found = try self.task(withContainerName: name, among: shown)
        if found == nil, byAlias {
            found = shown.filter { $0.containerAlias == name && [.starting, .running].contains($0.status.state) }
                .max { $0.currency < $1.currency }
        }
        if found == nil { found = try Self.task(name, among: shown, serves: serves) }
        guard let task = found else {
            throw Refusal(.notFound, "No such container: \(name.prefix(200))")
        }
        guard allows(access, containerOf: task) else {
            throw Refusal(
                .forbidden,
                "Permission denied: \(caller) lacks \(access.rawValue) permission on container "
                    + "\(task.containerName) with the labels of its service")
        }
        if access > .read { try checkReach(of: task) }
        if access > .read, task.desiredState == .ready, let service = snapshot.get(Service.self, task.serviceID),
            service.isAsleep, let stack = service.spec.stack
        {
            throw Refusal(.invalid, "the stack \(stack) is asleep. Wake it with 'clusterctl stack start \(stack)'")
        }
        guard let nodeID = task.nodeID, let id = task.containerID else {
            throw Refusal(
                .notFound,
                "No such container: task \(task.containerName) has none yet, it is \(task.status.state.rawValue)")
        }
        let node = snapshot.get(Node.self, nodeID)?.description.hostname ?? nodeID
        return TaskContainer(id: id, taskID: task.id, nodeID: nodeID, nodeName: node)
    }

    /// The current task of the service that has this `container_name` in its file.
    ///
    /// Any deployer chooses such a name, so it never stands for what could be a service, a task or the ID of a container.
    private func task(withContainerName name: String, among tasks: [ClusterTask]) throws(Refusal) -> ClusterTask? {
        let services = snapshot.all(Service.self)
        let named = services.filter { $0.spec.labels?[Label.containerName.name] == name && !$0.spec.isOneTimeCommand }
        guard !named.isEmpty, name.utf8.count < 12 || !name.allSatisfy(\.isHexDigit),
            !services.contains(where: { (name + ".").hasPrefix(($0.name ?? "") + ".") })
        else { return nil }
        return try Self.only(
            name,
            named.compactMap { service in
                tasks.filter { $0.serviceID == service.id && service.serves($0) }.max { $0.currency < $1.currency }
            })
    }

    private static func task(
        _ name: String, among tasks: [ClusterTask], serves: (ClusterTask) -> Bool
    ) throws(Refusal) -> ClusterTask? {
        guard !name.isEmpty else { return nil }
        if let task = tasks.first(where: { $0.containerID == name || $0.containerName == name }) {
            return task
        }
        // `web.1` has one task at a time that counts; those before it are its history.
        let places = Dictionary(
            grouping: tasks.filter { $0.containerName.hasPrefix(name + ".") && name.hasPrefix($0.serviceName + ".") }
        ) { task in
            task.containerName.dropLast(task.id.count)
        }
        if !places.isEmpty {
            let current = places.values.compactMap { tasks in
                // Of two versions side by side the one is meant that gets the requests.
                let serving = tasks.filter(serves)
                return (serving.isEmpty ? tasks : serving).max { $0.currency < $1.currency }
            }
            let alive = current.filter { $0.desiredState <= .running }
            return try only(name, alive.isEmpty ? current : alive)
        }
        return try only(
            name,
            tasks.filter { task in
                // Not what only begins as the service's name does.
                task.containerID?.hasPrefix(name) == true
                    || name.utf8.count > task.containerName.utf8.count - task.id.utf8.count
                        && task.containerName.hasPrefix(name)
            })
    }

    private static func only(_ name: String, _ tasks: [ClusterTask]) throws(Refusal) -> ClusterTask? {
        guard tasks.count > 1 else { return tasks.first }
        let names = tasks.prefix(3).map(\.containerName).sorted().joined(separator: ", ")
        throw Refusal(
            .invalid, "\(name.prefix(200)) matches \(tasks.count) containers, such as \(names). Use more of the name")
    }

    /// Checks that the caller may reach the task's container. Commands in a container reach all that it reaches, so a
    /// caller who is limited to labels needs the rights to write its service.
    private func checkReach(of task: ClusterTask) throws(Refusal) {
        guard let policy, !policy.allows(.write, .container) else { return }
        // The task's own options say how it is isolated. The service's labels may be newer.
        let labels = task.accessLabels(in: snapshot).filter { !Isolation.labelNames.contains($0.key) }
        let spec = ServiceSpec(name: task.serviceName, labels: labels, taskTemplate: task.spec)
        do {
            try ServiceReach(view: self, isStored: true).check(spec)
            try TeamVolumes(self, writing: .container, with: spec.labels)?.checkVolumes(of: task, allowsUnknown: false)
        } catch {
            throw Refusal(
                .forbidden,
                "Permission denied: container \(task.containerName) has access to more than \(caller) has (\(error))"
            )
        }
    }

    private func allows(_ access: AccessPolicy.Access, containerOf task: ClusterTask) -> Bool {
        policy?.allows(access, .container, labels: task.accessLabels(in: snapshot)) ?? true
    }
}

extension ClusterTask {
    /// Nil before its node has made one.
    fileprivate var containerID: String? { status.containerStatus?.containerID }

    /// Of the tasks of one place the highest is meant: one that runs, then one that will, then the latest that did.
    fileprivate var currency: (Int, Timestamp) {
        (desiredState > .running ? 0 : status.state == .running ? 2 : 1, createdAt)
    }
}
