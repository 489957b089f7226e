import APIClient
import HTTP
import Model
import Platform

/// The secrets that CSI volumes give to their plugins.
enum VolumeSecrets {
    /// The values of `--secret`, each with the newest version of its secret.
    static func references(in arguments: Arguments, _ session: Session) async throws -> [CSIVolumeSpec.SecretReference]?
    {
        guard let pairs = try arguments.pairs("secret") else { return nil }
        let secrets = try await StoredFiles.load(.secret, session.engine)
        return try pairs.sorted { $0.key < $1.key }.map {
            .init(key: $0.key, secret: try secrets.find($0.value).spec.name)
        }
    }

    /// Gives a new version of a secret to the volumes that have a former one.
    static func replace(_ former: [StoredFile], by name: String, in session: Session) async throws {
        let list: JSONValue
        do { list = try await session.engine.fetch(JSONValue.self, ["volumes"]) } catch let error as EngineError
            where error.status == 403
        {
            // The caller may not list volumes.
            return
        }
        for volume in list["Volumes"]?.array ?? [] {
            guard let volumeName = volume["Name"]?.text, let shown = volume["ClusterVolume"]?["Spec"] else { continue }
            var spec = CSIVolumeSpec()
            spec.secrets = try HTTPJSON.decode(CSIVolumeSpec.self, from: JSON.encode(shown)).secrets?
                .filter { reference in former.contains { [$0.id, $0.spec.name].contains(reference.secret) } }
                .map { .init(key: $0.key, secret: name) }
            guard spec.secrets?.isEmpty == false else { continue }
            try await session.engine.call(.put, ["volumes", volumeName], json: ["Spec": spec])
            session.console.line("volume \(Terminal.harmless(volumeName)) updated")
        }
    }
}
