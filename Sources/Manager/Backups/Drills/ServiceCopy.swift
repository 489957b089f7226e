package import Access
import ControlAPI
import DockerAPI
package import Model
import NetworkPolicy
import Planning
import Platform
package import Store

/// Turns the settings of a service into those of its isolated copy. `StackCopy` supplies the mounts, networks and files. Pure.
package struct ServiceCopy {
    private static let restartDelay: Duration = .seconds(2)
    private static let stopGrace: Duration = .seconds(1)

    let drill: Drill
    /// The names of the copies of the stack's services, by their own names.
    let names: [String: String]

    /// The copy is stopped, and has one task and no ports.
    ///
    /// - Parameter main: the name of the service's main service, if it is a member of a group.
    func spec(of service: Service, mounts: [Mount], networks: [NetworkAttachmentConfig], main: String?) -> ServiceSpec {
        let original = service.spec
        var isolated = original
        isolated.isolate(as: drill.keptName == nil ? .drill : .secondStack)
        let name = service.name ?? service.id
        var task = TaskSpec(
            containerSpec: isolated.taskTemplate.containerSpec, resources: original.taskTemplate.resources,
            restartPolicy: original.taskTemplate.restartPolicy, placement: original.taskTemplate.placement)
        task.containerSpec?.mounts = mounts.isEmpty ? nil : mounts
        task.containerSpec?.labels?[StackLabel.name] = drill.copyName
        // They have the passwords and addresses of another stack.
        let connected = Set(original.connectedVariables.map(\.variable))
        task.containerSpec?.secrets?.removeAll { $0.file?.variable.map(connected.contains) == true }
        task.containerSpec?.env?.removeAll { connected.contains(String($0.cut(byte: "=").before)) }
        var labels = isolated.labels ?? [:]
        if let group = original.group {
            labels[group.label] = main.flatMap { names[$0] }
        } else {
            // A service without networks would get a way out.
            task.networks = networks.isEmpty ? [.init(target: NetworkAttachmentConfig.noNetwork)] : networks
            task.containerSpec?.useOwnResolver()
        }
        for label in PolicyDirection.allCases.map(\.label) { labels[label] = labels[label].map(rules) }
        labels[StackLabel.name] = drill.copyName
        labels["SERVICE_IGNORE"] = "true"
        labels[Label.copyOf.name] = name
        labels[Label.backup.name] = "false"
        labels[Label.priority.name] = "0"
        if drill.keptName == nil { makeTemporary(&task, restarts: original.group?.role != .before) }
        var spec = ServiceSpec(name: names[name], labels: labels, taskTemplate: task, mode: .replicated(1))
        spec.endpointSpec = original.endpointSpec?.mode.map { EndpointSpec(mode: $0) }
        spec.isStopped = true
        return spec
    }

    /// A way to its node that the copy would keep; nil if it has none.
    package static func reach(of original: ServiceSpec, mounts: [Mount], _ snapshot: Snapshot) -> NodeReach? {
        var spec = original
        spec.taskTemplate.logDriver = nil
        spec.taskTemplate.containerSpec?.mounts = mounts.filter { $0.type == .bind && !$0.isTimeZone }
        return ServiceReach(view: AccessView(whole: snapshot)).outline(of: spec, guessesNames: false).reach.first
    }

    private func makeTemporary(_ task: inout TaskSpec, restarts: Bool) {
        // An application may end until its database is there.
        if restarts { task.restartPolicy = RestartPolicy(condition: .any, delay: Self.restartDelay.inNanoseconds) }
        task.containerSpec?.stopGracePeriod = Self.stopGrace.inNanoseconds
        task.containerSpec?.preStop = nil
        // When memory is short, the kernel ends the copy first.
        task.containerSpec?.outOfMemoryScore = 1_000
    }

    /// The rules of a network policy, with the copies in place of the stack and its services.
    private func rules(_ text: String) -> String {
        text.split(byte: ",").flatMap(\.words).map { rule -> String in
            let (word, port) = rule.cut(byte: ":")
            let peer = String(word.after(bytes: "service=") ?? word)
            let isKeyword = ["any", "none", "proxy", "stack"].contains(word)
            let service = isKeyword ? nil : names["\(drill.stack)_\(peer)"] ?? names[peer]
            let copy = word == "stack=\(drill.stack)" ? "stack" : service ?? String(word)
            return copy + (port.map { ":\($0)" } ?? "")
        }.joined(separator: ", ")
    }
}

extension ServiceSpec {
    /// The command of `Label.backupCheck`; nil if it has none.
    var backupCheck: String? { labels?[Label.backupCheck.name].flatMap { $0.isEmpty ? nil : $0 } }
}
