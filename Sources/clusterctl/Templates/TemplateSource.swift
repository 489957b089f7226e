import APIClient
import GoTemplate
import Platform

/// Something of the cluster that a template reads.
enum TemplateSource: Sendable, Hashable, CustomStringConvertible {
    case key(String)
    /// All keys that begin so.
    case keys(String)
    case service(String, tag: String?, datacenter: String?, isPassing: Bool)
    case services
    case nodes

    var query: DiscoveryQuery {
        switch self {
        case .key(let key): return .key(key)
        case .keys(let prefix): return .keys(prefix)
        case .service(let name, let tag, let datacenter, let isPassing):
            var query = DiscoveryQuery.service(name, tag: tag, isPassing: isPassing)
            if let datacenter { query.parameters.append(("dc", datacenter)) }
            return query
        case .services: return .services
        case .nodes: return .nodes
        }
    }

    var description: String {
        switch self {
        case .key(let key): "the key \(key)"
        case .keys(let prefix): "keys that begin with \(prefix)"
        case .service(let name, _, _, _): "the service \(name)"
        case .services: "the list of services"
        case .nodes: "the list of nodes"
        }
    }

    /// The answer of the API as templates see it; `null` for a key that does not exist.
    func value(of answer: JSONValue) -> TemplateValue {
        switch self {
        case .key: return answer.array?.first.flatMap(KeyValueStore.Entry.init).map(Self.value) ?? .null
        case .keys(let prefix):
            return .list(
                (answer.array ?? []).compactMap(KeyValueStore.Entry.init).compactMap { entry in
                    guard let name = entry.key.after(bytes: prefix), !name.isEmpty, name.utf8.last != 0x2f else {
                        return nil
                    }
                    return .record([
                        "Key": .text(String(name)), "Path": .text(entry.key), "Value": Self.value(entry),
                    ])
                })
        case .service:
            return .list((answer.array ?? []).compactMap(ServiceInstance.init).sorted().map(Self.record))
        case .services:
            guard case .object(let services) = answer else { return .list([]) }
            return .list(
                services.sorted { $0.key < $1.key }.map { name, tags in
                    .record(["Name": .text(name), "Tags": .list((tags.array ?? []).map(TemplateValue.init))])
                })
        case .nodes:
            let fields = ["ID", "Node", "Address", "Datacenter", "TaggedAddresses", "Meta"]
            return .list(
                (answer.array ?? []).map { node in
                    .record(
                        Dictionary(uniqueKeysWithValues: fields.map { ($0, node[$0].map(TemplateValue.init) ?? .null) })
                    )
                })
        }
    }

    private static func value(_ entry: KeyValueStore.Entry) -> TemplateValue {
        String(validating: entry.value, as: UTF8.self).map(TemplateValue.text) ?? .binary(key: entry.key)
    }

    private static func record(_ instance: ServiceInstance) -> TemplateValue {
        .record([
            "ID": .text(instance.id), "Name": .text(instance.name), "Node": .text(instance.node),
            "Address": .text(instance.address), "NodeAddress": .text(instance.nodeAddress),
            "Port": .integer(instance.port), "Tags": .list(instance.tags.map(TemplateValue.text)),
            "Status": .text(instance.status.rawValue),
            "ServiceMeta": instance.raw["Service"]?["Meta"].map(TemplateValue.init) ?? .map([:]),
            "NodeMeta": instance.raw["Node"]?["Meta"].map(TemplateValue.init) ?? .map([:]),
        ])
    }
}

extension ServiceInstance: Comparable {
    /// By node and ID, so that the same instances give the same file.
    static func < (left: Self, right: Self) -> Bool { (left.node, left.id) < (right.node, right.id) }
    static func == (left: Self, right: Self) -> Bool { left.raw == right.raw }
}
