internal import HTTP

/// Limits of an entry, so that one client does not fill the memory of every node.
enum CatalogLimits {
    static let nameBytes = 255
    /// Of IDs, addresses and tags.
    static let textBytes = 2_048
    static let tags = 128
    /// Consul's.
    static let metaPairs = 64
    static let metaKeyBytes = 128
    static let metaValueBytes = 512
    /// Of a check's output, which is cut, and of its notes. Consul's.
    static let outputBytes = 4_096
    /// Of one entry in all.
    static let recordBytes = 64 << 10

    /// The change as it is kept.
    ///
    /// - Throws: `HTTPError` 400 that says what is too large or missing.
    static func checked(_ change: CatalogChange) throws(HTTPError) -> CatalogChange {
        guard case .put(let record) = change else { return change }
        var checked = record
        switch record {
        case .node(let node):
            try name(node.name, "node name")
            try text(node.id, "node ID")
            try text(node.address, "address of node \(node.name)")
            try addresses(node.taggedAddresses, "node \(node.name)")
            try meta(node.meta, "node \(node.name)")
        case .service(var service):
            try name(service.node, "node name")
            try name(service.name, "service name")
            try name(service.id, "service ID", limit: textBytes)
            try text(service.address, "address of service \(service.name)")
            try addresses(service.taggedAddresses.mapValues(\.address), "service \(service.name)")
            try meta(service.meta, "service \(service.name)")
            guard (0...65_535).contains(service.port) else {
                throw refusal("the port of service \(service.name) must be from 0 to 65535, not \(service.port)")
            }
            guard service.tags.count <= tags else {
                throw refusal("service \(service.name) has \(service.tags.count) tags, more than \(tags)")
            }
            for tag in service.tags { try text(tag, "tag of service \(service.name)") }
            service.taskID = nil
            checked = .service(service)
        case .check(var check):
            try name(check.node, "node name")
            try name(check.id, "check ID", limit: textBytes)
            for (value, what) in [(check.name, "name"), (check.type, "type"), (check.serviceID, "service ID")] {
                try text(value, "\(what) of check \(check.id)")
            }
            guard check.notes.utf8.count <= outputBytes else {
                throw refusal("the notes of check \(check.id) are longer than \(outputBytes) bytes")
            }
            check.output = shortened(check.output)
            // Of its service, as long as that has them.
            (check.serviceName, check.serviceTags) = ("", [])
            checked = .check(check)
        }
        guard CatalogCoding.encoded([.put(checked)]).count <= recordBytes else {
            throw refusal("an entry on node \(record.node) is larger than \(recordBytes >> 10) KiB")
        }
        return .put(checked)
    }

    /// Cuts the output of a check: its beginning is kept.
    static func shortened(_ output: String) -> String {
        guard output.utf8.count > outputBytes else { return output }
        var end = output.utf8.index(output.utf8.startIndex, offsetBy: outputBytes)
        while end > output.startIndex, end.samePosition(in: output.unicodeScalars) == nil {
            end = output.utf8.index(before: end)
        }
        return String(output[..<end])
    }

    private static func refusal(_ message: String) -> HTTPError { HTTPError(.badRequest, message) }

    private static func name(_ name: String, _ what: String, limit: Int = nameBytes) throws(HTTPError) {
        guard !name.isEmpty else { throw refusal("the \(what) is missing") }
        guard name.utf8.count <= limit else { throw refusal("the \(what) is longer than \(limit) bytes") }
        guard !name.utf8.contains(where: { $0 < 0x20 || $0 == 0x7f }) else {
            throw refusal("the \(what) has control characters")
        }
    }

    private static func text(_ text: String, _ what: String) throws(HTTPError) {
        guard text.utf8.count <= textBytes else { throw refusal("the \(what) is longer than \(textBytes) bytes") }
    }

    private static func addresses(_ addresses: [String: String], _ what: String) throws(HTTPError) {
        guard addresses.count <= metaPairs else { throw refusal("\(what) has more than \(metaPairs) tagged addresses") }
        for (key, value) in addresses {
            try text(key, "tag of an address of \(what)")
            try text(value, "tagged address of \(what)")
        }
    }

    private static func meta(_ meta: [String: String], _ what: String) throws(HTTPError) {
        guard meta.count <= metaPairs else { throw refusal("\(what) has more than \(metaPairs) pairs of metadata") }
        for (key, value) in meta {
            guard !key.isEmpty, key.utf8.count <= metaKeyBytes, value.utf8.count <= metaValueBytes else {
                throw refusal(
                    "a key of the metadata of \(what) may have 1 to \(metaKeyBytes) bytes, a value \(metaValueBytes)")
            }
        }
    }
}
