import APIClient
import Platform

/// The containers of the swarm's tasks.
extension Inventory {
    /// A replica of a service, with the container that ran last for it.
    struct Slot {
        /// 0 in a global service.
        var number: Int
        var host: Host
        var container: JSONValue
    }

    /// The slots of a service that have a container, in the order of their numbers.
    func slots(of service: JSONValue) -> [Slot] {
        let tasks = swarm.tasks.filter { $0.string("ServiceID") == service.string("ID") }
        let isGlobal = service.at("Spec.Mode.Global") != nil || service.at("Spec.Mode.GlobalJob") != nil
        let bySlot = Dictionary(grouping: tasks) { isGlobal ? $0.string("NodeID") : "\($0["Slot"]?.integer ?? 0)" }
        let hasWanted = !isGlobal && tasks.contains(where: \.isWanted)
        return bySlot.values.filter { !hasWanted || $0.contains(where: \.isWanted) }.compactMap { history in
            // A task that is only prepared has a container too, and possibly an empty volume on another host.
            let started = history.compactMap(slot).filter { $0.container.string("State.Status") != "created" }
            return started.max { $0.rank < $1.rank }
        }.sorted { ($0.number, $0.host.names.docker) < ($1.number, $1.host.names.docker) }
    }

    /// The file in which Docker keeps a secret for a running task.
    func file(ofSecret id: String) -> (host: String, path: String)? {
        let tasks = swarm.tasks.filter {
            $0.items("Spec.ContainerSpec.Secrets").contains { $0.string("SecretID") == id }
        }
        guard let slot = tasks.compactMap(slot).first(where: { $0.container.flag("State.Running") }) else { return nil }
        return (
            slot.host.names.docker,
            "\(slot.host.dockerRoot)/containers/\(slot.container.string("Id"))/mounts/secrets/\(id)"
        )
    }

    private func slot(of task: JSONValue) -> Slot? {
        let (node, id) = (task.string("NodeID"), task.string("ID"))
        guard let host = hosts.first(where: { $0.names.dockerID == node }),
            let container = host.docker.containers.first(where: {
                $0.at("Config.Labels")?[Planner.taskLabel]?.text == id
            })
        else { return nil }
        return Slot(number: Int(task["Slot"]?.integer ?? 0), host: host, container: container)
    }
}

extension Inventory.Slot {
    fileprivate var rank: (Int, String) { (container.flag("State.Running") ? 1 : 0, container.string("Created")) }
}

extension JSONValue {
    /// Whether the swarm wants a task to run.
    var isWanted: Bool { ["ready", "running"].contains(string("DesiredState")) }

    /// Whether a task is in a final state.
    var hasEnded: Bool {
        ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"].contains(string("Status.State"))
    }
}
