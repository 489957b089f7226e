import Platform

/// Digests of a network's endpoints, which are divided into 64 groups by their task IDs.
///
/// A node registers with those of its networks. The leader leaves out the groups that are the same, without knowing what its
/// predecessor has sent.
public struct EndpointDigests: Codable, Sendable, Equatable {
    private static let (groups, width) = (64, 8)

    private let digests: Base64Bytes

    public init(_ endpoints: [Endpoint]) {
        let members = Dictionary(grouping: endpoints, by: Self.group)
        digests = Base64Bytes(
            (0..<Self.groups).flatMap { group in
                members[group].map { Digest.sha256(PackedEndpoints($0).encoded).prefix(Self.width) }
                    ?? ArraySlice(repeating: 0, count: Self.width)
            })
    }

    /// The groups that are equal in both, as bits.
    public func commonGroups(with other: EndpointDigests) -> UInt64 {
        guard [digests, other.digests].allSatisfy({ $0.bytes.count == Self.groups * Self.width }) else { return 0 }
        return (0..<Self.groups).reduce(0) { mask, group in
            let range = group * Self.width..<(group + 1) * Self.width
            return digests.bytes[range] == other.digests.bytes[range] ? mask | 1 << group : mask
        }
    }

    /// Whether an endpoint is in one of these groups.
    public static func contains(_ endpoint: Endpoint, in groups: UInt64) -> Bool {
        groups >> group(of: endpoint) & 1 == 1
    }

    private static func group(of endpoint: Endpoint) -> Int { endpoint.taskID.utf8.reduce(0) { $0 + Int($1) } % groups }
}

extension NetworkState {
    /// The digests of the networks that have endpoints, by network ID.
    public var endpointDigests: [String: EndpointDigests] {
        networks.reduce(into: [:]) { if !$1.endpoints.isEmpty { $0[$1.id] = EndpointDigests($1.endpoints) } }
    }
}

extension AssignmentSet {
    /// The set with the endpoints that the leader has left out, from the state whose digests the node registered with.
    public func completed(from held: NetworkState) -> AssignmentSet {
        var result = self
        result.keptEndpoints = nil
        for (place, network) in networkState.networks.enumerated() {
            guard let groups = keptEndpoints?[network.id],
                let former = held.networks.first(where: { $0.id == network.id })
            else { continue }
            let kept = former.endpoints.filter { EndpointDigests.contains($0, in: groups) }
            result.networkState.networks[place].endpoints = (kept + network.endpoints).sorted { $0.taskID < $1.taskID }
        }
        return result
    }
}
