/// The catalog's records in the shapes of Consul's answers: the same members in the same order, `null` and `[]` where it has them.
struct CatalogJSON {
    let datacenter: String

    /// `Node`, as in `/v1/catalog/nodes`.
    func write(_ node: CatalogNode, index: (create: UInt64, modify: UInt64), to json: inout JSONWriter) {
        json.object { json in
            json.member("ID", node.id)
            json.member("Node", node.name)
            json.member("Address", node.address)
            json.member("Datacenter", datacenter)
            json.name("TaggedAddresses")
            Self.mapOrNull(node.taggedAddresses, to: &json)
            json.name("Meta")
            Self.mapOrNull(node.meta, to: &json)
            Self.write(index, to: &json)
        }
    }

    /// `ServiceNode`, as in `/v1/catalog/service/:name`.
    func writeServiceNode(_ instance: CatalogInstance, to json: inout JSONWriter) {
        let (node, service) = (instance.node, instance.service)
        json.object { json in
            json.member("ID", node.id)
            json.member("Node", node.name)
            json.member("Address", node.address)
            json.member("Datacenter", datacenter)
            json.name("TaggedAddresses")
            Self.mapOrNull(node.taggedAddresses, to: &json)
            json.name("NodeMeta")
            Self.mapOrNull(node.meta, to: &json)
            json.member("ServiceKind", "")
            json.member("ServiceID", service.id)
            json.member("ServiceName", service.name)
            json.name("ServiceTags")
            json.list(service.tags)
            json.member("ServiceAddress", service.address)
            Self.write(service.shownAddresses, as: "ServiceTaggedAddresses", to: &json)
            json.name("ServiceWeights")
            Self.write(service.weights, to: &json)
            json.name("ServiceMeta")
            json.map(service.meta)
            json.member("ServicePort", service.port)
            json.member("ServiceSocketPath", "")
            json.member("ServiceEnableTagOverride", service.enableTagOverride)
            json.name("ServiceProxy")
            json.raw(Self.noProxy)
            json.name("ServiceConnect")
            json.raw("{}")
            Self.write((instance.createIndex, instance.modifyIndex), to: &json)
        }
    }

    /// `NodeService`, as in `/v1/catalog/node/:node`.
    func writeNodeService(_ instance: CatalogInstance, to json: inout JSONWriter) {
        let service = instance.service
        json.object { json in
            json.member("ID", service.id)
            json.member("Service", service.name)
            json.name("Tags")
            json.list(service.tags)
            json.member("Address", service.address)
            Self.write(service.shownAddresses, as: "TaggedAddresses", to: &json)
            json.name("Meta")
            Self.mapOrNull(service.meta, to: &json)
            json.member("Port", service.port)
            json.name("Weights")
            Self.write(service.weights, to: &json)
            json.member("EnableTagOverride", service.enableTagOverride)
            json.name("Proxy")
            json.raw(Self.noProxy)
            json.name("Connect")
            json.raw("{}")
            Self.write((instance.createIndex, instance.modifyIndex), to: &json)
        }
    }

    /// `CheckServiceNode`, as in `/v1/health/service/:name`.
    ///
    /// - Parameter checkIndex: that of the last change of the node with all that is on it: checks have none of their own.
    func writeHealth(_ instance: CatalogInstance, checkIndex: UInt64, to json: inout JSONWriter) {
        json.object { json in
            json.name("Node")
            write(instance.node, index: instance.nodeIndex, to: &json)
            json.name("Service")
            writeNodeService(instance, to: &json)
            json.name("Checks")
            json.list(instance.checks) { write($1, index: (checkIndex, checkIndex), to: &$0) }
        }
    }

    /// `HealthCheck`, as in `/v1/health/node/:node`.
    func write(_ check: CatalogCheck, index: (create: UInt64, modify: UInt64), to json: inout JSONWriter) {
        json.object { json in
            json.member("Node", check.node)
            json.member("CheckID", check.id)
            json.member("Name", check.name)
            json.member("Status", check.status.rawValue)
            json.member("Notes", check.notes)
            json.member("Output", check.output)
            json.member("ServiceID", check.serviceID)
            json.member("ServiceName", check.serviceName)
            json.name("ServiceTags")
            json.list(check.serviceTags)
            json.member("Type", check.type)
            json.member("Interval", "")
            json.member("Timeout", "")
            json.member("ExposedPort", 0)
            json.name("Definition")
            json.raw("{}")
            Self.write(index, to: &json)
        }
    }

    /// Of a service that is no proxy of Consul's mesh.
    private static let noProxy = "{\"Mode\":\"\",\"MeshGateway\":{},\"Expose\":{}}"

    private static func mapOrNull(_ map: [String: String], to json: inout JSONWriter) {
        if map.isEmpty { json.raw("null") } else { json.map(map) }
    }

    private static func write(_ index: (create: UInt64, modify: UInt64), to json: inout JSONWriter) {
        json.member("CreateIndex", index.create)
        json.member("ModifyIndex", index.modify)
    }

    private static func write(_ weights: CatalogService.Weights, to json: inout JSONWriter) {
        json.object { json in
            json.member("Passing", weights.passing)
            json.member("Warning", weights.warning)
        }
    }

    /// Nothing if there are none.
    private static func write(
        _ addresses: [String: ServiceAddress], as member: String, to json: inout JSONWriter
    ) {
        if addresses.isEmpty { return }
        json.name(member)
        json.object { json in
            for (name, address) in addresses.sorted(by: { $0.key < $1.key }) {
                json.name(name)
                json.object { json in
                    json.member("Address", address.address)
                    json.member("Port", address.port)
                }
            }
        }
    }
}
