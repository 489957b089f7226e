import HTTP
import Platform

/// A service as clients register it at its node, with its checks (Consul's `ServiceDefinition`). So it is kept on disk too; one without
/// a service has the checks of the node.
struct ServiceRegistration: Sendable, Hashable {
    enum Limits {
        static let bodyBytes = 1 << 20
        static let checks = 64
    }

    /// Without its node.
    var service: CatalogService?
    var checks: [CheckDefinition]

    init(service: CatalogService? = nil, checks: [CheckDefinition]) {
        self.service = service
        self.checks = checks
    }

    /// A client's request; its checks have their IDs and names.
    ///
    /// - Throws: `HTTPError` 400 in Consul's words.
    static func request(_ body: [UInt8], allowsCommands: Bool) throws(HTTPError) -> ServiceRegistration {
        var registration = try AgentRequest.decode(ServiceRegistration.self, from: body)
        registration.service?.tagAddress()
        guard let service = registration.service else { throw HTTPError(.badRequest, "Missing service name") }
        try check(service)
        let checks = registration.checks.filter { $0 != CheckDefinition() }
        guard checks.count <= Limits.checks else {
            throw HTTPError(.badRequest, "Invalid check: a service has at most \(Limits.checks) checks")
        }
        registration.checks = []
        for (index, check) in checks.enumerated() {
            var check = check
            if check.id.isEmpty {
                check.id = "service:\(service.id)" + (checks.count > 1 ? ":\(index + 1)" : "")
            }
            if check.name.isEmpty { check.name = "Service '\(service.name)' check" }
            check.serviceID = service.id
            registration.checks.append(try CheckRules.checked(check, allowsCommands: allowsCommands))
        }
        return registration
    }

    private static func check(_ service: CatalogService) throws(HTTPError) {
        let anywhere = [service.address] + service.taggedAddresses.values.map(\.address)
        if anywhere.contains(where: {
            IPv4Address($0)?.description == "0.0.0.0" || IPv6Address($0)?.description == "::"
        }) {
            throw HTTPError(.badRequest, "Invalid service address")
        }
        guard (0...65_535).contains(service.port) else {
            throw HTTPError(.badRequest, "Validation failed: Port must be a number from 0 to 65535")
        }
        guard service.weights.passing >= 1, service.weights.warning >= 0, service.weights.passing <= 65_535,
            service.weights.warning <= 65_535
        else {
            throw HTTPError(
                .badRequest, "Invalid Weights: Passing must be from 1 to 65535, and Warning from 0 to 65535")
        }
        for key in service.meta.keys where !key.utf8.allSatisfy(isPlain) {
            throw HTTPError(
                .badRequest, "Invalid Service Meta: Key contains invalid characters: '\(key.prefix(100))'")
        }
        try checkSize(of: service)
    }

    /// Applies the limits of the catalog, which would refuse the service only after the client has its response.
    static func checkSize(of service: CatalogService) throws(HTTPError) {
        var placed = service
        placed.node = "here"
        _ = try CatalogLimits.checked(.put(.service(placed)))
    }

    /// Whether a character is allowed in a key of metadata.
    private static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, UInt8(ascii: "-"), UInt8(ascii: "_"): true
        default: false
        }
    }
}

extension ServiceRegistration: Codable {
    /// Notes only whether the member is present.
    private struct Presence: Decodable {
        let isEmpty: Bool

        init(from decoder: any Decoder) throws {
            let members = try ConsulMembers(decoder)
            isEmpty = try members.value("SidecarService", as: Presence.self) == nil && !members.flag("Native")
        }
    }

    /// Consul's clients may leave out either.
    private struct Weights: Decodable {
        let value: CatalogService.Weights

        init(from decoder: any Decoder) throws {
            let members = try ConsulMembers(decoder)
            value = .init(passing: try members.value("Passing") ?? 1, warning: try members.value("Warning") ?? 1)
        }
    }

    /// Consul's clients may leave out either, and some write the address alone.
    private struct Address: Decodable {
        let value: ServiceAddress

        init(from decoder: any Decoder) throws {
            if let address = try? decoder.singleValueContainer().decode(String.self) {
                value = ServiceAddress(address: address, port: 0)
                return
            }
            let members = try ConsulMembers(decoder)
            value = ServiceAddress(address: try members.text("Address"), port: try members.number("Port"))
        }
    }

    init(from decoder: any Decoder) throws {
        let members = try ConsulMembers(decoder)
        let kind = try members.text("Kind")
        let connect = try members.value("Connect", as: Presence.self)
        guard kind.isEmpty, connect?.isEmpty ?? true else {
            throw HTTPError(
                .badRequest, "Invalid Service Definition: there is no service mesh here. Leave out Kind and Connect")
        }
        checks = try members.value("Checks") ?? []
        if let check = try members.value("Check", as: CheckDefinition.self) { checks.append(check) }
        let name = try members.text("Name")
        guard !name.isEmpty else { return }
        let id = try members.text("ID")
        let addresses = try members.value("TaggedAddresses", as: [String: Address].self) ?? [:]
        service = CatalogService(
            node: "", id: id.isEmpty ? name : id, name: name, tags: try members.texts("Tags"),
            address: try members.text("Address"), port: try members.number("Port"),
            meta: try members.value("Meta") ?? [:], taggedAddresses: addresses.mapValues(\.value),
            weights: try members.value("Weights", as: Weights.self)?.value ?? CatalogService.Weights(),
            enableTagOverride: try members.flag("EnableTagOverride"))
        let packed: ServiceAddress? = service?.taggedAddresses.removeValue(forKey: InstanceNetworks.tag)
        service?.networks = packed.map(InstanceNetworks.init(packed:))
    }

    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: ConsulMembers.Name.self)
        func put(_ name: String, _ value: some Encodable) throws {
            try members.encode(value, forKey: ConsulMembers.Name(name))
        }
        try put("Checks", checks)
        guard let service else { return }
        try put("ID", service.id)
        try put("Name", service.name)
        try put("Tags", service.tags)
        try put("Address", service.address)
        try put("Port", service.port)
        try put("Meta", service.meta)
        var addresses: [String: ServiceAddress] = service.taggedAddresses
        addresses[InstanceNetworks.tag] = service.networks?.packed
        try put("TaggedAddresses", addresses)
        try put("Weights", service.weights)
        try put("EnableTagOverride", service.enableTagOverride)
    }
}

/// How this API reads JSON: members in any letter case, and what Consul does not know is ignored.
enum AgentRequest {
    /// - Throws: `HTTPError` 400 in Consul's words.
    static func decode<Value: Decodable>(_ type: Value.Type, from body: [UInt8]) throws(HTTPError) -> Value {
        do { return try RequestJSON.peek(type, into: body) } catch {
            let isAboutJSON = body.isEmpty || error.message.hasPrefix(bytes: HTTPJSON.invalid)
            throw isAboutJSON ? HTTPError(.badRequest, "Request decode failed: \(error.message)") : error
        }
    }
}
