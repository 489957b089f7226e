import APIClient

/// Adds an instance of a service that runs outside of the cluster.
enum CatalogRegister: Command {
    static let syntax = Syntax(
        path: ["catalog", "register"], summary: "Add an instance of a service that runs outside of the cluster",
        positionals: [.init("SERVICE", "Name of the service")],
        options: [
            .required("node", "NODE", "Name of the host that it runs on, which must not be a node of the cluster"),
            .required("address", "ADDRESS", "IP address or name of that host"),
            .value("port", "PORT", "Port of the service"),
            .value("id", "ID", "ID of the instance, if the host has several (default SERVICE)"),
            .repeated("tag", "TAG", "Tag of the instance"),
            .repeated("meta", "KEY=VALUE", "Metadata of the instance"),
            .value("status", "STATUS", "Health status: passing, warning or critical (default passing)"),
        ],
        notes: [
            "The cluster's services need no registration. Running the command again replaces the instance."
        ],
        examples: [
            .init(
                "clusterctl catalog register db --node old-db --address 192.0.2.50 --port 5432",
                "Let the cluster find a database that runs elsewhere")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        let id = arguments.value("id") ?? name
        let node = arguments.value("node") ?? ""
        let status = try arguments.choice("status", of: ServiceInstance.Status.allCases.map(\.rawValue)) ?? "passing"
        let port = try arguments.integer("port", in: 0...65_535) ?? 0
        let meta = try arguments.pairs("meta") ?? [:]
        try await CatalogCall.change(
            "register",
            [
                "Node": .string(node), "Address": .string(arguments.value("address") ?? ""),
                "Service": .object([
                    "ID": .string(id), "Service": .string(name), "Port": .integer(Int64(port)),
                    "Tags": .array(arguments.values("tag").map(JSONValue.string)),
                    "Meta": .object(meta.mapValues(JSONValue.string)),
                ]),
                "Check": .object([
                    "Node": .string(node), "CheckID": .string("service:\(id)"), "Name": .string("State of \(name)"),
                    "ServiceID": .string(id), "Status": .string(status),
                ]),
            ], session)
        session.console.line(id)
    }
}
