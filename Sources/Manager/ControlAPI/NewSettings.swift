package import HTTP
import Model
import Stacks
package import Store

/// The settings that the last release does not know. The manager that receives a request refuses them during an upgrade, because a
/// node of that release would ignore them.
package struct NewSettings: Sendable {
    /// The keys of a JSON value at any depth, in lower case.
    private struct Keys: Decodable {
        let all: Set<String>

        init(from decoder: any Decoder) throws {
            let value = try decoder.singleValueContainer()
            let fields = (try? value.decode([String: Keys].self)) ?? [:]
            let children = (try? value.decode([Keys].self)) ?? Array(fields.values)
            all = Set(fields.keys.map { $0.lowercased() } + children.flatMap(\.all))
        }
    }

    /// Add each new label and JSON field here. Empty the list after a release.
    package static let current: NewSettings = NewSettings(names: ["PausesOnFailure"])

    /// The `POST` routes that create or change a service, a release or a setting.
    package static let patterns: [String] = [
        "/services/create", "/services/{id}/update", "/cluster/services/check", "/cluster/stacks/{name}/releases",
        "/cluster/stacks/{name}/settings", "/cluster/proxy/update", "/cluster/git", "/cluster/apps",
        "/cluster/backups/update", "/swarm/update",
    ]

    private static let namedNodes: Int = 5

    let names: [String]

    /// Returns the request, whose body can still be read.
    ///
    /// - Parameter state: returns the replicated state; nil on a node that is no manager.
    /// - Throws: `HTTPError` 503 if the body has a new setting as a key while the cluster is being upgraded.
    package func check(_ request: HTTPRequest, in state: () async -> Snapshot?) async throws -> HTTPRequest {
        guard !names.isEmpty, let snapshot = await state(), snapshot.isUpgrading else { return request }
        let body = try await request.body.collect(upTo: ReleaseSpec.Limits.requestBytes)
        // The route's handler reports invalid JSON.
        let keys = (try? RequestJSON.peek(Keys.self, into: body))?.all ?? []
        if let name = names.first(where: { keys.contains($0.lowercased()) }) {
            let nodes = snapshot.nodesToUpgrade.map(\.description.hostname).sorted()
            let more = nodes.count > Self.namedNodes ? " and \(nodes.count - Self.namedNodes) more" : ""
            throw HTTPError(
                .serviceUnavailable,
                "\(name) cannot be used until all nodes are upgraded. "
                    + "Upgrade \(nodes.prefix(Self.namedNodes).joined(separator: ", "))\(more) first")
        }
        var copy = request
        copy.body = HTTPBody(body)
        return copy
    }
}
