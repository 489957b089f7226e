package import APIClient
import Platform

/// The keys and service instances that an import from Consul writes, and what it leaves out.
package struct ConsulPlan: Sendable {
    package private(set) var keys: [ConsulContent.Key] = []
    /// The bodies of `PUT /v1/catalog/register`.
    package private(set) var registrations: [JSONValue] = []
    /// The number of keys and instances that the cluster already has.
    package private(set) var unchanged = 0
    package private(set) var notes: [String] = []

    /// - Parameters:
    ///   - nodes: the host names of the cluster's nodes.
    ///   - overwrites: whether Consul's value replaces another one in the cluster.
    package init(from consul: ConsulContent, to cluster: ConsulContent, nodes: [String], overwrites: Bool) {
        let kept = "differs in the cluster, and stays as it is. --overwrite replaces it"
        let existing = Dictionary(cluster.keys.map { (Array($0.key.utf8), $0) }) { first, _ in first }
        for key in consul.keys {
            let old = existing[Array(key.key.utf8)]
            if key.session != nil {
                notes.append("the key \(key.key) is a lock that a session holds, and is left out")
            } else if let old, (old.value ?? "", old.flags) == (key.value ?? "", key.flags) {
                unchanged += 1
            } else if old == nil || overwrites {
                keys.append(key)
            } else {
                notes.append("the key \(key.key) \(kept)")
            }
        }
        let present = Dictionary(cluster.instances.map { (Self.identity($0), $0) }) { first, _ in first }
        for var instance in consul.instances where instance.string("Service.Service") != "consul" {
            let node = instance.string("Node.Node")
            let title = "the service \(instance.string("Service.ID")) on \(node)"
            if let reason = Self.reasonToLeaveOut(instance) {
                notes.append("\(title) is left out: \(reason)")
                continue
            }
            // A node removes entries under its own name that were not registered at it.
            if nodes.contains(where: { $0.lowercased() == node.lowercased() }) {
                instance = instance.replacing("Node.Node", with: .string(node + "-consul"))
            }
            let old = present[Self.identity(instance)]
            if let old, Self.hasSameSettings(old, instance) {
                unchanged += 1
            } else if old == nil || overwrites {
                registrations.append(Self.registration(of: instance))
                if instance.items("Checks").contains(where: {
                    !$0.string("Type").isEmpty || $0.string("CheckID") == "serfHealth"
                }) {
                    notes.append(
                        "\(title) keeps its current health: Consul's agent ran its checks, and the cluster does not")
                }
            } else {
                notes.append("\(title) \(kept)")
            }
        }
    }

    private static func identity(_ instance: JSONValue) -> [String] {
        [instance.string("Node.Node").lowercased(), instance.string("Service.ID")]
    }

    private static func hasSameSettings(_ one: JSONValue, _ other: JSONValue) -> Bool {
        ["Node.Address", "Service.Service", "Service.Address"].allSatisfy { one.string($0) == other.string($0) }
            && one.at("Service.Port")?.integer ?? 0 == other.at("Service.Port")?.integer ?? 0
            && one.strings("Service.Tags") == other.strings("Service.Tags")
            && one.labels("Service.Meta") == other.labels("Service.Meta")
    }

    private static func reasonToLeaveOut(_ instance: JSONValue) -> String? {
        let (id, source) = (instance.string("Service.ID"), instance.string("Service.Meta.external-source"))
        if !instance.string("Service.Kind").isEmpty { return "it is part of the service mesh" }
        if id.hasPrefix(bytes: "_nomad") || ["nomad", "kubernetes"].contains(source) {
            return "an orchestrator registered it"
        }
        // Registrator's IDs are HOST:CONTAINER:PORT.
        let parts = id.split(byte: ":")
        let isOfRegistrator = parts.count >= 3 && parts[0] == instance.string("Node.Node") && UInt16(parts[2]) != nil
        return isOfRegistrator ? "Registrator registered it" : nil
    }

    private static func registration(of instance: JSONValue) -> JSONValue {
        let pick = { (object: JSONValue?, names: [String]) in
            JSONValue.object((object?.members("") ?? [:]).filter { names.contains($0.key) })
        }
        let checks = instance.items("Checks").filter {
            $0.string("CheckID") != "serfHealth" || $0.string("Status") != "passing"
        }
        .map {
            pick($0, ["CheckID", "Name", "Status", "Notes", "ServiceID"]).replacing(
                "Node", with: instance.at("Node.Node"))
        }
        let meta = instance.members("Node.Meta").filter { !$0.key.hasPrefix(bytes: "consul-") }
        let service = pick(
            instance["Service"], ["ID", "Service", "Tags", "Address", "TaggedAddresses", "Port", "Meta", "Weights"])
        return pick(instance["Node"], ["Node", "Address", "TaggedAddresses"]).setting("NodeMeta", .object(meta))
            .setting("Service", service).setting("Checks", .array(checks))
    }
}
