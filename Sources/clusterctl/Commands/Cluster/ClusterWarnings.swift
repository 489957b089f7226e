import APIClient
import Model
import Platform

/// The warnings of `status` on a manager: what needs a person, and is not in its tables.
struct ClusterWarnings {
    /// Sorted by name.
    private let nodes: [Node]
    /// Sorted by name, as read with `status=true`.
    private let services: [Service]
    private let volumes: [VolumeSummary]

    init(nodes: [Node], services: [Service], volumes: [VolumeSummary]) {
        self.nodes = nodes.sorted { ($0.displayName, $0.id) < ($1.displayName, $1.id) }
        self.services = services.sorted { ($0.name ?? "") < ($1.name ?? "") }
        self.volumes = volumes
    }

    var lines: [String] {
        let names = nodes.namesByID
        let waits = services.flatMap { $0.serviceStatus?.volumeWaits ?? [] }.sorted()
        let ports = services.flatMap { $0.portWarnings(nodes: names) }
        return (waits + volumes.compactMap(\.warning).sorted() + spreadVolumes + ports + nodeProblems + oldEntries).map
        { Terminal.harmless($0) }
    }

    /// What nodes report about their hosts. The report of a node that is down may be outdated.
    private var nodeProblems: [String] {
        nodes.filter { $0.status.state != .down }.flatMap { node in
            let problems = [node.problem].compactMap(\.self) + (node.description.hostNetwork?.problems ?? [])
            return problems.map { "\(node.displayName): \($0)" }
        }
    }

    /// A host that leaves and joins again is a new node, and its former one stays in the list.
    private var oldEntries: [String] {
        let live = Set(nodes.filter { $0.status.state != .down }.map(\.description.hostname))
        return nodes.filter { $0.status.state == .down && live.contains($0.description.hostname) }.map { node in
            let demotion = node.spec.role == .manager ? "'clusterctl node demote \(node.id)' and " : ""
            return
                "\(node.description.hostname) is also listed as a node that is down. If the host has joined again, run "
                + "\(demotion)'clusterctl node rm \(node.id)' to remove the old entry"
        }
    }

    /// Named volumes that the services of a stack are meant to share, but use on several nodes. The rule is that of the managers' plans.
    private var spreadVolumes: [String] {
        let specs = Dictionary(services.map { (($0.name ?? "").lowercased(), $0.spec) }) { first, _ in first }
        // By stack and volume.
        var uses: [[String]: [(node: String, spec: ServiceSpec)]] = [:]
        for volume in volumes {
            // Slots that no longer exist are marked in `users`.
            for slot in volume.slots where volume.users.contains(slot) {
                guard let spec = slot.lastIndex(byte: ".").flatMap({ specs[String(slot[..<$0])] }),
                    let stack = spec.stack,
                    spec.taskTemplate.containerSpec?.mounts?.contains(where: { $0.localVolumeName == volume.name })
                        == true
                else { continue }
                uses[[stack, volume.name], default: []].append((volume.node, spec))
            }
        }
        return uses.compactMap { key, uses -> String? in
            let hosts = Set(uses.map(\.node)).sorted()
            guard hosts.count > 1, uses.contains(where: \.spec.hasOneSlot) else { return nil }
            return
                "the services of \(key[0]) that share the volume \(key[1]) run on \(hosts.joined(separator: ", ")), and each node "
                + "has its own data. 'clusterctl volume bind TASK NODE' brings them together"
        }.sorted()
    }
}
