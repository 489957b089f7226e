import APIClient
import HTTP
import Model

/// Creates a volume.
enum VolumeCreate: Command {
    private static let csiOptions: [Syntax.Option] = [
        .value("scope", "single|multi", "CSI: whether one node or several use it at a time (default single)"),
        .value("sharing", "none|readonly|onewriter|all", "CSI: which tasks use it at a time (default none: one task)"),
        .value("size", "SIZE", "CSI: minimum size, such as 20G"),
        .value("fs-type", "TYPE", "CSI: file system type, such as xfs"),
        .repeated("mount-flag", "FLAG", "CSI: mount option, such as noatime"),
        .repeated("secret", "KEY=SECRET", "CSI: a secret of the cluster that the plugin gets under this key"),
        .repeated("topology", "KEY=VALUE", "CSI: topology to create it in, such as a zone"),
    ]

    static let syntax = Syntax(
        path: ["volume", "create"], summary: "Create a volume on this node",
        positionals: [.init("NAME", "Volume name (default a random one)", .optional)],
        options: [
            .value("driver", short: "d", "DRIVER", "local (the default), martlet, glusterfs or a plugin"),
            .repeated("opt", short: "o", "KEY=VALUE", "Driver option, such as type=nfs"),
            .repeated("label", short: "l", "KEY=VALUE", "Volume label"),
        ] + csiOptions,
        notes: [
            "With any of the options for CSI, the volume belongs to the cluster, and DRIVER is the name of a CSI plugin."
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
        var request = CSIVolumeRequest(
            name: arguments.positionals.first, driver: arguments.value("driver") ?? "local",
            spec: try await csiSpec(arguments, session))
        (request.options, request.labels) = (try arguments.pairs("opt"), try arguments.pairs("label"))
        let volume = try await session.engine.fetch(
            JSONValue.self, ["volumes", "create"], method: .post, json: request)
        session.console.line(volume["Name"]?.text ?? "")
    }

    /// Nil for a volume of this node.
    private static func csiSpec(_ arguments: Arguments, _ session: Session) async throws -> CSIVolumeSpec? {
        guard csiOptions.contains(where: { arguments.flag($0.name) }) else { return nil }
        var spec = CSIVolumeSpec()
        spec.accessMode = .init(
            scope: try arguments.choice("scope", of: CSIVolumeSpec.Scope.self),
            sharing: try arguments.choice("sharing", of: CSIVolumeSpec.Sharing.self),
            fileSystem: .init(type: arguments.value("fs-type"), mountFlags: arguments.given("mount-flag")))
        spec.capacity = try arguments.bytes("size").map { .init(required: $0) }
        spec.secrets = try await VolumeSecrets.references(in: arguments, session)
        spec.accessibility = try arguments.pairs("topology").map { .init(requisite: [.init($0)], preferred: nil) }
        return spec
    }
}
