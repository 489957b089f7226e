import HTTP

/// Creates a volume.
enum VolumeCreate: Command {
    static let syntax = Syntax(
        path: ["volume", "create"], summary: "Create a volume on this node",
        positionals: [.init("NAME", "Volume name (default a random one)", .optional)],
        options: [
            .value("driver", short: "d", "DRIVER", "local (the default), martlet, glusterfs or a plugin"),
            .repeated("opt", short: "o", "KEY=VALUE", "Driver option, such as type=nfs"),
            .repeated("label", short: "l", "KEY=VALUE", "Volume label"),
        ],
        examples: [
            .init(
                "clusterctl volume create data --opt type=nfs --opt o=addr=192.0.2.9,rw --opt device=:/srv/data",
                "Create a volume on an NFS server"),
            .init(
                "clusterctl volume create data --driver martlet -o copies=2 -o size=20G",
                "Create a volume with a standby copy"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var request: [String: JSONValue] = ["Driver": .string(arguments.value("driver") ?? "local")]
        if let name = arguments.positionals.first { request["Name"] = .string(name) }
        if let options = try arguments.pairs("opt") { request["DriverOpts"] = .map(options) }
        if let labels = try arguments.pairs("label") { request["Labels"] = .map(labels) }
        let volume = try await session.engine.fetch(
            JSONValue.self, ["volumes", "create"], method: .post, json: JSONValue.object(request))
        session.console.line(volume["Name"]?.text ?? "")
    }
}
