/// Instances as Prometheus' `http_sd` reads them, with the labels that its `consul_sd` gives them.
///
/// Source: Prometheus, "Writing HTTP service discovery" and discovery/consul/consul.go.
extension CatalogJSON {
    func writeTarget(_ instance: CatalogInstance, to json: inout JSONWriter) {
        let (node, service) = (instance.node, instance.service)
        let address = instance.address
        json.object { json in
            json.name("targets")
            json.list([(address.utf8.contains(UInt8(ascii: ":")) ? "[\(address)]" : address) + ":\(service.port)"])
            json.name("labels")
            json.object { json in
                func label(_ name: String, _ value: String) {
                    json.name("__meta_consul_\(name)")
                    json.value(value)
                }
                label("address", node.address)
                label("dc", datacenter)
                label("health", instance.status.rawValue)
                label("node", node.name)
                label("service", service.name)
                label("service_address", service.address)
                label("service_id", service.id)
                label("service_port", "\(service.port)")
                // With a comma at both ends, so that an expression finds any of them.
                label("tags", ",\(service.tags.joined(separator: ",")),")
                for (key, value) in Self.labels(node.meta) { label("metadata_\(key)", value) }
                for (key, value) in Self.labels(service.meta) { label("service_metadata_\(key)", value) }
            }
        }
    }

    /// By names that a label may have; of two that become the same, the first one counts.
    private static func labels(_ meta: [String: String]) -> [(String, String)] {
        var labels: [(String, String)] = []
        for (key, value) in meta.sorted(by: { $0.key < $1.key }) {
            let name = String(decoding: key.utf8.map { isPlain($0) ? $0 : UInt8(ascii: "_") }, as: UTF8.self)
            if !labels.contains(where: { $0.0 == name }) { labels.append((name, value)) }
        }
        return labels
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, UInt8(ascii: "_"): true
        default: false
        }
    }
}
