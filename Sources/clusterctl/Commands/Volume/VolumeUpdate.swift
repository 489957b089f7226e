import APIClient
import HTTP
import Model

/// Grows a CSI volume, or changes its availability.
enum VolumeUpdate: Command {
    static let syntax = Syntax(
        path: ["volume", "update"], summary: "Grow a volume of a CSI plugin, or change its availability or its secrets",
        positionals: [.init("VOLUME", "Volume name")],
        options: [
            .value("size", "SIZE", "New size, such as 50G"),
            .value(
                "availability", "active|pause|drain",
                "pause keeps new tasks from using the volume, and drain also stops its tasks"),
            .repeated("secret", "KEY=SECRET", "Secret that the plugin gets under this key from now on"),
        ], notes: ["'clusterctl volume ls --cluster' shows when the plugin has applied the change."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var spec = CSIVolumeSpec()
        spec.capacity = try arguments.bytes("size").map { .init(required: $0) }
        spec.availability = try arguments.choice("availability", of: CSIVolumeSpec.Availability.self)
        spec.secrets = try await VolumeSecrets.references(in: arguments, session)
        guard spec != CSIVolumeSpec() else { throw arguments.usage("give --size, --availability or --secret") }
        try await session.engine.call(.put, ["volumes", arguments.positionals[0]], json: ["Spec": spec])
        session.console.line(arguments.positionals[0])
    }
}

extension Arguments {
    func choice<Value: RawRepresentable<String> & CaseIterable>(_ name: String, of type: Value.Type) throws(UsageError)
        -> Value?
    {
        try choice(name, of: Value.allCases.map(\.rawValue)).flatMap(Value.init)
    }
}
