package import Model
import Platform
package import Store

/// Makes tasks out of services.
package enum TaskFactory {
    /// A new task of the service's present spec. It is said to be younger than `previous` even where the leader's clock
    /// is behind that of the one before, because the youngest task of a slot is the one that counts.
    ///
    /// It waits in `ready`: `StartGate` lets it start, in the same round if nothing is in its way.
    ///
    /// - Parameter model: a task of an earlier version, to make another one of that.
    static func make(
        for service: Service, slot: Int?, nodeID: String?, after previous: ClusterTask?, like model: ClusterTask? = nil,
        _ draft: inout Draft
    ) -> ClusterTask {
        var created = draft.now
        if let previous, previous.createdAt >= created { created = previous.createdAt + .nanoseconds(1) }
        var task = ClusterTask(
            id: draft.newID(), createdAt: created, spec: model?.spec ?? service.spec.effectiveTaskSpec,
            serviceID: service.id, serviceName: service.spec.name ?? service.id, slot: slot, nodeID: nodeID,
            desiredState: .ready, specVersion: model?.specVersion ?? service.specVersion)
        task.labels = model.map(\.labels) ?? service.spec.labels
        task.routing = model?.routing.map { TaskRouting(networkID: $0.networkID, ports: $0.ports) }
        task.volumeLimit = model?.volumeLimit ?? service.volumeLimit
        task.startLimit = draft.startLimit(of: service)
        task.isForWaking = service.sleepPhase == .awake ? nil : true
        // The node of a running task reads its ports. One that is moved or lost during its sleep passes them on.
        if task.isForWaking == true, let previous, previous.isForWaking == true, previous.status.state != .running,
            previous.specVersion == task.specVersion
        {
            task.formerPorts = previous.status.containerStatus?.closedPorts ?? previous.formerPorts
        }
        if let run = service.jobStatus?.iteration {
            task.jobIteration = run
            task.runsBeside = service.isRequested(run.index) ? true : nil
            if let previous, previous.jobIteration == run { task.attempt = (previous.attempt ?? 1) + 1 }
            task.spec.containerSpec?.set(JobRun.variable, JobRun.id(run.index, of: service.id))
        }
        if service.spec.group != nil, let previous, let main = previous.mainTask {
            (task.mainTask, task.nodeID) = (main, previous.nodeID)
        }
        let members = draft.groups.beside(service.id)
        task.neededMembers = members.isEmpty ? nil : members
        task.sharedSpec = draft.sharing(task.sharedSpec)
        return task
    }

    /// Whether the task is made of something else than the service says now.
    package static func isDirty(_ task: ClusterTask, in service: Service, _ snapshot: Snapshot) -> Bool {
        // A job's settings may change without a new run, and a run may begin without other settings.
        if service.spec.isJob { return task.jobIteration != service.jobStatus?.iteration }
        if task.specVersion == service.specVersion { return false }
        // The service has joined a group or left one, which changes the network namespace of its tasks.
        if (task.mainTask == nil) != (service.spec.group == nil) { return true }
        if !service.asks(forHostPorts: task.hostPorts) { return true }
        // A task gets its places on the ingress network and on the proxy's when it is made.
        if task.status.state >= .pending {
            let proxy = task.proxyAttachment(in: snapshot)?.network.id
            if service.publishesThroughIngress, !task.isOnIngress(besides: proxy) { return true }
            if proxy == nil, service.spec.needsProxyNetwork { return true }
        }
        let wanted = service.spec.effectiveTaskSpec
        if task.spec.means(wanted) { return false }
        // Where only the placement changed, a task whose node still fits goes on running.
        var (have, want) = (task.spec, wanted)
        (have.placement, want.placement) = (nil, nil)
        guard have.means(want), let node = task.nodeID.flatMap({ snapshot.get(Node.self, $0) }) else { return true }
        return !service.fits(on: node)
    }
}

extension ClusterTask {
    package var hostPorts: [PortConfig] { (ports ?? []).filter { $0.publishMode == .host } }
}

extension ClusterTask {
    /// Whether the task is on the ingress network: the one that its specification does not name, and that is not the proxy's.
    fileprivate func isOnIngress(besides proxyNetworkID: String?) -> Bool {
        let asked = Set((spec.networks ?? []).map(\.target))
        return networksAttachments?.contains { !asked.contains($0.network.id) && $0.network.id != proxyNetworkID }
            ?? false
    }
}

extension Service {
    fileprivate func asks(forHostPorts held: [PortConfig]) -> Bool {
        // The endpoint is that of an earlier spec until the allocator has looked at the service.
        let assigned = endpoint.spec == spec.endpointSpec ? endpoint.ports : nil
        let wanted = (assigned ?? spec.hostPorts).filter { $0.publishMode == .host }
        return held.count == wanted.count && zip(held, wanted).allSatisfy(PublishedPorts.satisfies)
    }
}
