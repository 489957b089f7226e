import Platform

/// A node, as filters see it.
struct NodeFields: FilterRecord {
    let node: CatalogNode
    let datacenter: String

    func member(_ name: String) -> FilterValue? {
        switch name {
        case "ID": .text(node.id)
        case "Node": .text(node.name)
        case "Address": .text(node.address)
        case "Datacenter": .text(datacenter)
        case "TaggedAddresses": .map(node.taggedAddresses)
        case "Meta": .map(node.meta)
        default: nil
        }
    }
}

/// An instance without its node, as filters see it.
struct ServiceFields: FilterRecord {
    let service: CatalogService

    func member(_ name: String) -> FilterValue? {
        switch name {
        case "Kind", "SocketPath": .text("")
        case "ID": .text(service.id)
        case "Service": .text(service.name)
        case "Tags": .list(service.tags)
        case "Address": .text(service.address)
        case "TaggedAddresses": .recordMap(service.shownAddresses)
        case "Meta": .map(service.meta)
        case "Port": .number(service.port)
        case "Weights": .record(service.weights)
        case "EnableTagOverride": .flag(service.enableTagOverride)
        default: nil
        }
    }
}

/// An instance with its node as one record, as filters of `/v1/catalog/service/:name` see it.
struct ServiceNodeFields: FilterRecord {
    let instance: CatalogInstance
    let datacenter: String

    func member(_ name: String) -> FilterValue? {
        switch name {
        case "ID", "Node", "Address", "Datacenter", "TaggedAddresses":
            NodeFields(node: instance.node, datacenter: datacenter).member(name)
        case "NodeMeta": .map(instance.node.meta)
        case "ServiceName": .text(instance.service.name)
        case "ServiceService": nil
        default: name.after(bytes: "Service").flatMap { ServiceFields(service: instance.service).member(String($0)) }
        }
    }
}

/// An instance with its node and checks, as filters of `/v1/health/service/:name` see it.
struct HealthFields: FilterRecord {
    let instance: CatalogInstance
    let datacenter: String

    func member(_ name: String) -> FilterValue? {
        switch name {
        case "Node": .record(NodeFields(node: instance.node, datacenter: datacenter))
        case "Service": .record(ServiceFields(service: instance.service))
        case "Checks": .records(instance.checks)
        default: nil
        }
    }
}

extension CatalogCheck: FilterRecord {
    func member(_ name: String) -> FilterValue? {
        switch name {
        case "Node": .text(node)
        case "CheckID": .text(id)
        case "Name": .text(self.name)
        case "Status": .text(status.rawValue)
        case "Notes": .text(notes)
        case "Output": .text(output)
        case "ServiceID": .text(serviceID)
        case "ServiceName": .text(serviceName)
        case "ServiceTags": .list(serviceTags)
        case "Type": .text(type)
        default: nil
        }
    }
}

extension CatalogService.Weights: FilterRecord {
    func member(_ name: String) -> FilterValue? {
        switch name {
        case "Passing": .number(passing)
        case "Warning": .number(warning)
        default: nil
        }
    }
}

extension ServiceAddress: FilterRecord {
    func member(_ name: String) -> FilterValue? {
        switch name {
        case "Address": .text(address)
        case "Port": .number(port)
        default: nil
        }
    }
}
