import APIClient

/// One instance of a service, as `/v1/health/service` tells of it.
struct ServiceInstance: Sendable {
    /// From best to worst.
    enum Status: String, CaseIterable, Sendable {
        case passing, warning, critical
    }

    var id: String
    var name: String
    var node: String
    /// Where it is reached: its own address, or that of its node.
    var address: String
    var nodeAddress: String
    var port: Int64
    var tags: [String]
    /// The worst of its checks and those of its node.
    var status: Status
    /// All that came.
    var raw: JSONValue

    /// Nil if it is none.
    init?(_ raw: JSONValue) {
        guard let node = raw["Node"], let service = raw["Service"] else { return nil }
        id = service["ID"]?.text ?? ""
        name = service["Service"]?.text ?? ""
        self.node = node["Node"]?.text ?? ""
        nodeAddress = node["Address"]?.text ?? ""
        let own = service["Address"]?.text ?? ""
        address = own.isEmpty ? nodeAddress : own
        port = service["Port"]?.integer ?? 0
        tags = (service["Tags"]?.array ?? []).compactMap(\.text)
        let known = (raw["Checks"]?.array ?? []).map { Status(rawValue: $0["Status"]?.text ?? "") ?? .critical }
        status = Status.allCases.last { known.contains($0) } ?? .passing
        self.raw = raw
    }
}
