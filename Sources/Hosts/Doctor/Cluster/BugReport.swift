package import APIClient
import HTTP
import Model
import Platform

/// The files of `clusterctl doctor --report`.
///
/// Objects contribute listed members only, so variables, commands, labels and the output of tasks stay out. All text is redacted as well.
package enum BugReport {
    /// The members that are kept of each list, as paths.
    private static let keptMembers: KeyValuePairs<String, [String]> = [
        "nodes": [
            "ID", "Spec.Role", "Spec.Availability", "Description.Hostname", "Description.Platform",
            "Description.Resources",
            "Description.Engine.EngineVersion", "Description.HostNetwork", "Status", "ManagerStatus",
        ],
        "services": [
            "ID", "Spec.Name", "Spec.Mode", "Spec.TaskTemplate.ContainerSpec.Image", "Endpoint", "UpdateStatus.State",
        ],
        "tasks": [
            "ID", "ServiceID", "NodeID", "Slot", "DesiredState", "Status.State", "Status.Timestamp",
            "Status.ContainerStatus.ExitCode",
        ],
        "networks": ["Id", "Name", "Driver", "Scope", "IPAM", "Ingress", "Internal"],
    ]

    /// The text of each file, by name. Lists that the daemon cannot give are left out.
    package static func files(of examination: Examination, engine: EngineClient) async throws -> [String: String] {
        var files = ["findings.json": try JSONValue(encoding: examination.findings).pretty]
        var containers: [JSONValue] = []
        for (list, members) in keptMembers {
            guard let objects = try? await engine.fetch([JSONValue].self, [list]) else { continue }
            files["\(list).json"] = JSONValue.array(objects.map { keeping(members, of: $0) }).pretty
            containers += objects.compactMap { ($0["Spec"]?["TaskTemplate"] ?? $0["Spec"])?["ContainerSpec"] }
        }
        let logs = await examination.examined.mapSideBySide { try await $0.examiner.log() }
        for (number, (node, log)) in zip(examination.examined, logs).enumerated() {
            let name = "node-\(number + 1)"
            files["\(name).json"] = try JSONValue(encoding: node.report).pretty
            files["\(name).log"] = (try? log.get()) ?? "The node did not send its log."
        }
        let redaction = Redaction(variables: containers.flatMap { $0["Env"]?.array ?? [] }.compactMap(\.text))
        return files.mapValues { redaction.apply(to: $0) + "\n" }
    }

    static func keeping(_ paths: [String], of object: JSONValue) -> JSONValue {
        var members: [String: JSONValue] = [:]
        for path in paths { members[path] = path.split(byte: ".").reduce(object) { $0?[String($1)] } }
        return .object(members)
    }
}

/// Removes what may be a secret from text.
struct Redaction {
    private static let replacement = "REDACTED"
    /// Shorter values, such as `true`, would hide ordinary words.
    private static let shortestValue = 6

    private let values: [[UInt8]]

    /// - Parameter variables: `NAME=VALUE` of services. Their values are removed wherever they appear.
    init(variables: [String]) {
        let values = Set(variables.compactMap { $0.cut(byte: "=").after.map { Array($0.utf8) } })
        self.values = values.filter { $0.count >= Self.shortestValue }.sorted { $0.count > $1.count }
    }

    /// Also removes join tokens, unlock keys, the logins and queries of URLs, and the commands that runtimes quote in their errors.
    func apply(to text: String) -> String {
        var bytes = Array(text.utf8)
        for value in values { bytes.replace(value, with: Self.replacement.utf8) }
        return String(decoding: bytes, as: UTF8.self)
            .replacing(#/(exec: |executable file `)[^\n]+/#) { "\($0.output.1)\(Self.replacement)" }
            .replacing(#/SWM(?:TKN|KEY)-1-[A-Za-z0-9+/=_-]+/#, with: Self.replacement)
            .replacing(#/://[^/\s@"]{1,500}@/#, with: "://\(Self.replacement)@")
            .replacing(#/(://[^\s?"]{1,500}\?)[^\s"]+/#) { "\($0.output.1)\(Self.replacement)" }
    }
}
